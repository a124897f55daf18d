/* allocator_full_test.c - networks that have few addresses left, or none. */
#include "test/unit/core/manager/networks.h"

T(tasks_wait_for_a_full_network_until_an_address_is_free)
{
	struct cluster_test c;
	struct service *s;
	uint64_t used, left;

	nt_init(&c, 1);
	nt_network_put(&c, nt_network_new("net", "10.9.0.0/29"));
	s = ct_service_new("web",
			   4); /* with the virtual IP and the node's: 6 of 5 */
	nt_join(s, "net");
	ct_service_put(&c, s);
	EQ(ct_count(&c, "web", TASK_ASSIGNED, 0), 3);
	EQ(ct_count(&c, "web", TASK_NEW, 0), 1);
	OK(nt_node_address(&c, "node1", "net")[0] != '\0');
	EQ_STR(ct_task(&c, "web", 4)->status.err,
	       "could not find an available IP on network net (10.9.0.0/29: "
	       "5 of 5 addresses in use)");
	EQ(controllers_deadline(c.controllers), UINT64_MAX);
	allocator_usage(c.state, nt_network(&c, "net"), &used, &left);
	EQ(used, 5);
	EQ(left, 0);
	ct_work(&c);
	s = ct_service_edit(&c, "web");
	s->spec.endpoint =
		arena_alloc(object_arena(s), sizeof(*s->spec.endpoint));
	s->spec.endpoint->mode = ENDPOINT_DNSRR; /* releases its virtual IP */
	s->spec_version = 0;
	ct_service_put(&c, s);
	ct_work(&c);
	EQ(ct_count(&c, "web", TASK_RUNNING, 0), 4);
	nt_check(c.state);
	ct_fini(&c);
}

T(an_update_stops_a_task_first_only_if_that_frees_what_the_next_lacks)
{
	for (int both_are_full = 0; both_are_full < 2; both_are_full++) {
		struct cluster_test c;
		struct service *s;

		nt_init(&c, 1);
		nt_network_put(&c, nt_network_new("net", "10.9.0.0/29"));
		nt_network_put(&c, nt_network_new("more", "10.8.0.0/29"));
		s = ct_service_new("web", 3);
		nt_join(s, "net");
		ct_service_put(&c, s);
		s = ct_service_new("other", both_are_full ? 2 : 1);
		nt_join(s, "more");
		ct_service_put(&c, s);
		ct_work(&c);
		s = ct_service_edit(&c, "web");
		nt_join(s, "more"); /* its virtual IP takes an address */
		ct_service_put(&c, s);
		EQ(ct_count(&c, "web", TASK_RUNNING, TASK_RUNNING),
		   both_are_full ? 3 : 2);
		ct_fini(&c);
	}
}

T(a_node_gets_no_task_if_it_can_get_no_address)
{
	struct cluster_test c;
	struct service *s;

	nt_init(&c, 3);
	nt_network_put(&c, nt_network_new("net", "10.9.0.0/29"));
	s = ct_service_new("web", 3);
	nt_join(s, "net");
	ct_make_global(s);
	ct_service_put(&c, s); /* 1 virtual IP, 3 tasks, 1 node */
	EQ(ct_count(&c, "web", TASK_ASSIGNED, 0), 1);
	EQ(ct_count(&c, "web", TASK_PENDING, 0), 2);
	for (size_t i = 0; i < 3; i++)
		if (ct_tasks(&c, "web").v[i]->status.state == TASK_PENDING)
			EQ_STR(ct_tasks(&c, "web").v[i]->status.err,
			       "no address free on network net for 1 node");
	EQ(controllers_deadline(c.controllers), UINT64_MAX);
	nt_check(c.state);
	ct_fini(&c);
}

T(all_nodes_without_an_address_are_counted)
{
	struct cluster_test c;
	struct service *s;
	struct network *n;

	nt_init(&c, 2);
	n = nt_network_new("net", "10.9.0.0/29");
	n->ipam.ip_range = "10.9.0.4/31"; /* 2 addresses */
	nt_network_put(&c, n);
	s = ct_service_new("web", 1); /* virtual IP; leaves one, for a node */
	nt_join(s, "net");
	ct_service_put(&c, s);
	EQ_STR(nt_vip(&c, "web", "net"), "10.9.0.4/29");
	EQ_STR(ct_task(&c, "web", 1)->status.err,
	       "could not find an available IP on network net (10.9.0.0/29: "
	       "1 of 2 addresses in use, and the last one is reserved for a "
	       "node)");
	ct_fini(&c);
}

T(reserved_addresses_are_never_allocated)
{
	struct cluster_test c;
	struct service *s;
	struct network *n;

	nt_init(&c, 1);
	n = nt_network_new("net", "10.9.0.0/24");
	n->ipam.ip_range = "10.9.0.16/29";
	n->ipam.gateway = "10.9.0.17";
	n->ipam.auxiliary = kvs_with(&n->ipam.auxiliary, object_arena(n),
				     "router", "10.9.0.18");
	nt_network_put(&c, n);
	EQ_STR(nt_network(&c, "net")->gateway, "10.9.0.17");
	s = ct_service_new("web", 9);
	nt_join(s, "net");
	ct_service_put(&c, s);
	EQ_STR(nt_vip(&c, "web", "net"), "10.9.0.16/24");
	EQ(ct_count(&c, "web", TASK_ASSIGNED, 0),
	   4); /* 19 to 22; the node has 23 */
	EQ_STR(nt_node_address(&c, "node1", "net"), "10.9.0.23/24");
	nt_check(c.state);
	ct_fini(&c);
}

T(tasks_wait_for_their_network_and_say_why)
{
	struct cluster_test c;
	struct service *s;

	nt_init(&c, 1);
	nt_network_put(&c, nt_network_new("a", "10.9.0.0/16"));
	nt_network_put(&c, nt_network_new("b", "10.9.0.0/24"));
	s = ct_service_new("web", 1);
	nt_join(s, "b");
	ct_service_put(&c, s);
	EQ_STR(ct_task(&c, "web", 1)->status.err,
	       "network b has no subnet: subnet 10.9.0.0/24 overlaps with "
	       "10.9.0.0/16 of network a");
	ct_delete(&c, OBJECT_NETWORK, "a");
	EQ(ct_task(&c, "web", 1)->status.state, TASK_ASSIGNED);
	ct_fini(&c);
}
