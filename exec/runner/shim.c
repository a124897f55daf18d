/*
 * shim.c - "swarm shim DIR": the supervisor of a container (see runner.h and
 * shim_proto.h). It is the subreaper of the container's processes, so it gets
 * the exit code. It outlives the daemon, and does little itself to stay small.
 *
 *   PREPARING -> CREATED -> RUNNING -> EXITED
 *       |            |
 *       +------------+-> FAILED   (or EXITED, when told to end)
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/host/cgroups.h"
#include "exec/runner/cleanup.h"
#include "exec/runner/refresh.h"
#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"
#include "exec/runner/shim_impl.h"
#include "exec/os/mem_trim.h"
#include "exec/os/clock.h"
#include "exec/os/spawn.h"

#define WAIT_FOR_PIDFD ((idtype_t)3) /* P_PIDFD, since glibc 2.36 */
#define DRAIN_MS 1000
/* poll() reports room in a socket only when most of it is free. */
#define HANDLER_LOOK_MS 200
#define COPY_AGAIN_MS 100
/* like Docker's shims: among the last ones to be killed */
#define OOM_SCORE "-998"

struct runtime
shim_runtime(const struct shim *s)
{
	return (struct runtime){
		.program = s->program,
		.run = s->run,
		.dir = s->dir,
		.id = s->id,
	};
}

/* ---- ending -------------------------------------------------------------- */

static void
fail(struct shim *s, const char *why)
{
	s->state.phase = SHIM_FAILED;
	snprintf(s->state.err, sizeof(s->state.err), "%s", why);
	s->state.finished_at = clock_wall_ns();
}

void
shim_signal(struct shim *s, int number)
{
	if (s->init_pidfd < 0)
		return;
	(void)syscall(SYS_pidfd_send_signal, s->init_pidfd, number, NULL, 0);
	shim_halt_signalled(s, number);
}

static void
end_unstarted(struct shim *s)
{
	s->state.err[0] = '\0';
	s->state.phase = SHIM_EXITED;
	s->state.exit_code = 128 + SIGKILL;
	s->state.finished_at = clock_wall_ns();
	shim_report_state(s);
	s->done = true;
}

/* ---- preparing ----------------------------------------------------------- */

static void
prepare_child(struct shim *s, int fd, pid_t shim, const struct net_hooks *net)
{
	const struct prepare p = {
		.dir = s->dir,
		.id = s->id,
		.run = s->run,
		.lock_fd = s->lock_fd,
		.net = net,
	};

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	if (getppid() != shim) /* the shim died before the prctl() */
		_exit(1);
	close(s->listen_fd);
	close(s->signal_fd);
	prepare_main(&p, fd);
	_exit(0);
}

static int
prepare_start(struct shim *s, const struct net_hooks *net)
{
	pid_t shim = getpid();
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
		return -errno;
	s->preparer = fork();
	if (s->preparer < 0)
		return -errno;
	if (s->preparer == 0) {
		close(pair[0]);
		prepare_child(s, pair[1], shim, net);
	}
	close(pair[1]);
	s->prepare_fd = pair[0];
	return 0;
}

/* Returns false if the process is not a child of this one. Then it is another
 * process with a reused PID. */
static bool
is_our_child(int pidfd)
{
	siginfo_t info;

	return waitid(WAIT_FOR_PIDFD, (id_t)pidfd, &info,
		      WEXITED | WNOHANG | WNOWAIT) == 0;
}

static void
take_container(struct shim *s, const struct prepared *p, int fds[3])
{
	s->state.phase = SHIM_CREATED;
	s->resolver = p->resolver;
	shim_output_open(s, p, fds);
	shim_attach_created(s);
	s->init_pidfd = spawn_pidfd(p->pid);
	if (s->init_pidfd >= 0 && !is_our_child(s->init_pidfd))
		fs_closep(&s->init_pidfd);
	/* it ended and was reaped before we received its PID */
	if (s->init_pidfd < 0) {
		snprintf(s->cannot_start, sizeof(s->cannot_start),
			 "the container's first process was killed before it "
			 "was started");
		return;
	}
	if (p->limits_memory)
		s->oom = cgroup_oom_watch(s->dir);
	s->state.pid = p->pid;
	s->state.pid_born = process_born(p->pid);
}

static void
take_prepared(struct shim *s, const struct prepared *p, int fds[3])
{
	s->root = mem_strdup(p->root);
	s->program = mem_strdup(p->runtime);
	s->stop_signal = p->stop_signal;
	switch (p->outcome) {
	case PREPARE_OK:
		take_container(s, p, fds);
		break;
	case PREPARE_CANNOT_START:
		memcpy(s->cannot_start, p->err, sizeof(s->cannot_start));
		s->state.phase = SHIM_CREATED;
		break;
	case PREPARE_FAILED:
		fail(s, p->err);
		s->done = true;
		break;
	}
}

static void
on_prepared(struct shim *s)
{
	struct prepared *p = mem_new(sizeof(*p));
	int fds[PREPARE_FDS_MAX] = { -1, -1, -1, -1, -1 };

	if (prepare_receive(s->prepare_fd, p, fds) < 0) {
		p->outcome = PREPARE_FAILED;
		snprintf(p->err, sizeof(p->err),
			 "the process that prepares the container was killed");
	}
	fs_closep(&s->prepare_fd);
	if (p->has_api)
		s->api_fd = fs_take(&fds[--p->fd_count]);
	if (p->copies_logs)
		s->copy.fd = fs_take(&fds[--p->fd_count]);
	take_prepared(s, p, fds);
	mem_free(p);
	/* if a stop was requested meanwhile, end the new container */
	if (!s->stopping)
		shim_report_state(s);
	else if (s->init_pidfd >= 0)
		shim_signal(s, SIGKILL);
	else
		end_unstarted(s);
}

/* ---- running the container ----------------------------------------------- */

static void
start_failed(struct shim *s, const struct err *e)
{
	snprintf(s->cannot_start, sizeof(s->cannot_start), "%s", e->msg);
	shim_signal(s, SIGKILL);
}

static void
start_container(struct shim *s)
{
	struct err e;

	if (s->state.phase != SHIM_CREATED || s->starter > 0 || s->fifo >= 0)
		return;
	if (s->cannot_start[0] != '\0') {
		fail(s, s->cannot_start);
		shim_report_state(s);
		s->done = true;
		return;
	}
	if (shim_start_begin(s, &e) < 0)
		start_failed(s, &e);
}

static void
now_it_runs(struct shim *s)
{
	s->state.phase = SHIM_RUNNING;
	s->state.started_at = clock_wall_ns();
	shim_hooks_post_start(s);
}

/* Called when the runtime's start command has ended. */
static void
on_started(struct shim *s, int code)
{
	struct runtime rt = shim_runtime(s);
	struct err e;

	s->starter = 0;
	if (code == 0) {
		now_it_runs(s);
		return;
	}
	(void)runtime_failed(&rt, "start", &e);
	start_failed(s, &e);
}

/* Called when the created process has been released through its FIFO. */
static void
on_fifo(struct shim *s)
{
	struct err e;

	if (shim_start_fifo(s, &e) == 0)
		now_it_runs(s);
	else
		start_failed(s, &e);
}

/* Stops the container. A container that was not started is killed
 * immediately. */
void
shim_stop(struct shim *s, int number, int64_t grace_ns)
{
	uint64_t now = clock_mono_ms();

	s->stopping = true;
	if (s->state.phase == SHIM_PREPARING) {
		/* its children die with it; the cleanup removes the rest */
		/* otherwise its result is already on the way */
		if (s->preparer > 0)
			(void)kill(s->preparer, SIGKILL);
		return;
	}
	if (s->state.phase == SHIM_CREATED && s->starter == 0 && s->fifo < 0) {
		if (s->state.pid == 0)
			end_unstarted(s);
		shim_signal(s, SIGKILL);
		return;
	}
	if (s->state.phase >= SHIM_EXITED)
		return;
	shim_hooks_pre_stop(s, number != 0 ? number : s->stop_signal, grace_ns);
	s->kill_ms = now + max_u64((uint64_t)(grace_ns / NS_PER_MS), 1);
}

/* Sidecars keep the network namespace alive. If the container was a VPN, their
 * traffic would now bypass it. */
static void
cut_off_followers(const struct shim *s)
{
	own_fd int dir = open(s->dir, O_PATH | O_DIRECTORY | O_CLOEXEC);

	if (faccessat(dir, FOLLOWED_FILE, F_OK, 0) == 0)
		s->net->unplug(s->id);
}

static void
on_init_exited(struct shim *s, int code)
{
	cut_off_followers(s);
	s->state.finished_at = clock_wall_ns();
	s->state.exit_code = code ?: s->has_failed_hook;
	s->state.oom_killed = cgroup_oom_killed(s->dir);
	/* In the host's PID namespace, the others do not end with it. */
	(void)cgroup_kill(s->dir);
	s->kill_ms = 0;
	fs_closep(&s->init_pidfd);
	shim_keep_dns(s, (int[]){ -1, -1 }); /* they keep the namespace */
	shim_output_make_room(s);
	s->drain_ms = clock_mono_ms() + DRAIN_MS;
}

/* The container's output has ended, or DRAIN_MS have passed. */
static void
finish(struct shim *s)
{
	shim_output_finish(s);
	s->drain_ms = 0;
	if (s->state.phase == SHIM_CREATED && s->cannot_start[0] != '\0')
		fail(s, s->cannot_start);
	else
		s->state.phase = SHIM_EXITED;
	shim_report_state(s);
	s->done = true;
}

static void
on_child(struct shim *s, pid_t pid, int status)
{
	int code = spawn_code(status);

	if (pid == s->preparer) {
		s->preparer = 0;
	} else if (pid == s->starter) {
		on_started(s, code);
	} else if (pid == s->state.pid && s->drain_ms == 0) {
		on_init_exited(s, code);
	} else {
		(void)shim_probe_exited(s, pid, code);
	}
}

/* The container's init may end before the runtime's start command, or both
 * simultaneously. Process the start command first, since the container was
 * started. */
static void
reap(struct shim *s)
{
	struct signalfd_siginfo info[4];
	pid_t init = 0;
	int init_status = 0;
	int status;
	pid_t pid;

	(void)!read(s->signal_fd, info, sizeof(info));
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid == s->state.pid) {
			init = pid;
			init_status = status;
		} else {
			on_child(s, pid, status);
		}
	}
	if (init == 0)
		return;
	if (s->fifo >= 0)
		on_fifo(s);
	if (s->starter > 0 && waitpid(s->starter, &status, 0) == s->starter)
		on_started(s, spawn_code(status));
	on_child(s, init, init_status);
}

/* ---- requests ------------------------------------------------------------ */

static void
accept_conn(struct shim *s)
{
	int fd =
		accept4(s->listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct ucred peer;
	socklen_t len = sizeof(peer);
	int slot = 0;

	if (fd < 0)
		return;
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0 ||
	    peer.uid != 0) {
		close(fd);
		return;
	}
	while (slot < SHIM_CONNS_MAX && s->conns[slot] >= 0)
		slot++;
	/* all in use: replace the oldest connection */
	if (slot == SHIM_CONNS_MAX) {
		shim_close_conn(s, &s->conns[0]);
		slot = 0;
	}
	s->conns[slot] = fd;
	shim_greet(s, fd);
}

static void
serve(struct shim *s, int conn, const struct shim_request *q, int *fds)
{
	switch ((enum shim_verb)q->verb) {
	case SHIM_HOLD:
		shim_halt_hold(s, &fds[0], q->time_ns);
		return;
	case SHIM_LEASE:
		shim_halt_lease(s, q);
		return;
	case SHIM_START:
		shim_halt_tick(s); /* the lease may have run out */
		start_container(s);
		return;
	case SHIM_STOP:
		shim_stop(s, q->signal, q->time_ns);
		return;
	case SHIM_PROBE:
		shim_probe_start(s, q);
		return;
	case SHIM_END:
		shim_attach_drop(s, false);
		shim_stop(s, SIGKILL, 0);
		return;
	case SHIM_ATTACH:
		shim_attach(s, conn, fds);
		return;
	case SHIM_SIZE:
		shim_attach_size(s, q->text_len > 0 ? q->text : "");
		return;
	case SHIM_CLOSE_INPUT:
		fs_closep(&s->stdin_fd);
		shim_attach_answer(s, conn, "");
		return;
	case SHIM_KEEP_DNS:
		shim_keep_dns(s, fds);
		return;
	case SHIM_GIVE_DNS:
		shim_give_dns(s, conn);
		return;
	}
	unreachable();
}

static void
read_conn(struct shim *s, int *fd)
{
	static struct shim_request q;
	int fds[2] = { -1, -1 };
	size_t count;
	ssize_t n = fd_receive(*fd, &q, sizeof(q), fds, ARRAY_LEN(fds), &count);

	if (n == -EAGAIN || n == -EINTR)
		return;
	if (n <= 0 || !shim_request_valid(&q, (size_t)n))
		shim_close_conn(s, fd);
	else
		serve(s, *fd, &q, fds);
	fs_closep(&fds[0]);
	fs_closep(&fds[1]);
}

/* ---- the loop ------------------------------------------------------------ */

enum {
	AT_LISTEN,
	AT_SIGNAL,
	AT_PREPARE,
	AT_FIFO,
	AT_COPY,
	AT_OOM,
	AT_EXTENSION,
	AT_CONN,
	AT_STREAM = AT_CONN + SHIM_CONNS_MAX,
	AT_PROBE = AT_STREAM + 2,
	AT_HOLD = AT_PROBE + SHIM_PROBES_MAX,
	AT_CLIENT = AT_HOLD + SHIM_HOLDS_MAX,
	AT_COUNT = AT_CLIENT + 2 * SHIM_CLIENTS_MAX,
};

static int
timeout_ms(const struct shim *s)
{
	uint64_t now = clock_mono_ms();
	uint64_t first = min_u64(shim_probe_deadline(s), shim_halt_deadline(s));

	first = min_u64(first, shim_resolver_deadline(s));
	if (s->kill_ms != 0)
		first = min_u64(first, s->kill_ms);
	if (s->kill_ms != 0 && s->dropped_signal != 0)
		first = min_u64(first, now + HANDLER_LOOK_MS);
	if (s->drain_ms != 0)
		first = min_u64(first, shim_output_drained_at(s));
	if (log_copy_is_late(&s->copy))
		first = min_u64(first, now + COPY_AGAIN_MS);
	if (first == UINT64_MAX)
		return -1;
	return first <= now ? 0 : (int)min_u64(first - now, 3600 * 1000);
}

static void
fill(const struct shim *s, struct pollfd *p)
{
	p[AT_LISTEN].fd = s->listen_fd;
	p[AT_SIGNAL].fd = s->signal_fd;
	p[AT_PREPARE].fd = s->prepare_fd;
	p[AT_FIFO].fd = s->fifo;
	p[AT_COPY].fd = s->copy.fd;
	p[AT_EXTENSION].fd = s->halt.extension_fd;
	for (int i = 0; i < SHIM_CONNS_MAX; i++)
		p[AT_CONN + i].fd = s->conns[i];
	for (int i = 0; i < 2; i++)
		p[AT_STREAM + i].fd = s->held[i] == 0 ? s->streams[i] : -1;
	for (int i = 0; i < SHIM_PROBES_MAX; i++)
		p[AT_PROBE + i].fd = s->probes[i].used ? s->probes[i].fd : -1;
	for (int i = 0; i < SHIM_HOLDS_MAX; i++)
		p[AT_HOLD + i].fd = s->halt.holds[i].fd;
	for (int i = 0; i < AT_COUNT; i++)
		p[i].events = POLLIN;
	p[AT_OOM] = (struct pollfd){ s->oom.fd, s->oom.events, 0 };
	if (log_copy_wants_room(&s->copy))
		p[AT_COPY].events |= POLLOUT;
	for (int i = 0; i < 2 * SHIM_CLIENTS_MAX; i++) {
		const struct shim_client *c = &s->clients[i / 2];

		p[AT_CLIENT + i].fd = c->late[i % 2] ? c->out[i % 2] : -1;
		p[AT_CLIENT + i].events = POLLOUT;
	}
}

static void
retry_clients(struct shim *s, const struct pollfd *p)
{
	bool read = false;

	for (int i = 0; i < 2 * SHIM_CLIENTS_MAX; i++)
		read |= p[AT_CLIENT + i].revents != 0;
	if (!read)
		return;
	shim_output_retry(s);
	if (s->drain_ms != 0)
		s->drain_ms = clock_mono_ms() + DRAIN_MS;
}

static void
dispatch(struct shim *s, const struct pollfd *p)
{
	for (int i = 0; i < 2; i++)
		if (p[AT_STREAM + i].revents)
			shim_output_read(s, i);
	retry_clients(s, p);
	if (p[AT_EXTENSION].revents)
		shim_extend_read(s);
	for (int i = 0; i < SHIM_HOLDS_MAX; i++)
		if (p[AT_HOLD + i].revents)
			shim_halt_release(&s->halt.holds[i], HOLD_KEPT);
	if (p[AT_COPY].revents)
		log_copy_ready(&s->copy);
	for (int i = 0; i < SHIM_PROBES_MAX; i++)
		if (p[AT_PROBE + i].revents && s->probes[i].fd >= 0)
			shim_probe_read(&s->probes[i]);
	if (p[AT_OOM].revents && cgroup_oom_heard(&s->oom))
		shim_report_event(s, SHIM_OOM, 0, 0);
	if (p[AT_PREPARE].revents)
		on_prepared(s);
	if (p[AT_FIFO].revents)
		on_fifo(s);
	if (p[AT_SIGNAL].revents)
		reap(s);
	for (int i = 0; i < SHIM_CONNS_MAX && !s->done; i++)
		if (p[AT_CONN + i].revents && s->conns[i] >= 0)
			read_conn(s, &s->conns[i]);
	if (p[AT_LISTEN].revents)
		accept_conn(s);
}

static void
tick(struct shim *s)
{
	uint64_t now = clock_mono_ms();

	shim_halt_tick(s);
	shim_probe_tick(s, now);
	shim_resolver_tick(s, now);
	if (log_copy_is_late(&s->copy))
		shim_output_retry(s);
	shim_hooks_repeat_signal(s);
	if (s->kill_ms != 0 && now >= s->kill_ms) {
		shim_signal(s, SIGKILL);
		s->kill_ms = 0;
	}
	if (s->drain_ms == 0 ||
	    (now < shim_output_drained_at(s) &&
	     (shim_output_is_late(s) || !shim_output_ended(s))))
		return;
	shim_attach_drop(s, true);
	finish(s);
}

static void
loop(struct shim *s)
{
	struct pollfd p[AT_COUNT];

	while (!s->done) {
		fill(s, p);
		if (poll(p, AT_COUNT, timeout_ms(s)) > 0)
			dispatch(s, p);
		tick(s);
	}
	shim_extend_drop(s);
	fence_close(&s->halt.fence);
}

/* ---- startup and cleanup ------------------------------------------------- */

static int
take_lock(struct shim *s)
{
	char path[PATH_MAX];
	struct err e;

	if (fs_path(path, sizeof(path), &e, "%s/lock", s->dir) < 0)
		return -ENAMETOOLONG;
	s->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (s->lock_fd < 0 || flock(s->lock_fd, LOCK_EX | LOCK_NB) < 0)
		return -errno;
	/* tells the cleaner which process to kill if we hang */
	if (dprintf(s->lock_fd, "%d %llu", (int)getpid(),
		    (unsigned long long)process_born(getpid())) < 0)
		return -EIO;
	return 0;
}

static void
be_unlikely_to_be_killed(void)
{
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	if (fd < 0)
		return;
	(void)!write(fd, OOM_SCORE, strlen(OOM_SCORE));
	close(fd);
}

static int
set_up(struct shim *s)
{
	const char *slash = strrchr(s->dir, '/');
	sigset_t set;

	/* DIR must have the form RUN/tasks/ID */
	if (slash == NULL || slash - s->dir < 7 ||
	    strncmp(slash - 6, "/tasks", 6) != 0)
		return -EINVAL;
	s->id = slash + 1;
	s->run = mem_strdup(s->dir);
	s->run[slash - s->dir - 6] = '\0';
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	umask(0022);
	if (chdir("/") < 0) /* do not keep the initial directory in use */
		return -errno;
	be_unlikely_to_be_killed();
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	if (sigprocmask(SIG_BLOCK, &set, NULL) < 0)
		return -errno;
	s->signal_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (s->signal_fd < 0)
		return -errno;
	(void)fcntl(s->listen_fd, F_SETFD, FD_CLOEXEC);
	return take_lock(s);
}

/* Removes everything that the host has of an ended container, except its
 * files. */
static void
release(struct shim *s)
{
	struct runtime rt = shim_runtime(s);

	/* If the preparation was interrupted, the runtime is not known, and the
	 * daemon's cleaner removes the rest. */
	if (s->program != NULL && s->program[0] != '\0')
		cleanup_release(&rt);
}

/* A copy waits for a reply from each writer, while the others are frozen. Each
 * request for a hold therefore gets a reply, or its sender gets an error. */
static void
refuse_holds(struct shim *s, int conn)
{
	struct shim_request q;
	int fds[2] = { -1, -1 };
	size_t count;
	ssize_t n;

	if (conn < 0 || shutdown(conn, SHUT_RD) < 0)
		return;
	while ((n = fd_receive(conn, &q, sizeof(q), fds, ARRAY_LEN(fds),
			       &count)) > 0) {
		if (shim_request_valid(&q, (size_t)n) && q.verb == SHIM_HOLD)
			shim_halt_hold(s, &fds[0], 0);
		fs_closep(&fds[0]);
		fs_closep(&fds[1]);
	}
}

static void
tear_down(struct shim *s)
{
	/* First: a client that tries again must not reach this process. */
	fs_closep(&s->listen_fd);
	for (int i = 0; i < SHIM_CONNS_MAX; i++) {
		refuse_holds(s, s->conns[i]);
		fs_closep(&s->conns[i]);
	}
	for (int i = 0; i < SHIM_HOLDS_MAX; i++)
		shim_halt_release(&s->halt.holds[i], HOLD_BROKEN);
	for (int i = 0; i < SHIM_PROBES_MAX; i++) {
		if (!s->probes[i].used)
			continue;
		fs_closep(&s->probes[i].fd);
		mem_free(s->probes[i].output);
	}
	shim_output_close(s);
	fs_closep(&s->fifo);
	fs_closep(&s->api_fd);
	fs_closep(&s->oom.fd);
	mem_free(s->run);
	mem_free(s->root);
	mem_free(s->program);
}

static int
supervise(const char *dir, const struct net_hooks *net)
{
	struct shim s = { .dir = dir, .net = net, .listen_fd = SHIM_LISTEN_FD };
	int r;

	s.prepare_fd = s.init_pidfd = s.stdin_fd = s.fifo = s.api_fd = -1;
	s.copy.fd = s.oom.fd = s.dns_fds[0] = s.dns_fds[1] = -1;
	s.streams[0] = s.streams[1] = -1;
	for (int i = 0; i < SHIM_CONNS_MAX; i++)
		s.conns[i] = -1;
	for (int i = 0; i < SHIM_CLIENTS_MAX; i++)
		s.clients[i] = (struct shim_client){ { -1, -1 }, -1, { 0 } };
	s.state = (struct shim_state){ .magic = SHIM_MAGIC,
				       .phase = SHIM_PREPARING };
	shim_halt_init(&s);
	r = set_up(&s);
	if (r == 0)
		r = prepare_start(&s, net);
	if (r < 0) {
		fprintf(stderr, "shim of %s: cannot start: %s\n", dir,
			strerror(-r));
		return 1;
	}
	shim_report_state(&s);
	mem_trim_shim();
	loop(&s);
	release(&s);
	tear_down(&s);
	return 0;
}

int
shim_main(int argc, char **argv, const struct net_hooks *net)
{
	if (argc >= 2 && strcmp(argv[1], "--cleanup") == 0) {
		(void)syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0);
		return cleanup_main(argc - 1, argv + 1);
	}
	if (argc == 3 && strcmp(argv[1], "--refresh") == 0)
		return refresh_main(argv[2]);
	if (argc != 2 || argv[1][0] != '/') {
		fprintf(stderr,
			"usage: swarm shim DIR (only the daemon runs this)\n");
		return 2;
	}
	(void)syscall(SYS_close_range, SHIM_LISTEN_FD + 1, ~0U, 0);
	/* exit() instead of return, see mem_trim.h */
	exit(supervise(argv[1], net));
}
