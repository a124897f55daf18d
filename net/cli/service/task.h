/* task.h - the tables of tasks and of services that the commands for nodes,
 * services and stacks print. */
#ifndef NET_CLI_SERVICE_TASK_H
#define NET_CLI_SERVICE_TASK_H

#include <jansson.h>

#include "net/cli/command.h"

/*
 * Caches the names of services and nodes, each requested once. If the object
 * does not exist, or with { 0 } (no requests), the name is the ID itself. Names
 * are valid as long as the struct.
 */
struct names {
	struct cli *cli; /* NULL: send no requests */
	json_t *services, *nodes;
};
void names_fini(struct names *n);
const char *names_service(struct names *n, const char *id);
const char *names_node(struct names *n, const char *id);
bool names_node_is_down(struct names *n, const char *id);
/* Adds a service that was already read. The caller keeps its reference. */
void names_add_service(struct names *n, json_t *service);
/* Call this before looking up the names for many tasks. */
int names_read(struct names *n, const json_t *tasks, struct err *e);

/*
 * Prints the tasks selected by the filters parameter, according to the flags
 * that both commands have (format, no-resolve, no-trunc, quiet). known belongs
 * to the caller.
 */
int tasks_print(struct cli *cli, const struct parsed *p, const char *filters,
		struct names *known);

/* Prints the services that match the --filter rows, according to the flags
 * format and quiet. */
int services_print(struct cli *cli, const struct parsed *p,
		   const struct strings *rows);
/* The same for "swarm status": a job that rests has a word for its replicas. */
int services_print_status(struct cli *cli, const struct parsed *p,
			  const struct strings *rows);

/* Returns the --filter rows with key=value appended for each of values. */
const struct strings *filters_with(struct cli *cli, const struct strings *rows,
				   const char *key,
				   const struct strings *values);

#endif
