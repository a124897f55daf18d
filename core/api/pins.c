/* pins.c - see pins.h. */
#include "core/api/pins.h"

#include <string.h>
#include <errno.h>

#include "core/api/control_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/pull_auth.h"
#include "core/model/image/pin.h"
#include "core/model/system_image.h"
#include "core/model/status.h"
#include "core/protocol/stack.h"
#include "core/model/naming.h"
#include "core/api/rights/tags.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/manager/controllers_impl.h"
#include "core/base/name_list.h"

static void
add(const struct control_env *env, const struct service_spec *spec,
    struct arena *a, struct pins_wanted *ret)
{
	const char *image = spec_image(spec);
	const struct load_record *l;

	if (!image_pin_is_wanted(image))
		return;
	l = tags_meant(env, image, spec);
	if (l != NULL)
		ret->pins = image_pin_write(
			&ret->pins, image,
			&(struct image_pin){ l->digest, l->architecture }, a);
	else
		strings_add(&ret->images, a, image);
}

static void
find_in_stack(const struct control_env *env, const struct request *r,
	      struct arena *a, struct pins_wanted *ret)
{
	struct stack stack;
	struct err ignored;

	if (model_json_read(&stack_type, str_or(r->body, ""), r->body_len, a,
			    &stack, &ignored) < 0)
		return;
	for (uint32_t i = 0; i < stack.services.count; i++)
		add(env, &stack.services.v[i].spec, a, ret);
}

/* Clients send the defaults that they have read, as when they scale. */
static bool
starts_tasks(const struct state *state, const struct service *s,
	     const struct service_spec *spec, struct arena *a)
{
	struct service_spec was, is;

	service_spec_with_defaults(&s->spec, a, &was);
	service_spec_with_defaults(spec, a, &is);
	return s->job != NULL || update_is_paused(s) ||
	       !model_equal(&task_spec_type, &was.task, &is.task) ||
	       !endpoint_spec_same(was.endpoint, is.endpoint) ||
	       control_count_failing(state, s) > 0;
}

static void
find_in_service(const struct control_env *env, const struct request *r,
		struct arena *a, struct pins_wanted *ret)
{
	const struct state *state = env->state;
	const struct service *s = NULL;
	struct service_spec spec;
	struct err ignored;
	const char *own;

	if (str_eq(r->params.rollback, "previous") ||
	    model_json_read(&service_spec_type, str_or(r->body, ""),
			    r->body_len, a, &spec, &ignored) < 0)
		return;
	if (r->op == OP_SERVICE_CREATE)
		ret->new_image = spec_image(&spec);
	if (r->op == OP_SERVICE_UPDATE && !str_empty(spec.name))
		s = state_named(state, OBJECT_SERVICE, spec.name);
	if (!image_pin_is_wanted(spec_image(&spec)) ||
	    (s != NULL && !starts_tasks(state, s, &spec, a)))
		return;
	add(env, &spec, a, ret);
	/* Docker's client sends the bare tag if the registry has not answered.
	 */
	if (s != NULL && strchr(spec_image(&s->spec), '@') != NULL &&

	    str_eq(image_full_tag(spec_image(&s->spec), a),
		   image_full_tag(spec_image(&spec), a)))
		ret->needs_current = true;
	ret->asks_registry = true;
	own = r->registry_auth;
	if (own == NULL && s != NULL && s->spec.task.container != NULL)
		own = registry_auth_bind(s->registry_auth,
					 s->spec.task.container->image, a);
	ret->registry_auth =
		pull_auth_for(state, spec.task.container->image, own, a);
}

/* Like Docker's "run", it asks no registry. */
static void
find_in_task(const struct control_env *env, const struct request *r,
	     struct arena *a, struct pins_wanted *ret)
{
	struct service_spec spec;
	struct err ignored;

	if (model_json_read(&service_spec_type, str_or(r->body, ""),
			    r->body_len, a, &spec, &ignored) == 0)
		add(env, &spec, a, ret);
}

static void
find_of_feature(const struct control_env *env, const char *feature,
		struct arena *a, struct pins_wanted *ret)
{
	const struct cluster *c = state_cluster(env->state);
	const char *image = c != NULL ? system_image_name(c, feature) : NULL;

	if (image == NULL || !system_image_is_used(c, feature) ||
	    !image_pin_is_wanted(image))
		return;
	add(env,
	    &(struct service_spec){
		    .task.container =
			    &(struct container_spec){ .image = image } },
	    a, ret);
	ret->asks_registry = true;
	ret->registry_auth = pull_auth_for(env->state, image, NULL, a);
}

void
pins_find(const struct control_env *env, const struct request *r,
	  struct arena *a, struct pins_wanted *ret)
{
	*ret = (struct pins_wanted){ .pins = r->params.pins };
	if (r->op == OP_STACK_DEPLOY)
		find_in_stack(env, r, a, ret);
	else if (r->op == OP_SERVICE_CREATE || r->op == OP_SERVICE_UPDATE)
		find_in_service(env, r, a, ret);
	else if (r->op == OP_TASK_CREATE)
		find_in_task(env, r, a, ret);
	else if (r->op == OP_SYSTEM_IMAGE_UPDATE)
		find_of_feature(env, r->target, a, ret);
}

int
pins_check_unknown(const struct control_env *env, const struct service *from,
		   const char *image, const char *why, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct controllers *m = env->controllers;
	const char *tag = image_full_tag(image, &a), *kept = NULL;

	if (str_empty(why) || tag == NULL || m == NULL)
		return 0;
	if (from != NULL &&
	    str_eq(image_full_tag(spec_image(&from->spec), &a), tag))
		kept = service_digest(from);
	if (image_gc_is_loaded(m, tag) ||
	    (kept != NULL ? image_gc_is_loaded(m, kept)
			  : !image_gc_is_listed(m, tag)))
		return 0;
	return err_set(e, -EAGAIN,
		       "cannot resolve the current version of %.*s: %.230s; "
		       "try again, or pass --resolve-image never to use the "
		       "version that the cluster already has",
		       (int)strcspn(image, "@"), image, why);
}

static bool
has_loaded(const struct sched_node *n, const char *tag, const char *digest)
{
	owned(arena_fini) struct arena a = { 0 };

	return sched_node_has_image(
		n, image_key(arena_printf(&a, "%s@%s", tag, digest)));
}

/* As on a former manager. */
static bool
has_recorded_load(const struct state *state, const struct sched_node *n,
		  const char *tag)
{
	const struct object_span all = state_all_named(state, OBJECT_LOAD, tag);

	for (size_t i = 0; i < all.count; i++)
		if (has_loaded(n, tag,
			       ((const struct load_record *)all.v[i])->digest))
			return true;
	return false;
}

const char *
pins_doubt_of_workers(const struct control *c, const char *image,
		      const struct image_pin *pin)
{
	struct name_list hosts = { 0 };
	const struct controllers *m = c->env->controllers;
	const char *tag = image_full_tag(image, c->a),
		   *digest = image_digest(image, pin);

	for (size_t i = 0; m != NULL && tag != NULL && i < m->nodes.count;
	     i++) {
		const struct sched_node *n = m->nodes.v[i];

		if (n->object != NULL && n->object->raft_id == 0 &&
		    n->object->status.state == NODE_READY &&
		    has_loaded(n, tag, "") &&
		    (digest == NULL || !has_loaded(n, tag, digest)) &&
		    !has_recorded_load(c->env->state, n, tag))
			name_list_add(&hosts, c->a, node_name(n->object));
	}
	if (hosts.count < (digest != NULL ? 1 : 2))
		return NULL;
	return arena_printf(
		c->a,
		"%.*s was loaded on %s, and %s: load it on a manager, and "
		"remove other versions from workers by \"swarm image rm\"",
		(int)strcspn(image, "@"), image, name_list_text(&hosts, c->a),
		digest != NULL ? "the cluster does not accept that version "
				 "from a worker"
			       : "these workers may run different versions");
}

bool
pins_follow_tag(const struct state *state, const char *image)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *tag = image_full_tag(image, &a);

	if (state == NULL || tag == NULL || !image_pin_is_wanted(image))
		return false;
	state_each (struct service, s, state, OBJECT_SERVICE)
		if (str_eq(image_full_tag(spec_image(&s->spec), &a), tag))
			return true;
	return false;
}

struct strings
pins_in_use(const struct state *state, struct arena *a)
{
	struct strings all = { 0 };

	state_each (struct service, s, state, OBJECT_SERVICE) {
		const struct container_spec *c = s->spec.task.container;
		const char *at = strchr(c ? str_or(c->image, "") : "", '@');

		if (at != NULL)
			*array_push(&all, a) = at + 1;
	}
	return all;
}
