/* route_maintenance.c - see route_maintenance.h. */
#include "core/model/proxy/route_maintenance.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct route_maintenance
TYPE(route_maintenance, "Maintenance",
	STRING(name, "Name", 1, 0),
	STRINGS(allow, "Allow", 2, OMIT),
	BOOL(allows_cluster, "AllowCluster", 3, OMIT),
	STRING(page, "Page", 4, OMIT),
	I64(retry_after_ns, "RetryAfter", 5, 0),
	TIME(since, "Since", 6, 0));
#undef THIS
/* clang-format on */

/* The proxy cannot answer within TLS that it passes through. */
bool
route_maintenance_covers(const struct route_maintenance *m,
			 const struct route_spec *r)
{
	const char *name = str_or(m->name, "");
	const char *top = name + strcspn(name, "/");

	return r->tls != ROUTE_TLS_PASSTHROUGH && !str_empty(r->host) &&
	       strlen(r->host) == (size_t)(top - name) &&
	       str_starts(name, r->host) && route_path_within(r->path, top);
}

const struct route_maintenance *
route_maintenance_of(struct route_maintenances all, const struct route_spec *r)
{
	const struct route_maintenance *best = NULL;

	for (uint32_t i = 0; i < all.count; i++)
		if (route_maintenance_covers(&all.v[i], r) &&
		    (best == NULL ||
		     strlen(all.v[i].name) > strlen(best->name)))
			best = &all.v[i];
	return best;
}
