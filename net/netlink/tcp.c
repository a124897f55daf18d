/* tcp.c - see tcp.h. */
#include "net/netlink/tcp.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "net/netlink/inet.h"
#include "net/netlink/nl.h"

#define OPEN_STATES                                                            \
	(1U << TCP_ESTABLISHED | 1U << TCP_SYN_SENT | 1U << TCP_FIN_WAIT1 |    \
	 1U << TCP_FIN_WAIT2 | 1U << TCP_CLOSE_WAIT)
#define SENDING_STATES                                                         \
	(1U << TCP_ESTABLISHED | 1U << TCP_FIN_WAIT1 | 1U << TCP_CLOSE_WAIT |  \
	 1U << TCP_LAST_ACK | 1U << TCP_CLOSING)
#define TIMER_KEEPALIVE 2 /* see idiag_timer in sock_diag(7) */

struct search {
	bool (*matches)(void *ctx, const struct tcp_socket *s);
	void *ctx;
	struct tcp_sockets *found;
	uint32_t states;
};

static bool
read_socket(const struct nlmsghdr *h, struct tcp_socket *ret)
{
	struct inet_diag_msg m;

	if (h->nlmsg_len < NLMSG_LENGTH(sizeof(m)))
		return false;
	memcpy(&m, (const char *)h + NLMSG_HDRLEN, sizeof(m));
	*ret = (struct tcp_socket){
		.local_port = ntohs(m.id.idiag_sport),
		.remote_port = ntohs(m.id.idiag_dport),
		.family = m.idiag_family,
		.state = m.idiag_state,
		.retransmissions =
			m.idiag_timer != TIMER_KEEPALIVE ? m.idiag_retrans : 0,
		.has_queued_data = m.idiag_rqueue > 0 || m.idiag_wqueue > 0,
		.device = m.id.idiag_if,
		.cookie = { m.id.idiag_cookie[0], m.id.idiag_cookie[1] },
	};
	return nl_ip_from(m.idiag_family, m.id.idiag_src, &ret->local) &&
	       nl_ip_from(m.idiag_family, m.id.idiag_dst, &ret->remote);
}

static bool
see_socket(void *ctx, const struct nlmsghdr *h)
{
	const struct search *x = ctx;
	struct tcp_sockets *all = x->found;
	struct tcp_socket s;

	if (all->count == TCP_SOCKETS_MAX || !read_socket(h, &s) ||
	    !x->matches(x->ctx, &s))
		return true;
	all->v = mem_grow(all->v, all->count, &all->cap, sizeof(*all->v));
	all->v[all->count++] = s;
	return true;
}

static int
find_in_family(struct nl *nl, uint8_t family, struct search *x, struct err *e)
{
	const struct inet_diag_req_v2 want = { family, IPPROTO_TCP,
					       .idiag_states = x->states };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);

	nl_type(q, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP);
	nl_extra(q, &want, sizeof(want));
	return nl_stream(nl, q, see_socket, x, e);
}

/* An IPv6 socket may have an IPv4 connection. */
static int
find(struct nl *nl, struct search *x, struct err *e)
{
	const int r = find_in_family(nl, AF_INET, x, e);

	return r < 0 ? r : find_in_family(nl, AF_INET6, x, e);
}

int
nl_tcp_find(struct nl *nl,
	    bool (*matches)(void *ctx, const struct tcp_socket *s), void *ctx,
	    struct tcp_sockets *ret, struct err *e)
{
	return find(nl, &(struct search){ matches, ctx, ret, OPEN_STATES }, e);
}

int
nl_tcp_find_sending(struct nl *nl,
		    bool (*matches)(void *ctx, const struct tcp_socket *s),
		    void *ctx, struct tcp_sockets *ret, struct err *e)
{
	return find(nl, &(struct search){ matches, ctx, ret, SENDING_STATES },
		    e);
}

static bool
is_reachable(void *ctx, const struct tcp_socket *s)
{
	(void)ctx;
	if (ip_is_v4(&s->local))
		return ip_v4(&s->local) >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET;
	return memcmp(s->local.b, &in6addr_loopback, sizeof(s->local.b)) != 0;
}

/* The kernel keeps listeners in a separate table. Unlike /proc/PID/net/tcp,
 * this request does not walk the much larger table of all connections. */
int
nl_tcp_listens(int64_t pid, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct tcp_sockets all = { 0 };
	struct search x = { is_reachable, NULL, &all, 1U << TCP_LISTEN };
	char path[64];
	int netns, r;

	snprintf(path, sizeof(path), "/proc/%lld/ns/net", (long long)pid);
	netns = netns_open(path, e);
	if (netns < 0)
		return 0; /* the process has ended */
	r = nl_open_in(netns, NETLINK_SOCK_DIAG, &nl, e);
	close(netns);
	if (r == 0)
		r = find(nl, &x, e);
	mem_free(all.v);
	return r < 0 ? r : all.count > 0;
}

static void
put_address(uint32_t ret[4], uint8_t family, const struct ip *ip)
{
	if (family == AF_INET)
		ret[0] = htonl(ip_v4(ip));
	else
		memcpy(ret, ip->b, sizeof(ip->b));
}

int
nl_tcp_destroy(struct nl *nl, const struct tcp_socket *s, struct err *e)
{
	struct inet_diag_req_v2 which = {
		s->family, IPPROTO_TCP, .idiag_states = OPEN_STATES,
		.id = { .idiag_sport = htons(s->local_port),
			.idiag_dport = htons(s->remote_port),
			.idiag_if = s->device,
			.idiag_cookie = { s->cookie[0], s->cookie[1] } }
	};
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int r;

	put_address(which.id.idiag_src, s->family, &s->local);
	put_address(which.id.idiag_dst, s->family, &s->remote);
	nl_type(q, SOCK_DESTROY, NLM_F_ACK);
	nl_extra(q, &which, sizeof(which));
	r = nl_ask(nl, q, e);
	return r == -ENOENT || r == -ESTALE ? 0 : r;
}

static bool
has_same_peer(void *ctx, const struct tcp_socket *s)
{
	const struct tcp_socket *like = ctx;

	return s->remote_port == like->remote_port &&
	       memcmp(&s->remote, &like->remote, sizeof(s->remote)) == 0;
}

int
nl_tcp_abort(const struct ip *to, uint16_t port, struct err *e)
{
	struct tcp_socket like = { .remote = *to, .remote_port = port };
	owned(nl_closep) struct nl *nl = NULL;
	struct tcp_sockets all = { 0 };
	int r = nl_open(NETLINK_SOCK_DIAG, &nl, e);

	if (r == 0)
		r = nl_tcp_find(nl, has_same_peer, &like, &all, e);
	for (size_t i = 0; r == 0 && i < all.count; i++)
		r = nl_tcp_destroy(nl, &all.v[i], e);
	mem_free(all.v);
	return r;
}
