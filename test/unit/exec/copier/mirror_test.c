/* mirror_test.c - rounds that copy two volumes at one instant. */
#include "exec/copier/mirror/mirror.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>

#include "exec/copier/mirror/scrub.h"
#include "exec/copier/mirror/watch.h"
#include "exec/copier/piece.h"
#include "exec/os/spawn.h"
#include "exec/os/subvolume.h"
#include "test/unit/exec/copier/mirror_round.h"
#include "test/unit/exec/copier/random_change.h"

#define FS_SHUTDOWN _IOR('X', 125, uint32_t)
#define NO_LOG_FLUSH 2

/* ---- random histories ---------------------------------------------------- */

static pid_t writer;

static void
change_some(void)
{
	for (unsigned i = 1 + pick(2) * pick(60); i > 0; i--)
		(void)change();
}

static void
end_writer(void)
{
	own_fd int fd = spawn_pidfd(writer);

	kill(writer, SIGKILL);
	EQ(poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, -1), 1);
}

static void
mirror_while_it_changes(void)
{
	write_at(SOURCE "/changed", 0, 1, seed); /* so that there is a pause */
	writer = fork();
	if (writer == 0) {
		alarm(60);
		for (;;)
			(void)change();
	}
	at_pause = end_writer;
	exact_mirror();
	EQ(waitpid(writer, NULL, 0), writer);
}

static void
step(void)
{
	struct round r = { 0 };

	change_some();
	if (pick(2))
		settle();
	if (pick(12) == 0)
		(void)fs_remove_at(AT_FDCWD, "a/catalog", NULL);
	checking = pick(2) ? CHECK_ALL : CHECK_DUE;
	at_pause = pick(2) ? change_some : NULL;
	if (pick(6) == 0) {
		(pick(2) ? &r.sender : &r.receiver)->after_bytes =
			1 + pick(1U << (8 + pick(6)));
		try_mirror(r);
	} else if (getenv("TEST_LONG") != NULL && pick(4) == 0) {
		mirror_while_it_changes();
	} else {
		exact_mirror();
	}
	seed += pick(1000); /* the sender has used the next numbers */
}

static void
history(void)
{
	seed = t_seed();
	for (int i = 0; i < (t_is_thorough() ? 500 : 80); i++)
		step();
}

T(each_round_of_a_random_history_is_exact)
{
	on_file_systems("ext4", "ext4", history);
	on_file_systems("tmpfs", "tmpfs", history);
}

/* Hard links make a pass look at all names, so one history has none. */
T(each_round_with_watchers_and_shadows_is_exact)
{
	is_eager = ignores_holes = true;
	on_file_systems("xfs", "ext4", history);
	makes_links = false;
	on_file_systems("xfs", "xfs", history);
}

T_LONG(random_histories_with_watchers_cross_file_systems)
{
	is_eager = true;
	makes_links = false;
	on_file_systems("ext4", "ext4", history);
	on_file_systems("btrfs", "ext4", history);
}

T_LONG(random_histories_cross_file_systems)
{
	on_file_systems("xfs", "btrfs", history);
	on_file_systems("btrfs", "xfs", history);
}

/* ---- costs --------------------------------------------------------------- */

T(only_differences_are_sent_and_a_quiet_volume_is_not_paused)
{
	struct round r;

	two_hosts();
	write_at(SOURCE "/big", 0, 8 * MIB, 1);
	exact_mirror();
	write_at(SOURCE "/big", MIB, 1, 2);
	r = exact_mirror();
	EQ(r.result.bytes_differed, 8 * KIB);
	OK(r.progress.listed);
	sh("rm -r a/catalog");
	settle();
	EQ(exact_mirror().result.bytes_differed, 0);
	r = exact_mirror();
	OK(!r.progress.listed);
	OK(r.receiver.bytes < KIB);
	OK(r.sender.disk_read_bytes < MIB);
}

static void
rename_files(void)
{
	static const struct {
		const char *command;
		uint64_t bytes;
	} steps[] = {
		{ "mv 0 new", 0 },
		{ "mkdir d && mv new 1 d", 0 },
		{ "mv d e", 0 },
		{ "mv e/1 2 && echo >>2", 1 },
		{ "mv e/new f && rmdir e && mv f e", 0 },
		/* A new file may take the old name before or after it. */
		{ "mkdir z && mv e z/e && mv 2 z/2", 0 },
		{ "mv z/e a && echo >z/e", 1 },
	};

	for (unsigned i = 0; i < 3; i++)
		sh("head -c 2M /dev/urandom >" SOURCE "/%u", i);
	exact_mirror();
	for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
		sh("cd " SOURCE " && %s", steps[i].command);
		EQ(exact_mirror().result.bytes_differed, steps[i].bytes);
		sh("test ! -e b/moved");
	}
}

T(a_renamed_file_is_not_sent_again)
{
	on_file_systems("ext4", "ext4", rename_files);
	on_file_systems("xfs", "ext4", rename_files);
}

/* A directory lists its names in any order, so several sets of names are tried.
 */
static void
rotate_logs(void)
{
	for (unsigned set = 0; set < 3; set++) {
		sh("cd " SOURCE " && for n in 0 1 2; do "
		   "head -c 1M /dev/urandom >log%u.$n; done",
		   set);
		exact_mirror();
		sh("cd " SOURCE
		   " && l=log%u && mv $l.2 $l.3 && mv $l.1 $l.2 && "
		   "mv $l.0 $l.1 && echo >$l.0",
		   set);
		EQ(exact_mirror().result.bytes_differed, 1);
		sh("cd " SOURCE
		   " && l=log%u && mv $l.2 $l.3 && mv $l.1 $l.0 && "
		   "mv $l.0 x && mv $l.3 $l.0 && mv x $l.3",
		   set);
		EQ(exact_mirror().result.bytes_differed, 0);
	}
}

T(rotated_logs_are_not_sent_again)
{
	on_file_systems("ext4", "ext4", rotate_logs);
	on_file_systems("xfs", "ext4", rotate_logs);
}

/* The test keeps the journals, as a crash before their removal would. */
static void
keep_journal(void)
{
	sh("ln b/journal.0 b/kept");
}

T(a_patch_with_renames_can_be_applied_again)
{
	two_hosts();
	sh("cd " SOURCE " && mkdir old && head -c 2M /dev/urandom >old/f");
	exact_mirror();
	sh("cd " SOURCE " && mv old/f f && echo new >old/f && echo >>f");
	settle();
	at_pause = keep_journal;
	exact_mirror();
	sh("cd b && mv kept journal.0 && cp state next && ln next two/next && "
	   "mkdir moved && ln _data/f moved/0.0");
	(void)settle_both();
	same_tree(SOURCE, COPY);
	sh("test ! -e b/moved -a ! -e b/journal.0");
}

static void
look_around_changes(void)
{
	static const char *const changes[] = {
		"echo more >>" SOURCE "/big", "mkdir " SOURCE2 "/new",
		"chmod 711 " SOURCE2 "/new",  "rmdir " SOURCE2 "/new",
		"echo more >>" COPY "/big",   "rm -r a/catalog2",
	};

	write_at(SOURCE "/big", 0, MIB, 1);
	for (size_t i = 0; i < ARRAY_LEN(changes); i++) {
		struct round r;
		int64_t as_of;

		only_looks = false;
		exact_mirror();
		settle();
		exact_mirror();
		as_of = settle_both();
		only_looks = true;
		exact_mirror();
		EQ(settle_both(), as_of);
		/* The sender has kept its stamp, too. */
		exact_mirror();
		settle();
		sh("%s", changes[i]);
		r = try_mirror((struct round){ 0 });
		OK(strstr(r.receiver.e.msg, MIRROR_NOT_AT_REST) != NULL);
		OK(!r.progress.listed);
		EQ(settle_both(), as_of);
	}
}

T(a_look_keeps_the_state_and_fails_at_any_change)
{
	two_hosts();
	look_around_changes();
}

/* Single blocks, a run across two stretches, a hole, and a longer end. */
static void
change_large(void)
{
	own_fd int fd = open(SOURCE "/large", O_WRONLY | O_CLOEXEC);

	for (unsigned i = 0; i < 40; i++)
		write_at(SOURCE "/large", i * MIB + 100, 50, 2);
	write_at(SOURCE "/large", 16 * MIB + PIECE_LEN_MAX, 64 * PIECE_LEN_MAX,
		 3);
	EQ(fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
		     20 * MIB + PIECE_LEN_MAX, PIECE_LEN_MAX),
	   0);
	write_at(SOURCE "/large", 40 * MIB, 10, 4);
}

T(two_threads_find_the_differences_of_a_large_file)
{
	two_hosts();
	write_at(SOURCE "/large", 0, 40 * MIB, 1);
	exact_mirror();
	write_at(SOURCE "/empty", 0, 0, 1); /* so that there is a pause */
	at_pause = change_large;
	EQ(exact_mirror().result.bytes_differed,
	   (40 + 64) * PIECE_LEN_MAX + 10);
	write_at(SOURCE "/empty2", 0, 0, 1);
	EQ(exact_mirror().result.bytes_differed, 0);
}

static void
write_to_mapped_page(void)
{
	own_fd int fd = -1;
	char *p;

	write_at(SOURCE "/f", 0, MIB, 1);
	fd = open(SOURCE "/f", O_RDWR | O_CLOEXEC);
	p = mmap(NULL, MIB, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	for (int i = 0; i < 6; i++) {
		p[5]++;
		if (i % 3 != 0)
			settle();
		if (i == 3)
			fs_closep(&fd);
		exact_mirror();
	}
}

T(writes_to_a_dirty_mapped_page_are_found)
{
	on_file_systems("ext4", "ext4", write_to_mapped_page);
	is_eager = true;
	on_file_systems("xfs", "ext4", write_to_mapped_page);
}

T(a_watcher_finds_a_write_through_a_name_that_is_gone)
{
	own_fd int fd = -1;

	is_eager = true;
	two_hosts();
	sh("cd " SOURCE "; echo old | tee u >w; ln w w2");
	settle();
	exact_mirror();
	sh("cd " SOURCE "; ln u t; echo new >>t; rm t");
	exact_mirror();
	fd = open(SOURCE "/w2", O_WRONLY | O_APPEND | O_CLOEXEC);
	EQ(unlink(SOURCE "/w2"), 0);
	for (int i = 0; i < 2; i++) {
		settle();
		exact_mirror();
		EQ(write(fd, "new", 3), 3);
	}
	fs_closep(&fd);
	exact_mirror();
}

/* The file stays mapped, so only its opening is an event. */
static void
map_and_write(void)
{
	own_fd int fd = open(SOURCE "/quiet", O_RDWR | O_CLOEXEC);

	*(char *)mmap(NULL, 1, PROT_WRITE, MAP_SHARED, fd, 0) = 'x';
}

T(on_xfs_only_the_changes_are_read)
{
	struct round r;

	is_eager = true;
	two_hosts_on("xfs", "ext4");
	write_at(SOURCE "/big", 0, 32 * MIB, 1);
	sh("echo >" SOURCE "/quiet; echo >a/out; ln a/out " SOURCE "/unseen");
	settle();
	exact_mirror();
	write_at(SOURCE "/big", 9 * MIB, 1, 2);
	at_pause = map_and_write;
	r = exact_mirror();
	EQ(r.result.bytes_differed, 8 * KIB + 1);
	OK(r.sender.disk_read_bytes < 2 * MIB);
	/* No pass looks at a name of which the watcher has not heard. */
	at_pause = NULL;
	sh("echo more >>a/out");
	EQ(try_mirror((struct round){ 0 }).result.bytes_differed, 0);
	is_eager = false;
	exact_mirror();
}

static void
write_later(void)
{
	write_at(SOURCE "/big", 0, MIB, 3);
}

static void
clone_round(void)
{
	sh("truncate -s 1G " SOURCE "/big");
	exact_mirror();
	write_at(SOURCE "/big", 0, MIB, 2);
	sh("cp " SOURCE "/big paused");
	at_resume = write_later;
	EQ(try_mirror((struct round){ .settle_ms = 60000 }).receiver.code, 0);
	sh("cmp -n 2000000 paused " COPY "/big");
	at_resume = NULL;
	exact_mirror();
}

T(a_cloned_file_arrives_as_it_was_in_the_pause)
{
	on_file_systems("xfs", "ext4", clone_round);
}

/* ---- failures ------------------------------------------------------------ */

static void
write_version(const char *one, const char *two, unsigned version)
{
	char path[64];

	for (unsigned i = 0; i < 8; i++) {
		snprintf(path, sizeof(path), "%s/%u", i % 2 ? one : two, i);
		if (i == version % 8)
			(void)unlink(path);
		else
			write_at(path, 0, 100 * KIB, 100 * version + i);
	}
}

static void
copies_have(unsigned version)
{
	sh("mkdir -p one two");
	write_version("one", "two", version);
	sh("diff -r one " COPY " && diff -r two " COPY2);
}

static void
begin_with_version(unsigned version)
{
	two_hosts();
	EQ(mkdir(SOURCE2, 0755), 0);
	write_version(SOURCE, SOURCE2, version);
	exact_mirror();
}

static void
change_copy(void)
{
	static const char *const changes[] = { "rm " COPY "/3",
					       "echo >>" COPY2 "/2",
					       "echo >>" COPY "/5",
					       "rm -r " COPY };

	begin_with_version(1);
	for (size_t i = 0; i < ARRAY_LEN(changes); i++) {
		settle();
		exact_mirror();
		settle();
		sh("%s", changes[i]);
		exact_mirror();
	}
}

T(a_copy_that_a_user_has_changed_is_repaired)
{
	change_copy();
}

T(a_watched_copy_that_a_user_has_changed_is_repaired)
{
	is_eager = true;
	change_copy();
}

T(a_rotten_block_of_a_copy_is_repaired_in_its_turn)
{
	own_fd int dir = -1;
	uint64_t repaired = 0;
	int rounds = 0;

	begin_with_version(1);
	settle();
	exact_mirror();
	dir = dir_of("b");
	OK(scrub_due(dir, 0).count <= 1);
	has_rotted = true;
	rot(COPY "/3", "b.disk");
	checking = CHECK_DUE;
	sh("echo '1 ' >b/checked");
	for (; scrub_due(dir, 0).count > 0; rounds++) {
		OK(rounds < 8);
		repaired += exact_mirror().result.bytes_differed;
	}
	EQ(repaired, PIECE_LEN_MAX);
}

/* Returns the number of slices that are due this long after the last check. */
static uint64_t
slices_due(int dir, int minutes, const char *label)
{
	sh("echo \"$(($(date +%%s) - %d * 60))000000000 %s\" >b/checked",
	   minutes, label);
	return scrub_due(dir, 0).count;
}

T(only_a_small_copy_is_compared_in_batches)
{
	own_fd int dir = -1;

	begin_with_version(1);
	settle();
	exact_mirror();
	dir = dir_of("b");
	EQ(slices_due(dir, 300, "large"), 2);
	checking = CHECK_DUE;
	exact_mirror();
	sh("! grep -q large b/checked");
	OK(slices_due(dir, 300, "") >= 24);
}

T(a_rotten_block_of_the_source_does_not_replace_the_good_one)
{
	begin_with_version(1);
	settle();
	exact_mirror();
	has_rotted = true;
	rot(SOURCE "/3", "a.disk");
	sh("dd if=" SOURCE "/3 iflag=nocache count=0 status=none");
	for (checking = CHECK_ALL; checking >= CHECK_DUE; checking--) {
		EQ(try_mirror((struct round){ 0 }).receiver.code, 0);
		sh("grep -q 'trust \"3\"' b/source-damage");
	}
	sh("mv a/catalog/head head"); /* as after a reboot */
	EQ(try_mirror((struct round){ 0 }).receiver.code, -EIO);
	copies_have(1);
	sh("mv head a/catalog && cp " COPY "/3 " SOURCE);
	checking = CHECK_DUE;
	exact_mirror();
	sh("test ! -e b/source-damage");
}

static int disk;
static unsigned cut_after_us;

static void
cut_power(int number)
{
	(void)number;
	_exit(ioctl(disk, FS_SHUTDOWN, &(uint32_t){ NO_LOG_FLUSH }) < 0);
}

static void
cut_power_soon(void)
{
	const struct itimerval at = { .it_value = { cut_after_us / 1000000,
						    cut_after_us % 1000000 } };

	disk = dir_of("b");
	sigaction(SIGALRM, &(struct sigaction){ .sa_handler = cut_power },
		  NULL);
	EQ(setitimer(ITIMER_REAL, &at, NULL), 0);
}

/* The time of the cut wanders about the commit. */
T(after_a_power_cut_all_copies_have_the_old_state_or_the_new)
{
	const unsigned cuts = t_is_thorough() ? 300 : 20;
	unsigned has = 1;

	begin_with_version(has);
	cut_after_us = 10000;
	for (unsigned version = 2; version < cuts; version++) {
		const int64_t before = settle_both();

		write_version(SOURCE, SOURCE2, version);
		try_mirror((struct round){ .unconfined = true,
					   .receiver.before = cut_power_soon });
		mount_again("b");
		has = settle_both() != before ? version : has;
		copies_have(has);
		cut_after_us =
			cut_after_us * (has == version ? 9 : 13) / 10 + 1;
	}
	exact_mirror();
}

T(a_pause_that_is_over_and_a_full_disk_leave_the_old_state)
{
	begin_with_version(1);
	write_version(SOURCE, SOURCE2, 2);
	settle();
	until_ms = 0;
	EQ(try_mirror((struct round){ 0 }).sender.code, -ETIMEDOUT);
	copies_have(1);
	until_ms = UINT64_MAX;
	sh("fallocate -l $(($(stat -fc '%%a * %%S' b) - 9000000)) b/ballast");
	EQ(try_mirror((struct round){ 0 }).receiver.code, -ENOSPC);
	copies_have(1);
	sh("rm b/ballast && sync -f b");
	exact_mirror();
}

T(a_pause_that_fails_over_many_names_gets_a_watcher_for_the_next_round)
{
	own_fd int data = -1, catalog = -1;

	two_hosts();
	exact_mirror();
	data = dir_of(SOURCE);
	catalog = dir_of("a/catalog");
	OK(!mirror_wants_watcher(catalog, data));
	/* Neither volume alone has enough names. */
	sh("for d in " SOURCE " " SOURCE2
	   "; do (cd $d && seq %d | xargs touch); done",
	   WATCH_NAMES_MIN / 2 + 1);
	until_ms = 0;
	EQ(try_mirror((struct round){ 0 }).sender.code, -ETIMEDOUT);
	OK(mirror_wants_watcher(catalog, data));
	until_ms = UINT64_MAX;
	sh("find " SOURCE " " SOURCE2 " -type f -delete");
	exact_mirror();
	OK(!mirror_wants_watcher(catalog, data));
}

T(a_pause_that_would_be_too_long_is_not_begun)
{
	struct round r;

	two_hosts();
	write_at(SOURCE "/big", 0, 64 * MIB, 1);
	limit_ms = 1;
	r = try_mirror((struct round){ .settle_ms = 60000 });
	EQ(r.sender.code, -ETIME);
	OK(!r.progress.listed);
	limit_ms = 60000;
	exact_mirror();
}

T(a_file_is_prefetched_without_its_holes)
{
	const uint64_t far = (uint64_t)1 << 40;
	char byte;
	const struct iovec v = { &byte, 1 };
	own_fd int fd = -1;

	two_hosts();
	write_at(SOURCE "/big", 0, 8 * MIB, 1);
	write_at(SOURCE "/big", far, MIB, 2);
	fd = open(SOURCE "/big", O_RDONLY | O_CLOEXEC);
	EQ(fsync(fd), 0);
	piece_uncache(fd);
	piece_prefetch(fd, far + MIB);
	EQ(preadv2(fd, &v, 1, 8 * MIB - PIECE_SPAN_MAX / 2, RWF_NOWAIT), 1);
	EQ(preadv2(fd, &v, 1, (off_t)(far + MIB - PIECE_SPAN_MAX / 2),
		   RWF_NOWAIT),
	   1);
}

/* ---- snapshots ----------------------------------------------------------- */

/* The second volume stays a directory, so each round has both ways. */
static void
two_hosts_with_snapshots(void)
{
	two_hosts_on("btrfs", "btrfs");
	EQ(rmdir(SOURCE), 0);
	EQ(subvolume_mkdir(AT_FDCWD, SOURCE, 0755), 0);
	EQ(chown(SOURCE, 999, 999), 0);
}

static void
has_one_snapshot(void)
{
	sh("test $(ls a/catalog | grep -c snapshot) = 1");
}

T(each_round_of_a_random_history_with_snapshots_is_exact)
{
	two_hosts_with_snapshots();
	history();
	exact_mirror();
	has_one_snapshot();
}

T(a_hole_at_the_end_stays_when_its_file_grows)
{
	two_hosts_with_snapshots();
	sh("truncate -s 5000 " SOURCE "/sparse");
	write_at(SOURCE "/full", 0, 5000, 1);
	exact_mirror();
	sh("cd " SOURCE " && truncate -s 100000 sparse full && "
	   "fallocate -p -l 65536 sparse");
	exact_mirror();
}

T(a_look_at_snapshots_finds_each_change)
{
	two_hosts_with_snapshots();
	look_around_changes();
}

T(a_snapshot_arrives_as_it_was_in_the_pause)
{
	two_hosts_with_snapshots();
	clone_round();
}

T(with_snapshots_only_the_changes_are_read)
{
	struct round r;

	two_hosts_with_snapshots();
	write_at(SOURCE "/big", 0, 32 * MIB, 1);
	sh("cd " SOURCE " && ln big twin && seq 1100 | xargs touch");
	exact_mirror();
	write_at(SOURCE "/big", 9 * MIB, 1, 2);
	r = exact_mirror();
	EQ(r.result.bytes_differed, 4 * KIB);
	OK(r.progress.listed);
	OK(r.sender.disk_read_bytes < MIB);
	sh("cd " SOURCE " && mkdir more && ln big more/twin");
	EQ(exact_mirror().result.bytes_differed, 0);
	settle();
	exact_mirror();
	OK(!exact_mirror().progress.listed);
	has_one_snapshot();
	settle();
	sh("echo >>" COPY "/$(ls -U " COPY " | grep '[0-9]' | tail -n 1)");
	exact_mirror();
}

T(few_changes_need_no_pause_if_a_second_snapshot_has_none)
{
	two_hosts_with_snapshots();
	EQ(subvolume_mkdir(AT_FDCWD, SOURCE2, 0755), 0);
	exact_mirror();
	write_at(SOURCE "/small", 0, KIB, 1);
	write_at(SOURCE2 "/small", 0, KIB, 1);
	OK(!exact_mirror().progress.listed);
	sh("head -c 1M /dev/urandom >" SOURCE "/large");
	OK(exact_mirror().progress.listed);
}

/* A send stream has no path beyond PATH_MAX. */
T(snapshots_are_compared_if_btrfs_cannot_list_the_changes)
{
	static const char descend[] =
		"cd " SOURCE "; n=$(printf %0200d 1); for i in $(seq 22); do "
		"mkdir -p $n; cd -P $n; done";

	two_hosts_with_snapshots();
	sh("bash -ec '%s; echo 1 >deep; echo 1 >gone'", descend);
	exact_mirror();
	sh("bash -ec '%s; echo 2 >deep; rm gone'", descend);
	exact_mirror();
}

T(a_subvolume_with_another_in_it_is_copied_whole_and_can_be_removed)
{
	two_hosts_with_snapshots();
	exact_mirror();
	sh("mkdir -p " SOURCE "/x/y/z");
	EQ(subvolume_mkdir(AT_FDCWD, SOURCE "/x/y/z/inner", 0755), 0);
	write_at(SOURCE "/x/y/z/inner/f", 0, 10, 1);
	exact_mirror();
	sh("! ls a/catalog | grep snapshot && mkdir a/all && mv " SOURCE
	   " a/all");
	EQ(fs_remove_at(AT_FDCWD, "a/all", NULL), 0);
	sh("test ! -e a/all");
}

static void
rot_text(const char *host)
{
	sh("umount %s; printf rot | dd of=%s.disk bs=1 conv=notrunc "
	   "status=none "
	   "seek=$(grep -abom1 precious %s.disk | head -n 1 | cut -d: -f1); "
	   "mount -o loop,noatime %s.disk %s",
	   host, host, host, host, host);
}

T(with_snapshots_a_rotten_block_is_found_on_either_side)
{
	uint64_t repaired = 0;

	two_hosts_with_snapshots();
	sh("(echo precious; seq 9999) | tee good >" SOURCE "/f");
	exact_mirror();
	has_rotted = true;
	checking = CHECK_DUE;
	rot_text("b");
	sh("echo '1 ' >b/checked");
	for (int i = 0; i < 8; i++)
		repaired +=
			try_mirror((struct round){ 0 }).result.bytes_differed;
	OK(repaired > 0);
	checking = CHECK_ALL;
	exact_mirror();
	rot_text("a");
	EQ(try_mirror((struct round){ 0 }).receiver.code, 0);
	sh("grep -q 'trust \"f\"' b/source-damage && cmp good " COPY "/f");
	sh("rm " SOURCE "/f && cp good " SOURCE "/f");
	exact_mirror();
	exact_mirror();
	sh("test ! -e b/source-damage");
}
