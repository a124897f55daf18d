/* image_change.h - settings of an image as lines of a Dockerfile, which "docker
 * import --change" takes. */
#ifndef CORE_PROTOCOL_IMAGE_CHANGE_H
#define CORE_PROTOCOL_IMAGE_CHANGE_H

#include "core/protocol/oci.h"

/* Reads one instruction, such as CMD ["nginx"], into c, with data in a. Fails
 * with -EINVAL, or with -EOPNOTSUPP for instructions that build something. */
int image_change(const char *line, struct arena *a, struct oci_config *c,
		 struct err *e);

#endif
