/*
 * mirror_impl.h - the protocol of a round, and its parts. The receiver speaks
 * first (left). A star means: once for each volume.
 *
 *   HELLO version            HELLO version
 * * STATE stamp              STATE; with a secret if the catalog is not of it
 *     survey, END              (only after a secret)
 *   PASS, at least once    * patch, END len: the number of changes
 *   PASS paused            * patch, END len: the pause in ms
 *   DONE stamp               DONE
 *
 * After a look, DONE has no stamp, and both sides keep their state.
 *
 * The END of a patch also says how the sender finds changes, and why. It may
 * ask for another pass before the pause.
 *
 * A STATE may ask for slices, by from and len. A sender that can scrub them
 * answers with len, the secret and the scrub (scrub.h), and is asked again.
 *
 * A survey has MKDIR, LINK or FILE for each name; the pieces of a regular file
 * follow as DATA. A patch has these and REMOVE; the differences of a regular
 * file follow as DATA and HOLE. It changes each name once, and ends with a FILE
 * for each directory whose attributes may differ. So it can be applied again
 * after a crash.
 *
 * A MOVE gives its path the file at the path in its payload, which the patch
 * has not changed yet except by a MOVE, and removes that name. Both names may
 * then get a FILE. The receiver keeps a link to the file until the round is
 * settled, and takes that if it applies the patch again.
 */
#ifndef EXEC_COPIER_MIRROR_MIRROR_IMPL_H
#define EXEC_COPIER_MIRROR_MIRROR_IMPL_H

#include "exec/copier/mirror/catalog.h"
#include "exec/copier/mirror/mirror.h"
#include "exec/copier/mirror/marking.h"
#include "exec/copier/mirror/watch.h"
#include "exec/copier/wire.h"

#define MIRROR_DATA "_data"
#define MIRROR_STATE "state"
#define MIRROR_CHECKED "checked"
#define MIRROR_DAMAGE "source-damage"
#define MIRROR_MOVED "moved" /* a directory with those links */
#define MIRROR_PASSES_MAX 6
#define CLONE_BYTES_MIN (1U << 20)    /* smaller files are read in the pause */
#define MIRROR_ROOM_BYTES (16U << 20) /* between two checks of the room */

enum mirror_pass {
	PASS_QUICK = 1, /* leaves out files that are being changed */
	PASS_THOROUGH,
	PASS_PAUSED,
	PASS_LOOK, /* fails at the first changed file */
};

/* ---- capture.c: one pass over one volume --------------------------------- */

struct capture_config {
	int data;
	struct catalog *catalog;
	struct wire *wire;
	enum mirror_pass pass;
	uint64_t settle_ms, until_ms;
	/* Holds the names that may have changed. The pass replaces them with
	 * the names that the next pass must check again. */
	struct watch *watch;
	bool may_clone, is_eager, may_move;
	struct marking *marking;
};
struct capture;

struct capture *capture_new(const struct capture_config *config, struct err *e);
/* Reads the volume. In a pause, it uses only the disk, and fails with
 * -ETIMEDOUT after until_ms. */
int capture_read(struct capture *c);
/* Sends the rest of the patch, without END, and brings the catalog up to date.
 */
int capture_finish(struct capture *c, uint64_t *ret_changes);
void capture_free(struct capture *c);

/* ---- delta.c: one pass between two snapshots ----------------------------- */

struct delta_config {
	int earlier, later;
	int scratch; /* a directory for files without names */
	const struct piece_secret *secret;
	struct wire *wire;
	uint64_t settle_ms;
};
/* Sends the patch, without END. */
int delta_send(const struct delta_config *config, uint64_t *ret_changes,
	       struct err *e);

/* ---- rehearse.c ---------------------------------------------------------- */

/* Does the reading of a paused pass while the writers run, but stops after
 * limit_ms. Returns the time that it took, with is_watched only for contents.
 * It leaves out the files that the tracker knows. */
uint64_t rehearse_pause(int data, struct catalog *l, bool is_watched,
			const struct marking *marking, uint64_t limit_ms);

/* ---- survey.c ------------------------------------------------------------ */

/* dir is that of the copy. */
int survey_send(int dir, const struct piece_secret *secret, struct wire *w,
		struct err *e);
/* Returns whether anything has changed the copy since its last round. */
bool survey_is_due(int dir, int scratch, struct watch *w);
int survey_receive(struct catalog *l, struct wire *w, struct err *e);

/* ---- patch.c ------------------------------------------------------------- */

/* Returns the next record of a patch. */
typedef int patch_next_fn(void *ctx, struct copier_record *ret, struct err *e);
/* Changes the copy's _data, up to END, and syncs. */
int patch_apply(int dir, unsigned pass, patch_next_fn *next, void *ctx,
		struct err *e);

/* ---- journal.c ----------------------------------------------------------- */

/* A file with a number and a text, as a state has. label NULL: there is none.
 */
struct mirror_state journal_read_note(int dir, const char *name,
				      struct arena *a);
int journal_write_note(int dir, const char *name, struct mirror_state s,
		       struct err *e);
int journal_create(int dir, unsigned pass, struct err *e);
/* Commits the round for all its copies, whose journals must be synced. */
int journal_commit(const struct mirror_receiver *config, int64_t as_of,
		   struct err *e);
/* As mirror_settle(), in this process. */
int journal_settle(int dir, struct err *e);

#endif
