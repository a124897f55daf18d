/*
 * loader_pipes.c - reads the pipes that an archive arrives through, each on a
 * thread, and unpacks layers while they arrive. Which of them the image has is
 * known only when the whole archive was read.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/check.h"
#include "exec/image/load/member_reader.h"
#include "exec/image/load/loader_impl.h"
#include "exec/archive/hasher.h"
#include "exec/archive/tar_split_files.h"
#include "exec/archive/tar_split_writer.h"
#include "exec/archive/tar.h"
#include "exec/archive/tree.h"
#include "exec/image/load/layer_dedup.h"
#include "exec/os/fs.h"

bool
loader_has_layer(const struct loader *l, const char *hex)
{
	return index_layer(&l->index, hex) != NULL &&
	       tar_split_files_exist(l->config->dir, hex);
}

static int
make_dir(int parent, const char *name, unsigned mode, int *ret, struct err *e)
{
	int r = fs_mkdir_at(parent, name, mode, e);

	if (r < 0)
		return r;
	*ret = openat(parent, name,
		      O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (*ret < 0)
		return err_set(e, -errno, "cannot open its directory: %s",
			       strerror(errno));
	return 0;
}

int
loader_unpack(struct loader *l, const char *name, struct decompress *u,
	      uint64_t *ret_bytes, struct err *e)
{
	own_fd int dir = -1, files = -1;
	struct layer_target to = { 0 };
	int r = make_dir(l->tmp, name, 0700, &dir, e);

	if (r == 0)
		r = make_dir(dir, LAYER_FILES, 0755, &files, e);
	if (r == 0)
		r = tar_split_writer_new(dir, &to.record, e);
	to.root = files;
	if (r == 0)
		r = layer_unpack(&to, u, &l->budget, ret_bytes, e);
	tar_split_writer_free(to.record);
	return r;
}

/* Of a layout's uncompressed layer, the name is the diff ID. */
static bool
is_there(const struct loader *l, const struct member *m)
{
	const char *hex = spool_blob_hex(m->name);

	return hex != NULL && loader_has_layer(l, hex);
}

/* Returns a layer on this host that may be the arriving one, or NULL. */
static const char *
find_twin(const struct loader *l, uint64_t size)
{
	for (uint32_t i = 0;
	     l->layer_sizes != NULL && i < l->index.layers.count; i++)
		if (l->layer_sizes[i] == size)
			return l->index.layers.v[i].id;
	return NULL;
}

/* Returns whether more layers would fail likewise. */
static bool
is_of_this_host(int code)
{
	return code == -ENOSPC || code == -EDQUOT || code == -EIO ||
	       code == -EROFS || code == -ENOMEM || code == -EMFILE;
}

static int
unpack_stream(struct lane *lane, struct decompress *u, struct arrival *a,
	      struct err *e)
{
	/* The member's own digest is that of an uncompressed layer. */
	struct hasher *h = a->packed ? hasher_new() : NULL;
	int r;

	decompress_hash(u, h);
	decompress_use_thread(u);
	r = loader_unpack(lane->l, a->dir, u, &a->bytes, e);
	if (h != NULL)
		hasher_end(h, a->hex);
	decompress_free(u);
	return r;
}

/* A layer that is on this host is only read. */
static int
unpack_inflow(struct lane *lane, struct member_reader *in, struct arrival *a,
	      struct err *e)
{
	const struct loader *l = lane->l;
	const char *known = a->packed ? NULL : find_twin(l, in->entry->size);
	const struct decompress_limits *limits = &l->config->layer;
	struct layer_dedup *twin = NULL;
	int r = 0;

	if (known == NULL)
		return unpack_stream(
			lane,
			decompress_new(member_reader_read, in, "it", limits), a,
			e);
	if (layer_dedup_new(l->config->dir, known, in, &twin))
		a->dir = NULL;
	else
		r = unpack_stream(
			lane,
			decompress_new(layer_dedup_read, twin, "it", limits), a,
			e);
	layer_dedup_free(twin);
	return r;
}

/*
 * A member may look like a layer and be none, or belong to an image for another
 * platform. So a failure counts only if the image needs this layer.
 */
static int
refuse(struct lane *lane, const struct member *m, struct arrival *a, int code,
       struct err *e)
{
	const char *hex = spool_blob_hex(m->name);

	if (lane->l->config->source != 0 && hex != NULL)
		return err_wrap(e, code, "layer %.12s", hex);
	if (is_of_this_host(code))
		return err_wrap(e, code, "\"%.100s\" of the archive", m->name);
	a->code = code;
	a->why = arena_strdup(&lane->spool.a, e->msg);
	return fs_remove_at(lane->l->tmp, a->dir, NULL) < 0
		       ? err_set(e, -errno, "cannot remove a refused layer: %s",
				 strerror(errno))
		       : 0;
}

static int
unpack(void *ctx, struct member_reader *in, struct member *m, struct err *e)
{
	struct lane *lane = ctx;
	struct arrival *a = arena_alloc(&lane->spool.a, sizeof(*a));
	int r;

	m->layer = a;
	a->packed = member_reader_kind(in) == MEMBER_READER_PACKED;
	if (!a->packed && is_there(lane->l, m))
		return 0; /* it is only hashed */
	a->dir = arena_printf(&lane->spool.a, "%slayer%zu", lane->spool.label,
			      lane->spool.count);
	r = unpack_inflow(lane, in, a, e);
	if (in->code < 0) { /* it is the archive that ended or is damaged */
		*e = in->why;
		return in->code;
	}
	return r < 0 ? refuse(lane, m, a, r, e) : 0;
}

/* A lane that fails closes its pipe, which stops the pulling process, and
 * therefore the other lanes. They fail later, and their reasons do not
 * matter. */
static void *
read_lane(void *ctx)
{
	struct lane *lane = ctx;
	struct loader *l = lane->l;
	int none = -1;

	lane->code = spool_read(&lane->spool, lane->fd, &l->config->archive,
				&lane->why);
	if (lane->code < 0)
		(void)atomic_compare_exchange_strong(&l->failed, &none,
						     (int)(lane - l->lanes));
	if (l->config->source != 0)
		(void)close(lane->fd);
	return NULL;
}

static uint64_t
known(void *ctx, const char *hex)
{
	const struct loader *l = ((struct lane *)ctx)->l;

	return loader_has_layer(l, hex)
		       ? tar_split_files_size(l->config->dir, hex)
		       : 0;
}

static void
start_lane(struct loader *l, size_t i)
{
	struct lane *lane = &l->lanes[i];

	*lane = (struct lane){
		.l = l,
		.fd = i == 0 ? l->config->in_fd : l->config->more_fds[i - 1],
		.spool = { .dir = l->tmp,
			   .unpack = unpack,
			   .known = known,
			   .ctx = lane },
	};
	spool_init(&lane->spool);
	lane->spool.label = arena_printf(&lane->spool.a, "%zu-", i);
	if (i > 0 && pthread_create(&lane->thread, NULL, read_lane, lane) != 0)
		fatal("cannot start a thread");
}

int
loader_read(struct loader *l, struct err *e)
{
	l->lane_count = 1 + l->config->more_count;
	l->failed = -1;
	for (size_t i = l->lane_count; i-- > 0;)
		start_lane(l, i);
	(void)read_lane(&l->lanes[0]);
	for (size_t i = 1; i < l->lane_count; i++) {
		(void)pthread_join(l->lanes[i].thread, NULL);
		spool_merge(&l->lanes[0].spool, &l->lanes[i].spool);
	}
	if (l->failed >= 0) {
		*e = l->lanes[l->failed].why;
		return l->lanes[l->failed].code;
	}
	return spool_finish(&l->lanes[0].spool, e);
}
