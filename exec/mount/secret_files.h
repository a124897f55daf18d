/*
 * secret_files.h - the contents of secrets and configs on this host. They are
 * only in memory: in RUN/contents/ID, on a tmpfs, as long as a task of this
 * host needs them. So a new daemon, and a host without managers, can start the
 * task again. Each container has its own copies, on a tmpfs that is removed
 * with the container.
 */
#ifndef EXEC_MOUNT_SECRET_FILES_H
#define EXEC_MOUNT_SECRET_FILES_H

#include "exec/oci/mount_plan.h"
#include "exec/oci/order.h"

/* Stores a packed struct content, whole or not at all. If RUN is on a disk,
 * first mounts a tmpfs on RUN/contents. */
int secret_files_keep(const char *run, const char *id, struct bytes packed,
		      struct err *e);
bool secret_files_has(const char *run, const char *id);
/* A file that is damaged is removed. */
int secret_files_read(const char *run, const char *id, struct content **ret,
		      struct err *e);
void secret_files_free(struct content *c); /* wipes it */
/* Removes all files but those of the used IDs. */
void secret_files_tidy(const char *run, const struct strings *used);
/* Removes all files, and the tmpfs if there is one. */
void secret_files_close(const char *run);

/*
 * secret_files_place.c: writes the secrets and configs of a container, with
 * their owners and modes, to a tmpfs on DIR/contents. The caller is in a mount
 * namespace of its own, and DIR is the task's directory. label: as for
 * rootfs_mount(). ret is allocated in a.
 */
struct secret_files {
	struct plan_volume *v;
	uint32_t count;
	uint32_t uid, gid; /* from the caller: the container's user */
};
int secret_files_place(const struct order *o, const char *dir,
		       const char *label, struct arena *a,
		       struct secret_files *ret, struct err *e);

/* Returns the path in the container, or NULL if the name is invalid. */
const char *secret_files_target(const struct content_ref *ref, bool secret,
				struct arena *a);
/* A small parcel has this name on a tmpfs of its own. */
#define SECRET_FILES_TOP "files"
/* Returns where a large parcel is. number is its index in struct secret_files.
 */
const char *secret_files_large(const struct order *o, uint32_t number,
			       struct arena *a);

/* secret_files_expand.c: expands a secret or config that is a template, for
 * this task. */
int secret_files_expand(const struct order *o, const struct content *c,
			bool secret, struct buf *ret, struct err *e);

#endif
