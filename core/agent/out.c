/* out.c - the queue of what the agent wants done, read by agent_next(). */

#include "core/agent/agent_impl.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"

static void
drop_items(struct agent *a)
{
	for (size_t i = 0; i < a->out_count; i++)
		object_unref(a->out[i].hold);
	a->out_at = a->out_count = 0;
	arena_fini(&a->out_arena);
}

/* Frees the queue if it was read to its end; otherwise keeps it. */
void
out_begin(struct agent *a, struct now now)
{
	a->now = now;
	a->due_ms = 0;
	if (a->out_at == a->out_count)
		drop_items(a);
}

void
out_fini(struct agent *a)
{
	drop_items(a);
	mem_free(a->out);
}

static struct agent_out *
out_add(struct agent *a, enum agent_out_type type, const char *task_id,
	const void *hold)
{
	struct out_item *i;

	a->out = mem_grow(a->out, a->out_count, &a->out_cap,
			  sizeof(struct out_item));
	i = &a->out[a->out_count++];
	*i = (struct out_item){
		.out = { .type = type,
			 .task_id = arena_strdup(&a->out_arena, task_id) },
		.hold = hold,
	};
	return &i->out;
}

static struct runner_order *
add_order(struct agent *a, const struct local_task *lt, enum runner_verb verb,
	  const void *hold)
{
	struct runner_order *order = arena_alloc(&a->out_arena, sizeof(*order));

	order->verb = verb;
	order->task_id = arena_strdup(&a->out_arena, lt->id);
	out_add(a, AGENT_ORDER, lt->id, hold)->order = order;
	return order;
}

/* Only of the phases that last. */
static void
out_record(struct agent *a, const struct local_task *lt)
{
	owned(buf_fini) struct buf record = { 0 };

	if (!kept_is_due(lt) ||
	    (lt->r.phase != PHASE_READY && lt->r.phase != PHASE_RUNNING &&
	     lt->r.phase != PHASE_WAITING && lt->r.phase != PHASE_ENDED))
		return;
	kept_pack_record(lt, &record);
	add_order(a, lt, RUNNER_RECORD, NULL)->record =
		(struct bytes){ arena_dup(&a->out_arena, record.p, record.len),
				record.len };
}

static void
out_row(struct agent *a, struct local_task *lt)
{
	owned(buf_fini) struct buf row = { 0 };
	struct agent_out *o;

	if (!lt->row_dirty || lt->task == NULL)
		return;
	lt->row_dirty = false;
	local_task_pack(lt, &row);
	o = out_add(a, AGENT_ROW, lt->id, NULL);
	o->row = arena_dup(&a->out_arena, row.p, row.len);
	o->row_len = row.len;
	out_record(a, lt);
}

/* Emits an order, after the row that records it. */
struct runner_order *
out_order(struct agent *a, struct local_task *lt, enum runner_verb verb,
	  const void *hold)
{
	if (verb != RUNNER_PROBE && verb != RUNNER_LEASE &&
	    verb != RUNNER_LOOK && verb != RUNNER_LISTEN)
		out_row(a, lt);
	return add_order(a, lt, verb, hold);
}

void
out_stop(struct agent *a, struct local_task *lt, const char *signal,
	 int64_t grace_ns)
{
	const struct container_spec *c = lt->task->spec.container;
	struct runner_order *o;

	if (lt->r.phase == PHASE_RUNNING)
		event_emit_stop_signal(a, lt, signal);
	o = out_order(a, lt, RUNNER_STOP, NULL);

	if (str_empty(signal) && c != NULL)
		signal = c->stop_signal;
	if (!str_empty(signal))
		o->signal = arena_strdup(&a->out_arena, signal);
	o->grace_ns = grace_ns < 0 ? task_stop_grace_ns(lt->task) : grace_ns;
	if (lt->r.frozen) /* to handle the signal */
		out_order(a, lt, RUNNER_FREEZE, NULL)->frozen = false;
}

void
out_ports(struct agent *a)
{
	(void)out_add(a, AGENT_PORTS, NULL, NULL);
}

void
out_flush(struct agent *a, struct local_task *lt)
{
	struct task_status *copy;

	out_row(a, lt);
	if (!lt->status_dirty || lt->task == NULL)
		return;
	lt->status_dirty = false;
	copy = model_dup(&task_status_type, &lt->r.status, &a->out_arena);
	out_add(a, AGENT_STATUS, lt->id, NULL)->status = copy;
}

void
out_kept(struct agent *a, const struct local_task *lt)
{
	out_add(a, AGENT_KEPT, lt->id, NULL)->name =
		arena_strdup(&a->out_arena, lt->r.name);
}

void
out_forgotten(struct agent *a, const char *task_id)
{
	(void)out_add(a, AGENT_ROW, task_id, NULL);
}

void
out_api_event(struct agent *a, const struct api_event *n)
{
	struct api_event *copy = arena_alloc(&a->out_arena, sizeof(*copy));

	model_copy(&api_event_type, n, &a->out_arena, copy);
	out_add(a, AGENT_API_EVENT, NULL, NULL)->api_event = copy;
}

bool
agent_next(struct agent *a, struct agent_out *ret)
{
	if (a->out_at == a->out_count)
		return false;
	*ret = a->out[a->out_at++].out;
	return true;
}
