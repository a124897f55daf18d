/*
 * task.c - the tasks' network interfaces: a veth pair from the network's bridge
 * into the task's namespace, and the return routes to the load balancers in
 * there. The bridge's end is named after the task and has the fact's values in
 * its alias, so that a later daemon can read them.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter_ipv4.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/netlink/addr.h"
#include "net/netlink/inet.h"
#include "net/netlink/neigh.h"
#include "net/netlink/netns.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nft/mark.h"
#include "net/netlink/nl.h"
#include "net/netlink/port.h"
#include "net/netlink/route.h"
#include "net/netlink/rule.h"
#include "net/overlay/overlay_impl.h"

#define PLUG_PREFIX "sw"
#define PLUG_ID_LEN 11 /* of the task ID; 57 bits in base 36 */

/* ---- attaching ----------------------------------------------------------- */

static void
plug_name(const struct fact *f, char ret[LINK_NAME_MAX])
{
	snprintf(ret, LINK_NAME_MAX, PLUG_PREFIX "%.*s", PLUG_ID_LEN,
		 f->key.task);
}

/* The device's name in the task's namespace. The namespace of a connected
 * process (guest) may have its own devices, so the name there must not
 * collide. */
static void
device_name(const struct fact *f, char ret[LINK_NAME_MAX])
{
	if (f->value.nth == FACT_GUEST)
		snprintf(ret, LINK_NAME_MAX, "swarm%u", f->key.vni);
	else
		snprintf(ret, LINK_NAME_MAX, "eth%u", f->value.nth);
}

/* Alias: "TASK PID BORN NTH ADDRESS BITS MTU". */
static void
write_alias(const struct fact *f, char ret[LINK_ALIAS_MAX])
{
	char ip[IP_TEXT_MAX];

	ip_v4_format(ip_v4(&f->key.ip), ip);
	snprintf(ret, LINK_ALIAS_MAX, "%s %d %llu %u %s %u %u", f->key.task,
		 (int)f->value.pid, (unsigned long long)f->value.born,
		 f->value.nth, ip, f->value.bits, f->value.mtu);
}

static bool
read_number(const char **at, uint64_t max, uint64_t *ret)
{
	size_t len = strspn(*at, "0123456789");
	char text[24];

	if (len == 0 || len >= sizeof(text) ||
	    ((*at)[len] != ' ' && (*at)[len] != '\0'))
		return false;
	memcpy(text, *at, len);
	text[len] = '\0';
	*at += len + ((*at)[len] == ' ');
	return str_to_u64(text, ret) && *ret <= max;
}

static bool
read_word(const char **at, char *ret, size_t size)
{
	size_t len = strcspn(*at, " ");

	if (len == 0 || len >= size || (*at)[len] == '\0')
		return false;
	memcpy(ret, *at, len);
	ret[len] = '\0';
	*at += len + 1;
	return true;
}

static bool
read_alias(const char *at, struct fact *f)
{
	char ip[IP_TEXT_MAX];
	uint64_t pid, born, nth, bits, mtu;

	if (!read_word(&at, f->key.task, sizeof(f->key.task)) ||
	    !id_valid(f->key.task) || !read_number(&at, INT32_MAX, &pid) ||
	    !read_number(&at, UINT64_MAX, &born) ||
	    !read_number(&at, UINT16_MAX, &nth) ||
	    !read_word(&at, ip, sizeof(ip)) || !ip_parse(ip, &f->key.ip) ||
	    !ip_is_v4(&f->key.ip) || !read_number(&at, 128, &bits) ||
	    !read_number(&at, UINT32_MAX, &mtu))
		return false;
	f->value.pid = (int32_t)pid;
	f->value.born = born;
	f->value.nth = (uint16_t)nth;
	f->value.bits = (uint16_t)bits;
	f->value.mtu = (uint32_t)mtu;
	return true;
}

static int
set_sysctls(int netns_fd, const char *device, struct err *e)
{
	static const char *const off[] = { "rp_filter", "send_redirects" };

	for (size_t i = 0; i < ARRAY_LEN(off); i++) {
		char path[NL_PATH_MAX];
		int r;

		snprintf(path, sizeof(path), "net/ipv4/conf/%s/%s", device,
			 off[i]);
		r = sysctl_set_in(netns_fd, path, "0", e);
		if (r < 0)
			return r;
	}
	/* The kernel uses the stricter value of "all" and the device. */
	return sysctl_set_in(netns_fd, "net/ipv4/conf/all/rp_filter", "0", e);
}

#define LAST_RESORT (UINT32_C(1) << 20) /* route metric */

/*
 * If all other networks of a task are internal, it has no default route, and
 * drops packets from outside before the mark can select the return route.
 * Nothing is sent through this one, see close_mesh().
 */
static int
add_last_resort(struct nl *nl, int link, struct err *e)
{
	const struct route route = { .to = route_default(AF_INET),
				     .link = link,
				     .priority = LAST_RESORT };

	return route_replace(nl, &route, e);
}

/* Multicasts and broadcasts stay in the task's first network, as under Compose.
 * They would otherwise take the default route, where no task receives them. */
static int
add_group_routes(struct nl *nl, int link, unsigned nth, struct err *e)
{
	static const struct subnet groups[] = { { INADDR_UNSPEC_GROUP, 4 },
						{ INADDR_BROADCAST, 32 } };
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(groups); i++) {
		const struct route route = { subnet_net(&groups[i]),
					     .link = link,
					     .priority = LAST_RESORT + nth };

		r = route_replace(nl, &route, e);
	}
	return r;
}

/* Sets the address last: if the daemon ends before, the next one finds it
 * missing and starts again. */
static int
set_up_inside(const struct space *x, const struct fact *f, int netns_fd,
	      const char *device, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct addr a = { .net = { f->key.ip, f->value.bits } };
	int r = nl_open_in(netns_fd, NETLINK_ROUTE, &nl, e);

	if (r < 0)
		return r;
	a.link = link_find(nl, device, e);
	if (a.link < 0)
		return a.link;
	if (f->value.nth != FACT_GUEST)
		r = set_sysctls(netns_fd, device, e);
	if (r == 0)
		r = link_up(nl, a.link, e);
	if (r == 0 && x->ingress)
		r = add_last_resort(nl, a.link, e);
	if (r == 0 && !x->ingress && f->value.nth != FACT_GUEST)
		r = add_group_routes(nl, a.link, f->value.nth, e);
	if (r < 0)
		return r;
	if (x->ingress)
		ipv6_plug(f, netns_fd, device);
	r = addr_add(nl, &a, e);
	return r == -EEXIST ? 0 : r;
}

#define MESH_TABLE "swarm_mesh"
#define EGRESS "egress0"

struct egress {
	int link;
	uint32_t address; /* host byte order; 0: none */
};

static bool
see_addr(void *ctx, const struct addr *a)
{
	struct egress *w = ctx;

	if (a->link == w->link && ip_is_v4(&a->net.ip))
		w->address = ip_v4(&a->net.ip);
	return w->address == 0;
}

static uint32_t
egress_address(struct nl *nl)
{
	struct egress w = { 0 };
	struct err ignored;

	w.link = link_find(nl, EGRESS, &ignored);
	if (w.link > 0)
		(void)addr_each(nl, see_addr, &w, &ignored);
	return w.address;
}

/* Protocols whose answers may have another source address than the request's
 * destination. */
static const uint8_t sourceless[] = { IPPROTO_UDP, IPPROTO_SCTP };

/*
 * A UDP server that does not choose a source address answers from the address
 * of its default route's device, which is on the egress network. The kernel's
 * SCTP does the same. So incoming packets of these protocols are translated to
 * that address, and the kernel translates the answers back.
 */
static void
put_sourceless(struct nft *n, const struct fact *f, int netns_fd)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err ignored;
	uint32_t address = 0;

	if (nl_open_in(netns_fd, NETLINK_ROUTE, &nl, &ignored) == 0)
		address = egress_address(nl);
	if (address == 0)
		/* without an egress address, answers cannot leave anyway */
		return;
	nft_chain(n, "prerouting",
		  &(struct nft_hook){ "nat", NF_INET_PRE_ROUTING,
				      NF_IP_PRI_NAT_DST });
	for (size_t i = 0; i < ARRAY_LEN(sourceless); i++) {
		nft_rule(n, "prerouting");
		nft_protocol(n, sourceless[i]);
		nft_destination(n, ip_v4(&f->key.ip), 32);
		nft_load_number(n, htonl(address));
		nft_dnat(n, NFT_PORT_KEPT);
		nft_rule_end(n);
	}
}

static int
put_closed(const struct fact *f, int netns_fd, const char *device,
	   bool recreate, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(MESH_TABLE, NFT_BASE_BYTES);
	owned(nl_closep) struct nl *nf = NULL;
	int r = nl_open_in(netns_fd, NETLINK_NETFILTER, &nf, e);

	if (r < 0)
		return r;
	if (recreate)
		nft_table_renew(n);
	else
		nft_table_new(n);
	nft_chain(n, "output",
		  &(struct nft_hook){ "filter", NF_INET_LOCAL_OUT,
				      NF_IP_PRI_FILTER });
	nft_rule(n, "output");
	nft_out_link(n, device);
	nft_conntrack_state(n, NF_CT_STATE_BIT(IP_CT_NEW));
	nft_drop(n);
	nft_rule_end(n);
	put_sourceless(n, f, netns_fd);
	return nft_commit_by(n, nf, e);
}

/*
 * On the ingress network a task only answers and must not open connections: all
 * services with published ports are on it, with all their ports. These rules
 * reject such connections immediately. callers.c enforces the same outside of
 * the task's control.
 */
static int
close_mesh(const struct fact *f, int netns_fd, const char *device,
	   struct err *e)
{
	int r = put_closed(f, netns_fd, device, false, e);

	return r == -EEXIST ? put_closed(f, netns_fd, device, true, e) : r;
}

/* Returns -ENOENT if rules are missing. */
static int
check_closed(int netns_fd, struct nl *nl, struct err *e)
{
	owned(nl_closep) struct nl *nf = NULL;
	unsigned rules, wanted = 1;
	int r = nl_open_in(netns_fd, NETLINK_NETFILTER, &nf, e);

	if (egress_address(nl) != 0)
		wanted += ARRAY_LEN(sourceless);
	if (r == 0)
		r = nft_count_rules(nf, MESH_TABLE, &rules, e);
	return r == 0 && rules < wanted ? -ENOENT : r;
}

/* Removes what an interrupted attempt left. */
static void
remove_leftovers(struct space *x, int netns_fd, const char *near,
		 const char *far)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err ignored;

	(void)link_delete(x->nl, near, &ignored);
	if (nl_open_in(netns_fd, NETLINK_ROUTE, &nl, &ignored) == 0)
		(void)link_delete(nl, far, &ignored);
}

/*
 * The bridge has a fixed forwarding entry for each local task; all other
 * addresses are remote. With learning, it would keep an old entry for a while
 * after an address has moved here, and send the frames elsewhere.
 */
static int
set_up_port(struct space *x, int index, const struct fact *f, struct err *e)
{
	struct port_mac p = { .link = index };
	int r = port_quiet(x->nl, index, false, e);

	mac_of(&f->key.ip, p.mac);
	return r < 0 ? r : port_mac_set(x->nl, &p, e);
}

static struct neigh
neigh_of(const struct space *x, const struct fact *f)
{
	struct neigh n = { .link = x->bridge, .ip = f->key.ip };

	mac_of(&f->key.ip, n.mac);
	return n;
}

/* The ingress network connects unrelated tasks. No task may reach another one's
 * ports, or receive its packets by claiming its address. */
static int
isolate(struct space *x, int index, const struct fact *f, struct err *e)
{
	struct neigh n = neigh_of(x, f);
	struct neigh six = ipv6_neigh(x->bridge, &f->key.ip);
	int r = port_isolate(x->nl, index, e);

	if (r == 0)
		(void)neigh_set(x->nl, &six, e); /* see ipv6.c; may fail */
	return r < 0 ? r : neigh_set(x->nl, &n, e);
}

static int
add_veth(struct space *x, const struct fact *f, int netns_fd,
	 const char *device, struct err *e)
{
	char near[LINK_NAME_MAX], alias[LINK_ALIAS_MAX];
	struct veth v = {
		.near = { .name = near,
			  .netns_fd = x->netns_fd,
			  .mtu = f->value.mtu },
		.far = { .name = device,
			 .netns_fd = netns_fd,
			 .mtu = f->value.mtu },
	};
	struct link_change c = {
		.what = LINK_SET_MASTER | LINK_SET_UP | LINK_SET_ALIAS,
		.alias = alias,
	};
	int r;

	plug_name(f, near);
	write_alias(f, alias);
	mac_of(&f->key.ip, v.far.mac);
	r = link_add_veth(x->nl, &v, e);
	if (r == -EEXIST) {
		remove_leftovers(x, netns_fd, near, device);
		r = link_add_veth(x->nl, &v, e);
	}
	if (r < 0)
		return r;
	c.index = link_find(x->nl, near, e);
	if (c.index < 0)
		return c.index;
	r = annex_take_port(x, &c, e);
	if (r == 0)
		r = set_up_port(x, c.index, f, e);
	return r == 0 && x->ingress ? isolate(x, c.index, f, e) : r;
}

int
task_plug(struct spaces *s, const struct fact *f, struct err *e)
{
	struct space *x = space_find(s, f->key.vni);
	char device[LINK_NAME_MAX];
	int fd, r;

	if (x == NULL || x->bridge == 0)
		return err_set(e, -ENODEV, "network %u does not exist yet",
			       f->key.vni);
	fd = netns_of(f->value.pid, f->value.born, e);
	if (fd < 0)
		return fd;
	device_name(f, device);
	r = add_veth(x, f, fd, device, e);
	if (r == 0 && x->ingress)
		r = close_mesh(f, fd, device, e);
	if (r == 0)
		r = set_up_inside(x, f, fd, device, e);
	close(fd);
	return r;
}

int
task_unplug(struct spaces *s, const struct fact *f, struct err *e)
{
	struct space *x = space_find(s, f->key.vni);
	char near[LINK_NAME_MAX];
	struct neigh n;
	int r;

	if (x == NULL)
		return 0;
	n = neigh_of(x, f);
	if (x->ingress && x->bridge != 0) { /* the bridge may be gone already */
		(void)neigh_delete(x->nl, &n, e);
		n = ipv6_neigh(x->bridge, &f->key.ip);
		(void)neigh_delete(x->nl, &n, e);
	}
	plug_name(f, near);
	resolver_forget(x->nl, near, f);
	r = link_delete(x->nl, near, e);
	return r == -ENODEV ? 0 : r;
}

/* ---- return routes ------------------------------------------------------- */

/* A connection's mark is the last four bytes of the source MAC address, which
 * are the load balancer's IPv4 address. */
static uint32_t
mark_of(const struct ip *ip)
{
	uint32_t mark;

	memcpy(&mark, ip->b + 12, sizeof(mark));
	return mark;
}

static int
change_way(struct nl *nl, const struct fact *f, bool add, struct err *e)
{
	uint32_t mark = mark_of(&f->key.ip);
	struct rule rule = { .family = AF_INET,
			     .priority = WAY_PRIORITY,
			     .mark = mark,
			     .mask = UINT32_MAX,
			     .table = mark };
	struct route route = { .to = route_default(AF_INET),
			       .via = f->key.ip,
			       .table = mark };
	int r;

	ipv6_way(nl, &f->key.ip, mark, add);
	if (!add) {
		r = rule_delete(nl, &rule, e);
		if (r < 0 && r != -ENOENT)
			return r;
		r = route_delete(nl, &route, e);
		return r == -ESRCH ? 0 : r;
	}
	r = route_replace(nl, &route, e);
	if (r == 0)
		r = rule_add(nl, &rule, e);
	return r == -EEXIST ? 0 : r;
}

int
task_way(const struct fact *f, bool add, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	int fd = netns_of(f->value.pid, f->value.born, e), r;

	if (fd < 0)
		return add || fd != -ESRCH ? fd : 0;
	r = nl_open_in(fd, NETLINK_ROUTE, &nl, e);
	if (r == 0)
		r = change_way(nl, f, add, e);
	close(fd);
	return r;
}

/* ---- reading ------------------------------------------------------------- */

/* Forwarding entries of the bridges: a task's MAC address and its port. */
struct ports {
	struct port_mac *v;
	size_t count, cap;
};

static bool
keep_port(void *ctx, const struct port_mac *p)
{
	struct ports *k = ctx;

	k->v = mem_grow(k->v, k->count, &k->cap, sizeof(*k->v));
	k->v[k->count++] = *p;
	return true;
}

/* Keeps the bridge's permanent neighbour entries in the same form. With them,
 * the bridge sends no ARP requests for local tasks. */
static bool
keep_neigh(void *ctx, const struct neigh *n)
{
	struct port_mac p = { .link = n->link };

	mac_of(&n->ip, p.mac);
	return !ip_is_v4(&n->ip) || memcmp(p.mac, n->mac, MAC_LEN) != 0 ||
	       keep_port(ctx, &p);
}

static int
by_mac(const void *a, const void *b)
{
	const struct port_mac *x = a, *y = b;

	return memcmp(x->mac, y->mac, MAC_LEN);
}

static void
sort_ports(struct ports *k)
{
	if (k->count > 1)
		qsort(k->v, k->count, sizeof(*k->v), by_mac);
}

static bool
leads_to(const struct ports *k, const struct fact *f, int link)
{
	struct port_mac key = { 0 };
	const struct port_mac *at;

	mac_of(&f->key.ip, key.mac);
	at = k->count == 0
		     ? NULL
		     : bsearch(&key, k->v, k->count, sizeof(*k->v), by_mac);
	return at != NULL && at->link == link;
}

struct reading {
	struct space *x;
	struct facts *ret;
	struct ports ports, known;
};

static bool
is_isolated(const struct reading *r, const struct fact *f, const struct link *l)
{
	return l->isolated && leads_to(&r->known, f, r->x->bridge);
}

static bool
read_plug(void *ctx, const struct link *l)
{
	struct reading *r = ctx;
	bool on_network = annex_count_port(r->x, l->master);
	struct fact f;

	if (l->kind != LINK_VETH || !str_starts(l->name, PLUG_PREFIX))
		return true;
	fact_init(&f, FACT_TASK, r->x->vni);
	if (!read_alias(l->alias, &f)) {
		/* Not an alias of ours: report the interface as broken, with
		 * the ID out of its name, so that it can be removed. */
		fact_init(&f, FACT_TASK, r->x->vni);
		snprintf(f.key.task, sizeof(f.key.task), "%s",
			 l->name + strlen(PLUG_PREFIX));
		f.value.flags = FACT_BROKEN;
	}
	if (!on_network || !l->up || l->mtu != f.value.mtu ||
	    (r->x->ingress && !is_isolated(r, &f, l)) ||
	    !leads_to(&r->ports, &f, l->index))
		f.value.flags = FACT_BROKEN;
	facts_add(r->ret, &f);
	return true;
}

struct inside {
	const struct fact *task;
	struct facts *ret;
	int device;
	bool has_address;
	struct ip via;
	uint32_t table;
};

static bool
read_inside_addr(void *ctx, const struct addr *a)
{
	struct inside *i = ctx;

	if (a->link == i->device && a->net.bits == i->task->value.bits &&
	    memcmp(&a->net.ip, &i->task->key.ip, sizeof(struct ip)) == 0)
		i->has_address = true;
	return true;
}

/* A return route is in a table with the load balancer's address as its
 * number. */
static bool
read_way(void *ctx, const struct route *r)
{
	struct inside *i = ctx;
	struct fact f;

	if (nl_ip_is_none(&r->via) || !ip_is_v4(&r->via) ||
	    r->link != i->device || r->table != mark_of(&r->via) ||
	    r->to.bits != NL_V4_BITS)
		return true;
	fact_init(&f, FACT_RETURN, i->task->key.vni);
	f.key.ip = r->via;
	memcpy(f.key.task, i->task->key.task, sizeof(f.key.task));
	f.value.pid = i->task->value.pid;
	f.value.born = i->task->value.born;
	f.value.flags = FACT_BROKEN; /* cleared when its rule is found */
	facts_add(i->ret, &f);
	return true;
}

struct rules {
	struct facts *ret;
	size_t from;
};

static bool
read_rule(void *ctx, const struct rule *r)
{
	struct rules *k = ctx;

	if (r->family != AF_INET || r->priority != WAY_PRIORITY ||
	    r->mark != r->table)
		return true;
	for (size_t i = k->from; i < k->ret->count; i++)
		if (k->ret->v[i].key.kind == FACT_RETURN &&
		    mark_of(&k->ret->v[i].key.ip) == r->mark)
			k->ret->v[i].value.flags = 0;
	return true;
}

static int
read_inside(struct nl *nl, struct fact *task, struct facts *ret, struct err *e)
{
	struct inside i = { .task = task, .ret = ret };
	struct rules rules = { ret, ret->count };
	char device[LINK_NAME_MAX];
	struct link l;
	int r;

	device_name(task, device);
	r = link_get(nl, device, &l, e);
	if (r < 0)
		return r;
	i.device = l.index;
	r = addr_each(nl, read_inside_addr, &i, e);
	if (r == 0)
		r = route_each(nl, read_way, &i, e);
	if (r == 0)
		r = rule_each(nl, read_rule, &rules, e);
	if (r == 0 && (!i.has_address || !l.up))
		r = -ENODEV;
	return r;
}

static void
look_inside(const struct space *x, struct fact *task, struct facts *ret)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err e;
	int fd = netns_of(task->value.pid, task->value.born, &e);

	if (fd < 0 || nl_open_in(fd, NETLINK_ROUTE, &nl, &e) < 0 ||
	    read_inside(nl, task, ret, &e) < 0 ||
	    (x->ingress && check_closed(fd, nl, &e) < 0))
		task->value.flags = FACT_BROKEN;
	if (fd >= 0)
		close(fd);
}

/*
 * Reports neighbour entries without an interface as broken tasks, so that they
 * are removed. The task ended while it was attached, or the kernel removed the
 * interface first.
 */
static void
add_stale(const struct reading *r, const struct facts *tasks)
{
	for (size_t i = 0; i < r->known.count; i++) {
		bool has_task = false;
		struct fact f;

		fact_init(&f, FACT_TASK, r->x->vni);
		f.value.flags = FACT_BROKEN;
		if (!ip_of(r->known.v[i].mac, &f.key.ip))
			continue;
		for (size_t k = 0; k < tasks->count && !has_task; k++)
			has_task = memcmp(&tasks->v[k].key.ip, &f.key.ip,
					  sizeof(f.key.ip)) == 0;
		if (!has_task)
			facts_add(r->ret, &f);
	}
}

int
tasks_read(struct space *x, struct facts *ret, struct err *e)
{
	struct facts tasks = { 0 };
	struct reading r = { .x = x, .ret = &tasks };
	int code = port_mac_each(x->nl, keep_port, &r.ports, e);

	if (code == 0 && x->ingress && x->bridge != 0)
		code = neigh_each(x->nl, x->bridge, keep_neigh, &r.known, e);
	sort_ports(&r.ports);
	sort_ports(&r.known);
	if (code == 0)
		code = annex_read(x, e);
	if (code == 0)
		code = link_each(x->nl, read_plug, &r, e);
	if (code == 0)
		annex_sweep(x);
	for (size_t i = 0; code == 0 && i < tasks.count; i++) {
		if (tasks.v[i].value.flags == 0)
			look_inside(x, &tasks.v[i], ret);
		facts_add(ret, &tasks.v[i]);
	}
	r.ret = ret;
	if (code == 0)
		add_stale(&r, &tasks);
	mem_free(r.ports.v);
	mem_free(r.known.v);
	mem_free(tasks.v);
	return code;
}
