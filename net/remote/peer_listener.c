/* peer_listener.c - see peer_listener.h. */
#include "net/remote/peer_listener.h"

#include <ev.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/socket/door.h"
#include "net/socket/listen.h"
#include "exec/os/child.h"
#include "exec/os/log.h"

#define AGAIN_S 10. /* until the port is tried again */
#define PAUSE_S 1.  /* between two processes */

struct peer_listener {
	struct peer_listener_config c;
	uint16_t port;	/* 0: does not listen */
	int fd;		/* -1: not listening */
	unsigned tries; /* failed ones, to get the port */
	const struct share_identity *identity;
	ev_io accept;
	ev_timer again; /* the port was in use, or a process has just ended */
	struct child *child; /* NULL: none runs */
};

/* ---- the process ----------------------------------------------------- */

static void
watch(struct peer_listener *s)
{
	if (s->fd >= 0 && s->child == NULL && s->identity != NULL)
		ev_io_start(s->c.children->loop, &s->accept);
	else
		ev_io_stop(s->c.children->loop, &s->accept);
}

/* Makes the process exit. */
static void
let_go(struct peer_listener *s)
{
	if (s->child != NULL)
		child_hang_up(s->child);
}

/* If the process failed immediately, the next one may fail too. */
static void
on_ended(void *ctx, int code)
{
	struct peer_listener *s = ctx;

	(void)code;
	s->child = NULL;
	ev_timer_stop(s->c.children->loop, &s->again);
	ev_timer_set(&s->again, PAUSE_S, 0);
	ev_timer_start(s->c.children->loop, &s->again);
}

static void
on_client(void *ctx, int fd, const char *node_id)
{
	struct peer_listener *s = ctx;

	if (node_id[0] != '\0') {
		s->c.volume(s->c.ctx, fd, node_id);
		return;
	}
	(void)fcntl(fd, F_SETFL, O_NONBLOCK);
	s->c.client(s->c.ctx, fd);
}

static void
on_caller(struct ev_loop *loop, ev_io *w, int revents)
{
	struct peer_listener *s = container_of(w, struct peer_listener, accept);
	const struct child_config config = {
		.command = "image-server",
		.argument = s->c.images,
		.order_type = &share_identity_type,
		.order = s->identity,
		.out_fd = s->fd,
		.descriptor = on_client,
		.ended = on_ended,
		.ctx = s,
	};
	struct err e;

	(void)revents;
	ev_io_stop(loop, w);
	if (child_start(s->c.children, &config, &s->child, &e) == 0)
		return;
	log_print(LOG_ERROR, "cannot serve images to other nodes: %s", e.msg);
	on_ended(s, CHILD_KILLED);
}

/* ---- the port -------------------------------------------------------- */

static void
forget_trouble(struct peer_listener *s)
{
	if (s->tries >= 2)
		s->c.trouble(s->c.ctx, NULL);
	s->tries = 0;
}

static void
try_port(struct peer_listener *s)
{
	struct ip any;

	check(ip_parse("::", &any));
	s->fd = listen_at(&any, s->port, DOOR_BACKLOG);
	if (s->fd >= 0) {
		ev_io_set(&s->accept, s->fd, EV_READ);
		forget_trouble(s);
		return;
	}
	/* The process of an earlier daemon has it for a moment. */
	if (++s->tries == 2)
		s->c.trouble(s->c.ctx, strerror(-s->fd));
	s->fd = -1;
	ev_timer_set(&s->again, s->tries < 2 ? PAUSE_S : AGAIN_S, 0);
	ev_timer_start(s->c.children->loop, &s->again);
}

static void
on_again(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct peer_listener *s = container_of(t, struct peer_listener, again);

	(void)loop, (void)revents;
	if (s->port != 0 && s->fd < 0)
		try_port(s);
	watch(s);
}

static void
stop(struct peer_listener *s)
{
	ev_io_stop(s->c.children->loop, &s->accept);
	ev_timer_stop(s->c.children->loop, &s->again);
	if (s->fd >= 0)
		(void)close(s->fd);
	s->fd = -1;
	let_go(s);
	forget_trouble(s);
}

/* ---- the interface --------------------------------------------------- */

void
peer_listener_listen(struct peer_listener *s, uint16_t port)
{
	if (port == s->port)
		return;
	stop(s);
	s->port = port;
	if (port != 0)
		try_port(s);
	watch(s);
}

void
peer_listener_identity(struct peer_listener *s, const struct share_identity *id)
{
	s->identity = id;
	let_go(s); /* the next process has the new one */
	watch(s);
}

struct peer_listener *
peer_listener_open(const struct peer_listener_config *c)
{
	struct peer_listener *s = mem_new(sizeof(*s));

	s->c = *c;
	s->fd = -1;
	ev_init(&s->accept, on_caller);
	ev_init(&s->again, on_again);
	return s;
}

void
peer_listener_close(struct peer_listener *s)
{
	if (s == NULL)
		return;
	s->tries = 0; /* reports nothing more */
	stop(s);
	if (s->child != NULL)
		child_forget(s->child);
	mem_free(s);
}
