/*
 * stack.h - the body of OP_STACK_DEPLOY, which has a whole stack, and its
 * answer. The client makes the body from compose files (core/compose); the
 * managers compare it with what the stack has, and apply the differences in one
 * transaction (core/api/stack/stack.c).
 *
 * All names are complete ("shop_web"), and every object has the label
 * STACK_LABEL. Services name their networks, secrets and configs by name, which
 * may be of this stack or exist already.
 *
 * Parameters of the request: dry-run=true changes nothing; prune=true removes
 * the services, networks, secrets and configs of the stack that are not in the
 * body; message is for the stack's history; from-docker=true says that the
 * client migrates the data of Docker's volumes, and asks for the answer's
 * places; only=web,db deploys these services and what they use, and no others;
 * start=true also starts those that are stopped or have completed, and
 * start=false leaves new ones stopped; start=stopped-stack only starts a stack
 * whose services are all stopped.
 *
 * With base=N, the request fails with 412 if the stack has changed since entry
 * N, which the client read its variables from. With queue=true, a request that
 * must wait is stored and answered with 202, and queue-timeout=NS limits that
 * wait: see deployment.h. The same applies to a rollback, and for a removal
 * with ordered=true, which first stops the services in the order of their
 * dependencies.
 *
 * OP_STACK_REMOVE has the same answer, without changes if there is no such
 * stack. So does OP_STACK_ROLLBACK, which also takes dry-run and message. With
 * expect=PLAN, it is refused unless it does what the dry run of that plan
 * showed.
 *
 * OP_STACK_STOP, OP_STACK_START and OP_STACK_RESTART take services=web,db, and
 * default to all services. Their answer has a change for each selected service.
 * These and a deployment take t=SECONDS, the grace period of the tasks that
 * they stop.
 */
#ifndef CORE_PROTOCOL_STACK_H
#define CORE_PROTOCOL_STACK_H

#include "core/model/compose_names.h"
#include "core/model/stack_entry.h"
#include "core/protocol/network_body.h"

#define STACK_IMAGE_LABEL "com.docker.stack.image" /* the image as written */
/* "db:service_healthy:false,cache:service_started:false": service names without
 * the stack's, and conditions, as docker compose writes it on containers. The
 * third word says whether a restart of the other restarts this one, too; it is
 * ignored. */
#define STACK_DEPENDS_LABEL "com.docker.compose.depends_on"
#define STACK_DEPENDS_OPTIONAL                                                 \
	":optional" /* a fourth word: required: false                          \
		     */

#define START_IF_ALL_STOPPED "stopped-stack"

/* Returns whether a user has written this digest into the image's name. */
bool spec_names_digest(const struct service_spec *spec, const char *digest);

struct stack_service {
	struct service_spec spec;
	const char *registry_auth; /* X-Registry-Auth; empty: none */
	bool local_image;	   /* not in a registry; must exist on a node */
	bool follows_tag;	   /* use the tag's current image */
	const char
		*tag_error; /* why the client has not learnt that; or empty */
	/* For a new service whose anonymous volumes already exist: the ID that
	 * their names are derived from, and their paths. */
	const char *id;
	struct strings unnamed;
	/* The service is not a job, but its tasks exit, and changes wait for
	 * that. */
	bool is_step;
	/* The files name no restart policy: see restart_is_wanted(). */
	bool has_implied_policy;
	/* For a new service whose data exists already: as in struct service. */
	struct kvs hostnames;
	bool renews_volumes; /* see core/manager/homes/renewal.h */
	bool recreates; /* replace its tasks, even if nothing has changed */
	/* The same if the deployment replaces the tasks of these services. */
	struct strings restarts_with;
	struct strings ignored_depends; /* services that it need not wait for */
	bool rolls_back; /* if it fails, the whole stack is rolled back */
};
/* What only the client knows about a secret that is a file bundle. */
struct stack_bundle {
	const char *secret;
	const char *path; /* as the user knows it: "./conf" */
	bool is_file;
	/* The managers cannot read a large seed. If it differs from its
	 * predecessor only by new files, these are the first of them. */
	struct strings added;
};
struct stack {
	const char *name;
	LIST_OF(struct stack_service) services;
	LIST_OF(struct network_body) networks;
	LIST_OF(struct content_spec) secrets, configs;
	/* These must exist already. */
	struct strings external_networks, external_volumes;
	/* Services that the body omits, but that are not orphans. */
	struct strings spared;
	struct variables *variables; /* NULL: the client did not send them */
	const char *origin; /* a hash of the project's directory; or NULL */
	LIST_OF(struct stack_bundle) bundles;
	/* The body has only file bundles. The services that use them keep their
	 * settings and their tasks. It requires keep-services=true. */
	bool only_refreshes;
};

/* Finds a service by its name in the file, or by its whole name; or NULL. */
const struct stack_service *stack_service_in(const struct stack *s,
					     const char *name);

/* Where a service's data can be. */
struct stack_place {
	const char *service;
	struct strings nodes;	/* that may run it now */
	struct strings folders; /* its paths that are not the system's */
};

struct stack_answer {
	struct stack_changes changes; /* unchanged objects, too */
	struct strings warnings;
	struct strings ties; /* messages about what ties a service to a node */
	uint64_t entry; /* of the stack's history; 0: the request made none */
	/* IDs of a restore point and a fill that the services wait for; or
	 * empty. */
	const char *point, *fill;
	LIST_OF(struct stack_place) places;
	const char *plan; /* of a rollback's dry run; else empty */
	struct impacts impacts;
	/* The ID of the entry, for OP_STACK_PROGRESS. Empty: there is none. */
	const char *record;
	bool is_pending; /* the entry will have the real answer */
	/* Internal: the names of the services with rolls_back. */
	struct strings roll_back;
};

/* The body of a refusal. */
struct stack_problem {
	const char *type, *name; /* as in struct stack_change */
	const char *why;
};
struct stack_refusal {
	const char *message; /* a line for each problem */
	LIST_OF(struct stack_problem) problems;
	uint64_t more; /* problems that are not listed */
};

extern const struct type stack_type, stack_answer_type, stack_refusal_type;

/* Fails with -EFBIG if the stack's JSON is too long for a request. */
int stack_check_size(const struct stack *s, size_t json_len, struct err *e);

#endif
