/*
 * saved.c - see saved.h. The daemon gets a new archive, whose members are read
 * from the saved one. Its manifest names all layers; the loader takes those
 * that are missing from its own store.
 */
#include "net/cli/image/saved.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/map.h"
#include "core/base/str.h"
#include "core/base/ustar.h"
#include "core/protocol/oci.h"
#include "exec/archive/decompress.h"
#include "exec/archive/tar.h"
#include "net/cli/tree.h"

#define MEMBERS_MAX 4096
#define TEXT_MAX (4U << 20) /* bytes of the manifest or the configuration */
#define IMAGES_MAX 500	    /* of the daemon, whose layers are asked for */

/* Bytes in memory, or in the saved file if p is NULL. */
struct piece {
	const char *p;
	uint64_t offset, size;
};

struct saved {
	struct cli *cli;
	int fd;
	struct arena a;
	struct map members; /* struct piece of each file, by name */
	struct map known;   /* diff IDs of layers that need not be sent */
	struct docker_manifest manifest;
	struct oci_image image;
	LIST_OF(struct piece) pieces; /* of the new archive */
	uint32_t at;		      /* the piece that is being sent */
};

/* ---- the saved archive --------------------------------------------------- */

static int
add_member(struct saved *s, struct tar *t, const struct tar_entry *en,
	   struct err *e)
{
	struct piece m = { .size = en->size };
	const char *name = arena_strdup(&s->a, en->name);
	const void *p;
	uint64_t at;
	size_t len;
	int r;

	if (en->link != NULL || en->size == 0)
		return 0;
	r = tar_piece(t, &p, &len, &at, e);
	m.offset = tar_position(t);
	map_put(&s->members, name, arena_dup(&s->a, &m, sizeof(m)));
	return r < 0 ? r : 0;
}

static int
list_members(struct saved *s, struct err *e)
{
	static const struct decompress_limits none = { UINT64_MAX, 1,
						       UINT64_MAX };
	struct decompress *u =
		decompress_new(decompress_read_fd, &s->fd, "it", &none);
	struct tar *t = tar_new(u, NULL);
	struct tar_entry en;
	uint32_t count = 0;
	int r;

	while ((r = tar_next(t, &en, e)) > 0) {
		r = ++count > MEMBERS_MAX
			    ? err_set(e, -EFBIG, "it has more than %d files",
				      MEMBERS_MAX)
			    : add_member(s, t, &en, e);
		if (r < 0)
			break;
	}
	tar_free(t);
	decompress_free(u);
	return r;
}

static int
read_text(struct saved *s, const char *name, struct piece *ret, struct err *e)
{
	const struct piece *m = map_get(&s->members, str_or(name, ""));
	char *text;

	if (m == NULL || m->size > TEXT_MAX)
		return err_set(e, -EPROTO, "%.100s is missing or too large",
			       str_or(name, "the configuration"));
	text = arena_alloc(&s->a, m->size + 1);
	if (pread(s->fd, text, m->size, (off_t)m->offset) != (ssize_t)m->size)
		return err_set(e, -EIO, "%.100s cannot be read", name);
	*ret = (struct piece){ text, .size = m->size };
	return 0;
}

static int
read_image(struct saved *s, struct piece *ret_config, struct err *e)
{
	struct docker_manifests all = { 0 };
	struct piece text = { 0 };
	int r = list_members(s, e);

	if (r == 0)
		r = read_text(s, "manifest.json", &text, e);
	if (r == 0)
		r = model_json_read_list(&docker_manifest_type, text.p,
					 text.size, &s->a, &all, e);
	if (r < 0)
		return r;
	if (all.count != 1)
		return err_set(e, -EPROTO, "it has %u images", all.count);
	s->manifest = all.v[0];
	r = read_text(s, s->manifest.config, ret_config, e);
	if (r == 0)
		r = model_json_read_loose(&oci_image_type, ret_config->p,
					  ret_config->size, &s->a, &s->image,
					  e);
	if (r == 0 &&
	    s->image.rootfs.diff_ids.count != s->manifest.layers.count)
		return err_set(e, -EPROTO,
			       "its manifest lists other layers than its "
			       "configuration");
	return r;
}

/* ---- the daemon's layers ------------------------------------------------- */

/* A layer that is not found is sent, so no failure matters. */
static void
find_known(struct saved *s)
{
	json_t *all = NULL;
	struct err ignored;

	(void)cli_get(s->cli, "/images/json?all=1", &all, &ignored);
	for (size_t i = 0; i < min_u64(json_array_size(all), IMAGES_MAX); i++) {
		const char *id = tree_str(json_array_get(all, i), "Id");
		const json_t *layers;
		json_t *one = NULL;

		(void)cli_get(s->cli,
			      arena_printf(&s->a, "/images/%s/json", id), &one,
			      &ignored);
		layers = tree_get(one, "RootFS.Layers");
		for (size_t k = 0; k < json_array_size(layers); k++) {
			const char *layer =
				json_string_value(json_array_get(layers, k));

			map_put(&s->known,
				arena_strdup(&s->a, str_or(layer, "")), s);
		}
		json_decref(one);
	}
	json_decref(all);
}

/* ---- the daemon's image -------------------------------------------------- */

static bool
read_config(const json_t *image, struct arena *a, struct oci_config *ret)
{
	char *text = json_dumps(tree_get(image, "Config"), JSON_COMPACT);
	struct err ignored;
	const bool ok =
		text != NULL &&
		model_json_read_loose(&oci_config_type, text, strlen(text), a,
				      ret, &ignored) == 0;

	free(text);
	return ok;
}

/* With containerd's store, Docker's ID is the digest of an index, which changes
 * with each build. Docker then does not tell the digest of the configuration.
 */
bool
saved_is_loaded(struct cli *cli, const char *name, const json_t *theirs)
{
	owned(arena_fini) struct arena a = { 0 };
	json_auto_t *ours = NULL;
	struct oci_config x, y;
	struct err ignored;

	if (theirs == NULL ||
	    cli_get(cli, arena_printf(&a, "/images/%s/json", name), &ours,
		    &ignored) < 0)
		return false;
	if (tree_get(theirs, "Descriptor") == NULL)
		return str_eq(tree_str(ours, "Id"), tree_str(theirs, "Id"));
	return tree_time(ours, "Created") == tree_time(theirs, "Created") &&
	       str_eq(tree_str(ours, "Architecture"),
		      tree_str(theirs, "Architecture")) &&
	       json_equal(tree_get(ours, "RootFS"),
			  tree_get(theirs, "RootFS")) &&
	       read_config(ours, &a, &x) && read_config(theirs, &a, &y) &&
	       model_equal(&oci_config_type, &x, &y);
}

/* ---- the new archive ----------------------------------------------------- */

static const char zeros[2 * USTAR_BLOCK];

static void
add_file(struct saved *s, const char *name, struct piece content)
{
	char *head = arena_alloc(&s->a, USTAR_BLOCK);

	ustar_head(head, name, content.size);
	*array_push(&s->pieces, &s->a) =
		(struct piece){ head, .size = USTAR_BLOCK };
	*array_push(&s->pieces, &s->a) = content;
	*array_push(&s->pieces, &s->a) =
		(struct piece){ zeros, .size = ustar_padding(content.size) };
}

/* An image may have a layer twice; all but one are links in the archive. */
static int
add_layers(struct saved *s, struct strings *names, struct saved_result *ret,
	   struct err *e)
{
	const struct strings *ids = &s->image.rootfs.diff_ids;

	names->v = arena_array(&s->a, ids->count, sizeof(*names->v));
	for (uint32_t i = 0; i < ids->count; i++) {
		const char *id = str_or(ids->v[i], "");
		const struct piece *m = map_get(
			&s->members, str_or(s->manifest.layers.v[i], ""));

		names->v[names->count++] = arena_printf(&s->a, "%.80s.tar", id);
		if (m == NULL || map_put(&s->known, id, s) != NULL)
			continue;
		if (m->size >= USTAR_SIZE_MAX)
			return err_set(e, -EFBIG,
				       "a layer is larger than 64 GB");
		add_file(s, names->v[i], *m);
		ret->sent_count++;
		ret->sent_bytes += m->size;
	}
	ret->layer_count = ids->count;
	return 0;
}

static ssize_t
read_new(void *ctx, void *p, size_t cap, struct err *e)
{
	struct saved *s = ctx;
	struct piece *now;
	ssize_t n;

	while (s->at < s->pieces.count && s->pieces.v[s->at].size == 0)
		s->at++;
	if (s->at == s->pieces.count)
		return 0;
	now = &s->pieces.v[s->at];
	n = (ssize_t)min_u64(cap, now->size);
	if (now->p != NULL)
		memcpy(p, now->p + now->offset, (size_t)n);
	else
		n = pread(s->fd, p, (size_t)n, (off_t)now->offset);
	if (n <= 0)
		return err_set(e, -EIO, "the saved image cannot be read");
	now->offset += (uint64_t)n;
	now->size -= (uint64_t)n;
	return n;
}

static int
send_new(struct saved *s, const char *name, struct piece config,
	 struct saved_result *ret, struct err *e)
{
	struct docker_manifest manifest = { "config.json",
					    { &name, 1 },
					    { 0 } };
	owned(buf_fini) struct buf text = { 0 };

	*ret = (struct saved_result){ 0 };
	s->pieces.count = s->at = 0;
	if (add_layers(s, &manifest.layers, ret, e) < 0)
		return -EFBIG;
	buf_putc(&text, '[');
	model_json_write(&docker_manifest_type, &manifest, &text);
	buf_putc(&text, ']');
	add_file(s, manifest.config, config);
	add_file(s, "manifest.json",
		 (struct piece){ text.p, .size = text.len });
	*array_push(&s->pieces, &s->a) =
		(struct piece){ zeros, .size = sizeof(zeros) };
	return image_load_stream(s->cli, read_new, s, e);
}

static int
load(struct saved *s, const char *name, struct saved_result *ret, struct err *e)
{
	struct piece config = { 0 };
	int r = read_image(s, &config, e);

	if (r < 0)
		return err_wrap(e, r, "the archive that the builder saved");
	find_known(s);
	r = send_new(s, name, config, ret, e);
	if (r == 0 || ret->sent_count == ret->layer_count)
		return r;
	/* The daemon has just removed a layer, or is of an older release. */
	map_fini(&s->known);
	map_init(&s->known, 0);
	return send_new(s, name, config, ret, e);
}

int
saved_load(struct cli *cli, int fd, const char *name, struct saved_result *ret,
	   struct err *e)
{
	struct saved s = { .cli = cli, .fd = fd };
	int r;

	if (lseek(fd, 0, SEEK_SET) < 0)
		return err_set(e, -errno, "the saved image cannot be read: %s",
			       strerror(errno));
	map_init(&s.members, 0);
	map_init(&s.known, 0);
	r = load(&s, name, ret, e);
	map_fini(&s.known);
	map_fini(&s.members);
	arena_fini(&s.a);
	return r;
}
