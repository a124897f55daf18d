/* address_probe.c - the child for core/protocol/address_probe.h. All
 * connections run in parallel. */
#include "core/protocol/address_probe.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/str.h"
#include "core/model/proxy/proxy.h"
#include "core/proxy/greeting.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/daemon/call/calls.h"
#include "net/socket/knock.h"

#define TIMEOUT_MS 2500 /* allows for one repeated SYN */
#define REQUEST                                                                \
	"HEAD " PROXY_HEALTH_PATH " HTTP/1.0\r\nHost: " PROXY_CHECK_HOST       \
	"\r\n\r\n"

struct connection {
	struct address_probe *of;
	enum proxy_ports port;
	int fd; /* -1: it has ended */
	bool is_open, uses_proxy_protocol;
};

static void
begin(struct connection *c)
{
	const uint16_t from = (uint16_t)(PROBE_SOURCE_PORT +
					 clock_mono_ms() % PROBE_SOURCE_PORTS);
	struct ip to;

	fs_closep(&c->fd);
	c->is_open = false;
	if (ip_parse(str_or(c->of->address, ""), &to))
		c->fd = knock_from(from, &to,
				   c->port == PORTS_HTTP ? PROXY_HTTP_PORT
							 : PROXY_HTTPS_PORT);
}

static void
take_handshake(struct connection *c)
{
	const char *text =
		c->uses_proxy_protocol ? "PROXY UNKNOWN\r\n" REQUEST : REQUEST;

	c->is_open = c->port == PORTS_HTTP
			     ? send(c->fd, text, strlen(text), MSG_NOSIGNAL) > 0
			     : knock_result(c->fd) == 0;
	if (!c->is_open)
		fs_closep(&c->fd);
}

/* A proxy that trusts this host as a load balancer may expect the PROXY
 * protocol, and closes other connections. With status 503, it still serves
 * visitors; the leader knows why it answers so. */
static void
take_response(struct connection *c)
{
	uint8_t bytes[GREETING_STATUS_LEN];
	const ssize_t n = recv(c->fd, bytes, sizeof(bytes), 0);
	const int status =
		greeting_status((struct bytes){ bytes, n > 0 ? (size_t)n : 0 });

	fs_closep(&c->fd);
	if (status == 200 || status == 503) {
		c->of->passed |= PORTS_HTTP;
	} else if (n <= 0 && !c->uses_proxy_protocol) {
		c->uses_proxy_protocol = true;
		begin(c);
	}
}

/* Returns false when all connections have ended, or the time is up. */
static bool
step(struct connection *all, size_t count, uint64_t until_ms)
{
	const uint64_t now_ms = clock_mono_ms();
	struct pollfd p[2 * PROBED_ADDRESSES_MAX];
	bool any = false;

	for (size_t i = 0; i < count; i++) {
		p[i] = (struct pollfd){ all[i].fd,
					.events = all[i].is_open ? POLLIN
								 : POLLOUT };
		any |= all[i].fd >= 0;
	}
	if (!any || now_ms >= until_ms ||
	    poll(p, count, (int)(until_ms - now_ms)) < 0)
		return false;
	for (size_t i = 0; i < count; i++) {
		if (p[i].revents == 0)
			continue;
		if (!all[i].is_open)
			take_handshake(&all[i]);
		else if (all[i].port == PORTS_HTTP)
			take_response(&all[i]);
		else
			fs_closep(&all[i].fd);
	}
	return true;
}

/* On port 443, a proxy waits for the client's first message. Sending one would
 * put a failed handshake into its log. The kernel also accepts connections for
 * a proxy that hangs, so that is only seen on port 80. */
static void
finish(struct connection *http, struct connection *https)
{
	const bool hangs = http->fd >= 0 && http->is_open;

	if (https->fd >= 0 && https->is_open && !hangs)
		https->of->passed |= PORTS_HTTPS;
	fs_closep(&http->fd);
	/* HAProxy would log a reset as a failed handshake. */
	if (https->fd >= 0)
		(void)setsockopt(https->fd, SOL_SOCKET, SO_LINGER,
				 &(struct linger){ 0 }, sizeof(struct linger));
	fs_closep(&https->fd);
}

int
address_probe_run(const struct call_run *x, struct err *e)
{
	const struct address_probe_run *order = x->request;
	struct address_probe_run *ret = x->result;
	struct connection all[2 * PROBED_ADDRESSES_MAX];
	const uint64_t until_ms = clock_mono_ms() + TIMEOUT_MS;
	const size_t count = 2 * (size_t)order->all.count;

	if (count > ARRAY_LEN(all))
		return err_set(e, -EINVAL, "too many addresses");
	*ret = *order;
	for (size_t i = 0; i < count; i++) {
		all[i] = (struct connection){ &ret->all.v[i / 2],
					      i % 2 ? PORTS_HTTPS : PORTS_HTTP,
					      .fd = -1 };
		begin(&all[i]);
	}
	while (step(all, count, until_ms))
		continue;
	for (size_t i = 0; i < count; i += 2)
		finish(&all[i], &all[i + 1]);
	return 0;
}
