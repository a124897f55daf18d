/*
 * blob_source.h - what this host gives other nodes of its images: manifests,
 * configurations, and layers as tar streams. Runs in a process of its own,
 * which sees nothing but ROOT/images.
 */
#ifndef EXEC_IMAGE_BLOB_SOURCE_H
#define EXEC_IMAGE_BLOB_SOURCE_H

#include "core/base/err.h"

struct shelf;
struct shelf_item;

/* Reads the list of images. dir is ROOT/images, borrowed. */
int shelf_open(int dir, struct shelf **ret, struct err *e);
void shelf_close(struct shelf *s); /* s may be NULL */

/*
 * Finds a manifest, or the index that an image was pulled by. name is full, as
 * docker.io/library/nginx; reference is a tag, or the digest of an index,
 * manifest or configuration. Fails with -ENOENT if there is none.
 */
int shelf_manifest(struct shelf *s, const char *name, const char *reference,
		   struct shelf_item **ret, struct err *e);
/* Finds a configuration by its digest, or a layer by its diff ID. Fails with
 * -ENOENT if there is none, or the layer's stream is not known. */
int shelf_blob(struct shelf *s, const char *digest, struct shelf_item **ret,
	       struct err *e);

uint64_t shelf_item_size(const struct shelf_item *i); /* bytes */
/* *ret_len is 0 at the end. */
int shelf_item_read(struct shelf_item *i, void *p, size_t cap, size_t *ret_len,
		    struct err *e);
void shelf_item_close(struct shelf_item *i);

#endif
