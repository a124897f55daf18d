/* redirect.c - see redirect.h. */
#include "net/netlink/redirect.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if_ether.h>
#include <linux/ip.h>
#include <linux/pkt_cls.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <linux/tc_act/tc_mirred.h>
#include <string.h>

#define EXTRA sizeof(struct tcmsg)
#define EGRESS TC_H_MAKE(TC_H_CLSACT, TC_H_MIN_EGRESS)
#define INGRESS TC_H_MAKE(TC_H_CLSACT, TC_H_MIN_INGRESS)
#define FIRST_ACTION 1
/* The end of the Ethernet source address, from the IP header. */
#define SOURCE_MAC_TAIL (-6)

static struct nl_request *
begin(struct nl_room *room, uint16_t type, uint16_t flags, struct tcmsg head)
{
	struct nl_request *q = nl_room_begin(room);

	head.tcm_ifindex = LOOPBACK_INDEX;
	nl_type(q, type, flags);
	nl_extra(q, &head, sizeof(head));
	return q;
}

static struct tcmsg
filter(uint16_t priority, uint32_t handle)
{
	return (struct tcmsg){ .tcm_handle = handle,
			       .tcm_parent = EGRESS,
			       .tcm_info = TC_H_MAKE((uint32_t)priority << 16,
						     htons(ETH_P_IP)) };
}

static int
change_discipline(struct nl *nl, uint16_t type, uint16_t flags, struct err *e)
{
	struct nl_room room;
	struct nl_request *q =
		begin(&room, type, flags,
		      (struct tcmsg){ .tcm_handle = TC_H_MAKE(TC_H_CLSACT, 0),
				      .tcm_parent = TC_H_CLSACT });

	nl_put_str(q, TCA_KIND, "clsact");
	return nl_ask(nl, q, e);
}

/* Frames that another filter has mirrored to the loopback device still have
 * their Ethernet addresses. They must not match, or they would loop. */
static void
put_selector(struct nl_request *q, const struct subnet *source)
{
	const struct tc_u32_key keys[] = {
		{ .mask = UINT32_MAX, .off = SOURCE_MAC_TAIL },
		{ .mask = htonl(subnet_mask(source->bits)),
		  .val = htonl(source->address),
		  .off = offsetof(struct iphdr, saddr) },
	};
	const struct tc_u32_sel head = { .flags = TC_U32_TERMINAL,
					 .nkeys = ARRAY_LEN(keys) };
	char bytes[sizeof(head) + sizeof(keys)];

	memcpy(bytes, &head, sizeof(head));
	memcpy(bytes + sizeof(head), keys, sizeof(keys));
	nl_put(q, TCA_U32_SEL, bytes, sizeof(bytes));
}

static void
put_action(struct nl_request *q, int to)
{
	const struct tc_mirred mirred = { .action = TC_ACT_STOLEN,
					  .eaction = TCA_INGRESS_REDIR,
					  .ifindex = (uint32_t)to };
	struct nlattr *all = nl_nest(q, TCA_U32_ACT);
	struct nlattr *first = nl_nest(q, FIRST_ACTION), *options;

	nl_put_str(q, TCA_ACT_KIND, "mirred");
	options = nl_nest(q, TCA_ACT_OPTIONS);
	nl_put(q, TCA_MIRRED_PARMS, &mirred, sizeof(mirred));
	nl_nest_end(q, options);
	nl_nest_end(q, first);
	nl_nest_end(q, all);
}

int
redirect_add(struct nl *nl, const struct redirect *r, struct err *e)
{
	struct nl_room room;
	struct nl_request *q = begin(&room, RTM_NEWTFILTER, NLM_F_CREATE,
				     filter(r->priority, 0));
	struct nlattr *options;
	int code = change_discipline(nl, RTM_NEWQDISC, NLM_F_CREATE, e);

	if (code < 0)
		return err_wrap(e, code, "Cannot add the qdisc clsact to lo");
	nl_put_str(q, TCA_KIND, "u32");
	options = nl_nest(q, TCA_OPTIONS);
	put_selector(q, &r->source);
	if (r->received_on != NULL)
		nl_put_str(q, TCA_U32_INDEV, r->received_on);
	put_action(q, r->to);
	nl_nest_end(q, options);
	code = nl_ask(nl, q, e);
	if (code < 0)
		return err_wrap(e, code,
				"Cannot add a u32 filter with the action "
				"mirred to lo");
	return 0;
}

/* The kernel answers EINVAL if the device has no such discipline. */
int
redirect_delete(struct nl *nl, uint16_t priority, uint32_t handle,
		struct err *e)
{
	struct nl_room room;
	const int code = nl_ask(
		nl, begin(&room, RTM_DELTFILTER, 0, filter(priority, handle)),
		e);

	if (code < 0 && code != -ENOENT && code != -EINVAL)
		return err_wrap(e, code, "Cannot remove a filter from lo");
	return 0;
}

static bool
see_any(void *ctx, const struct nlmsghdr *h)
{
	(void)h;
	*(bool *)ctx = true;
	return false;
}

void
redirect_clean_up(struct nl *nl)
{
	const uint32_t parents[] = { INGRESS, EGRESS };
	struct nl_room room;
	struct err ignored;
	bool is_used = false;

	for (size_t i = 0; i < ARRAY_LEN(parents); i++)
		if (nl_dump(nl,
			    begin(&room, RTM_GETTFILTER, NLM_F_DUMP,
				  (struct tcmsg){ .tcm_parent = parents[i] }),
			    see_any, &is_used, &ignored) < 0)
			return;
	if (!is_used)
		(void)change_discipline(nl, RTM_DELQDISC, 0, &ignored);
}

struct walk {
	redirect_fn each;
	void *ctx;
};

/* The group and its hash table have messages too, without an action. */
static bool
walk_filter(void *ctx, const struct nlmsghdr *h)
{
	static const uint16_t path[] = { TCA_U32_ACT, FIRST_ACTION,
					 TCA_ACT_OPTIONS, TCA_MIRRED_PARMS };
	const struct walk *w = ctx;
	const struct tcmsg *head = mnl_nlmsg_get_payload(h);
	const struct nlattr *a = nl_attr(h, EXTRA, TCA_OPTIONS);
	struct tc_mirred mirred;

	for (size_t i = 0; i < ARRAY_LEN(path); i++)
		a = nl_attr_in(a, path[i]);
	if (a == NULL || mnl_attr_get_payload_len(a) < sizeof(mirred))
		return true;
	memcpy(&mirred, mnl_attr_get_payload(a), sizeof(mirred));
	w->each(w->ctx, head->tcm_handle, (int)mirred.ifindex);
	return true;
}

int
redirect_each(struct nl *nl, uint16_t priority, redirect_fn each, void *ctx,
	      struct err *e)
{
	struct walk w = { each, ctx };
	struct nl_room room;
	const int code = nl_dump(
		nl,
		begin(&room, RTM_GETTFILTER, NLM_F_DUMP, filter(priority, 0)),
		walk_filter, &w, e);

	if (code < 0)
		return err_wrap(e, code, "Cannot list the filters of lo");
	return 0;
}
