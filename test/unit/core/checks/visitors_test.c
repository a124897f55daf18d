/* visitors_test.c - which handshakes of visitors are a problem. */
#include <stdio.h>
#include <string.h>

#include "core/checks/checks_impl.h"
#include "test/t.h"

#define OWN "10.0.0.1"
#define FLOATS "10.0.0.50"
#define ANN "198.51.100.7"
#define BOT "203.0.113.9"
#define SERVED(from, to)                                                       \
	(struct visit)                                                         \
	{                                                                      \
		from, to, .is_completed = true                                 \
	}
#define DROPPED(from, to)                                                      \
	(struct visit)                                                         \
	{                                                                      \
		from, to, .is_repeated = true                                  \
	}
#define ANSWERED(from, to)                                                     \
	(struct visit)                                                         \
	{                                                                      \
		from, to, .is_repeated = true, .is_answered = true             \
	}
#define STALLED(from, to)                                                      \
	(struct visit)                                                         \
	{                                                                      \
		from, to, .is_completed = true, .is_stalled = true             \
	}
#define SCAN                                                                   \
	(struct visit)                                                         \
	{                                                                      \
		BOT, OWN, .is_answered = true                                  \
	}

struct host {
	const char *addresses[HOST_CHECK_ADDRESSES];
	struct visitors history;
	struct evidence evidence;
	char cause[300];
};

/* Returns whether the check has failed, after some runs with these visits. */
static bool
runs(struct host *h, int times, struct visit first, struct visit second)
{
	const struct host_check_order o = {
		.addresses = { h->addresses, HOST_CHECK_ADDRESSES }
	};
	struct visit both[] = { first, second };
	const struct host_check_result r = { .visits = { both, 2 } };
	owned(arena_fini) struct arena a = { 0 };
	struct check_verdict v = { .cause = "" };

	while (times-- > 0)
		evidence_record(&h->evidence, CHECK_VISITORS,
				visitors_judge(&h->history, &o, &r,
					       h->evidence.has_failed, &a, &v),
				1);
	snprintf(h->cause, sizeof(h->cause), "%s", v.cause);
	return h->evidence.has_failed;
}

T(a_firewall_may_drop_strangers_but_not_the_only_visitor)
{
	struct host h = { .addresses = { "", OWN, OWN } };

	OK(!runs(&h, 1, SERVED(ANN, OWN), SCAN));
	OK(!runs(&h, 9, DROPPED(BOT, OWN), SCAN));
	OK(!runs(&h, 9, DROPPED(ANN, OWN), SERVED("192.0.2.1", OWN)));
	OK(runs(&h, 3, DROPPED(ANN, OWN), SCAN));
	OK(strstr(h.cause, "drops connections from " ANN) != NULL);
	OK(runs(&h, 9, SCAN, SCAN));
	OK(!runs(&h, 1, SERVED(BOT, OWN), SCAN));
}

T(stalled_connections_count_only_while_no_other_visitor_is_served)
{
	struct host h = { .addresses = { "", OWN, OWN } };

	OK(!runs(&h, 9, STALLED(BOT, OWN), SERVED(ANN, OWN)));
	OK(!runs(&h, 2, STALLED(ANN, OWN), SCAN));
	OK(runs(&h, 1, STALLED(ANN, OWN), SERVED(ANN, OWN)));
	OK(strstr(h.cause, ANN " connects, but the responses") != NULL);
	OK(!runs(&h, 1, SERVED(ANN, OWN), SCAN));
}

T(a_series_of_stalls_survives_one_interval_without_visits_but_not_two)
{
	struct host h = { .addresses = { "", OWN, OWN } };

	OK(!runs(&h, 2, STALLED(ANN, OWN), SCAN));
	OK(!runs(&h, 2, SCAN, SCAN));
	for (int i = 0; i < 2; i++) {
		OK(!runs(&h, 1, STALLED(ANN, OWN), SCAN));
		OK(!runs(&h, 1, SCAN, SCAN));
	}
	OK(runs(&h, 1, STALLED(ANN, OWN), SCAN));
}

T(lost_answers_count_for_each_address_and_any_caller)
{
	struct host h = { .addresses = { FLOATS, OWN, OWN } };

	OK(!runs(&h, 2, ANSWERED(ANN, FLOATS), SERVED(ANN, OWN)));
	OK(!runs(&h, 1, SCAN, SCAN));
	OK(runs(&h, 3, ANSWERED(BOT, FLOATS), SERVED(ANN, OWN)));
	OK(strstr(h.cause, FLOATS " on {0}: its responses") != NULL);
	OK(runs(&h, 3, SCAN, SERVED(ANN, OWN)));
	h.addresses[0] = "";
	OK(!runs(&h, 1, SCAN, SCAN));
}

T(an_own_address_is_missed_only_if_it_had_visitors)
{
	struct host h = { .addresses = { FLOATS, "10.0.0.2", "10.0.0.2" } };

	OK(!runs(&h, 1, SERVED(ANN, FLOATS), SCAN));
	h.addresses[0] = "";
	h.addresses[1] = h.addresses[2] = OWN;
	OK(!runs(&h, 3, SCAN, SCAN));
	OK(!runs(&h, 1, SERVED(ANN, OWN), SCAN));
	h.addresses[1] = h.addresses[2] = "10.0.0.3";
	OK(runs(&h, 3, SCAN, SCAN));
	OK(strstr(h.cause, "no longer has the address " OWN) != NULL);
	OK(!runs(&h, 1, SERVED(ANN, "10.0.0.3"), SCAN));
	h.addresses[1] = h.addresses[2] = OWN;
	OK(runs(&h, 3, SCAN, SCAN));
	h.addresses[1] = h.addresses[2] = "10.0.0.3";
	OK(!runs(&h, 1, SCAN, SCAN));
}
