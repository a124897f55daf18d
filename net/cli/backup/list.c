/* list.c - swarm backup ls, backup jobs, and volume backups. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "net/cli/backup/times.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

/* ---- filters ------------------------------------------------------------- */

bool
backup_passes(const struct parsed *p, const char *key, const char *text)
{
	const struct strings *filters = flag_list(p, "filter");
	bool named = false;

	for (uint32_t i = 0; i < filters->count; i++) {
		if (!str_starts(filters->v[i], key))
			continue;
		if (str_starts(text, filters->v[i] + strlen(key)))
			return true;
		named = true;
	}
	return !named;
}

static bool
begins_one(const char *text, size_t len, const char *words)
{
	for (; *words != '\0'; words += strspn(words, ", ")) {
		if (len <= strcspn(words, ",") &&
		    strncmp(words, text, len) == 0)
			return true;
		words += strcspn(words, ",");
	}
	return false;
}

int
backup_check_keys(const struct parsed *p, const char *keys, struct err *e)
{
	const struct strings *all = flag_list(p, "filter");

	for (uint32_t i = 0; i < all->count; i++)
		if (!begins_one(all->v[i], strcspn(all->v[i], "=") + 1, keys))
			return err_set(e, -EINVAL,
				       "invalid filter %.80s: want one of %s",
				       all->v[i], keys);
	return 0;
}

int
backup_check_values(const struct parsed *p, const char *key, const char *words,
		    struct err *e)
{
	const struct strings *all = flag_list(p, "filter");

	for (uint32_t i = 0; i < all->count; i++)
		if (str_starts(all->v[i], key) &&
		    !begins_one(all->v[i] + strlen(key),
				strlen(all->v[i]) - strlen(key), words))
			return err_set(e, -EINVAL,
				       "invalid filter %.80s: want one of %s",
				       all->v[i], words);
	return 0;
}

static int
print(struct table *t, const struct parsed *p)
{
	int rc = table_print(t, flag_str(p, "format"), flag_bool(p, "quiet"));

	table_fini(t);
	return rc;
}

/* ---- backups ------------------------------------------------------------- */

/* The last two are only for --all. */
static const struct column backup_columns[] = {
	{ "ID", "ID", NULL, 0 },
	{ "Time", "TIME", NULL, 0 },
	{ "Age", "AGE", NULL, 0 },
	{ "Cluster", "CLUSTER", NULL, COLUMN_EXTRA },
	{ "Stack", "STACK", NULL, 0 },
	{ "Of", "OF", NULL, 0 },
};
#define COLUMNS_OF_ONE 4

struct subject {
	const char *stack, *word;
	struct backup_request request;
};

struct subjects {
	struct subject *v;
	uint32_t count;
};

static void
add_backup(struct table *t, const struct parsed *p,
	   const struct backup_listed *b, const struct subject *of)
{
	struct arena *a = &t->cli->arena;
	const char *when = times_text(b->time, a);
	const char **cell;

	if (!backup_passes(p, "id=", b->id) || !backup_passes(p, "time=", when))
		return;
	cell = table_row(t);
	cell[0] = arena_printf(a, "%.8s", b->id);
	cell[1] = when;
	cell[2] = text_ago(t->cli, b->time);
	cell[3] = b->origin;
	if (t->column_count > COLUMNS_OF_ONE) {
		cell[4] = of->stack;
		cell[5] = of->word;
	}
	if (str_eq(b->origin, "other"))
		cell[2] = arena_printf(a, "%s, by another cluster", cell[2]);
}

static int
add_backups(struct table *t, const struct parsed *p, const struct subject *of,
	    struct err *e)
{
	struct backup_listing all = { 0 };
	const char *run = NULL;
	const int r = backup_start(t->cli, &of->request, &run, e)
			      ?: backup_read_listing(t->cli, run, &all, e);

	for (uint32_t i = all.count; i > 0; i--)
		add_backup(t, p, &all.v[i - 1], of);
	return r;
}

static int
list(struct cli *cli, const struct parsed *p, const struct backup_request *r)
{
	struct table t;
	struct err e;

	table_init(&t, cli, backup_columns, COLUMNS_OF_ONE);
	if (backup_check_keys(p, "id=, time=", &e) == 0 &&
	    add_backups(&t, p, &(struct subject){ .request = *r }, &e) == 0)
		return print(&t, p);
	table_fini(&t);
	return cli_fail_err(cli, &e);
}

static const char *
stack_of_series(const json_t *series, const json_t *volumes)
{
	const json_t *lists[] = { tree_get(volumes, "Volumes"),
				  tree_get(volumes, "Folders") };

	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		for (size_t k = 0; k < json_array_size(lists[i]); k++)
			if (str_eq(tree_str(json_array_get(lists[i], k), "ID"),
				   tree_str(series, "Of.VolumeID")))
				return tree_str(json_array_get(lists[i], k),
						"Stack");
	return "";
}

static int
by_stack(const void *x, const void *y)
{
	const struct subject *a = x, *b = y;

	return str_cmp_natural(a->stack, b->stack)
		       ?: str_cmp_natural(a->word, b->word);
}

/* Lists the backups of the state, and of all volumes and bind mounts, even
 * removed ones. */
static int
find_subjects(struct cli *cli, const struct parsed *p, struct subjects *ret,
	      struct err *e)
{
	json_auto_t *target = NULL, *volumes = NULL;
	const int r = cli_get(cli, "/backups/target", &target, e)
			      ?: cli_get(cli, "/swarm/volumes", &volumes, e);
	const json_t *all = tree_get(target, "Series");
	struct arena *a = &cli->arena;

	for (size_t i = 0; r == 0 && i < json_array_size(all); i++) {
		const json_t *s = json_array_get(all, i);
		struct subject x = { arena_strdup(a,
						  stack_of_series(s, volumes)),
				     backup_word(cli, s),
				     { .verb = BACKUP_LIST } };

		if (str_eq(tree_str(s, "Of.Kind"), "image") ||
		    str_empty(tree_str(s, "NodeID")) ||
		    !backup_passes(p, "stack=", x.stack))
			continue;
		if (str_eq(tree_str(s, "Of.Kind"), "volume")) {
			x.request.volume =
				arena_strdup(a, tree_str(s, "Of.Name"));
			x.request.on =
				arena_strdup(a, tree_str(s, "Of.Repository"));
		}
		*array_push(ret, a) = x;
	}
	if (ret->count > 1)
		qsort(ret->v, ret->count, sizeof(*ret->v), by_stack);
	return r;
}

/* A repository that cannot be read does not hide the others. */
static int
list_all(struct cli *cli, const struct parsed *p)
{
	struct subjects all = { 0 };
	struct table t;
	struct err e;
	int rc = CLI_OK, r = 0;

	if (backup_check_keys(p, "id=, stack=, time=", &e) < 0 ||
	    find_subjects(cli, p, &all, &e) < 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, backup_columns, ARRAY_LEN(backup_columns));
	for (uint32_t i = 0; i < all.count && r != -EINTR; i++) {
		r = add_backups(&t, p, &all.v[i], &e);
		if (r < 0)
			rc = cli_fail_err(cli, &e);
	}
	return print(&t, p) ?: rc;
}

static int
cmd_backup_ls(struct cli *cli, const struct parsed *p)
{
	const bool is_path =
		p->args.count > 0 && strchr(p->args.v[0], ':') != NULL;
	const bool is_of_cluster = flag_bool(p, "all") || flag_bool(p, "state");
	const bool is_foreign = flag_given(p, "from") ||
				flag_given(p, "key-file") ||
				flag_given(p, "credentials");
	const char *stack;
	struct err e;
	int r;

	if (is_of_cluster && (p->args.count > 0 || is_foreign))
		return cli_fail(cli, "--all and --state cannot be used with an "
				     "argument or with --from");
	if (is_path)
		return backup_list_files(cli, p);
	if (flag_given(p, "at"))
		return cli_fail(cli, "--at needs SERVICE:PATH");
	if (flag_bool(p, "all"))
		return list_all(cli, p);
	r = is_of_cluster ? -ENOENT : stack_name(cli, p, &stack, &e);
	if (r == -ENOENT && !is_foreign)
		return list(cli, p,
			    &(struct backup_request){ .verb = BACKUP_LIST });
	return r < 0 ? cli_fail_err(cli, &e) : backup_list_stack(cli, p, stack);
}

static int
cmd_volume_backups(struct cli *cli, const struct parsed *p)
{
	if (str_empty(p->args.v[0]))
		return cli_fail(cli, BACKUP_NO_NAME);
	return list(cli, p,
		    &(struct backup_request){ BACKUP_LIST, p->args.v[0],
					      .on = flag_str(p, "on") });
}

/* ---- jobs ---------------------------------------------------------------- */

enum { ID, VERB, NAME, CREATED, STATE, STATUS, TASK, CREATED_AT };

static void
add_job(struct table *t, const struct parsed *p, const json_t *j)
{
	const char *state = str_empty(tree_str(j, "Err")) ? "done" : "failed";
	const char **cell;

	if (!str_eq(tree_str(j, "Phase"), "ended"))
		state = "running";
	if (!backup_passes(p, "name=", tree_str(j, "Of.Name")) ||
	    !backup_passes(p, "state=", state))
		return;
	cell = table_row(t);
	cell[ID] = short_id(&t->cli->arena, tree_str(j, "ID"));
	cell[VERB] = tree_str(j, "Verb");
	cell[NAME] = backup_word(t->cli, j);
	cell[CREATED] = text_ago(t->cli, tree_time(j, "CreatedAt"));
	cell[STATE] = state;
	cell[STATUS] = backup_status(t->cli, j);
	cell[TASK] = tree_str(j, "TaskID");
	cell[CREATED_AT] = tree_str(j, "CreatedAt");
}

static int
cmd_backup_jobs(struct cli *cli, const struct parsed *p)
{
	static const struct column columns[] = {
		[ID] = { "ID", "ID", NULL, 0 },
		[VERB] = { "Verb", "JOB", NULL, 0 },
		[NAME] = { "Name", "OF", NULL, 0 },
		[CREATED] = { "Created", "CREATED", NULL, 0 },
		[STATE] = { "State", "STATE", NULL, 0 },
		[STATUS] = { "Status", "STATUS", NULL, 0 },
		[TASK] = { "Task", "TASK", NULL, COLUMN_EXTRA },
		[CREATED_AT] = { "CreatedAt", "CREATED AT", NULL,
				 COLUMN_EXTRA },
	};
	json_t *jobs = NULL;
	struct table t;
	struct err e;
	int rc;

	if (backup_check_keys(p, "name=, state=", &e) < 0 ||
	    backup_check_values(p, "state=", "running, done, failed", &e) < 0 ||
	    cli_get(cli, "/backups/jobs", &jobs, &e) < 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (size_t i = 0; i < json_array_size(jobs); i++)
		add_job(&t, p, json_array_get(jobs, i));
	table_sort(&t, CREATED_AT);
	rc = print(&t, p);
	json_decref(jobs);
	return rc;
}

static int
cmd_backup_cancel(struct cli *cli, const struct parsed *p)
{
	return cli_remove_each(cli, &p->args, "/backups/jobs");
}

static const struct flag ls_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "List the backups of the cluster state and of each volume and "
	     "bind mount"),
	BACKUP_AT,
	FILTER('f', "id and time; with --all also stack"),
	LIST_FORMAT,
	BACKUP_SOURCE_FLAGS,
	IDS_ONLY,
	FLAG("state", 0, FLAG_BOOL,
	     "List the backups of the cluster state (the default outside of a "
	     "project)"),
};

const struct command backup_list_commands[] = {
	{ "volume backups", NULL, "[OPTIONS] VOLUME|FOLDER",
	  "List the backups of a volume", "swarm volume backups shop_db",
	  FLAGS(FILTER('f', "id and time"), LIST_FORMAT, ON_WHICH, IDS_ONLY), 1,
	  1, 0, cmd_volume_backups },
	{ "backup cancel", NULL, "JOB [JOB...]",
	  "Cancel running backups or restores",
	  "swarm backup cancel 3kq8w1xv0c2m", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_backup_cancel },
	{ "backup jobs", NULL, "[OPTIONS]",
	  "List running and recently finished backups and restores",
	  "swarm backup jobs --filter state=failed",
	  FLAGS(FILTER('f', "name and state"), LIST_FORMAT, IDS_ONLY), 0, 0, 0,
	  cmd_backup_jobs },
	{ "backup ls", "backup list", "[OPTIONS] [STACK|SERVICE:PATH]",
	  "List an application's backups, or the files in one",
	  "swarm backup ls shop", FLAG_ARRAY(ls_flags), 0, 1, 0,
	  cmd_backup_ls },
	{ 0 },
};
