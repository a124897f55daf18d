/* impact.c - see impact.h. */
#include "core/model/impact.h"

#include "core/base/str.h"
#include "core/codec/fields.h"

NAMES(impact_kind, "data", "others", "work", "value", "downtime");
NAMES(impact_verdict, "told", "accepted", "waits", "refused", "forbidden");

/* clang-format off */
#define THIS struct impact
TYPE(impact, "Impact",
	ENUM(kind, "Kind", 1, 0, impact_kind),
	ENUM(verdict, "Verdict", 2, 0, impact_verdict),
	STRING(name, "Name", 3, 0),
	STRING(text, "Text", 4, 0));
#undef THIS

#define THIS struct impact_refusal
TYPE(impact_refusal, "ImpactRefusal",
	STRING(message, "message", 1, 0),
	LIST(impacts, "Impacts", 2, 0, impact),
	STRING(asked, "Asked", 3, 0));
#undef THIS
/* clang-format on */

enum impact_verdict
impacts_verdict(const struct impacts *all)
{
	int ret = 0;

	for (uint32_t i = 0; i < all->count; i++)
		if (all->v[i].verdict > ret)
			ret = all->v[i].verdict;
	return (enum impact_verdict)ret;
}

const char *
impact_line(const struct impact *x, struct arena *a)
{
	const char *text = str_or(x->text, "");

	if (x->verdict == IMPACT_ACCEPTED)
		return arena_printf(a, "Accepted: %s", text);
	if (x->verdict != IMPACT_WAITS && x->verdict != IMPACT_REFUSED)
		return text;
	return arena_printf(a, "%s. To continue %s, pass --accept %s", text,
			    x->verdict == IMPACT_WAITS ? "without waiting"
						       : "anyway",
			    str_or(x->name, ""));
}
