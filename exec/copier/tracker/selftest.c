/* selftest.c - see self_test.h. */
#include "exec/copier/tracker/selftest.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/hash.h"
#include "exec/copier/backlog.h"
#include "exec/copier/tracker/writers.h"
#include "exec/os/fs.h"

#define UNIT ((uint64_t)WRITERS_ALIGNMENT)
#define FILE_BYTES (6 * UNIT)
#define STEP_BYTES 4096
#define ODD_BYTES 1234
#define TRIES 3 /* other writers on the disk may overflow the buffer */

/* The kernel takes different paths for offset 0, and for small writes. A length
 * of 0 stands for one block. */
static const struct range {
	uint64_t at, len;
} ranges[] = { { 0, 0 }, { UNIT, 0 }, { 0, 3 * UNIT }, { 2 * UNIT, 3 * UNIT } };

struct test {
	int dir;
	selftest_ask_fn *ask;
	void *ctx;
	struct tracker_client client;
	/* A new file's content, the bytes written to it, and the result.
	 * One mapping has all three, aligned for O_DIRECT. */
	uint8_t *before, *written, *after;
	int source;
	struct err *e;
};

static int
fail(const struct test *t, const struct writer *w, int code)
{
	return err_set(t->e, code, "its self-test with %s failed: %s", w->name,
		       strerror(-code));
}

static int
compare(struct test *t, const struct writer *w, int fd)
{
	const ssize_t n = pread(fd, t->after, FILE_BYTES, 0);

	if (n != FILE_BYTES || memcmp(t->before, t->after, FILE_BYTES) == 0)
		return fail(t, w, n < 0 ? -errno : -EIO);
	for (uint64_t at = 0; at < FILE_BYTES; at += STEP_BYTES)
		if (memcmp(t->before + at, t->after + at, STEP_BYTES) != 0 &&
		    tracker_next(&t->client, at, FILE_BYTES, true) != at)
			return err_set(t->e, -EPROTO,
				       "the kernel does not report all writes "
				       "with %s",
				       w->name);
	return 0;
}

static int
reopen_direct(int fd)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return open(path, O_RDWR | O_DIRECT | O_CLOEXEC);
}

/* Fails with -EAGAIN if events were lost. */
static int
try_job(struct test *t, const struct writer *w, struct write_job j)
{
	own_fd int fd = backlog_scratch(t->dir);
	own_fd int direct = reopen_direct(fd);
	const struct tracker_answer *a = &t->client.answer;
	struct tracker_question q = { .size = FILE_BYTES, .enrols = true };
	struct stat st = { 0 };
	int r = fd < 0 ? fd : fs_write_all(fd, t->before, FILE_BYTES);

	if (r < 0 || fstat(fd, &st) < 0)
		return fail(t, w, r ?: -errno);
	q.inode = st.st_ino;
	t->ask(t->ctx, &q, &t->client);
	q.since = a->mark;
	if (q.since == 0)
		return err_set(t->e, -EAGAIN,
			       "it cannot track files on this file system");
	j.fd = fd;
	j.direct_fd = direct;
	r = w->write(&j);
	if (r < 0)
		return writers_are_unavailable(r) ? 0 : fail(t, w, r);
	t->ask(t->ctx, &q, &t->client);
	if (!tracker_knows(&t->client, q.since) ||
	    (!w->maps && a->chunk_bytes == 0))
		return err_set(t->e, -EAGAIN, "its self-test has lost events");
	return compare(t, w, fd);
}

static int
try_range(struct test *t, const struct writer *w, struct range range)
{
	const uint64_t odd = w->needs_alignment ? 0 : ODD_BYTES;
	struct write_job j = { .source_fd = t->source,
			       .p = t->written,
			       .at = range.at > 0 ? range.at + odd : 0,
			       .len = (range.len ?: STEP_BYTES) - odd };
	int r = try_job(t, w, j);

	if (r == -EINVAL && range.len == 0) { /* the blocks are larger */
		j.len = UNIT;
		r = try_job(t, w, j);
	}
	for (int i = 1; i < TRIES && r == -EAGAIN; i++)
		r = try_job(t, w, j);
	return r;
}

static int
try_all(struct test *t)
{
	const struct writer *w = writers_at(0);
	int r = t->source < 0 ? t->source
			      : fs_write_all(t->source, t->written, FILE_BYTES);

	if (r < 0)
		return fail(t, w, r);
	for (size_t i = 0; r == 0 && (w = writers_at(i)) != NULL; i++)
		for (size_t k = 0; r == 0 && k < ARRAY_LEN(ranges); k++)
			r = try_range(t, w, ranges[k]);
	return r;
}

int
selftest_run(int dir, selftest_ask_fn *ask, void *ctx, struct err *e)
{
	uint8_t *p = mmap(NULL, 3 * FILE_BYTES, PROT_READ | PROT_WRITE,
			  MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	own_fd int source = backlog_scratch(dir);
	struct test t = { dir, ask, ctx, .source = source, .e = e };
	int r;

	if (p == MAP_FAILED)
		return err_set(e, -ENOMEM, "its self-test has no memory");
	t.before = p;
	t.written = p + FILE_BYTES;
	t.after = p + 2 * FILE_BYTES;
	for (uint64_t i = 0; i < 2 * FILE_BYTES; i++)
		p[i] = (uint8_t)hash_mix(i);
	r = try_all(&t);
	buf_fini(&t.client.bits);
	(void)munmap(p, 3 * FILE_BYTES);
	return r;
}
