/*
 * supply.c - the tasks that wait, and the code shared by pulls and fetches;
 * see supply.h.
 */
#include "core/node/supply/supply.h"

#include <string.h>
#include <stdio.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/secret_data.h"
#include "core/model/status.h"
#include "core/node/node_impl.h"

#define TIDY_MS                                                                \
	500 /* after a task has ended: others may end simultaneously           \
	     * \ */

/* A task has one for each job that it needs. */
struct wait {
	struct list link;
	char task_id[ID_LEN + 1];
	struct supply_job *job;
};

/* ---- jobs ---------------------------------------------------------------- */

static struct supply_job *
find_or_add(struct node *n, struct list *jobs, const char *name,
	    const char *auth)
{
	struct supply_job *j;

	list_each (it, jobs) {
		j = container_of(it, struct supply_job, link);
		if (!j->cancelled && str_eq(j->name, name) &&
		    str_eq(j->auth, auth))
			return j;
	}
	j = mem_new(sizeof(*j));
	j->id = ++n->supply.last_id;
	j->name = mem_strdup(name);
	j->auth = mem_strdup(auth);
	j->due_ms = UINT64_MAX;
	j->data.secret = true;
	list_append(jobs, &j->link);
	return j;
}

static void
job_free(struct node *n, struct supply_job *j)
{
	rpc_forget(n, j->call);
	list_remove(&j->link);
	if (j->auth != NULL)
		mem_wipe(j->auth, strlen(j->auth));
	mem_free(j->auth);
	mem_free(j->name);
	mem_free(j->text);
	buf_fini(&j->data);
	mem_free(j);
}

struct supply_order *
supply_order(struct node *n, enum supply_verb verb, const struct supply_job *j)
{
	struct arena *a = &n->step.arena;
	struct supply_order *o = arena_alloc(a, sizeof(*o));

	effect_add(n, EFFECT_SUPPLY)->supply = o;
	o->verb = verb;
	if (j == NULL)
		return o;
	n->step.secret = true;
	o->id = j->id;
	o->is_optional = j->is_optional && j->waiting == 1;
	o->name = arena_strdup(a, j->name);
	o->auth = arena_strdup(a, j->auth);
	if (j->data.len > 0)
		o->data = (struct bytes){ arena_dup(a, j->data.p, j->data.len),
					  j->data.len };
	return o;
}

bool
supply_note(struct supply_job *j, const char *text)
{
	if (str_eq(j->text, text))
		return false;
	mem_free(j->text);
	j->text = mem_strdup(text);
	return true;
}

/* ---- tasks that wait ----------------------------------------------------- */

static const char *
why_content(struct node *n, const struct task *t, const struct supply_job *j)
{
	const struct content_ref *ref;
	bool secret;

	for (uint32_t i = 0;
	     (ref = secret_data_at(t->spec.container, i, &secret)) != NULL; i++)
		if (str_eq(ref->content, j->name))
			return arena_printf(
				&n->step.arena, "waiting for %s %.200s: %.200s",
				secret ? "secret" : "config",
				str_or(ref->name, j->name), j->text);
	return j->text;
}

static void
show(struct node *n, const struct wait *w)
{
	const struct task *t = agent_awaiting_contents(n->agent, w->task_id);
	struct runner_report r = { .event = RUNNER_WAITS,
				   .task_id = w->task_id };
	const struct supply_job *j = w->job;

	if (t == NULL || (j->auth == NULL && j->text == NULL))
		return;
	if (j->auth != NULL) {
		r.is_pull = true;
		r.err = arena_printf(&n->step.arena, "pulling %s",
				     str_or(j->text, j->name));
	} else {
		r.err = why_content(n, t, j);
		journal_say(n, true, "%s: %s", task_name(t, &n->step.arena),
			    r.err);
	}
	agent_report(n->agent, &r, n->now);
	work_drain(n);
}

void
supply_show(struct node *n, const struct supply_job *j)
{
	list_each (it, &n->supply.waits)
		if (n->agent != NULL &&
		    container_of(it, struct wait, link)->job == j)
			show(n, container_of(it, struct wait, link));
}

static void
wait_for(struct node *n, const char *task_id, struct supply_job *j)
{
	struct wait *w = mem_new(sizeof(*w));

	snprintf(w->task_id, sizeof(w->task_id), "%s", task_id);
	w->job = j;
	j->waiting++;
	list_append(&n->supply.waits, &w->link);
	show(n, w);
}

static void
wait_free(struct wait *w)
{
	w->job->waiting--;
	list_remove(&w->link);
	mem_free(w);
}

static bool
waits_for_other(const struct node *n, const struct wait *w)
{
	list_each_of (const struct wait, other, &n->supply.waits)
		if (other != w && str_eq(other->task_id, w->task_id))
			return true;
	return false;
}

void
supply_end(struct node *n, struct supply_job *j, const char *pull_error)
{
	list_each_safe (it, tmp, &n->supply.waits) {
		struct wait *w = container_of(it, struct wait, link);

		if (w->job != j)
			continue;
		if (n->agent != NULL && !waits_for_other(n, w)) {
			agent_supplied(n->agent, w->task_id, pull_error,
				       n->now);
			work_drain(n);
		}
		wait_free(w);
	}
	if (j->is_ahead) {
		transfers_pulled(n, j->name, pull_error);
		features_pulled(n, j->name, pull_error);
	}
	job_free(n, j);
}

static void
prefetch(struct node *n, const char *image, const char *auth, bool is_optional)
{
	struct supply_job *j =
		find_or_add(n, &n->supply.pulls, image, str_or(auth, ""));

	j->is_optional = is_optional && (j->is_optional || !j->is_ahead);
	j->waiting += !j->is_ahead;
	j->is_ahead = true;
}

void
supply_prefetch(struct node *n, const char *image, const char *auth)
{
	prefetch(n, image, auth, false);
}

static void
fetch_missing(struct node *n, const struct task *t,
	      const struct runner_report *r)
{
	const struct strings *contents = &r->contents;
	const char *id = t->head.id;
	const char *image = agent_image_of(n->agent, t, &n->step.arena);
	struct node_supply *s = &n->supply;
	struct image_ref ref;
	struct err ignored;

	for (uint32_t i = 0; i < contents->count; i++)
		wait_for(n, id,
			 find_or_add(n, &s->fetches, contents->v[i], NULL));
	for (uint32_t i = 0; i < r->files.count; i++)
		wait_for(n, id, find_or_add(n, &s->pulls, r->files.v[i], ""));
	if (contents->count > 0 || r->has_image)
		return;
	if (image_ref_parse(image, &n->step.arena, &ref, &ignored) == 0)
		wait_for(n, id,
			 find_or_add(n, &s->pulls, image,
				     str_or(work_auth_of(n, id), "")));
	else /* an ID, which cannot be pulled */
		agent_supplied(n->agent, id, "", n->now);
}

/* ---- events -------------------------------------------------------------- */

void
supply_tidy_soon(struct node *n)
{
	n->supply.tidy_ms =
		min_u64(n->supply.tidy_ms, n->now.mono_ms + TIDY_MS);
}

void
supply_runner(struct node *n, const struct runner_report *r)
{
	const struct task *t =
		r->event == RUNNER_MISSING && n->agent != NULL
			? agent_awaiting_contents(n->agent, r->task_id)
			: NULL;

	if (t != NULL) {
		work_drain(n);
		fetch_missing(n, t, r);
	}
	if (r->event == RUNNER_EXITED || r->event == RUNNER_FAILED ||
	    r->event == RUNNER_REMOVED || r->event == RUNNER_SCANNED)
		supply_tidy_soon(n);
}

static struct supply_job *
find_ordered(struct list *jobs, uint64_t id)
{
	list_each_of (struct supply_job, j, jobs)
		if (j->id == id && j->ordered)
			return j;
	return NULL;
}

void
supply_report(struct node *n, const struct supply_report *r)
{
	struct supply_job *pull = find_ordered(&n->supply.pulls, r->id);
	struct supply_job *fetch = find_ordered(&n->supply.fetches, r->id);

	if (pull != NULL)
		supply_pull_report(n, pull, r);
	if (fetch != NULL)
		supply_fetch_report(n, fetch, r);
}

static struct bytes
copy_keys(struct node *n, struct bytes keys)
{
	return (struct bytes){ arena_dup(&n->step.arena, keys.p, keys.len),
			       keys.len };
}

void
supply_collect(struct node *n, const struct image_orders *orders)
{
	struct supply_order *o = supply_order(n, SUPPLY_COLLECT, NULL);

	o->disk_goal = (unsigned)min_u64(orders->disk_goal, 100);
	o->data = copy_keys(n, orders->needed);
	o->elsewhere = copy_keys(n, orders->elsewhere);
	o->expendable = copy_keys(n, orders->expendable);
	node_images_used(n, &n->step.arena, &o->used);
}

void
supply_follow(struct node *n, const struct load_orders *orders)
{
	struct supply_order *o;

	for (uint32_t i = 0; i < orders->copies.count; i++)
		prefetch(n, orders->copies.v[i], NULL,
			 strings_has(&orders->optional, orders->copies.v[i]));
	if (orders->copies.count > 0)
		supply_pull_step(n);
	if (orders->drops.count == 0)
		return;
	o = supply_order(n, SUPPLY_DROP, NULL);
	o->loads = model_dup(&load_orders_type, orders, &n->step.arena);
	node_images_used(n, &n->step.arena, &o->used);
}

/* ---- the part ------------------------------------------------------------ */

static void
tidy(struct node *n)
{
	struct supply_order *o = supply_order(n, SUPPLY_TIDY, NULL);

	n->supply.tidy_ms = UINT64_MAX;
	if (n->agent != NULL)
		agent_contents(n->agent, &n->step.arena, &o->used);
}

void
supply_step(struct node *n)
{
	list_each_safe (it, tmp, &n->supply.waits) {
		struct wait *w = container_of(it, struct wait, link);

		if (n->agent == NULL ||
		    agent_awaiting_contents(n->agent, w->task_id) == NULL)
			wait_free(w);
	}
	supply_fetch_step(n);
	supply_pull_step(n);
	if (n->supply.tidy_ms <= n->now.mono_ms)
		tidy(n);
}

static uint64_t
soonest(const struct list *jobs)
{
	uint64_t at = UINT64_MAX;

	list_each (it, jobs)
		at = min_u64(at,
			     container_of(it, struct supply_job, link)->due_ms);
	return at;
}

uint64_t
supply_deadline(const struct node *n)
{
	return min_u64(n->supply.tidy_ms, min_u64(soonest(&n->supply.pulls),
						  soonest(&n->supply.fetches)));
}

void
supply_init(struct node *n)
{
	list_init(&n->supply.waits);
	list_init(&n->supply.pulls);
	list_init(&n->supply.fetches);
	n->supply.tidy_ms = UINT64_MAX;
}

void
supply_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->supply.waits)
		wait_free(container_of(it, struct wait, link));
	list_each_safe (it, tmp, &n->supply.pulls)
		job_free(n, container_of(it, struct supply_job, link));
	list_each_safe (it, tmp, &n->supply.fetches)
		job_free(n, container_of(it, struct supply_job, link));
}
