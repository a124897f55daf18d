/* naming.c - see naming.h. The defaults are Docker's. */
#include "core/model/naming.h"

#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/image/pin.h"
#include "core/model/schedule.h"

#define RESTART_DELAY_NS (5 * NS_PER_S)
#define STOP_GRACE_NS (10 * NS_PER_S)
#define MONITOR_NS (5 * NS_PER_S)

const char *
task_name(const struct task *t, struct arena *a)
{
	if (!str_empty(t->name))
		return arena_strdup(a, t->name);
	if (t->slot == 0)
		return arena_printf(a, "%s.%s.%s", str_or(t->service_name, ""),
				    str_or(t->node_id, ""),
				    str_or(t->head.id, ""));
	return arena_printf(a, "%s.%llu.%s", str_or(t->service_name, ""),
			    (unsigned long long)t->slot,
			    str_or(t->head.id, ""));
}

const char *
node_name(const struct node_object *n)
{
	return str_or(n->description.hostname, n->head.id);
}

const char *
network_name_on(const char *node_id, const char *name, struct arena *a)
{
	return arena_printf(a, "%s/%s", node_id, str_or(name, ""));
}

enum restart_condition
restart_condition_of(const struct task_spec *s)
{
	if (s->restart == NULL || s->restart->condition == 0)
		return RESTART_ANY;
	return (enum restart_condition)s->restart->condition;
}

int64_t
restart_delay_ns(const struct task_spec *s)
{
	if (s->restart == NULL || !s->restart->delay_ns.set)
		return RESTART_DELAY_NS;
	return s->restart->delay_ns.v;
}

int64_t
task_stop_grace_ns(const struct task *t)
{
	return t->stop_timeout_ns.set ? t->stop_timeout_ns.v
				      : stop_grace_ns(&t->spec);
}

int64_t
stop_grace_ns(const struct task_spec *s)
{
	if (s->container == NULL || !s->container->stop_grace_period_ns.set)
		return STOP_GRACE_NS;
	return s->container->stop_grace_period_ns.v;
}

uint64_t
service_replicas(const struct service_spec *s)
{
	if (s->mode.replicated == NULL || !s->mode.replicated->replicas.set)
		return 1;
	return s->mode.replicated->replicas.v;
}

uint64_t
job_concurrent(const struct service_spec *s)
{
	const struct replicated_job_mode *m = s->mode.replicated_job;

	return m == NULL || !m->max_concurrent.set ? 1 : m->max_concurrent.v;
}

uint64_t
job_completions(const struct service_spec *s)
{
	const struct replicated_job_mode *m = s->mode.replicated_job;

	return m == NULL || !m->total_completions.set ? job_concurrent(s)
						      : m->total_completions.v;
}

enum mode
mode_of(const struct service_spec *s)
{
	if (s->mode.replicated_job != NULL)
		return MODE_REPLICATED_JOB;
	if (s->mode.global_job != NULL)
		return MODE_GLOBAL_JOB;
	return s->mode.global != NULL ? MODE_GLOBAL : MODE_REPLICATED;
}

bool
mode_is_job(enum mode mode)
{
	return mode == MODE_REPLICATED_JOB || mode == MODE_GLOBAL_JOB;
}

bool
mode_is_per_node(enum mode mode)
{
	switch (mode) {
	case MODE_REPLICATED:
	case MODE_REPLICATED_JOB:
		return false;
	case MODE_GLOBAL:
	case MODE_GLOBAL_JOB:
		return true;
	}
	unreachable();
}

/* Returns whether b has every port of a. */
static bool
has_ports(const struct endpoint_spec *a, const struct endpoint_spec *b)
{
	for (uint32_t i = 0; i < a->ports.count; i++) {
		uint32_t k = 0;

		while (k < b->ports.count &&
		       !model_equal(&port_config_type, &a->ports.v[i],
				    &b->ports.v[k]))
			k++;
		if (k == b->ports.count)
			return false;
	}
	return true;
}

bool
endpoint_spec_same(const struct endpoint_spec *a, const struct endpoint_spec *b)
{
	static const struct endpoint_spec none = { .mode = ENDPOINT_VIP };

	if (a == NULL)
		a = &none;
	if (b == NULL)
		b = &none;
	if (model_equal(&endpoint_spec_type, a, b))
		return true;
	return a->mode == b->mode && a->ports.count == b->ports.count &&
	       has_ports(a, b) && has_ports(b, a) && routes_same_ports(a, b);
}

bool
task_state_ended(int state)
{
	return state > TASK_RUNNING;
}

bool
task_is_wanted(const struct task *t)
{
	return t->desired_state <= TASK_COMPLETE;
}

bool
task_is_current(const struct service *s, const struct task *t)
{
	if (s->job != NULL)
		return t->job_iteration != NULL &&
		       t->job_iteration->index == s->job->iteration.index;
	if (s->spec_version == t->spec_version)
		return true;
	return model_equal(&task_spec_type, &s->spec.task, &t->spec) &&
	       endpoint_spec_same(s->spec.endpoint, t->endpoint) &&
	       image_pin_agrees(s->pin, image_pin_of(t));
}

/* ---- defaults ------------------------------------------------------------ */

static void
default_restart(struct task_spec *s, struct arena *a)
{
	struct restart_policy *r = s->restart;

	if (r == NULL)
		r = s->restart = arena_alloc(a, sizeof(*r));
	if (r->condition == 0)
		r->condition = RESTART_ANY;
	if (!r->delay_ns.set)
		r->delay_ns = (struct opt_i64){ true, RESTART_DELAY_NS };
	if (!r->max_attempts.set)
		r->max_attempts.set = true;
}

static void
default_update(struct update_config **u, struct arena *a)
{
	if (*u == NULL) {
		*u = arena_alloc(a, sizeof(**u));
		(*u)->parallelism = 1;
	}
	if ((*u)->failure_action == 0)
		(*u)->failure_action = FAILURE_PAUSE;
	if ((*u)->monitor_ns == 0)
		(*u)->monitor_ns = MONITOR_NS;
	if ((*u)->order == 0)
		(*u)->order = ORDER_STOP_FIRST;
}

static void
default_container(struct container_spec *c, struct arena *a)
{
	if (c == NULL)
		return;
	if (!c->stop_grace_period_ns.set)
		c->stop_grace_period_ns =
			(struct opt_i64){ true, STOP_GRACE_NS };
	if (c->dns == NULL)
		c->dns = arena_alloc(a, sizeof(*c->dns));
}

void
mode_complete(struct service_mode *m, struct arena *a)
{
	if (m->replicated == NULL && m->global == NULL &&
	    m->replicated_job == NULL && m->global_job == NULL)
		m->replicated = arena_alloc(a, sizeof(*m->replicated));
	if (m->replicated != NULL && !m->replicated->replicas.set)
		m->replicated->replicas = (struct opt_u64){ true, 1 };
	if (m->replicated_job != NULL) {
		struct service_spec s = { .mode = *m };

		m->replicated_job->total_completions =
			(struct opt_u64){ true, job_completions(&s) };
		m->replicated_job->max_concurrent =
			(struct opt_u64){ true, job_concurrent(&s) };
	}
}

void
service_spec_with_defaults(const struct service_spec *s, struct arena *a,
			   struct service_spec *ret)
{
	model_copy(&service_spec_type, s, a, ret);
	default_container(ret->task.container, a);
	if (ret->task.resources == NULL)
		ret->task.resources =
			arena_alloc(a, sizeof(*ret->task.resources));
	if (ret->task.placement == NULL)
		ret->task.placement =
			arena_alloc(a, sizeof(*ret->task.placement));
	ret->task.restart = schedule_restart(ret, a);
	default_restart(&ret->task, a);
	mode_complete(&ret->mode, a);
	default_update(&ret->update, a);
	default_update(&ret->rollback, a);
	if (ret->endpoint == NULL)
		ret->endpoint = arena_alloc(a, sizeof(*ret->endpoint));
	if (ret->endpoint->mode == 0)
		ret->endpoint->mode = ENDPOINT_VIP;
}

bool
node_gossip_addr(const struct node_object *o, char ret[NODE_ADDR_MAX])
{
	const char *ip = str_or(o->status.addr, "");

	if (*ip == '\0' || strlen(ip) >= IP_TEXT_MAX || o->gossip_port == 0 ||
	    o->gossip_port > UINT16_MAX)
		return false;
	(void)snprintf(ret, NODE_ADDR_MAX,
		       strchr(ip, ':') != NULL ? "[%s]:%u" : "%s:%u", ip,
		       (unsigned)o->gossip_port);
	return true;
}

const char *
arch_name(const char *machine)
{
	static const char *const words[][2] = {
		{ "x86_64", "amd64" }, { "aarch64", "arm64" },
		{ "armv7l", "arm" },   { "i686", "386" },
		{ "i386", "386" },     { "x86-64", "amd64" },
		{ "armhf", "arm" },
	};

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (str_eq(machine, words[i][0]))
			return words[i][1];
	return str_or(machine, "");
}

bool
path_is_docker_socket(const char *path)
{
	return str_eq(path, "/var/run/docker.sock") ||
	       str_eq(path, "/run/docker.sock");
}

void
container_words(const struct container_spec *c, struct strings *entrypoint,
		struct strings *cmd)
{
	bool removes = c->command.count == 1 && str_empty(c->command.v[0]);

	if (removes)
		*entrypoint = (struct strings){ 0 };
	else if (c->command.count > 0)
		*entrypoint = c->command;
	if (c->args.count > 0 || (c->command.count > 0 && !removes))
		*cmd = c->args;
}

bool
container_has_check(const struct container_spec *c)
{
	return c != NULL && c->healthcheck != NULL &&
	       c->healthcheck->test.count > 0 &&
	       !str_eq(c->healthcheck->test.v[0], "NONE");
}
