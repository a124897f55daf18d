/*
 * host_down.h - "swarm host-down": stops all containers before the host shuts
 * down. Otherwise the host's init would kill them all simultaneously. Stops the
 * daemon first, so that it restarts nothing, then each container with its own
 * stop signal and grace period.
 */
#ifndef EXEC_RUNNER_HOST_DOWN_H
#define EXEC_RUNNER_HOST_DOWN_H

#include <sys/types.h>

/*
 * argv: "host-down" [--run DIR] [--if-stopping]. With --if-stopping, does
 * nothing unless systemd reports that the host is shutting down. That is for
 * ExecStop=, which also runs when the daemon is restarted.
 */
int host_down_main(int argc, char **argv);

#define HOST_DOWN_RUN "/run/swarm" /* the default of --run */
/* Returns the PID of the daemon that listens in the directory run, or 0. */
pid_t host_down_daemon(const char *run);

#endif
