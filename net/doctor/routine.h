/*
 * routine.h - the checks that the daemon repeats: those of swarm doctor that
 * are cheap and whose subject can change, and the ports from outside. Each run
 * has a thread, and takes a few milliseconds if all is well. It writes to no
 * disk.
 */
#ifndef NET_DOCTOR_ROUTINE_H
#define NET_DOCTOR_ROUTINE_H

#include "core/protocol/host_check.h"

struct routine;

struct routine_config { /* its strings are borrowed */
	const char *bridge, *root, *runtime;
	/* Called on the thread. r is valid during the call. */
	void (*tell)(void *ctx, const struct host_check_result *r);
	void *ctx;
};

struct routine *routine_open(const struct routine_config *config);
/* Copies o. Unless o is a call, the last run must have reported its result. */
void routine_start(struct routine *x, const struct host_check_order *o);
void routine_close(struct routine *x); /* x may be NULL */

#endif
