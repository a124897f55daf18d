/*
 * reserve.c - the store's reserve; see store.h. A file of ballast that is
 * deleted in an emergency would not do: the program that filled the disk would
 * take that space immediately.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "core/base/mem.h"
#include "exec/os/fs.h"
#include "store/store_impl.h"

#define BASE_BYTES (UINT64_C(4) << 20)
#define COPIES_MAX (UINT64_C(32) << 20)
#define STEP_BYTES (UINT64_C(256) << 10)

/* LMDB copies each page that it changes, and a large removal changes most. The
 * contents of the tail have yet to go there, in pages that are half full. */
static uint64_t
wanted_end(const struct store *s, uint64_t size)
{
	uint64_t end = size + BASE_BYTES + min_u64(size, COPIES_MAX) +
		       2 * tail_size(s->tail);

	return (end + STEP_BYTES - 1) / STEP_BYTES * STEP_BYTES;
}

/* Returns false if space is missing. A file system that cannot allocate in
 * advance has no reserve, which is no reason to call it full. */
static bool
allocate(int fd, uint64_t from, uint64_t to)
{
	int r;

	do
		r = fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)from,
			      (off_t)(to - from));
	while (r < 0 && errno == EINTR);
	return r == 0 || !fs_is_full(-errno);
}

/* A full XFS refuses to allocate even blocks that the file has already. So the
 * second attempt starts after them, and takes what it can get. */
static bool
extend(struct store *s, int fd, const struct stat *st, uint64_t end)
{
	uint64_t has = (uint64_t)st->st_blocks * 512 / STEP_BYTES * STEP_BYTES;

	if (allocate(fd, s->reserved_bytes, end))
		s->reserved_bytes = end;
	else if (s->reserved_bytes == 0)
		s->reserved_bytes = has;
	while (s->reserved_bytes < end &&
	       allocate(fd, s->reserved_bytes, s->reserved_bytes + STEP_BYTES))
		s->reserved_bytes += STEP_BYTES;
	return s->reserved_bytes >= end;
}

bool
store_reserve_renew(struct store *s)
{
	char *path = store_path(s->dir, "data.mdb");
	own_fd int fd = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;
	uint64_t end;

	mem_free(path);
	if (s->tail == NULL || fd < 0 || fstat(fd, &st) < 0)
		return true; /* nothing is stored yet */
	end = wanted_end(s, (uint64_t)st.st_size);
	return s->reserved_bytes >= end || extend(s, fd, &st, end);
}
