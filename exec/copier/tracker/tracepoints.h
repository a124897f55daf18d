/*
 * tracepoints.h - the kernel's events for each operation that changes the
 * content of a file on one ext4 file system, except for writes through a
 * mapping (mappings.h). They come from a private instance of tracefs, so other
 * tracing on the host is not affected.
 */
#ifndef EXEC_COPIER_TRACKER_TRACEPOINTS_H
#define EXEC_COPIER_TRACKER_TRACEPOINTS_H

#include <sys/types.h>

#include "exec/copier/tracker/write_map.h"

struct tracepoints;

/* dir is on the file system. Returns NULL after a failure. */
struct tracepoints *tracepoints_new(const struct tracker_config *config,
				    int dir, struct err *e);
void tracepoints_free(struct tracepoints *t);
/* Removes the instances of trackers that were killed. Those have stopped
 * recording, and have freed their buffers. */
void tracepoints_sweep(void);

/* Returns the descriptor that is readable when a processor's buffer fills up,
 * or -1 beyond the last processor. */
int tracepoints_fd(const struct tracepoints *t, size_t processor);
/* Notes all events so far. Returns false if any were lost. */
bool tracepoints_drain(struct tracepoints *t, struct write_map *to);
/* Returns false if another program has changed the instance, or has consumed
 * events from it. Do not call it concurrently with tracepoints_drain(). */
bool tracepoints_are_intact(const struct tracepoints *t);

#endif
