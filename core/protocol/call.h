/*
 * call.h - one request that the host carries out for the node, and its result.
 * Each call runs in a child process of its own, and gets exactly one result.
 *
 * A new kind of call is a struct call_kind next to its records, and a row in
 * net/daemon/call/calls.c.
 */
#ifndef CORE_PROTOCOL_CALL_H
#define CORE_PROTOCOL_CALL_H

#include "core/codec/type.h"

struct call_kind {
	const char *command; /* the child is "swarm COMMAND" */
	const struct type *request;
	const struct type *result; /* NULL: it only succeeds or fails */
	unsigned limit_s;	   /* 0: it cannot block, and needs no child */
};

/* Requests and results may hold secrets. */
struct call_order {
	const struct call_kind *kind;
	uint64_t id; /* random, since a result may outlive its caller */
	const void *request;
	const char *peer; /* a constant, for "PEER does not answer" */
};

struct call_result {
	const struct call_kind *kind;
	uint64_t id;
	const char *failure; /* NULL: success */
	const void *record;  /* NULL after a failure */
};

#endif
