/* spread_test.c - replicas that share one host move when another one returns.
 */
#include "core/manager/spread.h"

#include "core/model/compose_names.h"
#include "core/model/stack/protect.h"
#include "test/unit/core/manager/cluster.h"

static size_t
on_node(struct cluster_test *c, const char *node)
{
	struct task_span all = ct_tasks(c, "web");
	size_t n = 0;

	for (size_t i = 0; i < all.count; i++)
		n += str_eq(all.v[i]->node_id, node) &&
		     all.v[i]->desired_state <= TASK_RUNNING;
	return n;
}

static void
set_state(struct cluster_test *c, const char *id, int state)
{
	struct node_object *n = ct_node(c, id);

	n->status.state = state;
	ct_node_put(c, n);
	ct_work(c);
}

static void
pass(struct cluster_test *c, uint64_t ms)
{
	ct_wait_ms(c, ms);
	ct_work(c);
}

static struct service *
web(uint64_t replicas)
{
	struct service *s = ct_service_new("web", replicas);

	s->spec.labels = kvs_with(&s->spec.labels, object_arena(s),
				  STACK_MEANING_LABEL, "compose");
	return s;
}

static void
lose_and_return(struct cluster_test *c)
{
	set_state(c, "node2", NODE_DOWN);
	pass(c, 10000);
	set_state(c, "node2", NODE_READY);
	EQ(on_node(c, "node2"), 0);
}

static void
start(struct cluster_test *c, struct service *s)
{
	ct_init(c, 2);
	ct_service_put(c, s);
	ct_work(c);
	lose_and_return(c);
}

T(the_new_task_runs_before_the_old_one_stops)
{
	struct cluster_test c;

	start(&c, web(4));
	pass(&c, SPREAD_WAIT_MS - 1);
	EQ(on_node(&c, "node2"), 0);
	ct_wait_ms(&c, 1);
	EQ(on_node(&c, "node1"), 4);
	EQ(on_node(&c, "node2"), 2);
	ct_work(&c);
	EQ(on_node(&c, "node1"), 2);
	EQ(on_node(&c, "node2"), 2);
	OK(ct_service(&c, "web")->update_status == NULL);
	ct_fini(&c);
}

T(a_stack_file_keeps_the_behaviour_of_swarm_mode)
{
	struct cluster_test c;

	start(&c, ct_service_new("web", 2));
	pass(&c, SPREAD_MEMORY_MS);
	EQ(on_node(&c, "node1"), 2);
	ct_fini(&c);
}

T(a_single_replica_stays)
{
	struct cluster_test c;

	start(&c, web(1));
	pass(&c, SPREAD_MEMORY_MS);
	EQ(on_node(&c, "node1"), 1);
	ct_fini(&c);
}

T(replicas_with_files_of_their_own_stay)
{
	struct cluster_test c;
	struct service *s = web(2);
	struct task *t;

	s->spec.labels = kvs_with(&s->spec.labels, object_arena(s),
				  LABEL_PROTECT, "true");
	start(&c, s);
	t = object_clone(ct_task(&c, "web", 1));
	*array_add(&t->status.layer, object_arena(t)) = (struct layer_dir){
		.path = "/uploads", .bytes = 1 << 20, .files = 1
	};
	ct_put(&c, t, t->head.version.index);
	pass(&c, SPREAD_MEMORY_MS);
	EQ(on_node(&c, "node1"), 2);
	ct_fini(&c);
}

T(the_wait_doubles_for_a_host_that_fails_again)
{
	struct cluster_test c;

	start(&c, web(2));
	for (int i = 0; i < 3; i++) {
		pass(&c, ((uint64_t)SPREAD_WAIT_MS << i) - 1);
		EQ(on_node(&c, "node2"), 0);
		pass(&c, 1);
		EQ(on_node(&c, "node2"), 1);
		lose_and_return(&c);
	}
	ct_fini(&c);
}

T(a_host_on_which_the_task_fails_gets_one_attempt)
{
	struct cluster_test c;
	const struct task *t;

	start(&c, web(2));
	ct_wait_ms(&c, SPREAD_WAIT_MS);
	for (int i = 0; on_node(&c, "node2") > 0; i++) {
		OK(i < 20);
		EQ(on_node(&c, "node1"), 2);
		t = ct_task(&c, "web", 2);
		EQ_STR(t->node_id, "node2");
		ct_report(&c, t, TASK_FAILED);
		ct_settle(&c);
		ct_wait_ms(&c, 10000);
	}
	pass(&c, 60000);
	pass(&c, SPREAD_MEMORY_MS);
	EQ(on_node(&c, "node1"), 2);
	EQ(on_node(&c, "node2"), 0);
	ct_fini(&c);
}

T(a_new_leader_moves_only_replicas_that_have_just_left_the_host)
{
	for (int is_old = 0; is_old <= 1; is_old++) {
		struct cluster_test c;

		ct_init(&c, 2);
		ct_service_put(&c, web(2));
		ct_work(&c);
		set_state(&c, "node2", NODE_DOWN);
		pass(&c, 10000);
		pass(&c, is_old ? SPREAD_MEMORY_MS : 0);
		set_state(&c, "node2", NODE_READY);
		ct_new_leader(&c);
		pass(&c, SPREAD_WAIT_MS);
		EQ(on_node(&c, "node2"), is_old ? 0 : 1);
		ct_fini(&c);
	}
}
