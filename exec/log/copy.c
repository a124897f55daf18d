/* copy.c - the supervisor's end of sender.h. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "exec/log/packet.h"
#include "exec/log/sender.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

static int
send_packet(struct log_copy *c, const struct log_line *piece)
{
	struct log_packet head;
	struct iovec v[] = { { &head, sizeof(head) },
			     { (void *)(uintptr_t)piece->log, piece->len } };
	struct msghdr m = { .msg_iov = v, .msg_iovlen = 2 };

	memset(&head, 0, sizeof(head));
	head.time_ns = piece->time_ns;
	head.gap = c->gaps[piece->err];
	head.err = piece->err;
	if (sendmsg(c->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
		return -errno;
	c->gaps[piece->err] = (struct log_gap){ 0 };
	return 0;
}

bool
log_copy_again(struct log_copy *c, int stream)
{
	struct log_line *piece = &c->late[stream];
	int r = c->fd >= 0 && piece->len > 0 ? send_packet(c, piece) : 0;

	if (r == -EAGAIN && !c->drops)
		return false;
	if (r < 0)
		log_gap_add(&c->gaps[stream], piece->log, piece->len);
	piece->len = 0;
	return true;
}

bool
log_copy_put(struct log_copy *c, const struct log_line *piece)
{
	c->late[piece->err] = *piece;
	return log_copy_again(c, piece->err);
}

bool
log_copy_is_late(const struct log_copy *c)
{
	return c->late[0].len > 0 || c->late[1].len > 0;
}

static bool
has_gap(const struct log_copy *c, int stream)
{
	return c->gaps[stream].newlines > 0 || c->gaps[stream].torn;
}

/* A loss is reported even if no output follows it. */
static void
send_gaps(struct log_copy *c)
{
	for (int i = 0; i < 2; i++)
		if (has_gap(c, i)) /* on failure, the gap stays */
			(void)send_packet(
				c, &(struct log_line){ "", 0, i == 1,
						       clock_wall_ns() });
}

bool
log_copy_wants_room(const struct log_copy *c)
{
	return log_copy_is_late(c) || has_gap(c, 0) || has_gap(c, 1);
}

void
log_copy_ready(struct log_copy *c)
{
	char advice;
	ssize_t n;

	while ((n = recv(c->fd, &advice, 1, MSG_DONTWAIT)) > 0)
		c->drops = advice == LOG_DROP;
	if (n == 0 || (errno != EAGAIN && errno != EINTR))
		fs_closep(&c->fd); /* the sender was killed */
	else
		send_gaps(c);
}

void
log_copy_make_room(struct log_copy *c, int bytes)
{
	int room = 0;
	socklen_t len = sizeof(room);

	/* The kernel doubles the number. On failure, the output waits. */
	if (c->fd >= 0 &&
	    getsockopt(c->fd, SOL_SOCKET, SO_SNDBUF, &room, &len) == 0)
		(void)setsockopt(c->fd, SOL_SOCKET, SO_SNDBUFFORCE,
				 &(int){ room / 2 + bytes }, sizeof(int));
}

void
log_copy_close(struct log_copy *c)
{
	log_copy_make_room(c, LOG_PART_MAX);
	if (c->fd >= 0)
		log_copy_ready(c);
	fs_closep(&c->fd);
}
