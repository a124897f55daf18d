/* pins.c - see pins.h. */
#include "core/api/pins.h"

#include <string.h>

#include "core/api/control_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/pull_auth.h"
#include "core/model/image/pin.h"
#include "core/model/system_image.h"
#include "core/model/status.h"
#include "core/protocol/stack.h"
#include "core/model/naming.h"

static void
add(const struct service_spec *spec, struct arena *a, struct pins_wanted *ret)
{
	const struct container_spec *c = spec->task.container;

	if (c != NULL && image_pin_is_wanted(c->image) &&
	    !strings_has(&ret->images, c->image))
		strings_add(&ret->images, a, c->image);
}

static void
find_in_stack(const struct request *r, struct arena *a, struct pins_wanted *ret)
{
	struct stack stack;
	struct err ignored;

	if (model_json_read(&stack_type, str_or(r->body, ""), r->body_len, a,
			    &stack, &ignored) < 0)
		return;
	for (uint32_t i = 0; i < stack.services.count; i++)
		add(&stack.services.v[i].spec, a, ret);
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
find_in_service(const struct state *state, const struct request *r,
		struct arena *a, struct pins_wanted *ret)
{
	const struct service *s = NULL;
	struct service_spec spec;
	struct err ignored;
	const char *own;

	if (str_eq(request_query(r, "rollback"), "previous") ||
	    model_json_read(&service_spec_type, str_or(r->body, ""),
			    r->body_len, a, &spec, &ignored) < 0)
		return;
	add(&spec, a, ret);
	if (ret->images.count == 0)
		return;
	if (r->op == OP_SERVICE_UPDATE && !str_empty(spec.name))
		s = state_named(state, OBJECT_SERVICE, spec.name);
	if (s != NULL && !starts_tasks(state, s, &spec, a))
		ret->images.count = 0;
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
find_in_task(const struct request *r, struct arena *a, struct pins_wanted *ret)
{
	struct service_spec spec;
	struct err ignored;

	if (model_json_read(&service_spec_type, str_or(r->body, ""),
			    r->body_len, a, &spec, &ignored) == 0)
		add(&spec, a, ret);
}

static void
find_of_feature(const struct state *state, const char *feature, struct arena *a,
		struct pins_wanted *ret)
{
	const struct cluster *c = state_cluster(state);
	const char *image = c != NULL ? system_image_name(c, feature) : NULL;

	if (image == NULL || !system_image_is_used(c, feature) ||
	    !image_pin_is_wanted(image))
		return;
	strings_add(&ret->images, a, image);
	ret->asks_registry = true;
	ret->registry_auth = pull_auth_for(state, image, NULL, a);
}

void
pins_find(const struct state *state, const struct request *r, struct arena *a,
	  struct pins_wanted *ret)
{
	*ret = (struct pins_wanted){ 0 };
	if (r->op == OP_STACK_DEPLOY)
		find_in_stack(r, a, ret);
	else if (r->op == OP_SERVICE_CREATE || r->op == OP_SERVICE_UPDATE)
		find_in_service(state, r, a, ret);
	else if (r->op == OP_TASK_CREATE)
		find_in_task(r, a, ret);
	else if (r->op == OP_SYSTEM_IMAGE_UPDATE)
		find_of_feature(state, r->target, a, ret);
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
