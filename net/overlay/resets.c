/*
 * resets.c - resets the TCP connections of a lost task at their surviving end.
 * Otherwise a program that only waits for data would wait forever, and a
 * database would keep the locks of a dead client.
 *
 * A task is lost if its PEER is removed or has FACT_LOST, or if its BACKEND is
 * removed. A task that ended normally has no open connections by then.
 *
 *  - A local task's socket that is connected to the lost address is aborted.
 *    That covers servers, and clients that bypass the load balancer.
 *  - A local task's socket that is connected to the service's address is
 *    aborted if the load balancer no longer tracks the connection.
 *  - The client of a published port is on another machine. It is sent a SYN-ACK
 *    and answers with an ACK (RFC 5961, 4.2). The load balancer resets that,
 *    with the only sequence number that the client accepts.
 *
 * Errors are ignored: the connection then ends at its next packet, or by its
 * own timeout.
 */
#include <linux/netlink.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/mem.h"
#include "core/overlay/waiting.h"
#include "exec/os/fs.h"
#include "net/netlink/ct.h"
#include "net/netlink/inet.h"
#include "net/netlink/tcp.h"
#include "net/overlay/overlay_impl.h"

/* Combines the losses of a host's tasks, and lets IPVS drop its entries. */
#define DELAY_MS 1000

static bool
same_ip(const struct ip *a, const struct ip *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

/* ---- which tasks are lost ------------------------------------------------ */

static bool
has_key(const struct fact *v, size_t count, const struct fact *f)
{
	for (size_t i = 0; i < count; i++)
		if (fact_compare_keys(&v[i].key, &f->key) == 0)
			return true;
	return false;
}

static void
note_loss(struct resets *r, const struct fact *f, uint64_t now_ms)
{
	if (!ip_is_v4(&f->key.ip))
		return;
	if (r->losses.count == 0)
		r->due_ms = now_ms + DELAY_MS;
	facts_add(&r->losses, f);
}

void
resets_want(struct resets *r, const struct fact_changes *c, bool whole,
	    uint64_t now_ms)
{
	const struct facts was = r->known;

	r->known = (struct facts){ 0 };
	for (size_t i = 0; !whole && i < was.count; i++)
		if (!has_key(c->gone, c->gone_count, &was.v[i]) &&
		    !has_key(c->put, c->put_count, &was.v[i]))
			facts_add(&r->known, &was.v[i]);
	for (size_t i = 0; i < c->put_count; i++) {
		const struct fact *f = &c->put[i];
		const bool is_lost = (f->value.flags & FACT_LOST) != 0;

		if (is_lost && !has_key(was.v, was.count, f))
			note_loss(r, f, now_ms);
		if (is_lost || f->key.kind == FACT_TASK)
			facts_add(&r->known, f);
	}
	mem_free(was.v);
}

/* Returns the address of the task that a PEER, TASK or BACKEND is about. */
static const struct ip *
task_of(const struct fact *f)
{
	return f->key.kind == FACT_BACKEND ? &f->key.to : &f->key.ip;
}

/* An address that is in use again may have new connections. A task may also get
 * the address of a removed service. */
static void
spare(struct resets *r, const struct fact *added)
{
	for (size_t i = 0; i < r->losses.count; i++) {
		struct fact *f = &r->losses.v[i];

		if (f->key.vni != added->key.vni ||
		    (f->value.flags & FACT_LOST) != 0)
			continue;
		if (same_ip(task_of(f), task_of(added)))
			*(struct ip *)task_of(f) = nl_ip_v4(0);
		if (same_ip(&f->key.ip, task_of(added)))
			f->key.ip = nl_ip_v4(0);
	}
}

void
resets_see(struct resets *r, const struct reconcile_op *op, uint64_t now_ms)
{
	const struct fact_key *k = &op->fact.key;
	const bool is_remote = k->kind == FACT_PEER;
	const bool is_balanced = k->kind == FACT_BACKEND &&
				 (k->proto == 0 || k->proto == IPPROTO_TCP);

	if (op->code < 0)
		return;
	if (op->verb == RECONCILE_REMOVE && (is_remote || is_balanced))
		note_loss(r, &op->fact, now_ms);
	else if (op->verb == RECONCILE_ADD &&
		 (is_remote || is_balanced || k->kind == FACT_TASK))
		spare(r, &op->fact);
}

/* ---- their connections --------------------------------------------------- */

/* A connection that is reset unless the load balancer still forwards it. */
struct suspect {
	struct tcp_socket socket;
	const struct fact *task; /* NULL: the client of a published port */
	bool is_alive;
};

/* The work on one network. */
struct sweep {
	struct space *x;
	const struct fact *losses;
	size_t loss_count;
	const struct fact *task; /* whose sockets are being read */
	struct suspect *v;
	size_t count, cap;
};

static void
suspect(struct sweep *s, const struct tcp_socket *socket)
{
	if (s->count == TCP_SOCKETS_MAX)
		return;
	s->v = mem_grow(s->v, s->count, &s->cap, sizeof(*s->v));
	s->v[s->count++] = (struct suspect){ *socket, .task = s->task };
}

/* A socket in CLOSE_WAIT has seen the end. One in SYN_SENT reaches another task
 * of the service with its next attempt. */
static bool
may_hang(void *ctx, const struct tcp_socket *socket)
{
	const struct sweep *s = ctx;

	if (socket->state == TCP_CLOSE_WAIT ||
	    !same_ip(&socket->local, &s->task->key.ip))
		return false;
	for (size_t i = 0; i < s->loss_count; i++)
		if (same_ip(&socket->remote, &s->losses[i].key.ip))
			return s->losses[i].key.kind == FACT_PEER ||
			       socket->state != TCP_SYN_SENT;
	return false;
}

static struct nl *
open_in_task(const struct fact *task)
{
	struct nl *nl = NULL;
	struct err ignored;
	own_fd int fd = netns_of(task->value.pid, task->value.born, &ignored);

	if (fd >= 0)
		(void)nl_open_in(fd, NETLINK_SOCK_DIAG, &nl, &ignored);
	return nl;
}

static void
find_in_task(struct sweep *s, const struct fact *task)
{
	owned(nl_closep) struct nl *nl = open_in_task(task);
	struct tcp_sockets found = { 0 };
	struct err ignored;

	s->task = task;
	if (nl != NULL)
		(void)nl_tcp_find(nl, may_hang, s, &found, &ignored);
	for (size_t i = 0; i < found.count; i++)
		suspect(s, &found.v[i]);
	mem_free(found.v);
}

static bool
is_of_service(const struct fact *loss, uint32_t address, uint16_t port)
{
	return loss->key.kind == FACT_BACKEND &&
	       ip_v4(&loss->key.ip) == address &&
	       (loss->key.port == 0 || loss->key.port == port);
}

static void
see_host_flow(void *ctx, const struct ct_flow *f)
{
	struct sweep *s = ctx;
	const struct tcp_socket client = { nl_ip_v4(f->seen), nl_ip_v4(f->to),
					   f->seen_port,
					   .remote_port = f->to_port };

	if (!f->is_open || f->to != s->x->leg)
		return;
	for (size_t i = 0; i < s->loss_count; i++)
		if (is_of_service(&s->losses[i], f->to, f->to_port)) {
			suspect(s, &client);
			return;
		}
}

/* The host tracks each connection that it passes to the ingress network. */
static void
find_on_host(struct sweep *s)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err ignored;
	bool has_port = false;

	for (size_t i = 0; i < s->loss_count; i++)
		has_port |= ip_v4(&s->losses[i].key.ip) == s->x->leg;
	if (has_port && nl_open(NETLINK_NETFILTER, &nl, &ignored) == 0)
		(void)ct_each(nl, see_host_flow, s, &ignored);
}

static int
by_endpoints(const void *x, const void *y)
{
	const struct tcp_socket *a = &((const struct suspect *)x)->socket;
	const struct tcp_socket *b = &((const struct suspect *)y)->socket;

	return a->local_port - b->local_port ?:
	       a->remote_port - b->remote_port ?:
	       memcmp(&a->local, &b->local, sizeof(a->local)) ?:
	       memcmp(&a->remote, &b->remote, sizeof(a->remote));
}

/* Before Linux 5.9, IPVS keeps the entries of a removed backend. With the
 * module br_netfilter, connections that bypass the load balancer have entries,
 * too. */
static bool
leads_to_loss(const struct sweep *s, const struct ct_flow *f)
{
	for (size_t i = 0; i < s->loss_count; i++)
		if (ip_v4(task_of(&s->losses[i])) == f->to)
			return true;
	return false;
}

static void
see_balanced_flow(void *ctx, const struct ct_flow *f)
{
	const struct sweep *s = ctx;
	const struct suspect key = { .socket = { nl_ip_v4(f->from),
						 nl_ip_v4(f->at), f->from_port,
						 .remote_port = f->port } };
	struct suspect *found = f->protocol == IPPROTO_TCP && f->to != f->at
					? bsearch(&key, s->v, s->count,
						  sizeof(key), by_endpoints)
					: NULL;

	if (found != NULL && !leads_to_loss(s, f))
		found->is_alive = true;
}

/* ---- the resets ---------------------------------------------------------- */

static int
open_raw(void *ctx, struct err *e)
{
	(void)ctx;
	(void)e;
	return socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
		      IPPROTO_RAW);
}

static void
provoke_clients(const struct sweep *s)
{
	struct err ignored;
	own_fd int fd = netns_do(s->x->netns_fd, open_raw, NULL, &ignored);

	for (size_t i = 0; fd >= 0 && i < s->count; i++) {
		const struct tcp_socket *c = &s->v[i].socket;
		const struct sockaddr_in to = {
			AF_INET, .sin_addr = { htonl(ip_v4(&c->local)) }
		};
		const struct waiting_packet p =
			waiting_syn_ack(ip_v4(&c->remote), c->remote_port,
					ip_v4(&c->local), c->local_port);

		if (!s->v[i].is_alive)
			(void)sendto(fd, p.p, p.len, 0,
				     (const struct sockaddr *)&to, sizeof(to));
	}
}

static void
abort_in_task(const struct sweep *s, const struct fact *task)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err ignored;

	for (size_t i = 0; i < s->count; i++) {
		if (s->v[i].task != task || s->v[i].is_alive)
			continue;
		nl = nl ?: open_in_task(task);
		if (nl == NULL)
			return;
		(void)nl_tcp_destroy(nl, &s->v[i].socket, &ignored);
	}
}

/* The load balancer's entries are read after the sockets, so that they include
 * each connection that is alive. */
static void
sweep(struct sweep *s, const struct facts *known)
{
	struct err ignored;

	if (s->x->ingress)
		find_on_host(s);
	for (size_t i = 0; !s->x->ingress && i < known->count; i++)
		if (known->v[i].key.kind == FACT_TASK &&
		    known->v[i].key.vni == s->x->vni)
			find_in_task(s, &known->v[i]);
	if (s->count == 0)
		return;
	qsort(s->v, s->count, sizeof(*s->v), by_endpoints);
	if (ct_each(s->x->nf, see_balanced_flow, s, &ignored) < 0)
		return;
	if (s->x->ingress)
		provoke_clients(s);
	for (size_t i = 0; !s->x->ingress && i < known->count; i++)
		abort_in_task(s, &known->v[i]);
}

void
resets_step(struct resets *r, struct spaces *spaces, uint64_t now_ms)
{
	if (resets_deadline(r) > now_ms)
		return;
	for (size_t i = 0; i < spaces->count; i++) {
		struct sweep s = { .x = spaces->v[i] };
		struct facts here = { 0 };

		for (size_t k = 0; k < r->losses.count; k++)
			if (r->losses.v[k].key.vni == s.x->vni)
				facts_add(&here, &r->losses.v[k]);
		s.losses = here.v;
		s.loss_count = here.count;
		if (here.count > 0)
			sweep(&s, &r->known);
		mem_free(here.v);
		mem_free(s.v);
	}
	mem_free(r->losses.v);
	r->losses = (struct facts){ 0 };
}

uint64_t
resets_deadline(const struct resets *r)
{
	return r->losses.count > 0 ? r->due_ms : UINT64_MAX;
}

void
resets_fini(struct resets *r)
{
	mem_free(r->known.v);
	mem_free(r->losses.v);
}
