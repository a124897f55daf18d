/*
 * fact.h - a fact is one thing that a node's kernel must hold for the networks.
 * Its key says what it is, its value how it is configured. The wanted state and
 * the kernel's state are both arrays of facts, sorted by key, so their
 * difference is the work to be done.
 *
 * Facts are created in the order of their kinds and removed in the opposite
 * order. A fact of a network can exist only with that network's FACT_SPACE, and
 * disappears with it.
 *
 *   GUARD     host: drops unencrypted VXLAN packets of an encrypted network
 *   SENDER    host: accepts a network's VXLAN packets from this node. The
 *             SENDER of 0.0.0.0 or :: rejects all others of that family
 *   STATE     host: an ESP security association, one direction of one pair
 *   POLICY    host: encrypts packets to a peer's VXLAN port with a STATE
 *   SPACE     a network's namespace with the bridge "br0" and the VXLAN device
 *             "vx0"; that of the ingress network also has a link to the host
 *   ADDRESS   an address on br0: the node's own in the network, and the VIPs
 *   CALLER    another node's load balancer, on the ingress network: tasks may
 *             answer these, and send to nobody else
 *   PEER      an endpoint on another node: neighbour entry, and FDB entry to
 *             that node's VTEP
 *   HOLD      TCP connections to a SERVICE wait instead of being refused
 *   SERVICE   an address and port of the load balancer
 *   BACKEND   a destination of a SERVICE, with a weight (0: no new connections)
 *   SELF      a task of this node that the load balancer may connect to itself:
 *             needs masquerading
 *   TASK      a task's interface: veth from br0 to the task's namespace
 *   RETURN    in a task's namespace: return route for connections that came
 *             through that load balancer (connection mark, rule and route)
 *   RESOLVER  in a task's namespace: DNS at 127.0.0.11
 */
#ifndef CORE_OVERLAY_FACT_H
#define CORE_OVERLAY_FACT_H

#include "core/base/id.h"
#include "core/base/ip.h"

enum fact_kind {
	FACT_GUARD = 1,
	FACT_SENDER,
	FACT_STATE,
	FACT_POLICY,
	FACT_SPACE,
	FACT_ADDRESS,
	FACT_CALLER,
	FACT_PEER,
	FACT_HOLD,
	FACT_SERVICE,
	FACT_BACKEND,
	FACT_SELF,
	FACT_TASK,
	FACT_RETURN,
	FACT_RESOLVER,
	FACT_KIND_COUNT,
};

enum fact_flag {
	FACT_INGRESS = 1,   /* SPACE: of the ingress network */
	FACT_ENCRYPTED = 2, /* SPACE */
	/* any kind, only as found in the kernel: incomplete */
	FACT_BROKEN = 4,
	FACT_HASHED = 8, /* SERVICE of one port: by the source address */
	/* PEER, only as wanted: a task on a dead node that the managers have
	 * given up. Its connections are reset, but it stays reachable, because
	 * it may still be serving if only its daemon is dead. */
	FACT_LOST = 16,
};

/*
 * The kernel counts the packets of a STATE, and the peer rejects numbers that
 * it has seen. So a STATE that was lost, by a reboot or a manual change, cannot
 * be created again with the same SPI. Therefore each node has an epoch, a
 * random number that changes after such a loss. The SPI depends on the epochs
 * of both ends, which the nodes exchange (epochs.h).
 */

/*
 * UDP source port of the VXLAN packets of encrypted networks, and of no others.
 * The kernel's IPsec policies match it, so they work whatever happens to the
 * firewall's rules. The usual purpose of the source port, to distinguish flows,
 * does not apply to encrypted packets.
 */
#define FACT_ESP_SOURCE_PORT 789

#define FACT_KEY_BYTES 20 /* ESP: 16 for AES-128, 4 for the salt */

/*
 * Compared with memcmp(): start with fact_init(), and set only the fields that
 * the kind uses. The order of the fields keeps together a network's facts of
 * one kind, the backends of a service, and the facts of a task in a network.
 * MAC addresses follow from IP addresses: 02:42 and the four bytes of the IPv4
 * address. Our IPv6 addresses end with those bytes too.
 */
struct fact {
	struct fact_key {
		uint8_t kind;  /* enum fact_kind */
		uint8_t proto; /* HOLD to BACKEND: IPPROTO_*; 0: all */
		/* HOLD to BACKEND: the port; 0: all ports, which are kept.
		 * GUARD, SENDER, POLICY: UDP port of VXLAN. */
		uint16_t port;
		/*
		 * The network's VXLAN ID, also in GUARD and SENDER. 0: not part
		 * of a network, such as STATE and POLICY, which are between two
		 * nodes.
		 */
		uint32_t vni;
		char task[ID_LEN + 3]; /* TASK, RETURN, RESOLVER: task ID */
		/*
		 * ADDRESS, CALLER, PEER, SELF: the address. HOLD to BACKEND:
		 * the VIP. RETURN: the load balancer. TASK: the task's address.
		 * SENDER, STATE, POLICY: source.
		 */
		struct ip ip;
		/* BACKEND: the task; STATE, POLICY: the peer */
		struct ip to;
		uint16_t to_port; /* BACKEND; 0: port is kept */
		uint16_t pad;
		uint32_t spi; /* STATE */
	} key;
	struct fact_value {
		uint32_t flags; /* enum fact_flag */
		uint32_t mtu;	/* SPACE, TASK: of the network */
		/* SPACE: UDP port of VXLAN. GUARD, STATE: UDP port that carries
		 * ESP; 0: ESP is sent as it is. */
		uint16_t port;
		uint16_t weight; /* BACKEND: 0 or 1 */
		uint16_t nth;	 /* TASK: device "ethN"; or FACT_GUEST */
		uint16_t bits;	 /* ADDRESS, TASK: prefix length, of 128 */
		struct ip vtep;	 /* SPACE: of this node; PEER: its node's */
		uint32_t spi;	 /* POLICY: SPI of its STATE */
		/* TASK, RETURN, RESOLVER: process in the namespace */
		int32_t pid;
		uint64_t born; /* start time of that process, in ticks */
		uint8_t secret[FACT_KEY_BYTES]; /* STATE */
		/* SPACE of the ingress network: its address on the egress
		 * network. The gateway is the first address of that subnet. */
		uint32_t leg;
		uint32_t leg_bits;
		/* STATE, only as wanted: it must not be created once the host's
		 * epoch differs from this one. 0: no such condition. */
		uint32_t epoch;
	} value;
};

/*
 * Value of nth for a TASK and its RESOLVER in a namespace that this program did
 * not create. It has other devices and rules, so the device is named after the
 * network, and nothing is changed that the TASK does not need.
 */
#define FACT_GUEST UINT16_MAX

/* The IPv6 address that belongs to an IPv4 address of the ingress network: a
 * fixed prefix, and the four bytes. */
#define FACT_IPV6_BITS 96
struct ip fact_ipv6(const struct ip *v4);

/* Rendezvous hashing for FACT_HASHED: a client goes to the backend with the
 * highest score. So only the clients of a backend that is added or removed are
 * reassigned. */
uint64_t fact_score(uint64_t client, uint32_t backend);

void fact_init(struct fact *f, enum fact_kind kind, uint32_t vni);
int fact_compare_keys(const struct fact_key *a, const struct fact_key *b);
bool fact_same_value(const struct fact *a, const struct fact *b);

/* A growing list. Free v with mem_free(). */
struct facts {
	struct fact *v;
	size_t count, cap;
};
void facts_add(struct facts *f, const struct fact *fact);

/* The difference between two sets of facts. Each key occurs at most once. */
struct fact_changes {
	const struct fact *put; /* new, or with a new value */
	size_t put_count;
	const struct fact *gone;
	size_t gone_count;
};
/* Sorts by key and removes duplicates, of which the last one stays. Returns the
 * new count. Cheap if v is already sorted. */
size_t facts_sort(struct fact *v, size_t count);

/* Describes a fact for messages: "the VXLAN device of network 4097", "backend
 * 10.0.1.3:80/tcp of 10.0.1.2:80 on network 4097". Contains no keys. */
#define FACT_TEXT_MAX 192
void fact_text(const struct fact *f, char ret[FACT_TEXT_MAX]);
/* Explains why the kernel has refused the fact with this -errno. Returns NULL
 * if the code alone does not explain it. */
const char *fact_why(const struct fact *f, int code);

#endif
