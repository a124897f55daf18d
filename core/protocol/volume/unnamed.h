/*
 * unnamed.h - a service's anonymous volumes: mounts without a source, and the
 * paths that its image declares by VOLUME.
 *
 * Unless the service keeps them, each task gets new ones, as in Docker's Swarm
 * mode, and the old data stays recoverable (exec/runner/kept_layer.h).
 * Otherwise each slot has an ordinary volume. Its name is
 * derived from the service's name, the slot, the path, and a key that the
 * leader has chosen (core/manager/homes/heritage.h).
 *
 *  1. Only the node knows the image. It creates the volumes when it prepares
 *     the first task, and reports their paths in the task's status.
 *  2. The leader records the paths in the service, and adopts the volumes
 *     (core/manager/homes/unnamed.c). From then on they are sources.
 *  3. The task starts when the leader has ordered the node to keep them.
 */
#ifndef CORE_PROTOCOL_VOLUME_UNNAMED_H
#define CORE_PROTOCOL_VOLUME_UNNAMED_H

#include "core/model/expand.h"
#include "core/model/stack/layer.h"

#define UNNAMED_MAX 32 /* paths of one service */
/* In a container's directory, volumes have numbers: those of its mounts begin
 * at 1, and those of its image at this number. */
#define UNNAMED_IMAGE_FIRST 1000000

/* Returns whether t is of a service that keeps them, and no job. */
bool unnamed_may_last(const struct task *t);
/* Returns whether m is a writable directory without a name. */
bool unnamed_is_data(const struct mount *m);
/* Returns whether a service's labels say that the path need not be kept. */
bool unnamed_is_ephemeral(const struct kvs *labels, const char *path);
/* Adds up the files of a protected task that are in no volume, and that the
 * labels do not declare ephemeral. */
struct layer_sum unnamed_unsaved_files(const struct task *t,
				       const struct kvs *labels,
				       struct arena *a);

/* Returns a name such as "shop_db.1.data-3f2a91c0", in a. It needs the
 * service's name, its key or ID, and the slot. */
const char *unnamed_name(const struct expand_names *n, const char *path,
			 struct arena *a);
/* The same for a slot of s, which may be a template. */
const char *unnamed_name_in(const struct service *s, const char *slot,
			    const char *path, struct arena *a);
const char *unnamed_key_of(const struct service *s);
/* Returns whether some slot of the service gets that name with this key. */
bool unnamed_is_name_of(const char *name, const char *service, const char *key,
			const char *path);
/* Gives m that name, unless it holds no data or is ephemeral. */
void unnamed_name_mount(const struct expand_names *n, struct mount *m,
			struct arena *a);

/* Returns the name that m gets in the first slot of s, in a; or NULL. */
const char *unnamed_first_name(const struct service *s, const struct mount *m,
			       struct arena *a);

/* These take a clean path, and return NULL if there is no such mount. */
const struct mount *unnamed_mount_at(const struct container_spec *c,
				     const char *path);
/* Returns the writable volume or folder of which an image's VOLUME at path
 * hides a part. */
const struct mount *unnamed_hidden_mount(const struct service_spec *s,
					 const char *path);
/* Returns a sentence that says so, in a; or NULL if nothing is hidden. */
const char *unnamed_hidden_text(const struct service_spec *s, const char *path,
				struct arena *a);

#endif
