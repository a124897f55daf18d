/* records.c - the removal of a host that DNS records still point to. */
#include "core/api/impact/impact_impl.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/model/proxy/public_dns.h"

void
impact_on_records(struct assessment *w, const void *before, const void *after)
{
	const struct public_dns *d = public_dns_of(state_cluster(w->v.state));
	const struct node_object *n = before;

	for (uint32_t i = 0; after == NULL && i < d->targets.count; i++) {
		const struct dns_target *t = &d->targets.v[i];
		const char *host = str_or(t->hostname, t->node_id);
		struct name_list names = { 0 };

		if (!str_eq(t->node_id, n->head.id) || t->names.count == 0)
			continue;
		for (uint32_t k = 0; k < t->names.count; k++)
			name_list_add(&names, w->a, t->names.v[k]);
		impact_add(w, IMPACT_REPORTED, host,
			   "at the last check, the %s record %s of %s pointed "
			   "to %s: delete it before you give up that address, "
			   "or its next owner will get your visitors",
			   dns_record_type(t->address), t->address,
			   name_list_text(&names, w->a), host);
	}
}
