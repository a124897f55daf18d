/*
 * kept_layer.h - the writable layers of a protected stack's removed containers.
 * Each is moved to ROOT/layers, where it stays for a week if there is room. All
 * functions but kept_layers_exist() walk directories, so do not call them on
 * the event loop.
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
};
struct kept_layers {
	struct kept_layer *v;
	uint32_t count;
};

/* Takes the layer out of ROOT/containers/TASK, unless it has no files. */
int kept_layer_add(const char *root, const char *service, const char *task_id,
		   uint64_t now_s, struct err *e);
/* Returns all, oldest first, in a. */
struct kept_layers kept_layers_list(const char *root, struct arena *a);
bool kept_layers_exist(const char *root);
/* Deletes the layers that are older than a week, the smallest layers of a
 * service that has too many, and the oldest layers while the layers use more
 * space than is free or the disk is nearly full. Returns the number of bytes
 * freed. */
uint64_t kept_layers_expire(const char *root, struct disk_space disk,
			    uint64_t now_s);

#endif
