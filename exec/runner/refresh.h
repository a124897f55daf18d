/*
 * refresh.h - "swarm shim --refresh DIR" updates the project files of a running
 * container. It needs nothing from the container's shim, which may be of an
 * earlier release.
 *
 * DIR/order names the file bundles that the container has. The process applies
 * those that differ in REFRESH_ORDER_FILE, which then replaces DIR/order. It
 * can be killed at any time, and repeated.
 */
#ifndef EXEC_RUNNER_REFRESH_H
#define EXEC_RUNNER_REFRESH_H

/* In the task's directory. */
#define REFRESH_ORDER_FILE "order.next"
#define REFRESH_ERROR_FILE "refresh.err" /* why the exit status is not 0 */

/* Returns the exit status. A conflict is noted in CONFLICT_FILE. */
int refresh_main(const char *dir);

#endif
