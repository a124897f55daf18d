/* sender.c - runs the process that saves or pushes images; see sender.h. */
#include "exec/image/sender.h"

#include <errno.h>
#include <ev.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "exec/os/child.h"
#include "exec/image/images.h"

#define PIECE_MAX 65536

struct sender {
	struct sender_config config;
	struct image_child child;
	int pid_fd;
	ev_io in, out, exit;
	struct buf order; /* bytes that the pipe has not accepted yet; wiped */
	bool stopped;	  /* by sender_stop() */
	bool drained;	  /* everything was read */
	bool exited, done;
};

static void
sender_free(struct sender *s)
{
	ev_io_stop(s->config.loop, &s->in);
	ev_io_stop(s->config.loop, &s->out);
	ev_io_stop(s->config.loop, &s->exit);
	(void)close(s->child.in_fd);
	(void)close(s->child.out_fd);
	(void)close(s->pid_fd);
	if (s->order.cap > 0)
		mem_wipe(s->order.p, s->order.cap);
	buf_fini(&s->order);
	mem_free(s);
}

static void
end_if_complete(struct sender *s)
{
	if (!s->exited || (!s->drained && !s->stopped))
		return;
	if (!s->stopped)
		s->config.ended(s->config.ctx, s->done);
	sender_free(s);
}

static void
on_writable(struct ev_loop *loop, ev_io *w, int revents)
{
	struct sender *s = container_of(w, struct sender, in);
	ssize_t n = write(s->child.in_fd, s->order.p, s->order.len);

	(void)revents;
	if (n > 0)
		buf_drop(&s->order, (size_t)n);
	/* Without a reader, its exit says what happened. The pipe stays open:
	 * closing it cancels a push. */
	if (s->order.len == 0 || (n < 0 && errno != EAGAIN))
		ev_io_stop(loop, w);
}

static void
on_readable(struct ev_loop *loop, ev_io *w, int revents)
{
	struct sender *s = container_of(w, struct sender, out);
	char piece[PIECE_MAX];
	ssize_t n = read(s->child.out_fd, piece, sizeof(piece));

	(void)revents;
	if (n > 0) {
		if (!s->config.piece(s->config.ctx, piece, (size_t)n))
			ev_io_stop(loop, w);
		return;
	}
	if (n < 0 && errno == EAGAIN)
		return;
	ev_io_stop(loop, w);
	s->drained = true;
	end_if_complete(s);
}

static void
on_exit_of_child(struct ev_loop *loop, ev_io *w, int revents)
{
	struct sender *s = container_of(w, struct sender, exit);
	siginfo_t info = { 0 };

	(void)revents;
	ev_io_stop(loop, w);
	(void)waitid(P_PIDFD, (id_t)s->pid_fd, &info, WEXITED);
	s->exited = true;
	s->done = info.si_code == CLD_EXITED && info.si_status == 0;
	end_if_complete(s);
}

int
sender_start(const struct sender_config *config, struct sender **ret,
	     struct err *e)
{
	const char *argv[] = { "swarm", "image-sender", config->images->path,
			       NULL };
	struct sender *s = mem_new(sizeof(*s));
	int r = image_child_start(config->self, argv, &s->child, e);

	if (r < 0) {
		mem_free(s);
		return r;
	}
	s->config = *config;
	s->pid_fd = (int)syscall(SYS_pidfd_open, s->child.pid, 0);
	if (s->pid_fd < 0) {
		r = err_set(e, -errno,
			    "watch the process that sends images: "
			    "%s",
			    strerror(errno));
		(void)close(s->child.in_fd);
		(void)close(s->child.out_fd);
		mem_free(s);
		return r;
	}
	buf_puts(&s->order, config->order);
	buf_putc(&s->order, '\n');
	ev_io_init(&s->in, on_writable, s->child.in_fd, EV_WRITE);
	ev_io_init(&s->out, on_readable, s->child.out_fd, EV_READ);
	ev_io_init(&s->exit, on_exit_of_child, s->pid_fd, EV_READ);
	ev_io_start(config->loop, &s->in);
	ev_io_start(config->loop, &s->out);
	ev_io_start(config->loop, &s->exit);
	*ret = s;
	return 0;
}

void
sender_resume(struct sender *s)
{
	if (!s->drained)
		ev_io_start(s->config.loop, &s->out);
}

void
sender_stop(struct sender *s)
{
	s->stopped = true;
	ev_io_stop(s->config.loop, &s->out);
	(void)syscall(SYS_pidfd_send_signal, s->pid_fd, SIGKILL, NULL, 0);
	end_if_complete(s);
}
