/* cmd_container.c - swarm start, stop, restart, pause, unpause, kill, wait, rm,
 * rename, inspect: a request for each named container, wherever it runs. And
 * container prune. */
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "net/cli/container/container.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

/* The answer of "wait" is an exit code; the others print the name. */
static void
show(struct cli *cli, const char *name, const struct buf *answer)
{
	json_t *it = json_loadb(answer->p, answer->len, 0, NULL);

	if (json_object_get(it, "StatusCode") != NULL)
		fprintf(cli->out, "%lld\n",
			(long long)tree_i64(it, "StatusCode"));
	else
		fprintf(cli->out, "%s\n", name);
	json_decref(it);
}

static int
each(struct cli *cli, const struct parsed *p, const char *method,
     const char *verb, const struct params *params)
{
	int code = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++) {
		owned(buf_fini) struct buf answer = { 0 };
		const char *id;
		struct err e;
		int rc = container_named(cli, p->args.v[i], &id, &e);

		if (rc == 0)
			rc = cli_ask(cli, method,
				     cli_path(cli,
					      arena_printf(&cli->arena,
							   "/containers/%s%s",
							   cli_escape(cli, id),
							   verb),
					      params),
				     NULL, &answer, &e);
		if (rc == 0)
			show(cli, p->args.v[i], &answer);
		else
			code = cli_fail_err(cli, &e);
	}
	return code;
}

/* "stop" and "restart" have the same flags. */
static int
stop_each(struct cli *cli, const struct parsed *p, const char *verb)
{
	const struct params params = {
		.signal = flag_text(p, "signal"),
		.timeout_s = flag_seconds(p, "time"),
	};

	return each(cli, p, "POST", verb, &params);
}

static int
cmd_container_start(struct cli *cli, const struct parsed *p)
{
	return each(cli, p, "POST", "/start", NULL);
}

static int
cmd_container_stop(struct cli *cli, const struct parsed *p)
{
	return stop_each(cli, p, "/stop");
}

static int
cmd_container_restart(struct cli *cli, const struct parsed *p)
{
	return stop_each(cli, p, "/restart");
}

static int
cmd_container_pause(struct cli *cli, const struct parsed *p)
{
	return each(cli, p, "POST", "/pause", NULL);
}

static int
cmd_container_unpause(struct cli *cli, const struct parsed *p)
{
	return each(cli, p, "POST", "/unpause", NULL);
}

static int
cmd_container_kill(struct cli *cli, const struct parsed *p)
{
	return each(cli, p, "POST", "/kill",
		    &(struct params){ .signal = flag_str(p, "signal") });
}

static int
cmd_container_wait(struct cli *cli, const struct parsed *p)
{
	return each(cli, p, "POST", "/wait", NULL);
}

static int
cmd_container_rename(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf ignored = { 0 };
	const char *id;
	struct err e;
	int rc = container_named(cli, p->args.v[0], &id, &e);

	if (rc == 0)
		rc = cli_ask(cli, "POST",
			     cli_path(cli,
				      arena_printf(&cli->arena,
						   "/containers/%s/rename",
						   cli_escape(cli, id)),
				      &(struct params){ .name = p->args.v[1] }),
			     NULL, &ignored, &e);
	return rc < 0 ? cli_fail_err(cli, &e) : CLI_OK;
}

static int
get(struct cli *cli, const char *ref, bool size, struct buf *ret, struct err *e)
{
	const char *id;
	int rc = container_named(cli, ref, &id, e);

	return rc < 0 ? rc
		      : cli_ask(cli, "GET",
				cli_path(cli,
					 arena_printf(&cli->arena,
						      "/containers/%s/json",
						      cli_escape(cli, id)),
					 &(struct params){ .size = size }),
				NULL, ret, e);
}

static int
get_container(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return get(cli, ref, false, ret, e);
}

static int
get_with_size(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return get(cli, ref, true, ret, e);
}

static int
cmd_container_inspect(struct cli *cli, const struct parsed *p)
{
	return inspect_print(cli, &p->args, flag_str(p, "format"), NULL,
			     flag_bool(p, "size") ? get_with_size
						  : get_container);
}

static int
cmd_container_rm(struct cli *cli, const struct parsed *p)
{
	return each(cli, p, "DELETE", "",
		    &(struct params){
			    .force = flag_bool(p, "force"),
			    .drop_volumes = flag_bool(p, "volumes"),
		    });
}

static int
cmd_container_prune(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf answer = { 0 };
	const json_t *ids;
	json_t *tree;
	const char *filters = NULL;
	struct err e;

	if (cli_filters(cli, flag_list(p, "filter"), &filters, &e) != 0)
		return cli_fail_err(cli, &e);
	if (!flag_bool(p, "force") &&
	    !cli_confirm(cli,
			 arena_printf(&cli->arena,
				      "All stopped containers on this host "
				      "%swill be deleted, with their files.",
				      flag_given(p, "filter")
					      ? "that match the filters "
					      : "")))
		return CLI_OK; /* declining is not an error, as in Docker */
	if (cli_ask(cli, "POST",
		    cli_path(cli, "/containers/prune",
			     &(struct params){ .filters = filters }),
		    NULL, &answer, &e) != 0)
		return cli_fail_err(cli, &e);
	tree = json_loadb(answer.p, answer.len, 0, NULL);
	ids = tree_get(tree, "ContainersDeleted");
	if (json_array_size(ids) > 0)
		fputs("Deleted Containers:\n", cli->out);
	for (size_t i = 0; i < json_array_size(ids); i++) {
		cli_put(cli->out,
			str_or(json_string_value(json_array_get(ids, i)), ""));
		fputc('\n', cli->out);
	}
	json_decref(tree);
	return CLI_OK;
}

static const struct flag stop_flags[] = {
	FLAG("signal", 's', FLAG_STRING,
	     "Signal that asks the process to exit (default the container's "
	     "stop signal)"),
	FLAG("time", 't', FLAG_U64,
	     "Seconds between that signal and SIGKILL (default the "
	     "container's, else 10)"),
};

const struct command inspect_commands[] = {
	{ "inspect", "container inspect", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Print the settings and state of containers",
	  "swarm inspect --format '{{.State.Status}}' web.1",
	  FLAGS(INSPECT_FORMAT,
		FLAG("size", 's', FLAG_BOOL,
		     "Add the bytes that the container has written (SizeRw), "
		     "and these plus its image (SizeRootFs)")),
	  1, ARGS_MANY, 0, cmd_container_inspect },
	{ 0 },
};

const struct command container_commands[] = {
	{ "start", "container start", "CONTAINER [CONTAINER...]",
	  "Start created or stopped containers", "swarm start cache", NO_FLAGS,
	  1, ARGS_MANY, 0, cmd_container_start },
	{ "stop", "container stop", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Ask containers to exit, and kill those that take too long",
	  "swarm stop --time 30 cache", FLAG_ARRAY(stop_flags), 1, ARGS_MANY, 0,
	  cmd_container_stop },
	{ "restart", "container restart", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Stop containers and start them again", "swarm restart cache",
	  FLAG_ARRAY(stop_flags), 1, ARGS_MANY, 0, cmd_container_restart },
	{ "kill", "container kill", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Send a signal to the main process of containers",
	  "swarm kill --signal HUP cache",
	  FLAGS(PRESET("signal", 's', FLAG_STRING, "KILL",
		       "Name or number of the signal")),
	  1, ARGS_MANY, 0, cmd_container_kill },
	{ "pause", "container pause", "CONTAINER [CONTAINER...]",
	  "Pause containers; they keep their memory and connections",
	  "swarm pause cache", NO_FLAGS, 1, ARGS_MANY, 0, cmd_container_pause },
	{ "unpause", "container unpause", "CONTAINER [CONTAINER...]",
	  "Resume paused containers", "swarm unpause cache", NO_FLAGS, 1,
	  ARGS_MANY, 0, cmd_container_unpause },
	{ "wait", "container wait", "CONTAINER [CONTAINER...]",
	  "Wait for containers to exit, and print their exit status",
	  "swarm wait backup", NO_FLAGS, 1, ARGS_MANY, 0, cmd_container_wait },
	{ "rename", "container rename", "CONTAINER NEW_NAME",
	  "Rename a standalone container", "swarm rename cache old-cache",
	  NO_FLAGS, 2, 2, 0, cmd_container_rename },
	{ "rm", "container rm, container remove",
	  "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Remove standalone containers and their files",
	  "swarm rm --force old-cache",
	  FLAGS(FLAG("force", 'f', FLAG_BOOL,
		     "Kill containers that are still running"),
		LATER("link", 'l', FLAG_BOOL),
		FLAG("volumes", 'v', FLAG_BOOL,
		     "Also delete their anonymous volumes")),
	  1, ARGS_MANY, 0, cmd_container_rm },
	{ "container prune", NULL, "[OPTIONS]",
	  "Remove all stopped containers on this host", "swarm container prune",
	  FLAGS(FILTER(0, "until, label and label!"), DO_NOT_ASK), 0, 0, 0,
	  cmd_container_prune },
	{ 0 },
};
