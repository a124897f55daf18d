/*
 * image_fuzz.c - any bytes as an image archive, for the whole loader with small
 * limits. Its directory is created once. Nothing may be left in tmp/, and
 * nothing outside the directory may change.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/check.h"
#include "exec/image/image.h"
#include "exec/image/load/loader.h"
#include "exec/archive/tree.h"
#include "exec/os/fs.h"

#define BYTES_MAX (1 << 20)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char top[] = "/tmp/swarm-image-fuzz-XXXXXX";
static int dir = -1;

static void
clean_up(void)
{
	(void)fs_remove_at(AT_FDCWD, top, NULL);
}

static void
set_up(void)
{
	struct images *images;
	char path[128];
	struct err e;

	check(mkdtemp(top) != NULL);
	(void)atexit(clean_up);
	snprintf(path, sizeof(path), "%s/root", top);
	check(mkdir(path, 0700) == 0);
	check(images_open(path, &images, &e) == 0);
	images_close(images);
	snprintf(path, sizeof(path), "%s/root/images", top);
	dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	check(dir >= 0);
}

/* rmdir(2) succeeds only for empty directories. */
static void
check_clean(void)
{
	char path[128];
	struct stat st;

	check(unlinkat(dir, "tmp", AT_REMOVEDIR) == 0);
	snprintf(path, sizeof(path), "%s/root", top);
	check(stat(path, &st) == 0);
	/* its entry, its "." and the ".." of images/ */
	check(st.st_nlink == 3);
	check(stat(top, &st) == 0);
	check(st.st_nlink == 3);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct loader_config c = loader_defaults;
	struct err e;

	if (dir < 0)
		set_up();
	c.dir = dir;
	c.in_fd = memfd_create("fuzz", MFD_CLOEXEC);
	check(c.in_fd >= 0);
	check(write(c.in_fd, data, size) == (ssize_t)size);
	check(lseek(c.in_fd, 0, SEEK_SET) == 0);
	c.archive.bytes = c.layer.bytes = c.unpacked_bytes = BYTES_MAX;
	c.unpacked_entries = 200;
	(void)loader_run(&c, &e); /* success and failure are both correct */
	close(c.in_fd);
	check_clean();
	return 0;
}
