/* addr.c - see addr.h. */
#include "net/netlink/addr.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/check.h"

#define BITS_MAX 32 /* of an IPv4 address */
/* Marks a floating address. It is the metric of a route that does not exist:
 * IPv6 has no labels, and IFA_PROTO needs Linux 5.18. */
#define FLOAT_METRIC 7946

uint32_t
subnet_mask(unsigned bits)
{
	check(bits <= BITS_MAX);
	return bits == 0 ? 0 : UINT32_MAX << (BITS_MAX - bits);
}

bool
subnet_overlap(const struct subnet *a, const struct subnet *b)
{
	uint32_t mask = subnet_mask(a->bits < b->bits ? a->bits : b->bits);

	return ((a->address ^ b->address) & mask) == 0;
}

struct ip_net
subnet_net(const struct subnet *s)
{
	check(s->bits <= BITS_MAX);
	return (struct ip_net){ nl_ip_v4(s->address), s->bits + NL_V4_BITS };
}

bool
subnet_from_net(const struct ip_net *n, struct subnet *ret)
{
	if (!ip_is_v4(&n->ip) || n->bits < NL_V4_BITS)
		return false;
	*ret = (struct subnet){ ip_v4(&n->ip), n->bits - NL_V4_BITS };
	return true;
}

static void
put_head(struct nl_request *q, const struct addr *a)
{
	const struct ifaddrmsg ifa = {
		.ifa_family = nl_ip_family(&a->net.ip),
		.ifa_prefixlen = nl_net_bits(&a->net),
		.ifa_flags = ip_is_v4(&a->net.ip) ? 0 : IFA_F_NODAD,
		.ifa_scope = RT_SCOPE_UNIVERSE,
		.ifa_index = (uint32_t)a->link,
	};

	nl_extra(q, &ifa, sizeof(ifa));
	nl_put_ip(q, IFA_LOCAL, &a->net.ip);
	nl_put_ip(q, IFA_ADDRESS, &a->net.ip);
}

void
addr_request(struct nl_request *q, const struct addr *a)
{
	struct subnet s;

	nl_type(q, RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL);
	put_head(q, a);
	if (subnet_from_net(&a->net, &s) && s.bits < BITS_MAX - 1)
		nl_put_be32(q, IFA_BROADCAST, s.address | ~subnet_mask(s.bits));
}

void
addr_delete_request(struct nl_request *q, const struct addr *a)
{
	nl_type(q, RTM_DELADDR, 0);
	put_head(q, a);
}

int
addr_add(struct nl *nl, const struct addr *a, struct err *e)
{
	struct nl_room room;
	int code;

	addr_request(nl_room_begin(&room), a);
	code = nl_ask(nl, &room.q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot add an address to link %d",
				a->link);
	return 0;
}

int
addr_float(struct nl *nl, int link, const struct ip *ip, uint32_t lifetime_s,
	   struct err *e)
{
	const uint32_t valid_s = lifetime_s != 0 ? lifetime_s : UINT32_MAX;
	const struct ifa_cacheinfo life = { .ifa_prefered =
						    ip_is_v4(ip) ? valid_s : 0,
					    .ifa_valid = valid_s };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);

	nl_type(q, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE);
	put_head(q, &(struct addr){ link, .net = { *ip, 8 * sizeof(*ip) } });
	nl_put_u32(q, IFA_FLAGS,
		   IFA_F_NOPREFIXROUTE | (ip_is_v4(ip) ? 0 : IFA_F_NODAD));
	nl_put_u32(q, IFA_RT_PRIORITY, FLOAT_METRIC);
	nl_put(q, IFA_CACHEINFO, &life, sizeof(life));
	return nl_ask(nl, q, e);
}

int
addr_delete(struct nl *nl, const struct addr *a, struct err *e)
{
	struct nl_room room;
	int code;

	addr_delete_request(nl_room_begin(&room), a);
	code = nl_ask(nl, &room.q, e);
	if (code < 0)
		return err_wrap(e, code,
				"Cannot remove an address from link %d",
				a->link);
	return 0;
}

bool
addr_from_message(const struct nlmsghdr *h, struct addr *ret)
{
	const struct ifaddrmsg *ifa = mnl_nlmsg_get_payload(h);
	const size_t extra = sizeof(*ifa);
	uint32_t metric;
	struct ip ip;

	if (h->nlmsg_type != RTM_NEWADDR ||
	    h->nlmsg_len < mnl_nlmsg_size(extra))
		return false;
	/* On a point-to-point link IFA_ADDRESS is the other end's address. IPv6
	 * has IFA_LOCAL only there. */
	if (!nl_get_ip(nl_attr(h, extra, IFA_LOCAL), &ip) &&
	    !nl_get_ip(nl_attr(h, extra, IFA_ADDRESS), &ip))
		return false;
	if (nl_ip_family(&ip) != ifa->ifa_family ||
	    !nl_net_set(&ret->net, &ip, ifa->ifa_prefixlen))
		return false;
	ret->link = (int)ifa->ifa_index;
	ret->floats = nl_get_u32(nl_attr(h, extra, IFA_RT_PRIORITY), &metric) &&
		      metric == FLOAT_METRIC;
	return true;
}

struct walk {
	bool (*each)(void *ctx, const struct addr *a);
	void *ctx;
};

static bool
walk_addr(void *ctx, const struct nlmsghdr *h)
{
	struct walk *w = ctx;
	struct addr a;

	return !addr_from_message(h, &a) || w->each(w->ctx, &a);
}

int
addr_each(struct nl *nl, bool (*each)(void *ctx, const struct addr *a),
	  void *ctx, struct err *e)
{
	const struct ifaddrmsg ifa = { .ifa_family = AF_UNSPEC };
	struct walk w = { each, ctx };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code;

	nl_type(q, RTM_GETADDR, NLM_F_DUMP);
	nl_extra(q, &ifa, sizeof(ifa));
	code = nl_dump(nl, q, walk_addr, &w, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot list the addresses");
	return 0;
}

struct search {
	const struct ip *ip;
	int link; /* 0: not found yet */
};

static bool
is_elsewhere(void *ctx, const struct addr *a)
{
	struct search *s = ctx;

	if (memcmp(&a->net.ip, s->ip, sizeof(*s->ip)) == 0)
		s->link = a->link;
	return s->link == 0;
}

int
addr_find(struct nl *nl, const struct ip *ip, struct err *e)
{
	struct search s = { ip, 0 };
	int code = addr_each(nl, is_elsewhere, &s, e);

	if (code < 0)
		return code;
	if (s.link == 0)
		return err_set(e, -EADDRNOTAVAIL,
			       "No device of this host has the address.");
	return s.link;
}
