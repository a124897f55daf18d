/*
 * volume.h - the volumes of a host, as in the Docker Engine API, and the rules
 * of the driver "local": a volume is a directory, or what its options mount
 * (type, device, o).
 */
#ifndef CORE_PROTOCOL_VOLUME_H
#define CORE_PROTOCOL_VOLUME_H

#include "core/model/volumes.h"

/* In the place of a name, for the migration of the parameter "path". */
#define VOLUME_NONE "-"
#define VOLUME_NAME_MAX 255
/* Docker's label of volumes that were created without a name. */
#define VOLUME_ANONYMOUS "com.docker.volume.anonymous"

/* In GET /swarm/data, a loss is one of these values, or the time span of the
 * writes that the best copy is missing. */
#define LOSS_NONE 0
#define LOSS_ALL (-1)
#define LOSS_UNKNOWN (-2)

/* An answer of the API, and the content of ROOT/volumes/NAME/volume.json. */
struct volume {
	const char *created_at, *driver;
	struct kvs labels;
	const char *mountpoint, *name;
	struct kvs options;
	const char *scope;
};
/* The request that creates a volume. */
struct volume_body {
	const char *name, *driver;
	struct kvs options, labels;
};
extern const struct type volume_type, volume_body_type;

bool volume_name_valid(const char *name);

/* The name of a container's anonymous volume at target: 64 hex digits, as in
 * Docker, derived only from the container's ID and the target. */
#define VOLUME_ID_LEN 64
void volume_anonymous_name(const char *container_id, const char *target,
			   char ret[VOLUME_ID_LEN + 1]);
/* Returns whether the name has that form. */
bool volume_is_anonymous(const char *name);
/* container_id may be NULL. */
bool volume_is_anonymous_of(const char *name, const char *container_id);
/* Gives a mount without a source this name, and Docker's label. In a. */
void volume_name_mount(const char *container_id, struct mount *m,
		       struct arena *a);

/* These fail with Docker's messages: -EINVAL, or -ENOENT for a driver. */
int volume_check_name(const char *name, struct err *e);
int volume_check_driver(const char *driver, struct err *e);
int volume_check_options(const struct kvs *options, struct err *e);

/* Returns whether hosts share file systems of this type, such as "nfs4". */
bool volume_type_is_shared(const char *type);
/* Returns what a volume with these options is. */
enum volume_kind volume_kind_of(const struct kvs *options);
/* Options may contain a password, so the tables store only this hash. 0: no
 * options. */
uint64_t volume_options_hash(const struct kvs *options);

/* Returns whether both have the same keys and values. */
bool volume_options_equal(const struct kvs *x, const struct kvs *y);

#endif
