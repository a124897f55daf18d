/* fetch.c - sends requests and reads answers; see fetch.h. */
#include "net/fetch/fetch.h"

#include <errno.h>
#include <stdio.h>

#include "core/base/mem.h"
#include "core/base/str.h"

struct fetch {
	struct fetch_conn *conn;
	struct http_io *io; /* of conn */
	bool whole;
};

static void
put_request(struct fetch *f, const struct fetch_ask *ask)
{
	const struct proxy *proxy = fetch_conn_proxy(f->conn);
	owned(buf_fini) struct buf head = { .secret = true }, target = { 0 };

	if (proxy != NULL) {
		buf_puts(&target, "http://");
		url_put_host(ask->url, &target);
	}
	buf_puts(&target, ask->url->target);
	buf_puts(&head, "Host: ");
	if (ask->host != NULL)
		buf_puts(&head, ask->host);
	else
		url_put_host(ask->url, &head);
	if (proxy != NULL && proxy->authorization != NULL)
		buf_printf(&head, "\r\nProxy-Authorization: %s",
			   proxy->authorization);
	buf_puts(&head, "\r\nUser-Agent: swarm\r\n" HTTP_CLOSE);
	if (ask->accept != NULL)
		buf_printf(&head, "Accept: %s\r\n", ask->accept);
	if (ask->authorization != NULL)
		buf_printf(&head, "Authorization: %s\r\n", ask->authorization);
	if (ask->from > 0)
		buf_printf(&head, "Range: bytes=%llu-\r\n",
			   (unsigned long long)ask->from);
	http_io_request(f->io, str_or(ask->method, "GET"), buf_cstr(&target),
			buf_cstr(&head), ask->body);
}

static int
next_event(struct fetch *f, struct http_parsed *ret, struct err *e)
{
	int r = http_io_next(f->io, ret, e);

	return r == -EBADMSG && ret->event == HTTP_BAD
		       ? err_wrap(e, r, "its response is not HTTP")
		       : r;
}

int
fetch_open(const struct dial_config *s, const struct fetch_ask *ask,
	   struct fetch **ret, struct err *e)
{
	struct fetch *f = mem_new(sizeof(*f));
	struct http_parsed got = { 0 };
	int r = fetch_conn_open(s, ask->url, &f->conn, e);

	if (r == 0) {
		f->io = fetch_conn_io(f->conn);
		put_request(f, ask);
		r = next_event(f, &got, e);
		(void)http_io_stop_sending(f->io);
	}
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
	fetch_conn_close(f->conn);
	mem_free(f);
}

const struct http_head *
fetch_head(const struct fetch *f)
{
	return http_parser_head(f->io->parser);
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
				       "its response is longer than %zu bytes",
				       max);
		buf_put(ret, p, len);
	}
	return r;
}
