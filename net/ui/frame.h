/* frame.h - WebSocket (RFC 6455), as far as the web console's shell needs it:
 * the server's side, without extensions. Pure. */
#ifndef NET_UI_FRAME_H
#define NET_UI_FRAME_H

#include "core/base/buf.h"

#define FRAME_MAX 65536 /* bytes of data in a frame that the page sends */

enum frame_kind {
	FRAME_MORE = 1, /* the frame is incomplete */
	FRAME_BAD, /* no valid frame, or a longer one: end the connection */
	FRAME_DATA,
	FRAME_TEXT,
	FRAME_PING, /* answer with FRAME_PONG and the same data */
	FRAME_PONG,
	FRAME_CLOSE,
};

struct frame {
	enum frame_kind kind;
	size_t used; /* length of the frame; 0: more is needed */
	char *data;  /* points into the input */
	size_t len;
};

/* Reads the first frame at p, and removes the mask of its data in place. */
struct frame frame_read(char *p, size_t len);
/* Appends a frame. */
void frame_put(struct buf *out, enum frame_kind kind, const void *data,
	       size_t len);
/* Appends the header of the answer to a request with this Sec-WebSocket-Key. */
void frame_accept(struct buf *out, const char *key);

#endif
