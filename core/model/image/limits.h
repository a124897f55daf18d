/* limits.h - how full a disk may get before its node removes images. */
#ifndef CORE_MODEL_IMAGE_LIMITS_H
#define CORE_MODEL_IMAGE_LIMITS_H

#include "core/base/err.h"

/* Percentages of the disk's size. */
struct image_limits {
	unsigned high; /* remove images from here on; 0: never */
	unsigned low;  /* until this much is in use */
};

/* The label's value: "high=85%,low=75%", a part of that, or "off". */
int image_limits_parse(const char *text, struct image_limits *ret,
		       struct err *e);
int image_limits_check(const char *text, struct err *e);

#endif
