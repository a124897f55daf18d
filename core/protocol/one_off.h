/*
 * one_off.h - the body of OP_STACK_RUN. A one-off task runs one command with
 * the settings of a stack's service, which the parameter "service" names.
 *
 * It is a container without a service, and its client starts it. It has no
 * ports, routes, aliases, health check, restart policy or foreign labels, so it
 * gets no request, unless its options ask for that. It ends with its process,
 * and cannot be started again.
 *
 * For a service that is not deployed, OP_TASK_CREATE with one-off=true takes
 * the whole spec. Both answer with a struct one_off_answer.
 */
#ifndef CORE_PROTOCOL_ONE_OFF_H
#define CORE_PROTOCOL_ONE_OFF_H

#include "core/model/objects.h"

/* A label on the task and its container, in addition to STACK_LABEL, with the
 * service's full name. */
#define LABEL_ONE_OFF "swarm.one-off"

/* How long a finished task is kept with its log, and how many are kept per
 * stack. */
#define ONE_OFF_KEPT_NS (24 * 3600 * NS_PER_S)
#define ONE_OFFS_KEPT 10

/* Empty members leave the service's settings. */
struct one_off {
	struct strings command;
	/* Setting it also drops the service's command. [""] means no
	 * entrypoint. */
	struct strings entrypoint;
	struct strings env; /* "K=V"; these are added */
	const char *user, *dir;
	bool tty, open_stdin; /* the service's never count */
	/* Replaces the deployed service's task template; or NULL. With the
	 * parameter follow-tag=true, a loaded image of its tag is used. */
	struct task_spec *task;
};

/* Both operations take these as JSON in the parameter "options", and the task's
 * name in the parameter "name". */
struct one_off_options {
	struct kvs labels;		   /* of the container */
	LIST_OF(struct port_config) ports; /* are opened on its node only */
	bool uses_aliases; /* of its service, which must not be deployed */
	bool is_transient; /* it is removed as soon as it ends */
};

struct one_off_answer {
	const char *id, *name; /* of the task */
	struct strings warnings;
};

extern const struct type one_off_type, one_off_options_type,
	one_off_answer_type;

/* Changes c, which then borrows from o and a. */
void one_off_apply(const struct one_off *o, struct container_spec *c,
		   struct arena *a);

#endif
