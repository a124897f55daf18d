/* listener.c - see listener.h. */
#include "exec/os/listener.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "exec/os/fs.h"

bool
listener_has_port(uint64_t port)
{
	const struct sockaddr_in at = { AF_INET,
					.sin_port = htons((uint16_t)port) };
	own_fd int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	return fd >= 0 &&
	       setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 },
			  sizeof(int)) == 0 &&
	       bind(fd, (const struct sockaddr *)&at, sizeof(at)) < 0 &&
	       errno == EADDRINUSE;
}
