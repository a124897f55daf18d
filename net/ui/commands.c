/* commands.c - the command lines that the owner's page may run; see ui.h. */
#include <string.h>

#include "net/ui/ui.h"

#define COMMAND_MAX 1024 /* bytes */
#define DIGITS "0123456789"
#define ALNUM DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* "*" stands for a name or a path, and "#" for a number. */
static const char *const patterns[] = {
	"backup create",
	"backup jobs --format json",
	"cert ls --format json",
	"node activate *",
	"node drain *",
	"problems --all --format json",
	"route ls --format json",
	"service rollback *",
	"service run *",
	"service runs --format json *",
	"service scale *=#",
	"service update --force *",
	"service usage --format json *",
	"stack rollback *",
	"volume backup --on * *",
	"volume backups --on * *",
	"volume ls --all --format json",
};

/* Returns how many bytes of s a character of a pattern takes; 0: no match. A
 * name cannot begin with a dash, so it is never read as a flag. */
static size_t
match_len(char wanted, const char *s)
{
	if (wanted == '*')
		return *s == '-' ? 0 : strspn(s, ALNUM "_.-/");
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
ui_command_words(const char *line, struct arena *a)
{
	if (strlen(line) > COMMAND_MAX)
		return NULL;
	for (size_t i = 0; i < ARRAY_LEN(patterns); i++)
		if (matches(patterns[i], line))
			return split(line, a);
	return NULL;
}
