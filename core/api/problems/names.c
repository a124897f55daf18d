/* names.c - a service calls a name that several other stacks answer to. */
#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/manager/name_clash.h"

bool
find_name_ambiguous(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct service *caller = object;
	const struct strings names = name_all_called(caller, s->a);

	for (uint32_t i = 0; i < names.count; i++) {
		const struct name_owners o =
			name_owners(name_all_services(s->env->state), caller,
				    names.v[i], s->a);

		if (o.stacks < 2)
			continue;
		ret->cause = arena_printf(s->a,
					  "it refers to \"%s\", which resolves "
					  "to services in several stacks: %s",
					  names.v[i], o.names);
		ret->remedy = "use one of these full names in its environment "
			      "or command, and deploy again";
		return true;
	}
	return false;
}
