/*
 * load.h - the record of an uploaded image: one that was loaded, built or
 * tagged on a manager. core/images maintains these objects, and
 * core/api/rights/tags.h resolves a tag to one of them.
 */
#ifndef CORE_MODEL_IMAGE_LOAD_H
#define CORE_MODEL_IMAGE_LOAD_H

#include "core/model/objects.h"

enum load_state {
	LOAD_CURRENT = 1,
	LOAD_REPLACED, /* by a later load of the tag */
	LOAD_REMOVED,  /* by a command */
};

struct load_record {
	struct object head;
	const char *name; /* see image_full_tag(); without a tag, the digest */
	const char *digest;   /* the image's ID */
	const char *manifest; /* another digest by which a spec may name it */
	const char *architecture;
	const char *user_id, *user; /* a deployer; empty for an admin */
	/* the deployer's stacks at the time of the upload */
	struct strings stacks;
	uint64_t added_bytes; /* to the disk of the manager */
	int64_t tagged_at;    /* as in the image store of that manager */
	int state;	      /* enum load_state */
	bool was_used;
	struct strings rolled_back_in; /* for these stacks, the tag skips it */
	int64_t dropped_at; /* when the nodes were ordered to remove it, or 0 */
};

/* The body of OP_IMAGE_RECORD: the result of one request on a manager. */
struct load_change {
	const char *user_id; /* of a deployer; or empty */
	LIST_OF(struct load_record) loaded;
	struct strings removed; /* IDs of records */
	struct strings pulled;	/* tags that mean a registry's image again */
};

struct load_drop {
	const char *digest;
	const char *tag;   /* to remove first; or empty */
	int64_t tagged_at; /* an image that was loaded later stays */
};

/* The leader's orders to a node. */
struct load_orders {
	struct strings copies; /* images to get from other nodes */
	LIST_OF(struct load_drop) drops;
	/* The copies that may use only a share of the disk: disk_share(). */
	struct strings optional;
};

extern const struct type load_record_type, load_change_type, load_orders_type;

bool load_has_digest(const struct load_record *l, const char *digest);
/* Returns the tag that the image has in the store of a manager, or NULL. */
const char *load_local_tag(const struct load_record *l, struct arena *a);

/* Returns "docker.io/library/nginx:latest" for "nginx" and for
 * "nginx:latest@sha256:...", and NULL for an image without a tag. */
const char *image_full_tag(const char *image, struct arena *a);
/* Returns the digest in a name, or else that of the pin, or else NULL. An ID is
 * its own digest. pin may be NULL. */
const char *image_digest(const char *image, const struct image_pin *pin);
/* These return "" and NULL if there is none. spec and s may be NULL. */
const char *spec_image(const struct service_spec *spec);
const char *service_digest(const struct service *s);

#endif
