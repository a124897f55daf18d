/* group_name.c - see group_name.h. */
#include "core/manager/homes/group_name.h"

#include "core/base/str.h"
#include "core/model/stack/protect.h"

static bool
is_named_by_user(const struct volume_object *o)
{
	return path_volume_kind(o->name) == 0 && str_empty(o->unnamed_of);
}

const char *
group_name(const struct standby_group *g, const struct volume_object *o)
{
	for (uint32_t i = 0; !is_named_by_user(o) && i < g->volumes.count; i++)
		if (is_named_by_user(g->volumes.v[i]))
			return g->volumes.v[i]->name;
	return o->name;
}
