/* outside.c - see outside.h. */
#include "net/doctor/outside.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_ether.h>
#include <linux/if_tun.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/listener.h"
#include "net/doctor/tap.h"
#include "net/netlink/link.h"
#include "net/netlink/netns.h"
#include "net/netlink/route.h"

/* The low bits of a SYN's sequence number say whose it is, and for which port.
 * The lowest is 0, so the acknowledgement number contains the same bits. */
#define SEQ_RUN UINT32_C(0xffffff00)
#define SEQ_PEER 0x80
_Static_assert(2 * HOST_CHECK_PORTS_MAX <= SEQ_PEER, "the bits suffice");
/* Above the kernel's default range for outgoing connections. */
#define SOURCE_PORT_FIRST 61000
#define SOURCE_PORTS 4500

/* How far a SYN and its answer have come. */
enum step {
	STEP_ARRIVED = 1,
	STEP_FORWARDED = 2, /* to the tasks' bridge */
	STEP_RETURNED = 4,  /* an answer has come from there */
	STEP_ACCEPTED = 8,  /* a SYN has gone back to the caller */
	STEP_REFUSED = 16,  /* a RST has */
};

struct look {
	struct host_check_order *o;
	int bridge; /* the index of the device */
	unsigned steps[CALLER_COUNT][HOST_CHECK_PORTS_MAX];
};

static struct segment
syn_of(const struct host_check_order *o, enum caller c, uint32_t nth)
{
	return (struct segment){
		.from = OWN_CALLER,
		.from_port = (uint16_t)(SOURCE_PORT_FIRST +
					(o->nonce >> 32) % SOURCE_PORTS),
		.to_port = (uint16_t)o->ports.v[nth].number,
		.seq = ((uint32_t)o->nonce & SEQ_RUN) |
		       (c == CALLER_PEER ? SEQ_PEER : 0) | nth << 1,
		.flags = SEGMENT_SYN,
	};
}

/* No socket has the source port, so the kernel resets any connection that is
 * answered. */
void
outside_call(const struct host_check_order *o)
{
	own_fd int fd = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
			       IPPROTO_TCP);
	struct sockaddr_in to = { .sin_family = AF_INET }, from = { 0 };
	socklen_t len = sizeof(from);
	uint32_t address;

	if (fd < 0 || !tap_read_address(o->call, &address))
		return;
	to.sin_addr.s_addr = htonl(address);
	if (connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0 ||
	    getsockname(fd, (struct sockaddr *)&from, &len) < 0)
		return;
	for (uint32_t i = 0; i < o->ports.count; i++) {
		struct segment s = syn_of(o, CALLER_PEER, i);
		uint8_t packet[SYN_BYTES];

		s.from = ntohl(from.sin_addr.s_addr);
		s.to = address;
		segment_write(&s, packet);
		if (s.to_port != 0)
			(void)send(fd, packet + SYN_IP_BYTES,
				   SYN_BYTES - SYN_IP_BYTES, 0);
	}
}

/* ---- the packet socket --------------------------------------------------- */

/* Takes the SYNs and RSTs of this run, and those from ports that wait for a
 * visitor. The last two statements refuse and accept. */
bool
outside_listen(struct outside *x, const struct host_check_order *o)
{
	const uint32_t run = (uint32_t)o->nonce & SEQ_RUN;
	struct sock_filter code[HOST_CHECK_PORTS_MAX + 16];
	uint32_t ports = 0, n = 0;

	for (uint32_t i = 0; i < o->ports.count; i++)
		ports += o->ports.v[i].wants_visitor;
	code[n++] = STATEMENT(BPF_LD | BPF_W | BPF_ABS,
			      (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL));
	code[n++] = JUMP(BPF_JEQ, ETH_P_IP, 0, ports + 12);
	code[n++] = STATEMENT(BPF_LD | BPF_B | BPF_ABS, 9);
	code[n++] = JUMP(BPF_JEQ, IPPROTO_TCP, 0, ports + 10);
	code[n++] = STATEMENT(BPF_LDX | BPF_B | BPF_MSH, 0);
	code[n++] = STATEMENT(BPF_LD | BPF_B | BPF_IND, 13);
	code[n++] = JUMP(BPF_JSET, SEGMENT_SYN | SEGMENT_RST, 0, ports + 7);
	for (uint32_t at = 4; at <= 8; at += 4) {
		code[n++] = STATEMENT(BPF_LD | BPF_W | BPF_IND, at);
		code[n++] = STATEMENT(BPF_ALU | BPF_AND | BPF_K, SEQ_RUN);
		code[n++] = JUMP(BPF_JEQ, run, ports + (at == 4 ? 5 : 2), 0);
	}
	code[n++] = STATEMENT(BPF_LD | BPF_H | BPF_IND, 0);
	for (uint32_t i = 0; i < o->ports.count; i++)
		if (o->ports.v[i].wants_visitor)
			code[n++] =
				JUMP(BPF_JEQ, (uint32_t)o->ports.v[i].number,
				     ports--, 0);
	code[n++] = STATEMENT(BPF_RET | BPF_K, 0);
	code[n++] = STATEMENT(BPF_RET | BPF_K, SYN_READ_MAX);
	return tap_listen(&x->tap, code, n);
}

static void
note_visitor(struct look *l, const struct segment *s)
{
	if (!tap_is_visitor(l->o, s->to, s->to_port, s->from))
		return;
	for (uint32_t i = 0; i < l->o->ports.count; i++)
		l->o->ports.v[i].has_visitor |=
			l->o->ports.v[i].number == s->from_port;
}

static void
note(struct look *l, const struct segment *s, const struct sockaddr_ll *at)
{
	const bool goes_out = at->sll_pkttype == PACKET_OUTGOING;
	const bool is_inside = at->sll_ifindex == l->bridge;
	const bool is_answer = (s->flags & SEGMENT_ACK) != 0;
	const uint32_t seq = is_answer ? s->ack : s->seq;
	unsigned *steps = &l->steps[seq & SEQ_PEER ? CALLER_PEER : CALLER_OWN]
				   [(seq & (SEQ_PEER - 1)) >> 1];

	if ((seq & SEQ_RUN) != ((uint32_t)l->o->nonce & SEQ_RUN)) {
		if (goes_out && is_answer && (s->flags & SEGMENT_SYN) &&
		    !is_inside)
			note_visitor(l, s);
	} else if (!is_answer && (s->flags & SEGMENT_SYN)) {
		*steps |= !goes_out   ? STEP_ARRIVED
			  : is_inside ? STEP_FORWARDED
				      : 0;
	} else if (is_answer && is_inside && !goes_out) {
		*steps |= STEP_RETURNED;
	} else if (is_answer && goes_out && !is_inside) {
		*steps |= s->flags & SEGMENT_SYN ? STEP_ACCEPTED : STEP_REFUSED;
	}
}

static void
take_packets(const struct outside *x, struct look *l)
{
	struct sockaddr_ll at;
	struct segment s;

	for (int i = 0; i < TAP_READS_MAX && tap_read(x->tap, &s, &at); i++)
		note(l, &s, &at);
}

/* ---- the own caller ------------------------------------------------------ */

/* The route is in the table local, which no routing rule can pass over. */
static int
set_up(struct nl *host, const char *name, struct err *e)
{
	const int link = link_find(host, name, e);
	char path[NL_PATH_MAX];
	int r = link;

	snprintf(path, sizeof(path), "net/ipv6/conf/%s/disable_ipv6", name);
	(void)sysctl_set(path, "1", e); /* a kernel may have no IPv6 */
	/* The first check cannot wait until net/egress notices the device. */
	snprintf(path, sizeof(path), "net/ipv4/conf/%s/forwarding", name);
	(void)sysctl_set(path, "1", e); /* or the check reports it */
	if (link >= 0)
		r = link_up(host, link, e);
	if (r >= 0)
		r = route_add(host,
			      &(struct route){ .to = { nl_ip_v4(OWN_CALLER),
						       NL_V4_BITS + 32 },
					       .link = link,
					       .table = RT_TABLE_LOCAL },
			      e);
	return r;
}

/* Recreates the device if another program has changed it. */
static void
open_tun(struct outside *x, struct nl *host)
{
	const struct ip caller = nl_ip_v4(OWN_CALLER);
	struct ifreq q = { .ifr_flags = IFF_TUN | IFF_NO_PI };
	struct route_way way;
	struct err ignored;

	snprintf(q.ifr_name, sizeof(q.ifr_name), "c%s", x->bridge);
	if (x->tun >= 0 && route_get(host, &caller, &way, &ignored) == 0 &&
	    way.link == link_find(host, q.ifr_name, &ignored))
		return;
	fs_closep(&x->tun);
	x->tun = open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK);
	if (x->tun >= 0 && (ioctl(x->tun, TUNSETIFF, &q) < 0 ||
			    set_up(host, q.ifr_name, &ignored) < 0))
		fs_closep(&x->tun);
}

/* Sends the SYNs, or the RSTs that abort their connections. */
static void
send_own(const struct outside *x, struct nl *host,
	 const struct host_check_order *o, enum segment_flag flag)
{
	uint32_t usual = 0, k = 0;

	while (k < o->addresses.count &&
	       !tap_is_local(host, o->addresses.v[k], &usual))
		k++;
	for (uint32_t i = 0; x->tun >= 0 && i < o->ports.count; i++) {
		struct segment s = syn_of(o, CALLER_OWN, i);
		uint8_t packet[SYN_BYTES];

		s.to = usual;
		s.flags = (uint8_t)flag;
		s.seq += flag == SEGMENT_RST;
		if (str_empty(o->ports.v[i].address)
			    ? k == o->addresses.count
			    : !tap_is_local(host, o->ports.v[i].address, &s.to))
			continue;
		segment_write(&s, packet);
		(void)!write(x->tun, packet, sizeof(packet));
	}
}

/* ---- the check ----------------------------------------------------------- */

static bool
is_answered(unsigned steps)
{
	return (steps & STEP_ACCEPTED) ||
	       ((steps & STEP_REFUSED) && (steps & STEP_RETURNED));
}

/* A port of the proxy that refuses may have lost its proxy, which is not the
 * firewall's fault. */
static enum sighting
sighting_of(unsigned steps, bool is_listened_on)
{
	if (is_answered(steps) ||
	    (steps & (STEP_FORWARDED | STEP_RETURNED)) == STEP_FORWARDED)
		return SIGHTING_ANSWERED;
	return (steps & STEP_ARRIVED) && is_listened_on ? SIGHTING_DROPPED
							: SIGHTING_NONE;
}

static bool
is_complete(const struct outside *x, const struct look *l)
{
	for (uint32_t i = 0; i < l->o->ports.count; i++)
		if ((x->tun >= 0 && !is_answered(l->steps[CALLER_OWN][i])) ||
		    (l->o->awaits_peer && str_empty(l->o->ports.v[i].address) &&
		     !is_answered(l->steps[CALLER_PEER][i])))
			return false;
	return true;
}

/* Returns whether a port waits for a visitor. */
static bool
conclude(const struct look *l)
{
	bool waits = false;

	for (uint32_t i = 0; i < l->o->ports.count; i++) {
		struct checked_port *p = &l->o->ports.v[i];
		const unsigned own = l->steps[CALLER_OWN][i];
		const unsigned peer = l->steps[CALLER_PEER][i];
		const bool is_listened_on = p->is_forwarded ||
					    !((own | peer) & STEP_REFUSED) ||
					    listener_has_port(p->number);

		p->own = sighting_of(own, is_listened_on);
		p->peer = sighting_of(peer, is_listened_on);
		waits |= p->wants_visitor;
	}
	return waits;
}

void
outside_check(struct outside *x, struct nl *host, struct host_check_order *o)
{
	struct pollfd tap = { x->tap, .events = POLLIN };
	struct look l = { .o = o };
	uint8_t answer[SYN_READ_MAX];
	uint64_t until_ms, now_ms;
	struct err ignored;

	l.bridge = link_find(host, x->bridge, &ignored);
	open_tun(x, host);
	take_packets(x, &l); /* visitors may have filled its queue */
	send_own(x, host, o, SEGMENT_SYN);
	until_ms = clock_mono_ms() + o->timeout_ms;
	do {
		now_ms = clock_mono_ms();
		take_packets(x, &l);
	} while (!is_complete(x, &l) && now_ms < until_ms &&
		 poll(&tap, 1, (int)(until_ms - now_ms)) >= 0);
	send_own(x, host, o, SEGMENT_RST);
	for (int i = 0; x->tun >= 0 && i < TAP_READS_MAX; i++)
		if (read(x->tun, answer, sizeof(answer)) < 0)
			break;
	if (!conclude(&l))
		fs_closep(&x->tap);
}

void
outside_close(struct outside *x)
{
	fs_closep(&x->tap);
	fs_closep(&x->tun);
}
