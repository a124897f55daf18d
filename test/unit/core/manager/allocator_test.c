/* allocator_test.c - allocation of subnets, addresses, ports and VXLAN IDs. */
#include "core/model/compose_names.h"
#include "test/unit/core/manager/networks.h"

/* ---- networks --------------------------------------------------------- */

T(networks_get_the_lowest_free_blocks_and_ids_in_turn)
{
	struct cluster_test c;
	uint32_t first;

	nt_init(&c, 1);
	nt_ingress(&c);
	first = allocator_first_vni(c.state);
	OK(first >= 8192); /* Docker's are lower */
	/* It is large, because all published services share it. */
	EQ_STR(nt_network(&c, "ingress")->subnet, "10.0.0.0/16");
	EQ_STR(nt_network(&c, "ingress")->gateway, "10.0.0.1");
	EQ(nt_network(&c, "ingress")->vni, first);
	nt_network_put(&c, nt_network_new("a", NULL));
	nt_network_put(&c, nt_network_new("b", NULL));
	EQ_STR(nt_network(&c, "a")->subnet, "10.1.0.0/24");
	EQ_STR(nt_network(&c, "b")->subnet, "10.1.1.0/24");
	EQ(nt_network(&c, "b")->vni, first + 2);
	ct_delete(&c, OBJECT_NETWORK, "a");
	nt_network_put(&c, nt_network_new("d", NULL));
	EQ_STR(nt_network(&c, "d")->subnet, "10.1.0.0/24");
	EQ(nt_network(&c, "d")->vni, first + 3); /* not reused soon */
	EQ(controllers_deadline(c.controllers), UINT64_MAX);
	nt_check(c.state);
	ct_fini(&c);
}

static void
uses(struct cluster_test *c, const char *node, const char *subnet)
{
	struct node_object *n = ct_node(c, node);
	struct arena *a = object_arena(n);

	n->used_subnets.v = arena_array(a, 1, sizeof(char *));
	n->used_subnets.v[0] = subnet;
	n->used_subnets.count = subnet != NULL;
	ct_node_put(c, n);
}

T(a_block_that_a_nodes_own_routes_use_is_not_chosen)
{
	struct cluster_test c;

	nt_init(&c, 2);
	uses(&c, "node1", "10.0.0.0/23");
	uses(&c, "node2", "10.0.3.5/32");
	nt_network_put(&c, nt_network_new("a", NULL));
	nt_network_put(&c, nt_network_new("b", NULL));
	EQ_STR(nt_network(&c, "a")->subnet, "10.0.2.0/24");
	EQ_STR(nt_network(&c, "b")->subnet, "10.0.4.0/24");
	ct_fini(&c);
}

T(a_requested_subnet_is_allocated_unless_it_overlaps)
{
	struct cluster_test c;

	nt_init(&c, 1);
	uses(&c, "node1", "192.168.0.0/16");
	nt_network_put(&c, nt_network_new("a", "10.9.0.0/16"));
	EQ_STR(nt_network(&c, "a")->subnet, "10.9.0.0/16");
	nt_network_put(&c, nt_network_new("b", "10.9.7.0/24"));
	EQ(nt_network(&c, "b")->vni, 0);
	EQ_STR(nt_network(&c, "b")->why,
	       "subnet 10.9.7.0/24 overlaps with 10.9.0.0/16 of network a");
	nt_network_put(&c, nt_network_new("d", "192.168.5.0/24"));
	EQ_STR(nt_network(&c, "d")->why,
	       "subnet 192.168.5.0/24 overlaps with 192.168.0.0/16 of the "
	       "interfaces or routes of node node1");
	EQ(controllers_deadline(c.controllers), UINT64_MAX);
	ct_delete(&c, OBJECT_NETWORK, "a");
	EQ_STR(nt_network(&c, "b")->subnet, "10.9.7.0/24");
	EQ_STR(nt_network(&c, "b")->why, NULL);
	uses(&c, "node1", NULL);
	EQ_STR(nt_network(&c, "d")->subnet, "192.168.5.0/24");
	ct_fini(&c);
}

static struct network *
with_vni(const char *id, const char *vni)
{
	struct network *n = nt_network_new(id, NULL);

	n->options =
		kvs_with(&n->options, object_arena(n),
			 "com.docker.network.driver.overlay.vxlanid_list", vni);
	return n;
}

T(a_requested_vxlan_id_is_allocated_if_it_is_free)
{
	struct cluster_test c;
	char text[16];
	uint32_t first;

	nt_init(&c, 1);
	first = allocator_first_vni(c.state);
	snprintf(text, sizeof(text), "%u", first);
	nt_network_put(&c, with_vni("a", text));
	nt_network_put(&c, nt_network_new("b", NULL));
	EQ(nt_network(&c, "a")->vni, first);
	EQ(nt_network(&c, "b")->vni, first + 1);
	nt_network_put(&c, with_vni("d", "16777215"));
	nt_network_put(&c, nt_network_new("e", NULL));
	EQ(nt_network(&c, "d")->vni, 16777215);
	EQ(nt_network(&c, "e")->vni, first + 2);
	nt_network_put(&c, with_vni("f", "16777215"));
	EQ_STR(nt_network(&c, "f")->why,
	       "VXLAN ID 16777215 is already used by another network");
	EQ_STR(nt_network(&c, "f")->subnet, NULL);
	ct_fini(&c);
}

T(an_exhausted_pool_is_reported)
{
	struct cluster_test c;
	struct cluster *o;

	nt_init(&c, 1);
	o = object_clone(state_cluster(c.state));
	o->default_addr_pool.v[0] = "10.1.0.0/28";
	o->subnet_size = 29;
	ct_put(&c, o, TX_ANY);
	nt_network_put(&c, nt_network_new("a", NULL));
	nt_network_put(&c, nt_network_new("b", NULL));
	nt_network_put(&c, nt_network_new("d", NULL));
	EQ_STR(nt_network(&c, "b")->subnet, "10.1.0.8/29");
	EQ_STR(nt_network(&c, "d")->why,
	       "no free /29 subnet is left in the cluster's address pools "
	       "(10.1.0.0/28): give the network one with --subnet");
	ct_delete(&c, OBJECT_NETWORK, "a");
	EQ_STR(nt_network(&c, "d")->subnet, "10.1.0.0/29");
	ct_fini(&c);
}

/* It gets 1/16 of a small pool, but at least what other networks get. */
T(the_ingress_network_takes_its_share_of_the_pool)
{
	static const struct {
		const char *pool, *subnet;
		uint64_t size;
	} rows[] = { { "10.8.0.0/14", "10.8.0.0/18", 24 },
		     { "10.8.0.0/20", "10.8.0.0/24", 24 },
		     { "10.8.0.0/24", "10.8.0.0/24", 24 },
		     { "10.8.0.0/16", "10.8.0.0/18", 18 } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;
		struct cluster *o;

		T_ROW(rows[i].pool);
		nt_init(&c, 1);
		o = object_clone(state_cluster(c.state));
		o->default_addr_pool.v[0] = rows[i].pool;
		o->subnet_size = rows[i].size;
		ct_put(&c, o, TX_ANY);
		nt_ingress(&c);
		EQ_STR(nt_network(&c, "ingress")->subnet, rows[i].subnet);
		ct_fini(&c);
	}
}

static void
set_routes(struct cluster_test *c, const uint64_t *ports, uint32_t count)
{
	struct service *s = ct_service_edit(c, "web");
	struct arena *a = object_arena(s);

	s->spec.endpoint = arena_alloc(a, sizeof(*s->spec.endpoint));
	s->spec.endpoint->mode = ENDPOINT_VIP;
	for (uint32_t i = 0; i < count; i++)
		*array_push(&s->spec.endpoint->routes, a) =
			(struct route_spec){ .host = "a.test",
					     .port = ports[i] };
	ct_service_put(c, s);
	ct_work(c);
}

T(a_running_task_gets_new_ports_of_routes_behind_its_earlier_ones)
{
	static const uint64_t ports[] = { 8000, 80 };
	struct service *s = ct_service_new("web", 1);
	struct cluster_test c;
	const struct task *t;
	char first[64];

	nt_init(&c, 1);
	nt_ingress(&c);
	nt_network_put(&c, nt_network_new("a", NULL));
	nt_join(s, "a");
	ct_service_put(&c, s);
	ct_work(&c);
	snprintf(first, sizeof(first), "%s", ct_task(&c, "web", 1)->head.id);
	set_routes(&c, ports, 1);
	set_routes(&c, ports, 2);
	t = ct_task(&c, "web", 1);
	EQ_STR(t->head.id, first);
	EQ(t->networks.count, 2);
	EQ_STR(t->networks.v[1].network_id, "ingress");
	EQ(routes_find_port(t->endpoint->routes, 8000), 0);
	EQ(routes_find_port(t->endpoint->routes, 80), 1);
	nt_check(c.state);
	nt_check_ledger(&c);
	set_routes(&c, ports + 1, 1);
	OK(!str_eq(ct_task(&c, "web", 1)->head.id, first));
	ct_fini(&c);
}

/* An earlier release gave it a /24, next to another network's subnet. */
T(a_full_ingress_network_grows)
{
	struct cluster_test c;
	struct network *n;
	char name[16];

	nt_init(&c, 2);
	n = nt_network_new("ingress", NULL);
	n->ingress = true;
	n->subnet = "10.0.0.0/24";
	n->gateway = "10.0.0.1";
	n->vni = 4096;
	nt_network_put(&c, n);
	n = nt_network_new("a", NULL);
	n->subnet = "10.0.1.0/24";
	n->gateway = "10.0.1.1";
	n->vni = 4097;
	nt_network_put(&c, n);
	EQ_STR(nt_node_address(&c, "node1", "ingress"), "10.0.0.2/24");
	for (int i = 0; i < 300; i++) {
		struct service *s;

		snprintf(name, sizeof(name), "s%d", i);
		s = ct_service_new(name, 1);
		nt_publish(s, 0, 80);
		ct_service_put(&c, s);
		OK(nt_vip(&c, name, "ingress")[0] != '\0');
		OK(nt_address(ct_task(&c, name, 1), "ingress")[0] != '\0');
	}
	EQ_STR(nt_network(&c, "ingress")->subnet, "10.0.0.0/16");
	EQ_STR(nt_network(&c, "ingress")->gateway, "10.0.0.1");
	EQ_STR(nt_node_address(&c, "node1", "ingress"), "10.0.0.2/16");
	EQ_STR(nt_vip(&c, "s0", "ingress"), "10.0.0.4/24");
	/* No address of the other network's subnet was allocated. */
	EQ(nt_network(&c, "ingress")->excluded.count, 1);
	/* The other network can be created again with the same subnet. */
	ct_delete(&c, OBJECT_NETWORK, "a");
	nt_network_put(&c, nt_network_new("a", "10.0.1.0/24"));
	EQ_STR(nt_network(&c, "a")->subnet, "10.0.1.0/24");
	nt_network_put(&c, nt_network_new("b", "10.0.2.0/24"));
	EQ_STR(nt_network(&c, "b")->subnet, NULL);
	nt_network_put(&c, nt_network_new("d", NULL));
	EQ_STR(nt_network(&c, "d")->subnet, "10.1.0.0/24");
	nt_check(c.state);
	nt_check_ledger(&c);
	ct_fini(&c);
}

T(a_node_that_uses_a_whole_pool_is_named)
{
	struct cluster_test c;

	nt_init(&c, 1);
	uses(&c, "node1", "10.0.0.0/8");
	nt_ingress(&c);
	EQ_STR(nt_network(&c, "ingress")->why,
	       "no free /24 subnet is left in the cluster's address pools "
	       "(10.0.0.0/8, which is used by interfaces or routes of node "
	       "node1): give the network one with --subnet");
	uses(&c, "node1", NULL);
	EQ_STR(nt_network(&c, "ingress")->subnet, "10.0.0.0/16");
	OK(nt_node_address(&c, "node1", "ingress")[0] != '\0');
	ct_fini(&c);
}

/* ---- services and tasks ----------------------------------------------- */

T(services_tasks_and_nodes_get_consecutive_addresses)
{
	struct cluster_test c;
	struct service *s;

	nt_init(&c, 1);
	nt_network_put(&c, nt_network_new("net", NULL));
	s = ct_service_new("web", 2);
	nt_join(s, "net");
	s->spec.task.networks.v[0].aliases.v =
		arena_array(object_arena(s), 1, sizeof(char *));
	s->spec.task.networks.v[0].aliases.v[0] = "www";
	s->spec.task.networks.v[0].aliases.count = 1;
	ct_service_put(&c, s);
	EQ_STR(nt_vip(&c, "web", "net"), "10.0.0.2/24");
	EQ_STR(nt_address(ct_task(&c, "web", 1), "net"), "10.0.0.3/24");
	EQ_STR(nt_address(ct_task(&c, "web", 2), "net"), "10.0.0.4/24");
	EQ_STR(nt_node_address(&c, "node1", "net"), "10.0.0.5/24");
	EQ(ct_task(&c, "web", 1)->networks.v[0].aliases.count, 1);
	EQ_STR(ct_task(&c, "web", 1)->networks.v[0].aliases.v[0], "www");
	EQ(ct_count(&c, "web", TASK_ASSIGNED, 0), 2);
	EQ(controllers_deadline(c.controllers), UINT64_MAX);
	nt_check(c.state);
	ct_fini(&c);
}

T(predefined_networks_need_nothing_and_dnsrr_has_no_address)
{
	struct cluster_test c;
	struct network *host;
	struct service *s;

	nt_init(&c, 1);
	host = nt_network_new("host", NULL);
	host->driver = "host";
	nt_network_put(&c, host);
	nt_network_put(&c, nt_network_new("net", NULL));
	s = ct_service_new("web", 1);
	nt_join(s, "host");
	ct_service_put(&c, s);
	EQ(ct_task(&c, "web", 1)->networks.count, 0);
	EQ(ct_service(&c, "web")->endpoint.virtual_ips.count, 0);
	EQ(nt_network(&c, "host")->vni, 0);
	s = ct_service_new("db", 1);
	nt_join(s, "net");
	s->spec.endpoint =
		arena_alloc(object_arena(s), sizeof(*s->spec.endpoint));
	s->spec.endpoint->mode = ENDPOINT_DNSRR;
	ct_service_put(&c, s);
	EQ(ct_service(&c, "db")->endpoint.virtual_ips.count, 0);
	EQ_STR(nt_address(ct_task(&c, "db", 1), "net"), "10.0.0.2/24");
	ct_fini(&c);
}

T(a_released_address_is_not_reused_soon)
{
	struct cluster_test c;
	struct service *s;
	char first[32];

	nt_init(&c, 1);
	nt_network_put(&c, nt_network_new("net", NULL));
	s = ct_service_new("web", 1);
	nt_join(s, "net");
	ct_service_put(&c, s);
	ct_work(&c);
	snprintf(first, sizeof(first), "%s",
		 nt_address(ct_task(&c, "web", 1), "net"));
	for (int i = 0; i < 20; i++) {
		ct_reports(&c, ct_task(&c, "web", 1), TASK_FAILED);
		ct_wait_ms(&c, 6000);
		ct_work(&c);
		OK(!str_eq(first, nt_address(ct_task(&c, "web", 1), "net")));
	}
	nt_check_ledger(&c);
	ct_fini(&c);
}

T(services_with_published_ports_use_the_ingress_network)
{
	struct cluster_test c;
	struct service *s;

	nt_init(&c, 2);
	nt_ingress(&c);
	EQ_STR(nt_node_address(&c, "node1", "ingress"), "10.0.0.2/16");
	EQ_STR(nt_node_address(&c, "node2", "ingress"), "10.0.0.3/16");
	s = ct_service_new("web", 1);
	nt_publish(s, 8080, 80);
	ct_service_put(&c, s);
	EQ_STR(nt_vip(&c, "web", "ingress"), "10.0.0.4/16");
	EQ_STR(nt_address(ct_task(&c, "web", 1), "ingress"), "10.0.0.5/16");
	EQ(ct_service(&c, "web")->endpoint.ports.count, 1);
	EQ(ct_service(&c, "web")->endpoint.spec.ports.count, 1);
	ct_put(&c, ct_node_new("node3"), TX_ABSENT);
	ct_settle(&c);
	EQ_STR(nt_node_address(&c, "node3", "ingress"), "10.0.0.6/16");
	nt_check(c.state);
	ct_fini(&c);
}

T(creating_or_removing_the_ingress_network_updates_services)
{
	struct cluster_test c;
	struct service *s;

	nt_init(&c, 1);
	s = ct_service_new("web", 1);
	nt_publish(s, 8080, 80);
	ct_service_put(&c, s);
	EQ(ct_task(&c, "web", 1)->networks.count, 0);
	EQ(ct_task(&c, "web", 1)->status.state, TASK_ASSIGNED);
	nt_ingress(&c);
	EQ_STR(nt_vip(&c, "web", "ingress"), "10.0.0.2/16");
	EQ_STR(nt_node_address(&c, "node1", "ingress"), "10.0.0.3/16");
	ct_delete(&c, OBJECT_NETWORK, "ingress");
	EQ_STR(nt_node_address(&c, "node1", "ingress"), "");
	EQ_STR(nt_vip(&c, "web", "ingress"), "");
	ct_fini(&c);
}

T(ports_are_allocated_once_and_kept_by_updates)
{
	struct cluster_test c;
	struct service *s;
	const struct endpoint *e;

	nt_init(&c, 1);
	nt_ingress(&c);
	s = ct_service_new("a", 1);
	nt_publish(s, 0, 80);
	nt_publish(s, 30000, 81);
	ct_service_put(&c, s);
	e = &ct_service(&c, "a")->endpoint;
	EQ(e->ports.v[0].published_port, 30001);
	EQ(e->ports.v[1].published_port, 30000);
	s = ct_service_new("b", 1);
	nt_publish(s, 0, 80);
	ct_service_put(&c, s);
	EQ(ct_service(&c, "b")->endpoint.ports.v[0].published_port, 30002);
	s = ct_service_edit(&c, "a");
	s->spec.endpoint->ports.count = 1;
	ct_service_put(&c, s);
	s = ct_service_edit(&c, "a");
	nt_publish(s, 0, 443);
	ct_service_put(&c, s);
	e = &ct_service(&c, "a")->endpoint;
	EQ(e->ports.count, 2);
	EQ(e->ports.v[0].published_port, 30001);
	EQ(e->ports.v[1].published_port, 30000); /* it was free again */
	nt_check(c.state);
	nt_check_ledger(&c);
	ct_fini(&c);
}

T(the_later_of_two_services_with_the_same_port_waits_and_says_why)
{
	struct cluster_test c;
	struct service *s;

	nt_init(&c, 1);
	nt_ingress(&c);
	s = ct_service_new("a", 1);
	nt_publish(s, 80, 80);
	ct_service_put(&c, s);
	s = ct_service_new("b", 1);
	nt_publish(s, 80, 8080);
	ct_service_put(&c, s);
	EQ(ct_service(&c, "b")->endpoint.ports.count, 0);
	EQ(ct_task(&c, "b", 1)->status.state, TASK_NEW);
	EQ_STR(ct_task(&c, "b", 1)->status.err,
	       "port 80/tcp is already published by service a");
	EQ(controllers_deadline(c.controllers), UINT64_MAX);
	ct_delete(&c, OBJECT_SERVICE, "a");
	EQ(ct_service(&c, "b")->endpoint.ports.count, 1);
	EQ(ct_task(&c, "b", 1)->status.state, TASK_ASSIGNED);
	EQ_STR(ct_task(&c, "b", 1)->status.err, "");
	nt_check(c.state);
	ct_fini(&c);
}

static void
put_at(struct cluster_test *c, const char *name, uint64_t port, const char *at)
{
	struct service *s = ct_service_new(name, 1);

	nt_publish(s, port, 80);
	s->spec.endpoint->ports.v[0].host_ip = at;
	ct_service_put(c, s);
}

static uint16_t
in_mesh(struct cluster_test *c, const char *name)
{
	const struct endpoint *e = &ct_service(c, name)->endpoint;

	return e->ports.count > 0 ? port_in_mesh(&e->ports.v[0]) : 0;
}

T(services_with_one_port_at_different_addresses_are_apart_in_the_mesh)
{
	struct cluster_test c;
	struct service *s;

	nt_init(&c, 1);
	nt_ingress(&c);
	put_at(&c, "a", 80, "10.0.0.1");
	put_at(&c, "b", 80, "10.0.0.2");
	put_at(&c, "c", 80, "10.0.0.0/24");
	put_at(&c, "d", PORT_IN_MESH_FIRST, NULL);
	EQ(in_mesh(&c, "a"), 80);
	EQ(in_mesh(&c, "b"), PORT_IN_MESH_FIRST);
	EQ(in_mesh(&c, "c"), 0);
	EQ(in_mesh(&c, "d"), PORT_IN_MESH_FIRST + 1);
	ct_delete(&c, OBJECT_SERVICE, "c");
	nt_check_ledger(&c);

	/* A rollback is not checked, and may want the other's address. */
	s = object_clone(ct_service(&c, "a"));
	s->spec.endpoint->ports.v[0].host_ip = NULL;
	ct_service_put(&c, s);
	EQ(in_mesh(&c, "a"), 0);
	ct_delete(&c, OBJECT_SERVICE, "a");
	EQ(in_mesh(&c, "b"), PORT_IN_MESH_FIRST); /* its connections stay */
	nt_check_ledger(&c);
	ct_fini(&c);
}

T(two_services_can_exchange_their_ports)
{
	struct cluster_test c;
	struct service *a, *b;

	nt_init(&c, 1);
	nt_ingress(&c);
	a = ct_service_new("a", 1);
	nt_publish(a, 80, 80);
	ct_service_put(&c, a);
	b = ct_service_new("b", 1);
	nt_publish(b, 90, 80);
	ct_service_put(&c, b);
	a = ct_service_edit(&c, "a");
	a->spec.endpoint->ports.v[0].published_port = 90;
	b = ct_service_edit(&c, "b");
	b->spec.endpoint->ports.v[0].published_port = 80;
	ct_service_put(&c, a);
	ct_service_put(&c, b);
	EQ(ct_service(&c, "a")->endpoint.ports.v[0].published_port, 90);
	EQ(ct_service(&c, "b")->endpoint.ports.v[0].published_port, 80);
	nt_check(c.state);
	ct_fini(&c);
}

static void
put_project_service(struct cluster_test *c, const char *name)
{
	struct service *s = ct_service_new(name, 1);
	struct arena *a = object_arena(s);

	s->spec.labels =
		kvs_with(&s->spec.labels, a, STACK_MEANING_LABEL, "compose");
	nt_join(s, "a");
	ct_service_put(c, s);
	ct_work(c);
}

/* So many names share some of their first choices. */
T(a_service_of_a_project_returns_under_its_virtual_address)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *names[30];
	struct cluster_test c;

	nt_init(&c, 1);
	nt_network_put(&c, nt_network_new("a", NULL));
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		names[i] = arena_printf(&a, "s%zu", i * i);
		put_project_service(&c, names[i]);
	}
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const char *was = arena_strdup(&a, nt_vip(&c, names[i], "a"));

		OK(was[0] != '\0');
		ct_delete(&c, OBJECT_SERVICE, names[i]);
		ct_work(&c);
		put_project_service(&c, names[i]);
		EQ_STR(nt_vip(&c, names[i], "a"), was);
	}
	nt_check(c.state);
	ct_fini(&c);
}

T(a_virtual_address_stays_as_long_as_the_network_is_in_the_spec)
{
	struct cluster_test c;
	struct service *s;

	nt_init(&c, 1);
	nt_network_put(&c, nt_network_new("a", NULL));
	nt_network_put(&c, nt_network_new("b", NULL));
	s = ct_service_new("web", 1);
	nt_join(s, "a");
	ct_service_put(&c, s);
	s = ct_service_edit(&c, "web");
	nt_join(s, "b");
	ct_service_put(&c, s);
	ct_work(&c);
	ct_wait_ms(&c, 60000);
	EQ_STR(nt_vip(&c, "web", "a"), "10.0.0.2/24");
	EQ_STR(nt_vip(&c, "web", "b"), "10.0.1.2/24");
	EQ(ct_task(&c, "web", 1)->networks.count, 2);
	OK(nt_node_address(&c, "node1", "b")[0] != '\0');
	s = ct_service_edit(&c, "web");
	s->spec.task.networks.v++;
	s->spec.task.networks.count--;
	ct_service_put(&c, s);
	ct_work(&c);
	ct_wait_ms(&c, 60000);
	ct_work(&c);
	EQ_STR(nt_vip(&c, "web", "a"), "");
	EQ_STR(nt_vip(&c, "web", "b"), "10.0.1.2/24");
	EQ_STR(nt_node_address(&c, "node1", "a"), "");
	nt_check(c.state);
	nt_check_ledger(&c);
	ct_fini(&c);
}

/* ---- nodes ------------------------------------------------------------ */

T(a_node_leaves_a_network_when_its_last_task_there_has_stopped)
{
	struct cluster_test c;
	struct service *s;

	nt_init(&c, 1);
	nt_network_put(&c, nt_network_new("net", NULL));
	s = ct_service_new("web", 1);
	nt_join(s, "net");
	ct_service_put(&c, s);
	ct_work(&c);
	ct_delete(&c, OBJECT_SERVICE, "web");
	EQ(ct_task(&c, "web", 1)->desired_state, TASK_REMOVE);
	OK(nt_node_address(&c, "node1", "net")[0] !=
	   '\0'); /* the task is stopping */
	ct_work(&c);
	ct_wait_ms(&c, 500);
	EQ(ct_tasks(&c, "web").count, 0);
	EQ_STR(nt_node_address(&c, "node1", "net"), "");
	nt_check_ledger(&c);
	ct_fini(&c);
}

T(replacing_a_task_on_its_node_keeps_the_load_balancers_address)
{
	struct cluster_test c;
	struct service *s;
	char addr[32];

	nt_init(&c, 1);
	nt_network_put(&c, nt_network_new("net", NULL));
	s = ct_service_new("web", 1);
	ct_restart(s)->delay_ns = (struct opt_i64){ true, 5 * NS_PER_S };
	nt_join(s, "net");
	ct_service_put(&c, s);
	ct_work(&c);
	snprintf(addr, sizeof(addr), "%s", nt_node_address(&c, "node1", "net"));
	for (int i = 0; i < 5; i++) {
		ct_reports(&c, ct_task(&c, "web", 1), TASK_FAILED);
		EQ_STR(nt_node_address(&c, "node1", "net"), addr);
		ct_wait_ms(&c, 60000);
		ct_work(&c);
		EQ_STR(nt_node_address(&c, "node1", "net"), addr);
	}
	ct_fini(&c);
}

T(a_removed_node_releases_its_addresses)
{
	struct cluster_test c;
	uint64_t used, left;

	nt_init(&c, 3);
	nt_ingress(&c);
	allocator_usage(c.state, nt_network(&c, "ingress"), &used, &left);
	EQ(used, 3);
	EQ(left, 65530);
	ct_delete(&c, OBJECT_NODE, "node2");
	allocator_usage(c.state, nt_network(&c, "ingress"), &used, &left);
	EQ(used, 2);
	nt_check_ledger(&c);
	ct_fini(&c);
}

T(a_refused_transaction_allocates_nothing)
{
	struct cluster_test c;
	struct service *s;
	struct tx tx = { 0 };

	nt_init(&c, 1);
	nt_ingress(&c);
	nt_network_put(&c, nt_network_new("net", NULL));
	s = ct_service_new("web", 2);
	nt_join(s, "net");
	nt_publish(s, 0, 80);
	ct_put(&c, s, TX_ABSENT);
	controllers_step(c.controllers, c.now, &tx);
	OK(tx.count >= 4);
	tx_fini(&tx);
	nt_check_ledger(&c);
	ct_settle(&c);
	EQ_STR(nt_vip(&c, "web", "net"), "10.1.0.2/24");
	EQ_STR(nt_address(ct_task(&c, "web", 1), "net"), "10.1.0.3/24");
	EQ(ct_service(&c, "web")->endpoint.ports.v[0].published_port, 30000);
	nt_check_ledger(&c);
	ct_fini(&c);
}

T(a_subnet_is_allocated_again_after_a_refused_transaction)
{
	struct cluster_test c;
	struct tx tx = { 0 };

	nt_init(&c, 1);
	ct_put(&c, nt_network_new("net", NULL), TX_ABSENT);
	controllers_step(c.controllers, c.now, &tx);
	EQ(tx.count, 1);
	tx_fini(&tx);
	ct_settle(&c);
	EQ_STR(nt_network(&c, "net")->subnet, "10.0.0.0/24");
	ct_fini(&c);
}

/* The node was attached for a task that was never created. */
T(a_refused_transaction_keeps_no_node_attached)
{
	struct cluster_test c;
	struct service *s;
	struct tx tx = { 0 };

	nt_init(&c, 1);
	nt_network_put(&c, nt_network_new("net", NULL));
	s = ct_service_new("old", 1);
	nt_join(s, "net");
	ct_service_put(&c, s);
	ct_work(&c);
	s = ct_service_new("new", 1);
	nt_join(s, "net");
	ct_put(&c, s, TX_ABSENT);
	tx_delete(&tx, OBJECT_SERVICE, "old", TX_ANY);
	tx_delete(&tx, OBJECT_TASK, ct_task(&c, "old", 1)->head.id, TX_ANY);
	ct_apply(&c, &tx);
	tx = (struct tx){ 0 };
	controllers_step(c.controllers, c.now, &tx); /* places "new" */
	OK(tx.count > 0);
	tx_fini(&tx);
	ct_delete(&c, OBJECT_SERVICE, "new");
	EQ_STR(nt_node_address(&c, "node1", "net"), "");
	ct_fini(&c);
}
