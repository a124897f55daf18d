/*
 * beside.c - restores a stack under another name, as an isolated preview. The
 * request and the commit both derive the preview from the point and the fill,
 * with the same result.
 */
#include <string.h>

#include "core/api/secret.h"
#include "core/api/stack/stack.h"
#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/schedule.h"
#include "core/model/text.h"
#include "core/point/closed_copy.h"
#include "core/protocol/volume.h"

/* ---- volumes ------------------------------------------------------------- */

bool
beside_needs(const struct snapshot *s)
{
	for (uint32_t i = 0; i < s->uses.count; i++)
		if (s->uses.v[i].slot <= 1)
			return true;
	return s->uses.count == 0;
}

static uint64_t
hash_of(const char *text)
{
	return hash_mix(hash_add(HASH_BEGIN, text, strlen(text)));
}

const char *
beside_rename(struct snapshot *s, const char *source, const char *stack,
	      struct arena *a)
{
	const struct snapshot_uses real = s->uses;
	const char *name = data_rename(s->name, source, stack, a);

	s->uses = (struct snapshot_uses){ 0 };
	for (uint32_t i = 0; i < real.count; i++)
		if (real.v[i].slot <= 1)
			*array_push(&s->uses, a) = (struct snapshot_use){
				data_rename(real.v[i].service, source, stack,
					    a),
				real.v[i].is_global ? 1 : real.v[i].slot,
				.target = real.v[i].target
			};
	return volume_name_valid(name)
		       ? name
		       : arena_printf(a, "%s_%08x", stack,
				      (unsigned)hash_of(s->name));
}

/* The items have the copy's uses, so they get the real services back. */
static void
add_volumes(struct closed_copy *w, const struct point *p, const struct fill *f)
{
	for (uint32_t i = 0; i < f->items.count; i++) {
		struct snapshot *s = arena_alloc(w->a, sizeof(*s));

		model_copy(&snapshot_type, &f->items.v[i].from, w->a, s);
		for (uint32_t k = 0; k < s->uses.count; k++)
			for (uint32_t at = 0; at < p->state.services.count;
			     at++) {
				const char *real =
					p->state.services.v[at].spec.name;

				if (str_eq(data_rename(real, w->source, w->name,
						       w->a),
					   f->items.v[i]
						   .from.uses.v[k]
						   .service))
					s->uses.v[k].service = real;
			}
		*array_push(&w->volumes, w->a) =
			(struct copied_volume){ s, f->items.v[i].name };
	}
}

/* An anonymous volume that an image declares has no mount in the spec. */
static struct strings
targets_of(const struct closed_copy *w, const char *service)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < w->volumes.count; i++) {
		const struct snapshot_uses *all = &w->volumes.v[i].of->uses;

		for (uint32_t k = 0; k < all->count; k++)
			if (str_eq(all->v[k].service, service) &&
			    !str_empty(all->v[k].target))
				strings_add(&ret, w->a,
					    path_clean(all->v[k].target, w->a));
	}
	return ret;
}

/* ---- secrets and configs ------------------------------------------------- */

/* The preview has its own, so that the real ones can change or be removed. */
static void
copy_owner(struct closed_copy *w, struct content_owner *o,
	   enum object_type type, const struct stack_state *in)
{
	char *id = arena_alloc(w->a, ID_LEN + 1);

	history_id(w->name, hash_of(o->head.id), 0, id);
	o->spec.name = data_rename(o->spec.name, w->source, w->name, w->a);
	o->spec.labels = closed_copy_label(w, &o->spec.labels);
	for (uint32_t i = 0; i < in->services.count; i++) {
		const struct ref_list l = control_secret_list_of(
			in->services.v[i].spec.task.container, type);

		for (uint32_t k = 0; k < l.count; k++) {
			if (!str_eq(l.v[k].id, o->head.id))
				continue;
			l.v[k].id = id;
			l.v[k].name = o->spec.name;
		}
	}
	o->head.id = id;
}

static struct content_owners
copy_owners(struct closed_copy *w, enum object_type type,
	    const struct stack_state *in)
{
	const struct content_owners *all = stack_owners(w->was, type);
	struct content_owners ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		struct content_owner *o = array_push(&ret, w->a);

		*o = all->v[i];
		if (str_eq(kvs_get(&o->spec.labels, STACK_LABEL), w->source))
			copy_owner(w, o, type, in);
	}
	return ret;
}

/* ---- the stack ----------------------------------------------------------- */

static void
add_service(struct closed_copy *w, const struct revision *real,
	    struct stack_state *to)
{
	const struct strings targets = targets_of(w, real->spec.name);
	struct revision *r = array_push(&to->services, w->a);
	struct kvs *labels = &r->spec.labels;

	*r = (struct revision){ .registry_auth = real->registry_auth,
				.pin = real->pin };
	closed_copy_service(w, &real->spec, &targets, &r->spec);
	*labels = kvs_with(labels, w->a, LABEL_PREVIEW, w->source);
	*labels = kvs_with(labels, w->a, LABEL_OUTSIDE, OUTSIDE_AUTO);
	r->spec.task.container->is_isolated = true;
}

/* A rollback finds a new network by the ID that its services name. */
struct stack_state
beside_state(const struct state *state, const struct point *p,
	     const struct fill *f, struct arena *a)
{
	struct closed_copy w = { state, a, p->stack, f->stack,
				 .was = &p->state };
	struct stack_state ret = { 0 };

	add_volumes(&w, p, f);
	for (uint32_t i = 0; i < p->state.services.count; i++)
		if (!schedule_of(&p->state.services.v[i].spec, NULL))
			add_service(&w, &p->state.services.v[i], &ret);
	for (uint32_t i = 0; i < w.networks.count; i++)
		*array_push(&ret.networks, a) = (struct network){
			.head.id = w.networks.v[i],
			.name = w.networks.v[i],
			.driver = "overlay",
			.internal = true,
			.labels = closed_copy_label(&w, &(struct kvs){ 0 }),
		};
	ret.secrets = copy_owners(&w, OBJECT_SECRET, &ret);
	ret.configs = copy_owners(&w, OBJECT_CONFIG, &ret);
	return ret;
}
