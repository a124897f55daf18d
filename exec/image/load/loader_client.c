/* loader_client.c - sends an archive to the loader process; see
 * loader_client.h. */
#include "exec/image/load/loader_client.h"

#include <errno.h>
#include <ev.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/protocol/sharing.h"

#define LINES_MAX 16384

struct upload {
	struct upload_config config;
	int in_fd; /* -1: closed */
	int out_fd;
	int pid_fd;
	ev_io in, out, exit;
	/* Part of the archive that the pipe has not accepted yet. */
	struct buf pending;
	struct buf line; /* of a pull, as far as it has arrived */
	bool paused;	 /* upload_put() returned false */
	bool whole;
	bool abandoned;
};

static void
close_in(struct upload *u)
{
	ev_io_stop(u->config.loop, &u->in);
	if (u->in_fd >= 0)
		(void)close(u->in_fd);
	u->in_fd = -1;
	buf_clear(&u->pending);
}

/* Writes pending data to the pipe, or drops it if the child has exited. */
static void
push(struct upload *u)
{
	while (u->in_fd >= 0 && u->pending.len > 0) {
		ssize_t n = write(u->in_fd, u->pending.p, u->pending.len);

		if (n < 0 && errno == EAGAIN) {
			ev_io_start(u->config.loop, &u->in);
			return;
		}
		if (n < 0)
			close_in(u);
		else
			buf_drop(&u->pending, (size_t)n);
	}
	ev_io_stop(u->config.loop, &u->in);
	if (u->whole)
		close_in(u);
}

static void
on_writable(struct ev_loop *loop, ev_io *w, int revents)
{
	struct upload *u = container_of(w, struct upload, in);

	(void)loop, (void)revents;
	push(u);
	if (!u->paused || u->pending.len > 0)
		return;
	u->paused = false;
	if (!u->abandoned)
		u->config.resume(u->config.ctx);
}

static bool
is_question(const struct upload *u, const char *line, size_t len)
{
	static const char begin[] = SHARE_ASK_BEGIN;

	return u->config.helper != NULL && len >= sizeof(begin) &&
	       memcmp(line, begin, sizeof(begin) - 1) == 0;
}

/* Takes the questions out of the lines of a pull, which arrive in pieces of any
 * length. */
static void
sort_lines(struct upload *u, const char *p, size_t len)
{
	const struct upload_helper *h = u->config.helper;
	const char *end;

	while ((end = memchr(p, '\n', len)) != NULL) {
		size_t piece = (size_t)(end + 1 - p);

		buf_put(&u->line, p, piece);
		if (is_question(u, u->line.p, u->line.len))
			h->ask(h->ctx, u, u->line.p, u->line.len - 1);
		else
			u->config.lines(u->config.ctx, u->line.p, u->line.len);
		buf_clear(&u->line);
		p += piece;
		len -= piece;
	}
	buf_put(&u->line, p, len);
	if (u->line.len < LINES_MAX)
		return;
	u->config.lines(u->config.ctx, u->line.p, u->line.len);
	buf_clear(&u->line);
}

static void
take_piece(struct upload *u, const char *p, size_t len)
{
	const struct upload_helper *h = u->config.helper;

	if (h == NULL) {
		u->config.lines(u->config.ctx, p, len);
		return;
	}
	h->goes_on(h->ctx, u);
	sort_lines(u, p, len);
}

/* Returns false if no lines are available now. */
static bool
take_lines(struct ev_loop *loop, struct upload *u)
{
	char lines[LINES_MAX];
	ssize_t n = read(u->out_fd, lines, sizeof(lines));

	if (n <= 0 && (n == 0 || errno != EAGAIN))
		ev_io_stop(loop, &u->out);
	if (n > 0 && !u->abandoned)
		take_piece(u, lines, (size_t)n);
	return n > 0;
}

static void
on_lines(struct ev_loop *loop, ev_io *w, int revents)
{
	(void)revents;
	(void)take_lines(loop, container_of(w, struct upload, out));
}

static void
upload_free(struct upload *u)
{
	close_in(u);
	ev_io_stop(u->config.loop, &u->out);
	ev_io_stop(u->config.loop, &u->exit);
	(void)close(u->out_fd);
	(void)close(u->pid_fd);
	buf_fini(&u->pending);
	buf_fini(&u->line);
	mem_free(u);
}

static void
say_killed(struct upload *u)
{
	static const char line[] =
		"{\"errorDetail\":{\"message\":\"the image loader was "
		"killed\"},\"error\":\"the image loader was killed\"}\r\n";

	if (!u->abandoned)
		u->config.lines(u->config.ctx, line, sizeof(line) - 1);
}

static void
on_exit_of_child(struct ev_loop *loop, ev_io *w, int revents)
{
	struct upload *u = container_of(w, struct upload, exit);
	siginfo_t info = { 0 };
	bool loaded;

	(void)revents;
	while (ev_is_active(&u->out) && take_lines(loop, u))
		continue;
	(void)waitid(P_PIDFD, (id_t)u->pid_fd, &info, WEXITED);
	loaded = info.si_code == CLD_EXITED && info.si_status == 0;
	if (info.si_code != CLD_EXITED)
		say_killed(u);
	if (u->config.helper != NULL)
		u->config.helper->ended(u->config.helper->ctx, u, loaded);
	u->config.ended(u->config.ctx, loaded);
	upload_free(u);
}

/* The pipe stays open: closing it cancels the pull. */
void
upload_answer(struct upload *u, const char *line, size_t len)
{
	if (u->in_fd < 0)
		return;
	buf_put(&u->pending, line, len);
	buf_putc(&u->pending, '\n');
	push(u);
}

int
upload_start(const struct upload_config *config, struct upload **ret,
	     struct err *e)
{
	struct upload *u = mem_new(sizeof(*u));
	int pid, r;

	u->config = *config;
	r = images_load_start(config->images, &config->load, &pid, &u->in_fd,
			      &u->out_fd, e);
	if (r < 0) {
		mem_free(u);
		return r;
	}
	u->pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);
	if (u->pid_fd < 0) {
		r = err_set(e, -errno, "watch the image loader: %s",
			    strerror(errno));
		(void)close(u->in_fd);
		(void)close(u->out_fd);
		mem_free(u);
		return r;
	}
	ev_io_init(&u->in, on_writable, u->in_fd, EV_WRITE);
	ev_io_init(&u->out, on_lines, u->out_fd, EV_READ);
	ev_io_init(&u->exit, on_exit_of_child, u->pid_fd, EV_READ);
	ev_io_start(config->loop, &u->out);
	ev_io_start(config->loop, &u->exit);
	if (config->load.pull != NULL)
		upload_answer(u, config->load.pull, strlen(config->load.pull));
	*ret = u;
	return 0;
}

bool
upload_put(struct upload *u, const void *p, size_t len)
{
	if (p == NULL)
		u->whole = true;
	else if (u->in_fd >= 0)
		buf_put(&u->pending, p, len);
	push(u);
	u->paused = u->pending.len > 0;
	return !u->paused;
}

void
upload_abandon(struct upload *u)
{
	u->abandoned = true;
	close_in(u); /* the child sees a truncated archive and gives up */
}
