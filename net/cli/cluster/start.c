/* start.c - starts a daemon; see start.h. */
#include "net/cli/cluster/start.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/base/base.h"
#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/cli/daemon_flags.h"

#define START_WAIT_MS 10000
#define DEFAULT_HOST "unix://" DAEMON_RUN "/swarm.sock"
#define DAEMON_LOG DAEMON_RUN "/daemon.log"

/* ret gets the process that listens. */
static bool
answers(const char *path, struct ucred *ret)
{
	struct sockaddr_un sun = { .sun_family = AF_UNIX };
	own_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof(*ret);

	if (fd < 0 || strlen(path) >= sizeof(sun.sun_path))
		return false;
	memcpy(sun.sun_path, path, strlen(path));
	return connect(fd, (struct sockaddr *)&sun, sizeof(sun)) == 0 &&
	       getsockopt(fd, SOL_SOCKET, SO_PEERCRED, ret, &len) == 0;
}

/* Returns the last line of the daemon's log, to explain why it did not
 * start. */
static void
last_line(char *ret, size_t cap)
{
	int fd = open(DAEMON_LOG, O_RDONLY | O_CLOEXEC);
	off_t end = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
	ssize_t n = 0;
	char *line;

	if (end > 0) {
		off_t from = end > (off_t)cap - 1 ? end - (off_t)cap + 1 : 0;

		n = pread(fd, ret, cap - 1, from);
	}
	ret[n > 0 ? n : 0] = '\0';
	if (fd >= 0)
		close(fd);
	while (n > 0 && ret[n - 1] == '\n')
		ret[--n] = '\0';
	line = strrchr(ret, '\n');
	if (line != NULL)
		memmove(ret, line + 1, strlen(line + 1) + 1);
}

/* An init system that starts the daemon if our unit is installed. */
struct init_system {
	const char *running; /* exists while the init system is running */
	const char *units[3];
	const char *argv[5];
	const char *failed;
};

static const struct init_system init_systems[] = {
	{ .running = "/run/systemd/system",
	  .units = { "/etc/systemd/system/swarm.service",
		     "/usr/local/lib/systemd/system/swarm.service",
		     "/lib/systemd/system/swarm.service" },
	  .argv = { "systemctl", "start", "swarm" },
	  .failed = "systemd could not start the daemon: see \"systemctl "
		    "status swarm\" and \"journalctl -u swarm\"" },
	{ .running = "/run/openrc/softlevel",
	  .units = { "/etc/init.d/swarm" },
	  .argv = { "rc-service", "--quiet", "swarm", "start" },
	  .failed = "OpenRC could not start the daemon: see \"rc-service swarm "
		    "status\" and /var/log/swarm.log" },
};

static bool
has_unit(const struct init_system *s)
{
	for (size_t i = 0; i < ARRAY_LEN(s->units); i++)
		if (s->units[i] != NULL && access(s->units[i], R_OK) == 0)
			return true;
	return false;
}

/* Returns NULL if there is none. */
static const struct init_system *
find_init_system(void)
{
	for (size_t i = 0; i < ARRAY_LEN(init_systems); i++)
		if (access(init_systems[i].running, F_OK) == 0 &&
		    has_unit(&init_systems[i]))
			return &init_systems[i];
	return NULL;
}

/* If this fails, do not start a daemon another way: the init system keeps
 * trying, and the other daemon would hold the lock that its daemon needs. */
static int
start_by(const struct init_system *s, struct err *e)
{
	pid_t pid = spawn(
		s->argv,
		&(struct spawn){ .fds = { 0, 1, 2 }, .keeps_env = true }, e);

	if (pid > 0 && spawn_wait(pid) == 0)
		return 0;
	return err_set(e, -ECHILD, "%s", s->failed);
}

static pid_t
start_alone(struct err *e)
{
	static const char *const argv[] = { "swarm", "daemon", NULL };
	own_fd int log = open(DAEMON_LOG,
			      O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	const struct spawn how = { .fds = { -1, log, log },
				   .program = SPAWN_SELF,
				   .keeps_env = true,
				   .detached = true,
				   .dir = "/" };

	if (log < 0)
		return err_set(e, -errno, "cannot write " DAEMON_LOG ": %s",
			       strerror(errno));
	return spawn(argv, &how, e);
}

static int
wait_for_daemon(pid_t pid, const char *path, struct err *e)
{
	char why[400];
	int status;

	for (int ms = 0; ms < START_WAIT_MS; ms += 5) {
		if (answers(path, &(struct ucred){ 0 }))
			return 0;
		if (pid > 0 && waitpid(pid, &status, WNOHANG) == pid) {
			last_line(why, sizeof(why));
			return err_set(e, -ECHILD, "the daemon exited: %s",
				       why);
		}
		nanosleep(&(struct timespec){ 0, 5000000 }, NULL);
	}
	return err_set(
		e, -ETIMEDOUT,
		"the daemon was started but is not responding on %s: see its "
		"log, %s, /var/log/swarm.log or \"journalctl -u swarm\"",
		path, DAEMON_LOG);
}

bool
start_is_managed(const char *host)
{
	owned(buf_fini) struct buf line = { 0 };
	struct ucred daemon;
	struct err ignored;
	unsigned words = 0;
	char path[32];

	if (!str_eq(host, DEFAULT_HOST) ||
	    !answers(host + strlen("unix://"), &daemon))
		return false;
	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)daemon.pid);
	(void)fs_read(path, FS_FILE_MAX, &line, &ignored);
	for (size_t i = 0; i < line.len; i++)
		words += line.p[i] == '\0';
	return find_init_system() != NULL || words == 2;
}

int
start_daemon(const char *host, struct err *e)
{
	const char *path = host + strlen("unix://");
	const struct init_system *init = find_init_system();
	pid_t pid = -1;

	if (!str_eq(host, DEFAULT_HOST))
		return err_set(e, -ECONNREFUSED,
			       "no daemon is listening on %s: start \"swarm "
			       "daemon --root DIR --run DIR\" first",
			       host);
	if (geteuid() != 0)
		return err_set(
			e, -EPERM,
			"no daemon is running, and starting one needs "
			"root: try sudo for this computer; for other hosts, "
			"use \"swarm init --install\" or \"swarm node add\"");
	if (init != NULL) {
		int r = start_by(init, e);

		return r < 0 ? r : wait_for_daemon(-1, path, e);
	}
	if (mkdir(DAEMON_RUN, 0711) < 0 && errno != EEXIST)
		return err_set(e, -errno, "make %s: %s", DAEMON_RUN,
			       strerror(errno));
	pid = start_alone(e);
	return pid < 0 ? pid : wait_for_daemon(pid, path, e);
}
