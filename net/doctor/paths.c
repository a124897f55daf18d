/*
 * paths.c - checks whether VXLAN packets arrive from the peers, up to which
 * size, and with correct checksums. Each checked node creates a VXLAN device in
 * a temporary namespace, with all peers in its forwarding tables, sends UDP
 * packets to each of them, and records what it receives. Each node sends
 * whether or not it receives anything, so a failure shows its direction. A node
 * stops early once it has all packets of each peer, and each peer has confirmed
 * the same. If a confirmation is lost, the check only takes longer.
 *
 * The device copies DF from the inner packet. A packet with DF must arrive in
 * one piece; one without may be fragmented, as packets of the overlay networks
 * are. Some packets have no inner checksum, to find cards that compute it
 * wrongly. All packets are untrusted input and are parsed by
 * doctor_packet_read() only.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <linux/netlink.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/overlay/fact.h"
#include "net/doctor/doctor_impl.h"
#include "net/doctor/packet.h"
#include "net/netlink/addr.h"
#include "net/netlink/batch.h"
#include "net/netlink/neigh.h"
#include "net/netlink/netns.h"
#include "net/netlink/route.h"
#include "exec/os/clock.h"
#include "net/netlink/xfrm.h"

#define ROUNDS 14 /* other nodes may start later */
#define ROUND_MS 300
#define INNER_BASE 0x64400000 /* 100.64.0.0/10; the node's index is added */
#define INNER_BITS 10
#define INNER_PORT 7946
#define DEVICE "probe"
#define UNDERLAY_MIN 576
#define UNDERLAY_MAX 65000
#define UDP_HEADERS 28 /* IPv4 and UDP */
#define OVERHEAD_V4 50 /* Ethernet, VXLAN, UDP and IP headers */
#define OVERHEAD_V6 70
#define ESP_PADDING_MAX 3
#define AGAIN_MS 100 /* between attempts */
#define AGAIN_MAX 10 /* while the VNI is in use */
#define POLICY_TRIES 30
#define RECEIVE_BYTES (4 << 20)
#define SMALL 200 /* bytes of a whole packet */

/* Common path MTUs, tried to find the largest that works when the full size
 * does not. */
static const uint16_t ladder[] = { 576,	 1024, 1280, 1300, 1320, 1340,
				   1360, 1380, 1400, 1420, 1440, 1450,
				   1460, 1470, 1480, 1492, 1500, 2000,
				   4000, 8000, 8900, 8950, 8980, 9000 };

enum progress { HEARD_NOTHING, HEARD_SOME, HEARD_ALL };

struct partner {
	enum progress reported; /* when this node last sent to it */
	bool has_all;		/* of this node's packets */
};

struct paths {
	struct doctor_run *run;
	struct partner *partners; /* in the order of run->peers */
	struct ip local;
	uint32_t overhead, full; /* full: largest outer packet, in bytes */
	int device;		 /* index, in the namespace */
	struct nl *nl;		 /* of the namespace */
	int socks[PACKET_KINDS];
	int in;			     /* the element of socks that is bound */
	uint8_t bytes[UNDERLAY_MAX]; /* zeros after the header */
};

/* ---- inner addresses ------------------------------------------------- */

static uint32_t
inner_address(uint64_t index)
{
	return INNER_BASE + (uint32_t)index;
}

static void
inner_mac(uint64_t index, uint8_t ret[MAC_LEN])
{
	ret[0] = 0x02; /* locally administered */
	ret[1] = 0x53;
	ret[2] = (uint8_t)(index >> 24);
	ret[3] = (uint8_t)(index >> 16);
	ret[4] = (uint8_t)(index >> 8);
	ret[5] = (uint8_t)index;
}

/* ---- the device ------------------------------------------------------ */

/* Behind NAT the kernel chooses the source address, as for the overlay
 * networks. Returns the device of the route to a peer, or -1. */
static int
find_behind_nat(struct paths *p)
{
	struct doctor_run *run = p->run;

	for (uint32_t i = 0; i < run->order.peers.count; i++) {
		char own[IP_TEXT_MAX];
		struct route_way way;
		struct err ignored;
		struct ip to;

		if (!ip_parse(str_or(run->order.peers.v[i].data_addr, ""),
			      &to) ||
		    !ip_is_v4(&to) ||
		    route_get(run->host, &to, &way, &ignored) < 0)
			continue;
		ip_v4_format(ip_v4(&way.source), own);
		doctor_found(run, FINDING_BEHIND_NAT, run->order.data_addr,
			     own);
		p->local = (struct ip){ 0 };
		return way.link;
	}
	return -1;
}

/* Finds the largest packet that the underlay takes. Returns false after adding
 * a finding that says why it cannot. */
static bool
find_underlay(struct paths *p)
{
	struct doctor_run *run = p->run;
	const char *addr = str_or(run->order.data_addr, "");
	struct link l;
	struct err e;
	char mtu[32];
	int link;

	if (!ip_parse(addr, &p->local)) {
		doctor_found(run, FINDING_NO_DATA_ADDR, addr, NULL);
		return false;
	}
	p->overhead = ip_is_v4(&p->local) ? OVERHEAD_V4 : OVERHEAD_V6;
	if (run->order.is_encrypted)
		p->overhead += ENCRYPTION_OVERHEAD + ENCRYPTION_UDP_OVERHEAD +
			       ESP_PADDING_MAX;
	link = addr_find(run->host, &p->local, &e);
	if (link == -EADDRNOTAVAIL && ip_is_v4(&p->local))
		link = find_behind_nat(p);
	if (link < 0 || link_get_index(run->host, link, &l, &e) < 0) {
		doctor_found(run, FINDING_NO_DATA_ADDR, addr, NULL);
		return false;
	}
	p->full = (uint32_t)min_u64(l.mtu, UNDERLAY_MAX);
	if (p->full >= UNDERLAY_MIN)
		return true;
	snprintf(mtu, sizeof(mtu), "%u", l.mtu);
	doctor_found(run, FINDING_LINK_MTU, l.name, mtu);
	return false;
}

static int
add_device(struct paths *p, int netns, struct err *e)
{
	struct vxlan v = {
		.name = DEVICE,
		.netns_fd = netns,
		.id = DOCTOR_VNI,
		.port = (uint16_t)p->run->order.data_path_port,
		.source_port =
			p->run->order.is_encrypted ? FACT_ESP_SOURCE_PORT : 0,
		.local = p->local,
		.inherit_df = true,
		.mtu = p->full - p->overhead,
	};
	struct addr a = {
		.net = { nl_ip_v4(inner_address(p->run->order.index)),
			 NL_V4_BITS + INNER_BITS },
	};
	int r;

	inner_mac(p->run->order.index, v.mac);
	r = link_add_vxlan(p->run->host, &v, e);
	/* The kernel needs a moment to end the namespace of a daemon that
	 * crashed. */
	for (int i = 0; r == -EEXIST && i < AGAIN_MAX; i++) {
		(void)poll(NULL, 0, AGAIN_MS);
		r = link_add_vxlan(p->run->host, &v, e);
	}
	if (r < 0)
		return r;
	r = link_find(p->nl, DEVICE, e);
	if (r < 0)
		return r;
	p->device = a.link = r;
	r = addr_add(p->nl, &a, e);
	return r < 0 ? r : link_up(p->nl, p->device, e);
}

static int
add_peers(struct paths *p, struct err *e)
{
	owned(nl_batch_freep) struct nl_batch *b = nl_batch_new(p->nl);
	const struct doctor_run *run = p->run;
	int r;

	for (uint32_t i = 0; i < run->order.peers.count; i++) {
		const struct doctor_check_peer *peer = &run->order.peers.v[i];
		struct neigh n = { .link = p->device,
				   .ip = nl_ip_v4(inner_address(peer->index)) };
		struct fdb f = { .link = p->device };

		if (!ip_parse(str_or(peer->data_addr, ""), &f.vtep))
			continue;
		inner_mac(peer->index, n.mac);
		inner_mac(peer->index, f.mac);
		neigh_set_request(nl_batch_next(b), &n);
		fdb_set_request(nl_batch_next(b), &f);
	}
	r = nl_batch_send(b, NULL, NULL, e);
	/* Ignore errors for single peers, such as one of the other address
	 * family: it shows up as unreachable. */
	return r < 0 ? r : 0;
}

/* ---- sockets --------------------------------------------------------- */

static int
open_socket(enum packet_kind kind, struct err *e)
{
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int one = 1, room = RECEIVE_BYTES;
	/* Both modes ignore the path MTU that ICMP reported. */
	int df = kind == PACKET_UNBROKEN ? IP_PMTUDISC_PROBE
					 : IP_PMTUDISC_INTERFACE;

	if (fd < 0 ||
	    setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &df, sizeof(df)) < 0 ||
	    (kind == PACKET_PLAIN &&
	     setsockopt(fd, SOL_SOCKET, SO_NO_CHECK, &one, sizeof(one)) < 0)) {
		int code = -errno;

		if (fd >= 0)
			close(fd);
		return err_set(e, code, "cannot open a socket: %s",
			       strerror(-code));
	}
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof(room));
	return fd;
}

static int
open_sockets(struct paths *p, struct err *e)
{
	struct sockaddr_in at = { .sin_family = AF_INET,
				  .sin_port = htons(INNER_PORT) };

	for (int i = 0; i < PACKET_KINDS; i++) {
		p->socks[i] = open_socket((enum packet_kind)i, e);
		if (p->socks[i] < 0)
			return p->socks[i];
	}
	p->in = p->socks[PACKET_SUMS];
	at.sin_addr.s_addr = htonl(inner_address(p->run->order.index));
	if (bind(p->in, (struct sockaddr *)&at, sizeof(at)) < 0)
		return err_set(e, -errno, "cannot bind a socket: %s",
			       strerror(errno));
	return 0;
}

/* ---- packets --------------------------------------------------------- */

static bool
has_all(const struct peer_finding *f)
{
	return f->sums && f->plain && f->full != 0 && f->unbroken >= f->full &&
	       f->broken >= f->full;
}

static enum progress
progress_of(const struct peer_finding *f)
{
	if (has_all(f))
		return HEARD_ALL;
	return f->full != 0 ? HEARD_SOME : HEARD_NOTHING;
}

/* The overlay networks use the lowest MTU of their nodes, so a peer gets no
 * larger packets than it sends itself. */
static uint32_t
full_for(const struct paths *p, uint32_t peer)
{
	const uint64_t its = p->run->peers[peer].full;

	return its != 0 ? (uint32_t)max_u64(its, UNDERLAY_MIN) : p->full;
}

/* size is that of the outer packet. Packets that the kernel rejects count as
 * lost. */
static void
send_one(struct paths *p, uint32_t peer, enum packet_kind kind, uint32_t size)
{
	const struct doctor_run *run = p->run;
	struct sockaddr_in at = {
		.sin_family = AF_INET,
		.sin_port = htons(INNER_PORT),
		.sin_addr.s_addr =
			htonl(inner_address(run->order.peers.v[peer].index)),
	};
	struct doctor_packet packet = { .kind = kind,
					.number = run->order.number,
					.from = (uint32_t)run->order.index,
					.size = size,
					.full = full_for(p, peer),
					.has_all = has_all(&run->peers[peer]) };
	size_t len = size - p->overhead - UDP_HEADERS;

	check(size <= p->full && len >= PACKET_HEAD);
	doctor_packet_write(&packet, p->bytes);
	(void)sendto(p->socks[kind], p->bytes, len, MSG_DONTWAIT,
		     (struct sockaddr *)&at, sizeof(at));
}

static void
send_each_kind(struct paths *p, uint32_t peer)
{
	send_one(p, peer, PACKET_SUMS, SMALL);
	send_one(p, peer, PACKET_PLAIN, SMALL);
	send_one(p, peer, PACKET_UNBROKEN, full_for(p, peer));
	send_one(p, peer, PACKET_BROKEN, full_for(p, peer));
	p->partners[peer].reported = progress_of(&p->run->peers[peer]);
}

static void
send_round(struct paths *p, int round)
{
	for (uint32_t i = 0; i < p->run->order.peers.count; i++) {
		send_each_kind(p, i);
		for (size_t j = 0; round % 4 == 1 && j < ARRAY_LEN(ladder); j++)
			if (ladder[j] < full_for(p, i))
				send_one(p, i, PACKET_UNBROKEN, ladder[j]);
	}
}

/* Answers new progress without waiting for the next round. Returns true if all
 * kinds have passed in both directions, with each peer. */
static bool
answer(struct paths *p)
{
	bool is_done = true;

	for (uint32_t i = 0; i < p->run->order.peers.count; i++) {
		const enum progress progress = progress_of(&p->run->peers[i]);

		if (p->partners[i].reported != progress)
			send_each_kind(p, i);
		is_done &= progress == HEARD_ALL && p->partners[i].has_all;
	}
	return is_done;
}

static void
note(struct paths *p, uint32_t peer, const struct doctor_packet *packet)
{
	struct peer_finding *f = &p->run->peers[peer];

	p->partners[peer].has_all |= packet->has_all;
	f->full = min_u64(packet->full, p->full);
	switch (packet->kind) {
	case PACKET_SUMS:
		f->sums = true;
		break;
	case PACKET_PLAIN:
		f->plain = true;
		break;
	case PACKET_UNBROKEN:
		f->unbroken = max_u64(f->unbroken, packet->size);
		break;
	case PACKET_BROKEN:
		f->broken = max_u64(f->broken, packet->size);
		break;
	}
}

static void
take(struct paths *p)
{
	uint8_t bytes[PACKET_HEAD];
	struct doctor_packet packet;
	ssize_t len;

	/* Reads only the header; the truncated rest is padding. */
	while ((len = recv(p->in, bytes, sizeof(bytes), MSG_DONTWAIT)) >= 0) {
		struct doctor_run *run = p->run;

		if (!doctor_packet_read(bytes, (size_t)len, &packet) ||
		    packet.number != run->order.number)
			continue;
		for (uint32_t i = 0; i < run->order.peers.count; i++)
			if (run->order.peers.v[i].index == packet.from)
				note(p, i, &packet);
	}
}

static void
exchange(struct paths *p)
{
	uint64_t began = clock_mono_ms(), now = began;
	int round = 0;

	while (now < began + ROUNDS * ROUND_MS && !atomic_load(p->run->stop)) {
		struct pollfd in = { .fd = p->in, .events = POLLIN };

		if (now >= began + (uint64_t)round * ROUND_MS)
			send_round(p, round++);
		take(p);
		if (answer(p))
			return;
		(void)poll(&in, 1, 50);
		now = clock_mono_ms();
	}
	take(p); /* packets that arrived while this thread was delayed */
}

/* ---- the whole check ------------------------------------------------- */

static int
probe(void *ctx, struct err *e)
{
	struct paths *p = ctx;
	int r = open_sockets(p, e);

	if (r == 0)
		exchange(p);
	for (int i = 0; i < PACKET_KINDS; i++)
		if (p->socks[i] >= 0)
			close(p->socks[i]);
	return r;
}

/* Creates a namespace that only its descriptor keeps alive. The thread returns
 * to its own. */
static int
make_namespace(struct err *e)
{
	int own = netns_open("/proc/thread-self/ns/net", e), fd;

	if (own < 0)
		return own;
	if (unshare(CLONE_NEWNET) < 0) {
		fd = err_set(e, -errno, "cannot create a network namespace: %s",
			     strerror(errno));
	} else {
		fd = netns_open("/proc/thread-self/ns/net", e);
		if (setns(own, CLONE_NEWNET) < 0)
			fatal("cannot return to this process's network "
			      "namespace");
	}
	close(own);
	return fd;
}

static void
conclude(struct doctor_run *run)
{
	for (uint32_t i = 0; i < run->order.peers.count; i++)
		run->peers[i].no_vxlan = !has_all(&run->peers[i]);
}

static int
try_paths(struct paths *p, struct err *e)
{
	int netns = make_namespace(e), r;

	if (netns < 0)
		return netns;
	r = nl_open_in(netns, NETLINK_ROUTE, &p->nl, e);
	if (r == 0)
		r = add_device(p, netns, e);
	if (r == 0)
		r = add_peers(p, e);
	if (r == 0)
		r = netns_do(netns, probe, p, e);
	if (p->device != 0)
		(void)link_delete(p->nl, DEVICE, &(struct err){ 0 });
	nl_close(p->nl);
	close(netns);
	return r;
}

static bool
see_policy(void *ctx, const struct xfrm_policy *policy)
{
	*(bool *)ctx |=
		policy->blocks && policy->source_port == FACT_ESP_SOURCE_PORT;
	return true;
}

/* Without the policy that blocks plain text, a probe that arrives would prove
 * nothing about encryption. Right after a join or a change of the setting, the
 * overlay's thread may still be adding it. */
static int
check_encrypts(struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	bool blocks = false;

	(void)nl_open(NETLINK_XFRM, &nl, e); /* or there is no policy */
	for (int i = 0; nl != NULL && !blocks && i < POLICY_TRIES; i++) {
		if (i > 0)
			(void)poll(NULL, 0, AGAIN_MS);
		(void)xfrm_policy_each(nl, 0, see_policy, &blocks, e);
	}
	return blocks ? 0
		      : err_set(e, -ENOENT,
				"the cluster encrypts its traffic, but "
				"encryption is not set up on this host");
}

void
doctor_check_paths(struct doctor_run *run)
{
	struct paths p = { .run = run, .socks = { -1, -1, -1, -1 } };
	struct err e;

	/* A single-node cluster has no data path yet. */
	if (run->order.peers.count == 0 || str_empty(run->order.data_addr))
		return;
	if (!find_underlay(&p))
		return;
	p.partners = arena_array(&run->arena, run->order.peers.count,
				 sizeof(*p.partners));
	if ((run->order.is_encrypted && check_encrypts(&e) < 0) ||
	    try_paths(&p, &e) < 0)
		doctor_found(run, FINDING_NO_PROBES, NULL, e.msg);
	else
		conclude(run);
}
