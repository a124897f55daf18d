/* http_text.c - see http_text.h. */
#include "core/protocol/http_text.h"

#include <string.h>

#include "core/base/json.h"
#include "core/base/str.h"

static const struct {
	int status;
	const char *reason;
} reasons[] = {
	{ 200, "OK" },
	{ 201, "Created" },
	{ 202, "Accepted" },
	{ 204, "No Content" },
	{ 206, "Partial Content" },
	{ 304, "Not Modified" },
	{ 400, "Bad Request" },
	{ 401, "Unauthorized" },
	{ 403, "Forbidden" },
	{ 404, "Not Found" },
	{ 405, "Method Not Allowed" },
	{ 408, "Request Timeout" },
	{ 409, "Conflict" },
	{ 411, "Length Required" },
	{ 413, "Request Entity Too Large" },
	{ 415, "Unsupported Media Type" },
	{ 431, "Request Header Fields Too Large" },
	{ 500, "Internal Server Error" },
	{ 501, "Not Implemented" },
	{ 502, "Bad Gateway" },
	{ 503, "Service Unavailable" },
	{ 504, "Gateway Timeout" },
	{ 505, "HTTP Version Not Supported" },
};

void
http_put_status(struct buf *out, int status)
{
	const char *reason = "Unknown";

	for (size_t i = 0; i < ARRAY_LEN(reasons); i++)
		if (reasons[i].status == status)
			reason = reasons[i].reason;
	buf_printf(out, "HTTP/1.1 %d %s\r\n", status, reason);
}

void
http_put_chunk(struct buf *out, const void *p, size_t len)
{
	buf_printf(out, "%zx\r\n", len);
	buf_put(out, p, len);
	buf_puts(out, "\r\n");
}

void
http_put_message(struct buf *out, const char *why)
{
	buf_puts(out, "{\"message\":");
	json_quote(out, why);
	buf_puts(out, "}\n");
}

void
http_put_answer(struct buf *out, const struct http_answer *a)
{
	http_put_status(out, a->status);
	buf_puts(out, str_or(a->headers, ""));
	if (a->type != NULL)
		buf_printf(out, "Content-Type: %s\r\n", a->type);
	if (a->len == HTTP_CHUNKED)
		buf_puts(out, "Transfer-Encoding: chunked\r\n\r\n");
	else
		buf_printf(out, "Content-Length: %llu\r\n\r\n",
			   (unsigned long long)a->len);
	if (a->body != NULL)
		buf_put(out, a->body, a->len);
}

void
http_put_refusal(struct buf *out, int status, const char *headers,
		 const char *why)
{
	owned(buf_fini) struct buf body = { 0 };

	http_put_message(&body, why);
	http_put_answer(out, &(struct http_answer){ status, headers, HTTP_JSON,
						    body.len, body.p });
}

void
output_head_write(void *ret, enum output_stream stream, size_t len)
{
	uint8_t head[OUTPUT_HEAD] = { (uint8_t)stream };

	for (int i = 0; i < 4; i++)
		head[4 + i] = (uint8_t)(len >> (24 - 8 * i));
	memcpy(ret, head, sizeof(head));
}

uint32_t
output_head_len(const void *head)
{
	const uint8_t *h = head;

	return (uint32_t)h[4] << 24 | (uint32_t)h[5] << 16 |
	       (uint32_t)h[6] << 8 | h[7];
}
