/* parcels.h - reads the files of a parcel, from its secret or from its image.
 */
#ifndef EXEC_MOUNT_PARCELS_H
#define EXEC_MOUNT_PARCELS_H

#include "core/protocol/volume/parcel.h"
#include "exec/oci/order.h"
#include "exec/oci/passwd.h"

/* Like parcel_unpack(), but for a large parcel it returns the index, with the
 * source of each content. */
int parcels_open(const struct order *o, struct bytes secret, struct arena *a,
		 struct parcel *ret, struct err *e);
/* Returns the owner of the user's files in p. That is the container's user,
 * except for a root that can use any file: such a container may switch to the
 * user who owns the project, as it can under Compose. */
struct user_ids parcels_owner(const struct order *o, const struct parcel *p,
			      struct user_ids user);
/* Writes the content of f to fd. Returns 0 or -errno. */
int parcels_copy(const struct parcel_file *f, int fd);

/* These write a file of a read-only copy, and return 0 or -errno. The first
 * fails if the path exists, also as a link. user is from parcels_owner(). */
int parcels_make(const char *path, const struct parcel_file *f,
		 struct arena *a);
int parcels_set_access(const char *path, const struct parcel_file *f,
		       struct user_ids user);
struct user_ids parcels_file_owner(const struct parcel_file *f,
				   struct user_ids user);

struct parcels_update {
	const struct parcel *to;
	struct user_ids owner; /* from parcels_owner() */
	/* Paths in the parcel that the container has other mounts on. Removing
	 * or replacing one would unmount it there. */
	struct strings mount_points;
};
/* parcels_update.c: makes the read-only copy at the descriptor top equal to a
 * parcel, while a container reads it. Each file of a directory is replaced
 * atomically, and only if it differs. Changes the working directory. */
int parcels_update(const struct parcels_update *u, int top, struct err *e);

#endif
