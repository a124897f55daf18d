/* checklist_items.c - the checklist's items about managers, services and
 * standbys. */
#include "core/api/problems/checklist.h"
#include "core/base/str.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/traffic.h"
#include "core/model/compose_names.h"
#include "core/model/follower.h"
#include "core/model/host/encryption.h"
#include "core/model/naming.h"
#include "core/model/stack/protect.h"

#define MANAGERS_MIN 3

bool
is_missing_managers(const struct audit *au, struct unmet_item *ret)
{
	unsigned managers = 0;
	struct strings workers = { 0 };

	state_each (struct node_object, n, au->env->state, OBJECT_NODE) {
		if (n->role == ROLE_MANAGER && n->spec.role == ROLE_MANAGER)
			managers++;
		else if (n->status.state == NODE_READY)
			checklist_add(
				au, &workers,
				str_or(n->description.hostname, n->head.id));
	}
	if (managers >= MANAGERS_MIN)
		return false;
	ret->text = arena_printf(au->a,
				 "the cluster has %s, no tasks can be "
				 "rescheduled and nothing can be changed",
				 managers == 2 ? "two managers: if one fails"
					       : "one manager: if it fails");
	if (managers + workers.count < MANAGERS_MIN)
		ret->remedy =
			"swarm node add --manager HOST, until there are three; "
			"with --witness, a small machine is enough";
	else if (managers == 2)
		ret->remedy =
			arena_printf(au->a, "swarm node promote %s",
				     checklist_argument(&workers, "WORKER"));
	else
		ret->remedy = "swarm node promote WORKER WORKER";
	return true;
}

bool
is_missing_encryption(const struct audit *au, struct unmet_item *ret)
{
	ret->text = ENCRYPTION_EXPOSED_TEXT;
	ret->remedy = ENCRYPTION_REMEDY;
	return traffic_of(au->env->state) == TRAFFIC_EXPOSED;
}

/* ---- services ------------------------------------------------------------ */

static bool
takes_requests(const struct audit *au, const struct service *s)
{
	const struct endpoint_spec *e = s->spec.endpoint;

	return !mode_is_job(mode_of(&s->spec)) && e != NULL &&
	       (e->ports.count > 0 || routes_ports(e, au->a).count > 0);
}

/* A second replica would begin with other data, or write to the same files. */
static bool
keeps_data(const struct audit *au, const struct service *s)
{
	const struct sources all = sources_of(s, &s->spec.task, au->a);
	const struct task_span tasks =
		state_tasks_of_service(au->env->state, s->head.id);
	bool ret = false;

	for (uint32_t i = 0; i < all.count; i++)
		ret |= all.v[i].writes && all.v[i].may_tie;
	for (size_t i = 0; i < tasks.count; i++)
		ret |= tasks.v[i]->status.unnamed.count > 0;
	return ret;
}

static bool
is_single(const struct audit *au, const struct service *s)
{
	return takes_requests(au, s) && mode_of(&s->spec) == MODE_REPLICATED &&
	       service_replicas(&s->spec) == 1 &&
	       follower_owner(&s->spec.task) == NULL && !keeps_data(au, s);
}

/* The image's health check shows only in a task that runs. */
static bool
is_unchecked(const struct audit *au, const struct service *s)
{
	const struct healthcheck *h = s->spec.task.container->healthcheck;
	const struct task_span tasks =
		state_tasks_of_service(au->env->state, s->head.id);
	bool ret = false;

	if (!takes_requests(au, s) || (h != NULL && h->test.count > 0))
		return false;
	for (size_t i = 0; i < tasks.count; i++)
		ret |= tasks.v[i]->status.state == TASK_RUNNING &&
		       task_is_wanted(tasks.v[i]) &&
		       str_empty(tasks.v[i]->status.health);
	return ret;
}

static bool
is_unlimited(const struct audit *au, const struct service *s)
{
	const struct resource_requirements *r = s->spec.task.resources;

	(void)au;
	return r == NULL || r->limits == NULL || r->limits->memory_bytes <= 0;
}

/* A checklist item that is evaluated separately for each service. */
struct service_item {
	bool (*is_unmet)(const struct audit *au, const struct service *s);
	const char *text;	/* follows "the service NAME has" */
	const char *flag, *key; /* of "service update", and of compose files */
};

static bool
any_service_fails(const struct audit *au, const struct service_item *item,
		  struct unmet_item *ret)
{
	struct strings names = { 0 };
	bool in_stack = false;

	state_each (struct service, s, au->env->state, OBJECT_SERVICE) {
		if (s->spec.task.container == NULL || !checklist_counts(s) ||
		    !item->is_unmet(au, s))
			continue;
		checklist_add(au, &names, s->spec.name);
		in_stack |= kvs_get(&s->spec.labels, STACK_LABEL) != NULL;
	}
	ret->text = arena_printf(au->a, "%s %s",
				 checklist_subject(au, "service", &names),
				 item->text);
	ret->remedy =
		arena_printf(au->a, "swarm service update %s %s%s%s",
			     item->flag, checklist_argument(&names, "SERVICE"),
			     in_stack ? "; to make it permanent, set this in "
					"the compose file: "
				      : "",
			     in_stack ? item->key : "");
	return names.count > 0;
}

bool
is_missing_replicas(const struct audit *au, struct unmet_item *ret)
{
	static const struct service_item item = {
		is_single,
		"only one replica: requests wait or fail while it is being "
		"replaced",
		"--replicas 2", "deploy.replicas"
	};

	return any_service_fails(au, &item, ret);
}

bool
is_missing_health_checks(const struct audit *au, struct unmet_item *ret)
{
	static const struct service_item item = {
		is_unchecked,
		"no health check: a task that hangs is not replaced",
		"--health-cmd COMMAND", "healthcheck"
	};

	return any_service_fails(au, &item, ret);
}

bool
is_missing_memory_limits(const struct audit *au, struct unmet_item *ret)
{
	static const struct service_item item = {
		is_unlimited,
		"no memory limit: a memory leak can affect the whole host",
		"--limit-memory SIZE", "deploy.resources.limits.memory"
	};

	return any_service_fails(au, &item, ret);
}

/* ---- standbys ------------------------------------------------------------ */

static bool
is_of_project(struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct source *src = claim_source(v, o, &o->claims.v[i]);

		if (src != NULL && src->in_project && src->writes)
			return true;
	}
	return false;
}

/* A standby that a label asks for and that does not exist is a problem. */
static bool
is_missing_standby(struct homes_view *v, const struct volume_object *o)
{
	struct standby_group g;
	const char *why;

	if (o->kind != VOLUME_PLAIN)
		return o->kind == VOLUME_FOLDER && is_of_project(v, o);
	if (kvs_get(&o->labels, LABEL_STANDBY) != NULL)
		return false;
	return !standbys_group(v, o, &g) || g.wants.standbys == 0 ||
	       (g.wants.is_implied &&
		takeover_choose(v, &g, TAKEOVER_BY_USER, NULL, &why).n == NULL);
}

bool
is_missing_standbys(const struct audit *au, struct unmet_item *ret)
{
	const struct volumes data = checklist_data(au);
	struct strings names = { 0 }, services = { 0 };
	bool in_stack = false, wants_standby = true;

	for (uint32_t i = 0; i < data.count; i++) {
		const struct service *s = claims_waiting(au->homes, data.v[i]);

		if (s == NULL || !is_missing_standby(au->homes, data.v[i]))
			continue;
		checklist_add(au, &names, data.v[i]->name);
		checklist_add(au, &services, s->spec.name);
		in_stack |= claims_stack(au->homes, data.v[i]) != NULL;
		wants_standby &= protection_of(&data.v[i]->labels).standbys > 0;
	}
	ret->text = arena_printf(au->a,
				 "%s no standby: if the host fails, services "
				 "stay down until it returns",
				 checklist_subject(au, "volume", &names));
	ret->remedy =
		in_stack ? "add \"" PROTECT_KEY
			   ": true\" to the compose file and run: swarm "
			   "compose up -d; it "
			   "reports anything that prevents a standby"
			 : arena_printf(
				   au->a,
				   "swarm service update --mount-add "
				   "MOUNT,volume-label=" LABEL_STANDBY
				   "=1 %s, where MOUNT is its --mount",
				   checklist_argument(&services, "SERVICE"));
	if (wants_standby)
		ret->remedy =
			state_count(au->homes->state, OBJECT_NODE) == 1
				? "a standby needs another host: swarm node "
				  "add "
				  "--manager HOST HOST"
				: "\"swarm status STACK\" says what prevents a "
				  "standby";
	return names.count > 0;
}
