/* spec_change.c - see spec_change.h. */
#include "core/manager/spec_change.h"

#include "core/manager/validate/validate.h"
#include "core/model/naming.h"
#include "core/model/net_item.h"

/* A job runs again after each change. The orchestrator sets the time. */
static void
begin_run(struct service *s)
{
	uint64_t next = s->job != NULL ? s->job->iteration.index + 1 : 0;

	if (!mode_is_job(mode_of(&s->spec)))
		return;
	s->job = arena_alloc(object_arena(s), sizeof(*s->job));
	s->job->iteration.index = next;
}

void
spec_change_put(struct service *s, const struct service_spec *spec,
		uint64_t version)
{
	struct arena *a = object_arena(s);
	struct endpoint *p = &s->endpoint;

	model_copy(&service_spec_type, spec, a, &s->spec);
	s->spec_version = version;
	begin_run(s);
	if (endpoint_uses_ingress(spec->endpoint))
		return;
	p->spec = (struct endpoint_spec){ 0 };
	if (spec->endpoint && spec->endpoint->ports.count > 0)
		model_copy(&endpoint_spec_type, s->spec.endpoint, a, &p->spec);
	p->ports.v = p->spec.ports.v;
	p->ports.count = p->spec.ports.count;
}

struct service *
spec_change_next(const struct service *from, const struct service_spec *spec,
		 const char *auth)
{
	struct service *s = object_clone(from);
	struct arena *a = object_arena(s);

	s->previous_spec = arena_alloc(a, sizeof(*s->previous_spec));
	model_copy(&service_spec_type, &from->spec, a, s->previous_spec);
	spec_change_put(s, spec, from->head.version.index);
	s->previous_registry_auth = s->registry_auth;
	s->registry_auth = arena_strdup(a, auth);
	s->update_status = NULL;
	s->moving = (struct strings){ 0 }; /* the update replaces a rebalance */
	return s;
}

void
spec_change_keep_run(struct service *s, const struct service *from)
{
	if (from->job != NULL)
		*s->job = *from->job;
}

int
spec_change_may_return(const struct state *state,
		       const struct service_spec *spec, struct err *e)
{
	int r = validate_attachments(state, &spec->task, e);

	return r < 0 ? r : validate_ports(state, spec->name, spec, e);
}
