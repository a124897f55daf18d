/* tar_split_files.c - the files of records; see tar_split_files.h. */
#include "exec/archive/tar_split_files.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "exec/archive/digest.h"
#include "exec/archive/tar_split_format.h"
#include "exec/archive/tar_split_writer.h"
#include "exec/os/fs.h"

#define NAME_LEN (sizeof("streams/.kept") + DIGEST_HEX_LEN)
#define TRASH_MAX 100

static void
record_name(const char *hex, char ret[NAME_LEN])
{
	snprintf(ret, NAME_LEN, "streams/%.64s", hex);
}

static void
kept_name(const char *hex, char ret[NAME_LEN])
{
	snprintf(ret, NAME_LEN, "streams/%.64s.kept", hex);
}

bool
tar_split_files_exist(int dir, const char *hex)
{
	char name[NAME_LEN];

	record_name(hex, name);
	return faccessat(dir, name, F_OK, 0) == 0;
}

uint64_t
tar_split_files_size(int dir, const char *hex)
{
	char name[NAME_LEN];
	uint64_t size = 0;
	own_fd int fd = -1;

	record_name(hex, name);
	fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || pread(fd, &size, sizeof(size), strlen(TAR_SPLIT_MAGIC)) !=
			      sizeof(size))
		return 0;
	return le64toh(size);
}

/* Replaces a record that a crash has left. */
int
tar_split_files_commit(int dir, int from, const char *hex, struct err *e)
{
	char to[NAME_LEN];

	tar_split_files_remove(dir, hex);
	kept_name(hex, to);
	if (renameat(from, TAR_SPLIT_KEPT, dir, to) < 0 && errno != ENOENT)
		return err_set(e, -errno, "cannot move %s into place: %s", to,
			       strerror(errno));
	record_name(hex, to);
	if (renameat(from, TAR_SPLIT_RECORD, dir, to) < 0)
		return err_set(e, -errno, "cannot move %s into place: %s", to,
			       strerror(errno));
	return 0;
}

void
tar_split_files_remove(int dir, const char *hex)
{
	char from[NAME_LEN], to[sizeof("tmp/trash-.kept.99") + DIGEST_HEX_LEN];

	record_name(hex, from);
	(void)unlinkat(dir, from, 0); /* a missing record is fine */
	kept_name(hex, from);
	/* An earlier one may not be deleted yet. */
	for (int n = 0, r = -1; r < 0 && n < TRASH_MAX; n++) {
		snprintf(to, sizeof(to), "tmp/trash-%.64s.kept.%d", hex, n);
		r = renameat(dir, from, dir, to);
		if (r < 0 && errno == ENOENT)
			break;
	}
}
