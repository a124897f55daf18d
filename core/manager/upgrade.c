/* upgrade.c - see upgrade.h. */
#include "core/manager/upgrade.h"

#include <errno.h>

#include "core/base/str.h"

/* A node that has not reported its version yet counts as old. */
static bool
knows(const char *version, const char *since)
{
	return !str_empty(version) && str_cmp_natural(version, since) >= 0;
}

static bool
is_manager(const struct node_object *n)
{
	return n->raft_id != 0 || n->role == ROLE_MANAGER ||
	       n->spec.role == ROLE_MANAGER;
}

static bool
is_there(const struct node_object *n)
{
	return is_manager(n) || n->status.state != NODE_DOWN;
}

/* Fails with the names of the nodes that count and are older than since. */
static int
check_nodes(const struct state *s, const char *since,
	    bool (*counts)(const struct node_object *n), const char *which,
	    struct err *e)
{
	owned(buf_fini) struct buf old = { 0 };

	for (size_t i = 0; i < state_count(s, OBJECT_NODE); i++) {
		const struct node_object *n = state_at(s, OBJECT_NODE, i);

		if (counts(n) && !knows(n->description.engine.version, since))
			buf_printf(&old, "%s%s", old.len > 0 ? ", " : "",
				   str_or(n->description.hostname, n->head.id));
	}
	if (old.len == 0)
		return 0;
	return err_set(e, -EAGAIN,
		       "this needs swarm %s on all %s: first upgrade %s", since,
		       which, buf_cstr(&old));
}

int
upgrade_check(const struct state *s, enum object_type type, struct err *e)
{
	const char *since = object_traits(type)->since;

	if (since == NULL)
		return 0;
	return check_nodes(s, since, is_manager, "managers", e);
}

int
upgrade_check_fields(const struct state *s, struct err *e)
{
	return check_nodes(s, FIELDS_SINCE, is_there, "nodes", e);
}

int
upgrade_check_newer(const struct state *s, struct err *e)
{
	return check_nodes(s, NEWER_SINCE, is_there, "nodes", e);
}

static bool
is_newer(const struct type *t, const void *obj)
{
	return obj != NULL && model_flagged_field(t, obj, FIELD_NEWER) != NULL;
}

int
upgrade_check_spec(const struct state *s, const struct service_spec *spec,
		   struct err *e)
{
	if (is_newer(&service_spec_type, spec))
		return upgrade_check_newer(s, e);
	if (model_flagged_field(&service_spec_type, spec, FIELD_NEW) == NULL)
		return 0;
	return upgrade_check_fields(s, e);
}

bool
upgrade_is_needed(const struct task *t)
{
	bool is_local = t->standalone != NULL && !str_empty(t->node_id);

	return is_newer(&task_spec_type, &t->spec) ||
	       (!is_local && is_newer(&endpoint_spec_type, t->endpoint));
}

bool
upgrade_is_done(const struct node_object *n)
{
	return knows(n->description.engine.version, NEWER_SINCE);
}

bool
upgrade_is_due(const struct node_object *n)
{
	const char *version = n->description.engine.version;

	return !str_empty(version) &&
	       !knows(version, object_traits(OBJECT_VOLUME)->since);
}

bool
upgrade_has_old_manager(const struct state *s)
{
	for (size_t i = 0; i < state_count(s, OBJECT_NODE); i++) {
		const struct node_object *n = state_at(s, OBJECT_NODE, i);

		if (is_manager(n) && upgrade_is_due(n))
			return true;
	}
	return false;
}

bool
upgrade_lists_volumes(const char *version)
{
	return knows(version, FIELDS_SINCE);
}

bool
upgrade_knows_leaving(const struct state *s)
{
	struct err e;

	return check_nodes(s, FIELDS_SINCE, is_manager, "managers", &e) == 0;
}

/* Older managers would take two hosts' networks with the same name for one. */
static bool
has_host_networks(const struct state *s)
{
	for (size_t i = 0; i < state_count(s, OBJECT_NETWORK); i++)
		if (((const struct network *)state_at(s, OBJECT_NETWORK, i))
			    ->node_id != NULL)
			return true;
	return false;
}

static bool
has_newer(const struct state *s, enum object_type type)
{
	struct object_span all = state_all(s, type);

	for (size_t i = 0; i < all.count; i++)
		if (is_newer(object_table(type), all.v[i]))
			return true;
	return false;
}

static int
refuse_manager(const char *since, const char *name, struct err *e)
{
	return err_set(e, -EPERM,
		       "a manager of this swarm needs swarm %s or later: first "
		       "upgrade %s",
		       since, name);
}

bool
upgrade_keeps_containers(const struct node_object *n)
{
	return knows(n->description.engine.version, "0.3.0");
}

int
upgrade_check_version(const struct state *s, const char *version,
		      const char *name, struct err *e)
{
	if (!knows(version, NEWER_SINCE) &&
	    (has_newer(s, OBJECT_SERVICE) || has_newer(s, OBJECT_REGISTRY)))
		return refuse_manager(NEWER_SINCE, name, e);
	if (!knows(version, FIELDS_SINCE) && has_host_networks(s))
		return refuse_manager(FIELDS_SINCE, name, e);
	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++) {
		const char *since = object_traits((enum object_type)t)->since;

		if (since != NULL && state_count(s, (enum object_type)t) > 0 &&
		    !knows(version, since))
			return refuse_manager(since, name, e);
	}
	return 0;
}

int
upgrade_check_manager(const struct state *s, const struct node_object *n,
		      struct err *e)
{
	return upgrade_check_version(
		s, n->description.engine.version,
		str_or(n->description.hostname, n->head.id), e);
}
