/* locate.c - finds the node that has the container or volume of a request. */
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/node/request/request.h"

static const char *
container_of_task(const struct task *t)
{
	const struct container_status *c = t->status.container;

	return c != NULL ? str_or(c->container_id, "") : "";
}

/* A container's name ends with the ID of its task. */
static const struct task *
find_by_name(const struct state *s, const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot != NULL ? state_get(s, OBJECT_TASK, dot + 1) : NULL;
}

/* One without a service has a name of its own. Returns NULL if several nodes
 * have one of that name. */
static const struct task *
find_standalone(const struct state *s, const char *name)
{
	struct task_span all = state_tasks_of_service(s, "");
	const struct task *found = NULL;

	for (size_t i = 0; i < all.count; i++) {
		if (all.v[i]->standalone == NULL ||
		    !str_eq(all.v[i]->name, name))
			continue;
		if (found != NULL)
			return NULL;
		found = all.v[i];
	}
	return found;
}

static const struct task *
find_by_compose_name(const struct state *s, const char *name)
{
	const struct task *found = NULL;

	state_each (struct task, t, s, OBJECT_TASK)
		if (compose_names_has(t, name) &&
		    compose_names_prefer(t, found))
			found = t;
	return found;
}

/* Returns NULL if several match. */
static const struct task *
find_by_id(const struct state *s, const char *id)
{
	const struct task *found = NULL;

	state_each (struct task, t, s, OBJECT_TASK) {
		if (!str_starts(container_of_task(t), id))
			continue;
		if (found != NULL)
			return NULL;
		found = t;
	}
	return found;
}

static const struct task *
find_in_tables(const struct state *s, const char *ref)
{
	const struct task *t = find_by_name(s, ref) ?: find_standalone(s, ref);

	return t == NULL && *ref != '\0' ? find_by_id(s, ref) : t;
}

const struct task *
locate_container(const struct node *n, const char *ref, const char **ret_id)
{
	const struct state *s = node_state(n);
	const struct task *t = s != NULL ? find_by_compose_name(s, ref) : NULL;
	struct container_found here;

	/* This node may have an earlier container of that name. */
	if (t == NULL || find_standalone(s, ref) != NULL) {
		if (node_container(n, ref, &here)) {
			*ret_id = here.id;
			return here.task;
		}
		t = s != NULL ? find_in_tables(s, ref) : NULL;
	}
	*ret_id = t != NULL ? container_of_task(t) : "";
	return t;
}

static const char *
node_of_container(const struct node *n, const char *ref)
{
	struct container_found here;
	const char *id;
	const struct task *t = locate_container(n, ref, &id);

	return t == NULL || node_container(n, id, &here) ? NULL : t->node_id;
}

void
node_exec_prefix(const char *node_id, char ret[EXEC_PREFIX_LEN + 1])
{
	const char *id = str_or(node_id, "");
	size_t len = strlen(id);

	for (size_t i = 0; i < EXEC_PREFIX_LEN / 2; i++)
		(void)snprintf(ret + 2 * i, 3, "%02x",
			       i < len ? (unsigned char)id[i] : 0);
}

static const char *
node_of_exec(const struct node *n, const char *exec_id)
{
	const struct state *s = node_state(n);
	char prefix[EXEC_PREFIX_LEN + 1];

	state_each (struct node_object, o, s, OBJECT_NODE) {
		node_exec_prefix(o->head.id, prefix);
		if (str_starts(exec_id, prefix))
			return o->head.id;
	}
	return NULL;
}

bool
node_place_of(const struct node *n, const struct request *r,
	      struct node_place *ret)
{
	enum op_about about = op_row(r->op)->about;
	const struct node_object *o;
	const char *id;

	if (about == 0 || node_state(n) == NULL)
		return false;
	if (about == OP_ABOUT_NODE)
		id = r->params.node;
	else
		id = about == OP_ABOUT_EXEC ? node_of_exec(n, r->target)
					    : node_of_container(n, r->target);
	if (str_empty(id) || str_eq(id, node_id(n)))
		return false;
	o = state_get(node_state(n), OBJECT_NODE, id);
	if (o == NULL || !node_gossip_addr(o, ret->addr))
		return false;
	ret->node_id = o->head.id;
	ret->hostname = str_or(o->description.hostname, o->head.id);
	return true;
}
