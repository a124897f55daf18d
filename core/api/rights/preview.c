/*
 * preview.c - the objects that a deployer may create for a preview. Each has a
 * twin in the source, which an admin has deployed, and differs from it only by
 * the fields of fields.c and by having the preview's own objects.
 * core/point/preview.c has the rules for all previews.
 */
#include <errno.h>
#include <string.h>

#include "core/api/rights/rights_impl.h"
#include "core/api/secret.h"
#include "core/base/str.h"
#include "core/model/backup_policy.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/protocol/stack.h"
#include "core/protocol/volume/parcel.h"
#include "core/protocol/volume/seed.h"

struct comparison {
	const struct holder *h;
	const struct tx *tx;
	const char *stack;
	const struct user_preview *right;
	const struct service_spec *spec, *twin;
};

/* Returns the name that an object of the source has in the preview. */
static const char *
renamed(const struct comparison *w, const char *name)
{
	const char *prefix = arena_printf(w->h->a, "%s_", w->right->stack);

	return str_starts(str_or(name, ""), prefix)
		       ? arena_printf(w->h->a, "%s_%s", w->stack,
				      name + strlen(prefix))
		       : name;
}

/* ---- labels -------------------------------------------------------------- */

/* The client or the managers set these by the stack's name and folder. */
static const char *const own_labels[] = {
	"com.docker.compose.", LABEL_PROJECT_FOLDER,	LABEL_PROJECT_NODE,
	LABEL_PREVIEW,	       (LABEL_SCHEDULE_PAUSED), LABEL_ROUTES,
	LABEL_CONTAINER_NAME,  LABEL_PREVIEW_EXPIRES,	LABEL_PROJECT_PATHS,
};

static bool
is_fine_label(const struct comparison *w, const struct kv *label,
	      const struct kvs *twins)
{
	/* Another proxy would send the source's requests to the preview. */
	if (str_starts(label->key, "traefik.") ||
	    str_starts(label->key, "caddy"))
		return false;
	if (str_eq(label->key, STACK_LABEL))
		return str_eq(label->value, w->stack);
	if (str_eq(label->key, LABEL_BACKUP) || str_eq(label->key, LABEL_DRILL))
		return str_eq(label->value, "off");
	if (str_eq(label->key, LABEL_OUTSIDE) &&
	    str_eq(label->value, OUTSIDE_AUTO))
		return true;
	for (size_t i = 0; i < ARRAY_LEN(own_labels); i++)
		if (str_starts(label->key, own_labels[i]))
			return true;
	return fields_have_label(label->key) ||
	       (kvs_get(twins, label->key) != NULL &&
		(str_eq(kvs_get(twins, label->key), label->value) ||
		 str_eq(renamed(w, kvs_get(twins, label->key)), label->value)));
}

static const char *
odd_label(const struct comparison *w, const struct kvs *labels,
	  const struct kvs *twins)
{
	for (uint32_t i = 0; i < labels->count; i++)
		if (!is_fine_label(w, &labels->v[i], twins))
			return arena_printf(w->h->a, "Labels[%s]",
					    labels->v[i].key);
	return NULL;
}

/* ---- mounts, secrets and configs ----------------------------------------- */

static bool
is_copy_of_mount(const struct comparison *w, const struct mount *m,
		 const struct mount *twin)
{
	static const struct volume_options none;
	const struct volume_options *x = m->volume ?: &none;
	const struct volume_options *y = twin->volume ?: &none;

	if (m->type == MOUNT_BIND)
		return m->read_only && model_equal(&mount_type, m, twin);
	if (m->type != MOUNT_VOLUME)
		return m->type == MOUNT_TMPFS;
	if ((x->driver != NULL && x->driver->options.count > 0) ||
	    odd_label(w, &x->labels, &y->labels) != NULL)
		return false;
	return str_empty(m->source) ||
	       (str_starts(m->source, "{{.Service.Name}}")
			? str_eq(m->source, twin->source)
			: str_starts(m->source,
				     arena_printf(w->h->a, "%s_", w->stack)));
}

static const char *
odd_mount(const struct comparison *w)
{
	const struct container_spec *c = w->spec->task.container;
	const struct container_spec *twin = w->twin->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		bool is_fine = false;

		for (uint32_t k = 0; k < twin->mounts.count; k++)
			is_fine |=
				str_eq(m->target, twin->mounts.v[k].target) &&
				is_copy_of_mount(w, m, &twin->mounts.v[k]);
		if (!is_fine)
			return arena_printf(w->h->a, "Mounts[%s]", m->target);
	}
	return NULL;
}

static bool
has_bind_at(const struct container_spec *c, const struct content_file *f)
{
	for (uint32_t i = 0; f != NULL && i < c->mounts.count; i++)
		if (c->mounts.v[i].type == MOUNT_BIND &&
		    str_eq(c->mounts.v[i].target, f->name))
			return true;
	return false;
}

static bool
is_own_content(const struct comparison *w, enum object_type type,
	       const char *id)
{
	const struct content_owner *o = state_get(w->h->state, type, id);

	for (size_t i = 0; i < w->tx->count; i++) {
		const struct object *next = w->tx->ops[i].object;

		if (next != NULL && next->type == type && str_eq(next->id, id))
			o = (const void *)next;
	}
	return o != NULL &&
	       str_eq(kvs_get(&o->spec.labels, STACK_LABEL), w->stack);
}

/* A secret or config of the source may give access to more than a copy. */
static const char *
odd_content(const struct comparison *w, enum object_type type)
{
	const struct ref_list all =
		control_secret_list_of(w->spec->task.container, type);

	for (uint32_t i = 0; i < all.count; i++) {
		const char *id = str_or(all.v[i].id, "");
		const struct content_owner *config =
			state_get(w->h->state, OBJECT_CONFIG, id);

		if ((all.v[i].is_seed &&
		     has_bind_at(w->spec->task.container, all.v[i].file)) ||
		    (!is_own_content(w, type, id) &&
		     (config == NULL ||
		      kvs_get(&config->spec.labels, STACK_LABEL) != NULL ||
		      !control_secret_is_used(w->twin, config))))
			return arena_printf(w->h->a, "the %s %s",
					    object_type_name(type),
					    all.v[i].name);
	}
	return NULL;
}

/* ---- routes -------------------------------------------------------------- */

static bool
is_free_host(const struct comparison *w, const char *host)
{
	if (str_empty(w->right->domain) || host[0] == '*' ||
	    !str_ends(host, arena_printf(w->h->a, ".%s", w->right->domain)))
		return false;
	state_each (struct service, s, w->h->state, OBJECT_SERVICE) {
		const struct route_specs all = routes_of(s->spec.endpoint);

		if (str_eq(kvs_get(&s->spec.labels, STACK_LABEL), w->stack))
			continue;
		for (uint32_t i = 0; i < all.count; i++)
			if (str_eq(all.v[i].host, host) ||
			    (all.v[i].host[0] == '*' &&
			     str_eq(all.v[i].host + 1, strchr(host, '.'))))
				return false;
	}
	return true;
}

static bool
is_twins_or_own(const struct comparison *w, const char *name, const char *twins)
{
	return str_empty(name) || str_eq(name, twins) ||
	       str_eq(name, renamed(w, twins));
}

/* A route may name a secret, configs, and a service that is asked first. */
static bool
names_like(const struct comparison *w, const struct route_spec *r,
	   const struct route_spec *twin)
{
	const size_t scheme = strlen("http://");

	for (uint32_t i = 0; i < r->error_pages.count; i++)
		if (!is_twins_or_own(w, r->error_pages.v[i].value,
				     kvs_get(&twin->error_pages,
					     r->error_pages.v[i].key)))
			return false;
	return is_twins_or_own(w, r->users, twin->users) &&
	       (str_empty(r->forward) ||
		(!str_empty(twin->forward) &&
		 is_twins_or_own(w, r->forward + scheme,
				 twin->forward + scheme)));
}

static const char *
odd_route(const struct comparison *w)
{
	const struct route_specs all = routes_of(w->spec->endpoint);
	const struct route_specs twins = routes_of(w->twin->endpoint);

	for (uint32_t i = 0; i < all.count; i++) {
		bool is_like = false;

		for (uint32_t k = 0; k < twins.count; k++)
			is_like |= names_like(w, &all.v[i], &twins.v[k]);
		if (!is_free_host(w, all.v[i].host))
			return arena_printf(
				w->h->a,
				"a route that is not an unused name under %s",
				str_or(w->right->domain,
				       "a domain allowed by --preview"));
		if (!is_like || all.count > twins.count)
			return "Routes";
	}
	return NULL;
}

/* ---- objects ------------------------------------------------------------- */

static const char *
first_violation(const struct comparison *w)
{
	const struct container_spec *c = w->spec->task.container;
	const char *odd = fields_unlike_twin(w->twin, w->spec, w->h->a);

	if (odd != NULL)
		return odd;
	if (w->spec->endpoint != NULL && w->spec->endpoint->ports.count > 0)
		return "published ports";
	if (c->certs.count > 0)
		return "the key of a certificate";
	odd = odd_label(w, &w->spec->labels, &w->twin->labels)
		      ?: odd_label(w, &c->labels,
				   &w->twin->task.container->labels);
	return odd ?: odd_mount(w) ?: odd_content(w, OBJECT_SECRET)
		?: odd_content(w, OBJECT_CONFIG) ?: odd_route(w);
}

/* Returns the source's object for one of the preview, or NULL. */
static const void *
twin_of(const struct holder *h, enum object_type type, const char *stack,
	const char *name)
{
	const char *original = holder_original(h, stack, name);

	return original != NULL ? state_named(h->state, type, original) : NULL;
}

static int
fail_without_twin(const char *kind, const char *name, struct err *e)
{
	return err_set(e, -EACCES,
		       "the source of the preview has no %s like %s: ask an "
		       "admin to add it there first",
		       kind, name);
}

int
preview_check_service(const struct holder *h, const struct tx *tx,
		      const struct service_spec *spec, struct err *e)
{
	const char *stack = kvs_get(&spec->labels, STACK_LABEL), *odd;
	const struct service *twin =
		twin_of(h, OBJECT_SERVICE, stack, spec->name);
	struct comparison w = { h, tx, stack, holder_preview(h, stack),
				.spec = spec };

	if (twin == NULL ||
	    !str_eq(kvs_get(&twin->spec.labels, STACK_LABEL), w.right->stack))
		return fail_without_twin("service", spec->name, e);
	if (!str_eq(kvs_get(&spec->labels, LABEL_PREVIEW), w.right->stack))
		return err_set(e, -EACCES,
			       "%s may create %s only as a preview: add "
			       "--data-from %s",
			       h->user->name, stack, w.right->stack);
	w.twin = &twin->spec;
	odd = first_violation(&w);
	if (odd == NULL)
		return 0;
	return err_set(e, -EACCES,
		       "service %s differs from %s, or has access outside of "
		       "the preview, because of %s: remove that, or ask an "
		       "admin to create the preview",
		       spec->name, twin->spec.name, odd);
}

int
preview_check_network(const struct holder *h, const struct network *n,
		      struct err *e)
{
	const struct network *twin = twin_of(
		h, OBJECT_NETWORK, kvs_get(&n->labels, STACK_LABEL), n->name);

	if (twin == NULL || n->ingress || !str_empty(n->ipam.subnet) ||
	    !str_eq(n->driver, twin->driver) || n->internal != twin->internal)
		return fail_without_twin("network", n->name, e);
	return 0;
}

int
preview_check_content(const struct holder *h, const struct content_owner *o,
		      struct err *e)
{
	const char *stack = kvs_get(&o->spec.labels, STACK_LABEL);

	if (str_starts(o->spec.name, arena_printf(h->a, "%s_", stack)) ||
	    str_starts(o->spec.name, arena_printf(h->a, "%.*s_",
						  PARCEL_NAME_PART_MAX, stack)))
		return 0;
	return err_set(e, -EACCES,
		       "a deployer cannot create the %s %s with a fixed name: "
		       "leave out \"name\"",
		       object_type_name(o->head.type), o->spec.name);
}
