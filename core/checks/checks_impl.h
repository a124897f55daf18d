/* checks_impl.h - shared by the files of core/checks. */
#ifndef CORE_CHECKS_CHECKS_IMPL_H
#define CORE_CHECKS_CHECKS_IMPL_H

#include "core/checks/checks.h"
#include "core/model/evidence.h"
#include "core/overlay/view.h"
#include "core/protocol/address_probe.h"
#include "core/protocol/host_check.h"

/* The kinds of problems, which also name the checks in reports. */
#define PROBLEM_HOST_UNFIT "host-unfit"
#define PROBLEM_PORT_BLOCKED "port-blocked"
#define PROBLEM_VISITORS_LOST "visitors-lost"
#define PROBLEM_OVERLAY_BROKEN "overlay-broken"

#define CHECKS_MAX 16	    /* in a report */
#define CHECK_TEXT_MAX 2000 /* of a cause or a remedy */
#define CHECK_PEERS_MAX 128
#define CHECK_SUBJECTS_MAX HOST_CHECK_PORTS_MAX

/* Sent from a node to the leader. Checks that have no verdict yet are
 * omitted. */
struct checks_report {
	int64_t wall_ns;
	LIST_OF(struct check_verdict) verdicts;
	uint64_t disk_age_ms; /* see evidence_age_ms() */
	bool is_stuck;	      /* a run of the checks does not end */
	struct strings open_nodes, closed_nodes; /* of the down nodes */
	struct exposed_ports exposed;
	struct port_claims *claims; /* NULL: they are not known */
	struct address_probes probes;
	uint64_t visit_age_ms; /* at most; see evidence_age_ms() */
};
extern const struct type checks_report_type;

/* From the leader to a node. */
struct checks_orders {
	bool others_serve; /* it is isolated, and the other nodes work */
	struct address_probes probes;
};
extern const struct type checks_orders_type;

extern const struct feature_part checks_part;
extern const struct finder checks_problems[];
extern const struct promise checks_promises[];

/* ---- checks.c ------------------------------------------------------------ */

/* These return NULL if there is none. m may be NULL. */
const struct checks_report *checks_report_of(const struct controllers *m,
					     const char *node_id);
const struct check_verdict *checks_verdict_in(const struct checks_report *r,
					      const char *check);
const struct check_verdict *checks_stored(const struct node_object *n,
					  const char *check);

void *checks_orders_for(struct feature_node *leader, const char *node_id);

/* ---- addresses.c: which hosts probe which public addresses --------------- */

/* On the leader. Begins as zeros. */
struct address_plan {
	struct arena arena;
	LIST_OF(struct observer) observers;
	LIST_OF(struct subject *) subjects;
	struct map by_node, by_address;
	uint64_t orders_hash;
};

bool address_plan_is_needed(const struct address_plan *x,
			    const struct state *s);
void address_plan_step(struct address_plan *x, struct controllers *m,
		       struct plan *p);
struct address_probes address_plan_orders(const struct address_plan *x,
					  const char *node_id);
struct address_facts address_plan_facts(const struct address_plan *x,
					const struct controllers *m,
					const struct node_object *n,
					const char *address);
void address_plan_fini(struct address_plan *x);

/* ---- prober.c: a node probes those addresses ----------------------------- */

struct probed {
	char address[IP_TEXT_MAX];
	uint64_t generation;
	unsigned passed, failed;    /* enum proxy_ports */
	unsigned misses[2], errors; /* in a row; misses are by port */
};

/* Begins as zeros. */
struct prober {
	struct arena arena;
	LIST_OF(struct probed) all;
	uint64_t call_id; /* 0: no call is running */
	uint64_t due_ms;
};

/* These two return whether the report has changed. */
bool prober_take_orders(struct prober *p, struct address_probes orders);
bool prober_take_result(struct prober *p, const struct call_result *r,
			uint64_t now_ms);
void prober_step(struct prober *p, struct feature_node *n);
uint64_t prober_deadline(const struct prober *p);
struct address_probes prober_report(const struct prober *p, struct arena *a);

/* ---- isolation.c: a host that cannot reach the tasks --------------------- */

/* Returns the IDs of the nodes that reach no other node, provided that the
 * others reach each other and run every service. */
struct strings isolation_find(const struct controllers *m, struct arena *a);
/* Returns whether this node, which is isolated, is to refuse visitors. */
bool isolation_refuses(struct feature_node *n, bool others_serve);

/* ---- ports.c: judges what the driver has seen of the ports --------------- */

struct port_history {
	uint16_t number;
	bool peer_has_worked;
	bool misses[CALLER_COUNT];
	/* A real client got through although this caller did not. The firewall
	 * therefore admits only some sources, and this caller's failures are
	 * ignored. */
	bool is_exempt[CALLER_COUNT];
};
struct port_histories {
	struct port_history v[HOST_CHECK_PORTS_MAX];
	uint32_t count;
	uint32_t peer_waits; /* see ports_await_first_peer() */
};

/* The ports that callers did not reach. */
struct ports_verdict {
	enum check_outcome outcome;
	LIST_OF(struct checked_port) dropped; /* by this host */
	struct name_list lost;		      /* on the way to it */
};

struct host_port;
/* Returns whether any IPv4 caller may connect, at all addresses or at one. */
bool ports_accept_ipv4(const struct host_port *p);
/* Returns that one address, or NULL. */
const char *ports_address(const struct host_port *p, struct arena *a);
/* Puts the ports that this node has open into o. */
void ports_choose(const struct feature_node *n, struct port_histories *h,
		  struct host_check_order *o);
/* Returns whether the row of ports_pack_exemptions() has changed. */
bool ports_judge(struct port_histories *all, const struct host_check_result *r,
		 bool peer_has_sent, struct arena *a,
		 struct ports_verdict *ret);
/* A firewall may stop only other hosts, so a new daemon's own call must not end
 * the failure that its predecessor has stored. After such a failure, v does not
 * pass until another host has called, or a few runs have gone by. */
void ports_await_first_peer(struct port_histories *h, bool peer_has_sent,
			    struct ports_verdict *v);
bool ports_expect_first_peer(const struct port_histories *h);
bool ports_rely_on_peer(const struct port_histories *h);
void ports_forget_peer(struct port_histories *h);
void ports_pack_exemptions(const struct port_histories *h, struct buf *out);
void ports_unpack_exemptions(struct port_histories *all, struct bytes row);

/* ---- exposed.c: the ports to which the host's firewall applies ----------- */

void exposed_choose(const struct feature_node *n, struct host_check_order *o);
/* r may be NULL. */
enum port_verdict exposed_verdict(const struct checks_report *r, uint16_t port,
				  int protocol);

/* ---- claimed.c: ports that another program is using ---------------------- */

struct objection claimed_check_deployed(const struct control_env *env,
					struct object_span services,
					struct arena *a);

/* ---- visitors.c: judges the connections of real visitors ----------------- */

#define VISITORS_KNOWN 16

/* Begins as zeros. */
struct visitors {
	struct door {
		char address[IP_TEXT_MAX]; /* one of the order's */
		bool has_served, is_stuck;
	} doors[HOST_CHECK_ADDRESSES];
	char lost[IP_TEXT_MAX]; /* an address of this host that had visitors */
	struct ip known[VISITORS_KNOWN]; /* the last ones that got through */
	uint32_t known_count;		 /* ever */
	bool wants_answers;
	bool has_served;  /* a visitor got through in the last interval */
	bool has_stalled; /* the last interval was a miss for that reason */
};

/* ret is set only after a miss. */
enum check_outcome visitors_judge(struct visitors *h,
				  const struct host_check_order *o,
				  const struct host_check_result *r,
				  bool has_failed, struct arena *a,
				  struct check_verdict *ret);

/* ---- words.c: causes and remedies, in which "{0}" is the host ------------ */

struct check_verdict words_of_finding(const struct finding *f, struct arena *a);
struct check_verdict words_of_ports(const struct ports_verdict *v,
				    const struct firewall *f,
				    const char *peer_id, struct arena *a);
struct check_verdict words_of_ingress(const struct firewall *f,
				      struct arena *a);
struct check_verdict words_of_stopped(const struct host_check_result *r,
				      struct arena *a);
struct check_verdict words_of_lost_route(const char *route, struct arena *a);
struct check_verdict words_of_visit(const struct visit *v, struct arena *a);
struct check_verdict words_of_lost_address(const char *address,
					   struct arena *a);
/* Has no cause if all responsive peers are reached. */
struct check_verdict words_of_paths(const struct view_peers *all,
				    struct arena *a);

/* ---- caller.c: one node calls the ports of another ----------------------- */

/* Asks that node to send the SYNs of o to address. */
void caller_ask(struct feature_node *n, const char *node_id,
		const struct host_check_order *o, const char *address);
/* Returns false if the packet belongs to another feature. If the packet
 * confirms that a node has sent the SYNs of a run, *ret_nonce is that run's
 * nonce. */
bool caller_take_packet(struct feature_node *n, struct bytes packet,
			uint64_t *ret_nonce);

#endif
