/* labels.c - keeps the settings of a volume in the tables. */
#include "core/manager/homes/homes.h"
#include "core/protocol/volume.h"
#include "core/protocol/volume/protection.h"

/* The labels of the mounts go before those of "volume create". A volume keeps
 * them after its services were removed, and loses none while it is away. */
void
homes_update_labels(struct homes_view *v, const struct volume_object *o)
{
	const struct volume_fact *f = homes_fact(v, o);
	struct kvs all = { 0 };
	struct volume_object *to;

	if (f != NULL)
		all = protection_merge(all, &f->labels, &v->arena);
	if (f == NULL || !claims_name(v, o))
		all = protection_merge(all, &o->labels, &v->arena);
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct source *src = claim_source(v, o, &o->claims.v[i]);

		if (src != NULL)
			all = protection_merge(all, &src->labels, &v->arena);
	}
	if (volume_options_equal(&all, &o->labels))
		return;
	to = homes_edit(v, o);
	to->labels =
		protection_merge((struct kvs){ 0 }, &all, object_arena(to));
}
