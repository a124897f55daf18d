/* host_down.c - see host_down.h. The containers' supervisors do the work: they
 * send each container's stop signal, and SIGKILL when its time is up. */
#include "exec/runner/host_down.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "exec/os/fs.h"
#include "exec/host/host.h"
#include "exec/oci/order.h"
#include "exec/os/pass_fd.h"
#include "exec/oci/runtime.h"
#include "exec/runner/shim_proto.h"
#include "exec/os/clock.h"
#include "exec/os/spawn.h"

#define DAEMON_WAIT_MS 5000
#define DAEMON_WAITS_MAX 720
#define EXTRA_MS 5000 /* for the supervisors' cleanup */

struct options {
	const char *run;
	bool if_stopping;
};

/* ---- the state of the host ----------------------------------------------- */

/* Uses the printed state: the exit status does not distinguish "stopping" from
 * other states. */
static bool
host_is_stopping(void)
{
	const char *argv[] = { "/bin/systemctl", "is-system-running", NULL };
	char word[32] = "";
	struct err e;
	pid_t pid;
	int p[2];

	if (access(argv[0], X_OK) < 0)
		argv[0] = "/usr/bin/systemctl";
	if (pipe2(p, O_CLOEXEC) < 0)
		return false;
	pid = spawn(argv,
		    &(struct spawn){ .fds = { -1, p[1], -1 },
				     .death_signal = SIGKILL },
		    &e);
	close(p[1]);
	if (pid > 0) {
		(void)!read(p[0], word, sizeof(word) - 1);
		(void)spawn_wait(pid);
	}
	close(p[0]);
	return str_starts(word, "stopping");
}

/* Extends the unit's stop timeout. Otherwise systemd would kill this
 * command. */
static void
ask_for_time(int64_t ns)
{
	char text[64];
	struct err e;

	snprintf(text, sizeof(text), "EXTEND_TIMEOUT_USEC=%lld",
		 (long long)(ns / 1000 + 2 * EXTRA_MS * 1000));
	if (host_notify(text, &e) < 0)
		fprintf(stderr,
			"cannot ask systemd for more time to stop: %s\n",
			e.msg);
}

/* ---- the daemon ---------------------------------------------------------- */

/* Returns a socket, or -1. */
static int
connect_to_daemon(const char *run)
{
	struct sockaddr_un at = { .sun_family = AF_UNIX };
	own_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (snprintf(at.sun_path, sizeof(at.sun_path), "%s/swarm.sock", run) >=
		    (int)sizeof(at.sun_path) ||
	    fd < 0 || connect(fd, (struct sockaddr *)&at, sizeof(at)) < 0)
		return -1;
	return fs_take(&fd);
}

pid_t
host_down_daemon(const char *run)
{
	own_fd int fd = connect_to_daemon(run);
	struct ucred peer;
	socklen_t len = sizeof(peer);

	if (fd < 0 || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0)
		return 0;
	return peer.pid;
}

static bool
daemon_answers(const char *run)
{
	static const char ping[] = "GET /_ping HTTP/1.1\r\nHost: swarm\r\n\r\n";
	own_fd int fd = connect_to_daemon(run);

	return fd >= 0 && send(fd, ping, strlen(ping), MSG_NOSIGNAL) > 0 &&
	       poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, DAEMON_WAIT_MS) == 1;
}

/* The PID comes from systemd or from the daemon's socket. SIGPWR tells the
 * daemon that the host is shutting down. While it answers, it is sending the
 * last sync to its standbys, for which it has its own limits. */
static void
end_daemon(const char *run)
{
	const char *given = getenv("MAINPID");
	struct pollfd ended = { .events = POLLIN };
	own_fd int fd = -1;
	uint64_t pid = 0;

	if (given == NULL || !str_to_u64(given, &pid))
		pid = (uint64_t)host_down_daemon(run);
	if (pid <= 1 || pid > INT_MAX)
		return;
	fd = spawn_pidfd((pid_t)pid);
	if (fd < 0)
		return;
	ended.fd = fd;
	(void)syscall(SYS_pidfd_send_signal, fd, SIGPWR, NULL, 0);
	for (int i = 0; poll(&ended, 1, DAEMON_WAIT_MS) == 0; i++) {
		ask_for_time(2 * DAEMON_WAIT_MS * NS_PER_MS);
		if (i == DAEMON_WAITS_MAX || !daemon_answers(run)) {
			(void)syscall(SYS_pidfd_send_signal, fd, SIGKILL, NULL,
				      0);
			return;
		}
	}
}

/* ---- the containers ------------------------------------------------------ */

struct stops {
	struct pollfd *v; /* one connection to each supervisor */
	size_t count, cap;
	int64_t longest_ns;
};

/* Signal 0 selects the container's own stop signal. */
static int
stop_one(struct stops *s, const char *dir, struct err *e)
{
	struct shim_request q = { .magic = SHIM_MAGIC, .verb = SHIM_STOP };
	char path[PATH_MAX];
	struct order order;
	struct arena a;
	int fd, r = fs_path(path, sizeof(path), e, "%s/order", dir);

	if (r < 0)
		return r;
	arena_init(&a);
	r = order_read(path, &a, &order, e);
	if (r == 0)
		q.time_ns = stop_grace_ns(&order.spec);
	arena_fini(&a);
	fd = r < 0 ? r : fd_connect_in(dir, e);
	if (fd < 0)
		return fd;
	if (send(fd, &q, SHIM_REQUEST_HEAD, MSG_NOSIGNAL) < 0) {
		r = err_set(e, -errno, "cannot send to its supervisor: %s",
			    strerror(errno));
		close(fd);
		return r;
	}
	s->v = mem_grow(s->v, s->count, &s->cap, sizeof(*s->v));
	s->v[s->count++] = (struct pollfd){ .fd = fd, .events = POLLIN };
	s->longest_ns = s->longest_ns > q.time_ns ? s->longest_ns : q.time_ns;
	return 0;
}

/* Skips tasks without a supervisor: they have ended, or are processes that
 * others started. */
static void
stop_all(struct stops *s, const char *run)
{
	char path[PATH_MAX];
	struct dirent *d;
	struct err e;
	DIR *dir = NULL;

	if (fs_path(path, sizeof(path), &e, "%s/tasks", run) == 0)
		dir = opendir(path);
	while (dir != NULL && (d = readdir(dir)) != NULL) {
		int r;

		if (!id_valid(d->d_name) ||
		    fs_path(path, sizeof(path), &e, "%s/tasks/%s", run,
			    d->d_name) < 0)
			continue;
		r = stop_one(s, path, &e);
		if (r < 0 && r != -ENOENT && r != -ECONNREFUSED)
			fprintf(stderr, "task %s is not stopped: %s\n",
				d->d_name, e.msg);
	}
	if (dir != NULL)
		closedir(dir);
}

/* Returns true if the container has ended: its supervisor closes the
 * connection. */
static bool
read_one(struct pollfd *p)
{
	static struct shim_event v;
	ssize_t n = recv(p->fd, &v, sizeof(v), MSG_DONTWAIT);

	if (n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR)))
		return false;
	close(p->fd);
	p->fd = -1;
	return true;
}

/* Returns the number of containers that did not end in time. */
static size_t
wait_for_all(struct stops *s)
{
	int64_t until = clock_mono_ms() + s->longest_ns / NS_PER_MS + EXTRA_MS;
	size_t left = s->count;
	int64_t ms;

	while (left > 0 && (ms = until - clock_mono_ms()) > 0) {
		if (poll(s->v, s->count, (int)min_u64((uint64_t)ms, INT_MAX)) <=
		    0)
			continue;
		for (size_t i = 0; i < s->count; i++)
			if (s->v[i].fd >= 0 && s->v[i].revents != 0)
				left -= read_one(&s->v[i]);
	}
	return left;
}

/* ---- the command --------------------------------------------------------- */

static bool
read_options(int argc, char **argv, struct options *ret)
{
	*ret = (struct options){ .run = HOST_DOWN_RUN };
	for (int i = 1; i < argc; i++) {
		if (strcmp(argv[i], "--if-stopping") == 0)
			ret->if_stopping = true;
		else if (strcmp(argv[i], "--run") == 0 && i + 1 < argc)
			ret->run = argv[++i];
		else
			return false;
	}
	return true;
}

int
host_down_main(int argc, char **argv)
{
	struct options o;
	struct stops s = { 0 };
	struct rlimit files;
	size_t left;

	if (!read_options(argc, argv, &o)) {
		fprintf(stderr, "usage: swarm host-down [--run DIR] "
				"[--if-stopping]\n");
		return 2;
	}
	if (o.if_stopping && !host_is_stopping())
		return 0;
	(void)getrlimit(RLIMIT_NOFILE, &files); /* cannot fail */
	files.rlim_cur = files.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &files);
	end_daemon(o.run);
	stop_all(&s, o.run);
	ask_for_time(s.longest_ns);
	fprintf(stderr,
		"shutting down: stopping %zu containers, which takes up to "
		"%lld s\n",
		s.count, (long long)(s.longest_ns / NS_PER_S));
	left = wait_for_all(&s);
	for (size_t i = 0; i < s.count; i++)
		if (s.v[i].fd >= 0)
			close(s.v[i].fd);
	mem_free(s.v);
	if (left > 0)
		fprintf(stderr, "%zu containers did not stop in time\n", left);
	return left > 0;
}
