/*
 * ports.c - the host ports that are published. table.c translates their
 * addresses.
 *
 * Each port is also held by a socket that nobody reads, so that another program
 * cannot take it unnoticed, and so that we detect one already in use. The
 * socket never sees traffic: the address translation comes first.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/ip.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "net/egress/egress_impl.h"
#include "net/socket/port_owner.h"
#include "net/netlink/ct.h"

#define WHY_MAX 256

/* ---- holding ports --------------------------------------------------- */

static int
take(int fd, enum port_protocol protocol, const struct sockaddr_in *sa)
{
	const int on = 1;

	/* Connections of a previous daemon in TIME_WAIT do not matter. */
	if (protocol == PROTO_TCP)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(fd, (const struct sockaddr *)sa, sizeof(*sa)) < 0 ||
	    (protocol != PROTO_UDP && listen(fd, 1) < 0))
		return -errno;
	return 0;
}

/*
 * IPv4 only: a browser tries ::1 first for "localhost". An IPv6 socket would
 * accept that connection, which is not translated, and leave it hanging.
 */
static int
hold(enum port_protocol protocol, uint16_t port, uint32_t at)
{
	struct sockaddr_in sa = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(at),
				  .sin_port = htons(port) };
	int fd = socket(AF_INET,
			egress_protocols[protocol].socket | SOCK_CLOEXEC,
			egress_protocols[protocol].number);
	int code = 0;

	/* If the kernel lacks SCTP, no other program can take the port
	 * either. */
	if (fd < 0 && errno == EPROTONOSUPPORT)
		fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	else if (fd >= 0)
		code = take(fd, protocol, &sa);
	if (fd < 0)
		return -errno;
	if (code == 0)
		return fd;
	close(fd);
	return code;
}

static void
explain(enum port_protocol protocol, uint16_t port, int code, char why[WHY_MAX])
{
	char holder[PORT_OWNER_TEXT_MAX];

	if (code != -EADDRINUSE)
		snprintf(why, WHY_MAX, "Host port %u/%s cannot be taken: %s.",
			 port, egress_protocols[protocol].name,
			 strerror(-code));
	else if (protocol != PROTO_SCTP &&
		 port_owner_find(protocol == PROTO_UDP, port, holder))
		snprintf(why, WHY_MAX,
			 "Host port %u/%s is already in use by %s; stop it or "
			 "publish another port.",
			 port, egress_protocols[protocol].name, holder);
	else
		snprintf(why, WHY_MAX,
			 "Host port %u/%s is already in use; publish another "
			 "port.",
			 port, egress_protocols[protocol].name);
}

/* ---- requested ports ------------------------------------------------- */

struct change {
	struct egress *g;
	void (*refused)(void *ctx, const struct host_port *p, const char *why);
	void *ctx;
	const struct host_port **requests; /* sorted like ports */
	size_t request_count;
	struct held_port *now; /* ports held now, and the request for each */
	const struct host_port **now_requests;
	size_t now_count;
};

/* The default protocol is TCP. */
static enum port_protocol
protocol_of(const struct host_port *p)
{
	return p->protocol != 0 ? (enum port_protocol)p->protocol : PROTO_TCP;
}

static int
port_order(enum port_protocol of_a, uint16_t a, enum port_protocol of_b,
	   uint16_t b)
{
	if (of_a != of_b)
		return of_a > of_b ? 1 : -1;
	return (a > b) - (a < b);
}

/* Of two requests for the same port, the first in the list wins. */
static int
request_order(const void *pa, const void *pb)
{
	const struct host_port *a = *(const struct host_port *const *)pa;
	const struct host_port *b = *(const struct host_port *const *)pb;
	int order = port_order(protocol_of(a), a->published, protocol_of(b),
			       b->published);

	return order != 0 ? order : (a > b) - (a < b);
}

static bool
request_address(const struct host_port *p, uint32_t *ret)
{
	struct ip ip;

	if (str_empty(p->address) || !ip_parse(p->address, &ip) ||
	    !ip_is_v4(&ip))
		return false;
	*ret = ip_v4(&ip);
	return true;
}

/* Returns 0 if the port is open at all addresses. */
static uint32_t
host_address(const struct host_port *p)
{
	struct ip ip;

	return !str_empty(p->host_ip) && ip_parse(p->host_ip, &ip) &&
			       ip_is_v4(&ip)
		       ? ip_v4(&ip)
		       : 0;
}

/* Returns the socket that already holds the port, for the new array, or -1. */
static int
take_held(struct egress *g, enum port_protocol protocol, uint16_t port,
	  uint32_t at)
{
	struct held_port *v = g->ports;
	size_t i = sorted_place(
		g->port_count, k,
		port_order(v[k].protocol, v[k].port, protocol, port) < 0);
	int fd;

	if (i == g->port_count ||
	    port_order(v[i].protocol, v[i].port, protocol, port) != 0 ||
	    v[i].at != at)
		return -1;
	fd = v[i].fd;
	v[i].fd = -1;
	return fd;
}

static bool
is_twin(const struct change *ch, enum port_protocol protocol, uint16_t port)
{
	const struct held_port *last =
		ch->now_count ? &ch->now[ch->now_count - 1] : NULL;

	return last &&
	       port_order(last->protocol, last->port, protocol, port) == 0;
}

static void
note_lost(struct egress *g, const struct held_port *h)
{
	g->lost = mem_grow(g->lost, g->lost_count, &g->lost_cap,
			   sizeof(*g->lost));
	g->lost[g->lost_count++] = *h;
}

size_t
egress_lacks(const struct egress *g, bool *ret_free)
{
	*ret_free = false;
	for (size_t i = 0; i < g->lost_count && !*ret_free; i++) {
		int fd = hold(g->lost[i].protocol, g->lost[i].port, 0);

		if (fd >= 0)
			close(fd);
		*ret_free = fd >= 0;
	}
	return g->lost_count;
}

static void
fulfil(struct change *ch, const struct host_port *p)
{
	enum port_protocol protocol = protocol_of(p);
	struct held_port h = { protocol, p->published, -1,
			       0,	 p->target,    host_address(p) };
	char why[WHY_MAX];

	if (!request_address(p, &h.address)) {
		ch->refused(ch->ctx, p, "The task has no IPv4 address.");
		return;
	}
	if (is_twin(ch, protocol, p->published)) {
		const char *owner =
			ch->now_requests[ch->now_count - 1]->service_name;

		snprintf(why, sizeof(why),
			 "Host port %u/%s is already published by %s%.120s on "
			 "this host.",
			 p->published, egress_protocols[protocol].name,
			 str_empty(owner) ? "a container" : "service ",
			 str_or(owner, ""));
		ch->refused(ch->ctx, p, why);
		return;
	}
	h.fd = take_held(ch->g, protocol, p->published, h.at);
	if (h.fd < 0)
		h.fd = hold(protocol, p->published, h.at);
	if (h.fd < 0) {
		if (p->task_id == NULL)
			note_lost(ch->g, &h);
		explain(protocol, p->published, h.fd, why);
		ch->refused(ch->ctx, p, why);
		return;
	}
	ch->now_requests[ch->now_count] = p;
	ch->now[ch->now_count++] = h;
}

static void
sort_requests(struct change *ch, const struct host_port *ports, size_t count)
{
	ch->requests = mem_new_array(count, sizeof(*ch->requests));
	ch->now = mem_new_array(count, sizeof(*ch->now));
	ch->now_requests = mem_new_array(count, sizeof(*ch->now_requests));
	ch->request_count = count;
	for (size_t i = 0; i < count; i++)
		ch->requests[i] = &ports[i];
	qsort(ch->requests, count, sizeof(*ch->requests), request_order);
}

/* ---- tracked connections --------------------------------------------- */

static const struct held_port *
find_port(const struct held_port *v, size_t count, const struct held_port *key)
{
	for (size_t i = 0; i < count; i++)
		if (port_order(v[i].protocol, v[i].port, key->protocol,
			       key->port) == 0)
			return &v[i];
	return NULL;
}

static bool
same_target(const struct held_port *a, const struct held_port *b)
{
	return a && b && a->address == b->address && a->target == b->target;
}

/* UDP ports whose target changed or was removed. */
struct moved {
	const struct held_port **v; /* new targets; address 0: removed */
	size_t count;
};

static bool
leads_elsewhere(void *ctx, const struct ct_flow *f)
{
	const struct moved *m = ctx;

	if (f->protocol != IPPROTO_UDP)
		return false;
	for (size_t i = 0; i < m->count; i++)
		if (m->v[i]->port == f->port)
			return f->to != m->v[i]->address ||
			       f->to_port != m->v[i]->target;
	return false;
}

static void
forget_moved(const struct change *ch)
{
	const struct egress *g = ch->g;
	size_t room = g->port_count + ch->now_count;
	struct held_port *gone = mem_new_array(g->port_count, sizeof(*gone));
	struct moved m = { .v = mem_new_array(room, sizeof(*m.v)) };
	struct err ignored;

	for (size_t i = 0; i < ch->now_count; i++)
		if (ch->now[i].protocol == PROTO_UDP &&
		    !same_target(
			    find_port(g->ports, g->port_count, &ch->now[i]),
			    &ch->now[i]))
			m.v[m.count++] = &ch->now[i];
	for (size_t i = 0; i < g->port_count; i++) {
		if (g->ports[i].protocol != PROTO_UDP ||
		    find_port(ch->now, ch->now_count, &g->ports[i]))
			continue;
		gone[i] = (struct held_port){ .protocol = PROTO_UDP,
					      .port = g->ports[i].port };
		m.v[m.count++] = &gone[i];
	}
	/* Without ctnetlink, the entries expire later by themselves. */
	if (m.count > 0)
		(void)ct_forget(leads_elsewhere, &m, &ignored);
	mem_free(m.v);
	mem_free(gone);
}

/* ---- applying the list ----------------------------------------------- */

static void
let_go(struct egress *g)
{
	for (size_t i = 0; i < g->port_count; i++)
		if (g->ports[i].fd >= 0)
			close(g->ports[i].fd);
	mem_free(g->ports);
	g->ports = NULL;
	g->port_count = 0;
}

void
egress_ports(struct egress *g, const struct host_port *ports, size_t count,
	     void (*refused)(void *ctx, const struct host_port *p,
			     const char *why),
	     void *ctx)
{
	struct change ch = { .g = g, .refused = refused, .ctx = ctx };
	struct err e;
	int code;

	g->lost_count = 0;
	g->knows_ports = true;
	sort_requests(&ch, ports, count);
	for (size_t i = 0; i < ch.request_count; i++)
		fulfil(&ch, ch.requests[i]);
	code = egress_write_table(g, ch.now, ch.now_count, &e);
	for (size_t i = 0; code < 0 && i < ch.now_count; i++)
		refused(ctx, ch.now_requests[i], e.msg);
	if (code == 0)
		forget_moved(&ch);
	let_go(g);
	g->ports = ch.now;
	g->port_count = ch.now_count;
	mem_free(ch.requests);
	mem_free(ch.now_requests);
}
