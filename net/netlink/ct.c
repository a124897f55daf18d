/* ct.c - see ct.h. */
#include "net/netlink/ct.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/buf.h"
#include "net/netlink/nl.h"

#define EXTRA sizeof(struct nfgenmsg)

static void
read_client(const struct nlattr *sent, const struct nlattr *answer,
	    struct ct_flow *f)
{
	(void)nl_get_be32(
		nl_attr_in(nl_attr_in(sent, CTA_TUPLE_IP), CTA_IP_V4_SRC),
		&f->from);
	(void)nl_get_be16(nl_attr_in(nl_attr_in(sent, CTA_TUPLE_PROTO),
				     CTA_PROTO_SRC_PORT),
			  &f->from_port);
	(void)nl_get_be32(
		nl_attr_in(nl_attr_in(answer, CTA_TUPLE_IP), CTA_IP_V4_DST),
		&f->seen);
	(void)nl_get_be16(nl_attr_in(nl_attr_in(answer, CTA_TUPLE_PROTO),
				     CTA_PROTO_DST_PORT),
			  &f->seen_port);
}

/* Returns TCP_CONNTRACK_NONE for other protocols. */
static uint8_t
tcp_state(const struct nlmsghdr *h)
{
	const struct nlattr *tcp =
		nl_attr_in(nl_attr(h, EXTRA, CTA_PROTOINFO), CTA_PROTOINFO_TCP);
	uint8_t state;

	return nl_get_u8(nl_attr_in(tcp, CTA_PROTOINFO_TCP_STATE), &state)
		       ? state
		       : TCP_CONNTRACK_NONE;
}

bool
ct_read(const struct nlmsghdr *h, struct ct_flow *ret)
{
	const struct nfgenmsg *g = mnl_nlmsg_get_payload(h);
	const struct nlattr *sent, *answer, *ports;
	struct ct_flow f = { 0 };

	if (h->nlmsg_len < mnl_nlmsg_size(EXTRA) || g->nfgen_family != AF_INET)
		return false;
	sent = nl_attr(h, EXTRA, CTA_TUPLE_ORIG);
	answer = nl_attr(h, EXTRA, CTA_TUPLE_REPLY);
	ports = nl_attr_in(sent, CTA_TUPLE_PROTO);
	if (!nl_get_u8(nl_attr_in(ports, CTA_PROTO_NUM), &f.protocol) ||
	    !nl_get_be16(nl_attr_in(ports, CTA_PROTO_DST_PORT), &f.port))
		return false;
	if (!nl_get_be32(
		    nl_attr_in(nl_attr_in(sent, CTA_TUPLE_IP), CTA_IP_V4_DST),
		    &f.at) ||
	    !nl_get_be32(
		    nl_attr_in(nl_attr_in(answer, CTA_TUPLE_IP), CTA_IP_V4_SRC),
		    &f.to))
		return false;
	if (!nl_get_be16(nl_attr_in(nl_attr_in(answer, CTA_TUPLE_PROTO),
				    CTA_PROTO_SRC_PORT),
			 &f.to_port))
		return false;
	read_client(sent, answer, &f);
	f.is_open = tcp_state(h) >= TCP_CONNTRACK_ESTABLISHED &&
		    tcp_state(h) <= TCP_CONNTRACK_CLOSE_WAIT;
	*ret = f;
	return true;
}

struct forgetting {
	bool (*forget)(void *ctx, const struct ct_flow *f);
	void *ctx;
	struct buf tuples; /* complete attributes, one after the other */
	size_t count;
};

/*
 * An entry is deleted by its reply tuple, which names the answering end. The
 * client may have used its port again since the dump, and the original tuple
 * would then match a new connection to another end.
 */
static bool
note(void *ctx, const struct nlmsghdr *h)
{
	struct forgetting *fg = ctx;
	const struct nlattr *answer;
	struct ct_flow f;

	if (!ct_read(h, &f) || !fg->forget(fg->ctx, &f))
		return true;
	answer = nl_attr(h, EXTRA, CTA_TUPLE_REPLY);
	buf_put(&fg->tuples, answer, answer->nla_len);
	while (fg->tuples.len % MNL_ALIGNTO != 0)
		buf_putc(&fg->tuples, '\0');
	return ++fg->count < CT_FORGET_MAX;
}

static void
begin(struct nl_request *q, void *room, uint8_t family, uint16_t what,
      uint16_t flags)
{
	const struct nfgenmsg g = { .nfgen_family = family };

	nl_begin(q, room, NL_REQUEST_MAX,
		 (uint16_t)(NFNL_SUBSYS_CTNETLINK << 8 | what), flags);
	nl_extra(q, &g, sizeof(g));
}

static int
delete_noted(struct nl *nl, const struct forgetting *fg, struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	size_t at = 0;

	while (at < fg->tuples.len) {
		const struct nlattr *a = (const void *)(fg->tuples.p + at);
		struct nl_request q;
		int code;

		begin(&q, room, AF_INET, IPCTNL_MSG_CT_DELETE, 0);
		nl_put(&q, CTA_TUPLE_REPLY | NLA_F_NESTED,
		       mnl_attr_get_payload(a), mnl_attr_get_payload_len(a));
		code = nl_ask(nl, &q, e);
		if (code < 0 && code != -ENOENT)
			return code;
		at += MNL_ALIGN((size_t)a->nla_len);
	}
	return 0;
}

static bool
got_count(void *ctx, const struct nlmsghdr *h)
{
	(void)nl_get_be32(nl_attr(h, EXTRA, CTA_STATS_GLOBAL_ENTRIES), ctx);
	return false;
}

/*
 * Returns false if the namespace has no tracked connections. That avoids a slow
 * dump: the kernel keeps the connections of all namespaces in one table, and
 * reading ours takes as long as reading all of them.
 */
static bool
has_any(struct nl *nl)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	uint32_t count = UINT32_MAX; /* assume that there are some */
	struct nl_request q;
	struct err e;

	begin(&q, room, AF_INET, IPCTNL_MSG_CT_GET_STATS, NLM_F_ACK);
	(void)nl_dump(nl, &q, got_count, &count, &e);
	return count > 0;
}

struct listing {
	void (*each)(void *ctx, const struct ct_flow *f);
	void *ctx;
};

static bool
list_one(void *ctx, const struct nlmsghdr *h)
{
	const struct listing *l = ctx;
	struct ct_flow f;

	if (ct_read(h, &f))
		l->each(l->ctx, &f);
	return true;
}

int
ct_each(struct nl *nl, void (*each)(void *ctx, const struct ct_flow *f),
	void *ctx, struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	struct nl_request q;

	if (!has_any(nl))
		return 0;
	begin(&q, room, AF_INET, IPCTNL_MSG_CT_GET, NLM_F_DUMP);
	return nl_stream(nl, &q, list_one, &(struct listing){ each, ctx }, e);
}

int
ct_forget_in(struct nl *nl, bool (*forget)(void *ctx, const struct ct_flow *f),
	     void *ctx, struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	struct forgetting fg = { .forget = forget, .ctx = ctx };
	struct nl_request q;
	int code;

	if (!has_any(nl))
		return 0;
	begin(&q, room, AF_INET, IPCTNL_MSG_CT_GET, NLM_F_DUMP);
	code = nl_stream(nl, &q, note, &fg, e);
	if (code == 0)
		code = delete_noted(nl, &fg, e);
	buf_fini(&fg.tuples);
	if (code < 0)
		return err_wrap(e, code, "Cannot delete tracked connections");
	return 0;
}

int
ct_forget(bool (*forget)(void *ctx, const struct ct_flow *f), void *ctx,
	  struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	int code = nl_open(NETLINK_NETFILTER, &nl, e);

	return code < 0 ? code : ct_forget_in(nl, forget, ctx, e);
}

bool
ct_read_open(const struct nlmsghdr *h, struct ip *ret_destination)
{
	const struct nlattr *ips =
		nl_attr_in(nl_attr(h, EXTRA, CTA_TUPLE_ORIG), CTA_TUPLE_IP);
	const uint8_t state = tcp_state(h);

	return state >= TCP_CONNTRACK_SYN_RECV &&
	       state <= TCP_CONNTRACK_CLOSE_WAIT &&
	       (nl_get_ip(nl_attr_in(ips, CTA_IP_V4_DST), ret_destination) ||
		nl_get_ip(nl_attr_in(ips, CTA_IP_V6_DST), ret_destination));
}

struct search {
	const struct ip *all;
	size_t count;
	bool found;
};

static bool
look_for_open(void *ctx, const struct nlmsghdr *h)
{
	struct search *s = ctx;
	struct ip ip;

	if (!ct_read_open(h, &ip))
		return true;
	for (size_t i = 0; i < s->count; i++)
		s->found |= memcmp(&s->all[i], &ip, sizeof(ip)) == 0;
	return !s->found;
}

bool
ct_has_open(const struct ip *all, size_t count)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	struct search s = { all, count, false };
	struct nl_request q;
	struct err e;

	begin(&q, room, AF_UNSPEC, IPCTNL_MSG_CT_GET, NLM_F_DUMP);
	return nl_search(NETLINK_NETFILTER, &q, look_for_open, &s, &e) < 0 ||
	       s.found;
}
