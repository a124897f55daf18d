/* keeper_test.c - the records that the cluster keeps, whatever happens to the
 * hosts, the leader and the provider. */
#include "core/api/control.h"
#include "core/base/rand.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/lexicon.h"
#include "core/public_dns/created.h"
#include "core/public_dns/updates.h"
#include "test/unit/core/public_dns/leader.h"

#define FIRST_TWO "203.0.113.1,203.0.113.2"
#define FOREIGN "198.51.100.7"
#define SETTINGS(more)                                                         \
	"{\"Provider\":\"ddns\",\"Zones\":[\"example.com\"],"                  \
	"\"Credentials\":[\"TOKEN=abcdefgh\"]" more "}"

static enum { WORKS, FAILS, HANGS, LIES } provider;
static unsigned run_count;
static const char *stuck_name; /* a task that changes it never ends */
static const char *last_words; /* the arguments of the last task */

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
change_zone(const char *add, const char *remove, const char *keep)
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
	OK(*now != '\0' || *keep == '\0');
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
	if (stuck_name != NULL && strings_has(args, stuck_name))
		return;
	run_count++;
	last_words = "";
	for (uint32_t i = 0; i < args->count; i++)
		last_words =
			arena_printf(&arena, "%s|%s", last_words, args->v[i]);
	if (provider == WORKS && str_eq(args->v[2], "A"))
		change_zone(args->v[4], args->v[5], args->v[6]);
	put_status(t, (struct task_status){ .state = provider == FAILS
							     ? TASK_FAILED
							     : TASK_COMPLETE });
}

static void
live_s(unsigned seconds)
{
	for (unsigned i = 0; i < seconds; i++) {
		run_proxies();
		run_lexicon();
		pass_s(1);
	}
}

static void
begin_keeping(const char *first_records, const char *settings)
{
	provider = WORKS;
	stuck_name = NULL;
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

T(only_a_tested_provider_is_accepted_and_its_records_are_compared)
{
	begin_keeping(ALL, SETTINGS(""));
	OK(strstr(last_words,
		  "|A|" SITE "|||203.0.113.1 203.0.113.2 203.0.113.3") != NULL);
	EQ(ask(OP_DNS_SET, "{\"Provider\":\"namecheap\",\"Zones\":[\"example."
			   "com\"],\"Credentials\":[\"TOKEN=abcdefgh\"]}"),
	   400);
	end();
}

T(the_default_image_runs_on_a_manager_with_its_architecture)
{
	struct node_object *n;

	begin_keeping(ALL, SETTINGS(""));
	n = ct_node(&cluster, cluster.controllers->node_id);
	n->description.platform.architecture = "aarch64";
	ct_node_put(&cluster, n);
	n = ct_node(&cluster, "node2");
	n->spec.role = ROLE_MANAGER;
	ct_node_put(&cluster, n);
	provider = HANGS;
	set_state("node3", NODE_DOWN);
	live_s(40);
	EQ_STR(((const struct task *)state_get(cluster.state, OBJECT_TASK,
					       keeper()->task_id))
		       ->node_id,
	       "node2");
	end();
}

T(a_name_that_has_just_lost_a_foreign_address_stays_empty_for_a_while)
{
	begin_keeping(FOREIGN, SETTINGS(""));
	records = "";
	live_s(NAME_FOREIGN_NS / NS_PER_S - 70);
	EQ(run_count, 0);
	live_s(140);
	EQ_STR(records, ALL);
	end();
}

T(only_records_that_the_cluster_has_created_go_with_their_route)
{
	const unsigned unused_s = CREATED_UNUSED_NS / NS_PER_S;

	for (int is_created = 0; is_created < 2; is_created++) {
		begin_keeping(is_created ? "" : ALL, SETTINGS(""));
		ct_delete(&cluster, OBJECT_SERVICE, "web");
		live_s(unused_s - 60);
		add_site("web", SITE);
		live_s(120);
		ct_delete(&cluster, OBJECT_SERVICE, "web");
		live_s(unused_s - 60);
		elect();
		EQ_STR(records, ALL);
		live_s(120);
		EQ_STR(records, is_created ? "" : ALL);
		EQ(keeper()->created.count, 0);
		end();
	}
}

T(a_name_whose_retry_hangs_delays_no_other)
{
	begin_keeping(ALL, SETTINGS(""));
	provider = FAILS;
	set_state("node3", NODE_DOWN);
	live_s(35);
	provider = WORKS;
	stuck_name = SITE;
	live_s(30);
	OK(!str_empty(keeper()->task_id));
	add_site("blog", "blog.example.com");
	live_s(15);
	OK(strstr(last_words, "|blog.example.com|") != NULL);
	EQ_STR(records, FIRST_TWO);
	end();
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
