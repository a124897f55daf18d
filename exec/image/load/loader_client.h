/*
 * loader_client.h - sends an image archive, or the order to pull one, to the
 * loader process and receives its progress lines, on an event loop.
 */
#ifndef EXEC_IMAGE_LOAD_LOADER_CLIENT_H
#define EXEC_IMAGE_LOAD_LOADER_CLIENT_H

#include "exec/image/image.h"

struct ev_loop;
struct upload;

/* Answers the questions of a process that pulls: lines that begin with
 * SHARE_ASK_BEGIN (core/protocol/sharing.h). */
struct upload_helper {
	/* The process waits for upload_answer(). line has no end of line. */
	void (*ask)(void *ctx, struct upload *u, const char *line, size_t len);
	void (*goes_on)(void *ctx, struct upload *u); /* it has written lines */
	void (*ended)(void *ctx, struct upload *u, bool loaded);
	void *ctx;
};

struct upload_config {
	struct ev_loop *loop;
	struct images *images;
	struct load_options load;
	const struct upload_helper *helper; /* for pulls; or NULL */
	/* Progress lines, unchanged from the child. */
	void (*lines)(void *ctx, const void *p, size_t len);
	/* The pipe accepts data again after upload_put() returned false. */
	void (*resume)(void *ctx);
	/* The child has exited. If loaded is true, the list of images has
	 * changed. The upload frees itself after this call. */
	void (*ended)(void *ctx, bool loaded);
	void *ctx;
};

int upload_start(const struct upload_config *config, struct upload **ret,
		 struct err *e);
/* Sends a piece of the archive; p is NULL at the end. Not for pulls. If it
 * returns false, wait for resume(). */
bool upload_put(struct upload *u, const void *p, size_t len);
/* Answers a question with one line, without its end. */
void upload_answer(struct upload *u, const char *line, size_t len);
/* Gives up the upload. Of the callbacks, only ended() is called from now on. */
void upload_abandon(struct upload *u);

#endif
