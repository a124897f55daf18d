/* monitor.c - the rules "unlisted" and "all well" of problems.h. */
#include <string.h>

#include "core/codec/fields.h"
#include "core/manager/controllers.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "test/sim/problems/problems.h"

#define READ_US US_PER_S
#define LISTED_S 100
#define INCIDENTS_MAX 64

/* clang-format off */
#define THIS struct problem_list
LOCAL_TYPE(problem_list, "Problems",
	LIST(all, "All", 1, 0, problem));
#undef THIS
/* clang-format on */

/* ---- reading ------------------------------------------------------------- */

static void
on_list(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	struct monitor *m = w->monitor;
	owned(buf_fini) struct buf text = { 0 };
	const struct host *h = ctx;
	struct err e;

	(void)arg;
	m->request = 0;
	if (a->status != 200)
		return;
	buf_printf(&text, "{\"All\":%.*s}", (int)a->len, a->body);
	if (!str_eq(buf_cstr(&text), m->text)) {
		m->text = arena_strdup(&w->arena, buf_cstr(&text));
		world_trace(w, "problems: %s", m->text);
		if (model_json_read(&problem_list_type, text.p, text.len,
				    &w->arena, &m->last, &e) < 0)
			world_fail(w, "the problems are malformed: %s", e.msg);
	}
	m->read_us = m->asked_us;
	if (w->receivers != NULL && node_state(h->node) != NULL)
		receivers_note_list(w, node_state(h->node));
}

static void
on_read(struct world *w, void *ctx, uint64_t arg)
{
	struct monitor *m = w->monitor;
	struct host *h = admin_leader(w);

	for (int i = 0; i < w->host_count && h == NULL; i++)
		if (host_answers(&w->hosts[i]) &&
		    admin_is_manager(&w->hosts[i]))
			h = &w->hosts[i];
	if (h != NULL && m->request == 0) {
		m->asked_us = w->us;
		m->request = w->next_request + 1;
		(void)ask(h, &(struct question){ OP_SWARM_PROBLEMS,
						 .fn = on_list, .ctx = h });
	}
	world_at(w, NULL, w->us + READ_US, on_read, ctx, arg);
}

static void
init(struct world *w)
{
	w->monitor = arena_alloc(&w->arena, sizeof(*w->monitor));
	on_read(w, NULL, 0);
}

static bool
is_listed(const struct world *w, const char *kind, const char *name)
{
	for (uint32_t i = 0; i < w->monitor->last.all.count; i++) {
		const struct problem *p = &w->monitor->last.all.v[i];

		if (str_starts(p->kind, kind) && str_eq(p->name, name))
			return true;
	}
	return false;
}

/* ---- at rest ------------------------------------------------------------- */

struct census {
	uint64_t running, idle; /* wanted tasks with and without a container */
	uint64_t outdated;	/* wanted tasks of another spec */
	bool waits_for_service;
};

static struct census
census_of(struct world *w, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(user_tables(w), s->head.id);
	struct census c = { 0 };

	for (size_t i = 0; i < all.count; i++) {
		bool runs = false;

		if (!task_is_wanted(all.v[i]))
			continue;
		for (int k = 0; k < w->host_count; k++)
			runs |= runner_running(&w->hosts[k],
					       all.v[i]->head.id) != 0;
		c.running += runs;
		c.idle += !runs;
		c.outdated +=
			!controllers_is_current(user_tables(w), s, all.v[i]);
		c.waits_for_service |= task_waits_for_service(all.v[i]);
	}
	return c;
}

static bool
is_missing_containers(struct world *w, const struct service *s)
{
	return mode_of(&s->spec) == MODE_REPLICATED && s->stopped_at == 0 &&
	       census_of(w, s).running < service_replicas(&s->spec);
}

static bool
service_has(struct world *w, const struct service *s, const char *kind)
{
	if (str_eq(kind, "update-stuck") && update_wait(s) != NULL &&
	    census_of(w, s).outdated > 0)
		return true;
	if (str_eq(kind, "too-few-replicas") || str_eq(kind, "update-stuck"))
		return is_missing_containers(w, s) || census_of(w, s).idle > 0;
	if (str_eq(kind, "update-paused"))
		return update_is_paused(s);
	if (str_eq(kind, "update-rolled-back"))
		return update_was_undone(s);
	return str_starts(kind, "job-") && s->job != NULL;
}

static bool
has_reason(struct world *w, const struct problem *p)
{
	const struct service *s =
		state_get(user_tables(w), OBJECT_SERVICE, p->id);

	if (s != NULL)
		return service_has(w, s, p->kind);
	for (int i = 0; i < w->host_count; i++) {
		if (!str_eq(p->name, w->hosts[i].name))
			continue;
		if (str_eq(p->kind, PROBLEM_DISK_NEARLY_FULL))
			return w->hosts[i].is_crowded;
		if (str_eq(p->kind, "proxy-crashed"))
			return w->hosts[i].had_crash;
	}
	return str_eq(p->type, object_type_name(OBJECT_VOLUME)) ||
	       str_eq(p->type, object_type_name(OBJECT_SERIES));
}

/* A task may wait for another service for ten minutes. */
static const char *
verdict(struct world *w)
{
	const struct object_span all =
		state_all(user_tables(w), OBJECT_SERVICE);
	const struct monitor *m = w->monitor;

	if (m->read_us + READ_US < w->us)
		return "the problems cannot be read";
	for (uint32_t i = 0; i < m->last.all.count; i++) {
		const struct problem *p = &m->last.all.v[i];

		if (!has_reason(w, p))
			return FORMAT(w, "all well: but %s has %s: %s", p->name,
				      p->kind, p->cause);
	}
	for (size_t i = 0; i < all.count; i++) {
		const struct service *s = all.v[i];

		if (is_missing_containers(w, s) &&
		    !census_of(w, s).waits_for_service &&
		    !is_listed(w, "", s->spec.name))
			return FORMAT(w, "unlisted: %s lacks containers",
				      s->spec.name);
	}
	return NULL;
}

static const char *
rest(struct world *w)
{
	if (user_find(w, OBJECT_SERVICE, PATIENT) == NULL)
		return NULL;
	user_send(w, OP_SERVICE_REMOVE, PATIENT, NULL);
	return "a service cannot be removed";
}

/* ---- incidents ---------------------------------------------------------- */

static const struct incident *
some_incident(struct world *w)
{
	const struct incident *all[INCIDENTS_MAX];
	const struct model *m;
	size_t count = 0;

	for (size_t i = 0; (m = models_at(w, i)) != NULL; i++)
		for (const struct incident *h = m->incidents;
		     h != NULL && h->kind != NULL && count < INCIDENTS_MAX; h++)
			all[count++] = h;
	return all[dice(w, count)];
}

static void
trial(struct world *w)
{
	const struct incident *incident = some_incident(w);
	const char *name;

	world_trace(w, "harm: %s", incident->kind);
	name = incident->begin(w);
	if (name == NULL)
		return;
	w->monitor->is_affected = true;
	for (int s = 0; !w->failed && !is_listed(w, incident->kind, name);
	     s++) {
		if (s == LISTED_S)
			world_fail(w, "unlisted: %s of %s", incident->kind,
				   name);
		world_run(w, w->us + US_PER_S);
	}
	user_send(w, OP_ROUTE_LIST, NULL, NULL);
	user_send(w, OP_PROMISE_LIST, NULL, NULL);
	if (w->receivers != NULL)
		world_run(w, w->us + (AFTER_MAX_S + NOTICE_S + 2) * US_PER_S);
}

static void
heal(struct world *w)
{
	w->monitor->is_affected = false;
	for (int i = 0; i < w->host_count; i++) {
		routes_set_fault(&w->hosts[i], PROXY_WORKS);
		w->hosts[i].fault = HOST_WORKS;
	}
}

static void
call_doctor(struct world *w)
{
	static const struct question doctor = {
		OP_SWARM_DOCTOR, .query = { { "production", "1" } },
		.query_count = 1
	};

	if (dice(w, 2) != 0)
		user_send(w, OP_PROMISE_LIST, NULL, NULL);
	else if (admin_leader(w) != NULL)
		(void)ask(admin_leader(w), &doctor);
}

static void (*const commands[])(struct world *w) = { call_doctor, NULL };

const struct model problem_model = {
	.feature = WITH_PROBLEMS,
	.init = init,
	.commands = commands,
	.every_ms = 20000,
	.note_task = incidents_note_task,
	.heal = heal,
	.rest = rest,
	.verdict = verdict,
	.trial = trial,
	.incidents = common_incidents,
};
