/*
 * lock_test.c - autolock on a real directory: clear-text data on the disk,
 * wrong keys, and crashes before each write. Functions here replace those of
 * the C library and count the writes.
 */
#include "store/store.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "store/store_impl.h"
#include "test/t.h"
#include "test/unit/store/dir.h"

#define CANARY "the-canary-that-must-not-be-found"
#define ROWS 12
#define ROW_LEN 150000

static _Atomic uint64_t durable;
static _Atomic int relocked; /* number of completed requests */
static const uint8_t key_a[STORE_LOCK_LEN] = "first unlock key, 32 bytes long";
static const uint8_t key_b[STORE_LOCK_LEN] = "other unlock key, 32 bytes long";

/* ---- crashes --------------------------------------------------------- */

static _Atomic int steps_left = -1; /* calls until the crash; -1: no crash */

static void
one_step(void)
{
	if (atomic_load(&steps_left) >= 0 &&
	    atomic_fetch_sub(&steps_left, 1) == 0)
		(void)kill(getpid(), SIGKILL);
}

ssize_t
pwrite(int fd, const void *p, size_t len, off_t at)
{
	one_step();
	return syscall(SYS_pwrite64, fd, p, len, at);
}

ssize_t
writev(int fd, const struct iovec *v, int count)
{
	one_step();
	return syscall(SYS_writev, fd, v, count);
}

int
fsync(int fd)
{
	one_step();
	return (int)syscall(SYS_fsync, fd);
}

int
fdatasync(int fd)
{
	one_step();
	return (int)syscall(SYS_fdatasync, fd);
}

int
rename(const char *from, const char *to)
{
	one_step();
	return (int)syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}

/* ---- a store --------------------------------------------------------- */

static void
on_done(void *ctx, uint64_t seq)
{
	(void)ctx;
	atomic_store(&durable, seq);
}

static void
on_relocked(void *ctx, const char *why)
{
	(void)ctx;
	EQ_STR(why == NULL ? "" : why, "");
	atomic_fetch_add(&relocked, 1);
}

static void
wait_until(_Atomic int *p, int value)
{
	struct timespec ms = { 0, 500000 };

	for (int i = 0; i < 400000 && atomic_load(p) < value; i++)
		nanosleep(&ms, NULL);
	EQ(atomic_load(p), value);
}

struct needle {
	const void *p;
	size_t len;
	int found;
};

static void
look_in(const char *name, void *ctx)
{
	struct needle *n = ctx;
	size_t len;
	char *p = read_file(name, &len);

	if (memmem(p, len, n->p, n->len) != NULL)
		n->found++;
	mem_free(p);
}

static int
files_with(const void *p, size_t len)
{
	struct needle n = { p, len, 0 };

	each_file(look_in, &n);
	return n.found;
}

static struct store *
open_with(const uint8_t *unlock_key, struct stored *ret)
{
	struct store *s = NULL;
	struct err e = { 0 };
	int r = store_open(root, on_done, NULL, &s, ret, &e);

	if (unlock_key != NULL) {
		EQ(r, -ENOKEY);
		r = store_unlock(s, unlock_key, ret, &e);
	}
	if (r < 0)
		fprintf(stderr, "%s\n", e.msg);
	EQ(r, 0);
	return s;
}

static const struct batch *
sample(uint64_t seq, uint64_t index)
{
	struct raft_entry en = { index, 3, RAFT_DATA, (void *)CANARY,
				 strlen(CANARY) };
	struct batch *b = batch_new(seq);
	char *value = mem_new(ROW_LEN), key[16];

	memset(value, 'v', ROW_LEN);
	memcpy(value, CANARY, strlen(CANARY));
	b->hard_dirty = true;
	b->hard = (struct raft_hard){ 3, 9 };
	batch_entry_add(b, &en);
	for (int i = 0; i < ROWS; i++) {
		snprintf(key, sizeof(key), "row%02d", i);
		batch_row_put(b, OBJECT_SERVICE, key, value,
			      (size_t)ROW_LEN - (size_t)i * 900);
	}
	batch_row_put(b, TABLE_IDENTITY, "key", CANARY, strlen(CANARY));
	b->applied = index;
	mem_free(value);
	return b;
}

static void
check_sample(const struct stored *got, uint64_t index)
{
	EQ(got->applied, index);
	EQ(got->entry_count, index);
	EQ(got->row_count, ROWS + 1);
	for (size_t i = 0; i < ROWS; i++)
		OK(memcmp(got->rows[i].value, CANARY, strlen(CANARY)) == 0);
	EQ_STR(got->rows[ROWS].value, CANARY);
}

static void
relock(struct store *s, const uint8_t *unlock_key)
{
	int before = atomic_load(&relocked);

	store_relock(s, unlock_key, on_relocked, NULL);
	wait_until(&relocked, before + 1);
}

/* Reads the data key, which must be in clear text. */
static void
clear_key(uint8_t ret[32])
{
	size_t len;
	char *file = read_file("key", &len);

	OK(len > 14 + 32 && file[12] == 'c');
	memcpy(ret, file + 14, 32);
	mem_free(file);
}

/* Creates a store with one entry and all rows, and closes it. */
static void
make_store(void)
{
	struct stored got = { 0 };
	struct store *s;

	make_root();
	s = open_with(NULL, &got);
	store_submit(s, sample(1, 1));
	store_close(s);
}

static void
lock_it(const uint8_t *unlock_key)
{
	struct stored got = { 0 };
	struct store *s = open_with(NULL, &got);

	stored_fini(&got);
	relock(s, unlock_key);
	store_close(s);
}

T(a_locked_store_opens_with_its_key_only)
{
	struct stored got = { 0 };
	struct store *s = NULL;
	struct err e;

	make_store();
	lock_it(key_a);
	EQ(store_open(root, on_done, NULL, &s, &got, &e), -ENOKEY);
	OK(strstr(e.msg, "needs to be unlocked") != NULL);
	EQ(store_unlock(s, key_b, &got, &e), -EACCES);
	OK(strstr(e.msg, "invalid key") != NULL);
	EQ(got.row_count, 0);
	EQ(store_unlock(s, key_a, &got, &e), 0);
	check_sample(&got, 1);
	stored_fini(&got);
	store_submit(s, sample(1, 2));
	store_close(s);
	s = open_with(key_a, &got);
	check_sample(&got, 2);
	stored_fini(&got);
	store_close(s);
}

T(a_locked_store_keeps_other_daemons_off)
{
	struct stored got = { 0 };
	struct store *s = NULL, *other = NULL;
	struct err e;
	int status;

	make_store();
	lock_it(key_a);
	EQ(store_open(root, on_done, NULL, &s, &got, &e), -ENOKEY);
	if (fork() == 0)
		_exit(store_open(root, on_done, NULL, &other, &got, &e) !=
		      -EBUSY);
	wait(&status);
	EQ(status, 0);
	store_close(s);
}

T(no_value_and_no_key_is_stored_in_clear)
{
	struct stored got = { 0 };
	uint8_t before[32];
	struct store *s;

	make_store();
	clear_key(before);
	EQ(files_with(before, sizeof(before)), 1);
	EQ(files_with(CANARY, strlen(CANARY)), 0);
	s = open_with(NULL, &got);
	stored_fini(&got);
	relock(s, key_a);
	store_submit(s, sample(1, 2));
	store_close(s);
	EQ(files_with(before, sizeof(before)), 0);
	EQ(files_with(key_a, sizeof(key_a)), 0);
	EQ(files_with(CANARY, strlen(CANARY)), 0);
	/* The old data key must not decrypt anything: there is a new one. */
	s = open_with(key_a, &got);
	check_sample(&got, 2);
	stored_fini(&got);
	relock(s, NULL);
	store_close(s);
	OK(files_with(before, sizeof(before)) == 0);
	s = open_with(NULL, &got);
	check_sample(&got, 2);
	stored_fini(&got);
	store_close(s);
}

T(a_new_unlock_key_only_rewrites_the_key_file)
{
	struct stored got = { 0 };
	char *before, *after;
	size_t len, len2;
	struct store *s;
	struct err e;

	make_store();
	lock_it(key_a);
	before = read_file("data.mdb", &len);
	s = open_with(key_a, &got);
	stored_fini(&got);
	relock(s, key_b);
	store_close(s);
	after = read_file("data.mdb", &len2);
	EQ(len, len2);
	OK(memcmp(before, after, len) == 0);
	mem_free(before);
	mem_free(after);
	EQ(store_open(root, on_done, NULL, &s, &got, &e), -ENOKEY);
	EQ(store_unlock(s, key_a, &got, &e), -EACCES);
	EQ(store_unlock(s, key_b, &got, &e), 0);
	check_sample(&got, 1);
	stored_fini(&got);
	store_close(s);
}

T(the_last_of_several_lock_requests_wins)
{
	const uint8_t *const asks[] = { key_a, NULL, key_b, key_a,
					NULL,  NULL, key_b };
	struct stored got = { 0 };
	struct store *s;

	make_store();
	s = open_with(NULL, &got);
	stored_fini(&got);
	for (size_t i = 0; i < ARRAY_LEN(asks); i++) {
		store_relock(s, asks[i], on_relocked, NULL);
		store_submit(s, sample(i + 1, i + 2));
	}
	wait_until(&relocked, ARRAY_LEN(asks));
	store_close(s);
	s = open_with(key_b, &got);
	check_sample(&got, ARRAY_LEN(asks) + 1);
	stored_fini(&got);
	store_close(s);
}

T(damage_and_wrong_keys_are_distinguished)
{
	struct stored got = { 0 };
	struct store *s = NULL;
	struct err e;
	size_t len;
	char *good;

	make_store();
	lock_it(key_a);
	good = read_file("key", &len);
	for (size_t i = 0; i < len; i++) {
		good[i] ^= 8;
		write_file("key", good, len);
		good[i] ^= 8;
		EQ(store_open(root, on_done, NULL, &s, &got, &e), -EIO);
		OK(strstr(e.msg, "/key is damaged") != NULL);
	}
	mem_free(good);
}

T(a_locked_store_can_be_wiped)
{
	struct stored got = { 0 };
	struct store *s = NULL;
	struct err e;

	make_store();
	lock_it(key_a);
	EQ(store_open(root, on_done, NULL, &s, &got, &e), -ENOKEY);
	EQ(store_wipe(s, &e), 0);
	store_submit(s, sample(1, 1));
	store_close(s);
	s = open_with(NULL, &got);
	check_sample(&got, 1);
	stored_fini(&got);
	store_close(s);
}

T(a_wipe_cancels_a_change_of_the_key)
{
	struct stored got = { 0 };
	struct store *s;
	struct err e;

	make_store();
	s = open_with(NULL, &got);
	stored_fini(&got);
	store_relock(s, key_a, on_relocked, NULL);
	EQ(store_wipe(s, &e), 0);
	wait_until(&relocked, 1);
	store_submit(s, sample(1, 1));
	store_close(s);
	s = open_with(NULL, &got);
	check_sample(&got, 1);
	stored_fini(&got);
	store_close(s);
}

/* ---- crashes at each step -------------------------------------------- */

static void
lock_and_crash(int steps)
{
	struct stored got = { 0 };
	struct store *s = open_with(NULL, &got);

	atomic_store(&steps_left, steps);
	relock(s, key_a);
	atomic_store(&steps_left, -1);
	store_close(s);
	_exit(0);
}

/* Whether locked or not, no data is lost, and an interrupted change is
 * completed. */
static void
open_after_crash(const uint8_t *before)
{
	struct stored got = { 0 };
	struct store *s = NULL;
	struct err e;
	int r = store_open(root, on_done, NULL, &s, &got, &e);

	if (r == -ENOKEY) {
		/* the old key is sealed in the file until all values are
		 * rewritten */
		EQ(files_with(before, 32), 0);
		EQ(store_unlock(s, key_a, &got, &e), 0);
	} else {
		EQ(r, 0);
	}
	check_sample(&got, 1);
	stored_fini(&got);
	relock(s, NULL);
	store_submit(s, sample(1, 2));
	store_close(s);
	s = open_with(NULL, &got);
	check_sample(&got, 2);
	stored_fini(&got);
	store_close(s);
}

T(a_crash_at_any_step_of_locking_leaves_a_store_that_opens)
{
	uint8_t before[32];
	char name[32];
	int status = -1, n;

	for (n = 0; status != 0; n++) {
		pid_t pid;

		snprintf(name, sizeof(name), "crash at %d", n);
		T_ROW(name);
		make_store();
		clear_key(before);
		pid = fork();
		if (pid == 0)
			lock_and_crash(n);
		EQ(waitpid(pid, &status, 0), pid);
		OK(status == 0 ||
		   (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL));
		open_after_crash(before);
		remove_root();
	}
	OK(n > 15);
}

/* ---- snapshots ------------------------------------------------------- */

static const struct batch *
snapshot(uint64_t seq)
{
	struct raft_entry en = { 5000, 7, RAFT_NOOP, NULL, 0 };
	struct batch *b = batch_new(seq);
	char key[16];

	b->hard_dirty = true;
	b->hard = (struct raft_hard){ 7, 0 };
	b->truncate_from = 1;
	batch_entry_add(b, &en);
	b->rows_replace = true;
	for (int i = 5; i < 500; i++) {
		snprintf(key, sizeof(key), "row%02d", i);
		batch_row_put(b, OBJECT_NODE, key, "new", 3);
	}
	b->applied = 5000;
	return b;
}

static void
check_snapshot(const struct stored *got)
{
	EQ(got->applied, 5000);
	EQ(got->hard.term, 7);
	EQ(got->entry_count, 1);
	EQ(got->entries[0].index, 5000);
	EQ(got->entries[0].term, 7);
	EQ(got->row_count, 495 + 1);
	for (size_t i = 0; i < 495; i++)
		EQ(got->rows[i].table, OBJECT_NODE);
	EQ_STR(got->rows[495].value, CANARY); /* the node's identity stays */
}

T(a_snapshot_replaces_the_log_and_the_objects)
{
	struct raft_entry next = { 5001, 7, RAFT_DATA, (void *)"x", 1 };
	struct stored got = { 0 };
	struct store *s;
	struct batch *b;

	make_store();
	s = open_with(NULL, &got);
	stored_fini(&got);
	store_submit(s, snapshot(1));
	store_close(s);
	s = open_with(NULL, &got);
	check_snapshot(&got);
	stored_fini(&got);
	b = batch_new(1);
	batch_entry_add(b, &next);
	batch_row_put(b, OBJECT_TASK, "t", "1", 1);
	b->applied = 5001;
	store_submit(s, b);
	store_close(s);
	s = open_with(NULL, &got);
	EQ(got.entry_count, 2);
	EQ(got.entries[1].index, 5001);
	EQ(got.row_count, 497);
	stored_fini(&got);
	store_close(s);
}

T(a_member_that_has_voted_and_has_no_log_yet_starts_again)
{
	struct stored got = { 0 };
	struct store *s;
	struct batch *b;

	make_root();
	s = open_with(NULL, &got);
	b = batch_new(1);
	b->hard_dirty = true;
	b->hard = (struct raft_hard){ 4, 2 };
	store_submit(s, b);
	store_close(s);
	s = open_with(NULL, &got);
	EQ(got.hard.term, 4);
	EQ(got.hard.vote, 2);
	EQ(got.entry_count, 0);
	store_submit(s, snapshot(1));
	store_close(s);
	s = open_with(NULL, &got);
	EQ(got.entries[0].index, 5000);
	stored_fini(&got);
	store_close(s);
}

static void
write_and_crash(int steps)
{
	struct stored got = { 0 };
	struct store *s = open_with(NULL, &got);

	atomic_store(&steps_left, steps);
	store_submit(s, snapshot(1));
	store_close(s);
	_exit(0);
}

T(a_snapshot_is_atomic)
{
	int status = -1, olds = 0;
	struct stored got = { 0 };
	struct store *s;
	char name[32];

	for (int n = 0; status != 0; n++) {
		pid_t pid;

		snprintf(name, sizeof(name), "crash at %d", n);
		T_ROW(name);
		make_store();
		pid = fork();
		if (pid == 0)
			write_and_crash(n);
		EQ(waitpid(pid, &status, 0), pid);
		s = open_with(NULL, &got);
		if (got.applied == 5000) {
			check_snapshot(&got);
		} else {
			check_sample(&got, 1);
			olds++;
		}
		stored_fini(&got);
		store_close(s);
		remove_root();
	}
	OK(olds > 0);
}

/* Two values encrypted with the same nonce would reveal each other. */
T(nonces_are_used_once)
{
	static uint8_t seen[5 * STORE_NONCES][RECORD_NONCE_LEN];
	const struct record_place place = { 't', "k", 1 };
	struct store s = { .keys = store_keys_new() };
	struct buf plain = { 0 };

	buf_puts(&plain, "value");
	for (size_t i = 0; i < ARRAY_LEN(seen); i++) {
		struct buf sealed = { 0 };

		store_seal(&s, &place, &plain, &sealed);
		memcpy(seen[i], sealed.p, sizeof(seen[i]));
		buf_fini(&sealed);
		for (size_t j = 0; j < i; j++)
			OK(memcmp(seen[i], seen[j], sizeof(seen[i])) != 0);
	}
	buf_fini(&plain);
	store_keys_free(s.keys);
}
