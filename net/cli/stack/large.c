/*
 * large.c - see large.h. A file's path chooses its layer, so a change sends
 * only that layer: a few megabytes of small files, or mostly one large file.
 */
#include "net/cli/stack/large.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <stdatomic.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/model/secret_data.h"
#include "exec/archive/digest.h"
#include "net/cli/format.h"
#include "exec/os/signals.h"

#define LARGE_FILE_BYTES (1U << 20)
#define SMALL_LAYER_BYTES (4U << 20)
#define SMALL_LAYERS_MAX 64
#define LARGE_LAYERS 128
#define HELPERS 3 /* threads besides the first */
#define GROUPS (SMALL_LAYERS_MAX + LARGE_LAYERS)

/* The count is a power of 4, so that it seldom changes: a change uploads all
 * small files again. */
static uint64_t
count_small_layers(const struct parcel *p)
{
	uint64_t bytes = 0, ret = 1;

	for (uint32_t i = 0; i < p->files.count; i++)
		if (p->files.v[i].size < LARGE_FILE_BYTES)
			bytes += p->files.v[i].size;
	while (ret < SMALL_LAYERS_MAX && bytes / ret > SMALL_LAYER_BYTES)
		ret *= 4;
	return ret;
}

static uint64_t
group_of(const struct parcel_file *f, uint64_t small_layers)
{
	const uint64_t h =
		hash_mix(hash_add(HASH_BEGIN, f->path, strlen(f->path)));

	return f->size < LARGE_FILE_BYTES ? h % small_layers
					  : SMALL_LAYERS_MAX + h % LARGE_LAYERS;
}

/* The threads take one layer after the other. */
struct hashing {
	const struct upload *u;
	char (*ids)[DIGEST_TEXT_LEN + 1];
	_Atomic uint32_t next;
	_Atomic bool has_failed;
	struct err *e; /* of the first failure */
};

static void *
hash_some(void *ctx)
{
	struct hashing *h = ctx;
	struct digest d;
	struct err e;

	for (uint32_t i;
	     !h->has_failed && (i = h->next++) < h->u->layers.count;) {
		if (pieces_hash(&h->u->layers.v[i].tar, &d.sha, &e) < 0 &&
		    !atomic_exchange(&h->has_failed, true))
			*h->e = e;
		digest_hex(&d, stpcpy(h->ids[i], DIGEST_PREFIX));
		h->u->layers.v[i].id = h->ids[i];
	}
	return NULL;
}

static int
hash_layers(const struct upload *u, struct arena *a, struct err *e)
{
	struct hashing h = { u, arena_array(a, u->layers.count, sizeof(*h.ids)),
			     .e = e };
	pthread_t threads[HELPERS];
	size_t count = 0;

	while (count < HELPERS &&
	       signals_start_thread(&threads[count], 0, hash_some, &h) == 0)
		count++;
	(void)hash_some(&h);
	while (count > 0)
		(void)pthread_join(threads[--count], NULL);
	return h.has_failed ? -EIO : 0;
}

static void
add_layer(struct upload *to, struct pieces *tar, struct arena *a)
{
	pieces_end(tar, a);
	array_push(&to->layers, a)->tar = *tar;
}

static int
add_digest(struct parcel_file *f, struct piece *content, struct arena *a,
	   struct err *e)
{
	uint8_t *digest = arena_alloc(a, SHA256_LEN);
	struct sha256 s;
	const int r = pieces_hash(&(struct pieces){ content, 1, content->size },
				  &s, e);

	sha256_get(&s, digest);
	f->data = (struct bytes){ digest, SHA256_LEN };
	return r;
}

static int
add_contents(struct upload *to, struct parcel *p, struct piece *contents,
	     struct arena *a, struct err *e)
{
	struct pieces *groups = arena_array(a, GROUPS, sizeof(*groups));
	const uint64_t small_layers = count_small_layers(p);
	uint32_t layer_of[GROUPS];

	for (uint32_t i = 0; i < p->files.count; i++) {
		struct parcel_file *f = &p->files.v[i];

		if (f->size == 0)
			continue;
		f->data = (struct bytes){ 0 };
		f->layer = group_of(f, small_layers);
		pieces_add_file(&groups[f->layer], parcel_member(f, a),
				contents[i], a);
		if (p->is_seed && add_digest(f, &contents[i], a, e) < 0)
			return -EIO;
	}
	for (size_t i = 0; i < GROUPS; i++) {
		layer_of[i] = to->layers.count;
		if (groups[i].count > 0)
			add_layer(to, &groups[i], a);
	}
	for (uint32_t i = 0; i < p->files.count; i++)
		p->files.v[i].layer = layer_of[p->files.v[i].layer];
	return 0;
}

static struct piece
piece_of(const struct buf *b, struct arena *a)
{
	return (struct piece){ arena_dup(a, b->p, b->len), .size = b->len };
}

static int
add_index(struct upload *to, const struct parcel *p, struct arena *a,
	  struct err *e)
{
	owned(buf_fini) struct buf packed = { 0 };
	struct pieces tar = { 0 };

	parcel_pack(p, &packed);
	if (packed.len > PARCEL_INDEX_BYTES_MAX)
		return err_set(e, -EFBIG,
			       "its file names exceed %u MB in total",
			       PARCEL_INDEX_BYTES_MAX >> 20);
	pieces_add_file(&tar, PARCEL_INDEX, piece_of(&packed, a), a);
	add_layer(to, &tar, a);
	return 0;
}

/* Without an architecture, it suits all nodes. */
static struct piece
config_of(const struct upload *u, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };

	buf_puts(&text, "{\"os\":\"linux\",\"rootfs\":{\"type\":\"layers\","
			"\"diff_ids\":[");
	for (uint32_t i = 0; i < u->layers.count; i++)
		buf_printf(&text, "%s\"%s\"", i > 0 ? "," : "",
			   u->layers.v[i].id);
	buf_puts(&text, "]}}");
	return piece_of(&text, a);
}

static const char *
name_for(const char *secret, struct arena *a)
{
	char *name = arena_strdup(a, secret);

	for (char *at = name; *at != '\0'; at++)
		*at = (char)(isalnum((unsigned char)*at)
				     ? tolower((unsigned char)*at)
				     : '-');
	return arena_printf(a, FILES_REPOSITORY "%s:latest",
			    name + strspn(name, "-"));
}

int
large_make(const char *secret, struct parcel *files, struct piece *contents,
	   struct arena *a, struct large_parcel *ret, struct err *e)
{
	struct upload *u = &ret->upload;
	char hex[DIGEST_HEX_LEN + 1];

	*ret = (struct large_parcel){ .upload.name = name_for(secret, a) };
	for (uint32_t i = 0; i < files->files.count; i++) {
		files->files.v[i].size = contents[i].size;
		ret->bytes += contents[i].size;
	}
	if (add_contents(u, files, contents, a, e) < 0 ||
	    add_index(u, files, a, e) < 0 || hash_layers(u, a, e) < 0)
		return -EIO;
	u->config = config_of(u, a);
	digest_of(u->config.p, u->config.size, hex);
	files->image = ret->image =
		arena_printf(a, "%s@" DIGEST_PREFIX "%s", u->name, hex);
	return 0;
}

int
large_send(struct cli *cli, struct large_parcel *p, struct err *e)
{
	const struct upload *u = &p->upload;
	const int r = upload_image(cli, &p->upload, e);

	if (r < 0)
		return err_wrap(e, r,
				"nothing was deployed, because %s could not be "
				"uploaded",
				u->shown);
	if (u->sent_count > 0)
		fprintf(cli->err, "Sent %s: %s of %s\n", u->shown,
			text_size(&cli->arena,
				  (int64_t)min_u64(u->sent_bytes, p->bytes)),
			text_size(&cli->arena, (int64_t)p->bytes));
	return 0;
}
