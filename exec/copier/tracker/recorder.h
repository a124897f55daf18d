/*
 * recorder.h - feeds the kernel's events into a write map, and answers
 * questions about files from it. A thread drains the kernel's buffers, also
 * while an answer waits for the disk.
 *
 * dir is a writable directory on the file system. The recorder keeps no file
 * open there, so the file system can be unmounted.
 */
#ifndef EXEC_COPIER_TRACKER_RECORDER_H
#define EXEC_COPIER_TRACKER_RECORDER_H

#include "exec/copier/tracker/tracker.h"

struct recorder;

/* Runs the self-test. Returns NULL after a failure. config is borrowed. */
struct recorder *recorder_new(const struct tracker_config *config, int dir,
			      struct err *e);
void recorder_free(struct recorder *r);

/* Returns the current session, or 0 if events may be missing unnoticed. */
uint64_t recorder_check(struct recorder *r);
/* Replaces the answer and the bits of ret. */
void recorder_answer(struct recorder *r, int dir,
		     const struct tracker_question *q,
		     struct tracker_client *ret);

#endif
