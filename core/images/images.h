/*
 * images.h - the cluster keeps the images that no registry has.
 *
 * - A manager records each load in the tables before it answers (requests.c).
 * - The leader has a second host copy each such image that a service, a
 *   feature or the history needs (copies.c, part.c).
 * - It has the nodes remove the loads that nothing needs (sweep.c).
 *
 * Which node has which image is in no table: the nodes report it.
 */
#ifndef CORE_IMAGES_IMAGES_H
#define CORE_IMAGES_IMAGES_H

#include "core/manager/feature.h"

extern const struct feature images_feature;

#endif
