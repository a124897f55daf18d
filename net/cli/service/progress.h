/*
 * progress.h - waits until a service has reached the desired state, as `docker
 * service create` does. Shows bars on a terminal, and only changes elsewhere.
 */
#ifndef NET_CLI_SERVICE_PROGRESS_H
#define NET_CLI_SERVICE_PROGRESS_H

#include "net/cli/wait.h"

enum progress_mode { PROGRESS_SHOW, PROGRESS_QUIET };

/*
 * Polls until the service has converged and remained so for its monitor time.
 * Returns CLI_OK, or CLI_FAILED after printing the reason (update paused,
 * service removed). interrupt_status is for wait_run().
 */
int progress_wait(struct cli *cli, const char *service_id,
		  enum progress_mode mode, int interrupt_status);
/* Like progress_wait(), but obeys the flags --detach and --quiet. */
int progress_follow(struct cli *cli, const struct parsed *p,
		    const char *service_id, int interrupt_status);

#endif
