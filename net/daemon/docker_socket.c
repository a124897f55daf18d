/* docker_socket.c - see docker_socket.h. */
#include "net/daemon/docker_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "net/daemon/daemon.h"
#include "net/daemon/api/api.h"

#define SOCKET "/var/run/docker.sock"
#define COMMAND "/usr/bin/docker"
/* In ROOT: the setting of "swarm init --docker-socket". */
#define SETTING "docker-socket"

/* Returns whether path is a link with this target. */
static bool
leads_to(const char *path, const char *target)
{
	char found[PATH_MAX];
	ssize_t len = readlink(path, found, sizeof(found) - 1);

	found[len > 0 ? len : 0] = '\0';
	return len > 0 && str_eq(found, target);
}

static void
name_process(int pid, char *ret, size_t size)
{
	char path[64], name[32] = "";
	FILE *f;

	(void)snprintf(path, sizeof(path), "/proc/%d/comm", pid);
	f = pid > 0 ? fopen(path, "re") : NULL;
	if (f != NULL && fgets(name, sizeof(name), f) != NULL)
		name[strcspn(name, "\n")] = '\0';
	if (f != NULL)
		(void)fclose(f);
	if (name[0] != '\0')
		(void)snprintf(ret, size, "%s (pid %d)", name, pid);
	else
		(void)snprintf(ret, size, "another program");
}

/* Replaces what is at SOCKET in one step. */
static int
link_socket(struct daemon *d, struct err *e)
{
	static const char new[] = SOCKET ".swarm";
	int owner = http_socket_owner(SOCKET);
	struct stat st;
	char name[64];

	if (owner == getpid()) /* by a link that is there already */
		return 0;
	name_process(owner, name, sizeof(name));
	if (owner != 0)
		return err_set(e, -EADDRINUSE,
			       SOCKET
			       " is left alone, because %s listens "
			       "there: stop and disable that and restart "
			       "swarm, or let clients use unix://%s",
			       name, d->options.socket);
	if (lstat(SOCKET, &st) == 0 && !S_ISSOCK(st.st_mode) &&
	    !S_ISLNK(st.st_mode))
		return err_set(e, -EEXIST,
			       SOCKET " exists and is not a socket: remove it");
	(void)unlink(new);
	if (symlink(d->options.socket, new) == 0 && rename(new, SOCKET) == 0)
		return 0;
	return err_set(e, -errno, "cannot make the link " SOCKET ": %s",
		       strerror(errno));
}

/* Where the shell of a user or sshd looks. With another docker there,
 * "DOCKER_HOST=ssh://" works through SOCKET. */
static void
link_command(struct daemon *d)
{
	static const char *const others[] = {
		"/usr/local/sbin/docker", "/usr/local/bin/docker",
		"/usr/sbin/docker",	  COMMAND,
		"/sbin/docker",		  "/bin/docker",
		"/snap/bin/docker",
	};

	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (fs_exists(others[i]))
			return;
	if (symlink(d->self, COMMAND) < 0)
		log_print(
			LOG_WARN,
			"cannot make the link " COMMAND
			": %s; DOCKER_HOST=ssh:// needs a command docker here",
			strerror(errno));
}

static const char *
setting(struct daemon *d, struct arena *a)
{
	return arena_printf(a, "%s/" SETTING, d->options.root);
}

void
docker_socket_open(struct daemon *d)
{
	struct err e;

	if (!d->options.docker_socket && !fs_exists(setting(d, &d->arena)))
		return;
	if (link_socket(d, &e) < 0)
		log_print(LOG_WARN, "--docker-socket: %s", e.msg);
	link_command(d);
}

int
docker_socket_keep(struct daemon *d, struct err *e)
{
	int r = link_socket(d, e);

	if (r < 0)
		return r;
	link_command(d);
	return fs_write(setting(d, &d->arena), "", 0, 0600, e);
}

void
docker_socket_close(struct daemon *d)
{
	if (leads_to(SOCKET, str_or(d->options.socket, "")))
		(void)unlink(SOCKET);
}

void
docker_socket_remove_command(void)
{
	char self[PATH_MAX];
	ssize_t len = readlink("/proc/self/exe", self, sizeof(self) - 1);

	self[len > 0 ? len : 0] = '\0';
	if (leads_to(COMMAND, self))
		(void)unlink(COMMAND);
}

void
docker_socket_forget(struct daemon *d)
{
	if (unlink(setting(d, &d->arena)) < 0 || d->options.docker_socket)
		return;
	docker_socket_close(d);
	docker_socket_remove_command();
}
