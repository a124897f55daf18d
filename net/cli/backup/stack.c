/* stack.c - swarm backup ls STACK, and swarm backup restore. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "net/cli/backup/times.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

#define MESSAGE_SHOWN 40 /* columns */

/* ---- ls ------------------------------------------------------------------ */

enum { ID, TIME, AGE, SOURCE, REVISION, TEST, STATUS, MESSAGE, SHOWN };

static const struct column columns[] = {
	[ID] = { "ID", "ID", NULL, 0 },
	[TIME] = { "Time", "TIME", NULL, 0 },
	[AGE] = { "Age", "AGE", NULL, 0 },
	[SOURCE] = { "Source", "SOURCE", NULL, 0 },
	[REVISION] = { "Revision", "REVISION", NULL, 0 },
	[TEST] = { "Test", "RESTORE TEST", NULL, 0 },
	[STATUS] = { "Status", "STATUS", NULL, COLUMN_IF_USED },
	[MESSAGE] = { "Message", "MESSAGE", NULL, COLUMN_EXTRA },
	[SHOWN] = { "", "MESSAGE", NULL, COLUMN_SHOWN | COLUMN_IF_USED },
};

/* The history and the restore tests of this cluster. Either may be NULL. */
struct background {
	json_t *history, *drills;
};

static void
background_fini(struct background *b)
{
	json_decref(b->history);
	json_decref(b->drills);
}

/* Returns the revision that the stack had at that time, or NULL. */
static const json_t *
entry_of(const struct background *b, const struct stack_time *x)
{
	const json_t *found = NULL;

	for (size_t i = 0; i < json_array_size(b->history); i++) {
		const json_t *e = json_array_get(b->history, i);
		const uint64_t number = (uint64_t)tree_i64(e, "Number");

		if (number != 0 && tree_time(e, "CreatedAt") <= x->time &&
		    (x->revision == 0 || number == x->revision))
			found = e;
	}
	return found;
}

/* A restore test uses the latest backup at its start. */
static const char *
test_of(const struct background *b, const struct stack_times *t,
	const struct stack_time *x)
{
	const json_t *d = NULL;

	for (size_t i = 0; i < json_array_size(b->drills); i++)
		if (str_eq(tree_str(json_array_get(b->drills, i), "Stack"),
			   t->stack))
			d = json_array_get(b->drills, i);
	if (x->point != NULL || tree_get(d, "StartedAt") == NULL ||
	    x->time > tree_time(d, "StartedAt"))
		return "";
	for (const struct stack_time *later = t->all.v; later < x; later++)
		if (later->point == NULL &&
		    later->time <= tree_time(d, "StartedAt"))
			return "";
	if (!str_empty(tree_str(d, "Err")))
		return "not passed"; /* it may also have been cancelled */
	return str_eq(tree_str(d, "Phase"), "ended") ? "passed" : "running";
}

static void
add_time(struct table *to, const struct background *b,
	 const struct stack_times *t, const struct stack_time *x)
{
	struct arena *a = &to->cli->arena;
	const json_t *entry = entry_of(b, x);
	const uint64_t revision =
		x->revision ?: (uint64_t)tree_i64(entry, "Number");
	const char *message =
		str_or(x->point != NULL ? x->point->message : NULL,
		       tree_str(entry, "Message"));
	const char **cell = table_row(to);

	cell[ID] = x->id;
	cell[TIME] = times_text(x->time, a);
	cell[AGE] = text_ago(to->cli, x->time);
	cell[SOURCE] = x->point != NULL ? "restore point" : "backup";
	cell[REVISION] =
		revision != 0
			? arena_printf(a, "%llu", (unsigned long long)revision)
			: "";
	cell[TEST] = test_of(b, t, x);
	cell[STATUS] = str_or(x->trouble, "");
	cell[MESSAGE] = message;
	cell[SHOWN] = text_ellipsis(
		a, arena_strndup(a, message, strcspn(message, "\n")),
		MESSAGE_SHOWN);
}

/* A stack that was removed has no history. */
static void
get_background(struct cli *cli, const char *stack, struct background *ret)
{
	struct err ignored;

	(void)cli_get(cli,
		      arena_printf(&cli->arena, "/stacks/%s/history",
				   cli_escape(cli, stack)),
		      &ret->history, &ignored);
	(void)cli_get(cli, "/drills", &ret->drills, &ignored);
}

int
backup_list_stack(struct cli *cli, const struct parsed *p, const char *stack)
{
	owned(background_fini) struct background b = { 0 };
	owned(table_fini) struct table table;
	struct backup_reader r = { cli, .p = p };
	struct stack_times t;
	struct err e;
	int rc = CLI_OK;

	table_init(&table, cli, columns, ARRAY_LEN(columns));
	if (backup_check_keys(p, "id=, time=", &e) < 0 ||
	    reader_open(&r, &e) < 0 ||
	    times_list(&r, stack, TIMES_POINTS, &t, &e) < 0)
		return cli_fail_err(cli, &e);
	if (r.source == NULL)
		get_background(cli, stack, &b);
	/* An existing stack may just have no backup yet. */
	if ((json_array_size(b.history) == 0 || t.volumes.count > 0 ||
	     r.has_no_target) &&
	    times_check_any(&r, &t, &e) < 0)
		return cli_fail_err(cli, &e);
	for (uint32_t i = 0; i < t.volumes.count; i++)
		if (t.volumes.v[i].err != NULL)
			rc = cli_fail(cli, "%s", t.volumes.v[i].err);
	for (uint32_t i = 0; i < t.all.count; i++)
		if (backup_passes(p, "id=", t.all.v[i].id) &&
		    backup_passes(p, "time=",
				  times_text(t.all.v[i].time, &cli->arena)))
			add_time(&table, &b, &t, &t.all.v[i]);
	return table_print(&table, flag_str(p, "format"), flag_bool(p, "quiet"))
		       ?: rc;
}

/* ---- restore ------------------------------------------------------------- */

/* A restore point can be used while the target is unreachable. */
static int
plan(struct backup_reader *r, struct data_return *to, struct buf *body,
     struct err *e)
{
	const char *name = flag_str(r->p, "at");
	const struct stack_time *at;
	struct stack_times t;
	int code;

	to->to = name;
	if (times_names_point(name) && !flag_given(r->p, "from"))
		return 0;
	code = reader_open(r, e)
		       ?: times_list(r, to->stack, TIMES_POINTS | TIMES_STATES,
				     &t, e);
	at = code == 0 ? times_choose(r, &t, e) : NULL;
	if (at == NULL)
		return code ?: -ENOENT;
	to->to = at->point != NULL ? at->id : STACK_BACKUP_TO;
	fprintf(r->cli->err, "Using %s %s of %s.\n",
		at->point != NULL ? "restore point" : "backup",
		cli_clean(&r->cli->arena, at->id),
		times_text(at->time, &r->cli->arena));
	if (at->point != NULL)
		return 0;
	code = version_pack(r, &t, at, body, e);
	to->body = buf_cstr(body);
	return code;
}

/* A leader of the previous release would roll an existing stack back. */
static int
check_preview_name(struct cli *cli, const char *name, struct err *e)
{
	json_auto_t *all = NULL;
	const int r = stack_check_name(name, e)
			      ?: stack_get_services(cli, name, &all, e);

	return r < 0 || json_array_size(all) == 0
		       ? r
		       : err_set(e, -EEXIST,
				 "stack %s already exists: give --as a new "
				 "name",
				 name);
}

static int
restore_stack(struct cli *cli, const struct parsed *p)
{
	static const char *const shared[] = { "detach", "dry-run", "expect",
					      "force", "quiet" };
	const struct parsed *rollback =
		command_derive(p, "stack rollback", &cli->arena);
	owned(buf_fini) struct buf body = { .secret = true };
	struct backup_reader r = { cli, .p = p };
	struct data_return to = { .is_restore = true };
	const char *as = flag_text(p, "as");
	struct err e;

	if (flag_given(p, "output"))
		return cli_fail(cli, "--output needs SERVICE:PATH");
	if ((as != NULL && check_preview_name(cli, as, &e) < 0) ||
	    stack_name(cli, p, &to.stack, &e) < 0 ||
	    stack_check_folder(cli,
			       &(struct parsed){ rollback->command, p->global,
						 rollback->flags,
						 .args = p->args },
			       &e) < 0 ||
	    plan(&r, &to, &body, &e) < 0)
		return cli_fail_err(cli, &e);
	for (size_t i = 0; i < ARRAY_LEN(shared); i++)
		flag_copy(rollback, p, shared[i]);
	if (as != NULL) {
		to.source = to.stack;
		to.stack = as;
	}
	return stack_return_data(cli, rollback, &to);
}

static int
cmd_backup_restore(struct cli *cli, const struct parsed *p)
{
	return p->args.count > 0 && strchr(p->args.v[0], ':') != NULL
		       ? backup_restore_files(cli, p)
		       : restore_stack(cli, p);
}

static const struct flag restore_flags[] = {
	ACCEPT,
	TYPED("as", 0, FLAG_STRING, "name",
	      "Restore as a new, isolated stack, and leave the original "
	      "unchanged",
	      NULL),
	FLAG("at", 0, FLAG_STRING,
	     "An ID from 'swarm backup ls', or a time or an age such as 24h, "
	     "from before the damage (default the latest)"),
	DETACH("the stack is restored"),
	FLAG("dry-run", 0, FLAG_BOOL,
	     "Only show what a restore of the stack would change and discard"),
	EXPECT_FLAG,
	FLAG("force", 'f', FLAG_BOOL,
	     "Do not prompt, and overwrite existing files"),
	BACKUP_SOURCE_FLAGS,
	TYPED("output", 'o', FLAG_STRING, "path",
	      "Copy SERVICE:PATH to this local path instead of putting it "
	      "back; - is a tar stream",
	      NULL),
	NO_PROGRESS,
};

const struct command backup_restore_commands[] = {
	{ "backup restore", NULL, "[OPTIONS] [STACK|SERVICE:PATH]",
	  "Restore an application or a file (one volume: 'volume restore')",
	  "swarm backup restore --at 24h web:/srv/uploads/logo.png",
	  FLAG_ARRAY(restore_flags), 0, 1, 0, cmd_backup_restore },
	{ 0 },
};
