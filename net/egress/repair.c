/*
 * repair.c - restores parts of the egress network that other programs removed,
 * and takes ports once their holder releases them. Many hosts load their
 * firewall with "flush ruleset", which removes our table too. "sysctl --system"
 * may turn forwarding off.
 *
 * A netlink watch reports any change in the host's namespace. The check runs
 * REPAIR_MS later, and every PERIOD_S in any case.
 */
#include <errno.h>
#include <ev.h>
#include <linux/netlink.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/egress/egress_impl.h"
#include "net/netlink/monitor.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nl.h"
#include "exec/os/rest.h"

#define REPAIR_MS 300
#define CHEAP_US 2000 /* a check with a few tasks */
#define RETRY_S 1.0   /* while another program holds one of our ports */
#define PERIOD_S 30.0

/* ---- the bridge ------------------------------------------------------ */

struct ports {
	struct nl *nl;
	const char *bridge;
	int index;
	bool up;
	int *loose; /* veths of ours that are on no bridge */
	size_t count, cap;
};

static void
see_link(struct ports *p, const struct link *l)
{
	if (l->kind == LINK_BRIDGE && str_eq(l->name, p->bridge)) {
		p->index = l->index;
		p->up = l->up;
	}
	if (l->kind == LINK_VETH && l->master == 0 &&
	    str_eq(l->alias, p->bridge)) {
		p->loose = mem_grow(p->loose, p->count, &p->cap,
				    sizeof(*p->loose));
		p->loose[p->count++] = l->index;
	}
}

struct gateway {
	int link;
	bool there;
};

static bool
see_addr(void *ctx, const struct addr *a)
{
	struct gateway *g = ctx;

	g->there |= a->link == g->link && ip_is_v4(&a->net.ip);
	return !g->there;
}

static int
plug_one(const struct ports *p, int link, struct err *e)
{
	int code = link_set_master(p->nl, link, p->index, e);

	for (unsigned n = 1; code == -EXFULL && n <= EGRESS_ANNEXES_MAX; n++) {
		int annex = egress_annex(p->nl, p->bridge, n, e);

		code = annex < 0 ? annex
				 : link_set_master(p->nl, link, annex, e);
	}
	return code;
}

/* Existing annexes were connected to the removed bridge: connect them again. */
static int
plug_again(const struct ports *p, struct err *e)
{
	int code = 0;

	for (unsigned n = 1; code >= 0 && n <= EGRESS_ANNEXES_MAX; n++)
		if (egress_annex_find(p->nl, p->bridge, n, e) > 0)
			code = egress_annex(p->nl, p->bridge, n, e);
	code = code < 0 ? code : 0;
	for (size_t i = 0; code == 0 && i < p->count; i++) {
		code = plug_one(p, p->loose[i], e);
		if (code == 0)
			code = link_hairpin(p->nl, p->loose[i], e);
		if (code == 0)
			code = egress_isolate(p->nl, p->index, p->loose[i], e);
		if (code == 0)
			code = link_up(p->nl, p->loose[i], e);
		if (code == -ENODEV)
			code = 0; /* the task has ended */
	}
	return code;
}

/* Returns 1 if something was missing. */
static int
repair_bridge(struct egress *g, struct ports *p,
	      const struct egress_links *links, struct err *e)
{
	struct gateway gateway = { 0 };
	int code = 0;

	for (size_t i = 0; i < links->count; i++)
		see_link(p, &links->v[i]);
	gateway.link = p->index;
	if (p->index != 0)
		code = addr_each(p->nl, see_addr, &gateway, e);
	if (code < 0)
		return code;
	if (p->index != 0 && p->up && gateway.there && p->count == 0) {
		egress_keep_relay_sources(p->nl, g, p->index);
		return egress_keep_forwarding(g, links, e);
	}
	code = egress_restore(g, e);
	if (code < 0)
		return code;
	p->index = link_find(p->nl, g->name, e);
	code = p->index < 0 ? p->index : plug_again(p, e);
	return code < 0 ? code : 1;
}

/* ---- the table ------------------------------------------------------- */

struct counts {
	size_t rules, elements;
};

static bool
count_rule(void *ctx, const struct nft_found_rule *r)
{
	(void)r;
	((struct counts *)ctx)->rules++;
	return true;
}

static bool
count_element(void *ctx, const struct nft_found *f)
{
	(void)f;
	((struct counts *)ctx)->elements++;
	return true;
}

static int
count_all(const struct egress *g, struct counts *c, struct err *e)
{
	static const char *const maps[] = { "tcp_ports", "udp_ports",
					    "sctp_ports" };
	owned(nl_closep) struct nl *nf = NULL;
	int code = nl_open(NETLINK_NETFILTER, &nf, e);

	if (code == 0)
		code = nft_each_rule(nf, g->table, count_rule, c, e);
	for (size_t i = 0; code == 0 && i < ARRAY_LEN(maps); i++)
		code = nft_each_element(nf, g->table, maps[i], count_element, c,
					e);
	return code == -ENOENT ? 0 : code;
}

static int
repair_table(struct egress *g, struct err *e)
{
	struct counts c = { 0 }, want;
	int code = count_all(g, &c, e);

	egress_make_timeouts(g);
	if (code < 0)
		return code;
	/* A previous version of the program wrote this table, and our ports are
	 * not known yet: egress_ports() will replace it. */
	if (!g->knows_ports && c.rules > 0)
		return 0;
	egress_expect(g, &want.rules, &want.elements);
	if (c.rules == want.rules && c.elements == want.elements)
		return 0;
	code = egress_make_table(g, e);
	if (code == 0)
		code = egress_write_table(g, g->ports, g->port_count, e);
	return code < 0 ? code : 1;
}

int
egress_repair(struct egress *g, struct err *e)
{
	owned(egress_links_fini) struct egress_links links = { 0 };
	owned(nl_closep) struct nl *nl = NULL;
	struct ports p = { .bridge = g->name };
	int bridge, table, docker, sysctls, isolation;

	if (g->removed)
		return 0;
	bridge = nl_open(NETLINK_ROUTE, &nl, e);
	p.nl = nl;
	bridge = bridge ?: egress_list_links(nl, &links, e);
	bridge = bridge ?: repair_bridge(g, &p, &links, e);
	mem_free(p.loose);
	if (bridge >= 0 && egress_needs_admission(g->ports, g->port_count))
		egress_keep_filters(nl, g, &links);
	table = bridge < 0 ? bridge : repair_table(g, e);
	docker = table < 0 ? table : egress_repair_docker(g, e);
	sysctls = docker < 0 ? docker : egress_repair_sysctls(g, e);
	isolation =
		sysctls < 0 ? sysctls : egress_keep_isolation(nl, g, &links, e);
	return isolation < 0 ? isolation
			     : bridge | table | docker | sysctls | isolation;
}

/* ---- the watch ------------------------------------------------------- */

struct egress_watch {
	struct egress_watching c;
	struct monitor *links, *rules;
	ev_io on_links, on_rules;
	ev_timer soon, period;
	struct rest rest; /* delays the repair of links, not that of rules */
};

static void
look(struct egress_watch *w)
{
	struct err e;
	bool is_free;
	int code;

	rest_before(&w->rest, CHEAP_US);
	code = egress_repair(w->c.egress, &e);
	rest_after(&w->rest);
	if (code > 0 && (code & EGRESS_MET_DOCKER) != 0 &&
	    w->c.met_docker != NULL)
		w->c.met_docker(w->c.ctx);
	if (code != 0)
		w->c.repaired(w->c.ctx, code, code < 0 ? e.msg : NULL);
	if (egress_missing_ports(w->c.egress, &is_free) > 0 && is_free)
		w->c.retry(w->c.ctx);
}

static void
on_soon(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop;
	(void)revents;
	look(t->data);
}

static void
on_period(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct egress_watch *w = t->data;
	bool ignored;

	(void)revents;
	look(w);
	t->repeat = egress_missing_ports(w->c.egress, &ignored) > 0 ? RETRY_S
								    : PERIOD_S;
	ev_timer_again(loop, t);
}

static void
on_change(struct ev_loop *loop, ev_io *io, int revents)
{
	struct egress_watch *w = io->data;
	bool rules = io == &w->on_rules;
	uint64_t ms = rules ? REPAIR_MS : rest_left_ms(&w->rest, REPAIR_MS);

	(void)revents;
	if (monitor_drain(rules ? w->rules : w->links) == 0)
		return;
	if (ev_is_active(&w->soon) &&
	    ev_timer_remaining(loop, &w->soon) <= (double)ms / 1000)
		return;
	ev_timer_stop(loop, &w->soon);
	ev_timer_set(&w->soon, (double)ms / 1000, 0);
	ev_timer_start(loop, &w->soon);
}

static void
listen_to(struct egress_watch *w, const struct monitor *m, ev_io *io)
{
	ev_io_init(io, on_change, monitor_fd(m), EV_READ);
	io->data = w;
	ev_io_start(w->c.loop, io);
}

int
egress_watch(const struct egress_watching *c, struct egress_watch **ret,
	     struct err *e)
{
	struct egress_watch *w = mem_new(sizeof(*w));
	int code =
		monitor_open(-1, MONITOR_LINK | MONITOR_ADDR | MONITOR_SETTINGS,
			     &w->links, e);

	if (code == 0)
		code = monitor_open(-1, MONITOR_NFT, &w->rules, e);
	if (code < 0) {
		monitor_close(w->links);
		mem_free(w);
		return code;
	}
	w->c = *c;
	listen_to(w, w->links, &w->on_links);
	listen_to(w, w->rules, &w->on_rules);
	ev_timer_init(&w->soon, on_soon, 0, 0);
	ev_timer_init(&w->period, on_period, RETRY_S, PERIOD_S);
	w->soon.data = w->period.data = w;
	ev_timer_start(c->loop, &w->period);
	*ret = w;
	return 0;
}

void
egress_watch_ports(struct egress_watch *w)
{
	if (w == NULL || w->c.egress->lost_count == 0 ||
	    w->period.repeat <= RETRY_S)
		return;
	w->period.repeat = RETRY_S;
	ev_timer_again(w->c.loop, &w->period);
}

void
egress_watch_close(struct egress_watch *w)
{
	if (w == NULL)
		return;
	ev_io_stop(w->c.loop, &w->on_links);
	ev_io_stop(w->c.loop, &w->on_rules);
	ev_timer_stop(w->c.loop, &w->soon);
	ev_timer_stop(w->c.loop, &w->period);
	monitor_close(w->links);
	monitor_close(w->rules);
	mem_free(w);
}
