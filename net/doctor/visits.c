/* visits.c - see visits.h. */
#include "net/doctor/visits.h"

#include <linux/if_ether.h>
#include <netinet/in.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/proxy/proxy.h"
#include "exec/os/fs.h"
#include "net/doctor/tap.h"
#include "net/netlink/link.h"
#include "net/netlink/nl.h"
#include "net/netlink/route.h"
#include "net/netlink/tcp.h"

#define QUEUE_BYTES (512 << 10) /* for about a thousand packets */
#define STALLED_RETRANSMISSIONS 2
#define DEFERRED_MAX (HOST_CHECK_VISITS_MAX / 2)

struct handshake {
	struct segment syn;
	int link; /* a packet is seen again on each device of a stack */
	struct visit visit;
	bool is_undecided; /* it has data under way, and has not stalled yet */
	bool was_deferred;
};

struct handshakes {
	struct handshake v[HOST_CHECK_VISITS_MAX];
	size_t count;
};

/* Takes short packets of TCP: to the proxy's ports at the order's addresses,
 * and the SYNs that this host sends from those ports. */
static bool
listen_for(int *fd, const struct host_check_order *o)
{
	uint32_t at[HOST_CHECK_ADDRESSES] = { 0 };

	for (uint32_t i = 0; i < o->addresses.count && i < ARRAY_LEN(at); i++)
		(void)tap_read_address(o->addresses.v[i], &at[i]);
	struct sock_filter code[] = {
		STATEMENT(BPF_LD | BPF_W | BPF_ABS,
			  (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL)),
		JUMP(BPF_JEQ, ETH_P_IP, 0, 19),
		STATEMENT(BPF_LD | BPF_H | BPF_ABS, 2), /* the length */
		JUMP(BPF_JGT, SYN_READ_MAX, 17, 0),
		STATEMENT(BPF_LD | BPF_B | BPF_ABS, 9),
		JUMP(BPF_JEQ, IPPROTO_TCP, 0, 15),
		STATEMENT(BPF_LDX | BPF_B | BPF_MSH, 0),
		STATEMENT(BPF_LD | BPF_W | BPF_ABS,
			  (uint32_t)(SKF_AD_OFF + SKF_AD_PKTTYPE)),
		JUMP(BPF_JEQ, PACKET_OUTGOING, 0, 4),
		STATEMENT(BPF_LD | BPF_B | BPF_IND, 13), /* the flags */
		JUMP(BPF_JSET, SEGMENT_SYN, 0, 10),
		STATEMENT(BPF_LD | BPF_H | BPF_IND, 0), /* the source port */
		STATEMENT(BPF_JMP | BPF_JA, 5),
		STATEMENT(BPF_LD | BPF_W | BPF_ABS, 16), /* the destination */
		JUMP(BPF_JEQ, at[0], 2, 0),
		JUMP(BPF_JEQ, at[1], 1, 0),
		JUMP(BPF_JEQ, at[2], 0, 4),
		STATEMENT(BPF_LD | BPF_H | BPF_IND, 2), /* and its port */
		JUMP(BPF_JEQ, PROXY_HTTP_PORT, 1, 0),
		JUMP(BPF_JEQ, PROXY_HTTPS_PORT, 0, 1),
		STATEMENT(BPF_RET | BPF_K, SYN_READ_MAX),
		STATEMENT(BPF_RET | BPF_K, 0),
	};

	if (!tap_listen(fd, code, ARRAY_LEN(code)))
		return false;
	(void)setsockopt(*fd, SOL_SOCKET, SO_RCVBUFFORCE, &(int){ QUEUE_BYTES },
			 sizeof(int));
	return true;
}

static bool
is_of(const struct segment *syn, const struct segment *s, bool goes_out)
{
	if (goes_out)
		return s->to == syn->from && s->to_port == syn->from_port &&
		       s->ack == syn->seq + 1;
	return s->from == syn->from && s->from_port == syn->from_port &&
	       s->seq == syn->seq + !(s->flags & SEGMENT_SYN);
}

/* Returns whether s belongs to a known handshake. */
static bool
continues(struct handshakes *all, const struct segment *s,
	  const struct sockaddr_ll *at)
{
	const bool goes_out = at->sll_pkttype == PACKET_OUTGOING;

	for (size_t i = 0; i < all->count; i++) {
		struct handshake *h = &all->v[i];

		if (!is_of(&h->syn, s, goes_out))
			continue;
		if (goes_out)
			h->visit.is_answered = true;
		else if (s->flags & SEGMENT_SYN)
			h->visit.is_repeated |= at->sll_ifindex == h->link;
		else
			h->visit.is_completed |= !(s->flags & SEGMENT_RST);
		return true;
	}
	return false;
}

static void
read_handshakes(int fd, int bridge, const struct host_check_order *o,
		struct handshakes *all)
{
	struct sockaddr_ll at;
	struct segment s;

	for (int i = 0; i < TAP_READS_MAX && tap_read(fd, &s, &at); i++)
		if (at.sll_ifindex != bridge && !continues(all, &s, &at) &&
		    at.sll_pkttype == PACKET_HOST &&
		    all->count < ARRAY_LEN(all->v) &&
		    (s.flags & (SEGMENT_SYN | SEGMENT_ACK)) == SEGMENT_SYN &&
		    tap_is_visitor(o, s.from, s.from_port, s.to))
			all->v[all->count++] =
				(struct handshake){ s, .link = at.sll_ifindex };
}

static bool
is_socket_of(const struct handshake *h, const struct tcp_socket *s)
{
	return ip_is_v4(&s->remote) && ip_v4(&s->remote) == h->syn.from &&
	       s->remote_port == h->syn.from_port &&
	       s->local_port == h->syn.to_port;
}

/* Returns false, because no list is needed. */
static bool
note_socket(void *ctx, const struct tcp_socket *s)
{
	struct handshakes *all = ctx;

	for (size_t i = 0; s->has_queued_data && i < all->count; i++) {
		struct handshake *h = &all->v[i];

		if (!is_socket_of(h, s))
			continue;
		h->visit.is_stalled =
			s->retransmissions >= STALLED_RETRANSMISSIONS;
		h->is_undecided = !h->visit.is_stalled;
	}
	return false;
}

/* A path that drops large packets lets the handshake through. */
static void
mark_stalled(struct handshakes *all)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct tcp_sockets none = { 0 };
	struct err ignored;

	if (all->count > 0 && nl_open(NETLINK_SOCK_DIAG, &nl, &ignored) == 0)
		(void)nl_tcp_find_sending(nl, note_socket, all, &none,
					  &ignored);
}

/* A connection that is too young to have stalled does not prove that visitors
 * are served. Returns whether it is kept for the next run. */
static bool
defer(struct visits_watch *w, struct handshake h)
{
	if (!h.is_undecided || h.was_deferred || w->count == DEFERRED_MAX)
		return false;
	h.is_undecided = false;
	h.was_deferred = true;
	w->deferred = mem_grow(w->deferred, w->count, &w->cap, sizeof(h));
	w->deferred[w->count++] = h;
	return true;
}

static void
take_deferred(struct visits_watch *w, struct handshakes *all)
{
	for (size_t i = 0; i < w->count; i++)
		all->v[all->count++] = w->deferred[i];
	w->count = 0;
}

static const char *
text_of(uint32_t address, struct arena *a)
{
	char text[IP_TEXT_MAX];

	ip_v4_format(address, text);
	return arena_strdup(a, text);
}

/* An answer for a device without a carrier is dropped before it is seen. */
static void
find_way_back(struct doctor_run *run, struct handshake *h)
{
	const struct ip caller = nl_ip_v4(h->syn.from);
	struct link l = { 0 };
	struct route_way way;
	struct err ignored;

	if (route_get(run->host, &caller, &way, &ignored) == 0)
		(void)link_get_index(run->host, way.link, &l, &ignored);
	h->visit.device = arena_strdup(&run->arena, l.name);
	h->visit.is_answered |= !l.running;
}

void
visits_close(struct visits_watch *w)
{
	fs_closep(&w->fd);
	mem_free(w->deferred);
	*w = (struct visits_watch){ .fd = -1 };
}

void
visits_check(struct visits_watch *w, struct doctor_run *run,
	     const struct host_check_order *o, struct host_check_result *ret)
{
	struct handshakes all = { 0 };
	bool wants_answers = o->wants_answers;
	struct err ignored;

	if (str_empty(o->ingress)) {
		visits_close(w);
		return;
	}
	if (!listen_for(&w->fd, o))
		return;
	if (o->takes_visits) {
		take_deferred(w, &all);
		read_handshakes(w->fd,
				link_find(run->host, run->bridge, &ignored), o,
				&all);
	}
	mark_stalled(&all);
	for (struct handshake *h = all.v; h < all.v + all.count; h++) {
		if (defer(w, *h))
			continue;
		h->visit.from = text_of(h->syn.from, &run->arena);
		h->visit.to = text_of(h->syn.to, &run->arena);
		if (h->visit.is_repeated && !h->visit.is_completed) {
			find_way_back(run, h);
			wants_answers = true; /* the next order would be late */
		}
		*array_push(&ret->visits, &run->arena) = h->visit;
	}
	(void)setsockopt(w->fd, SOL_PACKET, PACKET_IGNORE_OUTGOING,
			 &(int){ !wants_answers }, sizeof(int));
}
