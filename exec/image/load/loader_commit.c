/*
 * loader_commit.c - the last step of a load. Files are used only once the index
 * names them, and the index is replaced last. So a crash at any point leaves
 * the list of images unchanged, and at worst an unused directory, which the
 * next load of the same layer replaces.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/team/user.h"
#include "exec/image/load/loader_impl.h"
#include "exec/image/name.h"
#include "exec/archive/tar_split_files.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define BLOB_DIR "blobs/sha256"

static int
cannot(const char *what, const char *name, struct err *e)
{
	int code = -errno;

	return err_set(e, code, "cannot %s %s: %s", what, name,
		       strerror(-code));
}

static int
sync_dir(int dir, const char *name, struct err *e)
{
	own_fd int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || fsync(fd) < 0)
		return cannot("sync", name, e);
	return 0;
}

static int
put_blob(struct loader *l, const char *digest, const char *text, size_t len,
	 struct err *e)
{
	const char *hex = digest_hex_part(digest);
	char path[sizeof(BLOB_DIR) + 1 + DIGEST_HEX_LEN];
	int r = fs_write_synced_at(l->tmp, "blob", text, len, e);

	if (r < 0)
		return r;
	snprintf(path, sizeof(path), BLOB_DIR "/%s", hex);
	if (renameat(l->tmp, "blob", l->config->dir, path) < 0)
		return cannot("move into place", path, e);
	return 0;
}

static int
put_blobs(struct loader *l, struct err *e)
{
	int dir = l->config->dir;
	int r = fs_mkdir_at(dir, "blobs", 0700, e);

	if (r == 0)
		r = fs_mkdir_at(dir, BLOB_DIR, 0700, e);
	for (size_t i = 0; r == 0 && i < l->plan.count; i++) {
		struct image_plan *it = &l->plan.images[i];

		/* A deployer's archive cannot claim a repository. */
		if (l->config->source == 0 && !str_empty(l->config->order.user))
			it->repo_digest = NULL;
		r = put_blob(l, it->id, it->config_text, it->config_len, e);
		if (r == 0)
			r = put_blob(l, it->manifest_digest, it->manifest,
				     it->manifest_len, e);
		if (r == 0 && it->index != NULL && it->repo_digest != NULL)
			r = put_blob(l, strchr(it->repo_digest, '@') + 1,
				     it->index, it->index_len, e);
	}
	return r < 0 ? r : sync_dir(dir, BLOB_DIR, e);
}

/*
 * An existing directory is unused, because the locked index does not contain
 * the layer. Moves it to the load's temporary directory, which is deleted.
 */
static int
put_files(struct loader *l, const struct new_layer *n, int from, struct err *e)
{
	char aside[sizeof("aside-") + DIGEST_HEX_LEN];
	char to[sizeof("layers/") + DIGEST_HEX_LEN];
	int dir = l->config->dir;

	snprintf(to, sizeof(to), "layers/%s", n->hex);
	snprintf(aside, sizeof(aside), "aside-%s", n->hex);
	if (renameat(dir, to, l->tmp, aside) < 0 && errno != ENOENT)
		return cannot("move aside", to, e);
	if (renameat(from, LAYER_FILES, dir, to) < 0)
		return cannot("move into place", to, e);
	return 0;
}

static int
put_layer(struct loader *l, struct image_index *index,
	  const struct new_layer *n, struct err *e)
{
	own_fd int from =
		openat(l->tmp, n->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int r = 0;

	if (from < 0)
		return cannot("open", n->dir, e);
	/* Another load may have added the layer meanwhile. */
	if (index_layer(index, n->hex) == NULL) {
		r = put_files(l, n, from, e);
		if (r == 0)
			index_add_layer(index, &l->a, n->hex, n->size);
	}
	return r < 0 ? r
		     : tar_split_files_commit(l->config->dir, from, n->hex, e);
}

static int
put_layers(struct loader *l, struct image_index *index, struct err *e)
{
	int r = fs_mkdir_at(l->config->dir, "layers", 0700, e);

	if (r == 0)
		r = fs_mkdir_at(l->config->dir, "streams", 0700, e);
	for (size_t i = 0; r == 0 && i < l->layer_count; i++)
		r = put_layer(l, index, &l->layers[i], e);
	if (r == 0)
		r = sync_dir(l->config->dir, "layers", e);
	return r < 0 ? r : sync_dir(l->config->dir, "streams", e);
}

/* A layer that existed when the load started may have been removed since. */
static int
fill_layers(struct loader *l, struct image_index *index,
	    const struct image_plan *it, struct image_record *ret,
	    struct err *e)
{
	const struct strings *ids = &it->image.rootfs.diff_ids;

	ret->layers = (struct strings){
		.v = arena_array(&l->a, ids->count, sizeof(*ids->v)),
		.count = ids->count,
	};
	ret->size = 0;
	for (uint32_t i = 0; i < ids->count; i++) {
		const struct layer_record *layer;

		ret->layers.v[i] = digest_hex_part(ids->v[i]);
		layer = index_layer(index, ret->layers.v[i]);
		if (layer == NULL)
			return err_set(e, -EAGAIN,
				       "the layer %.12s was removed while the "
				       "image was being loaded; load it again",
				       ret->layers.v[i]);
		ret->size += layer->size;
	}
	return 0;
}

static void
put_name(struct loader *l, struct image_index *index,
	 const struct image_plan *it, const char *name)
{
	const char *id = it->id;
	struct image_record *was = index_untag(index, name), *now;

	if (was != NULL && !str_eq(was->id, id) && l->config->source == 0 &&
	    l->config->order.import == NULL)
		loader_report(l, &(struct image_report){
					 .news = NEWS_REMARK,
					 .text = arena_printf(
						 &l->a,
						 "The image %s already exists, "
						 "renaming the old one with ID "
						 "%s to empty string\n",
						 name_familiar(name, &l->a),
						 was->id) });
	now = index_image(index, id);
	strings_add(&now->tags, &l->a, name);
	if (l->config->source == 0 && !it->pulled)
		now->tagged_at = clock_wall_ns();
	else
		now->pulled_at = clock_wall_ns();
}

static bool
has_tag(const struct image_index *index, const char *name)
{
	for (uint32_t i = 0; i < index->images.count; i++)
		if (strings_has(&index->images.v[i].tags, name))
			return true;
	return false;
}

/* An image from a backup takes no tag from a later one. Services find it by its
 * digest. */
static void
put_names(struct loader *l, struct image_index *index,
	  const struct image_plan *it)
{
	struct image_record *record = index_image(index, it->id);
	struct image_ref ref;
	struct err ignored;

	if (it->repo_digest != NULL)
		strings_add(&record->digests, &l->a, it->repo_digest);
	if (it->meant != NULL)
		index_mean(index, &l->a, it->id, it->meant);
	for (uint32_t i = 0; i < it->names.count; i++) {
		const char *user = l->config->order.user;
		const char *name =
			str_empty(user)
				? it->names.v[i]
				: user_image_name(user, it->names.v[i], &l->a);

		if (name == NULL)
			continue;
		if (!l->config->order.restores || !has_tag(index, name))
			put_name(l, index, it, name);
		if (it->repo_digest == NULL &&
		    image_ref_parse(name, &l->a, &ref, &ignored) == 0)
			strings_add(&record->digests, &l->a,
				    name_digested(&ref, it->manifest_digest,
						  &l->a));
	}
}

static int
put_image(struct loader *l, struct image_index *index,
	  const struct image_plan *it, struct err *e)
{
	struct image_record *record = index_add_image(index, &l->a, it->id);
	int r = fill_layers(l, index, it, record, e);

	if (r < 0)
		return r;
	record->manifest_type = it->manifest_type;
	record->manifest_digest = it->manifest_digest;
	record->manifest_size = (int64_t)it->manifest_len;
	record->created = it->image.created;
	record->architecture = it->image.architecture;
	record->variant = it->image.variant;
	record->os = str_or(it->image.os, "linux");
	record->labels = it->image.config.labels;
	record->pulled |= it->pulled;
	put_names(l, index, it);
	return 0;
}

int
loader_commit(struct loader *l, struct err *e)
{
	own_fd int lock = -1;
	struct image_index index;
	int r = 0;

	/* Sync the layers' files before the index refers to them. */
	if (syncfs(l->config->dir) < 0)
		return cannot("sync", "the layers", e);
	r = index_lock(l->config->dir, &lock, e);
	if (r == 0)
		r = index_read(l->config->dir, &l->a, &index, e);
	if (r == 0)
		r = put_blobs(l, e);
	if (r == 0)
		r = put_layers(l, &index, e);
	for (size_t i = 0; r == 0 && i < l->plan.count; i++)
		r = put_image(l, &index, &l->plan.images[i], e);
	return r < 0 ? r : index_write(l->config->dir, &index, e);
}
