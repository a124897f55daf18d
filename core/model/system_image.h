/* system_image.h - what the cluster knows of the image of a feature's system
 * tasks. The pin that they get is in the cluster's system_pins. */
#ifndef CORE_MODEL_SYSTEM_IMAGE_H
#define CORE_MODEL_SYSTEM_IMAGE_H

#include "core/model/objects.h"

#define SYSTEM_IMAGE_PROXY "proxy"
#define SYSTEM_IMAGE_BACKUP "backup"

struct system_image {
	const char *feature;
	/* These describe the last image that worked. */
	const char *image, *digest, *version;
	int64_t built_at;
	int64_t checked_at; /* when a user last asked for an update; or 0 */
	/* The remaining fields are valid while the feature's setting names this
	 * image. */
	const char *tried;
	struct image_pin *next; /* the current target of its tag, or NULL */
	const char *failure;
	int64_t failed_at, paused_at; /* of the first and the last failure */
	int64_t retry_at;	      /* 0 if next was given up */
};
extern const struct type system_image_type;

/* Returns the image that the feature's setting names; NULL for other words. */
const char *system_image_name(const struct cluster *c, const char *feature);
bool system_image_is_used(const struct cluster *c, const char *feature);
/* Returns the record as it is stored, or NULL. */
struct system_image *system_image_find(const struct cluster *c,
				       const char *feature);
/* Returns a copy without the outdated fields. It points into c. */
struct system_image system_image_of(const struct cluster *c,
				    const char *feature);
/* Returns the same within the draft c. */
struct system_image *system_image_edit(struct cluster *c, const char *feature);
/* Keeps only the names of the images, in the draft c. */
void system_images_reset(struct cluster *c);

#endif
