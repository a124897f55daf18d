/* archive_manifest.c - the manifest of a planned image; see archive.h. */
#include <string.h>

#include "core/base/buf.h"
#include "core/base/json.h"
#include "exec/image/load/archive.h"
#include "exec/image/load/spool.h"

void
archive_set_manifest(struct arena *a, struct image_plan *it, const char *type,
		     const char *text, size_t len)
{
	char hex[DIGEST_HEX_LEN + 1];

	digest_of(text, len, hex);
	it->manifest = text;
	it->manifest_len = len;
	it->manifest_type = type;
	it->manifest_digest = arena_printf(a, DIGEST_PREFIX "%s", hex);
}

static void
add_descriptor(struct json *w, const char *type, const struct member *m)
{
	char digest[DIGEST_TEXT_LEN + 1];

	memcpy(digest, DIGEST_PREFIX, sizeof(DIGEST_PREFIX) - 1);
	memcpy(digest + sizeof(DIGEST_PREFIX) - 1, m->hex, sizeof(m->hex));
	json_open(w, '{');
	json_put_str(w, "mediaType", type);
	json_put_str(w, "digest", digest);
	json_put_u64(w, "size", m->size);
	json_close(w, '}');
}

void
archive_make_manifest(struct image_plan *it, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct json w = { .out = &text };

	json_open(&w, '{');
	json_put_u64(&w, "schemaVersion", 2);
	json_put_str(&w, "mediaType", OCI_MEDIA_MANIFEST);
	json_key(&w, "config");
	add_descriptor(&w, OCI_MEDIA_CONFIG, it->config);
	json_put_open(&w, "layers", '[');
	for (uint32_t i = 0; i < it->image.rootfs.diff_ids.count; i++)
		add_descriptor(&w, OCI_MEDIA_LAYER, it->layers[i]);
	json_close(&w, ']');
	json_close(&w, '}');
	archive_set_manifest(a, it, OCI_MEDIA_MANIFEST,
			     arena_strndup(a, text.p, text.len), text.len);
}
