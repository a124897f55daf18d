/* rollback.c - swarm stack rollback. */
#include <errno.h>

#include "core/base/str.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/stack/stack.h"

/* A leader of release 0.3.0 would ignore --to, and go one step back. */
static int
check_entry(struct cli *cli, const char *name, const char *to, struct err *e)
{
	struct stack_entry ignored;
	uint64_t number;

	if (!str_to_u64(to, &number))
		return err_set(
			e, -EINVAL,
			"--to needs a number of \"swarm stack history\"");
	return stack_ask_entry(cli, name, number, &ignored, e);
}

static int
cmd_stack_rollback(struct cli *cli, const struct parsed *p)
{
	const char *name, *path, *to = flag_str(p, "to");
	bool dry_run = flag_bool(p, "dry-run");
	owned(buf_fini) struct buf body = { 0 };
	struct stack_answer answer = { 0 };
	struct err e = { 0 };
	int rc = format_check(cli, flag_str(p, "format"));

	if (rc != CLI_OK)
		return rc;
	if (stack_name(cli, p, &name, &e) < 0 ||
	    (flag_given(p, "to") && check_entry(cli, name, to, &e) < 0))
		return cli_fail_err(cli, &e);
	path = arena_printf(&cli->arena, "/stacks/%s/rollback",
			    cli_escape(cli, name));
	path = cli_path(cli, path, "dry-run", dry_run ? "true" : NULL, "to",
			str_or(to, NULL), "message",
			str_or(flag_str(p, "message"), NULL), NULL);
	if (cli_ask(cli, "POST", path, NULL, &body, &e) < 0 ||
	    stack_read_answer(cli, &body, &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	rc = stack_put_answer(cli, p, &body, &answer,
			      dry_run ? stack_put_difference : stack_put_done);
	if (rc == CLI_OK && dry_run && stack_is_changed(&answer))
		return CLI_DIFFERS;
	if (rc != CLI_OK || dry_run || flag_bool(p, "detach"))
		return rc;
	return stack_wait(cli, p, name, &answer);
}

static const struct flag rollback_flags[] = {
	CHANGE_FORMAT,
	FLAG("message", 'm', FLAG_STRING,
	     "Text for the stack's history (default where it goes back to)"),
	TYPED("to", 0, FLAG_STRING, "number",
	      "Entry of 'swarm stack history' to return to (default the last "
	      "one that worked)",
	      NULL),
	WAIT_FLAGS,
};

const struct command rollback_commands[] = {
	{ "stack rollback", NULL, "[OPTIONS] [STACK]",
	  "Return a stack to an earlier version, and wait until it runs",
	  "swarm stack rollback --to 41 shop", FLAG_ARRAY(rollback_flags), 0, 1,
	  0, cmd_stack_rollback },
	{ 0 },
};
