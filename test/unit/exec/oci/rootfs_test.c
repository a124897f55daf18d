/* rootfs_test.c - mounts layers as a root file system, in the test's own mount
 * namespace. */
#include "exec/oci/rootfs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "test/t.h"

static const char *
put_layer(struct arena *a, const char *dir, const char *name, const char *file)
{
	const char *layer = arena_printf(a, "%s/%s", dir, name);
	struct err e;

	EQ(fs_mkdirs(layer, 0755, &e), 0);
	EQ(fs_write(arena_printf(a, "%s/%s", layer, file), name, strlen(name),
		    0644, &e),
	   0);
	EQ(fs_write(arena_printf(a, "%s/both", layer), name, strlen(name), 0644,
		    &e),
	   0);
	return layer;
}

static void
file_is(struct arena *a, const char *dir, const char *name, const char *want)
{
	struct buf text = { 0 };
	struct err e;

	EQ(fs_read(arena_printf(a, "%s/rootfs/%s", dir, name), 100, &text, &e),
	   0);
	EQ_STR(buf_cstr(&text), want);
	buf_fini(&text);
}

T(an_image_may_have_a_layer_twice)
{
	char dir[] = "/tmp/swarm-rootfs-XXXXXX";
	const char *layers[3];
	struct arena a = { 0 };
	struct err e = { 0 };

	t_needs_root();
	OK(mkdtemp(dir) != NULL);
	EQ(rootfs_unshare(dir, &e), 0);
	/* The existing file system may be an overlay, on which another one
	 * cannot be mounted. */
	EQ(mount("tmpfs", dir, "tmpfs", 0, NULL), 0);
	layers[0] = layers[2] = put_layer(&a, dir, "twice", "one");
	layers[1] = put_layer(&a, dir, "between", "two");
	(void)rootfs_mount(dir, dir, &(struct strings){ layers, 3 }, NULL, &e);
	EQ_STR(e.msg, "");
	file_is(&a, dir, "one", "twice");
	file_is(&a, dir, "two", "between");
	file_is(&a, dir, "both", "twice");
	EQ(chdir("/"), 0);
	EQ(umount2(dir, MNT_DETACH), 0);
	EQ(rmdir(dir), 0);
	arena_fini(&a);
}
