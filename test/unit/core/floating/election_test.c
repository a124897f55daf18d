/* election_test.c - elections on a simulated link. Each host has a kernel,
 * which answers probes on its own, and a daemon, which may stall or be away. */
#include "core/floating/election.h"

#include "core/base/rand.h"
#include "core/base/str.h"
#include "test/t.h"

#define HOSTS_MAX 5
#define QUEUE_MAX 128
#define SEEDS T_TRIES(100)
#define STRANGER 99

enum kind { BEAT, CLAIM, PROBE, ROUTER };
struct message {
	enum kind kind;
	uint64_t at_ms, mac;
	struct election_beat beat;
};

struct host {
	struct election e;
	bool runs;
	int side; /* of a split; the router and the client are on side 0 */
	uint64_t has_until_ms, stalls_until_ms, due_ms;
	struct message queue[QUEUE_MAX];
	size_t head, tail;
};

static const char *const ids[HOSTS_MAX] = { "a", "b", "c", "d", "e" };
static struct world {
	struct host hosts[HOSTS_MAX];
	int count, cached; /* the host in the client's ARP cache */
	uint64_t now_ms, rand;
	unsigned beats_lost; /* per cent */
	bool has_router, has_stranger, may_be_two;
} w;

static unsigned
roll(unsigned n)
{
	return (unsigned)(rand_next(&w.rand) % n);
}

/* Not in the order of the IDs. */
static uint64_t
mac_of(int i)
{
	return 1 + (i * 3 + 2) % HOSTS_MAX;
}

static bool
has(int i)
{
	return w.hosts[i].has_until_ms > w.now_ms;
}

/* Returns -1 for none, and -2 for several. */
static int
holder(void)
{
	int found = -1;

	for (int i = 0; i < w.count; i++)
		if (has(i))
			found = found == -1 ? i : -2;
	return found;
}

static void
post(struct host *to, struct message m)
{
	m.at_ms = w.now_ms + 1 + roll(2);
	if (to->runs && to->tail - to->head < QUEUE_MAX)
		to->queue[to->tail++ % QUEUE_MAX] = m;
}

static void
transmit(int from, int to, unsigned actions)
{
	struct election_beat b = election_beat(&w.hosts[from].e);

	b.successor = str_eq(b.successor, ids[to]) ? ids[to] : "";
	if (actions & ELECTION_ANNOUNCE)
		post(&w.hosts[to],
		     (struct message){ CLAIM, .mac = mac_of(from) });
	if (actions & ELECTION_PROBE)
		post(&w.hosts[to],
		     (struct message){ PROBE, .mac = mac_of(from) });
	if ((actions & ELECTION_PROBE) && has(to))
		post(&w.hosts[from],
		     (struct message){ CLAIM, .mac = mac_of(to) });
	if ((actions & ELECTION_BEAT) && roll(100) >= w.beats_lost)
		post(&w.hosts[to], (struct message){ BEAT, .beat = b });
}

static void
step(int i)
{
	struct host *h = &w.hosts[i];
	const unsigned actions = election_step(&h->e, w.now_ms);

	h->due_ms = election_deadline(&h->e, w.now_ms);
	OK(h->due_ms > w.now_ms);
	if (actions & ELECTION_RELEASE)
		h->has_until_ms = 0;
	if (actions & ELECTION_LEASE)
		h->has_until_ms =
			w.now_ms + ELECTION_LIFETIME_S * UINT64_C(1000);
	if (actions & ELECTION_KEEP)
		h->has_until_ms = UINT64_MAX;
	if ((actions & ELECTION_ANNOUNCE) && h->side == 0)
		w.cached = i;
	if ((actions & ELECTION_ASK_ROUTER) && h->side == 0)
		post(h, (struct message){ .kind = ROUTER });
	if ((actions & ELECTION_PROBE) && w.has_stranger)
		post(h, (struct message){ CLAIM, .mac = STRANGER });
	for (int k = 0; k < w.count; k++)
		if (k != i && w.hosts[k].side == h->side)
			transmit(i, k, actions);
	EQ(has(i), h->e.state == ELECTION_HOLDING);
	OK(w.may_be_two || holder() != -2);
}

static void
turn(int i)
{
	struct host *h = &w.hosts[i];

	while (h->head < h->tail &&
	       h->queue[h->head % QUEUE_MAX].at_ms <= w.now_ms) {
		const struct message m = h->queue[h->head++ % QUEUE_MAX];

		if (m.kind == BEAT)
			election_on_beat(&h->e, &m.beat, w.now_ms);
		else if (m.kind == CLAIM)
			election_on_claim(&h->e, m.mac, w.now_ms);
		else if (m.kind == PROBE)
			election_on_probe(&h->e, m.mac, w.now_ms);
		else
			election_on_router(&h->e);
		step(i);
	}
	if (h->due_ms <= w.now_ms)
		step(i);
}

static void
run(uint64_t ms)
{
	for (; ms > 0; ms--, w.now_ms++)
		for (int i = 0; i < w.count; i++)
			if (w.hosts[i].runs &&
			    w.hosts[i].stalls_until_ms <= w.now_ms)
				turn(i);
}

static void
set_fitness(int i, enum fitness f)
{
	election_set_fitness(&w.hosts[i].e, f, w.now_ms);
	w.hosts[i].due_ms = 0;
}

static void
start(int i)
{
	struct floating_candidate all[HOSTS_MAX];
	struct host *h = &w.hosts[i];

	for (int k = 0; k < w.count; k++)
		all[k] = (struct floating_candidate){ ids[k],
						      .status.mac = mac_of(k) };
	election_init(&h->e, ids[i]);
	election_set_peers(&h->e,
			   &(struct floating_candidates){ all, w.count });
	if (has(i))
		election_resume(&h->e, w.now_ms);
	election_set_link(&h->e, mac_of(i),
			  &(struct link_ips){ .v6.b = { (uint8_t)(1 + i) } },
			  w.has_router);
	h->runs = true;
	h->head = h->tail = h->stalls_until_ms = 0;
	set_fitness(i, FITNESS_READY);
}

static void
power_off(int i)
{
	w.hosts[i].runs = false;
	w.hosts[i].has_until_ms = 0;
}

static void
prefer(int to)
{
	for (int i = 0; i < w.count; i++) {
		election_prefer(&w.hosts[i].e, ids[to], w.now_ms);
		w.hosts[i].due_ms = 0;
	}
}

static int
serving(void)
{
	OK(holder() >= 0);
	EQ(w.cached, holder());
	return holder();
}

/* Returns the holder, which may be any host. */
static int
begin(int seed, bool has_router)
{
	static char name[32];

	snprintf(name, sizeof(name), "seed %d", seed);
	T_ROW(name);
	w = (struct world){ .count = 2 + seed % (HOSTS_MAX - 1),
			    .rand = seed,
			    .now_ms = 1,
			    .has_router = has_router };
	for (int i = 0; i < w.count; i++)
		start(i);
	run(500);
	prefer((int)roll(w.count));
	run(FLOATING_MOVE_MS + roll(1000));
	return serving();
}

T(it_moves_within_420_ms_and_does_not_move_back)
{
	for (int seed = 0; seed < SEEDS; seed++) {
		int first = begin(seed, seed % 3 != 0), next;

		power_off(first);
		run(420);
		next = serving();
		start(first);
		run(3000);
		EQ(serving(), next);
	}
}

T(it_stays_through_stalls_restarts_and_lost_heartbeats)
{
	for (int seed = 0; seed < SEEDS; seed++) {
		const int first = begin(seed, seed % 3 != 0);

		for (int i = 0; i < 8; i++) {
			const int k = roll(2) ? first : (int)roll(w.count);

			w.beats_lost = 50 * roll(3);
			w.hosts[k].stalls_until_ms = w.now_ms + roll(2500);
			run(roll(2500));
			if (roll(2))
				start(k);
			EQ(serving(), first);
		}
	}
}

T(it_expires_without_a_daemon_unless_no_peer_is_left)
{
	const int first = begin(0, true);

	w.hosts[first].stalls_until_ms = w.now_ms + 31000;
	run(32000);
	EQ(serving(), 1 - first);
	power_off(first);
	run(3000);
	w.hosts[1 - first].runs = false;
	run(60000);
	EQ(serving(), 1 - first);
}

T(a_planned_move_takes_20_ms)
{
	for (int seed = 0; seed < SEEDS; seed++) {
		const int next =
			(begin(seed, true) + 1) % (2 + seed % (HOSTS_MAX - 1));

		prefer(next);
		run(20);
		EQ(serving(), next);
		set_fitness(next,
			    seed % 3 ? FITNESS_LAST_RESORT : FITNESS_UNABLE);
		run(20);
		OK(serving() != next);
	}
}

T(a_drained_host_is_better_than_none)
{
	const int first = begin(0, true);

	set_fitness(1 - first, FITNESS_LAST_RESORT);
	power_off(first);
	run(5000);
	EQ(serving(), 1 - first);
	start(first);
	run(50);
	EQ(serving(), first);
}

T(a_host_that_is_cut_off_does_not_take_it)
{
	for (int seed = 0; seed < SEEDS; seed++) {
		const int first = begin(seed, true);
		struct host *h = &w.hosts[(first + 1) % w.count];

		for (int i = 0; i < 10; i++) {
			h->side = !h->side;
			run(roll(1500) + 400);
			EQ(serving(), first);
		}
	}
}

T(a_holder_that_was_cut_off_yields_even_without_heartbeats)
{
	for (int seed = 0; seed < SEEDS; seed++) {
		const int first = begin(seed, true);
		int next;

		w.may_be_two = true;
		w.hosts[first].side = 1;
		run(4000 + roll(3000));
		next = w.cached;
		OK(next != first);
		w.beats_lost = seed % 3 ? 100 : 0;
		w.hosts[first].side = 0;
		run(700);
		EQ(serving(), next);
	}
}

T(a_stranger_keeps_it_and_is_named)
{
	const int first = begin(0, true);

	w.has_stranger = true;
	run(6000);
	EQ(w.hosts[serving()].e.stranger, STRANGER);
	power_off(first);
	run(3000);
	EQ(holder(), -1);
	EQ(w.hosts[1 - first].e.stranger, STRANGER);
	w.has_stranger = false;
	run(500);
	EQ(w.hosts[serving()].e.stranger, 0);
}

static void
disturb(int i)
{
	const unsigned what = roll(w.may_be_two ? 10 : 7);

	if (what == 0)
		power_off(i);
	else if (what == 1)
		w.hosts[i].runs = false;
	else if (what == 2)
		start(i);
	else if (what == 3)
		w.hosts[i].stalls_until_ms = w.now_ms + roll(3000);
	else if (what == 4)
		set_fitness(i, FITNESS_UNABLE + roll(4));
	else if (what == 5)
		prefer(i);
	else if (what == 6)
		w.beats_lost = 50 * roll(3);
	else
		w.hosts[i].side = (int)roll(3);
}

/* Hosts that were cut off together cannot tell when that ends. */
static void
heal(void)
{
	bool together = w.hosts[0].side != 0;

	for (int i = w.count - 1; i >= 0; i--) {
		together &= w.hosts[i].side == w.hosts[0].side;
		w.hosts[i].side = 0;
	}
	run(together ? 30000 : 1000);
}

/* Without splits, step() also checks that there are never two holders. */
T(one_host_has_it_a_second_after_any_history)
{
	const int seeds = getenv("TEST_LONG") != NULL ? 100 * SEEDS : 3 * SEEDS;

	for (int seed = 0; seed < seeds; seed++) {
		(void)begin(seed, seed % 3 != 0);
		w.may_be_two = roll(2);
		for (int i = 0; i < 40; i++) {
			disturb((int)roll(w.count));
			run(roll(roll(2) ? 50 : 1500));
		}
		for (int i = 0; i < w.count; i++) {
			if (!w.hosts[i].runs)
				start(i);
			set_fitness(i, FITNESS_READY);
		}
		run(FLOATING_MOVE_MS);
		w.beats_lost = 100 * roll(2);
		heal();
		(void)serving();
	}
}

/* Returns -1 for none. */
static int
predecessor(int i)
{
	return election_predecessor(&w.hosts[i].e, w.now_ms).v6.b[0] - 1;
}

/* Returns how many hosts the packet of an unknown connection is passed to. */
static int
count_hops(void)
{
	int hops = 0;

	for (int i = serving(); (i = predecessor(i)) >= 0; hops++)
		OK(hops < w.count && w.hosts[i].e.lingers != 0);
	return hops;
}

T(unknown_packets_visit_each_host_that_lingers_once)
{
	for (int seed = 0; seed < SEEDS; seed++) {
		(void)begin(seed, true);
		for (int round = 0; round < 8; round++) {
			const int from = serving(), k = (int)roll(w.count);
			int lingering = 0;

			prefer((int)roll(w.count));
			run(50);
			OK(serving() == from || predecessor(serving()) == from);
			if (roll(2))
				start(k);
			election_end_lingering(&w.hosts[roll(w.count)].e);
			run(1100);
			for (int i = 0; i < w.count; i++)
				lingering += w.hosts[i].e.lingers != 0;
			EQ(count_hops(), lingering);
		}
	}
}

T(a_move_waits_for_an_heir_that_stalls)
{
	for (int seed = 0; seed < SEEDS; seed++) {
		const int from = begin(seed, true), to = (from + 1) % w.count;

		w.hosts[to].stalls_until_ms = w.now_ms + 500 + roll(1500);
		prefer(to);
		run(FLOATING_MOVE_MS);
		EQ(serving(), to);
	}
}

/* The split stands for an heir that is slow to configure the address. */
T(a_move_succeeds_although_another_host_took_it_meanwhile)
{
	for (int seed = 0; seed < SEEDS; seed++) {
		const int from = begin(seed, true), to = (from + 1) % w.count;

		w.may_be_two = true;
		prefer(to);
		run(4);
		w.hosts[to].side = 1;
		run(500 + roll(1000));
		OK(has(to));
		w.hosts[to].side = 0;
		run(FLOATING_MOVE_MS);
		EQ(serving(), to);
	}
}
