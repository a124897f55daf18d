/* port.c - see port.h. */
#include "net/netlink/port.h"

#include <libmnl/libmnl.h>
#include <linux/if_link.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/check.h"

struct flag {
	uint16_t type; /* IFLA_BRPORT_* */
	uint8_t value;
};

static int
set_flags(struct nl *nl, int index, const struct flag *flags, size_t count,
	  struct err *e)
{
	const struct ifinfomsg ifi = { .ifi_family = AF_BRIDGE,
				       .ifi_index = index };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	struct nlattr *port;
	int code;

	nl_type(q, RTM_SETLINK, 0);
	nl_extra(q, &ifi, sizeof(ifi));
	port = nl_nest(q, IFLA_PROTINFO | NLA_F_NESTED);
	for (size_t i = 0; i < count; i++)
		nl_put_u8(q, flags[i].type, flags[i].value);
	nl_nest_end(q, port);
	code = nl_ask(nl, q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot set up link %d as a port",
				index);
	return 0;
}

int
port_quiet(struct nl *nl, int index, bool floods, struct err *e)
{
	const struct flag flags[] = { { IFLA_BRPORT_LEARNING, 0 },
				      { IFLA_BRPORT_UNICAST_FLOOD, floods } };

	return set_flags(nl, index, flags, ARRAY_LEN(flags), e);
}

int
port_isolate(struct nl *nl, int index, struct err *e)
{
	return set_flags(nl, index, &(struct flag){ IFLA_BRPORT_ISOLATED, 1 },
			 1, e);
}

int
port_mute(struct nl *nl, int index, struct err *e)
{
	static const struct flag flags[] = { { IFLA_BRPORT_BCAST_FLOOD, 0 },
					     { IFLA_BRPORT_MCAST_FLOOD, 0 } };

	return set_flags(nl, index, flags, ARRAY_LEN(flags), e);
}

int
port_mac_set(struct nl *nl, const struct port_mac *p, struct err *e)
{
	const struct ndmsg head = { .ndm_family = AF_BRIDGE,
				    .ndm_ifindex = p->link,
				    .ndm_state = NUD_NOARP,
				    .ndm_flags = NTF_MASTER };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code;

	check(p->link > 0);
	nl_type(q, RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE);
	nl_extra(q, &head, sizeof(head));
	nl_put(q, NDA_LLADDR, p->mac, MAC_LEN);
	code = nl_ask(nl, q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot set a MAC address of port %d",
				p->link);
	return 0;
}

/* Parses a message. Returns false if it is not a static entry. Pure. */
static bool
port_mac_from_message(const struct nlmsghdr *h, struct port_mac *ret)
{
	const struct ndmsg *head;
	const struct nlattr *mac;

	if (h->nlmsg_type != RTM_NEWNEIGH ||
	    h->nlmsg_len < mnl_nlmsg_size(sizeof(*head)))
		return false;
	head = mnl_nlmsg_get_payload(h);
	mac = nl_attr(h, sizeof(*head), NDA_LLADDR);
	if (head->ndm_family != AF_BRIDGE || head->ndm_state != NUD_NOARP ||
	    nl_attr(h, sizeof(*head), NDA_MASTER) == NULL || mac == NULL ||
	    mnl_attr_get_payload_len(mac) != MAC_LEN)
		return false;
	ret->link = head->ndm_ifindex;
	memcpy(ret->mac, mnl_attr_get_payload(mac), MAC_LEN);
	return true;
}

struct walk {
	bool (*each)(void *ctx, const struct port_mac *p);
	void *ctx;
};

static bool
walk_one(void *ctx, const struct nlmsghdr *h)
{
	const struct walk *w = ctx;
	struct port_mac p;

	return !port_mac_from_message(h, &p) || w->each(w->ctx, &p);
}

int
port_mac_each(struct nl *nl, bool (*each)(void *ctx, const struct port_mac *p),
	      void *ctx, struct err *e)
{
	const struct ndmsg head = { .ndm_family = AF_BRIDGE };
	struct walk w = { each, ctx };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code;

	nl_type(q, RTM_GETNEIGH, NLM_F_DUMP);
	nl_extra(q, &head, sizeof(head));
	code = nl_dump(nl, q, walk_one, &w, e);
	if (code < 0)
		return err_wrap(e, code,
				"Cannot list the MAC addresses of ports");
	return 0;
}
