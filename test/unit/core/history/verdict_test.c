/* verdict_test.c - how the leader ends a deployment, and when it rolls back. */
#include "test/unit/core/history/leader.h"

#define API(version) SERVER("api", version, "work")
#define WEB(version, does) SERVER("web", version, does)
#define FIRST SHOP(API("1") "," WEB("1", "work"))
#define BROKEN SHOP(API("2") "," WEB("2", "exit"))

static void
open_shop(struct leader *l, const char *stack)
{
	leader_open(l);
	leader_deploy(l, stack, 10);
	EQ_STR(leader_history(l), "1 succeeded");
}

T(an_entry_passes_through_its_phases)
{
	struct leader l;

	leader_open(&l);
	leader_deploy(&l, FIRST, 0);
	EQ_STR(leader_history(&l), "1 rollout");
	leader_run(&l, 2);
	EQ_STR(leader_history(&l), "1 verify");
	ct_new_leader(&l.c);
	leader_run(&l, 15);
	EQ_STR(leader_history(&l), "1 succeeded");
	leader_close(&l);
}

T(a_failure_rolls_the_whole_stack_back)
{
	struct deployment d;
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, BROKEN, 30);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed, 3 succeeded");
	EQ_STR(leader_version(&l, "shop_api"), "V=1");
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	d = leader_progress(&l, leader_entry(&l, 2)->head.id, "");
	HAS(d.failure->cause, "shop_web.1 failed: non-zero exit (1)");
	EQ_STR(d.failure->last_lines.v[0], "no such table");
	OK(str_starts(d.failure->outcome, "Rolled back to revision 1: shop_"));
	d = leader_progress(&l, d.failure->rollback_id, "");
	EQ_STR(d.availability, "shop is up: all of its services are running.");
	/* A viewer may read the history, which has no log lines. */
	(void)leader_history(&l);
	OK(strstr(l.body, "no such table") == NULL);
	leader_close(&l);
}

T(a_rollback_after_the_automatic_one_means_the_same_version)
{
	struct leader l;

	open_shop(&l, SHOP(API("0") "," WEB("0", "work")));
	leader_deploy(&l, FIRST, 20);
	for (int i = 0; i < 2; i++) {
		leader_deploy(&l, BROKEN, 30);
		EQ(leader_ask(&l, "POST", "/stacks/shop/rollback", NULL), 200);
		leader_run(&l, 20);
		EQ_STR(leader_version(&l, "shop_web"), "V=1");
	}
	EQ(history_newest(l.c.state, "shop"), 6);
	leader_close(&l);
}

static bool
is_a_problem(struct leader *l)
{
	EQ(leader_ask(l, "GET", "/swarm/problems", NULL), 200);
	return strstr(l->body, "deployment-rolled-back") != NULL;
}

T(an_automatic_rollback_is_a_problem_until_the_next_request)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, BROKEN, 30);
	OK(is_a_problem(&l));
	HAS(l.body, "shop_web.1 failed");
	EQ(leader_ask(&l, "POST", "/stacks/shop/rollback?dry-run=true", NULL),
	   200);
	OK(is_a_problem(&l));
	EQ(leader_ask(&l, "POST", "/stacks/shop/rollback", NULL), 200);
	OK(!is_a_problem(&l));
	leader_deploy(&l, BROKEN, 30);
	OK(is_a_problem(&l));
	leader_deploy(&l, SHOP(API("3") "," WEB("3", "work")), 0);
	OK(!is_a_problem(&l));
	leader_close(&l);
}

T(a_version_that_was_overtaken_is_no_target)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(API("1") "," WEB("9", "hang")), 2);
	leader_deploy(&l, BROKEN, 30);
	EQ_STR(leader_history(&l),
	       "1 succeeded, 2 overtaken, 3 failed, 4 succeeded");
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	leader_close(&l);
}

T(a_new_task_that_keeps_crashing_late_fails_the_deployment)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(API("2") "," WEB("2", "work")), 9);
	leader_crash(&l, leader_task(&l, "shop_api"));
	leader_run(&l, 9);
	leader_crash(&l, leader_task(&l, "shop_api"));
	leader_run(&l, 30);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed, 3 succeeded");
	OK(str_starts(leader_entry(&l, 2)->why, "shop_api.1 crashed"));
	leader_close(&l);
}

/* Crashes shop_web for as long as shop_api has this version. */
static void
break_web(struct leader *l, const char *version, unsigned seconds)
{
	for (unsigned i = 0; i < seconds; i++) {
		const struct task_spec *api =
			&leader_service(l, "shop_api")->spec.task;

		if (leader_has_variable(api, version) &&
		    leader_task(l, "shop_web") != NULL)
			leader_crash(l, leader_task(l, "shop_web"));
		leader_run(l, 1);
	}
}

T(the_verdict_covers_unchanged_services)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(API("2") "," WEB("1", "work")), 0);
	break_web(&l, "V=2", 120);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed, 3 succeeded");
	EQ_STR(leader_entry(&l, 2)->failure->service, "shop_web");
	EQ_STR(leader_version(&l, "shop_api"), "V=1");
	leader_close(&l);
}

T(an_unchanged_service_may_crash_until_the_update_is_complete)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(API("2") "," WEB("1", "work")), 0);
	break_web(&l, "V=2", 4);
	leader_run(&l, 60);
	EQ_STR(leader_history(&l), "1 succeeded, 2 succeeded");
	leader_close(&l);
}

/* The deployment of second fails, and stays. */
static void
expect_no_rollback(const char *first, const char *second, const char *why)
{
	struct leader l;

	open_shop(&l, first);
	leader_deploy(&l, second, 60);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed");
	if (strstr(leader_entry(&l, 2)->why, why) == NULL)
		EQ_STR(leader_entry(&l, 2)->why, why);
	leader_close(&l);
}

T(only_a_service_that_asks_for_it_causes_a_rollback)
{
	expect_no_rollback(
		FIRST,
		SHOP(API("2") "," MEMBER("web", "", CONTAINER("2", "exit", ""),
					 COMPOSE, "")),
		"Not rolled back: shop_api, shop_web. To roll back");
}

T(a_failure_that_was_there_before_rolls_nothing_back)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_crash(&l, leader_task(&l, "shop_api"));
	leader_deploy(&l, SHOP(SERVER("api", "2", "exit") "," WEB("1", "work")),
		      60);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed");
	HAS(leader_entry(&l, 2)->why, "shop_api was already failing");
	leader_close(&l);
}

T(a_first_deployment_has_nothing_to_return_to)
{
	struct leader l;

	leader_open(&l);
	leader_deploy(&l, BROKEN, 90);
	EQ_STR(leader_history(&l), "1 failed");
	EQ_STR(leader_progress(&l, leader_entry(&l, 1)->head.id, "")
		       .availability,
	       "shop is partly DOWN: no task of shop_web is running.");
	leader_close(&l);
}

T(a_client_is_answered_when_there_is_news)
{
	const char *id, *since;
	struct leader l;

	leader_open(&l);
	leader_deploy(&l, FIRST, 1);
	id = arena_strdup(&l.arena, leader_entry(&l, 1)->head.id);
	since = arena_printf(&l.arena, "&wait=5000&since=%s",
			     leader_progress(&l, id, "").digest);
	EQ(l.again_ms, 0);
	EQ(leader_progress(&l, id, since).services.count, 2);
	OK(l.again_ms > 0);
	leader_run(&l, 10);
	EQ(leader_progress(&l, id, since).services.v[0].condition,
	   CONDITION_READY);
	EQ(l.again_ms, 0);
	EQ(leader_ask(&l, "GET",
		      arena_printf(&l.arena, "/stacks/blog/progress?record=%s",
				   id),
		      NULL),
	   404);
	leader_close(&l);
}
