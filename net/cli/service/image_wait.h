/* image_wait.h - a part of the wait for services: until their loaded images are
 * on two hosts. */
#ifndef NET_CLI_SERVICE_IMAGE_WAIT_H
#define NET_CLI_SERVICE_IMAGE_WAIT_H

#include "net/cli/wait.h"

struct image_wait { /* begins as zeros */
	int64_t began_ns, failed_ns;
	bool is_said, is_done;
};

/* A step of w->poll(), with its results. It prints the error itself. */
int image_wait_poll(struct image_wait *x, struct wait *w,
		    const struct strings *service_ids, struct err *e);

#endif
