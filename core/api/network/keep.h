/*
 * keep.h - Docker's API has no addresses and callers of ports, and no fixed
 * addresses, routes, links or shared namespaces of services. So Docker's
 * clients drop them from a spec that they read and send back, which would open
 * a private port to all. An update by such a client keeps them.
 */
#ifndef CORE_API_NETWORK_KEEP_H
#define CORE_API_NETWORK_KEEP_H

#include "core/model/objects.h"

/* Gives those ports and networks of to that have none of these fields the
 * values of their counterparts in from, which are borrowed. */
void keep_network_fields(const struct service_spec *from,
			 struct service_spec *to, struct arena *a);

struct control;
/* Such a client sets them by labels: see core/compose/label_forms.h. from is
 * NULL for a new service. Returns false after setting the reply. */
bool keep_label_forms(struct control *c, const struct service_spec *from,
		      struct service_spec *to);

#endif
