/* notify_test.c - what receivers get, whatever happens to the leader. */
#include "test/unit/core/node/asks.h"

#define WORKER 3
#define URL "https://ann:hush@hooks.example/T1/secret"
#define RECEIVER(spec)                                                         \
	"{\"Spec\":{\"Name\":\"ops\"" spec "},\"URL\":\"" URL "\"}"
#define MINUTE_MS 60000

/* Three managers, a worker, and a receiver. */
static void
begin_with(const char *receiver)
{
	hosts_description.engine.version = release_name(RELEASE_THIS);
	hosts_begin(4);
	init(0);
	for (size_t i = 1; i < 4; i++) {
		join(i, 0, i != WORKER);
		pass(3000);
	}
	EQ(ask(1, OP_RECEIVER_ADD, NULL, receiver, NULL)->status, 201);
}

static size_t
times(const char *text)
{
	size_t count = 0;

	for (const char *p = buf_cstr(&delivered); (p = strstr(p, text)); p++)
		count++;
	return count;
}

static size_t
leader(void)
{
	size_t i = 0;

	while (hosts[i].node == NULL || !node_is_leader(hosts[i].node))
		OK(++i < WORKER);
	return i;
}

static void
restart_leader(void)
{
	size_t i = leader();

	down(i);
	pass(5000);
	up(i);
	pass(5000);
}

static void
set_failure(const char *why)
{
	for (size_t i = 0; i < WORKER; i++)
		hosts[i].delivery_failure = why;
}

T(a_problem_is_sent_when_it_has_lasted_and_when_it_is_over)
{
	begin_with(RECEIVER(""));
	down(WORKER);
	pass(MINUTE_MS);
	EQ(delivered_count, 0);
	pass(2 * MINUTE_MS);
	EQ(delivered_count, 1);
	EQ(times("\"Kind\":\"host-down\""), 1);
	EQ(times("\"State\":\"new\""), 1);
	restart_leader();
	pass(5 * MINUTE_MS);
	EQ(delivered_count, 1);
	up(WORKER);
	pass(MINUTE_MS);
	EQ(delivered_count, 1);
	pass(5 * MINUTE_MS);
	EQ(delivered_count, 2);
	EQ(times("\"State\":\"over\""), 1);
	hosts_end();
}

T(a_host_that_comes_and_goes_gives_one_message)
{
	begin_with(RECEIVER(""));
	for (int i = 0; i < 8; i++) {
		down(WORKER);
		pass(MINUTE_MS);
		up(WORKER);
		pass(MINUTE_MS / 2);
	}
	EQ(delivered_count, 1);
	hosts_end();
}

T(the_next_leader_sends_the_end_of_what_the_last_one_may_have_sent)
{
	begin_with(RECEIVER(""));
	hosts[0].mute_delivery = true;
	down(WORKER);
	pass(3 * MINUTE_MS);
	EQ(delivered_count, 1);
	hosts[0].mute_delivery = false;
	up(WORKER);
	restart_leader();
	pass(5 * MINUTE_MS);
	EQ(times("\"State\":\"over\""), 1);
	hosts_end();
}

T(a_problem_that_ends_while_the_receiver_is_down_is_still_reported)
{
	struct answer *a;

	begin_with(RECEIVER(",\"Format\":\"ntfy\""));
	set_failure("connection refused");
	down(WORKER);
	pass(4 * MINUTE_MS);
	up(WORKER);
	pass(4 * MINUTE_MS);
	restart_leader();
	OK(says(ask(1, OP_SWARM_PROBLEMS, NULL, NULL, NULL),
		"cannot send to hooks.example: connection refused"));
	a = ask((leader() + 1) % 3, OP_RECEIVER_TEST, "ops", NULL, NULL);
	EQ(a->status, 502);
	OK(says(a, "connection refused"));
	set_failure(NULL);
	EQ(ask(1, OP_RECEIVER_TEST, "ops", NULL, NULL)->status, 204);
	pass(5000);
	EQ(delivered_count, 2);
	EQ_STR(strstr(buf_cstr(&delivered), "RESOLVED"),
	       "RESOLVED: host: host-down, after 4 minutes\n"
	       "Cause: it is not responding to the managers\n\n"
	       "(from swarm on host)\n");
	EQ_STR(buf_cstr(&ask(1, OP_SWARM_PROBLEMS, NULL, NULL, NULL)->body),
	       "[]\n");
	hosts_end();
}

T(a_manager_without_a_leader_says_so_and_sends_no_heartbeat)
{
	begin_with(RECEIVER(",\"Format\":\"slack\""));
	EQ(ask(0, OP_RECEIVER_ADD, NULL,
	       "{\"Spec\":{\"Name\":\"alive\",\"Heartbeat\":10000000000},"
	       "\"URL\":\"http://monitor/ping\"}",
	       NULL)
		   ->status,
	   201);
	pass(MINUTE_MS - 1000);
	EQ(times("/ping"), 6);
	down(0);
	down(1);
	pass(3 * MINUTE_MS);
	EQ(times("/ping"), 6);
	EQ(times("PROBLEM: cluster: no-leader"), 1);
	up(0);
	up(1);
	pass(5 * MINUTE_MS);
	EQ(times("RESOLVED: cluster: no-leader"), 1);
	OK(times("/ping") > 30);
	hosts_end();
}

T(a_removed_receiver_gets_nothing_more)
{
	begin_with(RECEIVER(",\"After\":0"));
	down(WORKER);
	pass(MINUTE_MS);
	EQ(delivered_count, 1);
	EQ(ask(1, OP_RECEIVER_REMOVE, "ops", NULL, NULL)->status, 200);
	up(WORKER);
	pass(MINUTE_MS);
	EQ(delivered_count, 1);
	EQ(features_deadline(hosts[0].node), UINT64_MAX);
	EQ(ask(1, OP_RECEIVER_TEST, "ops", NULL, NULL)->status, 404);
	hosts_end();
}

T(no_answer_has_the_url)
{
	static const char *const refused[][2] = {
		{ RECEIVER(""), "already exists" },
		{ RECEIVER(",\"Heartbeat\":1"), "from 1s to 24h" },
		{ RECEIVER(",\"After\":-1"), "from 0s to 24h" },
		{ RECEIVER(",\"Heartbeat\":1000000000,\"Format\":\"ntfy\""),
		  "a second receiver" },
		{ "{\"Spec\":{\"Name\":\"x\"},\"URL\":\"ftp://a/secret\"}",
		  "is invalid" },
		{ "{\"Spec\":{\"Name\":\"x\"},\"URL\":\"http://a:secret/b@c\"}",
		  "is invalid" },
		{ "{\"Spec\":{\"Name\":\"x\"},\"URL\":\"http://a/"
		  "\\r\\nsecret\"}",
		  "several lines" },
	};
	struct answer *a;

	begin_with(RECEIVER(""));
	a = ask(1, OP_RECEIVER_LIST, NULL, NULL, NULL);
	OK(says(a, "\"Host\":\"hooks.example\""));
	OK(!says(a, "secret") && !says(a, "hush"));
	for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
		T_ROW(refused[i][0]);
		a = ask(1, OP_RECEIVER_ADD, NULL, refused[i][0], NULL);
		OK(a->status >= 400 && says(a, refused[i][1]));
		OK(!says(a, "secret"));
	}
	hosts_end();
}
