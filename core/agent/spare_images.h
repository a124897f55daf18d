/*
 * spare_images.h - which images a host removes when its disk is too full. The
 * leader says when, and which images the cluster needs
 * (core/manager/scheduler/image_gc.h).
 *
 * An image that was loaded cannot be pulled again. It stays where it has a tag,
 * and one copy always stays in the cluster.
 *
 * The images of old revisions are the exception, and the last resort. A host
 * gives up such an image only if its disk has no room for another image of that
 * size, because the next deployment would then fail.
 */
#ifndef CORE_AGENT_SPARE_IMAGES_H
#define CORE_AGENT_SPARE_IMAGES_H

#include "core/codec/type.h"

/* An image that was loaded or used this recently may be about to be used. */
#define SPARE_IMAGES_AGE_S 3600

struct local_image {
	const char *id;
	const uint64_t *keys; /* image_key() of each of its names */
	size_t key_count;
	bool loaded; /* here or on another node: no registry is known to have it
		      */
	bool tagged;
	int64_t used_s;	 /* wall clock: when it was last loaded or started */
	size_t age_rank; /* set by spare_images_choose_old() */
};

struct spare_rule {
	struct bytes needed;   /* image_key()s, as sorted uint64_t */
	struct strings in_use; /* IDs, of the tasks of this host */
	int64_t now_s;
	struct bytes elsewhere; /* as needed: loaded images that others keep */
	/* The needed keys that only old revisions have, the oldest first. */
	struct bytes expendable;
	int64_t headroom_bytes; /* see disk_headroom() */
};

/* Returns whether one of the image's keys is among these, which are sorted. */
bool spare_images_is_among(const struct local_image *image,
			   const struct bytes *keys);
/* Moves the images that may be removed to the front of v, least recently used
 * first. Returns their number. */
size_t spare_images_choose(const struct spare_rule *rule, struct local_image *v,
			   size_t count);
/* Moves the images that only old revisions need to the front of v, the oldest
 * first. Returns their number. */
size_t spare_images_choose_old(const struct spare_rule *rule,
			       struct local_image *v, size_t count);
/* Returns how many bytes must be freed until the disk is goal per cent full. */
uint64_t spare_images_excess(uint64_t used, uint64_t size, unsigned goal);

#endif
