/*
 * node.h - the scheduler's data about each node: reserved resources,
 * the number of tasks per service, recent failures of services, and which
 * constraints it satisfies.
 *
 * Built from the tables and updated with each change, so that a decision need
 * not add anything up. Removing a task and adding it again restores the same
 * values. Pure; borrows the node objects of the tables.
 */
#ifndef CORE_MANAGER_SCHEDULER_NODE_H
#define CORE_MANAGER_SCHEDULER_NODE_H

#include "core/base/buf.h"
#include "core/base/ip.h"
#include "core/base/map.h"
#include "core/model/generic.h"
#include "core/model/naming.h"
#include "core/state/state.h"

#define SCHED_FAILURES_BAD 5 /* with this many failures, prefer other nodes */
#define SCHED_FAILURE_MS 300000	 /* failures older than this are forgotten */
#define SCHED_FAILURES_MAX 4096	 /* per service */
#define SCHED_RULES_MAX 1024	 /* if there are more, all are dropped */
#define SCHED_IMAGE_RULES_MAX 64 /* the same; each new image leaves some */
#define SCHED_ORPHAN_MS 86400000 /* after 24 h down a node loses its tasks */

/* A network that a node is attached to or has tasks of. */
struct sched_node_net {
	char *network_id;
	uint32_t tasks; /* tasks with task_occupies_node() */
	bool attached;	/* the node has an address there .. */
	bool promised;	/* .. or gets one in the current step */
};

/* Reserved generic resources of one kind. */
struct sched_use {
	char *kind;
	int64_t amount;
};

struct sched_node { /* a node, or a deleted one that tasks still name */
	char *id;
	const struct node_object *object; /* NULL: deleted */
	uint32_t slot; /* its index in bit sets; never changes */
	uint32_t rank; /* index among all nodes, ordered by ID */
	int64_t nano_cpus, memory_bytes; /* reserved */
	struct sched_use *uses;
	size_t use_count, use_cap;
	uint64_t held;	 /* assigned tasks that have not ended */
	uint64_t tasks;	 /* those that should keep running */
	uint32_t *ports; /* published on the host: see host_port_of(); one
			    entry per task and port */
	size_t port_count, port_cap;
	struct sched_node_net *nets; /* in no order */
	size_t net_count, net_cap;
	bool nets_due;	    /* may have too many or too few attachments */
	bool nets_are_full; /* a network had no free address for it */
	uint64_t *images;   /* sorted keys (core/model/naming.h) .. */
	size_t image_count;
	bool images_known; /* .. or unknown: it may have any image */
	/* Sorted keys of the images and layers that it can serve to other
	 * nodes; see sharing.h. */
	uint64_t *given;
	size_t given_count;
	bool shares;		      /* it can get images from other nodes */
	struct host_volumes *volumes; /* NULL: it has not reported them */
	/* The load and the disk of its host, as of its last heartbeat. All 0:
	 * unknown. Whether the disk is full is in object->status. */
	struct node_usage usage;
	uint64_t usage_ms; /* when it arrived */
	/* Since when it accepts new tasks, as far as this leader knows; and
	 * whether it was down, unavailable or no member before that. */
	uint64_t ready_ms;
	bool has_returned;
	/* For the group that is being placed: */
	uint32_t of_service; /* running tasks of the service */
	uint32_t failures;   /* recent ones */
	uint32_t stay; /* tasks that need not move if they are placed here */
	/* For the enforcer: */
	bool marked;	       /* changed, has to be checked */
	bool in_flight;	       /* in the pending transaction */
	uint64_t orphan_at_ms; /* when its tasks are given up; or UINT64_MAX */
	bool silent;	       /* it is down, but may come back soon */
	int64_t silent_ms;     /* since when, in mono ms; negative: before this
				  clock started */
};

/* A filter's result as a bit set of the nodes that pass, indexed by slot. */
struct rule;

/* Recent failures and task counts of one service. */
struct tally;

struct sched_nodes {
	struct map index;	/* id -> node */
	struct sched_node **v;	/* by ID */
	struct sched_node **at; /* by slot; NULL: unused */
	size_t count, cap, slot_cap;
	size_t gone; /* deleted nodes */
	size_t marked, in_flight;
	size_t nets_due;
	const struct ledger *ledger; /* NULL: ignore networks */
	uint64_t orphan_at_ms;	     /* the earliest of all nodes, or earlier */
	uint64_t *ready;       /* bit set of the nodes that accept new tasks */
	size_t words;	       /* length of each bit set, in uint64_t */
	struct map rule_index; /* text -> rule */
	struct rule **rules;
	size_t rule_count, rule_cap;
	struct map tally_index; /* service id -> tally */
	struct tally **tallies; /* in no order */
	size_t tally_count, tally_cap;
};

void sched_nodes_init(struct sched_nodes *nodes, uint64_t hash_seed);
void sched_nodes_fini(struct sched_nodes *nodes);
/* Loads all nodes and tasks of s into empty nodes. */
void sched_nodes_load(struct sched_nodes *nodes, const struct state *s,
		      struct now now);

/* The tables changed; before and after may be NULL as in struct change. */
void sched_nodes_node(struct sched_nodes *nodes,
		      const struct node_object *before,
		      const struct node_object *after, struct now now);
void sched_nodes_task(struct sched_nodes *nodes, const struct task *before,
		      const struct task *after);
/* Forgets a service that was deleted and has no tasks left. */
void sched_nodes_forget(struct sched_nodes *nodes, const char *service_id);
/* Frees deleted nodes that no task names. The caller must not keep
 * pointers to nodes. */
void sched_nodes_sweep(struct sched_nodes *nodes);

struct sched_node *sched_nodes_get(const struct sched_nodes *nodes,
				   const char *node_id);
void sched_nodes_mark(struct sched_nodes *nodes, struct sched_node *n);

/* Records that a service's task failed on its node. */
void sched_nodes_failed(struct sched_nodes *nodes, const struct task *t,
			struct now now);

/* Sets of_service and failures of all nodes for this service and spec version.
 * sched_nodes_close() resets them to 0. */
void sched_nodes_open(struct sched_nodes *nodes, const char *service_id,
		      uint64_t spec_version, struct now now);
void sched_nodes_close(struct sched_nodes *nodes, const char *service_id);

/* Returns whether t occupies resources of its node. */
bool task_occupies_node(const struct task *t);
/* Returns a key if the nth port of t is a host port, otherwise 0. */
uint32_t host_port_of(const struct task *t, uint32_t nth);
uint32_t host_port_count(const struct task *t);
bool host_port_keys_clash(uint32_t x, uint32_t y);
/* Adds t to p (sign 1) or removes it (-1), except for its networks. */
void sched_nodes_book(struct sched_nodes *nodes, struct sched_node *n,
		      const struct task *t, int sign);

/* ---- generic resources: generic.c ---- */

/* Adds (sign 1) or removes (-1) what t reserves. */
void sched_node_use(struct sched_node *n, const struct task *t, int sign);
void sched_node_uses_fini(struct sched_node *n);
/* Returns the first kind of generic resource of which too little is left for
 * such a task, and sets *ret_want to the amount needed. Returns NULL if there
 * is enough. */
const char *sched_node_missing_generic(const struct sched_node *n,
				       const struct task *like,
				       int64_t *ret_want);

/* ---- networks ---- */

/* Returns NULL if the node is not attached to the network and has no tasks
 * there. */
struct sched_node_net *sched_node_net(const struct sched_node *n,
				      const char *network_id);
/* Adds (sign 1) or removes (-1) the networks of t, which occupies resources. */
void sched_nodes_book_nets(struct sched_nodes *nodes, struct sched_node *n,
			   const struct task *t, int sign);
/* p->node changed: reads its attachments. */
void sched_nodes_attachments(struct sched_nodes *nodes, struct sched_node *n);
/* The current step attaches the node to this network. sched_node_break() clears
 * that reservation. */
void sched_node_promise(struct sched_node *n, const char *network_id);
void sched_node_break(struct sched_node *n);
void sched_nodes_nets_due(struct sched_nodes *nodes, struct sched_node *n,
			  bool due);
void sched_node_nets_fini(struct sched_node *n);

/* Return the rule of a constraint, or of a list of platforms (NULL for none);
 * borrowed until sched_nodes_trim(). rule_bits() has nodes->words words. */
const struct rule *sched_nodes_rule(struct sched_nodes *nodes,
				    const char *constraint);
const struct rule *sched_nodes_platforms(struct sched_nodes *nodes,
					 const struct placement *where);
const uint64_t *rule_bits(const struct rule *r);
/* Returns the nodes that are known to have an image (IMAGE_THERE), all that are
 * not known to be missing it (IMAGE_MAYBE), or these and all that can get it
 * from another node (IMAGE_FETCHED). Returns NULL if ref does not identify one
 * image. */
enum image_rule { IMAGE_THERE = 1, IMAGE_MAYBE, IMAGE_FETCHED };
const struct rule *sched_nodes_image_rule(struct sched_nodes *nodes,
					  const char *ref,
					  enum image_rule which);
bool sched_node_has_image(const struct sched_node *n, uint64_t key);
/* Store the image keys that a node reported; ignores an unknown node. */
void sched_nodes_images(struct sched_nodes *nodes, const char *node_id,
			const struct bytes *keys);
/* Store the keys of images and layers that a node can serve to others. */
void sched_nodes_given(struct sched_nodes *nodes, const char *node_id,
		       const struct bytes *keys);
bool sched_node_gives(const struct sched_node *n, uint64_t key);
/* Returns whether any node can serve this image. */
bool sched_nodes_give(const struct sched_nodes *nodes, const char *ref);
/* Writes the address at which the node serves images. Returns false if it
 * serves none. */
bool sched_node_addr(const struct sched_node *n, char ret[NODE_ADDR_MAX]);
/* Copies the image keys of all nodes of from. */
void sched_nodes_copy_images(struct sched_nodes *nodes,
			     const struct sched_nodes *from);
/* Drops all rules if there are too many. */
void sched_nodes_trim(struct sched_nodes *nodes);
/* Returns whether the node satisfies all constraints. */
bool sched_nodes_allow(struct sched_nodes *nodes,
		       const struct strings *constraints,
		       const struct sched_node *n);

static inline bool
bit_get(const uint64_t *bits, uint32_t at)
{
	return bits[at / 64] >> (at % 64) & 1;
}

static inline void
bit_put(uint64_t *bits, uint32_t at, bool on)
{
	uint64_t mask = UINT64_C(1) << (at % 64);

	bits[at / 64] = on ? bits[at / 64] | mask : bits[at / 64] & ~mask;
}

/* Update the rules after the slots of ps grew, or a node changed. */
void rules_grow(struct sched_nodes *nodes, size_t words);
void rules_node(struct sched_nodes *nodes, const struct sched_node *n);
void rules_fini(struct sched_nodes *nodes);

#endif
