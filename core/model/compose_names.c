/* compose_names.c - see compose_names.h. */
#include "core/model/compose_names.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/point.h"

const char *
compose_names_generated(const struct task *t, struct arena *a)
{
	const char *stack = kvs_get(&t->service_labels, STACK_LABEL);
	const char *service = str_or(t->service_name, "");

	if (str_empty(stack) || t->slot == 0 || !str_starts(service, stack) ||
	    service[strlen(stack)] != '_')
		return NULL;
	return arena_printf(a, "%s-%s-%llu", stack, service + strlen(stack) + 1,
			    (unsigned long long)t->slot);
}

bool
compose_names_has(const struct task *t, const char *name)
{
	const struct container_spec *c = t->spec.container;
	const char *stack = kvs_get(&t->service_labels, STACK_LABEL);
	owned(arena_fini) struct arena a = { 0 };

	if (c == NULL || str_empty(stack) || str_empty(name))
		return false;
	if (str_eq(str_or(t->hostname, ""), name))
		return true;
	/* A preview has the files of its source, which keeps the name. */
	return (str_eq(kvs_get(&c->labels, LABEL_CONTAINER_NAME), name) &&
		kvs_get(&t->service_labels, LABEL_PREVIEW) == NULL) ||
	       (str_starts(name, stack) &&
		str_eq(compose_names_generated(t, &a), name));
}

/* Only a task that was started has output. */
bool
compose_names_prefer(const struct task *x, const struct task *y)
{
	if (x->status.container == NULL)
		return false;
	if (y == NULL)
		return true;
	if ((x->status.state == TASK_RUNNING) !=
	    (y->status.state == TASK_RUNNING))
		return x->status.state == TASK_RUNNING;
	return x->head.made > y->head.made;
}

const char *
service_stack(const struct service *s)
{
	return str_or(kvs_get(&s->spec.labels, STACK_LABEL), "");
}
