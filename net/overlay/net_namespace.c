/* net_namespace.c - the namespace of a network: a bridge, the VXLAN device and,
 * for the ingress network, a link to the host. */
#include <errno.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/overlay/gate.h"
#include "net/netlink/addr.h"
#include "net/netlink/ethtool.h"
#include "net/netlink/inet.h"
#include "net/netlink/netns.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/port.h"
#include "net/netlink/route.h"
#include "net/overlay/overlay_impl.h"

void
mac_of(const struct ip *ip, uint8_t ret[MAC_LEN])
{
	ret[0] = 0x02; /* locally administered address */
	ret[1] = 0x42;
	memcpy(ret + 2, ip->b + 12, 4);
}

/* ---- open namespaces ----------------------------------------------------- */

static size_t
place_of(const struct spaces *s, uint32_t vni)
{
	return sorted_place(s->count, i, s->v[i]->vni < vni);
}

struct space *
space_find(const struct spaces *s, uint32_t vni)
{
	size_t at = place_of(s, vni);

	return at < s->count && s->v[at]->vni == vni ? s->v[at] : NULL;
}

static void
let_go(struct space *x)
{
	lb_close(x->lb);
	monitor_close(x->links);
	monitor_close(x->rules);
	holds_close(x);
	nl_close(x->nl);
	nl_close(x->nf);
	if (x->echo_fd >= 0)
		close(x->echo_fd);
	if (x->netns_fd >= 0)
		close(x->netns_fd);
	mem_free(x);
}

static void
space_close(struct spaces *s, struct space *x)
{
	size_t at = place_of(s, x->vni);

	check(at < s->count && s->v[at] == x);
	memmove(s->v + at, s->v + at + 1, (s->count - at - 1) * sizeof(*s->v));
	s->count--;
	let_go(x);
}

void
spaces_fini(struct spaces *s)
{
	for (size_t i = 0; i < s->count; i++)
		let_go(s->v[i]);
	mem_free(s->v);
	nl_close(s->host);
	senders_close(&s->senders);
	s->v = NULL;
	s->host = NULL;
	s->count = s->cap = 0;
}

static void
path_of(const struct spaces *s, uint32_t vni, char ret[OVERLAY_PATH_MAX + 32])
{
	snprintf(ret, OVERLAY_PATH_MAX + 32, "%s/" OVERLAY_NETNS_PREFIX "%u",
		 s->dir, vni);
}

/* ---- opening ------------------------------------------------------------- */

static int
open_all(struct spaces *s, struct space *x, struct err *e)
{
	char path[OVERLAY_PATH_MAX + 32];
	int r;

	path_of(s, x->vni, path);
	x->netns_fd = netns_open(path, e);
	if (x->netns_fd < 0)
		return x->netns_fd;
	r = nl_open_in(x->netns_fd, NETLINK_ROUTE, &x->nl, e);
	if (r == 0)
		r = nl_open_in(x->netns_fd, NETLINK_NETFILTER, &x->nf, e);
	if (r == 0)
		r = lb_open(s->lb, x->netns_fd, &x->lb, e);
	if (r == 0)
		r = monitor_open(x->netns_fd,
				 MONITOR_LINK | MONITOR_ADDR | MONITOR_ROUTE |
					 MONITOR_NEIGH,
				 &x->links, e);
	if (r == 0)
		r = monitor_open(x->netns_fd, MONITOR_NFT, &x->rules, e);
	return r;
}

int
space_open(struct spaces *s, uint32_t vni, struct space **ret, struct err *e)
{
	size_t at = place_of(s, vni);
	struct space *x;
	int r;

	*ret = space_find(s, vni);
	if (*ret != NULL)
		return 0;
	if (s->count >= SPACES_MAX)
		return err_set(e, -ENOSPC,
			       "this node has reached its limit of %d networks",
			       SPACES_MAX);
	x = mem_new(sizeof(*x));
	x->vni = vni;
	x->echo_fd = -1;
	x->netns_fd = -1;
	r = open_all(s, x, e);
	if (r < 0) {
		let_go(x);
		return r;
	}
	s->v = mem_grow(s->v, s->count, &s->cap, sizeof(*s->v));
	memmove(s->v + at + 1, s->v + at, (s->count - at) * sizeof(*s->v));
	s->v[at] = x;
	s->count++;
	*ret = x;
	return 0;
}

int
space_commit(struct space *x, struct nft *n, struct err *e)
{
	struct nl *fresh = NULL;
	struct err ignored;
	int r = nft_commit_by(n, x->nf, e);

	/*
	 * After a failure the socket may hold further answers, so it is
	 * replaced. If no new one can be opened, the old one still works, since
	 * late answers have old sequence numbers.
	 */
	if (r < 0 &&
	    nl_open_in(x->netns_fd, NETLINK_NETFILTER, &fresh, &ignored) == 0) {
		nl_close(x->nf);
		x->nf = fresh;
	}
	return r;
}

/* ---- reading ------------------------------------------------------------- */

/*
 * Called at each reading, too: a module that another program loads later resets
 * some of them in every namespace. Docker and Kubernetes do that with
 * br_netfilter.
 */
static int
set_sysctls(void *ctx, struct err *e)
{
	static const struct {
		const char *name, *value;
		bool maybe; /* missing in some kernels */
		bool first; /* only for a new namespace; see ipv6.c */
	} all[] = {
		{ "net/ipv4/ip_forward", "1", false, false },
		{ "net/ipv4/conf/all/rp_filter", "0", false, false },
		{ "net/ipv4/conf/default/rp_filter", "0", false, false },
		{ "net/ipv4/conf/all/send_redirects", "0", false, false },
		{ "net/ipv4/conf/default/send_redirects", "0", false, false },
		{ HALF_CLOSED_SYSCTL, HALF_CLOSED_S, true, false },
		/* no iptables rules for bridged frames */
		{ "net/bridge/bridge-nf-call-iptables", "0", true, false },
		{ "net/bridge/bridge-nf-call-ip6tables", "0", true, false },
		{ "net/bridge/bridge-nf-call-arptables", "0", true, false },
		{ "net/ipv6/conf/all/disable_ipv6", "1", true, true },
		{ "net/ipv6/conf/default/disable_ipv6", "1", true, true },
	};
	const bool *first = ctx;

	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		int r = 0;

		if (*first || !all[i].first)
			r = sysctl_set(all[i].name, all[i].value, e);
		if (r < 0 && !(r == -ENOENT && all[i].maybe))
			return r;
	}
	return 0;
}

struct reading {
	struct space *x;
	struct fact *f;
	int leg;
	uint32_t bridge_mtu;
	bool up, enslaved, leads_out;
};

static bool
read_device(void *ctx, const struct link *l)
{
	struct reading *k = ctx;
	struct fact_value *v = &k->f->value;

	if (l->kind == LINK_BRIDGE && str_eq(l->name, SPACE_BRIDGE)) {
		k->x->bridge = l->index;
		memcpy(k->x->mac, l->mac, MAC_LEN);
		k->bridge_mtu = l->mtu;
		k->up = k->up && l->up;
	} else if (l->kind == LINK_VXLAN && str_eq(l->name, SPACE_VXLAN)) {
		k->x->vxlan = l->index;
		k->x->vxlan_good = l->vxlan.proxy && !l->vxlan.learning &&
				   l->vxlan.id == k->x->vni;
		k->enslaved = l->master != 0;
		k->up = k->up && l->up;
		v->mtu = l->mtu;
		v->port = l->vxlan.port;
		if (l->vxlan.source_port == FACT_ESP_SOURCE_PORT)
			v->flags |= FACT_ENCRYPTED;
		v->vtep = l->vxlan.local;
	} else if (str_eq(l->name, SPACE_LEG)) {
		k->leg = l->index;
		k->up = k->up && l->up;
	}
	return true;
}

static bool
read_addr(void *ctx, const struct addr *a)
{
	struct reading *k = ctx;

	if (k->leg == 0 || a->link != k->leg || !ip_is_v4(&a->net.ip))
		return true;
	k->x->ingress = true;
	k->f->value.flags |= FACT_INGRESS;
	k->f->value.leg = ip_v4(&a->net.ip);
	k->f->value.leg_bits = a->net.bits - NL_V4_BITS;
	return true;
}

static bool
read_route(void *ctx, const struct route *r)
{
	struct reading *k = ctx;

	k->leads_out |= r->link == k->leg && !nl_ip_is_none(&r->via) &&
			r->to.bits == NL_V4_BITS;
	return !k->leads_out;
}

/* Checks that the link's end on the host is still attached to the egress
 * bridge. */
static bool
is_plugged(const struct spaces *s)
{
	struct err ignored;
	struct link l;

	return link_get(s->host, s->host_leg, &l, &ignored) == 0 && l.up &&
	       l.master != 0 &&
	       l.master == link_find(s->host, s->bridge, &ignored);
}

/* The host would not answer ARP requests for gate_private_source() if it has
 * set arp_ignore, so replies to that address are routed. */
static int
route_private_source(const struct space *x, const struct fact *f, int leg,
		     struct err *e)
{
	const uint32_t subnet = f->value.leg & subnet_mask(f->value.leg_bits);
	const struct subnet to = {
		gate_private_source(subnet, f->value.leg_bits), 32
	};
	const struct route route = { subnet_net(&to), nl_ip_v4(subnet + 1),
				     .link = leg };
	const int r = route_add(x->nl, &route, e);

	return r == -EEXIST ? 0 : r;
}

/* If the link does not lead out, it is reported as missing. */
static int
read_leg(const struct spaces *s, struct reading *k, struct err *e)
{
	int r = addr_each(k->x->nl, read_addr, k, e);

	if (r == 0 && k->leg != 0)
		r = route_each(k->x->nl, read_route, k, e);
	if (r == 0 && k->leg != 0 && !(k->leads_out && is_plugged(s)))
		k->f->value.leg = k->f->value.leg_bits = 0;
	if (r == 0 && k->f->value.leg != 0) /* it may predate that route */
		r = route_private_source(k->x, k->f, k->leg, e);
	return r;
}

int
space_read(struct spaces *s, struct space *x, struct fact *ret, struct err *e)
{
	struct reading k = { .x = x, .f = ret, .up = true };
	bool first = false;
	int r;

	fact_init(ret, FACT_SPACE, x->vni);
	x->bridge = x->vxlan = 0;
	x->vxlan_good = x->ingress = false;
	r = netns_do(x->netns_fd, set_sysctls, &first, e);
	if (r == 0)
		r = link_each(x->nl, read_device, &k, e);
	if (r == 0)
		r = read_leg(s, &k, e);
	if (r < 0)
		return r;
	x->leg = ret->value.leg;
	x->leg_bits = ret->value.leg_bits;
	if (x->bridge == 0 || !x->vxlan_good || !k.enslaved || !k.up ||
	    k.bridge_mtu != ret->value.mtu)
		ret->value.flags |= FACT_BROKEN;
	return 0;
}

struct walk {
	void (*each)(void *ctx, uint32_t vni);
	void *ctx;
};

static bool
walk_one(void *ctx, const char *name)
{
	struct walk *w = ctx;
	uint64_t vni;

	if (str_starts(name, OVERLAY_NETNS_PREFIX) &&
	    str_to_u64(name + strlen(OVERLAY_NETNS_PREFIX), &vni) && vni > 0 &&
	    vni < UINT32_C(1) << 24)
		w->each(w->ctx, (uint32_t)vni);
	return true;
}

/* Removes open namespaces whose file was deleted. They could not be found
 * again, so the network would be created over and over. */
static int
drop_lost(struct spaces *s, struct err *e)
{
	for (size_t i = s->count; i > 0; i--) {
		uint32_t vni = s->v[i - 1]->vni;
		char path[OVERLAY_PATH_MAX + 32];
		int is;

		path_of(s, vni, path);
		is = netns_is(path, e);
		if (is < 0)
			return is;
		if (is == 0)
			(void)space_remove(s, vni, e); /* removes the rest */
	}
	return 0;
}

int
spaces_each(struct spaces *s, void (*each)(void *ctx, uint32_t vni), void *ctx,
	    struct err *e)
{
	struct walk w = { each, ctx };
	int r = drop_lost(s, e);

	return r < 0 ? r : netns_each(s->dir, walk_one, &w, e);
}

/* ---- creating ------------------------------------------------------------ */

static int
add_namespace(struct spaces *s, uint32_t vni, struct err *e)
{
	char path[OVERLAY_PATH_MAX + 32];
	int is;

	path_of(s, vni, path);
	is = netns_is(path, e);
	if (is != 0)
		return is < 0 ? is : 0;
	if (mkdir(s->dir, 0700) < 0 && errno != EEXIST)
		return err_set(e, -errno, "cannot create %s: %s", s->dir,
			       strerror(errno));
	/* After a reboot there may be a plain file. */
	(void)netns_remove(path, &(struct err){ 0 });
	return netns_add(path, e);
}

/* The namespace may exist already, but incomplete, if a previous daemon ended
 * while creating it. */
static int
make_namespace(struct spaces *s, uint32_t vni, struct space **ret,
	       struct err *e)
{
	int loopback, r = 0;
	bool first = true;

	if (space_find(s, vni) == NULL)
		r = add_namespace(s, vni, e);
	if (r == 0)
		r = space_open(s, vni, ret, e);
	if (r == 0)
		r = netns_do((*ret)->netns_fd, set_sysctls, &first, e);
	if (r < 0)
		return r;
	loopback = link_find((*ret)->nl, "lo", e);
	return loopback < 0 ? loopback : link_up((*ret)->nl, loopback, e);
}

static int
make_bridge(struct space *x, uint32_t mtu, struct err *e)
{
	struct bridge b = { .name = SPACE_BRIDGE, .mtu = mtu };
	int r;

	if (x->bridge == 0) {
		/* Temporary: it is derived from the node's address, which is
		 * set later. */
		b.mac[0] = 0x02;
		b.mac[1] = 0x43;
		memcpy(b.mac + 2, &x->vni, 4);
		r = link_add_bridge(x->nl, &b, e);
		if (r < 0 && r != -EEXIST)
			return r;
	}
	x->bridge = link_find(x->nl, SPACE_BRIDGE, e);
	if (x->bridge < 0) {
		r = x->bridge;
		x->bridge = 0;
		return r;
	}
	r = link_set_mtu(x->nl, x->bridge, mtu, e);
	return r < 0 ? r : link_up(x->nl, x->bridge, e);
}

/* Fails with -EEXIST while another VXLAN device has this VNI and port, for
 * example in an old namespace that a process keeps open. */
static int
make_vxlan(struct spaces *s, struct space *x, const struct fact *f,
	   bool recreate, struct err *e)
{
	struct vxlan v = {
		.name = SPACE_VXLAN,
		.netns_fd = x->netns_fd,
		.id = x->vni,
		.port = f->value.port,
		.source_port = (f->value.flags & FACT_ENCRYPTED)
				       ? FACT_ESP_SOURCE_PORT
				       : 0,
		.local = f->value.vtep,
		.proxy = true,
		.mtu = f->value.mtu,
	};
	struct link_change c = {
		.what = LINK_SET_MASTER | LINK_SET_MTU | LINK_SET_UP,
		.mtu = f->value.mtu,
		.master = x->bridge,
	};
	int r;

	if (recreate && x->vxlan != 0) {
		r = link_delete_index(x->nl, x->vxlan, e);
		if (r < 0 && r != -ENODEV)
			return r;
	}
	if (recreate || x->vxlan == 0) {
		x->vxlan = 0;
		r = link_add_vxlan(s->host, &v, e);
		if (r < 0)
			return r;
	}
	r = link_find(x->nl, SPACE_VXLAN, e);
	if (r < 0)
		return r;
	x->vxlan = c.index = r;
	r = link_change(x->nl, &c, e);
	return r < 0 ? r : port_quiet(x->nl, c.index, true, e);
}

static int
make_leg(struct spaces *s, struct space *x, const struct fact *f, struct err *e)
{
	struct ip_net net = { nl_ip_v4(f->value.leg),
			      NL_V4_BITS + f->value.leg_bits };
	struct addr a;
	struct route route = { .to = route_default(AF_INET) };
	struct veth v = {
		.near = { .name = s->host_leg,
			  .netns_fd = LINK_HERE,
			  .up = true },
		.far = { .name = SPACE_LEG, .netns_fd = x->netns_fd },
	};
	/* Records the bridge's name, so that the link can be recognised even if
	 * the bridge has been removed. */
	struct link_change host = { .what = LINK_SET_ALIAS,
				    .alias = s->bridge };
	uint32_t mask = f->value.leg_bits == 0
				? 0
				: ~UINT32_C(0) << (32 - f->value.leg_bits);
	int r;

	mac_of(&net.ip, v.far.mac);
	v.near.master = link_find(s->host, s->bridge, e);
	if (v.near.master < 0)
		return v.near.master;
	(void)link_delete(s->host, s->host_leg, &(struct err){ 0 });
	r = link_add_veth(s->host, &v, e);
	if (r < 0)
		return r;
	host.index = link_find(s->host, s->host_leg, e);
	if (host.index < 0)
		return host.index;
	r = link_hairpin(s->host, host.index, e);
	if (r == 0)
		r = link_change(s->host, &host, e);
	if (r < 0)
		return r;
	a = (struct addr){ link_find(x->nl, SPACE_LEG, e), .net = net };
	if (a.link < 0)
		return a.link;
	r = link_up(x->nl, a.link, e);
	if (r == 0)
		r = addr_add(x->nl, &a, e);
	if (r < 0)
		return r;
	route.via = nl_ip_v4((f->value.leg & mask) + 1);
	route.link = a.link;
	r = route_replace(x->nl, &route, e);
	return r ?: route_private_source(x, f, a.link, e);
}

static bool
same_leg(const struct fact *a, const struct fact *b)
{
	return ((a->value.flags ^ b->value.flags) & FACT_INGRESS) == 0 &&
	       a->value.leg == b->value.leg &&
	       a->value.leg_bits == b->value.leg_bits;
}

static bool
same_vxlan(const struct fact *a, const struct fact *b)
{
	return a->value.port == b->value.port &&
	       ((a->value.flags ^ b->value.flags) & FACT_ENCRYPTED) == 0 &&
	       memcmp(&a->value.vtep, &b->value.vtep, sizeof(struct ip)) == 0;
}

static bool
turn_off_checksum(void *ctx, const struct link *l)
{
	const struct spaces *s = ctx;
	char driver[ETHTOOL_DRIVER_MAX];
	struct err ignored;

	if (ethtool_driver(l->name, driver, &ignored) == 0 &&
	    ethtool_driver_is_in(driver, s->bad_drivers))
		(void)ethtool_tx_checksum_off(l->name, &ignored);
	return true;
}

/* Checks the network cards below the device that has this node's address. */
static void
turn_off_checksums(struct spaces *s, const struct ip *own)
{
	struct err ignored;
	int link = addr_find(s->host, own, &ignored);

	if (link > 0)
		(void)ethtool_each_below(s->host, link, turn_off_checksum, s,
					 &ignored);
}

int
space_make(struct spaces *s, const struct fact *f, struct err *e)
{
	struct fact now;
	struct space *x;
	int r = make_namespace(s, f->key.vni, &x, e);

	if (r == 0)
		r = space_read(s, x, &now, e);
	if (r == 0)
		r = make_bridge(x, f->value.mtu, e);
	if (r == 0)
		r = make_vxlan(s, x, f, !same_vxlan(&now, f) || !x->vxlan_good,
			       e);
	if (r == 0 && (f->value.flags & FACT_INGRESS) != 0 &&
	    !same_leg(&now, f))
		r = make_leg(s, x, f, e);
	if (r == 0)
		r = rules_make(x, e);
	if (r < 0)
		return r;
	turn_off_checksums(s, &f->value.vtep);
	x->ingress = (f->value.flags & FACT_INGRESS) != 0;
	x->leg = f->value.leg;
	x->leg_bits = f->value.leg_bits;
	if (x->ingress)
		ipv6_make(x);
	return 0;
}

int
space_remove(struct spaces *s, uint32_t vni, struct err *e)
{
	char path[OVERLAY_PATH_MAX + 32];
	struct space *x;
	int r;

	if (space_open(s, vni, &x, e) == 0) {
		/* Frees the VNI even if another process keeps the namespace
		 * open. */
		(void)link_delete(x->nl, SPACE_VXLAN, e);
		(void)link_delete(x->nl, SPACE_LEG, e);
		space_close(s, x);
	}
	path_of(s, vni, path);
	r = netns_remove(path, e);
	return r == -ENOENT ? 0 : r;
}
