/*
 * copier_fuzz.c - any bytes as the stream to the copier's receiver, and to its
 * sender. Both trees have links to a directory outside, which must neither
 * change nor be sent.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/check.h"
#include "exec/copier/copier.h"
#include "exec/copier/mirror/mirror.h"
#include "exec/copier/mirror/verify.h"
#include "exec/os/fs.h"

#define SECRET "outside-only"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char top[] = "/dev/shm/swarm-copier-fuzz-XXXXXX";
static int dir = -1, start;

struct input {
	const uint8_t *p;
	size_t len;
};

static ssize_t
give(void *ctx, void *p, size_t cap)
{
	struct input *in = ctx;
	size_t n = min_u64(cap, in->len);

	memcpy(p, in->p, n);
	in->p += n;
	in->len -= n;
	return (ssize_t)n;
}

/* Small frames are not compressed. */
static int
take(void *ctx, const void *p, size_t len)
{
	(void)ctx;
	check(memmem(p, len, SECRET, strlen(SECRET)) == NULL);
	return 0;
}

static void
clean_up(void)
{
	(void)fs_remove_at(AT_FDCWD, top, NULL);
}

static void
make_file(const char *path, const char *text)
{
	struct err e;

	check(fs_write_synced_at(dir, path, text, strlen(text), &e) == 0);
}

static void
set_up(void)
{
	check(mkdtemp(top) != NULL);
	(void)atexit(clean_up);
	start = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	dir = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	check(mkdirat(dir, "out", 0700) == 0);
	make_file("out/f", SECRET);
}

static void
make_volume(void)
{
	check(mkdirat(dir, "v", 0700) == 0);
	check(mkdirat(dir, "v/_data", 0700) == 0);
	check(mkdirat(dir, "v/_data/d", 0700) == 0);
	make_file("v/_data/d/f", "inside");
	check(linkat(dir, "v/_data/d/f", dir, "v/_data/f", 0) == 0);
	check(symlinkat("../../out", dir, "v/_data/l") == 0);
	check(symlinkat("../../out/f", dir, "v/_data/m") == 0);
}

/* Changes with anything outside of the volume. */
static int64_t
outside_stamp(void)
{
	static const char *const paths[] = { ".", "out", "out/f" };
	int64_t sum = 0;
	struct stat st;

	for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
		check(fstatat(dir, paths[i], &st, 0) == 0);
		sum += st.st_ctim.tv_nsec + st.st_size + st.st_mode +
		       st.st_uid + (int64_t)st.st_nlink;
	}
	return sum;
}

/* Success and failure are both correct. */
static void
run_both(const uint8_t *data, size_t size)
{
	own_fd int volume = openat(dir, "v", O_RDONLY | O_CLOEXEC);
	own_fd int files = openat(dir, "v/_data", O_RDONLY | O_CLOEXEC);
	struct input in = { data, size };
	const struct copier_stream stream = { give, take, &in };
	struct copier_result result;
	struct err e;

	(void)copier_send(
		&(struct copier_sender){ .data = files, .stream = stream }, &e);
	for (int round = 0; round < 2; round++) {
		in = (struct input){ data, size };
		if (copier_receive(
			    &(struct copier_receiver){ .dir = volume,
						       .stream = stream,
						       .final = round == 1 },
			    &result, &e) < 0)
			break;
	}
}

static int
resume(void *ctx, struct err *e)
{
	(void)ctx, (void)e;
	return 0;
}

static int
pause_nothing(void *ctx, uint64_t needs_ms, uint64_t *ret_until_ms,
	      struct err *e)
{
	(void)needs_ms;
	*ret_until_ms = UINT64_MAX;
	return resume(ctx, e);
}

/* The receiver's second round goes through the journal. */
static void
run_mirrors(const uint8_t *data, size_t size)
{
	own_fd int volume = openat(dir, "v", O_RDONLY | O_CLOEXEC);
	own_fd int files = openat(dir, "v/_data", O_RDONLY | O_CLOEXEC);
	struct input in = { data, size };
	const struct copier_stream stream = { give, take, &in };
	const struct mirror_receiver to = {
		1, { volume }, .stream = stream, .label = "", .check = CHECK_ALL
	};
	struct mirror_result result;
	struct err e;

	(void)mirror_send(&(struct mirror_sender){ 1,
						   { files },
						   { volume },
						   .stream = stream,
						   .is_local = true,
						   .pause = pause_nothing,
						   .resume = resume },
			  &e);
	for (int round = 0; round < 2; round++) {
		in = (struct input){ data, size };
		if (mirror_prepare(&to, &e) < 0 ||
		    mirror_receive(&to, &result, &e) < 0)
			break;
	}
}

static void
run_comparison(const uint8_t *data, size_t size)
{
	own_fd int volume = openat(dir, "v", O_RDONLY | O_CLOEXEC);
	own_fd int files = openat(dir, "v/_data", O_RDONLY | O_CLOEXEC);
	owned(arena_fini) struct arena a = { 0 };
	struct input in = { data, size };
	const struct copier_stream stream = { give, take, &in };
	struct err e;

	(void)verify_serve(files, &stream, &e);
	in = (struct input){ data, size };
	(void)verify_copy(volume, &stream, &a, &(struct volume_fact){ 0 }, &e);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int64_t before;

	/* An error message would repeat it. */
	if (memmem(data, size, SECRET, strlen(SECRET)) != NULL)
		return 0;
	if (dir < 0)
		set_up();
	make_volume();
	before = outside_stamp();
	run_both(data, size);
	run_comparison(data, size);
	run_mirrors(data, size);
	check(fchdir(start) == 0);
	check(outside_stamp() == before);
	check(fs_remove_at(dir, "v", NULL) == 0);
	return 0;
}
