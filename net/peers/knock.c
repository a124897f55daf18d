/* knock.c - see knock.h. */
#include "net/peers/knock.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/gossip/gossip.h"

#define WAIT_S 2.

struct knock {
	struct list link;
	struct knocks *all;
	ev_io io;
	ev_timer timeout;
	char addr[GOSSIP_ADDR_MAX];
};

struct knocks {
	struct ev_loop *loop;
	void (*answered)(void *ctx, const char *addr);
	void *ctx;
	struct list open; /* oldest first */
	size_t count;
};

struct knocks *
knocks_new(struct ev_loop *loop, void (*answered)(void *ctx, const char *addr),
	   void *ctx)
{
	struct knocks *all = mem_new(sizeof(*all));

	*all = (struct knocks){ loop, answered, .ctx = ctx };
	list_init(&all->open);
	return all;
}

static void
end(struct knock *k)
{
	ev_io_stop(k->all->loop, &k->io);
	ev_timer_stop(k->all->loop, &k->timeout);
	close(k->io.fd);
	list_remove(&k->link);
	k->all->count--;
	mem_free(k);
}

void
knocks_free(struct knocks *all)
{
	if (all == NULL)
		return;
	list_each_safe (it, tmp, &all->open)
		end(container_of(it, struct knock, link));
	mem_free(all);
}

static void
on_result(struct ev_loop *loop, ev_io *io, int revents)
{
	struct knock *k = container_of(io, struct knock, io);
	int code = EIO;

	(void)loop, (void)revents;
	(void)getsockopt(io->fd, SOL_SOCKET, SO_ERROR, &code,
			 &(socklen_t){ sizeof(code) });
	if (code == 0 || code == ECONNREFUSED)
		k->all->answered(k->all->ctx, k->addr);
	end(k);
}

static void
on_timeout(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop, (void)revents;
	end(container_of(t, struct knock, timeout));
}

/* Without TCP_QUICKACK, Linux delays the last packet of the handshake. Without
 * lingering, close() then sends a reset instead. */
static int
open_socket(int family)
{
	const int fd =
		socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	const struct linger none = { .l_onoff = 1 };
	const int off = 0;

	/* A knock works without these options, too. */
	if (fd >= 0) {
		(void)setsockopt(fd, SOL_TCP, TCP_QUICKACK, &off, sizeof(off));
		(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &none,
				 sizeof(none));
	}
	return fd;
}

void
knock(struct knocks *all, const char *addr, const struct sockaddr *to,
      socklen_t to_len)
{
	const int fd = open_socket(to->sa_family);
	struct knock *k;

	if (fd < 0)
		return;
	if (connect(fd, to, to_len) < 0 && errno != EINPROGRESS) {
		close(fd);
		return;
	}
	if (all->count == KNOCKS_MAX)
		end(container_of(all->open.next, struct knock, link));
	k = mem_new(sizeof(*k));
	k->all = all;
	snprintf(k->addr, sizeof(k->addr), "%s", addr);
	ev_io_init(&k->io, on_result, fd, EV_WRITE);
	ev_io_start(all->loop, &k->io);
	ev_timer_init(&k->timeout, on_timeout, WAIT_S, 0);
	ev_timer_start(all->loop, &k->timeout);
	list_append(&all->open, &k->link);
	all->count++;
}
