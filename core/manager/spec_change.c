/* spec_change.c - see spec_change.h. */
#include "core/manager/spec_change.h"

#include "core/manager/homes/homes.h"
#include "core/manager/update/fallback.h"
#include "core/manager/update/revision.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/net_item.h"
#include "core/model/schedule.h"
#include "core/model/status.h"

/* The orchestrator sets the time. */
void
spec_change_run_again(struct service *s)
{
	uint64_t next = s->job != NULL ? s->job->iteration.index + 1 : 0;

	s->job = arena_alloc(object_arena(s), sizeof(*s->job));
	s->job->iteration.index = next;
}

/* A job runs again after each change, unless it has a schedule. */
static void
begin_run(struct service *s)
{
	if (!mode_is_job(mode_of(&s->spec)))
		s->job = NULL;
	else if (s->job == NULL || !schedule_of(&s->spec, NULL))
		spec_change_run_again(s);
}

void
spec_change_put(struct service *s, const struct service_spec *spec,
		uint64_t version)
{
	struct arena *a = object_arena(s);
	struct endpoint *p = &s->endpoint;

	model_copy(&service_spec_type, spec, a, &s->spec);
	s->spec_version = version;
	s->refreshable = (struct strings){ 0 };
	begin_run(s);
	if (endpoint_uses_ingress(spec->endpoint, &spec->task))
		return;
	p->spec = (struct endpoint_spec){ 0 };
	if (spec->endpoint && spec->endpoint->ports.count > 0)
		model_copy(&endpoint_spec_type, s->spec.endpoint, a, &p->spec);
	p->ports.v = p->spec.ports.v;
	p->ports.count = p->spec.ports.count;
}

/* Returns whether both differ in more than the nodes that they allow. */
static bool
replaces_tasks(const struct service_spec *from, const struct service_spec *to)
{
	struct task_spec was = from->task;

	was.placement = to->task.placement;
	return !model_equal(&task_spec_type, &was, &to->task) ||
	       !endpoint_spec_same(from->endpoint, to->endpoint);
}

static void
put_revision(struct service *s, const struct revision *to)
{
	struct arena *a = object_arena(s);

	spec_change_put(s, &to->spec, s->head.version.index);
	s->registry_auth = arena_strdup(a, to->registry_auth);
	s->pin = image_pin_copy(to->pin, a);
	s->never_ran = to->never_ran;
}

static struct service *
next_of(const struct state *state, const struct service *from,
	const struct revision *to)
{
	struct service *s = object_clone(from);
	struct arena *a = object_arena(s);

	s->previous_spec = model_dup(&service_spec_type, &from->spec, a);
	s->previous_registry_auth = s->registry_auth;
	s->previous_pin = image_pin_copy(revision_pinned(state, from).pin, a);
	s->previous_never_ran = homes_never_ran(state, from);
	put_revision(s, to);
	homes_recall_unnamed(state, s);
	s->ignored_depends = (struct strings){ 0 };
	s->update_status = NULL;
	s->moving = (struct strings){ 0 }; /* the update replaces a rebalance */
	fallback_choose(state, from, s);
	if (s->job != NULL)
		s->fallback = NULL; /* it may have had another mode */
	return s;
}

struct service *
spec_change_next(const struct state *state, const struct service *from,
		 const struct revision *to)
{
	struct revision next = *to;

	if (!replaces_tasks(&from->spec, &to->spec) &&
	    (from->job == NULL || to->pin == NULL))
		next.pin = from->pin;
	return next_of(state, from, &next);
}

/* The fallback stays until the rollback is complete, and gets its networks. */
static void
return_to(struct service *s, const struct service *from,
	  const struct revision *to)
{
	if (revision_returns_to_fallback(from))
		s->fallback = revision_copy(to, object_arena(s));
	if (s->job != NULL)
		return;
	if (s->update_status == NULL)
		s->update_status =
			arena_alloc(object_arena(s), sizeof(*s->update_status));
	s->update_status->state = UPDATE_ROLLBACK_STARTED;
}

struct service *
spec_change_back(const struct state *state, const struct service *from,
		 const struct revision *to, int64_t now_ns)
{
	struct service *s = next_of(state, from, to);

	return_to(s, from, to);
	if (s->job != NULL)
		return s;
	s->update_status->started_at = now_ns;
	s->update_status->message = "manually requested rollback";
	update_status_wait(s->update_status, NULL, object_arena(s));
	return s;
}

void
spec_change_undo(struct service *s, const struct service *from,
		 const struct revision *to)
{
	put_revision(s, to);
	s->previous_spec = NULL;
	s->previous_registry_auth = NULL;
	s->previous_pin = NULL;
	s->previous_never_ran = false;
	return_to(s, from, to);
}

void
spec_change_keep_run(struct service *s, const struct service *from)
{
	if (from->job == NULL || s->job == NULL)
		return;
	s->job->iteration = from->job->iteration;
	s->job->last_execution = from->job->last_execution;
}
