/* fetch.c - sends requests and reads answers; see fetch.h. */
#include "net/fetch/fetch.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"

#define READ_MAX 65536

struct fetch {
	struct fetch_conn *wire;
	struct http_parser *parser;
	size_t at, len; /* the part of in that is not parsed yet */
	bool whole;
	char in[READ_MAX];
};

static void
put_body_head(const struct fetch_body *b, struct buf *out)
{
	if (b != NULL)
		buf_printf(out, "Content-Type: %s\r\n", b->type);
	if (b != NULL && b->next != NULL)
		buf_puts(out, "Transfer-Encoding: chunked\r\n");
	else
		buf_printf(out, "Content-Length: %zu\r\n",
			   b != NULL ? b->len : 0);
}

static int
send_chunk(struct fetch_conn *w, const void *p, size_t len, struct err *e)
{
	char head[24];
	int n = snprintf(head, sizeof(head), "%zx\r\n", len);
	int r = fetch_conn_write(w, head, (size_t)n, e);

	if (r == 0 && len > 0)
		r = fetch_conn_write(w, p, len, e);
	return r < 0 ? r : fetch_conn_write(w, "\r\n", 2, e);
}

/* Returns 1 if the server does not read all of it: it may have answered why. */
static int
send_body(struct fetch_conn *w, const struct fetch_body *b, struct err *e)
{
	const void *p;
	size_t len = 1;
	int r;

	if (b->next == NULL)
		return fetch_conn_write(w, b->p, b->len, e) == -EPIPE;
	while (len > 0) {
		r = b->next(b->ctx, &p, &len, e);
		if (r < 0)
			return r;
		r = send_chunk(w, p, len, e);
		if (r < 0)
			return r == -EPIPE || r == -ECONNRESET ? 1 : r;
	}
	return 0;
}

static int
send_ask(struct fetch_conn *w, const struct fetch_ask *ask, struct err *e)
{
	const struct proxy *proxy = fetch_conn_proxy(w);
	struct buf out = { 0 };
	int r;

	buf_printf(&out, "%s ", str_or(ask->method, "GET"));
	if (proxy != NULL) {
		buf_puts(&out, "http://");
		url_put_host(ask->url, &out);
	}
	buf_printf(&out, "%s HTTP/1.1\r\nHost: ", ask->url->target);
	url_put_host(ask->url, &out);
	if (proxy != NULL && proxy->authorization != NULL)
		buf_printf(&out, "\r\nProxy-Authorization: %s",
			   proxy->authorization);
	buf_puts(&out, "\r\nUser-Agent: swarm\r\nConnection: close\r\n");
	if (ask->accept != NULL)
		buf_printf(&out, "Accept: %s\r\n", ask->accept);
	if (ask->authorization != NULL)
		buf_printf(&out, "Authorization: %s\r\n", ask->authorization);
	if (ask->from > 0)
		buf_printf(&out, "Range: bytes=%llu-\r\n",
			   (unsigned long long)ask->from);
	if (ask->method != NULL && !str_eq(ask->method, "HEAD"))
		put_body_head(ask->body, &out);
	buf_puts(&out, "\r\n");
	r = fetch_conn_write(w, out.p, out.len, e);
	mem_wipe(out.p, out.len);
	buf_fini(&out);
	return r;
}

static int
bad(const struct http_parsed *got, struct err *e)
{
	return err_set(e, -EBADMSG, "its answer is not HTTP: %s", got->why);
}

/* Returns the next event of the answer. */
static int
next_event(struct fetch *f, struct http_parsed *ret, struct err *e)
{
	for (;;) {
		ssize_t n;

		*ret = http_parse(f->parser, f->in + f->at, f->len - f->at);
		f->at += ret->used;
		if (ret->event == HTTP_BAD)
			return bad(ret, e);
		if (ret->event != HTTP_MORE)
			return 0;
		n = fetch_conn_read(f->wire, f->in, sizeof(f->in), e);
		if (n < 0)
			return (int)n;
		f->at = 0;
		f->len = (size_t)n;
		if (n > 0)
			continue;
		*ret = http_parse_eof(f->parser);
		if (ret->event == HTTP_GOT_END)
			return 0;
		return err_set(e, -EPIPE, "the connection ended too early");
	}
}

int
fetch_open(const struct dial_config *s, const struct fetch_ask *ask,
	   struct fetch **ret, struct err *e)
{
	struct fetch *f = mem_new(sizeof(*f));
	struct http_parsed got = { 0 };
	int r = fetch_conn_open(s, ask->url, &f->wire, e);

	if (r == 0) {
		f->parser = http_parser_new(HTTP_READS_ANSWERS);
		r = send_ask(f->wire, ask, e);
	}
	if (r == 0 && ask->method != NULL && str_eq(ask->method, "HEAD"))
		http_parser_no_body(f->parser);
	if (r == 0 && ask->body != NULL)
		r = send_body(f->wire, ask->body, e);
	if (r >= 0)
		r = next_event(f, &got, e);
	if (r == 0 && got.event != HTTP_GOT_HEAD)
		r = err_set(e, -EBADMSG, "its answer has no header");
	if (r < 0)
		fetch_close(f);
	else
		*ret = f;
	return r;
}

void
fetch_close(struct fetch *f)
{
	if (f == NULL)
		return;
	fetch_conn_close(f->wire);
	http_parser_free(f->parser);
	mem_free(f);
}

const struct http_head *
fetch_head(const struct fetch *f)
{
	return http_parser_head(f->parser);
}

int
fetch_next(struct fetch *f, const char **ret, size_t *ret_len, struct err *e)
{
	struct http_parsed got;
	int r;

	if (f->whole)
		return 0;
	r = next_event(f, &got, e);
	if (r < 0)
		return r;
	f->whole = got.event == HTTP_GOT_END;
	*ret = got.body;
	*ret_len = got.body_len;
	return !f->whole;
}

int
fetch_all(struct fetch *f, size_t max, struct buf *ret, struct err *e)
{
	const char *p;
	size_t len;
	int r;

	while ((r = fetch_next(f, &p, &len, e)) == 1) {
		if (len > max - ret->len)
			return err_set(e, -EFBIG,
				       "its answer is longer than %zu bytes",
				       max);
		buf_put(ret, p, len);
	}
	return r;
}
