/* judge.c - the leader's controller that ends entries as succeeded or failed.
 * Its clocks are in memory, so a new leader watches the services anew. */
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/update/revision.h"
#include "core/progress/progress_view.h"
#include "core/progress/remains.h"

/* A look reads all tasks of the services, so changes share one. */
#define LOOK_MS 100
#define SLOW_LOOK_MS 1000
#define FEW_SERVICES 32

static struct task_list
current_tasks(const struct state *state, const struct service *s,
	      struct arena *a)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	struct task_list ret = { arena_array(a, all.count, sizeof(*ret.v)), 0 };

	for (size_t i = 0; i < all.count; i++) {
		struct task *t = &ret.v[ret.count];

		if (!controllers_is_current(state, s, all.v[i]))
			continue;
		*t = *all.v[i];
		t->status.lost = !task_state_ended(t->status.state) &&
				 state_task_is_lost(state, t);
		ret.count++;
	}
	return ret;
}

static struct progress_clock *
clock_of(struct judge *j, const struct object *e, const struct service *s,
	 struct arena *a)
{
	const char *key = arena_printf(a, "%s/%llu/%s", e->id,
				       (unsigned long long)e->made, s->head.id);
	struct progress_clock *c = map_get(&j->clocks, key);

	if (c != NULL)
		return c;
	c = arena_alloc(&j->arena, sizeof(*c));
	(void)map_put(&j->clocks, arena_strdup(&j->arena, key), c);
	return c;
}

struct verdict_of_entry
judge_service(struct judge *j, struct plan *p, const struct object *e,
	      const struct service *s)
{
	struct progress_clock *c = clock_of(j, e, s, &p->arena);
	struct task_list tasks = current_tasks(p->m->state, s, &p->arena);
	struct verdict_of_entry ret = { 0 };
	struct progress_view v;
	const char *text;

	progress_look(s, &tasks, &p->arena, &v);
	/* A user's change would have overtaken the entry. Another, such as a
	 * new certificate, belongs to it. */
	if (c->version != 0)
		c->version = v.version;
	ret.state =
		progress_judge(c, &v, (int64_t)(p->now.mono_ms + 1) * NS_PER_MS,
			       &p->arena, &text, &ret.why);
	if (ret.state == PROGRESS_FAILED && !str_starts(ret.why, s->spec.name))
		ret.why = arena_printf(&p->arena, "%s: %s", s->spec.name,
				       ret.why);
	if (ret.state == PROGRESS_WAITS &&
	    (c->stable_since != 0 || c->saw_failure))
		plan_wake_in(p, LOOK_MS);
	else if (c->stuck_since != 0 || c->old_since != 0)
		plan_wake_in(p, SLOW_LOOK_MS);
	return ret;
}

/* It may have been started before the leader looked. */
static bool
was_stopped(const struct stack_entry *e, const struct service *s)
{
	for (uint32_t i = 0; i < e->changes.count; i++)
		if (str_eq(e->changes.v[i].id, s->head.id))
			return !strings_has(&e->awaited, s->head.id);
	return false;
}

/* A rollback must not choose an entry whose version has not run. */
static struct verdict_of_entry
judge_stopped(struct controllers *m, struct plan *p,
	      const struct stack_entry *e)
{
	state_each (struct service, s, m->state, OBJECT_SERVICE)
		if ((s->stopped_at != 0 || was_stopped(e, s)) &&
		    revision_returns_to_fallback(s) &&
		    str_eq(stack_of(&s->head), e->stack))
			return (struct verdict_of_entry){
				PROGRESS_DONE,
				arena_printf(&p->arena,
					     "%s was stopped, and its new "
					     "version had not run",
					     s->spec.name),
				.is_untried = true
			};
	return (struct verdict_of_entry){ .state = PROGRESS_DONE };
}

static const char *
with_remains(const struct state *state, const struct stack_entry *e,
	     const char *why, struct arena *a)
{
	struct remains r = { 0 };

	for (uint32_t i = 0; e->kind == ENTRY_DEPLOY && i < e->changes.count;
	     i++)
		remains_add(
			&r, &e->changes.v[i],
			state_get(state, OBJECT_SERVICE, e->changes.v[i].id),
			a);
	return r.has_earlier && r.names.count > 0
		       ? arena_printf(a, "%s. %s", why,
				      remains_text(&r, e->stack, a))
		       : why;
}

static struct verdict_of_entry
judge_entry(struct controllers *m, struct plan *p, const struct stack_entry *e)
{
	struct verdict_of_entry ret = { .state = PROGRESS_DONE };

	for (uint32_t i = 0; i < e->awaited.count; i++) {
		const struct service *s =
			state_get(m->state, OBJECT_SERVICE, e->awaited.v[i]);
		struct verdict_of_entry one = {
			PROGRESS_FAILED, .why = "a service was removed"
		};

		if (s != NULL && s->stopped_at != 0)
			return (struct verdict_of_entry){
				PROGRESS_FAILED,
				arena_printf(&p->arena, "%s was stopped",
					     s->spec.name),
				.is_overtaken = true
			};
		if (s != NULL)
			one = judge_service(feature_state(m, &history_feature),
					    p, &e->head, s);
		if (one.state == PROGRESS_FAILED) {
			one.why = with_remains(m->state, e, one.why, &p->arena);
			return one;
		}
		if (one.state == PROGRESS_WAITS)
			ret = one;
	}
	return ret.state == PROGRESS_DONE ? judge_stopped(m, p, e) : ret;
}

static void
end_entry(struct plan *p, const struct stack_entry *e,
	  struct verdict_of_entry v)
{
	struct stack_entry *to = edits_change(&p->edits, e);

	to->result = v.state == PROGRESS_DONE ? ENTRY_SUCCEEDED : ENTRY_FAILED;
	if (v.is_overtaken)
		to->result = ENTRY_OVERTAKEN;
	if (v.is_untried)
		to->result = ENTRY_UNTRIED;
	to->why = arena_strdup(object_arena(to), v.why);
	to->ended_at = p->now.wall_ns;
}

/* Such an entry cannot succeed yet, and its failure may be seen a second late.
 */
static bool
is_large_and_starting(const struct state *s, const struct stack_entry *e)
{
	for (uint32_t i = 0;
	     e->awaited.count > FEW_SERVICES && i < e->awaited.count; i++) {
		const struct task_span all =
			state_tasks_of_service(s, e->awaited.v[i]);

		for (size_t k = 0; k < all.count; k++)
			if (all.v[k]->desired_state == TASK_RUNNING &&
			    all.v[k]->status.state < TASK_RUNNING)
				return true;
	}
	return false;
}

void
judge_step(struct controllers *m, struct plan *p)
{
	struct judge *j = feature_state(m, &history_feature);
	const bool looks_at_all = p->now.mono_ms >= j->slow_ms;

	if (j->is_busy && p->now.mono_ms < j->next_ms) {
		plan_wake_in(p, j->next_ms - p->now.mono_ms);
		return;
	}
	j->next_ms = p->now.mono_ms + LOOK_MS;
	if (looks_at_all)
		j->slow_ms = p->now.mono_ms + SLOW_LOOK_MS;
	j->is_busy = false;
	state_each (struct stack_entry, e, m->state, OBJECT_ENTRY) {
		struct verdict_of_entry v;

		if (e->result != ENTRY_RUNNING)
			continue;
		j->is_busy = true;
		if (!looks_at_all && is_large_and_starting(m->state, e)) {
			plan_wake_in(p, j->slow_ms - p->now.mono_ms);
			continue;
		}
		v = judge_entry(m, p, e);
		if (v.state == PROGRESS_WAITS)
			continue;
		/* One at a time, because each may be large. */
		end_entry(p, e, v);
		plan_wake_in(p, LOOK_MS);
		return;
	}
	if (j->is_busy)
		return;
	judge_fini(j);
	judge_init(j);
}

bool
judge_changed(struct controllers *m, const struct change *c)
{
	const struct judge *j = feature_state(m, &history_feature);

	return c->type == OBJECT_ENTRY ||
	       (j->is_busy &&
		(c->type == OBJECT_TASK || c->type == OBJECT_SERVICE ||
		 c->type == OBJECT_NODE));
}

void
judge_init(void *state)
{
	struct judge *j = state;

	*j = (struct judge){ 0 };
	map_init(&j->clocks, 0);
}

void
judge_fini(void *state)
{
	struct judge *j = state;

	map_fini(&j->clocks);
	arena_fini(&j->arena);
}
