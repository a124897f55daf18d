/* image_send.c - finds the images that shall be saved or pushed; see
 * image.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/image/load.h"
#include "core/protocol/registry.h"
#include "exec/image/images.h"
#include "exec/image/name.h"

/* Adds an image once, and each of its names once. name may be NULL. */
static struct send_image *
add(struct send_order *order, struct arena *a, const char *id, const char *name)
{
	struct send_image *it = NULL;

	for (uint32_t i = 0; i < order->images.count; i++)
		if (str_eq(order->images.v[i].id, id))
			it = &order->images.v[i];
	if (it == NULL) {
		struct send_image *v =
			arena_array(a, order->images.count + 1u, sizeof(*v));

		if (order->images.count > 0)
			memcpy(v, order->images.v,
			       order->images.count * sizeof(*v));
		order->images.v = v;
		it = &v[order->images.count++];
		it->id = arena_strdup(a, id);
	}
	if (name != NULL && !strings_has(&it->names, name))
		strings_add(&it->names, a, arena_strdup(a, name));
	return it;
}

/* "host:5000/app" has no tag. */
static bool
has_tag(const char *ref)
{
	const char *colon = strrchr(ref, ':');

	return colon != NULL && strchr(colon, '/') == NULL;
}

/* Adds all tags of a repository. Returns false if it has none. */
static bool
add_repository(struct images *im, const struct image_ref *ref, struct arena *a,
	       struct send_order *order)
{
	const char *begin = arena_printf(a, "%s/%s:", ref->domain, ref->path);
	bool found = false;

	for (size_t i = 0; i < images_total(im); i++) {
		const struct image_record *r = images_at(im, i);

		for (uint32_t k = 0; k < r->tags.count && !builtin_is(im, r);
		     k++) {
			if (!str_starts(r->tags.v[k], begin))
				continue;
			add(order, a, r->id, r->tags.v[k]);
			found = true;
		}
	}
	return found;
}

/* digest is that of the request, or NULL. */
static void
note_origin(const struct image_record *r, const char *digest, struct arena *a,
	    struct send_image *to)
{
	for (uint32_t i = 0; i < r->digests.count; i++)
		if (to->pulled_by == NULL ||
		    str_eq(image_digest(r->digests.v[i], NULL), digest))
			to->pulled_by = arena_strdup(a, r->digests.v[i]);
	to->pulled_manifest = arena_strdup(a, r->manifest_digest);
}

int
images_to_send(struct images *im, const char *ref, struct arena *a,
	       struct send_order *order, struct err *e)
{
	const struct image_record *r;
	const char *tag = NULL;
	struct image_ref name = { 0 };
	struct send_image *it;
	struct err ignored;
	int code;

	if (image_ref_parse(ref, a, &name, &ignored) == 0) {
		if (!has_tag(ref) && add_repository(im, &name, a, order))
			return 0;
		if (name.tag != NULL && name.digest == NULL)
			tag = name_tagged(&name, a);
	}
	code = images_resolve_pinned(im, ref, a, &r, e);
	if (code < 0)
		return code;
	if (builtin_is(im, r))
		return err_set(e, -EINVAL,
			       "%s is built into this program and cannot be "
			       "sent",
			       ref);
	it = add(order, a, r->id,
		 tag != NULL && (strings_has(&r->tags, tag) ||
				 strings_has(&r->meant, tag))
			 ? tag
			 : NULL);
	if (r->pulled)
		note_origin(r, name.digest, a, it);
	else if (name.digest != NULL && !str_eq(name.digest, r->id))
		it->pinned = name_digested(&name, name.digest, a);
	return 0;
}
