/* commands.c - the command lines that the owner's page may run; see ui.h. */
#include <string.h>

#include "net/ui/ui.h"

#define COMMAND_MAX 1024 /* bytes */
#define DIGITS "0123456789"
#define ALNUM DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* "*" stands for a name or a path, and "#" for a number. op is the operation
 * for which the command exists; its other requests only read. */
static const struct {
	const char *pattern;
	enum op op;
} commands[] = {
	{ "backup create", OP_BACKUP_JOB_NEW },
	{ "backup drill *", OP_DRILL_START },
	{ "backup drills --format json", OP_DRILL_LIST },
	{ "backup jobs --format json", OP_BACKUP_JOB_LIST },
	{ "backup ls --format json *", OP_BACKUP_JOB_NEW },
	{ "backup restore --dry-run --at * *", OP_BACKUP_JOB_NEW },
	{ "backup restore --expect * --at * *", OP_BACKUP_JOB_NEW },
	{ "cert ls --format json", OP_CERT_LIST },
	{ "node activate *", OP_NODE_UPDATE },
	{ "node drain *", OP_NODE_UPDATE },
	{ "problems --acknowledge *", OP_PROBLEM_ACKNOWLEDGE },
	{ "problems --all --format json", OP_PROMISE_LIST },
	{ "route ls --format json", OP_ROUTE_LIST },
	{ "route maintenance off *", OP_ROUTE_MAINTENANCE_OFF },
	{ "route maintenance on *", OP_ROUTE_MAINTENANCE_ON },
	{ "service inspect --format json *", OP_SERVICE_INSPECT },
	{ "service rollback --dry-run *", OP_SERVICE_UPDATE },
	{ "service rollback --expect * *", OP_SERVICE_UPDATE },
	{ "service run *", OP_SERVICE_RUN },
	{ "service runs --format json *", OP_SERVICE_RUNS },
	{ "service scale *=#", OP_SERVICE_UPDATE },
	{ "service update --force *", OP_SERVICE_UPDATE },
	{ "service update *", OP_SERVICE_UPDATE },
	{ "service usage --format json *", OP_SERVICE_USAGE },
	{ "stack history * #", OP_STACK_HISTORY },
	{ "stack history --format json *", OP_STACK_HISTORY },
	{ "stack point create *", OP_POINT_CREATE },
	{ "stack point ls --format json *", OP_POINT_LIST },
	{ "stack rollback --dry-run *", OP_STACK_ROLLBACK },
	{ "stack rollback --dry-run --to # *", OP_STACK_ROLLBACK },
	{ "stack rollback --dry-run --with-data --to * *", OP_STACK_RESTORE },
	{ "stack rollback --expect * *", OP_STACK_ROLLBACK },
	{ "stack rollback --expect * --to # *", OP_STACK_ROLLBACK },
	{ "stack rollback --expect * --with-data --to * *", OP_STACK_RESTORE },
	{ "stack rollback --format json --dry-run *", OP_STACK_ROLLBACK },
	{ "stack rollback --format json --dry-run --to # *",
	  OP_STACK_ROLLBACK },
	{ "stack rollback --format json --dry-run --with-data --to * *",
	  OP_STACK_RESTORE },
	{ "stack start --stack *", OP_STACK_START },
	{ "stack stop --stack *", OP_STACK_STOP },
	{ "volume backup --on * *", OP_BACKUP_JOB_NEW },
	{ "volume backups --format json --on * *", OP_BACKUP_JOB_NEW },
	{ "volume ls --all --format json", OP_SWARM_VOLUMES },
	{ "volume promote --accept data:* *", OP_VOLUME_PROMOTE },
	{ "volume promote --dry-run --accept data:* *", OP_VOLUME_PROMOTE },
};

/* Returns how many bytes of s a character of a pattern takes; 0: no match. A
 * name cannot begin with a dash, so it is never read as a flag. */
static size_t
match_len(char wanted, const char *s)
{
	if (wanted == '*')
		return *s == '-' ? 0 : strspn(s, ALNUM "_.-/*");
	if (wanted == '#')
		return strspn(s, DIGITS);
	return *s == (wanted == ' ' ? '+' : wanted);
}

static bool
matches(const char *pattern, const char *s)
{
	for (; *pattern != '\0'; pattern++) {
		const size_t len = match_len(*pattern, s);

		if (len == 0)
			return false;
		s += len;
	}
	return *s == '\0';
}

static const char *const *
split(const char *line, struct arena *a)
{
	const char **words = arena_array(a, strlen(line) + 1, sizeof(*words));
	char *rest = arena_strdup(a, line);

	for (size_t i = 0; rest != NULL; i++)
		words[i] = strsep(&rest, "+");
	return words;
}

const char *const *
ui_command_words(const char *line, struct arena *a, enum op *ret_op)
{
	if (strlen(line) > COMMAND_MAX)
		return NULL;
	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (matches(commands[i].pattern, line)) {
			*ret_op = commands[i].op;
			return split(line, a);
		}
	return NULL;
}

void
ui_put_commands(struct json *w, enum user_role role)
{
	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (ui_allows(role, commands[i].op))
			json_str(w, commands[i].pattern);
}
