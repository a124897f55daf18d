/*
 * standalone.h - containers without a service, as created by "docker run":
 * tasks that a client creates and removes. Pure.
 */
#ifndef CORE_API_STANDALONE_H
#define CORE_API_STANDALONE_H

#include "core/model/objects.h"

/* Reads the body of Docker's request to create a container. Fails with -EINVAL,
 * or -EOPNOTSUPP for settings that services do not support. ret is allocated in
 * a. */
int standalone_read(const char *body, size_t len, struct arena *a,
		    struct service_spec *ret, struct standalone *ret_standalone,
		    struct err *e);
/* Applies the body of Docker's container update request to ret. Only the
 * restart policy can change. Fails like standalone_read(). */
int standalone_read_update(const char *body, size_t len, struct arena *a,
			   struct standalone *ret, struct err *e);
/* Sets the restart policy of ret from a name such as "on-failure" and a number
 * of retries. Either may be empty. Fails with -EINVAL. */
int standalone_read_policy(const char *name, const char *retries,
			   struct standalone *ret, struct err *e);

/* Returns a task without a name and a node, which borrows the arguments. */
struct control;
struct task standalone_draft(struct control *c, const struct service_spec *spec,
			     struct standalone *standalone);
/* Sets *ret to the parameter "name", or to a random name. node_id may be NULL.
 * Returns false after a reply if the name is invalid or in use. */
bool standalone_choose_name(struct control *c, const char *node_id,
			    const char **ret);
/* Checks spec, and adds a copy of the task that was drafted from it to the
 * transaction. Returns its ID, or NULL after a reply. */
const char *standalone_add(struct control *c, const struct service_spec *spec,
			   struct task *from);

#endif
