/*
 * progress.h - waits until a service has reached the desired state, as `docker
 * service create` does. Shows bars on a terminal, and only changes elsewhere.
 */
#ifndef NET_CLI_SERVICE_PROGRESS_H
#define NET_CLI_SERVICE_PROGRESS_H

#include "net/cli/command.h"

enum progress_mode { PROGRESS_SHOW, PROGRESS_QUIET };

/*
 * Polls until the service has converged and remained so for its monitor time.
 * Returns CLI_OK, or CLI_FAILED after printing the reason (update paused,
 * service removed).
 */
int progress_wait(struct cli *cli, const char *service_id,
		  enum progress_mode mode);

/* Calls step() with an arena that is emptied afterwards, until it returns true:
 * every 100 ms, or less often if it puts much into the arena. Returns false if
 * the user interrupts with SIGINT. */
bool progress_poll(bool (*step)(void *ctx, struct arena *a), void *ctx);

#endif
