/* kept_layer_test.c - measuring, keeping and deleting writable layers. */
#include "exec/runner/kept_layer.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/model/stack/layer.h"
#include "exec/os/fs.h"
#include "test/t.h"

#define NOW 1700000000
#define GB UINT64_C(1000000000)

struct host {
	char root[32];
	struct arena a;
};

static void
host_open(struct host *h)
{
	*h = (struct host){ .root = "/tmp/swarm-layers-XXXXXX" };
	OK(mkdtemp(h->root) != NULL);
}

static void
host_close(struct host *h)
{
	struct err e;

	EQ(fs_remove_tree(h->root, &e), 0);
	arena_fini(&h->a);
}

static const char *
id_of(struct host *h, int task)
{
	return arena_printf(&h->a, "t%024d", task);
}

static const char *
upper_of(struct host *h, int task)
{
	return arena_printf(&h->a, "%s/containers/%s/upper", h->root,
			    id_of(h, task));
}

static void
put(struct host *h, int task, const char *dir, const char *name, size_t bytes)
{
	const char *path = arena_printf(&h->a, "%s%s", upper_of(h, task), dir);
	struct err e;

	EQ(fs_mkdirs(path, 0700, &e), 0);
	EQ(fs_write(arena_printf(&h->a, "%s/%s", path, name),
		    arena_alloc(&h->a, bytes + 1), bytes, 0600, &e),
	   0);
}

static void
keep(struct host *h, const char *service, int task, size_t bytes)
{
	struct err e;

	put(h, task, "/app", "f", bytes);
	EQ(kept_layer_add(h->root,
			  &(struct kept_layer_source){ service, id_of(h, task),
						       .has_layer = true },
			  NOW + (uint64_t)task, &e),
	   0);
}

static bool
is_kept(struct host *h, int task)
{
	const struct kept_layers all = kept_layers_list(h->root, &h->a);

	for (uint32_t i = 0; i < all.count; i++)
		if (strcmp(all.v[i].task_id, id_of(h, task)) == 0)
			return fs_exists(
				arena_printf(&h->a, "%s/app/f", all.v[i].path));
	return false;
}

static const char *
measured(struct host *h)
{
	const struct layer_dirs all = layer_measure(upper_of(h, 1), &h->a).dirs;
	const char *text = "";

	for (uint32_t i = 0; i < all.count; i++)
		text = arena_printf(&h->a, "%s%s=%d/%d ", text, all.v[i].path,
				    (int)all.v[i].bytes, (int)all.v[i].files);
	return text;
}

T(files_are_grouped_by_their_directories_whatever_their_names)
{
	owned(host_close) struct host h;

	host_open(&h);
	EQ_STR(measured(&h), "");
	put(&h, 1, "/app/uploads/2024", "a", 300);
	put(&h, 1, "/app/uploads/2025", "b", 200);
	put(&h, 1, "/var/lib/redis", "dump", 400);
	put(&h, 1, "/etc/pa\033nel", "panel.db", 30);
	put(&h, 1, "", "top", 5);
	put(&h, 1, "/run", "mount-point", 0);
	EQ_STR(measured(&h), "/app/uploads=500/2 /var/lib/redis=400/1 "
			     "/etc/pa?nel=30/1 /=5/1 ");
}

T(the_last_directory_has_the_rest)
{
	owned(host_close) struct host h;

	host_open(&h);
	for (int i = 0; i < LAYER_DIRS_MAX + 2; i++)
		put(&h, 1, arena_printf(&h.a, "/d%d", i), "f", 10);
	OK(strstr(measured(&h), " /d6=10/1 /=30/3 ") != NULL);
}

T(a_layer_with_files_is_kept_for_a_week)
{
	owned(host_close) struct host h;

	host_open(&h);
	keep(&h, "shop_web", 1, 0);
	EQ(kept_layers_exist(h.root), false);
	keep(&h, "shop_web", 2, 10);
	EQ(kept_layers_expire(h.root, (struct disk_space){ 0 },
			      NOW + 1 + KEPT_LAYER_S),
	   0);
	EQ(is_kept(&h, 2), true);
	EQ(kept_layers_expire(h.root, (struct disk_space){ 0 },
			      NOW + 2 + KEPT_LAYER_S),
	   10);
	EQ(kept_layers_exist(h.root), false);
}

T(a_crash_loop_displaces_neither_the_largest_nor_the_newest)
{
	owned(host_close) struct host h;

	host_open(&h);
	keep(&h, "shop_web", 1, 1000);
	keep(&h, "shop_db", 2, 1);
	for (int task = 3; task < 40; task++)
		keep(&h, "shop_web", task, 5);
	keep(&h, "shop_web", 40, 1);
	(void)kept_layers_expire(h.root, (struct disk_space){ 0 }, NOW + 50);
	EQ(kept_layers_list(h.root, &h.a).count, KEPT_LAYERS_MAX + 1);
	OK(is_kept(&h, 1) && is_kept(&h, 2) && is_kept(&h, 39) &&
	   is_kept(&h, 40));
}

T(layers_give_way_to_a_disk_that_is_nearly_full)
{
	struct disk_space disk = { .total_bytes = 100 * GB,
				   .free_bytes = 50 * GB };
	owned(host_close) struct host h;

	host_open(&h);
	keep(&h, "shop_web", 1, 10);
	EQ(kept_layers_expire(h.root, disk, NOW + 5), 0);
	disk.free_bytes = GB;
	EQ(kept_layers_expire(h.root, disk, NOW + 5), 10);
}

/* ---- anonymous volumes --------------------------------------------------- */

static const char *
volume_of(struct host *h, int task, int number)
{
	return arena_printf(&h->a, "%s/../volumes/%d", upper_of(h, task),
			    number);
}

/* The volume was filled from the image this long before its last file. */
static void
set_filled(struct host *h, int task, int number, const char *last, int ago_s)
{
	const char *dir = volume_of(h, task, number);
	struct stat st;

	EQ(stat(arena_printf(&h->a, "%s/_data/%s", dir, last), &st), 0);
	st.st_ctim.tv_sec -= ago_s;
	EQ(utimensat(AT_FDCWD, dir,
		     (struct timespec[]){ st.st_ctim, st.st_ctim }, 0),
	   0);
}

static void
write_volume(struct host *h, int task, int number, size_t bytes)
{
	put(h, task, "/run", "pid", 3);
	put(h, task, arena_printf(&h->a, "/../volumes/%d/_data", number), "f",
	    bytes);
	set_filled(h, task, number, "f", 5);
}

/* Returns the kept tree, or NULL. The volumes have the numbers from 1 on. */
static const char *
remove_task(struct host *h, int task, uint64_t ran_s, const char *const *paths)
{
	struct kept_layer_source from = { "db", id_of(h, task),
					  .ran_s = ran_s };
	struct kept_layers all;
	struct err e;

	for (int i = 0; paths[i] != NULL; i++)
		from.volumes =
			kvs_with(&from.volumes, &h->a,
				 arena_printf(&h->a, "%d", i + 1), paths[i]);
	EQ(kept_layer_add(h->root, &from, NOW + (uint64_t)task, &e), 0);
	all = kept_layers_list(h->root, &h->a);
	for (uint32_t i = 0; i < all.count; i++)
		if (strcmp(all.v[i].task_id, from.task_id) == 0)
			return all.v[i].path;
	return NULL;
}
#define PATHS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static bool
has(struct host *h, const char *tree, const char *path)
{
	return tree != NULL &&
	       fs_exists(arena_printf(&h->a, "%s%s", tree, path));
}

T(only_a_volume_that_the_task_has_written_to_is_kept)
{
	owned(host_close) struct host h;
	const char *tree;

	host_open(&h);
	write_volume(&h, 1, 1, 0);
	write_volume(&h, 1, 2, 10);
	set_filled(&h, 1, 2, "f", -1); /* it is a file of the image */
	OK(remove_task(&h, 1, 5, PATHS("/empty", "/modules")) == NULL);
	write_volume(&h, 2, 1, 10);
	write_volume(&h, 2, 2, 10);
	set_filled(&h, 2, 2, "f", -7200); /* the clock was set back */
	write_volume(&h, 2, 3, 10);
	tree = remove_task(&h, 2, 5, PATHS("/var/db/wal", "/var/db"));
	OK(has(&h, tree, "/var/db/f") && has(&h, tree, "/var/db/wal/f"));
	OK(!has(&h, tree, "/run") && !has(&h, tree, "/volume-3"));
}

T(a_volume_is_not_moved_through_a_link_of_the_container)
{
	owned(host_close) struct host h;
	const char *tree;

	host_open(&h);
	write_volume(&h, 1, 1, 10);
	write_volume(&h, 1, 2, 10);
	EQ(symlink(h.root,
		   arena_printf(&h.a, "%s/_data/link", volume_of(&h, 1, 1))),
	   0);
	tree = remove_task(&h, 1, 5, PATHS("/a", "/a/link/out"));
	OK(has(&h, tree, "/volume-2/f") && !has(&h, h.root, "/out"));
}

T(a_crash_loop_with_larger_volumes_does_not_displace_the_database)
{
	struct disk_space disk = { .total_bytes = 100 * GB,
				   .free_bytes = 50 * GB };
	owned(host_close) struct host h;

	host_open(&h);
	for (int task = 1; task < 40; task++) {
		write_volume(&h, task, 1, task == 2 ? 10 : 1000);
		OK(remove_task(&h, task, task == 2 ? 90 : 3, PATHS("/app")) !=
		   NULL);
	}
	(void)kept_layers_expire(h.root, disk, NOW + 50);
	EQ(kept_layers_list(h.root, &h.a).count, KEPT_LAYERS_MAX);
	OK(is_kept(&h, 2) && is_kept(&h, 39));
	OK(!kept_layers_were_discarded(h.root));
	disk.free_bytes = GB;
	(void)kept_layers_expire(h.root, disk, NOW + 50);
	EQ(kept_layers_exist(h.root), false);
	OK(kept_layers_were_discarded(h.root));
	EQ(kept_layers_discarded(h.root, NOW + 60, &h.a).services.count, 1);
	EQ(kept_layers_discarded(h.root, NOW + 60, &h.a).last_s, NOW + 50);
	EQ(kept_layers_discarded(h.root, NOW + 50 + KEPT_LAYER_S, &h.a).last_s,
	   0);
	OK(!kept_layers_were_discarded(h.root));
}

T(the_last_volumes_of_a_service_may_use_more_than_is_free)
{
	const struct disk_space disk = { .total_bytes = 100 * GB,
					 .free_bytes = 40 * GB };
	owned(host_close) struct host h;
	struct err e;

	host_open(&h);
	for (int task = 1; task <= 2; task++)
		EQ(fs_mkdirs(arena_printf(
				     &h.a, "%s/layers/db+%s+%d+%llu+%d/app/f",
				     h.root, id_of(&h, task), NOW + task,
				     (unsigned long long)(task == 1 ? 50 * GB
								    : GB),
				     task == 1 ? 90 : 3),
			     0700, &e),
		   0);
	EQ(kept_layers_expire(h.root, disk, NOW + 5), GB);
	OK(is_kept(&h, 1));
}
