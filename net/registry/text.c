/*
 * text.c - reads manifests, indexes and configurations from a registry, and
 * checks them; see text.h.
 */
#include "net/registry/text.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "net/registry/mirror.h"

#define SHA "sha256:"
#define HEX_LEN 64
/* Few, so that a mistyped name fails soon. */
#define TRIES 2
#define BLOB_BYTES_MAX (INT64_C(20) << 30)
#define ACCEPT                                                                 \
	OCI_MEDIA_INDEX ", " OCI_MEDIA_MANIFEST ", " DOCKER_MEDIA_LIST         \
			", " DOCKER_MEDIA_MANIFEST

/* ---- digests --------------------------------------------------------- */

const char *
sha256_hex(const char *digest)
{
	const char *hex = digest == NULL ? "" : digest + strlen(SHA);

	return str_starts(digest, SHA) && strlen(hex) == HEX_LEN &&
			       strspn(hex, "0123456789abcdef") == HEX_LEN
		       ? hex
		       : NULL;
}

const char *
sha256_text(const struct sha256 *sha, struct arena *a)
{
	unsigned char sum[SHA256_LEN];
	char *digest = arena_alloc(a, strlen(SHA) + HEX_LEN + 1);

	sha256_get(sha, sum);
	memcpy(digest, SHA, strlen(SHA));
	str_hex(sum, sizeof(sum), digest + strlen(SHA));
	return digest;
}

int
sha256_check(const char *want, const char *got, struct err *e)
{
	if (str_eq(want, got))
		return 0;
	return err_set(e, -EBADMSG,
		       "the registry sent other data than %s: its digest is %s",
		       want, got);
}

int
descriptor_check(const struct oci_descriptor *d, struct err *e)
{
	if (sha256_hex(d->digest) == NULL)
		return err_set(e, -EPROTO,
			       "the digest \"%.80s\" is not a SHA-256 digest",
			       str_or(d->digest, ""));
	if (d->size < 0 || d->size > BLOB_BYTES_MAX)
		return err_set(e, -EFBIG,
			       "%s has %lld bytes, and more than 20 GiB are "
			       "not allowed",
			       d->digest, (long long)d->size);
	return 0;
}

/* ---- manifests and configurations ------------------------------------ */

static const char *
digest_of_text(const char *p, size_t len, struct arena *a)
{
	struct sha256 sha;

	sha256_init(&sha);
	sha256_put(&sha, p, len);
	return sha256_text(&sha, a);
}

void
text_know(struct registry *r, const struct strings *texts)
{
	for (uint32_t i = 0; i < texts->count; i++)
		r->known = kvs_with(
			&r->known, &r->a,
			digest_of_text(texts->v[i], strlen(texts->v[i]), &r->a),
			texts->v[i]);
}

static bool
find_known(const struct registry *r, const char *digest, struct text *ret)
{
	const char *p = digest != NULL ? kvs_get(&r->known, digest) : NULL;

	if (p != NULL)
		*ret = (struct text){ p, strlen(p), digest, NULL };
	return p != NULL;
}

static int
read_once(struct registry *r, const struct session_ask *ask, struct buf *ret,
	  struct err *e)
{
	struct fetch *f;
	int code = session_get(r, ask, &f, e);

	if (code < 0)
		return code;
	buf_clear(ret);
	code = fetch_all(f, MANIFEST_MAX, ret, e);
	fetch_close(f);
	return code;
}

static int
read_checked(struct registry *r, const struct session_ask *ask,
	     const char *digest, struct text *ret, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	int code = read_once(r, ask, &text, e);

	for (int n = 1; session_may_retry(code) && n < TRIES; n++) {
		code = session_pause(r, n, e);
		if (code == 0)
			code = read_once(r, ask, &text, e);
	}
	if (code < 0)
		return code;
	ret->digest = digest_of_text(text.p, text.len, &r->a);
	ret->p = arena_strndup(&r->a, buf_cstr(&text), text.len);
	ret->len = text.len;
	return digest != NULL ? sha256_check(digest, ret->digest, e) : 0;
}

/* A mirror may send anything. Returns whether to ask again, without it. */
static bool
leave_mirror(struct registry *r, int code)
{
	return code < 0 && code != -ECANCELED && mirrors_drop(r);
}

int
text_read(struct registry *r, const struct session_ask *ask, const char *digest,
	  struct text *ret, struct err *e)
{
	int code;

	if (find_known(r, digest, ret))
		return 0;
	do
		code = read_checked(r, ask, digest, ret, e);
	while (leave_mirror(r, code));
	return code;
}

/* Returns whether a text has parts of a manifest and of an index, or a type
 * that does not fit its parts. */
static bool
is_ambiguous(struct registry *r, const struct text *t,
	     const struct oci_index *index)
{
	const struct oci_descriptor type = { .media_type = index->media_type };
	bool has_images = index->manifests.count > 0, has_layers;
	struct oci_manifest m;
	struct err ignored;

	/* The reader of that part will report what is wrong with it. */
	if (model_json_read_loose(&oci_manifest_type, t->p, t->len, &r->a, &m,
				  &ignored) < 0)
		return false;
	has_layers = m.layers.count > 0 || !str_empty(m.config.digest);
	if (str_empty(index->media_type))
		return has_images && has_layers;
	return oci_is_index(&type) ? has_layers : has_images;
}

/*
 * Docker Hub counts each GET of a manifest against its limit, but no HEAD.
 * Returns 1 if the tag means a text that this host has or expects, and 0 if GET
 * is needed, which also tells why a request is refused.
 */
static int
is_unchanged(struct registry *r, struct session_ask ask, struct text *ret,
	     struct err *e)
{
	struct fetch *f;
	int code;

	if ((r->known.count == 0 && str_empty(r->expected)) ||
	    r->mirror != NULL)
		return 0;
	ask.method = "HEAD";
	code = session_get(r, &ask, &f, e);
	if (code < 0)
		return code == -ECANCELED || code == -ETIMEDOUT ? code : 0;
	code = find_known(r, arena_strdup(&r->a, fetch_head(f)->digest), ret);
	if (code == 0 && !str_empty(r->expected) &&
	    str_eq(fetch_head(f)->digest, r->expected)) {
		*ret = (struct text){ .digest = r->expected, .media_type = "" };
		code = 1;
	}
	fetch_close(f);
	return code;
}

static int
read_manifest(struct registry *r, const char *reference, const char *digest,
	      struct text *ret, struct oci_index *ret_index, struct err *e)
{
	struct session_ask ask = {
		.what = "image: check its name and tag",
		.path = arena_printf(&r->a, "manifests/%s", reference),
		.accept = ACCEPT,
	};
	int code = digest == NULL ? is_unchanged(r, ask, ret, e) : 0;

	if (code == 0)
		code = text_read(r, &ask, digest, ret, e);
	if (code < 0 || ret->p == NULL)
		return code < 0 ? code : 0;
	if (model_json_read_loose(&oci_index_type, ret->p, ret->len, &r->a,
				  ret_index, e) < 0)
		return err_wrap(e, -EPROTO,
				"the registry's response is not a manifest");
	if (ret_index->schema_version != 2)
		return err_set(e, -EPROTO,
			       "the image is in Docker's old format, schema 1, "
			       "which is not supported: push it again with a "
			       "newer client");
	if (is_ambiguous(r, ret, ret_index))
		return err_set(e, -EPROTO,
			       "the registry's response is both an image and "
			       "an index, which is rejected as ambiguous");
	ret->media_type =
		str_or(ret_index->media_type, ret_index->manifests.count > 0
						      ? OCI_MEDIA_INDEX
						      : OCI_MEDIA_MANIFEST);
	return 0;
}

int
manifest_read(struct registry *r, const char *reference, const char *digest,
	      struct text *ret, struct oci_index *ret_index, struct err *e)
{
	int code;

	do
		code = read_manifest(r, reference, digest, ret, ret_index, e);
	while (leave_mirror(r, code));
	return code;
}
