/* depends_test.c - the start order of a stack's services. */
#include "core/manager/depends.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "test/unit/core/manager/cluster.h"

struct label {
	const char *service;
	const char *depends;
};

/* Returns "" if the stack "shop" with these services is valid, else the
 * message. */
static const char *
verdict(const struct label *rows, size_t count, struct err *e)
{
	struct stack_service services[8] = { 0 };
	struct kv labels[8];
	struct stack stack = { .name = "shop" };
	int r;

	for (size_t i = 0; i < count; i++) {
		services[i].spec.name = rows[i].service;
		labels[i] = (struct kv){ STACK_DEPENDS_LABEL, rows[i].depends };
		if (rows[i].depends != NULL)
			services[i].spec.labels = (struct kvs){ &labels[i], 1 };
	}
	stack.services.v = services;
	stack.services.count = (uint32_t)count;
	e->msg[0] = '\0';
	r = depends_check(&stack, e);
	EQ(r, e->msg[0] != '\0' ? -EINVAL : 0);
	return e->msg;
}

T(a_stack_without_a_circle_may_be_deployed)
{
	static const struct label rows[] = {
		{ "shop_web",
		  "db:service_healthy:false,cache:service_started" },
		{ "shop_cache", "db:service_started:true" },
		{ "shop_db", NULL },
		{ "shop_seed",
		  "db:service_healthy:false,other:service_started" },
		{ "shop_last", "seed:service_completed_successfully:false" },
	};
	struct err e;

	EQ_STR(verdict(rows, ARRAY_LEN(rows), &e), "");
}

T(services_that_wait_for_each_other_are_named)
{
	static const struct label rows[] = {
		{ "shop_first", "web:service_started" },
		{ "shop_web", "db:service_healthy:false" },
		{ "shop_db", "cache:service_started" },
		{ "shop_cache", "web:service_started" },
	};
	static const struct label self[] = {
		{ "shop_web", "web:service_started" },
	};
	struct err e;

	EQ_STR(verdict(rows, ARRAY_LEN(rows), &e),
	       "depends_on: the services depend on each other in a cycle: "
	       "shop_web waits for shop_db waits for shop_cache waits for "
	       "shop_web");
	EQ_STR(verdict(self, ARRAY_LEN(self), &e),
	       "depends_on: the services depend on each other in a cycle: "
	       "shop_web waits for shop_web");
}

T(an_invalid_label_is_refused)
{
	char long_name[] = "a-name-of-sixty-four-characters-0123456789-"
			   "0123456789-0123456789:service_started";
	const char *const bad[] = {
		"db",	      ":service_started",
		"db:running", "db:service_started,,",
		"db:",	      ",",
		long_name,
	};
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		struct label row = { "shop_web", bad[i] };

		T_ROW(bad[i]);
		OK(str_starts(verdict(&row, 1, &e),
			      "service shop_web: the label"));
	}
}

/* ---- conditions ------------------------------------------------------- */

/* Makes a service of the stack "shop", without putting it. */
static struct service *
member(const char *name, const char *depends)
{
	struct service *s = ct_service_new(name, 1);
	struct arena *a = object_arena(s);

	s->spec.labels = kvs_with(&s->spec.labels, a, STACK_LABEL, "shop");
	if (depends != NULL)
		s->spec.labels = kvs_with(&s->spec.labels, a,
					  STACK_DEPENDS_LABEL, depends);
	return s;
}

/* Returns the reason why the newest task of the service waits, or "". */
static const char *
reason(struct cluster_test *c, const char *id)
{
	const struct task *t = ct_task(c, id, 1);

	EQ(t->status.state,
	   str_empty(t->status.err) ? TASK_ASSIGNED : TASK_PENDING);
	return str_or(t->status.err, "");
}

T(tasks_wait_until_a_service_runs)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, member("shop_web", "db:service_started"));
	EQ_STR(reason(&c, "shop_web"),
	       "waiting for service shop_db, which does not exist");
	ct_service_put(&c, member("shop_db", NULL));
	ct_reports(&c, ct_task(&c, "shop_db", 1), TASK_PREPARING);
	ct_new_leader(&c);
	EQ_STR(reason(&c, "shop_web"), "waiting for service shop_db to run");
	ct_reports(&c, ct_task(&c, "shop_db", 1), TASK_RUNNING);
	EQ_STR(reason(&c, "shop_web"), "");
	ct_fini(&c);
}

/* A task that is being checked is STARTING until it is healthy. */
T(tasks_wait_until_a_service_is_healthy)
{
	struct task_status checked = { .state = TASK_STARTING,
				       .health = "starting" };
	struct cluster_test c;
	struct tx tx = { 0 };
	const struct task *db;

	ct_init(&c, 1);
	ct_service_put(&c, member("shop_db", NULL));
	ct_service_put(&c, member("shop_web", "db:service_healthy:false"));
	ct_service_put(&c, member("shop_log", "db:service_started:false"));
	db = ct_task(&c, "shop_db", 1);
	controllers_task_status(c.controllers, c.now, db->node_id, db->head.id,
				&checked, &tx);
	ct_apply(&c, &tx);
	ct_settle(&c);
	EQ_STR(reason(&c, "shop_web"),
	       "waiting for service shop_db to be healthy");
	EQ_STR(reason(&c, "shop_log"), "");
	ct_reports(&c, ct_task(&c, "shop_db", 1), TASK_RUNNING);
	EQ_STR(reason(&c, "shop_web"), "");
	ct_fini(&c);
}

T(tasks_wait_until_a_service_has_completed)
{
	struct cluster_test c;
	struct service *seed = member("shop_seed", NULL);

	ct_restart(seed)->condition = RESTART_ON_FAILURE;
	ct_init(&c, 1);
	ct_service_put(&c, seed);
	ct_service_put(&c, member("shop_web", "seed:service_completed_"
					      "successfully:false"));
	ct_reports(&c, ct_task(&c, "shop_seed", 1), TASK_RUNNING);
	EQ_STR(reason(&c, "shop_web"),
	       "waiting for service shop_seed to complete");
	ct_reports(&c, ct_task(&c, "shop_seed", 1), TASK_COMPLETE);
	EQ_STR(reason(&c, "shop_web"), "");
	ct_fini(&c);
}

T(an_update_waits_before_it_stops_anything)
{
	struct cluster_test c;
	struct service *s;

	ct_init(&c, 1);
	ct_service_put(&c, member("shop_db", NULL));
	ct_service_put(&c, member("shop_web", "db:service_healthy"));
	ct_work(&c);
	ct_reports(&c, ct_task(&c, "shop_db", 1), TASK_FAILED);
	/* A dependency that fails later stops nothing. */
	ct_reports(&c, ct_task(&c, "shop_web", 1), TASK_FAILED);
	ct_wait_ms(&c, 5000);
	ct_reports(&c, ct_task(&c, "shop_web", 1), TASK_RUNNING);
	s = ct_service_edit(&c, "shop_web");
	s->spec.task.force_update++;
	ct_service_put(&c, s);
	EQ_STR(ct_service(&c, "shop_web")->update_status->message,
	       "waiting for service shop_db to be healthy");
	EQ(ct_count(&c, "shop_web", TASK_RUNNING, TASK_RUNNING), 1);
	ct_reports(&c, ct_task(&c, "shop_db", 1), TASK_RUNNING);
	EQ_STR(ct_service(&c, "shop_web")->update_status->message,
	       "update in progress");
	ct_prepare(&c);
	EQ(ct_count(&c, "shop_web", TASK_RUNNING, TASK_RUNNING), 0);
	ct_fini(&c);
}

/* No version of the database has worked yet, so it has no fallback. */
T(a_rollback_that_is_paused_is_still_a_failed_update)
{
	struct service *db = member("shop_db", NULL);
	struct cluster_test c;

	ct_init(&c, 1);
	db->update_status =
		arena_alloc(object_arena(db), sizeof(*db->update_status));
	db->update_status->state = UPDATE_ROLLBACK_PAUSED;
	ct_service_put(&c, db);
	ct_reports(&c, ct_task(&c, "shop_db", 1), TASK_RUNNING);
	ct_service_put(&c, member("shop_web", "db:service_started"));
	EQ_STR(reason(&c, "shop_web"),
	       "waiting for service shop_db, whose update has failed");
	ct_fini(&c);
}

/* ---- after an outage -------------------------------------------------- */

#define AWAITS_DB "waiting for service shop_db to be healthy"

static void
report_lost(struct cluster_test *c, const char *id, struct tx *tx)
{
	const struct task *t = ct_task(c, id, 1);
	struct task_status lost = { .state = TASK_FAILED,
				    .timestamp = c->now.wall_ns,
				    .err = "container lost",
				    .reason = reason_name(REASON_INTERRUPTED) };

	controllers_task_status(c->controllers, c->now, t->node_id, t->head.id,
				&lost, tx);
}

static void
reboot_shop(struct cluster_test *c)
{
	struct tx tx = { 0 };

	ct_init(c, 1);
	ct_service_put(c, member("shop_db", NULL));
	ct_service_put(c, member("shop_web", "db:service_healthy"));
	ct_work(c);
	ct_wait_ms(c, 1000);
	report_lost(c, "shop_web", &tx);
	ct_apply(c, &tx);
	ct_settle(c);
	tx = (struct tx){ 0 };
	ct_wait_ms(c, 100);
	report_lost(c, "shop_db", &tx);
	ct_apply(c, &tx);
	ct_settle(c);
	ct_wait_ms(c, 5000);
	EQ_STR(reason(c, "shop_web"), AWAITS_DB);
}

T(the_order_holds_after_a_reboot)
{
	struct cluster_test c;

	reboot_shop(&c);
	ct_new_leader(&c);
	EQ_STR(reason(&c, "shop_web"), AWAITS_DB);
	ct_reports(&c, ct_task(&c, "shop_db", 1), TASK_RUNNING);
	EQ_STR(reason(&c, "shop_web"), "");
	ct_fini(&c);
}

T(a_dependency_that_fails_after_a_reboot_is_not_awaited)
{
	struct cluster_test c;

	reboot_shop(&c);
	ct_reports(&c, ct_task(&c, "shop_db", 1), TASK_FAILED);
	EQ_STR(reason(&c, "shop_web"), "");
	ct_fini(&c);
}

T(the_wait_after_a_reboot_ends)
{
	struct cluster_test c;

	reboot_shop(&c);
	ct_wait_ms(&c, 290000);
	EQ_STR(reason(&c, "shop_web"), AWAITS_DB);
	ct_wait_ms(&c, 6000);
	EQ_STR(reason(&c, "shop_web"), "");
	ct_fini(&c);
}

T(an_ignored_dependency_is_not_awaited)
{
	struct service *web =
		member("shop_web", "db:service_started,cache:service_started");
	struct cluster_test c;

	strings_add(&web->ignored_depends, object_arena(web), "shop_db");
	ct_init(&c, 1);
	ct_service_put(&c, web);
	EQ_STR(reason(&c, "shop_web"),
	       "waiting for service shop_cache, which does not exist");
	ct_service_put(&c, member("shop_cache", NULL));
	ct_reports(&c, ct_task(&c, "shop_cache", 1), TASK_RUNNING);
	EQ_STR(reason(&c, "shop_web"), "");
	ct_fini(&c);
}
