/* labels.c - a misspelled or misplaced label leaves a service without the
 * protection that it asks for. */
#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/drill.h"
#include "core/model/point.h"
#include "core/model/settings.h"
#include "core/protocol/volume/protection.h"

static void
keep_ours(struct kvs *labels, struct arena *a)
{
	*labels = protection_merge((struct kvs){ 0 }, labels, a);
}

/* Other prefixes may belong to other programs. s may be NULL. */
static struct strings
mistakes_of(const struct service *s, struct arena *a)
{
	struct strings ret = { 0 };
	struct service_spec spec;
	struct container_spec *c;

	if (s == NULL)
		return ret;
	model_copy(&service_spec_type, &s->spec, a, &spec);
	keep_ours(&spec.labels, a);
	c = spec.task.container;
	if (c != NULL)
		keep_ours(&c->labels, a);
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (c->mounts.v[i].volume != NULL)
			keep_ours(&c->mounts.v[i].volume->labels, a);
	settings_warn_service(&spec, a, &ret);
	return ret;
}

/* A label that is deployed already stops no change, rollback or copy. */
void
impact_of_labels(struct assessment *w, const void *before, const void *after)
{
	const struct request *r = w->c->r;
	const struct service *s = after;
	struct strings was, is;

	if (s == NULL || !op_row(r->op)->takes_specs ||
	    params_roll_back(&r->params) || service_is_of_drill(s) ||
	    kvs_get(&s->spec.labels, LABEL_PREVIEW) != NULL)
		return;
	is = mistakes_of(s, w->a);
	was = mistakes_of(is.count > 0 ? before : NULL, w->a);
	for (uint32_t i = 0; i < is.count; i++)
		if (!strings_has(&was, is.v[i]))
			impact_add(w, IMPACT_REFUSED, s->spec.name, "%s",
				   is.v[i]);
}
