/*
 * peer_source.h - other nodes of the cluster, from which a pull fetches the
 * parts that they have. They answer like a registry (peer_server.h). The leader
 * says which ones to ask (core/manager/scheduler/sharing.h).
 */
#ifndef NET_REGISTRY_PEER_SOURCE_H
#define NET_REGISTRY_PEER_SOURCE_H

#include "core/protocol/sharing.h"
#include "net/registry/registry_impl.h"

struct peer_source;

/* r is the registry that the image's name means, and is borrowed. */
int peer_source_open(const struct share_identity *id, struct registry *r,
		     struct peer_source **ret, struct err *e);
void peer_source_close(struct peer_source *n); /* n may be NULL */
/* Returns one for another thread, whose registry is r. It lives as long as the
 * process, and so must n. */
struct peer_source *peer_source_fork(const struct peer_source *n,
				     struct registry *r);

/*
 * Asks the leader, by a report on report_fd, and waits for its answer. texts
 * are those that image_key() takes; there is one element in ret for each of the
 * first SHARE_KEYS_MAX. Nodes that failed are left out. Without an answer, no
 * node has anything. Fails only with -ECANCELED.
 */
int peer_source_ask(struct peer_source *n, int report_fd,
		    enum share_about about, const struct strings *texts,
		    struct share_answer *ret, struct err *e);

/* Returns the node as a registry, for session_get(). Lives as long as n. */
struct registry *peer_source_node(struct peer_source *n, const char *addr);
/* The node could not be used, or sent wrong data. */
void peer_source_failed(struct peer_source *n, const char *addr);

#endif
