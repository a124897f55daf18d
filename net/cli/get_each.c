/*
 * get_each.c - reads a long JSON list while it arrives, one element at a time:
 * the client works while the daemon writes, and never holds the whole list.
 */
#include <errno.h>
#include <jansson.h>

#include "core/base/buf.h"
#include "net/cli/command.h"

struct reader {
	void (*each)(void *ctx, const json_t *v);
	void *ctx;
	struct buf rest; /* the part that is not read yet */
	size_t start;	 /* in rest: of the element that is being scanned */
	size_t at;	 /* in rest: how far it was scanned */
	unsigned depth;	 /* of the element's brackets at that point */
	bool in_element, in_string, escaped;
	bool begun, ended, bad;
	bool needs_comma; /* before the next element */
};

/* Scans what is between elements. Returns true at the start of one, which is an
 * object or a list. */
static bool
find_element(struct reader *r)
{
	for (; r->at < r->rest.len && !r->bad; r->at++) {
		char c = r->rest.p[r->at];

		if (r->begun && !r->ended && !r->needs_comma &&
		    (c == '{' || c == '['))
			return true;
		if (c == '[' && !r->begun)
			r->begun = true;
		else if (c == ']' && r->begun && !r->ended)
			r->ended = true;
		else if (c == ',' && r->needs_comma)
			r->needs_comma = false;
		else if (c != ' ' && c != '\t' && c != '\r' && c != '\n')
			r->bad = true;
	}
	return false;
}

/* Returns true at the end of the element. */
static bool
scan_element(struct reader *r)
{
	while (r->at < r->rest.len) {
		char c = r->rest.p[r->at++];

		if (r->escaped) {
			r->escaped = false;
		} else if (r->in_string) {
			r->escaped = c == '\\';
			r->in_string = c != '"';
		} else if (c == '"') {
			r->in_string = true;
		} else if (c == '{' || c == '[') {
			r->depth++;
		} else if (c == '}' || c == ']') {
			if (--r->depth == 0)
				return true;
		}
	}
	return false;
}

static void
take_element(struct reader *r)
{
	json_t *v = json_loadb(r->rest.p + r->start, r->at - r->start, 0, NULL);

	r->bad = v == NULL;
	r->needs_comma = true;
	if (v != NULL)
		r->each(r->ctx, v);
	json_decref(v);
}

static bool
on_piece(void *ctx, const void *p, size_t len)
{
	struct reader *r = ctx;
	size_t done;

	buf_put(&r->rest, p, len);
	while (r->in_element || find_element(r)) {
		if (!r->in_element)
			r->start = r->at;
		r->in_element = !scan_element(r);
		if (r->in_element)
			break;
		take_element(r);
	}
	done = r->in_element ? r->start : r->at;
	buf_drop(&r->rest, done);
	r->start = 0;
	r->at -= done;
	return !r->bad;
}

int
cli_get_each(struct cli *cli, const char *path,
	     void (*each)(void *ctx, const json_t *v), void *ctx, struct err *e)
{
	struct reader r = { .each = each, .ctx = ctx };
	struct buf body = { 0 };
	const struct http_exchange x = {
		.method = "GET", .path = path, .piece = on_piece, .ctx = &r
	};
	int rc = cli_exchange(cli, &x, &body, e);

	if (r.bad || (rc == 0 && !r.ended))
		rc = err_set(
			e, -EPROTO,
			"The daemon's response to %s is not a list in JSON",
			path);
	buf_fini(&body);
	buf_fini(&r.rest);
	return rc;
}
