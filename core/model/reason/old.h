/*
 * old.h - reads the text of our own messages where there is no code
 * (reason.h). No other file may do that. There are two cases:
 *
 * - Records that a release before 0.6.0 has written. Their texts are frozen in
 *   old.c, so the current messages can be reworded.
 * - Released protocols that carry only text: the errors of the Docker API, and
 *   those of volume copies, links and system tasks. Each such message contains
 *   a macro of this file, which must not change.
 */
#ifndef CORE_MODEL_REASON_OLD_H
#define CORE_MODEL_REASON_OLD_H

#include "core/model/objects.h"
#include "core/model/reason/reason.h"

/* ---- records of earlier releases ---- */

bool old_has_reason(const char *text, enum reason r);
/* Translates the error of a task, or the reason why an update waits. The name
 * of the awaited service is allocated in a, and is left out if a is NULL. */
struct why old_why(const char *text, struct arena *a);
/* Returns why the active update or rollback waits, or NULL. */
const char *old_update_wait(const struct update_status *u);
/* Returns the error of the task that has failed an update, or NULL. */
const char *old_update_failure(const char *message, struct arena *a,
			       const char **ret_task_id);

/* ---- protocols that carry only text ---- */

#define BACKUP_NO_REPOSITORY "the target has no such repository"
#define CHECK_THE_CLOCK "check the clock"
#define COPY_NEEDS_ROOM "make room there"
#define FINDING_NEEDS_NOTHING "Nothing needs to be done"
#define HEALTH_SILENT "its check prints nothing, and fails with status "
#define JOIN_WARNING "warning: joined, but "
#define LINK_CANNOT_CONNECT "cannot connect"
#define MIRROR_STILL_BUSY "its last round has not ended yet"
#define PROXY_PORT_TAKEN " is in use by "
#define SNAPSHOT_DAMAGED "its snapshot has lost files, or they were changed"
#define TRACKING_STANDBY_IS_AHEAD "the standby has writes that the home lacks"
#define VOLUME_IN_USE "volume is in use - ["
#define VOLUME_PAUSE_BROKEN "a task started or stopped during the pause"

enum phrase {
	/* One for each macro above. */
	PHRASE_NO_REPOSITORY,
	PHRASE_CHECK_THE_CLOCK,
	PHRASE_NEEDS_ROOM,
	PHRASE_NEEDS_NOTHING,
	PHRASE_HEALTH_SILENT,
	PHRASE_JOIN_WARNING,
	PHRASE_CANNOT_CONNECT,
	PHRASE_STILL_BUSY,
	PHRASE_PORT_TAKEN,
	PHRASE_SNAPSHOT_DAMAGED,
	PHRASE_STANDBY_IS_AHEAD,
	PHRASE_VOLUME_IN_USE,
	PHRASE_PAUSE_BROKEN,
	PHRASE_PAUSE_TOO_SHORT, /* it names the label swarm.max-pause */
	PHRASE_SEE_SERVICE,	/* the advice at the end of a verdict */
	/* Docker's words, on which its clients rely as well. */
	PHRASE_NO_ADDRESS,
	PHRASE_NO_IMAGE,
	PHRASE_NO_LEADER,
	PHRASE_NO_PREVIOUS_SPEC,
	PHRASE_NO_ROLLBACK_OPTION,
	PHRASE_NOT_SUPPORTED,
	PHRASE_OUT_OF_SEQUENCE,
	PHRASE_DOES_NOT_EXIST,
	PHRASE_NON_ZERO_EXIT,
};

/* Returns the rest of the text after the phrase, or NULL if it is not there.
 * text may be NULL. */
const char *old_after(const char *text, enum phrase p);

static inline bool
old_says(const char *text, enum phrase p)
{
	return old_after(text, p) != NULL;
}

/* Returns a task's error without Docker's prefix "task: ". */
const char *old_without_prefix(const char *err);
/* Returns what follows Docker's "non-zero exit (1): " in the error, or "". */
const char *old_exit_details(const char *err);
/* Returns the length of a message up to where it may quote a program's output,
 * command or variables. */
size_t old_public_len(const char *text);

#endif
