/* door_test.c - callers from several loopback addresses share a few places. */
#include "net/socket/door.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/socket/listen.h"
#include "test/t.h"

#define CALLERS_MAX 16
#define NEVER_MS 1000000

struct world {
	struct ev_loop *loop;
	struct door door;
	int listener;
	struct door_caller callers[CALLERS_MAX];
	int own[CALLERS_MAX], far[CALLERS_MAX];
	size_t count;
};

static void
begin(struct world *w, uint32_t deadline_ms, uint32_t yield_ms)
{
	const struct door_rule rule = { .name = "the test",
					.places = 4,
					.share = 3,
					.deadline_ms = deadline_ms,
					.yield_ms = yield_ms };
	struct ip ip;

	*w = (struct world){ .loop = ev_loop_new(EVFLAG_NOENV) };
	OK(ip_parse("127.0.0.1", &ip));
	w->listener = listen_at(&ip, 0, CALLERS_MAX);
	door_init(&w->door, w->loop, &rule);
}

static void
end(struct world *w)
{
	door_fini(&w->door);
	for (size_t i = 0; i < w->count; i++) {
		door_leave(&w->callers[i]);
		close(w->own[i]);
		close(w->far[i]);
	}
	close(w->listener);
	ev_loop_destroy(w->loop);
}

/* Calls from 127.0.0.host. Returns whether the caller gets a place. */
static bool
call(struct world *w, uint32_t host)
{
	struct sockaddr_in to, from = { .sin_family = AF_INET };
	socklen_t len = sizeof(to);
	size_t i = w->count++;

	from.sin_addr.s_addr = htonl(0x7f000000 + host);
	w->far[i] = socket(AF_INET, SOCK_STREAM, 0);
	OK(getsockname(w->listener, (struct sockaddr *)&to, &len) == 0);
	OK(bind(w->far[i], (struct sockaddr *)&from, sizeof(from)) == 0);
	OK(connect(w->far[i], (struct sockaddr *)&to, len) == 0);
	do
		w->own[i] = accept(w->listener, NULL, NULL);
	while (w->own[i] < 0);
	return door_enter(&w->door, &w->callers[i], w->own[i]);
}

static bool
has_ended(const struct world *w, size_t i)
{
	char byte;

	return recv(w->own[i], &byte, 1, MSG_DONTWAIT) == 0;
}

T(an_address_has_its_share_and_refusals_are_counted)
{
	struct world w;

	begin(&w, 0, NEVER_MS);
	for (int i = 0; i < 8; i++)
		EQ(call(&w, 2), i < 3);
	EQ(w.door.refused, 4); /* the first is in the log */
	door_leave(&w.callers[0]);
	OK(call(&w, 2));
	OK(call(&w, 3));
	end(&w);
}

T(the_address_with_the_most_places_gives_one_up)
{
	struct world w;

	begin(&w, 0, NEVER_MS);
	for (int i = 0; i < 3; i++)
		OK(call(&w, 2));
	door_busy(&w.callers[0]);
	OK(call(&w, 3) && call(&w, 4));
	OK(!has_ended(&w, 0) && has_ended(&w, 1) && !has_ended(&w, 2));
	OK(!call(&w, 3));
	OK(call(&w, 5));
	OK(!call(&w, 6)); /* each has one */
	EQ(w.door.count, 4);
	end(&w);
}

T(a_caller_that_waits_yields_to_its_own_address)
{
	struct world w;

	begin(&w, 0, 0);
	for (int i = 0; i < 4; i++)
		OK(call(&w, 2));
	OK(has_ended(&w, 0) && !has_ended(&w, 1));
	for (size_t i = 1; i < 4; i++)
		door_busy(&w.callers[i]);
	OK(!call(&w, 2));
	end(&w);
}

T(the_deadline_ends_only_callers_that_wait)
{
	struct world w;

	begin(&w, 10, NEVER_MS);
	for (int i = 0; i < 3; i++)
		OK(call(&w, 2));
	door_leave(&w.callers[0]);
	door_busy(&w.callers[1]);
	while (!has_ended(&w, 2))
		ev_run(w.loop, EVRUN_ONCE);
	OK(!has_ended(&w, 0) && !has_ended(&w, 1));
	door_wait(&w.callers[1]);
	while (!has_ended(&w, 1))
		ev_run(w.loop, EVRUN_ONCE);
	EQ(w.door.refused, 0); /* an idle connection is not refused */
	end(&w);
}
