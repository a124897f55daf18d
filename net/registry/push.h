/* push.h - pushes images by the OCI distribution protocol. */
#ifndef NET_REGISTRY_PUSH_H
#define NET_REGISTRY_PUSH_H

#include "core/protocol/push.h"
#include "net/registry/registry.h"

/*
 * Sends the image to the repository that r was opened for (registry_open()), as
 * image->tag. Blobs that the registry has are not sent. If it has all layers in
 * the form that the image's manifest names, the manifest keeps its digest.
 * Sends struct image_report to report_fd.
 */
int registry_push(struct registry *r, const struct push_image *image,
		  const struct push_source *source, int report_fd,
		  struct err *e);

#endif
