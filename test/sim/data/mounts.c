/*
 * mounts.c - the volumes and folders of containers: the shim's check when it
 * mounts them, and the writes of the containers.
 */
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/manager/homes/source.h"
#include "core/node/node_impl.h"
#include "test/sim/backup/hooks.h"
#include "test/sim/data/data.h"

#define JOB_MS 8000 /* a job's task runs for at most so long */
/* A job without volumes runs longer, so that it can still be running when its
 * host is declared down. Seeds then test that it is not started again. */
#define JOB_WITHOUT_DATA_MS 24000

static const struct hold *
hold_of(const struct task *t, const char *name)
{
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (!str_empty(t->holds.v[i].id) &&
		    str_eq(t->holds.v[i].name, name))
			return &t->holds.v[i];
	return NULL;
}

void
data_note_task(struct host *h, struct container *c, const struct task *t)
{
	const struct container_spec *spec = t->spec.container;

	c->service = h->w->data != NULL ? services_find(t->service_name) : NULL;
	if (c->service == NULL)
		return;
	check(spec->mounts.count <= MOUNTS_MAX);
	c->service_id = data_keep(h->w, t->service_id);
	c->slot = t->slot;
	c->had_orders = h->node->volumes.gate.has_orders;
	c->mount_count = spec->mounts.count;
	for (size_t i = 0; i < c->mount_count; i++) {
		const char *name = spec->mounts.v[i].source;
		const struct hold *hold = hold_of(t, name);

		c->mounts[i] =
			(struct mounted){ .name = data_keep(h->w, name) };
		if (hold == NULL)
			continue;
		c->mounts[i].id = data_keep(h->w, hold->id);
		c->mounts[i].epoch = hold->epoch;
		c->mounts[i].sole = hold->sole;
	}
}

/* As exec/mount/volumes.c. */
static const char *
open_copy(struct host *h, struct mounted *m)
{
	const struct copy *c = copies_live(h, m->name);
	bool checks = planted_bug != BUG_OLD_COPY;

	if (c == NULL && m->id == NULL && !source_is_path(m->name))
		c = copies_add(
			h, (struct volume_fact){ COPY_LIVE, .name = m->name });
	if (c == NULL)
		return "it is missing";
	if (checks && !str_empty(c->fact.move))
		return "it is moving to another node";
	if (checks && m->id != NULL && !str_empty(c->fact.id) &&
	    !volume_fact_is(&c->fact, m->id, m->epoch))
		return "it is not the one that the service has used";
	m->inode = c->inode;
	return NULL;
}

const char *
data_mount(struct host *h, struct container *c)
{
	const char *why = c->program != NULL ? program_mount(c) : NULL;

	for (size_t i = 0; i < c->mount_count && why == NULL; i++)
		why = open_copy(h, &c->mounts[i]);
	for (size_t i = 0; i < c->mount_count && why == NULL; i++)
		rules_mount(h, c, &c->mounts[i]);
	return why;
}

void
data_write(struct host *h, const struct container *c)
{
	for (size_t i = 0; i < c->mount_count; i++)
		rules_write(h, c, &c->mounts[i]);
}

bool
data_is_job(const struct container *c)
{
	return c->service != NULL && c->service->habit == HABIT_JOB;
}

void
data_begin_run(struct host *h, struct container *c)
{
	for (size_t i = 0; i < c->mount_count; i++)
		rules_start(h, c, &c->mounts[i]);
	if (c->program != NULL)
		program_begin(c);
	if (!data_is_job(c))
		return;
	rules_run(h, c);
	c->exit_us =
		h->w->us +
		dice(h->w, (c->mount_count > 0 ? JOB_MS : JOB_WITHOUT_DATA_MS) *
				   US_PER_MS);
}

void
mounts_write(struct host *h)
{
	for (size_t i = 0; i < h->container_count; i++)
		if (h->containers[i].phase == RUNNER_PHASE_RUNNING)
			data_write(h, &h->containers[i]);
}
