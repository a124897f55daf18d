/*
 * impact.h - the effects of a request on the cluster (core/model/impact.h). It
 * is read from the request's transaction, so it is the same for each operation
 * and each client. An ordinary change has none.
 *
 * The parameter accept=data:shop_db,work accepts impacts by name or by kind.
 * For a stack that is not protected, only those that lose or leak something
 * block the request (swarm-changes(7) lists them), and the rest are warnings.
 * With careful=true or strict=true they also block it. The same applies with
 * ask=true, which is for a user who can answer a prompt, except that such a
 * request never waits.
 */
#ifndef CORE_API_IMPACT_IMPACT_H
#define CORE_API_IMPACT_IMPACT_H

#include "core/api/control_impl.h"
#include "core/model/stack_entry.h"

/* For the leader's own requests, which finish what a user has asked for. */
struct strings impact_accept_all(struct arena *a);

/* What the client wants done about the risks of a change to an unprotected
 * stack. Each level includes the ones before it. */
enum caution {
	CAUTION_NONE,	 /* report them */
	CAUTION_ASK,	 /* refuse them, so that it can ask its user */
	CAUTION_CAREFUL, /* also wait for those that pass */
	CAUTION_STRICT,	 /* also refuse doubtful ones */
};

/* Adds the impact of c->ret->tx to the list, in c->a. */
void impact_of(const struct control *c, struct impacts *to);
/* Returns false after an error reply if one of the impacts blocks the
 * request. */
bool impact_allows(struct control *c, const struct impacts *all);
/* Adds the impacts to the Warnings member of the reply. */
void impact_warn(struct control *c, const struct impacts *all);

/* Returns whether the removal of the node needs --force. */
bool impact_needs_force(const struct control_env *env,
			const struct node_object *n, struct arena *a);
/* Returns when the user first made the request. That is earlier than now if the
 * client has been waiting. */
int64_t impact_asked_at(const struct control *c);
/* Returns the newest entry of the stack's history, or NULL. */
const struct stack_entry *impact_last_entry(const struct state *s,
					    const char *stack);
/* Returns the remains of the request's stack (core/manager/remains.h), or NULL.
 * They are only for admins, and not for previews. */
const struct stack_entry *impact_remains(const struct control *c);
/* Returns them only if c is a deployment that continues the removed stack. */
const struct stack_entry *impact_continued_remains(const struct control *c);
/* Returns the variables that the deployment c replaces, or NULL. */
const struct variables *impact_stored_variables(const struct control *c);
/* Preserves a manually scaled replica count of a stack's service if to, which
 * has no defaults applied yet, specifies none. Adds a note about that to the
 * list. */
void impact_keep_replicas(const struct control *c, struct service_spec *to,
			  struct impacts *list);

#endif
