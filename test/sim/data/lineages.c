/*
 * lineages.c - the driver's part of core/protocol/volume/tracking.h, and the
 * rule that it is for: no task starts on a copy that is missing writes of which
 * the tables know, and no sync overwrites writes that its source is missing.
 *
 * The checks go by the files that a copy had when it got each lineage. They
 * never compare two lineages.
 */
#include "core/base/str.h"
#include "core/node/node_impl.h"
#include "core/protocol/volume/tracking.h"
#include "test/sim/data/data.h"

void
lineages_set(struct world *w, struct copy *c, const char *lineage)
{
	if (str_eq(c->fact.lineage, lineage))
		return;
	c->fact.lineage = data_keep(w, lineage);
	*array_push(&w->data->stamps, &w->data->arena) =
		(struct stamp){ c->fact.id, c->fact.lineage,
				.files = c->files };
}

void
lineages_follow(struct host *h, const struct volume_orders *job)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct data_host *d = data_of(h);

	for (uint32_t i = 0; i < job->tracked.count; i++) {
		const struct tracked *t = &job->tracked.v[i];
		struct copy *c = copies_live(h, t->name);

		if (c != NULL)
			lineages_set(h->w, c,
				     tracking_follow(job, t, &c->fact, &a));
	}
	for (uint32_t i = 0; i < d->copies.count; i++)
		lineages_set(h->w, &d->copies.v[i],
			     tracking_step(job, &d->copies.v[i].fact,
					   LINEAGE_OPENED, &a));
}

struct path_fact
lineages_look(struct host *h, const struct volume_orders *job, const char *path)
{
	owned(arena_fini) struct arena a = { 0 };
	struct copy *c = copies_live(h, path);
	struct path_fact p = { path, .exists = c != NULL };

	if (c == NULL)
		return p;
	p.lineage = c->fact.lineage;
	p.activity = c->files.writes;
	for (uint32_t i = 0; i < job->tracked.count; i++) {
		struct tracked t = job->tracked.v[i];
		const struct volume_fact f = tracking_folder(&t, &p);

		t.is_written = t.activity != p.activity;
		if (str_eq(t.name, path))
			lineages_set(h->w, c, tracking_follow(job, &t, &f, &a));
	}
	p.lineage = c->fact.lineage;
	return p;
}

const char *
lineages_send(struct host *h, uint64_t inode)
{
	const struct volume_orders job = { .writer = h->node->volumes.writer };
	owned(arena_fini) struct arena a = { 0 };
	struct copy *c = copies_get(h, inode);

	lineages_set(h->w, c,
		     tracking_step(&job, &c->fact, LINEAGE_COPIED, &a));
	return c->fact.lineage;
}

/* ---- the rule ------------------------------------------------------------ */

void
lineages_note_known(struct world *w, const struct volume_object *o)
{
	for (uint32_t i = w->data->stamps.count; i > 0; i--) {
		struct stamp *s = &w->data->stamps.v[i - 1];

		if (s->known_in == 0 && str_eq(s->id, o->head.id) &&
		    str_eq(s->lineage, o->lineage))
			s->known_in = o->epoch;
	}
}

void
lineages_forget(struct world *w, const struct volume_object *o)
{
	for (uint32_t i = 0; i < w->data->stamps.count; i++)
		if (str_eq(w->data->stamps.v[i].id, o->head.id))
			w->data->stamps.v[i].known_in = 0;
}

bool
lineages_is_missing_known(const struct world *w, const struct copy *c)
{
	for (uint32_t i = 0; i < w->data->stamps.count; i++) {
		const struct stamp *s = &w->data->stamps.v[i];

		if (s->known_in != 0 &&
		    volume_fact_is(&c->fact, s->id, s->known_in) &&
		    !copies_contain(w, c->files, s->files))
			return true;
	}
	return false;
}

/* A host that has not heard from a leader cannot know. */
void
lineages_check_mount(struct host *h, const struct container *c,
		     const struct copy *copy)
{
	if (copy->is_clone && c->service->habit == HABIT_GLOBAL)
		return; /* it is about to become this host's own volume */
	if (copy->is_outdated && c->had_orders &&
	    lineages_is_missing_known(h->w, copy))
		world_fail(h->w,
			   "lineage: %s: task %.5s gets %s without writes that "
			   "the tables know of",
			   h->name, c->task_id, copy->fact.name);
}

void
lineages_check_sync(struct host *h, const struct copy *to, struct files next)
{
	if (!str_empty(to->fact.lineage) &&
	    !copies_contain(h->w, next, to->files))
		world_fail(h->w,
			   "overwritten: %s: a sync replaces newer files of %s",
			   h->name, to->fact.name);
}
