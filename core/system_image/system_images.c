/* system_images.c - see system_images.h. */
#include "core/system_image/system_images.h"

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/images.h"
#include "core/manager/system/system.h"
#include "core/model/naming.h"
#include "core/protocol/backup/order.h"

#define TRIAL "backup-trial"

/* A trial on a node that is lost is replaced. */
static const struct task *
find_trial(const struct state *s)
{
	struct task_span all = state_tasks_of_service(s, "");

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const struct node_object *n =
			state_get(s, OBJECT_NODE, str_or(t->node_id, ""));

		if (str_eq(t->system, TRIAL) && task_is_wanted(t) &&
		    n != NULL && n->status.state == NODE_READY &&
		    !system_is_outdated(s, SYSTEM_IMAGE_BACKUP, t))
			return t;
	}
	return NULL;
}

static void
start(struct plan *p, const struct system_image *x)
{
	const struct node_object *n =
		state_get(p->m->state, OBJECT_NODE, p->m->node_id);
	const char *command[] = { "restic", "version" };
	const struct system_task s = {
		.feature = TRIAL,
		.node_id = p->m->node_id,
		.pin = x->next,
		.container = { .image = x->tried,
			       .command = { command, ARRAY_LEN(command) },
			       .read_only = true,
			       .capability_drop = { (const char *[]){ "ALL" },
						    1 } },
	};

	if (n != NULL && n->status.state == NODE_READY)
		(void)system_start(p, &s);
}

static void
judge(struct plan *p, const struct task *t)
{
	const struct strings *lines = &t->status.last_lines;

	if (t->status.state != TASK_COMPLETE)
		system_fail(p, SYSTEM_IMAGE_BACKUP, t);
	else
		system_confirm(p, SYSTEM_IMAGE_BACKUP, t,
			       backup_restic_version(
				       lines->count > 0 ? lines->v[0] : "",
				       &p->arena));
}

static void
images_step(struct controllers *m, struct plan *p)
{
	const struct system_image x =
		system_image_of(state_cluster(m->state), SYSTEM_IMAGE_BACKUP);
	const struct task *t = x.next != NULL ? find_trial(m->state) : NULL;
	struct strings kept = { 0 };

	if (x.checked_at == 0)
		return;
	if (t == NULL && x.next != NULL)
		start(p, &x);
	else if (t != NULL && task_state_ended(t->status.state))
		judge(p, t);
	else if (t != NULL)
		*array_push(&kept, &p->arena) = t->head.id;
	system_sweep(p, TRIAL, &kept);
}

static bool
images_changed(struct controllers *m, const struct change *c)
{
	const struct cluster *cluster = state_cluster(m->state);

	return c->type == OBJECT_NODE && cluster != NULL &&
	       system_image_of(cluster, SYSTEM_IMAGE_BACKUP).next != NULL;
}

const struct feature system_image_feature = {
	.name = "system-image",
	.handlers = system_image_handlers,
	.problems = system_image_problems,
	.wakes = ON(CLUSTER) | ON_SYSTEM_TASKS,
	.changed = images_changed,
	.step = images_step,
};
