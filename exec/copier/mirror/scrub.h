/*
 * scrub.h - finds blocks that have changed on a disk without a write. Both
 * sides compare their files with the hashes in the sender's catalog, which
 * shows which side is damaged. The blocks of a volume are spread over slices,
 * and a round compares only the slices that are due.
 *
 * The sender writes a READ with pieces for each stripe of these slices, and
 * END.
 */
#ifndef EXEC_COPIER_MIRROR_SCRUB_H
#define EXEC_COPIER_MIRROR_SCRUB_H

#include "exec/copier/mirror/catalog.h"
#include "exec/copier/wire.h"

#define SCRUB_SLICES 1024

/* Returns whether the file has all these pieces in its first size bytes. */
bool scrub_has_pieces(int fd, const struct piece_secret *secret,
		      struct bytes all, uint64_t size);

struct scrub_slices {
	uint64_t first, count; /* they wrap around */
};
int scrub_send(int data, struct catalog *l, struct scrub_slices slices,
	       struct wire *w, struct err *e);
/* The same for the snapshot that the copy equals. The checksums of btrfs show
 * damage in the source; of l, only the secret and the directory are used. */
int scrub_send_snapshot(int snapshot, struct catalog *l,
			struct scrub_slices slices, struct wire *w,
			struct err *e);

/* ---- the receiver; dir is that of the copy ------------------------------- */

/* Returns the slices that are due. Their number is limited to what is needed to
 * catch up soon with one round per every_ms. The slices of a small copy become
 * due in batches, at the same time for all copies. */
struct scrub_slices scrub_due(int dir, uint64_t every_ms);
/* Returns 1 if the copy is damaged, 0, or -errno. Notes its findings in dir. */
int scrub_receive(int dir, const struct piece_secret *secret,
		  struct scrub_slices slices, struct wire *w, struct err *e);
/* Notes that all blocks were compared in another way. */
int scrub_note_survey(int dir, struct err *e);

/* Returns the time at which the last slice that was compared was due, or 0. */
int64_t scrub_checked_at(int dir);
/* Returns what is damaged in the source, in a; or NULL. */
const char *scrub_damage(int dir, struct arena *a);

#endif
