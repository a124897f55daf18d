/*
 * folders.h - identifies the bind-mounted folders that services are tied to. A
 * user's folder gets no marker, because initdb refuses a directory that is not
 * empty. So ROOT/folders has a directory for each path:
 *
 *   HASH/place       the volume's ID and epoch; which directory the path was,
 *                    and on which mount
 *   HASH/lineage.*   see lineage_file.h
 *   HASH/seed        see seeds.h
 *   HASH/layers      for the image name of a large parcel in place of a path:
 *                    the layers that its last task has used
 *
 * Another directory is accepted if it has files and is on the same mount, as
 * after a new checkout. Otherwise, accepting it requires a higher epoch, which
 * only a user can request.
 */
#ifndef EXEC_MOUNT_FOLDERS_H
#define EXEC_MOUNT_FOLDERS_H

#include "core/protocol/volume/volume_report.h"

struct order;

/* Returns the directory of the record for a path. */
const char *folders_record(const char *root, const char *path, struct arena *a);
/* Creates the path's record directory. Returns a descriptor that holds its
 * lock, or -errno. */
int folders_open_record(const char *root, const char *path, struct arena *a);

/* Returns an identifier of the directory that is stable across boots, or 0 if
 * path is not a directory. */
uint64_t folders_identify(const char *path);
/* Returns whether path is a different directory from the recorded one. */
bool folders_is_other(const char *root, const char *path, struct arena *a);
/* Fails with -ESTALE if another directory has replaced one of the task's
 * folders. Otherwise records those that exist. */
int folders_check(const struct order *o, struct err *e);
/* Fails with -EBUSY if the task must be the only writer of a folder in which
 * another program's container has a file open for writing. */
int folders_check_writers(const struct order *o, struct err *e);
/* Does the first check for the job's tracked folders, and advances their
 * lineages. r has the result of paths_look(). */
void folders_follow(const char *root, const struct volume_orders *job,
		    struct arena *a, struct volume_report *r);

#endif
