/*
 * exec.c - commands that clients run in the containers of this host: POST
 * /containers/ID/exec and the requests that follow it. Each has its own
 * process, which gets the client's connection (exec/session/session.h).
 */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/update/commands.h"
#include "core/protocol/exec.h"
#include "exec/os/fs.h"
#include "exec/session/session.h"
#include "exec/os/random.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/event_emit.h"

/* Exec records kept. When full, the oldest finished one is dropped. */
#define EXECS_MAX 1000
#define RANDOM_LEN 32

struct exec {
	struct list link;
	struct daemon *d;
	struct arena arena;
	char id[2 * RANDOM_LEN + 1];
	struct exec_config config;
	const char *task_id, *container_id;
	bool started, ended;
	int64_t pid, code;
	uint64_t request_id; /* waits for the start; 0: none */
	struct child *child; /* NULL: none runs */
};

/* ---- all commands ---------------------------------------------------- */

static struct exec *
find(struct daemon *d, const char *id)
{
	list_each_of (struct exec, x, &d->exec)
		if (str_eq(x->id, id))
			return x;
	return NULL;
}

static void
exec_free(struct exec *x)
{
	list_remove(&x->link);
	arena_fini(&x->arena);
	mem_free(x);
}

/* Makes room for another one. Returns false if too many run. */
static bool
make_room(struct daemon *d)
{
	struct exec *oldest = NULL;
	size_t count = 0;

	list_each_of (struct exec, x, &d->exec) {
		count++;
		if (oldest == NULL && x->child == NULL)
			oldest = x;
	}
	if (count < EXECS_MAX)
		return true;
	if (oldest != NULL)
		exec_free(oldest);
	return oldest != NULL;
}

void
api_exec_close(struct daemon *d)
{
	list_each_safe (it, tmp, &d->exec)
		exec_free(container_of(it, struct exec, link));
}

/* ---- the process ----------------------------------------------------- */

/* why: NULL if the command has started. */
static void
answer_start(struct exec *x, const char *why)
{
	if (x->request_id != 0 && why != NULL)
		api_refuse(x->d, x->request_id, 400, "%s", why);
	else if (x->request_id != 0)
		http_reply(x->d->http, x->request_id, 200, NULL, "", 0);
	x->request_id = 0;
}

/* Notifies the clients that follow events. */
static void
emit_event(const struct exec *x, const char *action)
{
	owned(buf_fini) struct buf text = { 0 };
	char code[24];
	struct kv v[] = { { "execID", x->id }, { "exitCode", code } };

	buf_puts(&text, action);
	(void)snprintf(code, sizeof(code), "%lld", (long long)x->code);
	for (uint32_t i = 0; !x->ended && i < x->config.cmd.count; i++)
		buf_printf(&text, "%s%s", i == 0 ? ": " : " ",
			   x->config.cmd.v[i]);
	event_emit_container(x->d, x->container_id, buf_cstr(&text),
			     &(struct kvs){ v, x->ended ? 2 : 1 });
}

static void
tell_node(const struct exec *x)
{
	const struct exec_news news = { x->task_id, x->ended };

	inbox_add(&x->d->inbox, EVENT_EXEC, .exec = &news);
}

static void
end(struct exec *x, int64_t code)
{
	if (x->ended)
		return;
	x->code = code;
	x->ended = true;
	tell_node(x);
	emit_event(x, "exec_die");
}

static void
on_message(void *ctx, const void *message)
{
	const struct exec_message *m = message;
	struct exec *x = ctx;

	if (m->ended) {
		end(x, (int64_t)m->code);
		child_send(x->child, &exec_message_type, m);
	} else {
		x->pid = (int64_t)m->pid;
		emit_event(x, "exec_start");
	}
	answer_start(x, m->why);
}

static void
on_ended(void *ctx, int code)
{
	struct exec *x = ctx;

	(void)code;
	x->child = NULL;
	end(x, 137); /* without an exit code, it was killed */
	answer_start(x, NULL);
}

/* client_fd is -1 if the command has no client. */
static int
run(struct exec *x, int client_fd, const struct buf *typed, struct err *e)
{
	const struct exec_order order = {
		.run = x->d->options.run,
		.task_id = x->task_id,
		.runtime = x->d->options.runtime,
		.config = x->config,
		.detach = client_fd < 0,
		.typed = { (const uint8_t *)typed->p, typed->len },
	};
	const struct child_config config = {
		.command = "exec-session",
		.order_type = &exec_order_type,
		.order = &order,
		.out_fd = client_fd,
		.detached = true,
		.report_type = &exec_message_type,
		.report = on_message,
		.ended = on_ended,
		.ctx = x,
	};

	return child_start(&x->d->children, &config, &x->child, e);
}

/* ---- requests -------------------------------------------------------- */

static void
make_id(const struct daemon *d, char ret[2 * RANDOM_LEN + 1])
{
	char prefix[EXEC_PREFIX_LEN + 1];

	random_hex(ret, 2 * RANDOM_LEN + 1);
	node_exec_prefix(node_id(d->node), prefix);
	memcpy(ret, prefix, EXEC_PREFIX_LEN);
}

static void
answer_id(struct exec *x, const struct request *r)
{
	char body[100];

	(void)snprintf(body, sizeof(body), "{\"Id\":\"%s\"}\n", x->id);
	http_reply(x->d->http, r->id, 201, NULL, body, strlen(body));
}

static void
create(struct daemon *d, const struct request *r)
{
	struct container_found c;
	struct exec *x;
	struct err e;

	if (!api_find_container(d, r, &c))
		return;
	if (!c.runs) {
		api_refuse(d, r->id, 409, "container %s is not running",
			   r->target);
		return;
	}
	if (c.frozen) {
		api_refuse(
			d, r->id, 409,
			"container %s is paused, unpause the container before "
			"exec",
			r->target);
		return;
	}
	if (!make_room(d)) {
		api_refuse(d, r->id, 503,
			   "%s commands run in containers already",
			   TEXT_OF(EXECS_MAX));
		return;
	}
	x = mem_new(sizeof(*x));
	x->d = d;
	arena_init(&x->arena);
	list_append(&d->exec, &x->link);
	make_id(d, x->id);
	x->task_id = arena_strdup(&x->arena, c.task->head.id);
	x->container_id = arena_strdup(&x->arena, c.id);
	if (model_json_read(&exec_config_type, str_or(r->body, ""), r->body_len,
			    &x->arena, &x->config, &e) < 0)
		api_refuse(d, r->id, 400, "%s", e.msg);
	else if (x->config.cmd.count == 0)
		api_refuse(d, r->id, 400, "No exec command specified");
	else if (x->config.privileged && d->options.policy != NULL &&
		 d->options.policy->no_privileged)
		api_refuse(d, r->id, 403,
			   "the daemon's --allow-privileged forbids privileged "
			   "commands on this node");
	else {
		emit_event(x, "exec_create");
		answer_id(x, r);
		return;
	}
	exec_free(x);
}

static void
start(struct exec *x, const struct request *r)
{
	owned(buf_fini) struct buf typed = { 0 };
	struct exec_start how = { 0 };
	own_fd int client = -1;
	struct err e;

	if (r->body_len > 0 &&
	    model_json_read(&exec_start_type, r->body, r->body_len, &x->arena,
			    &how, &e) < 0) {
		api_refuse(x->d, r->id, 400, "%s", e.msg);
		return;
	}
	if (x->started) {
		api_refuse(x->d, r->id, 409, "exec command %s has already run",
			   x->id);
		return;
	}
	x->started = true;
	if (how.detach)
		x->request_id = r->id;
	else
		client = http_hijack(x->d->http, r->id,
				     exec_has_frames(&x->config)
					     ? HTTP_FRAME_STREAM
					     : HTTP_RAW_STREAM,
				     &typed);
	if (run(x, client, &typed, &e) == 0) {
		tell_node(x);
		return;
	}
	x->ended = true;
	x->code = EXEC_SESSION_NOT_EXECUTABLE;
	answer_start(x, e.msg);
}

static void
resize(struct exec *x, const struct request *r)
{
	struct exec_message m = { .resizes = true,
				  .lines = r->params.lines.v,
				  .columns = r->params.columns.v };

	if (x->child == NULL) {
		api_refuse(x->d, r->id, 409, "exec command %s is not running",
			   x->id);
		return;
	}
	if (r->params.lines.set && r->params.columns.set)
		child_send(x->child, &exec_message_type, &m);
	http_reply(x->d->http, r->id, 200, NULL, "", 0);
}

static void
put_process(struct json *w, const struct exec_config *c)
{
	json_put_open(w, "ProcessConfig", '{');
	json_put_bool(w, "tty", c->tty);
	json_put_str(w, "entrypoint", c->cmd.v[0]);
	json_put_open(w, "arguments", '[');
	for (uint32_t i = 1; i < c->cmd.count; i++)
		json_str(w, c->cmd.v[i]);
	json_close(w, ']');
	json_put_bool(w, "privileged", c->privileged);
	if (!str_empty(c->user))
		json_put_str(w, "user", c->user);
	json_close(w, '}');
}

static void
inspect(struct exec *x, const struct request *r)
{
	owned(buf_fini) struct buf body = { 0 };
	struct json w = { .out = &body };

	json_open(&w, '{');
	json_put_str(&w, "ID", x->id);
	json_put_bool(&w, "Running", x->started && !x->ended);
	json_key(&w, "ExitCode");
	if (x->ended)
		json_i64(&w, x->code);
	else
		json_nil(&w);
	put_process(&w, &x->config);
	json_put_bool(&w, "OpenStdin", x->config.attach_stdin);
	json_put_bool(&w, "OpenStderr", x->config.attach_stderr);
	json_put_bool(&w, "OpenStdout", x->config.attach_stdout);
	json_put_bool(&w, "CanRemove", x->ended);
	json_put_str(&w, "ContainerID", x->container_id);
	json_put_str(&w, "DetachKeys", str_or(x->config.detach_keys, ""));
	json_put_i64(&w, "Pid", x->pid);
	json_close(&w, '}');
	http_reply(x->d->http, r->id, 200, NULL, body.p, body.len);
}

void
api_exec(struct daemon *d, const struct request *r)
{
	struct exec *x = r->op == OP_EXEC_CREATE ? NULL : find(d, r->target);

	if (r->op == OP_EXEC_CREATE)
		create(d, r);
	else if (x == NULL)
		api_refuse(d, r->id, 404, "No such exec instance: %s",
			   r->target);
	else if (r->op == OP_EXEC_START)
		start(x, r);
	else if (r->op == OP_EXEC_RESIZE)
		resize(x, r);
	else
		inspect(x, r);
}
