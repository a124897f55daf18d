/* volumes_api.h - the API's /volumes: the volumes of this host. */
#ifndef EXEC_MOUNT_VOLUMES_API_H
#define EXEC_MOUNT_VOLUMES_API_H

#include "core/base/buf.h"
#include "core/protocol/request.h"

/*
 * Answers a request whose operation has OP_AT_VOLUMES. used lists the volumes
 * of existing containers. Returns the HTTP status and appends the response to
 * body, if there is one.
 */
int volumes_answer(const char *root, const struct request *r,
		   const struct kvs *used, struct buf *body);

/* Returns all names, sorted and allocated in a; none if the directory does not
 * exist. */
struct strings volumes_names(const char *root, struct arena *a);

/*
 * For OP_VOLUME_PRUNE, which volumes_answer() does not handle: takes unused
 * volumes out of the list. paths are their directories until volumes_sweep(),
 * to measure them. Both are allocated in a.
 */
struct volumes_pruned {
	struct strings names, paths;
};
int volumes_prune(const char *root, const struct request *r,
		  const struct kvs *used, struct arena *a,
		  struct volumes_pruned *ret, struct err *e);

#endif
