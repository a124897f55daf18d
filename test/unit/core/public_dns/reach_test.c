/* reach_test.c - what follows from the hosts' probes of each other's addresses.
 */
#include "core/checks/checks_impl.h"
#include "core/manager/verdict/verdict.h"
#include "test/unit/core/public_dns/leader.h"

#define CAUSE problem_of(PROBLEM_RECORD_DEAD).cause
#define EVERYWHERE "333 333 333"

/* For each host, the ports that it reaches at the addresses 1, 2 and 3. */
static const char *ways;
static bool has_visitors;
static unsigned probe_count; /* in the last round */

static void
probe_from(int from)
{
	const char *id = arena_printf(&arena, "node%d", from + 1);
	struct feature_node leader = { .arena = &arena,
				       .controllers = cluster.controllers };
	const struct checks_orders *o = checks_orders_for(&leader, id);
	struct checks_report r = { .visit_age_ms = has_visitors };

	for (uint32_t i = 0; o != NULL && i < o->probes.count; i++) {
		struct address_probe x = o->probes.v[i];
		const int to = x.address[strlen(x.address) - 1] - '1';

		OK(to != from);
		x.passed = (uint64_t)(ways[4 * from + to] - '0');
		x.failed = PORTS_BOTH & ~x.passed;
		*array_push(&r.probes, &arena) = x;
		probe_count++;
	}
	feature_take_report(cluster.controllers, &checks_feature, id, &r,
			    cluster.now.mono_ms);
	ct_settle(&cluster);
}

static void
probe(const char *new_ways)
{
	ways = new_ways;
	for (int round = 0; round < 5; round++) {
		probe_count = 0;
		for (int i = 0; i < 3; i++)
			probe_from(i);
		pass_s(1);
	}
}

static void
begin_serving(void)
{
	has_visitors = false;
	begin(ALL);
}

static enum address_state
state_of_3(void)
{
	const struct survey v = { cluster.state, cluster.controllers,
				  cluster.now, .a = &arena };

	return address_verdict(&v, state_get(v.state, OBJECT_NODE, "node3"),
			       "203.0.113.3")
		.state;
}

T(an_address_fails_only_before_witnesses)
{
	static const struct {
		const char *name, *ways;
		enum address_state state;
		unsigned probes;
	} rows[] = {
		{ "all answer", EVERYWHERE, ADDRESS_SERVES, 3 },
		{ "its firewall", "330 330 330", ADDRESS_UNREACHABLE, 4 },
		{ "firewalls for a CDN", "000 000 000", ADDRESS_ASSUMED, 3 },
		{ "port 80 closed on all", "222 222 222", ADDRESS_ASSUMED, 3 },
		{ "an unused port", "331 331 331", ADDRESS_SERVES, 4 },
		{ "no hairpin for 1 and 3", "030 333 030", ADDRESS_SERVES, 4 },
		{ "1 reaches nobody", "000 333 333", ADDRESS_SERVES, 4 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		begin_serving();
		probe(rows[i].ways);
		EQ(state_of_3(), rows[i].state);
		EQ(probe_count, rows[i].probes);
		EQ(*CAUSE != '\0', rows[i].state == ADDRESS_UNREACHABLE);
		end();
	}
}

T(visitors_outweigh_the_probes)
{
	begin_serving();
	probe("330 330 330");
	EQ_STR(CAUSE, SITE ": the A record 203.0.113.3 points to node3, which "
			   "does not answer other hosts on port 80");
	has_visitors = true;
	probe("330 330 330");
	EQ(state_of_3(), ADDRESS_UNDECIDED);
	EQ_STR(CAUSE, "");
	end();
}

T(an_answer_from_before_a_failure_does_not_count)
{
	begin_serving();
	probe(EVERYWHERE);
	set_state("node3", NODE_DOWN);
	EQ(state_of_3(), ADDRESS_DEAD);
	probe(EVERYWHERE);
	EQ(state_of_3(), ADDRESS_OUTDATED);
	end();
}

T(a_proxy_that_hangs_is_not_trusted_again_until_it_answers)
{
	struct proxy_status hangs = { .serves = true, .hangs = true };
	struct container_status killed = { .exit_code = 137 };

	begin_serving();
	probe(EVERYWHERE);
	put_status(
		proxy_task_on(cluster.state, "node3"),
		(struct task_status){ .state = TASK_RUNNING, .proxy = &hangs });
	EQ(state_of_3(), ADDRESS_DEAD);
	put_status(proxy_task_on(cluster.state, "node3"),
		   (struct task_status){ .state = TASK_FAILED,
					 .container = &killed,
					 .proxy = &hangs });
	pass_s(10);
	run_proxies();
	OK(proxy_status_of(proxy_task_on(cluster.state, "node3"))->serves);
	EQ(state_of_3(), ADDRESS_STARTING);
	probe(EVERYWHERE);
	EQ(state_of_3(), ADDRESS_SERVES);
	end();
}

/* The successor serves, and answers the other hosts. */
static void
crash_proxy(const char *node_id)
{
	struct proxy_status serving = { .serves = true };
	struct container_status killed = { .exit_code = 137 };

	put_status(proxy_task_on(cluster.state, node_id),
		   (struct task_status){ .state = TASK_FAILED,
					 .container = &killed,
					 .proxy = &serving });
	pass_s(1);
	run_proxies();
	probe(EVERYWHERE);
}

T(an_address_fails_while_its_proxies_keep_crashing)
{
	begin_serving();
	probe(EVERYWHERE);
	crash_proxy("node3");
	EQ(state_of_3(), ADDRESS_SERVES);
	for (int i = 0; i < 3; i++) {
		crash_proxy("node3");
		pass_s(30);
		EQ(state_of_3(), ADDRESS_UNREACHABLE);
	}
	pass_s(10);
	probe(EVERYWHERE);
	EQ(state_of_3(), ADDRESS_SERVES);
	end();
}

T(crashes_on_all_hosts_are_no_evidence_against_one)
{
	begin_serving();
	probe(EVERYWHERE);
	crash_proxy("node3");
	crash_proxy("node1");
	crash_proxy("node2");
	crash_proxy("node3");
	EQ(state_of_3(), ADDRESS_SERVES);
	end();
}

T(a_record_of_a_host_without_a_proxy_is_dead)
{
	begin_serving();
	set_setting(LABEL_PROXY_CONSTRAINT, "node.hostname!=node3");
	run_proxies();
	EQ_STR(CAUSE, SITE ": the A record 203.0.113.3 points to node3, which "
			   "has no running proxy");
	end();
}

T(a_port_fails_after_three_misses_but_not_if_the_probe_cannot_run)
{
	struct address_probe x = { "203.0.113.3", .generation = 1 };
	const struct address_probe_run run = { { &x, 1 } };
	struct call_result r = { &address_probe_call, 7, .record = &run };
	struct prober p = { 0 };

	OK(prober_take_orders(&p, run.all));
	x.passed = PORTS_HTTPS;
	for (int i = 1; i <= 3; i++) {
		p.call_id = r.id;
		(void)prober_take_result(&p, &r, 0);
		EQ(prober_report(&p, &arena).v[0].failed,
		   i == 3 ? PORTS_HTTP : 0);
		EQ(prober_deadline(&p), i == 3 ? 15000 : 1000);
	}
	r.record = NULL;
	for (int i = 0; i < 3; i++) {
		p.call_id = r.id;
		(void)prober_take_result(&p, &r, 0);
	}
	EQ(prober_report(&p, &arena).v[0].failed, 0);
	OK(!prober_report(&p, &arena).v[0].is_pending);
	arena_fini(&p.arena);
	arena_fini(&arena);
}
