/* tcp.c - see tcp.h. */
#include "net/netlink/tcp.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

#include "net/netlink/nl.h"

#define OPEN_STATES                                                            \
	(1U << TCP_ESTABLISHED | 1U << TCP_SYN_SENT | 1U << TCP_FIN_WAIT1 |    \
	 1U << TCP_FIN_WAIT2 | 1U << TCP_CLOSE_WAIT)

struct sweep {
	struct inet_diag_req_v2 want;
	struct nl *nl; /* a dump occupies its own */
	struct err *e;
	int code;
};

static bool
abort_one(void *ctx, const struct nlmsghdr *h)
{
	struct sweep *s = ctx;
	struct inet_diag_req_v2 which = s->want;
	struct inet_diag_msg found;
	struct nl_request *q;
	struct nl_room room;
	int r;

	if (h->nlmsg_len < NLMSG_LENGTH(sizeof(found)))
		return true;
	memcpy(&found, (const char *)h + NLMSG_HDRLEN, sizeof(found));
	if (memcmp(found.id.idiag_dst, s->want.id.idiag_dst,
		   sizeof(found.id.idiag_dst)) != 0 ||
	    found.id.idiag_dport != s->want.id.idiag_dport)
		return true;
	which.id = found.id;
	q = nl_room_begin(&room);
	nl_type(q, SOCK_DESTROY, NLM_F_ACK);
	nl_extra(q, &which, sizeof(which));
	r = nl_ask(s->nl, q, s->e);
	s->code = r == -ENOENT || r == -ESTALE ? 0 : r;
	return s->code == 0;
}

int
nl_tcp_abort(const struct ip *to, uint16_t port, struct err *e)
{
	struct sweep s = { { ip_is_v4(to) ? AF_INET : AF_INET6, IPPROTO_TCP,
			     .idiag_states = OPEN_STATES,
			     .id.idiag_dport = htons(port) },
			   .e = e };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int r = nl_open(NETLINK_SOCK_DIAG, &s.nl, e);

	if (r < 0)
		return r;
	if (ip_is_v4(to))
		s.want.id.idiag_dst[0] = htonl(ip_v4(to));
	else
		memcpy(s.want.id.idiag_dst, to->b, sizeof(to->b));
	nl_type(q, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP);
	nl_extra(q, &s.want, sizeof(s.want));
	r = nl_search(NETLINK_SOCK_DIAG, q, abort_one, &s, e);
	nl_close(s.nl);
	return r < 0 ? r : s.code;
}
