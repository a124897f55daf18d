/*
 * group.h - places a group of identical tasks. The nodes are filtered
 * once. The remaining nodes form a heap with the least loaded node on top; with
 * placement preferences there is one heap for each label value, and heaps of
 * these. So each task costs the logarithm of the number of nodes.
 */
#ifndef CORE_MANAGER_SCHEDULER_GROUP_H
#define CORE_MANAGER_SCHEDULER_GROUP_H

#include "core/manager/scheduler/node.h"

#define GROUP_SPREAD_MAX 8 /* maximum number of placement preferences */

struct controllers;

/* The filters in the order of their checks, as reasons for a refusal. */
enum refusal {
	REFUSED_NOT_READY,
	REFUSED_RESOURCES,
	REFUSED_CONSTRAINT,
	REFUSED_PLATFORM,
	REFUSED_BARRED,
	REFUSED_IMAGE,
	REFUSED_PORT,
	REFUSED_NETWORK,
	REFUSED_MAX_REPLICAS,
	REFUSED_DISK,
	REFUSAL_COUNT,
	FITS = REFUSAL_COUNT,
};

/* A network of the group's tasks. A node must be attached to it, or be able to
 * get an address there. */
struct need_net {
	const char *id;
	const struct pool *pool; /* NULL: the network is gone */
};

/* The requirements of one task. */
struct needs {
	int64_t nano_cpus, memory_bytes;
	uint32_t *ports;
	size_t port_count;
	struct need_net *nets;
	size_t net_count;
	uint64_t max_replicas; /* per node; UINT64_MAX: no limit */
	const struct rule **constraints;
	size_t constraint_count;
	const struct rule *platforms; /* NULL: any */
	const struct rule *images;    /* NULL: ignore where the image is */
	const char **bars;	      /* by the node's slot: see group_bar() */
	bool despite_drain;	      /* a drained node may take it */
};

/* An entry of a heap, for a node or a branch. The smallest key is on top. */
struct heap_entry {
	uint64_t key;
	uint32_t rank; /* breaks ties */
	uint32_t at;   /* the node's slot or the branch's index */
};
struct heap {
	struct heap_entry *v;
	size_t count;
};

struct branch { /* the nodes that share the value of a label */
	struct heap heap;
	bool leaf; /* the heap contains nodes, not branches */
};

struct group {
	struct sched_nodes *nodes;
	const struct task *like; /* a task of the group; borrowed */
	struct needs needs;
	struct arena arena;
	struct branch *branches; /* [0] is the root */
	size_t branch_count, branch_cap;
	uint32_t
		path[GROUP_SPREAD_MAX + 1]; /* from the root to the next node */
	size_t depth;
};

/* Between begin and end, ps may change only through group_take(), which books a
 * task that equals like; the bookings stay. like must outlive the group. */
void group_begin(struct group *g, struct sched_nodes *nodes,
		 const struct task *like, struct now now);
void group_end(struct group *g);

/* Refuses the node for this reason, unless why is NULL. why is borrowed, and
 * must read well when followed by " on 2 nodes". */
void group_bar(struct group *g, const struct sched_node *n, const char *why);
/* Refuses the nodes that do not have the image if other nodes have it. Call
 * this after group_bar(), because the rule does not apply if those other nodes
 * are barred. */
void group_reconsider_image(struct group *g);
/* Builds the heaps. Call it before the first group_next(). */
void group_rank(struct group *g);
/* Returns the best node with room for a task, or NULL. */
struct sched_node *group_next(struct group *g);
/* Books a task on the node that group_next() returned. */
void group_take(struct group *g);

/* Checks one node, for tasks of global services, which have their node
 * already. */
enum refusal group_refuses(const struct group *g, const struct sched_node *n);
bool needs_cpus_fit(const struct needs *n, const struct sched_node *sn);
bool needs_memory_fit(const struct needs *n, const struct sched_node *sn);
/* Books a task at p without using the heaps. */
void group_take_at(struct group *g, struct sched_node *n);

/* Writes why no node is suitable: "no suitable node (...)". */
void group_explain(const struct group *g, struct buf *out);
/* Writes why n, one node, refuses the task. */
void group_explain_one(const struct group *g, enum refusal why,
		       const struct sched_node *n, struct buf *out);

/* Chooses the generic resources of a task that n gets: generic.c */
struct plan;
void sched_generic_assign(const struct controllers *m, const struct plan *p,
			  const struct sched_node *n, struct task *t);

#endif
