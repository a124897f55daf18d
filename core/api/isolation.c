/* isolation.c - see isolation.h. */
#include "core/api/isolation.h"

#include <errno.h>
#include <string.h>

#include "core/api/copies.h"
#include "core/api/rights/rights.h"
#include "core/api/secret.h"
#include "core/base/map.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/compose_names.h"
#include "core/model/point.h"
#include "core/model/naming.h"
#include "core/model/stack_entry.h"
#include "core/model/volumes.h"
#include "core/state/tags.h"

/* A shorter value is part of other values by chance. */
#define EMBEDDED_MIN 8

/* ---- production's values ------------------------------------------------- */

struct production {
	const char *name; /* for messages */
	struct arena *a;
	LIST_OF(const char *) values;
	LIST_OF(const struct content *) contents;
	LIST_OF(const struct mount *) mounts;
	bool exists;
};

static const char *
value_in(const char *row)
{
	const char *equals = strchr(str_or(row, ""), '=');

	return equals != NULL ? equals + 1 : "";
}

static void
add_value(struct production *p, const char *value)
{
	if (!str_empty(value))
		*array_push(&p->values, p->a) = value;
}

static void
add_contents(struct production *p, const struct state *s, struct ref_list refs)
{
	for (uint32_t i = 0; i < refs.count; i++) {
		const struct content *c = state_get(
			s, OBJECT_CONTENT, str_or(refs.v[i].content, ""));

		if (c != NULL)
			*array_push(&p->contents, p->a) = c;
	}
}

static void
add_service(struct production *p, const struct state *s,
	    const struct service_spec *from)
{
	const struct container_spec *c = from->task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		*array_push(&p->mounts, p->a) = &c->mounts.v[i];
	for (uint32_t i = 0; c != NULL && i < c->env.count; i++)
		add_value(p, value_in(c->env.v[i]));
	add_contents(p, s, control_secret_list_of(c, OBJECT_SECRET));
	add_contents(p, s, control_secret_list_of(c, OBJECT_CONFIG));
}

/* A command line may have values that no environment has. */
static void
add_variables(struct production *p, const struct variables *v)
{
	for (uint32_t i = 0; v != NULL && i < v->all.count; i++)
		add_value(p, v->all.v[i].value);
}

/* A key that production no longer uses may still be valid. */
static void
add_history(struct production *p, const struct state *s, const char *stack)
{
	const struct object_span all = state_all_named(s, OBJECT_ENTRY, stack);

	for (size_t i = 0; i < all.count; i++) {
		const struct stack_entry *e = all.v[i];

		add_variables(p, e->variables);
		if (e->state == NULL)
			continue;
		add_variables(p, e->state->variables);
		for (uint32_t k = 0; k < e->state->services.count; k++)
			add_service(p, s, &e->state->services.v[k].spec);
	}
}

/* Without sources, all other stacks count. */
static struct production
production_of(const struct state *s, const struct strings *sources,
	      const char *copy, struct arena *a)
{
	struct production p = { sources->count == 1 ? sources->v[0]
						    : "another stack",
				.a = a };
	owned(map_fini) struct map stacks = { 0 };

	state_each (struct service, x, s, OBJECT_SERVICE) {
		const char *stack = service_stack(x);

		if (sources->count > 0
			    ? !strings_has(sources, copies_owner(&x->spec))
			    : *stack == '\0' || str_eq(stack, copy))
			continue;
		p.exists = true;
		add_service(&p, s, &x->spec);
		if (*stack != '\0' && map_put(&stacks, stack, &stacks) == NULL)
			add_history(&p, s, stack);
	}
	return p;
}

/* ---- shared values ------------------------------------------------------- */

/* A file often ends with a newline that is not part of the value. */
static struct bytes
trimmed(struct bytes x)
{
	while (x.len > 0 && memchr(" \t\r\n", x.p[x.len - 1], 4) != NULL)
		x.len--;
	return x;
}

static struct bytes
bytes_of(const char *text)
{
	text = str_or(text, "");
	return (struct bytes){ (const uint8_t *)text, strlen(text) };
}

static bool
contains(struct bytes text, struct bytes value)
{
	text = trimmed(text);
	value = trimmed(value);
	return value.len > 0 && text.len >= value.len &&
	       (value.len >= EMBEDDED_MIN || text.len == value.len) &&
	       memmem(text.p, text.len, value.p, value.len) != NULL;
}

static bool
is_shared(const struct production *p, struct bytes text)
{
	for (uint32_t i = 0; i < p->values.count; i++)
		if (contains(text, bytes_of(p->values.v[i])))
			return true;
	for (uint32_t i = 0; i < p->contents.count; i++)
		if (contains(text, p->contents.v[i]->data))
			return true;
	return false;
}

static bool
has_shared_word(const struct production *p, const struct strings *words)
{
	for (uint32_t i = 0; i < words->count; i++)
		if (is_shared(p, bytes_of(words->v[i])))
			return true;
	return false;
}

/* The references of a compose file have only names. */
static const char *
shared_content(const struct production *p, const struct state *s,
	       const struct container_spec *c, enum object_type type)
{
	const struct ref_list refs = control_secret_list_of(c, type);

	for (uint32_t i = 0; i < refs.count; i++) {
		const struct content_ref *r = &refs.v[i];
		const struct content_owner *o =
			state_get(s, type, str_or(r->id, ""))
				?: state_named(s, type, str_or(r->name, ""));

		if (o != NULL &&
		    is_shared(p, control_secret_content(s, o)->data))
			return arena_printf(p->a, "the %s %s",
					    object_type_name(type),
					    o->spec.name);
	}
	return NULL;
}

/* The leader cannot read the files of a host, so an upload that takes the place
 * of a bind mount may be the same file. */
static const char *
shared_file(const struct production *p, const struct container_spec *c)
{
	for (uint32_t i = 0; i < p->mounts.count; i++) {
		const struct mount *m = p->mounts.v[i];
		bool is_same = false;

		for (uint32_t k = 0; k < c->mounts.count; k++)
			is_same |= !str_empty(m->source) &&
				   !str_starts(m->source, "{{") &&
				   str_eq(c->mounts.v[k].source, m->source);
		for (uint32_t k = 0; k < c->secrets.count; k++)
			is_same |=
				m->type == MOUNT_BIND && m->read_only &&
				c->secrets.v[k].file != NULL &&
				str_eq(c->secrets.v[k].file->name, m->target);
		if (is_same)
			return arena_printf(p->a, "the mount %s", m->target);
	}
	return NULL;
}

/* Returns the first part of the service that has one of p's values, or NULL. */
static const char *
shared_part(const struct production *p, const struct state *s,
	    const struct service_spec *spec)
{
	const struct container_spec *c = spec->task.container;

	if (c == NULL)
		return NULL;
	for (uint32_t i = 0; i < c->env.count; i++)
		if (is_shared(p, bytes_of(value_in(c->env.v[i]))))
			return arena_printf(p->a, "the variable %.*s of %s",
					    (int)strcspn(c->env.v[i], "="),
					    c->env.v[i], spec->name);
	if (has_shared_word(p, &c->command) || has_shared_word(p, &c->args))
		return arena_printf(p->a, "the command of %s", spec->name);
	return shared_content(p, s, c, OBJECT_SECRET)
		       ?: shared_content(p, s, c, OBJECT_CONFIG)
				  ?: shared_file(p, c);
}

/* ---- stacks -------------------------------------------------------------- */

static const char *
source_of(const struct control *c, struct object_span services)
{
	const char *asked = c->r->params.data_from; /* STACK, or STACK@POINT */

	if (!str_empty(asked))
		return arena_strndup(c->a, asked, strcspn(asked, "@"));
	for (size_t i = 0; i < services.count; i++) {
		const struct service *s = services.v[i];

		if (kvs_get(&s->spec.labels, LABEL_PREVIEW) != NULL)
			return kvs_get(&s->spec.labels, LABEL_PREVIEW);
	}
	return NULL;
}

static bool
has_cloned_volume(const struct state *s, const char *stack)
{
	state_each (struct volume_object, o, s, OBJECT_VOLUME)
		if (str_eq(o->cloned_for, stack) && !str_empty(o->node_id))
			return true;
	return false;
}

/* Returns false for the copies that a release before 0.8.0 created. */
static bool
is_new_or_labeled(struct object_span services)
{
	for (size_t i = 0; i < services.count; i++) {
		const struct service *s = services.v[i];

		if (kvs_get(&s->spec.labels, LABEL_OUTSIDE) != NULL)
			return true;
	}
	return services.count == 0;
}

static bool
is_replaced(const struct service *s, struct object_span specs)
{
	for (size_t i = 0; i < specs.count; i++)
		if (str_eq(((const struct service_spec *)specs.v[i])->name,
			   s->spec.name))
			return true;
	return false;
}

/* Returns the specs, and those of the stack's other services. */
static struct object_span
all_specs(const struct state *s, const char *stack, struct object_span specs,
	  struct arena *a)
{
	LIST_OF(const void *) ret = { 0 };

	for (size_t i = 0; i < specs.count; i++)
		*array_push(&ret, a) = specs.v[i];
	tags_each (struct service, x, s, SERVICES_OF_STACK, stack)
		if (*stack != '\0' && !is_replaced(x, specs))
			*array_push(&ret, a) = &x->spec;
	return (struct object_span){ ret.v, ret.count };
}

struct isolation
isolation_decide(const struct control *c, const char *stack,
		 struct object_span specs, const struct state *contents)
{
	const struct state *s = c->env->state;
	const struct object_span services =
		tags_find(s, SERVICES_OF_STACK, stack);
	const struct object_span all = all_specs(contents, stack, specs, c->a);
	const char *source = source_of(c, services), *part = NULL;
	const bool is_preview = *stack != '\0' && is_new_or_labeled(services) &&
				(source != NULL || has_cloned_volume(s, stack));
	const struct strings sources =
		is_preview ? (struct strings){ &source, source != NULL }
			   : copies_users(s, all, c->a);
	struct isolation ret = { .is_preview = is_preview };
	struct production p;

	if (state_cluster(s)->is_rehearsal)
		ret.reason = "this cluster is a rehearsal of a restore";
	if ((!is_preview && sources.count == 0) || ret.reason != NULL)
		return ret;
	p = production_of(s, &sources, stack, c->a);
	for (size_t i = 0; i < all.count && part == NULL; i++)
		part = shared_part(&p, contents, all.v[i]);
	if (part != NULL)
		ret.reason = arena_printf(
			c->a, "%s has a value of %s%s", part, p.name,
			is_preview ? "" : ", and it uses a copy of its data");
	else if (source != NULL && !p.exists)
		ret.reason = arena_printf(c->a,
					  "its values cannot be compared with "
					  "those of %s, which was removed",
					  source);
	return ret;
}

/* ---- services ------------------------------------------------------------ */

static bool
is_exempt(const struct service_spec *spec)
{
	return str_eq(kvs_get(&spec->labels, LABEL_OUTSIDE), "true");
}

static bool
uses_host(const struct state *s, const struct service_spec *spec)
{
	const struct endpoint_spec *e = spec->endpoint;

	for (uint32_t i = 0; e != NULL && i < e->ports.count; i++)
		if (e->ports.v[i].publish_mode == PUBLISH_HOST)
			return true;
	for (uint32_t i = 0; i < spec->task.networks.count; i++) {
		const char *target =
			str_or(spec->task.networks.v[i].target, "");
		const struct network *n =
			state_get(s, OBJECT_NETWORK, target)
				?: state_named(s, OBJECT_NETWORK, target);

		if (n != NULL && str_eq(n->driver, "host"))
			return true;
	}
	return false;
}

int
isolation_apply(const struct control *c, const struct isolation *x,
		struct service_spec *spec, struct err *e)
{
	const bool isolates = x->reason != NULL && !is_exempt(spec);

	if (spec->task.container == NULL)
		return 0;
	spec->task.container->is_isolated = isolates;
	if (x->is_preview && kvs_get(&spec->labels, LABEL_OUTSIDE) == NULL)
		spec->labels = kvs_with(&spec->labels, c->a, LABEL_OUTSIDE,
					OUTSIDE_AUTO);
	if (!isolates || !uses_host(c->env->state, spec))
		return 0;
	return err_set(e, -EINVAL,
		       "it must have no outside access, because %s, but it "
		       "uses the host's network or a port in host mode: remove "
		       "that, or set the label " LABEL_OUTSIDE "=true",
		       x->reason);
}

/* A one-off task is isolated like the services of its stack, and a deployer
 * cannot exempt it. */
static void
follow_services(const struct control *c, const char *stack,
		struct service_spec *spec, struct isolation *x)
{
	const char *label = NULL;

	tags_each (struct service, s, c->env->state, SERVICES_OF_STACK, stack) {
		if (x->reason == NULL && s->spec.task.container->is_isolated)
			x->reason = "the services of its stack have none";
		if (str_eq(s->spec.name, spec->name))
			label = kvs_get(&s->spec.labels, LABEL_OUTSIDE);
	}
	if (is_exempt(spec) ? rights_are_limited(c->r) : label != NULL)
		spec->labels =
			kvs_with(&spec->labels, c->a, LABEL_OUTSIDE, label);
}

/* A container that belongs to no stack is an admin's tool. */
int
isolation_complete(const struct control *c, struct service_spec *spec,
		   struct err *e)
{
	const char *stack = str_or(kvs_get(&spec->labels, STACK_LABEL), "");
	const bool is_service =
		c->r->op == OP_SERVICE_CREATE || c->r->op == OP_SERVICE_UPDATE;
	const void *only = spec;
	struct isolation x;

	if (*stack == '\0' && !is_service)
		return 0;
	x = isolation_decide(c, stack, (struct object_span){ &only, 1 },
			     c->env->state);
	if (!is_service)
		follow_services(c, stack, spec, &x);
	return isolation_apply(c, &x, spec, e);
}

/* ---- rehearsals ---------------------------------------------------------- */

static void
isolate(struct service_spec *spec)
{
	if (spec != NULL && spec->task.container != NULL)
		spec->task.container->is_isolated = !is_exempt(spec);
}

static void
isolate_service(const struct service *from, struct tx *tx)
{
	struct service *s = object_clone(from);

	isolate(&s->spec);
	isolate(s->previous_spec);
	isolate(s->fallback != NULL ? &s->fallback->spec : NULL);
	tx_put(tx, s, TX_ANY);
}

static void
isolate_task(const struct task *from, struct tx *tx)
{
	struct task *t = object_clone(from);

	isolate(&(struct service_spec){ .labels = t->service_labels,
					.task = t->spec });
	tx_put(tx, t, TX_ANY);
}

static void
isolate_revision(const struct stack_entry *from, struct tx *tx)
{
	struct stack_entry *e = object_clone(from);

	for (uint32_t i = 0; i < e->state->services.count; i++)
		isolate(&e->state->services.v[i].spec);
	tx_put(tx, e, TX_ANY);
}

void
isolation_rehearse(const struct state *s, struct tx *tx)
{
	state_each (struct service, x, s, OBJECT_SERVICE)
		isolate_service(x, tx);
	state_each (struct task, t, s, OBJECT_TASK)
		if (str_empty(t->system) && !task_state_ended(t->status.state))
			isolate_task(t, tx);
	state_each (struct stack_entry, e, s, OBJECT_ENTRY)
		if (e->state != NULL)
			isolate_revision(e, tx);
}
