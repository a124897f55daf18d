/* features.h - runs the parts of all features: core/api/feature_node.h. */
#ifndef CORE_NODE_FEATURES_H
#define CORE_NODE_FEATURES_H

#include "core/manager/feature.h"
#include "core/node/node.h"

struct node_features {
	void **parts;			 /* their states */
	uint64_t versions[FEATURES_MAX]; /* of their reports */
};

void features_init(struct node *n);
void features_leave_step(struct node *n);
void features_addresses_changed(struct node *n);
bool features_prepare_leave(struct node *n); /* see proxy_prepare_leave() */
void features_step(struct node *n);
uint64_t features_deadline(const struct node *n);
void features_fini(struct node *n);

void features_load(struct node *n, const struct batch_row *row);
void features_take_result(struct node *n, const struct call_result *r);
void features_take_event(struct node *n, const struct event *ev);
/* These return false if no feature handles the packet or request. */
bool features_take_packet(struct node *n, const struct gossip_packet *p);
bool features_take_request(struct node *n, const struct request *r);

/* For core/node/link/topics.h. */
void *features_orders_for(struct node *n, const struct feature *f,
			  const char *node_id);
void features_take_orders(struct node *n, const struct feature *f,
			  const void *orders);
void *features_report(struct node *n, const struct feature *f);
void features_take_report(struct node *n, const struct feature *f,
			  const char *node_id, const void *report);

/* Returns until when a shutdown of the host waits for its tasks to leave. */
uint64_t features_shutdown_ms(const struct node *n);

/* Returns the exceptions that this node applies. The address never changes. */
const struct access_orders *features_access(const struct node *n);

/* The end of supply_prefetch(). error is empty after a success. */
void features_pulled(struct node *n, const char *image, const char *error);

#endif
