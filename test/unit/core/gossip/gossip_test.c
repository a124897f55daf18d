/*
 * gossip_test.c - failure detection over a simulated network: dead members are
 * detected by all in time, and live ones are never called dead.
 */
#include "core/gossip/gossip.h"

#include "core/gossip/gossip_impl.h"
#include "test/unit/core/gossip/net.h"

/* Leaves a manager time to act within 3 s. */
#define LIMIT_MS 2700
#define QUIET_MS 3000 /* until the cluster has settled */

static const int sizes[] = { 2, 3, 4, 5, 6, 7, 8, 9, 10, 13, 20, 31, 50 };

#define SEEDS (t_is_thorough() ? 40U : 3U)

struct tally {
	uint64_t min, max, sum, count;
};

static void
add(struct tally *t, uint64_t ms)
{
	t->min = t->count == 0 || ms < t->min ? ms : t->min;
	t->max = ms > t->max ? ms : t->max;
	t->sum += ms;
	t->count++;
}

static uint64_t
time_to_death(int count, uint64_t seed, bool refuses, unsigned loss)
{
	struct net n;
	uint64_t took;
	int who;

	net_start(&n, count, seed);
	n.loss = loss;
	net_run(&n, QUIET_MS + rand_next(&n.rand) % 1000);
	who = (int)(rand_next(&n.rand) % (uint64_t)count);
	EQ(n.dead_said, 0);
	if (refuses)
		n.hosts[who].refuses = true;
	else
		n.hosts[who].silent = true;
	took = net_until(&n, who, GOSSIP_DEAD, 20000);
	net_run(&n, 2000);
	/* one verdict each, and only about this member */
	EQ(n.dead_said, count - 1);
	net_end(&n);
	return took;
}

static void
all_die_in_time(bool refuses, unsigned loss, uint64_t limit)
{
	for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
		struct tally t = { 0 };
		char row[32];

		snprintf(row, sizeof(row), "%d members", sizes[i]);
		T_ROW(row);
		for (uint64_t seed = 1; seed <= SEEDS; seed++)
			add(&t, time_to_death(sizes[i], seed, refuses, loss));
		if (getenv("GOSSIP_SHOW") != NULL)
			printf("%s %2d members, loss %2u: mean %llu max %llu\n",
			       refuses ? "refused" : "silent", sizes[i], loss,
			       (unsigned long long)(t.sum / t.count),
			       (unsigned long long)t.max);
		OK(t.max <= limit);
		OK(!refuses || t.min >= GOSSIP_REFUSED_MS);
	}
}

T(a_silent_member_is_dead_for_all_in_time)
{
	all_die_in_time(false, 0, LIMIT_MS);
}

T(a_silent_member_is_dead_in_time_with_5_percent_packet_loss)
{
	all_die_in_time(false, 50, LIMIT_MS);
}

/* Its host is up, so the program may be restarted before that. */
T(a_member_whose_host_refuses_packets_is_dead_in_time)
{
	all_die_in_time(true, 0, LIMIT_MS);
}

/* All members get the announcement, except those that lose it. */
T(a_member_that_announced_its_absence_may_return)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
			struct net n;
			uint64_t took;

			net_start(&n, sizes[i], seed);
			net_run(&n, QUIET_MS);
			if (sizes[i] > 2)
				net_cut(&n, 0, 1, true);
			gossip_away(n.hosts[0].g, n.now);
			net_drain(&n, 0);
			net_cut(&n, 0, 1, false);
			n.hosts[0].refuses = true;
			took = GOSSIP_AWAY_MS - 1000;
			/* it returns long before the limit */
			if (seed % 2 != 0)
				took = 4000;
			net_run(&n, took);
			OK(n.dead_said <= 1);
			n.dead_said = 0;
			if (seed % 2 == 0) { /* it does not return */
				took = net_until(&n, 0, GOSSIP_DEAD, 20000);
				OK(took <= 1000 + LIMIT_MS);
			} else {
				net_boot(&n, 0);
				net_run(&n, 5000);
				EQ(net_until(&n, 0, GOSSIP_ALIVE, 1), 0);
				n.hosts[0].refuses = true; /* and crashes */
				took = net_until(&n, 0, GOSSIP_DEAD, 20000);
				OK(took <= LIMIT_MS);
			}
			net_end(&n);
		}
}

T(an_absent_member_is_dead_in_time_if_its_host_dies)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct net n;

		net_start(&n, 5, seed);
		net_run(&n, QUIET_MS);
		gossip_away(n.hosts[0].g, n.now);
		net_drain(&n, 0);
		n.hosts[0].refuses = true;
		net_run(&n, 100); /* some probe it before they learn of it */
		n.suspect_said = 0;
		net_run(&n, rand_next(&n.rand) % 5000);
		EQ(n.suspect_said, 0);
		n.hosts[0].silent = true;
		OK(net_until(&n, 0, GOSSIP_DEAD, 20000) <=
		   LIMIT_MS + REFUSED_LATELY_MS);
		net_end(&n);
	}
}

static unsigned
deaths_with_a_cut(int count, bool both, unsigned loss, uint64_t seed,
		  unsigned *suspects)
{
	struct net n;
	unsigned dead;

	net_start(&n, count, seed);
	n.loss = loss;
	net_run(&n, QUIET_MS);
	net_cut(&n, 0, 1, true);
	net_cut(&n, 1, 0, both);
	net_run(&n, 60000);
	dead = n.dead_said;
	*suspects = n.suspect_said;
	net_end(&n);
	return dead;
}

T(one_broken_link_makes_no_member_dead)
{
	static const int counts[] = { 3, 4, 5, 20 };
	unsigned suspects;

	for (size_t i = 0; i < ARRAY_LEN(counts); i++)
		for (uint64_t seed = 1; seed <= SEEDS / 2 + 1; seed++) {
			int c = counts[i];

			EQ(deaths_with_a_cut(c, false, 0, seed, &suspects), 0);
			EQ(suspects, 0);
			EQ(deaths_with_a_cut(c, true, 0, seed, &suspects), 0);
			EQ(suspects, 0);
		}
}

T(one_broken_link_makes_no_member_dead_with_packet_loss)
{
	unsigned suspects;

	for (uint64_t seed = 1; seed <= SEEDS / 2 + 1; seed++) {
		EQ(deaths_with_a_cut(3, true, 50, seed, &suspects), 0);
		EQ(deaths_with_a_cut(5, true, 50, seed, &suspects), 0);
	}
}

T_LONG(packet_loss_makes_no_member_dead)
{
	static const int counts[] = { 2, 3, 5, 20, 20, 20, 50 };

	for (size_t i = 0; i < ARRAY_LEN(counts); i++) {
		struct net n;

		net_start(&n, counts[i], i + 1);
		n.loss = 50;
		net_run(&n, 300000);
		EQ(n.dead_said, 0);
		if (getenv("GOSSIP_SHOW") != NULL)
			printf("5%% loss, %d members, 5 min: each suspects "
			       "%u times\n",
			       counts[i], n.suspect_said / (unsigned)counts[i]);
		net_end(&n);
	}
}

T(a_stall_of_a_second_makes_no_member_dead)
{
	static const int counts[] = { 2, 3, 5, 20, 50 };

	for (size_t i = 0; i < ARRAY_LEN(counts); i++)
		for (uint64_t seed = 1; seed <= SEEDS; seed++) {
			struct net n;
			struct host *h;

			net_start(&n, counts[i], seed);
			net_run(&n, QUIET_MS + rand_next(&n.rand) % 500);
			h = &n.hosts[seed % (uint64_t)counts[i]];
			h->paused_to = n.now + 1000;
			net_run(&n, 6000);
			EQ(n.dead_said, 0);
			for (int j = 0; j < counts[i]; j++)
				EQ(net_until(&n, j, GOSSIP_ALIVE, 1000), 0);
			net_end(&n);
		}
}

T(a_member_accuses_no_others_after_a_long_stall)
{
	struct net n;

	net_start(&n, 10, 7);
	net_run(&n, QUIET_MS);
	n.hosts[3].paused_to = n.now + 10000;
	net_run(&n, 9000);
	EQ(n.dead_said, 9); /* one by each other member, about this one */
	net_run(&n, 5000);
	EQ(n.dead_said, 9);
	for (int i = 0; i < 10; i++)
		EQ(n.verdicts[3 * 10 + i] <= GOSSIP_ALIVE, 1);
	EQ(net_until(&n, 3, GOSSIP_ALIVE, 1000), 0);
	net_end(&n);
}

/* Host 3 has probed the suspect without an answer, then stalls. Then both work
 * again. */
T(a_stall_extends_the_time_of_a_suspect)
{
	for (uint64_t seed = 1; seed <= SEEDS / 2 + 1; seed++) {
		struct net n;
		const struct member *m;

		net_start(&n, 6, seed);
		net_run(&n, QUIET_MS);
		m = member_find(n.hosts[3].g, member_ref(n.hosts[0].id));
		n.hosts[0].silent = true;
		for (int i = 0; m->asked == ASKED_NOT && i < 200; i++)
			net_run(&n, 10);
		EQ(m->state, GOSSIP_SUSPECT);
		n.hosts[0].silent = false;
		n.hosts[3].paused_to = n.now + 3000;
		n.hosts[3].ticks_first = true;
		net_run(&n, 6000);
		EQ(n.verdicts[3 * 6 + 0], GOSSIP_ALIVE);
		for (int i = 0; i < 6; i++)
			OK(n.verdicts[i * 6 + 0] <= GOSSIP_ALIVE);
		EQ(n.dead_said, 5); /* by the others, about host 3 */
		net_end(&n);
	}
}

static uint64_t
time_to_return(int count, uint64_t seed, bool restarts)
{
	struct net n;
	uint64_t took;

	net_start(&n, count, seed);
	net_run(&n, QUIET_MS);
	n.hosts[1].silent = !restarts;
	n.hosts[1].refuses = restarts;
	OK(net_until(&n, 1, GOSSIP_DEAD, 5000) < 5000);
	net_run(&n, 10000);
	if (restarts)
		net_boot(&n, 1);
	n.hosts[1].silent = false;
	took = net_until(&n, 1, GOSSIP_ALIVE, 20000);
	for (int i = 0; i < count; i++)
		OK(net_until(&n, i, GOSSIP_ALIVE, 5000) < 5000);
	net_end(&n);
	return took;
}

T(a_dead_member_that_answers_is_alive_immediately)
{
	static const int counts[] = { 2, 3, 5, 20, 50 };

	for (size_t i = 0; i < ARRAY_LEN(counts); i++) {
		struct tally back = { 0 }, again = { 0 };

		for (uint64_t seed = 1; seed <= SEEDS / 2 + 1; seed++) {
			add(&back, time_to_return(counts[i], seed, false));
			add(&again, time_to_return(counts[i], seed, true));
		}
		if (getenv("GOSSIP_SHOW") != NULL)
			printf("back after: %d members: link max %llu, "
			       "restart max %llu\n",
			       counts[i], (unsigned long long)back.max,
			       (unsigned long long)again.max);
		OK(back.max <= 1500);
		OK(again.max <= 500);
	}
}

T(members_find_each_other_after_a_partition)
{
	struct net n;

	net_start(&n, 20, 3);
	net_run(&n, QUIET_MS);
	for (int i = 0; i < 10; i++)
		for (int j = 10; j < 20; j++) {
			net_cut(&n, i, j, true);
			net_cut(&n, j, i, true);
		}
	net_run(&n, 20000);
	EQ(n.dead_said, 200);
	memset(n.cut, 0, 400);
	for (int i = 0; i < 20; i++)
		OK(net_until(&n, i, GOSSIP_ALIVE, 6000) < 6000);
	net_run(&n, 10000);
	EQ(n.dead_said, 200);
	net_end(&n);
}

T(many_simultaneous_deaths_are_detected_in_time)
{
	struct net n;

	for (uint64_t seed = 1; seed <= SEEDS / 4 + 1; seed++) {
		uint64_t took = 0;

		net_start(&n, 50, seed);
		net_run(&n, QUIET_MS);
		for (int i = 0; i < 20; i++)
			n.hosts[i].silent = true;
		for (int i = 0; i < 20; i++)
			took += net_until(&n, i, GOSSIP_DEAD, 20000);
		if (getenv("GOSSIP_SHOW") != NULL)
			printf("20 of 50 at once: %llu\n",
			       (unsigned long long)took);
		OK(took < 4000);
		net_run(&n, 3000);
		EQ(n.dead_said, 600);
		net_end(&n);
	}
}

T(a_late_member_learns_of_dead_members)
{
	struct net n;

	net_start(&n, 50, 5);
	net_run(&n, QUIET_MS);
	n.hosts[4].silent = n.hosts[9].silent = true;
	net_run(&n, 20000);
	net_boot(&n, 20);
	OK(net_until(&n, 4, GOSSIP_DEAD, 5000) < 5000);
	OK(net_until(&n, 9, GOSSIP_DEAD, 5000) < 5000);
	EQ(n.dead_said, 2 * 47 + 2 * 1 + 2);
	net_end(&n);
}

T(a_member_is_found_at_a_new_address)
{
	char addr[GOSSIP_ADDR_MAX];

	for (uint64_t seed = 1; seed <= SEEDS / 4 + 1; seed++) {
		struct net n;

		net_start(&n, 10, seed);
		net_run(&n, QUIET_MS);
		n.hosts[2].addr_index = 1000;
		net_run(&n, 30000);
		EQ(n.dead_said, 0);
		net_addr(1000, addr);
		EQ_STR(gossip_member_addr(n.hosts[0].g, n.hosts[2].id), addr);
		n.suspect_said = 0;
		net_run(&n, 10000);
		EQ(n.suspect_said, 0);
		net_end(&n);
	}
}

T(a_reused_address_does_not_revive_a_dead_member)
{
	struct net n;

	net_start(&n, 6, 4);
	net_run(&n, QUIET_MS);
	n.hosts[2].silent = true;
	n.hosts[2].addr_index = 3000;
	n.hosts[3].addr_index = 2;
	OK(net_until(&n, 2, GOSSIP_DEAD, 5000) <= LIMIT_MS);
	net_run(&n, 10000);
	EQ(n.dead_said, 5);
	net_end(&n);
}

T(a_new_address_in_the_member_list_is_used_immediately)
{
	struct net n;

	net_start(&n, 5, 1);
	net_run(&n, QUIET_MS);
	n.hosts[2].silent = true;
	OK(net_until(&n, 2, GOSSIP_DEAD, 5000) < 5000);
	n.hosts[2].silent = false;
	n.hosts[2].addr_index = 2000;
	net_addr(2000, n.listed[2].addr);
	for (int i = 0; i < 5; i++)
		net_tell(&n, i);
	OK(net_until(&n, 2, GOSSIP_ALIVE, 3000) < 3000);
	n.suspect_said = 0;
	net_run(&n, 5000);
	EQ(n.suspect_said, 0);
	net_end(&n);
}

T(the_traffic_per_member_does_not_grow_with_the_cluster)
{
	const int counts[] = { 50, t_is_thorough() ? 1000 : 100 };
	uint64_t packets[2], bytes[2];

	for (int i = 0; i < 2; i++) {
		struct net n;

		net_start(&n, counts[i], 1);
		net_run(&n, 2000);
		n.packets = n.bytes = 0;
		net_run(&n, 4000);
		EQ(n.suspect_said, 0);
		packets[i] = n.packets * 10 / 4 / (uint64_t)counts[i];
		bytes[i] = n.bytes / 4 / (uint64_t)counts[i];
		n.hosts[7].silent = true;
		n.packets = 0;
		OK(net_until(&n, 7, GOSSIP_DEAD, 20000) <= LIMIT_MS);
		if (getenv("GOSSIP_SHOW") != NULL)
			printf("%d members: %llu.%llu packets, %llu bytes "
			       "a second each; a death: %llu packets each\n",
			       counts[i], (unsigned long long)packets[i] / 10,
			       (unsigned long long)packets[i] % 10,
			       (unsigned long long)bytes[i],
			       (unsigned long long)n.packets /
				       (unsigned)counts[i]);
		EQ(n.dead_said, counts[i] - 1);
		net_end(&n);
	}
	OK(packets[0] <= 200 && packets[1] <= packets[0] + 20);
	OK(bytes[1] <= bytes[0] + 200);
}

/* A message that any member with the key could send: an accusation. */
static void
forge(struct net *n, int to, const struct packet_entry *entry)
{
	struct packet_head head = { .type = PACKET_UPDATES,
				    .from = member_ref(n->hosts[2].id),
				    .incarnation = 1,
				    .subject = 1 };
	struct packet_writer w;

	packet_begin(&w, &head);
	OK(packet_put(&w, entry));
	gossip_packet(n->hosts[to].g, n->hosts[2].addr, w.bytes, w.len, n->now);
	net_drain(n, to);
}

T(a_lost_answer_does_not_accuse_a_member_that_has_refuted)
{
	struct packet_entry entry = { .incarnation = 1, .accuser_count = 1 };
	struct gossip_out o;
	struct member *m;
	struct gossip *g;
	struct net n;

	net_start(&n, 3, 1);
	g = n.hosts[0].g;
	entry.ref = member_ref(n.hosts[1].id);
	m = member_find(g, entry.ref);
	forge(&n, 0, &entry);
	EQ(m->state, GOSSIP_SUSPECT);
	g->period_ms =
		UINT64_MAX; /* no regular probes, and no packet arrives */
	for (int ms = 0; ms < ASK_SPREAD_MS + 2 * GOSSIP_PERIOD_MS; ms++) {
		gossip_tick(g, ++n.now);
		while (gossip_next(g, &o))
			;
		if (ms != ASK_SPREAD_MS)
			continue;
		EQ(m->phase, PHASE_DIRECT);
		forge(&n, 0,
		      &(struct packet_entry){ .ref = entry.ref,
					      .incarnation = 2 });
	}
	EQ(m->state, GOSSIP_ALIVE);
	net_end(&n);
}

T(all_forged_accusations_are_refuted)
{
	struct packet_entry entry = { .accuser_count = 3,
				      .refused_by = 7,
				      .accusers = { 1, 2, 3 } };
	static const uint64_t incarnations[] = {
		0,
		1,
		2,
		1000000,
		INCARNATION_WINDOW,
		9 * INCARNATION_WINDOW,
		INCARNATION_END / 2,
	};

	for (int loss = 0; loss <= 50; loss += 50) {
		struct net n;

		net_start(&n, 8, 2);
		n.loss = (unsigned)loss;
		net_run(&n, QUIET_MS);
		for (int i = 0; i < 2000; i++) {
			int about = (int)(rand_next(&n.rand) % 8);

			entry.ref = member_ref(n.hosts[about].id);
			entry.accuser_count =
				rand_next(&n.rand) % 4 > 0 ? 3 : 0;
			entry.refused_by = entry.accuser_count > 0 ? 7 : 0;
			entry.incarnation =
				n.hosts[about].g->self.incarnation +
				incarnations[rand_next(&n.rand) %
					     ARRAY_LEN(incarnations)];
			if (entry.incarnation < INCARNATION_END)
				forge(&n, (int)(rand_next(&n.rand) % 8),
				      &entry);
			net_run(&n, rand_next(&n.rand) % 20);
		}
		OK(n.suspect_said > 100);
		net_run(&n, 5000);
		EQ(n.dead_said, 0);
		for (int i = 0; i < 8; i++)
			EQ(net_until(&n, i, GOSSIP_ALIVE, 2000), 0);
		for (int i = 0; i < 8; i++)
			OK(n.hosts[i].g->self.incarnation <
			   INCARNATION_END / 4);
		net_end(&n);
	}
}

/* A member with bad local health probes slowly. Before its own probe has
 * failed, it calls no member dead. */
T(a_member_is_dead_only_after_a_probe_of_its_own)
{
	struct packet_entry entry = { .incarnation = 1,
				      .accuser_count = 3,
				      .refused_by = 7,
				      .accusers = { 1, 2, 3 } };
	struct gossip *g;
	struct net n;

	net_start(&n, 3, 2);
	n.hosts[1].silent = n.hosts[2].silent = true;
	g = n.hosts[0].g;
	g->health = HEALTH_MAX;
	entry.ref = member_ref(n.hosts[1].id);
	forge(&n, 0, &entry);
	EQ(gossip_state(g, n.hosts[1].id), GOSSIP_SUSPECT);
	net_run(&n, 3500);
	EQ(gossip_state(g, n.hosts[1].id), GOSSIP_SUSPECT);
	net_run(&n, 1500);
	EQ(gossip_state(g, n.hosts[1].id), GOSSIP_DEAD);
	net_end(&n);
}

/* A ping of host 1 that an attacker has recorded and sends from another
 * address. */
T(a_replayed_packet_does_not_change_an_address)
{
	struct net n;
	struct packet_writer w;
	struct packet_head head = { .type = PACKET_PING,
				    .seq = 5,
				    .incarnation = 1 };

	net_start(&n, 5, 2);
	net_run(&n, QUIET_MS);
	head.from = member_ref(n.hosts[1].id);
	head.subject = member_ref(n.hosts[0].id);
	packet_begin(&w, &head);
	for (int i = 0; i < 1000; i++) {
		gossip_packet(n.hosts[0].g, "10.9.9.9:1", w.bytes, w.len,
			      n.now);
		net_drain(&n, 0);
		net_run(&n, 10);
	}
	EQ(n.suspect_said, 0);
	net_end(&n);
}

/* Helpers support a probe, but only the member itself can answer
 * gossip_ping(). */
T(a_ping_is_unanswered_until_the_answer_arrives)
{
	struct net n;
	struct gossip *g;

	net_start(&n, 5, 3);
	g = n.hosts[0].g;
	net_run(&n, QUIET_MS);
	net_cut(&n, 0, 1, true);
	OK(!gossip_ping_unanswered(g, n.hosts[1].id));
	for (int to = 1; to <= 2; to++) {
		gossip_ping(g, n.hosts[to].id, n.now);
		net_drain(&n, 0);
		OK(gossip_ping_unanswered(g, n.hosts[to].id));
	}
	net_run(&n, 5000);
	OK(gossip_ping_unanswered(g, n.hosts[1].id));
	OK(!gossip_ping_unanswered(g, n.hosts[2].id));
	EQ(gossip_state(g, n.hosts[1].id), GOSSIP_ALIVE);
	OK(gossip_ping_unanswered(g, "nobody"));
	net_end(&n);
}

T(a_seed_gives_the_same_history)
{
	uint64_t first = 0;

	for (int i = 0; i < 2; i++) {
		struct net n;

		net_start(&n, 20, 11);
		n.loss = 100;
		net_run(&n, 20000);
		n.hosts[3].silent = true;
		net_run(&n, 5000);
		if (i == 0)
			first = n.bytes ^ n.rand;
		else
			OK(first == (n.bytes ^ n.rand));
		net_end(&n);
	}
}

T(unknown_members_are_dead_and_this_one_is_alive)
{
	struct gossip_member v[3] = { { "a", "10.0.0.1:1" },
				      { "b", "10.0.0.2:1" },
				      { "c", "10.0.0.3:1" } };
	struct gossip *g = gossip_new("b", 1, 50);
	struct gossip_out o;

	OK(gossip_deadline(g) == UINT64_MAX);
	EQ(gossip_state(g, "b"), GOSSIP_ALIVE);
	EQ(gossip_state(g, "a"), GOSSIP_DEAD);
	gossip_members(g, v, 3, 50);
	OK(!gossip_next(g, &o));
	EQ(gossip_state(g, "a"), GOSSIP_ALIVE);
	EQ(gossip_state(g, "c"), GOSSIP_ALIVE);
	OK(gossip_deadline(g) <= 50 + GOSSIP_PERIOD_MS);
	gossip_members(g, v, 3, 60);
	gossip_members(g, v + 1, 2, 60);
	EQ(gossip_state(g, "a"), GOSSIP_DEAD);
	EQ(gossip_state(g, "b"), GOSSIP_ALIVE);
	gossip_members(g, NULL, 0, 70);
	EQ(gossip_state(g, "c"), GOSSIP_DEAD);
	OK(!gossip_next(g, &o));
	OK(gossip_deadline(g) == UINT64_MAX);
	gossip_free(g);
	gossip_free(NULL);
}

T(a_member_whose_probes_are_answered_sleeps_until_the_next_period)
{
	const struct gossip *g;
	struct net n;

	net_start(&n, 3, 1);
	net_run(&n, QUIET_MS);
	g = n.hosts[0].g;
	net_run(&n, g->period_ms - n.now);
	EQ(gossip_deadline(g), n.now + GOSSIP_PROBE_MS);
	net_run(&n, GOSSIP_PROBE_MS - 1);
	EQ(gossip_deadline(g), g->period_ms);
	net_end(&n);
}
