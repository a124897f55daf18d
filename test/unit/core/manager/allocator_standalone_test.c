/* allocator_standalone_test.c - networks of containers without a service, which
 * change while the containers exist. */
#include "test/unit/core/manager/networks.h"

static const struct task *
box(struct cluster_test *c)
{
	return state_get(c->state, OBJECT_TASK, "box");
}

/* Gives the container's spec these networks, like a request. */
static void
change(struct cluster_test *c, const char *const *networks, uint32_t count)
{
	struct task *t = object_clone(box(c));
	struct arena *a = object_arena(t);

	t->spec.networks.v =
		arena_array(a, count + 1, sizeof(*t->spec.networks.v));
	t->spec.networks.count = count;
	for (uint32_t i = 0; i < count; i++)
		t->spec.networks.v[i].target = arena_strdup(a, networks[i]);
	ct_put(c, t, TX_ANY);
	ct_settle(c);
}

/* A node with two networks, and a container that is on neither. */
static void
begin(struct cluster_test *c)
{
	struct task *t = object_new(OBJECT_TASK);
	struct arena *a = object_arena(t);

	nt_init(c, 1);
	nt_network_put(c, nt_network_new("one", "10.8.0.0/24"));
	nt_network_put(c, nt_network_new("two", "10.9.0.0/24"));
	t->head.id = arena_strdup(a, "box");
	t->name = arena_strdup(a, "box");
	t->node_id = arena_strdup(a, "node1");
	t->desired_state = TASK_RUNNING;
	t->status.state = TASK_RUNNING;
	t->standalone = arena_alloc(a, sizeof(*t->standalone));
	t->spec.container = arena_alloc(a, sizeof(*t->spec.container));
	t->spec_version = 7;
	ct_put(c, t, TX_ABSENT);
	ct_settle(c);
	EQ(box(c)->spec_version, 7);
}

static const char *
network_at(struct cluster_test *c, uint32_t i)
{
	const struct task *t = box(c);

	return i < t->networks.count ? t->networks.v[i].network_id : "";
}

T(a_running_container_gets_networks_and_loses_them)
{
	struct cluster_test c;

	begin(&c);
	change(&c, (const char *[]){ "one" }, 1);
	EQ_STR(network_at(&c, 0), NETWORK_NONE); /* its own interface */
	EQ_STR(network_at(&c, 1), "one");
	OK(str_starts(nt_address(box(&c), "one"), "10.8.0."));
	OK(box(&c)->spec_version > 7); /* so the node gets it again */
	OK(nt_node_address(&c, "node1", "one")[0] != '\0');
	nt_check(c.state);
	nt_check_ledger(&c);

	change(&c, (const char *[]){ "one", "two" }, 2);
	change(&c, (const char *[]){ "two" }, 1);
	EQ_STR(network_at(&c, 1), NETWORK_NONE);
	EQ_STR(network_at(&c, 2), "two"); /* its interface keeps its name */
	EQ_STR(nt_node_address(&c, "node1", "one"), "");
	change(&c, (const char *[]){ "two", "one" }, 2);
	EQ_STR(network_at(&c, 1), "one");
	EQ(box(&c)->networks.count, 3);
	nt_check(c.state);
	nt_check_ledger(&c);
	ct_fini(&c);
}

T(it_waits_for_an_address)
{
	struct cluster_test c;

	begin(&c);
	nt_network_put(&c, nt_network_new("late", "10.9.0.0/24"));
	change(&c, (const char *[]){ "late" }, 1);
	EQ_STR(network_at(&c, 1), "");
	ct_delete(&c, OBJECT_NETWORK, "two"); /* which had its subnet */
	ct_wait_ms(&c, 2000);
	EQ_STR(network_at(&c, 1), "late");
	ct_fini(&c);
}

T(the_networks_of_a_host_go_with_it)
{
	struct cluster_test c;
	struct network *n;

	nt_init(&c, 2);
	n = nt_network_new("own", NULL);
	n->driver = "bridge";
	n->node_id = "node2";
	n->unique_name = "node2/own";
	nt_network_put(&c, n);
	OK(nt_network(&c, "own")->subnet != NULL);
	ct_delete(&c, OBJECT_NODE, "node2");
	ct_wait_ms(&c, 10);
	OK(nt_network(&c, "own") == NULL);
	nt_check_ledger(&c);
	ct_fini(&c);
}
