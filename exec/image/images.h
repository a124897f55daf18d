/*
 * images.h - the image store, shared by its files: image.c (open, find, load),
 * image_api.c (JSON for the API), image_remove.c, builtin.c.
 */
#ifndef EXEC_IMAGE_IMAGES_H
#define EXEC_IMAGE_IMAGES_H

#include <pthread.h>

#include "core/protocol/oci.h"
#include "exec/image/image.h"
#include "exec/image/index.h"

#define BUILTINS 2

struct images {
	const char *path; /* ROOT/images */
	int dir;
	struct arena arena; /* of the index; replaced together with it */
	struct image_index index;
	void (*lost)(void *ctx, const char *action, const char *id,
		     const struct kvs *labels); /* or NULL */
	void *lost_ctx;
	/* The built-in images: ordinary records that are not in the index. */
	struct arena builtin_arena;
	struct builtin_image {
		struct image_record record;
		const char *config;
	} builtins[BUILTINS];
	/* The thread that empties tmp/. */
	pthread_t sweeper;
	bool sweeping;
	_Atomic bool sweep_stop;
};

/* Finds an image as images_find() does. Fails with -ENOENT, or with -EINVAL if
 * the reference is ambiguous. */
int images_resolve(struct images *im, const char *ref, struct arena *a,
		   const struct image_record **ret, struct err *e);
/* Like images_resolve(), but also finds an untagged image by the tag that it
 * was pulled for, as "swarm image ls" shows it. */
int images_resolve_listed(struct images *im, const char *ref, struct arena *a,
			  const struct image_record **ret, struct err *e);
/* Like images_resolve_listed(), but also finds NAME@DIGEST by the digest alone,
 * as a task does. */
int images_resolve_pinned(struct images *im, const char *ref, struct arena *a,
			  const struct image_record **ret, struct err *e);
/* Reads and verifies the configuration of r, which is JSON. */
int images_config_text(struct images *im, const struct image_record *r,
		       struct buf *ret, struct err *e);
/* The same, decoded into a. */
int images_config(struct images *im, const struct image_record *r,
		  struct arena *a, struct oci_image *ret, struct err *e);
/* All images, the built-in ones first. */
size_t images_total(const struct images *im);
const struct image_record *images_at(const struct images *im, size_t i);

/* keys.c: returns the image_key()s of an image's names, in a. */
const uint64_t *image_keys(const struct image_record *r, struct arena *a,
			   size_t *ret_count);

/* builtin.c */
void builtin_init(struct images *im);
/* Returns NULL for other images. */
const struct builtin_image *builtin_of(const struct images *im,
				       const struct image_record *r);
static inline bool
builtin_is(const struct images *im, const struct image_record *r)
{
	return builtin_of(im, r) != NULL;
}
/* Returns its directory below layers/, creating it if necessary. */
int builtin_layer(struct images *im, struct arena *a, const char **ret,
		  struct err *e);

/* image_sweep.c: a thread that deletes abandoned files in tmp/. */
void images_sweep(struct images *im);
void images_sweep_end(struct images *im);

#endif
