/* answer.h - answers API requests about images. */
#ifndef EXEC_IMAGE_ANSWER_H
#define EXEC_IMAGE_ANSWER_H

#include "core/protocol/request.h"
#include "exec/image/image.h"

/*
 * Answers r, an operation with OP_AT_IMAGES. used lists the references of
 * images that tasks on this host run from. Returns the HTTP status and fills in
 * body.
 */
int images_answer(struct images *im, const struct request *r,
		  const struct strings *used, struct buf *body);

#endif
