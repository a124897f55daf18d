/* own.c - finds out whether a stack or an object belongs to a user. */
#include <string.h>

#include "core/api/rights/rights_impl.h"
#include "core/api/secret.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/backup_job.h"
#include "core/model/cert.h"
#include "core/model/compose_names.h"
#include "core/model/drill.h"
#include "core/model/stack_entry.h"
#include "core/model/volumes.h"

struct holder
holder_of(const struct state *state, const struct request *r, struct arena *a)
{
	static const struct user_spec nobody = { .role = USER_VIEWER };
	const struct team_user *u;
	struct holder h = { state, (enum user_role)r->role, NULL, a };

	if (r->user_id == NULL || !rights_are_limited(r))
		return h;
	u = state != NULL ? state_get(state, OBJECT_USER, r->user_id) : NULL;
	if (u == NULL)
		h.user = &nobody;
	else if (u->spec.role != USER_VIEWER || u->spec.stacks.count > 0)
		h.user = &u->spec;
	return h;
}

/* ---- stacks -------------------------------------------------------------- */

static const char *
stack_in(const struct kvs *labels)
{
	return kvs_get(labels, STACK_LABEL);
}

/* An admin may have given such a name to an ordinary stack. */
static bool
is_copy_of(const struct state *state, const char *stack, const char *source)
{
	state_each (struct service, s, state, OBJECT_SERVICE)
		if (str_eq(stack_in(&s->spec.labels), stack) &&
		    !str_eq(kvs_get(&s->spec.labels, LABEL_PREVIEW), source))
			return false;
	return true;
}

const struct user_preview *
holder_preview(const struct holder *h, const char *stack)
{
	for (uint32_t i = 0; h->user != NULL && i < h->user->previews.count;
	     i++) {
		const struct user_preview *p = &h->user->previews.v[i];

		if (str_starts(str_or(stack, ""), p->stack) &&
		    str_starts(stack + strlen(p->stack), USER_PREVIEW_INFIX) &&
		    is_copy_of(h->state, stack, p->stack))
			return p;
	}
	return NULL;
}

const char *
holder_original(const struct holder *h, const char *stack, const char *service)
{
	const struct user_preview *p = holder_preview(h, stack);

	return p != NULL && str_starts(service, stack) &&
			       service[strlen(stack)] == '_'
		       ? arena_printf(h->a, "%s%s", p->stack,
				      service + strlen(stack))
		       : NULL;
}

bool
holder_has_stack(const struct holder *h, const char *stack)
{
	return h->user == NULL ||
	       (!str_empty(stack) && (strings_has(&h->user->stacks, stack) ||
				      holder_preview(h, stack) != NULL));
}

const char *
task_stack(const struct task *t)
{
	return str_empty(t->service_name) ? NULL : stack_in(&t->service_labels);
}

/* ---- objects that the user's services use -------------------------------- */

static bool
has_service(const struct holder *h, const struct service *s)
{
	return s != NULL && holder_has_stack(h, stack_in(&s->spec.labels));
}

bool
task_spec_mounts(const struct task_spec *t, const char *source)
{
	const struct container_spec *c = t->container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].source, source))
			return true;
	return false;
}

static bool
serves(const struct service_spec *spec, const char *name)
{
	const struct route_specs all = routes_of(spec->endpoint);

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].host, name) ||
		    (name[0] == '*' && str_ends(all.v[i].host, name + 1)))
			return true;
	return false;
}

static bool
uses(const struct service_spec *spec, const struct object *o)
{
	const void *x = o;

	if (o->type == OBJECT_VOLUME)
		return task_spec_mounts(
			&spec->task, ((const struct volume_object *)x)->name);
	if (o->type == OBJECT_CERT)
		return serves(spec, ((const struct site_cert *)x)->name);
	if (o->type != OBJECT_NETWORK)
		return control_secret_is_used(spec, x);
	for (uint32_t i = 0; i < spec->task.networks.count; i++)
		if (str_eq(spec->task.networks.v[i].target, o->id))
			return true;
	return false;
}

static bool
is_used(const struct holder *h, const void *object)
{
	state_each (struct service, s, h->state, OBJECT_SERVICE)
		if (uses(&s->spec, object) && has_service(h, s))
			return true;
	return false;
}

/* ---- objects ------------------------------------------------------------- */

static bool
has_volume(const struct holder *h, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++)
		if (has_service(h, state_named(h->state, OBJECT_SERVICE,
					       o->claims.v[i].service)))
			return true;
	return is_used(h, o);
}

static bool
has_volume_named(const struct holder *h, const char *name)
{
	const struct object_span all =
		state_all_named(h->state, OBJECT_VOLUME, str_or(name, ""));

	for (size_t i = 0; i < all.count; i++)
		if (has_volume(h, all.v[i]))
			return true;
	return false;
}

/* Each stack depends on these. */
#define OF_THE_CLUSTER                                                         \
	(1U << OBJECT_CLUSTER | 1U << OBJECT_NODE | 1U << OBJECT_ADDRESS |     \
	 1U << OBJECT_ROLLOUT | 1U << OBJECT_RECEIVER | 1U << OBJECT_ISSUER)
/* object_name() of these is a stack, or a volume. */
#define NAMED_BY_STACK                                                         \
	(1U << OBJECT_STACK | 1U << OBJECT_ENTRY | 1U << OBJECT_POINT |        \
	 1U << OBJECT_FILL | 1U << OBJECT_DRILL)
#define NAMED_BY_VOLUME                                                        \
	(1U << OBJECT_SERIES | 1U << OBJECT_BACKUP_JOB | 1U << OBJECT_MOVE)
_Static_assert(OBJECT_TYPE_COUNT <= 32, "each type has a bit");

bool
holder_has(const struct holder *h, const void *object)
{
	const struct content_owner *owner = object;
	const struct network *network = object;
	const struct object *o = object;
	const unsigned bit = o != NULL ? 1U << o->type : 0;

	if (h->user == NULL || o == NULL || (bit & OF_THE_CLUSTER) != 0)
		return h->user == NULL || o != NULL;
	if ((bit & NAMED_BY_STACK) != 0)
		return holder_has_stack(h, object_name(o, h->a));
	if ((bit & NAMED_BY_VOLUME) != 0)
		return has_volume_named(h, object_name(o, h->a));
	if (o->type == OBJECT_SERVICE)
		return has_service(h, object);
	if (o->type == OBJECT_TASK)
		return holder_has_stack(h, task_stack(object));
	if (o->type == OBJECT_VOLUME)
		return has_volume(h, object);
	if (o->type == OBJECT_NETWORK)
		return holder_has_stack(h, stack_in(&network->labels)) ||
		       is_used(h, o);
	if (o->type == OBJECT_SECRET || o->type == OBJECT_CONFIG)
		return holder_has_stack(h, stack_in(&owner->spec.labels)) ||
		       is_used(h, o);
	return o->type == OBJECT_CERT && is_used(h, o);
}

bool
rights_see(const struct state *state, const struct request *r,
	   const void *object)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct holder h = holder_of(state, r, &a);

	return holder_has(&h, object);
}

bool
rights_is_of_stack(const struct state *state, const char *stack,
		   const void *object)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct user_spec viewer = { .stacks = { &stack, 1 } };
	const struct holder h = { state, USER_VIEWER, &viewer, &a };
	const struct object *o = object;

	return o != NULL && (1U << o->type & OF_THE_CLUSTER) == 0 &&
	       holder_has(&h, o);
}
