/* selftest.h - tries each kind of write on the running kernel and file system,
 * and verifies that the tracker lists each block that has changed. */
#ifndef EXEC_COPIER_TRACKER_SELFTEST_H
#define EXEC_COPIER_TRACKER_SELFTEST_H

#include "exec/copier/tracker/tracker.h"

/* Stores the answer to a TRACKER_RANGES in ret. */
typedef void selftest_ask_fn(void *ctx, const struct tracker_question *q,
			     struct tracker_client *ret);
/* Its files are in dir, and have no names. */
int selftest_run(int dir, selftest_ask_fn *ask, void *ctx, struct err *e);

#endif
