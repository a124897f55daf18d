/* protect.c - see protect.h: the feature's row. */
#include "core/protect/protect.h"

#include "core/base/str.h"
#include "core/model/compose_names.h"
#include "core/protect/layers.h"

const char *
protect_remembered(const struct state *s, const char *stack)
{
	const struct volume_object *last = NULL;

	if (controllers_has_stack(s, stack))
		return str_or(enum_name(&protect_level_names,
					(int)data_settings(s, stack).level),
			      NULL);
	state_each (struct volume_object, o, s, OBJECT_VOLUME)
		if (str_eq(kvs_get(&o->labels, LABEL_PROTECT_STACK), stack) &&
		    o->claims.count > 0 &&
		    (last == NULL || o->claimed_at > last->claimed_at))
			last = o;
	return last != NULL ? kvs_get(&last->labels, LABEL_PROTECT) : NULL;
}

static int
keep_level(struct control *c, struct service_spec *spec, struct err *e)
{
	const char *stack = kvs_get(&spec->labels, STACK_LABEL), *level;

	(void)e;
	if (str_empty(stack) || kvs_get(&spec->labels, LABEL_PROTECT) != NULL)
		return 0;
	level = protect_remembered(c->env->state, stack);
	if (level != NULL)
		spec->labels = kvs_with(&spec->labels, c->a, LABEL_PROTECT,
					arena_strdup(c->a, level));
	return 0;
}

static const struct control_handler handlers[] = {
	{ OP_STACK_RISKS, summary_request },
	{ OP_APPLICATION_LIST, applications_request },
	{ 0 },
};

const struct feature protect_feature = {
	.name = "protect",
	.part = &layers_part,
	.handlers = handlers,
	.complete_service = keep_level,
};
