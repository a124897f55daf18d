/*
 * calls.h - carries out calls (core/protocol/call.h). The child runs the
 * daemon's own program, also after an upgrade has replaced the file. Request
 * and result go through a socket, never through arguments.
 */
#ifndef NET_DAEMON_CALL_CALLS_H
#define NET_DAEMON_CALL_CALLS_H

#include "core/protocol/call.h"

struct daemon;
struct trust_order;

/* Calls done exactly once, perhaps before it returns. */
typedef void call_done_fn(struct daemon *d, const struct call_result *r);
void calls_start(struct daemon *d, const struct call_order *o,
		 call_done_fn *done);
call_done_fn calls_notify_node;

/* The child: "swarm COMMAND RUN PROGRAM". */
bool calls_have(const char *command);
int calls_main(int argc, char **argv);

/* The work of one kind of call. */
struct call_run {
	const void *request;
	void *result;	 /* zeroed */
	const char *run; /* the daemon's directory */
	struct arena *a; /* for the result; it is wiped */
	/* The installed program. During an upgrade, the daemon runs another
	 * file. */
	const char *program;
};
typedef int call_fn(const struct call_run *x, struct err *e);
call_fn deliver_run, errand_run, external_ca_run, scratch_run, layers_run,
	user_keys_run, dns_lookup_run, address_probe_run;

/* Carries out a TRUST_SIGN for an external CA, by a call. */
extern const struct call_kind external_ca_call;
void external_ca_start(struct daemon *d, const struct trust_order *o);

#endif
