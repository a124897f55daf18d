/* esp_port.c - see esp_port.h. */
#include "net/overlay/esp_port.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "exec/os/spawn.h"

#define FIFO_FD 3

static const char *
path_of(const char *run, unsigned port, char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/esp-port-%u", run, port);
	return ret;
}

/* Fails unless a process has the FIFO open for reading. */
static int
open_writer(const char *path)
{
	return open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
}

bool
esp_port_is_open(const char *run, unsigned port)
{
	char path[PATH_MAX];
	own_fd int fd = open_writer(path_of(run, port, path));

	return fd >= 0;
}

void
esp_port_close(const char *run, unsigned port)
{
	char path[PATH_MAX];
	own_fd int fd = open_writer(path_of(run, port, path));

	if (fd >= 0)
		(void)!write(fd, "", 1);
	(void)unlink(path); /* usually there is none */
}

/* Returns the socket, or -errno. */
static int
open_socket(int family, unsigned port)
{
	const struct sockaddr_in v4 = { AF_INET,
					.sin_port = htons((uint16_t)port) };
	const struct sockaddr_in6 v6 = { AF_INET6,
					 .sin6_port = htons((uint16_t)port) };
	const int one = 1, encap = UDP_ENCAP_ESPINUDP;
	own_fd int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0 ||
	    (family == AF_INET6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY,
					      &one, sizeof(one)) < 0) ||
	    setsockopt(fd, IPPROTO_UDP, UDP_ENCAP, &encap, sizeof(encap)) < 0)
		return -errno;
	if (family == AF_INET6
		    ? bind(fd, (const struct sockaddr *)&v6, sizeof(v6)) < 0
		    : bind(fd, (const struct sockaddr *)&v4, sizeof(v4)) < 0)
		return -errno;
	return fs_take(&fd);
}

/* v6 is negative on a host without IPv6. */
static int
start_process(const char *path, int v4, int v6, struct err *e)
{
	const char *const argv[] = { "swarm", "esp-port", NULL };
	own_fd int fifo = mkfifo(path, 0600) == 0 || errno == EEXIST
				  ? open(path, O_RDWR | O_CLOEXEC)
				  : -1;
	pid_t pid;

	if (fifo < 0)
		return err_set(e, -errno, "cannot create %s: %s", path,
			       strerror(errno));
	pid = spawn(argv,
		    &(struct spawn){ .fds = { v4, v6 < 0 ? -1 : v6, -1 },
				     .fourth_fd = fifo,
				     .program = SPAWN_SELF,
				     .detached = true,
				     .dir = "/" },
		    e);
	if (pid > 0)
		(void)spawn_wait(pid); /* the FIFO shows the result */
	return pid < 0 ? pid : 0;
}

int
esp_port_open(const char *run, unsigned port, struct err *e)
{
	own_fd int v4 = -1, v6 = -1;
	char path[PATH_MAX];
	int r;

	if (esp_port_is_open(run, port))
		return 0;
	v4 = open_socket(AF_INET, port);
	v6 = open_socket(AF_INET6, port);
	r = v6 == -EADDRINUSE ? v6 : v4;
	if (r < 0)
		return err_set(e, r, "cannot open UDP port %u: %s", port,
			       strerror(-r));
	r = start_process(path_of(run, port, path), v4, v6, e);
	if (r == 0 && !esp_port_is_open(run, port))
		return err_set(e, -ECHILD, "\"swarm esp-port\" has exited");
	return r;
}

/* Forks, so that no daemon has to reap the process. */
int
esp_port_main(int argc, char **argv)
{
	const pid_t pid = fork();
	char byte;

	(void)argc, (void)argv;
	while (pid == 0 && read(FIFO_FD, &byte, 1) < 0 && errno == EINTR)
		;
	return pid < 0;
}
