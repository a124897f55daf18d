/*
 * blob_source.h - serves this host's images to other nodes: manifests,
 * configurations, and layers as tar streams. Runs in a separate process, which
 * sees nothing but ROOT/images.
 */
#ifndef EXEC_IMAGE_BLOB_SOURCE_H
#define EXEC_IMAGE_BLOB_SOURCE_H

#include "core/base/err.h"

struct blob_source;
struct blob_source_item;

/* Reads the list of images. dir is ROOT/images, borrowed. */
int blob_source_open(int dir, struct blob_source **ret, struct err *e);
void blob_source_close(struct blob_source *s); /* s may be NULL */

/*
 * Finds a manifest, or the index that an image was pulled by. name is full, as
 * docker.io/library/nginx; reference is a tag, or the digest of an index,
 * manifest or configuration. Fails with -ENOENT if there is none.
 *
 * The image of a project's files is not found by its tag, which any node could
 * guess. A worker only learns its digest with a task or an order to copy it.
 */
int blob_source_manifest(struct blob_source *s, const char *name,
			 const char *reference, struct blob_source_item **ret,
			 struct err *e);
/* Finds a configuration by its digest, or a layer by its diff ID. Fails with
 * -ENOENT if there is none, or the layer's stream is not known. */
int blob_source_blob(struct blob_source *s, const char *digest,
		     struct blob_source_item **ret, struct err *e);

uint64_t blob_source_item_size(const struct blob_source_item *i); /* bytes */
/* *ret_len is 0 at the end. */
int blob_source_item_read(struct blob_source_item *i, void *p, size_t cap,
			  size_t *ret_len, struct err *e);
void blob_source_item_close(struct blob_source_item *i);

#endif
