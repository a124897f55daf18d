/*
 * floating.h - an address that one of several hosts has at a time.
 *
 * The leader lists the candidates (core/floating). On a shared link
 * they elect the holder (core/floating/election.h), and the tables only record
 * it. For an address with a hook, the leader chooses.
 */
#ifndef CORE_MODEL_FLOATING_H
#define CORE_MODEL_FLOATING_H

#include "core/model/hook.h"
#include "core/model/object.h"

#define FLOATING_MAX 32	   /* in a cluster */
#define FLOATING_IPS_MAX 8 /* that move together */
#define FLOATING_CANDIDATES_MAX 16
#define FLOATING_MOVE_MS 5000 /* a move without a hook is given up then */
#define FLOATING_FINISH_S 60  /* a drain waits so long for open connections */

struct floating_spec {
	const char *name;
	struct strings ips;
	struct strings constraints;
	const char *interface; /* empty: the one whose subnet has the IPs */
	struct hook *hook;     /* or NULL */
};

enum fitness {
	FITNESS_UNABLE = 1,
	FITNESS_STARTING,    /* keeps the address, but does not acquire it */
	FITNESS_LAST_RESORT, /* holds the address only if no node is ready */
	FITNESS_READY,
};
extern const struct enum_names fitness_names;

/* A node's report about one address. */
struct floating_status {
	const char *address_id;
	int fitness;	    /* enum fitness */
	const char *reason; /* why it is not ready: "has no carrier on eth0" */
	const char *code;   /* of reason, or NULL */
	bool holds;
	uint64_t mac;
	uint64_t stranger; /* see struct election */
	bool finishes;	   /* it has lingered for less than FLOATING_FINISH_S */
};
struct floating_report {
	LIST_OF(struct floating_status) all;
};

struct floating_candidate {
	const char *node_id, *hostname;
	bool is_drained;
	struct floating_status status;
	bool gets_no_proxy; /* although there are routes */
};
struct floating_candidates { /* sorted by ID */
	struct floating_candidate *v;
	uint32_t count;
};

struct floating {
	struct object head;
	struct floating_spec spec;
	struct floating_candidates candidates;
	const char *holder; /* a node's ID; or empty */
	int64_t since;	    /* when that last changed */
	const char *move_to;
	int64_t move_at;
	/* The hook's last run. */
	const char *task_id;
	const char *assigns_to; /* empty once it has ended */
	const char *failure;
	uint64_t failures; /* in a row */
	int64_t failed_at;
	const char *trouble; /* computed for the API, never stored */
};

/* The addresses of which a node is a candidate. */
struct floating_list {
	LIST_OF(struct floating) all;
};

extern const struct type floating_type, floating_spec_type,
	floating_report_type, floating_list_type;

/* Returns NULL if the node is not a candidate. */
const struct floating_candidate *floating_candidate(const struct floating *f,
						    const char *node_id);
uint32_t floating_count_ready(const struct floating *f);
bool floating_has_ip(const struct floating_spec *s, const char *ip);

#endif
