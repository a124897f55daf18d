/* parcel_diff.h - compares two versions of a file bundle. */
#ifndef CORE_PROTOCOL_VOLUME_PARCEL_DIFF_H
#define CORE_PROTOCOL_VOLUME_PARCEL_DIFF_H

#include "core/protocol/volume/parcel.h"

struct parcel_diff {
	/* Paths in the bundle. A directory that is added or removed with its
	 * files is not listed itself. A large bundle lists nothing. */
	struct strings added, changed, removed;
	/* A container that has the first version can get the second without
	 * being mounted again. */
	bool fits_in_place;
	/* A program that has read the first version has read nothing that is
	 * outdated now. */
	bool only_adds;
	const char *old_image, *new_image; /* of a large bundle */
};

/* Returns an empty result unless both are bundles. added is what the client has
 * said about a large seed; see struct stack_bundle. The result is in a, which
 * gets no contents of files. */
struct parcel_diff parcel_diff(struct bytes from, struct bytes to,
			       const struct strings *added, struct arena *a);

#endif
