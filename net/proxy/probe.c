/* probe.c - see probe.h. */
#include "net/proxy/probe.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define AT_ONCE 256
#define ANSWER_MS 300
#define PAUSE_MIN_MS 10
#define PAUSE_MAX_MS 2000

static int
begin(const struct proxy_gate *g)
{
	const struct sockaddr_in to = { AF_INET, htons(g->port),
					.sin_addr.s_addr = htonl(g->address) };
	own_fd int fd =
		socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0 ||
	    (connect(fd, (const struct sockaddr *)&to, sizeof(to)) < 0 &&
	     errno != EINPROGRESS))
		return -1;
	return fs_take(&fd);
}

/* The pause grows with the time for which a gate has been closed. */
static void
probe(struct proxy_gate **v, size_t count)
{
	uint64_t began_ms = clock_mono_ms();
	int fds[AT_ONCE];

	for (size_t i = 0; i < count; i++)
		fds[i] = !v[i]->is_open && v[i]->probe_ms <= began_ms
				 ? begin(v[i])
				 : -EAGAIN;
	for (size_t i = 0; i < count; i++) {
		struct pollfd p = { fds[i], .events = POLLOUT };
		uint64_t waited_ms;

		if (fds[i] == -EAGAIN)
			continue;
		waited_ms = min_u64(clock_mono_ms() - began_ms, ANSWER_MS);
		v[i]->is_open = p.fd >= 0 &&
				poll(&p, 1, ANSWER_MS - (int)waited_ms) == 1 &&
				p.revents == POLLOUT;
		fs_closep(&fds[i]);
		if (v[i]->since_ms == 0)
			v[i]->since_ms = began_ms;
		v[i]->probe_ms =
			clock_mono_ms() +
			min_u64(PAUSE_MIN_MS + (began_ms - v[i]->since_ms) / 8,
				PAUSE_MAX_MS);
	}
}

uint64_t
probe_gates(struct proxy_table *t)
{
	uint64_t at_ms = UINT64_MAX;

	for (size_t i = 0; i < t->gates.count; i += AT_ONCE)
		probe(t->gates.v + i, min_u64(t->gates.count - i, AT_ONCE));
	for (size_t i = 0; i < t->gates.count; i++)
		if (!t->gates.v[i]->is_open)
			at_ms = min_u64(at_ms, t->gates.v[i]->probe_ms);
	return at_ms;
}
