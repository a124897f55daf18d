/* commands.c - see commands.h. */
#include "core/manager/update/commands.h"

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/feature.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/state/tags.h"

#define REPORT_MS 20000 /* for a node to reach a new leader */

/* clang-format off */
#define THIS struct exec_news
TYPE(exec_news, "ExecNews",
	STRING(task_id, "TaskID", 1, 0),
	BOOL(has_ended, "HasEnded", 2, 0));
#undef THIS

#define THIS struct exec_report
TYPE(exec_report, "ExecReport",
	STRINGS(task_ids, "TaskIDs", 1, 0));
#undef THIS
/* clang-format on */

static bool
has_exec(const struct controllers *m, const struct task *t)
{
	const struct exec_report *r = NULL;

	feature_each (f, report)
		if ((*f)->report == &exec_report_type)
			r = map_get(feature_reports(m, *f), t->node_id);
	return r != NULL && strings_has(&r->task_ids, t->head.id);
}

/* All reports of a node arrive with its session, and one is on its volumes. */
static uint64_t
unheard_until_ms(const struct controllers *m, const struct task *t)
{
	const struct sched_node *n = sched_nodes_get(&m->nodes, t->node_id);

	return n != NULL && n->volumes == NULL ? n->ready_ms + REPORT_MS : 0;
}

static bool
is_new_and_live(const struct state *state, const struct task *t,
		int64_t since_ns)
{
	return t->head.created_at >= since_ns && task_is_wanted(t) &&
	       t->status.state >= TASK_ASSIGNED &&
	       !task_state_ended(t->status.state) &&
	       !state_task_is_lost(state, t);
}

struct user_commands
commands_in(const struct controllers *m, const char *stack, int64_t since_ns)
{
	struct task_span all = state_tasks_of_service(m->state, "");
	struct user_commands ret = { 0 };

	for (size_t i = 0; i < all.count; i++)
		if (task_is_one_off(all.v[i]) &&
		    is_new_and_live(m->state, all.v[i], since_ns) &&
		    str_eq(kvs_get(&all.v[i]->service_labels, STACK_LABEL),
			   stack))
			ret.service = all.v[i]->service_name;
	tags_each (struct service, s, m->state, SERVICES_OF_STACK, stack) {
		all = state_tasks_of_service(m->state, s->head.id);
		for (size_t i = 0; i < all.count; i++) {
			if (!is_new_and_live(m->state, all.v[i], since_ns))
				continue;
			ret.unknown_until_ms =
				max_u64(ret.unknown_until_ms,
					unheard_until_ms(m, all.v[i]));
			if (has_exec(m, all.v[i]))
				ret.service = s->spec.name;
		}
	}
	return ret;
}
