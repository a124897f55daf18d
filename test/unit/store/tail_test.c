/*
 * tail_test.c - the tail together with the tables: compared with a model, after
 * power failures at any time, and with damage. Functions here replace those of
 * the C library and record all writes. So the test can recreate the disk at any
 * time, with any subset of the unsynced writes.
 */
#include "store/tail.h"

#include <errno.h>
#include <fcntl.h>
#include <lmdb.h>
#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "store/record.h"
#include "store/store.h"
#include "test/t.h"
#include "test/unit/store/dir.h"

/* ---- recording writes and syncs -------------------------------------- */

enum file { DATA, TAIL, FILES };
static const char *const names[FILES] = { "data.mdb", "tail" };

struct op {
	enum file file;
	bool sync; /* a sync of this file; else a write */
	off_t at;
	size_t len;
	char *p;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static bool recording;
static struct op *ops;
static size_t op_count, op_cap;
static uint64_t acked;
/* By seq: number of operations when the batch was acknowledged. */
static size_t *ack_at;
static size_t ack_count, ack_cap;

static enum file
file_of(int fd)
{
	char link[40], path[200];
	ssize_t len;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	len = readlink(link, path, sizeof(path) - 1);
	path[len > 0 ? len : 0] = '\0';
	for (enum file f = 0; f < FILES; f++)
		if (strstr(path, names[f]) != NULL)
			return f;
	return FILES;
}

static void
record(int fd, bool sync, const void *p, size_t len, off_t at)
{
	struct op op = { file_of(fd), sync, at, len, NULL };

	if (!recording || op.file == FILES)
		return;
	if (!sync)
		op.p = mem_dup(p, len);
	pthread_mutex_lock(&mutex);
	ops = mem_grow(ops, op_count, &op_cap, sizeof(*ops));
	ops[op_count++] = op;
	pthread_mutex_unlock(&mutex);
}

ssize_t
pwrite(int fd, const void *p, size_t len, off_t at)
{
	record(fd, false, p, len, at);
	if ((fcntl(fd, F_GETFL) & O_DSYNC) != 0)
		record(fd, true, NULL, 0, 0);
	return syscall(SYS_pwrite64, fd, p, len, at);
}

ssize_t
writev(int fd, const struct iovec *v, int count)
{
	off_t at = lseek(fd, 0, SEEK_CUR);

	for (int i = 0; i < count; i++) {
		record(fd, false, v[i].iov_base, v[i].iov_len, at);
		at += (off_t)v[i].iov_len;
	}
	return syscall(SYS_writev, fd, v, count);
}

int
fsync(int fd)
{
	int r = (int)syscall(SYS_fsync, fd);

	record(fd, true, NULL, 0, 0);
	return r;
}

int
fdatasync(int fd)
{
	int r = (int)syscall(SYS_fdatasync, fd);

	record(fd, true, NULL, 0, 0);
	return r;
}

/* ---- a store --------------------------------------------------------- */

static void
on_done(void *ctx, uint64_t seq)
{
	(void)ctx;
	pthread_mutex_lock(&mutex);
	while (ack_count <= seq) {
		ack_at = mem_grow(ack_at, ack_count, &ack_cap, sizeof(*ack_at));
		ack_at[ack_count++] = op_count;
	}
	acked = seq;
	pthread_mutex_unlock(&mutex);
}

static void
wait_for(uint64_t seq)
{
	struct timespec us = { 0, 100000 };
	bool done = false;

	for (int i = 0; i < 200000 && !done; i++) {
		nanosleep(&us, NULL);
		pthread_mutex_lock(&mutex);
		done = acked >= seq;
		pthread_mutex_unlock(&mutex);
	}
	OK(done);
}

/* Creates a batch with entry i, and rows r0 to r4 with the text i; some batches
 * are large. */
static const struct batch *
sample(uint64_t seq, uint64_t i, uint64_t *rnd)
{
	static char filler[40000];
	struct batch *b = batch_new(seq);
	struct raft_entry en = { i, 1, RAFT_DATA, filler, i % 700 };
	char text[32], key[8];
	size_t len = (size_t)snprintf(text, sizeof(text), "%d", (int)i);

	b->hard_dirty = true;
	b->hard.term = 1;
	b->applied = i;
	if (i > 20)
		b->trim_below = i - 20;
	batch_entry_add(b, &en);
	for (int k = 0; k < 5; k++) {
		snprintf(key, sizeof(key), "r%d", k);
		batch_row_put(b, TABLE_WORKER, key, text, len);
	}
	if (rand_next(rnd) % 8 == 0)
		batch_row_put(b, TABLE_IDENTITY, "large", filler,
			      rand_next(rnd) % sizeof(filler));
	return b;
}

static void
check_whole(const struct stored *got)
{
	char want[32];

	snprintf(want, sizeof(want), "%d", (int)got->applied);
	EQ(got->entries[got->entry_count - 1].index, got->applied);
	for (size_t k = 0; k < got->row_count; k++)
		if (got->rows[k].table == TABLE_WORKER)
			EQ_STR(got->rows[k].value, want);
}

/* ---- power failures -------------------------------------------------- */

struct image {
	char *p;
	size_t len;
};

static void
image_write(struct image *m, const struct op *op, uint64_t *rnd, bool whole)
{
	size_t end = (size_t)op->at + op->len;

	if (end > m->len) {
		m->p = mem_resize(m->p, end);
		memset(m->p + m->len, 0, end - m->len);
		m->len = end;
	}
	for (size_t i = 0; i < op->len; i += 512)
		if (whole || rand_next(rnd) % 2 == 0)
			memcpy(m->p + (size_t)op->at + i, op->p + i,
			       min_u64(512, op->len - i));
}

/* Recreates the disk after a power failure: all synced writes, and of the
 * others all, none or some sectors. */
static void
make_image(const struct image *from, enum file file, size_t done, uint64_t *rnd)
{
	struct image m = { mem_dup(from->p, from->len), from->len };
	uint64_t luck = rand_next(rnd) % 4;
	size_t synced = 0;

	for (size_t i = 0; i < done; i++)
		if (ops[i].file == file && ops[i].sync)
			synced = i;
	for (size_t i = 0; i < done; i++)
		if (ops[i].file == file && !ops[i].sync &&
		    (i < synced || luck > 0))
			image_write(&m, &ops[i], rnd, i < synced || luck == 1);
	write_file(names[file], m.p, m.len);
	mem_free(m.p);
}

static uint64_t
acked_at(size_t done)
{
	uint64_t seq = 0;

	for (size_t i = 1; i < ack_count && ack_at[i] <= done; i++)
		seq = i;
	return seq;
}

T(what_was_acknowledged_survives_a_power_loss_at_any_moment)
{
	struct stored got = { 0 };
	struct image from[FILES];
	uint64_t rnd = 5;
	struct store *s;
	char name[64];

	make_root();
	s = open_root(on_done, &got);
	store_submit(s, sample(1, 1, &rnd)); /* creates the files */
	wait_for(1);
	for (enum file f = 0; f < FILES; f++)
		from[f].p = read_file(names[f], &from[f].len);
	recording = true;
	for (uint64_t i = 2; i <= 250; i++) {
		store_submit(s, sample(i, i, &rnd));
		if (i % 3 != 0)
			wait_for(i);
	}
	wait_for(250);
	recording = false;
	store_close(s);
	for (int i = 0; i < T_TRIES(150); i++) {
		size_t done = rand_next(&rnd) % (op_count + 1);
		uint64_t want = acked_at(done);

		snprintf(name, sizeof(name), "power loss %d after %zu", i,
			 done);
		T_ROW(name);
		for (enum file f = 0; f < FILES; f++)
			make_image(&from[f], f, done, &rnd);
		s = open_root(on_done, &got);
		OK(got.applied >= max_u64(want, 1));
		check_whole(&got);
		/* The store can be used, and new data persists, too. */
		acked = 0;
		store_submit(s, sample(1, got.applied + 1, &rnd));
		wait_for(1);
		store_close(s);
		want = got.applied + 1;
		stored_fini(&got);
		s = open_root(on_done, &got);
		EQ(got.applied, want);
		check_whole(&got);
		stored_fini(&got);
		store_close(s);
	}
	for (enum file f = 0; f < FILES; f++)
		mem_free(from[f].p);
}

/* ---- damage ---------------------------------------------------------- */

/* Up to three batches stay in the tail even when idle: see QUIET_BYTES. */
static void
make_store(uint64_t batches)
{
	struct stored got = { 0 };
	struct store *s;
	uint64_t rnd = 2;

	make_root();
	s = open_root(on_done, &got);
	for (uint64_t i = 1; i <= batches; i++) {
		store_submit(s, sample(i, i, &rnd));
		wait_for(i);
	}
	store_close(s);
}

/* The process that wrote the data may have been killed before syncing it. */
T(records_are_synced_before_they_are_reported)
{
	struct stored got = { 0 };
	struct store *s;

	make_store(3);
	recording = true;
	s = open_root(on_done, &got);
	recording = false;
	EQ(got.applied, 3);
	EQ(op_count, 1);
	OK(ops[0].file == TAIL && ops[0].sync);
	stored_fini(&got);
	store_close(s);
}

T(a_changed_byte_of_any_record_is_detected)
{
	struct stored got = { 0 };
	struct store *s = NULL;
	char name[32], *good;
	uint64_t rnd = 3;
	struct err e;
	size_t len;

	make_store(3);
	good = read_file("tail", &len);
	for (int i = 0; i < T_TRIES(300); i++) {
		size_t at = rand_next(&rnd) % (3 * 4096);

		snprintf(name, sizeof(name), "byte %zu", at);
		T_ROW(name);
		good[at] ^= 16;
		write_file("tail", good, len);
		good[at] ^= 16;
		EQ(store_open(root, on_done, NULL, &s, &got, &e), -EIO);
		OK(strstr(e.msg, "/tail is damaged at record") != NULL);
	}
	write_file("tail", good, len);
	s = open_root(on_done, &got);
	EQ(got.applied, 3);
	stored_fini(&got);
	store_close(s);
	mem_free(good);
}

T(a_missing_record_is_detected_as_damage)
{
	struct stored got = { 0 };
	struct store *s = NULL;
	struct err e;
	size_t len;
	char *p;

	make_store(3);
	p = read_file("tail", &len);
	memset(p + 4096, 0, 4096);
	write_file("tail", p, len);
	EQ(store_open(root, on_done, NULL, &s, &got, &e), -EIO);
	OK(strstr(e.msg, "damaged at record 2") != NULL);
	mem_free(p);
}

T(only_the_last_record_may_be_incomplete)
{
	struct stored got = { 0 };
	struct store *s;
	size_t len;
	char *p;

	make_store(3);
	p = read_file("tail", &len);
	/* A sector that was never written. */
	memset(p + 2 * 4096 + 512, 0, 512);
	write_file("tail", p, len);
	s = open_root(on_done, &got);
	EQ(got.applied, 2);
	check_whole(&got);
	stored_fini(&got);
	store_close(s);
	mem_free(p);
}

/* Writes entry 2 and a row filled with letter, and returns the tail's
 * contents. */
static char *
tail_with_second(char letter, size_t *ret_len)
{
	struct stored got = { 0 };
	struct store *s = open_root(on_done, &got);
	struct batch *b;
	char row[5000];
	uint64_t rnd = 4;

	EQ(got.applied, 1);
	stored_fini(&got);
	b = (struct batch *)(uintptr_t)sample(1, 2, &rnd);
	memset(row, letter, sizeof(row));
	batch_row_put(b, TABLE_IDENTITY, "row", row, sizeof(row));
	store_submit(s, b);
	store_close(s);
	return read_file("tail", ret_len);
}

T(remains_of_two_writes_are_not_a_record)
{
	const size_t at = 4096;
	struct stored got = { 0 };
	char *before, *first, *second;
	struct store *s;
	size_t len;

	make_store(1);
	before = read_file("tail", &len);
	first = tail_with_second('a', &len);
	memcpy(before + at + 512, first + at + 512, len - at - 512);
	write_file("tail", before, len);
	second = tail_with_second('b', &len);
	memcpy(second + at + 512, first + at + 512, len - at - 512);
	write_file("tail", second, len);
	s = open_root(on_done, &got);
	EQ(got.applied, 1);
	check_whole(&got);
	stored_fini(&got);
	store_close(s);
	mem_free(before);
	mem_free(first);
	mem_free(second);
}

T(a_missing_or_foreign_tail_is_refused)
{
	struct stored got = { 0 };
	size_t len, old_len;
	struct store *s = NULL;
	uint64_t rnd = 9;
	char path[128], *old, *p;
	struct err e;

	make_store(2);
	old = read_file("data.mdb", &old_len);
	s = open_root(on_done, &got);
	stored_fini(&got);
	acked = 0;
	for (uint64_t i = 1; i < 200; i++)
		store_submit(s, sample(i, i + 2, &rnd));
	wait_for(199);
	store_close(s);
	p = read_file("data.mdb", &len);
	write_file("data.mdb", old, old_len);
	EQ(store_open(root, on_done, NULL, &s, &got, &e), -EIO);
	OK(strstr(e.msg, "tail is damaged at record") != NULL);
	write_file("data.mdb", p, len);
	path_of("tail", path, sizeof(path));
	EQ(unlink(path), 0);
	EQ(store_open(root, on_done, NULL, &s, &got, &e), -EIO);
	OK(strstr(e.msg, "tail is missing") != NULL);
	mem_free(old);
	mem_free(p);
}

T(random_damage_of_the_tail_causes_no_crash)
{
	struct stored got = { 0 };
	struct store *s = NULL;
	char name[32], *good, *bad;
	uint64_t rnd = 21;
	struct err e;
	size_t len;

	make_store(40);
	good = read_file("tail", &len);
	bad = mem_new(len);
	for (int i = 0; i < T_TRIES(150); i++) {
		size_t keep = i % 10 == 0 ? rand_next(&rnd) % len : len;
		int r;

		memcpy(bad, good, len);
		for (int k = 0; k < 4; k++)
			bad[rand_next(&rnd) % len] = (char)rand_next(&rnd);
		write_file("tail", bad, keep);
		snprintf(name, sizeof(name), "damage %d", i);
		T_ROW(name);
		r = store_open(root, on_done, NULL, &s, &got, &e);
		if (r == 0) {
			EQ(got.applied, 40);
			stored_fini(&got);
			store_close(s);
			continue;
		}
		EQ(r, -EIO);
		OK(strlen(e.msg) > 20);
	}
	mem_free(good);
	mem_free(bad);
}

/* ---- comparison with a model ----------------------------------------- */

#define MODEL_ROWS 12
#define MODEL_LOG 20000

struct model {
	/* Of an object table and another table; 0: no row. */
	int rows[2][MODEL_ROWS];
	int terms[MODEL_LOG];
	uint64_t first, last, applied; /* last < first: the log is empty */
	int term;
};

static const int model_tables[2] = { OBJECT_TASK, TABLE_WORKER };

static void
model_rows(struct model *m, struct batch *b, uint64_t *rnd)
{
	char key[8], text[16];

	for (uint64_t n = rand_next(rnd) % 4; n > 0; n--) {
		int t = (int)(rand_next(rnd) % 2);
		int k = (int)(rand_next(rnd) % MODEL_ROWS);
		int v = (int)(rand_next(rnd) % 1000);

		snprintf(key, sizeof(key), "k%02d", k);
		m->rows[t][k] = v;
		snprintf(text, sizeof(text), "%d", v);
		if (v == 0 || v > 700) {
			m->rows[t][k] = 0;
			batch_row_delete(b, model_tables[t], key);
		} else {
			batch_row_put(b, model_tables[t], key, text,
				      strlen(text));
		}
	}
}

static void
model_snapshot(struct model *m, struct batch *b, uint64_t *rnd)
{
	b->truncate_from = 1;
	b->rows_replace = true;
	memset(m->rows[0], 0, sizeof(m->rows[0]));
	m->first = m->last + 2 + rand_next(rnd) % 50;
	m->last = m->first - 1;
	m->term++;
}

static void
model_cut(struct model *m, struct batch *b, uint64_t *rnd)
{
	if (m->last < m->first || m->last <= m->applied)
		return;
	b->truncate_from =
		m->applied + 1 + rand_next(rnd) % (m->last - m->applied);
	b->truncate_from = max_u64(b->truncate_from, m->first);
	m->last = b->truncate_from - 1;
	m->term++;
}

/* Creates a random valid batch and applies it to the model. */
static const struct batch *
model_batch(struct model *m, uint64_t seq, uint64_t *rnd)
{
	static char data[3000];
	struct batch *b = batch_new(seq);
	uint64_t what = rand_next(rnd) % 40;

	if (what == 0)
		model_snapshot(m, b, rnd);
	else if (what < 6)
		model_cut(m, b, rnd);
	b->hard_dirty = true;
	b->hard = (struct raft_hard){ (uint64_t)m->term, 0 };
	for (uint64_t n = what == 0 ? 1 : rand_next(rnd) % 5; n > 0; n--) {
		struct raft_entry e = { ++m->last, (uint64_t)m->term, RAFT_DATA,
					data, rand_next(rnd) % sizeof(data) };

		m->terms[m->last] = m->term;
		batch_entry_add(b, &e);
	}
	model_rows(m, b, rnd);
	if (m->last >= m->first && (what == 0 || rand_next(rnd) % 2 == 0))
		b->applied = m->applied = m->last;
	if (m->applied > m->first + 30) {
		b->trim_below = m->applied - 10;
		m->first = b->trim_below;
	}
	return b;
}

static void
model_check(const struct model *m, const struct stored *got)
{
	size_t row = 0;
	char key[8];

	EQ(got->applied, m->applied);
	EQ(got->hard.term, m->term);
	EQ(got->entry_count, m->last + 1 - m->first);
	for (size_t i = 0; i < got->entry_count; i++) {
		EQ(got->entries[i].index, m->first + i);
		EQ(got->entries[i].term, m->terms[m->first + i]);
	}
	for (int t = 0; t < 2; t++) {
		for (int k = 0; k < MODEL_ROWS; k++) {
			if (m->rows[t][k] == 0)
				continue;
			snprintf(key, sizeof(key), "k%02d", k);
			OK(row < got->row_count);
			EQ_STR(got->rows[row].key, key);
			EQ(atoi(got->rows[row].value), m->rows[t][k]);
			row++;
		}
	}
	EQ(row, got->row_count);
}

T(random_batches_match_a_model)
{
	static struct model m = { .first = 1, .term = 1 };
	struct stored got = { 0 };
	uint64_t rnd = 77, seq = 0;
	struct store *s;
	char name[32];

	make_root();
	for (int round = 0; round < 60; round++) {
		snprintf(name, sizeof(name), "round %d", round);
		T_ROW(name);
		s = open_root(on_done, &got);
		if (round > 0)
			model_check(&m, &got);
		stored_fini(&got);
		acked = 0;
		seq = 0;
		for (uint64_t n = rand_next(&rnd) % 90; n > 0; n--) {
			store_submit(s, model_batch(&m, ++seq, &rnd));
			if (rand_next(&rnd) % 2 == 0)
				wait_for(seq);
		}
		store_close(s);
	}
	OK(m.last > 2000);
}

/* ---- amount of writing ----------------------------------------------- */

T(a_small_change_writes_one_block)
{
	struct stored got = { 0 };
	uint64_t rnd = 2;
	struct store *s;

	make_root();
	s = open_root(on_done, &got);
	store_submit(s, sample(1, 1, &rnd)); /* creates the files */
	wait_for(1);
	recording = true;
	store_submit(s, sample(2, 2, &rnd));
	wait_for(2);
	recording = false;
	EQ(op_count, 2); /* a write and a flush */
	EQ(ops[0].len, 4096);
	EQ(ops[1].sync, true);
	store_close(s);
}

/* ---- memory ---------------------------------------------------------- */

size_t sanitizer_bytes(void) __asm__("__sanitizer_get_current_allocated_bytes")
	__attribute__((weak));

static size_t
heap_bytes(void)
{
	const struct mallinfo2 m = mallinfo2();

	return t_is_sanitized() ? sanitizer_bytes() : m.uordblks + m.hblkhd;
}

/* An idle store appends nothing afterwards, so no later call would free it. */
T(the_buffer_of_zeros_is_freed_immediately)
{
	const size_t kept_max = 4096;
	struct tail *t;
	struct err e;
	size_t before;
	char dir[100];

	make_root();
	path_of("", dir, sizeof(dir));
	EQ(mkdir(dir, 0700), 0);
	EQ(tail_make(dir, &e), 0);
	EQ(tail_open(dir, 0, &t, &e), 0);
	tail_reset(t);
	before = heap_bytes();
	EQ(tail_grow(t, &e), 0);
	OK(heap_bytes() < before + kept_max);
	EQ(tail_blank(t, &e), 0);
	OK(heap_bytes() < before + kept_max);
	tail_close(t);
}
