/* shim_output.c - reads the container's output and writes it to the log. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "exec/log/files.h"
#include "exec/os/fs.h"
#include "exec/runner/shim_impl.h"
#include "exec/os/clock.h"

#define CLIENT_MS 10000 /* after the end, for a client that does not read */
#define READ_BYTES LOG_PART_MAX
#define READS_PER_TURN 8 /* so that constant output does not block the loop */

static char parts[2][READ_BYTES]; /* the last data read from each stream */

static void
set_nonblocking(int fd)
{
	(void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
}

static void
open_log(struct shim *s, const struct prepared *p)
{
	char path[PATH_MAX];
	struct err e;

	log_files_path(p->root, s->id, path);
	/* without a log, the container still runs */
	if (log_writer_open(path, &p->limits, &s->log, &e) < 0)
		fprintf(stderr, "no log for task %s: %s\n", s->id, e.msg);
}

void
shim_output_open(struct shim *s, const struct prepared *p, int fds[3])
{
	s->tty = p->tty;
	s->streams[0] = fds[0];
	s->streams[1] = p->tty ? -1 : fds[1];
	s->stdin_fd = !p->tty && p->fd_count > 2 ? fds[2] : -1;
	for (int i = 0; i < 2; i++)
		if (s->streams[i] >= 0)
			set_nonblocking(s->streams[i]);
	if (p->keep_logs)
		open_log(s, p);
}

/* Returns false if a client or the log driver has yet to take the piece. */
static bool
pass_on(struct shim *s, int stream, size_t len)
{
	const struct log_line piece = { parts[stream], len, stream == 1,
					clock_wall_ns() };
	bool taken;

	/* ignore errors: a full disk must not stop the container, so lines are
	 * lost */
	if (s->log != NULL)
		(void)log_writer_put(s->log, piece.err ? "stderr" : "stdout",
				     piece.log, len, piece.time_ns);
	taken = shim_attach_put(s, stream, piece.log, len);
	return log_copy_put(&s->copy, &piece) && taken;
}

void
shim_output_read(struct shim *s, int stream)
{
	for (int i = 0; i < READS_PER_TURN && s->held[stream] == 0; i++) {
		ssize_t n = read(s->streams[stream], parts[stream], READ_BYTES);

		if (n < 0 && (errno == EAGAIN || errno == EINTR))
			return;
		if (n <= 0) { /* a terminal ends with EIO */
			fs_closep(&s->streams[stream]);
			return;
		}
		if (!pass_on(s, stream, (size_t)n))
			s->held[stream] = (size_t)n;
	}
}

void
shim_output_retry(struct shim *s)
{
	for (int i = 0; i < 2; i++) {
		bool taken = s->held[i] == 0 ||
			     shim_attach_again(s, i, parts[i], s->held[i]);

		if (log_copy_again(&s->copy, i) && taken)
			s->held[i] = 0;
	}
}

bool
shim_output_is_late(const struct shim *s)
{
	return shim_attach_is_late(s) || log_copy_is_late(&s->copy);
}

void
shim_output_make_room(struct shim *s)
{
	shim_attach_make_room(s);
	log_copy_make_room(&s->copy, SHIM_REST_BYTES);
}

/* If this process was delayed, output may still be waiting. */
void
shim_output_finish(struct shim *s)
{
	s->copy.drops = true;
	shim_output_retry(s);
	s->held[0] = s->held[1] = 0;
	for (int i = 0; i < 2; i++)
		if (s->streams[i] >= 0)
			shim_output_read(s, i);
	shim_output_close(s);
}

bool
shim_output_ended(const struct shim *s)
{
	return s->streams[0] < 0 && s->streams[1] < 0;
}

void
shim_output_close(struct shim *s)
{
	fs_closep(&s->streams[0]);
	fs_closep(&s->streams[1]);
	fs_closep(&s->stdin_fd);
	shim_attach_drop(s, false);
	log_writer_close(s->log);
	s->log = NULL;
	log_copy_close(&s->copy);
}

uint64_t
shim_output_drained_at(const struct shim *s)
{
	return s->drain_ms + (shim_output_is_late(s) ? CLIENT_MS : 0);
}
