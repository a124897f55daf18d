/*
 * image_remove.c - removes and prunes images; see image.h. The index is changed
 * first. Layers that it no longer contains are moved to tmp/, where a thread
 * deletes them.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/request.h"
#include "exec/archive/digest.h"
#include "exec/archive/tree.h"
#include "exec/image/image_reply.h"
#include "exec/image/images.h"
#include "exec/image/name.h"
#include "exec/archive/tar_split_files.h"
#include "exec/os/fs.h"
#include "core/agent/spare_images.h"

#define TRASH "trash-"
#define TRASH_MAX 100

/* A change of the index, in memory until commit(). */
struct removal {
	struct images *im;
	struct arena a;
	struct image_index index;
	int lock;
	/* The response: [{"Untagged":..},{"Deleted":..}] */
	struct json w;
	struct strings dead_layers; /* hex digests */
	struct strings dead_blobs;  /* hex digests */
	int64_t reclaimed;
	size_t changes;
};

static void
say(struct removal *x, const char *what, const char *name)
{
	json_open(&x->w, '{');
	json_put_str(&x->w, what, name);
	json_close(&x->w, '}');
	x->changes++;
}

static int
begin(struct removal *x, struct images *im, struct buf *out, struct err *e)
{
	int r;

	*x = (struct removal){ .im = im, .lock = -1, .w = { .out = out } };
	arena_init(&x->a);
	r = index_lock(im->dir, &x->lock, e);
	return r < 0 ? r : index_read(im->dir, &x->a, &x->index, e);
}

static void
end(struct removal *x)
{
	fs_closep(&x->lock);
	arena_fini(&x->a);
}

/* On a full disk, tmp/ may have no room for another name. The layer is then
 * deleted in place, although that blocks the loop. */
static void
trash_layer(int dir, const char *hex)
{
	char from[96], to[96];

	snprintf(from, sizeof(from), "layers/%s", hex);
	/* An earlier copy of the layer may not be deleted yet. */
	for (int n = 0; n < TRASH_MAX; n++) {
		snprintf(to, sizeof(to), "tmp/" TRASH "%.8s.%d", hex, n);
		if (renameat(dir, from, dir, to) == 0)
			return;
		if (fs_is_full(-errno))
			break;
	}
	(void)fs_remove_at(dir, from, NULL); /* unused files are harmless */
}

/* A crash before the end leaves unused files, but is harmless. */
static void
drop_files(struct removal *x)
{
	char from[96];

	for (uint32_t i = 0; i < x->dead_layers.count; i++) {
		tar_split_files_remove(x->im->dir, x->dead_layers.v[i]);
		trash_layer(x->im->dir, x->dead_layers.v[i]);
	}
	for (uint32_t i = 0; i < x->dead_blobs.count; i++) {
		snprintf(from, sizeof(from), "blobs/sha256/%s",
			 x->dead_blobs.v[i]);
		(void)unlinkat(x->im->dir, from, 0);
	}
}

static int
commit(struct removal *x, struct err *e)
{
	int r = index_write(x->im->dir, &x->index, e);

	if (r == 0) {
		drop_files(x);
		r = images_reload(x->im, e);
	}
	if (r == 0 && x->dead_layers.count > 0)
		images_sweep(x->im);
	return r;
}

static bool
is_layer_used(const struct image_index *index, const char *hex)
{
	for (uint32_t i = 0; i < index->images.count; i++)
		if (strings_has(&index->images.v[i].layers, hex))
			return true;
	return false;
}

static void
remove_layer_record(struct image_index *index, struct layer_record *at)
{
	size_t i = (size_t)(at - index->layers.v);

	memmove(at, at + 1, (index->layers.count - i - 1) * sizeof(*at));
	index->layers.count--;
}

static void
drop_layers(struct removal *x, const struct strings *layers)
{
	for (uint32_t i = layers->count; i > 0; i--) {
		const char *hex = layers->v[i - 1];
		struct layer_record *layer = index_layer(&x->index, hex);

		if (layer == NULL || is_layer_used(&x->index, hex))
			continue;
		x->reclaimed += layer->size;
		remove_layer_record(&x->index, layer);
		strings_add(&x->dead_layers, &x->a, hex);
		say(x, "Deleted", arena_printf(&x->a, DIGEST_PREFIX "%s", hex));
	}
}

static void
drop_image(struct removal *x, const char *id)
{
	struct image_record *r = index_image(&x->index, id);
	struct image_record was = *r;
	size_t i = (size_t)(r - x->index.images.v);

	for (uint32_t k = 0; k < was.tags.count; k++)
		say(x, "Untagged", name_familiar(was.tags.v[k], &x->a));
	for (uint32_t k = 0; k < was.digests.count; k++)
		say(x, "Untagged", name_familiar(was.digests.v[k], &x->a));
	memmove(r, r + 1, (x->index.images.count - i - 1) * sizeof(*r));
	x->index.images.count--;
	say(x, "Deleted", was.id);
	strings_add(&x->dead_blobs, &x->a, digest_hex_part(was.id));
	for (uint32_t k = 0; k < was.digests.count; k++) {
		const char *at = strchr(was.digests.v[k], '@');

		/* Of an index that the image was pulled by. */
		if (at != NULL && digest_hex_part(at + 1) != NULL)
			strings_add(&x->dead_blobs, &x->a,
				    digest_hex_part(at + 1));
	}
	if (digest_hex_part(was.manifest_digest) != NULL)
		strings_add(&x->dead_blobs, &x->a,
			    digest_hex_part(was.manifest_digest));
	drop_layers(x, &was.layers);
}

/* Returns the full tag that ref means if r has it, else NULL. */
static const char *
tag_meant(const struct image_record *r, const char *ref, struct arena *a)
{
	struct image_ref name;
	struct err ignored;
	const char *tag;

	if (image_ref_parse(ref, a, &name, &ignored) < 0 || name.tag == NULL ||
	    name.digest != NULL)
		return NULL;
	tag = name_tagged(&name, a);
	return strings_has(&r->tags, tag) ? tag : NULL;
}

/* The requested removal. */
struct target {
	const char *ref;
	const char *id;	 /* ID of the image */
	const char *tag; /* full tag; NULL: the image was given by ID */
	bool force;
	bool in_use;
};

static int
conflict(const struct target *t, struct err *e)
{
	const char *id = t->id + strlen(DIGEST_PREFIX);

	if (t->tag != NULL)
		return err_set(e, -EBUSY,
			       "conflict: unable to remove repository "
			       "reference \"%s\" (must force) - a task on this "
			       "node is using its referenced image %.12s",
			       t->ref, id);
	return err_set(e, -EBUSY,
		       "conflict: unable to delete %.12s (cannot be forced) - "
		       "a task on this node is using the image",
		       id);
}

/* Returns whether Docker's rules allow to remove the image. */
static int
check_remove(const struct target *t, uint32_t tag_count, struct err *e)
{
	bool untag = t->tag != NULL && (t->force || tag_count > 1);

	if (t->in_use && !untag)
		return conflict(t, e);
	if (t->tag == NULL && tag_count > 1 && !t->force)
		return err_set(e, -EBUSY,
			       "conflict: unable to delete %.12s (must be "
			       "forced) - image is referenced in multiple "
			       "repositories",
			       t->id + strlen(DIGEST_PREFIX));
	return 0;
}

static void
remove_one(struct removal *x, const struct target *t)
{
	struct image_record *r = index_image(&x->index, t->id);

	if (r == NULL) /* removed by another request */
		return;
	if (t->tag == NULL || (r->tags.count <= 1 && !t->in_use))
		drop_image(x, t->id);
	else if (strings_remove(&r->tags, t->tag))
		say(x, "Untagged", name_familiar(t->tag, &x->a));
}

static int
remove_locked(struct removal *x, const char *ref, bool force,
	      const struct strings *in_use, struct err *e)
{
	const struct image_record *r;
	struct target t = { .ref = ref, .force = force };
	int code = images_resolve_listed(x->im, ref, &x->a, &r, e);

	if (code < 0)
		return code;
	if (builtin_is(x->im, r))
		return err_set(e, -EBUSY,
			       "conflict: %s is built into this program and "
			       "cannot be removed",
			       ref);
	t.id = arena_strdup(&x->a, r->id);
	t.tag = tag_meant(r, ref, &x->a);
	t.in_use = strings_has(in_use, t.id);
	code = check_remove(&t, r->tags.count, e);
	if (code < 0)
		return code;
	remove_one(x, &t);
	return commit(x, e);
}

int
images_api_remove(struct images *im, const char *ref, bool force,
		  const struct strings *in_use, struct buf *body)
{
	struct removal x;
	struct err e;
	int r = begin(&x, im, body, &e);

	json_open(&x.w, '[');
	if (r == 0)
		r = remove_locked(&x, ref, force, in_use, &e);
	json_close(&x.w, ']');
	buf_putc(body, '\n');
	end(&x);
	return r < 0 ? image_reply_error(body, r, e.msg) : 200;
}

/* ---- prune ----------------------------------------------------------- */

static const char *const prune_filters[] = { "dangling", "label", "label!",
					     "until", NULL };

struct prune {
	struct filters filters;
	bool all; /* also remove images with a tag */
	int64_t until_ns;
};

static int
read_prune(const char *json, struct arena *a, struct prune *ret, struct err *e)
{
	const struct strings *v;
	int r = 0;

	*ret = (struct prune){ .until_ns = INT64_MAX };
	if (!str_empty(json))
		r = filters_read(json, prune_filters, a, &ret->filters, e);
	if (r < 0)
		return r;
	v = filters_get(&ret->filters, "dangling");
	if (v != NULL && v->count > 0)
		ret->all = !image_reply_bool(v->v[0]);
	return image_read_until(&ret->filters, &ret->until_ns, e);
}

static bool
may_prune(const struct prune *p, const struct image_record *r,
	  const struct strings *in_use)
{
	if (strings_has(in_use, r->id))
		return false;
	if (!p->all && r->tags.count > 0)
		return false;
	return r->created <= p->until_ns &&
	       filters_prune_labels(&p->filters, &r->labels);
}

static int
prune_locked(struct removal *x, const char *filters_json,
	     const struct strings *in_use, struct err *e)
{
	struct prune p;
	int r = read_prune(filters_json, &x->a, &p, e);

	if (r < 0)
		return r;
	for (uint32_t i = x->index.images.count; i > 0; i--)
		if (may_prune(&p, &x->index.images.v[i - 1], in_use))
			drop_image(x, x->index.images.v[i - 1].id);
	return x->changes > 0 ? commit(x, e) : 0;
}

int
images_api_prune(struct images *im, const char *filters_json,
		 const struct strings *in_use, struct buf *body)
{
	owned(buf_fini) struct buf list = { 0 };
	struct json w = { .out = body };
	struct removal x;
	struct err e;
	int r = begin(&x, im, &list, &e);

	json_open(&x.w, '[');
	if (r == 0)
		r = prune_locked(&x, filters_json, in_use, &e);
	json_close(&x.w, ']');
	end(&x);
	if (r < 0)
		return image_reply_error(body, r, e.msg);
	json_open(&w, '{');
	json_key(&w, "ImagesDeleted");
	json_raw(&w, x.changes > 0 ? buf_cstr(&list) : "null");
	json_put_i64(&w, "SpaceReclaimed", x.reclaimed);
	json_close(&w, '}');
	buf_putc(body, '\n');
	return 200;
}

/* ---- making room ------------------------------------------------------- */

/* The time stamp of an image's configuration says when it was last used. */
static void
config_path(const char *id, char ret[96])
{
	snprintf(ret, 96, "blobs/sha256/%s", digest_hex_part(id));
}

void
images_touch(struct images *im, const char *id)
{
	char path[96];

	config_path(id, path);
	/* The built-in image has no file. */
	(void)utimensat(im->dir, path, NULL, 0);
}

static int64_t
last_used_s(struct images *im, const char *id)
{
	struct stat st;
	char path[96];

	config_path(id, path);
	return fstatat(im->dir, path, &st, 0) == 0 ? st.st_mtim.tv_sec : 0;
}

static struct local_image
local_image_of(const struct image_record *r, struct arena *a)
{
	struct local_image ret = { .id = r->id,
				   .loaded = !r->pulled,
				   .tagged = r->tags.count > 0 };

	ret.keys = image_keys(r, a, &ret.key_count);
	return ret;
}

size_t
images_add_loaded(struct images *im, const struct bytes *needed,
		  struct arena *a, struct strings *ids)
{
	size_t count = 0;

	for (uint32_t i = 0; i < im->index.images.count; i++) {
		struct local_image it =
			local_image_of(&im->index.images.v[i], a);

		if (!it.loaded ||
		    (needed != NULL && !spare_images_is_among(&it, needed)))
			continue;
		strings_add(ids, a, it.id);
		count++;
	}
	return count;
}

/* Returns the images that x has not dropped yet. */
static struct local_image *
list_local(struct removal *x, size_t *ret_count)
{
	struct local_image *v =
		arena_array(&x->a, x->index.images.count, sizeof(*v));

	for (size_t i = 0; i < x->index.images.count; i++) {
		v[i] = local_image_of(&x->index.images.v[i], &x->a);
		v[i].used_s = last_used_s(x->im, v[i].id);
	}
	*ret_count = x->index.images.count;
	return v;
}

/* Returns the size of the layers that no other image has. */
static int64_t
own_bytes(const struct image_index *index, const char *id)
{
	const struct image_record *r = index_image(index, id);
	int64_t sum = 0;

	for (uint32_t i = 0; i < r->layers.count; i++) {
		const struct layer_record *layer =
			index_layer(index, r->layers.v[i]);
		unsigned users = 0;

		for (uint32_t k = 0; k < index->images.count; k++)
			users += strings_has(&index->images.v[k].layers,
					     r->layers.v[i]);
		sum += layer != NULL && users == 1 ? layer->size : 0;
	}
	return sum;
}

/* Until the thread has deleted it, the disk looks fuller than it is. */
static bool
has_trash(int dir)
{
	DIR *d = fs_open_dir(dir, "tmp");
	const struct dirent *it;
	bool found = false;

	while (d != NULL && !found && (it = readdir(d)) != NULL)
		found = str_starts(it->d_name, TRASH);
	if (d != NULL)
		(void)closedir(d); /* opened for reading, so it cannot fail */
	return found;
}

/* Returns the number of images; see spare_images.h. */
static size_t
drop_old(struct removal *x, const struct spare_rule *rule)
{
	size_t count, dropped = 0;
	struct local_image *v;

	if (rule->expendable.len == 0 || has_trash(x->im->dir))
		return 0;
	v = list_local(x, &count);
	count = spare_images_choose_old(rule, v, count);
	for (size_t i = 0; i < count; i++) {
		if (rule->headroom_bytes + x->reclaimed >=
		    own_bytes(&x->index, v[i].id))
			continue;
		drop_image(x, v[i].id);
		dropped++;
	}
	return dropped;
}

/* Rehearses the prune, to learn whether that makes enough room. */
void
images_add_kept(struct images *im, const struct spare_rule *rule,
		const struct bytes *scarce, struct arena *a,
		struct strings *ids)
{
	owned(buf_fini) struct buf list = { 0 };
	struct local_image *v;
	struct err ignored;
	struct removal x;
	size_t count;

	if (begin(&x, im, &list, &ignored) < 0) {
		(void)images_add_loaded(im, &rule->needed, a, ids);
		end(&x);
		return;
	}
	json_open(&x.w, '[');
	v = list_local(&x, &count);
	for (size_t i = 0; i < count; i++)
		if (!spare_images_is_among(&v[i], v[i].loaded ? &rule->needed
							      : scarce) &&
		    !strings_has(&rule->in_use, v[i].id))
			drop_image(&x, v[i].id);
	(void)drop_old(&x, rule);
	for (uint32_t i = 0; i < x.index.images.count; i++)
		strings_add(ids, a, arena_strdup(a, x.index.images.v[i].id));
	end(&x);
}

int
images_collect(struct images *im, const struct spare_rule *rule, int64_t bytes,
	       int64_t *ret_bytes, size_t *ret_count, struct err *e)
{
	owned(buf_fini) struct buf list = { 0 };
	struct removal x;
	int r = begin(&x, im, &list, e);
	size_t count;
	struct local_image *v = list_local(&x, &count);

	count = spare_images_choose(rule, v, count);
	json_open(&x.w, '[');
	for (*ret_count = 0; *ret_count < count && x.reclaimed < bytes;
	     ++*ret_count)
		drop_image(&x, v[*ret_count].id);
	*ret_count += drop_old(&x, rule);
	if (*ret_count > 0)
		r = commit(&x, e);
	*ret_bytes = x.reclaimed;
	end(&x);
	return r;
}

static void
drop_load(struct removal *x, const struct load_drop *d,
	  const struct strings *in_use)
{
	struct image_record *r = index_image(&x->index, str_or(d->digest, ""));

	if (r == NULL || r->tagged_at > d->tagged_at ||
	    strings_has(in_use, r->id))
		return;
	x->changes += strings_remove(&r->tags, str_or(d->tag, ""));
	if (r->tags.count == 0 && !r->pulled)
		drop_image(x, r->id);
}

int
images_drop(struct images *im, const struct load_orders *o,
	    const struct strings *in_use, struct err *e)
{
	owned(buf_fini) struct buf list = { 0 };
	struct removal x;
	int r = begin(&x, im, &list, e);

	json_open(&x.w, '[');
	for (uint32_t i = 0; r == 0 && i < o->drops.count; i++)
		drop_load(&x, &o->drops.v[i], in_use);
	if (x.changes > 0)
		r = commit(&x, e);
	end(&x);
	return r < 0 ? r : (int)x.changes;
}
