/* settings.c - see settings.h. */
#include "core/model/stack/settings.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/drill.h"
#include "core/model/point.h"

static const struct {
	const char *label;
	size_t offset;
} texts[STACK_SETTING_TEXTS] = {
#define AT(member) offsetof(struct stack_settings, member)
	{ LABEL_PREVIEW, AT(preview_of) },
	{ LABEL_PREVIEW_EXPIRES, AT(preview_expires) },
	{ LABEL_POINT, AT(point_schedule) },
	{ LABEL_POINT_KEEP, AT(point_keep) },
	{ LABEL_POINT_ON_DEPLOY, AT(point_on_deploy) },
	{ LABEL_DRILL, AT(drill_schedule) },
	{ LABEL_DRILL_OF, AT(drill_of) },
#undef AT
};

void
stack_settings_add(struct stack_settings *s, const struct service_spec *spec)
{
	const enum protect_level level = protect_level_of(&spec->labels);
	const char *name = str_or(spec->name, "");

	if (level > s->level)
		s->level = level;
	s->is_protected |= protect_is_on(&spec->labels);
	for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
		const char *value = kvs_get(&spec->labels, texts[i].label);

		if (str_empty(value) ||
		    (s->origins[i] != NULL && strcmp(s->origins[i], name) <= 0))
			continue;
		s->origins[i] = name;
		memcpy((char *)s + texts[i].offset, &value, sizeof(value));
	}
}
