/*
 * two_hosts.h - a source and a copy, and rounds between two processes. A test
 * runs in a mount namespace and a tmpfs of its own, in which a/ is the source's
 * volume and b/ the copy's. So no sync waits for a real disk. It needs root.
 */
#ifndef TEST_TWO_HOSTS_H
#define TEST_TWO_HOSTS_H

#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "core/base/rand.h"
#include "exec/copier/copier.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "test/unit/exec/copier/same_tree.h"

#define SOURCE "a/_data"
#define COPY "b/_data"
#define SETTLE_MS 25 /* more than two ticks of the kernel's clock */
#define KIB 1024
#define MIB (1024 * 1024)
#define KILLED 1

static char top[] = "/tmp/swarm-copier-XXXXXX";
static pid_t top_owner;

static inline printf_like(1, 2) void sh(const char *fmt, ...)
{
	static char command[4096];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(command, sizeof(command), fmt, ap);
	va_end(ap);
	T_ROW(command);
	EQ(system(command), 0);
	T_ROW("");
}

static inline void
remove_top(void)
{
	if (getpid() != top_owner || chdir("/") < 0)
		return;
	(void)umount2(top, MNT_DETACH);
	(void)rmdir(top);
}

/* type is NULL for a plain directory; ext4, xfs and btrfs get a loop device. */
static inline void
make_host(const char *dir, const char *type)
{
	EQ(mkdir(dir, 0755), 0);
	if (type == NULL)
		return;
	if (str_eq(type, "tmpfs") || str_eq(type, "ramfs"))
		EQ(mount("none", dir, type, MS_NOATIME, NULL), 0);
	else
		sh("truncate -s 600M %s.disk && mkfs.%s -q %s.disk >/dev/null "
		   "&& mount -o loop,noatime %s.disk %s",
		   dir, type, dir, dir, dir);
}

/* The kernel may release the files of an ended process a moment later. */
static inline void
mount_again(const char *dir)
{
	sh("timeout 10 sh -c 'until umount %s; do sleep 0.05; done' && mount "
	   "-o loop,noatime %s.disk %s",
	   dir, dir, dir);
}

static inline void
two_hosts_on(const char *source_type, const char *copy_type)
{
	t_needs_root();
	OK(mkdtemp(top) != NULL);
	top_owner = getpid();
	EQ(atexit(remove_top), 0);
	EQ(unshare(CLONE_NEWNS), 0);
	EQ(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
	EQ(mount("none", top, "tmpfs", MS_NOATIME, NULL), 0);
	EQ(chdir(top), 0);
	make_host("a", source_type);
	make_host("b", copy_type);
	EQ(mkdir(SOURCE, 0755), 0);
}

/* The sender trusts times only on some file systems, such as ext4. */
static inline void
two_hosts(void)
{
	two_hosts_on("ext4", "ext4");
}

/* Runs fn in a process of its own, with new hosts. */
static inline void
on_file_systems(const char *source_type, const char *copy_type,
		void (*fn)(void))
{
	pid_t pid;
	int status;

	t_needs_root();
	pid = fork();
	if (pid == 0) {
		fprintf(stderr, "from %s to %s\n", source_type, copy_type);
		two_hosts_on(source_type, copy_type);
		fn();
		exit(0);
	}
	EQ(waitpid(pid, &status, 0), pid);
	EQ(status, 0);
}

static inline void
settle(void)
{
	usleep((SETTLE_MS + 5) * 1000);
}

/* Writes random bytes to a file, which may be new. */
static inline void
write_at(const char *path, off_t at, size_t len, uint64_t seed)
{
	static uint64_t part[8192];
	own_fd int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

	OK(fd >= 0);
	for (size_t n; len > 0; len -= n, at += n) {
		n = min_u64(len, sizeof(part));
		for (size_t i = 0; i * 8 < n; i++)
			part[i] = rand_next(&seed);
		EQ(pwrite(fd, part, n, at), n);
	}
}

/* ---- a round ------------------------------------------------------------- */

struct side {
	/* In: after this many bytes in both directions, the process calls
	 * then(), or is killed if that is NULL. 0: never. */
	uint64_t after_bytes;
	void (*then)(void);
	void (*before)(void); /* in the process, before the round */

	int fd, code; /* KILLED, or the result */
	uint64_t bytes, disk_read_bytes, peak_kib;
	struct err e;
};

struct round {
	bool final, checks;
	bool unconfined; /* also lets the sanitizer find leaks */
	uint64_t settle_ms;
	uint64_t link_bytes_per_s; /* 0: no limit */
	/* Takes the place of the copier on both sides; may be NULL. */
	int (*play)(struct round *r, struct side *s);
	struct side sender, receiver;

	struct copier_result result;
	struct copier_progress progress;
};

static struct round *shared;

static inline size_t
before_hook(struct side *s, size_t len)
{
	if (s->after_bytes != 0 && s->bytes == s->after_bytes) {
		s->after_bytes = 0;
		if (s->then == NULL)
			_exit(0);
		s->then();
	}
	return s->after_bytes == 0 ? len
				   : min_u64(len, s->after_bytes - s->bytes);
}

static inline ssize_t
side_read(void *ctx, void *p, size_t cap)
{
	struct side *s = ctx;
	ssize_t n = read(s->fd, p, before_hook(s, cap));

	s->bytes += n < 0 ? 0 : n;
	return n < 0 ? -errno : n;
}

static inline int
side_write(void *ctx, const void *p, size_t len)
{
	struct side *s = ctx;

	if (shared->link_bytes_per_s != 0)
		usleep((useconds_t)(len * 1000000 / shared->link_bytes_per_s));
	for (ssize_t n; len > 0; len -= n, p = (const char *)p + n) {
		n = send(s->fd, p, before_hook(s, len), MSG_NOSIGNAL);
		if (n < 0)
			return -errno;
		s->bytes += n;
	}
	return 0;
}

static inline void
note_progress(void *ctx, const struct copier_progress *p)
{
	struct copier_progress *last = ctx;

	OK(p->bytes_done >= last->bytes_done);
	OK(p->bytes_done <= p->bytes_total);
	OK(p->files_done <= p->files_total);
	OK(!last->listed || p->bytes_total == last->bytes_total);
	*last = *p;
}

static inline int
play(struct round *r, struct side *s, int dir)
{
	const struct copier_stream stream = { side_read, side_write, s };

	if (r->play != NULL)
		return r->play(r, s);
	if (s == &r->sender) {
		if (!r->unconfined && confine_volume_sender(dir, &s->e) < 0)
			return -EPERM;
		return copier_send(
			&(struct copier_sender){ dir, stream,
						 r->settle_ms ?: SETTLE_MS },
			&s->e);
	}
	if (!r->unconfined && confine_volume_receiver(dir, &s->e) < 0)
		return -EPERM;
	return copier_receive(
		&(struct copier_receiver){ dir, stream, r->final, r->checks,
					   note_progress, &r->progress },
		&r->result, &s->e);
}

static inline pid_t
start_side(struct side *s, const char *path, int fd, int other_fd)
{
	char io[512] = "";
	int dir, io_fd;
	pid_t pid;

	s->code = KILLED;
	pid = fork();
	if (pid != 0)
		return pid;
	close(other_fd);
	s->fd = fd;
	if (s->before != NULL)
		s->before();
	/* The smallest buffer that the kernel allows. */
	EQ(setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){ 1 }, sizeof(int)), 0);
	dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	io_fd = open("/proc/self/io", O_RDONLY | O_CLOEXEC);
	s->code = play(shared, s, dir);
	close(fd);
	OK(read(io_fd, io, sizeof(io) - 1) > 0);
	s->disk_read_bytes = strtoull(io + strlen("rchar:"), NULL, 10) -
			     (s == &shared->receiver ? s->bytes : 0);
	if (shared->unconfined)
		exit(0);
	_exit(0);
}

static inline void
wait_side(struct side *s, pid_t pid)
{
	struct rusage usage;
	int status;

	EQ(wait4(pid, &status, 0, &usage), pid);
	EQ(status, 0);
	s->peak_kib = usage.ru_maxrss;
}

/* Runs a round that may fail. */
static inline struct round
try_round(struct round r)
{
	pid_t sender, receiver;
	int ends[2];

	shared = mmap(NULL, sizeof(r), PROT_READ | PROT_WRITE,
		      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	*shared = r;
	EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	sender = start_side(&shared->sender, SOURCE, ends[0], ends[1]);
	receiver = start_side(&shared->receiver, "b", ends[1], ends[0]);
	close(ends[0]);
	close(ends[1]);
	wait_side(&shared->sender, sender);
	wait_side(&shared->receiver, receiver);
	r = *shared;
	munmap(shared, sizeof(r));
	return r;
}

static inline struct round
good_round(struct round r)
{
	r = try_round(r);
	if (r.receiver.code != 0)
		EQ_STR(r.receiver.e.msg, "success");
	EQ(r.sender.code, 0);
	EQ(r.progress.bytes_done, r.result.bytes_total);
	EQ(r.progress.files_done, r.result.files_total);
	return r;
}

/* A round while the source is still and has settled. */
static inline struct round
exact_round(void)
{
	struct round r;

	settle();
	r = good_round((struct round){ 0 });
	same_tree(SOURCE, COPY);
	return r;
}

static inline struct round
final_round(void)
{
	struct round r = good_round((struct round){ .final = true });

	same_tree(SOURCE, COPY);
	return r;
}

/* ---- attributes ---------------------------------------------------------- */

#define ACCESS_ACL "system.posix_acl_access"
#define DEFAULT_ACL "system.posix_acl_default"

/* Lets one more user read. Returns the result of lsetxattr(). */
static inline int
set_acl(const char *path, const char *which, uint32_t user)
{
	const uint32_t none = UINT32_MAX;
	const uint32_t acl[] = { 2,    0x70001, none, 0x40002, user, 0x40004,
				 none, 0x50010, none, 0x00020, none };

	return lsetxattr(path, which, acl, sizeof(acl), 0);
}

static inline int
set_capability(const char *path)
{
	const uint32_t net_raw[] = { 0x02000001, 1 << 13, 0, 0, 0 };

	return lsetxattr(path, "security.capability", net_raw, sizeof(net_raw),
			 0);
}

/* Changes a file below its file system, so the page cache does not see it. */
static inline void
rot(const char *path, const char *disk_file)
{
	sh("printf rot | dd of=%s bs=1024 conv=notrunc status=none "
	   "seek=$(filefrag -es -b1024 %s | awk '$1 == \"0:\" { print $4 + 0 "
	   "}')",
	   disk_file, path);
}

#endif
