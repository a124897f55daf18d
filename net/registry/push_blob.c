/* push_blob.c - sends blobs and manifests, and finds those that the registry
 * has; see push_impl.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "net/registry/push_impl.h"

#define OCTETS "application/octet-stream"

const char *
push_same_host(struct push *p, const char *repository)
{
	const char *slash = strchr(repository, '/');
	size_t len = slash != NULL ? (size_t)(slash - repository) : 0;

	if (slash == NULL || strlen(p->r->ref.domain) != len ||
	    memcmp(repository, p->r->ref.domain, len) != 0 ||
	    str_eq(slash + 1, p->r->ref.path))
		return NULL;
	return slash + 1;
}

/* Sends a request again while that may help. */
static int
ask(struct push *p, const struct session_ask *what, struct fetch **ret,
    struct err *e)
{
	int code = session_get(p->r, what, ret, e);

	for (int i = 1; session_may_retry(code) && i < SESSION_TRIES; i++) {
		struct err stop;

		if (session_pause(p->r, i, &stop) < 0)
			return -ECANCELED;
		code = session_get(p->r, what, ret, e);
	}
	return code;
}

/* ---- what the registry has ------------------------------------------- */

int
blob_exists(struct push *p, const char *digest, struct err *e)
{
	struct session_ask what = {
		.what = "blob",
		.method = "HEAD",
		.path = arena_printf(&p->r->a, "blobs/%s", digest),
	};
	struct fetch *f;
	int code = ask(p, &what, &f, e);

	if (code == 0)
		fetch_close(f);
	/* The answer to HEAD has no reason, and some registries refuse the
	 * method. The upload finds out more. */
	if (code == -ENOENT || code == -EACCES || code == -EPROTO)
		return 0;
	return code == 0 ? 1 : code;
}

int
blob_mount(struct push *p, const char *digest, const char *from, struct err *e)
{
	owned(buf_fini) struct buf path = { 0 };
	struct session_ask what = { .what = "repository", .method = "POST" };
	struct fetch *f;
	int code;

	buf_printf(&path, "blobs/uploads/?mount=%s&from=", digest);
	url_put_escaped(from, &path);
	what.path = buf_cstr(&path);
	code = ask(p, &what, &f, e);
	/* The login may not be for that repository: then send the blob. */
	if (code == -EACCES || code == -ENOENT || code == -EPROTO)
		return 0;
	if (code < 0)
		return code;
	/* Otherwise the registry has begun an upload, which expires. */
	code = fetch_head(f)->status == 201;
	fetch_close(f);
	return code;
}

/* ---- uploads --------------------------------------------------------- */

/* Takes the address for the next request from an answer. */
static int
next_url(struct push *p, struct fetch *f, struct url *url, struct err *e)
{
	const char *location = fetch_head(f)->location;
	struct url to = { 0 };
	int code;

	/* Some leave out the first slash of a whole path. */
	if (str_starts(location, "v2/"))
		location = arena_printf(&p->r->a, "/%s", location);
	code = *location == '\0'
		       ? err_set(e, -EPROTO, "its response has no Location")
		       : url_parse(location, url, &p->r->a, &to, e);
	/* A registry behind a proxy may not know that it is reached by TLS. */
	if (code == 0 && url->tls && !to.tls && str_eq(to.host, url->host)) {
		to.tls = true;
		to.port = url->port;
	}
	if (code == 0 && url->tls && !to.tls)
		code = err_set(e, -EPROTO, "it wants the data over plain HTTP");
	if (code == 0)
		*url = to;
	fetch_close(f);
	return code;
}

static int
begin_upload(struct push *p, struct url *ret, struct err *e)
{
	struct session_ask what = { .what = "repository",
				    .method = "POST",
				    .path = "blobs/uploads/" };
	struct fetch *f;
	int code = ask(p, &what, &f, e);

	*ret = p->r->origin;
	ret->target =
		arena_printf(&p->r->a, "/v2/%s/%s", p->r->ref.path, what.path);
	return code < 0 ? code : next_url(p, f, ret, e);
}

/* The upload's address may have a query. */
static int
end_upload(struct push *p, struct url *url, const char *digest,
	   const struct http_body *body, struct err *e)
{
	struct session_ask what = {
		.what = "upload", .method = "PUT", .url = url, .body = body
	};
	struct fetch *f;
	int code;

	url->target = arena_printf(&p->r->a, "%s%cdigest=%s", url->target,
				   strchr(url->target, '?') != NULL ? '&' : '?',
				   digest);
	code = session_get(p->r, &what, &f, e);
	if (code == 0)
		fetch_close(f);
	return code;
}

static int
send_text(struct push *p, const struct push_text *t, struct err *e)
{
	const struct http_body body = { .type = OCTETS,
					.p = t->p,
					.len = t->len };
	struct url url;
	int code = begin_upload(p, &url, e);

	return code < 0 ? code : end_upload(p, &url, t->digest, &body, e);
}

/* ---- layers ---------------------------------------------------------- */

struct sending {
	struct push *p;
	void *layer;
	const char *hex;
	struct sha256 sha;
	uint64_t size;
};

static int
next_piece(void *ctx, const void **ret, size_t *ret_len, struct err *e)
{
	struct sending *s = ctx;
	const struct push_source *from = s->p->source;
	uint64_t total, done;
	int code = from->read(s->layer, ret, ret_len, e);

	if (code < 0)
		return code;
	sha256_put(&s->sha, *ret, *ret_len);
	s->size += *ret_len;
	from->progress(s->layer, &total, &done);
	output_progress(&s->p->out, NEWS_PUSHING, s->hex, done, total);
	return 0;
}

/* The digest is known when everything was sent. */
static int
send_layer(struct push *p, const char *hex, struct layer_form *ret,
	   struct err *e)
{
	struct sending s = { .p = p, .hex = hex };
	const struct http_body body = { .type = OCTETS,
					.next = next_piece,
					.ctx = &s };
	struct url url;
	struct session_ask what = {
		.what = "upload", .method = "PATCH", .url = &url, .body = &body
	};
	struct fetch *f;
	int code = begin_upload(p, &url, e);

	if (code == 0)
		code = p->source->open(p->source->ctx, hex, &s.layer, e);
	if (code < 0)
		return code;
	sha256_init(&s.sha);
	code = session_get(p->r, &what, &f, e);
	p->source->close(s.layer);
	if (code == 0)
		code = next_url(p, f, &url, e);
	if (code < 0)
		return code;
	*ret = (struct layer_form){ .media_type = OCI_MEDIA_LAYER "+gzip",
				    .digest = sha256_text(&s.sha, &p->r->a),
				    .size = (int64_t)s.size };
	return end_upload(p, &url, ret->digest, NULL, e);
}

/* A broken upload restarts from the beginning, because few registries can
 * resume one. */
int
blob_send_layer(struct push *p, const char *hex, struct layer_form *ret,
		struct err *e)
{
	int code = send_layer(p, hex, ret, e);

	for (int i = 1; session_may_retry(code) && i < SESSION_TRIES; i++) {
		struct err stop;

		output_status(&p->out, hex, "Retrying");
		if (session_pause(p->r, i, &stop) < 0)
			return -ECANCELED;
		code = send_layer(p, hex, ret, e);
	}
	return code < 0 ? err_wrap(e, code, "layer %.12s", hex) : 0;
}

int
blob_send_text(struct push *p, const struct push_text *t, struct err *e)
{
	int code = send_text(p, t, e);

	for (int i = 1; session_may_retry(code) && i < SESSION_TRIES; i++) {
		struct err stop;

		if (session_pause(p->r, i, &stop) < 0)
			return -ECANCELED;
		code = send_text(p, t, e);
	}
	return code < 0 ? err_wrap(e, code, "the configuration") : 0;
}

int
manifest_send(struct push *p, const char *tag, const struct push_text *t,
	      struct err *e)
{
	const struct http_body body = { .type = t->media_type,
					.p = t->p,
					.len = t->len };
	struct session_ask what = {
		.what = "repository",
		.method = "PUT",
		.path = arena_printf(&p->r->a, "manifests/%s", tag),
		.body = &body,
	};
	struct fetch *f;
	int code = ask(p, &what, &f, e);

	if (code == 0)
		fetch_close(f);
	return code < 0 ? err_wrap(e, code, "the manifest") : 0;
}
