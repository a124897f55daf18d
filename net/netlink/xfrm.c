/* xfrm.c - IPsec between two nodes; see xfrm.h. */
#include "net/netlink/xfrm.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/xfrm.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/check.h"
#include "core/base/mem.h"

#define ALGORITHM "rfc4106(gcm(aes))"
#define ICV_BITS 64
/*
 * The kernel's maximum. The usual window of 64 packets is too small if several
 * processors encrypt, since packets of parallel connections overtake each
 * other.
 */
#define REPLAY_PACKETS 4096
#define REPLAY_WORDS (REPLAY_PACKETS / 32)
#define SPI_MIN 256
#define PRIORITY 1000 /* lower values take precedence */
#define PRIORITY_LAST 2000

static xfrm_address_t
address(const struct ip *ip)
{
	xfrm_address_t a = { 0 };

	memcpy(&a, nl_ip_bytes(ip), nl_ip_len(ip));
	return a;
}

static bool
from_address(unsigned family, const xfrm_address_t *a, struct ip *ret)
{
	return family <= UINT8_MAX && nl_ip_from((unsigned char)family, a, ret);
}

static const char *
text_of(const struct ip *ip, char room[INET6_ADDRSTRLEN])
{
	return inet_ntop(nl_ip_family(ip), nl_ip_bytes(ip), room,
			 INET6_ADDRSTRLEN);
}

static struct xfrm_lifetime_cfg
for_ever(void)
{
	return (struct xfrm_lifetime_cfg){ .soft_byte_limit = XFRM_INF,
					   .hard_byte_limit = XFRM_INF,
					   .soft_packet_limit = XFRM_INF,
					   .hard_packet_limit = XFRM_INF };
}

static void
put_mark(struct nl_request *q, uint32_t mark, uint32_t mask)
{
	const struct xfrm_mark m = { .v = mark, .m = mask };

	if (mask != 0)
		nl_put(q, XFRMA_MARK, &m, sizeof(m));
}

static void
get_mark(const struct nlmsghdr *h, size_t extra, uint32_t *mark, uint32_t *mask)
{
	const struct nlattr *a = nl_attr(h, extra, XFRMA_MARK);
	struct xfrm_mark m = { 0 };

	if (a && mnl_attr_get_payload_len(a) == sizeof(m))
		memcpy(&m, mnl_attr_get_payload(a), sizeof(m));
	*mark = m.v;
	*mask = m.m;
}

/* ---- associations -------------------------------------------------------- */

static void
put_key(struct nl_request *q, const uint8_t key[XFRM_KEY_LEN])
{
	const struct xfrm_algo_aead head = { .alg_name = ALGORITHM,
					     .alg_key_len = XFRM_KEY_LEN * 8,
					     .alg_icv_len = ICV_BITS };
	char algo[sizeof(head) + XFRM_KEY_LEN];

	memcpy(algo, &head, sizeof(head));
	memcpy(algo + sizeof(head), key, XFRM_KEY_LEN);
	nl_put(q, XFRMA_ALG_AEAD, algo, sizeof(algo));
	mem_wipe(algo, sizeof(algo));
}

/* Sets the replay window. The older attribute allows 32 packets only; this one
 * is also required for ESN. */
static void
put_replay(struct nl_request *q)
{
	const struct xfrm_replay_state_esn head = { .bmp_len = REPLAY_WORDS,
						    .replay_window =
							    REPLAY_PACKETS };
	char replay[sizeof(head) + REPLAY_WORDS * sizeof(uint32_t)] = { 0 };

	/* followed by the bitmap of received packets: none */
	memcpy(replay, &head, sizeof(head));
	nl_put(q, XFRMA_REPLAY_ESN_VAL, replay, sizeof(replay));
}

static void
put_udp_port(struct nl_request *q, uint16_t port)
{
	struct xfrm_encap_tmpl encap;

	memset(&encap, 0, sizeof(encap)); /* its padding is sent, too */
	encap.encap_type = UDP_ENCAP_ESPINUDP;
	encap.encap_sport = encap.encap_dport = htons(port);
	if (port != 0)
		nl_put(q, XFRMA_ENCAP, &encap, sizeof(encap));
}

static uint16_t
get_udp_port(const struct nlmsghdr *h)
{
	const struct nlattr *a =
		nl_attr(h, sizeof(struct xfrm_usersa_info), XFRMA_ENCAP);
	struct xfrm_encap_tmpl encap = { 0 };

	if (a != NULL && mnl_attr_get_payload_len(a) == sizeof(encap))
		memcpy(&encap, mnl_attr_get_payload(a), sizeof(encap));
	return ntohs(encap.encap_dport);
}

void
xfrm_sa_request(struct nl_request *q, enum xfrm_how how,
		const struct xfrm_sa *sa)
{
	struct xfrm_usersa_info info = {
		.id = { .daddr = address(&sa->target),
			.spi = htonl(sa->spi),
			.proto = IPPROTO_ESP },
		.saddr = address(&sa->source),
		.lft = for_ever(),
		.reqid = sa->reqid,
		.family = nl_ip_family(&sa->target),
		.mode = XFRM_MODE_TRANSPORT,
		.flags = sa->esn ? XFRM_STATE_ESN : 0,
	};

	if (sa->life_s != 0)
		info.lft.hard_add_expires_seconds = sa->life_s;
	check(nl_ip_family(&sa->source) == info.family);
	check(sa->spi >= SPI_MIN);
	nl_type(q, how == XFRM_ADD ? XFRM_MSG_NEWSA : XFRM_MSG_UPDSA,
		NLM_F_CREATE | NLM_F_EXCL);
	nl_extra(q, &info, sizeof(info));
	put_key(q, sa->key);
	put_mark(q, sa->mark, sa->mask);
	put_replay(q);
	put_udp_port(q, sa->udp_port);
}

/* Begins a request about an existing association. */
static void
name_sa(struct nl_request *q, uint16_t type, const struct xfrm_sa *sa)
{
	const xfrm_address_t source = address(&sa->source);
	struct xfrm_usersa_id id;

	memset(&id, 0, sizeof(id)); /* its padding is sent, too */
	id.daddr = address(&sa->target);
	id.spi = htonl(sa->spi);
	id.family = nl_ip_family(&sa->target);
	id.proto = IPPROTO_ESP;
	nl_type(q, type, 0);
	nl_extra(q, &id, sizeof(id));
	nl_put(q, XFRMA_SRCADDR, &source, sizeof(source));
	put_mark(q, sa->mark, sa->mask);
}

void
xfrm_sa_delete_request(struct nl_request *q, const struct xfrm_sa *sa)
{
	name_sa(q, XFRM_MSG_DELSA, sa);
}

/* Wipes the key from the request's buffer afterwards. */
static int
send_sa(struct nl *nl, enum xfrm_how how, const struct xfrm_sa *sa,
	struct err *e)
{
	struct nl_room room;
	int code;

	xfrm_sa_request(nl_room_begin(&room), how, sa);
	code = nl_ask(nl, &room.q, e);
	mem_wipe(&room, sizeof(room));
	if (code < 0)
		return err_wrap(e, code, "Cannot set IPsec association %08x",
				sa->spi);
	return 0;
}

int
xfrm_sa_add(struct nl *nl, const struct xfrm_sa *sa, struct err *e)
{
	return send_sa(nl, XFRM_ADD, sa, e);
}

static bool
got_source(void *ctx, const struct nlmsghdr *h)
{
	struct xfrm_sa sa;

	if (xfrm_sa_from_message(h, &sa))
		*(struct ip *)ctx = sa.source;
	return false;
}

/* Compares the source first: the kernel ignores it and would change the
 * association of another host. */
int
xfrm_sa_update(struct nl *nl, const struct xfrm_sa *sa, struct err *e)
{
	char ours[INET6_ADDRSTRLEN], its[INET6_ADDRSTRLEN];
	struct ip source = sa->source;
	struct nl_room room;
	int code;

	name_sa(nl_room_begin(&room), XFRM_MSG_GETSA, sa);
	code = nl_dump(nl, &room.q, got_source, &source, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot find IPsec association %08x",
				sa->spi);
	if (memcmp(&source, &sa->source, sizeof(source)) == 0)
		return send_sa(nl, XFRM_UPDATE, sa, e);
	return err_set(e, -EEXIST,
		       "IPsec association %08x is from %s, and cannot be from "
		       "%s, too.",
		       sa->spi, text_of(&source, its),
		       text_of(&sa->source, ours));
}

int
xfrm_sa_delete(struct nl *nl, const struct xfrm_sa *sa, struct err *e)
{
	struct nl_room room;
	int code;

	xfrm_sa_delete_request(nl_room_begin(&room), sa);
	code = nl_ask(nl, &room.q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot remove IPsec association %08x",
				sa->spi);
	return 0;
}

bool
xfrm_sa_from_message(const struct nlmsghdr *h, struct xfrm_sa *ret)
{
	const struct xfrm_usersa_info *info = mnl_nlmsg_get_payload(h);
	struct xfrm_sa sa;

	/* An association without a key is a placeholder: the kernel waits for a
	 * key exchange daemon to fill it. */
	if (h->nlmsg_type != XFRM_MSG_NEWSA ||
	    h->nlmsg_len < mnl_nlmsg_size(sizeof(*info)) ||
	    info->id.proto != IPPROTO_ESP ||
	    info->mode != XFRM_MODE_TRANSPORT ||
	    nl_attr(h, sizeof(*info), XFRMA_ALG_AEAD) == NULL)
		return false;
	sa = (struct xfrm_sa){ .spi = ntohl(info->id.spi),
			       .reqid = info->reqid,
			       .udp_port = get_udp_port(h),
			       .life_s = info->lft.hard_add_expires_seconds,
			       .esn = (info->flags & XFRM_STATE_ESN) != 0 };
	if (!from_address(info->family, &info->saddr, &sa.source) ||
	    !from_address(info->family, &info->id.daddr, &sa.target))
		return false;
	get_mark(h, sizeof(*info), &sa.mark, &sa.mask);
	*ret = sa;
	return true;
}

struct sa_walk {
	uint32_t reqid;
	bool (*each)(void *ctx, const struct xfrm_sa *sa);
	void *ctx;
};

static bool
walk_sa(void *ctx, const struct nlmsghdr *h)
{
	struct sa_walk *w = ctx;
	struct xfrm_sa sa;

	if (!xfrm_sa_from_message(h, &sa) || sa.reqid != w->reqid)
		return true;
	return w->each(w->ctx, &sa);
}

int
xfrm_sa_each(struct nl *nl, uint32_t reqid,
	     bool (*each)(void *ctx, const struct xfrm_sa *sa), void *ctx,
	     struct err *e)
{
	struct sa_walk w = { reqid, each, ctx };
	struct nl_room room;
	int code;

	nl_type(nl_room_begin(&room), XFRM_MSG_GETSA, NLM_F_DUMP);
	code = nl_dump(nl, &room.q, walk_sa, &w, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot list IPsec associations");
	return 0;
}

/* ---- policies ------------------------------------------------------------ */

static struct xfrm_selector
selector(const struct xfrm_policy *p)
{
	unsigned char bits = (unsigned char)(nl_ip_len(&p->target) * 8);
	struct xfrm_selector s = {
		.dport = htons(p->port),
		.dport_mask = UINT16_MAX,
		.sport = htons(p->source_port),
		.sport_mask = p->source_port != 0 ? UINT16_MAX : 0,
		.family = nl_ip_family(&p->source),
		.proto = IPPROTO_UDP,
	};

	if (p->blocks)
		return s;
	check(nl_ip_family(&p->target) == s.family);
	s.daddr = address(&p->target);
	s.saddr = address(&p->source);
	s.prefixlen_d = s.prefixlen_s = bits;
	return s;
}

void
xfrm_policy_request(struct nl_request *q, enum xfrm_how how,
		    const struct xfrm_policy *p)
{
	const struct xfrm_userpolicy_info info = {
		.sel = selector(p),
		.lft = for_ever(),
		.dir = XFRM_POLICY_OUT,
		.action = p->blocks ? XFRM_POLICY_BLOCK : XFRM_POLICY_ALLOW,
		.priority = p->blocks ? PRIORITY_LAST : PRIORITY,
	};
	/* Not optional: packets are dropped while there is no association. */
	const struct xfrm_user_tmpl template = {
		.id = { .daddr = address(&p->target),
			.spi = htonl(p->spi),
			.proto = IPPROTO_ESP },
		.family = info.sel.family,
		.saddr = address(&p->source),
		.reqid = p->reqid,
		.mode = XFRM_MODE_TRANSPORT,
		.aalgos = UINT32_MAX,
		.ealgos = UINT32_MAX,
		.calgos = UINT32_MAX,
	};

	nl_type(q, how == XFRM_ADD ? XFRM_MSG_NEWPOLICY : XFRM_MSG_UPDPOLICY,
		NLM_F_CREATE | NLM_F_EXCL);
	nl_extra(q, &info, sizeof(info));
	if (!p->blocks)
		nl_put(q, XFRMA_TMPL, &template, sizeof(template));
	put_mark(q, p->mark, p->mask);
}

void
xfrm_policy_delete_request(struct nl_request *q, const struct xfrm_policy *p)
{
	const struct xfrm_userpolicy_id id = { .sel = selector(p),
					       .dir = XFRM_POLICY_OUT };

	nl_type(q, XFRM_MSG_DELPOLICY, 0);
	nl_extra(q, &id, sizeof(id));
	put_mark(q, p->mark, p->mask);
}

int
xfrm_policy_set(struct nl *nl, const struct xfrm_policy *p, struct err *e)
{
	struct nl_room room;
	int code;

	xfrm_policy_request(nl_room_begin(&room), XFRM_UPDATE, p);
	code = nl_ask(nl, &room.q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot set an IPsec policy");
	return 0;
}

int
xfrm_policy_delete(struct nl *nl, const struct xfrm_policy *p, struct err *e)
{
	struct nl_room room;
	int code;

	xfrm_policy_delete_request(nl_room_begin(&room), p);
	code = nl_ask(nl, &room.q, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot remove an IPsec policy");
	return 0;
}

static bool
is_like_ours(const struct xfrm_userpolicy_info *info)
{
	const struct xfrm_selector *sel = &info->sel;
	unsigned bits = sel->family == AF_INET ? 32 : 128;

	if (info->action == XFRM_POLICY_BLOCK)
		bits = 0;
	return info->dir == XFRM_POLICY_OUT && sel->proto == IPPROTO_UDP &&
	       sel->dport_mask == UINT16_MAX &&
	       (sel->sport_mask == 0 || sel->sport_mask == UINT16_MAX) &&
	       sel->prefixlen_d == bits && sel->prefixlen_s == bits;
}

/* Returns false unless there is exactly one template, for ESP. */
static bool
read_template(const struct nlmsghdr *h, struct xfrm_policy *p)
{
	const struct nlattr *a =
		nl_attr(h, sizeof(struct xfrm_userpolicy_info), XFRMA_TMPL);
	struct xfrm_user_tmpl template;

	if (a == NULL || mnl_attr_get_payload_len(a) != sizeof(template))
		return false;
	memcpy(&template, mnl_attr_get_payload(a), sizeof(template));
	p->reqid = template.reqid;
	p->spi = ntohl(template.id.spi);
	return template.id.proto == IPPROTO_ESP && !template.optional;
}

bool
xfrm_policy_from_message(const struct nlmsghdr *h, struct xfrm_policy *ret)
{
	const struct xfrm_userpolicy_info *info = mnl_nlmsg_get_payload(h);
	struct xfrm_policy p;

	if (h->nlmsg_type != XFRM_MSG_NEWPOLICY ||
	    h->nlmsg_len < mnl_nlmsg_size(sizeof(*info)) || !is_like_ours(info))
		return false;
	p = (struct xfrm_policy){ .port = ntohs(info->sel.dport),
				  .source_port = ntohs(info->sel.sport),
				  .blocks = info->action == XFRM_POLICY_BLOCK };
	if ((!p.blocks && !read_template(h, &p)) ||
	    !from_address(info->sel.family, &info->sel.saddr, &p.source) ||
	    !from_address(info->sel.family, &info->sel.daddr, &p.target))
		return false;
	get_mark(h, sizeof(*info), &p.mark, &p.mask);
	*ret = p;
	return true;
}

struct policy_walk {
	uint32_t reqid;
	bool (*each)(void *ctx, const struct xfrm_policy *p);
	void *ctx;
};

static bool
walk_policy(void *ctx, const struct nlmsghdr *h)
{
	struct policy_walk *w = ctx;
	struct xfrm_policy p;

	if (!xfrm_policy_from_message(h, &p) ||
	    (!p.blocks && p.reqid != w->reqid))
		return true;
	return w->each(w->ctx, &p);
}

int
xfrm_policy_each(struct nl *nl, uint32_t reqid,
		 bool (*each)(void *ctx, const struct xfrm_policy *p),
		 void *ctx, struct err *e)
{
	struct policy_walk w = { reqid, each, ctx };
	struct nl_room room;
	int code;

	nl_type(nl_room_begin(&room), XFRM_MSG_GETPOLICY, NLM_F_DUMP);
	code = nl_dump(nl, &room.q, walk_policy, &w, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot list IPsec policies");
	return 0;
}
