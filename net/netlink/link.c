/* link.c - reads and changes devices; see link.h. */
#include "net/netlink/link.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/check.h"

_Static_assert(LINK_NAME_MAX == IFNAMSIZ, "the kernel's limit");

static void
put_name(struct nl_request *q, const char *name)
{
	if (strlen(name) >= LINK_NAME_MAX)
		q->full = true;
	nl_put_str(q, IFLA_IFNAME, name);
}

/* ---- reading devices ----------------------------------------------------- */

static enum link_kind
kind_of(const struct nlattr *info)
{
	static const struct {
		const char *name;
		enum link_kind kind;
	} kinds[] = {
		{ "bridge", LINK_BRIDGE }, { "veth", LINK_VETH },
		{ "vxlan", LINK_VXLAN },   { "vlan", LINK_VLAN },
		{ "bond", LINK_BOND },
	};
	const char *name = nl_get_str(nl_attr_in(info, IFLA_INFO_KIND));

	for (size_t i = 0; name && i < ARRAY_LEN(kinds); i++)
		if (strcmp(kinds[i].name, name) == 0)
			return kinds[i].kind;
	return LINK_OTHER;
}

static uint16_t
only_port(const struct nlattr *range)
{
	struct ifla_vxlan_port_range r;

	if (range == NULL || mnl_attr_get_payload_len(range) != sizeof(r))
		return 0;
	memcpy(&r, mnl_attr_get_payload(range), sizeof(r));
	return ntohs(r.high) == ntohs(r.low) + 1 ? ntohs(r.low) : 0;
}

static void
read_vxlan(const struct nlattr *info, struct link *l)
{
	const struct nlattr *data = nl_attr_in(info, IFLA_INFO_DATA);
	const struct nlattr *local = nl_attr_in(data, IFLA_VXLAN_LOCAL);
	uint8_t on = 0;

	if (local == NULL)
		local = nl_attr_in(data, IFLA_VXLAN_LOCAL6);
	(void)nl_get_ip(local, &l->vxlan.local);
	(void)nl_get_u32(nl_attr_in(data, IFLA_VXLAN_ID), &l->vxlan.id);
	(void)nl_get_be16(nl_attr_in(data, IFLA_VXLAN_PORT), &l->vxlan.port);
	l->vxlan.source_port =
		only_port(nl_attr_in(data, IFLA_VXLAN_PORT_RANGE));
	if (nl_get_u8(nl_attr_in(data, IFLA_VXLAN_LEARNING), &on))
		l->vxlan.learning = on != 0;
	if (nl_get_u8(nl_attr_in(data, IFLA_VXLAN_PROXY), &on))
		l->vxlan.proxy = on != 0;
}

static bool
has_port_flag(const struct nlattr *info, uint16_t flag)
{
	const struct nlattr *port = nl_attr_in(info, IFLA_INFO_SLAVE_DATA);
	uint8_t on = 0;

	return nl_get_u8(nl_attr_in(port, flag), &on) && on != 0;
}

static void
read_rest(const struct nlmsghdr *h, struct link *l)
{
	const size_t extra = sizeof(struct ifinfomsg);
	const struct nlattr *mac = nl_attr(h, extra, IFLA_ADDRESS);
	const struct nlattr *info = nl_attr(h, extra, IFLA_LINKINFO);
	uint32_t v;

	if (nl_get_u32(nl_attr(h, extra, IFLA_MASTER), &v))
		l->master = (int)v;
	if (nl_get_u32(nl_attr(h, extra, IFLA_LINK), &v))
		l->iflink = (int)v;
	l->netnsid = -1;
	if (nl_get_u32(nl_attr(h, extra, IFLA_LINK_NETNSID), &v))
		l->netnsid = (int)v;
	(void)nl_get_u32(nl_attr(h, extra, IFLA_MTU), &l->mtu);
	if (mac && mnl_attr_get_payload_len(mac) == MAC_LEN)
		memcpy(l->mac, mnl_attr_get_payload(mac), MAC_LEN);
	l->kind = kind_of(info);
	l->isolated = has_port_flag(info, IFLA_BRPORT_ISOLATED);
	l->learns = has_port_flag(info, IFLA_BRPORT_LEARNING);
	if (l->kind == LINK_VXLAN)
		read_vxlan(info, l);
}

static void
read_alias(const struct nlmsghdr *h, struct link *ret)
{
	const char *alias =
		nl_get_str(nl_attr(h, sizeof(struct ifinfomsg), IFLA_IFALIAS));

	if (alias != NULL && strlen(alias) < LINK_ALIAS_MAX)
		memcpy(ret->alias, alias, strlen(alias));
}

bool
link_from_message(const struct nlmsghdr *h, struct link *ret)
{
	const struct ifinfomsg *ifi = mnl_nlmsg_get_payload(h);
	const char *name;

	if (h->nlmsg_type != RTM_NEWLINK ||
	    h->nlmsg_len < mnl_nlmsg_size(sizeof(*ifi)) ||
	    ifi->ifi_family != AF_UNSPEC || ifi->ifi_index <= 0)
		return false;
	name = nl_get_str(nl_attr(h, sizeof(*ifi), IFLA_IFNAME));
	if (name == NULL || strlen(name) >= LINK_NAME_MAX)
		return false;
	*ret = (struct link){ .index = ifi->ifi_index,
			      .up = (ifi->ifi_flags & IFF_UP) != 0,
			      .loopback =
				      (ifi->ifi_flags & IFF_LOOPBACK) != 0 };
	ret->running = (ifi->ifi_flags & IFF_RUNNING) != 0;
	ret->has_arp =
		ifi->ifi_type == ARPHRD_ETHER && !(ifi->ifi_flags & IFF_NOARP);
	memcpy(ret->name, name, strlen(name));
	read_alias(h, ret);
	read_rest(h, ret);
	return true;
}

static bool
keep_link(void *ctx, const struct nlmsghdr *h)
{
	return !link_from_message(h, ctx);
}

static struct nl_request *
get_request(struct nl_room *room, int index)
{
	const struct ifinfomsg ifi = { .ifi_index = index };
	struct nl_request *q = nl_room_begin(room);

	nl_type(q, RTM_GETLINK, 0);
	nl_extra(q, &ifi, sizeof(ifi));
	return q;
}

static int
get_link(struct nl *nl, struct nl_request *q, struct link *ret, struct err *e)
{
	struct link found = { 0 };
	const int code = nl_dump(nl, q, keep_link, &found, e);

	if (code < 0)
		return code;
	if (found.index == 0)
		return err_set(e, -ENODEV, "the kernel returned no device");
	*ret = found;
	return 0;
}

int
link_get(struct nl *nl, const char *name, struct link *ret, struct err *e)
{
	struct nl_room room;
	struct nl_request *q = get_request(&room, 0);
	int code;

	put_name(q, name);
	code = get_link(nl, q, ret, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot find the link %s", name);
	return 0;
}

int
link_get_index(struct nl *nl, int index, struct link *ret, struct err *e)
{
	struct nl_room room;
	int code;

	check(index > 0);
	code = get_link(nl, get_request(&room, index), ret, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot find link %d", index);
	return 0;
}

/* Older kernels omit iflink if both ends have the same index. */
int
link_get_peer(struct nl *nl, const struct link *l, struct link *ret,
	      struct err *e)
{
	struct nl_room room;
	struct nl_request *q = get_request(&room, l->iflink ?: l->index);
	int code;

	nl_put_u32(q, IFLA_TARGET_NETNSID, (uint32_t)l->netnsid);
	code = get_link(nl, q, ret, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot find the peer of %s", l->name);
	return 0;
}

int
link_find(struct nl *nl, const char *name, struct err *e)
{
	struct link l;
	int code = link_get(nl, name, &l, e);

	return code < 0 ? code : l.index;
}

struct walk {
	bool (*each)(void *ctx, const struct link *l);
	void *ctx;
};

static bool
walk_link(void *ctx, const struct nlmsghdr *h)
{
	struct walk *w = ctx;
	struct link l;

	return !link_from_message(h, &l) || w->each(w->ctx, &l);
}

int
link_each(struct nl *nl, bool (*each)(void *ctx, const struct link *l),
	  void *ctx, struct err *e)
{
	const struct ifinfomsg ifi = { 0 };
	struct walk w = { each, ctx };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code;

	nl_type(q, RTM_GETLINK, NLM_F_DUMP);
	nl_extra(q, &ifi, sizeof(ifi));
	code = nl_dump(nl, q, walk_link, &w, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot list the links");
	return 0;
}

/* ---- changes ------------------------------------------------------------- */

void
link_change_request(struct nl_request *q, const struct link_change *c)
{
	bool up = (c->what & LINK_SET_UP) && !(c->what & LINK_SET_DOWN);
	bool flags = c->what & (LINK_SET_UP | LINK_SET_DOWN);
	const struct ifinfomsg ifi = { .ifi_index = c->index,
				       .ifi_flags = up ? IFF_UP : 0,
				       .ifi_change = flags ? IFF_UP : 0 };

	check(c->index > 0);
	nl_type(q, RTM_NEWLINK, 0);
	nl_extra(q, &ifi, sizeof(ifi));
	if (c->what & LINK_SET_MTU)
		nl_put_u32(q, IFLA_MTU, c->mtu);
	if (c->what & LINK_SET_MAC)
		nl_put(q, IFLA_ADDRESS, c->mac, MAC_LEN);
	if (c->what & LINK_SET_MASTER)
		nl_put_u32(q, IFLA_MASTER, (uint32_t)c->master);
	if (c->what & LINK_SET_NAME)
		put_name(q, c->name);
	if (c->what & LINK_SET_ALIAS)
		nl_put(q, IFLA_IFALIAS, c->alias, strlen(c->alias));
	if (c->what & LINK_SET_NETNS)
		nl_put_u32(q, IFLA_NET_NS_FD, (uint32_t)c->netns_fd);
}

int
link_change(struct nl *nl, const struct link_change *c, struct err *e)
{
	struct nl_room room;
	int code;

	link_change_request(nl_room_begin(&room), c);
	code = nl_ask(nl, &room.q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot change link %d", c->index);
	return 0;
}

int
link_up(struct nl *nl, int index, struct err *e)
{
	const struct link_change c = { .index = index, .what = LINK_SET_UP };
	int code = link_change(nl, &c, e);

	return code;
}

int
link_set_mtu(struct nl *nl, int index, uint32_t mtu, struct err *e)
{
	const struct link_change c = { .index = index,
				       .what = LINK_SET_MTU,
				       .mtu = mtu };
	int code = link_change(nl, &c, e);

	return code < 0 ? err_wrap(e, code, "Cannot set its MTU to %u", mtu)
			: 0;
}

int
link_set_master(struct nl *nl, int index, int master, struct err *e)
{
	const struct link_change c = { .index = index,
				       .what = LINK_SET_MASTER,
				       .master = master };
	int code = link_change(nl, &c, e);

	return code < 0 ? err_wrap(e, code, "Cannot put it on link %d", master)
			: 0;
}

void
link_hairpin_request(struct nl_request *q, int index)
{
	const struct ifinfomsg ifi = { .ifi_family = AF_BRIDGE,
				       .ifi_index = index };
	struct nlattr *port;

	nl_type(q, RTM_SETLINK, 0);
	nl_extra(q, &ifi, sizeof(ifi));
	port = nl_nest(q, IFLA_PROTINFO | NLA_F_NESTED);
	nl_put_u8(q, IFLA_BRPORT_MODE, 1);
	nl_nest_end(q, port);
}

int
link_hairpin(struct nl *nl, int index, struct err *e)
{
	struct nl_room room;
	int code;

	link_hairpin_request(nl_room_begin(&room), index);
	code = nl_ask(nl, &room.q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot set hairpin mode on link %d",
				index);
	return 0;
}

int
link_delete(struct nl *nl, const char *name, struct err *e)
{
	const struct ifinfomsg ifi = { 0 };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code;

	nl_type(q, RTM_DELLINK, 0);
	nl_extra(q, &ifi, sizeof(ifi));
	put_name(q, name);
	code = nl_ask(nl, q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot remove the link %s", name);
	return 0;
}

void
link_delete_request(struct nl_request *q, int index)
{
	const struct ifinfomsg ifi = { .ifi_index = index };

	check(index > 0);
	nl_type(q, RTM_DELLINK, 0);
	nl_extra(q, &ifi, sizeof(ifi));
}

int
link_delete_index(struct nl *nl, int index, struct err *e)
{
	struct nl_room room;
	int code;

	link_delete_request(nl_room_begin(&room), index);
	code = nl_ask(nl, &room.q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot remove link %d", index);
	return 0;
}
