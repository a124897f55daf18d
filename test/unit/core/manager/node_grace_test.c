/*
 * node_grace_test.c - a node that falls silent: its tasks wait for it as long
 * as the cluster or the service says, and new ones are placed with their
 * volumes.
 */
#include "core/manager/node_grace.h"
#include "core/model/reason/reason.h"
#include "test/unit/core/manager/cluster.h"

#define SECOND UINT64_C(1000)

static void
fall_silent(struct cluster_test *c, const char *id)
{
	struct node_object *n = ct_node(c, id);

	n->status.state = NODE_DOWN;
	n->status.message = NODE_GRACE_SILENT;
	n->status.reason = reason_name(REASON_NODE_SILENT);
	n->down_since = c->now.wall_ns;
	ct_node_put(c, n);
}

static void
come_back(struct cluster_test *c, const char *id)
{
	struct node_object *n = ct_node(c, id);

	n->status.state = NODE_READY;
	n->status.message = NULL;
	n->down_since = 0;
	ct_node_put(c, n);
	ct_work(c);
}

static void
label(struct service *s, const char *value)
{
	s->spec.labels = kvs_with(&s->spec.labels, object_arena(s),
				  LABEL_RESCHEDULE_AFTER, value);
}

static void
cluster_label(struct cluster_test *c, const char *value)
{
	struct cluster *to = object_clone(state_cluster(c->state));

	to->spec.labels = kvs_with(&to->spec.labels, object_arena(to),
				   LABEL_NODE_GRACE, value);
	ct_put(c, to, TX_ANY);
	ct_settle(c);
}

static struct service *
database(uint64_t replicas)
{
	struct service *s = ct_service_new("db", replicas);
	struct container_spec *c = s->spec.task.container;

	c->mounts.v = arena_alloc(object_arena(s), sizeof(struct mount));
	c->mounts.v[0] = (struct mount){ .type = MOUNT_VOLUME,
					 .source = "data",
					 .target = "/data" };
	c->mounts.count = 1;
	return s;
}

/* Returns the node of the current task in slot 1. */
static const char *
home(struct cluster_test *c, const char *service)
{
	return str_or(ct_task(c, service, 1)->node_id, "");
}

T(tasks_wait_for_a_silent_node_as_long_as_configured)
{
	static const struct {
		const char *name, *cluster, *service;
		bool volume;
		uint64_t wait_ms;
	} rows[] = {
		{ "nothing is set", NULL, NULL, false, 0 },
		{ "the cluster's", "10s", NULL, false, 8 * SECOND },
		{ "less than it takes to notice", "1s", NULL, false, 0 },
		{ "the service's", "10s", "30s", false, 28 * SECOND },
		{ "the service does not wait", "10s", "0s", false, 0 },
		{ "a volume that may be lost", "10s", "5m", true,
		  298 * SECOND },
		{ "a volume that does not matter", NULL, "0s", true, 0 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct service *s =
			rows[i].volume ? database(1) : ct_service_new("db", 1);
		struct cluster_test c;
		char old[16];

		T_ROW(rows[i].name);
		ct_init(&c, 3);
		if (rows[i].cluster != NULL)
			cluster_label(&c, rows[i].cluster);
		if (rows[i].service != NULL)
			label(s, rows[i].service);
		ct_service_put(&c, s);
		ct_work(&c);
		snprintf(old, sizeof(old), "%s", home(&c, "db"));
		fall_silent(&c, old);
		if (rows[i].wait_ms > 0) {
			EQ(ct_tasks(&c, "db").count, 1);
			ct_wait_ms(&c, rows[i].wait_ms / 2);
			ct_new_leader(&c); /* keeps waiting */
			ct_wait_ms(&c, rows[i].wait_ms / 2 - 1);
			EQ(ct_count(&c, "db", TASK_RUNNING, TASK_RUNNING), 1);
			EQ_STR(home(&c, "db"), old);
			ct_wait_ms(&c, 1);
		}
		EQ(ct_count(&c, "db", TASK_RUNNING, TASK_SHUTDOWN), 1);
		OK(!str_eq(home(&c, "db"), old));
		OK(!str_empty(home(&c, "db")));
		ct_fini(&c);
	}
}

T(a_node_that_returns_in_time_keeps_its_tasks)
{
	struct service *s = ct_service_new("mon", 0);
	struct cluster_test c;

	ct_init(&c, 2);
	cluster_label(&c, "10s");
	ct_make_global(s);
	ct_service_put(&c, s);
	ct_service_put(&c, ct_service_new("web", 4));
	ct_work(&c);
	fall_silent(&c, "node2");
	ct_wait_ms(&c, 7 * SECOND);
	come_back(&c, "node2");
	ct_wait_ms(&c, 3600 * SECOND);
	EQ(ct_tasks(&c, "web").count, 4);
	EQ(ct_count(&c, "web", TASK_RUNNING, TASK_RUNNING), 4);
	EQ(ct_tasks(&c, "mon").count, 2);
	EQ(ct_count(&c, "mon", TASK_RUNNING, TASK_RUNNING), 2);
	fall_silent(&c, "node2"); /* with the full grace again */
	ct_wait_ms(&c, 8 * SECOND - 1);
	EQ(ct_tasks(&c, "web").count, 4);
	ct_wait_ms(&c, 1);
	EQ(ct_tasks(&c, "web").count, 6);
	EQ(ct_count(&c, "mon", TASK_RUNNING, TASK_SHUTDOWN), 1);
	ct_fini(&c);
}

T(a_silent_node_gets_no_new_tasks)
{
	struct cluster_test c;

	ct_init(&c, 2);
	cluster_label(&c, "10s");
	fall_silent(&c, "node2");
	ct_service_put(&c, ct_service_new("web", 2));
	for (size_t i = 0; i < 2; i++)
		EQ_STR(ct_tasks(&c, "web").v[i]->node_id, "node1");
	ct_fini(&c);
}

/* ---- volumes ------------------------------------------------------------- */

T(a_new_task_is_placed_where_its_slots_volume_is)
{
	struct cluster_test c;
	char at[3][16];

	ct_init(&c, 3);
	ct_service_put(&c, database(3));
	ct_work(&c);
	for (uint64_t i = 0; i < 3; i++)
		snprintf(at[i], sizeof(at[i]), "%s",
			 ct_task(&c, "db", i + 1)->node_id);
	for (int i = 0; i < 5; i++) {
		struct service *s = ct_service_edit(&c, "db");

		s->spec.task.force_update++;
		ct_service_put(&c, s);
		for (int k = 0; k < 20; k++) {
			ct_work(&c);
			ct_wait_ms(&c, SECOND);
		}
		EQ(ct_service(&c, "db")->update_status->state,
		   UPDATE_COMPLETED);
		for (uint64_t k = 0; k < 3; k++)
			EQ_STR(ct_task(&c, "db", k + 1)->node_id, at[k]);
	}
	ct_fini(&c);
}

T(a_new_task_waits_for_the_node_that_has_its_volume)
{
	struct cluster_test c;
	struct service *s;
	const struct task *t;
	char old[16], why[200];

	ct_init(&c, 2);
	ct_service_put(&c, database(1));
	ct_work(&c);
	snprintf(old, sizeof(old), "%s", home(&c, "db"));
	fall_silent(&c, old);
	s = ct_service_edit(&c, "db");
	s->spec.task.force_update++;
	ct_service_put(&c, s);
	ct_wait_ms(&c, 30 * SECOND);
	t = ct_task(&c, "db", 1);
	EQ(t->status.state, TASK_PENDING);
	snprintf(why, sizeof(why),
		 "waiting for node %s, which has volume data: it is down; "
		 "start it, or continue without its data with \"swarm volume "
		 "abandon data --on %s\"",
		 old, old);
	EQ_STR(t->status.err, why);
	come_back(&c, old);
	EQ_STR(home(&c, "db"), old);
	EQ(ct_count(&c, "db", TASK_RUNNING, TASK_RUNNING), 1);
	ct_fini(&c);
}

static void
set_availability(struct cluster_test *c, const char *id, int availability)
{
	struct node_object *n = ct_node(c, id);

	n->spec.availability = availability;
	ct_node_put(c, n);
}

T(a_volume_is_found_even_without_a_task_history)
{
	struct cluster_test c;
	struct cluster *to;
	char old[16];

	ct_init(&c, 2);
	to = object_clone(state_cluster(c.state));
	to->spec.orchestration.task_history_limit = (struct opt_i64){ true, 0 };
	ct_put(&c, to, TX_ANY);
	ct_service_put(&c, database(1));
	ct_work(&c);
	snprintf(old, sizeof(old), "%s", home(&c, "db"));
	set_availability(&c, old, NODE_PAUSE);
	ct_reports(&c, ct_task(&c, "db", 1), TASK_FAILED);
	ct_wait_ms(&c, 30 * SECOND);
	EQ(ct_task(&c, "db", 1)->status.state, TASK_PENDING);
	set_availability(&c, old, NODE_ACTIVE);
	EQ_STR(home(&c, "db"), old);
	ct_work(&c);
	EQ(ct_tasks(&c, "db").count, 1);
	ct_fini(&c);
}

T(a_task_that_may_be_rescheduled_waits_that_long_for_room)
{
	struct service *s = database(1);
	struct cluster_test c;
	struct node_object *n;
	char old[16];

	ct_init(&c, 2);
	label(s, "1m");
	ct_service_put(&c, s);
	ct_work(&c);
	snprintf(old, sizeof(old), "%s", home(&c, "db"));
	n = ct_node(&c, old);
	n->spec.availability = NODE_PAUSE;
	ct_node_put(&c, n);
	ct_reports(&c, ct_task(&c, "db", 1), TASK_FAILED);
	ct_wait_ms(&c, 57 * SECOND);
	EQ(ct_task(&c, "db", 1)->status.state, TASK_PENDING);
	ct_wait_ms(&c, 2 * SECOND);
	OK(!str_empty(home(&c, "db")));
	OK(!str_eq(home(&c, "db"), old));
	ct_fini(&c);
}

T(a_task_with_data_waits_for_its_node_without_limit)
{
	struct cluster_test c;
	char old[16];

	ct_init(&c, 2);
	cluster_label(&c, "10s");
	ct_service_put(&c, database(1));
	ct_work(&c);
	snprintf(old, sizeof(old), "%s", home(&c, "db"));
	fall_silent(&c, old);
	ct_wait_ms(&c, 3600 * SECOND);
	ct_new_leader(&c);
	ct_wait_ms(&c, 3600 * SECOND);
	EQ(ct_tasks(&c, "db").count, 1);
	come_back(&c, old);
	EQ_STR(home(&c, "db"), old);
	EQ(ct_count(&c, "db", TASK_RUNNING, TASK_RUNNING), 1);
	ct_fini(&c);
}

/* ---- messages ------------------------------------------------------------ */

T(a_silent_node_and_its_tasks_show_when_they_are_replaced)
{
	struct service *s = database(1);
	struct cluster_test c;
	struct node_object n;
	struct arena a;
	struct task t;

	arena_init(&a);
	ct_init(&c, 1);
	label(s, "1m");
	ct_service_put(&c, s);
	ct_work(&c);
	fall_silent(&c, "node1");
	ct_wait_ms(&c, 12 * SECOND);
	t = *ct_task(&c, "db", 1);
	node_grace_show_task(c.state, c.now, &a, &t);
	EQ_STR(t.status.err, "node unresponsive for 12s, replacing in 46s");
	EQ_STR(t.status.message,
	       "node node1 has been unresponsive since 2023-11-14T22:13:20Z: "
	       "the task will be replaced at 2023-11-14T22:14:18Z, unless the "
	       "node is back by then");
	n = *(const struct node_object *)state_get(c.state, OBJECT_NODE,
						   "node1");
	node_grace_show_node(c.state, c.now, &a, &n);
	EQ_STR(n.status.message,
	       "heartbeat failure: unresponsive since 2023-11-14T22:13:20Z; "
	       "its tasks will be replaced at 2023-11-14T22:14:18Z, unless it "
	       "is back by then");
	EQ(n.status.replaced_at, WALL_START + 58 * NS_PER_S);
	come_back(&c, "node1");
	t = *ct_task(&c, "db", 1);
	node_grace_show_task(c.state, c.now, &a, &t);
	OK(str_empty(t.status.err));
	ct_fini(&c);
	arena_fini(&a);
}

static void
report_volume(struct cluster_test *c, const char *id, const char *name)
{
	struct volume_fact facts[] = {
		{ COPY_LIVE, "cache", .kind = VOLUME_PLAIN },
		{ COPY_LIVE, name, .kind = VOLUME_PLAIN },
	};

	controllers_volumes(c->controllers, id,
			    &(struct volume_report){ .facts = { facts, 2 } });
}

/* A removed service leaves its volumes, and the next one of that name finds
 * them: each replica one of its own. */
T(a_new_service_runs_where_volumes_are_reported)
{
	struct cluster_test c;

	ct_init(&c, 5);
	report_volume(&c, "node2", "data");
	report_volume(&c, "node4", "data");
	report_volume(&c, "node1", "database");
	ct_service_put(&c, database(3));
	ct_work(&c);
	for (uint64_t slot = 1; slot <= 3; slot++) {
		const char *id = ct_task(&c, "db", slot)->node_id;

		EQ(str_eq(id, "node2") || str_eq(id, "node4"), slot < 3);
	}
	OK(!str_eq(ct_task(&c, "db", 1)->node_id,
		   ct_task(&c, "db", 2)->node_id));
	ct_fini(&c);
}
