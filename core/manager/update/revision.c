/* revision.c - see revision.h. */
#include "core/manager/update/revision.h"

#include <errno.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/rotation.h"
#include "core/manager/validate/validate.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"

struct revision
revision_of(const struct service *s)
{
	return (struct revision){ s->spec, s->spec_version, s->registry_auth,
				  .pin = s->pin };
}

/* An ended task of an earlier version may have had an older image. */
struct revision
revision_pinned(const struct state *state, const struct service *s)
{
	struct task_span all = state_tasks_of_service(state, s->head.id);
	struct revision r = revision_of(s);

	for (size_t i = 0; i < all.count && r.pin == NULL; i++) {
		const struct task *t = all.v[i];

		if (image_pin_of(t) != NULL && task_is_current(s, t) &&
		    (task_is_wanted(t) || t->spec_version == s->spec_version))
			r.pin = image_pin_of(t);
	}
	return r;
}

struct revision *
revision_copy(const struct revision *r, struct arena *a)
{
	struct revision *copy = arena_alloc(a, sizeof(*copy));

	model_copy(&revision_type, r, a, copy);
	return copy;
}

bool
revision_same_tasks(const struct revision *x, const struct revision *y)
{
	return model_equal(&task_spec_type, &x->spec.task, &y->spec.task) &&
	       endpoint_spec_same(x->spec.endpoint, y->spec.endpoint) &&
	       image_pin_agrees(x->pin, y->pin);
}

bool
revision_same_version(const struct revision *x, const struct revision *y)
{
	struct revision restarted = *x;

	restarted.spec.task.force_update = y->spec.task.force_update;
	return revision_same_tasks(&restarted, y);
}

bool
revision_made(const struct revision *r, const struct task *t)
{
	return t->spec_version == r->spec_version ||
	       (model_equal(&task_spec_type, &r->spec.task, &t->spec) &&
		endpoint_spec_same(r->spec.endpoint, t->endpoint) &&
		image_pin_agrees(r->pin, image_pin_of(t)));
}

/* ---- networks ------------------------------------------------------------ */

static bool
names(const struct service_spec *spec, const char *network_id)
{
	for (uint32_t i = 0; i < spec->task.networks.count; i++)
		if (str_eq(spec->task.networks.v[i].target, network_id))
			return true;
	return false;
}

bool
revision_needs_network(const struct state *state, const char *network_id)
{
	state_each (struct service, s, state, OBJECT_SERVICE)
		if (names(&s->spec, network_id) ||
		    (s->fallback != NULL &&
		     names(&s->fallback->spec, network_id)))
			return true;
	return false;
}

static const struct network *
successor_of(const struct state *state, const char *network_id)
{
	state_each (struct network, n, state, OBJECT_NETWORK)
		if (!n->leaving && strings_has(&n->replaces, network_id))
			return n;
	return NULL;
}

static bool
has_peers(const struct state *state, const struct service *s,
	  const char *network_id)
{
	state_each (struct service, o, state, OBJECT_SERVICE)
		if (!str_eq(o->head.id, s->head.id) &&
		    names(&o->spec, network_id))
			return true;
	return false;
}

static void
follow_networks(const struct state *state, const struct service *s,
		struct task_spec *spec, struct arena *a)
{
	for (uint32_t i = 0; i < spec->networks.count; i++) {
		const char **id = &spec->networks.v[i].target;
		const struct network *next = successor_of(state, *id);

		if (next != NULL && (!revision_needs_network(state, *id) ||
				     has_peers(state, s, next->head.id)))
			*id = arena_strdup(a, next->head.id);
	}
}

/* ---- rollbacks ----------------------------------------------------------- */

bool
revision_returns_to_fallback(const struct service *s)
{
	struct revision now = revision_of(s);

	return s->fallback != NULL && !revision_same_tasks(s->fallback, &now);
}

bool
revision_has_earlier(const struct service *s)
{
	return s->previous_spec != NULL || revision_returns_to_fallback(s);
}

int
revision_earlier(const struct state *state, const struct service *s,
		 struct arena *a, struct revision *ret, struct err *e)
{
	struct revision to;
	int r;

	check(revision_has_earlier(s));
	to = *revision_copy(
		revision_returns_to_fallback(s)
			? s->fallback
			: &(struct revision){ *s->previous_spec, 0,
					      s->previous_registry_auth,
					      s->previous_pin,
					      s->previous_never_ran },
		a);
	follow_networks(state, s, &to.spec.task, a);
	r = validate_attachments(state, &to.spec.task, e);
	if (r == 0)
		r = validate_endpoints(state, &to.spec, e);
	if (r == 0)
		r = validate_ports(state, to.spec.name, &to.spec, e);
	if (r == 0)
		*ret = to;
	return r;
}

/* Such a rollback would also replace the tasks that still work. */
int
revision_keep_secrets(const struct state *state, const struct service *s,
		      struct revision *to, const struct strings *accepted,
		      struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct strings kept =
		rotation_keep(state, &to->spec, accepted, &a);

	if (kept.count == 0 ||
	    !model_equal(&service_spec_type, &s->spec, &to->spec) ||
	    !image_pin_agrees(revision_pinned(state, s).pin, to->pin))
		return 0;
	return err_set(e, -EINVAL, "only a secret has changed, and %s",
		       rotation_advice(kept.v[0], &a));
}
