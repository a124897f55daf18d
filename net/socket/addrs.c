/* addrs.c - lists and watches the host's addresses over rtnetlink; see
 * addrs.h. */
#include "net/socket/addrs.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/os/rest.h"
#include "net/netlink/addr.h"
#include "net/netlink/inet.h"
#include "net/netlink/link.h"
#include "net/netlink/monitor.h"
#include "net/netlink/nl.h"
#include "net/netlink/route.h"

#define ADDRS_MAX 1024
#define LINKS_MAX 4096
#define USED_MAX 512  /* subnets that are kept; further ones are ignored */
#define SETTLE_MS 500 /* one renumbering causes several messages */
#define CHEAP_US 1500 /* a listing with a few tasks */

struct addrs_watch {
	struct monitor *monitor;
	struct ev_loop *loop;
	ev_io io;
	ev_timer timer;
	struct rest rest;
	void (*changed)(void *ctx);
	void *ctx;
};

/* ---- listing --------------------------------------------------------- */

struct listing {
	struct arena *arena;
	struct host_addrs *ret;
	struct link_brief {
		int index;
		bool up, loopback;
		uint32_t mtu;
		const char *name;
	} * links;
	size_t link_count;
};

static bool
keep_link(void *ctx, const struct link *l)
{
	struct listing *k = ctx;

	k->links[k->link_count++] =
		(struct link_brief){ l->index, l->up, l->loopback, l->mtu,
				     arena_strdup(k->arena, l->name) };
	return k->link_count < LINKS_MAX;
}

static const struct link_brief *
link_of(const struct listing *k, int index)
{
	for (size_t i = 0; i < k->link_count; i++)
		if (k->links[i].index == index)
			return &k->links[i];
	return NULL;
}

static bool
is_link_local(const struct ip *ip)
{
	return ip->b[0] == 0xfe && (ip->b[1] & 0xc0) == 0x80;
}

static void
keep_used(struct listing *k, const struct ip_net *net)
{
	unsigned bits = net->bits - NL_V4_BITS;
	uint32_t mask = bits == 0 ? 0 : ~UINT32_C(0) << (32 - bits);
	char ip[IP_TEXT_MAX];
	const char *text;

	if (bits <= 1 || k->ret->used_count >= USED_MAX)
		return;
	ip_v4_format(ip_v4(&net->ip) & mask, ip);
	text = arena_printf(k->arena, "%s/%u", ip, bits);
	for (size_t i = 0; i < k->ret->used_count; i++)
		if (strcmp(k->ret->used[i], text) == 0)
			return;
	k->ret->used[k->ret->used_count++] = text;
}

static bool
keep_addr(void *ctx, const struct addr *a)
{
	struct listing *k = ctx;
	const struct link_brief *l = link_of(k, a->link);
	char ip[INET6_ADDRSTRLEN];

	if (l == NULL || !l->up || a->floats || is_link_local(&a->net.ip))
		return true;
	if (ip_is_v4(&a->net.ip) && !l->loopback)
		keep_used(k, &a->net);
	if (inet_ntop(nl_ip_family(&a->net.ip), nl_ip_bytes(&a->net.ip), ip,
		      sizeof(ip)) == NULL)
		return true;
	k->ret->v[k->ret->count++] =
		(struct host_addr){ l->name, arena_strdup(k->arena, ip),
				    l->mtu };
	return k->ret->count < ADDRS_MAX;
}

static bool
keep_route(void *ctx, const struct route *r)
{
	struct listing *k = ctx;
	const struct link_brief *l = link_of(k, r->link);

	if (route_takes_addresses(r) && (l == NULL || !l->loopback))
		keep_used(k, &r->to);
	return true;
}

int
addrs_list(struct arena *a, struct host_addrs *ret, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct listing k = { .arena = a, .ret = ret };
	int r = nl_open(NETLINK_ROUTE, &nl, e);

	*ret = (struct host_addrs){ 0 };
	ret->v = arena_array(a, ADDRS_MAX, sizeof(*ret->v));
	ret->used = arena_array(a, USED_MAX, sizeof(*ret->used));
	k.links = arena_array(a, LINKS_MAX, sizeof(*k.links));
	if (r == 0)
		r = link_each(nl, keep_link, &k, e);
	if (r == 0)
		r = addr_each(nl, keep_addr, &k, e);
	if (r == 0)
		r = route_each(nl, keep_route, &k, e);
	if (r < 0)
		return err_wrap(e, r, "list this host's addresses");
	/* Sorted, so that an unchanged set compares as equal. */
	qsort(ret->used, ret->used_count, sizeof(*ret->used), str_cmp_at);
	return 0;
}

/* ---- watching -------------------------------------------------------- */

/* Tasks come and go with links, so only changes of links wait for a pause. */
static void
on_readable(struct ev_loop *loop, ev_io *io, int revents)
{
	struct addrs_watch *w = container_of(io, struct addrs_watch, io);
	const unsigned changes = monitor_drain(w->monitor);
	const uint64_t ms = changes == MONITOR_LINK
				    ? rest_left_ms(&w->rest, SETTLE_MS)
				    : SETTLE_MS;

	(void)revents;
	if (changes == 0)
		return;
	if (ev_is_active(&w->timer) &&
	    ev_timer_remaining(loop, &w->timer) <= (double)ms / 1000)
		return;
	ev_timer_stop(loop, &w->timer);
	ev_timer_set(&w->timer, (double)ms / 1000, 0);
	ev_timer_start(loop, &w->timer);
}

static void
on_settled(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct addrs_watch *w = container_of(t, struct addrs_watch, timer);

	(void)loop, (void)revents;
	rest_before(&w->rest, CHEAP_US);
	w->changed(w->ctx);
	rest_after(&w->rest);
}

int
addrs_watch_open(struct ev_loop *loop, void (*changed)(void *ctx), void *ctx,
		 struct addrs_watch **ret, struct err *e)
{
	struct monitor *monitor;
	struct addrs_watch *w;
	/* Links are watched for their MTUs. */
	int r = monitor_open(-1, MONITOR_LINK | MONITOR_ADDR | MONITOR_ROUTE,
			     &monitor, e);

	if (r < 0)
		return r;
	w = mem_new(sizeof(*w));
	w->monitor = monitor;
	w->loop = loop;
	w->changed = changed;
	w->ctx = ctx;
	ev_io_init(&w->io, on_readable, monitor_fd(monitor), EV_READ);
	ev_io_start(loop, &w->io);
	ev_timer_init(&w->timer, on_settled, 0, 0);
	*ret = w;
	return 0;
}

void
addrs_watch_close(struct addrs_watch *w)
{
	if (w == NULL)
		return;
	ev_io_stop(w->loop, &w->io);
	ev_timer_stop(w->loop, &w->timer);
	monitor_close(w->monitor);
	mem_free(w);
}
