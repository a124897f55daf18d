/*
 * folders.h - recognises the folders that hold services. A user's folder gets
 * no marker, because initdb refuses one that is not empty. So ROOT/folders has
 * a directory for each path:
 *
 *   HASH/place       the volume's ID and epoch; which directory the path was,
 *                    and on which mount
 *   HASH/lineage.*   see lineage_file.h
 *   HASH/seed        see seeds.h
 *   HASH/layers      for the image name of a large parcel in place of a path:
 *                    the layers that its last task has used
 *
 * Another directory is accepted if it has files and is on the same mount, as
 * after a new checkout. Otherwise that takes a higher epoch: a user's word.
 */
#ifndef EXEC_MOUNT_FOLDERS_H
#define EXEC_MOUNT_FOLDERS_H

#include "core/protocol/volume/volume_report.h"

struct order;

/* Returns the directory of the record for a path. */
const char *folders_record(const char *root, const char *path, struct arena *a);
/* Creates that. Returns a descriptor that holds its lock, or -errno. */
int folders_open_record(const char *root, const char *path, struct arena *a);

/* Returns a number that a directory keeps across boots; 0: it is none. */
uint64_t folders_identify(const char *path);
/* Returns whether path is another directory than the recorded one. */
bool folders_is_other(const char *root, const char *path, struct arena *a);
/* Fails with -ESTALE if another directory is in the place of a folder of the
 * task. Otherwise records those that exist. */
int folders_check(const struct order *o, struct err *e);
/* Fails with -EBUSY if the task is to be the only writer of a folder in which
 * another program's container has a file open for writing. */
int folders_check_writers(const struct order *o, struct err *e);
/* Does the first check for the job's tracked folders, and advances their
 * lineages. r has the result of paths_look(). */
void folders_follow(const char *root, const struct volume_orders *job,
		    struct arena *a, struct volume_report *r);

#endif
