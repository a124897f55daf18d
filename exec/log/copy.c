/* copy.c - the supervisor's end of sender.h. */
#include <sys/socket.h>
#include <sys/uio.h>

#include "exec/log/packet.h"
#include "exec/log/sender.h"

void
log_copy_put(struct log_copy *c, const struct log_line *line)
{
	struct log_packet head = { .time_ns = line->time_ns,
				   .lost = c->lost,
				   .err = line->err };
	struct iovec v[] = { { &head, sizeof(head) },
			     { (void *)(uintptr_t)line->log, line->len } };
	struct msghdr m = { .msg_iov = v, .msg_iovlen = 2 };

	if (c->fd < 0)
		return;
	if (sendmsg(c->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
		c->lost++;
	else
		c->lost = 0;
}
