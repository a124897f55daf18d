/* one_off.c - one-off tasks use the volumes of their service; see stay.h. */
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/stay.h"
#include "core/model/naming.h"
#include "core/model/status.h"

bool
stay_of_one_off(struct homes_view *v, const struct task *t, struct stay *ret)
{
	struct stay st = { .spec = &t->spec, .slot = 1 };

	if (task_is_one_off(t))
		st.s = state_named(v->state, OBJECT_SERVICE, t->service_name);
	if (st.s == NULL)
		return false;
	stay_find(v, &st);
	if (st.anchor == NULL)
		return false;
	st.s = NULL;
	*ret = st;
	return true;
}

const char *
one_off_home(const struct task *t)
{
	return task_is_one_off(t)
		       ? kvs_get(&t->service_labels, LABEL_PROJECT_NODE)
		       : NULL;
}

void
one_off_hold(struct task *t, const struct stay *st)
{
	struct arena *a = object_arena(t);

	for (uint32_t i = 0; i < st->ties.count; i++) {
		const struct volume_object *o = st->ties.v[i].volume;

		if (o != NULL && o->kind == VOLUME_PLAIN &&
		    str_eq(o->node_id, t->node_id))
			*array_add(&t->holds, a) =
				(struct hold){ arena_strdup(a, o->name),
					       arena_strdup(a, o->head.id),
					       .epoch = o->epoch };
	}
}

static bool
has_lost_volume(const struct homes_view *v, const struct task *t)
{
	for (uint32_t i = 0; i < t->holds.count; i++) {
		const struct volume_object *o =
			homes_get(v, OBJECT_VOLUME, t->holds.v[i].id);

		if (o == NULL || o->epoch != t->holds.v[i].epoch)
			return true;
	}
	return false;
}

void
one_off_step(struct plan *p)
{
	const struct task_span all = state_tasks_of_service(p->m->state, "");

	for (size_t i = 0; i < all.count && !plan_is_full(p); i++) {
		const struct task *t = all.v[i];

		if (!task_is_one_off(t) || !task_is_wanted(t) ||
		    t->status.state >= TASK_STARTING ||
		    !has_lost_volume(&p->homes, t))
			continue;
		plan_desire(p, plan_track(p, t), TASK_SHUTDOWN);
		plan_status(p, plan_track(p, t), TASK_REJECTED, "rejected",
			    "its volume was moved or replaced before it "
			    "started: run it again");
	}
}
