/* loader.c - loads an image archive; see loader.h. */
#include "exec/image/load/loader.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/codec/strings.h"
#include "exec/image/load/loader_impl.h"
#include "exec/image/name.h"
#include "exec/image/load/puller.h"
#include "exec/archive/tar_split_files.h"
#include "exec/archive/tree.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"
#include "exec/os/message.h"
#include "core/model/team/user.h"
#include "core/base/str.h"

#define GIB (UINT64_C(1) << 30)
#define TMP_TRIES 10

/*
 * deflate reaches a ratio of at most 1032. A ratio above 200 over a whole GiB
 * means a file of zeros or a decompression bomb; both are rejected.
 */
const struct loader_config loader_defaults = {
	.dir = -1,
	.in_fd = -1,
	.report_fd = -1,
	.archive = { .bytes = 20 * GIB, .ratio = 200, .ratio_from = GIB },
	.layer = { .bytes = 20 * GIB, .ratio = 200, .ratio_from = GIB },
	.unpacked_bytes = 20 * GIB,
	.unpacked_entries = 1000000,
};

static struct new_layer *
find_new(struct loader *l, const char *hex)
{
	for (size_t i = 0; i < l->layer_count; i++)
		if (strcmp(l->layers[i].hex, hex) == 0)
			return &l->layers[i];
	return NULL;
}

/* Unpacks a member that did not look like a layer, for example because it is an
 * empty one. */
static int
unpack_stored(struct loader *l, const struct member *m,
	      const struct arrival **ret, struct err *e)
{
	struct arrival *a = arena_alloc(&l->a, sizeof(*a));
	own_fd int fd = -1;
	struct decompress *u;
	int r = spool_open(&l->lanes[0].spool, m, &fd, e);

	if (r < 0)
		return r;
	a->dir = arena_printf(&l->a, "late-%s", m->file);
	u = decompress_new(decompress_read_fd, &fd, "it", &l->config->layer);
	r = loader_unpack(l, a->dir, u, &a->bytes, e);
	decompress_free(u);
	*ret = a;
	return r;
}

static int
check_diff_id(const struct member *m, const struct arrival *a, const char *hex,
	      struct err *e)
{
	const char *got = a->packed ? a->hex : m->hex;

	if (a->code < 0)
		return err_set(e, a->code, "%s", a->why);
	if (strcmp(got, hex) != 0)
		return err_set(e, -EPROTO,
			       "its content is sha256:%s, but the image's "
			       "configuration names sha256:%s",
			       got, hex);
	return 0;
}

static void
add_layer(struct loader *l, const struct arrival *a, const char *hex)
{
	check(a->dir != NULL);
	l->layers = mem_grow(l->layers, l->layer_count, &l->layer_cap,
			     sizeof(*l->layers));
	l->layers[l->layer_count++] = (struct new_layer){
		.hex = hex,
		.dir = a->dir,
		.size = (int64_t)a->bytes,
	};
}

/* Returns 1 if the layer is new. */
static int
take_layer(struct loader *l, const struct member *m, const char *hex,
	   struct err *e)
{
	const struct arrival *a;
	int r = 0;

	if (find_new(l, hex) != NULL || loader_has_layer(l, hex))
		return 0;
	a = m != NULL ? m->layer : NULL;
	/* It was left out, or only hashed. */
	if (m == NULL || (a != NULL ? a->dir : m->file) == NULL)
		return err_set(e, -EAGAIN,
			       "it was removed from this host in the meantime; "
			       "try again");
	if (a == NULL)
		r = unpack_stored(l, m, &a, e);
	if (r == 0)
		r = check_diff_id(m, a, hex, e);
	if (r < 0)
		return r;
	add_layer(l, a, hex);
	return 1;
}

/* If the daemon has gone, the image is still loaded. */
void
loader_report(const struct loader *l, const struct image_report *r)
{
	(void)message_send(l->config->report_fd, &image_report_type, r);
}

static void
report_text(struct loader *l, enum image_news news, const char *id,
	    const char *text)
{
	loader_report(l, &(struct image_report){
				 .news = (int)news, .id = id, .text = text });
}

/* Docker shows the digest of the blob for a pulled layer, else the diff ID. */
static void
report_layer(struct loader *l, const struct image_plan *it, uint32_t i)
{
	const struct load_order *o = &l->config->order;

	if (l->config->source != 0)
		report_text(l, NEWS_PULLED, it->blobs[i].digest, NULL);
	else if (o->import == NULL && !o->quiet)
		loader_report(l, &(struct image_report){
					 .news = NEWS_LOADING,
					 .id = it->image.rootfs.diff_ids.v[i],
					 .done = it->layers[i]->size,
					 .size = it->layers[i]->size });
}

static int
take_layers(struct loader *l, struct err *e)
{
	for (size_t i = 0; i < l->plan.count; i++) {
		const struct image_plan *it = &l->plan.images[i];
		const struct strings *ids = &it->image.rootfs.diff_ids;

		for (uint32_t k = 0; k < ids->count; k++) {
			const char *hex = digest_hex_part(ids->v[k]);
			int r = take_layer(l, it->layers[k], hex, e);

			if (r < 0)
				return err_wrap(e, r, "layer %.12s", hex);
			if (r == 1)
				report_layer(l, it, k);
		}
	}
	return 0;
}

static void
report_loaded(struct loader *l)
{
	for (size_t i = 0; i < l->plan.count; i++) {
		const struct image_plan *it = &l->plan.images[i];

		for (uint32_t k = 0; k < it->names.count; k++)
			report_text(l, NEWS_LOADED, NULL,
				    name_familiar(it->names.v[k], &l->a));
		if (it->names.count == 0)
			report_text(l, NEWS_LOADED, it->id, NULL);
	}
}

static void
report_pulled(struct loader *l)
{
	for (size_t i = 0; i < l->plan.count; i++) {
		const struct image_plan *it = &l->plan.images[i];
		const char *name =
			it->names.count > 0 ? it->names.v[0] : it->repo_digest;
		const struct image_record *was = index_image(&l->index, it->id);
		bool same = was != NULL && (it->names.count == 0 ||
					    strings_has(&was->tags, name));

		report_text(l, NEWS_STATUS, NULL,
			    arena_printf(&l->a, "Digest: %s",
					 strchr(it->repo_digest, '@') + 1));
		report_text(l, NEWS_STATUS, NULL,
			    arena_printf(&l->a, "Status: %s for %s",
					 same ? "Image is up to date"
					      : "Downloaded newer image",
					 name_familiar(name, &l->a)));
	}
}

static void
read_layer_sizes(struct loader *l)
{
	l->layer_sizes = arena_array(&l->a, l->index.layers.count,
				     sizeof(*l->layer_sizes));
	for (uint32_t i = 0; i < l->index.layers.count; i++)
		l->layer_sizes[i] = tar_split_files_size(
			l->config->dir, l->index.layers.v[i].id);
}

static int
read_images(struct loader *l, struct err *e)
{
	const struct spool *s = &l->lanes[0].spool;
	int r;

	if (l->config->source == 0)
		read_layer_sizes(l);
	r = loader_read(l, e);
	if (r < 0)
		return r;
	if (l->config->order.restores)
		return archive_plan_restore(s, &l->a, &l->plan, e);
	return l->config->source != 0 ? archive_plan_pull(s, &l->a, &l->plan, e)
				      : archive_plan(s, l->config->order.name,
						     &l->a, &l->plan, e);
}

static bool
is_users_layer(struct loader *l, const char *hex)
{
	for (uint32_t i = 0; i < l->index.images.count; i++) {
		const struct image_record *r = &l->index.images.v[i];

		for (uint32_t k = 0; k < r->digests.count; k++)
			if (strings_has(&r->layers, hex) &&
			    str_eq(user_of_image_name(r->digests.v[k], &l->a),
				   l->config->order.user))
				return true;
	}
	return false;
}

/* A deployer must bring each layer once: to know its digest is not enough. */
static void
hide_others_layers(struct loader *l)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < l->index.layers.count; i++)
		if (is_users_layer(l, l->index.layers.v[i].id))
			l->index.layers.v[kept++] = l->index.layers.v[i];
	l->index.layers.count = kept;
}

static int
load(struct loader *l, struct err *e)
{
	bool imports = l->config->order.import != NULL;
	int r = index_read(l->config->dir, &l->a, &l->index, e);

	if (r == 0 && !str_empty(l->config->order.user))
		hide_others_layers(l);
	if (r == 0)
		r = imports ? loader_import(l, e) : read_images(l, e);
	if (r == 0)
		r = take_layers(l, e);
	if (r == 0)
		r = loader_commit(l, e);
	if (r < 0)
		return r;
	if (imports)
		report_text(l, NEWS_IMPORTED, l->plan.images[0].id, NULL);
	else if (l->config->source != 0)
		report_pulled(l);
	else
		report_loaded(l);
	return 0;
}

/* Creates a temporary directory and locks it, so that a sweep does not remove
 * it. Fails with -EAGAIN if one removed it before it was locked. */
static int
try_tmp(struct loader *l, struct err *e)
{
	own_fd int tmp = -1;
	struct stat st;
	int r;

	snprintf(l->tmp_name, sizeof(l->tmp_name), "tmp/load-%016llx",
		 (unsigned long long)random_u64());
	r = fs_mkdir_at(l->config->dir, l->tmp_name, 0700, e);
	if (r < 0)
		return r;
	tmp = openat(l->config->dir, l->tmp_name,
		     O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (tmp < 0 || flock(tmp, LOCK_EX | LOCK_NB) < 0 || fstat(tmp, &st) < 0)
		return err_set(e, errno == ENOENT ? -EAGAIN : -errno,
			       "cannot use the directory %s: %s", l->tmp_name,
			       strerror(errno));
	if (st.st_nlink == 0)
		return err_set(e, -EAGAIN, "the directory %s was removed",
			       l->tmp_name);
	l->tmp = fs_take(&tmp);
	return 0;
}

static int
make_tmp(struct loader *l, struct err *e)
{
	int r = fs_mkdir_at(l->config->dir, "tmp", 0700, e);

	if (r < 0)
		return r;
	for (int i = 0; i < TMP_TRIES; i++) {
		r = try_tmp(l, e);
		if (r != -EAGAIN)
			break;
	}
	return r;
}

/*
 * Stops the pulling process, which needs readers. Returns whether it has
 * reported a failure, in which case the archive ended early.
 */
static bool
end_source(const struct loader *l, struct err *e)
{
	const struct loader_config *c = l->config;

	if (c->source == 0)
		return false;
	if (l->lane_count == 0) { /* nothing was read */
		(void)close(c->in_fd);
		for (size_t i = 0; i < c->more_count; i++)
			(void)close(c->more_fds[i]);
	}
	return puller_failed(c->source, e);
}

static void
explain_limit(const struct loader_config *config, struct err *e)
{
	if (config->archive.bytes == config->order.bytes_max &&
	    !str_empty(config->order.user))
		err_set(e, -EFBIG,
			"the archive is larger than the %llu MB and %llu files "
			"that %s can currently upload, because the rest of "
			"this manager's disk is reserved for others: remove "
			"unused images with \"swarm image rm\", or ask an "
			"admin to free some space",
			(unsigned long long)config->order.bytes_max / 1000000,
			(unsigned long long)config->unpacked_entries,
			config->order.user);
	else if (config->unpacked_bytes == config->order.bytes_max)
		err_wrap(e, -EFBIG,
			 "this host has room for %llu MB more, and reserves "
			 "the rest of its disk for running services (see "
			 "\"swarm df\")",
			 (unsigned long long)config->order.bytes_max / 1000000);
}

int
loader_run(const struct loader_config *config, struct err *e)
{
	struct loader l = {
		.config = config,
		.tmp = -1,
		.budget = { .bytes = config->unpacked_bytes,
			    .entries = config->unpacked_entries },
	};
	int r;

	arena_init(&l.a);
	r = make_tmp(&l, e);
	if (r == 0)
		r = load(&l, e);
	if (r == -EFBIG)
		explain_limit(config, e);
	if (!end_source(&l, e) && r < 0)
		report_text(&l, NEWS_FAILED, NULL, e->msg);
	if (l.tmp >= 0) /* the next start removes leftovers */
		(void)fs_remove_at(config->dir, l.tmp_name, NULL);
	fs_closep(&l.tmp);
	for (size_t i = 0; i < l.lane_count; i++)
		spool_fini(&l.lanes[i].spool);
	mem_free(l.layers);
	arena_fini(&l.a);
	return r;
}
