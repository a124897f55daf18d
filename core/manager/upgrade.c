/* upgrade.c - see upgrade.h. */
#include "core/manager/upgrade.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/model/cert.h"
#include "core/model/rollout.h"
#include "core/protocol/stack.h"

enum swarm_release
upgrade_needs(const void *object)
{
	const struct object_traits *t =
		object_traits(((const struct object *)object)->type);

	return release_later(t->since, model_needs(t->table, object).release);
}

/* ---- the gate ------------------------------------------------------------ */

static bool
is_manager(const struct node_object *n)
{
	return n->raft_id != 0 || n->role == ROLE_MANAGER ||
	       n->spec.role == ROLE_MANAGER;
}

static bool
is_manager_or_up(const struct node_object *n)
{
	return is_manager(n) || n->status.state != NODE_DOWN;
}

static enum swarm_release
release_of_node(const struct node_object *n)
{
	return release_of_version(n->description.engine.version);
}

/* Returns whether a rollback may bring back a release before r. */
static bool
may_go_below(const struct state *s, enum swarm_release r)
{
	state_each (struct rollout, u, s, OBJECT_ROLLOUT)
		if (u->kind == ROLLOUT_UPGRADE && !u->is_finished)
			return release_of_version(u->from) < r;
	return false;
}

static int
refuse(enum swarm_release r, const char *which, const char *names,
       struct err *e)
{
	return err_set(e, -EAGAIN,
		       "this needs swarm %s on all %s: first upgrade %s",
		       release_name(r), which, names);
}

/* Fails with the names of the nodes that count and are older than r. A node
 * that has not reported its version yet counts as old. */
static int
check_nodes(const struct state *s, enum swarm_release r,
	    bool (*counts)(const struct node_object *n), struct err *e)
{
	owned(buf_fini) struct buf old = { 0 };

	if (r <= RELEASE_PREVIOUS)
		return 0;
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (counts(n) && release_of_node(n) < r)
			buf_printf(&old, "%s%s", old.len > 0 ? ", " : "",
				   str_or(n->description.hostname, n->head.id));
	if (old.len == 0 && may_go_below(s, r))
		return err_set(
			e, -EAGAIN,
			"this needs swarm %s, but the upgrade to it is not "
			"finalized: first run \"swarm upgrade finish\"",
			release_name(r));
	return old.len == 0 ? 0 : refuse(r, "nodes", buf_cstr(&old), e);
}

int
upgrade_check(const struct state *s, enum swarm_release r, struct err *e)
{
	return check_nodes(s, r, is_manager_or_up, e);
}

/* An older worker that joins later must not keep a service from being scaled or
 * updated. The scheduler passes it over. */
int
upgrade_check_spec(const struct state *s, const struct service_spec *from,
		   const struct service_spec *spec, struct err *e)
{
	enum swarm_release r = model_needs(&service_spec_type, spec).release;

	return r > model_needs(&service_spec_type, from).release
		       ? upgrade_check(s, r, e)
		       : 0;
}

bool
upgrade_allows(const struct state *s, enum swarm_release r)
{
	struct err ignored;

	return check_nodes(s, r, is_manager, &ignored) == 0;
}

bool
upgrade_may_end(const struct change *c)
{
	const struct node_object *was = c->before, *is = c->after;

	if (c->type == OBJECT_ROLLOUT)
		return c->after != NULL &&
		       ((const struct rollout *)c->after)->is_finished;
	return c->type == OBJECT_NODE && was != NULL &&
	       was->role == ROLE_MANAGER &&
	       (is == NULL || is->role != ROLE_MANAGER ||
		!str_eq(was->description.engine.version,
			is->description.engine.version));
}

/* ---- single nodes -------------------------------------------------------- */

bool
upgrade_is_older(const struct node_object *n, enum swarm_release r)
{
	return !str_empty(n->description.engine.version) &&
	       release_of_node(n) < r;
}

/* The leader refuses a body that is invalid. */
static enum swarm_release
body_needs(const struct request *r, const struct type *t)
{
	owned(arena_wipe) struct arena a = { 0 };
	void *body = arena_alloc(&a, t->size);
	struct err ignored;

	if (model_json_read(t, str_or(r->body, ""), r->body_len, &a, body,
			    &ignored) < 0)
		return 0;
	return model_needs(t, body).release;
}

static enum swarm_release
request_needs(const struct request *r)
{
	if (r->op == OP_SERVICE_CREATE || r->op == OP_SERVICE_UPDATE)
		return body_needs(r, &service_spec_type);
	if (r->op == OP_STACK_DEPLOY)
		return body_needs(r, &stack_type);
	if (r->op == OP_CERT_ADD)
		return body_needs(r, &cert_create_type);
	return op_row(r->op)->since;
}

int
upgrade_check_leader(const struct request *r, enum swarm_release release,
		     const char *name, struct err *e)
{
	enum swarm_release needs =
		release < RELEASE_THIS ? request_needs(r) : 0;

	return needs > release ? refuse(needs, "managers", name, e) : 0;
}

int
upgrade_check_manager(enum swarm_release needs, const char *version,
		      const char *name, struct err *e)
{
	if (release_of_version(version) >= needs)
		return 0;
	return err_set(e, -EPERM,
		       "a manager of this swarm needs swarm %s or later: first "
		       "upgrade %s",
		       release_name(needs), name);
}
