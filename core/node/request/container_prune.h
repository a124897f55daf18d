/*
 * container_prune.h - removes the containers of this host that are not running,
 * in batches. The client is answered when they are gone, so that its next
 * command finds their images and volumes unused.
 */
#ifndef CORE_NODE_REQUEST_CONTAINER_PRUNE_H
#define CORE_NODE_REQUEST_CONTAINER_PRUNE_H

#include <stdbool.h>
#include <stdint.h>

struct container_prune;
struct node;
struct request;

/* Chooses the containers by r's filters. Returns NULL after a refusal. */
struct container_prune *container_prune_new(struct node *n,
					    const struct request *r);
/* Removals that have already begun continue. */
void container_prune_free(struct container_prune *p);
/* Returns true once it has answered the request. */
bool container_prune_step(struct node *n, struct container_prune *p,
			  uint64_t request_id);

#endif
