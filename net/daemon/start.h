/*
 * start.h - opens the parts of the daemon in their order, and closes them
 * again.
 */
#ifndef NET_DAEMON_START_H
#define NET_DAEMON_START_H

#include "core/node/node.h"

struct daemon;

/* Reads the flags and opens everything. Returns -1, or the exit code. */
int start_open(struct daemon *d, int argc, char **argv);
void start_close(struct daemon *d); /* also if start_open() has failed */
/* Carry out EFFECT_WIPE and EFFECT_UNLOCK. */
void start_wipe(struct daemon *d);
void start_unlock(struct daemon *d, const struct effect *f);
/* After each step: replaces a locked node with the unlocked one. */
void start_replace_node(struct daemon *d);

#endif
