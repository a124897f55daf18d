/* session_test.c - how a worker finds a manager and stays connected: dialling,
 * heartbeats, gossip, and an expired certificate. */
#include <errno.h>

#include "core/base/str.h"
#include "core/manager/gossip_keys.h"
#include "test/t.h"
#include "test/unit/core/node/worker.h"

/* ---- opening ------------------------------------------------------------ */

T(a_worker_dials_a_manager_and_asks_for_a_session)
{
	start();
	EQ(opened_count, 1);
	OK(str_starts(opened_addr[0], "10.0.0."));
	EQ(said_count, 0);
	up(opened[0]);
	EQ(count(MESSAGE_SESSION), 1);
	EQ(last(MESSAGE_SESSION)->assigned, ASSIGNMENT_NONE);
	OK(!session_is_open(node));
	settings(8, last(MESSAGE_SESSION)->call);
	OK(session_is_open(node));
	end();
}

T(a_manager_that_cannot_be_reached_is_replaced_by_another_one)
{
	start();
	pass(2600);
	OK(opened_count >= 2);
	OK(opened_ms[1] - opened_ms[0] <= 2100);
	end();
}

/* The maximum delay is 100 ms, 300, 700, 1500 ... 8 s; the actual one is
 * random. */
T(attempts_have_an_exponential_backoff)
{
	uint64_t longest = 0, most = 0;

	start();
	for (int i = 0; i < 30; i++) {
		size_t before = opened_count;
		uint64_t lost_ms = now.mono_ms;

		most = min_u64(100 + 2 * most, 8000);
		down(last_link());
		while (opened_count == before)
			pass(1);
		OK(opened_ms[before] - lost_ms <= most + 1);
		longest = max_u64(longest, opened_ms[before] - lost_ms);
	}
	OK(longest > 4000);
	end();
}

T(a_manager_without_a_leader_is_retried_and_then_replaced)
{
	start();
	up(last_link());
	for (int i = 0; i < 3; i++) {
		EQ(opened_count, 1);
		EQ(count(MESSAGE_SESSION), i + 1);
		done(last(MESSAGE_SESSION)->call, -EAGAIN);
		pass(2000);
	}
	OK(opened_count > 1);
	end();
}

/* ---- heartbeats --------------------------------------------------------- */

T(heartbeats_follow_the_leaders_period)
{
	begin();
	for (int i = 0; i < 5; i++) {
		pass(4999);
		EQ(count(MESSAGE_HEARTBEAT), i);
		pass(1);
		EQ(count(MESSAGE_HEARTBEAT), i + 1);
		EQ(last(MESSAGE_HEARTBEAT)->session, 1);
		heard();
	}
	EQ(opened_count, 1);
	end();
}

T(a_manager_without_heartbeats_is_replaced_within_two_seconds)
{
	uint64_t beat_ms;

	begin();
	pass(5000);
	EQ(count(MESSAGE_HEARTBEAT), 1);
	beat_ms = now.mono_ms;
	pass(2100);
	EQ(opened_count, 2);
	OK(opened_ms[1] - beat_ms <= 2000);
	OK(strcmp(opened_addr[0], opened_addr[1]) != 0);
	open_session(2);
	end();
}

T(a_lost_link_leads_to_another_manager_immediately)
{
	begin();
	down(last_link());
	EQ(opened_count, 2);
	EQ(opened_ms[1], now.mono_ms);
	OK(strcmp(opened_addr[0], opened_addr[1]) != 0);
	end();
}

/* Otherwise a broken link would go unnoticed until the next heartbeat. */
T(a_manager_that_gossip_calls_dead_is_checked_within_a_second)
{
	begin();
	session_manager_dead(node, "manager000000000000000002");
	tick();
	EQ(count(MESSAGE_HEARTBEAT), 0);
	session_manager_dead(node, "manager000000000000000001");
	drain();
	tick();
	EQ(count(MESSAGE_HEARTBEAT), 1);
	EQ(opened_count, 1);
	pass(1000);
	EQ(opened_count, 2);
	OK(strcmp(opened_addr[0], opened_addr[1]) != 0);
	end();
}

/* Packets may get lost, and nodes may lie. */
T(a_manager_that_gossip_calls_dead_is_kept_if_it_answers)
{
	begin();
	session_manager_dead(node, "manager000000000000000001");
	tick();
	heard();
	pass(4000);
	EQ(opened_count, 1);
	EQ(count(MESSAGE_SESSION), 1);
	EQ(count(MESSAGE_HEARTBEAT), 1);
	end();
}

T(a_lost_session_restarts_on_the_same_link_with_its_set)
{
	struct assignment_sum s = sum_of("t1", NULL);

	begin();
	assign(&(struct assignment){
		.session = 1, .number = 2, .tasks = { "t1" }, .after = s });
	say(last_link(), &(struct message){ .kind = MESSAGE_SESSION_LOST });
	pass(200);
	EQ(opened_count, 1);
	EQ(count(MESSAGE_SESSION), 2);
	EQ(last(MESSAGE_SESSION)->assigned, 1);
	EQ(last(MESSAGE_SESSION)->checksum, s.sum);
	open_session(2);
	/* The leader sends no full set, only the changes. */
	assign(&(struct assignment){ .session = 2, .number = 1, .after = s });
	OK(session_is_open(node));
	EQ(orders[RUNNER_PREPARE], 1);
	EQ(orders[RUNNER_STOP] + orders[RUNNER_REMOVE], 0);
	end();
}

T(a_heartbeat_requested_by_the_leader_is_sent_immediately)
{
	struct heartbeat_body b = { .session = 1 };

	begin();
	say(last_link(),
	    &(struct message){ .kind = MESSAGE_HEARD, .heartbeat = &b });
	EQ(count(MESSAGE_HEARTBEAT), 1);
	end();
}

/* ---- topics -------------------------------------------------------------- */

static void
have_image(uint64_t key)
{
	const struct bytes keys = { (uint8_t *)&key, sizeof(key) };

	give(&(struct event){ .type = EVENT_IMAGES, .images = &keys });
}

T(only_a_changed_report_is_sent_and_all_after_a_refusal)
{
	begin();
	have_image(1);
	EQ(last(MESSAGE_HEARTBEAT)->topics, 1);
	have_image(2); /* while the heartbeat is under way */
	heard();
	EQ(count(MESSAGE_HEARTBEAT), 2);
	EQ(last(MESSAGE_HEARTBEAT)->topics, 1);
	heard();
	have_image(2);
	pass(5000);
	EQ(count(MESSAGE_HEARTBEAT), 3);
	EQ(last(MESSAGE_HEARTBEAT)->topics, 0);
	done(last(MESSAGE_HEARTBEAT)->call, -EAGAIN);
	pass(500);
	OK(last(MESSAGE_HEARTBEAT)->topics > 1);
	end();
}

/* A leader of 0.7.0 reads four reports only from these fields. */
T(a_session_has_its_own_fields_for_reports)
{
	struct session_body b = { 0 };
	struct message m = { .kind = MESSAGE_SESSION, .session = &b };
	struct topic_peer leader;
	struct topic_set got;

	begin();
	have_image(1);
	topics_forget_sent(&leader);
	topics_put_reports(node, &leader, &m);
	OK(b.reports.has_images);
	OK(b.reports.takes_orders);
	EQ(b.reports.images.images.len, sizeof(uint64_t));
	for (uint32_t i = 0; i < m.topics.count; i++)
		OK(!str_eq(m.topics.v[i].name, images_topic.name));
	OK(topics_read_reports(node, NULL, &m, &got));
	OK(got.v[feature_index(&images_topic)].record == &b.reports.images);
	end();
}

static void
order_topic(uint64_t session, struct topic_body topic)
{
	struct heartbeat_body b = { .session = session };

	say(last_link(), &(struct message){ .kind = MESSAGE_HEARD,
					    .heartbeat = &b,
					    .topics = { &topic, 1 } });
}

T(late_and_unknown_orders_are_ignored_and_malformed_ones_end_the_session)
{
	owned(arena_fini) struct arena a = { 0 };
	struct volume_order keep = { .verb = VOLUME_KEEP, .name = "v" };
	const struct volume_orders all = { .all = { &keep, 1 } };
	const struct bytes one = model_packed(&volume_orders_type, &all, &a);
	const struct bytes none = { (const uint8_t *)"\x80", 1 };
	const struct bytes cut = { one.p, one.len - 1 };

	begin();
	order_topic(0, (struct topic_body){ "volumes", 7, one });
	order_topic(0, (struct topic_body){ "volumes", 6, none });
	order_topic(2, (struct topic_body){ "volumes", 7, none });
	order_topic(0, (struct topic_body){ "of a later release", 7, cut });
	EQ(node->volumes.gate.orders.all.count, 1);
	order_topic(1, (struct topic_body){ "volumes", 7, none });
	EQ(node->volumes.gate.orders.all.count, 0);
	OK(session_is_open(node));
	order_topic(0, (struct topic_body){ "volumes", 7, cut });
	OK(!session_is_open(node));
	end();
}

/* ---- gossip ------------------------------------------------------------- */

static void
report_peers(bool full, const char *id, const char *addr, size_t keys)
{
	static const uint8_t secrets[2][GOSSIP_KEY_BYTES] = { { 1 }, { 2 } };
	struct gossip_key key[2] = { { { secrets[0], GOSSIP_KEY_BYTES }, 1 },
				     { { secrets[1], GOSSIP_KEY_BYTES }, 2 } };
	struct peer_addr peers[] = { { SELF, "10.0.0.9:7946" }, { id, addr } };
	struct settings_body b = { .session = 1,
				   .heartbeat_ns = 5 * NS_PER_S,
				   .gossip.v = peers + (full ? 0 : 1),
				   .gossip.count = full ? 2 : 1,
				   .gossip_full = full,
				   .keys.v = key,
				   .keys.count = (uint32_t)keys };

	say(last_link(),
	    &(struct message){ .kind = MESSAGE_SETTINGS, .settings = &b });
}

T(gossip_starts_with_a_second_member_and_keys)
{
	begin();
	EQ(gossips[GOSSIP_OPEN], 0);
	report_peers(true, "other", "10.0.0.7:7946", 0);
	EQ(gossips[GOSSIP_OPEN], 0);
	report_peers(true, "other", "10.0.0.7:7946", 1);
	EQ(gossips[GOSSIP_OPEN], 1);
	EQ_STR(gossip_addr, "[::]:7946");
	pass(2000);
	OK(gossips[GOSSIP_PACKET] > 0);
	report_peers(false, "third", "10.0.0.8:7946", 1);
	EQ(gossips[GOSSIP_OPEN], 1);
	report_peers(false, "third", "10.0.0.8:7946", 2); /* another key */
	EQ(gossips[GOSSIP_OPEN], 2);
	EQ(gossip_keys, 2);
	report_peers(false, "third", NULL, 2);
	EQ(gossips[GOSSIP_CLOSE], 0);
	report_peers(false, "other", NULL, 2);
	EQ(gossips[GOSSIP_CLOSE], 1);
	end();
}

/* ---- expired certificate ------------------------------------------------ */

static void
key_made(void)
{
	const struct trust_report r = { .id = key_order,
					.key = { (const uint8_t *)"k", 1 },
					.csr = { (const uint8_t *)"r", 1 } };

	give(&(struct event){ .type = EVENT_TRUST, .trust = &r });
}

T(an_expired_certificate_is_renewed_over_the_first_link)
{
	size_t dialled, closed;

	start();
	now.wall_ns += 9000001 * NS_PER_S;
	down(last_link());
	/* Without an answer, the renewal's backoff must not grow. */
	pass(30000);
	EQ(keys_asked, 0);
	dialled = opened_count;
	while (opened_count == dialled)
		pass(10);
	pass(1500); /* the link has a high latency */
	EQ(keys_asked, 0);
	closed = closed_count;
	up(last_link());
	EQ(keys_asked, 1);
	key_made();
	EQ(count(MESSAGE_RENEW), 1);
	EQ(count(MESSAGE_SESSION), 0);
	pass(8000); /* and the leader is busy */
	EQ(closed_count, closed);
	pass(3000);
	EQ(closed_count, closed + 1); /* another manager may be faster */
	end();
}

/* The manager's host has lost its power: the link to it is closed, but goes
 * down only when TCP gives up. */
T(a_renewal_is_asked_again_when_its_manager_is_given_up)
{
	begin();
	now.wall_ns += 8000000 * NS_PER_S;
	tick();
	key_made();
	EQ(count(MESSAGE_RENEW), 1);
	now.wall_ns += 1000001 * NS_PER_S; /* it has expired now */
	while (opened_count == 1)
		pass(100);
	up(last_link());
	tick();
	EQ(keys_asked, 2);
	key_made();
	EQ(count(MESSAGE_RENEW), 2);
	EQ(last(MESSAGE_RENEW)->link, last_link());
	end();
}
