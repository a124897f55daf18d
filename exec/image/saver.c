/* saver.c - writes image archives; see saver.h. */
#include "exec/image/saver.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/ustar.h"
#include "core/model/image/load.h"
#include "core/protocol/oci.h"
#include "core/codec/strings.h"
#include "exec/archive/digest.h"
#include "exec/image/name.h"
#include "exec/image/load/spool.h"
#include "exec/archive/tar_split.h"
#include "exec/os/fs.h"

#define BLOBS "blobs/sha256/"
#define PIECE_SIZE (256 * 1024)

struct text {
	const char *p;
	size_t len;
	char hex[DIGEST_HEX_LEN + 1];
};
struct saved {
	const struct send_image *order;
	struct text config, manifest;
	struct text pinned; /* the original manifest; p may be NULL */
	struct text pulled_index, pulled_manifest; /* p may be NULL */
	struct strings diff_ids;
};
struct saver {
	int dir, fd;
	struct arena a;
	struct saved *images;
	size_t count;
	struct strings layers; /* hex digests, each once */
	bool begun;
	char *piece; /* PIECE_SIZE bytes */
};

static void
put_descriptor(struct json *w, const char *type, const char *hex, uint64_t size,
	       struct arena *a)
{
	json_put_str(w, "mediaType", type);
	json_put_str(w, "digest", arena_printf(a, DIGEST_PREFIX "%s", hex));
	json_put_u64(w, "size", size);
}

static void
set_text(struct saver *s, const struct buf *from, struct text *ret)
{
	ret->p = arena_strndup(&s->a, from->p, from->len);
	ret->len = from->len;
	digest_of(from->p, from->len, ret->hex);
}

/* ---- what is saved --------------------------------------------------- */

static int
read_blob(struct saver *s, const char *digest, struct text *ret, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	char name[sizeof(BLOBS) + DIGEST_HEX_LEN];
	int r;

	snprintf(name, sizeof(name), BLOBS "%s",
		 str_or(digest_hex_part(digest), "-"));
	r = fs_read_at(s->dir, name, SPOOL_TEXT_MAX, &text, e);
	if (r == 0)
		set_text(s, &text, ret);
	return r;
}

static int
read_config(struct saver *s, struct saved *it, struct err *e)
{
	struct oci_image image;
	int r = read_blob(s, it->order->id, &it->config, e);

	if (r == 0)
		r = model_json_read_loose(&oci_image_type, it->config.p,
					  it->config.len, &s->a, &image, e);
	if (r < 0)
		return r;
	it->diff_ids = image.rootfs.diff_ids;
	return 0;
}

static int
layer_size(struct saver *s, const char *diff_id, uint64_t *ret, struct err *e)
{
	const char *hex = digest_hex_part(diff_id);
	struct tar_split *stream;
	int r;

	if (hex == NULL)
		return err_set(e, -EIO, "it has the layer \"%.80s\"", diff_id);
	r = tar_split_open(s->dir, hex, &stream, e);
	if (r < 0)
		return r;
	*ret = tar_split_size(stream);
	tar_split_close(stream);
	if (!strings_has(&s->layers, hex))
		strings_add(&s->layers, &s->a, hex);
	return 0;
}

/* The layers are not compressed in the archive, so its manifest differs from
 * that in a registry. */
static int
make_manifest(struct saver *s, struct saved *it, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	struct json w = { .out = &text };
	int r = 0;

	json_open(&w, '{');
	json_put_u64(&w, "schemaVersion", 2);
	json_put_str(&w, "mediaType", OCI_MEDIA_MANIFEST);
	json_put_open(&w, "config", '{');
	put_descriptor(&w, OCI_MEDIA_CONFIG, it->config.hex, it->config.len,
		       &s->a);
	json_close(&w, '}');
	json_put_open(&w, "layers", '[');
	for (uint32_t i = 0; r == 0 && i < it->diff_ids.count; i++) {
		uint64_t size = 0;

		r = layer_size(s, it->diff_ids.v[i], &size, e);
		json_open(&w, '{');
		put_descriptor(&w, OCI_MEDIA_LAYER,
			       str_or(digest_hex_part(it->diff_ids.v[i]), ""),
			       size, &s->a);
		json_close(&w, '}');
	}
	json_close(&w, ']');
	json_close(&w, '}');
	set_text(s, &text, &it->manifest);
	return r;
}

/* An image is complete without these blobs. */
static void
read_origin(struct saver *s, struct saved *it)
{
	const char *by = image_digest(it->order->pulled_by, NULL);
	struct err ignored;

	(void)read_blob(s, str_or(it->order->pulled_manifest, ""),
			&it->pulled_manifest, &ignored);
	if (by != NULL && !str_eq(by, it->order->pulled_manifest))
		(void)read_blob(s, by, &it->pulled_index, &ignored);
}

static int
find_images(struct saver *s, const struct send_order *order, struct err *e)
{
	s->count = order->images.count;
	s->images = arena_array(&s->a, s->count, sizeof(*s->images));
	for (size_t i = 0; i < s->count; i++) {
		struct saved *it = &s->images[i];
		int r;

		it->order = &order->images.v[i];
		r = read_config(s, it, e);
		if (r == 0)
			r = make_manifest(s, it, e);
		if (r == 0 && !str_empty(it->order->pinned))
			r = read_blob(s, image_digest(it->order->pinned, NULL),
				      &it->pinned, e);
		if (r == 0 && !str_empty(it->order->pulled_by))
			read_origin(s, it);
		if (r < 0)
			return err_wrap(
				e, r, "cannot save %s",
				it->order->names.count > 0
					? name_familiar(it->order->names.v[0],
							&s->a)
					: it->order->id);
	}
	return 0;
}

/* ---- the archive's lists --------------------------------------------- */

/* name is NULL for an image without a tag. */
static void
put_index_entry(struct saver *s, struct json *w, const struct saved *it,
		const char *name)
{
	json_open(w, '{');
	put_descriptor(w, OCI_MEDIA_MANIFEST, it->manifest.hex,
		       it->manifest.len, &s->a);
	if (name == NULL && it->pinned.p == NULL &&
	    str_empty(it->order->pulled_by)) {
		json_close(w, '}');
		return;
	}
	json_put_open(w, "annotations", '{');
	if (name != NULL) {
		json_put_str(w, "io.containerd.image.name", name);
		json_put_str(w, "org.opencontainers.image.ref.name",
			     str_or(strrchr(name, ':'), ":") + 1);
	}
	if (it->pinned.p != NULL)
		json_put_str(w, OCI_ANNOTATION_PINNED, it->order->pinned);
	if (!str_empty(it->order->pulled_by))
		json_put_str(w, OCI_ANNOTATION_PULLED, it->order->pulled_by);
	if (it->pulled_manifest.p != NULL)
		json_put_str(w, OCI_ANNOTATION_PULLED_MANIFEST,
			     it->order->pulled_manifest);
	json_close(w, '}');
	json_close(w, '}');
}

static void
make_index(struct saver *s, struct buf *out)
{
	struct json w = { .out = out };

	json_open(&w, '{');
	json_put_u64(&w, "schemaVersion", 2);
	json_put_str(&w, "mediaType", OCI_MEDIA_INDEX);
	json_put_open(&w, "manifests", '[');
	for (size_t i = 0; i < s->count; i++) {
		const struct saved *it = &s->images[i];

		for (uint32_t k = 0; k < it->order->names.count; k++)
			put_index_entry(s, &w, it, it->order->names.v[k]);
		if (it->order->names.count == 0)
			put_index_entry(s, &w, it, NULL);
	}
	json_close(&w, ']');
	json_close(&w, '}');
}

static void
put_tags(struct saver *s, struct json *w, const struct strings *names)
{
	json_key(w, "RepoTags");
	if (names->count == 0) {
		json_nil(w);
		return;
	}
	json_open(w, '[');
	for (uint32_t i = 0; i < names->count; i++)
		json_str(w, name_familiar(names->v[i], &s->a));
	json_close(w, ']');
}

static void
make_list(struct saver *s, struct buf *out)
{
	struct json w = { .out = out };

	json_open(&w, '[');
	for (size_t i = 0; i < s->count; i++) {
		const struct saved *it = &s->images[i];

		json_open(&w, '{');
		json_put_str(&w, "Config",
			     arena_printf(&s->a, BLOBS "%s", it->config.hex));
		put_tags(s, &w, &it->order->names);
		json_put_open(&w, "Layers", '[');
		for (uint32_t k = 0; k < it->diff_ids.count; k++)
			json_str(&w, arena_printf(&s->a, BLOBS "%s",
						  digest_hex_part(
							  it->diff_ids.v[k])));
		json_close(&w, ']');
		json_close(&w, '}');
	}
	json_close(&w, ']');
}

/* ---- writing --------------------------------------------------------- */

static int
put(struct saver *s, const void *p, size_t len, struct err *e)
{
	s->begun = s->begun || len > 0;
	while (len > 0) {
		ssize_t n = write(s->fd, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_set(e, -ECANCELED,
				       "the archive is not read: %s",
				       strerror(errno));
		p = (const char *)p + n;
		len -= (size_t)n;
	}
	return 0;
}

static int
put_head(struct saver *s, const char *name, uint64_t size, struct err *e)
{
	char head[USTAR_BLOCK];

	ustar_head(head, name, size);
	return put(s, head, sizeof(head), e);
}

static int
put_padding(struct saver *s, uint64_t size, struct err *e)
{
	static const char zeros[USTAR_BLOCK];

	return put(s, zeros, ustar_padding(size), e);
}

static int
put_text(struct saver *s, const char *name, const char *p, size_t len,
	 struct err *e)
{
	int r = put_head(s, name, len, e);

	if (r == 0)
		r = put(s, p, len, e);
	return r < 0 ? r : put_padding(s, len, e);
}

static int
put_blob(struct saver *s, const struct text *t, struct err *e)
{
	return put_text(s, arena_printf(&s->a, BLOBS "%s", t->hex), t->p,
			t->len, e);
}

static int
put_blobs(struct saver *s, const struct saved *it, struct err *e)
{
	const struct text *originals[] = { &it->pinned, &it->pulled_index,
					   &it->pulled_manifest };
	int r = put_blob(s, &it->config, e);

	if (r == 0)
		r = put_blob(s, &it->manifest, e);
	for (size_t i = 0; r == 0 && i < ARRAY_LEN(originals); i++)
		if (originals[i]->p != NULL &&
		    !str_eq(originals[i]->hex, it->manifest.hex))
			r = put_blob(s, originals[i], e);
	return r;
}

static int
put_layer(struct saver *s, const char *hex, struct err *e)
{
	struct tar_split *stream;
	uint64_t size;
	size_t len = 1;
	int r = tar_split_open(s->dir, hex, &stream, e);

	if (r < 0)
		return r;
	size = tar_split_size(stream);
	r = put_head(s, arena_printf(&s->a, BLOBS "%s", hex), size, e);
	while (r == 0 && len > 0) {
		r = tar_split_read(stream, s->piece, PIECE_SIZE, &len, e);
		if (r == 0)
			r = put(s, s->piece, len, e);
	}
	tar_split_close(stream);
	return r < 0 ? r : put_padding(s, size, e);
}

/* The lists come first, so that a reader knows what the layers are for. */
static int
put_lists(struct saver *s, struct err *e)
{
	static const char layout[] = "{\"imageLayoutVersion\":\"1.0.0\"}";
	owned(buf_fini) struct buf index = { 0 }, list = { 0 };
	int r = put_text(s, "oci-layout", layout, sizeof(layout) - 1, e);

	make_index(s, &index);
	make_list(s, &list);
	if (r == 0)
		r = put_text(s, "index.json", index.p, index.len, e);
	if (r == 0)
		r = put_text(s, "manifest.json", list.p, list.len, e);
	return r;
}

static int
put_all(struct saver *s, struct err *e)
{
	static const char end[2 * USTAR_BLOCK];
	int r = put_lists(s, e);

	if (r == 0)
		r = put_head(s, "blobs/", 0, e);
	if (r == 0)
		r = put_head(s, BLOBS, 0, e);
	for (size_t i = 0; r == 0 && i < s->count; i++)
		r = put_blobs(s, &s->images[i], e);
	for (uint32_t i = 0; r == 0 && i < s->layers.count; i++)
		r = put_layer(s, s->layers.v[i], e);
	return r < 0 ? r : put(s, end, sizeof(end), e);
}

int
images_save(int dir, const struct send_order *order, int fd, bool *ret_begun,
	    struct err *e)
{
	struct saver s = { .dir = dir, .fd = fd };
	int r;

	arena_init(&s.a);
	s.piece = mem_new(PIECE_SIZE);
	r = find_images(&s, order, e);
	if (r == 0)
		r = put_all(&s, e);
	*ret_begun = s.begun;
	mem_free(s.piece);
	arena_fini(&s.a);
	return r;
}
