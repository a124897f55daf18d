/* queue_test.c - requests that the leader stores and runs later. */
#include "core/model/team/user.h"
#include "test/unit/core/history/leader.h"

#define WEB(version)                                                           \
	MEMBER("web", AUTOMATIC, CONTAINER(version, "work", ""),               \
	       COMPOSE AFTER("job", "service_completed_successfully"), "")
#define MIGRATING SHOP(JOB("1", "work") "," WEB("1"))
#define VERSION(n) SHOP(JOB(n, "complete") "," WEB(n))
#define DEPLOY "/stacks/shop/deploy?strict=true&queue=true"
#define DOWN "/stacks/shop?ordered=true"

static const char *
record_of(struct leader *l)
{
	struct stack_answer a;
	struct err e;

	EQ(model_json_read(&stack_answer_type, l->body, strlen(l->body),
			   &l->arena, &a, &e),
	   0);
	return a.record;
}

/* Returns the ID of the pending entry. */
static const char *
open_with_queue(struct leader *l, const char *path)
{
	leader_open(l);
	leader_deploy(l, MIGRATING, 2);
	EQ(leader_ask(l, "POST", path, VERSION("2")), 202);
	return record_of(l);
}

static void
finish_migration(struct leader *l)
{
	ct_reports(&l->c, leader_task(l, "shop_job"), TASK_COMPLETE);
	leader_run(l, 30);
}

static void
expect_refusal(struct leader *l, const char *id, const char *why)
{
	const struct stack_entry *e = state_get(l->c.state, OBJECT_ENTRY, id);

	if (strstr(str_or(e->why, ""), why) == NULL)
		EQ_STR(e->why, why);
	OK(str_empty(e->request->body)); /* it had the secrets */
}

T(a_queued_deployment_needs_neither_its_client_nor_its_leader)
{
	struct leader l;
	const char *id = open_with_queue(&l, DEPLOY);

	leader_run(&l, 5);
	EQ_STR(leader_history(&l), "1 rollout, 0 queued");
	HAS(leader_progress(&l, id, "").waits, "shop_job");
	ct_new_leader(&l.c);
	finish_migration(&l);
	EQ_STR(leader_history(&l), "1 overtaken, 2 succeeded");
	EQ_STR(leader_entry(&l, 2)->head.id, id);
	EQ_STR(leader_version(&l, "shop_web"), "V=2");
	HAS(leader_progress(&l, id, "&answer=true").answer, "\"Entry\":2");
	EQ(leader_ask(&l, "GET", "/swarm/audit", NULL), 200);
	OK(strstr(l.body, "\"started\"") == NULL);
	leader_close(&l);
}

T(it_waits_for_a_one_off_task_of_a_service_that_is_not_deployed)
{
	const char *migration = "{\"Name\":\"shop_migrate\",\"Labels\":{" AFTER(
		"db",
		"service_started") "\"" STACK_LABEL
				   "\":\"shop\"},\"TaskTemplate\":{" CONTAINER(
					   "1", "work", "") "}}";
	struct leader l;

	leader_open(&l);
	leader_deploy(
		&l,
		SHOP(SERVER("db", "1", "work") "," SERVER("web", "1", "work")),
		30);
	EQ(leader_ask(&l, "POST", "/tasks/create?one-off=true", migration),
	   201);
	leader_run(&l, 2);
	EQ(leader_ask(&l, "POST", DEPLOY,
		      SHOP(SERVER("db", "1", "work") "," SERVER("web", "2",
								"work"))),
	   200);
	EQ(leader_ask(&l, "POST", DEPLOY,
		      SHOP(SERVER("db", "2", "work") "," SERVER("web", "2",
								"work"))),
	   202);
	leader_close(&l);
}

T(an_earlier_client_is_asked_to_ask_again)
{
	struct leader l;

	leader_open(&l);
	leader_deploy(&l, MIGRATING, 2);
	EQ(leader_ask(&l, "POST", "/stacks/shop/deploy?strict=true",
		      VERSION("2")),
	   409);
	EQ_STR(leader_history(&l), "1 rollout");
	leader_close(&l);
}

T(a_newer_request_supersedes_the_queued_one)
{
	struct leader l;
	const char *id = open_with_queue(&l, DEPLOY);

	EQ(leader_ask(&l, "POST", DEPLOY, VERSION("3")), 202);
	expect_refusal(&l, id, "superseded while it was queued");
	finish_migration(&l);
	EQ_STR(leader_version(&l, "shop_web"), "V=3");
	leader_close(&l);
}

T(so_does_one_that_changes_nothing)
{
	struct leader l;
	const char *id = open_with_queue(&l, DEPLOY);

	EQ(leader_ask(&l, "POST", DEPLOY "&dry-run=true", MIGRATING), 200);
	EQ_STR(leader_history(&l), "1 rollout, 0 queued");
	EQ(leader_ask(&l, "POST", DEPLOY, MIGRATING), 200);
	expect_refusal(&l, id, "superseded while it was queued");
	finish_migration(&l);
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	leader_close(&l);
}

T(it_can_be_cancelled)
{
	struct leader l;
	const char *id = open_with_queue(&l, DEPLOY);

	EQ(leader_ask(&l, "DELETE", "/stacks/shop/queue", NULL), 200);
	EQ(leader_ask(&l, "DELETE", "/stacks/shop/queue", NULL), 409);
	expect_refusal(&l, id, "cancelled");
	finish_migration(&l);
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	leader_close(&l);
}

T(the_leader_withdraws_it_after_its_timeout)
{
	struct leader l;
	const char *id =
		open_with_queue(&l, DEPLOY "&queue-timeout=3000000000");

	leader_run(&l, 5);
	expect_refusal(&l, id, "--accept work:shop_job");
	finish_migration(&l);
	EQ_STR(leader_history(&l), "1 succeeded, 0 failed");
	leader_close(&l);
}

T(its_user_needs_the_right_when_it_starts)
{
	struct team_user *u = object_new(OBJECT_USER);
	struct leader l;
	const char *id;

	leader_open(&l);
	u->head.id = l.user_id = "user";
	u->spec = (struct user_spec){ "ann", .role = USER_ADMIN };
	ct_put(&l.c, u, TX_ABSENT);
	leader_deploy(&l, MIGRATING, 2);
	EQ(leader_ask(&l, "POST", DEPLOY, VERSION("2")), 202);
	id = record_of(&l);
	ct_delete(&l.c, OBJECT_USER, "user");
	finish_migration(&l);
	expect_refusal(&l, id, "was removed");
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	leader_close(&l);
}

T(a_request_names_its_base)
{
	struct leader l;

	leader_open(&l);
	EQ(leader_ask(&l, "POST", DEPLOY "&base=1", VERSION("1")), 412);
	EQ(leader_ask(&l, "POST", DEPLOY "&base=0", VERSION("1")), 200);
	leader_run(&l, 20);
	EQ(leader_ask(&l, "POST", DEPLOY "&base=0", VERSION("2")), 412);
	EQ(leader_ask(&l, "POST", DEPLOY "&base=x", VERSION("2")), 400);
	EQ(leader_ask(&l, "POST", DEPLOY "&base=1", VERSION("2")), 200);
	leader_close(&l);
}

/* ---- removals ------------------------------------------------------------ */

#define NETWORK                                                                \
	"\"Networks\":[{\"Name\":\"shop_net\",\"Driver\":\"overlay\","         \
	"\"Labels\":{\"" STACK_LABEL "\":\"shop\"}}]"
#define WITH_NETWORK                                                           \
	"{\"Name\":\"shop\"," NETWORK                                          \
	",\"Services\":[" JOB("1", "complete") "," WEB("1") "]}"

static void
join_network(struct leader *l)
{
	EQ(leader_ask(l, "POST", "/services/create",
		      "{\"Name\":\"other\",\"TaskTemplate\":{\"Networks\":[{"
		      "\"Target\":\"shop_net\"}]," CONTAINER("1", "work",
							     "") "}}"),
	   201);
}

T(a_removal_stops_the_services_first)
{
	struct leader l;
	const char *id;

	leader_open(&l);
	leader_deploy(&l, WITH_NETWORK, 20);
	EQ(leader_ask(&l, "DELETE", DOWN, NULL), 202);
	id = record_of(&l);
	EQ_STR(leader_history(&l), "1 succeeded, 0 removing");
	OK(leader_service(&l, "shop_web")->stopped_at != 0);
	ct_new_leader(&l.c);
	leader_run(&l, 10);
	OK(leader_service(&l, "shop_web") == NULL);
	EQ_STR(leader_history(&l), "none");
	HAS(leader_progress(&l, id, "&answer=true").answer, "shop_web");
	leader_run(&l, 70);
	EQ(state_count(l.c.state, OBJECT_ENTRY), 0);
	leader_close(&l);
}

T(a_refused_removal_stops_nothing)
{
	struct leader l;

	leader_open(&l);
	leader_deploy(&l, WITH_NETWORK, 20);
	join_network(&l);
	EQ(leader_ask(&l, "DELETE", DOWN, NULL), 400);
	EQ(leader_service(&l, "shop_web")->stopped_at, 0);
	leader_close(&l);
}

T(a_removal_that_fails_late_starts_the_services_again)
{
	struct leader l;

	leader_open(&l);
	leader_deploy(&l, WITH_NETWORK, 20);
	EQ(leader_ask(&l, "DELETE", DOWN, NULL), 202);
	join_network(&l);
	leader_run(&l, 20);
	EQ_STR(leader_history(&l), "1 succeeded, 0 failed");
	EQ_STR(leader_version(&l, "shop_web"), "V=1");
	leader_close(&l);
}
