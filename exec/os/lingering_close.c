/* lingering_close.c - see lingering_close.h. */
#include "exec/os/lingering_close.h"

#include <errno.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>

#include "core/base/base.h"

#define LINGER_NS (2 * NS_PER_S)
#define LOOK_MS 200

static int64_t
now_ns(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * NS_PER_S + t.tv_nsec;
}

/* Returns false if no more input can arrive. */
static bool
drop_input(int fd)
{
	char ignored[16384];
	ssize_t n;

	(void)poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, LOOK_MS);
	n = recv(fd, ignored, sizeof(ignored), MSG_DONTWAIT);
	return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
}

void
lingering_close(int fd)
{
	int64_t since = now_ns();
	int waiting; /* bytes of output */

	if (shutdown(fd, SHUT_WR) < 0)
		return;
	while (drop_input(fd) && ioctl(fd, SIOCOUTQ, &waiting) == 0) {
		if (waiting > 0)
			since = now_ns();
		else if (now_ns() - since > LINGER_NS)
			return;
	}
}
