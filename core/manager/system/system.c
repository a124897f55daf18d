/* system.c - see system.h. */
#include "core/manager/system/system.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/model/image/pin.h"
#include "core/model/log_limits.h"
#include "core/model/proxy/proxy.h"
#include "core/model/proxy/public_dns.h"
#include "core/state/tags.h"

#define LOG_SIZE_MAX "256m" /* holds the largest state, in base64 */

struct mount *
system_mount(struct system_task *s, const char *source, const char *target,
	     struct arena *a)
{
	struct mount *m = array_add(&s->container.mounts, a);

	*m = (struct mount){ MOUNT_BIND, source, target,
			     .bind = arena_alloc(a, sizeof(*m->bind)) };
	return m;
}

void
system_mount_api(struct system_task *s, enum op only, struct arena *a)
{
	(void)system_mount(s,
			   arena_printf(a, SYSTEM_SOURCE_API "%d", (int)only),
			   SYSTEM_SOCKET, a);
}

/* No secret owns the content, so it is deleted when the task has ended. */
static void
add_order(struct plan *p, struct bytes order, struct container_spec *to)
{
	const struct content_file file = { SYSTEM_ORDER, "0", "0", 0400 };
	const char *id = plan_new_id(p);
	struct content *c = edits_new(&p->edits, OBJECT_CONTENT, id);

	c->data =
		(struct bytes){ arena_dup(object_arena(c), order.p, order.len),
				order.len };
	*array_add(&to->secrets, &p->arena) =
		(struct content_ref){ arena_dup(&p->arena, &file, sizeof(file)),
				      .id = id, .name = "order",
				      .content = id };
}

char *
system_task_name(const char *feature, const char *id, struct arena *a)
{
	return arena_printf(a, "swarm-%s.%s", feature, id);
}

const char *
system_start(struct plan *p, const struct system_task *s)
{
	const char *id = plan_new_id(p);
	struct container_spec c = s->container;
	struct resource_limits limits = { .memory_bytes = s->memory_bytes };
	struct network_attachment_config host = { .target = "host" };
	struct kv size = { "max-size",
			   s->lasts ? LOG_MAX_SIZE_DEFAULT : LOG_SIZE_MAX };
	struct restart_policy soon = { RESTART_ANY,
				       .delay_ns = { true, NS_PER_S } };
	const struct task from = {
		.head.id = id,
		.name = system_task_name(s->feature, id, &p->arena),
		.system = s->feature,
		.spec = { &c,
			  &(struct resource_requirements){ .limits = &limits },
			  s->lasts ? &soon : NULL, .networks = { &host, 1 } },
		.node_id = s->node_id,
		.desired_state = s->lasts ? TASK_RUNNING : TASK_COMPLETE,
		.log_driver = &(struct driver){ "json-file", { &size, 1 } },
		.pin = s->pin != NULL
			       ? s->pin
			       : image_pin_read(&state_cluster(p->m->state)
							 ->system_pins,
						c.image, &p->arena),
	};
	struct task *t = object_new(OBJECT_TASK);

	check(!str_empty(s->node_id));
	c.init = YES; /* which mounts SYSTEM_PROGRAM */
	c.privileges = &(struct privileges){ .no_new_privileges = true };
	c.healthcheck =
		&(struct healthcheck){ .test = { (const char *[]){ "NONE" },
						 1 } };
	if (s->order.len > 0)
		add_order(p, s->order, &c);
	model_copy(&task_type, &from, object_arena(t), t);
	plan_status(p, plan_add(p, t), TASK_ASSIGNED, "assigned", "");
	return t->head.id;
}

void
system_sweep(struct plan *p, const char *feature, const struct strings *kept)
{
	struct task_span all = state_tasks_of_service(p->m->state, "");

	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->system, feature) &&
		    !strings_has(kept, all.v[i]->head.id))
			plan_desire(p, plan_track(p, all.v[i]), TASK_REMOVE);
}

const struct task *
proxy_task_on(const struct state *s, const char *node_id)
{
	if (state_cluster(s) == NULL || state_cluster(s)->proxy == NULL)
		return NULL;
	tags_each (struct task, t, s, SYSTEM_TASKS_ON, node_id)
		if (proxy_is_task(t))
			return t;
	return NULL;
}

struct proxy_crashes
proxy_crashes_on(const struct state *s, const char *node_id)
{
	struct proxy_crashes ret = { 0 };

	tags_each (struct task, t, s, SYSTEM_TASKS_ON, node_id) {
		if (!str_eq(t->system, PROXY_CRASHED) ||
		    t->desired_state == TASK_REMOVE)
			continue;
		if (ret.last == NULL ||
		    t->status.applied_at > ret.last->status.applied_at)
			ret = (struct proxy_crashes){ t, ret.last };
		else
			ret.previous = t;
	}
	return ret;
}

/* "dump | gzip" has to fail if the dump does. The sh of Debian 12 cannot do
 * that, but its images have bash. */
#define WITH_PIPEFAIL                                                          \
	"for s in sh bash; do $s -o pipefail -c : 2>/dev/null && "             \
	"exec $s -o pipefail -c \"$0\"; done; "                                \
	"echo 'no shell of this image has pipefail, so a failure within the "  \
	"pipe would go unnoticed: install bash, or use a file instead of the " \
	"pipe' >&2; exit 1"

/* A quoted bar also counts, which does no harm in an image with pipefail. */
static bool
has_pipe(const char *command)
{
	for (const char *p = strchr(command, '|'); p != NULL;
	     p = strchr(p + 2, '|'))
		if (p[1] != '|')
			return true;
	return false;
}

/* The task contains only this binary, so no other program gets the whole
 * API. */
const char *
system_exec(struct plan *p, const char *feature, const struct task *in,
	    const char *command)
{
	const char *argv[] = { SYSTEM_PROGRAM,
			       "exec",
			       "--hang-up",
			       in->status.container->container_id,
			       "sh",
			       "-c",
			       (WITH_PIPEFAIL),
			       command };
	struct system_task s = {
		feature, in->node_id,
		.container = { SYSTEM_OWN_IMAGE, .user = "0",
			       .command = { argv, ARRAY_LEN(argv) } }
	};

	if (!has_pipe(command))
		argv[--s.container.command.count - 1] = command;
	system_mount_api(&s, 0, &p->arena);
	return system_start(p, &s);
}

static const struct proxy_status *
serving_on(const struct state *s, const struct node_object *n)
{
	const struct proxy_status *status =
		proxy_status_of(proxy_task_on(s, n->head.id));

	return n->status.state == NODE_READY && status != NULL && status->serves
		       ? status
		       : NULL;
}

bool
proxy_has_relief(const struct state *s, const struct node_object *n)
{
	state_each (struct node_object, other, s, OBJECT_NODE)
		if (other != n && serving_on(s, other) != NULL &&
		    other->maintenance == 0 && other->leaves_until == 0)
			return true;
	return false;
}

bool
proxy_must_leave(const struct state *s, const struct node_object *n,
		 int64_t now_ns)
{
	const struct task *t = proxy_task_on(s, n->head.id);
	const struct proxy_status *status = serving_on(s, n);

	if (n->leaves_until != 0)
		return n->status.state == NODE_READY && t != NULL &&
		       !task_state_ended(t->status.state);
	return status != NULL && proxy_has_relief(s, n) &&
	       (status->has_balancer ||
		dns_node_needed_until(state_cluster(s), n->head.id) > now_ns);
}
