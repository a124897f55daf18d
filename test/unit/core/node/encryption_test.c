/* encryption_test.c - joins that need encryption, and the switch from inherited
 * plain text. The test acts as the hosts' doctors. */
#include "core/model/host/encryption.h"

#include "core/api/state_backup.h"
#include "core/base/str.h"
#include "core/manager/traffic.h"
#include "test/unit/core/node/asks.h"

static bool lacks_esp[HOSTS_MAX];
static bool drops_esp; /* the network between the hosts */
static unsigned tests[HOSTS_MAX];

static void
answer_check(size_t i)
{
	struct finding no_esp = { FINDING_NO_ESP, "", "no xfrm" };
	struct peer_finding lost = { hosts[i == 0].node->node_id,
				     .no_vxlan = true };
	const bool is_lost =
		drops_esp && encryption_of(cluster_at(0)) != ENCRYPTION_OFF;
	const struct findings_body f = { .number = hosts[i].doctor_number,
					 .last = true,
					 .findings = { &no_esp, lacks_esp[i] },
					 .peers = { &lost, is_lost } };

	hosts[i].doctor_number = 0;
	tests[i]++;
	give(&hosts[i],
	     &(struct event){ .type = EVENT_DOCTOR_CHECKED, .findings = &f });
}

static void
run(uint64_t ms)
{
	for (uint64_t at = 0; at < ms; at += 500) {
		for (size_t i = 0; i < HOSTS_MAX; i++)
			if (hosts[i].node != NULL &&
			    hosts[i].doctor_number != 0)
				answer_check(i);
		pass(500);
	}
}

static void
give_address(size_t i, const char *ip)
{
	struct host_addr all[] = { { "eth0", hosts[i].ip, 1500 },
				   { "eth1", ip, 1500 } };

	give(&hosts[i], &(struct event){ .type = EVENT_ADDRESSES,
					 .addrs = &(struct host_addrs){
						 .v = all, .count = 2 } });
}

static void
begin(void)
{
	memset(lacks_esp, 0, sizeof(lacks_esp));
	memset(tests, 0, sizeof(tests));
	drops_esp = false;
	hosts_description.engine.version = release_name(RELEASE_THIS);
	hosts_begin(3);
	give_address(1, "203.0.113.2");
	EQ(init(0)->status, 200);
	pass(1000);
}

static struct answer *
join_at(size_t i, const char *flag, const char *ip)
{
	char body[512];
	struct answer *a;

	snprintf(
		body, sizeof(body),
		"{\"RemoteAddrs\":[\"%s\"],\"JoinToken\":\"%s\",\"%s\":\"%s\"}",
		hosts[0].ip, cluster_at(0)->join_tokens.worker, flag, ip);
	a = ask(i, OP_SWARM_JOIN, NULL, body, NULL);
	run(10000);
	return a;
}

static struct answer *
join_public(void)
{
	return join_at(1, "DataPathAddr", "203.0.113.2");
}

static void
set(const char *word)
{
	char spec[128];

	snprintf(spec, sizeof(spec),
		 "{\"Labels\":{\"" LABEL_ENCRYPTION "\":\"%s\"}}", word);
	EQ(update(0, spec, NULL)->status, 200);
}

static bool
setting_is(const char *word)
{
	return str_eq(
		str_or(kvs_get(&cluster_at(0)->spec.labels, LABEL_ENCRYPTION),
		       ""),
		word);
}

static bool
has_problem(const char *text)
{
	return says(ask(0, OP_SWARM_PROBLEMS, NULL, NULL, NULL), text);
}

static size_t
node_count(void)
{
	return state_count(node_state(hosts[0].node), OBJECT_NODE);
}

static void
inherit_plain_text(void)
{
	set("off");
	EQ(join_public()->status, 200);
	OK(!has_problem("unencrypted"));
	set("");
}

T(private_hosts_are_not_tested_and_get_no_keys)
{
	begin();
	join(1, 0, false);
	run(10000);
	EQ(node_count(), 2);
	OK(setting_is("") && tests[0] + tests[1] == 0);
	EQ(cluster_at(0)->esp_keys.count, 0);
	hosts_end();
}

T(a_public_host_joins_with_the_setting)
{
	begin();
	EQ(join_public()->status, 200);
	OK(setting_is("auto") && tests[0] == 1 && tests[1] == 1);
	OK(cluster_at(0)->esp_keys.count > 0);
	OK(has_problem("encryption-failed")); /* no host reports an epoch */
	set("");
	OK(setting_is("auto"));

	lacks_esp[2] = true;
	OK(says(join_at(2, "ListenAddr", "0.0.0.0"), "kernel has no IPsec"));
	OK(tests[0] == 1 && node_count() == 2);
	hosts_end();
}

T(a_host_of_the_previous_release_cannot_bring_plain_text)
{
	begin();
	hosts[1].node->host.version = release_name(RELEASE_PREVIOUS);
	lacks_esp[1] = true; /* it could not test that */
	EQ(join_public()->status, 200);
	OK(setting_is("auto") && tests[0] == 1 && tests[1] == 0);
	OK(has_problem("encryption-failed"));
	hosts_end();
}

/* The restored cluster has one node that is up, at a private address. */
static struct backup
restore_inherited(void)
{
	owned(buf_fini) struct buf packed = { 0 };
	owned(tx_fini) struct tx fresh = { .wall_ns =
						   hosts[0].node->now.wall_ns };
	struct node_object *n = object_clone(node_at(0, 0));
	struct backup b;
	struct err e;

	EQ(backup_pack(&(struct backup_head){ .created_at = 1 },
		       node_state(hosts[0].node), &packed, &e),
	   0);
	EQ(backup_unpack(&packed, 1, &b, &e), 0);
	n->head.id = "restored0000000000000000a";
	n->head.version.index = n->head.made = 0;
	tx_put(&fresh, n, TX_ABSENT);
	tx_put(&fresh, object_clone(cluster_at(0)), TX_ABSENT);
	EQ(backup_revive(&b, &fresh, BACKUP_SAME_CLUSTER, &e), 0);
	return b;
}

T(the_first_join_after_a_restore_ends_inherited_plain_text)
{
	owned(tx_fini) struct tx tx = { 0 };
	struct node_object *newcomer = object_new(OBJECT_NODE);
	struct traffic_join needs;
	struct backup b;

	begin();
	inherit_plain_text();
	b = restore_inherited();
	needs = traffic_join_needs(b.state, "203.0.113.9", false);
	OK(needs.of_newcomer && needs.of_others);
	newcomer->head.id = "newcomer0000000000000000a";
	newcomer->data_addr = "203.0.113.9";
	tx_put(&tx, newcomer, TX_ABSENT);
	traffic_protect(b.state, &tx);
	EQ(tx.ops[0].type, OBJECT_CLUSTER);
	EQ(encryption_of(tx.ops[0].object), ENCRYPTION_AUTO);
	backup_fini(&b);
	hosts_end();
}

T(a_join_is_refused_unless_all_can_encrypt)
{
	begin();
	OK(says(join_at(1, "AdvertiseAddr", "198.51.100.1"), "behind NAT"));
	lacks_esp[1] = true;
	OK(says(join_public(), "this host cannot"));
	lacks_esp[1] = false;
	lacks_esp[0] = true;
	run(30000);
	OK(says(join_public(), "has no ESP"));
	OK(setting_is("") && node_count() == 1);
	set("off");
	EQ(join_public()->status, 200);
	OK(setting_is("off"));
	hosts_end();
}

T(an_address_that_becomes_public_brings_the_setting)
{
	char query[64];

	begin();
	join(1, 0, false);
	run(2000);
	snprintf(query, sizeof(query), "version=%llu",
		 (unsigned long long)node_at(0, 1)->head.version.index);
	ask(0, OP_NODE_UPDATE, hosts[1].node->node_id,
	    "{\"Role\":\"worker\",\"Availability\":\"active\",\"Labels\":"
	    "{\"" LABEL_DATA_PATH_ADDR "\":\"203.0.113.2\"}}",
	    query);
	while (!ip_text_is_public(node_data_addr(node_at(0, 1))))
		pass(1);
	OK(setting_is("auto") && tests[0] == 0);
	hosts_end();
}

T(inherited_plain_text_ends_once_the_test_passes)
{
	begin();
	lacks_esp[1] = true;
	inherit_plain_text();
	run(15000);
	OK(setting_is("") && has_problem("traffic-unencrypted") &&
	   has_problem("has no ESP"));
	lacks_esp[1] = false;
	run(6 * 60000);
	OK(setting_is("auto") && !has_problem("traffic-unencrypted"));
	OK(!cluster_at(0)->encryption_is_on_trial);
	hosts_end();
}

T(a_host_that_is_down_delays_the_switch)
{
	begin();
	set("off");
	EQ(join_public()->status, 200);
	down(1);
	run(60000);
	set("");
	run(15000);
	OK(setting_is("") && has_problem("while it is down"));
	hosts_end();
}

T(the_next_leader_undoes_a_switch_that_fails_and_does_not_repeat_it)
{
	unsigned before;

	begin();
	drops_esp = true;
	inherit_plain_text();
	for (int i = 0; i < 40 && !setting_is("auto"); i++)
		run(500);
	OK(cluster_at(0)->encryption_is_on_trial);
	down(0);
	hosts[0].doctor_number = 0;
	up(0);
	run(90000);
	OK(setting_is("") && has_problem("turned off again"));
	before = tests[0];
	run(6 * 60000);
	EQ(tests[0], before);
	set("off");
	run(10000);
	OK(!has_problem("unencrypted") &&
	   !cluster_at(0)->encryption_was_undone);
	hosts_end();
}
