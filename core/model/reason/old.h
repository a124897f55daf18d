/*
 * old.h - reads the text of our own messages where there is no code
 * (reason.h). No other file may do that. There are three cases:
 *
 * - Statuses of tasks from before 0.6.0, which nodes may have stored. Their
 *   texts are frozen here. core/migration/reasons.c has those of other records.
 * - Errors of the Docker API. Docker's own clients match the same words.
 * - Messages that are shortened or passed on for display.
 */
#ifndef CORE_MODEL_REASON_OLD_H
#define CORE_MODEL_REASON_OLD_H

#include "core/model/objects.h"
#include "core/model/reason/reason.h"

/* ---- records of earlier releases ---- */

/* Translates the error of a task, or the reason why an update waits. The name
 * of the awaited service is allocated in a, and is left out if a is NULL. */
struct why old_why(const char *text, struct arena *a);
/* Returns whether s has no code, but one of the texts that now have one. */
bool old_status_needs_code(const struct task_status *s);
/* Adds that code. The name of an awaited service is allocated in a. */
void old_status_add_code(struct task_status *s, struct arena *a);

/* These texts are matched below, so they must not change. */
#define JOIN_WARNING "warning: joined, but "
#define VOLUME_IN_USE "volume is in use - ["
#define OUTPUT_FOLLOWS ": output: "

/* ---- phrases ---- */

#define HEALTH_SILENT "its check prints nothing, and fails with status "

enum phrase {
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
