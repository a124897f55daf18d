/*
 * copy_fuzz.c - any bytes as an archive for a container, or from one: they are
 * unpacked into a directory whose other files must stay as they are.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/check.h"
#include "exec/archive/layer.h"
#include "exec/archive/tree.h"
#include "exec/archive/decompress.h"
#include "exec/os/fs.h"

#define BYTES_MAX (1 << 20)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char top[] = "/tmp/swarm-copy-fuzz-XXXXXX";
static int dir = -1;

static void
clean_up(void)
{
	(void)fs_remove_at(AT_FDCWD, top, NULL);
}

/* The root directory of the archive is top/root. */
static void
set_up(void)
{
	check(mkdtemp(top) != NULL);
	(void)atexit(clean_up);
	dir = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	check(dir >= 0);
}

static void
unpack(int fd, int root, bool renames)
{
	const struct decompress_limits limits = { BYTES_MAX, 100, BYTES_MAX };
	const struct layer_files to = {
		.root = root,
		.dir = "in",
		.top = renames ? "new" : NULL,
		.keep_types = renames,
		.owners = LAYER_OWNERS_NONE,
	};
	struct decompress *u =
		decompress_new(decompress_read_fd, &fd, "it", &limits);
	uint64_t bytes;
	struct err e;

	check(lseek(fd, 0, SEEK_SET) == 0);
	/* success and failure are both correct */
	(void)layer_unpack_files(&to, u, &bytes, &e);
	decompress_free(u);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int fd = memfd_create("fuzz", MFD_CLOEXEC), root;
	struct stat st;

	if (dir < 0)
		set_up();
	check(write(fd, data, size) == (ssize_t)size);
	check(mkdirat(dir, "root", 0700) == 0);
	check(mkdirat(dir, "root/in", 0700) == 0);
	root = openat(dir, "root", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	unpack(fd, root, false);
	unpack(fd, root, true);
	close(root);
	close(fd);
	check(fs_remove_at(dir, "root", NULL) == 0);
	/* Nothing else is in it: it has its entry, and its own ".". */
	check(fstat(dir, &st) == 0);
	check(st.st_nlink == 2);
	return 0;
}
