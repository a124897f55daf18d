/* dial.c - links that this node opens: resolve the name, try each address,
 * connect. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/model/reason/reason.h"
#include "net/peers/peers_impl.h"
#include "net/socket/listen.h"

/* ---- dials ---------------------------------------------------------- */

static void connect_next(struct link *l, int why);

void
dial_free(struct dial *d)
{
	if (d == NULL)
		return;
	if (d->resolve != NULL)
		d->resolve->link = NULL;
	mem_free(d->pin);
	mem_free(d);
}

static void
arm(struct link *l, double seconds)
{
	l->timer.repeat = seconds;
	ev_timer_again(l->peers->config.loop, &l->timer);
}

static void
drop_socket(struct link *l)
{
	ev_io_stop(l->peers->config.loop, &l->io);
	close(l->fd);
	l->fd = -1;
}

static void
handshake(struct link *l)
{
	int fd = l->fd;

	ev_io_stop(l->peers->config.loop, &l->io);
	ev_timer_stop(l->peers->config.loop, &l->timer);
	l->ip = l->dial->ips[l->dial->at];
	l->fd = -1;
	link_move(l, STATE_HANDSHAKES);
	handshake_start(l, fd, l->dial->pin);
	dial_free(l->dial);
	l->dial = NULL;
}

/* Returns 0 if the connection is being made, else an errno. */
static int
connect_one(struct link *l)
{
	struct dial *d = l->dial;
	struct sockaddr_storage sa;
	socklen_t len = ip_to_socket(&d->ips[d->at], d->port, false, &sa);

	l->fd = socket(sa.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
		       0);
	if (l->fd < 0)
		return errno;
	socket_options(l->fd);
	if (connect(l->fd, (struct sockaddr *)&sa, len) < 0 &&
	    errno != EINPROGRESS) {
		int code = errno;

		close(l->fd);
		l->fd = -1;
		return code;
	}
	ev_io_set(&l->io, l->fd, EV_WRITE);
	ev_io_start(l->peers->config.loop, &l->io);
	arm(l, d->at + 1 < d->count ? CONNECT_NEXT_S : CONNECT_S);
	return 0;
}

static void
connect_first(struct link *l)
{
	int why;

	link_move(l, STATE_CONNECTS);
	l->dial->all_refused = true;
	why = connect_one(l);
	if (why != 0)
		connect_next(l, why);
}

/* Connecting to the current address failed: try the next one. */
static void
connect_next(struct link *l, int why)
{
	struct dial *d = l->dial;

	while (why != 0) {
		if (why != ECONNREFUSED)
			d->all_refused = false;
		if (d->at + 1 == d->count) {
			l->refused = d->all_refused;
			l->reason = REASON_CANNOT_CONNECT;
			link_fail(l, "cannot connect: %s", strerror(why));
			return;
		}
		d->at++;
		why = connect_one(l);
	}
}

void
dial_connected(struct link *l)
{
	socklen_t len = sizeof(int);
	int why = 0;

	if (getsockopt(l->fd, SOL_SOCKET, SO_ERROR, &why, &len) < 0)
		why = errno;
	if (why == 0) {
		handshake(l);
		return;
	}
	drop_socket(l);
	connect_next(l, why);
}

void
dial_timeout(struct link *l)
{
	if (l->state == STATE_RESOLVES) {
		link_fail(l, "its name was not resolved within %d seconds",
			  (int)RESOLVE_S);
		return;
	}
	drop_socket(l);
	connect_next(l, ETIMEDOUT);
}

void
dial_resolved(struct link *l, const struct resolve *r)
{
	struct dial *d = l->dial;

	check(l->state == STATE_RESOLVES && d->resolve == r);
	d->resolve = NULL;
	if (r->found.count == 0) {
		link_fail(l, "%s", r->err.msg);
		return;
	}
	memcpy(d->ips, r->found.ips, sizeof(d->ips));
	d->count = r->found.count;
	connect_first(l);
}

static void
start_resolve(struct link *l, const char *host)
{
	link_move(l, STATE_RESOLVES);
	l->dial->resolve = resolve_start(l, host);
	if (l->dial->resolve == NULL)
		link_fail(l, "more than %d names are being looked up",
			  RESOLVES_MAX);
	else
		arm(l, RESOLVE_S);
}

void
dial_start(struct link *l, const char *addr, const char *pin)
{
	struct addr a;

	if (!addr_split(addr, &a) || a.port == 0) {
		link_fail(l, "an address is HOST:PORT, 1.2.3.4:PORT or "
			     "[1::2]:PORT");
		return;
	}
	if (pin == NULL && l->peers->identity == NULL) {
		link_fail(l, "this node is not in a cluster yet");
		return;
	}
	if (pin != NULL && strlen(pin) != CERT_DIGEST_TEXT) {
		link_fail(l, "the root's digest has %zu characters, not %d",
			  strlen(pin), CERT_DIGEST_TEXT);
		return;
	}
	l->dial = mem_new(sizeof(*l->dial));
	l->dial->port = a.port;
	l->dial->pin = mem_strdup(pin);
	if (!ip_parse(a.host, &l->dial->ips[0])) {
		start_resolve(l, a.host);
		return;
	}
	l->dial->count = 1;
	connect_first(l);
}
