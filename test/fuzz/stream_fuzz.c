/*
 * stream_fuzz.c - any bytes as the record of a layer
 * (exec/archive/tar_split.h). The steps are compressed here, because few inputs
 * would be valid otherwise. The reader must not leave the layer, nor take any
 * stream for the layer's.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "exec/archive/tar_split.h"
#include "exec/archive/tar_split_format.h"
#include "exec/archive/tree.h"
#include "exec/os/fs.h"

#define SIZE_MAX_READ (1 << 20)
#define HEX "00000000000000000000000000000000000000000000000000000000000000aa"
#define SECRET "this file is outside of the layer"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char top[] = "/tmp/swarm-stream-fuzz-XXXXXX";
static int dir = -1;

static void
clean_up(void)
{
	(void)fs_remove_at(AT_FDCWD, top, NULL);
}

static void
put_file(const char *name, const void *p, size_t len)
{
	int fd = openat(dir, name, O_WRONLY | O_CREAT | O_TRUNC, 0600);

	check(fd >= 0);
	check(write(fd, p, len) == (ssize_t)len);
	close(fd);
}

static void
set_up(void)
{
	static const char *const dirs[] = { "layers", "layers/" HEX,
					    "layers/" HEX "/d", "streams",
					    "streams/" HEX ".kept" };

	check(mkdtemp(top) != NULL);
	(void)atexit(clean_up);
	dir = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	check(dir >= 0);
	for (size_t i = 0; i < ARRAY_LEN(dirs); i++)
		check(mkdirat(dir, dirs[i], 0700) == 0);
	put_file("secret", SECRET, sizeof(SECRET));
	put_file("layers/" HEX "/a", "first", 5);
	put_file("layers/" HEX "/d/b", "second", 6);
	put_file("streams/" HEX ".kept/0", "third", 5);
	check(symlinkat("../../secret", dir, "layers/" HEX "/l") == 0);
	check(symlinkat("..", dir, "layers/" HEX "/u") == 0);
	check(mkfifoat(dir, "layers/" HEX "/f", 0600) == 0);
}

/* The first three bytes say how long the list and the stream are. */
static void
write_record(const uint8_t *data, size_t size)
{
	size_t list_len = min_u64(data[0], size - 3), steps_len;
	unsigned char packed[100000];
	uLongf packed_len = sizeof(packed);
	struct buf out = { 0 };
	uint64_t numbers[2];

	steps_len = min_u64(size - 3 - list_len, 65536);
	check(compress2(packed, &packed_len, data + 3, steps_len, 1) == Z_OK);
	numbers[0] = (uint64_t)(data[1] | data[2] << 8) << (data[1] & 7);
	numbers[1] = TAR_SPLIT_HEAD_LEN + packed_len;
	buf_puts(&out, TAR_SPLIT_MAGIC);
	buf_put(&out, numbers, sizeof(numbers));
	buf_put(&out, packed, packed_len);
	buf_put(&out, data + 3 + steps_len, list_len);
	put_file("streams/" HEX, out.p, out.len);
	buf_fini(&out);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct tar_split *s;
	char piece[4096];
	size_t len = 1, all = 0;
	struct err e;
	int r;

	if (dir < 0)
		set_up();
	if (size < 3)
		return 0;
	write_record(data, size);
	if (tar_split_open(dir, HEX, &s, &e) < 0)
		return 0;
	do {
		r = tar_split_read(s, piece, sizeof(piece), &len, &e);
		all += r == 0 ? len : 0;
		if (r == 0 && len >= sizeof(SECRET))
			check(memmem(piece, len, SECRET, strlen(SECRET)) ==
			      NULL);
	} while (r == 0 && len > 0 && all < SIZE_MAX_READ);
	/* No input has this digest. */
	check(r < 0 || tar_split_size(s) == 0 || all >= SIZE_MAX_READ);
	tar_split_close(s);
	return 0;
}
