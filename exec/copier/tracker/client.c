/* client.c - a client of the tracker; see tracker.h. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include "exec/copier/tracker/tracepoints.h"
#include "exec/copier/tracker/tracker.h"
#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"

#define FIRST_ANSWER_S 60 /* its self-test may wait for a slow disk */
#define ANSWER_S 5
#define ACCEPT_MS 3000

static bool
receive(int fd, void *p, size_t len)
{
	return len == 0 || recv(fd, p, len, MSG_WAITALL) == (ssize_t)len;
}

static bool
exchange(struct tracker_client *c, const struct tracker_question *q)
{
	const struct timeval limit = { .tv_sec = c->has_asked
							 ? ANSWER_S
							 : FIRST_ANSWER_S };
	struct tracker_answer *a = &c->answer;

	c->has_asked = true;
	if (setsockopt(c->fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) <
		    0 ||
	    send(c->fd, q, sizeof(*q), MSG_NOSIGNAL) != sizeof(*q) ||
	    !receive(c->fd, a, sizeof(*a)) ||
	    a->chunk_count > TRACKER_CHUNKS_MAX)
		return false;
	buf_clear(&c->bits);
	return receive(c->fd, buf_room(&c->bits, a->chunk_count / 8 + 1),
		       (a->chunk_count + 7) / 8);
}

bool
tracker_ask(struct tracker_client *c, struct tracker_question q)
{
	struct tracker_answer *a = &c->answer;

	if (c->fd <= 0)
		return false;
	q.version = TRACKER_VERSION;
	if (!exchange(c, &q))
		snprintf(a->refusal, sizeof(a->refusal),
			 "the tracker has exited or does not respond");
	a->refusal[sizeof(a->refusal) - 1] = '\0';
	if (a->refusal[0] == '\0')
		return true;
	memset(a, 0, offsetof(struct tracker_answer, refusal));
	c->fd = 0;
	return false;
}

bool
tracker_knows(const struct tracker_client *c, uint64_t mark)
{
	return mark != 0 && mark >> 32 == c->answer.session;
}

uint64_t
tracker_next(const struct tracker_client *c, uint64_t at, uint64_t end,
	     bool is_changed)
{
	const struct tracker_answer *a = &c->answer;
	const uint8_t *bits = (const uint8_t *)c->bits.p;
	const uint8_t dull = is_changed ? 0 : UINT8_MAX;

	while (at < end && at < a->chunk_count * a->chunk_bytes) {
		uint64_t i = at / a->chunk_bytes;

		if ((bits[i / 8] >> i % 8 & 1) == is_changed)
			return at;
		for (i++; i % 8 == 0 && i + 8 <= a->chunk_count &&
			  bits[i / 8] == dull;)
			i += 8;
		at = i * a->chunk_bytes;
	}
	return is_changed ? min_u64(at, end) : end;
}

/* ext4 takes the lock before it finds that the offset is beyond the end. */
void
tracker_wait_for_lock(int fd)
{
	(void)lseek(fd, INT64_MAX, SEEK_DATA);
}

/* The tracker locks its directory while it works, which may be slow. */
static bool
is_working(const char *path)
{
	own_fd int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return dir >= 0 && flock(dir, LOCK_SH | LOCK_NB) < 0;
}

/* The tracker closes the link when it has taken the client. */
static bool
is_responsive(const char *path, int link)
{
	struct pollfd closed = { link, POLLIN, 0 };

	return poll(&closed, 1, ACCEPT_MS) != 0 || is_working(path) ||
	       poll(&closed, 1, ACCEPT_MS / 10) != 0;
}

int
tracker_attach(const char *path, int socket, int dir)
{
	struct err ignored;
	own_fd int fd = fd_connect_in(path, &ignored);
	const int r =
		fd < 0 ? fd
		       : fd_send(fd, "", 1, (const int[]){ socket, dir }, 2);

	if (r < 0)
		return r;
	return is_responsive(path, fd) ? 0 : -ETIMEDOUT;
}

void
tracker_stop(const char *path)
{
	struct err ignored;

	if (!fs_exists(path))
		return;
	/* If this fails, the tracker exits when it is idle. */
	(void)fs_remove_tree(path, &ignored);
	tracepoints_sweep();
}
