/* container.c - requests about a running container of this host: its
 * processes, and their resource usage. */
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "core/agent/agent.h"
#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "exec/host/cgroup_read.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "exec/runner/shim_proto.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/pending.h"

#define SAMPLE_S 1.
#define QUEUE_MAX 65536 /* bytes of statistics that a client has not read */

/* A request that lasts. */
struct watch {
	struct pending request;
	char dir[PATH_MAX]; /* RUN/tasks/ID */
	char *id, *name;
	int64_t pid;
	struct usage_cpu last;
	bool once, sampled;
	ev_io ended; /* the container's pidfd */
	ev_timer timer;
};

/* ---- requests that last ---------------------------------------------- */

static void
on_gone(struct pending *p)
{
	struct watch *s = container_of(p, struct watch, request);

	ev_timer_stop(s->request.d->loop, &s->timer);
	if (ev_is_active(&s->ended)) {
		ev_io_stop(s->request.d->loop, &s->ended);
		(void)close(s->ended.fd);
	}
	mem_free(s->id);
	mem_free(s->name);
	mem_free(s);
}

/* ---- statistics ------------------------------------------------------ */

static void
sample(struct watch *s)
{
	owned(buf_fini) struct buf body = { 0 };
	struct json w = { .out = &body };
	bool first = !s->sampled;

	if (http_is_behind(s->request.d->http, s->request.id, QUEUE_MAX))
		return; /* the client does not read */
	json_open(&w, '{');
	json_put_time(&w, "read", (int64_t)(ev_now(s->request.d->loop) * 1e9));
	usage_put(s->dir, s->pid, &s->last, &w);
	json_put_str(&w, "name", s->name);
	json_put_str(&w, "id", s->id);
	json_close(&w, '}');
	buf_putc(&body, '\n');
	s->sampled = true;
	if (s->once && first)
		return; /* the use of processors needs two samples */
	(void)http_stream(s->request.d->http, s->request.id, NULL, body.p,
			  body.len);
	if (!s->once)
		return;
	http_stream_end(s->request.d->http, s->request.id);
	pending_gone(&s->request);
}

static void
on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct watch *s = container_of(w, struct watch, timer);

	(void)loop, (void)revents;
	sample(s);
}

static void
on_end(struct ev_loop *loop, ev_io *w, int revents)
{
	struct watch *s = container_of(w, struct watch, ended);

	(void)loop, (void)revents;
	http_stream_end(s->request.d->http, s->request.id);
	pending_gone(&s->request);
}

/* ---- starting them --------------------------------------------------- */

struct target {
	struct arena arena;
	struct container_found c;
	char dir[PATH_MAX];
	struct shim_state state;
	int pid_fd;
};

static void
watch_new(struct daemon *d, const struct request *r, struct target *t)
{
	static const struct pending_ops ops = { .gone = on_gone };
	struct watch *s = mem_new(sizeof(*s));

	memcpy(s->dir, t->dir, sizeof(s->dir));
	s->id = mem_strdup(t->c.id);
	s->name = mem_strdup(arena_printf(&t->arena, "/%s",
					  task_name(t->c.task, &t->arena)));
	s->pid = t->state.pid;
	pending_add(d, &s->request, r->id, &ops);
	ev_init(&s->timer, on_timer);
	ev_io_init(&s->ended, on_end, fs_take(&t->pid_fd), EV_READ);
	ev_io_start(d->loop, &s->ended);
	s->once = r->params.stream == NO;
	s->sampled = r->params.one_shot;
	s->timer.repeat = SAMPLE_S;
	ev_timer_again(d->loop, &s->timer);
	sample(s);
}

static void
top(struct daemon *d, const struct request *r, const struct target *t)
{
	owned(buf_fini) struct buf body = { 0 };
	const char *args = r->params.ps_args;
	struct json w = { .out = &body };

	if (!str_empty(args) && !str_eq(args, "-ef")) {
		api_refuse(d, r->id, 400,
			   "only the columns of ps -ef are supported");
		return;
	}
	top_put(t->dir, &w);
	http_reply(d->http, r->id, 200, NULL, body.p, body.len);
}

/* Returns false if the container does not run. */
static bool
find_running(struct daemon *d, struct target *t)
{
	struct err e;

	if (!t->c.runs ||
	    fs_path(t->dir, sizeof(t->dir), &e, "%s/tasks/%s", d->options.run,
		    t->c.task->head.id) < 0 ||
	    shim_state_read(t->dir, &t->state, &e) < 0 ||
	    t->state.phase != SHIM_RUNNING)
		return false;
	t->pid_fd = spawn_pidfd((pid_t)t->state.pid);
	/* The number may belong to another process by now. */
	return t->pid_fd >= 0 &&
	       process_born(t->state.pid) == t->state.pid_born;
}

static void
act(struct daemon *d, const struct request *r, struct target *t)
{
	switch (r->op) {
	case OP_CONTAINER_TOP:
		top(d, r, t);
		break;
	case OP_CONTAINER_FORWARD:
		api_port_forward(d, r, t->state.pid);
		break;
	default:
		watch_new(d, r, t);
		break;
	}
}

/* There are no plugins, and builds leave nothing behind. */
static const char *const nothing[OP_END] = {
	[OP_PLUGIN_LIST] = "[]\n",
	[OP_BUILD_PRUNE] = "{\"CachesDeleted\":null,\"SpaceReclaimed\":0}\n",
};

void
api_container(struct daemon *d, const struct request *r)
{
	struct target t = { .pid_fd = -1 };

	if (nothing[r->op] != NULL)
		http_reply(d->http, r->id, 200, NULL, nothing[r->op],
			   strlen(nothing[r->op]));
	else if (!api_find_container(d, r, &t.c))
		return;
	else if (r->op == OP_CONTAINER_ATTACH)
		api_attach(d, r, t.c.task);
	else if (r->op == OP_CONTAINER_RESIZE)
		api_resize(d, r, t.c.task);
	else if (find_running(d, &t))
		act(d, r, &t);
	else
		api_refuse(d, r->id, 409, "container %.64s is not running",
			   t.c.id);
	fs_closep(&t.pid_fd);
	arena_fini(&t.arena);
}
