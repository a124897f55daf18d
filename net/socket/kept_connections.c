/* kept_connections.c - see kept_connections.h. */
#include "net/socket/kept_connections.h"

#include <ev.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/arena.h"
#include "core/base/mem.h"
#include "core/base/str.h"

struct kept {
	struct list link;
	struct kept_connections *owner;
	char *name;
	ev_io socket;
	ev_timer limit;
};

/* Frees c, and returns its socket. */
static int
release(struct kept *c)
{
	const int fd = c->socket.fd;

	ev_io_stop(c->owner->loop, &c->socket);
	ev_timer_stop(c->owner->loop, &c->limit);
	c->owner->count--;
	list_remove(&c->link);
	mem_free(c->name);
	mem_free(c);
	return fd;
}

static void
on_readable(struct ev_loop *loop, ev_io *w, int revents)
{
	struct kept *c = container_of(w, struct kept, socket);
	const struct kept_connections *k = c->owner;
	owned(arena_fini) struct arena a = { 0 };
	const char *name = arena_strdup(&a, c->name);
	const int fd = release(c);
	char first;

	(void)loop, (void)revents;
	if (k->woken != NULL &&
	    recv(fd, &first, 1, MSG_PEEK | MSG_DONTWAIT) > 0)
		k->woken(k->ctx, fd, name);
	else
		(void)close(fd);
}

static void
on_limit(struct ev_loop *loop, ev_timer *w, int revents)
{
	(void)loop, (void)revents;
	(void)close(release(container_of(w, struct kept, limit)));
}

void
kept_connections_init(struct kept_connections *k, struct ev_loop *loop,
		      uint64_t wait_ms, kept_connection_woken *woken, void *ctx)
{
	*k = (struct kept_connections){ loop, wait_ms, woken, .ctx = ctx };
	list_init(&k->all);
}

void
kept_connections_add(struct kept_connections *k, int fd, const char *name)
{
	struct kept *c;

	if (k->count == KEPT_CONNECTIONS_MAX) {
		(void)close(fd);
		return;
	}
	c = mem_new(sizeof(*c));
	c->owner = k;
	c->name = mem_strdup(name);
	ev_io_init(&c->socket, on_readable, fd, EV_READ);
	ev_io_start(k->loop, &c->socket);
	ev_timer_init(&c->limit, on_limit, (double)k->wait_ms / 1000, 0);
	ev_timer_start(k->loop, &c->limit);
	list_append(&k->all, &c->link);
	k->count++;
}

int
kept_connections_take(struct kept_connections *k, const char *name)
{
	list_each_of (struct kept, c, &k->all)
		if (str_eq(c->name, name))
			return release(c);
	return -1;
}

void
kept_connections_close_all(struct kept_connections *k)
{
	list_each_safe (it, tmp, &k->all)
		(void)close(release(container_of(it, struct kept, link)));
}
