/* copies.c - the copies of volumes on a host's disk, and their changes. */
#include <string.h>

#include "core/base/str.h"
#include "core/manager/homes/source.h"
#include "core/protocol/volume/tracking.h"
#include "test/sim/data/data.h"
#include "test/sim/point/point.h"

struct copy *
copies_get(struct host *h, uint64_t inode)
{
	struct data_host *d = data_of(h);

	for (uint32_t i = 0; i < d->copies.count; i++)
		if (d->copies.v[i].inode == inode)
			return &d->copies.v[i];
	return NULL;
}

struct copy *
copies_live(struct host *h, const char *name)
{
	struct data_host *d = data_of(h);

	for (uint32_t i = 0; i < d->copies.count; i++)
		if (d->copies.v[i].fact.role == COPY_LIVE &&
		    str_eq(d->copies.v[i].fact.name, name))
			return &d->copies.v[i];
	return NULL;
}

static struct copy *
find(struct host *h, const struct volume_fact *like)
{
	struct data_host *d = data_of(h);

	for (uint32_t i = 0; i < d->copies.count; i++) {
		const struct volume_fact *f = &d->copies.v[i].fact;

		if (f->role == like->role &&
		    volume_fact_is(f, like->id, like->epoch ?: f->epoch) &&
		    (like->move == NULL || str_eq(f->move, like->move)))
			return &d->copies.v[i];
	}
	return NULL;
}

struct copy *
copies_find(struct host *h, enum copy_role role, const char *id, uint64_t epoch)
{
	return find(h, &(struct volume_fact){ role, .id = id, .epoch = epoch });
}

static void
trace(struct host *h, const char *verb, const struct copy *c)
{
	const struct volume_fact *f = &c->fact;

	world_trace(h->w,
		    "%s: disk: %s %s: role %d, %.5s.%d, move %.5s, files %d+%d",
		    h->name, verb, str_or(f->name, "-"), f->role,
		    str_or(f->id, "-"), (int)f->epoch, str_or(f->move, "-"),
		    (int)c->files.lineage, (int)c->files.writes);
}

struct copy *
copies_add(struct host *h, struct volume_fact f)
{
	struct world *w = h->w;
	struct copy *c = array_add(&data_of(h)->copies, &w->data->arena);

	*c = (struct copy){ .inode = ++w->data->last_inode, .fact = f };
	c->fact.name = data_keep(w, f.name);
	c->fact.id = data_keep(w, f.id);
	c->fact.move = data_keep(w, f.move);
	c->fact.kind = VOLUME_PLAIN;
	data_of(h)->had_volumes |= !source_is_path(str_or(f.name, ""));
	trace(h, "new", c);
	jobs_notify(h);
	return c;
}

void
copies_remove(struct host *h, struct copy *c)
{
	struct data_host *d = data_of(h);

	trace(h, "deleted", c);
	*c = d->copies.v[--d->copies.count];
	jobs_notify(h);
}

struct volume_report
copies_list(struct host *h, struct arena *a)
{
	const struct data_host *d = data_of(h);
	struct volume_report r = { 0 };

	for (uint32_t i = 0; i < d->copies.count; i++) {
		struct volume_fact f = d->copies.v[i].fact;

		f.empty = f.role == COPY_LIVE &&
			  d->copies.v[i].files.lineage == 0;
		if (!source_is_path(str_or(f.name, "")))
			*array_push(&r.facts, a) = f;
	}
	volume_report_tidy(&r);
	return r;
}

/* ---- files --------------------------------------------------------------- */

void
copies_write(struct world *w, struct copy *c)
{
	struct data *d = w->data;
	struct files *f = &c->files;

	if (f->lineage == 0 || f->writes != d->lineages.v[f->lineage].writes) {
		*array_push(&d->lineages, &d->arena) =
			(struct lineage){ f->writes, f->lineage, f->writes };
		f->lineage = d->lineages.count - 1;
	}
	c->state_us = w->us;
	f->writes = ++d->lineages.v[f->lineage].writes;
}

bool
copies_contain(const struct world *w, struct files x, struct files y)
{
	while (x.lineage > y.lineage) {
		const struct lineage *l = &w->data->lineages.v[x.lineage];

		x.lineage = l->parent;
		x.writes = l->forked_at;
	}
	return x.lineage == y.lineage && x.writes >= y.writes;
}

/* ---- orders -------------------------------------------------------------- */

static void
mark(struct host *h, struct copy *c, const struct volume_order *o)
{
	c->fact = (struct volume_fact){
		COPY_LIVE, data_keep(h->w, o->name), data_keep(h->w, o->id),
		o->epoch,  .kind = VOLUME_PLAIN,     .lineage = c->fact.lineage
	};
	c->has_lost = c->is_outdated = c->is_clone = false;
}

/* Reports that are on their way keep the old list. */
static void
guard(struct host *h, struct copy *c, const struct volume_order *o)
{
	const struct volume_fact had = c->fact;
	struct arena *a = &h->w->data->arena;

	c->fact.guards.count = 0;
	for (uint32_t i = 0; i < had.guards.count; i++)
		if (&had.guards.v[i] !=
		    volume_fact_guard(&had, o->peer, o->guard))
			*array_add(&c->fact.guards, a) = had.guards.v[i];
	if (o->verb == VOLUME_GUARD)
		*array_add(&c->fact.guards, a) =
			(struct volume_guard){ data_keep(h->w, o->peer),
					       .number = o->guard };
	world_trace(h->w, "%s: disk: %s has %d guards", h->name, had.name,
		    (int)c->fact.guards.count);
}

static const char *
retire(struct host *h, struct copy *c, uint64_t epoch)
{
	struct copy *had = copies_find(h, COPY_FORMER, c->fact.id, epoch);

	if (c->fact.role != COPY_LIVE && !c->fact.complete)
		return "it is incomplete";
	if (had != NULL && !tracking_may_replace(&c->fact, &had->fact))
		return "cannot rename it: Directory not empty";
	c->fact.role = COPY_FORMER;
	c->fact.epoch = epoch;
	c->fact.guards.count = 0;
	c->fact.move = NULL;
	c->fact.complete = false;
	if (had != NULL) {
		rules_destroy(h, had);
		copies_remove(h, had);
	}
	jobs_notify(h);
	return NULL;
}

static const char *
drop(struct host *h, struct copy *c)
{
	if (c->fact.role == COPY_LIVE)
		return "only a user deletes a live copy";
	point_check_drop(h, c);
	rules_destroy(h, c);
	copies_remove(h, c);
	return NULL;
}

/* Returns the copy that the order names, if there is something to do. */
static struct copy *
named_by(struct host *h, const struct volume_order *o)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct volume_report r = copies_list(h, &a);

	if (!volume_order_applies(o, &r))
		return NULL;
	if (o->role == COPY_LIVE)
		return copies_live(h, o->name);
	return copies_find(h, o->role, o->was_id, o->was_epoch);
}

const char *
copies_change(struct host *h, const struct volume_orders *job,
	      const struct volume_order *o)
{
	struct copy *c = named_by(h, o);
	const char *why = NULL;

	if (o->verb == VOLUME_MAKE && copies_live(h, o->name) == NULL)
		(void)copies_add(h, (struct volume_fact){ COPY_LIVE, o->name,
							  o->id,
							  .epoch = o->epoch });
	if (c == NULL)
		return NULL;
	lineages_set(h->w, c,
		     tracking_before(job, o, &c->fact, &h->w->data->arena));
	if (o->verb == VOLUME_DROP)
		return drop(h, c);
	if (o->verb == VOLUME_RETIRE && c->fact.role == COPY_LIVE &&
	    c->files.lineage == 0 &&
	    copies_find(h, COPY_FORMER, c->fact.id, c->fact.epoch) != NULL) {
		copies_remove(h, c);
		return NULL;
	}
	if (o->verb == VOLUME_RETIRE && c->fact.role == COPY_INCOMING &&
	    o->last)
		c->fact.complete = true; /* a restore has filled it */
	if (o->verb == VOLUME_RETIRE)
		why = retire(h, c, o->epoch ?: c->fact.epoch);
	else if (o->verb == VOLUME_GUARD || o->verb == VOLUME_UNGUARD)
		guard(h, c, o);
	else if (o->verb == VOLUME_MARK || o->verb == VOLUME_REVIVE)
		mark(h, c, o);
	else
		c->fact.move = o->verb == VOLUME_SEAL ? data_keep(h->w, o->move)
						      : NULL;
	if (o->verb == VOLUME_REVIVE)
		jobs_notify(h);
	trace(h, "changed", c);
	return why;
}

struct copy *
copies_incoming(struct host *h, const struct volume_order *o)
{
	const struct volume_fact f = { COPY_INCOMING, o->name, o->id, o->epoch,
				       .move = o->move };
	struct copy *c = find(h, &f);
	struct files files = { 0 };

	if (c != NULL)
		return c;
	c = copies_find(h, COPY_FORMER, o->id, o->was_epoch);
	if (c != NULL && o->was_epoch != 0) {
		files = c->files;
		(void)drop(h, c);
	}
	c = copies_add(h, f);
	c->files = files;
	return c;
}

struct copy *
copies_standby(struct host *h, const struct volume_order *o)
{
	struct copy *c = copies_find(h, COPY_STANDBY, o->id, 0);

	if (c != NULL)
		return c;
	c = o->was_epoch != 0 ? copies_find(h, COPY_FORMER, o->id, o->was_epoch)
			      : NULL;
	if (c == NULL)
		return copies_add(h,
				  (struct volume_fact){ COPY_STANDBY, o->name,
							o->id, .epoch = 1 });
	c->fact.role = COPY_STANDBY;
	c->fact.complete = true;
	c->fact.as_of = o->as_of;
	trace(h, "changed", c);
	jobs_notify(h);
	return c;
}

/* ---- a user's removal ---------------------------------------------------- */

bool
copies_delete(struct host *h, const char *name)
{
	struct copy *c = copies_live(h, name);
	struct data *d = h->w->data;
	struct volume_fact note;

	if (c == NULL || !str_empty(c->fact.move))
		return false;
	note = c->fact;
	note.role = COPY_DELETED;
	note.name = NULL;
	*array_push(&d->lost, &d->arena) = c->files;
	copies_remove(h, c);
	if (!str_empty(note.id) && find(h, &note) == NULL)
		(void)copies_add(h, note);
	return true;
}
