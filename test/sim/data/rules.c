/*
 * rules.c - the rules of core/manager/homes/homes.h, as far as they are about
 * disks and containers. tables.c has the others.
 */
#include "core/base/str.h"
#include "core/manager/homes/source.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"
#include "test/sim/backup/hooks.h"
#include "test/sim/data/data.h"
#include "test/sim/point/point.h"
#include "core/codec/strings.h"

/* The rules also apply during a carry. */
static const char *
place_of(const char *name)
{
	return str_eq(name, CARRIED_VOLUME) ? DATA_FOLDER : name;
}

struct turns *
rules_turns(struct world *w, const char *name)
{
	struct data *d = w->data;
	struct turns *t;

	name = place_of(name);
	for (uint32_t i = 0; i < d->turns.count; i++)
		if (str_eq(d->turns.v[i]->name, name))
			return d->turns.v[i];
	t = arena_alloc(&d->arena, sizeof(*t));
	t->name = data_keep(w, name);
	return *array_push(&d->turns, &d->arena) = t;
}

struct trail *
rules_trail(struct world *w, const char *name, uint64_t slot)
{
	struct data *d = w->data;
	struct trail *l;

	name = place_of(name);
	for (uint32_t i = 0; i < d->trails.count; i++)
		if (d->trails.v[i]->slot == slot &&
		    str_eq(d->trails.v[i]->name, name))
			return d->trails.v[i];
	l = arena_alloc(&d->arena, sizeof(*l));
	*l = (struct trail){ data_keep(w, name), .slot = slot };
	return *array_push(&d->trails, &d->arena) = l;
}

static bool
is_since(uint64_t index, const struct trail *l)
{
	return index != 0 && index >= l->assigned;
}

/* ---- containers ---------------------------------------------------------- */

/* Returns the copy, or NULL if the container must not have it. */
static struct copy *
check_live(struct host *h, const struct container *c, const struct mounted *m)
{
	struct copy *copy = copies_get(h, m->inode);
	const char *why = NULL;

	if (copy == NULL || copy->fact.role != COPY_LIVE)
		why = "is not live";
	else if (!str_empty(copy->fact.move))
		why = "is sealed";
	if (why == NULL)
		return copy;
	world_fail(h->w, "rule 1: %s: task %.5s has a copy of %s that %s",
		   h->name, c->task_id, m->name, why);
	return NULL;
}

void
rules_mount(struct host *h, const struct container *c, const struct mounted *m)
{
	const struct copy *copy = check_live(h, c, m);

	if (copy != NULL)
		lineages_check_mount(h, c, copy);
	if (copy != NULL && m->id != NULL && !str_empty(copy->fact.id) &&
	    !volume_fact_is(&copy->fact, m->id, m->epoch))
		world_fail(h->w,
			   "rule 1: %s: task %.5s mounts another epoch of %s",
			   h->name, c->task_id, m->name);
}

void
rules_write(struct host *h, const struct container *c, const struct mounted *m)
{
	struct copy *copy = check_live(h, c, m);

	if (copy == NULL || standbys_is_halted(h, c))
		return;
	if (copy->has_lost)
		world_fail(h->w,
			   "two hosts: %s: task %.5s writes to %s after its "
			   "standby has taken over",
			   h->name, c->task_id, m->name);
	copies_write(h->w, copy);
	shop_note_write(h->w, copy);
}

/* The user has asked that other services, and replicas with one name, share
 * a volume. */
static void
check_one_writer(struct host *h, const struct container *c,
		 const struct mounted *m)
{
	for (size_t i = 0; i < h->container_count; i++) {
		const struct container *other = &h->containers[i];

		if (other == c || other->phase != RUNNER_PHASE_RUNNING ||
		    other->service != c->service ||
		    (c->service->habit == HABIT_SPREAD &&
		     (other->slot != c->slot || !m->sole)))
			continue;
		for (size_t k = 0; k < other->mount_count; k++)
			if (other->mounts[k].inode == m->inode &&
			    (other->mounts[k].sole ||
			     c->service->habit != HABIT_SPREAD))
				world_fail(h->w,
					   "one writer: %s: tasks %.5s and "
					   "%.5s both write to %s",
					   h->name, c->task_id, other->task_id,
					   m->name);
	}
}

/* The task has to find the last write of the one before it. */
static void
check_files(struct host *h, const struct container *c, const struct mounted *m,
	    const struct trail *l)
{
	const struct files found = copies_get(h, m->inode)->files;
	const struct turns *t = rules_turns(h->w, l->name);
	const struct files last = {
		l->lineage, .writes = h->w->data->lineages.v[l->lineage].writes
	};
	bool may_give_up = c->service->habit == HABIT_SPREAD ||
			   c->service->habit == HABIT_GIVES_UP;

	if (!l->known || m->id == NULL || copies_contain(h->w, found, last) ||
	    is_since(t->by_user, l) || t->is_reverted ||
	    (may_give_up && is_since(t->by_event, l)))
		return;
	world_fail(h->w,
		   "%s: %s: task %.5s finds %s with %d+%d, and not with %d+%d",
		   found.lineage == 0 ? "rule 2" : "rule 3", h->name,
		   c->task_id, l->name, (int)found.lineage, (int)found.writes,
		   (int)last.lineage, (int)last.writes);
}

static uint64_t
trail_slot(const struct container *c)
{
	if (c->service->habit == HABIT_APART)
		return (uint64_t)(c->service - data_services);
	return c->service->habit == HABIT_SPREAD ? c->slot : 0;
}

/* A host that is cut off keeps running a task that was replaced long ago. Each
 * task of a global service has what its host has. */
void
rules_start(struct host *h, const struct container *c, const struct mounted *m)
{
	enum habit habit = c->service->habit;
	struct trail *l = rules_trail(h->w, m->name, trail_slot(c));
	uint64_t assigned = tables_assigned(h->w, c->task_id);
	struct copy *copy = check_live(h, c, m);
	bool counts = habit != HABIT_GLOBAL && assigned >= l->assigned;

	if (copy == NULL)
		return;
	world_trace(h->w, "%s: task %.5s starts on %s: files %d+%d", h->name,
		    c->task_id, m->name, (int)copy->files.lineage,
		    (int)copy->files.writes);
	if (copy->files.torn)
		world_fail(h->w, "rule 6: %s: task %.5s finds %s torn", h->name,
			   c->task_id, m->name);
	check_one_writer(h, c, m);
	backup_check_start(h, c, m->name);
	point_check_start(h, c, m);
	if (counts)
		check_files(h, c, m, l);
	rules_write(h, c, m);
	if (!counts || standbys_is_halted(h, c))
		return;
	l->lineage = copy->files.lineage;
	/* A replica that was removed before its start may have lost its claim,
	 * and the next one starts over without an event. */
	l->known = m->id != NULL && (habit != HABIT_SPREAD ||
				     check_unwanted_us(h->w, c->task_id) == 0);
	l->assigned = assigned;
	l->task_id = data_keep(h->w, c->task_id);
	l->volume_id = m->id;
	l->service_id = m == c->mounts ? c->service_id : NULL;
}

/* These jobs run one task at a time. */
void
rules_run(struct host *h, const struct container *c)
{
	const struct strings *given_up = &h->w->data->given_up;

	for (int i = 0; i < h->w->host_count; i++)
		for (size_t k = 0; k < h->w->hosts[i].container_count; k++) {
			const struct container *x =
				&h->w->hosts[i].containers[k];

			if (x != c && x->phase == RUNNER_PHASE_RUNNING &&
			    str_eq(x->service_id, c->service_id) &&
			    !strings_has(given_up, x->task_id) &&
			    !strings_has(given_up, c->task_id))
				world_fail(h->w,
					   "job: task %.5s starts on %s while "
					   "%.5s runs on %s",
					   c->task_id, h->name, x->task_id,
					   h->w->hosts[i].name);
		}
}

/* ---- copies that go ------------------------------------------------------ */

/* Returns whether another host has all that is in c, or had it until its disk
 * or a user lost it. */
static bool
is_kept(struct world *w, const struct copy *c)
{
	const struct data *d = w->data;

	for (int i = 0; i < w->host_count; i++)
		for (uint32_t k = 0; k < d->hosts[i].copies.count; k++) {
			const struct copy *other = &d->hosts[i].copies.v[k];

			if (other != c && !other->files.torn &&
			    copies_contain(w, other->files, c->files))
				return true;
		}
	for (uint32_t i = 0; i < d->lost.count; i++)
		if (copies_contain(w, d->lost.v[i], c->files))
			return true;
	return false;
}

void
rules_destroy(struct host *h, const struct copy *c)
{
	struct data *d = h->w->data;

	if (c->discarded)
		*array_push(&d->lost, &d->arena) = c->files;
	else if ((c->fact.role == COPY_FORMER ||
		  (c->fact.role == COPY_STANDBY && c->files.lineage != 0)) &&
		 !is_kept(h->w, c))
		world_fail(h->w,
			   "rule 5: %s: the former copy of %s is deleted "
			   "unasked, and no other has its files",
			   h->name, c->fact.name);
}

/* The service must be as it was when its task ran: a later change may cross the
 * removal. */
const struct service *
rules_needed_by(struct world *w, const struct state *st, const struct trail *l)
{
	const struct turns *turns = rules_turns(w, l->name);
	const struct task *t =
		state_get(st, OBJECT_TASK, str_or(l->task_id, ""));
	const struct service *s =
		t != NULL ? state_get(st, OBJECT_SERVICE, t->service_id) : NULL;

	if (s == NULL || s->spec_version != t->spec_version || l->slot != 0 ||
	    t->desired_state == TASK_REMOVE || is_since(turns->by_user, l) ||
	    is_since(turns->by_event, l) ||
	    (s->job == NULL && t->slot > service_replicas(&s->spec)))
		return NULL;
	return s;
}

void
rules_prune(struct host *h, const struct copy *c)
{
	const struct trail *l = rules_trail(h->w, c->fact.name, 0);
	const struct turns *turns = rules_turns(h->w, l->name);
	const struct host *leader = admin_leader(h->w);
	const struct service *s =
		leader != NULL
			? state_get(node_state(leader->node), OBJECT_SERVICE,
				    str_or(l->service_id, ""))
			: NULL;

	if (s != NULL && l->known && l->lineage == c->files.lineage &&
	    !is_since(turns->by_user, l) && !is_since(turns->by_event, l) &&
	    !is_kept(h->w, c))
		world_fail(h->w, "rule 7: %s prunes %s, which service %s needs",
			   h->name, l->name, s->spec.name);
}
