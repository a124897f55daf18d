/* cleanup.h - removes what a container leaves on this host. All functions can
 * be repeated after any interruption. */
#ifndef EXEC_RUNNER_CLEANUP_H
#define EXEC_RUNNER_CLEANUP_H

#include "exec/oci/runtime.h"

/* Removes the runtime's record and the cgroups of a container that has
 * ended. */
void cleanup_release(const struct runtime *rt);

/*
 * "swarm shim --cleanup DIR ROOT RUNTIME ACTION [OWNER [RAN_S NUMBER PATH...]]"
 * cleans up after a container whose shim is dead or is being terminated. Kills
 * the remaining processes and calls cleanup_release(). "keep" keeps the
 * container's files and records in its state that it has ended; "reset" keeps
 * only its files in ROOT, and it can be prepared again; "remove" deletes them,
 * too. "retire" is "remove", but keeps its writable layer (kept_layer.h).
 *
 * OWNER is "SERVICE/SERVICE_ID/SLOT" to keep the log (exec/log/kept.h), or else
 * "SERVICE". The anonymous volumes that follow are kept if they contain data.
 * Returns the exit code.
 */
int cleanup_main(int argc, char **argv);

/* Does the same for all tasks of the directory run, and removes their
 * directories there. Logs and writable layers stay, as after a reboot. */
int cleanup_all(const char *run, const char *runtime, struct err *e);

#endif
