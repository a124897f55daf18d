/* guards.c - a label that an earlier release has taken, but that limits
 * nothing. */
#include "core/api/guard_labels.h"
#include "core/api/problems/finders.h"

bool
find_guard_ignored(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct service *service = object;
	struct err e;

	if (guard_labels_check(NULL, &service->spec, &e) == 0)
		return false;
	ret->cause = arena_strdup(s->a, e.msg);
	ret->remedy = "fix the label, and deploy the service again";
	return true;
}
