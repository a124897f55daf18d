/* tracking_test.c - rounds with a real tracker on the running kernel. test/vm
 * runs them on Debian's kernels, too. */
#include "exec/copier/tracker/tracker.h"

#include <linux/aio_abi.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "core/protocol/volume/write_tracking.h"
#include "exec/copier/mirror/scrub.h"
#include "exec/copier/tracker/writers.h"
#include "test/unit/exec/copier/random_change.h"
#include "test/unit/exec/copier/tracked_round.h"

#define BLOCK 4096
#define WRITERS_MAX 32

/* ---- writers ------------------------------------------------------------- */

static _Alignas(WRITERS_ALIGNMENT) uint64_t noise[FILE_BYTES / 8];

static const struct writer *
writer_named(const char *name)
{
	for (size_t i = 0; writers_at(i) != NULL; i++)
		if (str_eq(writers_at(i)->name, name))
			return writers_at(i);
	OK(!"there is such a writer");
	return NULL;
}

static struct write_job
job_for(const char *path)
{
	for (size_t i = 0; i < ARRAY_LEN(noise); i++)
		noise[i] = rand_next(&seed);
	if (!fs_exists("a/source"))
		write_at("a/source", 0, FILE_BYTES, seed);
	return (struct write_job){ open(path, O_RDWR | O_CLOEXEC),
				   open(path, O_RDWR | O_DIRECT | O_CLOEXEC),
				   open("a/source", O_RDONLY | O_CLOEXEC),
				   .p = (const uint8_t *)noise };
}

static void
write_once(const char *name, uint64_t at, uint64_t len)
{
	struct write_job j = job_for(TABLE);

	j.at = at;
	j.len = len;
	EQ(writer_named(name)->write(&j), 0);
	close(j.fd);
	close(j.direct_fd);
	close(j.source_fd);
}

/* Another process may have shortened the file. */
static void
write_randomly(const struct writer *w, struct write_job j)
{
	int r;

	j.at = pick(8) > 0 ? pick(FILE_BYTES - 64 * KIB) : 0;
	j.len = 1 + pick(20000);
	j.p += pick(FILE_BYTES / 2 / BLOCK) * BLOCK;
	if (w->needs_alignment) {
		j.at -= j.at % BLOCK;
		j.len += BLOCK - j.len % BLOCK;
	}
	if (pick(3) == 0) /* or else holes would replace all data */
		OK(pwrite(j.fd, j.p, 30000, pick(FILE_BYTES - 30000)) > 0);
	r = w->write(&j);
	OK(r == 0 || r == -EINVAL || writers_are_unavailable(r));
}

static void
rename_randomly(void)
{
	char x[32], y[32];

	snprintf(x, sizeof(x), SOURCE "/name%u", pick(6));
	snprintf(y, sizeof(y), SOURCE "/name%u", pick(6));
	if (pick(9) == 0)
		(void)truncate(x, 0);
	write_at(x, pick(60000), 1 + pick(20000), seed);
	if (pick(9) == 0)
		EQ(unlink(x), 0);
	else
		(void)renameat2(AT_FDCWD, x, AT_FDCWD, y,
				pick(5) > 0 ? RENAME_EXCHANGE : 0);
}

static void
append(const char *path)
{
	struct stat st;

	EQ(stat(path, &st), 0);
	if (st.st_size > 2 * FILE_BYTES)
		EQ(truncate(path, pick(FILE_BYTES)), 0);
	else
		write_at(path, st.st_size, 1 + pick(20000), seed);
}

static pid_t writers[WRITERS_MAX];
static size_t writer_count;

/* Besides those of the table: */
enum { RENAMES = -1, APPENDS = -2, MIXES = -3 };

static void
keep_writing(int kind, const char *path)
{
	const struct write_job j = job_for(path);
	/* Faster writers would starve the sync on an emulated processor. */
	const unsigned rest_us = getenv("VM_GUEST") != NULL ? 3000000 : 20000;

	EQ(prctl(PR_SET_PDEATHSIG, SIGKILL), 0);
	for (;; usleep(pick(rest_us))) {
		const struct writer *w = writers_at(
			kind >= 0 ? (size_t)kind : pick(WRITERS_MAX));

		if (kind == RENAMES)
			rename_randomly();
		else if (kind == APPENDS)
			append(path);
		else if (w != NULL && (kind >= 0 || !w->maps))
			write_randomly(w, j);
	}
}

/* Each kind has its own file, so that no event hides the absence of another. */
static void
start_writer(int kind)
{
	char path[32];

	snprintf(path, sizeof(path), SOURCE "/kind%d", kind);
	write_at(path, 0, FILE_BYTES, seed++);
	writers[writer_count] = fork();
	if (writers[writer_count++] == 0)
		keep_writing(kind, path);
}

static bool
is_stopped(pid_t pid)
{
	owned(buf_fini) struct buf stat = { 0 };
	char path[32];
	struct err e;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	if (fs_read(path, BLOCK, &stat, &e) < 0)
		return true; /* an idle worker has exited */
	OK(strstr(buf_cstr(&stat), ") Z ") == NULL);
	return strstr(stat.p, ") T ") != NULL;
}

/* io_uring's workers are threads of their own. */
static void
wait_until_stopped(pid_t pid)
{
	const struct dirent *d;
	char path[32];
	DIR *threads;

	while (!is_stopped(pid))
		usleep(1000);
	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	threads = opendir(path);
	while ((d = readdir(threads)) != NULL)
		while (d->d_name[0] != '.' && !is_stopped(atoi(d->d_name)))
			usleep(1000);
	closedir(threads);
}

static void
stop_writers(void)
{
	for (size_t i = 0; i < writer_count; i++)
		kill(writers[i], SIGSTOP);
	for (size_t i = 0; i < writer_count; i++)
		wait_until_stopped(writers[i]);
}

/* A slow round repeats its pass, and needs no pause if that finds no change.
 * The writers then continue, so the trees cannot be compared. */
static void
mirror_until_paused(void)
{
	do
		write_at(SOURCE "/changed", 0, 1, seed);
	while (!good_mirror().progress.listed);
}

static void
sync_under_all_writers(const char *options)
{
	two_hosts();
	sh("umount a && mount -o loop,noatime,%s a.disk a", options);
	start_tracker((struct tracker_config){ 0 });
	EQ_STR(refusal("a"), "");
	write_at("a/source", 0, FILE_BYTES, 1);
	for (int kind = MIXES; kind < 0 || writers_at(kind) != NULL; kind++)
		start_writer(kind);
	start_writer(MIXES);
	at_pause = stop_writers;
	for (int i = 0; i < (t_is_thorough() ? 100 : 12); i++) {
		usleep(pick(60000));
		checking = i % 4 == 3 ? CHECK_ALL : CHECK_NONE;
		mirror_until_paused();
		same_trees();
		for (size_t k = 0; k < writer_count; k++)
			kill(writers[k], SIGCONT);
	}
	OK(verdict().is_trusted);
}

T(each_sync_under_all_kinds_of_writers_is_exact)
{
	sync_under_all_writers("defaults");
}

T(each_sync_without_delayed_allocation_is_exact)
{
	sync_under_all_writers("nodelalloc");
}

T(each_sync_with_journalled_data_is_exact)
{
	sync_under_all_writers("data=journal");
}

T(a_sync_reads_only_what_each_kind_of_writer_has_changed)
{
	begin((struct tracker_config){ 0 });
	for (size_t i = 0; writers_at(i) != NULL; i++) {
		const struct writer *w = writers_at(i);

		write_once(w->name, FILE_BYTES - 4 * BLOCK, BLOCK);
		OK(w->maps ==
		   (exact_mirror().sender.disk_read_bytes > FILE_BYTES / 2));
	}
}

/* ---- random histories ---------------------------------------------------- */

static void
change_some(void)
{
	for (unsigned i = 1 + pick(2) * pick(60); i > 0; i--)
		(void)change();
}

/* The history may have no file for a first audit, so the table provides one. */
T(each_round_of_a_random_history_is_exact)
{
	begin((struct tracker_config){ 0 });
	sh("rm " TABLE);
	for (int i = 0; i < (t_is_thorough() ? 500 : 50); i++) {
		struct round r = { 0 };

		change_some();
		if (pick(2))
			settle();
		checking = pick(2) ? CHECK_ALL : CHECK_NONE;
		at_pause = pick(2) ? change_some : NULL;
		(pick(2) ? &r.sender : &r.receiver)->after_bytes =
			1 + pick(1U << (8 + pick(6)));
		(void)(pick(5) == 0 ? try_mirror(r) : exact_mirror());
		seed += pick(1000); /* the sender has used the next numbers */
	}
	EQ_STR(refusal("a"), "");
	OK(verdict().is_trusted);
}

/* Each of these takes another path to the file's pieces in the catalog. */
T(a_file_may_grow_shrink_and_get_holes)
{
	begin((struct tracker_config){ 0 });
	checking = CHECK_ALL;
	for (int i = 0; i < 40; i++) {
		write_at(TABLE, FILE_BYTES + i * 9000, 9000, (uint64_t)i);
		if (i % 7 == 3)
			write_once("FALLOC_FL_PUNCH_HOLE", i * 5 * BLOCK,
				   30000);
		if (i % 7 == 5)
			write_at(TABLE, (i - 2) * 5 * BLOCK + 9000, 100, 1);
		if (i % 11 == 10)
			EQ(truncate(TABLE, FILE_BYTES + i * 4000), 0);
		exact_mirror();
	}
	OK(verdict().is_trusted);
}

/* ---- faults -------------------------------------------------------------- */

T(the_marks_of_a_failed_round_are_used_again)
{
	begin((struct tracker_config){ 0 });
	for (uint64_t bytes = 100; bytes < 20000; bytes += 1700) {
		write_at(TABLE, (off_t)bytes * 50, 10000, bytes);
		try_mirror((struct round){ .receiver.after_bytes = bytes });
		exact_mirror();
	}
}

static void
kill_tracker(void)
{
	own_fd int fd = spawn_pidfd(tracker);

	kill(tracker, SIGKILL);
	EQ(poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, -1), 1);
	write_at(TABLE, 500000, 10, 2);
}

T(a_killed_tracker_costs_a_full_comparison)
{
	begin((struct tracker_config){ 0 });
	write_at(TABLE, 100000, 10, 2);
	at_pause = kill_tracker;
	EQ(try_mirror((struct round){ 0 }).sender.code, -EAGAIN);
	end_tracker(SIGKILL);
	at_pause = NULL;
	exact_mirror();
	write_at(TABLE, 900000, 10, 3);
	start_tracker((struct tracker_config){ 0 });
	OK(exact_mirror().sender.disk_read_bytes > FILE_BYTES);
	write_at(TABLE, 200000, 10, 4);
	cheap_mirror();
}

/* All events go to one processor's buffer while the tracker cannot read it. */
static void
overflow(void)
{
	own_fd int other =
		open("a/other", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	cpu_set_t one;

	CPU_ZERO(&one);
	CPU_SET(sched_getcpu(), &one);
	EQ(sched_setaffinity(0, sizeof(one), &one), 0);
	kill(tracker, SIGSTOP);
	wait_until_stopped(tracker);
	for (int i = 0; i < 6000; i++) {
		if (i == 1000)
			write_at(TABLE, 100000, 10, 2);
		EQ(pwrite(other, "x", 1, 0), 1);
	}
	kill(tracker, SIGCONT);
}

T(an_overflowing_buffer_costs_a_full_comparison)
{
	begin((struct tracker_config){ .ring_kib = 64 });
	overflow();
	exact_mirror();
	write_at(TABLE, 200000, 10, 4);
	cheap_mirror();
}

T(a_pause_does_not_read_a_file_that_has_just_lost_its_marks)
{
	begin((struct tracker_config){ .ring_kib = 64 });
	write_at(TABLE, 200000, 10, 4);
	at_pause = overflow;
	EQ(try_mirror((struct round){ 0 }).sender.code, -EAGAIN);
	at_pause = NULL;
	exact_mirror();
}

static void
use_second_standby(bool is_used)
{
	sh(is_used ? "mkdir -p a/second second && mount --bind second b && "
		     "mount --bind a/second a/catalog"
		   : "umount -l b a/catalog");
}

T(two_standbys_each_get_all_writes)
{
	begin((struct tracker_config){ 0 });
	EQ(mkdir("a/second2", 0700), 0);
	for (int i = 0; i < 8; i++) {
		write_at(TABLE, i * 200000, 10, (uint64_t)i + 2);
		if (i % 3 != 0) {
			cheap_mirror();
			continue;
		}
		use_second_standby(true);
		sh("mount --bind a/second2 a/catalog2");
		OK((exact_mirror().sender.disk_read_bytes < FILE_BYTES / 2) ==
		   (i > 0));
		sh("umount -l a/catalog2");
		use_second_standby(false);
	}
}

/* Inodes of 128 bytes have no time of birth, so the files look the same. */
T(a_reused_inode_is_read_in_full)
{
	struct stat was, is;

	two_hosts_on(NULL, "ext4");
	sh("truncate -s 100M a.disk && mkfs.ext4 -q -b 4096 -I 128 a.disk "
	   ">/dev/null 2>&1 && mount -o loop,noatime a.disk a && "
	   "mkdir " SOURCE);
	start_tracker((struct tracker_config){ 0 });
	write_at(TABLE, 0, FILE_BYTES, 1);
	EQ(try_mirror((struct round){ .settle_ms = 5000 }).receiver.code, 0);
	OK(verdict().is_trusted);
	EQ(stat(TABLE, &was), 0);
	EQ(unlink(TABLE), 0);
	write_at(TABLE, FILE_BYTES - 10, 10, 2);
	EQ(stat(TABLE, &is), 0);
	EQ(is.st_ino, was.st_ino);
	EQ(try_mirror((struct round){ .settle_ms = 5000 }).receiver.code, 0);
	OK(!differs());
}

T(a_file_that_was_mapped_before_the_start_is_not_tracked)
{
	own_fd int fd = -1;
	char *p;

	two_hosts();
	write_at(TABLE, 0, FILE_BYTES, 1);
	fd = open(TABLE, O_RDWR | O_CLOEXEC);
	p = mmap(NULL, FILE_BYTES, PROT_WRITE, MAP_SHARED, fd, 0);
	write_at(SOURCE "/other", 0, FILE_BYTES, 1);
	start_tracker((struct tracker_config){ 0 });
	for (int i = 1; i < 4; i++) {
		p[i * 100000] ^= 1;
		exact_mirror();
	}
	OK(verdict().is_trusted);
}

T(an_idle_file_is_enrolled_before_its_first_write)
{
	two_hosts();
	write_at(TABLE, 0, FILE_BYTES, 1);
	settle();
	exact_mirror();
	start_tracker((struct tracker_config){ 0 });
	for (uint64_t i = 0; i < 2; i++) {
		write_at(SOURCE "/busy", 0, 10000, i);
		exact_mirror();
	}
	write_at(TABLE, 100000, 10, 2);
	cheap_mirror();
}

/* ---- it leaves nothing behind -------------------------------------------- */

/* Returns the name of the tracker's instance, from its open files. */
static const char *
instance(void)
{
	static char name[PATH_MAX];

	for (int fd = 0; fd < 64; fd++) {
		char link[64];

		snprintf(link, sizeof(link), "/proc/%d/fd/%d", (int)tracker,
			 fd);
		memset(name, 0, sizeof(name));
		if (readlink(link, name, sizeof(name) - 1) > 0 &&
		    str_ends(name, "/free_buffer")) {
			*strrchr(name, '/') = '\0';
			return strrchr(name, '/') + 1;
		}
	}
	OK(!"the tracker has an instance");
	return NULL;
}

static const char *
begin_with_tracefs(void)
{
	begin((struct tracker_config){ 0 });
	sh("mkdir trace && mount -t tracefs none trace");
	sh("test -d trace/instances/%s", instance());
	return instance();
}

T(it_exits_when_its_socket_is_deleted)
{
	const char *name = begin_with_tracefs();

	tracker_stop("run");
	end_tracker(0);
	sh("test ! -d trace/instances/%s", name);
}

T(it_exits_when_the_file_system_is_unmounted)
{
	const char *name = begin_with_tracefs();

	mount_again("a");
	end_tracker(0);
	sh("test ! -d trace/instances/%s", name);
}

T(the_instance_of_a_killed_tracker_is_removed)
{
	const char *name = begin_with_tracefs();

	end_tracker(SIGKILL);
	sh("! grep -qs 1 trace/instances/%s/tracing_on", name);
	tracker_stop("run");
	sh("test ! -d trace/instances/%s", name);
}

T(it_exits_when_another_program_stops_its_tracing)
{
	sh("echo 0 >trace/instances/%s/tracing_on", begin_with_tracefs());
	write_at(TABLE, 100000, 10, 2);
	exact_mirror();
	end_tracker(0);
}

T(it_exits_when_another_reader_has_consumed_events)
{
	const char *name = begin_with_tracefs();

	kill(tracker, SIGSTOP);
	EQ(waitpid(tracker, NULL, WUNTRACED), tracker);
	write_at(TABLE, 100000, 10, 2);
	sh("dd if=trace/instances/%s/trace_pipe of=/dev/null bs=64k count=1 "
	   "status=none",
	   name);
	kill(tracker, SIGCONT);
	exact_mirror();
	end_tracker(0);
}

T(a_stopped_tracker_takes_no_client)
{
	own_fd int dir = -1;

	begin((struct tracker_config){ 0 });
	dir = dir_of("a");
	/* It must be stopped while it waits, not while it drops a client. */
	do {
		kill(tracker, SIGCONT);
		settle();
		kill(tracker, SIGSTOP);
		EQ(waitpid(tracker, NULL, WUNTRACED), tracker);
	} while (system("flock -n run true") != 0);
	EQ(tracker_attach("run", dir, dir), -ETIMEDOUT);
}

/* ---- each safeguard is needed -------------------------------------------- */

/* The copy is damaged now. A full audit must find that, and the next round must
 * repair it. */
static void
audit_and_repair(void)
{
	struct round r;

	tracking.verifies = true;
	r = try_mirror((struct round){ 0 });
	EQ(r.sender.code, -EBADMSG);
	EQ_STR(verdict().missed, "data/table");
	OK(!verdict().is_trusted && *refusal("a") != '\0');
	exact_mirror();
}

static const struct omission {
	const char *events;
	unsigned safeguard;
	const char *writer;
	uint64_t at;
	bool is_optional; /* only some kernels need it */
} omissions[] = {
	{ "ext4/ext4_da_write_end", 0, "write", .at = 20 * BLOCK },
	{ "iomap/iomap_iter", 0, "io_submit", .at = 20 * BLOCK },
	{ "iomap/iomap_dio_rw_begin", 0, "O_DIRECT", .is_optional = true },
	{ "ext4/ext4_ext_remove_space", 0, "ftruncate", .at = 20 * BLOCK },
	{ "ext4/ext4_punch_hole", 0, "FALLOC_FL_PUNCH_HOLE", .at = 1000 },
	{ "ext4/ext4_zero_range", 0, "FALLOC_FL_ZERO_RANGE", .at = 20 * BLOCK },
	{ "ext4/ext4_collapse_range", 0, "FALLOC_FL_COLLAPSE_RANGE",
	  .at = 20 * BLOCK },
	{ "ext4/ext4_insert_range", 0, "FALLOC_FL_INSERT_RANGE",
	  .at = 20 * BLOCK },
	{ NULL, TRACKER_MAPPINGS, "mprotect", .at = 20 * BLOCK },
};

static void
omit(const struct omission *o)
{
	struct tracker_config config = { .omitted = o->safeguard,
					 .omitted_events = o->events };
	bool was_refused;

	fprintf(stderr, "without %s\n", o->events ?: "mappings");
	config.omitted |= TRACKER_SELF_TEST;
	begin(config);
	write_once(o->writer, o->at, o->at == 1000 ? 1000 : BLOCK);
	EQ(try_mirror((struct round){ 0 }).receiver.code, 0);
	OK(differs() || o->is_optional);
	end_tracker(SIGTERM);

	config.omitted = o->safeguard;
	start_tracker(config);
	was_refused = *refusal("a") != '\0';
	OK(was_refused || !differs());
}

static void
in_own_process(void (*fn)(const struct omission *o), const struct omission *o)
{
	const pid_t pid = fork();
	int status;

	if (pid == 0) {
		fn(o);
		exit(0);
	}
	EQ(waitpid(pid, &status, 0), pid);
	EQ(status, 0);
}

T(the_self_test_notices_each_omission_that_damages_a_copy)
{
	t_needs_root();
	if (system("grep -q tracefs /proc/filesystems") != 0)
		T_SKIP("kernel", "there is no tracefs");
	for (size_t i = 0; i < ARRAY_LEN(omissions); i++)
		in_own_process(omit, &omissions[i]);
}

T(an_ignored_overflow_damages_a_copy_until_an_audit)
{
	begin((struct tracker_config){ .ring_kib = 64,
				       .omitted = TRACKER_OVERFLOW });
	overflow();
	EQ(try_mirror((struct round){ 0 }).receiver.code, 0);
	OK(differs());
	audit_and_repair();
}

static const struct tracker_config blind = { .omitted = TRACKER_SELF_TEST,
					     .omitted_events =
						     "ext4/ext4_da_write_end" };

T(an_audit_finds_a_missed_write_in_a_file_that_has_become_idle)
{
	begin(blind);
	write_at(TABLE, 100000, 10, 2);
	settle();
	EQ(try_mirror((struct round){ 0 }).receiver.code, 0);
	OK(differs());
	audit_and_repair();
}

T(the_rolling_audit_finds_a_missed_write_in_a_busy_file_within_a_cycle)
{
	int code = 0;

	begin(blind);
	write_at(TABLE, 100000, 10, 2);
	tracking.every_ms = WRITE_AUDIT_CYCLE_MS / 8;
	for (; code == 0; tracking.ahead_ms += tracking.every_ms) {
		OK(tracking.ahead_ms <=
		   WRITE_AUDIT_CYCLE_MS + tracking.every_ms);
		write_once("O_DIRECT", 0, BLOCK);
		code = try_mirror((struct round){ 0 }).sender.code;
	}
	EQ(code, -EBADMSG);
	OK(differs());
	exact_mirror();
}

T(a_move_finds_a_write_that_no_sync_has_looked_for)
{
	begin(blind);
	write_at(TABLE, 100000, 10, 2);
	checking = CHECK_ALL;
	EQ(try_mirror((struct round){ 0 }).sender.code, -EBADMSG);
	exact_mirror();
}

T(a_missed_write_makes_the_other_standby_compare_everything)
{
	begin(blind);
	EQ(mkdir("a/second2", 0700), 0);
	for (int i = 0; i < 3; i++) {
		use_second_standby(true);
		sh("mount --bind a/second2 a/catalog2");
		if (i == 1) {
			write_at(TABLE, 100000, 10, 2);
			settle();
		}
		EQ(try_mirror((struct round){ 0 }).receiver.code, 0);
		EQ(differs(), i == 1);
		sh("umount -l a/catalog2");
		use_second_standby(false);
		if (i == 1)
			audit_and_repair();
		tracking.verifies = false;
	}
}

static void
write_during_the_first_read(void)
{
	EQ(chdir(top), 0);
	write_at(TABLE, 0, 10, 2);
}

T(the_first_audit_comes_before_any_trust)
{
	struct round r = { .unconfined = true,
			   .sender = { .after_bytes = FILE_BYTES / 2,
				       .then = write_during_the_first_read } };

	two_hosts();
	start_tracker(blind);
	write_at(TABLE, 0, FILE_BYTES, 1);
	EQ(try_mirror(r).sender.code, -EBADMSG);
	EQ_STR(verdict().missed, "data/table");
	exact_mirror();
}

/* The disk of the file is an image on b, so freezing b keeps a direct write in
 * flight. Returns whether the tracker has answered before the thaw. */
static bool
answers_in_flight(unsigned omitted)
{
	struct tracker_question q = { .verb = TRACKER_RANGES,
				      .size = FILE_BYTES,
				      .enrols = true };
	struct iocb request = { .aio_lio_opcode = IOCB_CMD_PWRITE,
				.aio_buf = (uintptr_t)noise,
				.aio_nbytes = BLOCK,
				.aio_offset = BLOCK };
	struct tracker_client c = { 0 };
	aio_context_t queue = 0;
	own_fd int disk = -1;
	struct stat st;
	bool is_early;
	pid_t asker;

	two_hosts();
	sh("mkdir c && truncate -s 100M b/disk && mkfs.ext4 -q -b 4096 -E "
	   "lazy_itable_init=0 b/disk && mount -o loop b/disk c");
	start_tracker((struct tracker_config){ .omitted = omitted });
	write_at("c/file", 0, FILE_BYTES, 1);
	EQ(stat("c/file", &st), 0);
	q.inode = st.st_ino;
	c.fd = connect_tracker("c");
	OK(tracker_ask(&c, q) && c.answer.mark != 0);
	sh("sync -f c");
	request.aio_fildes = (uint32_t)job_for("c/file").direct_fd;
	EQ(syscall(SYS_io_setup, 1, &queue), 0);
	EQ(pwrite((int)request.aio_fildes, noise, BLOCK, 0), BLOCK);
	disk = dir_of("b");
	asker = fork();
	if (asker == 0) { /* the thaw must not depend on this process */
		raise(SIGSTOP);
		_exit(!tracker_ask(&c, q));
	}
	EQ(waitpid(asker, NULL, WUNTRACED), asker);
	EQ(ioctl(disk, FIFREEZE, 0), 0);
	(void)syscall(SYS_io_submit, queue, 1, (struct iocb *[]){ &request });
	kill(asker, SIGCONT);
	is_early = poll(&(struct pollfd){ spawn_pidfd(asker), POLLIN, 0 }, 1,
			omitted != 0 ? 30000 : 500) == 1;
	EQ(ioctl(disk, FITHAW, 0), 0);
	EQ(spawn_wait(asker), 0);
	buf_fini(&c.bits);
	return is_early;
}

T(an_answer_waits_for_direct_writes_in_flight)
{
	OK(!answers_in_flight(0));
}

T(without_the_barrier_an_answer_does_not_wait)
{
	OK(answers_in_flight(TRACKER_BARRIER));
}
