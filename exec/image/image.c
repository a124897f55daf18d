/* image.c - opens the image store, finds images, and starts loaders; see
 * image.h. */
#include "exec/image/image.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "exec/archive/digest.h"
#include "exec/image/images.h"
#include "exec/image/name.h"
#include "exec/image/load/spool.h"
#include "exec/os/fs.h"

#define ID_PREFIX_MIN 1

static int
make_dirs(int dir, struct err *e)
{
	static const char *const names[] = { "blobs", "blobs/sha256", "layers",
					     "tmp" };
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(names); i++)
		r = fs_mkdir_at(dir, names[i], 0700, e);
	fs_spread_at(dir, "tmp");
	return r;
}

static int
open_dir(const char *root, int *ret_fd, struct err *e)
{
	own_fd int top = open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	own_fd int dir = -1;
	int r;

	if (top < 0)
		return err_set(e, -errno, "cannot open %s: %s", root,
			       strerror(errno));
	r = fs_mkdir_at(top, "images", 0700, e);
	if (r < 0)
		return r;
	dir = openat(top, "images", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir < 0)
		return err_set(e, -errno, "cannot open %s/images: %s", root,
			       strerror(errno));
	r = make_dirs(dir, e);
	if (r == 0)
		*ret_fd = fs_take(&dir);
	return r;
}

/* Overlayfs needs absolute paths. */
static int
find_path(const char *root, struct arena *a, const char **ret, struct err *e)
{
	char path[PATH_MAX];

	if (realpath(root, path) == NULL)
		return err_set(e, -errno, "cannot find %s: %s", root,
			       strerror(errno));
	*ret = arena_printf(a, "%s/images", path);
	return 0;
}

int
images_open(const char *root, struct images **ret, struct err *e)
{
	struct images *im = mem_new(sizeof(*im));
	int r;

	im->dir = -1;
	arena_init(&im->arena);
	arena_init(&im->builtin_arena);
	r = open_dir(root, &im->dir, e);
	if (r == 0)
		r = find_path(root, &im->builtin_arena, &im->path, e);
	if (r == 0)
		r = images_reload(im, e);
	if (r < 0) {
		images_close(im);
		return r;
	}
	builtin_init(im);
	index_keep_spare(im->dir); /* earlier releases made none */
	images_sweep(im);
	*ret = im;
	return 0;
}

void
images_close(struct images *im)
{
	if (im == NULL)
		return;
	images_sweep_end(im);
	fs_closep(&im->dir);
	arena_fini(&im->arena);
	arena_fini(&im->builtin_arena);
	mem_free(im);
}

void
images_on_lost(struct images *im,
	       void (*lost)(void *ctx, const char *action, const char *id,
			    const struct kvs *labels),
	       void *ctx)
{
	im->lost = lost;
	im->lost_ctx = ctx;
}

/* Compares the index with the next one. */
static void
report_losses(const struct images *im, const struct image_index *next)
{
	for (uint32_t i = 0; im->lost != NULL && i < im->index.images.count;
	     i++) {
		const struct image_record *old = &im->index.images.v[i];
		const struct image_record *now = index_image(next, old->id);

		for (uint32_t k = 0; k < old->tags.count; k++)
			if (now == NULL ||
			    !strings_has(&now->tags, old->tags.v[k]))
				im->lost(im->lost_ctx, "untag", old->id,
					 &old->labels);
		if (now == NULL)
			im->lost(im->lost_ctx, "delete", old->id,
				 &(struct kvs){ 0 });
	}
}

int
images_reload(struct images *im, struct err *e)
{
	struct image_index index;
	struct arena a;
	int r;

	arena_init(&a);
	r = index_read(im->dir, &a, &index, e);
	if (r < 0) {
		arena_fini(&a);
		return r;
	}
	report_losses(im, &index);
	arena_fini(&im->arena);
	im->arena = a;
	im->index = index;
	return 0;
}

size_t
images_total(const struct images *im)
{
	return im->index.images.count + BUILTINS;
}

const struct image_record *
images_at(const struct images *im, size_t i)
{
	check(i < images_total(im));
	return i < BUILTINS ? &im->builtins[i].record
			    : &im->index.images.v[i - BUILTINS];
}

size_t
images_count(struct images *im)
{
	return images_total(im);
}

/* ---- finding --------------------------------------------------------- */

static const struct image_record *
find_name(struct images *im, const char *tag, const char *digest)
{
	for (size_t i = 0; i < images_total(im); i++) {
		const struct image_record *r = images_at(im, i);

		if (digest != NULL ? strings_has(&r->digests, digest)
				   : strings_has(&r->tags, tag))
			return r;
	}
	return NULL;
}

static bool
has_digest(const struct image_record *r, const char *digest)
{
	for (uint32_t i = 0; i < r->digests.count; i++)
		if (str_eq(image_digest(r->digests.v[i], NULL), digest))
			return true;
	return str_eq(r->id, digest) || str_eq(r->manifest_digest, digest);
}

/*
 * A service pins its image as NAME@DIGEST, but on this host the image may have
 * another name or none. The digest alone is enough to run it. It is the digest
 * of the configuration (images_api_distribution()), or that of the manifest,
 * which registries use, as did earlier releases.
 */
static int
find_digest(struct images *im, const char *ref, const struct image_record **ret)
{
	const char *digest = strrchr(ref, '@');

	for (size_t i = 0; digest != NULL && i < images_total(im); i++) {
		*ret = images_at(im, i);
		if (has_digest(*ret, digest + 1))
			return 0;
	}
	return -ENOENT;
}

/* Finds an image that was pulled by digest for a service that named this
 * tag. */
static int
find_meant(struct images *im, const char *ref, struct arena *a,
	   const struct image_record **ret)
{
	struct image_ref r;
	struct err ignored;

	if (image_ref_parse(ref, a, &r, &ignored) < 0 || r.digest != NULL)
		return -ENOENT;
	for (size_t i = 0; i < images_total(im); i++) {
		*ret = images_at(im, i);
		if (strings_has(&(*ret)->meant, name_tagged(&r, a)))
			return 0;
	}
	return -ENOENT;
}

/* Returns the digits of an ID or of its prefix, or NULL if ref is neither. */
static const char *
id_digits(const char *ref)
{
	size_t prefix = strlen(DIGEST_PREFIX);
	const char *hex = ref;

	if (strncmp(ref, DIGEST_PREFIX, prefix) == 0)
		hex = ref + prefix;
	if (strlen(hex) < ID_PREFIX_MIN || strlen(hex) > DIGEST_HEX_LEN ||
	    strspn(hex, "0123456789abcdef") != strlen(hex))
		return NULL;
	return hex;
}

static int
find_id(struct images *im, const char *hex, const struct image_record **ret,
	struct err *e)
{
	const struct image_record *found = NULL;

	for (size_t i = 0; i < images_total(im); i++) {
		const struct image_record *r = images_at(im, i);

		if (!str_starts(r->id + strlen(DIGEST_PREFIX), hex))
			continue;
		if (found != NULL)
			return err_set(e, -EINVAL,
				       "the image id %s is ambiguous: several "
				       "images begin with it",
				       hex);
		found = r;
	}
	if (found != NULL)
		*ret = found;
	return found != NULL ? 0 : -ENOENT;
}

int
images_resolve(struct images *im, const char *ref, struct arena *a,
	       const struct image_record **ret, struct err *e)
{
	const char *hex = id_digits(ref), *tag = NULL, *digest = NULL;
	struct image_ref name;
	int r = -ENOENT;

	if (hex != NULL && strlen(hex) == DIGEST_HEX_LEN)
		r = find_id(im, hex, ret, e);
	if (r == -ENOENT && image_ref_parse(ref, a, &name, e) == 0) {
		if (name.tag != NULL)
			tag = name_tagged(&name, a);
		if (name.digest != NULL)
			digest = name_digested(&name, name.digest, a);
		*ret = find_name(im, tag, digest);
		if (*ret != NULL)
			return 0;
		ref = image_ref_familiar(&name, a, true);
	}
	if (r == -ENOENT && hex != NULL)
		r = find_id(im, hex, ret, e);
	return r == -ENOENT ? err_set(e, r, "No such image: %s", ref) : r;
}

int
images_config_text(struct images *im, const struct image_record *r,
		   struct buf *ret, struct err *e)
{
	const char *hex = digest_hex_part(r->id);
	char name[sizeof("blobs/sha256/") + DIGEST_HEX_LEN];
	char got[DIGEST_HEX_LEN + 1];
	int code;

	if (builtin_is(im, r)) {
		buf_puts(ret, builtin_of(im, r)->config);
		return 0;
	}
	if (hex == NULL)
		return err_set(e, -EPROTO,
			       "the image list has the id "
			       "\"%.80s\"",
			       r->id);
	snprintf(name, sizeof(name), "blobs/sha256/%s", hex);
	code = fs_read_at(im->dir, name, SPOOL_TEXT_MAX, ret, e);
	if (code < 0) /* -ENOENT would mean that the image does not exist */
		return err_wrap(e, -EIO, "image %.19s", r->id);
	digest_of(ret->p, ret->len, got);
	if (strcmp(got, hex) != 0)
		return err_set(e, -EIO,
			       "the configuration of the image %.19s is "
			       "damaged on the disk; remove the image and "
			       "load it again",
			       r->id);
	return 0;
}

int
images_config(struct images *im, const struct image_record *r, struct arena *a,
	      struct oci_image *ret, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	int code = images_config_text(im, r, &text, e);

	if (code < 0)
		return code;
	code = model_json_read_loose(&oci_image_type, buf_cstr(&text), text.len,
				     a, ret, e);
	return code < 0 ? err_wrap(e, code, "image %.19s", r->id) : 0;
}

static int
layer_dirs(struct images *im, const struct image_record *r, struct arena *a,
	   struct strings *ret, struct err *e)
{
	ret->count = r->layers.count;
	ret->v = arena_array(a, ret->count, sizeof(*ret->v));
	if (builtin_is(im, r))
		return builtin_layer(im, a, &ret->v[0], e);
	for (uint32_t i = 0; i < ret->count; i++)
		ret->v[i] = arena_printf(a, "%s/layers/%s", im->path,
					 r->layers.v[i]);
	return 0;
}

/* Returns the name of the image as the user knows it, given the reference
 * ref. */
static const char *
reference_of(const struct image_record *r, const char *ref, struct arena *a)
{
	struct image_ref name;
	struct err ignored;

	if (id_digits(ref) == NULL &&
	    image_ref_parse(ref, a, &name, &ignored) == 0)
		return image_ref_familiar(&name, a, name.tag == NULL);
	return r->tags.count > 0 ? name_familiar(r->tags.v[0], a)
				 : arena_strdup(a, r->id);
}

/* Strings of the record belong to the index's arena, so they are copied to
 * a. */
static void
copy_config(const struct oci_image *from, const struct image_record *r,
	    struct arena *a, struct image_config *ret)
{
	const struct oci_config *c = &from->config;

	ret->id = arena_strdup(a, r->id);
	ret->repo_digest =
		r->digests.count > 0 ? name_familiar(r->digests.v[0], a) : NULL;
	ret->entrypoint = c->entrypoint;
	ret->cmd = c->cmd;
	ret->env = c->env;
	ret->user = c->user;
	ret->working_dir = c->working_dir;
	ret->stop_signal = c->stop_signal;
	ret->labels = c->labels;
	ret->volumes = c->volumes;
	ret->exposed_ports = c->exposed_ports;
	ret->healthcheck = c->healthcheck;
	ret->architecture = from->architecture;
	ret->os = str_or(from->os, "linux");
	ret->size = r->size;
	ret->created = from->created;
}

int
images_resolve_listed(struct images *im, const char *ref, struct arena *a,
		      const struct image_record **ret, struct err *e)
{
	int code = images_resolve(im, ref, a, ret, e);

	if (code == -ENOENT && find_meant(im, ref, a, ret) == 0 &&
	    (*ret)->tags.count == 0)
		return 0;
	return code;
}

int
images_resolve_pinned(struct images *im, const char *ref, struct arena *a,
		      const struct image_record **ret, struct err *e)
{
	const int code = images_resolve_listed(im, ref, a, ret, e);

	return code == -ENOENT ? find_digest(im, ref, ret) : code;
}

int
images_find(struct images *im, const char *ref, struct arena *a,
	    struct image_config *ret, struct err *e)
{
	struct image_config config = { 0 };
	const struct image_record *r;
	struct oci_image image;
	int code = images_resolve(im, ref, a, &r, e);

	if (code == -ENOENT)
		code = find_digest(im, ref, &r);
	/* The tag of a loaded image holds only for its stack. */
	if (code == -ENOENT && find_meant(im, ref, a, &r) == 0 && r->pulled)
		code = 0;
	if (code == 0)
		code = images_config(im, r, a, &image, e);
	if (code == 0)
		code = layer_dirs(im, r, a, &config.layers, e);
	if (code < 0)
		return code;
	copy_config(&image, r, a, &config);
	config.reference = reference_of(r, ref, a);
	*ret = config;
	return 0;
}

bool
images_describe(struct images *im, const char *ref, struct arena *a,
		struct load_record *ret)
{
	const struct image_record *r;
	struct err ignored;

	if (ref == NULL || images_resolve(im, ref, a, &r, &ignored) < 0)
		return false;
	*ret = (struct load_record){
		.digest = arena_strdup(a, r->id),
		.manifest = arena_strdup(a, r->manifest_digest),
		.architecture = arena_strdup(a, r->architecture),
		.tagged_at = r->tagged_at
	};
	return true;
}

uint64_t
images_bytes(const struct images *im)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; i < im->index.layers.count; i++)
		sum += (uint64_t)im->index.layers.v[i].size;
	return sum;
}

/* ---- loading --------------------------------------------------------- */

const char *
images_path(const struct images *im)
{
	return im->path;
}
