/* compose_client.c - see compose_client.h. */
#include "core/api/compose_client.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/model/compose_names.h"

#define COMPOSE_LABEL "com.docker.compose."

const char *
compose_client_stack(const struct state *s, const struct kvs *labels)
{
	const char *project = kvs_get(labels, COMPOSE_LABEL "project");

	if (str_empty(project))
		return NULL;
	state_each (struct service, o, s, OBJECT_SERVICE)
		if (str_eq(kvs_get(&o->spec.labels, STACK_LABEL), project))
			return project;
	return NULL;
}

bool
compose_client_may_join(const struct state *s, const struct kvs *labels,
			const char *node_id, const struct network *n)
{
	const struct node_object *node = state_get(s, OBJECT_NODE, node_id);
	const char *stack = kvs_get(&n->labels, STACK_LABEL);

	return node != NULL && node->role == ROLE_MANAGER &&
	       !str_empty(stack) &&
	       str_eq(kvs_get(labels, COMPOSE_LABEL "project"), stack) &&
	       str_eq(kvs_get(labels, COMPOSE_LABEL "oneoff"), "True");
}

/* Images that Compose has built carry its project and service labels, and
 * containers inherit them. Only Compose's own containers have the label
 * "oneoff". */
int
compose_client_check(const struct state *s, const struct kvs *labels,
		     struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *stack = compose_client_stack(s, labels), *name;

	if (stack == NULL ||
	    !str_eq(kvs_get(labels, COMPOSE_LABEL "oneoff"), "False"))
		return 0;
	name = arena_printf(
		&a, "%s_%s", stack,
		str_or(kvs_get(labels, COMPOSE_LABEL "service"), ""));
	if (state_named(s, OBJECT_SERVICE, name) == NULL)
		return 0;
	return err_set(
		e, -EEXIST,
		"%s is a service of the stack %s, and Compose would start "
		"it a second time: use \"docker compose run --no-deps\" "
		"for a command, and \"swarm compose up -d\" for a change",
		name, stack);
}
