/*
 * verdict.h - what audits have shown about the tracker on the running kernel.
 * It is kept in a file next to the directory of volumes, so it survives a
 * reboot. Another kernel starts without a verdict.
 */
#ifndef EXEC_COPIER_TRACKER_VERDICT_H
#define EXEC_COPIER_TRACKER_VERDICT_H

#include "exec/copier/tracker/tracker.h"

#define VERDICT_FILE "write-tracking"

struct tracker_verdict {
	bool is_trusted;
	/* The file with a missed write; or empty. */
	char missed[TRACKER_TEXT_MAX];
};

/* dir is the directory of volumes. */
struct tracker_verdict verdict_read(int dir);
/* Replacing a verdict needs no free space. If the first one cannot be written,
 * the next tracker is not trusted. */
void verdict_write(int dir, const struct tracker_verdict *v);

#endif
