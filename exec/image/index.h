/*
 * index.h - index.json: the images with their names, and the unpacked layers.
 * Replaced as a whole with rename(), under a lock shared by loaders and the
 * daemon.
 */
#ifndef EXEC_IMAGE_INDEX_H
#define EXEC_IMAGE_INDEX_H

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/codec/strings.h"
#include "core/codec/type.h"

#define INDEX_SIZE_MAX (UINT32_C(64) << 20)

struct image_record {
	const char *id;		/* sha256:HEX of the config */
	struct strings tags;	/* full names: docker.io/library/nginx:latest */
	struct strings digests; /* full: docker.io/library/nginx@sha256:... */
	/*
	 * The full tagged names that the image was pulled for, if it was pulled
	 * by digest. Tasks find the image by these names if no image has the
	 * tag.
	 */
	struct strings meant;
	const char *manifest_type;
	const char *manifest_digest; /* sha256:HEX; also stored as a blob */
	int64_t manifest_size;
	int64_t size; /* of the files of all layers */
	int64_t created;
	const char *architecture;
	const char *variant;
	const char *os;
	struct kvs labels;
	struct strings layers; /* hex part of the diff IDs, lowest first */
	bool pulled;	       /* the image came from a registry */
	int64_t tagged_at;     /* by a load or a user; 0: unknown */
	int64_t pulled_at;     /* by a tag; 0: never, or unknown */
};
struct layer_record {
	const char *id; /* hex part of the diff ID */
	int64_t size;
};
struct image_index {
	int64_t version;
	LIST_OF(struct image_record) images;
	LIST_OF(struct layer_record) layers;
};

/* dir is ROOT/images. The lock is held until the descriptor is closed. */
int index_lock(int dir, int *ret_fd, struct err *e);
/* All data is in a. A missing file gives an empty index. */
int index_read(int dir, struct arena *a, struct image_index *ret,
	       struct err *e);
/* Synced to the disk when it returns. Needs the lock. */
int index_write(int dir, const struct image_index *index, struct err *e);
/* Keeps a file of the index's size, with which index_write() can remove images
 * on a full disk. */
void index_keep_spare(int dir);

struct image_record *index_image(const struct image_index *index,
				 const char *id);
struct layer_record *index_layer(const struct image_index *index,
				 const char *id);

/* These change the index in memory. New data is in a. */
struct image_record *index_add_image(struct image_index *index, struct arena *a,
				     const char *id);
void index_add_layer(struct image_index *index, struct arena *a, const char *id,
		     int64_t size);
/* The image was pulled for this tag, and no other one any more. */
void index_mean(struct image_index *index, struct arena *a, const char *id,
		const char *tag);
/* Removes tag from the image that has it. Returns that image, or NULL. */
struct image_record *index_untag(struct image_index *index, const char *tag);

#endif
