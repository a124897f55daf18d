/* kept_layer_test.c - measuring, keeping and deleting writable layers. */
#include "exec/runner/kept_layer.h"

#include <stdlib.h>
#include <string.h>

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
	EQ(kept_layer_add(h->root, service, id_of(h, task),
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
