/*
 * volumes_copies.h - the copies of volumes in ROOT/volumes. Everything that
 * swarm knows about a copy is in its name, so each change is one rename, and
 * works on a full disk.
 *
 *   NAME/                     the live copy, with _data and volume.json
 *     copy.ID.EPOCH           its mark; none: it is not adopted yet
 *     lineage.TEXT            see lineage_file.h; also in the other roles
 *     filled.NUMBER           the _data that has had files: folders_identify()
 *     mounted                 _data is a mount, or a link to one
 *     sealed.MOVE             no container starts on it
 *     guard.PEER.NUMBER       containers run on that node's promise
 *     catalog.PEER/            what the standby on that node has
 *   ~incoming.ID.EPOCH.MOVE/  a move fills it
 *     complete                it has all data of the sealed copy, synced
 *   ~former.ID.EPOCH/
 *   ~standby.ID/, ~still.ID/  see exec/copier/mirror/mirror.h; the label of the
 *                             state has "ID.EPOCH" of each volume of its round
 *     sealed.MOVE
 *   ~point.ID/                the same; ID is that of the snapshot
 *   ~deleted.ID.EPOCH         a file: a user has removed the live copy
 */
#ifndef EXEC_MOUNT_VOLUMES_COPIES_H
#define EXEC_MOUNT_VOLUMES_COPIES_H

#include "core/protocol/volume/volume_report.h"

#define COPY_MARK "copy."
#define COPY_SEAL "sealed."
#define COPY_GUARD "guard."
#define COPY_CATALOG "catalog."
#define COPY_HERE "here" /* the peer of the catalog in a snapshot */
#define COPY_FILLED "filled."
#define COPY_MOUNTED "mounted"
#define COPY_STASH                                                             \
	"stash" /* the other files of a snapshot that a fill took              \
		 */

/* All results are in a. dir is ROOT/volumes. */

/* Returns the path of the copy with f's role, name, ID, epoch and move. */
const char *copies_path(const char *dir, const struct volume_fact *f,
			struct arena *a);
const char *copies_mark(const char *id, uint64_t epoch, struct arena *a);
/* Returns label, with one more volume. */
const char *copies_label(const char *label, const char *id, uint64_t epoch,
			 struct arena *a);

/* Returns false if the entry of dir is not a copy. */
bool copies_read(const char *dir, const char *entry, struct arena *a,
		 struct volume_fact *ret);
/* Returns whether the _data of the copy at path is on a different mount from
 * path itself. */
bool copies_is_mounted(const char *path);
/* Returns the name COPY_FILLED for the present _data of the copy at path. */
const char *copies_filled(const char *path, struct arena *a);
/* Lists all copies, sorted. With sizes, that is slow. */
int copies_list(const char *dir, bool sizes, struct arena *a,
		struct volume_report *ret, struct err *e);

/* ---- volumes_change.c ---------------------------------------------------- */

/* Carries out the orders that apply, syncs, and lists all copies. ret->work has
 * the orders that failed. Waits for other processes that do the same. */
int copies_change(const char *dir, const struct volume_orders *orders,
		  struct arena *a, struct volume_report *ret, struct err *e);
/* Opens the copy that a VOLUME_RECEIVE fills. The first time, it is made from
 * the order's former copy, or empty. */
int copies_open_incoming(const char *dir, const struct volume_order *o,
			 struct err *e);
/* Opens the copy of a VOLUME_STANDBY or VOLUME_STILL, settles it, and locks it
 * until this process ends. */
int copies_open_mirror(const char *dir, const struct volume_order *o,
		       struct err *e);
/* Opens the copy that a VOLUME_FILL fills. If the order consumes its snapshot,
 * the snapshot becomes the copy. */
int copies_open_filled(const char *dir, const struct volume_order *o,
		       struct err *e);
/* Undoes that for a VOLUME_UNFILL, so that the copy is the snapshot again. */
int copies_return_snapshot(const char *dir, const struct volume_order *o,
			   struct err *e);
/* Marks the incoming copy that fd refers to as complete. */
int copies_complete(int fd, struct err *e);
/* Seals the copy that fd refers to. */
int copies_seal(int fd, const char *move, struct err *e);
/* Records on disk that a user is removing this live copy. */
void copies_note_deleted(const char *dir, const struct volume_fact *live);

#endif
