/*
 * wait.c - waits until all services of a stack have converged; see stack.h. It
 * evaluates them itself only if the leader has no record to follow: after a
 * start or restart, or if no specification was changed. All services are
 * watched concurrently, so the first failure ends the wait.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/reason/old.h"
#include "core/model/status.h"
#include "core/progress/progress_view.h"
#include "core/progress/remains.h"
#include "net/cli/service/route_wait.h"
#include "net/cli/service/routes.h"
#include "net/cli/stack/follow.h"
#include "net/cli/stack/report.h"
#include "net/cli/stack/stack.h"
#include "net/cli/service/runs.h"
#include "net/cli/volume/warnings.h"
#include "net/cli/wait.h"
#include "net/cli/service/image_wait.h"

/* How long an error may last, such as a network without a subnet, before it is
 * shown. */
#define PASSING_NS NS_PER_S
/* The progress of a pull is an "error" that changes all the time. */
#define SAY_AGAIN_NS (10 * NS_PER_S)
/* A host tries a port that was in use again every second. */
#define FAULT_NS (3 * NS_PER_S)
#define ID_SHOWN 12 /* characters, as in ps */

struct member {
	const char *id, *name;
	const char *next; /* the times of a job with a schedule; else NULL */
	bool changed;	  /* by this deployment */
	bool is_stopped;
	bool has_to_complete; /* another service waits for that */
	bool undone; /* an earlier update was rolled back: no failure */
	struct progress_clock clock;
	enum progress_state state;
	uint64_t wanted, running;
	const char *err;   /* of one of its tasks, or "" */
	int64_t err_since; /* 0: there is none */
	const char *needs; /* in this look: the service it waits for, or NULL */
	const char *said;  /* the last line about it */
	int64_t said_at;
	const char *done_word;
};

struct stack_watch {
	struct wait wait;
	const struct strings *warnings;	      /* that were printed already */
	const struct stack_changes *deployed; /* NULL: it is no deployment */
	const char *name;
	uint64_t entry; /* of the history; 0: there is none */
	const char *services_path, *tasks_path;
	struct member *v;
	uint32_t count;
	struct route_wait routes;
	struct image_wait images;
	int64_t fault_since; /* see poll_faults() */
	bool show;
	bool is_brief; /* as in struct follow_style */
	bool is_start; /* no spec was changed, and no service may be stopped */
	bool is_up;    /* its summary has the routes */
	bool is_plain; /* no script waits for the word "converged" */
};

/* ---- requests -------------------------------------------------------- */

static int
ask(struct stack_watch *w, struct arena *a, struct service_list *services,
    struct task_list *tasks, struct err *e)
{
	struct buf body = { 0 };
	int r = cli_ask(w->wait.cli, "GET", w->services_path, NULL, &body, e);

	if (r == 0)
		r = model_json_read_list(&service_type, body.p, body.len, a,
					 services, e);
	buf_clear(&body);
	if (r == 0)
		r = cli_ask(w->wait.cli, "GET", w->tasks_path, NULL, &body, e);
	if (r == 0)
		r = model_json_read_list(&task_type, body.p, body.len, a, tasks,
					 e);
	buf_fini(&body);
	return r;
}

/* ---- evaluation ------------------------------------------------------ */

static int
by_id(const void *x, const void *y)
{
	const struct service *a = x, *b = y;

	return strcmp(str_or(a->head.id, ""), str_or(b->head.id, ""));
}

static int
by_service(const void *x, const void *y)
{
	const struct task *a = x, *b = y;

	return strcmp(str_or(a->service_id, ""), str_or(b->service_id, ""));
}

/* These two need sorted lists. */
static const struct service *
find_service(const struct service_list *all, const char *id)
{
	size_t at = sorted_place(all->count, i,
				 strcmp(str_or(all->v[i].head.id, ""), id) < 0);

	return at < all->count && str_eq(all->v[at].head.id, id) ? &all->v[at]
								 : NULL;
}

static struct task_list
tasks_of(const struct task_list *all, const char *id)
{
	size_t first =
		sorted_place(all->count, i,
			     strcmp(str_or(all->v[i].service_id, ""), id) < 0);
	struct task_list ret = { .v = first < all->count ? all->v + first
							 : NULL };

	while (first + ret.count < all->count &&
	       str_eq(ret.v[ret.count].service_id, id))
		ret.count++;
	return ret;
}

/* Returns the service that m waits for, if that has not converged; or NULL. */
static const struct member *
awaited_by(const struct stack_watch *w, const struct member *m)
{
	const char *name = str_empty(m->err) ? NULL : m->needs;

	for (uint32_t i = 0; name != NULL && i < w->count; i++)
		if (w->v[i].state != PROGRESS_DONE &&
		    str_eq(w->v[i].name, name))
			return &w->v[i];
	return NULL;
}

/* Returns the service that holds m up, which may be m itself. */
static const struct member *
cause_of(const struct stack_watch *w, const struct member *m)
{
	for (uint32_t i = 0; i < w->count && awaited_by(w, m) != NULL; i++)
		m = awaited_by(w, m);
	return m;
}

/* Returns whether another service has not converged, for another cause than m.
 */
static bool
others_wait(const struct stack_watch *w, const struct member *m)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (w->v[i].state != PROGRESS_DONE &&
		    cause_of(w, &w->v[i]) != m)
			return true;
	return false;
}

static const char *
first_error(const struct progress_view *v)
{
	for (uint32_t i = 0; i < v->bar_count; i++)
		if (!str_empty(v->bars[i].err))
			return v->bars[i].err;
	return "";
}

/* Returns "shop_web.1", or the task's ID if it is not in the list. */
static const char *
name_of(const struct service *s, const struct task_list *tasks, const char *id,
	struct arena *a)
{
	for (uint32_t i = 0; i < tasks->count; i++) {
		const struct task *t = &tasks->v[i];

		if (t->slot != 0 && str_eq(t->head.id, id))
			return arena_printf(a, "%s.%llu", s->spec.name,
					    (unsigned long long)t->slot);
	}
	return arena_printf(a, "task %.*s", ID_SHOWN, id);
}

/* Returns a sentence for the message of a failed update, or else why. */
static const char *
sentence(const struct service *s, const struct task_list *tasks,
	 const char *why, struct arena *a)
{
	struct update_failure f;
	const char *what;

	if (!update_failure_of(s, &f) ||
	    !str_ends(why, str_or(s->update_status->message, "")))
		return why;
	what = s->update_status->state == UPDATE_PAUSED ? "the update is paused"
	       : s->update_status->state == UPDATE_ROLLBACK_PAUSED
		       ? "the rollback is paused"
		       : "the update was rolled back";
	return arena_printf(a,
			    "%s, because %s failed: %s; see: swarm service "
			    "%s %s",
			    what, name_of(s, tasks, f.task_id, a), f.text,
			    old_says(f.text, PHRASE_NON_ZERO_EXIT) ? "logs"
								   : "ps",
			    s->spec.name);
}

static bool
is_awaited(const struct stack_watch *w, const struct member *m,
	   const struct service_list *all, struct arena *a)
{
	const char *stack = arena_printf(a, "%s_", w->name);
	const char *need = arena_printf(
		a, ",%s:service_completed_successfully",
		m->name + (str_starts(m->name, stack) ? strlen(stack) : 0));

	for (uint32_t i = 0; i < all->count; i++) {
		const char *needs =
			kvs_get(&all->v[i].spec.labels, STACK_DEPENDS_LABEL);

		if (strstr(arena_printf(a, ",%s", str_or(needs, "")), need) !=
		    NULL)
			return true;
	}
	return false;
}

/* Returns why the service will not converge, or NULL. */
static const char *
judge(struct stack_watch *w, struct member *m, const struct service *s,
      struct task_list *tasks, struct arena *a)
{
	int64_t now = w->wait.now_ns;
	struct progress_view v;
	const char *text, *why;

	if (s == NULL)
		return "the service was removed";
	progress_look(s, tasks, a, &v);
	if (m->has_to_complete && !v.is_job && !v.is_stopped &&
	    restart_condition_of(&s->spec.task) != RESTART_ANY)
		v.running = v.outcome.completed;
	m->is_stopped = v.is_stopped;
	if (v.is_stopped && w->is_start)
		return "the service was stopped again";
	if (m->state == 0 && (!m->changed || w->is_start))
		m->undone = v.undone;
	v.undone &= !m->undone;
	if (!m->changed)
		v.monitor_ns = 0;
	else if (w->is_start && v.running > 0)
		v.monitor_ns +=
			outcome_crash_ns(tasks->v, tasks->count,
					 w->wait.cli->clock_ns(w->wait.cli));
	/* With depends_on, tasks get a node only when the others run. */
	if (kvs_get(&s->spec.labels, STACK_DEPENDS_LABEL) != NULL &&
	    others_wait(w, m))
		v.outcome.waiting = NULL;
	m->state = progress_judge(&m->clock, &v, now, a, &text, &why);
	if (v.has_schedule && m->next == NULL)
		m->next = arena_strdup(&w->wait.kept,
				       runs_next_text(w->wait.cli, s->head.id));
	if (!str_eq(m->needs, v.awaited))
		m->needs = v.awaited != NULL
				   ? arena_strdup(&w->wait.kept, v.awaited)
				   : NULL;
	m->wanted = v.wanted;
	m->running = v.running;
	if (!str_eq(m->err, cli_clean(a, first_error(&v))))
		m->err =
			cli_clean(&w->wait.kept,
				  arena_strdup(&w->wait.kept, first_error(&v)));
	if (str_empty(m->err))
		m->err_since = 0;
	else if (m->err_since == 0)
		m->err_since = now;
	return why != NULL ? sentence(s, tasks, why, a) : NULL;
}

/* A failed dependency is never retried if this command did not include it.
 * Returns why m would therefore wait forever, or NULL. */
static const char *
judge_need(const struct stack_watch *w, const struct member *m,
	   const struct service_list *services, const struct task_list *all,
	   struct arena *a)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (m->state == PROGRESS_DONE || str_eq(w->v[i].name, m->needs))
			return NULL;
	for (uint32_t i = 0; m->needs != NULL && i < services->count; i++) {
		const struct service *s = &services->v[i];
		struct task_list tasks = tasks_of(all, s->head.id);
		struct progress_view v;

		if (!str_eq(s->spec.name, m->needs))
			continue;
		progress_look(s, &tasks, a, &v);
		if ((v.outcome.given_up > 0 || v.outcome.failure != NULL ||
		     v.outcome.old_failure != NULL) &&
		    v.running == 0)
			return arena_printf(
				a,
				"%s depends on %s, which has failed: deploy "
				"the whole stack, or roll it back",
				m->name, cli_clean(a, m->needs));
	}
	return NULL;
}

/* ---- output ---------------------------------------------------------- */

static const char *
line_of(const struct member *m, struct arena *a)
{
	const char *what = m->running < m->wanted
				   ? "waiting for tasks to run"
				   : "waiting for the update to finish";

	if (m->is_stopped)
		return arena_printf(a, "%s: stopped", m->name);
	if (m->next != NULL)
		return arena_printf(a, "%s: %s", m->name, m->next);
	if (m->state == PROGRESS_DONE)
		what = m->done_word;
	else if (!str_empty(m->err))
		what = m->err;
	else if (m->clock.stable_since != 0)
		what = "verifying that the tasks are stable";
	return arena_printf(a, "%s: %llu/%llu %s", m->name,
			    (unsigned long long)m->running,
			    (unsigned long long)m->wanted, what);
}

/* Returns whether the service has converged, or its tasks have a persistent
 * error. */
static bool
is_worth_a_line(const struct member *m, int64_t now)
{
	if (m->state == PROGRESS_DONE)
		return true;
	return m->err_since != 0 && now - m->err_since >= PASSING_NS &&
	       now - m->said_at >= SAY_AGAIN_NS;
}

/* Without a terminal: prints the lines that are new. */
static void
write_plain(struct stack_watch *w, struct arena *a)
{
	int64_t now = w->wait.now_ns;

	for (uint32_t i = 0; i < w->count; i++) {
		struct member *m = &w->v[i];
		const char *line = line_of(m, a);

		if (!is_worth_a_line(m, now) ||
		    (w->is_brief && m->state == PROGRESS_DONE &&
		     m->said == NULL) ||
		    str_eq(line, str_or(m->said, "")))
			continue;
		m->said = arena_strdup(&w->wait.kept, line);
		m->said_at = now;
		fprintf(w->wait.cli->out, "%s\n", line);
	}
}

/* The terminal may be too small, so services that have converged come last. */
static void
draw(struct stack_watch *w, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };

	for (int done = 0; done < (w->is_brief ? 1 : 2); done++)
		for (uint32_t i = 0; i < w->count; i++)
			if ((w->v[i].state == PROGRESS_DONE) == done)
				buf_printf(&text, "%s\n", line_of(&w->v[i], a));
	screen_show(&w->wait.screen, buf_cstr(&text), a);
}

static void
show(struct stack_watch *w, struct arena *a)
{
	if (w->show && w->wait.cli->out_tty)
		draw(w, a);
	else if (w->show)
		write_plain(w, a);
}

/* ---- watching -------------------------------------------------------- */

/* Returns a service that has not converged, if possible one without enough
 * tasks; NULL: all have. */
static const struct member *
find_open(const struct stack_watch *w)
{
	const struct member *ret = NULL;

	for (uint32_t i = 0; i < w->count; i++)
		if (w->v[i].state != PROGRESS_DONE &&
		    (ret == NULL || ret->clock.stable_since != 0))
			ret = &w->v[i];
	return ret != NULL ? cause_of(w, ret) : NULL;
}

static int
conclude(struct stack_watch *w, const struct member *failed, const char *why,
	 struct arena *a)
{
	const struct member *open = find_open(w);

	if (failed != NULL && str_starts(why, failed->name))
		return cli_fail(w->wait.cli, "%s", why);
	if (failed != NULL)
		return cli_fail(w->wait.cli, "%s: %s", failed->name, why);
	if (open == NULL)
		return CLI_OK;
	if (!w->wait.is_late)
		return WAIT_RUNNING;
	return cli_fail(
		w->wait.cli, "the stack is not ready after %lld seconds: %s",
		(long long)(w->wait.timeout_ns / NS_PER_S), line_of(open, a));
}

static void
put_remains(struct stack_watch *w, const struct service_list *services,
	    struct arena *a)
{
	struct remains r = { 0 };

	for (uint32_t i = 0; i < w->deployed->count; i++)
		remains_add(&r, &w->deployed->v[i],
			    find_service(services,
					 str_or(w->deployed->v[i].id, "")),
			    a);
	if (r.has_earlier && r.names.count > 0)
		(void)cli_fail(w->wait.cli, "%s",
			       remains_text(&r, NULL, w->name, a));
}

/* The leader decides, by the same rules. It also knows of other users' changes.
 * verdict is this command's own. */
static int
poll_entry(struct stack_watch *w, int verdict, struct err *e)
{
	struct stack_entry x = { 0 };
	const int r = stack_ask_entry(w->wait.cli, w->name, w->entry, &x, e);

	if (r < 0)
		return r;
	if (x.result == ENTRY_OVERTAKEN)
		return err_set(e, WAIT_FAILED,
			       "a newer change superseded this one before it "
			       "completed: %s",
			       x.why);
	if (verdict != CLI_OK || x.result == ENTRY_SUCCEEDED ||
	    x.result == ENTRY_UNTRIED)
		return verdict;
	if (x.result == ENTRY_FAILED)
		return err_set(e, WAIT_FAILED, "%s", x.why);
	if (!w->wait.is_late)
		return WAIT_RUNNING;
	return err_set(e, WAIT_FAILED,
		       "the managers have not confirmed the change within %lld "
		       "seconds: see \"swarm stack history %s\"",
		       (long long)(w->wait.timeout_ns / NS_PER_S), w->name);
}

static int
poll_routes(struct stack_watch *w, const struct service_list *services,
	    struct err *e)
{
	struct strings routed = { 0 };

	for (uint32_t i = 0; i < w->count; i++) {
		const struct service *s = find_service(services, w->v[i].id);

		if (routes_of(s->spec.endpoint).count > 0 && s->stopped_at == 0)
			*array_push(&routed, &w->wait.cli->arena) =
				s->spec.name;
	}
	return route_wait_poll(&w->routes, &w->wait, &routed, e);
}

static int
poll_images(struct stack_watch *w, struct err *e)
{
	struct strings ids = { 0 };

	for (uint32_t i = 0; i < w->count; i++)
		*array_push(&ids, &w->wait.cli->arena) = w->v[i].id;
	return image_wait_poll(&w->images, &w->wait, &ids, e);
}

static bool
have_ports(const struct service_list *services)
{
	for (uint32_t i = 0; i < services->count; i++)
		if (services->v[i].endpoint.ports.count > 0)
			return true;
	return false;
}

/* Fails if another program is using a port of the services. */
static int
poll_faults(struct stack_watch *w, struct err *e)
{
	struct deployment d = { 0 };
	const char *why = NULL;
	const int r = follow_ask_stack(w->wait.cli, w->name, &d, e);

	for (uint32_t i = 0; r == 0 && i < d.faults.count; i++)
		for (uint32_t k = 0; k < w->count; k++)
			if (str_eq(w->v[k].id, d.faults.v[i].id))
				why = d.faults.v[i].detail;
	if (why == NULL)
		return r < 0 ? r : CLI_OK;
	w->fault_since = w->fault_since ?: w->wait.now_ns;
	return w->wait.now_ns - w->fault_since < FAULT_NS
		       ? WAIT_RUNNING
		       : cli_fail(w->wait.cli, "%s", why);
}

static int
poll_stack(struct wait *wait, struct err *e)
{
	struct stack_watch *w = container_of(wait, struct stack_watch, wait);
	struct arena *a = &wait->cli->arena;
	struct service_list services = { 0 };
	struct task_list all = { 0 };
	const struct member *failed = NULL;
	const char *first = NULL;
	int r = ask(w, a, &services, &all, e);

	if (r < 0)
		return r;
	if (services.count > 1)
		qsort(services.v, services.count, sizeof(*services.v), by_id);
	if (all.count > 1)
		qsort(all.v, all.count, sizeof(*all.v), by_service);
	for (uint32_t i = 0; i < w->count; i++) {
		struct member *m = &w->v[i];
		struct task_list tasks = tasks_of(&all, m->id);
		const char *why;

		m->has_to_complete = (w->is_start || w->deployed != NULL) &&
				     is_awaited(w, m, &services, a);
		why = judge(w, m, find_service(&services, m->id), &tasks, a);
		why = why ?: judge_need(w, m, &services, &all, a);
		if (why != NULL &&
		    (failed == NULL || cause_of(w, failed) == m)) {
			failed = m;
			first = why;
		}
	}
	show(w, a);
	r = conclude(w, failed, first, a);
	if (r == CLI_FAILED && w->deployed != NULL)
		put_remains(w, &services, a);
	if (w->entry != 0 && (r == CLI_OK || r == WAIT_RUNNING))
		r = poll_entry(w, r, e);
	if (r == CLI_OK && !w->is_start)
		r = poll_images(w, e);
	if (r == CLI_OK)
		r = poll_routes(w, &services, e);
	if (r == CLI_OK && w->deployed != NULL && have_ports(&services))
		r = poll_faults(w, e);
	if (r < 0)
		return r;
	for (uint32_t i = 0; i < services.count; i++)
		warnings_print(w->wait.cli, &services.v[i], w->warnings);
	for (uint32_t i = 0;
	     w->show && !w->is_up && r == CLI_OK && i < w->count; i++)
		routes_print(w->wait.cli,
			     &find_service(&services, w->v[i].id)->spec);
	return r;
}

static void
choose_members(struct stack_watch *w, const struct stack_answer *answer)
{
	struct arena *a = &w->wait.cli->arena;

	w->v = arena_array(a, answer->changes.count, sizeof(*w->v));
	for (uint32_t i = 0; i < answer->changes.count; i++) {
		const struct stack_change *c = &answer->changes.v[i];

		if (str_eq(c->type, "service") && c->action != STACK_REMOVE)
			w->v[w->count++] = (struct member){
				.id = str_or(c->id, ""),
				.name = cli_clean(a, c->name),
				.changed = c->action != STACK_UNCHANGED,
				.err = "",
				.done_word =
					w->is_plain ? "ready" : "converged",
			};
	}
}

int
stack_wait(struct cli *cli, const struct stack_options *o, const char *name,
	   const struct stack_answer *answer, enum stack_wait_mode mode)
{
	const bool is_start = mode == AFTER_START;
	const char *current = "_up-to-date=true", *filters = NULL;
	const struct strings none = { 0 }, only = { &current, 1 };
	struct stack_watch w = {
		{ cli, poll_stack,
		  arena_printf(&cli->arena, "swarm stack ps %s", name),
		  .timeout_ns = o->timeout_ns },
		.warnings = &answer->warnings,
		.deployed = mode == AFTER_DEPLOYMENT ? &answer->changes : NULL,
		.name = name,
		.entry = answer->entry,
		.show = !o->is_quiet && (is_start || o->format == NULL),
		.is_brief =
			mode == AFTER_DEPLOYMENT && report_is_brief(o, answer),
		.is_start = is_start,
		.is_up = !o->lists_details,
		.is_plain = cli->out_tty || !str_starts(o->command, "stack "),
	};
	struct err e;

	if (!str_empty(answer->record))
		return follow_record(cli, name, answer,
				     (struct follow_style){
					     w.show, w.show && !w.is_up,
					     w.is_plain ? "ready" : "converged",
					     w.wait.timeout_ns, w.is_brief });
	choose_members(&w, answer);
	if (cli_filters(cli, stack_filters(cli, &none, name), &filters, &e) < 0)
		return cli_fail_err(cli, &e);
	w.services_path = cli_path(cli, "/services",
				   &(struct params){ .filters = filters });
	if (cli_filters(cli, stack_filters(cli, &only, name), &filters, &e) < 0)
		return cli_fail_err(cli, &e);
	w.tasks_path =
		cli_path(cli, "/tasks", &(struct params){ .filters = filters });
	return w.count > 0 ? wait_run(&w.wait, CLI_INTERRUPTED) : CLI_OK;
}
