/*
 * mappings.h - the files on one file system that any process has mapped shared
 * and writable. A write through a mapping has no event, so such a file is never
 * tracked. The list starts from /proc, and grows by the records that
 * perf_event_open(2) provides for each mmap() and mprotect() on the host.
 *
 * dir is a directory on the file system.
 */
#ifndef EXEC_COPIER_TRACKER_MAPPINGS_H
#define EXEC_COPIER_TRACKER_MAPPINGS_H

#include "core/base/err.h"

struct mappings;

/* Returns NULL after a failure. */
struct mappings *mappings_new(int dir, struct err *e);
void mappings_free(struct mappings *m);

/* Returns the descriptor that is readable when a buffer fills up, or -1 beyond
 * the last one. */
int mappings_fd(const struct mappings *m, size_t i);
/* Takes in all records so far. Returns false if any were lost. */
bool mappings_drain(struct mappings *m);
/* Reads /proc if records were lost, and forgets deleted files. */
void mappings_refresh(struct mappings *m, int dir);
/* Returns true unless the file is known not to have been mapped. */
bool mappings_have(const struct mappings *m, int dir, uint64_t inode);
/* Returns false if a processor was added or has been offline. */
bool mappings_are_intact(const struct mappings *m);

#endif
