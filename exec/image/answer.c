/* answer.c - routes API requests about images to their handlers; see
 * answer.h. */
#include "exec/image/answer.h"

#include "core/base/check.h"
#include "core/base/str.h"

struct strings
images_ids(struct images *im, const struct strings *refs, struct arena *a)
{
	struct strings ids = { arena_array(a, refs->count, sizeof(char *)), 0 };
	struct image_config image;
	struct err e;

	for (uint32_t i = 0; i < refs->count; i++)
		if (images_find(im, refs->v[i], a, &image, &e) == 0)
			ids.v[ids.count++] = image.id;
	return ids;
}

static int
list(struct images *im, const struct request *r, const struct strings *used,
     struct buf *body)
{
	(void)used;
	return images_api_list(im, r->params.filters, r->params.all, body);
}

static int
inspect(struct images *im, const struct request *r, const struct strings *used,
	struct buf *body)
{
	(void)used;
	return images_api_inspect(im, r->target, r->api_minor, body);
}

static int
history(struct images *im, const struct request *r, const struct strings *used,
	struct buf *body)
{
	(void)used;
	return images_api_history(im, r->target, body);
}

static int
tag(struct images *im, const struct request *r, const struct strings *used,
    struct buf *body)
{
	(void)used;
	return images_api_tag(im, r->target, str_or(r->params.repo, ""),
			      str_or(r->params.tag, ""), body);
}

static int
remove_image(struct images *im, const struct request *r,
	     const struct strings *used, struct buf *body)
{
	struct strings ids;
	struct arena a;
	int status;

	arena_init(&a);
	ids = images_ids(im, used, &a);
	status = images_api_remove(im, r->target, r->params.force, &ids, body);
	arena_fini(&a);
	return status;
}

static int
prune(struct images *im, const struct request *r, const struct strings *used,
      struct buf *body)
{
	struct strings ids;
	struct arena a;
	int status;

	arena_init(&a);
	ids = images_ids(im, used, &a);
	status = images_api_prune(im, r->params.filters, &ids, body);
	arena_fini(&a);
	return status;
}

/* The handlers of operations with OP_AT_IMAGES. */
static int (*const handlers[OP_END])(struct images *im, const struct request *r,
				     const struct strings *used,
				     struct buf *body) = {
	[OP_IMAGE_LIST] = list,		  [OP_IMAGE_INSPECT] = inspect,
	[OP_IMAGE_REMOVE] = remove_image, [OP_IMAGE_PRUNE] = prune,
	[OP_IMAGE_HISTORY] = history,	  [OP_IMAGE_TAG] = tag,
};

int
images_answer(struct images *im, const struct request *r,
	      const struct strings *used, struct buf *body)
{
	check(handlers[r->op] != NULL);
	return handlers[r->op](im, r, used, body);
}
