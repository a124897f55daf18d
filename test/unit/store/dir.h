/* dir.h - a temporary directory for a test's store, deleted when the test
 * ends. */
#ifndef TEST_UNIT_STORE_DIR_H
#define TEST_UNIT_STORE_DIR_H

#include <dirent.h>
#include <stdio.h>
#include <sys/mount.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "store/store.h"
#include "test/t.h"

#define FILE_MAX ((size_t)32 << 20)

static char root[64];
static pid_t maker; /* child processes do not delete the directory */

/* Returns the path of a file in ROOT/state, or of that directory if name is
 * "". */
static inline void
path_of(const char *name, char *ret, size_t size)
{
	snprintf(ret, size, "%s/state/%s", root, name);
}

typedef void (*file_fn)(const char *name, void *ctx);

static inline void
each_file(file_fn fn, void *ctx)
{
	char dir[100];
	struct dirent *d;
	DIR *all;

	path_of("", dir, sizeof(dir));
	all = opendir(dir);
	while (all != NULL && (d = readdir(all)) != NULL)
		if (d->d_name[0] != '.')
			fn(d->d_name, ctx);
	if (all != NULL)
		closedir(all);
}

static inline void
remove_one(const char *name, void *ctx)
{
	char path[400];

	(void)ctx;
	path_of(name, path, sizeof(path));
	unlink(path);
}

static inline void
remove_root(void)
{
	char path[100];

	each_file(remove_one, NULL);
	path_of("", path, sizeof(path));
	rmdir(path);
	rmdir(root);
}

static inline void
remove_at_exit(void)
{
	if (getpid() != maker)
		return;
	(void)umount2(root, MNT_DETACH); /* left by a test that failed */
	remove_root();
}

static inline void
make_root(void)
{
	snprintf(root, sizeof(root), "/tmp/swarm-store-test-XXXXXX");
	OK(mkdtemp(root) != NULL);
	maker = getpid();
	atexit(remove_at_exit);
}

static inline struct store *
open_root(store_done_fn done, struct stored *ret)
{
	struct store *s = NULL;
	struct err e = { 0 };
	int r = store_open(root, done, NULL, &s, ret, &e);

	if (r < 0)
		fprintf(stderr, "%s\n", e.msg);
	EQ(r, 0);
	return s;
}

/* Creates a batch with entries first to last, row "a" with text, and last
 * applied. */
static inline const struct batch *
log_and_row(uint64_t seq, uint64_t first, uint64_t last, const char *text)
{
	struct batch *b = batch_new(seq);

	b->hard_dirty = true;
	b->hard = (struct raft_hard){ 3, 9 };
	for (uint64_t i = first; i <= last; i++) {
		struct raft_entry e = { i, 3, RAFT_DATA, (void *)"data", 4 };

		batch_entry_add(b, &e);
	}
	batch_row_put(b, TABLE_IDENTITY, "a", text, strlen(text));
	b->applied = last;
	return b;
}

/* Returns a file's contents, on the heap. */
static inline char *
read_file(const char *name, size_t *ret_len)
{
	char path[400], *p = mem_new(FILE_MAX);
	FILE *f;

	path_of(name, path, sizeof(path));
	f = fopen(path, "re");
	OK(f != NULL);
	*ret_len = fread(p, 1, FILE_MAX, f);
	fclose(f);
	return p;
}

static inline void
write_file(const char *name, const char *p, size_t len)
{
	char path[400];
	FILE *f;

	path_of(name, path, sizeof(path));
	f = fopen(path, "we");
	OK(f != NULL);
	EQ(fwrite(p, 1, len, f), len);
	fclose(f);
}

#endif
