/* image_tag.c - gives an image another name; see image.h. */
#include <errno.h>

#include "core/base/str.h"
#include "exec/image/image_reply.h"
#include "exec/image/images.h"
#include "exec/image/name.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

/* Returns the full name, whose tag is latest if none is given. */
static int
new_name(const char *repo, const char *tag, struct arena *a, const char **ret,
	 struct err *e)
{
	struct image_ref ref;
	int r = image_ref_parse(repo, a, &ref, e);

	if (r == 0 && ref.digest != NULL)
		return err_set(e, -EINVAL,
			       "refusing to create a tag with a digest "
			       "reference");
	if (r == 0 && !str_empty(tag))
		r = image_ref_parse(
			arena_printf(a, "%s/%s:%s", ref.domain, ref.path, tag),
			a, &ref, e);
	if (r == 0)
		*ret = name_tagged(&ref, a);
	return r;
}

static int
add_tag(struct images *im, const char *id, const char *name, struct arena *a,
	struct err *e)
{
	own_fd int lock = -1;
	struct image_index index;
	struct image_record *image;
	int r = index_lock(im->dir, &lock, e);

	if (r == 0)
		r = index_read(im->dir, a, &index, e);
	if (r < 0)
		return r;
	image = index_image(&index, id);
	if (image == NULL)
		return err_set(e, -ENOENT, "No such image: %s", id);
	if (strings_has(&image->tags, name))
		return 0;
	(void)index_untag(&index, name); /* another image may have the name */
	strings_add(&image->tags, a, name);
	image->tagged_at = clock_wall_ns();
	r = index_write(im->dir, &index, e);
	return r < 0 ? r : images_reload(im, e);
}

int
images_api_tag(struct images *im, const char *ref, const char *repo,
	       const char *tag, struct buf *body)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct image_record *r;
	const char *name = "";
	struct err e;
	int code = new_name(repo, tag, &a, &name, &e);

	if (code == 0)
		code = images_resolve(im, ref, &a, &r, &e);
	if (code == 0 && builtin_is(im, r))
		code = err_set(
			&e, -EBUSY,
			"%s is built into this program and cannot be tagged",
			ref);
	if (code == 0)
		code = add_tag(im, arena_strdup(&a, r->id), name, &a, &e);
	return code < 0 ? image_reply_error(body, code, e.msg) : 201;
}
