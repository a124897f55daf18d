/* records_test.c - which DNS records are reported as dead, and which are not.
 */
#include "core/model/floating.h"
#include "test/unit/core/public_dns/leader.h"

#define CAUSE problem_of(PROBLEM_RECORD_DEAD).cause
#define DOWN_3 SITE ": the A record 203.0.113.3 points to node3, which is down"
#define REMOVED_3                                                              \
	SITE ": the A record 203.0.113.3 points to node3, which was removed "  \
	     "from the cluster"

static void
remove_node3(void)
{
	ct_delete(&cluster, OBJECT_NODE, "node3");
	ct_settle(&cluster);
}

T(a_dead_hosts_record_follows_from_the_host_until_it_is_deleted)
{
	begin(ALL);
	EQ_STR(CAUSE, "");
	set_state("node3", NODE_DOWN);
	EQ_STR(CAUSE, DOWN_3);
	EQ_STR(problem_of(PROBLEM_RECORD_DEAD).cause_key, "host-down/node3");
	records = "203.0.113.1,203.0.113.2";
	pass_s(13);
	EQ_STR(CAUSE, "");
	end();
}

T(a_new_leader_knows_the_address_of_a_removed_host)
{
	begin(ALL);
	remove_node3();
	ct_new_leader(&cluster);
	EQ_STR(CAUSE, REMOVED_3);
	pass_s(100);
	EQ_STR(CAUSE, REMOVED_3);
	set_setting(LABEL_TRUSTED_PROXY, "203.0.113.3");
	pass_s(3);
	EQ_STR(CAUSE, "");
	end();
}

T(a_record_that_was_added_just_before_the_removal_is_recognized)
{
	begin("203.0.113.1");
	records = "203.0.113.1,203.0.113.3";
	remove_node3();
	pass_s(63);
	EQ_STR(CAUSE, REMOVED_3);
	end();
}

T(a_silent_resolver_ends_the_alarm_but_loses_no_host)
{
	begin("203.0.113.3");
	remove_node3();
	ct_new_leader(&cluster);
	records = NULL;
	pass_s(40);
	EQ_STR(CAUSE, "");
	records = "203.0.113.3";
	pass_s(63);
	EQ_STR(CAUSE, REMOVED_3);
	end();
}

T(other_addresses_raise_no_alarm)
{
	static const struct {
		const char *name, *records;
	} rows[] = {
		{ "a CDN", "198.51.100.7,198.51.100.8" },
		{ "a host behind NAT", "198.51.100.7,203.0.113.1,203.0.113.2" },
		{ "no record", "" },
		{ "no resolver", NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		begin(rows[i].records);
		set_state("node3", NODE_DOWN);
		pass_s(200);
		EQ_STR(CAUSE, "");
		end();
	}
}

T(an_address_that_moves_is_not_dead)
{
	struct floating *f = object_new(OBJECT_ADDRESS);

	begin("203.0.113.50,203.0.113.60");
	f->head.id = f->spec.name = "web";
	strings_add(&f->spec.ips, object_arena(f), "203.0.113.50");
	ct_put(&cluster, f, TX_ANY);
	report("node3", "203.0.113.3,203.0.113.50,203.0.113.60");
	pass_s(3);
	set_state("node3", NODE_DOWN);
	report("node2", "203.0.113.2,203.0.113.60"); /* by keepalived */
	pass_s(3);
	EQ_STR(CAUSE, "");
	end();
}

T(a_label_declares_the_address_of_a_host_behind_nat)
{
	struct node_object *n;

	begin("2001:db8::3");
	n = ct_node(&cluster, "node3");
	n->spec.labels = kvs_with(&n->spec.labels, object_arena(n),
				  LABEL_PUBLIC_ADDRESS, "2001:DB8:0::3");
	ct_node_put(&cluster, n);
	pass_s(3);
	set_state("node3", NODE_DOWN);
	EQ_STR(CAUSE, SITE ": the AAAA record 2001:db8::3 points to node3, "
			   "which is down");
	end();
}

T(a_surplus_record_is_reported_unless_it_is_a_trusted_proxy)
{
	begin("198.51.100.7," ALL);
	OK(strstr(CAUSE, "198.51.100.7 does not point to a host") != NULL);
	set_setting(LABEL_TRUSTED_PROXY, "198.51.100.0/24");
	pass_s(3);
	EQ_STR(CAUSE, "");
	end();
}

T(local_names_are_not_looked_up_and_nothing_stays_without_routes)
{
	begin(ALL);
	add_site("local", "shop.test");
	ct_delete(&cluster, OBJECT_SERVICE, "web");
	ct_settle(&cluster);
	pass_s(200);
	EQ(lookup_count, 1);
	OK(state_cluster(cluster.state)->public_dns == NULL);
	end();
}
