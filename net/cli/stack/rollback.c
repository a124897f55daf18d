/* rollback.c - swarm stack rollback. */
#include <errno.h>

#include "core/base/str.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/volume/copy_wait.h"
#include "net/cli/stack/follow.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

static int
check_entry(struct cli *cli, const char *name, const char *to, struct err *e)
{
	struct stack_entry ignored;
	uint64_t number;

	if (!str_to_u64(to, &number))
		return err_set(e, -EINVAL,
			       "--to needs a revision from \"swarm stack "
			       "history\"; a restore point needs --with-data");
	return stack_ask_entry(cli, name, number, &ignored, e);
}

static int
check_volumes(struct cli *cli, const struct parsed *p)
{
	if (!flag_given(p, "volume"))
		return CLI_OK;
	if (!flag_bool(p, "with-data") ||
	    str_empty(stack_join(flag_list(p, "volume"), &cli->arena)))
		return cli_fail(cli, "--volume needs a name, and --with-data");
	return CLI_OK;
}

/* Returns enum cli_exit. */
static int
ask(struct cli *cli, const struct parsed *p, const struct data_return *r,
    bool dry_run, struct buf *ret_body, struct stack_answer *ret)
{
	const bool with_data = r->is_restore || flag_bool(p, "with-data");
	const char *name = r->stack;
	const char *path = arena_printf(&cli->arena, "/stacks/%s/%s",
					cli_escape(cli, name),
					with_data ? "restore" : "rollback");
	struct err e = { 0 };

	path = cli_path(cli, path,
			&(struct params){
				.dry_run = dry_run,
				.to = r->to,
				.data_from = r->source,
				.message = flag_str(p, "message"),
				.expect = flag_str(p, "expect"),
				.data_of = *flag_list(p, "volume"),
			});
	if (!dry_run && !with_data)
		path = follow_allow_queue(cli, flag_ns(p, "timeout"), path);
	buf_clear(ret_body);
	if (cli_ask(cli, "POST", path, r->body, ret_body, &e) < 0)
		return cli_fail_err(cli, &e);
	if (follow_pending(cli, name, ret_body) != CLI_OK)
		return CLI_FAILED;
	if (stack_read_answer(cli, ret_body, ret, &e) < 0 ||
	    (dry_run && stack_check_plan(p, ret, &e) < 0))
		return cli_fail_err(cli, &e);
	return CLI_OK;
}

/* A dry run shows whether the leader obeys --expect. Returns enum cli_exit. */
static int
check_expected(struct cli *cli, const struct parsed *p,
	       const struct data_return *r)
{
	owned(buf_fini) struct buf body = { 0 };
	struct stack_answer answer = { 0 };

	if (!flag_given(p, "expect") || flag_bool(p, "dry-run"))
		return CLI_OK;
	return ask(cli, p, r, true, &body, &answer);
}

static struct stack_options
options_of(const struct parsed *p)
{
	struct stack_options o = stack_options_of(p);

	stack_options_read_wait(&o, p);
	o.format = flag_text(p, "format");
	return o;
}

static int
roll_back(struct cli *cli, const struct parsed *p, const struct data_return *r)
{
	const struct stack_options o = options_of(p);
	const char *name = r->stack;
	const bool dry_run = flag_bool(p, "dry-run");
	owned(buf_fini) struct buf body = { 0 };
	struct stack_answer answer = { 0 };
	struct err e = { 0 };
	int rc;

	if (flag_given(p, "to") && check_entry(cli, name, r->to, &e) < 0)
		return cli_fail_err(cli, &e);
	rc = ask(cli, p, r, dry_run, &body, &answer)
		     ?: stack_put_answer(cli, &o, &body, &answer,
					 dry_run ? stack_put_difference
						 : stack_put_done);
	if (rc == CLI_OK && !stack_is_changed(&answer))
		fputs("No changes: the stack is already at that version.\n",
		      cli->err);
	if (rc == CLI_OK && dry_run && stack_is_changed(&answer))
		return stack_put_plan(cli, &answer);
	if (rc != CLI_OK || dry_run || flag_bool(p, "detach"))
		return rc;
	return stack_wait(cli, &o, name, &answer, AFTER_ROLLBACK);
}

/* ---- with data ----------------------------------------------------------- */

int
stack_get_services(struct cli *cli, const char *name, json_t **ret,
		   struct err *e)
{
	const char *filters = NULL;

	return cli_filters(cli,
			   stack_filters(cli, &(struct strings){ 0 }, name),
			   &filters, e)
		       ?: cli_get(cli,
				  cli_path(cli, "/services",
					   &(struct params){ .filters =
								     filters }),
				  ret, e);
}

/* All tasks are new, and the services may be, too. */
static int
list_services(struct cli *cli, const char *name, struct stack_answer *to,
	      struct err *e)
{
	struct arena *a = &cli->arena;
	json_auto_t *all = NULL;
	const int r = stack_get_services(cli, name, &all, e);

	for (size_t i = 0; i < json_array_size(all); i++)
		*array_add(&to->changes, a) = (struct stack_change){
			"service",
			arena_strdup(a, tree_str(json_array_get(all, i),
						 "Spec.Name")),
			arena_strdup(a, tree_str(json_array_get(all, i), "ID")),
			.action = STACK_UPDATE
		};
	return r;
}

static int
await_return(struct cli *cli, const struct parsed *p,
	     const struct data_return *r, const char *id)
{
	const char *name = r->stack;
	const struct stack_options o = options_of(p);
	const struct copy_wait w = {
		id,
		r->is_restore ? "the restore failed" : "the rollback failed",
		arena_printf(&cli->arena, "swarm stack history %s", name),
		flag_bool(p, "quiet") || flag_given(p, "format"),
		flag_ns(p, "timeout"),
		.cancels = r->is_restore
	};
	struct stack_answer then = { 0 };
	struct stack_entry made = { 0 };
	struct fill done = { 0 };
	struct err e = { 0 };
	const int rc = copy_await_fill(cli, &w, &done);

	if (rc != CLI_OK)
		return rc;
	if (!str_empty(done.undo))
		fprintf(cli->err, "To undo this: swarm %s %s %s\n",
			r->is_restore ? "backup restore --at"
				      : "stack rollback --with-data --to",
			cli_clean(&cli->arena, done.undo),
			cli_clean(&cli->arena, name));
	if (done.is_from_backup && !str_empty(done.undo))
		fputs("If this is the data that you want, back it up: swarm "
		      "backup create\n",
		      cli->err);
	then.entry = done.entry;
	if (stack_ask_entry(cli, name, done.entry, &made, &e) == 0)
		then.record = made.head.id;
	if (list_services(cli, name, &then, &e) < 0)
		return cli_fail_err(cli, &e);
	return stack_wait(cli, &o, name, &then, AFTER_ROLLBACK);
}

/* The user agrees to a certain point, not to the newest of an entry.
 */
int
stack_return_data(struct cli *cli, const struct parsed *p,
		  const struct data_return *r)
{
	struct data_return agreed = *r;
	const struct stack_options o = options_of(p);
	const bool dry_run = flag_bool(p, "dry-run");
	const bool asks = !dry_run && cli->in_tty && !flag_bool(p, "force") &&
			  r->source == NULL;
	owned(buf_fini) struct buf body = { 0 };
	struct stack_answer answer = { 0 };
	int rc = ask(cli, p, r, dry_run || asks, &body, &answer)
			 ?: stack_put_answer(cli, &o, &body, &answer,
					     stack_put_difference);

	if (rc != CLI_OK || dry_run)
		return rc ?: stack_put_plan(cli, &answer);
	if (asks &&
	    !cli_confirm(
		    cli,
		    arena_printf(&cli->arena, "This rolls back to %s %s.",
				 r->body != NULL ? "backup" : "restore point",
				 cli_clean(&cli->arena, answer.point))))
		return cli_fail(cli, "Nothing was changed.");
	agreed.to = r->body != NULL ? r->to : answer.point;
	if (asks)
		rc = ask(cli, p, &agreed, false, &body, &answer);
	return rc != CLI_OK || flag_bool(p, "detach")
		       ? rc
		       : await_return(cli, p, r, answer.fill);
}

static int
cancel(struct cli *cli, const char *name)
{
	owned(buf_fini) struct buf body = { 0 };
	struct err e = { 0 };

	if (cli_ask(cli, "DELETE",
		    arena_printf(&cli->arena, "/fills/%s",
				 cli_escape(cli, name)),
		    NULL, &body, &e) < 0)
		return cli_fail_err(cli, &e);
	return CLI_OK;
}

static int
cmd_stack_rollback(struct cli *cli, const struct parsed *p)
{
	const int rc = format_check(cli, flag_str(p, "format"));
	struct data_return r = { .to = flag_str(p, "to") };
	struct err e = { 0 };

	if (rc != CLI_OK)
		return rc;
	if (flag_given(p, "to") && str_empty(flag_str(p, "to")))
		return cli_fail(
			cli,
			"--to needs a revision from \"swarm stack history\"");
	if (stack_name(cli, p, &r.stack, &e) < 0 ||
	    stack_check_folder(cli, p, &e) < 0)
		return cli_fail_err(cli, &e);
	if (flag_bool(p, "cancel"))
		return cancel(cli, r.stack);
	return check_volumes(cli, p) ?: check_expected(cli, p, &r)
		       ?: (flag_bool(p, "with-data") ? stack_return_data
						     : roll_back)(cli, p, &r);
}

static int
cmd_stack_cancel(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf body = { 0 };
	struct err e = { 0 };
	const char *name;

	if (stack_name(cli, p, &name, &e) < 0 ||
	    cli_ask(cli, "DELETE",
		    arena_printf(&cli->arena, "/stacks/%s/queue",
				 cli_escape(cli, name)),
		    NULL, &body, &e) < 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "Cancelled the queued change of %s\n",
		cli_clean(&cli->arena, name));
	return CLI_OK;
}

static const struct flag rollback_flags[] = {
	ACCEPT,
	SHOW_VALUES,
	FLAG("cancel", 0, FLAG_BOOL,
	     "Cancel a rollback that is still copying data"),
	EXPECT_FLAG,
	FLAG("force", 'f', FLAG_BOOL,
	     "With --with-data: do not prompt for confirmation"),
	CHANGE_FORMAT,
	FLAG("message", 'm', FLAG_STRING,
	     "Message for the stack's history (default the revision that it "
	     "rolls back to)"),
	TYPED("to", 0, FLAG_STRING, "number",
	      "Revision from 'swarm stack history' to roll back to, or with "
	      "--with-data a restore point (default the last successful "
	      "revision)",
	      NULL),
	TYPED("volume", 0, FLAG_LIST, "name",
	      "With --with-data: restore only this volume or bind mount", NULL),
	FLAG("with-data", 0, FLAG_BOOL,
	     "Also restore volumes and bind mounts from that revision's newest "
	     "restore point"),
	WAIT_FLAGS,
};

const struct command rollback_commands[] = {
	{ "stack cancel", NULL, "[STACK]",
	  "Cancel a deployment or rollback that is still queued",
	  "swarm stack cancel shop", NULL, 0, 0, 1, 0, cmd_stack_cancel },
	{ "stack rollback", NULL, "[OPTIONS] [STACK]",
	  "Roll a stack back to an earlier version",
	  "swarm stack rollback --to 41 shop", FLAG_ARRAY(rollback_flags), 0, 1,
	  0, cmd_stack_rollback },
	{ "rollback", NULL, "[OPTIONS] [STACK]",
	  "Roll a stack back to an earlier version",
	  "swarm rollback --with-data", FLAG_ARRAY(rollback_flags), 0, 1, 0,
	  cmd_stack_rollback },
	{ 0 },
};
