/*
 * runner_test.c - the runner with real shims, a real runtime and a real kernel.
 * Needs root. Usage: runner_test ROOTFS RUNTIME SCRATCH all|NAME. ROOTFS
 * contains busybox; test/host/runner.sh creates one.
 */
#include <sys/mount.h>

#include "test/host/runner_daemon.h"

/* ---- the tests ----------------------------------------------------------- */

static void
prints_and_exits(void)
{
	const char *argv[] = { "sh", "-c", "echo out; echo err >&2; exit 3",
			       NULL };
	struct container c;
	struct seen *s;

	container_setup(&c, argv);
	runner_order(d.runner, &c.order);
	OK(wait_for(RUNNER_PREPARED, c.id)->retries == 7);
	order(c.id, RUNNER_START);
	s = wait_for(RUNNER_STARTED, c.id);
	OK(s->r.pid > 1 && s->r.started_at > 0);
	s = wait_for(RUNNER_EXITED, c.id);
	OK(s->r.exit_code == 3 && s->r.finished_at >= s->r.started_at);
	OK(log_has(&c, "{\"log\":\"out\\n\",\"stream\":\"stdout\""));
	OK(log_has(&c, "{\"log\":\"err\\n\",\"stream\":\"stderr\""));
	remove_container(&c);
}

static void
unknown_images_are_asked_for(void)
{
	struct container c;

	container_setup(&c, sleep_argv);
	c.spec.image = "nowhere";
	runner_order(d.runner, &c.order);
	OK(wait_for(RUNNER_MISSING, c.id)->r.contents.count == 0);
	remove_container(&c);
}

static void
bad_starts_fail_when_started(void)
{
	const char *none[] = { "no-such-program", NULL };
	struct mount m = { .type = MOUNT_BIND,
			   .source = "/no/such/path",
			   .target = "/x" };
	struct container c;

	container_setup(&c, none);
	runner_order(d.runner, &c.order);
	wait_for(RUNNER_PREPARED, c.id);
	order(c.id, RUNNER_START);
	OK(strstr(wait_for(RUNNER_FAILED, c.id)->err, "no-such-program"));
	remove_container(&c);
	container_setup(&c, sleep_argv);
	c.spec.mounts.v = &m;
	c.spec.mounts.count = 1;
	runner_order(d.runner, &c.order);
	wait_for(RUNNER_PREPARED, c.id);
	order(c.id, RUNNER_START);
	OK(strstr(wait_for(RUNNER_FAILED, c.id)->err,
		  "bind source path does not exist: /no/such/path"));
	remove_container(&c);
	container_setup(&c, sleep_argv);
	c.spec.user = "nobody-here";
	runner_order(d.runner, &c.order);
	wait_for(RUNNER_PREPARED, c.id);
	order(c.id, RUNNER_START);
	OK(strstr(wait_for(RUNNER_FAILED, c.id)->err,
		  "unable to find user nobody-here"));
	remove_container(&c);
}

static void
stops_by_signal_then_by_force(void)
{
	const char *deaf[] = { "sh", "-c",
			       "trap '' TERM; echo up; sleep 1000 & wait",
			       NULL };
	const char *polite[] = { "sh", "-c",
				 "trap 'exit 5' USR1; echo up; "
				 "sleep 1000 & wait",
				 NULL };
	struct container c;

	container_setup(&c, polite);
	c.spec.stop_signal = "SIGUSR1";
	run_container(&c);
	wait_until_up(&c);
	stop(c.id, NULL, 10 * NS_PER_S);
	OK(wait_for(RUNNER_EXITED, c.id)->r.exit_code == 5);
	/* stopping it again reports its end again */
	stop(c.id, NULL, NS_PER_S);
	(void)wait_for(RUNNER_EXITED, c.id);
	remove_container(&c);
	container_setup(&c, deaf);
	run_container(&c);
	wait_until_up(&c);
	stop(c.id, "TERM", 200 * NS_PER_MS);
	OK(wait_for(RUNNER_EXITED, c.id)->r.exit_code == 137);
	remove_container(&c);
}

static void
stops_what_never_started(void)
{
	struct container c;

	container_setup(&c, sleep_argv);
	runner_order(d.runner, &c.order);
	wait_for(RUNNER_PREPARED, c.id);
	stop(c.id, NULL, NS_PER_S);
	(void)wait_for(RUNNER_EXITED, c.id);
	remove_container(&c);
	container_setup(&c, sleep_argv);
	runner_order(d.runner, &c.order);
	stop(c.id, NULL, NS_PER_S); /* while it is being prepared */
	(void)wait_for(RUNNER_EXITED, c.id);
	remove_container(&c);
	container_setup(&c, sleep_argv);
	runner_order(d.runner, &c.order);
	remove_container(&c);
}

static void
probe(const struct container *c, const char **argv, uint64_t id,
      int64_t timeout_ns)
{
	struct runner_order o = {
		.verb = RUNNER_PROBE,
		.task_id = c->id,
		.probe_id = id,
		.timeout_ns = timeout_ns,
		.argv = { .v = argv },
	};

	while (argv[o.argv.count] != NULL)
		o.argv.count++;
	runner_order(d.runner, &o);
}

static void
probes_report_code_output_and_timeout(void)
{
	const char *good[] = { "sh", "-c", "echo fine $FOO; exit 4", NULL };
	const char *slow[] = { "sleep", "1000", NULL };
	const char *loud[] = { "sh", "-c", "yes | head -c 100000", NULL };
	struct seen *s;
	struct container c;

	container_setup(&c, sleep_argv);
	run_container(&c);
	probe(&c, slow, 2, 300 * NS_PER_MS);
	probe(&c, good, 1, 10 * NS_PER_S);
	for (int i = 0; i < 2; i++) { /* in any order on a busy machine */
		s = wait_for(RUNNER_PROBED, c.id);
		OK(s->r.probe_id == 1 || s->r.probe_id == 2);
		OK(s->r.timed_out == (s->r.probe_id == 2));
		if (s->r.probe_id == 2)
			continue;
		OK(s->r.exit_code == 4 && strcmp(s->err, "fine bar\n") == 0);
	}
	probe(&c, loud, 3, 10 * NS_PER_S);
	s = wait_for(RUNNER_PROBED, c.id);
	OK(s->r.exit_code == 0 && strlen(s->err) == 4096);
	remove_container(&c);
}

/* Creates a slow runtime, as any is on a busy host. */
static void
slow_runtime(char path[PATH_MAX])
{
	char text[PATH_MAX + 100];
	struct err e;

	snprintf(path, PATH_MAX, "%s/slow-runtime", scratch);
	snprintf(text, sizeof(text),
		 "#!/bin/sh\n"
		 "case \" $* \" in *' exec '*) /bin/sleep 3 ;; esac\n"
		 "exec %s \"$@\"\n",
		 d.runtime);
	OK(fs_write(path, text, strlen(text), 0700, &e) == 0);
	d.runtime = path;
}

static void
a_probes_time_begins_with_its_command(void)
{
	const char *good[] = { "sh", "-c", "exit 4", NULL };
	const char *slow[] = { "sleep", "1000", NULL };
	char runtime[PATH_MAX];
	struct seen *s;
	struct container c;

	daemon_end();
	slow_runtime(runtime);
	daemon_start();
	container_setup(&c, sleep_argv);
	run_container(&c);
	probe(&c, good, 1, 2 * NS_PER_S);
	s = wait_for(RUNNER_PROBED, c.id);
	OK(!s->r.timed_out && s->r.exit_code == 4);
	probe(&c, slow, 2, 500 * NS_PER_MS);
	OK(wait_for(RUNNER_PROBED, c.id)->r.timed_out);
	remove_container(&c);
	daemon_end();
	daemon_start();
}

static void
killed_containers_exit_137(void)
{
	struct container c;
	int64_t pid;

	container_setup(&c, sleep_argv);
	pid = run_container(&c);
	kill((pid_t)pid, SIGKILL);
	OK(wait_for(RUNNER_EXITED, c.id)->r.exit_code == 137);
	remove_container(&c);
}

static void
a_killed_shims_container_is_killed(void)
{
	struct container c;
	struct seen *s;
	int64_t pid;

	container_setup(&c, sleep_argv);
	pid = run_container(&c);
	kill(shim_of(&c), SIGKILL);
	s = wait_for(RUNNER_EXITED, c.id);
	OK(s->r.exit_code == 137);
	OK(strstr(s->err, "supervisor was killed") != NULL);
	OK(!is_alive(pid));
	remove_container(&c);
}

static void
killed_shims_leave_nothing_behind(void)
{
	/* kills at different times of preparing and starting */
	for (int i = 0; i < 20; i++) {
		struct timespec t = { 0, i * 2 * NS_PER_MS };
		struct container c;

		container_setup(&c, sleep_argv);
		runner_order(d.runner, &c.order);
		(void)nanosleep(&t, NULL);
		order(c.id, RUNNER_START);
		if (shim_of(&c) > 1)
			kill(shim_of(&c), SIGKILL);
		remove_container(&c);
		nothing_is_left();
	}
}

static void
the_next_daemon_adopts_containers(void)
{
	const char *talk[] = { "sh", "-c",
			       "while :; do echo tick; sleep 0.05; done",
			       NULL };
	const char *quick[] = { "sh", "-c", "exit 9", NULL };
	struct container running, ended, created;
	struct seen *s;
	int64_t pid;

	container_setup(&running, talk);
	container_setup(&ended, quick);
	container_setup(&created, sleep_argv);
	pid = run_container(&running);
	run_container(&ended);
	wait_for(RUNNER_EXITED, ended.id);
	runner_order(d.runner, &created.order);
	wait_for(RUNNER_PREPARED, created.id);
	daemon_end();

	daemon_start();
	runner_scan(d.runner);
	wait_for(RUNNER_SCANNED, NULL);
	s = find_seen(RUNNER_FOUND, running.id);
	OK(s && s->r.phase == RUNNER_PHASE_RUNNING && s->r.pid == pid);
	OK(s->retries == 7 && s->r.started_at > 0);
	s = find_seen(RUNNER_FOUND, ended.id);
	OK(s && s->r.phase == RUNNER_PHASE_EXITED && s->r.exit_code == 9);
	s = find_seen(RUNNER_FOUND, created.id);
	OK(s && s->r.phase == RUNNER_PHASE_CREATED);
	order(created.id, RUNNER_START);
	wait_for(RUNNER_STARTED, created.id);
	stop(running.id, NULL, NS_PER_S);
	s = wait_for(RUNNER_EXITED, running.id);
	OK(s->r.pid == pid && s->r.exit_code == 137 + 0);
	OK(log_has(&running, "tick"));
	remove_container(&running);
	remove_container(&ended);
	remove_container(&created);
}

static void
containers_that_died_meanwhile_are_reported(void)
{
	struct container c;
	int64_t pid;

	container_setup(&c, sleep_argv);
	pid = run_container(&c);
	daemon_end();
	kill(shim_of(&c), SIGKILL);
	daemon_start();
	runner_scan(d.runner);
	wait_for(RUNNER_SCANNED, NULL);
	OK(find_seen(RUNNER_FOUND, c.id)->r.phase == RUNNER_PHASE_GONE);
	remove_container(&c);
	OK(!is_alive(pid));
}

/* A stopped shim stands for one that compresses a large log: only its state
 * file can be read. */
static void
busy_shims_keep_their_containers(void)
{
	struct container c;
	struct seen *s;
	int64_t pid;
	pid_t shim;

	container_setup(&c, sleep_argv);
	pid = run_container(&c);
	daemon_end();
	shim = shim_of(&c);
	kill(shim, SIGSTOP);
	daemon_start();
	runner_scan(d.runner);
	wait_for(RUNNER_SCANNED, NULL);
	s = find_seen(RUNNER_FOUND, c.id);
	OK(s && s->r.phase == RUNNER_PHASE_RUNNING && s->r.pid == pid);
	kill(shim, SIGCONT);
	stop(c.id, NULL, NS_PER_S); /* the shim answers again */
	s = wait_for(RUNNER_EXITED, c.id);
	OK(s->r.pid == pid && s->err[0] == '\0');
	remove_container(&c);
}

/* Simulates a power failure: RUN is lost. */
static void
files_survive_the_host_until_they_are_removed(void)
{
	const char *argv[] = { "sh", "-c", "echo up; sleep 1000", NULL };
	struct container c;
	struct seen *s;
	struct err e;
	int64_t pid;

	container_setup(&c, argv);
	pid = run_container(&c);
	wait_until_up(&c);
	daemon_end();
	kill(shim_of(&c), SIGKILL);
	kill((pid_t)pid, SIGKILL);
	OK(fs_remove_tree(d.run, &e) == 0);
	daemon_start();
	runner_scan(d.runner);
	wait_for(RUNNER_SCANNED, NULL);
	s = find_seen(RUNNER_FOUND, c.id);
	OK(s && s->r.phase == RUNNER_PHASE_FILES);
	OK(log_has(&c, "up"));
	remove_container(&c);
}

static void
files_of_former_tasks_are_removed_one_by_one(void)
{
	struct container containers[5];
	char path[PATH_MAX];
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(containers); i++) {
		container_setup(&containers[i], sleep_argv);
		OK(fs_path(path, sizeof(path), &e, "%s/containers/%s/upper",
			   d.root, containers[i].id) == 0);
		OK(fs_mkdirs(path, 0700, &e) == 0);
	}
	for (size_t i = 0; i < ARRAY_LEN(containers); i++)
		order(containers[i].id, RUNNER_REMOVE);
	/* only the running cleaner has a directory in RUN */
	OK(entries_in(d.run, "tasks") <= 1);
	OK(entries_in(d.root, "containers") >= ARRAY_LEN(containers) - 1);
	for (size_t i = 0; i < ARRAY_LEN(containers); i++)
		wait_for(RUNNER_REMOVED, containers[i].id);
}

static void
failed_removals_are_reported_and_can_be_repeated(void)
{
	char path[PATH_MAX];
	struct container c;
	struct err e;

	container_setup(&c, sleep_argv);
	run_container(&c);
	OK(fs_path(path, sizeof(path), &e, "%s/containers/%s/busy", d.root,
		   c.id) == 0);
	OK(fs_mkdirs(path, 0700, &e) == 0);
	OK(mount("none", path, "tmpfs", 0, NULL) == 0);
	for (int i = 0; i < 2; i++) {
		order(c.id, RUNNER_REMOVE);
		wait_for(RUNNER_FAILED, c.id);
		OK(find_seen(RUNNER_REMOVED, c.id) == NULL);
	}
	OK(umount(path) == 0);
	remove_container(&c);
}

static void
terminals_and_inits_work(void)
{
	const char *tty[] = { "sh", "-c", "tty; echo $TERM", NULL };
	const char *ps[] = { "sh", "-c", "cat /proc/1/cmdline; exit 6", NULL };
	struct container c;

	container_setup(&c, tty);
	c.spec.tty = true;
	run_container(&c);
	wait_for(RUNNER_EXITED, c.id);
	OK(log_has(&c, "/dev/pts/0"));
	OK(log_has(&c, "xterm\\r\\n"));
	remove_container(&c);
/* a sanitized binary needs libraries that are not in the container */
#ifdef SWARM_SANITIZED
	return;
#endif
	container_setup(&c, ps);
	c.spec.init = YES;
	run_container(&c);
	OK(wait_for(RUNNER_EXITED, c.id)->r.exit_code == 6);
	OK(log_has(&c, "/sbin/docker-init"));
	remove_container(&c);
}

static void
volumes_are_filled_and_kept(void)
{
	const char *argv[] = { "sh", "-c",
			       "cat /data/file; echo more >> /data/file; "
			       "mount | grep -c /tmpfs",
			       NULL };
	struct mount m[] = {
		{ .type = MOUNT_VOLUME, .source = "vol", .target = "/data" },
		{ .type = MOUNT_TMPFS, .target = "/tmpfs" },
	};
	struct container c;

	for (int i = 0; i < 2; i++) {
		container_setup(&c, argv);
		c.spec.mounts.v = m;
		c.spec.mounts.count = 2;
		run_container(&c);
		OK(wait_for(RUNNER_EXITED, c.id)->r.exit_code == 0);
		OK(log_has(&c, "hello"));
		OK(i == 0 || log_has(&c, "more"));
		remove_container(&c);
	}
}

static void
out_of_memory_is_reported(void)
{
	const char *argv[] = { "sh", "-c",
			       "x=$(head -c 100000000 /dev/zero | tr '\\0' x)",
			       NULL };
	struct resource_limits limits = { .memory_bytes = 8 << 20 };
	struct resource_requirements res = { .limits = &limits };
	struct seen *s;
	struct container c;

	container_setup(&c, argv);
	c.task.spec.resources = &res;
	run_container(&c);
	s = wait_for(RUNNER_EXITED, c.id);
	OK(s->r.exit_code != 0 && s->r.oom_killed);
	remove_container(&c);
}

static void
many_containers_at_once(void)
{
	struct container *containers = calloc(30, sizeof(*containers));

	check(containers != NULL);
	for (int i = 0; i < 30; i++) {
		container_setup(&containers[i], sleep_argv);
		runner_order(d.runner, &containers[i].order);
	}
	for (int i = 0; i < 30; i++) {
		wait_for(RUNNER_PREPARED, containers[i].id);
		order(containers[i].id, RUNNER_START);
	}
	for (int i = 0; i < 30; i++)
		wait_for(RUNNER_STARTED, containers[i].id);
	for (int i = 0; i < 30; i++)
		order(containers[i].id, RUNNER_REMOVE);
	for (int i = 0; i < 30; i++)
		wait_for(RUNNER_REMOVED, containers[i].id);
	free(containers);
}

/* Does something random to one of the containers and ignores the result. */
static void
do_anything(struct container *containers, size_t count)
{
	struct container *c = &containers[rand_next(&seed) % count];
	struct shim_state s;
	char dir[PATH_MAX];
	struct err e;

	(void)fs_path(dir, sizeof(dir), &e, "%s/tasks/%s", d.run, c->id);
	switch (rand_next(&seed) % 8) {
	case 0:
	case 1:
		container_setup(c, sleep_argv);
		runner_order(d.runner, &c->order);
		return;
	case 2:
	case 3:
		order(c->id, RUNNER_START);
		return;
	case 4:
		stop(c->id, NULL, 10 * NS_PER_MS);
		return;
	case 5:
		order(c->id, RUNNER_REMOVE);
		return;
	case 6:
		if (shim_of(c) > 1)
			kill(shim_of(c), SIGKILL);
		return;
	case 7:
		if (shim_state_read(dir, &s, &e) == 0 && s.pid > 1 &&
		    process_born(s.pid) == s.pid_born)
			kill((pid_t)s.pid, SIGKILL);
		return;
	}
}

/* Runs the loop n times, with short random pauses. */
static void
go_round(int n)
{
	for (int i = 0; i < n; i++) {
		struct timespec t = { 0, (long)(rand_next(&seed) % 4) *
						 NS_PER_MS };

		(void)nanosleep(&t, NULL);
		ev_run(d.loop, EVRUN_NOWAIT);
	}
}

static void
remove_all_there_is(void)
{
	daemon_end();
	daemon_start();
	d.forgetful = false;
	runner_scan(d.runner);
	wait_for(RUNNER_SCANNED, NULL);
	for (size_t i = 0; i < d.id_count; i++)
		order(d.ids[i], RUNNER_REMOVE);
	for (size_t i = 0; i < d.id_count; i++)
		wait_for(RUNNER_REMOVED, d.ids[i]);
}

static void
random_operations_leave_nothing(void)
{
	struct container containers[6];

	printf("# seed %llu\n", (unsigned long long)seed);
	for (size_t i = 0; i < ARRAY_LEN(containers); i++)
		container_setup(&containers[i], sleep_argv);
	d.forgetful = true;
	for (int i = 0; i < 200; i++) {
		if (i % 40 == 39) { /* like kill -9 of the daemon */
			daemon_end();
			daemon_start();
			runner_scan(d.runner);
			wait_for(RUNNER_SCANNED, NULL);
		}
		do_anything(containers, ARRAY_LEN(containers));
		go_round(3);
	}
	remove_all_there_is();
}

static const struct {
	const char *name;
	void (*run)(void);
} tests[] = {
#define TEST(f)                                                                \
	{                                                                      \
#f, f                                                          \
	}
	TEST(prints_and_exits),
	TEST(unknown_images_are_asked_for),
	TEST(bad_starts_fail_when_started),
	TEST(stops_by_signal_then_by_force),
	TEST(stops_what_never_started),
	TEST(probes_report_code_output_and_timeout),
	TEST(a_probes_time_begins_with_its_command),
	TEST(killed_containers_exit_137),
	TEST(a_killed_shims_container_is_killed),
	TEST(killed_shims_leave_nothing_behind),
	TEST(the_next_daemon_adopts_containers),
	TEST(containers_that_died_meanwhile_are_reported),
	TEST(busy_shims_keep_their_containers),
	TEST(files_survive_the_host_until_they_are_removed),
	TEST(files_of_former_tasks_are_removed_one_by_one),
	TEST(failed_removals_are_reported_and_can_be_repeated),
	TEST(terminals_and_inits_work),
	TEST(volumes_are_filled_and_kept),
	TEST(out_of_memory_is_reported),
	TEST(many_containers_at_once),
	TEST(random_operations_leave_nothing),
};

static int
run_one(size_t i)
{
	int status = 0;
	pid_t pid = fork();

	if (pid == 0) {
		test_name = tests[i].name;
		seed = (uint64_t)getpid();
		alarm(100);
		snprintf(d.root, sizeof(d.root), "%s/%zu/root", scratch, i);
		snprintf(d.run, sizeof(d.run), "%s/%zu/run", scratch, i);
		daemon_start();
		tests[i].run();
		nothing_is_left();
		daemon_end();
		exit(0);
	}
	(void)waitpid(pid, &status, 0);
	printf("%s %s\n", status == 0 ? "ok" : "not ok", tests[i].name);
	return status != 0;
}

int
main(int argc, char **argv)
{
	int r = daemon_main(argc, argv);
	int bad = 0;

	for (size_t i = 0; r < 0 && i < sizeof(tests) / sizeof(tests[0]); i++)
		if (strcmp(argv[4], "all") == 0 ||
		    strstr(tests[i].name, argv[4]) != NULL)
			bad += run_one(i);
	return r < 0 ? bad != 0 : r;
}
