/*
 * host_check.h - one run of the checks that each node repeats: the order for
 * the driver (net/doctor/routine.h), and the driver's observations. core/checks
 * evaluates them.
 *
 * A port is checked with a single SYN. The handshake is never completed, so no
 * program sees a connection. Each port gets one SYN from a caller that appears
 * to this host to be external, and one from another host.
 */
#ifndef CORE_PROTOCOL_HOST_CHECK_H
#define CORE_PROTOCOL_HOST_CHECK_H

#include "core/protocol/finding.h"
#include "core/protocol/port_claims.h"

#define HOST_CHECK_PORTS_MAX 64
#define HOST_CHECK_HOSTS_MAX 64
#define HOST_CHECK_VISITS_MAX 64
#define HOST_CHECK_ADDRESSES 3 /* the floating one or "", and two own ones */
#define HOST_CHECK_CHAINS_MAX 12

enum caller { CALLER_OWN, CALLER_PEER, CALLER_COUNT };

enum sighting {
	SIGHTING_NONE,	   /* the SYN was not sent, or has not arrived */
	SIGHTING_ANSWERED, /* or passed on to a task, which is silent */
	SIGHTING_DROPPED,  /* by this host; also if it was rejected */
};

struct checked_port {
	uint64_t number;
	bool is_forwarded;   /* to a task or the routing mesh */
	bool wants_visitor;  /* watch for one, until the next run */
	const char *address; /* if it is open only there */
	/* In the result: */
	uint64_t own, peer; /* enum sighting */
	bool has_visitor;   /* a caller outside of the cluster got an answer */
};

/* Whether the host's firewall admits a public address. */
enum port_verdict { PORT_UNKNOWN, PORT_OPEN, PORT_CLOSED };

/* A port to which the host's firewall applies. */
struct exposed_port {
	uint64_t number;
	bool is_udp;
	const char *address; /* if it is open only there */
	uint64_t verdict;    /* in the result: enum port_verdict */
};
struct exposed_ports {
	struct exposed_port *v;
	uint32_t count;
};

/* The first process of a task. */
struct checked_program {
	const char *task; /* its name */
	int64_t pid;
	const char *stopped; /* in the result: PIDs, between spaces */
	const char *task_id;
};

/* A connection to the proxy that was opened from outside the cluster. */
struct visit {
	const char *from, *to; /* addresses */
	bool is_completed;
	bool is_repeated; /* the caller has sent its SYN again */
	bool is_stalled;  /* it has completed, but the responses get lost */
	/* The rest is only known with wants_answers. */
	bool is_answered;
	const char *device; /* of the route to the caller */
};

struct host_check_order {
	uint64_t nonce; /* marks the packets of this run */
	/* If not empty, this node only acts as the other host. It immediately
	 * sends the SYNs to this address, and reports no result. */
	const char *call;
	LIST_OF(struct checked_port) ports;
	struct strings addresses; /* the own caller takes the first local one */
	struct strings insiders;  /* addresses that do not count as visitors */
	bool awaits_peer;
	bool has_tasks;
	const char *ingress;	   /* an address that the proxy must reach */
	struct strings down_hosts; /* do they accept connections for routes? */
	uint64_t timeout_ms;
	LIST_OF(struct checked_program) programs;
	bool tries_runtime;
	bool takes_visits;     /* those since the last such run */
	bool wants_answers;    /* to visitors, from now on; that costs more */
	bool refuses_visitors; /* until the next run */
	struct exposed_ports exposed;
	const char *admission_error; /* set by the driver; see egress.h */
};

/* A chain of another program that may drop packets. */
struct foreign_chain {
	const char *family, *table,
		*name; /* only letters, digits, -, _ and . */
	uint64_t hook; /* enum chain_hook */
};
enum chain_hook { HOOK_PREROUTING = 1, HOOK_INPUT, HOOK_FORWARD, HOOK_OUTPUT };

struct firewall {
	const char *bridge; /* of the tasks */
	bool has_ufw, has_firewalld, has_legacy;
	LIST_OF(struct foreign_chain) chains;
};

struct host_check_result {
	uint64_t nonce;
	bool is_listening; /* the other host may send now; the result follows */
	LIST_OF(struct finding) findings;
	LIST_OF(struct checked_port) ports;
	bool misses_ingress;
	/* The way to other networks, as "via GATEWAY dev DEVICE", or "". */
	const char *default_route;
	struct firewall firewall;  /* only after a miss */
	struct strings open_hosts; /* among down_hosts */
	LIST_OF(struct checked_program) stopped;
	LIST_OF(struct visit) visits; /* the first ones */
	struct exposed_ports exposed;
	/* If set, this is no run's result, and has nothing else. The driver
	 * sends it whenever it has tried to open the published ports. */
	struct port_claims *claims;
};

extern const struct type host_check_order_type, host_check_result_type;
extern const struct type exposed_port_type;

uint64_t exposed_ports_hash(const struct exposed_ports *all);

#endif
