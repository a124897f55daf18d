/*
 * loader_import.c - makes an image of one layer from an archive with the files
 * of a root directory, as "docker import" does.
 */
#include <string.h>

#include "core/base/str.h"
#include "exec/image/load/loader_impl.h"
#include "exec/image/name.h"
#include "exec/image/load/spool.h"
#include "exec/archive/decompress.h"
#include "exec/archive/hasher.h"

#define LAYER_DIR "import"

static int
unpack(struct loader *l, struct arrival *a, struct member *m, struct err *e)
{
	int fd = l->config->in_fd;
	struct decompress *u = decompress_new(decompress_read_fd, &fd,
					      "the archive", &l->config->layer);
	struct hasher *h = hasher_new();
	int r;

	decompress_hash(u, h);
	r = loader_unpack(l, LAYER_DIR, u, &a->bytes, e);
	hasher_end(h, m->hex);
	m->size = decompress_bytes(u);
	decompress_free(u);
	a->dir = LAYER_DIR;
	m->layer = a;
	return r;
}

/* Writes the configuration with its history. */
static void
write_config(struct loader *l, struct image_plan *it)
{
	owned(buf_fini) struct buf text = { 0 }, past = { 0 };
	struct oci_step step = { .created = it->image.created,
				 .comment = it->image.comment };
	struct oci_past history = { .steps = { &step, 1 } };

	model_json_write(&oci_image_type, &it->image, &text);
	model_json_write(&oci_past_type, &history, &past);
	/* {"a":1} and {"b":2} become {"a":1,"b":2}. */
	it->config_text = arena_printf(&l->a, "%.*s,%s", (int)text.len - 1,
				       buf_cstr(&text), buf_cstr(&past) + 1);
	it->config_len = strlen(it->config_text);
}

static void
plan(struct loader *l, struct member *layer, struct image_plan *it)
{
	struct member *config = arena_alloc(&l->a, sizeof(*config));
	struct strings *ids = &it->image.rootfs.diff_ids;

	it->image.rootfs.type = "layers";
	strings_add(ids, &l->a,
		    arena_printf(&l->a, DIGEST_PREFIX "%s", layer->hex));
	it->layers = arena_array(&l->a, 1, sizeof(struct member *));
	it->layers[0] = layer;
	write_config(l, it);
	digest_of(it->config_text, it->config_len, config->hex);
	config->size = it->config_len;
	it->config = config;
	it->id = arena_printf(&l->a, DIGEST_PREFIX "%s", config->hex);
	archive_make_manifest(it, &l->a);
}

int
loader_import(struct loader *l, struct err *e)
{
	const struct loader_config *c = l->config;
	struct image_plan *it = arena_alloc(&l->a, sizeof(*it));
	struct member *layer = arena_alloc(&l->a, sizeof(*layer));
	struct arrival *a = arena_alloc(&l->a, sizeof(*a));
	struct image_ref ref;
	int r = model_json_read(&oci_image_type, c->order.import,
				strlen(c->order.import), &l->a, &it->image, e);

	if (r == 0)
		r = unpack(l, a, layer, e);
	if (r == 0 && !str_empty(c->order.name))
		r = image_ref_parse(c->order.name, &l->a, &ref, e);
	if (r < 0)
		return r;
	if (!str_empty(c->order.name))
		strings_add(&it->names, &l->a, name_tagged(&ref, &l->a));
	plan(l, layer, it);
	l->plan = (struct archive_plan){ it, 1 };
	return 0;
}
