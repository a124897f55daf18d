/*
 * kept_layer.h - the files of removed containers: the writable layer in a
 * protected stack, and in any service the anonymous volumes that contain data.
 * They are moved to ROOT/layers as one tree, which stays for a week if there is
 * room. All functions but the two predicates walk directories, so do not call
 * them on the event loop.
 */
#ifndef EXEC_RUNNER_KEPT_LAYER_H
#define EXEC_RUNNER_KEPT_LAYER_H

#include "core/base/err.h"
#include "core/model/objects.h"

#define KEPT_LAYER_S (7 * 24 * 3600)
#define KEPT_LAYERS_MAX 20 /* of one service on one node */

struct layer_measure {
	struct layer_dirs dirs; /* largest first */
	int64_t written_at;	/* of the newest file */
};
/* Counts the regular files that are not empty: mount points and overlayfs'
 * marks for deleted files are neither. Gives up after 200,000 entries. */
struct layer_measure layer_measure(const char *dir, struct arena *a);

struct kept_layer {
	const char *path, *service, *task_id;
	uint64_t kept_s, bytes; /* kept_s: since 1970 */
	bool has_volumes;
	uint64_t ran_s; /* how long its task ran; known only with volumes */
};
struct kept_layers {
	struct kept_layer *v;
	uint32_t count;
};

struct kept_layer_source {
	const char *service, *task_id;
	bool has_layer;	    /* keep the writable layer */
	struct kvs volumes; /* see kept_volumes.h */
	uint64_t ran_s;
};
/* Takes the files out of ROOT/containers/TASK, if there are any. */
int kept_layer_add(const char *root, const struct kept_layer_source *from,
		   uint64_t now_s, struct err *e);
/* Returns all, oldest first, in a. */
struct kept_layers kept_layers_list(const char *root, struct arena *a);
bool kept_layers_exist(const char *root);
/*
 * Deletes the layers that are older than a week, and the surplus of a service
 * that has too many. It deletes more while the layers use more space than is
 * free, except for the volumes of each service's longest-running task. Those go
 * only if the disk is nearly full. Returns the number of bytes freed.
 */
uint64_t kept_layers_expire(const char *root, struct disk_space disk,
			    uint64_t now_s);

struct discarded_layers {
	struct strings services;
	uint64_t last_s; /* since 1970 */
};
/* Returns the services whose volumes were deleted for lack of space in the last
 * week, in a. Deletes older records. */
struct discarded_layers kept_layers_discarded(const char *root, uint64_t now_s,
					      struct arena *a);
bool kept_layers_were_discarded(const char *root);

#endif
