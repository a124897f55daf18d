/* kept_layer.c - see kept_layer.h. A layer's directory is named
 * SERVICE+TASK+SECONDS+BYTES, so one rename keeps it. With volumes, +RAN_S
 * follows. An empty file ROOT/discarded/SERVICE records by its time that
 * such volumes were deleted early. */
#include "exec/runner/kept_layer.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/map.h"
#include "core/base/str.h"
#include "core/model/disk_space.h"
#include "core/model/stack/layer.h"
#include "exec/os/fs.h"
#include "exec/runner/kept_volumes.h"

#define ENTRIES_MAX 200000
#define GROUPS_MAX 1024
#define DISCARDED_MAX 100
/* A layer without volumes ranks like those of a task that ran this long. */
#define LAYER_RAN_S 600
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
kept_layer_add(const char *root, const struct kept_layer_source *from,
	       uint64_t now_s, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *dir = arena_printf(&a, "%s/layers", root);
	const char *container =
		arena_printf(&a, "%s/containers/%s", root, from->task_id);
	const char *tree = arena_printf(&a, "%s/%s", container,
					from->has_layer ? "upper" : "kept");
	const bool has_volumes =
		kept_volumes_move(container, &from->volumes, tree);
	const struct layer_measure m = layer_measure(tree, &a);
	const struct layer_sum sum = layer_total(&m.dirs);
	const char *to = arena_printf(
		&a, "%s/%s+%s+%llu+%llu", dir, from->service, from->task_id,
		(unsigned long long)now_s, (unsigned long long)sum.bytes);
	int r;

	if (sum.files == 0 && (!has_volumes || !fs_exists(tree)))
		return 0;
	if (strpbrk(from->service, "/+") != NULL)
		return err_set(e, -EINVAL, "invalid service name");
	if (has_volumes)
		to = arena_printf(&a, "%s+%llu", to,
				  (unsigned long long)from->ran_s);
	r = fs_mkdirs(dir, 0700, e);
	if (r == 0 && rename(tree, to) < 0)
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
	if (!id_valid(ret->task_id) ||
	    !str_to_u64(str_or(strsep(&rest, "+"), ""), &ret->kept_s) ||
	    !str_to_u64(str_or(strsep(&rest, "+"), ""), &ret->bytes))
		return false;
	ret->has_volumes = rest != NULL;
	ret->ran_s = LAYER_RAN_S;
	return rest == NULL || str_to_u64(rest, &ret->ran_s);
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

/* ---- volumes that were deleted early ------------------------------------- */

static const char *
discarded_dir(const char *root, struct arena *a)
{
	return arena_printf(a, "%s/discarded", root);
}

static void
note_discarded(const char *root, const char *service, uint64_t now_s)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *dir = discarded_dir(root, &a);
	const char *path = arena_printf(&a, "%s/%s", dir, service);
	const struct timespec times[] = { { (time_t)now_s, 0 },
					  { (time_t)now_s, 0 } };
	own_fd int fd = -1;

	(void)mkdir(dir, 0700); /* or it exists */
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || futimens(fd, times) < 0)
		fprintf(stderr, "cannot record deleted volumes in %s: %s\n",
			path, strerror(errno));
}

struct discarded_layers
kept_layers_discarded(const char *root, uint64_t now_s, struct arena *a)
{
	DIR *dir = fs_open_dir(AT_FDCWD, discarded_dir(root, a));
	struct discarded_layers ret = { 0 };
	struct stat st;

	for (const struct dirent *it;
	     dir != NULL && (it = readdir(dir)) != NULL;) {
		if (fstatat(dirfd(dir), it->d_name, &st, 0) < 0 ||
		    !S_ISREG(st.st_mode))
			continue;
		if ((uint64_t)st.st_mtime + KEPT_LAYER_S <= now_s) {
			(void)unlinkat(dirfd(dir), it->d_name,
				       0); /* or later */
			continue;
		}
		ret.last_s = max_u64(ret.last_s, (uint64_t)st.st_mtime);
		if (ret.services.count < DISCARDED_MAX)
			*array_push(&ret.services, a) =
				arena_strdup(a, it->d_name);
	}
	if (dir != NULL)
		closedir(dir);
	return ret;
}

bool
kept_layers_were_discarded(const char *root)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *path = discarded_dir(root, &a);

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

static bool
outranks(const struct kept_layer *x, const struct kept_layer *y)
{
	if (x->ran_s != y->ran_s)
		return x->ran_s > y->ran_s;
	return x->bytes != y->bytes ? x->bytes > y->bytes : x > y;
}

/* The newest layer stays. Of the others, those of the tasks that ran longest
 * do, and then the larger ones: a crash loop must not displace the layer with
 * the database or the uploads. */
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
			  (i == newest || outranks(&all->v[i], k));
	return newest != at && before >= KEPT_LAYERS_MAX;
}

static int
expendable_first(const void *x, const void *y)
{
	const struct kept_layer *a = x, *b = y;

	if (a->ran_s != b->ran_s)
		return a->ran_s < b->ran_s ? -1 : 1;
	return older_first(x, y);
}

/* Returns whether the layer has the last volumes that its service has left. */
static bool
has_last_volumes(const struct kept_layers *all, uint32_t at)
{
	for (uint32_t i = at + 1; i < all->count; i++)
		if (all->v[i].has_volumes &&
		    str_eq(all->v[i].service, all->v[at].service))
			return false;
	return all->v[at].has_volumes;
}

static uint64_t
make_room(struct kept_layers *all, struct disk_space disk, const char *doomed)
{
	uint64_t freed = 0, held = 0;

	if (all->count == 0 || disk.total_bytes == 0)
		return 0;
	qsort(all->v, all->count, sizeof(*all->v), expendable_first);
	for (uint32_t i = 0; i < all->count; i++)
		held += all->v[i].bytes;
	for (int spares = 1; spares >= 0; spares--)
		for (uint32_t i = 0; i < all->count; i++) {
			struct kept_layer *k = &all->v[i];

			if (!disk_is_short(&disk) &&
			    (!spares || held <= disk.free_bytes))
				break;
			if (k->path == NULL ||
			    (spares && has_last_volumes(all, i)))
				continue;
			held -= k->bytes;
			disk.free_bytes += k->bytes;
			freed += drop(k, doomed);
		}
	return freed;
}

uint64_t
kept_layers_expire(const char *root, struct disk_space disk, uint64_t now_s)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct kept_layers all = kept_layers_list(root, &a);
	const char *doomed = arena_printf(&a, "%s/layers/" DOOMED, root);
	struct kept_layers left = { 0 };
	uint64_t freed = 0;
	struct err ignored;

	(void)fs_remove_tree(doomed, &ignored); /* if a run was interrupted */
	for (uint32_t i = 0; i < all.count; i++) {
		if (all.v[i].kept_s + KEPT_LAYER_S <= now_s ||
		    is_surplus(&all, i))
			freed += drop(&all.v[i], doomed);
		else
			*array_push(&left, &a) = all.v[i];
	}
	disk.free_bytes += freed;
	freed += make_room(&left, disk, doomed);
	for (uint32_t i = 0; i < left.count; i++)
		if (left.v[i].path == NULL && left.v[i].has_volumes)
			note_discarded(root, left.v[i].service, now_s);
	return freed;
}
