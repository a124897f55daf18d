/* group_name.h - the name by which advice refers to a standby group. */
#ifndef CORE_MANAGER_HOMES_GROUP_NAME_H
#define CORE_MANAGER_HOMES_GROUP_NAME_H

#include "core/manager/homes/standbys.h"

/* Returns the name of o, which is in g. If that name was generated for a path
 * of the project, a volume of g that the user has named takes its place. */
const char *group_name(const struct standby_group *g,
		       const struct volume_object *o);

#endif
