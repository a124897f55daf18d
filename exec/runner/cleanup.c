/* cleanup.c - see cleanup.h. */
#include "exec/runner/cleanup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "exec/host/cgroups.h"
#include "exec/log/kept.h"
#include "exec/mount/secret_files.h"
#include "exec/os/fs.h"
#include "exec/runner/kept_layer.h"
#include "exec/runner/shim_proto.h"
#include "exec/mount/volumes.h"
#include "exec/os/clock.h"
#include "exec/os/spawn.h"

#define STEP_MS 5
#define TRIES_MAX 2000 /* 10 s in total */
/* after 2 s, kill a supervisor that still holds the lock */
#define TRIES_BEFORE_KILL 400
/* The PARENT (see cgroups.h) of the unit that is installed with the program. */
#define UNIT_PARENT "/swarm.slice/swarm"

static void
wait_a_step(void)
{
	const struct timespec t = { 0, STEP_MS * NS_PER_MS };

	(void)nanosleep(&t, NULL);
}

/* The runtime has the directory RUN/runc/ID as long as the container exists. */
static bool
runtime_knows(const struct runtime *rt)
{
	char path[PATH_MAX];
	struct err e;

	return fs_path(path, sizeof(path), &e, "%s/runc/%s", rt->run, rt->id) ==
		       0 &&
	       fs_exists(path);
}

void
cleanup_release(const struct runtime *rt)
{
	const char *plain[] = { "delete", rt->id, NULL };
	const char *force[] = { "delete", "--force", rt->id, NULL };
	char path[PATH_MAX];
	struct err e;

	if (runtime_knows(rt))
		(void)runtime_run(rt, plain);
	if (runtime_knows(rt))
		(void)runtime_run(rt, force);
	if (runtime_knows(rt) && /* the runtime cannot read its own record */
	    fs_path(path, sizeof(path), &e, "%s/runc/%s", rt->run, rt->id) == 0)
		(void)fs_remove_tree(path, &e);
	cgroup_remove(rt->dir);
	volumes_release(rt->run, rt->dir);
}

/* Checks the start time after opening the pidfd, so that a reused PID is not
 * killed. */
static void
kill_born(int64_t pid, uint64_t born)
{
	own_fd int pidfd = spawn_pidfd((pid_t)pid);

	if (pidfd >= 0 && process_born(pid) == born)
		(void)syscall(SYS_pidfd_send_signal, pidfd, SIGKILL, NULL, 0);
}

static void
kill_init(const char *dir)
{
	struct shim_state s;
	struct err e;

	if (shim_state_read(dir, &s, &e) == 0 && s.pid > 1)
		kill_born(s.pid, s.pid_born);
}

/* Kills the holder of the lock. If the shim has died, that can only be the
 * process that prepares the container. */
static void
kill_holder(int lock_fd)
{
	char text[48] = { 0 };
	char *space;
	uint64_t pid, born;

	if (pread(lock_fd, text, sizeof(text) - 1, 0) <= 0)
		return;
	space = strchr(text, ' ');
	if (space == NULL)
		return;
	*space = '\0';
	if (str_to_u64(text, &pid) && str_to_u64(space + 1, &born) && pid > 1 &&
	    pid <= INT_MAX)
		kill_born((int64_t)pid, born);
}

/*
 * Waits until no process of the container is left and none can be started any
 * more: the lock is held by the shim, by the process that prepares the
 * container, and by the runtime while it creates it.
 */
static int
wait_for_silence(const char *dir, int *ret_lock)
{
	char path[PATH_MAX];
	struct err e;
	own_fd int lock = -1;

	if (fs_path(path, sizeof(path), &e, "%s/lock", dir) < 0)
		return -ENAMETOOLONG;
	lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (lock < 0)
		return -errno;
	for (int i = 0; i < TRIES_MAX; i++) {
		bool held = flock(lock, LOCK_EX | LOCK_NB) < 0;
		unsigned killed;

		kill_init(dir);
		killed = cgroup_kill(dir);
		if (!held && killed == 0) {
			*ret_lock = fs_take(&lock);
			return 0;
		}
		if (held && i == TRIES_BEFORE_KILL)
			kill_holder(lock);
		wait_a_step();
	}
	return -ETIMEDOUT;
}

static int
mark_as_ended(const char *dir)
{
	struct shim_state s = { 0 };
	struct err e;

	if (shim_state_read(dir, &s, &e) < 0)
		s.magic = SHIM_MAGIC;
	if (s.phase == SHIM_EXITED || s.phase == SHIM_FAILED)
		return 0;
	s.phase = SHIM_EXITED;
	s.exit_code = 128 + SIGKILL;
	s.finished_at = clock_wall_ns();
	snprintf(s.err, sizeof(s.err), "supervisor was killed");
	return shim_state_write(dir, &s, &e);
}

/* Removes the task's directory in RUN last. If something fails before, the
 * daemon finds it and starts another cleanup. */
static int
remove_files(const char *dir, const char *root, const char *id, bool reset)
{
	char path[PATH_MAX];
	struct err e;
	int r = fs_path(path, sizeof(path), &e, "%s/containers/%s", root, id);

	if (r == 0 && !reset)
		r = fs_remove_tree(path, &e);
	if (r == 0)
		r = fs_remove_tree(dir, &e);
	if (r < 0)
		fprintf(stderr, "cannot clean up after task %s: %s\n", id,
			e.msg);
	return r;
}

/* A log that cannot be kept, as on a full disk, does not hold up the removal.
 */
static void
keep_log(const char *root, const char *id, char *owner)
{
	const char *service = strsep(&owner, "/");
	const char *service_id = str_or(strsep(&owner, "/"), "");
	struct kept_log k = { 0 };
	struct err e;

	if (!id_valid(service_id) || !id_valid(id))
		return;
	memcpy(k.service_id, service_id, sizeof(k.service_id));
	memcpy(k.task_id, id, sizeof(k.task_id));
	(void)str_to_u64(str_or(owner, ""), &k.slot); /* or it has none */
	if (kept_add(root, service, &k, &e) < 0)
		fprintf(stderr, "cannot keep the log of task %s: %s\n", id,
			e.msg);
}

/* Nor does a layer. volumes has the arguments after OWNER. */
static void
keep_files(const char *root, struct kept_layer_source from, const char *owner,
	   char *const *volumes)
{
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	from.service = arena_strndup(&a, owner, strcspn(owner, "/"));
	if (*volumes != NULL)
		(void)str_to_u64(*volumes++, &from.ran_s); /* or it is 0 */
	for (; volumes[0] != NULL && volumes[1] != NULL; volumes += 2)
		from.volumes =
			kvs_with(&from.volumes, &a, volumes[0], volumes[1]);
	if ((from.has_layer || from.volumes.count > 0) &&
	    kept_layer_add(root, &from, (uint64_t)(clock_wall_ns() / NS_PER_S),
			   &e) < 0)
		fprintf(stderr, "cannot keep the files of task %s: %s\n",
			from.task_id, e.msg);
}

int
cleanup_main(int argc, char **argv)
{
	own_fd int lock = -1;
	char run[PATH_MAX];
	struct runtime rt = { .run = run };
	const char *slash;
	struct err e;
	int r;

	if (argc < 5 || (slash = strrchr(argv[1], '/')) == NULL ||
	    slash - argv[1] < 7)
		return 2;
	if (fs_path(run, sizeof(run), &e, "%.*s", (int)(slash - argv[1] - 6),
		    argv[1]) < 0)
		return 2;
	rt.program = argv[3];
	rt.dir = argv[1];
	rt.id = slash + 1;
	/* the directory is removed last, so there is nothing left to do */
	if (!fs_exists(rt.dir))
		return 0;
	r = wait_for_silence(rt.dir, &lock);
	if (r < 0) {
		fprintf(stderr, "cannot clean up after task %s: %s\n", rt.id,
			strerror(-r));
		return 1;
	}
	cleanup_release(&rt);
	if (strcmp(argv[4], "keep") == 0)
		return mark_as_ended(rt.dir) < 0;
	if (argc > 5)
		keep_files(argv[2],
			   (struct kept_layer_source){
				   .task_id = rt.id,
				   .has_layer = str_eq(argv[4], "retire") },
			   argv[5], argv + 6);
	if (argc > 5)
		keep_log(argv[2], rt.id, argv[5]);
	return remove_files(rt.dir, argv[2], rt.id,
			    strcmp(argv[4], "reset") == 0) < 0;
}

static int
clean_task(const char *run, const char *id, const char *runtime, struct err *e)
{
	own_fd int lock = -1;
	char dir[PATH_MAX];
	int r = fs_path(dir, sizeof(dir), e, "%s/tasks/%s", run, id);

	if (r < 0)
		return r;
	r = wait_for_silence(dir, &lock);
	if (r < 0)
		return err_set(e, r, "cannot clean up after task %s: %s", id,
			       strerror(-r));
	cleanup_release(&(struct runtime){
		.program = runtime, .run = run, .dir = dir, .id = id });
	return fs_remove_tree(dir, e);
}

int
cleanup_all(const char *run, const char *runtime, struct err *e)
{
	char path[PATH_MAX];
	struct dirent *d;
	DIR *dir;
	int r = fs_path(path, sizeof(path), e, "%s/tasks", run);

	if (r < 0)
		return r;
	dir = opendir(path);
	while (r == 0 && dir != NULL && (d = readdir(dir)) != NULL)
		if (id_valid(d->d_name))
			r = clean_task(run, d->d_name, runtime, e);
	if (dir != NULL)
		closedir(dir);
	secret_files_close(run);
	if (r == 0)
		cgroup_remove_parent(UNIT_PARENT);
	return r;
}
