/* originals.c - the impact on a service that looks in a project's folder for
 * data which a protected stack keeps in a volume. The folders of such projects
 * are not in the tables, so this can only be inferred from names. */
#include "core/api/impact/impact_impl.h"

#include <string.h>

#include "core/base/str.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/source.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/protect.h"
#include "core/model/image/load.h"
#include "core/manager/controllers.h"
#include "core/model/team/user.h"

#define DEPTH_MAX 16 /* of a project's folder, and of a path within it */

/* ---- a mount such as ../shop/data ---------------------------------------- */

static bool
is_in_use(struct assessment *w, const char *volume)
{
	const struct volumes all = homes_named(&w->v, volume);

	return all.count > 0 && claims_name(&w->v, all.v[0]);
}

/* Returns the volume of the stack that contains the path tail, or NULL. */
static const char *
volume_with(struct assessment *w, const char *stack, const char *tail)
{
	for (size_t n = 0, len = 0; n < DEPTH_MAX && tail[len] != '\0'; n++) {
		owned(arena_fini) struct arena a = { 0 };

		len += 1 + strcspn(tail + len + 1, "/");
		for (enum path_kind k = PATH_FOLDER; k <= PATH_FILE; k++) {
			const char *name = path_volume_name(
				stack, arena_strndup(&a, tail, len), k, &a);

			if (is_in_use(w, name))
				return arena_strdup(w->a, name);
		}
	}
	return NULL;
}

static void
judge_path(struct assessment *w, const struct service *s, const char *path)
{
	const char *at = path;

	for (size_t n = 0; n < DEPTH_MAX && *at == '/'; n++) {
		const char *stack =
			arena_strndup(w->a, at + 1, strcspn(at + 1, "/"));
		const char *volume;

		at += 1 + strlen(stack);
		volume = volume_with(w, stack, at);
		if (volume != NULL && !str_eq(stack, service_stack(s)))
			impact_add(w, IMPACT_REPORTED, s->spec.name,
				   "%s will not find the data of stack %s in "
				   "%s: mount the external volume \"%s\" "
				   "instead",
				   s->spec.name, stack, path, volume);
	}
}

static bool
has_source(const struct sources *all, const char *text)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].text, text))
			return true;
	return false;
}

void
impact_of_originals(struct assessment *w, const void *before, const void *after)
{
	const struct service *from = before, *to = after;
	struct sources had = { 0 }, has = { 0 };

	if (to != NULL)
		has = sources_of(to, &to->spec.task, w->a);
	if (from != NULL && has.count > 0)
		had = sources_of(from, &from->spec.task, w->a);
	for (uint32_t i = 0; i < has.count; i++)
		if (has.v[i].folder && !has_source(&had, has.v[i].text))
			judge_path(w, to, has.v[i].text);
}

/* ---- a project whose folder, and so its stack, has got another name ------ */

/* Returns whether the other stack is gone, or has each new service with its
 * image. */
static bool
is_alike(struct assessment *w, const char *stack, const char *other)
{
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = tx->ops[i].object, *twin;

		if (tx->ops[i].type != OBJECT_SERVICE || s == NULL ||
		    !str_starts(s->spec.name, stack))
			continue;
		twin = state_named(w->v.state, OBJECT_SERVICE,
				   arena_printf(w->a, "%s%s", other,
						s->spec.name + strlen(stack)));
		if (twin == NULL ||
		    (!str_eq(image_full_tag(spec_image(&s->spec), w->a),
			     image_full_tag(spec_image(&twin->spec), w->a)) &&
		     kvs_get(&s->spec.labels, LABEL_BUILD) == NULL))
			return !controllers_has_stack(w->v.state, other);
	}
	return true;
}

/* Returns the same path's volume of a stack that is like that of s, or NULL. */
static const struct volume_object *
twin_of(struct assessment *w, const struct service *s, const char *volume)
{
	const char *stack = service_stack(s);

	state_each (struct volume_object, o, w->v.state, OBJECT_VOLUME) {
		const char *other;

		if (!str_ends(o->name, volume + strlen(stack)))
			continue;
		other = arena_strndup(w->a, o->name,
				      strlen(o->name) -
					      strlen(volume + strlen(stack)));
		if (str_eq(other, kvs_get(&o->labels, LABEL_PROTECT_STACK)) &&
		    claim_exists(o,
				 arena_printf(w->a, "%s%s", other,
					      s->spec.name + strlen(stack)),
				 1) &&
		    is_alike(w, stack, other))
			return o;
	}
	return NULL;
}

/* It may as well be a second instance, so nothing is refused. */
void
impact_of_renaming(struct assessment *w, const void *before, const void *after)
{
	const struct service *s = after;
	struct sources all = { 0 };

	if (before == NULL &&
	    behavior_has(&s->spec.labels, BEHAVIOR_GUARDS_PATH_VOLUMES) &&
	    w->c->r->role != USER_DEPLOYER &&
	    str_starts(s->spec.name, service_stack(s)) &&
	    impact_last_entry(w->v.state, service_stack(s)) == NULL)
		all = sources_of(s, &s->spec.task, w->a);
	for (uint32_t i = 0; i < all.count; i++) {
		const char *name = all.v[i].text, *other;
		const struct volume_object *o =
			path_volume_kind(name) != 0 &&
					str_starts(name, service_stack(s)) &&
					homes_named(&w->v, name).count == 0
				? twin_of(w, s, name)
				: NULL;

		if (o == NULL)
			continue;
		other = kvs_get(&o->labels, LABEL_PROTECT_STACK);
		impact_add(w, IMPACT_REPORTED, service_stack(s),
			   "%s is a new stack, and does not have the data of "
			   "%s; if you only renamed the project directory, run "
			   "\"swarm compose down\" and add \"name: %s\" to the "
			   "compose "
			   "file",
			   service_stack(s), other, other);
	}
}
