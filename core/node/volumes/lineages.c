/*
 * lineages.c - decides when the lineages of this node's copies should advance,
 * and tells the jobs; see core/protocol/volume/tracking.h.
 */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/node/node_impl.h"
#include "core/protocol/volume/tracking.h"

/* A little more than the shortest time between two measurements. */
#define ADVANCE_MS 16000

void
lineages_fill_job(struct node *n, struct volume_job *j)
{
	struct node_volumes *v = &n->volumes;
	const struct volume_orders *all = &v->gate.orders;
	struct arena *a = &n->step.arena;

	j->orders.writer = v->writer;
	j->orders.incarnation = all->incarnation;
	for (uint32_t i = 0; i < all->tracked.count; i++) {
		const struct path_fact *p;
		struct tracked *t;

		if (tracking_is_folder(&all->tracked.v[i]) !=
		    (j->kind == JOB_PATHS))
			continue;
		t = array_push(&j->orders.tracked, a);
		model_copy(&tracked_type, &all->tracked.v[i], a, t);
		t->name = str_or(t->name, "");
		p = volume_report_path(&v->gate.report, t->name);
		t->is_in_use = tracking_is_folder(t) &&
			       node_volume_is_mounted(n, t->name);
		t->activity = p != NULL ? p->activity : 0;
		t->is_written =
			v->is_advance_due && strings_has(&v->written, t->name);
	}
	v->is_advance_due &= j->kind == JOB_PATHS;
}

void
lineages_take_sizes(struct node *n, const struct volume_report *next)
{
	struct node_volumes *v = &n->volumes;

	/* Keep the writes of the last measurement until a job takes them. */
	if (!v->is_advance_due) {
		v->written = (struct strings){ 0 };
		arena_fini(&v->written_arena);
	}
	v->advance_ms = 0;
	for (uint32_t i = 0; i < next->facts.count; i++) {
		const struct volume_fact *f = &next->facts.v[i];
		const struct volume_fact *had =
			volume_report_live(&v->sizes, f->name);

		if (f->role == COPY_LIVE && !str_empty(f->lineage) &&
		    (had == NULL || had->activity != f->activity))
			strings_add(&v->written, &v->written_arena, f->name);
	}
}

static void
note_starts(struct node *n)
{
	struct node_volumes *v = &n->volumes;
	struct strings in_use = { 0 };
	uint64_t hash = 0;

	for (uint32_t i = 0; i < v->gate.orders.tracked.count; i++) {
		const char *name = str_or(v->gate.orders.tracked.v[i].name, "");
		struct strings tasks = { 0 };

		hash += agent_writers(n->agent, name, &n->step.arena, &tasks);
		if (tasks.count > 0 && name[0] != '/' &&
		    !strings_has(&v->written, name))
			*array_push(&in_use, &n->step.arena) = name;
	}
	for (uint32_t i = 0; i < in_use.count && hash != v->writers_hash; i++)
		strings_add(&v->written, &v->written_arena, in_use.v[i]);
	v->writers_hash = hash;
}

/* Large volumes are measured rarely. Until the next time, those that had
 * changed count as being written, and so do all in use after a task's start. */
void
lineages_step(struct node *n)
{
	struct node_volumes *v = &n->volumes;

	if (lineages_deadline(n) > n->now.mono_ms)
		return;
	v->advance_ms = n->now.mono_ms + ADVANCE_MS;
	note_starts(n);
	v->is_advance_due = v->written.count > 0;
	if (v->is_advance_due)
		v->change.due_ms = 0;
}

uint64_t
lineages_deadline(const struct node *n)
{
	return n->volumes.gate.orders.incarnation != 0 ? n->volumes.advance_ms
						       : UINT64_MAX;
}

void
lineages_take_orders(struct node *n)
{
	struct node_volumes *v = &n->volumes;
	const struct volume_orders *all = &v->gate.orders;
	const struct volume_report *r = &v->gate.report;

	for (uint32_t i = 0; i < all->tracked.count; i++) {
		const struct tracked *t = &all->tracked.v[i];
		const struct volume_fact *f = volume_report_live(r, t->name);
		const struct path_fact *p =
			volume_report_path(r, str_or(t->name, ""));
		const enum copy_standing standing = tracking_judge(t, r);

		if (standing == STANDING_OUTDATED && tracking_is_folder(t))
			v->paths.due_ms = 0;
		else if (standing == STANDING_OUTDATED)
			v->change.due_ms = 0;
		if (standing != STANDING_GOOD)
			continue;
		if (volume_fact_is(f, t->id, t->epoch) &&
		    lineage_incarnation(f->lineage) != all->incarnation)
			v->change.due_ms = 0;
		if (p != NULL &&
		    lineage_incarnation(p->lineage) != all->incarnation)
			v->paths.due_ms = 0;
	}
}
