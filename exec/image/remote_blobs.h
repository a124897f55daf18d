/*
 * remote_blobs.h - the forms in which registries have the layers of this host.
 * They are known from the manifests of pulled images, and from earlier pushes:
 *
 *   ROOT/images/pushed   a line for each layer that was pushed: diff ID,
 * digest, size, repository
 */
#ifndef EXEC_IMAGE_REMOTE_BLOBS_H
#define EXEC_IMAGE_REMOTE_BLOBS_H

#include "core/base/err.h"
#include "core/protocol/push.h"
#include "core/protocol/registry.h"

struct remote_blobs;

/* Reads the list of images. dir is ROOT/images, borrowed; it must be writable
 * during this call. */
int remote_blobs_open(int dir, struct remote_blobs **ret, struct err *e);
/* Finds the parts of an image; all data is in f. */
int remote_blobs_image(struct remote_blobs *f, const struct send_image *it,
		       struct push_image *ret, struct err *e);
/* Remembers a pushed layer; errors are ignored. */
void remote_blobs_add(struct remote_blobs *f, const char *hex,
		      const struct layer_form *form);

#endif
