/* references.c - see references.h. */
#include "core/manager/references.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/manager/feature.h"
#include "core/model/backup_job.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/proxy/proxy.h"
#include "core/model/proxy/public_dns.h"
#include "core/model/settings.h"
#include "core/model/stack/stack_undo.h"
#include "core/model/secret_data.h"

void
references_add(struct reference_list *l, struct reference r)
{
	if (str_empty(r.name) && str_empty(r.id) && str_empty(r.content))
		return;
	r.need = l->need;
	r.user = l->user;
	r.remedy = l->remedy;
	*array_push(&l->all, l->a) = r;
}

/* ---- services and tasks -------------------------------------------------- */

static void
add_files(struct reference_list *l, enum reference_kind kind,
	  const struct content_ref *v, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		references_add(l, (struct reference){ kind, .name = v[i].name,
						      v[i].id, v[i].content });
}

static void
add_container(struct reference_list *l, const struct container_spec *c,
	      const struct image_pin *pin)
{
	struct strings files;

	if (c == NULL)
		return;
	references_add(l, (struct reference){ REF_IMAGE, .name = c->image,
					      .pin = pin });
	files = secret_data_images(c, l->a);
	for (uint32_t i = 0; i < files.count; i++)
		references_add(
			l, (struct reference){ REF_IMAGE, .name = files.v[i] });
	add_files(l, REF_SECRET, c->secrets.v, c->secrets.count);
	add_files(l, REF_SECRET, c->certs.v, c->certs.count);
	add_files(l, REF_CONFIG, c->configs.v, c->configs.count);
}

static void
add_route(struct reference_list *l, const struct route_spec *r)
{
	references_add(l, (struct reference){ REF_SECRET, .name = r->users });
	for (uint32_t i = 0; i < r->error_pages.count; i++)
		references_add(l, (struct reference){
					  REF_CONFIG,
					  .name = r->error_pages.v[i].value });
}

static void
add_spec(struct reference_list *l, const struct service_spec *spec,
	 const struct image_pin *pin)
{
	const struct route_specs routes = routes_of(spec->endpoint);

	l->user = spec->name;
	add_container(l, spec->task.container, pin);
	for (uint32_t i = 0; i < routes.count; i++)
		add_route(l, &routes.v[i]);
}

static void
of_service(struct reference_list *l, const void *object)
{
	const struct service *s = object;

	l->need = NEED_SERVICE;
	add_spec(l, &s->spec, s->pin);
	l->need = NEED_ROLLBACK;
	if (s->fallback != NULL)
		add_spec(l, &s->fallback->spec, s->fallback->pin);
	if (s->previous_spec != NULL)
		add_spec(l, s->previous_spec, s->previous_pin);
}

static void
add_owners(struct reference_list *l, enum reference_kind kind,
	   const struct content_owners *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		references_add(l,
			       (struct reference){
				       kind, .name = all->v[i].spec.name,
				       all->v[i].head.id, all->v[i].content });
}

void
references_add_stack(struct reference_list *l, const char *name,
		     const struct stack_state *s)
{
	l->user = name;
	add_owners(l, REF_SECRET, &s->secrets);
	add_owners(l, REF_CONFIG, &s->configs);
	for (uint32_t i = 0; i < s->services.count; i++)
		add_spec(l, &s->services.v[i].spec, s->services.v[i].pin);
}

static void
of_stack(struct reference_list *l, const void *object)
{
	const struct stack_undo *u = object;

	references_add_stack(l, u->name, &u->was);
}

static void
of_task(struct reference_list *l, const void *object)
{
	const struct task *t = object;

	l->user = t->head.id;
	if (!task_state_ended(t->status.state))
		add_container(l, t->spec.container, image_pin_of(t));
}

/* ---- the cluster --------------------------------------------------------- */

/* A default is needed only while its feature is in use. */
static const char *
value_of(const struct cluster *c, const struct setting *s)
{
	if (c->proxy != NULL && str_eq(s->label, LABEL_PROXY_IMAGE))
		return proxy_image_of(c);
	if (c->backup_target != NULL && str_eq(s->label, LABEL_BACKUP_IMAGE))
		return settings_text(&c->spec.labels, s->label);
	return kvs_get(&c->spec.labels, s->label);
}

static void
add_setting(struct reference_list *l, const struct cluster *c,
	    const struct setting *s)
{
	struct reference r = { s->type == SETTING_SECRET   ? REF_SECRET
			       : s->type == SETTING_CONFIG ? REF_CONFIG
							   : REF_IMAGE,
			       .name = value_of(c, s) };

	if (str_empty(r.name))
		return;
	if (r.kind == REF_IMAGE)
		r.pin = image_pin_read(&c->system_pins, r.name, l->a);
	l->need = str_eq(s->label, LABEL_BACKUP_IMAGE) ? NEED_RESTORE
						       : NEED_FEATURE;
	l->user = arena_printf(l->a, "the cluster's --%s", s->flag);
	l->remedy = arena_printf(l->a, "swarm update --%s NAME", s->flag);
	references_add(l, r);
}

static void
add_dns_provider(struct reference_list *l, const struct dns_provider *p)
{
	if (p == NULL)
		return;
	l->user = "the DNS provider";
	l->remedy = "swarm dns off";
	references_add(l,
		       (struct reference){ REF_IMAGE, .name = p->hook.image });
	references_add(
		l, (struct reference){ REF_SECRET, .name = p->hook.secret });
}

static void
of_cluster(struct reference_list *l, const void *object)
{
	const struct cluster *c = object;
	const struct setting *s;

	for (size_t i = 0; (s = settings_at(i)) != NULL; i++)
		if (s->owner == OF_CLUSTER && s->type >= SETTING_SECRET)
			add_setting(l, c, s);
	l->need = NEED_FEATURE;
	for (uint32_t i = 0; i < c->maintenances.count; i++) {
		const struct route_maintenance *m = &c->maintenances.v[i];

		l->user = arena_printf(l->a, "the maintenance of %s", m->name);
		l->remedy = arena_printf(l->a, "swarm route maintenance off %s",
					 m->name);
		references_add(
			l, (struct reference){ REF_CONFIG, .name = m->page });
	}
	add_dns_provider(l, dns_keeper_of(public_dns_of(c))->provider);
	add_dns_provider(l, dns_keeper_of(public_dns_of(c))->candidate);
	l->user = "the backup target";
	l->remedy = "swarm backup target set --secret NAME REPOSITORY";
	if (c->backup_target != NULL)
		references_add(l, (struct reference){
					  REF_SECRET,
					  .name = c->backup_target->secret });
}

/* ---- all ----------------------------------------------------------------- */

/* The row of a type without references is empty. */
static const struct reference_source *
source_of(enum object_type type)
{
	static const struct reference_source own[OBJECT_TYPE_COUNT] = {
		[OBJECT_CLUSTER] = { .list = of_cluster,
				     NEED_FEATURE | NEED_RESTORE },
		[OBJECT_SERVICE] = { .list = of_service,
				     NEED_SERVICE | NEED_ROLLBACK },
		[OBJECT_TASK] = { .list = of_task, NEED_TASK },
		[OBJECT_STACK] = { .list = of_stack, NEED_ROLLBACK },
	};

	feature_each (f, references)
		if ((*f)->references->type == type)
			return (*f)->references;
	return &own[type];
}

struct references
references_of(const struct object *o, struct arena *a)
{
	const struct reference_source *source = source_of(o->type);
	struct reference_list l = { a, .need = source->needs };

	if (source->list != NULL)
		source->list(&l, o);
	return l.all;
}

static int
oldest_first(const void *p, const void *q)
{
	const struct object *x = *(const struct object *const *)p;
	const struct object *y = *(const struct object *const *)q;

	if (x->made != y->made)
		return x->made < y->made ? -1 : 1;
	return strcmp(x->id, y->id);
}

struct object_span
references_expendable(const struct state *s, struct arena *a)
{
	LIST_OF(const void *) all = { 0 };

	feature_each (f, references) {
		const struct reference_source *source = (*f)->references;
		struct object_span some = { 0 };

		if (source->expendable != NULL)
			some = source->expendable(s, a);
		for (size_t i = 0; i < some.count; i++)
			*array_push(&all, a) = some.v[i];
	}
	if (all.count > 0)
		qsort(all.v, all.count, sizeof(*all.v), oldest_first);
	return (struct object_span){ all.v, all.count };
}

static bool
next_object(struct reference_walk *w)
{
	arena_fini(&w->arena);
	arena_init(&w->arena);
	for (; w->type < OBJECT_TYPE_COUNT; w->type++, w->at = 0)
		if ((source_of(w->type)->needs & w->needs) &&
		    w->at < state_count(w->state, w->type)) {
			w->object = state_at(w->state, w->type, w->at++);
			w->left = references_of(w->object, &w->arena);
			return true;
		}
	return false;
}

const struct reference *
references_next(struct reference_walk *w)
{
	do {
		while (w->left.count > 0) {
			const struct reference *r = w->left.v++;

			w->left.count--;
			if (r->need & w->needs)
				return r;
		}
	} while (next_object(w));
	return NULL;
}

bool
references_name(const struct reference *r, const struct content_owner *o)
{
	if (r->kind !=
	    (o->head.type == OBJECT_SECRET ? REF_SECRET : REF_CONFIG))
		return false;
	return r->id != NULL
		       ? str_eq(r->id, o->head.id)
		       : str_cmp_nocase(str_or(r->name, ""), o->spec.name) == 0;
}

struct keepers
references_keepers(const struct state *s, const struct content_owner *o,
		   struct arena *a)
{
	struct reference_walk w = { s, .needs = NEED_SERVICE | NEED_FEATURE };
	owned(buf_fini) struct buf services = { 0 };
	struct keepers ret = { 0 };
	const struct reference *r;
	const char *last = NULL;

	while ((r = references_next(&w)) != NULL) {
		if (!references_name(r, o) || r->user == last)
			continue;
		if (r->need == NEED_SERVICE) {
			last = r->user;
			buf_printf(&services, "%s%s",
				   ret.service_count++ > 0 ? ", " : "", last);
		} else if (r->remedy != NULL) {
			ret.feature = arena_printf(a,
						   "%s: first switch it to "
						   "another one with \"%s\"",
						   r->user, r->remedy);
		} else {
			ret.feature = arena_strdup(a, r->user);
		}
	}
	ret.services = arena_strdup(a, buf_cstr(&services));
	return ret;
}

struct kvs
references_feature_images(const struct state *s, struct arena *a)
{
	struct reference_walk w = { s, .needs = NEED_FEATURE | NEED_RESTORE };
	const struct reference *r;
	struct kvs ret = { 0 };

	while ((r = references_next(&w)) != NULL)
		if (r->kind == REF_IMAGE)
			ret = kvs_with(&ret, a, arena_strdup(a, r->name),
				       arena_strdup(a, r->user));
	return ret;
}
