/* former.h - the images that services ran last; see
 * core/manager/former_images.h. */
#ifndef CORE_MODEL_IMAGE_FORMER_H
#define CORE_MODEL_IMAGE_FORMER_H

#include "core/codec/type.h"

struct former_image {
	const char *stack, *service;
	const char *image; /* with its digest */
	int64_t since;	   /* the service has had it */
};
struct former_images {
	struct former_image *v;
	uint32_t count;
};
extern const struct type former_image_type;

#endif
