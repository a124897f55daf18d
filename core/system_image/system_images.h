/*
 * system_images.h - lists the images of the proxies and of backups, and brings
 * them up to date. core/manager/system/images.h has the rules. The proxies try
 * a new image themselves; this feature tries the backup image.
 */
#ifndef CORE_SYSTEM_IMAGE_SYSTEM_IMAGES_H
#define CORE_SYSTEM_IMAGE_SYSTEM_IMAGES_H

#include "core/api/feature_node.h"

extern const struct feature system_image_feature;
extern const struct control_handler system_image_handlers[];
extern const struct finder system_image_problems[];

#endif
