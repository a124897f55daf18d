/* blocking.c - see blocking.h. */
#include "net/http/blocking.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/protocol/http_text.h"

#define READ_MAX 65536

void
http_io_init(struct http_io *io, struct stream stream, enum http_role role)
{
	*io = (struct http_io){ .stream = stream,
				.parser = http_parser_new(role),
				.out.secret = true };
	(void)buf_room(&io->in, READ_MAX);
}

void
http_io_fini(struct http_io *io)
{
	stream_fini(&io->stream);
	http_parser_free(io->parser);
	io->parser = NULL;
	buf_fini(&io->in);
	buf_fini(&io->out);
}

/* ---- requests ------------------------------------------------------------ */

void
http_io_request(struct http_io *io, const char *method, const char *target,
		const char *headers, const struct http_body *body)
{
	struct buf *out = &io->out;

	io->body = body != NULL ? *body : (struct http_body){ 0 };
	io->unsent = false;
	if (str_eq(method, "HEAD") || str_eq(method, "CONNECT"))
		http_parser_no_body(io->parser);
	buf_printf(out, "%s %s HTTP/1.1\r\n%s", method, target, headers);
	if (body != NULL)
		buf_printf(out, "Content-Type: %s\r\n", body->type);
	if (io->body.next != NULL)
		buf_puts(out, "Transfer-Encoding: chunked\r\n");
	else if (body != NULL ||
		 !(str_eq(method, "GET") || str_eq(method, "HEAD") ||
		   str_eq(method, "CONNECT")))
		buf_printf(out, "Content-Length: %zu\r\n", io->body.len);
	buf_puts(out, "\r\n");
	buf_put(out, io->body.p, io->body.len);
}

static bool
is_sending(const struct http_io *io)
{
	return io->out_sent < io->out.len || io->body.next != NULL;
}

bool
http_io_stop_sending(struct http_io *io)
{
	io->unsent |= is_sending(io);
	io->body.next = NULL;
	io->out_sent = 0;
	buf_clear(&io->out);
	return io->unsent;
}

static int
take_piece(struct http_io *io, struct err *e)
{
	const void *p = NULL;
	size_t len = 0;
	int r = io->body.next(io->body.ctx, &p, &len, e);

	io->out_sent = 0;
	buf_clear(&io->out);
	if (r == 0)
		http_put_chunk(&io->out, p, len);
	if (len == 0)
		io->body.next = NULL;
	return r;
}

/* Sends until the request is complete, or there is something to read. */
static int
send_request(struct http_io *io, struct err *e)
{
	ssize_t n = 1;

	while (n > 0 && is_sending(io)) {
		int r = io->out_sent == io->out.len ? take_piece(io, e) : 0;

		if (r < 0)
			return r;
		n = stream_write_some(&io->stream, io->out.p + io->out_sent,
				      io->out.len - io->out_sent);
		io->out_sent += n > 0 ? (size_t)n : 0;
	}
	/* The server may have answered why it hung up. */
	if (n == -EPIPE || n == -ECONNRESET)
		(void)http_io_stop_sending(io);
	else if (n < 0)
		return stream_explain(&io->stream, (int)n, e);
	return 0;
}

/* ---- input --------------------------------------------------------------- */

int
http_io_next(struct http_io *io, struct http_parsed *ret, struct err *e)
{
	for (;;) {
		ssize_t n;

		*ret = http_parse(io->parser, io->in.p + io->in_used,
				  io->in.len - io->in_used);
		io->in_used += ret->used;
		if (ret->event == HTTP_BAD)
			return err_set(e, -EBADMSG, "%s", ret->why);
		if (ret->event != HTTP_MORE)
			return 0;
		io->in.len = io->in_used = 0;
		n = send_request(io, e);
		if (n < 0)
			return (int)n;
		n = stream_read(&io->stream, buf_room(&io->in, READ_MAX),
				READ_MAX);
		io->in.len = n > 0 ? (size_t)n : 0;
		if (n == 0)
			*ret = http_parse_eof(io->parser);
		if (n == 0 && ret->event == HTTP_GOT_END)
			return 0;
		if (n <= 0)
			return stream_explain(&io->stream,
					      n < 0 ? (int)n : -EPIPE, e);
	}
}

void
http_io_rest(const struct http_io *io, struct buf *ret)
{
	if (io->in_used < io->in.len)
		buf_put(ret, io->in.p + io->in_used, io->in.len - io->in_used);
}

/* The parser begins with a header only. */
void
http_io_continue(struct http_io *io, uint64_t len, const void *begun,
		 size_t begun_len)
{
	buf_puts(&io->in, "PUT / HTTP/1.1\r\n");
	if (len == HTTP_CHUNKED)
		buf_puts(&io->in, "Transfer-Encoding: chunked\r\n\r\n");
	else
		buf_printf(&io->in, "Content-Length: %llu\r\n\r\n",
			   (unsigned long long)len);
	buf_put(&io->in, begun, begun_len);
}

/* ---- answers ------------------------------------------------------------- */

static int
flush(struct http_io *io)
{
	int r = stream_write(&io->stream, io->out.p, io->out.len);

	buf_clear(&io->out);
	return r;
}

int
http_io_answer(struct http_io *io, const struct http_answer *a)
{
	http_put_answer(&io->out, a);
	return flush(io);
}

int
http_io_refuse(struct http_io *io, int status, const char *headers,
	       const char *why)
{
	http_put_refusal(&io->out, status, headers, why);
	return flush(io);
}

int
http_io_chunk(struct http_io *io, const void *p, size_t len)
{
	http_put_chunk(&io->out, p, len);
	return flush(io);
}
