/* originals.c - the impact of a mount such as ../shop/data, whose data a
 * protected stack keeps in a volume. The tables lack the folder of such a
 * project, so it is known only if it has the name of its stack. */
#include "core/api/impact/impact_impl.h"

#include <string.h>

#include "core/base/str.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/source.h"
#include "core/model/naming.h"
#include "core/model/stack/protect.h"

#define DEPTH_MAX 16 /* of a project's folder, and of a path within it */

static bool
is_in_use(struct appraisal *w, const char *volume)
{
	const struct volumes all = homes_named(&w->v, volume);

	return all.count > 0 && claims_name(&w->v, all.v[0]);
}

/* Returns the volume of the stack that contains the path tail, or NULL. */
static const char *
volume_with(struct appraisal *w, const char *stack, const char *tail)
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
judge_path(struct appraisal *w, const struct service *s, const char *path)
{
	const char *at = path;

	for (size_t n = 0; n < DEPTH_MAX && *at == '/'; n++) {
		const char *stack =
			arena_strndup(w->a, at + 1, strcspn(at + 1, "/"));
		const char *volume;

		at += 1 + strlen(stack);
		volume = volume_with(w, stack, at);
		if (volume != NULL && !str_eq(stack, service_stack(s)))
			impact_add(w, impact_in_doubt(w, s), s->spec.name,
				   "%s does not find the data of stack %s in "
				   "%s: mount the external volume %s instead",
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
impact_of_originals(struct appraisal *w, const void *before, const void *after)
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
