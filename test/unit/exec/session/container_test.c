/* container_test.c - finds files by their paths in a container, and what it has
 * changed. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/session/container_changes.h"
#include "exec/session/container_file.h"
#include "exec/archive/tree.h"
#include "test/t.h"
#include "exec/os/fs.h"

static int
make_root(char path[64])
{
	int dir;

	snprintf(path, 64, "/tmp/swarm-container-XXXXXX");
	OK(mkdtemp(path) != NULL);
	dir = open(path, O_RDONLY | O_DIRECTORY);
	EQ(mkdirat(dir, "d", 01777), 0);
	EQ(fchmodat(dir, "d", 01777, 0), 0);
	EQ(mkdirat(dir, "d/s", 0755), 0);
	EQ(symlinkat("/d", dir, "l"), 0);
	EQ(symlinkat("../../../../d/s", dir, "d/up"), 0);
	EQ(symlinkat("lost", dir, "bad"), 0);
	EQ(close(openat(dir, "d/f", O_CREAT | O_WRONLY, 0600)), 0);
	return dir;
}

T(links_lead_nowhere_else)
{
	static const struct {
		const char *path, *name, *mode, *target; /* name NULL: why */
	} rows[] = {
		{ "/d", "d", "2148532735", "" },
		{ "d/", "d", "2148532735", "" },
		{ "/d/.", ".", "2148532735", "" },
		{ "/l", "l", "134218239", "/d" },
		{ "/l/", "l", "2148532735", "" },
		{ "/l/f", "f", "384", "" },
		{ "/d/up", "up", "134218239", "/d/s" },
		{ "/d/up/", "up", "2147484141", "" },
		{ "/bad", "bad", "134218239", "/lost" },
		{ "/../../d/s/../f", "f", "384", "" },
		{ "/d/f/", NULL, "not a directory", NULL },
		{ "/bad/", NULL, "No such file", NULL },
		{ "", NULL, "path cannot be empty", NULL },
	};
	char path[64], want[200];
	int root = make_root(path);

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf got = { 0 };
		struct container_file f;
		struct err e;
		int r = container_file_find(root, rows[i].path, &f, &e);

		EQ(r == 0, rows[i].name != NULL);
		if (r < 0) {
			OK(strstr(e.msg, rows[i].mode) != NULL);
			continue;
		}
		container_file_put(root, &f, &got);
		snprintf(want, sizeof(want), "{\"name\":\"%s\",", rows[i].name);
		OK(str_starts(buf_cstr(&got), want));
		snprintf(want, sizeof(want), "\"mode\":%s,", rows[i].mode);
		OK(strstr(buf_cstr(&got), want) != NULL);
		snprintf(want, sizeof(want), "\"linkTarget\":\"%s\"}",
			 rows[i].target);
		OK(str_ends(buf_cstr(&got), want));
		container_file_fini(&f);
		buf_fini(&got);
	}
	close(root);
	EQ(fs_remove_at(AT_FDCWD, path, NULL), 0);
}

T(changes_name_their_directories)
{
	char image_path[64], layer_path[64];
	int image = make_root(image_path), layer;
	struct buf got = { 0 };
	struct err e;

	snprintf(layer_path, sizeof(layer_path), "/tmp/swarm-layer-XXXXXX");
	OK(mkdtemp(layer_path) != NULL);
	layer = open(layer_path, O_RDONLY | O_DIRECTORY);
	EQ(container_changes_put(image, layer, &got, &e), 0);
	EQ_STR(buf_cstr(&got), "[]\n");
	buf_clear(&got);
	EQ(mkdirat(layer, "d", 0), 0);
	EQ(fchmodat(layer, "d", 01777, 0), 0);
	EQ(mkdirat(layer, "d/s", 0755), 0);
	EQ(mkdirat(layer, "proc", 0755), 0);
	EQ(close(openat(layer, "d/s/new", O_CREAT | O_WRONLY, 0600)), 0);
	EQ(container_changes_put(image, layer, &got, &e), 0);
	EQ_STR(buf_cstr(&got), "[{\"Path\":\"/d\",\"Kind\":0},"
			       "{\"Path\":\"/d/s\",\"Kind\":0},"
			       "{\"Path\":\"/d/s/new\",\"Kind\":1}]\n");
	buf_fini(&got);
	close(layer);
	close(image);
	EQ(fs_remove_at(AT_FDCWD, image_path, NULL), 0);
	EQ(fs_remove_at(AT_FDCWD, layer_path, NULL), 0);
}
