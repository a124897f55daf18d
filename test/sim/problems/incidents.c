/* incidents.c - the incidents to hosts, services, jobs and proxies; see
 * ../models.h. */
#include "core/model/schedule.h"
#include "test/sim/problems/problems.h"

#define ROUTE(more)                                                            \
	",\"EndpointSpec\":{\"Routes\":[{\"Host\":\"patient.test\","           \
	"\"Port\":80,\"TLS\":\"off\"" more "}]}"
#define JOB ",\"Mode\":{\"ReplicatedJob\":{}}"
#define SCHEDULE(more)                                                         \
	JOB ",\"Labels\":{\"" LABEL_SCHEDULE "\":\"*/4 * * * * *\","           \
	    "\"" LABEL_SCHEDULE_ZONE "\":\"Africa/Tunis\"" more "}"
#define NOWHERE ",\"Placement\":{\"Constraints\":[\"node.hostname==none\"]}"
#define ONCE ",\"RestartPolicy\":{\"Condition\":\"none\"}"

/* ---- hosts --------------------------------------------------------------- */

/* Switches off so many managers, if the cluster has three that stay. */
static const char *
lose_managers(struct world *w, int count)
{
	const int from = (int)dice(w, (uint64_t)w->host_count);
	int managers = 0;

	for (int i = 0; i < w->host_count; i++)
		managers += admin_is_manager(&w->hosts[i]) &&
			    !w->hosts[i].asked_to_leave;
	if (managers != 3)
		return NULL;
	for (int i = 0; i < w->host_count; i++) {
		struct host *h = &w->hosts[(from + i) % w->host_count];

		if (admin_is_manager(h) && count-- > 0)
			host_die(h);
	}
	return "cluster";
}

static const char *
lose_manager(struct world *w)
{
	return lose_managers(w, 1);
}

static const char *
lose_majority(struct world *w)
{
	return lose_managers(w, 2);
}

static const char *
lose_worker(struct world *w)
{
	struct host *h = &w->hosts[w->host_count - 1];

	if (admin_is_manager(h))
		return NULL;
	host_die(h);
	return h->name;
}

static const char *
fill_disk(struct world *w)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->host_count)];

	host_on_reserve(h, true);
	return h->name;
}

/* ---- services ------------------------------------------------------------ */

/* The argument of the container is its conduct. */
void
incidents_note_task(struct host *h, struct container *c, const struct task *t)
{
	(void)h;
	if (str_eq(t->service_name, PATIENT))
		c->conduct =
			(enum conduct)(t->spec.container->args.v[0][0] - '0');
}

static const char *
deploy(struct world *w, enum conduct conduct, const char *of_task,
       const char *of_service)
{
	if (check_active_nodes(user_tables(w)) == 0)
		return NULL;
	user_put_service(w, PATIENT,
			 FORMAT(w,
				"\"TaskTemplate\":{\"ContainerSpec\":"
				"{\"Image\":\"img:1\",\"Args\":[\"%d\"]}%s}%s",
				conduct, of_task, of_service));
	return user_wait(w, 4) ? PATIENT : NULL;
}

static const char *
run_nothing(struct world *w)
{
	return deploy(w, CONDUCT_EXITS, ANY_OF(w, "", ONCE, NOWHERE), "");
}

static const char *
end_early(struct world *w)
{
	return deploy(w, CONDUCT_COMPLETES, "",
		      ANY_OF(w, "", ",\"Mode\":{\"Global\":{}}"));
}

static const char *
update_badly(struct world *w, const char *of_task, const char *config)
{
	if (deploy(w, CONDUCT_WORKS, "", "") == NULL)
		return NULL;
	return deploy(w, CONDUCT_EXITS, of_task,
		      FORMAT(w, ",\"UpdateConfig\":{%s}", config));
}

static const char *
pause_update(struct world *w)
{
	return update_badly(w, "", "\"FailureAction\":\"pause\"");
}

static const char *
undo_update(struct world *w)
{
	return update_badly(w, "", "\"FailureAction\":\"rollback\"");
}

static const char *
block_update(struct world *w)
{
	return update_badly(w, NOWHERE, "\"Order\":\"start-first\"");
}

static const char *
fail_job(struct world *w)
{
	return deploy(w, CONDUCT_EXITS, ONCE, ANY_OF(w, JOB, SCHEDULE("")));
}

static const char *
hang_job(struct world *w)
{
	return deploy(w, CONDUCT_WORKS, "",
		      ANY_OF(w, SCHEDULE(",\"" LABEL_SCHEDULE_LATE "\":\"1s\""),
			     SCHEDULE(",\"" LABEL_SCHEDULE_OVERLAP
				      "\":\"replace\"")));
}

/* ---- routes -------------------------------------------------------------- */

const char *
incidents_deploy_route(struct world *w)
{
	return deploy(w, CONDUCT_WORKS, "", ROUTE(""));
}

static const char *
break_proxy(struct world *w)
{
	routes_set_fault(w->hosts, PROXY_FAILS);
	return incidents_deploy_route(w) != NULL ? w->hosts->name : NULL;
}

static const char *
close_port(struct world *w)
{
	for (int i = 0; i < w->host_count; i++)
		routes_set_fault(&w->hosts[i], PROXY_IS_REFUSED);
	return incidents_deploy_route(w);
}

/* The other proxies reach the task. */
static const char *
cut_off_proxy(struct world *w)
{
	if (w->host_count < 3)
		return NULL;
	routes_set_fault(w->hosts, PROXY_IS_REFUSED);
	return incidents_deploy_route(w);
}

static const char *
forget_login(struct world *w)
{
	return deploy(w, CONDUCT_WORKS, "",
		      ROUTE(",\"Forward\":\"http://login:80/\""));
}

const struct incident common_incidents[] = {
	{ "majority-at-risk", lose_manager },
	{ "no-leader", lose_majority },
	{ "host-down", lose_worker },
	{ "disk-full", fill_disk },
	{ "too-few-replicas", run_nothing },
	{ "too-few-replicas", end_early },
	{ "update-paused", pause_update },
	{ "update-rolled-back", undo_update },
	{ "update-stuck", block_update },
	{ "job-failed", fail_job },
	{ "job-missed", hang_job },
	{ "proxy-failing", break_proxy },
	{ "route-broken", close_port },
	{ "route-broken", forget_login },
	{ "task-unreachable", cut_off_proxy },
	{ "host-unfit", checks_spoil_host },
	{ "port-blocked", checks_block_ports },
	{ "clock-wrong", checks_set_clock },
	{ 0 },
};
