/*
 * old.h - reads the text of our own messages where there is no code
 * (reason.h). No other file may do that. There are three cases:
 *
 * - Records and errors of a release before 0.6.0. Their texts are frozen here.
 * - Errors of the Docker API. Docker's own clients match the same words.
 * - Messages that are shortened or passed on for display.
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

/* Translates the error of a copy, a backup or a proxy. */
enum reason old_failure_reason(const char *text);

/* Nodes and clients of 0.5.0 match these texts, so they must not change. */
#define BACKUP_NO_REPOSITORY "the target has no such repository"
#define COPY_NEEDS_ROOM "make room there"
#define FINDING_NEEDS_NOTHING "Nothing needs to be done"
#define JOIN_WARNING "warning: joined, but "
#define MIRROR_STILL_BUSY "its last round has not ended yet"
#define PROXY_PORT_TAKEN " is in use by "
#define SNAPSHOT_DAMAGED "its snapshot has lost files, or they were changed"
#define TRACKING_STANDBY_IS_AHEAD "the standby has writes that the home lacks"
#define VOLUME_IN_USE "volume is in use - ["
#define VOLUME_PAUSE_BROKEN "a task started or stopped during the pause"

/* ---- phrases ---- */

#define HEALTH_SILENT "its check prints nothing, and fails with status "

enum phrase {
	/* In the answers of older managers. */
	/* For display. */
	PHRASE_HEALTH_SILENT,
	PHRASE_JOIN_WARNING,
	PHRASE_SEE_SERVICE, /* the advice at the end of a verdict */
	/* Docker's words, on which its clients rely as well. */
	PHRASE_NO_ADDRESS,
	PHRASE_NO_IMAGE,
	PHRASE_NO_LEADER,
	PHRASE_NO_PREVIOUS_SPEC,
	PHRASE_OUT_OF_SEQUENCE,
	PHRASE_DOES_NOT_EXIST,
	PHRASE_NON_ZERO_EXIT,
	PHRASE_VOLUME_IN_USE,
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
