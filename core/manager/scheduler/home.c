/*
 * home.c - places a task with named volumes on the node that has
 * them: the one that last ran the task's slot, or, for a new service, one that
 * has reported such a volume. If that node cannot take the task now, the task
 * waits for a while (core/manager/node_grace.h) before it starts elsewhere with
 * empty volumes.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/manager/node_grace.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/scheduler/group.h"
#include "core/protocol/volume.h"

const char *
home_volume(const struct task_spec *spec, const struct task *o)
{
	/* A rejected task never created its volumes. */
	if (str_empty(o->node_id) || o->status.state < TASK_ASSIGNED ||
	    o->status.state == TASK_REJECTED)
		return NULL;
	return node_grace_shared_volume(spec, &o->spec);
}

/* ---- the volumes that nodes have reported -------------------------------- */

void
controllers_volumes(struct controllers *m, const char *node_id,
		    const struct bytes *names)
{
	struct sched_node *n = sched_nodes_get(&m->nodes, node_id);

	if (n == NULL)
		return;
	buf_clear(&n->volumes);
	if (names->len > 0 && names->p[names->len - 1] == '\0')
		buf_put(&n->volumes, names->p, names->len);
	m->schedule = true;
}

static bool
has_volume(const struct sched_node *n, const char *name)
{
	for (size_t at = 0; at < n->volumes.len;
	     at += strlen(n->volumes.p + at) + 1)
		if (str_eq(n->volumes.p + at, name))
			return true;
	return false;
}

/* Returns the first of the task's volumes that the node has, or NULL. Names
 * with a template are unknown until the task has a node. */
static const char *
reported_volume(const struct sched_node *n, const struct task_spec *spec)
{
	const struct container_spec *c = spec->container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (mount_keeps_data(&c->mounts.v[i]) &&
		    has_volume(n, c->mounts.v[i].source))
			return c->mounts.v[i].source;
	return NULL;
}

/* Each replica has a volume of its own, so nodes with a task of the service do
 * not count. A node that is ready is preferred. */
static bool
find_reported(const struct controllers *m, const struct task *t,
	      struct home *ret)
{
	bool found = false, ready = false;

	for (size_t i = 0; i < m->nodes.count && !ready; i++) {
		struct sched_node *n = m->nodes.v[i];
		const char *volume = reported_volume(n, &t->spec);

		if (volume == NULL || n->object == NULL || n->of_service > 0)
			continue;
		ready = n->object->status.state == NODE_READY;
		if (ready || !found)
			*ret = (struct home){ n, volume };
		found = true;
	}
	return found;
}

/* ---- the home of a task -------------------------------------------------- */

bool
home_find(const struct controllers *m, const struct task *t, struct home *ret)
{
	struct task_span all =
		state_tasks_of_slot(m->state, t->service_id, t->slot);
	const struct task *last = NULL;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *o = all.v[i];
		const char *volume = home_volume(&t->spec, o);

		if (volume == NULL ||
		    (last != NULL && last->head.made > o->head.made))
			continue;
		last = o;
		ret->volume = volume;
	}
	if (last == NULL)
		return find_reported(m, t, ret);
	ret->node = sched_nodes_get(&m->nodes, last->node_id);
	return ret->node != NULL && ret->node->object != NULL;
}

/* Usually the node has room soon, because the task to be replaced is still
 * ending there. */
static uint64_t
room_wait_ms(const struct controllers *m, const struct task *t, struct now now)
{
	const struct service *s =
		state_get(m->state, OBJECT_SERVICE, str_or(t->service_id, ""));
	int64_t made = t->head.created_at, left = node_grace_ns(m->state, s);

	if (made != 0 && made < now.wall_ns)
		left -= now.wall_ns - made;
	return left > 0 ? now.mono_ms + (uint64_t)(left / NS_PER_MS) + 1 : 0;
}

uint64_t
home_wait_ms(const struct controllers *m, const struct task *t,
	     const struct home *h, enum refusal why, struct now now)
{
	const struct node_object *n = h->node->object;

	switch (why) {
	case REFUSED_NOT_READY:
		if (n->status.state == NODE_DOWN)
			return node_grace_wait_ms(m, str_or(t->service_id, ""),
						  n->head.id);
		return n->spec.availability == NODE_DRAIN
			       ? 0
			       : room_wait_ms(m, t, now);
	case REFUSED_IMAGE:
	case REFUSED_RESOURCES:
	case REFUSED_PORT:
	case REFUSED_NETWORK:
	case REFUSED_DISK:
		return room_wait_ms(m, t, now);
	case REFUSED_CONSTRAINT:
	case REFUSED_PLATFORM:
	case REFUSED_MAX_REPLICAS:
		return 0; /* waiting does not help */
	case FITS:
		break;
	}
	unreachable();
}

void
home_explain(const struct group *g, const struct home *h, enum refusal why,
	     struct buf *out)
{
	const struct node_object *n = h->node->object;

	buf_printf(out, "waiting for node %s, which has volume %s: ",
		   str_or(n->description.hostname, n->head.id), h->volume);
	if (node_grace_is_silent(n))
		buf_puts(out, "the node is silent");
	else
		group_explain_one(g, why, h->node, out);
}
