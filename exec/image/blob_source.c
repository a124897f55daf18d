/* blob_source.c - see blob_source.h. */
#include "exec/image/blob_source.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/secret_data.h"
#include "exec/archive/digest.h"
#include "exec/image/index.h"
#include "exec/archive/tar_split.h"
#include "exec/os/fs.h"

#define TEXT_MAX (UINT32_C(64) << 20)

struct blob_source {
	int dir;
	struct arena a;
	struct image_index index;
};

/* A text, or the stream of a layer. */
struct blob_source_item {
	struct buf text;
	size_t at;
	struct tar_split *stream; /* NULL: a text */
};

int
blob_source_open(int dir, struct blob_source **ret, struct err *e)
{
	struct blob_source *s = mem_new(sizeof(*s));
	int r;

	s->dir = dir;
	arena_init(&s->a);
	r = index_read(dir, &s->a, &s->index, e);
	if (r < 0)
		blob_source_close(s);
	else
		*ret = s;
	return r;
}

void
blob_source_close(struct blob_source *s)
{
	if (s == NULL)
		return;
	arena_fini(&s->a);
	mem_free(s);
}

static int
open_text(struct blob_source *s, const char *digest,
	  struct blob_source_item **ret, struct err *e)
{
	char path[sizeof("blobs/sha256/") + DIGEST_HEX_LEN];
	struct blob_source_item *i = mem_new(sizeof(*i));
	int r;

	snprintf(path, sizeof(path), "blobs/sha256/%s",
		 digest_hex_part(digest));
	r = fs_read_at(s->dir, path, TEXT_MAX, &i->text, e);
	if (r < 0)
		blob_source_item_close(i);
	else
		*ret = i;
	return r;
}

/* ---- manifests ------------------------------------------------------- */

static bool
was_pulled_by(const struct image_record *r, const char *digest)
{
	for (uint32_t i = 0; i < r->digests.count; i++) {
		const char *at = strchr(r->digests.v[i], '@');

		if (at != NULL && str_eq(at + 1, digest))
			return true;
	}
	return false;
}

static int
no_such(const char *what, struct err *e)
{
	return err_set(e, -ENOENT, "there is no %.80s", what);
}

/* Returns the digest of the manifest or index that a digest means, or NULL. */
static const char *
by_digest(const struct image_record *r, const char *digest)
{
	if (was_pulled_by(r, digest))
		return digest;
	return str_eq(digest, r->manifest_digest) || str_eq(digest, r->id)
		       ? r->manifest_digest
		       : NULL;
}

int
blob_source_manifest(struct blob_source *s, const char *name,
		     const char *reference, struct blob_source_item **ret,
		     struct err *e)
{
	const char *tag = arena_printf(&s->a, "%s:%s", name, reference);
	const char *found = NULL, *meant = NULL;

	if (digest_hex_part(reference) == NULL &&
	    secret_data_is_files_image(name))
		return no_such(tag, e);
	for (uint32_t i = 0; found == NULL && i < s->index.images.count; i++) {
		const struct image_record *r = &s->index.images.v[i];

		if (digest_hex_part(reference) != NULL)
			found = by_digest(r, reference);
		else if (strings_has(&r->tags, tag))
			found = r->manifest_digest;
		else if (strings_has(&r->meant, tag))
			meant = r->manifest_digest;
	}
	found = str_or(found, meant);
	return found == NULL ? no_such(tag, e) : open_text(s, found, ret, e);
}

/* ---- blobs ----------------------------------------------------------- */

static int
open_layer(struct blob_source *s, const char *hex,
	   struct blob_source_item **ret, struct err *e)
{
	struct tar_split *stream;
	int r = tar_split_open(s->dir, hex, &stream, e);

	if (r < 0)
		return r;
	*ret = mem_new(sizeof(**ret));
	(*ret)->stream = stream;
	return 0;
}

int
blob_source_blob(struct blob_source *s, const char *digest,
		 struct blob_source_item **ret, struct err *e)
{
	const char *hex = digest_hex_part(digest);

	if (hex == NULL)
		return no_such(digest, e);
	if (index_layer(&s->index, hex) != NULL)
		return open_layer(s, hex, ret, e);
	if (index_image(&s->index, digest) != NULL)
		return open_text(s, digest, ret, e);
	return no_such(digest, e);
}

/* ---- reading --------------------------------------------------------- */

uint64_t
blob_source_item_size(const struct blob_source_item *i)
{
	return i->stream != NULL ? tar_split_size(i->stream) : i->text.len;
}

int
blob_source_item_read(struct blob_source_item *i, void *p, size_t cap,
		      size_t *ret_len, struct err *e)
{
	size_t len = min_u64(cap, i->text.len - i->at);

	if (i->stream != NULL)
		return tar_split_read(i->stream, p, cap, ret_len, e);
	if (len > 0)
		memcpy(p, i->text.p + i->at, len);
	i->at += len;
	*ret_len = len;
	return 0;
}

void
blob_source_item_close(struct blob_source_item *i)
{
	tar_split_close(i->stream);
	buf_fini(&i->text);
	mem_free(i);
}
