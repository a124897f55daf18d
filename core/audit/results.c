/* results.c - adds the final result to the audit record of a long-running
 * operation. The page refers to the operation's objects until they have
 * finished. */
#include "core/audit/audit.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/controllers_impl.h"
#include "core/model/backup_job.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/rollout.h"
#include "core/model/volumes.h"
#include "core/protocol/action.h"
#include "core/manager/job.h"
#include "core/model/schedule.h"

#define LOOK_MS 200 /* at services, which reads all their tasks */

/* ---- objects ------------------------------------------------------------- */

static int
outcome(bool has_ended, bool has_failed)
{
	return has_failed  ? AUDIT_FAILED
	       : has_ended ? AUDIT_DONE
			   : AUDIT_STARTED;
}

static int
of_task(const void *object)
{
	const int state = ((const struct task *)object)->status.state;

	return outcome(state == TASK_COMPLETE,
		       task_state_ended(state) && state != TASK_COMPLETE);
}

static int
of_move(const void *object)
{
	const struct volume_move *x = object;

	return outcome(x->phase == MOVE_DONE, x->phase == MOVE_FAILED);
}

static int
of_backup(const void *object)
{
	const struct backup_job *x = object;

	return outcome(x->phase == BACKUP_ENDED, !str_empty(x->err));
}

static int
of_rollout(const void *object)
{
	const struct rollout *x = object;

	return outcome(x->state == ROLLOUT_DONE, x->state == ROLLOUT_STOPPED);
}

static int
of_point(const void *object)
{
	const struct point *x = object;

	return outcome(x->phase != POINT_TAKING, x->phase == POINT_FAILED);
}

static int
of_fill(const void *object)
{
	const struct fill *x = object;

	return outcome(x->phase == FILL_ENDED, !str_empty(x->err));
}

static int
of_drill(const void *object)
{
	const struct drill *x = object;

	return outcome(x->phase == DRILL_ENDED, !str_empty(x->err));
}

static int (*const results[OBJECT_TYPE_COUNT])(const void *object) = {
	[OBJECT_TASK] = of_task,	 [OBJECT_MOVE] = of_move,
	[OBJECT_BACKUP_JOB] = of_backup, [OBJECT_ROLLOUT] = of_rollout,
	[OBJECT_POINT] = of_point,	 [OBJECT_FILL] = of_fill,
	[OBJECT_DRILL] = of_drill,
};

static bool
starts_tasks(const struct control *c, const struct service *to)
{
	const struct service *from =
		state_get(c->env->state, OBJECT_SERVICE, to->head.id);

	if (action_is_async(c->r->op))
		return true;
	return (c->r->op == OP_SERVICE_CREATE ||
		c->r->op == OP_SERVICE_UPDATE) &&
	       to->stopped_at == 0 &&
	       (mode_of(&to->spec) != MODE_REPLICATED ||
		service_replicas(&to->spec) > 0) &&
	       (from == NULL || !model_equal(&task_spec_type, &from->spec.task,
					     &to->spec.task));
}

struct strings
audit_awaited(const struct control *c)
{
	const struct tx *tx = &c->ret->tx;
	struct strings ret = { 0 };

	for (size_t i = 0; i < tx->count; i++) {
		const struct object *o = tx->ops[i].object;

		if (o != NULL &&
		    (o->type == OBJECT_SERVICE
			     ? starts_tasks(c, (const void *)o)
			     : action_is_async(c->r->op) &&
				       results[o->type] != NULL &&
				       results[o->type](o) == AUDIT_STARTED))
			*array_push(&ret, c->a) = o->id;
	}
	return ret;
}

/* ---- pages --------------------------------------------------------------- */

static int
of_service(struct plan *p, const struct audit_page *page,
	   const struct service *s)
{
	struct judge *j = feature_state(p->m, &audit_feature);
	enum progress_state state;

	if (p->now.mono_ms < j->next_ms) {
		plan_wake_in(p, j->next_ms - p->now.mono_ms);
		return AUDIT_STARTED;
	}
	if (s->stopped_at != 0)
		return AUDIT_OVERTAKEN;
	state_each (struct audit_page, x, p->m->state, OBJECT_AUDIT)
		if (x->head.made > page->head.made &&
		    strings_has(&x->awaited, s->head.id))
			return AUDIT_OVERTAKEN;
	if (s->job != NULL && schedule_of(&s->spec, NULL))
		return outcome(job_run_of(p->m->state, s) != JOB_BUSY,
			       job_run_of(p->m->state, s) == JOB_GIVEN_UP);
	state = verdict_on_service(j, p, &page->head, s);
	return outcome(state == PROGRESS_DONE, state == PROGRESS_FAILED);
}

static int
of_object(struct plan *p, const struct audit_page *page, const char *id)
{
	for (int type = OBJECT_SERVICE; type < OBJECT_TYPE_COUNT; type++) {
		const void *o =
			state_get(p->m->state, (enum object_type)type, id);

		if (o != NULL && type == OBJECT_SERVICE)
			return of_service(p, page, o);
		if (o != NULL && results[type] != NULL)
			return results[type](o);
	}
	return AUDIT_UNKNOWN;
}

/* One failure decides. An object that has succeeded may soon be deleted, so it
 * is not awaited any more. */
static int
of_awaited(struct plan *p, const struct audit_page *page,
	   struct strings *ret_left)
{
	for (uint32_t i = 0; i < page->awaited.count; i++) {
		const int result = of_object(p, page, page->awaited.v[i]);

		if (result == AUDIT_STARTED)
			*array_push(ret_left, &p->arena) = page->awaited.v[i];
		else if (result != AUDIT_DONE)
			return result;
	}
	return ret_left->count > 0 ? AUDIT_STARTED : AUDIT_DONE;
}

static int
of_entry(const struct stack_entry *e)
{
	static const int all[] = { [ENTRY_RUNNING] = AUDIT_STARTED,
				   [ENTRY_SUCCEEDED] = AUDIT_DONE,
				   [ENTRY_FAILED] = AUDIT_FAILED,
				   [ENTRY_OVERTAKEN] = AUDIT_OVERTAKEN,
				   [ENTRY_UNTRIED] = AUDIT_DONE };

	return e != NULL ? all[e->result] : AUDIT_UNKNOWN;
}

/* A change of a single service is done when it is stored, until it fails. */
static bool
enter_result(struct plan *p, const struct audit_page *page)
{
	const struct stack_entry *e =
		state_get(p->m->state, OBJECT_ENTRY, str_or(page->entry, ""));
	struct strings left = { 0 };
	const int result = str_empty(page->entry) ? of_awaited(p, page, &left)
						  : of_entry(e);
	struct audit_records all;
	struct audit_page *to;

	if (result == AUDIT_STARTED && left.count == page->awaited.count)
		return false;
	all = audit_unpack(page, &p->arena);
	for (uint32_t i = 0; i < all.count; i++) {
		struct audit_record *r = &all.v[i];

		if (r->result == AUDIT_STARTED || result == AUDIT_FAILED)
			r->result = result;
		if (e != NULL && e->result == ENTRY_UNTRIED)
			r->detail = arena_printf(
				&p->arena,
				"%s; not attempted, because it is stopped",
				r->detail);
	}
	to = edits_change(&p->edits, page);
	to->entry = NULL;
	to->awaited = result == AUDIT_STARTED
			      ? strings_copy(&left, object_arena(to))
			      : (struct strings){ 0 };
	audit_pack(to, all);
	return true;
}

bool
audit_results_step(struct controllers *m, struct plan *p)
{
	struct judge *j = feature_state(m, &audit_feature);
	bool has_results = false;

	j->is_busy = false;
	state_each (struct audit_page, x, m->state, OBJECT_AUDIT) {
		j->is_busy |= x->awaited.count > 0;
		if (audit_page_waits(x))
			has_results |= enter_result(p, x);
	}
	if (j->next_ms <= p->now.mono_ms)
		j->next_ms = p->now.mono_ms + LOOK_MS;
	if (!j->is_busy) {
		judge_fini(j);
		judge_init(j);
	}
	return has_results;
}

bool
audit_results_changed(struct controllers *m, const struct change *c)
{
	const struct judge *j = feature_state(m, &audit_feature);

	return j->is_busy &&
	       (results[c->type] != NULL || c->type == OBJECT_SERVICE ||
		c->type == OBJECT_NODE);
}
