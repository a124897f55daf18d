/* recreate_test.c - "restart: true" follows a dependency that is recreated. */
#include "test/unit/core/history/leader.h"

#define WEB(needs)                                                             \
	MEMBER("web", "\"RestartsWith\":[\"shop_" needs "\"],",                \
	       CONTAINER("1", "work", ""), COMPOSE, "")
#define DB(port)                                                               \
	MEMBER("db", "", CONTAINER("1", "work", ""), COMPOSE,                  \
	       "\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":5432,"            \
	       "\"PublishMode\":\"host\",\"PublishedPort\":" port "}]},")

/* Returns how often web has been recreated. */
static uint64_t
up(struct leader *l, const char *stack)
{
	EQ(leader_ask(l, "POST", "/stacks/shop/deploy?start=true", stack), 200);
	leader_run(l, 30);
	return leader_service(l, "shop_web")->spec.task.force_update;
}

T(a_job_that_only_runs_again_restarts_nothing)
{
	struct leader l;

	leader_open(&l);
	EQ(up(&l, SHOP(JOB("1", "complete") "," WEB("job"))), 0);
	EQ(up(&l, SHOP(JOB("1", "complete") "," WEB("job"))), 0);
	EQ(leader_service(&l, "shop_job")->spec.task.force_update, 1);
	EQ(up(&l, SHOP(JOB("2", "complete") "," WEB("job"))), 1);
	leader_close(&l);
}

T(new_ports_restart_the_dependents)
{
	struct leader l;

	leader_open(&l);
	EQ(up(&l, SHOP(DB("5432") "," WEB("db"))), 0);
	EQ(up(&l, SHOP(DB("5432") "," WEB("db"))), 0);
	EQ(up(&l, SHOP(DB("5433") "," WEB("db"))), 1);
	leader_close(&l);
}
