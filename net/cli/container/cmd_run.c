/*
 * cmd_run.c - swarm run: runs one container, on any suitable node, and relays
 * its input, output and exit code. swarm create: only prepares one. swarm
 * attach: attaches to one.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/objects.h"
#include "net/cli/container/signal_queue.h"
#include "net/cli/container/container.h"
#include "net/cli/container/run_spec.h"
#include "net/cli/rows.h"
#include "net/cli/service/edit.h"
#include "net/cli/service/secrets.h"
#include "net/cli/service/text.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define LOOK_MS 20	   /* while the container is being prepared */
#define SHOW_AFTER_MS 1000 /* what it waits for, on a terminal */
#define LOG_AFTER_MS 5000  /* the same elsewhere */
#define PLACE_MS 60000	   /* no host takes it for so long: give up */
/* As ssh(1): not the exit status of the container, which may still run. */
#define RUN_LOST 255
#define NEVER_ENDED "0001-01-01T00:00:00Z"
#define RECORD_NS (5 * NS_PER_S) /* for the leader to learn of an end */
#define END_NS NS_PER_S		 /* from the end of its output to its own */

struct run {
	struct cli *cli;
	struct wait wait;
	const char *said;  /* why it is not ready */
	int64_t placed_ms; /* when it last had a node, within the wait */
	const char *task, *container;		 /* IDs */
	const struct container_one_off *one_off; /* or NULL */
	bool tty, input;
	bool detach; /* this command does not wait for the container's end */
	bool starts; /* it is run, not create */
	struct run_restart restart;
	const char *detach_keys;
	const char *ended_before; /* State.FinishedAt, at first */
	bool start_is_sent;	  /* and was not refused */
	bool started, left; /* left: the user detached, and it keeps running */
};

/* ---- the container ------------------------------------------------------ */

/* The container would wait for a host that does not exist. */
static int
find_host(struct cli *cli, const char *name, const char **ret_id, struct err *e)
{
	json_t *it = NULL;
	int rc;

	if (*name == '\0')
		return 0;
	rc = cli_get(
		cli,
		arena_printf(&cli->arena, "/nodes/%s", cli_escape(cli, name)),
		&it, e);
	if (rc == -ENOENT)
		return err_set(e, rc,
			       "there is no host %s: \"swarm node ls\" shows "
			       "them",
			       name);
	if (rc == 0 && !str_eq(tree_str(it, "Status.State"), "ready"))
		rc = err_set(e, -EAGAIN, "host %s is %s", name,
			     tree_str(it, "Status.State"));
	*ret_id = arena_strdup(&cli->arena, tree_str(it, "ID"));
	json_decref(it);
	return rc;
}

static int
make_spec(const struct run *r, const struct parsed *p, struct service_spec *ret,
	  struct err *e)
{
	struct cli *cli = r->cli;
	struct arena *a = &cli->arena;
	const char *node_id = NULL;
	int rc = find_host(cli, flag_str(p, "on"), &node_id, e);

	if (rc < 0)
		return rc;
	if (run_spec(p, node_id, a, ret, e) < 0 ||
	    edit_check(cli, p, &ret->task, e) < 0)
		return -EINVAL;
	if (flag_bool(p, "rm") && !r->detach && !flag_given(p, "log-driver")) {
		/* The output is here, and a log would be removed
		 * immediately. */
		ret->task.log_driver =
			arena_alloc(a, sizeof(*ret->task.log_driver));
		ret->task.log_driver->name = "none";
	}
	return 0;
}

/* Returns the names of the hosts that have a volume, and whether on is one. */
static const char *
hosts_of(struct arena *a, const json_t *volumes, const char *name,
	 const char *on, size_t *ret_count, bool *ret_has)
{
	const char *hosts = "";
	const json_t *v;
	size_t i;

	*ret_count = 0;
	*ret_has = false;
	json_array_foreach(volumes, i, v)
	{
		const char *host = tree_str(v, "Node");

		if (!str_eq(tree_str(v, "Name"), name))
			continue;
		hosts = arena_printf(a, "%s%s%s", hosts,
				     *hosts != '\0' ? ", " : "", host);
		*ret_has |= str_eq(host, on);
		++*ret_count;
	}
	return hosts;
}

/* Returns why the container may get another volume of this name than its user
 * means, or NULL. */
static const char *
doubt(struct arena *a, const json_t *volumes, const char *name, const char *on)
{
	size_t count;
	bool has;
	const char *hosts = hosts_of(a, volumes, name, on, &count, &has);

	if (*on == '\0' && count > 1)
		return arena_printf(a,
				    "volume %s is on several hosts (%s): "
				    "choose one with --on",
				    name, hosts);
	if (*on != '\0' && count > 0 && !has)
		return arena_printf(a,
				    "volume %s is on %s: %s gets an empty one "
				    "of the same name",
				    name, hosts, on);
	return NULL;
}

/* A named volume is on one host. A backup of an empty one of the same name on
 * another host would have nothing in it. */
static void
warn_of_volumes(struct cli *cli, const struct container_spec *c, const char *on)
{
	json_t *answer = NULL;
	struct err ignored;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		const char *why;

		if (m->type != MOUNT_VOLUME || str_empty(m->source) ||
		    (answer == NULL &&
		     cli_get(cli, "/swarm/volumes", &answer, &ignored) < 0))
			continue;
		why = doubt(&cli->arena, tree_get(answer, "Volumes"), m->source,
			    on);
		if (why != NULL)
			fprintf(cli->err, "WARNING: %s\n",
				cli_clean(&cli->arena, why));
	}
	json_decref(answer);
}

static int
create(struct run *r, const struct parsed *p, const struct service_spec *spec,
       struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true };
	owned(buf_fini) struct buf answer = { 0 };
	json_t *tree;
	int rc;

	model_json_write(&service_spec_type, spec, &body);
	rc = cli_ask(r->cli, "POST",
		     cli_path(r->cli, "/tasks/create",
			      &(struct params){
				      .name = flag_str(p, "name"),
				      .auto_remove = flag_bool(p, "rm"),
				      .detach = r->detach,
				      .restart = r->restart.policy,
				      .retries = r->restart.retries,
				      .for_run = r->starts,
			      }),
		     buf_cstr(&body), &answer, e);
	if (rc < 0)
		return rc;
	tree = json_loadb(answer.p, answer.len, 0, NULL);
	r->task = arena_strdup(&r->cli->arena, tree_str(tree, "ID"));
	json_decref(tree);
	return 0;
}

/* Returns false after a message if --restart conflicts with --rm. */
static bool
read_restart(struct run *r, const struct parsed *p)
{
	r->restart = run_restart_of(flag_str(p, "restart"), &r->cli->arena);
	if (r->restart.policy == NULL || !flag_bool(p, "rm"))
		return true;
	(void)cli_fail(
		r->cli,
		"conflicting options: cannot specify both --restart and --rm");
	return false;
}

/* Asks the managers for the container. No node has it yet. */
static int
request(struct run *r, const struct parsed *p, struct err *e)
{
	struct service_spec spec = { 0 };
	int rc = make_spec(r, p, &spec, e);

	if (rc < 0)
		return rc;
	warn_of_volumes(r->cli, spec.task.container, flag_str(p, "on"));
	return create(r, p, &spec, e);
}

static void
drop(struct run *r)
{
	owned(buf_fini) struct buf ignored = { 0 };
	struct err e;

	(void)cli_ask(r->cli, "DELETE",
		      arena_printf(&r->cli->arena, "/tasks/%s", r->task), NULL,
		      &ignored, &e);
}

/* Shows what a container is waiting for if it is slow to become ready. */
static void
show_wait(struct run *r, const json_t *task, int64_t waited_ms)
{
	const char *why = tree_str(task, "Status.Err");

	/* A script may read both streams as the output, so it gets no progress.
	 */
	if (r->one_off != NULL && r->one_off->is_quiet && !r->cli->err_tty &&
	    !str_empty(tree_str(task, "NodeID")))
		return;
	if (str_empty(why))
		why = tree_str(task, "Status.Message");
	if (waited_ms < (r->cli->err_tty ? SHOW_AFTER_MS : LOG_AFTER_MS) ||
	    str_eq(why, str_or(r->said, "")))
		return;
	r->said = arena_strdup(&r->wait.kept, why);
	fprintf(r->cli->err, "%s\n", cli_clean(&r->cli->arena, why));
}

static void
show_node_of_ports(const struct run *r, const json_t *task)
{
	json_auto_t *nodes = NULL;
	struct err ignored;

	(void)cli_get(r->cli, "/nodes", &nodes, &ignored); /* only a notice */
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *n = json_array_get(nodes, i);

		if (json_array_size(nodes) > 1 &&
		    str_eq(tree_str(n, "ID"), tree_str(task, "NodeID")))
			cli_put(r->cli->err,
				arena_printf(
					&r->cli->arena,
					"The ports are published on %s "
					"(%s)\n",
					tree_str(n, "Description.Hostname"),
					tree_str(n, "Status.Addr")));
	}
}

static int
judge_task(struct run *r, const json_t *task, struct err *e)
{
	const int64_t waited_ms =
		(r->wait.now_ns - r->wait.began_ns) / NS_PER_MS;
	const int state = enum_from_name(&task_state_names,
					 tree_str(task, "Status.State"));
	const char *id = tree_str(task, "Status.ContainerStatus.ContainerID");
	const char *why = tree_str(task, "Status.Err");

	if (state <= 0)
		return err_set(e, WAIT_FAILED,
			       "the daemon's response does not include the "
			       "state of the new container");
	if (state > TASK_RUNNING)
		return err_set(e, WAIT_FAILED, "%s",
			       str_or(why, "the container was removed"));
	if (state >= TASK_ASSIGNED)
		r->placed_ms = waited_ms;
	if (waited_ms - r->placed_ms > PLACE_MS)
		return err_set(e, WAIT_FAILED,
			       "the container could not be scheduled within a "
			       "minute: %s",
			       str_or(why, tree_str(task, "Status.Message")));
	show_wait(r, task, waited_ms);
	if (state < TASK_READY || str_empty(id))
		return WAIT_RUNNING;
	r->container = arena_strdup(&r->wait.kept, id);
	if (r->one_off != NULL && r->one_off->has_ports)
		show_node_of_ports(r, task);
	return 0;
}

static int
poll_task(struct wait *w, struct err *e)
{
	struct run *r = container_of(w, struct run, wait);
	json_auto_t *answer = NULL;
	const json_t *task;
	int rc;

	if (signal_queue_next() != 0)
		return err_set(e, WAIT_FAILED,
			       "interrupted: the container was not started");
	rc = cli_get(r->cli,
		     r->one_off != NULL ? r->one_off->list_path
					: arena_printf(&r->cli->arena,
						       "/tasks/%s", r->task),
		     &answer, e);
	task = r->one_off != NULL ? json_array_get(answer, 0) : answer;
	if (rc == -ENOENT || (rc == 0 && task == NULL))
		return err_set(e, -ENOENT,
			       "the container was removed before it was ready");
	return rc < 0 ? rc : judge_task(r, task, e);
}

/* The stream handles a signal that comes after this wait. */
static int
wait_until_ready(struct run *r, struct err *e)
{
	r->wait = (struct wait){ r->cli, poll_task, "swarm ps --all",
				 .pause_ms = LOOK_MS };
	signal_queue_begin(SIGINT);
	signal_queue_begin(SIGTERM);
	return wait_until(&r->wait, e);
}

/* ---- its stream ---------------------------------------------------------- */

static const char *
path_of(const struct run *r, const char *what)
{
	return arena_printf(&r->cli->arena, "/containers/%s/%s", r->container,
			    what);
}

static int
post(struct run *r, const char *what, struct buf *ret, struct err *e)
{
	return cli_ask(r->cli, "POST", path_of(r, what), NULL, ret, e);
}

static int
attach(struct run *r, struct container_stream *s, struct err *e)
{
	const struct http_exchange x = {
		.method = "POST",
		.path = cli_path(r->cli, path_of(r, "attach"),
				 &(struct params){
					 .stream = YES,
					 .out = true,
					 .err = true,
					 .marks_end = true,
					 .this_run = true,
					 .in = r->input,
					 .detach_keys = r->detach_keys,
				 }),
		.upgrade = true,
	};
	int rc;

	*s = (struct container_stream){
		.fd = -1,
		.tty = r->tty,
		.input = r->input,
		.name = arena_strndup(&r->cli->arena, r->container, 12),
		.resize = r->tty ? path_of(r, "resize") : NULL,
		.kill = r->tty && r->cli->in_tty ? NULL : path_of(r, "kill"),
		.survives_hangup = r->one_off != NULL,
	};
	rc = cli_exchange(r->cli, &x, &s->first, e);
	if (rc == 0)
		s->fd = http_client_take(r->cli->http);
	return rc;
}

/* At a terminal, the user may have detached from a container that keeps
 * running. Then there is no exit code. A container that was restarted has
 * one. */
static int
poll_end(struct wait *w, struct err *e)
{
	struct run *r = container_of(w, struct run, wait);
	json_auto_t *it = NULL;
	const int rc = cli_get(r->cli, path_of(r, "json"), &it, e);

	r->left = tree_bool(it, "State.Running") &&
		  str_eq(tree_str(it, "State.FinishedAt"), r->ended_before);
	return r->left && !w->is_late ? WAIT_RUNNING : rc;
}

/* The container may run again by now: the daemon compares its last end. */
static int
read_code(struct run *r, int *ret, struct err *e)
{
	owned(buf_fini) struct buf answer = { 0 };
	json_t *it = NULL;
	int rc;

	r->wait = (struct wait){ r->cli, poll_end, .timeout_ns = END_NS,
				 .pause_ms = LOOK_MS };
	rc = r->tty && r->input ? wait_until(&r->wait, e) : 0;
	if (rc < 0 || r->left)
		return rc;
	rc = cli_ask(r->cli, "POST",
		     cli_path(r->cli, path_of(r, "wait"),
			      &(struct params){ .finished = r->ended_before }),
		     NULL, &answer, e);
	it = json_loadb(answer.p, answer.len, 0, NULL);
	if (rc == 0 && !json_is_integer(tree_get(it, "StatusCode")))
		rc = err_set(e, -EPROTO,
			     "the daemon's response has no exit status");
	if (rc == 0)
		*ret = (int)tree_i64(it, "StatusCode");
	json_decref(it);
	return rc;
}

/* A start without an answer may have had its effect. */
static int
start(struct run *r, struct err *e)
{
	owned(buf_fini) struct buf answer = { 0 };
	const int rc = post(r, "start", &answer, e);
	json_auto_t *it = NULL;
	struct err ignored;

	if (rc == -EPROTO || rc == -EINVAL)
		(void)cli_get(r->cli,
			      arena_printf(&r->cli->arena,
					   "/containers/%s/json", r->container),
			      &it, &ignored);
	r->start_is_sent =
		!str_eq(tree_str(it, "State.StartedAt"), NEVER_ENDED);
	return rc;
}

static int
run_attached(struct run *r, int *ret_code, struct err *e)
{
	struct container_stream s;
	int rc = attach(r, &s, e);

	if (rc == 0) {
		container_stream_resize(r->cli, &s);
		rc = start(r, e);
	}
	r->started = rc == 0;
	if (rc == 0)
		rc = container_stream_run(r->cli, &s, e);
	if (s.fd >= 0)
		(void)close(s.fd);
	buf_fini(&s.first);
	return rc < 0 ? rc : read_code(r, ret_code, e);
}

static int
run_detached(struct run *r, struct err *e)
{
	int rc = start(r, e);

	r->started = rc == 0;
	if (rc == 0)
		fprintf(r->cli->out, "%s\n",
			r->one_off != NULL ? r->one_off->name : r->container);
	return rc;
}

/* ---- the commands -------------------------------------------------------- */

/* As "docker run", and as a shell: 127 for a program that does not exist, 126
 * for one that cannot be executed. */
static int
code_of(const struct err *e)
{
	if (strstr(e->msg, "executable file not found") != NULL ||
	    strstr(e->msg, "no such file or directory") != NULL)
		return 127;
	return strstr(e->msg, "permission denied") != NULL ? 126 : CLI_USAGE;
}

/* Without --rm, a container that has run stays until a user removes it. With
 * --rm, it is removed here after it exits, or when its output cannot be
 * written. If its host cannot be reached, or the user detached, it keeps
 * running, and the managers remove it when it exits. */
static bool
is_to_go(const struct run *r, const struct parsed *p, int rc)
{
	if (!r->started)
		return true;
	return flag_bool(p, "rm") && !r->detach && !r->left &&
	       (rc == 0 || r->cli->out_errno != 0);
}

static int
cmd_run(struct cli *cli, const struct parsed *p)
{
	struct run r = {
		.cli = cli,
		.tty = flag_bool(p, "tty"),
		.input = flag_bool(p, "interactive"),
		.detach = flag_bool(p, "detach"),
		.starts = true,
		.detach_keys = flag_str(p, "detach-keys"),
		.ended_before = NEVER_ENDED,
	};
	int code = CLI_OK;
	struct err e;
	int rc;

	if (!r.detach && r.tty && r.input && !cli->in_tty)
		return cli_fail(cli, "the input device is not a TTY");
	if (!read_restart(&r, p))
		return CLI_USAGE;
	if (request(&r, p, &e) < 0) {
		(void)cli_fail_err(cli, &e);
		return CLI_USAGE;
	}
	rc = wait_until_ready(&r, &e);
	if (rc == 0)
		rc = r.detach ? run_detached(&r, &e)
			      : run_attached(&r, &code, &e);
	if (is_to_go(&r, p, rc))
		drop(&r);
	if (rc < 0) {
		code = r.started ? RUN_LOST : code_of(&e);
		(void)cli_fail_err(cli, &e);
		if (r.started && cli->out_errno == 0)
			(void)cli_fail(
				cli,
				"The container may still be running: \"swarm "
				"wait %.12s\" shows its exit status.",
				r.container);
	}
	return code;
}

static int
poll_record(struct wait *w, struct err *e)
{
	const struct run *r = container_of(w, struct run, wait);
	json_auto_t *all = NULL;
	const int rc = cli_get(r->cli, r->one_off->list_path, &all, e);
	const int state = enum_from_name(
		&task_state_names,
		tree_str(json_array_get(all, 0), "Status.State"));

	return state > 0 && state <= TASK_RUNNING ? WAIT_RUNNING : rc;
}

/* A script's next command may be refused while the managers think that the task
 * runs. Its exit status is known, so no failure counts. */
static void
await_record(struct run *r)
{
	struct err ignored;

	r->wait = (struct wait){ r->cli, poll_record, .timeout_ns = RECORD_NS,
				 .max_outage_ns = RECORD_NS,
				 .pause_ms = LOOK_MS };
	(void)wait_until(&r->wait, &ignored);
}

static bool
may_have_started(const struct run *r, const struct err *e)
{
	return r->started || (r->start_is_sent && code_of(e) == CLI_USAGE);
}

int
container_run_one_off(struct cli *cli, const struct container_one_off *o)
{
	struct run r = { .cli = cli,
			 .task = o->id,
			 .one_off = o,
			 .tty = o->tty,
			 .input = o->input,
			 .ended_before = NEVER_ENDED };
	int code = CLI_OK;
	struct err e;
	int rc = wait_until_ready(&r, &e);

	if (rc == 0 && !o->detach && !o->is_quiet)
		fprintf(cli->err, "Running %s\n", o->name);
	if (rc == 0)
		rc = o->detach ? run_detached(&r, &e)
			       : run_attached(&r, &code, &e);
	if (rc == 0 && r.left)
		rc = err_set(&e, -EINTR, "detached from the container");
	if (rc == 0 && !o->detach)
		await_record(&r);
	if (rc < 0 ? !may_have_started(&r, &e) : o->removes && !o->detach)
		drop(&r);
	if (rc == 0)
		return code;
	(void)cli_fail_err(cli, &e);
	if (!may_have_started(&r, &e))
		return code_of(&e);
	(void)cli_fail(cli,
		       "The command may still be running, so do not repeat it "
		       "yet: \"swarm logs %s\" shows its output, and \"swarm "
		       "wait %s\" its exit status.",
		       o->name, o->name);
	return RUN_LOST;
}

static int
cmd_create(struct cli *cli, const struct parsed *p)
{
	struct run r = { .cli = cli, .detach = true };
	struct err e;

	if (!read_restart(&r, p))
		return CLI_USAGE;
	if (request(&r, p, &e) < 0)
		return cli_fail_err(cli, &e);
	if (wait_until_ready(&r, &e) < 0) {
		drop(&r);
		return cli_fail_err(cli, &e);
	}
	fprintf(cli->out, "%s\n", r.container);
	return CLI_OK;
}

static int
cmd_attach(struct cli *cli, const struct parsed *p)
{
	struct run r = {
		.cli = cli,
		.detach_keys = flag_str(p, "detach-keys"),
	};
	struct container_stream s = { .fd = -1 };
	int code = CLI_OK;
	json_t *it = NULL;
	struct err e;
	int rc = container_named(cli, p->args.v[0], &r.container, &e);

	if (rc == 0)
		rc = cli_get(cli, path_of(&r, "json"), &it, &e);
	if (rc == 0 && !tree_bool(it, "State.Running"))
		rc = err_set(&e, -EINVAL,
			     "container %s is not running: start it first",
			     p->args.v[0]);
	r.ended_before =
		arena_strdup(&cli->arena, tree_str(it, "State.FinishedAt"));
	r.tty = tree_bool(it, "Config.Tty");
	r.input =
		tree_bool(it, "Config.OpenStdin") && !flag_bool(p, "no-stdin");
	json_decref(it);
	if (rc == 0)
		rc = attach(&r, &s, &e);
	if (!flag_bool(p, "sig-proxy"))
		s.kill = NULL;
	if (rc == 0)
		rc = container_stream_run(cli, &s, &e);
	if (s.fd >= 0)
		(void)close(s.fd);
	buf_fini(&s.first);
	if (rc == 0)
		rc = read_code(&r, &code, &e);
	return rc < 0 ? cli_fail_err(cli, &e) : code;
}

static const struct flag attach_flags[] = {
	DETACH_KEYS,
	FLAG("no-stdin", 0, FLAG_BOOL,
	     "Only show the output, and pass no input"),
	PRESET("sig-proxy", 0, FLAG_BOOL, "true",
	       "Pass signals such as Ctrl-C to the container; with =false they "
	       "stop this command instead"),
};

/* "create" has the flags of "run", except this many at the beginning. */
#define RUN_ONLY 2

static const struct flag run_flags[] = {
	FLAG("detach", 'd', FLAG_BOOL,
	     "Print the container's ID and return, instead of showing its "
	     "output"),
	DETACH_KEYS,
	CONTAINER_FLAGS,
	TYPED("add-host", 0, FLAG_LIST, NULL, HELP_HOST, host_check),
	TYPED("config", 0, FLAG_LIST, "config", HELP_CONFIG, config_ref_check),
	FLAG("constraint", 0, FLAG_LIST, HELP_CONSTRAINT),
	FLAG("cpus", 0, FLAG_DECIMAL, HELP_LIMIT_CPU),
	FLAG("device", 0, FLAG_LIST, HELP_DEVICE),
	FLAG("device-cgroup-rule", 0, FLAG_LIST, HELP_DEVICE_RULE),
	TYPED("dns", 0, FLAG_LIST, NULL, HELP_DNS, ip_check),
	FLAG("dns-option", 0, FLAG_LIST, HELP_DNS_OPTION),
	FLAG("dns-search", 0, FLAG_LIST, HELP_DNS_SEARCH),
	TYPED("entrypoint", 0, FLAG_STRING, NULL, HELP_ENTRYPOINT, words_check),
	TYPED("env", 'e', FLAG_LIST, NULL, HELP_ENV, env_check),
	FLAG("env-file", 0, FLAG_LIST, HELP_ENV_FILE),
	FLAG("group-add", 0, FLAG_LIST, HELP_GROUP),
	HOSTNAME('h'),
	INTERACTIVE,
	TYPED("label", 'l', FLAG_LIST, NULL, "Set the label KEY=VALUE",
	      label_check),
	FLAG("memory", 'm', FLAG_BYTES, HELP_LIMIT_MEMORY),
	TYPED("memory-swap", 0, FLAG_STRING, "bytes",
	      "Limit for memory and swap together, or -1 for unlimited swap "
	      "(default twice --memory)",
	      swap_check),
	FLAG("memory-swappiness", 0, FLAG_I64, HELP_SWAPPINESS),
	TYPED("mount", 0, FLAG_LIST, "mount", HELP_MOUNT, mount_check),
	FLAG("name", 0, FLAG_STRING,
	     "Name of the container, also in DNS (default a generated one)"),
	TYPED("network", 0, FLAG_LIST, "network", HELP_NETWORK, network_check),
	FLAG("on", 0, FLAG_STRING,
	     "Name or ID of the node to run on (default any that fits)"),
	FLAG("oom-score-adj", 0, FLAG_I64, HELP_OOM_SCORE),
	FLAG("pids-limit", 0, FLAG_I64, HELP_LIMIT_PIDS),
	TYPED("publish", 'p', FLAG_LIST, "port",
	      "Open a port on the container's node: "
	      "[IP:]PUBLISHED:TARGET[/udp]",
	      port_check),
	{ "restart", 0, FLAG_STRING, NULL, "no",
	  "Restart policy: \"no\", \"on-failure\" (with :N, at most N times), "
	  "\"always\" or \"unless-stopped\"",
	  0, run_restart_check },
	FLAG("rm", 0, FLAG_BOOL,
	     "Remove the container and its anonymous volumes when it exits"),
	FLAG("runtime", 0, FLAG_STRING,
	     "With nvidia, get the GPUs that NVIDIA_VISIBLE_DEVICES names"),
	TYPED("secret", 0, FLAG_LIST, "secret", HELP_SECRET, secret_ref_check),
	TYPED("sysctl", 0, FLAG_LIST, NULL, HELP_SYSCTL, sysctl_check),
	FLAG("tmpfs", 0, FLAG_LIST, "Mount a tmpfs: PATH[:size=64m]"),
	TYPED("ulimit", 0, FLAG_LIST, "ulimit", HELP_ULIMIT, ulimit_check),
	FLAG("volume", 'v', FLAG_LIST,
	     "Mount a volume or a host path: SOURCE:PATH[:ro]; PATH alone "
	     "creates an anonymous volume"),
	LATER("attach", 'a', FLAG_LIST),
	LATER("cidfile", 0, FLAG_STRING),
	LATER("expose", 0, FLAG_LIST),
	LATER("ip", 0, FLAG_STRING),
	LATER("link", 0, FLAG_LIST),
	LATER("mac-address", 0, FLAG_STRING),
	LATER("network-alias", 0, FLAG_LIST),
	LATER("platform", 0, FLAG_STRING),
	LATER("publish-all", 'P', FLAG_BOOL),
	LATER("pull", 0, FLAG_STRING),
	LATER("security-opt", 0, FLAG_LIST),
	LATER("stop-timeout", 0, FLAG_I64),
	LATER("userns", 0, FLAG_STRING),
	LATER("volumes-from", 0, FLAG_LIST),
};

const struct command attach_commands[] = {
	{ "attach", "container attach", "[OPTIONS] CONTAINER",
	  "Connect your terminal to a container's main process",
	  "swarm attach --no-stdin --sig-proxy=false web.1",
	  FLAG_ARRAY(attach_flags), 1, 1, 0, cmd_attach },
	{ 0 },
};

const struct command run_commands[] = {
	{ "run", "container run", "[OPTIONS] IMAGE [COMMAND] [ARG...]",
	  "Run a standalone container on any node",
	  "swarm run --rm -it --network backend alpine sh",
	  FLAG_ARRAY(run_flags), 1, ARGS_MANY, COMMAND_FLAGS_FIRST, cmd_run },
	{ "create", "container create", "[OPTIONS] IMAGE [COMMAND] [ARG...]",
	  "Create a container without starting it",
	  "swarm create --name cache --restart unless-stopped redis:7",
	  run_flags + RUN_ONLY, ARRAY_LEN(run_flags) - RUN_ONLY, 1, ARGS_MANY,
	  COMMAND_FLAGS_FIRST, cmd_create },
	{ 0 },
};
