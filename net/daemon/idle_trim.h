/*
 * idle_trim.h - returns memory to the kernel, unless the daemon is busy.
 *
 * When many small blocks are allocated and freed together, free memory remains
 * between the blocks that are kept. Bursts and timers also map code that rarely
 * runs. Neither is returned to the kernel automatically. Work is recognized by
 * writes to the store.
 */
#ifndef NET_DAEMON_IDLE_TRIM_H
#define NET_DAEMON_IDLE_TRIM_H

struct batch;
struct daemon;

void idle_trim_open(struct daemon *d); /* before any thread is started */
/* Call it for each batch, before the store gets it. */
void idle_trim_note(struct daemon *d, const struct batch *b);

#endif
