/* background.h - runs work that may read many files on a thread of its own. */
#ifndef NET_DAEMON_API_BACKGROUND_H
#define NET_DAEMON_API_BACKGROUND_H

struct daemon;

/* Calls work on a thread, then done in the loop. If no thread can be started,
 * calls only done. Nothing else may use ctx meanwhile. */
void background_run(struct daemon *d, void (*work)(void *ctx),
		    void (*done)(void *ctx), void *ctx);

#endif
