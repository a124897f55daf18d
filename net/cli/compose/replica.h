/* replica.h - a project's tasks, seen as the containers that Compose would
 * have: one for each replica, and one for each "run". */
#ifndef NET_CLI_COMPOSE_REPLICA_H
#define NET_CLI_COMPOSE_REPLICA_H

#include "net/cli/compose/verb.h"

struct replica {
	const char *service; /* its name in the file */
	const char *name;    /* "shop-web-1" */
	uint64_t number;     /* from 1 */
	const char *id;	     /* of the container; "": there is none yet */
	const char *state;   /* created, running, restarting or exited */
	bool is_one_off;
	const json_t *task;
};

struct replicas {
	struct replica *v; /* sorted by name, in the cli's arena */
	uint32_t count;
	json_t *tasks; /* all of the project */
};

/* Lists the replicas of these services, or of all if the list is empty. Sets
 * v->e if it fails. */
int replicas_ask(struct verb *v, const struct strings *services,
		 struct replicas *ret);
void replicas_fini(struct replicas *all);
/* Returns the replica that --index selects, or else the first. It must have a
 * running container. Sets v->e and returns NULL if there is none. */
const struct replica *replicas_choose(struct verb *v,
				      const struct replicas *all,
				      const char *service);

/* The managers do not know that a container is paused, and call it ready.
 * Returns CLI_FAILED after a message if one of these services has such a
 * container. */
int replicas_check_unpaused(struct verb *v, const struct strings *services);

bool replica_runs(const struct replica *r);
/* Returns "/containers/ID" with the rest. */
const char *replica_path(struct verb *v, const struct replica *r,
			 const char *rest);
/* Returns the node's description of the container, or NULL if the node cannot
 * be asked. */
json_t *replica_inspect(struct verb *v, const struct replica *r);
/* Each inspection on another node costs a process and a TLS handshake. Returns
 * false for a replica of a large service whose task says that it runs unpaused.
 * The task learns of a pause a moment later than the node. */
bool replica_needs_inspection(const struct replicas *all,
			      const struct replica *r);

/* These are about any task of the project. */
const char *replica_task_service(const struct verb *v, const json_t *task);
bool replica_task_has_ended(const json_t *task);
/* Returns 1 for a task that failed without an exit status. */
int replica_task_status(const json_t *task);

#endif
