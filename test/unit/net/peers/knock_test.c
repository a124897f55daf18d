/* knock_test.c - knocks at a port on loopback that no process serves. */
#include "net/peers/knock.h"

#include <netinet/in.h>
#include <unistd.h>

#include "test/t.h"

static void
on_answer(void *ctx, const char *addr)
{
	EQ_STR(addr, "there");
	++*(int *)ctx;
}

/* Returns the number of answers from the port to which fd is bound. */
static int
knock_at(int fd, int times)
{
	struct ev_loop *loop = ev_loop_new(0);
	int answers = 0;
	struct knocks *all = knocks_new(loop, on_answer, &answers);
	struct sockaddr_in to;
	socklen_t len = sizeof(to);

	EQ(getsockname(fd, (struct sockaddr *)&to, &len), 0);
	for (int i = 0; i < times; i++) {
		knock(all, "there", (struct sockaddr *)&to, len);
		ev_run(loop, 0);
	}
	knocks_free(all);
	ev_loop_destroy(loop);
	return answers;
}

static int
bound_socket(void)
{
	const struct sockaddr_in any = {
		AF_INET, 0, .sin_addr = { htonl(INADDR_LOOPBACK) }
	};
	const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);

	EQ(bind(fd, (const struct sockaddr *)&any, sizeof(any)), 0);
	return fd;
}

T(a_closed_port_answers)
{
	const int fd = bound_socket();

	EQ(knock_at(fd, 1), 1);
	close(fd);
}

T(knocks_do_not_fill_the_queue_of_a_stalled_listener)
{
	const int fd = bound_socket();

	EQ(listen(fd, 4), 0);
	EQ(knock_at(fd, 20), 20);
	close(fd);
}
