/* timing_test.c - no change is missed, whenever and however it is made. */
#include <linux/userfaultfd.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>

#include "test/unit/exec/copier/two_hosts.h"

#define FILE_PATH SOURCE "/file"

/* Runs fn on ext4 and tmpfs, and in the long tests on XFS and btrfs. */
static void
on_each_file_system(void (*fn)(void))
{
	static const char *const types[] = { "ext4", "tmpfs", "xfs", "btrfs" };

	for (size_t i = 0; i < (getenv("TEST_LONG") ? 4 : 2); i++)
		on_file_systems(types[i], "tmpfs", fn);
}

static void
write_by_mmap(void)
{
	own_fd int fd = -1;
	char *p;

	write_at(FILE_PATH, 0, MIB, 1);
	fd = open(FILE_PATH, O_RDWR | O_CLOEXEC);
	p = mmap(NULL, MIB, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	for (int i = 0; i < 3; i++) {
		p[70000]++; /* the page may still be dirty */
		exact_round();
	}
	p[70000]++;
	munmap(p, MIB);
	EQ(final_round().result.bytes_differed, 8 * KIB);
}

T(a_write_by_mmap_is_not_missed)
{
	on_each_file_system(write_by_mmap);
}

/* With times of whole seconds, most of these writes leave the ctime as it is.
 */
T(a_write_within_the_same_tick_is_not_missed)
{
	two_hosts_on(NULL, "tmpfs");
	sh("truncate -s 20M disk && mkfs.ext4 -q -I 128 disk >/dev/null 2>&1 "
	   "&& mount -o loop,noatime disk a && mkdir " SOURCE);
	for (int i = 0; i < 5; i++) {
		write_at(FILE_PATH, 0, 100, i);
		good_round((struct round){ .settle_ms = 3000 });
		same_tree(SOURCE, COPY);
	}
}

/* ---- a write() that stalls after it has set the time --------------------- */

static int stalled_faults;
static char *stalled_page;

static void *
write_stalled(void *unused)
{
	own_fd int fd = open(FILE_PATH, O_WRONLY | O_CLOEXEC);

	EQ(pwrite(fd, stalled_page, 4096, 0), 4096);
	return unused;
}

static void *
end_stall(void *unused)
{
	usleep(300000);
	EQ(ioctl(stalled_faults, UFFDIO_ZEROPAGE,
		 &(struct uffdio_zeropage){
			 .range = { (uintptr_t)stalled_page, 4096 } }),
	   0);
	return unused;
}

static void
stall_a_write(void)
{
	pthread_t writer, ender;
	struct uffd_msg fault;

	stalled_faults = (int)syscall(SYS_userfaultfd, O_CLOEXEC);
	if (stalled_faults < 0)
		return; /* the kernel does not support it */
	stalled_page = mmap(NULL, 4096, PROT_READ | PROT_WRITE,
			    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	EQ(ioctl(stalled_faults, UFFDIO_API,
		 &(struct uffdio_api){ .api = UFFD_API }),
	   0);
	EQ(ioctl(stalled_faults, UFFDIO_REGISTER,
		 &(struct uffdio_register){
			 .range = { (uintptr_t)stalled_page, 4096 },
			 .mode = UFFDIO_REGISTER_MODE_MISSING }),
	   0);
	write_at(FILE_PATH, 0, 4096, 1);
	EQ(pthread_create(&writer, NULL, write_stalled, NULL), 0);
	EQ(read(stalled_faults, &fault, sizeof(fault)), sizeof(fault));
	settle();
	EQ(pthread_create(&ender, NULL, end_stall, NULL), 0);
	good_round((struct round){ 0 });
	EQ(pthread_join(ender, NULL), 0);
	EQ(pthread_join(writer, NULL), 0);
	final_round();
}

T(a_write_that_began_long_ago_is_not_missed)
{
	on_each_file_system(stall_a_write);
}

/* ---- the clock ----------------------------------------------------------- */

/* Shifts the time since the boot against the wall clock, as setting the clock
 * or a restart does. Only a child enters the namespace. */
static void
shift_the_clock(void)
{
	int status;
	pid_t pid;

	EQ(unshare(CLONE_NEWTIME), 0);
	{
		own_fd int fd =
			open("/proc/self/timens_offsets", O_WRONLY | O_CLOEXEC);

		EQ(write(fd, "boottime 1 0", 12), 12);
	}
	pid = fork();
	if (pid > 0)
		_exit(waitpid(pid, &status, 0) != pid || status != 0);
}

T(all_is_read_again_if_the_senders_clock_was_set)
{
	struct round r;

	if (access("/proc/self/timens_offsets", F_OK) < 0)
		T_SKIP("time-ns", "this kernel has no time namespaces");
	two_hosts();
	write_at(FILE_PATH, 0, MIB, 1);
	exact_round();
	OK(exact_round().sender.disk_read_bytes < MIB);
	r = good_round((struct round){ .sender.before = shift_the_clock });
	OK(r.sender.disk_read_bytes >= MIB);
	EQ(r.result.bytes_differed, 0);
}

/* ---- changes between the listing and the reading ------------------------- */

static const char *change;

static void
make_the_change(void)
{
	sh("cd %s/" SOURCE " && %s", top, change);
}

static const char *const races[] = {
	"rm d/f",
	"rm -r d",
	": >d/f",
	"echo more >>d/f",
	"rm d/f && mkfifo d/f",
	"rm d/f && mkdir d/f",
	"rm d/f && mknod d/f c 1 5",
	"rm d/f && ln -s ../../outside/f d/f",
	"rm -r d && ln -s ../outside d",
	"rm -r d && echo file >d",
	"cp -p d/f t && printf x 1<>t && mv t d/f",
};

/* The large file is fetched first, and the change comes in the middle of it. */
static struct round
race(bool final)
{
	sh("rm -rf " SOURCE "/* " COPY " && mkdir " SOURCE "/d");
	write_at(SOURCE "/large", 0, MIB, 1);
	sh("cd " SOURCE " && echo content >d/f && ln d/f d/g");
	settle();
	return try_round((struct round){
		.final = final,
		.unconfined = true,
		.sender = { .after_bytes = 100000, .then = make_the_change } });
}

T(a_change_during_a_round_fails_only_a_final_one)
{
	two_hosts();
	sh("mkdir a/outside && echo secret | tee a/outside/f >a/outside/g");
	for (size_t i = 0; i < ARRAY_LEN(races); i++) {
		struct round r;

		fprintf(stderr, "%s\n", change = races[i]);
		EQ(race(false).receiver.code, 0);
		sh("! grep -rq secret " COPY);
		exact_round();
		r = race(true);
		EQ(r.receiver.code, -EAGAIN);
		OK(str_starts(r.receiver.e.msg,
			      "cannot finish the copy of \"d/"));
	}
}

/* The receiver gets the content of another file, and the first one returns with
 * its old stamp. */
T(a_directory_that_is_swapped_and_back_is_not_missed)
{
	two_hosts();
	change = "mv d x && mkdir d && echo CONTENT >d/f && ln d/f d/g";
	EQ(race(false).receiver.code, 0);
	sh("cd " SOURCE " && rm -r d && mv x d");
	final_round();
}
