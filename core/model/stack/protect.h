/*
 * protect.h - a stack's protection level, which changes the defaults of the
 * labels for standbys, restore points, backups and drills. Also defines the
 * volumes that replace the writable paths of a protected project.
 */
#ifndef CORE_MODEL_STACK_PROTECT_H
#define CORE_MODEL_STACK_PROTECT_H

#include "core/model/objects.h"

#define PROTECT_KEY "x-protect"
#define LABEL_PROTECT "swarm.protect" /* of each service of the stack */
/* A volume inherits both, and so knows the level of a removed stack. */
#define LABEL_PROTECT_STACK LABEL_PROTECT ".stack"

#define PROTECT_DRILLS "@weekly"

enum protect_level { PROTECT_OFF = 1, PROTECT_ON, PROTECT_FAILOVER };
extern const struct enum_names protect_level_names;

/* Returns 0 if the labels have no valid level. */
enum protect_level protect_level_of(const struct kvs *labels);
/* A preview has its source's level, but the level creates no copies for it. */
bool protect_is_on(const struct kvs *labels);
/* Returns the labels of a volume with the level of its service, in a. */
struct kvs protect_inherit(struct kvs own, const struct kvs *service,
			   struct arena *a);

/* ---- paths of the project ---- */

/* The name of the file inside a volume that replaces a single file. */
#define PATH_VOLUME_FILE "file"

enum path_kind { PATH_FOLDER = 1, PATH_FILE };

/* Returns "shop_db.data.dir" for the tail "/db/data" of the stack shop. */
const char *path_volume_name(const char *stack, const char *tail,
			     enum path_kind kind, struct arena *a);
/* Returns "./db/data" for that name, in a. Returns NULL for any other name, and
 * if the name does not reveal its path, as for a path with spaces. */
const char *path_volume_path(const char *stack, const char *name,
			     struct arena *a);
/* These return 0 for any other volume or mount. */
enum path_kind path_volume_kind(const char *name);
enum path_kind path_volume_mounted(const struct mount *m);

struct path_change {
	const char *from, *to; /* a volume's name and a path, in either order */
};
/* Returns whether the mount at target stands for the same folder of the project
 * in both specs, once as a volume. *ret has the outermost ones, in a. */
bool path_volume_changes(const struct service_spec *from,
			 const struct service_spec *to, const char *target,
			 struct arena *a, struct path_change *ret);

#endif
