/*
 * edit.h - applies flags to a service's spec: an empty one for "service
 * create", the current one for "service update". New parts of the spec are in
 * the arena. The functions fail with -EINVAL and a reason.
 */
#ifndef NET_CLI_SERVICE_EDIT_H
#define NET_CLI_SERVICE_EDIT_H

#include "core/model/objects.h"
#include "core/codec/strings.h"
#include "net/cli/command.h"

/* Applies the flags that both commands have. Flags that are not given change
 * nothing. */
int edit_common(const struct parsed *p, struct service_spec *s, struct arena *a,
		struct err *e);
int edit_create(const struct parsed *p, struct service_spec *s, struct arena *a,
		struct err *e);
int edit_update(const struct parsed *p, struct service_spec *s, struct arena *a,
		struct err *e);

/*
 * The parts that "swarm run" uses, too. edit_new() fills an empty spec with the
 * image, its arguments, and the flags that only a new spec has, such as
 * --mount. edit_container() applies the flags that "service update" has as
 * well, such as
 * --user. edit_hosts() adds values of the form NAME:ADDRESS.
 */
int edit_new(const struct parsed *p, struct service_spec *s, struct arena *a,
	     struct err *e);
int edit_container(const struct parsed *p, struct service_spec *s,
		   struct arena *a, struct err *e);
int edit_hosts(struct container_spec *c, const struct strings *rows,
	       struct arena *a, struct err *e);

/* Applies --memory-swap and --memory-swappiness. */
void edit_swap(const struct parsed *p, struct task_spec *t, struct arena *a);

/* Returns the map of "k=v" rows; the value of a bare "k" is "". */
struct kvs edit_pairs(const struct strings *rows, struct arena *a);
/* Applies --NAME-rm, then --NAME-add. */
void edit_pairs_of(const struct parsed *p, const char *name, struct kvs *m,
		   struct arena *a);

/* Adds the value of a --ulimit, replacing an existing one with the same
 * name. */
int edit_ulimit(struct container_spec *c, const char *text, struct arena *a,
		struct err *e);
/* Returns "nginx:latest" for "nginx", because other clients would add the tag
 * later. */
const char *image_with_tag(const char *image, struct arena *a);

/*
 * Reads environment variables. A bare "K" takes its value from the client's
 * environment. If it is not set there, the row is just K, which removes K from
 * the image's environment.
 */
int env_read(const struct strings *files, const struct strings *rows,
	     struct arena *a, struct strings *ret, struct err *e);

/* Returns the variables of this process. */
struct kvs client_environment(struct arena *a);

/* Rejects options that hosts would reject later. Checks only those set by the
 * flags of p. */
int edit_check(const struct cli *cli, const struct parsed *p,
	       const struct task_spec *t, struct err *e);

/* Apply the flags for generic resources of the two commands. */
int create_generic(const struct parsed *p, struct task_spec *t, struct arena *a,
		   struct err *e);
int update_generic(const struct parsed *p, struct task_spec *t, struct arena *a,
		   struct err *e);

/* Return a part of a spec, creating it if necessary. */
struct resource_limits *task_limits(struct task_spec *t, struct arena *a);
struct placement *task_placement(struct task_spec *t, struct arena *a);
struct resource_reservations *task_reservations(struct task_spec *t,
						struct arena *a);
struct container_spec *container_of_spec(struct service_spec *s,
					 struct arena *a);

/* Whether an edit failed because another client changed the service since it
 * was read. The edit is then retried, up to EDIT_TRIES_MAX times in all. */
#define EDIT_TRIES_MAX 10
bool edit_lost_race(const struct err *e);
/* Returns r, the result of a rollback, with Docker's error in our words. */
int edit_rollback_error(struct cli *cli, const char *service, int r,
			struct err *e);

#endif
