/*
 * pin.h - keeps the tasks of a service on one image if its spec names only a
 * tag. The pin is stored outside the spec, so clients read back what they
 * wrote.
 *
 * The node that receives a request resolves the tag, and adds the result to the
 * request. If it cannot, the first task to be prepared determines the image for
 * all later tasks.
 */
#ifndef CORE_MODEL_IMAGE_PIN_H
#define CORE_MODEL_IMAGE_PIN_H

#include "core/model/objects.h"

/* The prefix of the request parameters that carry pins. */
#define IMAGE_PIN_PARAMETER "pin:"

/* Returns whether the image is a name without a digest. */
bool image_pin_is_wanted(const char *image);

/* Returns the query with the pin for this image. */
struct kvs image_pin_write(const struct kvs *query, const char *image,
			   const struct image_pin *pin, struct arena *a);
struct kvs image_pin_forget(const struct kvs *query, const char *image,
			    struct arena *a);
/* Returns NULL if the query has no valid pin for the image. */
struct image_pin *image_pin_read(const struct kvs *query, const char *image,
				 struct arena *a);

/* pin may be NULL for these two. An absent pin agrees with any. */
struct image_pin *image_pin_copy(const struct image_pin *pin, struct arena *a);
bool image_pin_agrees(const struct image_pin *x, const struct image_pin *y);

/* Returns the pin that t was given, or else the one that its node reported, or
 * NULL. */
struct image_pin *image_pin_of(const struct task *t);
/* Returns what a node with this architecture runs: "app:1" or
 * "app:1@sha256:...". pin may be NULL. */
const char *image_pin_apply(const char *image, const struct image_pin *pin,
			    const char *architecture, struct arena *a);

#endif
