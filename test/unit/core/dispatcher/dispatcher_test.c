/*
 * dispatcher_test.c - sessions of nodes with the leader, and which nodes are
 * down according to heartbeats, lost routes and gossip.
 */
#include "core/dispatcher/dispatcher.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "test/t.h"
#include "test/unit/core/dispatcher/sessions.h"

static const struct seen *
beat(const char *node, uint64_t link, uint64_t session)
{
	struct dispatcher_from f = from(node, link);

	dispatcher_heartbeat(w.d, &f, session, w.now);
	drain();
	return &w.seen[0];
}

/* ---- sessions ------------------------------------------------------------ */

T(a_session_is_answered_with_settings_and_then_the_full_set)
{
	start();
	put_object(task_new("t1", "w1"));
	put_object(task_new("t2", "w2"));
	ask("w1", 3);
	EQ(w.count, 2);
	EQ(w.seen[0].what, DISPATCH_SETTINGS);
	EQ(w.seen[0].call, 7);
	EQ(w.seen[0].route.link, 3);
	EQ(w.seen[0].heartbeat_ns, 5 * NS_PER_S);
	EQ(w.seen[0].gossip, 3);
	OK(w.seen[0].gossip_full);
	OK(w.seen[0].is_worker);
	EQ(w.seen[1].what, DISPATCH_ASSIGN);
	OK(w.seen[1].full && !w.seen[1].more);
	EQ(w.seen[1].number, 1);
	EQ(w.seen[1].tasks, 1);
	EQ(w.seen[1].after.count, 1);
	EQ(dispatcher_sessions(w.d), 1);
	end();
}

T(an_unknown_node_gets_no_session)
{
	start();
	ask("stranger", 3);
	EQ(w.count, 1);
	EQ(w.seen[0].code, -ENOENT);
	end();
}

T(a_node_with_the_right_set_does_not_get_it_again)
{
	start();
	put_object(task_new("t1", "w1"));
	ask("w1", 3);
	w.has = find(DISPATCH_ASSIGN)->after;
	/* A status changes the object's version, but not the assignment. */
	struct task *t = task_edit("t1");
	t->status.state = TASK_RUNNING;
	put_object(t);
	ask("w1", 4);
	OK(!find(DISPATCH_ASSIGN)->full);
	EQ(find(DISPATCH_ASSIGN)->tasks, 0);
	EQ(find(DISPATCH_ASSIGN)->number, 1);
	w.has.sum++;
	ask("w1", 5);
	OK(find(DISPATCH_ASSIGN)->full);
	end();
}

T(more_than_three_sessions_in_eight_seconds_are_refused)
{
	start();
	for (int i = 0; i < 3; i++) {
		ask("w1", 3);
		OK(w.session != 0);
	}
	ask("w1", 3);
	EQ(w.session, 0);
	EQ(find(DISPATCH_DONE)->code, -EAGAIN);
	ask("w2", 4);
	OK(w.session != 0);
	pass(DISPATCHER_RATE_MS);
	ask("w1", 3);
	OK(w.session != 0);
	end();
}

T(a_new_session_over_the_same_route_only_needs_a_pause)
{
	start();
	for (int i = 0; i < 10; i++) {
		ask("w1", 3);
		OK(w.session != 0);
		pass(DISPATCHER_AGAIN_MS);
	}
	for (uint64_t way = 4; way < 6; way++) {
		ask("w1", way);
		OK(w.session != 0);
	}
	ask("w1", 6); /* the fourth session in eight seconds */
	EQ(w.session, 0);
	end();
}

T(the_leaders_own_session_never_times_out)
{
	start();
	ask("leader", 0);
	ask("w1", 3);
	pass(600000);
	EQ(state_of("leader"), NODE_READY);
	EQ(state_of("w1"), NODE_DOWN);
	end();
}

/* ---- heartbeats ---------------------------------------------------------- */

T(a_heartbeat_is_answered_with_a_period_that_varies_by_a_tenth)
{
	int64_t least = INT64_MAX, most = 0;

	start();
	ask("w1", 3);
	for (int i = 0; i < 300; i++) {
		const struct seen *s = beat("w1", 3, w.session);

		EQ(s->what, DISPATCH_HEARTBEAT);
		EQ(s->call, 7);
		least = s->period_ns < least ? s->period_ns : least;
		most = s->period_ns > most ? s->period_ns : most;
		pass(1000);
	}
	OK(least >= 4500 * NS_PER_MS && least < 4600 * NS_PER_MS);
	OK(most <= 5500 * NS_PER_MS && most > 5400 * NS_PER_MS);
	end();
}

T(an_unknown_session_is_asked_to_start_again)
{
	start();
	ask("w1", 3);
	EQ(beat("w1", 3, w.session + 1)->what, DISPATCH_LOST);
	EQ(beat("w2", 4, w.session)->what, DISPATCH_LOST);
	EQ(beat("w1", 3, w.session)->what, DISPATCH_HEARTBEAT);
	end();
}

T(a_node_is_down_after_three_periods_of_silence)
{
	uint64_t session;

	start();
	ask("w1", 3);
	session = w.session;
	ask("w2", 4);
	commit();
	pass(14000);
	beat("w2", 4, w.session);
	EQ(dispatcher_deadline(w.d), w.now.mono_ms + 1000);
	pass(999);
	EQ(state_of("w1"), NODE_READY);
	pass(1);
	EQ(state_of("w1"), NODE_DOWN);
	EQ_STR(node_now("w1")->status.message, "heartbeat failure");
	EQ(node_now("w1")->down_since, w.now.wall_ns);
	EQ(state_of("w2"), NODE_READY);
	drain();
	EQ(find(DISPATCH_LOST)->route.link, 3);
	EQ(beat("w1", 3, session)->what, DISPATCH_LOST);
	end();
}

T(a_node_that_comes_back_is_ready_immediately)
{
	start();
	ask("w1", 3);
	pass(15000);
	EQ(state_of("w1"), NODE_DOWN);
	ask("w1", 5);
	EQ(state_of("w1"), NODE_READY);
	EQ(node_now("w1")->down_since, 0);
	OK(str_empty(node_now("w1")->status.message));
	end();
}

T(the_period_can_be_changed_while_sessions_last)
{
	struct cluster *c;

	start();
	ask("w1", 3);
	c = object_clone(state_cluster(w.state));
	c->spec.dispatcher.heartbeat_period_ns = NS_PER_S;
	put_object(c);
	drain();
	EQ(count(DISPATCH_SETTINGS), 1);
	EQ(find(DISPATCH_SETTINGS)->heartbeat_ns, NS_PER_S);
	pass(2999);
	EQ(state_of("w1"), NODE_READY);
	pass(1);
	EQ(state_of("w1"), NODE_DOWN);
	end();
}

/* ---- a new leader -------------------------------------------------------- */

T(a_new_leader_gives_nodes_twice_the_grace_period)
{
	start();
	EQ(dispatcher_deadline(w.d), w.now.mono_ms + 30000);
	EQ(commit(), 0);
	pass(29999);
	EQ(state_of("w1"), NODE_READY);
	ask("w1", 3);
	EQ(commit(), 0); /* nothing has changed */
	pass(1);
	EQ(state_of("w1"), NODE_READY);
	EQ(state_of("w2"), NODE_DOWN);
	end();
}

T(a_node_that_never_starts_a_session_is_down_eventually)
{
	struct node_object *n;

	start();
	n = node_new("w3", "");
	n->status.state = NODE_UNKNOWN;
	put_object(n);
	EQ(state_of("w3"), NODE_UNKNOWN);
	pass(30000);
	EQ(state_of("w3"), NODE_DOWN);
	end();
}

/* ---- lost routes --------------------------------------------------------- */

T(a_node_keeps_its_grace_period_after_its_link_is_lost)
{
	struct route r = { .link = 3 };

	start();
	ask("w1", 3);
	pass(1000);
	dispatcher_route_down(w.d, &r, w.now);
	EQ(dispatcher_sessions(w.d), 0);
	pass(13999);
	EQ(state_of("w1"), NODE_READY);
	pass(1);
	EQ(state_of("w1"), NODE_DOWN);
	end();
}

T(losing_a_managers_link_ends_the_sessions_that_it_relayed)
{
	struct route one = { .link = 9, .relay = 1, .relayed = true };
	struct dispatcher_from a = { "w1", one, 7 };
	struct dispatcher_from b = { "w2",
				     { .link = 9, .relay = 2, .relayed = true },
				     7 };
	struct dispatcher_hello h = { .description = &description };

	start();
	dispatcher_session(w.d, &a, &h, w.now);
	dispatcher_session(w.d, &b, &h, w.now);
	EQ(dispatcher_sessions(w.d), 2);
	dispatcher_route_down(w.d, &one, w.now);
	EQ(dispatcher_sessions(w.d), 1);
	dispatcher_session(w.d, &a, &h, w.now);
	dispatcher_route_down(w.d, &(struct route){ .link = 9 }, w.now);
	EQ(dispatcher_sessions(w.d), 0);
	end();
}

T(a_node_set_to_down_elsewhere_stays_down_with_its_message)
{
	struct node_object *n;

	start();
	ask("w1", 3);
	n = node_edit("w1");
	n->status.state = NODE_DOWN;
	n->status.message = "gone for good";
	put_object(n);
	EQ(dispatcher_sessions(w.d), 0);
	pass(60000);
	EQ(state_of("w1"), NODE_DOWN);
	EQ_STR(node_now("w1")->status.message, "gone for good");
	ask("w1", 3);
	EQ(state_of("w1"), NODE_READY);
	end();
}

/* ---- gossip -------------------------------------------------------------- */

/* With "2s", no node is excused. */
static void
start_with_grace(const char *grace)
{
	static struct kv label = { .key = LABEL_NODE_GRACE };
	struct cluster *c;

	start();
	label.value = grace;
	c = object_clone(state_cluster(w.state));
	c->spec.labels = (struct kvs){ &label, 1 };
	put_object(c);
	drain();
}

T(a_node_that_gossip_reports_dead_has_a_second_to_answer)
{
	start_with_grace("2s");
	ask("w1", 3);
	pass(1000);
	dispatcher_liveness(w.d, "w1", LIVENESS_DEAD, w.now);
	drain();
	EQ(find(DISPATCH_HEARTBEAT)->period_ns, 0);
	pass(999);
	EQ(state_of("w1"), NODE_READY);
	pass(1);
	EQ(state_of("w1"), NODE_DOWN);
	end();
}

T(a_suspected_node_that_did_not_answer_is_down_when_reported_dead)
{
	start_with_grace("2s");
	ask("w1", 3);
	dispatcher_liveness(w.d, "w1", LIVENESS_SUSPECT, w.now);
	drain();
	EQ(find(DISPATCH_HEARTBEAT)->period_ns, 0);
	pass(1200);
	EQ(state_of("w1"), NODE_READY);
	dispatcher_liveness(w.d, "w1", LIVENESS_DEAD, w.now);
	pass(0);
	EQ(state_of("w1"), NODE_DOWN);
	end();
}

T(a_node_without_gossip_stays_up_while_it_sends_heartbeats)
{
	start_with_grace("2s");
	ask("w1", 3);
	dispatcher_liveness(w.d, "w1", LIVENESS_SUSPECT, w.now);
	pass(100);
	beat("w1", 3, w.session);
	pass(1100);
	dispatcher_liveness(w.d, "w1", LIVENESS_DEAD, w.now);
	drain();
	EQ(count(DISPATCH_HEARTBEAT), 1);
	beat("w1", 3, w.session);
	pass(14000);
	EQ(state_of("w1"), NODE_READY);
	end();
}

T(a_node_reported_dead_without_a_link_is_down_immediately)
{
	struct route r = { .link = 3 };

	start_with_grace("2s");
	ask("w1", 3);
	ask("w2", 4);
	dispatcher_route_down(w.d, &r, w.now);
	dispatcher_liveness(w.d, "w1", LIVENESS_DEAD, w.now);
	pass(0);
	EQ(state_of("w1"), NODE_DOWN);
	dispatcher_liveness(w.d, "w2", LIVENESS_DEAD, w.now);
	r.link = 4;
	dispatcher_route_down(w.d, &r, w.now);
	pass(0);
	EQ(state_of("w2"), NODE_DOWN);
	end();
}

T(a_slow_node_has_the_answer_timeout_of_the_cluster)
{
	static struct kv labels[] = { { LABEL_ANSWER_TIMEOUT, "10s" },
				      { LABEL_NODE_GRACE, "2s" } };
	struct cluster *c;

	start_with_grace("2s");
	ask("w1", 3);
	ask("w2", 4);
	c = object_clone(state_cluster(w.state));
	c->spec.labels = (struct kvs){ labels, 2 };
	put_object(c);
	drain();
	dispatcher_liveness(w.d, "w1", LIVENESS_DEAD, w.now);
	dispatcher_liveness(w.d, "w2", LIVENESS_DEAD, w.now);
	pass(9999);
	EQ(state_of("w1"), NODE_READY);
	beat("w2", 4, w.session);
	pass(1);
	EQ(state_of("w1"), NODE_DOWN);
	EQ(state_of("w2"), NODE_READY);
	end();
}

/* After a restart of all nodes, gossip cannot reach a worker until it has found
 * the leader. */
T(a_dead_node_without_a_session_has_three_seconds_under_a_new_leader)
{
	start_with_grace("2s");
	pass(500);
	dispatcher_liveness(w.d, "w1", LIVENESS_DEAD, w.now);
	dispatcher_liveness(w.d, "w2", LIVENESS_DEAD, w.now);
	pass(DISPATCHER_COME_MS - 501);
	EQ(state_of("w1"), NODE_READY);
	ask("w1", 3);
	pass(1);
	EQ(state_of("w1"), NODE_READY);
	EQ(state_of("w2"), NODE_DOWN);
	end();
}

T(the_previous_leader_has_a_second_from_its_last_message)
{
	start_with_grace("2s");
	dispatcher_led(w.d, "w1", w.now.mono_ms - 400);
	dispatcher_liveness(w.d, "w1", LIVENESS_DEAD, w.now);
	pass(599);
	EQ(state_of("w1"), NODE_READY);
	pass(1);
	EQ(state_of("w1"), NODE_DOWN);
	dispatcher_led(w.d, "w2", w.now.mono_ms - 2000);
	pass(1000);
	EQ(state_of("w2"), NODE_READY); /* gossip did not report it dead */
	dispatcher_liveness(w.d, "w2", LIVENESS_DEAD, w.now);
	pass(0);
	EQ(state_of("w2"), NODE_DOWN);
	end();
}

/* Returns after how many ms the suspected node w1 is down. Its kernel answers
 * between the two times. */
static uint64_t
time_until_down(uint64_t from_ms, uint64_t to_ms)
{
	owned(arena_fini) struct arena a = { 0 };
	uint64_t ms = 0;

	dispatcher_liveness(w.d, "w1", LIVENESS_SUSPECT, w.now);
	for (; ms < 60000 && state_of("w1") == NODE_READY; ms += 100) {
		const struct strings all = dispatcher_knocks(w.d, w.now, &a);

		if (all.count > 0 && ms >= from_ms && ms < to_ms)
			dispatcher_knocked(w.d, all.v[0]);
		if (ms == 1200)
			dispatcher_liveness(w.d, "w1", LIVENESS_DEAD, w.now);
		pass(100);
	}
	return ms;
}

T(a_silent_host_is_down_only_after_a_short_partition_would_have_ended)
{
	start();
	ask("w1", 3);
	OK(state_of("w1") == NODE_READY);
	EQ(time_until_down(0, 0) / 500, 6);
	/* Grace periods count from gossip's verdict. */
	OK(w.now.wall_ns - node_now("w1")->down_since > 1500 * NS_PER_MS);
	end();
}

T(a_host_whose_kernel_answers_is_down_after_three_periods)
{
	start();
	ask("w1", 3);
	EQ(time_until_down(2600, 60000), 15000);
	end();
}

T(another_node_at_its_address_does_not_excuse_a_node)
{
	start();
	ask_at("w1", 3, "10.0.0.2");
	ask_at("w2", 4, "10.0.0.2");
	OK(time_until_down(0, 60000) < 4000);
	end();
}

T(a_busy_host_that_dies_is_down_soon)
{
	start();
	ask("w1", 3);
	EQ(time_until_down(0, 5000) / 1000, 8);
	end();
}

T(an_explicit_grace_period_holds_for_a_busy_host)
{
	start_with_grace("6s");
	ask("w1", 3);
	EQ(time_until_down(0, 60000), 5300);
	end();
}

T(a_new_leader_counts_the_silence_of_the_previous_one)
{
	start();
	ask("w1", 3);
	OK(state_of("w1") == NODE_READY);
	take_office();
	dispatcher_led(w.d, "w1", w.now.mono_ms - 2000);
	OK(time_until_down(0, 0) <= 2000);
	end();
}
