/* runner_parts_test.c - small parts of exec: signals, command lines, messages,
 * file trees, cgroups and volumes. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/mount.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/protocol/volume.h"
#include "exec/host/cgroups.h"
#include "exec/mount/copy.h"
#include "exec/os/fs.h"
#include "exec/runner/init.h"
#include "exec/oci/order.h"
#include "exec/oci/runtime.h"
#include "exec/runner/shim_proto.h"
#include "exec/os/signals.h"
#include "exec/mount/volumes.h"
#include "test/t.h"
#include "exec/os/spawn.h"

T(signals_are_found_by_any_name)
{
	static const struct {
		const char *name;
		int want;
	} rows[] = {
		{ "SIGTERM", SIGTERM },
		{ "term", SIGTERM },
		{ "15", 15 },
		{ "SigUsr1", SIGUSR1 },
		{ "RTMIN", 34 },
		{ "SIGRTMIN+3", 37 },
		{ "RTMAX-1", 63 },
		{ "64", 64 },
		{ "SIGSTKFLT", SIGSTKFLT },
		{ "POLL", SIGPOLL },
		{ "SYS", SIGSYS },
		{ "0", -1 },
		{ "65", -1 },
		{ "", -1 },
		{ "SIG", -1 },
		{ "NOPE", -1 },
		{ "RTMIN+31", -1 },
		{ "RTMIN-1", -1 },
		{ "-9", -1 },
		{ "SIGTERMSIGTERMSIGTERM", -1 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		EQ(signal_number(rows[i].name), rows[i].want);
	}
}

static const char *
argv_of(const char *command, const char *args, const char *entry,
	const char *cmd, struct arena *a)
{
	const char *given[] = { command, args, entry, cmd };
	struct container_spec c = { 0 };
	struct order o = { .spec = { .container = &c } };
	struct strings *to[] = { &c.command, &c.args, &o.image.entrypoint,
				 &o.image.cmd };
	struct strings got;
	const char *text = "";
	struct err e;

	for (int i = 0; i < 4; i++)
		*to[i] = (struct strings){ &given[i], given[i] != NULL };
	if (order_argv(&o, a, &got, &e) < 0)
		return "refused";
	for (uint32_t i = 0; i < got.count; i++)
		text = arena_printf(a, "%s%s%s", text, i ? " " : "", got.v[i]);
	return text;
}

T(command_and_args_replace_the_images_as_docker_does)
{
	struct arena a;

	arena_init(&a);
	EQ_STR(argv_of(NULL, NULL, "entry", "cmd", &a), "entry cmd");
	EQ_STR(argv_of(NULL, "args", "entry", "cmd", &a), "entry args");
	EQ_STR(argv_of("own", NULL, "entry", "cmd", &a), "own");
	EQ_STR(argv_of("own", "args", "entry", "cmd", &a), "own args");
	EQ_STR(argv_of(NULL, NULL, NULL, "cmd", &a), "cmd");
	EQ_STR(argv_of(NULL, NULL, NULL, NULL, &a), "refused");
	EQ_STR(argv_of("", NULL, NULL, NULL, &a), "refused");
	arena_fini(&a);
}

T(invalid_messages_are_rejected)
{
	struct shim_request q = { .magic = SHIM_MAGIC, .verb = SHIM_PROBE };

	OK(shim_request_valid(&q, SHIM_REQUEST_HEAD));
	OK(!shim_request_valid(&q, SHIM_REQUEST_HEAD - 1));
	OK(!shim_request_valid(&q, SHIM_REQUEST_HEAD + 1));
	q.text_len = 3;
	memcpy(q.text, "ab", 3);
	OK(shim_request_valid(&q, SHIM_REQUEST_HEAD + 3));
	q.text[2] = 'c'; /* arguments must end with NUL */
	OK(!shim_request_valid(&q, SHIM_REQUEST_HEAD + 3));
	q.text_len = SHIM_TEXT_MAX + 1;
	OK(!shim_request_valid(&q, SHIM_REQUEST_HEAD + q.text_len));
	q.text_len = 0;
	q.verb = SHIM_LEASE + 1;
	OK(!shim_request_valid(&q, SHIM_REQUEST_HEAD));
	q.verb = SHIM_STOP;
	q.signal = 65;
	OK(!shim_request_valid(&q, SHIM_REQUEST_HEAD));
	q.signal = 9;
	q.magic++;
	OK(!shim_request_valid(&q, SHIM_REQUEST_HEAD));
}

static void
temp_dir(char path[40])
{
	snprintf(path, 40, "/tmp/swarm-parts.XXXXXX");
	OK(mkdtemp(path) != NULL);
}

T(damaged_states_are_detected)
{
	struct shim_state s = { .magic = SHIM_MAGIC,
				.phase = SHIM_RUNNING,
				.pid = 77 };
	struct shim_state got;
	char dir[40], file[80];
	struct err e;

	temp_dir(dir);
	snprintf(file, sizeof(file), "%s/state", dir);
	EQ(shim_state_read(dir, &got, &e), -ENOENT);
	EQ(shim_state_write(dir, &s, &e), 0);
	EQ(shim_state_read(dir, &got, &e), 0);
	EQ(got.pid, 77);
	EQ(truncate(file, 10), 0);
	EQ(shim_state_read(dir, &got, &e), -EINVAL);
	s.phase = 99;
	EQ(shim_state_write(dir, &s, &e), 0);
	EQ(shim_state_read(dir, &got, &e), -EINVAL);
	EQ(fs_remove_tree(dir, &e), 0);
}

T(processes_are_identified_by_their_start_time)
{
	OK(process_born(getpid()) > 0);
	EQ(process_born(INT_MAX), 0);
}

/* The tree is deeper than a path may be long and has links that lead out of
 * it. */
T(deep_trees_are_removed_and_links_are_not_followed)
{
	char dir[40], outside[40], name[80];
	struct err e;
	int fd;

	temp_dir(dir);
	temp_dir(outside);
	snprintf(name, sizeof(name), "%s/keep", outside);
	close(open(name, O_CREAT | O_WRONLY, 0600));
	fd = open(dir, O_RDONLY | O_DIRECTORY);
	for (int i = 0; i < 3000; i++) {
		int next;

		OK(mkdirat(fd, "deeper", 0700) == 0);
		/* a name that the removal itself uses */
		OK(mkdirat(fd, "~1", 0000) == 0);
		OK(symlinkat(outside, fd, "link") == 0);
		next = openat(fd, "deeper", O_RDONLY | O_DIRECTORY);
		close(fd);
		fd = next;
		OK(fd >= 0);
	}
	close(fd);
	EQ(fs_remove_tree(dir, &e), 0);
	OK(!fs_exists(dir));
	OK(fs_exists(name));
	EQ(fs_remove_tree(dir, &e), 0); /* removing it again succeeds */
	EQ(fs_remove_tree(outside, &e), 0);
}

/* As in a container whose health check fails for years. */
T(the_runtimes_log_does_not_grow_for_ever)
{
	char dir[] = "/tmp/swarm-log-XXXXXX", path[PATH_MAX];
	const struct runtime rt = { "/bin/true", dir, dir, "id" };
	const char *const args[] = { "start", NULL };
	static const off_t rows[][2] = { { 60000, 60000 }, { 70000, 0 } };
	struct stat st;
	struct err e;

	OK(mkdtemp(dir) != NULL);
	snprintf(path, sizeof(path), "%s/runtime.log", dir);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ(fs_write(path, "", 0, 0600, &e), 0);
		EQ(truncate(path, rows[i][0]), 0);
		EQ(runtime_run(&rt, args), 0);
		EQ(stat(path, &st), 0);
		EQ(st.st_size, rows[i][1]);
	}
	EQ(fs_remove_tree(dir, &e), 0);
}

static void
run_child(const char *const argv[], bool with_init, int out)
{
	const struct spawn io = { .fds = { -1, out, -1 } };
	const char *by_init[] = { "container-init", "--",    argv[0],
				  argv[1],	    argv[2], NULL };
	struct err e;
	pid_t pid;

	if (!with_init) {
		EQ(spawn_wait(spawn(argv, &io, &e)), 0);
		return;
	}
	pid = fork();
	if (pid == 0) {
		(void)dup2(out, 1);
		_exit(container_init_main(5, (char **)by_init));
	}
	EQ(spawn_wait(pid), 0);
}

T(programs_start_with_no_signal_blocked_or_ignored)
{
	static const char *const argv[] = { "/bin/grep", "Sig[BI]",
					    "/proc/self/status", NULL };
	const struct sigaction ignore = { .sa_handler = SIG_IGN };
	struct sigaction before;
	char text[200];

	EQ(sigaction(SIGPIPE, &ignore, &before), 0);
	for (int with_init = 0; with_init < 2; with_init++) {
		int p[2];
		ssize_t n;

		EQ(pipe2(p, O_CLOEXEC), 0);
		run_child(argv, with_init, p[1]);
		n = read(p[0], text, sizeof(text) - 1);
		OK(n > 0);
		text[n] = '\0';
		EQ_STR(text, "SigBlk:\t0000000000000000\n"
			     "SigIgn:\t0000000000000000\n");
		close(p[0]);
		close(p[1]);
	}
	EQ(sigaction(SIGPIPE, &before, NULL), 0);
}

T(the_cause_is_extracted_from_a_runtimes_message)
{
	static const char missing[] = "exec: \"/x\": stat /x: no such file";
	static const struct {
		const char *message, *cause;
	} rows[] = {
		{ "runc create failed: unable to start container process: "
		  "exec: \"/x\": stat /x: no such file",
		  missing },
		{ "runc create failed: unable to start container process: "
		  "error during container init: exec: \"/x\": stat /x: "
		  "no such file",
		  missing },
		{ "container_linux.go:380: starting container process caused: "
		  "process_linux.go:545: container init caused: exec: \"/x\": "
		  "stat /x: no such file",
		  missing },
		{ "runc create failed: sysctl \"vm.x\" is not in a separate "
		  "kernel namespace",
		  "sysctl \"vm.x\" is not in a separate kernel namespace" },
		{ "executable file `/x` not found: No such file or directory",
		  "executable file `/x` not found: No such file or directory" },
		{ "runc create failed: ", "runc create failed: " },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_STR(runtime_cause(rows[i].message), rows[i].cause);
}

T(swap_is_limited_where_the_kernel_can)
{
	static const struct {
		const char *files[2];
		bool can;
	} rows[] = {
		{ { "memory/memory.limit_in_bytes", NULL }, false },
		{ { "memory/memory.limit_in_bytes",
		    "memory/memory.memsw.limit_in_bytes" },
		  true },
		{ { "a.slice/memory.max", NULL }, false },
		{ { "a.slice/memory.max", "a.slice/memory.swap.max" }, true },
		{ { NULL, NULL }, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char top[] = "/tmp/swarm-cgroup-XXXXXX", path[PATH_MAX];
		struct err e;

		OK(mkdtemp(top) != NULL);
		for (int k = 0; k < 2 && rows[i].files[k] != NULL; k++) {
			snprintf(path, sizeof(path), "%s/%.*s", top,
				 (int)strcspn(rows[i].files[k], "/"),
				 rows[i].files[k]);
			EQ(fs_mkdirs(path, 0700, &e), 0);
			snprintf(path, sizeof(path), "%s/%s", top,
				 rows[i].files[k]);
			EQ(fs_write(path, "", 0, 0600, &e), 0);
		}
		EQ(cgroup_limits_swap(top), rows[i].can);
		EQ(fs_remove_tree(top, &e), 0);
	}
}

T(controllers_are_listed_in_v2_and_mounted_in_v1)
{
	static const char list[] = "cpuset io pids\n";
	char top[] = "/tmp/swarm-cgroup-XXXXXX", path[PATH_MAX];
	struct err e;

	OK(mkdtemp(top) != NULL);
	snprintf(path, sizeof(path), "%s/blkio", top);
	EQ(fs_mkdirs(path, 0700, &e), 0);
	OK(!cgroup_has_controller(top, "io"));
	snprintf(path, sizeof(path), "%s/blkio/cgroup.procs", top);
	EQ(fs_write(path, "", 0, 0600, &e), 0);
	OK(cgroup_has_controller(top, "io"));
	OK(!cgroup_has_controller(top, "pids"));
	snprintf(path, sizeof(path), "%s/cgroup.controllers", top);
	EQ(fs_write(path, list, strlen(list), 0600, &e), 0);
	OK(cgroup_has_controller(top, "cpuset"));
	OK(cgroup_has_controller(top, "pids"));
	OK(!cgroup_has_controller(top, "cpu"));
	OK(!cgroup_has_controller(top, "memory"));
	EQ(fs_remove_tree(top, &e), 0);
}

T(tasks_have_their_cgroups_in_the_slice_of_the_daemons_unit)
{
	static const struct {
		const char *own, *parent;
	} rows[] = {
		{ "0::/system.slice/swarm.service\n", "/system.slice/swarm" },
		{ "0::/a.slice/a-b.slice/x.service\n",
		  "/a.slice/a-b.slice/swarm" },
		{ "1:name=systemd:/x.slice/x.service\n0::/y.slice/y.service\n",
		  "/y.slice/swarm" },
		/* Slice=-.slice, a session, a container, v1. */
		{ "0::/swarm.service\n", "/swarm" },
		{ "0::/user.slice/user-0.slice/session-1.scope\n", "/swarm" },
		{ "0::/\n", "/swarm" },
		{ "4:memory:/system.slice/swarm.service\n", "/swarm" },
		{ "0::\n", "/swarm" },
		{ "", "/swarm" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char *parent = cgroup_parent_of(rows[i].own, true);

		T_ROW(rows[i].own);
		EQ_STR(parent, rows[i].parent);
		mem_free(parent);
	}
}

/* OpenRC's service "swarm" is in /swarm, and there crun says "cannot enter
 * cgroupv2 with domain controllers" for each task. */
T(tasks_have_their_cgroups_beside_that_of_the_daemon)
{
	static const struct {
		const char *own, *parent;
	} rows[] = {
		{ "0::/swarm\n", "/swarm.tasks" },
		{ "1:name=openrc:/swarm\n0::/swarm\n", "/swarm.tasks" },
		{ "0::/openrc.swarm\n", "/swarm" },
		{ "0::/swarms\n", "/swarm" },
		{ "0::/swarm/x\n", "/swarm" },
		{ "0::/system.slice/sshd.service\n", "/swarm" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char *parent = cgroup_parent_of(rows[i].own, false);

		T_ROW(rows[i].own);
		EQ_STR(parent, rows[i].parent);
		mem_free(parent);
	}
}

/* The variable contains the PID that systemd started, which is not this
 * process. */
T(only_a_service_of_systemd_has_its_tasks_in_a_slice)
{
	char *parent;

	EQ(setenv("SYSTEMD_EXEC_PID", "1", 1), 0);
	parent = cgroup_parent();
	EQ_STR(parent, "/swarm");
	mem_free(parent);
	EQ(unsetenv("SYSTEMD_EXEC_PID"), 0);
	parent = cgroup_parent();
	EQ_STR(parent, "/swarm");
	mem_free(parent);
}

/* The link in the task's directory leads to a plain directory below /tmp. */
T(a_tasks_cgroup_is_found_by_its_link)
{
	char top[] = "/tmp/swarm-cgroup-XXXXXX", at[100], to[200];
	struct err e;

	OK(mkdtemp(top) != NULL);
	snprintf(to, sizeof(to), "/../../..%s/slice", top);
	EQ(cgroup_note(top, "/before", &e), 0);
	EQ(cgroup_note(top, to, &e), 0);
	snprintf(at, sizeof(at), "%s/slice%s", top, strrchr(top, '/'));
	EQ(fs_mkdirs(at, 0700, &e), 0);
	snprintf(to, sizeof(to), "%s/memory.events", at);
	EQ(fs_write(to, "oom 2\noom_kill 1\n", 17, 0600, &e), 0);
	OK(cgroup_oom_killed(top));
	EQ(cgroup_kill(top), 0);
	EQ(unlink(to), 0);
	cgroup_remove(top);
	OK(!fs_exists(at));
	EQ(fs_remove_tree(top, &e), 0);
}

T(volume_names_are_no_paths)
{
	static const struct {
		const char *name;
		bool ok;
	} rows[] = {
		{ "data", true }, { "a.b_c-9", true }, { "a", false },
		{ "", false },	  { "../x", false },   { ".hidden", false },
		{ "a/b", false }, { "-x", false },     { "a b", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		EQ(volume_name_valid(rows[i].name), rows[i].ok);
	}
}

/* Creates an image with /data/FILE. If bad, also with a tree that is too deep
 * to copy. */
static void
make_image(const char *dir, const char *file, bool bad)
{
	struct buf path = { 0 };
	struct err e;

	buf_printf(&path, "%s/data", dir);
	EQ(fs_remove_tree(buf_cstr(&path), &e), 0);
	EQ(fs_mkdirs(buf_cstr(&path), 0755, &e), 0);
	buf_printf(&path, "/%s", file);
	EQ(fs_write(buf_cstr(&path), "x", 1, 0600, &e), 0);
	for (int i = 0; bad && i <= COPY_DEPTH_MAX; i++)
		buf_printf(&path, i == 0 ? "-deep" : "/d");
	if (bad)
		EQ(fs_mkdirs(buf_cstr(&path), 0755, &e), 0);
	buf_fini(&path);
}

static int
use_volume(const char *dir, bool no_copy)
{
	struct volume_options options = { .no_copy = no_copy };
	const struct mount m = { .type = MOUNT_VOLUME,
				 .source = "vol",
				 .target = "/data",
				 .volume = &options };
	own_fd int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const struct volume_request q = { .root = dir,
					  .rootfs_fd = fd,
					  .spec = &m };
	const char *path;
	struct arena a;
	struct err e;
	int r;

	arena_init(&a);
	r = volume_open(&q, &e);
	if (r == 0)
		r = volume_use(&q, &a, &path, &e);
	arena_fini(&a);
	return r;
}

/* Returns the first letters of the volume's files, sorted. */
static const char *
volume_files(const char *dir)
{
	static const char *const names[] = { "a", "a-deep", "b", "own" };
	static char found[8];
	size_t count = 0;
	char path[80];

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		snprintf(path, sizeof(path), "%s/volumes/vol/_data/%s", dir,
			 names[i]);
		if (fs_exists(path))
			found[count++] = names[i][0];
	}
	found[count] = '\0';
	return found;
}

T(an_interrupted_copy_is_repeated)
{
	char dir[40];
	struct err e;

	temp_dir(dir);
	make_image(dir, "a", true);
	EQ(use_volume(dir, false), -ELOOP);
	make_image(dir, "b", false);
	EQ(use_volume(dir, false), 0);
	EQ_STR(volume_files(dir), "b");
	make_image(dir, "a", false); /* a complete volume does not change */
	EQ(use_volume(dir, false), 0);
	EQ_STR(volume_files(dir), "b");
	EQ(fs_remove_tree(dir, &e), 0);
}

/* The file was created by a task that was running, or that started after the
 * copy had failed. */
T(a_copy_keeps_existing_files)
{
	char dir[40], own[80], whole[80];
	struct err e;

	temp_dir(dir);
	make_image(dir, "a", true);
	EQ(use_volume(dir, true), 0);
	EQ(use_volume(dir, false), -ELOOP);
	EQ_STR(volume_files(dir), "");
	snprintf(own, sizeof(own), "%s/volumes/vol/_data/own", dir);
	EQ(fs_write(own, "x", 1, 0600, &e), 0);
	make_image(dir, "b", false);
	EQ(use_volume(dir, false), 0);
	EQ_STR(volume_files(dir), "o");
	/* The next use continues a copy that was complete when its task was
	 * killed. */
	snprintf(whole, sizeof(whole), "%s/volumes/vol/copied", dir);
	EQ(fs_mkdirs(whole, 0755, &e), 0);
	snprintf(whole, sizeof(whole), "%s/volumes/vol/copied/b", dir);
	EQ(fs_write(whole, "x", 1, 0600, &e), 0);
	EQ(use_volume(dir, true), 0);
	EQ_STR(volume_files(dir), "bo");
	EQ(fs_remove_tree(dir, &e), 0);
}

T(a_volume_may_be_a_separate_mount)
{
	char dir[40], data[80], whole[80];
	struct err e;

	t_unshare(CLONE_NEWNS);
	EQ(mount("", "/", "", MS_REC | MS_PRIVATE, ""), 0);
	temp_dir(dir);
	make_image(dir, "b", false);
	EQ(use_volume(dir, true), 0);
	snprintf(data, sizeof(data), "%s/volumes/vol/_data", dir);
	EQ(mount("tmpfs", data, "tmpfs", 0, ""), 0);
	EQ(use_volume(dir, false), 0);
	EQ_STR(volume_files(dir), "b");
	/* An interrupted move does not prevent the next use. */
	snprintf(whole, sizeof(whole), "%s/volumes/vol/copied/a", dir);
	EQ(fs_mkdirs(whole, 0755, &e), 0);
	EQ(use_volume(dir, false), 0);
	EQ_STR(volume_files(dir), "b");
	EQ(umount(data), 0);
	EQ(fs_remove_tree(dir, &e), 0);
}
