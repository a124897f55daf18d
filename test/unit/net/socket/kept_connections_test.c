/* kept_connections_test.c - with pairs of sockets. */
#include "net/socket/kept_connections.h"

#include <ev.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "test/t.h"

#define NEVER_MS 1000000
#define HEARD_MAX 16

/* Returns the other end. */
static int
add(struct kept_connections *k, const char *name)
{
	int ends[2];

	EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	kept_connections_add(k, ends[0], name);
	return ends[1];
}

/* Closes fd. */
static bool
was_hung_up(int fd)
{
	const bool was = send(fd, "x", 1, MSG_NOSIGNAL) < 0;

	close(fd);
	return was;
}

static void
hear(void *ctx, int fd, const char *name)
{
	char byte = '?';

	EQ(recv(fd, &byte, 1, MSG_DONTWAIT), 1);
	snprintf(ctx, HEARD_MAX, "%c from %s", byte, name);
	close(fd);
}

T(one_is_taken_once_by_its_name_and_too_many_are_closed)
{
	struct kept_connections k;
	int far[KEPT_CONNECTIONS_MAX], taken;

	kept_connections_init(&k, ev_loop_new(EVFLAG_NOENV), NEVER_MS, NULL,
			      NULL);
	for (size_t i = 0; i < ARRAY_LEN(far); i++)
		far[i] = add(&k, i == 1 ? "b" : "a");
	OK(was_hung_up(add(&k, "c")));
	taken = kept_connections_take(&k, "b");
	EQ(kept_connections_take(&k, "b"), -1);
	kept_connections_close_all(&k);
	for (size_t i = 0; i < ARRAY_LEN(far); i++)
		EQ(was_hung_up(far[i]), i != 1);
	close(taken);
	ev_loop_destroy(k.loop);
}

T(data_wake_the_owner_and_an_end_does_not)
{
	struct kept_connections k;
	char heard[HEARD_MAX] = "";
	int far;

	kept_connections_init(&k, ev_loop_new(EVFLAG_NOENV), NEVER_MS, hear,
			      heard);
	close(add(&k, "a"));
	far = add(&k, "b");
	EQ(write(far, "x", 1), 1);
	ev_run(k.loop, EVRUN_NOWAIT);
	EQ_STR(heard, "x from b");
	EQ(k.count, 0);
	close(far);
	ev_loop_destroy(k.loop);
}

T(unexpected_data_or_a_long_wait_close_it)
{
	struct kept_connections k;
	int far;

	kept_connections_init(&k, ev_loop_new(EVFLAG_NOENV), NEVER_MS, NULL,
			      NULL);
	far = add(&k, "a");
	EQ(write(far, "x", 1), 1);
	ev_run(k.loop, EVRUN_NOWAIT);
	OK(was_hung_up(far));
	k.wait_ms = 1;
	far = add(&k, "b");
	ev_run(k.loop, 0);
	OK(was_hung_up(far));
	ev_loop_destroy(k.loop);
}
