/*
 * rights.h - restricts the requests and responses of users who are not admins.
 *
 * 1. One table (table.c) names the operations of each role. All others are for
 *    admins. rights_admit() applies it before any handler, and again on the
 *    leader.
 * 2. The leader checks the transaction that a deployer's request would make, so
 *    it does not matter which request or client produced it.
 * 3. A response is filtered down to the user's stacks and to the allowed
 *    fields.
 */
#ifndef CORE_API_RIGHTS_RIGHTS_H
#define CORE_API_RIGHTS_RIGHTS_H

#include "core/api/control_impl.h"
#include "core/model/team/user.h"

enum user_role op_least_role(enum op op);

static inline bool
rights_are_limited(const struct request *r)
{
	return r->role != 0 && r->role != USER_ADMIN;
}

/* Facts about a request's target that are not in the tables. */
struct rights_target {
	const struct task *container; /* its task; or NULL */
	bool has_image;		      /* this host has such an image */
};

/* Returns the image that a request with OP_IMAGE_PULL names. */
const char *rights_pulled_image(const struct request *r, struct arena *a);

/* Sets the login and the role of r from its user. Returns 0, or 401 and a
 * reason if the user was removed or has expired. */
int rights_identify(const struct control_env *env, struct request *r,
		    struct err *e);
/* Returns 0, or the HTTP status of a refusal. The error message quotes nothing
 * from the request. Without a target, only the role is checked. */
int rights_admit(const struct control_env *env, const struct request *r,
		 const struct rights_target *target, struct err *e);
/* Returns false after a reply if c may not make its transaction. */
bool rights_allow_change(struct control *c);

/* The same for the options and the name of a new one-off task. */
struct one_off_options;
bool rights_allow_one_off(struct control *c, const char *stack,
			  const struct one_off_options *o);

/* Fails with -EACCES if the snapshot, of a preview's source, has data that a
 * deployer of that stack could not read. */
struct snapshot;
int rights_check_copy(const struct control *c, const char *source,
		      const struct snapshot *s, struct err *e);
/* Filters the successful response to r, or a piece of its stream. state may be
 * NULL. Returns 0, or -EINVAL if nothing can be shown. */
int rights_filter(const struct state *state, const struct request *r,
		  struct bytes answer, struct buf *out);
/* Returns whether the response to r must pass through rights_filter(). */
bool rights_need_filter(const struct request *r);
/* Returns whether the user of r may know of an object, which may be NULL. */
bool rights_see(const struct state *state, const struct request *r,
		const void *object);
/* Returns whether the stack owns or uses the object, which may be NULL. Nodes
 * and other objects of the whole cluster belong to no stack. */
bool rights_is_of_stack(const struct state *state, const char *stack,
			const void *object);

#endif
