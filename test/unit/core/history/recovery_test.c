/* recovery_test.c - the leader follows core/manager/update/policy.h in stacks
 * with slow starts, dependencies and data. */
#include "test/unit/core/history/leader.h"

#define VOLUME                                                                 \
	"\"Mounts\":[{\"Type\":\"volume\",\"Source\":\"shop_data\","           \
	"\"Target\":\"/d\"}],"
#define DB_OF(image, version, does)                                            \
	MEMBER("db", AUTOMATIC, CONTAINER_OF(image, version, does, VOLUME),    \
	       COMPOSE, "")
#define DB(version, does) DB_OF("db:" version, version, does)
#define WEB(version, does) SERVER("web", version, does)
#define FIRST SHOP(DB("1", "work") "," WEB("1", "work"))

static void
open_shop(struct leader *l, const char *stack)
{
	leader_open(l);
	leader_deploy(l, stack, 40);
	EQ_STR(leader_history(l), "1 succeeded");
}

static const char *
spec_version(const struct leader *l, const char *name)
{
	return leader_service(l, name)->spec.task.container->env.v[0];
}

static struct service_progress
progress_of(struct leader *l, const char *name)
{
	const struct deployment d =
		leader_progress(l, leader_entry(l, 2)->head.id, "");
	uint32_t i = 0;

	while (!str_eq(d.services.v[i].name, name))
		i++;
	return d.services.v[i];
}

T(one_exit_does_not_fail_a_deployment)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(DB("1", "work") "," WEB("2", "work")), 3);
	EQ_STR(leader_version(&l, "shop_web"), "V=2");
	leader_crash(&l, leader_task(&l, "shop_web"));
	leader_run(&l, 30);
	EQ_STR(leader_history(&l), "1 succeeded, 2 succeeded");
	leader_close(&l);
}

T(a_crashing_release_is_undone_within_seconds)
{
	struct leader l;

	open_shop(&l, SHOP(DB("1", "work") "," SERVER(
			      "api", "1", "work") "," WEB("1", "work")));
	leader_deploy(&l,
		      SHOP(DB("1", "work") "," SERVER(
			      "api", "2", "work") "," WEB("2", "exit")),
		      5);
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	leader_close(&l);
}

T(exits_do_not_count_while_another_service_is_starting)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(DB("2", "migrate") "," WEB("2", "need")), 200);
	EQ_STR(leader_history(&l), "1 succeeded, 2 rollout");
	HAS(progress_of(&l, "shop_web").detail, "while shop_db may still");
	ct_new_leader(&l.c);
	l.has_migrated = true;
	leader_run(&l, 90);
	EQ_STR(leader_history(&l), "1 succeeded, 2 succeeded");
	leader_close(&l);
}

T(the_same_holds_for_a_first_deployment)
{
	struct leader l;

	leader_open(&l);
	leader_deploy(&l, SHOP(DB("1", "work") "," WEB("1", "need")), 20);
	l.has_migrated = true;
	leader_run(&l, 60);
	EQ_STR(leader_history(&l), "1 succeeded");
	leader_close(&l);
}

T(two_broken_services_do_not_excuse_each_other)
{
	struct leader l;

	open_shop(&l, SHOP(SERVER("api", "1", "work") "," WEB("1", "work")));
	leader_deploy(&l,
		      SHOP(MEMBER("api", AUTOMATIC,
				  CONTAINER_OF("y", "2", "exit", ""), COMPOSE,
				  "") "," WEB("2", "exit")),
		      30);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed, 3 succeeded");
	leader_close(&l);
}

T(an_excused_canary_is_not_followed_by_the_other_replicas)
{
#define REPLICAS(version, does)                                                \
	MEMBER("web", AUTOMATIC, CONTAINER(version, does, ""), COMPOSE,        \
	       "\"Mode\":{\"Replicated\":{\"Replicas\":3}},")
	struct leader l;
	unsigned old = 0;

	open_shop(&l, SHOP(DB("1", "work") "," REPLICAS("1", "work")));
	leader_deploy(&l, SHOP(DB("2", "migrate") "," REPLICAS("2", "exit")),
		      60);
	state_each (struct task, t, l.c.state, OBJECT_TASK)
		old += t->status.state == TASK_RUNNING &&
		       leader_has_variable(&t->spec, "V=1");
	EQ(old, 2);
	leader_close(&l);
}

T(a_slow_start_without_data_is_rolled_back)
{
	struct leader l;

	open_shop(&l, SHOP(WEB("1", "work")));
	leader_deploy(&l, SHOP(WEB("2", "migrate")), 90);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed, 3 succeeded");
	leader_close(&l);
}

/* The data is that of another service. */
T(a_slow_start_with_data_is_left_running)
{
	const char *task_id;
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(DB("1", "work") "," WEB("2", "migrate")), 590);
	EQ_STR(leader_history(&l), "1 succeeded, 2 rollout");
	HAS(progress_of(&l, "shop_web").detail, "not healthy yet");
	task_id = progress_of(&l, "shop_web").task_id;
	leader_run(&l, 120);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed");
	HAS(leader_entry(&l, 2)->why, "was left running");
	HAS(leader_entry(&l, 2)->why, "swarm stack rollback shop");
	EQ(leader_ask(&l, "GET", "/swarm/problems", NULL), 200);
	HAS(l.body, "do not interrupt");
	OK(strstr(l.body, "--force") == NULL);
	l.has_migrated = true;
	leader_run(&l, 10);
	EQ_STR(leader_task(&l, "shop_web")->head.id, task_id);
	leader_close(&l);
}

T(a_longer_timeout_extends_the_wait)
{
	struct leader l;

	open_shop(&l, FIRST);
	EQ(leader_ask(&l, "POST",
		      "/stacks/shop/deploy?queue-timeout=1200000000000",
		      SHOP(DB("2", "migrate") "," WEB("1", "work"))),
	   200);
	leader_run(&l, 700);
	l.has_migrated = true;
	leader_run(&l, 20);
	EQ_STR(leader_history(&l), "1 succeeded, 2 succeeded");
	leader_close(&l);
}

T(an_explicit_failure_action_keeps_dockers_rules)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l,
		      SHOP(DB("1", "work") "," MEMBER(
			      "web", AUTOMATIC, CONTAINER("2", "migrate", ""),
			      COMPOSE,
			      "\"UpdateConfig\":{\"Parallelism\":1,"
			      "\"FailureAction\":\"rollback\"},")),
		      100);
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	leader_close(&l);
}

T(a_failure_waits_for_the_migration_of_another_service)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(
		&l,
		SHOP(DB("2", "migrate") "," MEMBER(
			"web", AUTOMATIC,
			CONTAINER("2", "exit", "") ",\"RestartPolicy\":{"
						   "\"Condition\":\"none\"}",
			COMPOSE, "")),
		100);
	EQ_STR(leader_history(&l), "1 succeeded, 2 rollout");
	l.has_migrated = true;
	leader_run(&l, 30);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed, 3 succeeded");
	leader_close(&l);
}

T(an_upgraded_database_is_not_downgraded)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(DB("2", "work") "," WEB("2", "exit")), 120);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed, 3 succeeded");
	HAS(leader_entry(&l, 2)->why, "shop_db was not downgraded");
	for (int i = 0; i < 2; i++) {
		EQ_STR(leader_version(&l, "shop_web"), "V=1");
		EQ_STR(leader_version(&l, "shop_db"), "V=2");
		EQ(leader_ask(&l, "POST", "/stacks/shop/rollback", NULL), 200);
		leader_run(&l, 10);
	}
	EQ(leader_ask(&l, "POST", "/stacks/shop/rollback?to=1", NULL), 200);
	EQ_STR(spec_version(&l, "shop_db"), "V=1");
	leader_close(&l);
}

/* There is no restore point, so its data prevents the rollback. */
T(a_service_with_the_failed_image_is_not_spared)
{
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(DB_OF("x", "2", "work") "," WEB("2", "exit")),
		      60);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed");
	HAS(leader_entry(&l, 2)->why, "shop_db may have changed shop_data");
	leader_close(&l);
}

T(an_old_version_that_refuses_the_data_gives_way)
{
	struct leader l;

	leader_open(&l);
	l.has_migrated = true;
	leader_deploy(&l, SHOP(DB("1", "work") "," WEB("1", "need")), 15);
	leader_deploy(&l, SHOP(DB("1", "work") "," WEB("2", "exit")), 1);
	l.has_migrated = false;
	leader_run(&l, 200);
	EQ_STR(leader_history(&l), "1 succeeded, 2 failed, 3 failed, 4 failed");
	EQ_STR(spec_version(&l, "shop_web"), "V=2");
	HAS(leader_entry(&l, 3)->why, "returned to revision 2");
	EQ(rollback_target(history_entries(l.c.state, "shop", &l.arena))
		   ->number,
	   1);
	leader_close(&l);
}

T(a_service_rollback_does_not_undo_the_automatic_one)
{
	const struct service *s;
	struct leader l;

	open_shop(&l, FIRST);
	leader_deploy(&l, SHOP(DB("1", "work") "," WEB("2", "exit")), 30);
	s = leader_service(&l, "shop_web");
	EQ(leader_ask(&l, "POST",
		      arena_printf(&l.arena,
				   "/services/shop_web/update?rollback="
				   "previous&version=%llu",
				   (unsigned long long)s->head.version.index),
		      "{}"),
	   200);
	leader_run(&l, 20);
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	leader_close(&l);
}

T(a_failed_rerun_is_not_rolled_back_and_hides_no_release)
{
	struct leader l;

	leader_open(&l);
	l.has_migrated = true;
	leader_deploy(&l, SHOP(SERVER("web", "1", "need")), 30);
	leader_deploy(&l, SHOP(SERVER("web", "2", "need")), 30);
	l.has_migrated = false;
	leader_deploy(&l,
		      SHOP(MEMBER("web", AUTOMATIC "\"Recreate\":true,",
				  CONTAINER("2", "need", ""), COMPOSE, "")),
		      120);
	EQ_STR(leader_history(&l), "1 succeeded, 2 succeeded, 3 failed");
	OK(strstr(leader_entry(&l, 3)->why, "rollback") == NULL);
	l.has_migrated = true;
	EQ(leader_ask(&l, "POST", "/stacks/shop/rollback", NULL), 200);
	leader_run(&l, 30);
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	leader_close(&l);
}
