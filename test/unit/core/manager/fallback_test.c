/*
 * fallback_test.c - what a failed update leaves running, and what a later one
 * starts from.
 */
#include "core/manager/spec_change.h"
#include "core/manager/update/revision.h"
#include "core/model/compose_names.h"
#include "core/model/image/pin.h"
#include "core/protocol/stack.h"
#include "test/unit/core/manager/cluster.h"

#define DIGEST(c)                                                              \
	"sha256:" c                                                            \
	"123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static struct service *
web(uint64_t replicas)
{
	struct service *s = ct_service_new("web", replicas);

	s->spec.task.container->image = "good";
	return s;
}

static void
start(struct cluster_test *c, int nodes, struct service *s)
{
	ct_init(c, nodes);
	ct_service_put(c, s);
	ct_work(c);
	ct_wait_ms(c, 10000);
}

/* Changes a service as the API does. Takes edited. */
static void
change(struct cluster_test *c, struct service *edited)
{
	struct revision to = revision_of(edited);

	ct_wait_ms(c, 1);
	ct_service_put(c,
		       spec_change_next(c->state,
					ct_service(c, edited->head.id), &to));
	object_unref(edited);
}

static void
update(struct cluster_test *c, const char *id, const char *image)
{
	struct service *s = ct_service_edit(c, id);

	s->spec.task.container->image = image;
	change(c, s);
}

static void
roll_back(struct cluster_test *c)
{
	const struct service *s = ct_service(c, "web");
	owned(arena_fini) struct arena a = { 0 };
	struct revision to;
	struct err e;

	EQ(revision_earlier(c->state, s, &a, &to, &e), 0);
	ct_service_put(c, spec_change_back(c->state, s, &to, c->now.wall_ns));
}

/* Returns the first wanted task with the image, or NULL. */
static const struct task *
find(struct cluster_test *c, const char *image)
{
	for (size_t i = 0; i < state_count(c->state, OBJECT_TASK); i++) {
		const struct task *t = state_at(c->state, OBJECT_TASK, i);

		if (task_is_wanted(t) && !task_state_ended(t->status.state) &&
		    str_eq(t->spec.container->image, image))
			return t;
	}
	return NULL;
}

static size_t
running(struct cluster_test *c, const char *image)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(c->state, OBJECT_TASK); i++) {
		const struct task *t = state_at(c->state, OBJECT_TASK, i);

		n += task_is_wanted(t) && t->status.state == TASK_RUNNING &&
		     str_eq(t->spec.container->image, image);
	}
	return n;
}

static int
state(struct cluster_test *c, const char *id)
{
	const struct update_status *u = ct_service(c, id)->update_status;

	return u != NULL ? u->state : 0;
}

/* The first new task runs, and fails immediately. */
static void
fail_update(struct cluster_test *c, const char *id, const char *image)
{
	update(c, id, image);
	ct_work(c);
	ct_reports(c, find(c, image), TASK_FAILED);
}

static void
pass_time(struct cluster_test *c)
{
	for (int i = 0; i < 8; i++) {
		ct_work(c);
		ct_wait_ms(c, 5000);
	}
}

/* ---- the cost of failures --------------------------------------------------
 */

T(bad_updates_in_a_row_cost_one_replica_which_comes_back)
{
	static const char *const images[] = { "bad", "worse", "worst" };
	struct cluster_test c;

	start(&c, 2, web(3));
	for (size_t i = 0; i < ARRAY_LEN(images); i++) {
		fail_update(&c, "web", images[i]);
		ct_new_leader(&c);
		EQ(state(&c, "web"), UPDATE_PAUSED);
		EQ(running(&c, "good"), 2);
	}
	ct_reports(&c, ct_task(&c, "web", 3), TASK_FAILED);
	pass_time(&c);
	EQ(running(&c, "good"), 3);
	EQ_STR(ct_service(&c, "web")->previous_spec->task.container->image,
	       "worse");
	roll_back(&c);
	pass_time(&c);
	EQ_STR(ct_service(&c, "web")->spec.task.container->image, "good");
	EQ(state(&c, "web"), UPDATE_ROLLBACK_COMPLETED);
	OK(ct_service(&c, "web")->fallback == NULL);
	ct_fini(&c);
}

T(with_the_rules_of_compose_the_first_new_task_is_a_canary)
{
	static struct kv label = { STACK_MEANING_LABEL, "compose" };
	static const struct {
		const char *name;
		struct update_config config;
		size_t spared;
	} rows[] = {
		{ "the defaults", { .parallelism = 1 }, 2 },
		{ "a monitor", { 1, .monitor_ns = 5 * NS_PER_S }, 0 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct update_config config = rows[i].config;
		struct service *s = web(3);
		struct cluster_test c;

		T_ROW(rows[i].name);
		s->spec.labels = (struct kvs){ &label, 1 };
		s->spec.update = &config;
		start(&c, 2, s);
		update(&c, "web", "next");
		for (int ms = 0; ms < 4900; ms += 100) {
			ct_work(&c);
			ct_wait_ms(&c, 100);
		}
		EQ(running(&c, "good"), rows[i].spared);
		pass_time(&c);
		EQ(state(&c, "web"), UPDATE_COMPLETED);
		ct_fini(&c);
	}
}

T(a_change_of_labels_gives_an_update_no_second_turn)
{
	struct cluster_test c;

	start(&c, 1, web(3));
	update(&c, "web", "slow");
	ct_prepare(&c);
	for (int i = 0; i < 3; i++) {
		change(&c, ct_service_edit(&c, "web"));
		ct_prepare(&c);
		EQ(running(&c, "good"), 2);
	}
	pass_time(&c);
	EQ(running(&c, "slow"), 3);
	OK(ct_service(&c, "web")->fallback == NULL);
	ct_fini(&c);
}

T(the_old_version_returns_even_if_nothing_is_restarted)
{
	struct service *s = web(1);
	struct cluster_test c;

	ct_restart(s)->condition = RESTART_NONE;
	start(&c, 1, s);
	fail_update(&c, "web", "bad");
	pass_time(&c);
	EQ(running(&c, "good"), 1);
	ct_fini(&c);
}

T(a_failure_within_the_delay_counts)
{
	struct service *s = web(2);
	struct cluster_test c;

	s->spec.update = arena_alloc(object_arena(s), sizeof(*s->spec.update));
	*s->spec.update =
		(struct update_config){ 1, 60 * NS_PER_S,
					.failure_action = FAILURE_ROLLBACK };
	start(&c, 1, s);
	update(&c, "web", "bad");
	ct_work(&c);
	ct_wait_ms(&c, 50000);
	ct_reports(&c, find(&c, "bad"), TASK_FAILED);
	EQ(state(&c, "web"), UPDATE_ROLLBACK_STARTED);
	ct_fini(&c);
}

T(a_task_that_never_gets_healthy_fails_its_update)
{
	const struct task_status sick = { .state = TASK_STARTING,
					  .err = "not healthy yet" };
	struct cluster_test c;
	struct tx tx = { 0 };
	const struct task *t;

	start(&c, 1, web(1));
	update(&c, "web", "sick");
	ct_prepare(&c);
	t = find(&c, "sick");
	controllers_task_status(c.controllers, c.now, t->node_id, t->head.id,
				&sick, &tx);
	ct_apply(&c, &tx);
	ct_wait_ms(&c, 59000);
	EQ(state(&c, "web"), UPDATE_UPDATING);
	ct_wait_ms(&c, 2000);
	EQ(state(&c, "web"), UPDATE_PAUSED);
	pass_time(&c);
	EQ(running(&c, "good"), 1);
	ct_fini(&c);
}

/* ---- data ---------------------------------------------------------------- */

static struct service *
with_volume(struct service *s)
{
	*array_add(&s->spec.task.container->mounts, object_arena(s)) =
		(struct mount){ MOUNT_VOLUME, "data", .target = "/data" };
	return s;
}

T(only_a_rollback_returns_to_data_that_the_new_version_has_had)
{
	struct cluster_test c;

	start(&c, 1, with_volume(web(1)));
	update(&c, "web", "typo");
	ct_reports(&c, find(&c, "typo"), TASK_REJECTED);
	ct_reports(&c, find(&c, "good"), TASK_FAILED);
	pass_time(&c);
	EQ(running(&c, "good"), 1);
	fail_update(&c, "web", "converts");
	OK(strstr(ct_service(&c, "web")->update_status->message,
		  "unless you roll back") != NULL);
	for (int i = 0; i < 10; i++) { /* longer than the slot's history */
		ct_reports(&c, find(&c, "converts"), TASK_REJECTED);
		ct_wait_ms(&c, 61000);
		OK(find(&c, "good") == NULL);
	}
	roll_back(&c);
	pass_time(&c);
	EQ(running(&c, "good"), 1);
	ct_fini(&c);
}

T(a_read_only_volume_does_not_keep_the_old_version_away)
{
	struct service *s = with_volume(web(1));
	struct cluster_test c;

	s->spec.task.container->mounts.v[0].read_only = true;
	ct_init(&c, 1);
	ct_service_put(&c, with_volume(ct_service_new("writer", 1)));
	ct_service_put(&c, s);
	pass_time(&c);
	OK(find(&c, "good")->holds.count > 0);
	fail_update(&c, "web", "typo");
	EQ(state(&c, "web"), UPDATE_PAUSED);
	ct_wait_ms(&c, 100);
	ct_work(&c);
	EQ(running(&c, "good"), 1);
	ct_fini(&c);
}

/* ---- standing by --------------------------------------------------------- */

static struct service *
with_port(struct service *s, uint64_t port)
{
	struct arena *a = object_arena(s);

	s->spec.endpoint = arena_alloc(a, sizeof(*s->spec.endpoint));
	*array_add(&s->spec.endpoint->ports, a) =
		(struct port_config){ .target_port = 80,
				      .published_port = port,
				      .publish_mode = PUBLISH_HOST };
	return s;
}

T(a_long_pull_stops_nothing_and_the_new_task_waits_for_the_old)
{
	struct cluster_test c;

	start(&c, 1, with_port(web(1), 80));
	update(&c, "web", "large");
	ct_reports(&c, find(&c, "large"), TASK_PREPARING);
	ct_wait_ms(&c, 3600000);
	EQ(running(&c, "good"), 1);
	ct_prepare(&c);
	ct_wait_ms(&c, 30000);
	EQ(running(&c, "good"), 0);
	EQ(find(&c, "large")->desired_state, TASK_READY);
	ct_work(&c);
	EQ(running(&c, "large"), 1);
	ct_fini(&c);
}

T(an_image_that_arrives_late_replaces_one_task_at_a_time)
{
	struct service *s = web(3);
	struct cluster_test c;

	s->spec.update = arena_alloc(object_arena(s), sizeof(*s->spec.update));
	*s->spec.update =
		(struct update_config){ 1, .failure_action = FAILURE_CONTINUE };
	start(&c, 1, s);
	update(&c, "web", "late");
	for (uint64_t slot = 1; slot <= 3; slot++)
		ct_reports(&c, ct_task(&c, "web", slot), TASK_REJECTED);
	EQ(running(&c, "good"), 3);
	ct_prepare(&c);
	EQ(running(&c, "good"), 2);
	pass_time(&c);
	EQ(running(&c, "late"), 3);
	ct_fini(&c);
}

T(two_services_exchange_their_host_ports)
{
	struct service *x, *y;
	struct cluster_test c;

	start(&c, 1, with_port(web(1), 80));
	ct_service_put(&c, with_port(ct_service_new("other", 1), 81));
	ct_work(&c);
	x = with_port(ct_service_edit(&c, "web"), 81);
	y = with_port(ct_service_edit(&c, "other"), 80);
	change(&c, x);
	EQ(running(&c, "good"), 1);
	change(&c, y);
	pass_time(&c);
	EQ(state(&c, "web"), UPDATE_COMPLETED);
	EQ(state(&c, "other"), UPDATE_COMPLETED);
	ct_fini(&c);
}

T(a_drain_moves_the_old_task_while_the_new_one_finds_no_node)
{
	struct cluster_test c;
	struct node_object *n;
	struct service *s;

	start(&c, 2, web(1));
	n = ct_node(&c, find(&c, "good")->node_id);
	s = ct_service_edit(&c, "web");
	s->spec.task.container->image = "picky";
	*array_add(&ct_placement(s)->constraints, object_arena(s)) =
		"node.labels.a==b";
	change(&c, s);
	n->spec.availability = NODE_DRAIN;
	ct_node_put(&c, object_ref(n));
	pass_time(&c);
	EQ(running(&c, "good"), 1);
	OK(!str_eq(find(&c, "good")->node_id, n->head.id));
	object_unref(n);
	ct_fini(&c);
}

static struct service *
starting_first(struct service *s)
{
	s->spec.update = arena_alloc(object_arena(s), sizeof(*s->spec.update));
	s->spec.update->parallelism = 1;
	s->spec.update->order = ORDER_START_FIRST;
	return s;
}

static void
drain(struct cluster_test *c, const char *id)
{
	struct node_object *n = ct_node(c, id);

	n->spec.availability = NODE_DRAIN;
	ct_node_put(c, n);
}

T(a_drain_moves_the_old_task_of_a_paused_update_without_a_gap)
{
	owned(arena_fini) struct arena a = { 0 };
	struct cluster_test c;
	const char *from;

	start(&c, 2, starting_first(web(1)));
	update(&c, "web", "bad");
	ct_reports(&c, find(&c, "bad"), TASK_REJECTED);
	pass_time(&c);
	EQ(state(&c, "web"), UPDATE_PAUSED);
	from = arena_strdup(&a, find(&c, "good")->node_id);
	drain(&c, from);
	EQ(running(&c, "good"), 1);
	pass_time(&c);
	EQ(running(&c, "good"), 1);
	OK(!str_eq(find(&c, "good")->node_id, from));
	ct_fini(&c);
}

T(an_old_task_without_a_node_does_not_wait_beside_the_new_one)
{
	struct service *s = starting_first(web(1));
	struct cluster_test c;

	*array_add(&ct_placement(s)->constraints, object_arena(s)) =
		"node.labels.a==b";
	start(&c, 1, s);
	update(&c, "web", "v2");
	pass_time(&c);
	OK(find(&c, "good") == NULL);
	OK(find(&c, "v2") != NULL);
	ct_fini(&c);
}

T(a_drain_keeps_the_order_of_updates_during_a_rollback)
{
	struct cluster_test c;

	start(&c, 2, starting_first(web(1)));
	update(&c, "web", "v2");
	pass_time(&c);
	roll_back(&c);
	ct_work(&c);
	ct_wait_ms(&c, 1);
	ct_work(&c);
	EQ(state(&c, "web"), UPDATE_ROLLBACK_STARTED);
	EQ(running(&c, "good"), 1);
	drain(&c, find(&c, "good")->node_id);
	EQ(running(&c, "good"), 1);
	ct_fini(&c);
}

/* ---- depends_on ---------------------------------------------------------- */

static struct service *
depending(struct service *s, const char *on)
{
	s->spec.labels = kvs_with(&s->spec.labels, object_arena(s),
				  STACK_DEPENDS_LABEL, on);
	return s;
}

T(an_update_waits_for_the_new_version_of_its_dependency)
{
	struct cluster_test c;

	start(&c, 1, ct_service_new("db", 1));
	ct_service_put(&c, depending(web(2), "db:service_healthy"));
	pass_time(&c);
	update(&c, "db", "db2");
	update(&c, "web", "v2");
	OK(find(&c, "v2") == NULL);
	ct_work(&c);
	ct_reports(&c, find(&c, "db2"), TASK_FAILED);
	ct_reports(&c, find(&c, "good"), TASK_FAILED);
	pass_time(&c);
	EQ_STR(ct_service(&c, "web")->update_status->message,
	       "waiting for service db, whose update has failed");
	EQ(running(&c, "good"), 2);
	update(&c, "db", "db3");
	pass_time(&c);
	EQ(running(&c, "v2"), 2);
	ct_fini(&c);
}

T(a_task_that_runs_once_runs_for_each_deployment)
{
	static const char *const images[] = { "m2", "whoami" };
	struct service *s = ct_service_new("migrate", 1);
	struct cluster_test c;

	ct_restart(s)->condition = RESTART_NONE;
	start(&c, 1, s);
	ct_reports(&c, find(&c, "whoami"), TASK_COMPLETE);
	ct_service_put(&c, depending(web(1),
				     "migrate:service_completed_successfully"));
	pass_time(&c);
	for (size_t i = 0; i < ARRAY_LEN(images); i++) {
		const char *next = i == 0 ? "v2" : "good";

		update(&c, "migrate", images[i]);
		update(&c, "web", next);
		ct_work(&c);
		OK(find(&c, next) == NULL);
		ct_reports(&c, find(&c, images[i]), TASK_COMPLETE);
		pass_time(&c);
		EQ(state(&c, "migrate"), UPDATE_COMPLETED);
		EQ(running(&c, next), 1);
	}
	ct_fini(&c);
}

T(an_optional_dependency_is_waited_for_until_it_fails)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, ct_service_new("db", 1));
	ct_service_put(&c, ct_service_new("idle", 0));
	ct_service_put(&c, depending(web(1),
				     "db:service_healthy:false:optional,"
				     "idle:service_started:false:optional,"
				     "none:service_started:false:optional"));
	EQ(find(&c, "good")->status.state, TASK_PENDING);
	ct_reports(&c, ct_task(&c, "db", 1), TASK_REJECTED);
	EQ(find(&c, "good")->status.state, TASK_ASSIGNED);
	ct_fini(&c);
}

/* ---- images -------------------------------------------------------------- */

static const char *
image_on(const struct task *t, const char *architecture, struct arena *a)
{
	return image_pin_apply(t->spec.container->image, image_pin_of(t),
			       architecture, a);
}

T(the_first_task_chooses_the_image_if_the_service_has_no_pin)
{
	struct image_pin pin = { DIGEST("a"), "amd64" };
	const struct task_status ready = { .state = TASK_READY, .pin = &pin };
	owned(arena_fini) struct arena a = { 0 };
	struct cluster_test c;
	struct tx tx = { 0 };
	const struct task *t;
	struct service *s;

	ct_init(&c, 2);
	ct_service_put(&c, web(1));
	t = find(&c, "good");
	controllers_task_status(c.controllers, c.now, t->node_id, t->head.id,
				&ready, &tx);
	ct_apply(&c, &tx);
	s = ct_service_edit(&c, "web");
	s->spec.mode.replicated->replicas.v = 2;
	change(&c, s);
	t = ct_task(&c, "web", 2);
	EQ_STR(image_on(t, "x86_64", &a), "good@" DIGEST("a"));
	EQ_STR(image_on(t, "aarch64", &a), "good");
	s = ct_service_edit(&c, "web");
	s->spec.task.force_update++;
	change(&c, s);
	EQ_STR(image_on(ct_task(&c, "web", 2), "x86_64", &a), "good");
	ct_fini(&c);
}

T(a_request_has_a_pin_only_if_that_is_a_digest)
{
	const struct image_pin good = { DIGEST("b"), "" }, bad = { "b/..", "" };
	owned(arena_fini) struct arena a = { 0 };
	struct kvs query = { 0 };

	query = image_pin_write(&query, "docker.io/library/app", &good, &a);
	query = image_pin_write(&query, "other", &bad, &a);
	EQ_STR(image_pin_read(&query, "app:latest", &a)->digest, DIGEST("b"));
	OK(image_pin_read(&query, "app:2", &a) == NULL);
	OK(image_pin_read(&query, "other", &a) == NULL);
}
