/*
 * writeback.h - starts writing new files to the disk, on another thread,
 * so that a later sync waits less. It guarantees nothing: the caller syncs.
 */
#ifndef EXEC_ARCHIVE_WRITEBACK_H
#define EXEC_ARCHIVE_WRITEBACK_H

struct writeback;

/* Returns NULL if no thread can be started. */
struct writeback *writeback_new(void);
/* Takes fd and closes it. If w is NULL or lagging, the work is done on the
 * caller's thread. */
void writeback_put(struct writeback *w, int fd);
/* Like writeback_put(), for the part of a file that has been written so far. fd
 * stays open. */
void writeback_part(struct writeback *w, int fd);
/* Waits until all files are closed. */
void writeback_free(struct writeback *w);

#endif
