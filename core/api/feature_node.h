/*
 * feature_node.h - the part of a feature that runs on each node, and its view
 * of that node. The part needs no leader, and also runs while a restored
 * cluster is on hold. core/manager/feature.h has the rest of a feature.
 */
#ifndef CORE_API_FEATURE_NODE_H
#define CORE_API_FEATURE_NODE_H

#include "core/api/control_impl.h"
#include "core/api/problems/finders.h"
#include "core/manager/feature.h"
#include "core/protocol/call.h"

struct disk_space;
struct evidence;
struct node;
struct peer_addr;

/* Valid for one call of the part. */
struct feature_node {
	const struct feature *feature;
	void *self;	    /* the part's state */
	void *const *parts; /* the states of all, by feature_index() */

	struct now now;
	struct arena *arena; /* lasts until the step's effects are done */
	uint64_t *rand_state;
	const char *node_id, *cluster_id, *hostname;
	const char *default_addr; /* of the host; or NULL */
	const char *root_dir;
	const struct disk_space *space;	  /* of root_dir */
	const struct evidence *disk;	  /* of the volumes */
	bool can_check;			  /* see struct node_config */
	const struct peer_addr *managers; /* the last known ones */
	uint32_t manager_count;
	const struct state *state; /* NULL unless this node is a manager */
	/* NULL unless this node is the leader */
	struct controllers *controllers;
	struct agent *agent; /* NULL while the store is locked */
	struct view *view;   /* NULL until its networks are known */
	uint64_t view_generation;
	bool has_networks; /* the networks exist in the kernel */
	/* the agent knows the containers found at startup */
	bool has_containers;
	bool is_member, is_removed, has_session;
	bool is_leaderless; /* a manager, for longer than an election */
	bool is_quiet;	    /* it may be a clone, and waits for the managers */
	bool stops, host_stops, disk_is_full;

	/* These queue an effect or a proposal. */
	struct node *node;
	void (*say)(struct node *n, bool warns, const char *fmt, ...)
		printf_like(3, 4);
	void (*call)(struct node *n, const struct call_order *o);
	void (*reply)(struct node *n, uint64_t request_id, int status,
		      struct buf *body);
	void (*refuse)(struct node *n, uint64_t request_id, int status,
		       const char *fmt, ...) printf_like(4, 5);
	/* Sends a datagram over the gossip socket. */
	void (*send)(struct node *n, const char *node_id,
		     const struct buf *packet);
	/* For the feature's driver. The order is in the arena. */
	void (*order)(struct feature_node *n, const void *order);
	void (*store)(struct feature_node *n, const struct buf *row);
	void (*propose)(struct feature_node *n, const struct tx *tx);
	void (*report_changed)(struct feature_node *n);
	/* Returns the addresses of the host's devices, in the arena. */
	struct strings (*addresses)(struct node *n);
	/* Returns the input of problems_find(), on a manager. */
	struct control_env (*env)(struct node *n);
};

/* Each member may be zero. Records are borrowed, and NULL is an empty one. */
struct feature_part {
	size_t size; /* of its state, which begins as zeros */
	void (*init)(void *self);
	void (*fini)(void *self);
	void (*step)(struct feature_node *n); /* in each step of the node */
	uint64_t (*deadline)(const struct feature_node *n);
	/* Called in each step while the node is not in a cluster. send() still
	 * works in the first such step. */
	void (*leave)(struct feature_node *n);

	/* Called at startup with the row that store() wrote. The row's key is
	 * the feature's name. */
	void (*load)(struct feature_node *n, const void *row, size_t len);
	/* Called with the result of each propose(), possibly immediately. */
	void (*proposed)(struct feature_node *n, bool is_applied);
	void (*take_event)(struct feature_node *n, const void *from_driver);
	/* These also receive results, packets and requests meant for other
	 * features, and must ignore them (returning false where there is a
	 * result). */
	void (*take_result)(struct feature_node *n,
			    const struct call_result *r);
	bool (*take_packet)(struct feature_node *n, struct bytes packet);
	bool (*take_request)(struct feature_node *n, const struct request *r);

	void *(*orders_for)(struct feature_node *leader, const char *node_id);
	void (*take_orders)(struct feature_node *n, const void *orders);
	void *(*report)(struct feature_node *n);
	/* Replaces feature_take_report(). It gets no empty reports. */
	void (*take_report)(struct feature_node *leader, const char *node_id,
			    const void *report);
};

#endif
