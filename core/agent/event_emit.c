/* event_emit.c - emits the events of a container, with Docker's actions and
 * attributes. */
#include "core/agent/container_impl.h"
#include "core/base/signal_name.h"
#include "core/base/str.h"

/* Adds the attributes that Docker includes in every container event. */
static void
describe(const struct agent *a, const struct local_task *lt,
	 struct arena *arena, struct api_event *n)
{
	const char *image = container_spec_of(lt)->image;
	const struct kvs own = n->actor.attributes;

	n->actor.id = lt->r.container_id;
	n->actor.attributes = addresses_labels(a, lt, arena);
	api_event_put(n, arena, "image", image);
	api_event_put(n, arena, "name", lt->r.name);
	for (uint32_t i = 0; i < own.count; i++)
		api_event_put(n, arena, own.v[i].key, own.v[i].value);
	api_event_about(n, arena, "image", image);
	api_event_about(n, arena, "service", lt->task->service_id);
	api_event_about(n, arena, "service", lt->task->service_name);
	api_event_about(n, arena, "node",
			str_or(lt->task->node_id, a->node_id));
}

bool
agent_describe(const struct agent *a, const char *container_id,
	       struct arena *arena, struct api_event *n)
{
	const struct local_task *lt = container_find(a, container_id);

	if (lt == NULL)
		return false;
	describe(a, lt, arena, n);
	return true;
}

bool
agent_remote_event(const struct agent *a, const struct task *before,
		   const struct task *after, struct arena *arena,
		   struct api_event *ret)
{
	struct local_task was, is;
	bool ran = container_of_remote(a, before, arena, &was);
	bool runs = container_of_remote(a, after, arena, &is);

	if (ran == runs &&
	    (!runs || before->status.oom_at == after->status.oom_at))
		return false;
	*ret = (struct api_event){ .type = "container",
				   .action = !runs ? "die"
					     : ran ? "oom"
						   : "start" };
	if (!runs && after != NULL && after->status.container != NULL)
		api_event_put(
			ret, arena, "exitCode",
			arena_printf(
				arena, "%lld",
				(long long)after->status.container->exit_code));
	describe(a, runs ? &is : &was, arena, ret);
	return true;
}

static void
tell(struct agent *a, const struct local_task *lt, struct api_event *n)
{
	if (!container_is_shown(lt) || lt->task->spec.attachment != NULL ||
	    !str_empty(lt->task->system))
		return;
	n->type = "container";
	describe(a, lt, &a->out_arena, n);
	out_api_event(a, n);
}

void
event_emit(struct agent *a, const struct local_task *lt, const char *action)
{
	tell(a, lt, &(struct api_event){ .action = action });
}

void
event_emit_health(struct agent *a, const struct local_task *lt)
{
	if (lt->health.state == HEALTH_HEALTHY ||
	    lt->health.state == HEALTH_UNHEALTHY)
		event_emit(a, lt,
			   arena_printf(&a->out_arena, "health_status: %s",
					health_name(lt->health.state)));
}

void
event_emit_stop_signal(struct agent *a, const struct local_task *lt,
		       const char *signal)
{
	const char *own = str_or(container_spec_of(lt)->stop_signal,
				 container_image_of(lt)->stop_signal);
	const char *name = str_or(signal, str_or(own, "SIGTERM"));
	struct api_event n = { .action = "kill" };

	api_event_put(&n, &a->out_arena, "signal",
		      arena_printf(&a->out_arena, "%d", signal_number(name)));
	tell(a, lt, &n);
}

void
event_emit_rename(struct agent *a, const struct local_task *lt, const char *old)
{
	struct api_event n = { .action = "rename" };

	api_event_put(&n, &a->out_arena, "oldName", old);
	tell(a, lt, &n);
}

void
event_emit_end(struct agent *a, const struct local_task *lt, bool stopped)
{
	struct arena *arena = &a->out_arena;
	struct api_event n = { .action = "die" };
	int64_t ran_ns = lt->r.finished_at - lt->r.started_at;

	if (lt->r.oom_killed && !lt->oom_reported)
		event_emit(a, lt, "oom");
	api_event_put(&n, arena, "exitCode",
		      arena_printf(arena, "%lld",
				   (long long)lt->r.container.exit_code));
	api_event_put(
		&n, arena, "execDuration",
		arena_printf(arena, "%lld",
			     ran_ns > 0 ? (long long)(ran_ns / NS_PER_S) : 0));
	tell(a, lt, &n);
	if (stopped)
		event_emit(a, lt, "stop");
}
