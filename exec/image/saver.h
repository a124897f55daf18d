/*
 * saver.h - writes images as an archive: an OCI layout that also has the
 * manifest.json of docker save. Runs in a process of its own, which sees
 * nothing but ROOT/images.
 */
#ifndef EXEC_IMAGE_SAVER_H
#define EXEC_IMAGE_SAVER_H

#include "core/base/err.h"
#include "core/protocol/registry.h"

/*
 * dir is ROOT/images. The archive depends only on the images and their names.
 * Nothing is written before all parts were found; *ret_begun says whether any
 * output was written. An archive that ends with a failure is incomplete.
 */
int images_save(int dir, const struct send_order *order, int fd,
		bool *ret_begun, struct err *e);

#endif
