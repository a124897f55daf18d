/* forking.c - see forking.h. */
#include "net/socket/forking.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/os/fs.h"

#define TICK_MS 500

struct server {
	const struct forking *f;
	struct ev_loop *loop;
	struct door door;
	struct list processes;
	uint32_t known, idle_ms;
	ev_io accept, stop;
	ev_timer tick;
};

struct process {
	struct list node;
	struct server *server;
	struct door_caller caller;
	int fd; /* the connection; -1: the caller is known */
	ev_io news;
};

void
forking_notify(int door_fd, enum forking_news news)
{
	const char byte = (char)news;

	if (door_fd >= 0) /* the server may have ended */
		(void)send(door_fd, &byte, 1, MSG_NOSIGNAL);
}

static void
process_free(struct process *p)
{
	struct server *s = p->server;

	s->known -= p->fd < 0;
	door_leave(&p->caller);
	fs_closep(&p->fd);
	ev_io_stop(s->loop, &p->news);
	fs_closep(&p->news.fd);
	list_remove(&p->node);
	mem_free(p);
}

static void
reap(void)
{
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
}

static void
on_news(struct ev_loop *loop, ev_io *w, int revents)
{
	struct process *p = container_of(w, struct process, news);
	char news;

	(void)loop, (void)revents;
	if (read(w->fd, &news, 1) != 1) {
		process_free(p);
		reap();
	} else if (news == FORKING_BUSY) {
		door_busy(&p->caller);
	} else if (news == FORKING_WAITS) {
		door_wait(&p->caller);
	} else if (p->fd >= 0) {
		door_leave(&p->caller);
		fs_closep(&p->fd);
		p->server->known++;
	}
}

/* The new process must not reach the connections of others. */
static _Noreturn void
serve(struct server *s, struct process *own, int door_fd)
{
	(void)close(s->f->listen_fd);
	list_each (it, &s->processes) {
		struct process *p = container_of(it, struct process, node);

		fs_closep(&p->news.fd);
		if (p != own)
			fs_closep(&p->fd);
	}
	_exit(s->f->serve(s->f->ctx, own->fd, door_fd));
}

/* If fork() fails, on_news() sees the end of the process. */
static void
start(struct server *s, int fd)
{
	struct process *p = mem_new(sizeof(*p));
	int ends[2];

	*p = (struct process){ .server = s, .fd = fd, .news.fd = -1 };
	list_append(&s->processes, &p->node);
	if (!door_enter(&s->door, &p->caller, fd) ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0) {
		process_free(p);
		return;
	}
	ev_io_init(&p->news, on_news, ends[0], EV_READ);
	ev_io_start(s->loop, &p->news);
	if (fork() == 0)
		serve(s, p, ends[1]);
	(void)close(ends[1]);
}

static void
on_accept(struct ev_loop *loop, ev_io *w, int revents)
{
	struct server *s = container_of(w, struct server, accept);
	int fd = accept4(w->fd, NULL, NULL, SOCK_CLOEXEC);

	(void)revents;
	s->idle_ms = 0;
	if (fd >= 0 && s->known < s->f->known_max) {
		start(s, fd);
	} else if (fd >= 0) {
		door_refuse(&s->door, fd, "the port has too many connections");
		(void)close(fd);
	} else if (errno != EAGAIN && errno != ECONNABORTED) {
		ev_io_stop(loop, w); /* until the next tick */
	}
}

static void
on_tick(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct server *s = container_of(t, struct server, tick);

	(void)revents;
	reap();
	ev_io_start(loop, &s->accept);
	s->idle_ms = list_empty(&s->processes) ? s->idle_ms + TICK_MS : 0;
	if (s->f->idle_ms != 0 && s->idle_ms >= s->f->idle_ms)
		ev_break(loop, EVBREAK_ALL);
}

static void
on_stop(struct ev_loop *loop, ev_io *w, int revents)
{
	(void)w, (void)revents;
	ev_break(loop, EVBREAK_ALL);
}

void
forking_run(const struct forking *f)
{
	/* With poll(2), the loop has no descriptor that children inherit. */
	struct server s = {
		.f = f, .loop = ev_loop_new(EVFLAG_NOENV | EVBACKEND_POLL)
	};

	if (s.loop == NULL)
		fatal("cannot create an event loop for a server");
	door_init(&s.door, s.loop, &f->rule);
	list_init(&s.processes);
	ev_io_init(&s.accept, on_accept, f->listen_fd, EV_READ);
	ev_io_start(s.loop, &s.accept);
	ev_io_init(&s.stop, on_stop, f->stop_fd, EV_READ);
	if (f->stop_fd >= 0)
		ev_io_start(s.loop, &s.stop);
	ev_timer_init(&s.tick, on_tick, 0, TICK_MS / 1000.);
	ev_timer_again(s.loop, &s.tick);
	ev_run(s.loop, 0);
	(void)close(f->listen_fd);
	ev_io_stop(s.loop, &s.accept);
	ev_io_stop(s.loop, &s.stop);
	ev_timer_stop(s.loop, &s.tick);
	while (!list_empty(&s.door.waiting)) /* their deadlines still apply */
		ev_run(s.loop, EVRUN_ONCE);
	list_each_safe (it, tmp, &s.processes)
		process_free(container_of(it, struct process, node));
	door_fini(&s.door);
	ev_loop_destroy(s.loop);
}
