/* tags.c - see tags.h. */
#include "core/api/rights/tags.h"

#include <string.h>
#include <errno.h>

#include "core/api/rights/rights_impl.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/protocol/stack.h"
#include "core/model/compose_names.h"
#include "core/codec/strings.h"
#include "core/manager/controllers.h"
#include "core/model/drill.h"

struct loads {
	const struct load_record **v;
	uint32_t count;
};

/* The index ignores case, and a tag does not. */
static struct loads
loads_of(const struct state *state, const char *image, struct arena *a)
{
	const char *tag = str_or(image_full_tag(image, a), "");
	struct object_span all = { 0 };
	struct loads ret = { 0 };

	if (state != NULL)
		all = state_all_named(state, OBJECT_LOAD, tag);
	for (size_t i = 0; i < all.count; i++) {
		const struct load_record *l = all.v[i];

		if (str_eq(l->name, tag))
			*array_push(&ret, a) = l;
	}
	return ret;
}

static bool
is_current(const struct load_record *l)
{
	return l->state == LOAD_CURRENT && l->dropped_at == 0;
}

/* x may be NULL. */
static const struct load_record *
later_of(const struct load_record *x, const struct load_record *y)
{
	return x == NULL || y->head.made > x->head.made ? y : x;
}

/* ---- for which services a load counts ------------------------------------ */

/* Returns false unless the uploader is a deployer of the stack, and was one at
 * the time of the upload. */
static bool
find_loader(const struct control_env *env, const struct load_record *l,
	    const struct service_spec *spec, struct holder *h)
{
	const struct team_user *u =
		state_get(env->state, OBJECT_USER, str_or(l->user_id, ""));
	const char *stack = kvs_get(&spec->labels, STACK_LABEL);

	if (u == NULL || u->spec.role != USER_DEPLOYER ||
	    user_has_expired(&u->spec, env->now.wall_ns))
		return false;
	h->user = &u->spec;
	return holder_preview(h, stack) != NULL ||
	       (holder_has_stack(h, stack) && strings_has(&l->stacks, stack));
}

static bool
may_change(const struct holder *h, const struct service_spec *spec)
{
	struct err ignored;

	return reach_check(h, kvs_get(&spec->labels, STACK_LABEL),
			   str_or(spec->name, ""), &spec->task, &ignored) == 0;
}

static bool
is_by_right(const struct control_env *env, const struct load_record *l,
	    const struct service_spec *spec)
{
	owned(arena_fini) struct arena a = { 0 };
	struct holder h = { env->state, USER_DEPLOYER, NULL, &a };

	return find_loader(env, l, spec, &h) && may_change(&h, spec);
}

/* Returns whether the service runs the image; or whether another one of the
 * stack in this label does, and the service reaches nothing outside. */
static bool
is_deployed(const struct state *state, const struct load_record *l,
	    const struct service_spec *spec, const char *label)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *own = str_or(kvs_get(&spec->labels, STACK_LABEL), "");
	const char *stack = kvs_get(&spec->labels, label);
	const struct user_spec anybody = { "", .stacks = { &own, 1 } };
	const struct holder h = { state, USER_DEPLOYER, &anybody, &a };

	if (load_has_digest(
		    l, service_digest(state_named(state, OBJECT_SERVICE,
						  str_or(spec->name, "")))))
		return true;
	if (str_empty(stack))
		return false;
	state_each (struct service, s, state, OBJECT_SERVICE)
		if (load_has_digest(l, service_digest(s)) &&
		    str_eq(service_stack(s), stack))
			return may_change(&h, spec);
	/* The stack may have been removed, and comes back. */
	return l->was_used && is_current(l) && strings_has(&l->stacks, stack) &&
	       !controllers_has_stack(state, stack) && may_change(&h, spec);
}

/* A drill runs the images of its stack, with less access. */
static bool
is_drilled(const struct state *state, const struct load_record *l,
	   const struct service_spec *spec)
{
	const char *stack = kvs_get(&spec->labels, LABEL_DRILL_OF);

	if (str_empty(stack))
		return false;
	state_each (struct service, s, state, OBJECT_SERVICE)
		if (load_has_digest(l, service_digest(s)) &&
		    str_eq(service_stack(s), stack))
			return true;
	return false;
}

bool
tags_allow(const struct control_env *env, const struct load_record *l,
	   const struct service_spec *spec)
{
	return is_by_right(env, l, spec) || is_drilled(env->state, l, spec) ||
	       is_deployed(env->state, l, spec, STACK_LABEL) ||
	       is_deployed(env->state, l, spec, LABEL_PREVIEW);
}

/* ---- meanings ------------------------------------------------------------ */

/* After a rollback of the stack, the tag means the image that it has restored.
 * That may be one from a registry. */
static const struct load_record *
unless_rolled_back(const struct state *state, struct loads all,
		   const struct load_record *meant,
		   const struct service_spec *spec)
{
	const char *stack = str_or(kvs_get(&spec->labels, STACK_LABEL), "");
	const struct load_record *ret = NULL;

	if (meant == NULL || !strings_has(&meant->rolled_back_in, stack) ||
	    !controllers_has_stack(state, stack))
		return meant;
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i]->state != LOAD_REMOVED &&
		    is_deployed(state, all.v[i], spec, STACK_LABEL))
			ret = later_of(ret, all.v[i]);
	return ret;
}

/* A preview follows its source, unless its own deployer has loaded the tag. */
const struct load_record *
tags_meant(const struct control_env *env, const char *image,
	   const struct service_spec *spec)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct loads all = loads_of(env->state, image, &a);
	const struct load_record *ret = NULL;
	bool has_own = false;

	for (uint32_t i = 0; i < all.count; i++) {
		const struct load_record *l = all.v[i];

		if (!is_current(l) ||
		    (!str_empty(l->user_id) && !is_by_right(env, l, spec)))
			continue;
		has_own |= !str_empty(l->user_id);
		ret = later_of(ret, l);
	}
	for (uint32_t i = 0; i < all.count; i++) {
		const struct load_record *l = all.v[i];

		if (!str_empty(l->user_id) && l->state != LOAD_REMOVED &&
		    later_of(ret, l) != ret &&
		    (is_deployed(env->state, l, spec, STACK_LABEL) ||
		     (!has_own &&
		      is_deployed(env->state, l, spec, LABEL_PREVIEW))))
			ret = l;
	}
	return unless_rolled_back(env->state, all, ret, spec);
}

/* Only the ID counts: a registry may have the same manifest. */
bool
tags_is_withdrawn(const struct state *state, const char *image)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct loads all = loads_of(state, image, &a);
	const struct load_record *last = NULL;

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->digest, image_digest(image, NULL)))
			last = later_of(last, all.v[i]);
	return last != NULL && last->state == LOAD_REMOVED;
}

const struct service *
tags_asked_service(const struct state *state, const struct request *r)
{
	const struct service *s =
		state != NULL && r->params.service != NULL
			? state_named(state, OBJECT_SERVICE, r->params.service)
			: NULL;

	return s != NULL && rights_see(state, r, s) ? s : NULL;
}

/* Returns the meaning that the holder's services with this tag share, or NULL.
 */
static const struct load_record *
common_meaning(const struct control_env *env, const struct holder *h,
	       const char *tag)
{
	const struct load_record *ret = NULL;

	state_each (struct service, s, env->state, OBJECT_SERVICE) {
		const struct load_record *l;

		if (!holder_has(h, s) ||
		    !str_eq(image_full_tag(spec_image(&s->spec), h->a), tag))
			continue;
		l = tags_meant(env, tag, &s->spec);
		if (l == NULL || (ret != NULL && ret != l))
			return NULL;
		ret = l;
	}
	return ret;
}

/* The leader checks again when it knows the whole spec. */
static const struct load_record *
for_new_service(const struct control_env *env, const struct holder *h,
		const struct request *r)
{
	const char *stack = str_or(r->params.stack, "");
	struct container_spec c = { 0 };
	struct service_spec spec = { .task.container = &c };

	if (holder_has_stack(h, stack))
		spec.labels = kvs_with(&spec.labels, h->a, STACK_LABEL, stack);
	return tags_meant(env, r->target, &spec);
}

const struct load_record *
tags_asked(const struct control_env *env, const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct holder h = holder_of(env->state, r, &a);
	const struct loads all = loads_of(env->state, r->target, &a);
	const struct service *s = tags_asked_service(env->state, r);
	const struct load_record *ret;

	if (all.count == 0 || strchr(r->target, '@') != NULL)
		return NULL;
	if (s != NULL)
		return tags_meant(env, r->target, &s->spec);
	if (r->params.service != NULL)
		return for_new_service(env, &h, r);
	ret = common_meaning(env, &h, all.v[0]->name);
	for (uint32_t i = 0; i < all.count; i++)
		if (is_current(all.v[i]) &&
		    (str_empty(all.v[i]->user_id) ||
		     str_eq(all.v[i]->user_id, r->user_id)))
			ret = later_of(ret, all.v[i]);
	return ret;
}

/* ---- loads that do not count --------------------------------------------- */

static int
refuse(const struct load_record *l, const struct service_spec *spec,
       struct err *e)
{
	return err_set(e, -EACCES,
		       "%s cannot use the image %s that %s uploaded, because "
		       "that user is not allowed to change the service: an "
		       "admin can specify %.*s@%s, or run \"swarm user update "
		       "--trust-add %s %s\"",
		       spec->name, l->name, l->user,
		       (int)(strrchr(l->name, ':') - l->name), l->name,
		       l->digest, spec->name, l->user);
}

const struct load_record *
tags_ignored(const struct control_env *env, const struct service_spec *spec,
	     struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct loads all = loads_of(env->state, spec_image(spec), &a);
	const struct load_record *meant =
		tags_meant(env, spec_image(spec), spec);
	struct holder h = { env->state, USER_DEPLOYER, NULL, &a };

	for (uint32_t i = 0; i < all.count; i++)
		if (is_current(all.v[i]) &&
		    !strings_has(
			    &all.v[i]->rolled_back_in,
			    str_or(kvs_get(&spec->labels, STACK_LABEL), "")) &&
		    later_of(meant, all.v[i]) != meant &&
		    find_loader(env, all.v[i], spec, &h)) {
			(void)refuse(all.v[i], spec, e);
			return all.v[i];
		}
	return NULL;
}

int
tags_check_digest(const struct control_env *env,
		  const struct service_spec *spec, const char *digest,
		  struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct loads all = loads_of(env->state, spec_image(spec), &a);
	const struct load_record *foreign = NULL;

	if (digest == NULL || spec_names_digest(spec, digest))
		return 0;
	for (uint32_t i = 0; i < all.count; i++) {
		if (!str_eq(all.v[i]->digest, digest))
			continue;
		if (str_empty(all.v[i]->user_id) ||
		    tags_allow(env, all.v[i], spec))
			return 0;
		foreign = all.v[i];
	}
	return foreign != NULL ? refuse(foreign, spec, e) : 0;
}
