/*
 * exec.c - commands that clients run in the containers of this host:
 * POST /containers/ID/exec and what follows. Each has a process of its own,
 * which gets the client's connection (exec/session/session.h).
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/protocol/exec.h"
#include "exec/os/fs.h"
#include "exec/session/session.h"
#include "exec/os/random.h"

/* Of which the API tells. The first of those that have ended are forgotten. */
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
	ev_io control;	     /* of its process; not active: none runs */
	char line[EXEC_SESSION_LINE_MAX];
	size_t line_len;
	char *why;
};

/* ---- all commands ---------------------------------------------------- */

static struct exec *
find(struct daemon *d, const char *id)
{
	list_each (it, &d->execs) {
		struct exec *x = container_of(it, struct exec, link);

		if (str_eq(x->id, id))
			return x;
	}
	return NULL;
}

static void
exec_free(struct exec *x)
{
	if (ev_is_active(&x->control)) {
		ev_io_stop(x->d->loop, &x->control);
		(void)close(x->control.fd);
	}
	list_remove(&x->link);
	arena_fini(&x->arena);
	mem_free(x->why);
	mem_free(x);
}

/* Makes room for another one. Returns false if too many run. */
static bool
make_room(struct daemon *d)
{
	struct exec *oldest = NULL;
	size_t count = 0;

	list_each (it, &d->execs) {
		struct exec *x = container_of(it, struct exec, link);

		count++;
		if (oldest == NULL && !ev_is_active(&x->control))
			oldest = x;
	}
	if (count < EXECS_MAX)
		return true;
	if (oldest != NULL)
		exec_free(oldest);
	return oldest != NULL;
}

void
execs_fini(struct daemon *d)
{
	list_each_safe (it, tmp, &d->execs)
		exec_free(container_of(it, struct exec, link));
}

/* ---- the process ----------------------------------------------------- */

static void
answer_start(struct exec *x)
{
	if (x->request_id != 0 && x->why != NULL)
		answer_error(x->d, x->request_id, 400, x->why);
	else if (x->request_id != 0)
		http_reply(x->d->http, x->request_id, 200, NULL, "", 0);
	x->request_id = 0;
}

static void
tell(struct exec *x, const char *line)
{
	(void)send(x->control.fd, line, strlen(line),
		   MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* Tells clients that follow events. */
static void
happened(const struct exec *x, const char *action)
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
end(struct exec *x, int64_t code)
{
	if (x->ended)
		return;
	x->code = code;
	x->ended = true;
	happened(x, "exec_die");
}

static void
take_line(struct exec *x)
{
	const char *line = x->line;
	uint64_t number = 0;

	x->line[x->line_len] = '\0';
	x->line_len = 0;
	if (str_starts(line, EXEC_SESSION_PID) &&
	    str_to_u64(line + strlen(EXEC_SESSION_PID), &number)) {
		x->pid = (int64_t)number;
		happened(x, "exec_start");
		answer_start(x);
	} else if (str_starts(line, EXEC_SESSION_WHY)) {
		mem_free(x->why);
		x->why = mem_strdup(line + strlen(EXEC_SESSION_WHY));
	} else if (str_starts(line, EXEC_SESSION_EXIT) &&
		   str_to_u64(line + strlen(EXEC_SESSION_EXIT), &number)) {
		end(x, (int64_t)number);
		answer_start(x);
		tell(x, EXEC_SESSION_HEARD "\n");
	}
}

static void
process_ended(struct exec *x)
{
	ev_io_stop(x->d->loop, &x->control);
	(void)close(x->control.fd);
	end(x, 137); /* it was killed */
	answer_start(x);
}

static void
on_control(struct ev_loop *loop, ev_io *w, int revents)
{
	struct exec *x = container_of(w, struct exec, control);
	char part[EXEC_SESSION_LINE_MAX];
	ssize_t n = recv(w->fd, part, sizeof(part), MSG_DONTWAIT);

	(void)loop, (void)revents;
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	for (ssize_t i = 0; i < n; i++)
		if (part[i] == '\n')
			take_line(x);
		else if (x->line_len + 1 < sizeof(x->line))
			x->line[x->line_len++] = part[i];
	if (n <= 0)
		process_ended(x);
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
	own_fd int order_fd = spawn_order(&exec_order_type, &order);
	int ends[2] = { -1, -1 };
	int r = order_fd < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC,
					   0, ends) < 0
			? -errno
			: 0;

	if (r == 0)
		r = spawn_self(
			x->d, "inside",
			(const int[]){ [EXEC_SESSION_ORDER] = order_fd,
				       [EXEC_SESSION_CLIENT] = client_fd,
				       [STDERR_FILENO] = -1,
				       [EXEC_SESSION_CONTROL] = ends[1] },
			EXEC_SESSION_CONTROL + 1);
	fs_closep(&ends[1]);
	if (r < 0) {
		fs_closep(&ends[0]);
		return err_set(e, r, "cannot start a process for it: %s",
			       strerror(-r));
	}
	ev_io_init(&x->control, on_control, ends[0], EV_READ);
	ev_io_start(x->d->loop, &x->control);
	return 0;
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
fail(struct daemon *d, const struct request *r, int status, const char *fmt,
     const char *what)
{
	char why[ERR_MSG_MAX];

	(void)snprintf(why, sizeof(why), fmt, what);
	answer_error(d, r->id, status, why);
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

	if (!node_container(d->node, r->target, &c)) {
		fail(d, r, 404, "No such container: %s", r->target);
		return;
	}
	if (!c.runs) {
		fail(d, r, 409, "container %s is not running", r->target);
		return;
	}
	if (c.frozen) {
		fail(d, r, 409,
		     "container %s is paused, unpause the container before "
		     "exec",
		     r->target);
		return;
	}
	if (!make_room(d)) {
		fail(d, r, 503, "%s commands run in containers already",
		     TEXT_OF(EXECS_MAX));
		return;
	}
	x = mem_new(sizeof(*x));
	x->d = d;
	arena_init(&x->arena);
	list_append(&d->execs, &x->link);
	make_id(d, x->id);
	x->task_id = arena_strdup(&x->arena, c.task->head.id);
	x->container_id = arena_strdup(&x->arena, c.id);
	if (model_json_read(&exec_config_type, str_or(r->body, ""), r->body_len,
			    &x->arena, &x->config, &e) < 0)
		answer_error(d, r->id, 400, e.msg);
	else if (x->config.cmd.count == 0)
		answer_error(d, r->id, 400, "No exec command specified");
	else {
		happened(x, "exec_create");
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
		answer_error(x->d, r->id, 400, e.msg);
		return;
	}
	if (x->started) {
		fail(x->d, r, 409, "exec command %s has already run", x->id);
		return;
	}
	x->started = true;
	if (how.detach)
		x->request_id = r->id;
	else
		client = http_hijack(x->d->http, r->id,
				     exec_has_frames(&x->config) ? EXEC_FRAMES
								 : EXEC_RAW,
				     &typed);
	if (run(x, client, &typed, &e) == 0)
		return;
	x->ended = true;
	x->code = EXEC_SESSION_NOT_EXECUTABLE;
	x->why = mem_strdup(e.msg);
	answer_start(x);
}

static void
resize(struct exec *x, const struct request *r)
{
	char line[64];

	if (!ev_is_active(&x->control)) {
		fail(x->d, r, 409, "exec command %s is not running", x->id);
		return;
	}
	(void)snprintf(line, sizeof(line), EXEC_SESSION_SIZE "%.10s %.10s\n",
		       request_query(r, "h"), request_query(r, "w"));
	tell(x, line);
	http_reply(x->d->http, r->id, 200, NULL, "", 0);
}

static void
put_process(struct json *w, const struct exec_config *c)
{
	json_key(w, "ProcessConfig");
	json_open(w, '{');
	json_put_bool(w, "tty", c->tty);
	json_put_str(w, "entrypoint", c->cmd.v[0]);
	json_key(w, "arguments");
	json_open(w, '[');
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
answer_exec(struct daemon *d, const struct request *r)
{
	struct exec *x = r->op == OP_EXEC_CREATE ? NULL : find(d, r->target);

	if (r->op == OP_EXEC_CREATE)
		create(d, r);
	else if (x == NULL)
		fail(d, r, 404, "No such exec instance: %s", r->target);
	else if (r->op == OP_EXEC_START)
		start(x, r);
	else if (r->op == OP_EXEC_RESIZE)
		resize(x, r);
	else
		inspect(x, r);
}
