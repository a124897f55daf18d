/* store_test.c - the store on a real directory, with crashes and damage. */
#include "store/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "store/record.h"
#include "test/t.h"
#include "test/unit/store/dir.h"

static _Atomic uint64_t durable;

static void
on_done(void *ctx, uint64_t seq)
{
	(void)ctx;
	atomic_store(&durable, seq);
}

static void
wait_for(uint64_t seq)
{
	struct timespec ms = { 0, 200000 };

	for (int i = 0; i < 500000 && atomic_load(&durable) < seq; i++)
		nanosleep(&ms, NULL);
	OK(atomic_load(&durable) >= seq);
}

T(what_is_written_is_read_back)
{
	struct stored got = { 0 };
	struct store *s;
	struct batch *b;

	make_root();
	s = open_root(on_done, &got);
	EQ(got.entry_count, 0);
	EQ(got.row_count, 0);
	store_submit(s, log_and_row(1, 1, 5, "first"));
	store_submit(s, log_and_row(2, 6, 7, "second"));
	b = batch_new(3);
	b->truncate_from = 6;
	b->trim_below = 3;
	b->applied = 5;
	batch_row_put(b, OBJECT_TASK, "t1", "x\0y", 3);
	batch_row_put(b, TABLE_WORKER, "gone", "1", 1);
	batch_row_delete(b, TABLE_WORKER, "gone");
	batch_row_delete(b, TABLE_WORKER, "never");
	store_submit(s, b);
	store_close(s);
	EQ(atomic_load(&durable), 3);

	s = open_root(on_done, &got);
	EQ(got.hard.term, 3);
	EQ(got.hard.vote, 9);
	EQ(got.applied, 5);
	EQ(got.entry_count, 3);
	EQ(got.entries[0].index, 3);
	EQ(got.entries[2].index, 5);
	EQ(got.entries[2].len, 4);
	EQ(got.row_count, 2);
	EQ(got.rows[0].table, OBJECT_TASK);
	EQ(got.rows[0].len, 3);
	OK(memcmp(got.rows[0].value, "x\0y", 3) == 0);
	EQ_STR(got.rows[1].key, "a");
	EQ_STR(got.rows[1].value, "second");
	stored_fini(&got);
	store_close(s);
}

/* The lock belongs to a process, so the second daemon must be another
 * process. */
static int
second_daemon(pid_t first)
{
	struct stored got = { 0 };
	struct store *other = NULL;
	char pid[32];
	struct err e;

	snprintf(pid, sizeof(pid), "(pid %d)", (int)first);
	if (store_open(root, on_done, NULL, &other, &got, &e) != -EBUSY)
		return 1;
	return strstr(e.msg, pid) == NULL;
}

static int64_t
written_ns(const char *name)
{
	char path[128];
	struct stat st;

	path_of(name, path, sizeof(path));
	EQ(stat(path, &st), 0);
	return st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec;
}

T(an_idle_tail_is_moved_to_the_tables)
{
	struct timespec ms = { 0, 10000000 };
	char text[3000] = "";
	struct stored got = { 0 };
	int64_t before, after;
	struct store *s;

	make_root();
	s = open_root(on_done, &got);
	memset(text, 'x', sizeof(text) - 1);
	store_submit(s, log_and_row(1, 1, 1, text)); /* creates the file */
	wait_for(1);
	before = after = written_ns("data.mdb");
	for (uint64_t i = 2; i <= 6; i++)
		store_submit(s, log_and_row(i, i, i, text));
	wait_for(6);
	for (int i = 0; i < 1000 && after == before; i++) {
		nanosleep(&ms, NULL);
		after = written_ns("data.mdb");
	}
	OK(after > before);
	store_submit(s, log_and_row(7, 7, 7, "last"));
	wait_for(7);
	store_close(s);
	stored_fini(&got);
	s = open_root(on_done, &got);
	EQ(got.applied, 7);
	EQ(got.entry_count, 7);
	EQ_STR(got.rows[0].value, "last");
	store_close(s);
	stored_fini(&got);
}

T(a_second_daemon_is_refused_with_the_pid_of_the_first)
{
	struct stored got = { 0 };
	pid_t first = getpid(), child;
	struct store *s;
	int status;

	make_root();
	s = open_root(on_done, &got);
	child = fork();
	if (child == 0)
		_exit(second_daemon(first));
	EQ(waitpid(child, &status, 0), child);
	EQ(status, 0);
	store_close(s);
}

/* Returns a killed daemon that keeps the store until PTRACE_DETACH. */
static pid_t
killed_daemon(void)
{
	struct stored got = { 0 };
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		open_root(on_done, &got);
		_exit(raise(SIGSTOP));
	}
	EQ(waitpid(pid, &status, WUNTRACED), pid);
	EQ(ptrace(PTRACE_SEIZE, pid, 0L, (long)PTRACE_O_TRACEEXIT), 0);
	EQ(kill(pid, SIGKILL), 0);
	do
		EQ(waitpid(pid, &status, 0), pid);
	while (status >> 16 == PTRACE_EVENT_STOP);
	EQ(status >> 16, PTRACE_EVENT_EXIT);
	return pid;
}

T(the_next_daemon_waits_for_the_end_of_a_killed_one)
{
	const struct timespec a_while = { 0, 300000000 };
	struct stored got = { 0 };
	pid_t killed, next;
	int status;

	make_root();
	killed = killed_daemon();
	next = fork();
	if (next == 0)
		_exit(open_root(on_done, &got) == NULL);
	nanosleep(&a_while, NULL);
	EQ(waitpid(next, &status, WNOHANG), 0);
	EQ(ptrace(PTRACE_DETACH, killed, 0L, 0L), 0);
	EQ(waitpid(next, &status, 0), next);
	EQ(status, 0);
	EQ(waitpid(killed, &status, 0), killed);
}

T(a_child_of_a_dead_daemon_does_not_hold_the_store)
{
	struct stored got = { 0 };
	int until[2], status;
	struct store *s;
	pid_t daemon;
	char c;

	make_root();
	EQ(pipe(until), 0);
	daemon = fork();
	if (daemon == 0) {
		(void)open_root(on_done, &got);
		close(until[1]);
		if (fork() == 0)
			(void)!read(until[0], &c, 1);
		_exit(0);
	}
	EQ(waitpid(daemon, &status, 0), daemon);
	s = open_root(on_done, &got);
	store_close(s);
	close(until[1]); /* ends the child of the killed daemon */
}

T(no_descriptor_is_left_to_children)
{
	struct stored got = { 0 };
	struct store *s;
	struct dirent *d;
	DIR *dir;

	make_root();
	s = open_root(on_done, &got);
	dir = opendir("/proc/self/fd");
	while ((d = readdir(dir)) != NULL) {
		static char target[200];
		char link[300];
		int fd = (int)strtol(d->d_name, NULL, 10);

		snprintf(link, sizeof(link), "/proc/self/fd/%s", d->d_name);
		memset(target, 0, sizeof(target));
		if (readlink(link, target, sizeof(target) - 1) < 0 ||
		    strncmp(target, root, strlen(root)) != 0)
			continue;
		T_ROW(target);
		OK(fcntl(fd, F_GETFD) & FD_CLOEXEC);
	}
	closedir(dir);
	store_close(s);
}

T(the_key_is_for_the_owner_only)
{
	struct stored got = { 0 };
	struct store *s;
	struct stat st;
	char path[128];

	make_root();
	atomic_store(&durable, 0);
	s = open_root(on_done, &got);
	path_of("key", path, sizeof(path));
	EQ(stat(path, &st), -1); /* a new store has no files yet */
	store_submit(s, log_and_row(1, 1, 1, "x"));
	wait_for(1);
	EQ(stat(path, &st), 0);
	EQ(st.st_mode & 0777, 0600);
	path_of("", path, sizeof(path));
	EQ(stat(path, &st), 0);
	EQ(st.st_mode & 0777, 0700);
	store_close(s);
}

T(data_without_its_key_is_refused)
{
	struct stored got = { 0 };
	struct store *s;
	char path[128];
	struct err e;

	make_root();
	s = open_root(on_done, &got);
	store_submit(s, log_and_row(1, 1, 2, "x"));
	store_close(s);
	path_of("key", path, sizeof(path));
	EQ(unlink(path), 0);
	EQ(store_open(root, on_done, NULL, &s, &got, &e), -EIO);
	OK(strstr(e.msg, "key is missing") != NULL);
	EQ(access(path, F_OK), -1);
}

T(a_wiped_store_is_empty_and_usable)
{
	struct stored got = { 0 };
	struct store *s;
	struct err e;

	make_root();
	s = open_root(on_done, &got);
	store_submit(s, log_and_row(1, 1, 5, "old"));
	EQ(store_wipe(s, &e), 0);
	store_submit(s, log_and_row(2, 1, 2, "new"));
	wait_for(2);
	store_close(s);
	s = open_root(on_done, &got);
	EQ(got.entry_count, 2);
	EQ(got.row_count, 1);
	EQ_STR(got.rows[0].value, "new");
	stored_fini(&got);
	store_close(s);
}

/* ---- kill -9 --------------------------------------------------------- */

static int ack_fd;

static void
acknowledge(void *ctx, uint64_t seq)
{
	(void)ctx;
	if (write(ack_fd, &seq, sizeof(seq)) != sizeof(seq))
		_exit(9);
}

/* Writes batches until killed. Batch i has entry i, and rows r0 to r4 with the
 * text i. */
static void
write_until_killed(uint64_t from)
{
	struct stored got = { 0 };
	struct store *s;
	struct err e;
	char text[32], key[8];

	if (store_open(root, acknowledge, NULL, &s, &got, &e) < 0)
		_exit(7);
	for (uint64_t i = from;; i++) {
		struct batch *b = batch_new(i);
		struct raft_entry en = { i, 1, RAFT_DATA, text, 0 };

		en.len = (size_t)snprintf(text, sizeof(text), "%d", (int)i);
		b->hard_dirty = true;
		b->hard.term = 1;
		b->applied = i;
		if (i > 20)
			b->trim_below = i - 20;
		batch_entry_add(b, &en);
		for (int k = 0; k < 5; k++) {
			snprintf(key, sizeof(key), "r%d", k);
			batch_row_put(b, TABLE_WORKER, key, text, en.len);
		}
		store_submit(s, b);
	}
}

static uint64_t
run_and_kill(uint64_t from, unsigned us)
{
	struct timespec wait = { 0, (long)us * 1000 };
	uint64_t seq, last = from - 1;
	int fds[2];
	pid_t pid;

	OK(pipe2(fds, O_CLOEXEC) == 0);
	pid = fork();
	if (pid == 0) {
		ack_fd = fds[1];
		write_until_killed(from);
	}
	close(fds[1]);
	/* Kill it at a random time after the first batch is acknowledged. */
	if (read(fds[0], &seq, sizeof(seq)) == sizeof(seq))
		last = seq;
	nanosleep(&wait, NULL);
	kill(pid, SIGKILL);
	while (read(fds[0], &seq, sizeof(seq)) == sizeof(seq))
		last = seq;
	close(fds[0]);
	waitpid(pid, NULL, 0);
	return last;
}

T(what_was_acknowledged_survives_kill_9_and_batches_are_whole)
{
	uint64_t rnd = 11, next = 1;
	struct stored got = { 0 };
	struct store *s;
	char want[32];

	make_root();
	for (int i = 0; i < 15; i++) {
		uint64_t acked =
			run_and_kill(next, (unsigned)(rand_next(&rnd) % 20000));

		s = open_root(on_done, &got);
		OK(acked >= next);
		OK(got.applied >= acked);
		EQ(got.entries[got.entry_count - 1].index, got.applied);
		EQ(got.row_count, 5);
		snprintf(want, sizeof(want), "%d", (int)got.applied);
		for (size_t k = 0; k < 5; k++)
			EQ_STR(got.rows[k].value, want);
		next = got.applied + 1;
		stored_fini(&got);
		store_close(s);
	}
}

/* ---- full or read-only disks (needs root) ---------------------------- */

T(a_read_only_file_system_is_reported)
{
	struct stored got = { 0 };
	struct store *s;
	struct err e;
	int r;

	t_needs_root();
	make_root();
	EQ(mount("none", root, "tmpfs", 0, "size=4m"), 0);
	s = open_root(on_done, &got);
	store_submit(s, log_and_row(1, 1, 2, "x"));
	store_close(s);
	OK(mount("none", root, "tmpfs", MS_REMOUNT | MS_RDONLY, "") == 0);
	r = store_open(root, on_done, NULL, &s, &got, &e);
	umount2(root, MNT_DETACH);
	EQ(r, -EROFS);
	OK(strstr(e.msg, "read-only") != NULL);
}

/* Number of reports that the disk is full or has space again. */
static _Atomic int fulls;

static void
on_full(void *ctx, const char *why)
{
	(void)ctx;
	OK(why == NULL || strstr(why, "the disk is full") != NULL);
	atomic_fetch_add(&fulls, 1);
}

static void
wait_for_fulls(int count)
{
	struct timespec ms = { 0, 1000000 };

	for (int i = 0; i < 10000 && atomic_load(&fulls) < count; i++)
		nanosleep(&ms, NULL);
	EQ(atomic_load(&fulls), count);
}

static void
fill_disk(const char *path)
{
	static const char page[4096];
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	OK(fd >= 0);
	while (write(fd, page, sizeof(page)) > 0)
		;
	close(fd);
}

static void
submit_big(struct store *s, uint64_t i)
{
	static char big[1100000]; /* too large for the tail */
	struct batch *b = (struct batch *)log_and_row(i, i, i, "x");
	char key[24];

	snprintf(key, sizeof(key), "big%d", (int)i);
	batch_row_put(b, TABLE_WORKER, key, big, sizeof(big));
	store_submit(s, b);
}

static _Atomic bool reserve_whole = true;

static void
on_reserve(void *ctx, bool whole)
{
	(void)ctx;
	OK(atomic_exchange(&reserve_whole, whole) != whole);
}

/* Writes large batches behind number seq until one waits, and returns its
 * number. */
static uint64_t
use_up_reserve(struct store *s, uint64_t seq)
{
	const struct timespec ms = { 0, 1000000 };
	int before = atomic_load(&fulls);

	while (atomic_load(&fulls) == before) {
		submit_big(s, ++seq);
		while (atomic_load(&durable) < seq &&
		       atomic_load(&fulls) == before)
			nanosleep(&ms, NULL);
	}
	return seq;
}

static void
wait_for_reserve(void)
{
	const struct timespec ms = { 0, 1000000 };

	for (int i = 0; i < 10000 && !atomic_load(&reserve_whole); i++)
		nanosleep(&ms, NULL);
	OK(atomic_load(&reserve_whole));
}

T(a_full_disk_is_waited_for_behind_the_reserve_and_nothing_is_lost)
{
	struct stored got = { 0 };
	char ballast[128];
	struct store *s;
	uint64_t seq;

	t_needs_root();
	make_root();
	EQ(mount("none", root, "tmpfs", 0, "size=48m"), 0);
	snprintf(ballast, sizeof(ballast), "%s/ballast", root);
	s = open_root(on_done, &got);
	store_on_full(s, on_full, on_reserve);
	submit_big(s, 1);
	wait_for(1);
	store_submit(s, log_and_row(2, 2, 2, "x"));
	wait_for(2); /* the reserve was renewed in between */
	fill_disk(ballast);
	seq = use_up_reserve(s, 2);
	OK(seq > 6 && !atomic_load(&reserve_whole));
	EQ(atomic_load(&durable), seq - 1);
	unlink(ballast);
	wait_for(seq);
	wait_for_reserve();
	EQ(atomic_load(&fulls), 2);
	fill_disk(ballast);
	seq = use_up_reserve(s, seq);
	/* It would fit into the tail, but must not overtake the previous
	 * batch. */
	store_submit(s, log_and_row(seq + 1, seq + 1, seq + 1, "x"));
	store_close(s); /* does not wait for space */
	s = open_root(on_done, &got);
	EQ(got.entries[got.entry_count - 1].index, seq - 1);
	EQ(got.applied, seq - 1);
	stored_fini(&got);
	store_close(s);
	umount2(root, MNT_DETACH);
}

static void
on_no_files(void *ctx, const char *why)
{
	(void)ctx;
	OK(why == NULL || strstr(why, "Too many open files") != NULL);
	atomic_fetch_add(&fulls, 1);
}

/* The store opens files as needed, and other programs may use up the
 * descriptors. */
T(running_out_of_descriptors_delays_writes)
{
	struct stored got = { 0 };
	struct rlimit before, none;
	int first = atomic_load(&fulls);
	struct store *s;

	make_root();
	s = open_root(on_done, &got);
	store_on_full(s, on_no_files, NULL);
	EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
	none = (struct rlimit){ 3, before.rlim_max };
	EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
	store_submit(s, log_and_row(1, 1, 1, "x"));
	wait_for_fulls(first + 1);
	EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
	wait_for(1);
	store_close(s);
	s = open_root(on_done, &got);
	EQ(got.entry_count, 1);
	stored_fini(&got);
	store_close(s);
}

/* The first batch creates the files, and waits, too. */
T(a_new_store_on_a_full_disk_is_refused_or_waits)
{
	struct stored got = { 0 };
	char ballast[128];
	struct store *s;
	struct err e;

	t_needs_root();
	make_root();
	EQ(mount("none", root, "tmpfs", 0, "size=2m"), 0);
	atomic_store(&durable, 0);
	snprintf(ballast, sizeof(ballast), "%s/ballast", root);
	for (int round = 0; round < 2; round++) {
		atomic_store(&fulls, 0);
		s = open_root(on_done, &got);
		EQ(got.applied, 0);
		store_on_full(s, on_full, NULL);
		fill_disk(ballast);
		store_submit(s, log_and_row(1, 1, 1, "x"));
		wait_for_fulls(1);
		EQ(atomic_load(&durable), 0);
		if (round == 0) {
			store_close(s); /* does not wait for space */
			EQ(store_open(root, on_done, NULL, &s, &got, &e),
			   -ENOSPC);
			OK(strstr(e.msg, "full") != NULL);
		}
		unlink(ballast);
	}
	wait_for(1);
	store_close(s);
	s = open_root(on_done, &got);
	EQ(got.applied, 1);
	stored_fini(&got);
	store_close(s);
	umount2(root, MNT_DETACH);
}

T(a_full_disk_does_not_matter_while_the_tail_has_room)
{
	struct stored got = { 0 };
	char ballast[128];
	struct store *s;

	t_needs_root();
	make_root();
	EQ(mount("none", root, "tmpfs", 0, "size=2m"), 0);
	atomic_store(&durable, 0);
	snprintf(ballast, sizeof(ballast), "%s/ballast", root);
	s = open_root(on_done, &got);
	store_on_full(s, on_full, NULL);
	store_submit(s, log_and_row(1, 1, 1, "x")); /* creates the files */
	wait_for(1);
	fill_disk(ballast);
	/* 64 KiB are 16 pages, and each batch may take one. */
	for (uint64_t i = 2; i <= 15; i++)
		store_submit(s, log_and_row(i, i, i, "x"));
	wait_for(15);
	EQ(atomic_load(&fulls), 0);
	store_close(s);
	s = open_root(on_done, &got); /* starting needs no space either */
	EQ(got.applied, 15);
	stored_fini(&got);
	store_close(s);
	umount2(root, MNT_DETACH);
}

T(a_full_disk_can_be_wiped)
{
	struct stored got = { 0 };
	char ballast[128];
	struct store *s;
	struct err e;

	t_needs_root();
	make_root();
	EQ(mount("none", root, "tmpfs", 0, "size=2m"), 0);
	atomic_store(&durable, 0);
	snprintf(ballast, sizeof(ballast), "%s/ballast", root);
	s = open_root(on_done, &got);
	submit_big(s, 1);
	wait_for(1);
	fill_disk(ballast);
	submit_big(s, 2);
	EQ(store_wipe(s, &e), 0);
	wait_for(2); /* reported as written */
	store_close(s);
	umount2(root, MNT_DETACH);
}

/* ---- records --------------------------------------------------------- */

T(a_record_decrypts_only_in_its_place)
{
	uint8_t secret[RECORD_KEY_LEN] = { 1 }, other[RECORD_KEY_LEN] = { 2 };
	uint8_t nonce[RECORD_NONCE_LEN] = { 3 };
	struct record_place here = { 'r', "ab", 2 }, there = { 'r', "ac", 2 };
	struct record_place table = { 'l', "ab", 2 };
	struct buf plain = { 0 }, sealed = { 0 }, back = { 0 };
	struct err e;

	buf_puts(&plain, "secret");
	record_seal(secret, nonce, &here, &plain, &sealed);
	EQ(sealed.len, plain.len + RECORD_OVERHEAD);
	OK(memmem(sealed.p, sealed.len, "secret", 6) == NULL);
	EQ(record_open(secret, &here, &sealed, &back, &e), 0);
	EQ_STR(buf_cstr(&back), "secret");
	EQ(record_open(secret, &there, &sealed, &back, &e), -EIO);
	EQ(record_open(secret, &table, &sealed, &back, &e), -EIO);
	EQ(record_open(other, &here, &sealed, &back, &e), -EIO);
	for (size_t i = 0; i < sealed.len; i++) {
		sealed.p[i] ^= 4;
		EQ(record_open(secret, &here, &sealed, &back, &e), -EIO);
		EQ(back.len, 0);
		sealed.p[i] ^= 4;
	}
	sealed.len--;
	EQ(record_open(secret, &here, &sealed, &back, &e), -EIO);
	buf_fini(&plain);
	buf_fini(&sealed);
	buf_fini(&back);
}
