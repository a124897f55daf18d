/*
 * keep.h - Docker's API has no bind addresses or allow lists for ports, and no
 * fixed addresses, routes, links or shared namespaces of services. So Docker's
 * clients drop them from a spec that they read and send back, which would open
 * a private port to all. An update by such a client therefore preserves these
 * fields.
 */
#ifndef CORE_API_NETWORK_KEEP_H
#define CORE_API_NETWORK_KEEP_H

#include "core/model/objects.h"

/* For each port and network in to that has none of these fields, copies them
 * from its counterpart in from. The values are borrowed. */
void keep_network_fields(const struct service_spec *from,
			 struct service_spec *to, struct arena *a);

struct control;
/* Docker's clients set these fields through labels; see
 * core/compose/label_forms.h. from is NULL for a new service. Returns false
 * after setting the reply. */
bool keep_label_forms(struct control *c, const struct service_spec *from,
		      struct service_spec *to);

#endif
