/*
 * ports.c - the host ports that are published. table.c translates their
 * addresses.
 *
 * Each port is also held by a socket that is never read, so that another
 * program cannot take it unnoticed, and so that we detect one already in use.
 * The socket never sees traffic: it is translated or dropped before.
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

#include "core/base/ip.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/model/port.h"
#include "net/egress/egress_impl.h"
#include "net/socket/port_owner.h"
#include "net/netlink/ct.h"

#define WHY_MAX 256
#define LOOPBACK_BYTE 127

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
 * accept that connection, which is not translated, and leave it hanging. For
 * the same reason, nothing holds a port that is open in a subnet.
 *
 * A port of the routing mesh may be at an address that this host does not have,
 * or not yet.
 */
static int
hold(const struct held_port *h)
{
	const struct egress_protocol *p = &egress_protocols[h->protocol];
	struct sockaddr_in sa = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(h->at.address),
				  .sin_port = htons(h->port) };
	bool is_subnet = h->at.bits != 0 && h->at.bits != 32;
	int fd = is_subnet
			 ? -1
			 : socket(AF_INET, p->socket | SOCK_CLOEXEC, p->number);
	int code;

	/* If the kernel does not support SCTP, no other program can take the
	 * port either. */
	if (fd < 0 && (is_subnet || errno == EPROTONOSUPPORT)) {
		fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
		return fd < 0 ? -errno : fd;
	}
	if (fd < 0)
		return -errno;
	if (h->of_mesh)
		(void)setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &(int){ 1 },
				 sizeof(int));
	code = take(fd, h->protocol, &sa);
	if (code == 0)
		return fd;
	close(fd);
	return code;
}

static void
explain(const struct host_port *p, enum port_protocol protocol, int code,
	char why[WHY_MAX])
{
	char holder[PORT_OWNER_TEXT_MAX];
	uint16_t port = p->published;

	if (code == -EADDRNOTAVAIL)
		snprintf(why, WHY_MAX,
			 "Host port %u/%s cannot be opened at %.60s: this host "
			 "does not have that address.",
			 port, egress_protocols[protocol].name,
			 str_or(p->host_ip, ""));
	else if (code != -EADDRINUSE)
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
	struct arena callers;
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

static bool
read_subnet(const struct ip_net *n, struct subnet *ret)
{
	if (!subnet_from_net(n, ret))
		return false;
	ret->address &= subnet_mask(ret->bits);
	return true;
}

/*
 * Returns false if the port is not open for IPv4. The address translation comes
 * before the kernel's own check of loopback addresses, so such a port accepts
 * no caller: a neighbour could send a packet for 127.0.0.1.
 */
static bool
read_limits(struct change *ch, const struct host_port *p, struct held_port *h)
{
	struct subnet *callers =
		arena_array(&ch->callers, p->allow.count + 1, sizeof(*callers));
	struct ip_net n;
	bool is_loopback;

	if (port_address(p->host_ip, &n) && !read_subnet(&n, &h->at))
		return false;
	is_loopback = h->at.address >> 24 == LOOPBACK_BYTE;
	h->limited = is_loopback || p->allow.count > 0;
	h->callers = callers;
	for (uint32_t i = 0; i < p->allow.count && !is_loopback; i++)
		h->caller_count += port_subnet(p->allow.v[i], &n) &&
				   read_subnet(&n, &callers[h->caller_count]);
	if (p->bypasses_firewall && !h->limited) {
		h->limited = true;
		callers[h->caller_count++] = (struct subnet){ 0 };
	}
	h->is_unconfirmed = p->is_unconfirmed && !h->limited;
	return true;
}

static bool
same_port(const struct held_port *a, const struct held_port *b)
{
	return port_order(a->protocol, a->port, b->protocol, b->port) == 0;
}

/* Returns the index of the entry of v for key's port and address, or count. */
static size_t
find_port(const struct held_port *v, size_t count, const struct held_port *key)
{
	size_t i = sorted_place(count, k,
				port_order(v[k].protocol, v[k].port,
					   key->protocol, key->port) < 0);

	for (; i < count && same_port(&v[i], key); i++)
		if (v[i].at.address == key->at.address &&
		    v[i].at.bits == key->at.bits)
			return i;
	return count;
}

/* Returns the socket that already holds the port, for the new array, or -1.
 * Sockets that hold it at other addresses of h's are closed. */
static int
take_held(struct egress *g, const struct held_port *h)
{
	struct held_port *v = g->ports;
	size_t same = find_port(v, g->port_count, h);
	int fd = -1;

	if (same < g->port_count) {
		fd = v[same].fd;
		v[same].fd = -1;
	}
	for (size_t i = 0; fd < 0 && i < g->port_count; i++) {
		if (v[i].fd < 0 || !same_port(&v[i], h) ||
		    !subnet_overlap(&v[i].at, &h->at))
			continue;
		close(v[i].fd);
		v[i].fd = -1;
	}
	return fd;
}

/* Returns the request that has the port already, or NULL. */
static const struct host_port *
twin_of(const struct change *ch, const struct held_port *h)
{
	for (size_t i = ch->now_count; i-- > 0 && same_port(&ch->now[i], h);)
		if (subnet_overlap(&ch->now[i].at, &h->at))
			return ch->now_requests[i];
	return NULL;
}

static void
note_lost(struct egress *g, const struct held_port *h)
{
	g->lost = mem_grow(g->lost, g->lost_count, &g->lost_cap,
			   sizeof(*g->lost));
	g->lost[g->lost_count++] = *h;
}

size_t
egress_missing_ports(const struct egress *g, bool *ret_free)
{
	*ret_free = false;
	for (size_t i = 0; i < g->lost_count && !*ret_free; i++) {
		int fd = hold(&g->lost[i]);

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
	struct held_port h = { protocol, p->published, .target = p->target,
			       .of_mesh = p->task_id == NULL };
	const struct host_port *twin;
	char why[WHY_MAX];

	if (!read_limits(ch, p, &h))
		return; /* the relay opens it */
	if (!request_address(p, &h.address)) {
		ch->refused(ch->ctx, p, "The task has no IPv4 address.");
		return;
	}
	twin = twin_of(ch, &h);
	if (twin != NULL) {
		const char *owner = twin->service_name;

		snprintf(why, sizeof(why),
			 "Host port %u/%s is already published by %s%.120s on "
			 "this host.",
			 p->published, egress_protocols[protocol].name,
			 str_empty(owner) ? "a container" : "service ",
			 str_or(owner, ""));
		ch->refused(ch->ctx, p, why);
		return;
	}
	h.fd = take_held(ch->g, &h);
	if (h.fd < 0)
		h.fd = hold(&h);
	if (h.fd < 0) {
		if (p->task_id == NULL)
			note_lost(ch->g, &h);
		explain(p, protocol, h.fd, why);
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

/* A flow is not checked again when the limits of its port change. */
static void
forget_moved(const struct change *ch)
{
	const struct egress *g = ch->g;
	size_t room = g->port_count + ch->now_count;
	struct held_port *gone = mem_new_array(g->port_count, sizeof(*gone));
	struct moved m = { .v = mem_new_array(room, sizeof(*m.v)) };
	struct err ignored;

	for (size_t i = 0; i < g->port_count; i++) {
		size_t k = find_port(ch->now, ch->now_count, &g->ports[i]);

		if (g->ports[i].protocol != PROTO_UDP ||
		    (k < ch->now_count &&
		     egress_same_limits(&ch->now[k], &g->ports[i])))
			continue;
		gone[i] = (struct held_port){ .protocol = PROTO_UDP,
					      .port = g->ports[i].port };
		m.v[m.count++] = &gone[i];
	}
	for (size_t i = 0; i < ch->now_count; i++) {
		const struct held_port *p = &ch->now[i];
		size_t k = find_port(g->ports, g->port_count, p);

		if (p->protocol == PROTO_UDP &&
		    (k == g->port_count || g->ports[k].address != p->address ||
		     g->ports[k].target != p->target))
			m.v[m.count++] = p;
	}
	/* Without ctnetlink, the entries expire later on their own. */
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
	arena_fini(&g->callers);
	g->ports = NULL;
	g->port_count = 0;
}

static void
update_filters(const struct change *ch)
{
	struct egress *g = ch->g;
	const bool are_wanted = egress_needs_admission(ch->now, ch->now_count);

	if (!g->knows_ports ||
	    are_wanted != egress_needs_admission(g->ports, g->port_count))
		egress_admission_filters(g, are_wanted);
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
	sort_requests(&ch, ports, count);
	for (size_t i = 0; i < ch.request_count; i++)
		fulfil(&ch, ch.requests[i]);
	update_filters(&ch);
	g->knows_ports = true;
	code = egress_write_table(g, ch.now, ch.now_count, &e);
	for (size_t i = 0; code < 0 && i < ch.now_count; i++)
		refused(ctx, ch.now_requests[i], e.msg);
	if (code == 0)
		forget_moved(&ch);
	let_go(g);
	g->ports = ch.now;
	g->callers = ch.callers;
	g->port_count = ch.now_count;
	mem_free(ch.requests);
	mem_free(ch.now_requests);
}
