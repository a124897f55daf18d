/* kept_layer.c - see kept_layer.h. A layer's directory is named
 * SERVICE+TASK+SECONDS+BYTES, so one rename keeps it. */
#include "exec/runner/kept_layer.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/id.h"
#include "core/base/map.h"
#include "core/base/str.h"
#include "core/model/disk_space.h"
#include "core/model/stack/layer.h"
#include "exec/os/fs.h"

#define ENTRIES_MAX 200000
#define GROUPS_MAX 1024
#define DOOMED                                                                 \
	"deleted" /* begins the name of a layer that is being deleted          \
		   */

/* ---- measuring ----------------------------------------------------------- */

/* Files are grouped by their first two directories. */
struct groups {
	struct map by_top; /* of struct layer_dir, which is in the arena */
	LIST_OF(struct layer_dir *) all;
	struct arena *a;
};

static size_t
top_len(const char *dir, size_t len)
{
	for (size_t i = 1, slashes = 0; i < len; i++)
		if (dir[i] == '/' && ++slashes == 2)
			return i;
	return len;
}

/* Returns the length of the deepest directory that contains both. */
static size_t
common_len(const char *path, const char *dir, size_t len)
{
	size_t ret = 0;

	for (size_t i = 0;; i++) {
		const bool ends = path[i] == '\0' || path[i] == '/';

		if (ends && (i == len || dir[i] == '/'))
			ret = i;
		if (i == len || path[i] != dir[i])
			return ret;
	}
}

static void
add_file(struct groups *g, const char *file, uint64_t bytes)
{
	const size_t len = (size_t)(strrchr(file, '/') - file);
	char top[LAYER_PATH_MAX + 1];
	struct layer_dir *d;

	snprintf(top, sizeof(top), "%.*s", (int)top_len(file, len), file);
	if (map_get(&g->by_top, top) == NULL && g->all.count >= GROUPS_MAX)
		top[0] = '\0';
	d = map_get(&g->by_top, top);
	if (d == NULL) {
		d = arena_alloc(g->a, sizeof(*d));
		d->path = arena_strndup(g->a, file, *top != '\0' ? len : 0);
		*array_push(&g->all, g->a) = d;
		(void)map_put(&g->by_top, arena_strdup(g->a, top), d);
	}
	((char *)d->path)[common_len(d->path, file, len)] = '\0';
	d->bytes += bytes;
	d->files++;
}

static int
larger_first(const void *x, const void *y)
{
	const struct layer_dir *a = *(struct layer_dir *const *)x;
	const struct layer_dir *b = *(struct layer_dir *const *)y;

	if (a->bytes != b->bytes)
		return a->bytes > b->bytes ? -1 : 1;
	return strcmp(a->path, b->path);
}

/* The container has chosen the name, which becomes part of messages. */
static const char *
printable(const char *path, struct arena *a)
{
	char *ret = arena_printf(a, "%.*s", LAYER_PATH_MAX, str_or(path, "/"));

	for (char *p = ret; *p != '\0'; p++)
		if ((unsigned char)*p < ' ' || (unsigned char)*p > '~')
			*p = '?';
	return ret;
}

static struct layer_dirs
largest_of(struct groups *g)
{
	struct layer_dirs ret = { 0 };

	if (g->all.count > 1)
		qsort(g->all.v, g->all.count, sizeof(struct layer_dir *),
		      larger_first);
	for (uint32_t i = 0; i < g->all.count; i++) {
		const struct layer_dir *d = g->all.v[i];
		struct layer_dir *to = i < LAYER_DIRS_MAX
					       ? array_push(&ret, g->a)
					       : &ret.v[LAYER_DIRS_MAX - 1];

		to->path = i < LAYER_DIRS_MAX ? printable(d->path, g->a) : "/";
		to->bytes += d->bytes;
		to->files += d->files;
	}
	return ret;
}

struct layer_measure
layer_measure(const char *dir, struct arena *a)
{
	char *paths[] = { (char *)dir, NULL };
	FTS *tree =
		fts_open(paths, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
	struct layer_measure ret = { 0 };
	struct groups g = { .a = a };
	const FTSENT *it;

	if (tree == NULL)
		return ret;
	map_init(&g.by_top, 0);
	for (unsigned n = 0; n < ENTRIES_MAX && (it = fts_read(tree)) != NULL;
	     n++) {
		const struct stat *st = it->fts_statp;

		if (it->fts_info != FTS_F || it->fts_level == 0 ||
		    st->st_size == 0)
			continue;
		/* A sparse file may claim any size. */
		add_file(&g, it->fts_path + strlen(dir),
			 min_u64((uint64_t)st->st_size,
				 ((uint64_t)st->st_blocks + 8) * 512));
		if (st->st_ctime > ret.written_at / NS_PER_S)
			ret.written_at = st->st_ctime * NS_PER_S;
	}
	(void)fts_close(tree); /* cannot fail after reading */
	ret.dirs = largest_of(&g);
	map_fini(&g.by_top);
	return ret;
}

/* ---- keeping ------------------------------------------------------------- */

int
kept_layer_add(const char *root, const char *service, const char *task_id,
	       uint64_t now_s, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *dir = arena_printf(&a, "%s/layers", root);
	const char *from =
		arena_printf(&a, "%s/containers/%s/upper", root, task_id);
	const struct layer_measure m = layer_measure(from, &a);
	const struct layer_sum sum = layer_total(&m.dirs);
	int r;

	if (sum.files == 0)
		return 0;
	if (strpbrk(service, "/+") != NULL)
		return err_set(e, -EINVAL, "invalid service name");
	r = fs_mkdirs(dir, 0700, e);
	if (r == 0 &&
	    rename(from, arena_printf(&a, "%s/%s+%s+%llu+%llu", dir, service,
				      task_id, (unsigned long long)now_s,
				      (unsigned long long)sum.bytes)) < 0)
		r = err_set(e, -errno, "cannot move it to %s: %s", dir,
			    strerror(errno));
	return r;
}

static bool
read_name(const char *name, struct arena *a, struct kept_layer *ret)
{
	char *rest = arena_strdup(a, name);

	ret->service = strsep(&rest, "+");
	ret->task_id = str_or(strsep(&rest, "+"), "");
	return id_valid(ret->task_id) &&
	       str_to_u64(str_or(strsep(&rest, "+"), ""), &ret->kept_s) &&
	       str_to_u64(str_or(rest, ""), &ret->bytes);
}

static int
older_first(const void *x, const void *y)
{
	const struct kept_layer *a = x, *b = y;

	if (a->kept_s != b->kept_s)
		return a->kept_s < b->kept_s ? -1 : 1;
	return strcmp(a->path, b->path);
}

struct kept_layers
kept_layers_list(const char *root, struct arena *a)
{
	const char *path = arena_printf(a, "%s/layers", root);
	DIR *dir = fs_open_dir(AT_FDCWD, path);
	struct kept_layers all = { 0 };

	for (const struct dirent *it;
	     dir != NULL && (it = readdir(dir)) != NULL;) {
		struct kept_layer k = { 0 };

		k.path = arena_printf(a, "%s/%s", path, it->d_name);
		if (read_name(it->d_name, a, &k))
			*array_push(&all, a) = k;
	}
	if (dir != NULL)
		closedir(dir);
	if (all.count > 1)
		qsort(all.v, all.count, sizeof(*all.v), older_first);
	return all;
}

bool
kept_layers_exist(const char *root)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *path = arena_printf(&a, "%s/layers", root);

	return fs_exists(path) && !fs_is_empty(AT_FDCWD, path);
}

/* ---- expiry -------------------------------------------------------------- */

/* It is renamed first, so that an interruption leaves no partial layer to be
 * recovered. Clears k->path. */
static uint64_t
drop(struct kept_layer *k, const char *doomed)
{
	struct err ignored;
	const bool is_gone = rename(k->path, doomed) == 0;

	(void)fs_remove_tree(doomed, &ignored); /* or the next run does it */
	k->path = NULL;
	return is_gone ? k->bytes : 0;
}

/* The newest layer stays, and the larger ones among the others: a crash loop
 * must not displace the layer with the uploads. */
static bool
is_surplus(const struct kept_layers *all, uint32_t at)
{
	const struct kept_layer *k = &all->v[at];
	uint32_t newest = at, before = 0;

	for (uint32_t i = at; i < all->count; i++)
		if (str_eq(all->v[i].service, k->service))
			newest = i;
	for (uint32_t i = 0; i <= newest; i++)
		before += all->v[i].path != NULL && i != at &&
			  str_eq(all->v[i].service, k->service) &&
			  (i == newest || all->v[i].bytes > k->bytes ||
			   (all->v[i].bytes == k->bytes && i > at));
	return newest != at && before >= KEPT_LAYERS_MAX;
}

uint64_t
kept_layers_expire(const char *root, struct disk_space disk, uint64_t now_s)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct kept_layers all = kept_layers_list(root, &a);
	const char *doomed = arena_printf(&a, "%s/layers/" DOOMED, root);
	uint64_t freed = 0, held = 0;
	struct err ignored;

	(void)fs_remove_tree(doomed, &ignored); /* if a run was interrupted */
	for (uint32_t i = 0; i < all.count; i++) {
		if (all.v[i].kept_s + KEPT_LAYER_S <= now_s ||
		    is_surplus(&all, i))
			freed += drop(&all.v[i], doomed);
		else
			held += all.v[i].bytes;
	}
	disk.free_bytes += freed;
	for (uint32_t i = 0; i < all.count && disk.total_bytes > 0 &&
			     (held > disk.free_bytes || disk_is_short(&disk));
	     i++) {
		if (all.v[i].path == NULL)
			continue;
		held -= all.v[i].bytes;
		disk.free_bytes += all.v[i].bytes;
		freed += drop(&all.v[i], doomed);
	}
	return freed;
}
