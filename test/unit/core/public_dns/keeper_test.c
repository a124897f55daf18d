/* keeper_test.c - the records that the cluster keeps, whatever happens to the
 * hosts, the leader and the provider. */
#include "core/api/control.h"
#include "core/base/rand.h"
#include "core/manager/system/lexicon.h"
#include "test/unit/core/public_dns/leader.h"

#define FIRST_TWO "203.0.113.1,203.0.113.2"
#define FOREIGN "198.51.100.7"
#define SETTINGS(more)                                                         \
	"{\"Provider\":\"ddns\",\"Zones\":[\"example.com\"],"                  \
	"\"Credentials\":[\"TOKEN=abcdefgh\"]" more "}"

static enum { WORKS, FAILS, HANGS, LIES } provider;
static unsigned run_count;

static int
ask(enum op op, const char *body)
{
	const struct request r = { 1, op, .body = body,
				   .body_len = strlen(body), .api_minor = 50 };
	const struct control_env env = env_now();
	owned(control_reply_fini) struct control_reply reply = { 0 };

	control_request(&env, &r, &reply);
	if (reply.propose)
		ct_apply(&cluster, &reply.tx);
	ct_settle(&cluster);
	return reply.status;
}

static const struct dns_keeper *
keeper(void)
{
	return dns_keeper_of(public_dns_of(state_cluster(cluster.state)));
}

/* Does what the arguments ADD and REMOVE say, without the script's own guard.
 */
static void
change_zone(const char *add, const char *remove)
{
	const char *now = "", *was = records;

	for (int i = 0; i <= 3; i++) {
		const char *x =
			i == 0 ? FOREIGN
			       : arena_printf(&arena, "203.0.113.%d", i);

		if (strstr(add, x) != NULL ||
		    (strstr(was, x) != NULL && strstr(remove, x) == NULL))
			now = arena_printf(&arena, "%s%s%s", now,
					   *now != '\0' ? "," : "", x);
	}
	records = now;
	OK(*now != '\0');
}

static void
put_status(const struct task *t, struct task_status s)
{
	struct tx tx = { .wall_ns = cluster.now.wall_ns };

	s.timestamp = cluster.now.wall_ns;
	controllers_task_status(cluster.controllers, cluster.now, t->node_id,
				t->head.id, &s, &tx);
	if (tx.count > 0)
		ct_apply(&cluster, &tx);
	else
		tx_fini(&tx);
	ct_settle(&cluster);
}

static void
run_lexicon(void)
{
	const struct task *t = state_get(cluster.state, OBJECT_TASK,
					 str_or(keeper()->task_id, ""));
	const struct strings *args;

	if (t == NULL || provider == HANGS)
		return;
	args = &t->spec.container->args;
	run_count++;
	if (provider == WORKS && str_eq(args->v[2], "A"))
		change_zone(args->v[4], args->v[5]);
	put_status(t, (struct task_status){ .state = provider == FAILS
							     ? TASK_FAILED
							     : TASK_COMPLETE });
}

static void
run_proxy(const char *node_id)
{
	const struct task *t = proxy_task_on(cluster.state, node_id);
	struct proxy_status serves = { .serves = true };

	if (t == NULL || task_state_ended(t->status.state))
		return;
	if (!task_is_wanted(t))
		put_status(t, (struct task_status){ .state = TASK_SHUTDOWN });
	else if (t->status.proxy == NULL)
		put_status(t, (struct task_status){ .state = TASK_RUNNING,
						    .proxy = &serves });
}

static void
live_s(unsigned seconds)
{
	for (unsigned i = 0; i < seconds; i++) {
		run_proxy("node1");
		run_proxy("node2");
		run_proxy("node3");
		run_lexicon();
		pass_s(1);
	}
}

static void
begin_keeping(const char *first_records, const char *settings)
{
	provider = WORKS;
	begin(first_records);
	live_s(61);
	EQ(ask(OP_DNS_SET, settings), 200);
	live_s(10);
	OK(keeper()->provider != NULL);
	run_count = 0;
}

static void
elect(void)
{
	ct_new_leader(&cluster);
	for (int i = 1; i <= 3; i++)
		report(arena_printf(&arena, "node%d", i),
		       arena_printf(&arena, "203.0.113.%d", i));
}

T(a_host_loses_its_record_after_30_s_and_regains_it_after_60)
{
	begin_keeping("", SETTINGS(""));
	EQ_STR(records, ALL);
	set_state("node3", NODE_DOWN);
	live_s(20);
	ct_new_leader(&cluster);
	live_s(9);
	EQ_STR(records, ALL);
	live_s(6);
	EQ_STR(records, FIRST_TWO);
	set_state("node3", NODE_READY);
	live_s(59);
	EQ_STR(records, FIRST_TWO);
	live_s(6);
	EQ_STR(records, ALL);
	EQ(run_count, 2);
	end();
}

T(a_host_that_flaps_changes_nothing)
{
	begin_keeping(ALL, SETTINGS(""));
	for (int i = 0; i < 10; i++) {
		set_state("node3", i % 2 == 0 ? NODE_DOWN : NODE_READY);
		live_s(25);
	}
	EQ(run_count, 0);
	end();
}

T(the_last_records_stay)
{
	begin_keeping(ALL, SETTINGS(""));
	set_setting(LABEL_PROXY_CONSTRAINT, "node.hostname==none");
	live_s(100);
	EQ_STR(records, ALL);
	end();
}

T(a_foreign_address_protects_a_name_until_it_is_handed_over)
{
	begin_keeping(FOREIGN ",203.0.113.3", SETTINGS(""));
	set_state("node3", NODE_DOWN);
	live_s(100);
	EQ(run_count, 0);
	EQ(ask(OP_DNS_SET, SETTINGS(",\"Replace\":[\"" FOREIGN "\"]")), 200);
	live_s(10);
	EQ_STR(records, FIRST_TWO);
	EQ(state_count(cluster.state, OBJECT_SECRET), 1);
	end();
}

T(a_name_that_has_just_moved_to_a_cdn_is_left_alone)
{
	begin_keeping(ALL, SETTINGS(""));
	records = FOREIGN;
	live_s(11);
	ct_delete(&cluster, OBJECT_NODE, "node3");
	live_s(100);
	EQ(run_count, 0);
	end();
}

T(an_alias_and_an_answer_from_a_resolver_change_nothing)
{
	for (int i = 0; i < 2; i++) {
		begin_keeping(ALL, SETTINGS(""));
		is_alias = i == 0;
		zone = i == 0 ? zone : NULL;
		set_state("node3", NODE_DOWN);
		live_s(100);
		EQ(run_count, 0);
		EQ(*problem_of("dns-update-failing").cause != '\0', i == 1);
		end();
	}
}

T(a_provider_that_fails_or_lies_is_retried_slowly_and_reported)
{
	for (int i = 0; i < 2; i++) {
		begin_keeping(ALL, SETTINGS(""));
		provider = i == 0 ? FAILS : LIES;
		set_state("node3", NODE_DOWN);
		live_s(600);
		OK(run_count >= 4 && run_count <= 8);
		OK(*problem_of("dns-update-failing").cause != '\0');
		provider = WORKS;
		live_s(320);
		EQ_STR(records, FIRST_TWO);
		EQ_STR(problem_of("dns-update-failing").cause, "");
		end();
	}
}

T(bad_credentials_replace_no_good_ones_and_off_keeps_the_records)
{
	const char *secret;

	begin_keeping(ALL, SETTINGS(""));
	secret = arena_strdup(&arena, keeper()->provider->hook.secret);
	EQ(ask(OP_DNS_SET, "{\"Provider\":\"-x\"}"), 400);
	EQ(ask(OP_DNS_SET, "{\"Provider\":\"x\",\"Zones\":[\"a.com\"],"
			   "\"Credentials\":[\"token\"]}"),
	   400);
	provider = FAILS;
	EQ(ask(OP_DNS_SET, SETTINGS("")), 200);
	live_s(3);
	EQ_STR(keeper()->provider->hook.secret, secret);
	OK(!str_empty(keeper()->rejection));
	EQ(ask(OP_DNS_REMOVE, ""), 200);
	EQ(state_count(cluster.state, OBJECT_SECRET), 0);
	provider = WORKS;
	set_state("node3", NODE_DOWN);
	live_s(100);
	EQ_STR(records, ALL);
	end();
}

T(a_leaving_proxy_outlasts_its_records_by_their_ttl)
{
	begin_keeping(ALL, SETTINGS(""));
	set_setting(LABEL_PROXY_CONSTRAINT, "node.hostname!=node3");
	live_s(5);
	EQ_STR(records, FIRST_TWO);
	elect();
	live_s(DNS_TTL_S - 2);
	OK(proxy_status_of(proxy_task_on(cluster.state, "node3")) != NULL);
	live_s(10);
	OK(proxy_status_of(proxy_task_on(cluster.state, "node3")) == NULL);
	end();
}

T(a_leaving_proxy_waits_for_a_longer_ttl_up_to_five_minutes)
{
	static const unsigned rows[][2] = { { 120, 120 }, { 86400, 300 } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		begin_keeping(ALL, SETTINGS(""));
		ttl_s = rows[i][0];
		live_s(61);
		set_setting(LABEL_PROXY_CONSTRAINT, "node.hostname!=node3");
		live_s(5);
		elect();
		live_s(rows[i][1] - 2);
		OK(proxy_status_of(proxy_task_on(cluster.state, "node3")) !=
		   NULL);
		live_s(10);
		OK(proxy_status_of(proxy_task_on(cluster.state, "node3")) ==
		   NULL);
		end();
	}
}

T(a_preview_says_that_no_host_has_a_public_address)
{
	const char *name = "example.com";
	const struct request r = { 1, OP_DNS_NAMES, .api_minor = 50,
				   .params.zones = { &name, 1 } };
	owned(control_reply_fini) struct control_reply reply = { 0 };
	struct control_env env;

	begin("");
	for (int i = 1; i <= 3; i++)
		report(arena_printf(&arena, "node%d", i),
		       arena_printf(&arena, "10.0.0.%d", i));
	env = env_now();
	control_request(&env, &r, &reply);
	OK(strstr(buf_cstr(&reply.body), LABEL_PUBLIC_ADDRESS) != NULL);
	end();
}

/* change_zone() checks that no name becomes empty. */
T(the_records_converge_after_random_faults)
{
	for (uint64_t seed = 1; seed <= 8; seed++) {
		uint64_t dice = seed;

		begin_keeping(ALL, SETTINGS(""));
		for (int i = 0; i < 30; i++) {
			const uint64_t x = rand_next(&dice);

			if (x % 4 == 0)
				elect();
			else if (x % 4 == 1)
				provider = x / 4 % 4;
			else
				set_state(x % 4 == 2 ? "node2" : "node3",
					  x / 4 % 2 ? NODE_DOWN : NODE_READY);
			live_s((unsigned)(x / 16 % 50));
			OK(strstr(records, "203.0.113.1") != NULL);
		}
		provider = WORKS;
		set_state("node2", NODE_READY);
		set_state("node3", NODE_DOWN);
		live_s(400);
		EQ_STR(records, FIRST_TWO);
		end();
	}
}
