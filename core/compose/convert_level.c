/* convert_level.c - the key x-protect, or its label on any service. */
#include <errno.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/model/stack/settings.h"

/* Returns 0 for any other word. */
static enum protect_level
level_named(const char *word, struct arena *a)
{
	const struct kvs labels =
		kvs_with(&(struct kvs){ 0 }, a, LABEL_PROTECT, word);

	return protect_level_of(&labels);
}

static int
take_level(struct convert *c, const struct cursor *at, const char *word)
{
	const enum protect_level level = level_named(word, c->a);

	if (level == 0)
		return cursor_fail(at, c->e,
				   "the protection level must be one of: true, "
				   "failover, false");
	if (c->level != 0 && c->level != level)
		return cursor_fail(at, c->e,
				   "a stack can only have one protection "
				   "level: remove the label " LABEL_PROTECT);
	c->level = level;
	return 0;
}

static int
read_level(struct convert *c)
{
	struct cursor at;

	if (fill_get(&c->top, PROTECT_KEY, &at) &&
	    take_level(c, &at, scalar_text(at.d)) < 0)
		return -EINVAL;
	(void)fill_get(&c->top, "services", &at); /* they are converted */
	for (uint32_t i = 0; i < c->stack->services.count; i++) {
		const struct cursor service = cursor_at(&at, i);
		const char *word = kvs_get(&c->stack->services.v[i].spec.labels,
					   LABEL_PROTECT);

		if (word != NULL && take_level(c, &service, word) < 0)
			return -EINVAL;
	}
	return 0;
}

int
convert_level(struct convert *c)
{
	const struct compose_input *in = c->in;
	const struct service_list deployed =
		in->project != NULL ? in->project->deployed
				    : (struct service_list){ 0 };
	struct stack_settings settings = { 0 };

	if (read_level(c) < 0)
		return -EINVAL;
	c->is_level_given = c->level != 0;
	for (uint32_t i = 0; i < deployed.count; i++)
		stack_settings_add(&settings, &deployed.v[i].spec);
	c->deployed_level = settings.level;
	if (c->level == 0 && deployed.count == 0 && in->level != NULL)
		c->level = level_named(in->level(in->ctx, c->stack->name, c->a),
				       c->a);
	c->level = c->level ?: c->deployed_level;
	for (uint32_t i = 0; c->level != 0 && i < c->stack->services.count;
	     i++) {
		struct kvs *labels = &c->stack->services.v[i].spec.labels;

		*labels = kvs_with(
			labels, c->a, LABEL_PROTECT,
			enum_name(&protect_level_names, (int)c->level));
	}
	return 0;
}
