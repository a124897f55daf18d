/* watch.c - swarm compose logs, stats, events and wait: the verbs that watch a
 * project. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/protocol/socket_scope.h"
#include "net/cli/compose/replica.h"
#include "net/cli/compose/up.h"
#include "net/cli/format.h"
#include "net/cli/lines.h"
#include "net/cli/service/logs.h"
#include "net/cli/time_flag.h"
#include "net/cli/wait.h"

static int
cmd_logs(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct parsed *q;

	if (flag_given(p, "index") && p->args.count != 1)
		return cli_fail(cli, "--index needs exactly one service");
	if (verb_open(&v, cli, p, p->args) < 0)
		return verb_fail(&v);
	q = verb_forward(&v, "stack logs",
			 "follow,since,tail,timestamps,until");
	q->args = verb_targets(&v);
	if (q->args.count == 0)
		return CLI_OK;
	return logs_of_project(
		cli, q,
		&(struct project_logs){ v.name, !flag_bool(p, "no-log-prefix"),
					.index = flag_u64(p, "index") });
}

static int
cmd_stats(struct cli *cli, const struct parsed *p)
{
	owned(replicas_fini) struct replicas all = { 0 };
	owned(verb_fini) struct verb v = { 0 };
	struct parsed *q;

	if (verb_open(&v, cli, p, p->args) < 0 ||
	    replicas_ask(&v, &v.named, &all) < 0)
		return verb_fail(&v);
	q = verb_forward(&v, "stats", "format,no-stream");
	for (uint32_t i = 0; i < all.count; i++)
		if (replica_runs(&all.v[i]))
			strings_add(&q->args, &cli->arena, all.v[i].id);
	return q->args.count > 0 ? q->command->run(cli, q) : CLI_OK;
}

/* ---- events -------------------------------------------------------------- */

struct events {
	struct verb v;
	struct lines lines;
	int rc;
};

static json_t *
own_attributes(const json_t *all)
{
	json_t *ret = json_object(), *value;
	const char *key;

	json_object_foreach((json_t *)all, key, value)
	{
		if (!str_starts(key, "com.docker.") &&
		    !str_starts(key, "swarm."))
			(void)json_object_set(ret, key, value);
	}
	return ret;
}

static int
put_event(void *ctx, json_t *event, struct err *e)
{
	struct verb *v = &((struct events *)ctx)->v;
	owned(arena_fini) struct arena a = { 0 };
	const json_t *all = tree_get(event, "Actor.Attributes");
	const char *whole = json_string_value(
		json_object_get(all, "com.docker.swarm.service.name"));
	json_auto_t *attributes = own_attributes(all), *row = NULL;
	char at[TIME_TEXT_MAX];
	const char *service;

	if (whole == NULL || strlen(whole) <= strlen(v->name))
		return 0;
	service = whole + strlen(v->name) + 1;
	if (v->named.count > 0 && !strings_has(&v->named, service))
		return 0;
	time_format_fixed(tree_i64(event, "timeNano"), at);
	row = json_pack("{s:s, s:O, s:s, s:s, s:s, s:s}", "action",
			tree_str(event, "Action"), "attributes", attributes,
			"id", tree_str(event, "Actor.ID"), "service", service,
			"time", at, "type", "container");
	if (flag_bool(v->p, "json"))
		(void)json_dumpf(row, v->cli->out, JSON_COMPACT);
	else
		cli_put(v->cli->out,
			arena_printf(&a, "%.10s %.15s container %s %s (%s)", at,
				     at + 11, tree_str(event, "Action"),
				     tree_str(event, "Actor.ID"),
				     tree_pairs(&a, attributes)));
	fputc('\n', v->cli->out);
	return cli_flush(v->cli, e);
}

static bool
on_piece(void *ctx, const void *p, size_t len)
{
	struct events *ev = ctx;

	ev->rc = lines_add(&ev->lines, p, len, &ev->v.e);
	return ev->rc == 0;
}

static int
stream_events(struct events *ev)
{
	struct verb *v = &ev->v;
	struct http_exchange x = { .method = "GET",
				   .piece = on_piece,
				   .ctx = ev,
				   .reader = fileno(v->cli->out) };
	const char *since = NULL, *until = NULL, *row = "type=container";
	owned(buf_fini) struct buf body = { 0 };
	int r = time_flag_param(v->cli, "since", flag_str(v->p, "since"),
				&since, &v->e)
			?: time_flag_param(v->cli, "until",
					   flag_str(v->p, "until"), &until,
					   &v->e);

	if (r < 0)
		return r;
	x.path = cli_path(v->cli,
			  stack_list_path(v->cli, "/events", v->name,
					  &(struct strings){ &row, 1 }),
			  &(struct params){
				  .cluster = true,
				  .since = since,
				  .until = until,
			  });
	ev->lines = (struct lines){ .object = put_event, .ctx = ev };
	r = cli_exchange(v->cli, &x, &body, &v->e);
	lines_fini(&ev->lines);
	return ev->rc ?: r;
}

static int
cmd_events(struct cli *cli, const struct parsed *p)
{
	struct events ev = { 0 };
	const int rc =
		verb_open(&ev.v, cli, p, p->args) < 0 || stream_events(&ev) < 0
			? verb_fail(&ev.v)
			: CLI_OK;

	verb_fini(&ev.v);
	return rc;
}

/* ---- wait ---------------------------------------------------------------- */

struct waiting {
	struct wait wait;
	struct verb *v;
	struct kvs left; /* task's ID -> container's ID */
	bool needs_all;
	int status;
};

static int
poll_ends(struct wait *wait, struct err *e)
{
	struct waiting *w = container_of(wait, struct waiting, wait);
	owned(replicas_fini) struct replicas all = { 0 };
	const int r = replicas_ask(w->v, &w->v->named, &all);
	const uint32_t before = w->left.count;
	uint32_t running = 0;

	*e = w->v->e;
	for (size_t i = 0; i < json_array_size(all.tasks); i++) {
		const json_t *task = json_array_get(all.tasks, i);
		const char *id = kvs_get(&w->left, tree_str(task, "ID"));

		running += id != NULL && !replica_task_has_ended(task);
		if (id == NULL || !replica_task_has_ended(task))
			continue;
		w->status = replica_task_status(task) ?: w->status;
		fprintf(wait->cli->out,
			"container \"%s\" exited with status code %d\n",
			cli_clean(&wait->cli->arena, id),
			replica_task_status(task));
		w->left = kvs_with(&w->left, &wait->kept, tree_str(task, "ID"),
				   NULL);
	}
	if (r < 0 || (!w->needs_all && w->left.count < before))
		return r;
	if (running < w->left.count)
		return err_set(e, WAIT_FAILED,
			       "a container was removed, so its exit status is "
			       "unknown");
	return running > 0 ? WAIT_RUNNING : CLI_OK;
}

/* "up -d" waits, so a container may have exited before this command begins. */
static int
cmd_wait(struct cli *cli, const struct parsed *p)
{
	owned(replicas_fini) struct replicas all = { 0 };
	owned(verb_fini) struct verb v = { 0 };
	struct waiting w = { { cli, poll_ends, "swarm compose ps --all",
			       .pause_ms = 300 },
			     &v,
			     .needs_all = !flag_bool(p, "down-project") };
	int rc;

	if (verb_open(&v, cli, p, p->args) < 0 ||
	    replicas_ask(&v, &v.named, &all) < 0)
		return verb_fail(&v);
	for (uint32_t i = 0; i < all.count; i++)
		if (!all.v[i].is_one_off)
			w.left = kvs_with(&w.left, &cli->arena,
					  tree_str(all.v[i].task, "ID"),
					  str_or(all.v[i].id, all.v[i].name));
	if (w.left.count == 0)
		return cli_fail(cli, "no containers for project \"%s\"",
				v.name);
	rc = wait_run(&w.wait, WAIT_BY_SIGNAL);
	verb_show_progress(&v);
	if (rc == CLI_OK && !w.needs_all)
		rc = verb_check_project(&v) < 0 ? verb_fail(&v)
						: down_project(&v);
	return rc ?: w.status;
}

const struct command compose_watch_commands[] = {
	{ "compose logs", NULL, "[OPTIONS] [SERVICE...]",
	  "Print the output of the services, from all nodes",
	  "swarm compose logs -f --tail 20 web",
	  FLAGS(LOG_FLAGS,
		FLAG("index", 0, FLAG_U64,
		     "Number of the replica (default all)"),
		FLAG("no-color", 0, FLAG_BOOL,
		     "Print prefixes without color (always enabled)"),
		FLAG("no-log-prefix", 0, FLAG_BOOL,
		     "Do not prefix lines with their container")),
	  0, ARGS_MANY, 0, cmd_logs },
	{ "compose stats", NULL, "[OPTIONS] [SERVICE]",
	  "Show the CPU, memory, network and disk use of containers",
	  "swarm compose stats --no-stream",
	  FLAGS(REFUSED_FLAG("all", 'a', FLAG_BOOL,
			     "stopped containers use nothing; \"swarm compose "
			     "ps --all\" lists them"),
		LIST_FORMAT,
		FLAG("no-stream", 0, FLAG_BOOL,
		     "Print one sample and exit (default one per second)"),
		REFUSED_FLAG("no-trunc", 0, FLAG_BOOL,
			     "for full IDs, use --format '{{.Container}}'")),
	  0, 1, 0, cmd_stats },
	{ "compose events", NULL, "[OPTIONS] [SERVICE...]",
	  "Print the events of the project's containers",
	  "swarm compose events --json",
	  FLAGS(FLAG("json", 0, FLAG_BOOL, "Print each event as JSON"),
		FLAG("since", 0, FLAG_STRING,
		     "Show this node's past events since this time" TIME_FORMS),
		FLAG("until", 0, FLAG_STRING,
		     "Stop at this time, in the same format as --since")),
	  0, ARGS_MANY, 0, cmd_events },
	{ "compose wait", NULL, "[OPTIONS] SERVICE...",
	  "Wait until containers exit, and return their status",
	  "swarm compose wait tests",
	  FLAGS(ACCEPT,
		FLAG("down-project", 0, FLAG_BOOL,
		     "Remove the project when the first container exits")),
	  1, ARGS_MANY, 0, cmd_wait },
	{ 0 },
};
