/* convert.c - see compose.h: the stack as a whole. */
#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/convert_impl.h"
#include "core/compose/value.h"

#define NAME_CHARS                                                             \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

const char *
convert_name(const struct convert *c, const char *key)
{
	return arena_printf(c->a, "%s_%s", c->stack->name, key);
}

void
convert_label(const struct convert *c, struct kvs *labels)
{
	*labels = kvs_with(labels, c->a, STACK_LABEL, c->stack->name);
}

bool
convert_has_at(const struct convert *c, const struct cursor *p, enum behavior b)
{
	return meaning_has_at(c->reading, p, b);
}

/* ---- networks, volumes, secrets and configs ------------------------------ */

bool
convert_is_external(const struct doc *object)
{
	const struct doc *external = doc_get(object, "external");
	struct value v;
	struct err e;

	return external != NULL &&
	       (external->kind == DOC_MAP ||
		(scalar_text(external) != NULL &&
		 value_read(KEY_BOOL, external, NULL, &v, &e) == 0 &&
		 v.number != 0));
}

const char *
convert_given_name(const struct doc *object)
{
	const char *name = scalar_text(doc_get(object, "name"));

	if (str_empty(name))
		name = scalar_text(
			doc_get(doc_get(object, "external"), "name"));
	return str_empty(name) ? NULL : name;
}

static int
shared_at(const struct convert *c, const struct cursor *p, struct shared *ret)
{
	static const char *const own[] = { "driver", "driver_opts", "labels",
					   "file",   "environment", "content" };

	*ret = (struct shared){ .place = *p,
				.name = convert_given_name(p->d),
				.external = convert_is_external(p->d) };
	if (ret->name == NULL)
		ret->name =
			ret->external ? p->d->key : convert_name(c, p->d->key);
	for (size_t i = 0; i < ARRAY_LEN(own) && ret->external; i++)
		if (doc_get(p->d, own[i]) != NULL)
			return cursor_fail(p, c->e,
					   "is external, so it cannot have "
					   "\"%s\" here",
					   own[i]);
	return 0;
}

int
convert_find(const struct convert *c, const char *kind, const char *key,
	     const struct cursor *user, struct shared *ret)
{
	const struct doc *d = doc_get(doc_get(c->top.d, kind), key);
	struct cursor *whole, p;

	if (d == NULL)
		return cursor_fail(user, c->e,
				   "the top-level \"%s\" has no \"%.80s\"",
				   kind, key);
	whole = arena_alloc(c->a, sizeof(*whole)); /* ret->place refers to it */
	*whole = cursor_below(&c->top, doc_get(c->top.d, kind));
	p = cursor_below(whole, d);
	return shared_at(c, &p, ret);
}

int
convert_shared(const struct convert *c, const struct shared *s,
	       const struct type *t, void *obj)
{
	check(!s->external);
	return fill_record(&s->place, c->a, t, obj, c->e);
}

/* ---- the stack ----------------------------------------------------------- */

static int
name_stack(struct convert *c)
{
	const struct compose_input *in = c->in;
	const char *name = in->project != NULL ? in->project->name : in->stack;
	struct cursor at;

	if (str_empty(name))
		name = scalar_text(doc_get(c->top.d, "name"));
	if (str_empty(name))
		return err_set(c->e, -EINVAL,
			       "the stack has no name: pass one, or add "
			       "\"name:\" in %s",
			       c->top.d->file);
	if (name[strspn(name, NAME_CHARS)] != '\0' &&
	    fill_get(&c->top, "name", &at) && str_eq(scalar_text(at.d), name))
		return cursor_fail(&at, c->e,
				   "a stack name may only contain the letters "
				   "a to z, digits, \"-\" and \"_\"");
	c->stack->name = name;
	return 0;
}

/* With Compose's rules, a failure rolls the stack back, unless the file asks
 * for another action. */
static bool
rolls_back(const struct convert *c, const struct doc *service,
	   const struct service_spec *spec)
{
	const struct doc *update =
		doc_get(doc_get(service, "deploy"), "update_config");

	return meaning_has(c->reading, BEHAVIOR_ROLLS_BACK_STACK) &&
	       (doc_get(update, "failure_action") == NULL ||
		(spec->update != NULL &&
		 spec->update->failure_action == FAILURE_ROLLBACK));
}

static int
convert_services(struct convert *c)
{
	struct cursor all;
	int r = 0;

	if (!fill_get(&c->top, "services", &all) || all.d->count == 0)
		return cursor_fail(&c->top, c->e, "there are no services");
	c->stack->services.v =
		arena_array(c->a, all.d->count, sizeof(*c->stack->services.v));
	map_init(&c->awaited, 0);
	convert_find_awaited(c);
	for (uint32_t i = 0; r == 0 && i < all.d->count; i++) {
		struct cursor p = cursor_below(&all, &all.d->v[i]);
		struct stack_service *s =
			&c->stack->services.v[c->stack->services.count++];

		r = convert_service(c, &p, &s->spec);
		s->has_implied_policy =
			convert_policy_is_implied(c, &p, &s->spec.task);
		s->rolls_back = rolls_back(c, p.d, &s->spec);
	}
	map_fini(&c->awaited);
	return r;
}

static int
convert_all(const struct compose_input *in, const struct doc *d,
	    struct arena *a, struct stack *ret, struct strings *notices,
	    struct err *e)
{
	struct stack stack = { 0 };
	struct reading own;
	struct convert c = {
		.in = in,
		.top = { .d = d },
		.a = a,
		.stack = &stack,
		.notices = notices,
		.e = e,
		.reading = in->project != NULL ? &in->project->reading : &own,
	};

	if (in->project == NULL && meaning_choose(d, 1, 0, a, &own, e) < 0)
		return -EINVAL;
	if (name_stack(&c) < 0 || convert_services(&c) < 0 ||
	    convert_networks(&c) < 0 || convert_contents(&c) < 0)
		return -EINVAL;
	convert_one_host(&c);
	if (convert_level(&c) < 0)
		return -EINVAL;
	convert_note_mode(&c);
	convert_migrations(&c);
	if (convert_binds(&c) < 0)
		return -EINVAL;
	if (in->project != NULL && in->variables != NULL)
		stack.variables = &in->project->variables;
	*ret = stack;
	return 0;
}

/* Keeps only the keys that affect other services. */
static void
reduce_service(struct doc *service, struct arena *a)
{
	static const char *const kept[] = {
		"image",    "build",	    "depends_on",  "container_name",
		"networks", "network_mode", "extra_hosts", "restart",
	};
	const struct doc whole = *service;

	service->v = arena_array(a, ARRAY_LEN(kept), sizeof(*service->v));
	service->count = 0;
	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		if (doc_get(&whole, kept[i]) != NULL)
			service->v[service->count++] =
				*doc_get(&whole, kept[i]);
}

/* Returns a copy of d whose other services are reduced, or NULL if there are no
 * others. */
static const struct doc *
reduce_unselected(const struct doc *d, const struct strings *selected,
		  struct arena *a)
{
	struct doc *top = arena_dup(a, d, sizeof(*d)), *all;
	bool is_reduced = false;

	if (selected->count == 0 || doc_get(d, "services") == NULL)
		return NULL;
	for (uint32_t i = 0; i < selected->count; i++)
		if (doc_get(doc_get(d, "services"), selected->v[i]) == NULL)
			return NULL; /* it may be another name of a service */
	top->v = arena_dup(a, d->v, d->count * sizeof(*d->v));
	all = &top->v[doc_get(d, "services") - d->v];
	all->v = arena_dup(a, all->v, all->count * sizeof(*all->v));
	for (uint32_t i = 0; i < all->count; i++) {
		if (strings_has(selected, all->v[i].key))
			continue;
		reduce_service(&all->v[i], a);
		is_reduced = true;
	}
	return is_reduced ? top : NULL;
}

/* Services affect each other, for example by a shared folder. So the others are
 * only reduced if they are in the way. */
int
compose_convert(const struct compose_input *in, const struct doc *d,
		struct arena *a, struct stack *ret, struct strings *notices,
		struct err *e)
{
	const struct strings earlier = *notices;
	const int r = convert_all(in, d, a, ret, notices, e);
	const struct doc *reduced =
		r < 0 ? reduce_unselected(d, &in->selected, a) : NULL;

	if (reduced == NULL)
		return r;
	*notices = earlier;
	strings_add(
		notices, a,
		arena_printf(
			a, "%s (ignored, because that service is not selected)",
			e->msg));
	return convert_all(in, reduced, a, ret, notices, e);
}
