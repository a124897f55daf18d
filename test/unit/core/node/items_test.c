/*
 * items_test.c - every node receives the network items and settings that it
 * needs, even if links and leaders fail; and a task stops once no kernel sends
 * new connections to it.
 */
#include "test/unit/core/node/asks.h"

#include "core/node/link/session_impl.h"
#include "core/overlay/view_impl.h"

#define WEB(replicas)                                                          \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"    \
	"\"img\"},\"Networks\":[{\"Target\":\"front\"}]},"                     \
	"\"Mode\":{\"Replicated\":{\"Replicas\":" replicas "}},"               \
	"\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80}]}}"

static size_t
leader(void)
{
	for (size_t i = 0; i < HOSTS_MAX; i++)
		if (hosts[i].node != NULL && node_is_leader(hosts[i].node))
			return i;
	OK(!"a leader");
	return 0;
}

static const struct state *
tables(void)
{
	return node_state(hosts[leader()].node);
}

/* Turns gossip off. Most of these tests deliver no gossip packets, and nodes
 * would be declared dead. */
static void
no_gossip(size_t i)
{
	hosts[i].node->reach.gossip_port = 0;
}

/* Starts managers 0 to 2, worker 3, and a service on two networks. */
static void
start(const char *service)
{
	hosts_begin(4);
	for (size_t i = 0; i < 4 && !hosts_gossip; i++)
		no_gossip(i);
	EQ(init(0)->status, 200);
	for (size_t i = 1; i < 4; i++) {
		join(i, 0, i < 3);
		pass(3000);
		EQ(answers[asked].status, 200);
	}
	EQ(ask(1, OP_NETWORK_CREATE, NULL,
	       "{\"Name\":\"front\",\"Driver\":\"overlay\"}", NULL)
		   ->status,
	   201);
	EQ(ask(2, OP_SERVICE_CREATE, NULL, service, NULL)->status, 201);
	pass(2000);
}

static const struct task *
task_of(size_t i)
{
	struct task_span span =
		state_tasks_of_node(tables(), hosts[i].node->node_id);

	return span.count > 0 ? span.v[0] : NULL;
}

static size_t
running(void)
{
	size_t count = 0;

	for (size_t i = 0; i < state_count(tables(), OBJECT_TASK); i++) {
		const struct task *t = state_at(tables(), OBJECT_TASK, i);

		count += t->status.state == TASK_RUNNING;
	}
	return count;
}

/* ---- items of a node ---------------------------------------------------- */

static size_t
check_network(const struct node *n, const char *network,
	      struct assignment_sum *sum)
{
	size_t count = 0;
	struct arena a;

	arena_init(&a);
	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++) {
		for (size_t i = 0; i < state_count(tables(), t); i++) {
			const struct view_item *has;
			char key[NET_ITEM_KEY_MAX];
			struct buf packed = { 0 };
			struct net_item item;

			if (!net_item_of(t, state_at(tables(), t, i), network,
					 &a, &item))
				continue;
			net_item_key(&item, key);
			has = map_get(&n->network.view->by_key, key);
			OK(has != NULL);
			OK(model_equal(&net_item_type, &has->i, &item));
			model_pack(&net_item_type, &item, &packed);
			assignment_add(sum,
				       net_item_hash(packed.p, packed.len));
			buf_fini(&packed);
			count++;
		}
	}
	arena_fini(&a);
	return count;
}

/* Checks that the view of host i has exactly the items that follow from the
 * tables. */
static void
check_host(size_t i)
{
	const struct node *n = hosts[i].node;
	const struct node_object *o =
		state_get(tables(), OBJECT_NODE, n->node_id);
	struct task_span span = state_tasks_of_node(tables(), n->node_id);
	struct assignment_sum sum = { 0 };
	size_t count = 0;

	OK(session_is_open(n));
	OK(session_has_set(n));
	for (uint32_t k = 0; k < o->attachments.count; k++)
		count += check_network(n, o->attachments.v[k].network_id, &sum);
	EQ(n->network.view->by_key.count, count);
	for (size_t k = 0; k < span.count; k++)
		if (assignment_is_of(span.v[k], n->node_id))
			assignment_add(&sum, assignment_hash(span.v[k]));
	OK(assignment_same(&sum, &n->session->sum));
	EQ(n->network.view->data_path_port,
	   cluster_at(leader())->data_path_port);
}

static void
check_all(void)
{
	for (size_t i = 0; i < 4; i++)
		if (hosts[i].node != NULL)
			check_host(i);
}

T(each_node_has_the_items_of_its_networks)
{
	start(WEB("4"));
	EQ(running(), 4);
	check_all();
	/* two networks with itself, 4 nodes, the service and 4 tasks */
	EQ(hosts[3].node->network.view->by_key.count, 20);
	EQ(ask(1, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	pass(4000);
	check_all();
	EQ(hosts[3].node->network.view->by_key.count, 5);
	hosts_end();
}

T(a_new_leader_sends_no_full_set)
{
	uint64_t generation;

	start(WEB("4"));
	generation = hosts[3].network_generation;
	OK(generation > 0);
	OK(node_is_leader(hosts[0].node));
	hosts[0].cut = true;
	for (size_t k = 0; k < wire_count; k++)
		if (wires[k].up &&
		    (wires[k].a == &hosts[0] || wires[k].b == &hosts[0]))
			wire_cut(&wires[k]);
	pass(4000);
	OK(leader() != 0 || !node_is_leader(hosts[0].node));
	EQ(hosts[3].network_generation, generation);
	/* Only a confirmation that nothing changed. */
	EQ(hosts[3].node->session->number, 1);
	hosts_end();
}

T(a_restarted_node_keeps_its_kernels_networks_until_the_view_is_complete)
{
	start(WEB("4"));
	down(1);
	down(2);
	down(3);
	hosts[0].cut = true;
	up(3);
	no_gossip(3);
	pass(3000);
	EQ(hosts[3].network_orders, 0);
	OK(!session_has_set(hosts[3].node));
	hosts[0].cut = false;
	up(1);
	up(2);
	no_gossip(1);
	no_gossip(2);
	pass(12000);
	OK(session_has_set(hosts[3].node));
	OK(hosts[3].network_orders > 0);
	/* Later it keeps this view, even without managers. */
	down(0);
	down(1);
	down(2);
	pass(3000);
	OK(!session_is_open(hosts[3].node));
	OK(session_has_set(hosts[3].node));
	hosts_end();
}

static size_t
facts_of(size_t i, enum fact_kind kind)
{
	size_t count = 0;

	for (size_t k = 0; k < hosts[i].fact_count; k++)
		count += hosts[i].facts[k].key.kind == kind;
	return count;
}

T(a_node_without_managers_uses_its_stored_view)
{
	static const enum fact_kind kinds[] = { FACT_SENDER, FACT_SPACE,
						FACT_ADDRESS, FACT_PEER,
						FACT_BACKEND };
	size_t before[ARRAY_LEN(kinds)];

	start(WEB("4"));
	pass(6000);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		before[i] = facts_of(3, kinds[i]);
	EQ(before[1], 2); /* the networks */
	for (size_t i = 0; i < 4; i++)
		down(i);
	up(3);
	no_gossip(3);
	pass(4000);
	EQ(hosts[3].network_orders, 0); /* a manager may still answer */
	pass(2000);
	OK(hosts[3].network_orders > 0);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		EQ(facts_of(3, kinds[i]), before[i]);
	/* When managers return, their view replaces it. */
	for (size_t i = 0; i < 3; i++) {
		up(i);
		no_gossip(i);
	}
	pass(15000);
	OK(session_is_open(hosts[3].node));
	check_all();
	EQ(ask(1, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	pass(8000);
	down(3);
	for (size_t i = 0; i < 3; i++)
		down(i);
	up(3);
	pass(8000);
	/* That of the routing mesh; web's network is gone. */
	EQ(facts_of(3, FACT_SPACE), 1);
	hosts_end();
}

T(the_tables_follow_what_a_node_reports_about_its_host)
{
	const char *used[] = { "192.168.7.0/24", "10.9.0.0/16",
			       "192.168.7.0/24" };
	struct host_addr own = { "eth0", "10.0.0.4", 1450 };
	struct host_addrs addrs = { &own, 1, used, 3 };
	const struct node_object *o;

	start(WEB("4"));
	o = state_get(tables(), OBJECT_NODE, hosts[3].node->node_id);
	EQ(o->used_subnets.count, 0);
	give(&hosts[3], &(struct event){ .type = EVENT_ADDRESSES,
					 .addrs = &addrs,
					 .default_addr = "10.0.0.4" });
	pass(1000);
	o = state_get(tables(), OBJECT_NODE, hosts[3].node->node_id);
	EQ(o->used_subnets.count, 2);
	EQ_STR(o->used_subnets.v[0], "10.9.0.0/16");
	EQ_STR(o->used_subnets.v[1], "192.168.7.0/24");
	EQ(o->data_mtu, 1450);
	check_all(); /* its network item has them, too */
	/* The route to another node has a smaller MTU. */
	hosts[3].path_mtu = 1400;
	EQ(ask(1, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	pass(1000);
	o = state_get(tables(), OBJECT_NODE, hosts[3].node->node_id);
	EQ(o->data_mtu, 1400);
	/* The same subnets in another order change nothing. */
	o = state_get(tables(), OBJECT_NODE, hosts[3].node->node_id);
	used[0] = "10.9.0.0/16";
	used[1] = "192.168.7.0/24";
	addrs.used_count = 2;
	give(&hosts[3], &(struct event){ .type = EVENT_ADDRESSES,
					 .addrs = &addrs,
					 .default_addr = "10.0.0.4" });
	OK(session_is_open(hosts[3].node));
	hosts_end();
}

/* No packets are delivered, so with gossip each node declares the other
 * dead. */
T(the_view_doubts_dead_nodes_until_gossip_ends)
{
	char other[ID_LEN + 1];

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(500);
	memcpy(other, hosts[1].node->node_id, sizeof(other));
	EQ(view_doubts(hosts[0].node->network.view, other), DOUBT_NONE);
	pass(6000);
	EQ(view_doubts(hosts[0].node->network.view, other), DOUBT_DEAD);
	EQ(view_doubts(hosts[1].node->network.view, hosts[0].node->node_id),
	   DOUBT_DEAD);
	EQ(ask(0, OP_NODE_REMOVE, other, NULL, "force=true")->status, 200);
	pass(2000);
	EQ(view_doubts(hosts[0].node->network.view, other), DOUBT_NONE);
	hosts_end();
}

/* The last tasks of a removed node get no new connections. Then the doubt must
 * end, because while there is one, each change recomputes all facts. */
T(a_removed_node_is_doubted_until_the_view_drops_it)
{
	char gone[ID_LEN + 1], at[LINK_ADDR_MAX], key[NET_ITEM_KEY_MAX];
	struct net_task t = { .node_id = gone };
	struct net_item last = { .type = OBJECT_TASK,
				 .network_id = "net",
				 .id = "last",
				 .task = &t };
	struct view *v;

	hosts_gossip = true;
	start(WEB("4"));
	memcpy(gone, hosts[3].node->node_id, sizeof(gone));
	down(3);
	pass(5000);
	v = hosts[1].node->network.view;
	view_put(v, &last);
	EQ(ask(1, OP_NODE_REMOVE, gone, NULL, "force=true")->status, 200);
	pass(5000);
	OK(!alive_host(hosts[1].node, gone, at)); /* gossip has forgotten it */
	EQ(view_doubts(v, gone), DOUBT_DEAD);
	EQ(view_doubts(hosts[0].node->network.view, gone), DOUBT_NONE);
	net_item_key(&last, key);
	view_remove(v, key);
	pass(5000);
	EQ(view_doubts(v, gone), DOUBT_NONE);
	hosts_gossip = false;
	hosts_end();
}

/* ---- draining connections ----------------------------------------------- */

/* The kernel reports that it has everything. */
static void
kernel_has_it(struct host *h)
{
	struct thing *t = thing_new(h, EVENT_NETWORK);

	t->network.generation = h->network_generation;
	t->ev.network = &t->network;
}

static void
remove_web(void)
{
	EQ(ask(1, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	pass(20);
}

T(a_task_stops_once_all_kernels_have_removed_it)
{
	start(WEB("4"));
	for (size_t i = 0; i < 4; i++)
		OK(task_of(i)->status.state == TASK_RUNNING);
	hosts[3].network_holds = true;
	remove_web();
	EQ(running(), 4);
	pass(200);
	EQ(running(), 4);
	kernel_has_it(&hosts[3]);
	settle();
	pass(20);
	EQ(running(), 0);
	hosts_end();
}

T(a_hanging_kernel_delays_a_stop_by_two_seconds)
{
	start(WEB("4"));
	hosts[3].network_holds = true;
	remove_web();
	pass(1960);
	EQ(running(), 4);
	pass(100);
	EQ(running(), 0);
	hosts_end();
}

T(a_stop_waits_for_the_leaders_kernel_too)
{
	start(WEB("4"));
	OK(node_is_leader(hosts[0].node));
	hosts[0].network_holds = true;
	remove_web();
	EQ(running(), 4);
	kernel_has_it(&hosts[0]);
	settle();
	pass(20);
	EQ(running(), 0);
	hosts_end();
}

/* Its kernel may still send, until gossip suspects it. */
T(a_stop_waits_briefly_for_a_lost_node)
{
	start(WEB("4"));
	hosts[3].network_holds = true;
	remove_web();
	EQ(running(), 4);
	down(3);
	pass(20);
	EQ(running(), 4);
	pass(2040);
	EQ(running(), 1);
	hosts_end();
}
