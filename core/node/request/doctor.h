/*
 * doctor.h - swarm doctor: finds what is wrong with the hosts and the network
 * between them, and describes each cause in one sentence. Only core/node uses
 * it.
 *
 * The leader asks all nodes in parallel (doctor.c). Each node has its driver
 * check the host and exchange probes with the others (doctor_check.c), and
 * reports its findings. The leader combines them with what it knows about the
 * cluster and describes the result (doctor_text.c). On a node that is not a
 * manager, only that node is checked.
 *
 * The answer is a stream of JSON objects, one per line:
 *   {"Progress":{"Hostname":"h1","Done":1,"Of":3}}
 *   {"Level":"problem","Check":"vxlan","Hostname":"h1","NodeID":"..",
 *    "Text":"..","Advice":".."}      with "Key" if "swarm problems" lists it
 *   {"Summary":{"Nodes":3,"Examined":3,"Problems":1}}     the last one
 *
 * A note has "NeedsAction", which is false if the node works well regardless.
 * A line about pairs of nodes has the other nodes' IDs as "Peers", and one
 * about a host has its enum finding_kind as "Finding". A finding that keeps a
 * host from encrypting has "PreventsEncryption":true. It is a problem if
 * something is encrypted, or with ?encryption=1. That also sends the probes to
 * the port that encrypted traffic would use. A problem is "Tolerable" if the
 * node can still exchange traffic with the others.
 *
 * With ?production=1, a report on the whole cluster has a note for each unmet
 * item of the checklist, and the summary's "Lacking" is their number. Older
 * clients would print "all is well" below these notes, so they do not receive
 * them.
 */
#ifndef CORE_NODE_REQUEST_DOCTOR_H
#define CORE_NODE_REQUEST_DOCTOR_H

#include "core/api/problems/problems.h"
#include "core/base/buf.h"
#include "core/node/link/peers_rpc.h"

struct unmet_items;
struct request;

#define DOCTORS_MAX 4	      /* examinations that run or wait for their turn */
#define DOCTOR_PEERS_MAX 1024 /* nodes examined; the others are skipped */
#define DOCTOR_WAIT_MS 25000  /* for a node's findings */
#define DOCTOR_PING_MS 4000   /* for a peer's answer by gossip */
#define DOCTOR_CLOCK_MS 1000  /* tolerated difference between clocks */

/* ---- doctor.c: collects the findings ------------------------------------ */

/* Starts an examination. The request is answered as a stream. */
void doctor_ask(struct node *n, const struct request *r);
/* Tests whether the nodes that are up can encrypt their traffic, or whether it
 * passes if they do. Calls encryption_on_test(), possibly immediately. */
void doctor_test_encryption(struct node *n);
void doctor_on_findings(struct node *n, const struct sender *from,
			const struct message *m);
/* Receives the findings started by doctor_check_alone(). */
void doctor_alone_done(struct node *n, const struct findings_body *f);
void doctor_gone(struct node *n, uint64_t request_id);
void doctor_lost(struct node *n); /* this node is no longer the leader */
void doctor_tick(struct node *n);
uint64_t doctor_deadline(const struct node *n);
void doctor_init(struct node *n);
void doctor_fini(struct node *n);

/* ---- doctor_text.c: describes the findings; no I/O ---------------------- */

/* One node with its findings. */
struct doctor_node {
	const char *id, *hostname;
	const char *data_addr; /* VXLAN address */
	uint64_t data_mtu;     /* of the device with data_addr; 0: unknown */
	struct strings used;   /* subnets in use on the host */
	const char *down;      /* why it was not examined; NULL: it was */
	/* False: examined only as a peer of the node that the user asked
	 * for. */
	bool shown;
	const struct findings_body *findings; /* NULL: none received in time */
	bool has_clock;
	int64_t clock_ms; /* offset from the leader's clock */
	int64_t slack_ms; /* uncertainty of clock_ms */
};
struct doctor_network {
	const char *name, *subnet;
	bool encrypted;
};
struct doctor_view {
	const struct doctor_node *nodes;
	size_t count;
	const struct doctor_network *networks;
	size_t network_count;
	struct strings syncs;	  /* the method of each volume with a standby */
	struct problems problems; /* of the cluster, or of the one node */
	const struct unmet_items
		*unmet_items;	 /* NULL: the checklist was not applied */
	uint64_t data_path_port; /* at which the probes arrive */
	bool needs_encryption;	 /* each host must be able to encrypt */
	bool is_encrypted;	 /* the probes were encrypted */
	bool alone;		 /* a node that does not know about others */
	const char *why_alone;	 /* why, for the user; or NULL */
	size_t left_out;	 /* number of nodes beyond DOCTOR_PEERS_MAX */
};
/* Writes all lines except progress, with the summary last. */
void doctor_print(const struct doctor_view *v, struct buf *out);
/* Returns the first problem that would stop encrypted traffic, in a, or NULL.
 */
const char *doctor_encryption_obstacle(const struct doctor_view *v,
				       struct arena *a);

/* ---- doctor_check.c: checks this node ----------------------------------- */

void doctor_on_check(struct node *n, const struct sender *from,
		     const struct message *m);
/* Checks only this node. Calls doctor_alone_done(), possibly immediately. */
void doctor_check_alone(struct node *n, const struct doctor_check_body *b);
void doctor_check_done(struct node *n, const struct findings_body *f);
void doctor_check_tick(struct node *n);
uint64_t doctor_check_deadline(const struct node *n);
void doctor_check_fini(struct node *n);

#endif
