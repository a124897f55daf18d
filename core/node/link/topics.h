/*
 * topics.h - the leader's orders to a node, and the node's reports to the
 * leader.
 *
 * A topic is a row of core/node/features.c that has a type of orders or of
 * reports. A record replaces the earlier one of its topic. It is sent when it
 * changes, and again in a new session: reports in SESSION and HEARTBEAT, orders
 * in SETTINGS, or in a HEARD without a call.
 *
 * The version of a report counts its changes; one heartbeat is in flight at a
 * time, so reports arrive in order. The version of an order is the leader's
 * term. A node ignores an order with a lower version than the last one of this
 * session, since a previous leader's orders may arrive late through the same
 * manager. Both ends ignore unknown topics.
 */
#ifndef CORE_NODE_LINK_TOPICS_H
#define CORE_NODE_LINK_TOPICS_H

#include "core/node/link/peers_rpc.h"

/* The records of one message, by feature_index(). */
struct topic_set {
	struct topic_record {
		bool is_set;
		uint64_t version;
		void *record; /* NULL: there is none */
	} v[FEATURES_MAX];
};

/* On each node. */
void topics_changed(struct node *n, const struct feature *f); /* its report */
bool topics_have_reports(const struct node *n, const struct topic_peer *p);
void topics_forget_sent(struct topic_peer *p);
/* Adds the unsent reports to m. The leader passes NULL, and takes its own. */
void topics_put_reports(struct node *n, struct topic_peer *p,
			struct message *m);
/* Returns the number of records, or -EINVAL if one is malformed. */
int topics_take_orders(struct node *n, uint64_t taken[FEATURES_MAX],
		       const struct message *m);

/* On the leader. A malformed report makes it refuse m, and return false. */
bool topics_read_reports(struct node *n, const struct sender *from,
			 const struct message *m, struct topic_set *ret);
void topics_take_reports(struct node *n, const char *node_id,
			 const struct topic_set *set);
/* Adds the changed results of orders_for() to a SETTINGS. */
void topics_put_orders(struct node *n, const char *node_id, struct message *m);
/* Sends different orders immediately to that session of the node. Session 0
 * means any session. */
void topics_order(struct node *n, const struct feature *f, const char *node_id,
		  uint64_t session, void *orders);

/* topics_own.c: the topics that belong to no feature. */
extern const struct feature images_topic, volumes_topic, registries_topic;
void topics_order_volumes(struct node *n);
/* Orders a node to remove images if disk_used, in percent, is too high. */
void topics_order_images(struct node *n, const char *node_id, uint64_t session,
			 uint64_t disk_used);

#endif
