/* faults_test.c - rounds that are killed, lose power, or cannot succeed. */
#include <sys/file.h>

#include "test/unit/exec/copier/two_hosts.h"

static void
make_files(uint64_t seed)
{
	write_at(SOURCE "/large", 0, 600000, seed);
	write_at(SOURCE "/small", 0, 100, seed);
	sh("cd " SOURCE " && rm -rf d? && mkdir d%d && ln small d%d/link && "
	   "echo %d >d%d/f",
	   (int)seed % 2, (int)seed % 2, (int)seed, (int)seed % 2);
}

/* The source goes back to the content that the inventory knew. */
T(a_killed_round_leaves_no_false_knowledge)
{
	two_hosts();
	for (uint64_t at = 1; at < 600000; at = at * 5 + 100) {
		for (int receiver = 0; receiver < 2; receiver++) {
			struct round r = { 0 };

			make_files(1);
			exact_round();
			make_files(2);
			(receiver ? &r.receiver : &r.sender)->after_bytes = at;
			OK(try_round(r).receiver.code != 0);
		}
	}
	make_files(1);
	final_round();
}

T(a_killed_first_copy_continues)
{
	struct round r;

	two_hosts();
	write_at(SOURCE "/large", 0, 4 * MIB, 1);
	r = try_round((struct round){ .sender.after_bytes = 3 * MIB });
	EQ_STR(r.receiver.e.msg, "the sender closed the connection");
	OK(final_round().result.bytes_differed < 2 * MIB);
}

/* b/ becomes what its disk holds now, without the page cache. */
static void
cut_the_power(void)
{
	sh("cp --sparse=always b.disk cut.disk && umount b && "
	   "mv cut.disk b.disk && mount -o loop,noatime b.disk b");
}

static void
lose_power(void)
{
	static const char *const changes[] = {
		"printf x 1<>large", "chmod 600 small", "rm -r d1",
		"mkdir -p x/y",	     "ln -s a b",	"echo new >x/y/new",
		"ln large x/link",   "chown 5 x",
	};

	make_files(1);
	exact_round();
	for (size_t i = 0; i < ARRAY_LEN(changes); i++) {
		sh("cd " SOURCE " && %s", changes[i]);
		exact_round();
		cut_the_power();
		fprintf(stderr, "%s\n", changes[i]);
		same_tree(SOURCE, COPY);
	}
	/* A killed round has left data that is equal, but not on the disk. */
	make_files(2);
	try_round((struct round){ .receiver.after_bytes = 500000 });
	final_round();
	cut_the_power();
	same_tree(SOURCE, COPY);
}

T(a_finished_round_survives_a_power_cut)
{
	on_file_systems("ext4", "ext4", lose_power);
	if (getenv("TEST_LONG") != NULL) {
		on_file_systems("ext4", "xfs", lose_power);
		on_file_systems("ext4", "btrfs", lose_power);
	}
}

/* The new data reaches the disk, but the file's new ctime does not. */
T(a_power_cut_within_a_round_leaves_no_false_knowledge)
{
	two_hosts();
	make_files(1);
	exact_round();
	sh("sync -f b");
	write_at(SOURCE "/large", 0, 600000, 2);
	try_round((struct round){ .receiver.after_bytes = 500000 });
	{
		own_fd int fd = open(COPY "/large", O_RDONLY | O_CLOEXEC);

		EQ(sync_file_range(fd, 0, 0,
				   SYNC_FILE_RANGE_WRITE |
					   SYNC_FILE_RANGE_WAIT_AFTER),
		   0);
	}
	cut_the_power();
	write_at(SOURCE "/large", 0, 600000, 1);
	final_round();
}

T(a_damaged_inventory_costs_only_time)
{
	static const char *const damages[] = {
		": >copier.index",
		": >copier.pieces",
		"rm copier.pieces",
		"printf 12345678901234567890 1<>copier.index",
		"printf 12345678901234567890 1<>copier.pieces",
	};

	two_hosts();
	make_files(1);
	for (size_t i = 0; i < ARRAY_LEN(damages); i++) {
		exact_round();
		sh("cd b && %s", damages[i]);
		write_at(SOURCE "/large", 5, 5, i);
	}
	final_round();
}

/* ---- refusals ------------------------------------------------------------ */

static struct round
refused(int code, const char *message)
{
	struct round r = try_round((struct round){ .unconfined = true });

	EQ_STR(r.receiver.e.msg, message);
	EQ(r.receiver.code, code);
	OK(r.sender.code < 0);
	return r;
}

static void
limit_the_copy(const char *options)
{
	EQ(mount(NULL, "b", NULL, MS_REMOUNT | MS_NOATIME, options), 0);
}

T(a_copy_without_room_is_refused_early)
{
	struct round r;

	two_hosts_on("tmpfs", "tmpfs");
	write_at(SOURCE "/large", 0, 4000 * KIB, 1);
	limit_the_copy("size=4m");
	r = try_round((struct round){ 0 });
	EQ(r.receiver.code, -ENOSPC);
	OK(str_starts(r.receiver.e.msg,
		      "the copy needs 4.096MB more, but its disk has 4.1"));
	OK(str_starts(r.sender.e.msg, "the receiver failed: the copy needs"));
	OK(r.progress.listed);
	OK(r.sender.bytes < KIB);
	sh("test \"$(find b)\" = \"$(printf 'b\\nb/_data')\"");
	limit_the_copy("size=5m,nr_inodes=30");
	sh("cd " SOURCE " && touch $(seq 30)");
	OK(str_starts(try_round((struct round){ 0 }).receiver.e.msg,
		      "the copy needs 31 more files, but its disk has only"));
}

T(what_the_copy_has_or_frees_counts_as_room)
{
	two_hosts_on("tmpfs", "tmpfs");
	limit_the_copy("size=4m");
	write_at(SOURCE "/large", 0, 3 * MIB, 1);
	exact_round();
	write_at(SOURCE "/large", 0, 3 * MIB, 2);
	exact_round();
	sh("cd " SOURCE " && mkdir d && mv large d");
	exact_round();
}

static void
fill_the_copys_disk(void)
{
	sh("! cat /dev/zero >%s/b/filler 2>/dev/null", top);
}

T(a_disk_that_fills_up_fails_the_round_but_not_the_next)
{
	struct round r;

	two_hosts_on("tmpfs", "tmpfs");
	limit_the_copy("size=4m");
	write_at(SOURCE "/large", 0, 3 * MIB, 1);
	r = try_round(
		(struct round){ .unconfined = true,
				.receiver = { .after_bytes = MIB,
					      .then = fill_the_copys_disk } });
	EQ_STR(r.receiver.e.msg,
	       "cannot write \"large\": No space left on device");
	EQ(try_round((struct round){ 0 }).receiver.code, -ENOSPC);
	EQ(unlink("b/filler"), 0);
	final_round();
}

T(a_full_source_can_be_copied)
{
	two_hosts_on(NULL, "tmpfs");
	sh("truncate -s 8M disk && mkfs.ext4 -q disk && "
	   "mount -o loop,noatime disk a && mkdir " SOURCE " && "
	   "! cat /dev/urandom >" SOURCE "/all 2>/dev/null");
	exact_round();
	final_round();
}

T(an_attribute_that_the_copy_cannot_have_is_named)
{
	two_hosts_on("tmpfs", "ramfs");
	sh("echo x >" SOURCE "/'a\nb'");
	good_round((struct round){ 0 });
	EQ(setxattr(SOURCE "/a\nb", "trusted.x", "1", 1, 0), 0);
	refused(-ENOTSUP, "cannot set the extended attribute trusted.x of "
			  "\"a?b\": the file system does not support it");
}

T(a_time_that_the_copy_cannot_have_is_named)
{
	two_hosts_on("tmpfs", "ext4");
	sh("touch -d 2500-01-01 " SOURCE "/f");
	refused(-ENOTSUP, "cannot set the modification time of \"f\": the file "
			  "system cannot store that date");
}

T_LONG(more_hard_links_than_the_copy_can_have_are_named)
{
	char path[64];

	two_hosts_on("tmpfs", "ext4");
	write_at(SOURCE "/f", 0, 1, 1);
	for (int i = 0; i < 65000; i++) {
		snprintf(path, sizeof(path), SOURCE "/%d", i);
		EQ(link(SOURCE "/f", path), 0);
	}
	OK(str_ends(try_round((struct round){ 0 }).receiver.e.msg,
		    "\": Too many links"));
	EQ(unlink(path), 0);
	final_round();
}

T(a_mount_in_the_source_is_named)
{
	static const char *const mounts[] = {
		"mkdir m && mount -t tmpfs none m",
		"mkdir m && mount --bind . m",
		"touch f m && mount --bind f m",
	};

	two_hosts_on("tmpfs", "tmpfs");
	for (size_t i = 0; i < ARRAY_LEN(mounts); i++) {
		struct round r;

		sh("mkdir " SOURCE "/d && cd " SOURCE "/d && %s", mounts[i]);
		r = try_round((struct round){ 0 });
		EQ(r.receiver.code, -EREMOTE);
		EQ_STR(r.receiver.e.msg,
		       "the sender failed: cannot copy \"d/m\": another file "
		       "system is mounted there; unmount it");
		sh("umount " SOURCE "/d/m && rm -r " SOURCE "/d");
	}
}

T(a_mount_in_the_copy_stays_untouched)
{
	two_hosts_on("tmpfs", "tmpfs");
	sh("mkdir -p " COPY "/d/m && mount -t tmpfs none " COPY "/d/m && "
	   "touch " COPY "/d/m/keep");
	refused(-EXDEV, "cannot remove \"d\": another file system is mounted "
			"there; unmount it");
	sh("mkdir -p " SOURCE "/d/m");
	refused(-EXDEV, "cannot look at \"d/m\": another file system is "
			"mounted there; unmount it");
	EQ(access(COPY "/d/m/keep", F_OK), 0);
}

T(two_rounds_never_write_at_once)
{
	own_fd int fd = -1;

	two_hosts_on("tmpfs", "tmpfs");
	exact_round();
	fd = open(COPY, O_RDONLY | O_CLOEXEC);
	EQ(flock(fd, LOCK_EX), 0);
	refused(-EBUSY, "another process is still copying this volume; try "
			"again when it has finished");
	EQ(access("b/copier.index", F_OK), 0);
}

/* ---- confinement --------------------------------------------------------- */

static void
try_both(void)
{
	OK(open("../../a", O_RDONLY | O_CLOEXEC) < 0);
	OK(mount(NULL, "/", NULL, MS_REMOUNT | MS_BIND, NULL) < 0);
	OK(mount_setattr(AT_FDCWD, "/", 0,
			 &(struct mount_attr){ .attr_clr = MOUNT_ATTR_RDONLY |
							   MOUNT_ATTR_NODEV },
			 sizeof(struct mount_attr)) < 0);
	OK(open("/null", O_RDONLY | O_CLOEXEC) < 0);
	EQ(errno, EACCES);
}

static void
try_as_sender(void)
{
	try_both();
	OK(mkdir("/new", 0700) < 0);
	EQ(errno, EROFS);
}

T(the_confined_sides_open_no_device_and_nothing_outside)
{
	two_hosts_on("tmpfs", "tmpfs");
	sh("mknod " SOURCE "/null c 1 3 && mknod b/null c 1 3");
	good_round((struct round){
		.sender = { .after_bytes = 1, .then = try_as_sender },
		.receiver = { .after_bytes = 1, .then = try_both } });
}

T(a_round_that_checks_reads_the_copy_from_its_disk)
{
	two_hosts();
	write_at(SOURCE "/f", 0, MIB, 1);
	settle();
	good_round((struct round){ 0 });
	rot(COPY "/f", "b.disk");
	EQ(good_round((struct round){ 0 }).result.bytes_differed, 0);
	EQ(good_round((struct round){ .checks = true }).result.bytes_differed,
	   8 * KIB);
	final_round();
}
