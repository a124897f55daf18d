/*
 * untie.h - the label swarm.untie. It lists the mounts of a service that exist
 * separately on every host, or that all hosts share.
 */
#ifndef CORE_PROTOCOL_VOLUME_UNTIE_H
#define CORE_PROTOCOL_VOLUME_UNTIE_H

#include "core/model/objects.h"

bool untie_names(const struct kvs *labels, const struct mount *m,
		 struct arena *a);
/* The same for any list of that form, which may be NULL. */
bool untie_list_names(const char *list, const struct mount *m, struct arena *a);
/* Fails with -EINVAL if the label names something that is not mounted. */
int untie_check(const struct service_spec *spec, struct err *e);

#endif
