/*
 * images.h - the cluster keeps the images that no registry has.
 *
 * - A manager records each upload in the tables before it answers (requests.c).
 * - The leader orders a second host to copy each such image that a service, a
 *   feature or the history needs (copies.c, part.c).
 * - The leader orders the nodes to remove uploads that nothing needs (sweep.c).
 *
 * Image locations are not stored in the tables; the nodes report them.
 */
#ifndef CORE_IMAGES_IMAGES_H
#define CORE_IMAGES_IMAGES_H

#include "core/manager/feature.h"

extern const struct feature images_feature;

#endif
