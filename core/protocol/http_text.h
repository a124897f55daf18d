/*
 * http_text.h - writes the parts of HTTP/1.1 messages, and the frames in which
 * Docker's API sends the output of containers.
 */
#ifndef CORE_PROTOCOL_HTTP_TEXT_H
#define CORE_PROTOCOL_HTTP_TEXT_H

#include "core/base/buf.h"

#define HTTP_JSON "application/json"
#define HTTP_RAW_STREAM "application/vnd.docker.raw-stream"
#define HTTP_UPGRADED                                                          \
	"HTTP/1.1 101 UPGRADED\r\nContent-Type: " HTTP_RAW_STREAM              \
	"\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n"
#define HTTP_FRAME_STREAM "application/vnd.docker.multiplexed-stream"
/* A header line. */
#define HTTP_CLOSE "Connection: close\r\n"

void http_put_status(struct buf *out, int status); /* the first line */
/* A piece of a chunked body. An empty one is its end. */
void http_put_chunk(struct buf *out, const void *p, size_t len);
/* The body of every refusal: {"message":why}. */
void http_put_message(struct buf *out, const char *why);

#define HTTP_CHUNKED UINT64_MAX
struct http_answer {
	int status;
	const char *headers; /* further lines, each with its end; or NULL */
	const char *type;    /* NULL: none */
	uint64_t len;	     /* of the body; or HTTP_CHUNKED */
	const void *body;    /* NULL: it follows, or was not requested */
};
void http_put_answer(struct buf *out, const struct http_answer *a);
/* A whole answer with http_put_message(). headers: as above. */
void http_put_refusal(struct buf *out, int status, const char *headers,
		      const char *why);

/* A frame is a head of this length, and data. */
#define OUTPUT_HEAD 8
enum output_stream { OUTPUT_STDOUT = 1, OUTPUT_STDERR, OUTPUT_ERROR };
void output_head_write(void *ret, enum output_stream stream, size_t len);
uint32_t output_head_len(const void *head);

#endif
