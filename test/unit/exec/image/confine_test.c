/* confine_test.c - what the processes that load and pull images cannot do, and
 * that an image is loaded nevertheless. */
#include "exec/os/confine.h"

#include <pthread.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>

#include "core/base/str.h"
#include "exec/image/images.h"
#include "test/unit/exec/image/good_layer.h"
#include "test/unit/exec/image/scratch.h"
#include "exec/os/spawn.h"

/* Started as "image-loader", this program is the loader process. */
__attribute__((constructor)) static void
be_the_loader(int argc, char **argv)
{
	if (argc > 1 && str_eq(argv[1], "image-loader"))
		exit(image_loader_main(argc - 1, argv + 1, NULL));
}

static void *
try_a_process(void *ret_errno)
{
	*(int *)ret_errno = fork() < 0 ? errno : 0;
	return NULL;
}

/* Threads are allowed, and are confined, too. */
static bool
has_threads_but_no_processes(void)
{
	pthread_t thread;
	int in_thread = 0, here;

	try_a_process(&here);
	return pthread_create(&thread, NULL, try_a_process, &in_thread) == 0 &&
	       pthread_join(thread, NULL) == 0 && here == EPERM &&
	       in_thread == EPERM;
}

/* Returns 0, or the number of the first check that failed. */
static int
try_out_confinement(const char *dir)
{
	static char name[] = "true";
	char *argv[] = { name, NULL };
	struct err e;
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || confine_to(fd, &e) < 0)
		return 1;
	if (mknodat(fd, "null", S_IFCHR | 0600, makedev(1, 3)) == 0 ||
	    errno != EPERM)
		return 2;
	if (mknodat(fd, "disk", S_IFBLK | 0600, makedev(8, 0)) == 0)
		return 3;
	if (mknodat(fd, "whiteout", S_IFCHR, makedev(0, 0)) < 0 ||
	    mknodat(fd, "fifo", S_IFIFO | 0600, 0) < 0)
		return 4;
	if (mount("x", "/", "tmpfs", 0, NULL) == 0 || errno != EPERM)
		return 5;
	if (socket(AF_UNIX, SOCK_STREAM, 0) >= 0 || errno != EPERM)
		return 6;
	if (execve("/proc/self/exe", argv, NULL) == 0 || errno != EPERM)
		return 7;
	if (unlinkat(fd, "whiteout", 0) < 0 || unlinkat(fd, "fifo", 0) < 0)
		return 8;
	return has_threads_but_no_processes() ? 0 : 9;
}

T(the_loader_cannot_use_devices_mounts_sockets_or_programs)
{
	char dir[] = "/tmp/swarm-confine-XXXXXX";
	int status;
	pid_t pid;

	t_needs_root();
	OK(mkdtemp(dir) != NULL);
	pid = fork();
	if (pid == 0)
		_exit(try_out_confinement(dir));
	EQ(waitpid(pid, &status, 0), pid);
	EQ(status, 0);
	EQ(rmdir(dir), 0);
}

/* Returns 0, or the number of the first check that failed. */
static int
try_out_source(const char *dir)
{
	static char name[] = "true";
	char *argv[] = { name, NULL };
	struct err e;
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || rmdir(dir) < 0 || confine_source(fd, &e) < 0)
		return 1;
	if (socket(AF_INET, SOCK_STREAM, 0) < 0 ||
	    (socket(AF_INET6, SOCK_STREAM, 0) < 0 && errno == EPERM))
		return 2;
	if (socket(AF_UNIX, SOCK_STREAM, 0) >= 0 || errno != EPERM)
		return 3;
	if (socket(AF_NETLINK, SOCK_RAW, 0) >= 0 || errno != EPERM)
		return 4;
	if (open("/etc/passwd", O_RDONLY) >= 0 ||
	    open("../../etc/passwd", O_RDONLY) >= 0 ||
	    open("/new", O_WRONLY | O_CREAT, 0600) >= 0)
		return 5;
	if (execve("/proc/self/exe", argv, NULL) == 0 || errno != EPERM)
		return 6;
	return has_threads_but_no_processes() ? 0 : 7;
}

T(the_process_that_pulls_has_the_internet_and_no_files)
{
	char dir[] = "/tmp/swarm-confine-XXXXXX";
	int status;
	pid_t pid;

	t_needs_root();
	OK(mkdtemp(dir) != NULL);
	pid = fork();
	if (pid == 0)
		_exit(try_out_source(dir));
	EQ(waitpid(pid, &status, 0), pid);
	EQ(status, 0);
	OK(access(dir, F_OK) < 0);
}

/* Returns 0, or the number of the first check that failed. */
static int
try_out_reader(const char *dir)
{
	struct err e;
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int file = openat(fd, "file", O_WRONLY | O_CREAT, 0600);

	if (fd < 0 || file < 0 || confine_server(fd, &e) < 0)
		return 1;
	if (openat(fd, "file", O_RDONLY) < 0 || open("/file", O_RDONLY) < 0)
		return 2;
	if (openat(fd, "file", O_WRONLY) >= 0 || errno != EROFS ||
	    open("/new", O_WRONLY | O_CREAT, 0600) >= 0 ||
	    unlinkat(fd, "file", 0) == 0)
		return 3;
	/* What was open stays writable. */
	return write(file, "x", 1) == 1 ? 0 : 4;
}

T(processes_that_send_images_cannot_change_them)
{
	char dir[] = "/tmp/swarm-confine-XXXXXX", file[sizeof(dir) + 8];
	int status;
	pid_t pid;

	t_needs_root();
	OK(mkdtemp(dir) != NULL);
	pid = fork();
	if (pid == 0)
		_exit(try_out_reader(dir));
	EQ(waitpid(pid, &status, 0), pid);
	EQ(status, 0);
	snprintf(file, sizeof(file), "%s/file", dir);
	EQ(unlink(file), 0);
	EQ(rmdir(dir), 0);
}

T(the_confined_loader_loads_an_image)
{
	struct buf layer = { 0 }, archive = { 0 }, lines = { 0 };
	int pid, in[2], ends[2];
	struct scratch s;
	struct err e;
	char diff[65];

	t_needs_root();
	scratch_open(&s);
	diff_id(good, diff);
	layer_make(&layer, PLAIN, good);
	docker_make(&archive, GZIP, "web:1", &layer, diff);
	EQ(pipe2(in, O_CLOEXEC), 0);
	EQ(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends), 0);
	EQ(message_send(ends[0], &load_order_type,
			&(struct load_order){ .name = "x", .quiet = true }),
	   0);
	pid = spawn(
		(const char *[]){ SPAWN_SELF, "image-loader",
				  images_path(s.images), NULL },
		&(struct spawn){ .fds = { ends[1], 1, 2 }, .fourth_fd = in[0] },
		&e);
	close(ends[1]);
	EQ(write(in[1], archive.p, archive.len), archive.len);
	close(in[1]);
	scratch_lines(ends[0], &lines);
	EQ_STR(buf_cstr(&lines), "{\"stream\":\"Loaded image: web:1\\n\"}\r\n");
	EQ(spawn_wait(pid), 0);
	EQ(images_reload(s.images, &e), 0);
	EQ(images_count(s.images), BUILTINS + 1);
	buf_fini(&layer);
	buf_fini(&archive);
	buf_fini(&lines);
	scratch_close(&s);
}
