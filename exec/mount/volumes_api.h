/* volumes_api.h - the API's /volumes: the volumes of this host. */
#ifndef EXEC_MOUNT_VOLUMES_API_H
#define EXEC_MOUNT_VOLUMES_API_H

#include "core/base/buf.h"
#include "core/protocol/request.h"
#include "core/protocol/volume/volume_report.h"
#include "core/protocol/volume.h"
#include "exec/mount/volumes_import.h"

struct volumes_host {
	const char *root;
	struct kvs
		used; /* the volumes of existing containers, and their users */
	bool is_member; /* of a cluster */
	/* Returns whether a service may need the volume. */
	bool (*is_needed)(void *ctx, const char *name);
	/* Returns whether a deletion should leave a former copy. */
	bool (*is_protected)(void *ctx, const char *name);
	/* Returns whether a container that is running or ready to run mounts
	 * the volume. */
	bool (*is_mounted)(void *ctx, const char *name);
	/* Returns whether a volume with these labels, which Compose is asking
	 * for, belongs to a stack. May be NULL. */
	bool (*is_of_stack)(void *ctx, const struct kvs *labels);
	/* Called when a live copy was created or is being filled, or when it
	 * was removed and now has another role. */
	void (*changed)(void *ctx, const struct volume_fact *f);
	void *ctx;
};

/* Answers a request whose operation has OP_AT_VOLUMES. Returns the HTTP status
 * and appends the response to body, if there is one. */
int volumes_answer(const struct volumes_host *h, const struct request *r,
		   struct buf *body);
/* Finds the directory for OP_VOLUME_EXPORT or OP_VOLUME_IMPORT, in a. For an
 * import, it creates the volume and calls volume_import_begin(); that is
 * refused while the volume is in use. OP_MIGRATION with "fill" is an import,
 * and finds nothing for VOLUME_NONE. An export of that name reads
 * ROOT/projects. */
int volumes_for_archive(const struct volumes_host *h, const struct request *r,
			struct arena *a, struct volume_import *ret,
			struct err *e);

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
	struct strings kept; /* the subset of names that can be restored */
};
int volumes_prune(const struct volumes_host *h, const struct request *r,
		  struct arena *a, struct volumes_pruned *ret, struct err *e);
/* Returns whether a prune of all volumes would delete this one immediately. */
bool volumes_prune_frees(const struct volumes_host *h, const char *name,
			 struct arena *a);

#endif
