/* setting_flags.c - see setting_flags.h. */
#include "net/cli/setting_flags.h"

#include "core/base/str.h"
#include "core/base/time_text.h"

static const char *
joined(const struct strings *all, struct arena *a)
{
	const char *text = "";

	for (uint32_t i = 0; i < all->count; i++)
		if (!str_empty(all->v[i]))
			text = arena_printf(a, "%s%s%s", text,
					    *text != '\0' ? "," : "",
					    all->v[i]);
	return text;
}

static const char *
value_of(const struct parsed *p, const struct setting *s, struct arena *a)
{
	char text[TIME_TEXT_MAX];

	if (s->type == SETTING_BOOL)
		return flag_bool(p, s->flag) ? "true" : "false";
	if (s->type == SETTING_LIST)
		return joined(flag_list(p, s->flag), a);
	if (s->type != SETTING_DELAY)
		return flag_str(p, s->flag);
	duration_format(flag_ns(p, s->flag), text);
	return arena_strdup(a, text);
}

struct kvs
setting_flags_apply(const struct parsed *p, enum setting_owner of,
		    struct kvs labels, struct arena *a)
{
	const struct setting *s;

	for (size_t i = 0; (s = settings_at(i)) != NULL; i++)
		if (s->owner == of && s->flag != NULL && flag_given(p, s->flag))
			labels = kvs_with(&labels, a, s->label,
					  value_of(p, s, a));
	return labels;
}
