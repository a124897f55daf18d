/* yield.c - see yield.h. */
#include "core/point/yield.h"

#include "core/backup/backups.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/upgrade.h"
#include "core/model/disk_space.h"
#include "core/model/drill.h"

#define POLL_NS (NS_PER_S / 2) /* a measurement of a disk causes no step */
#define WAIT_MAX_NS (3600 * NS_PER_S)

/* ---- points that can give way -------------------------------------------- */

static uint64_t
bytes_on(const struct homes_view *v, const struct point *p, const char *node_id)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		const struct snapshot *s = &p->snapshots.v[i];

		if (str_eq(s->node_id, node_id) &&
		    (data_fact(v, s) != NULL
			     ? demand_takes_room(v, node_id, s->name)
			     : aside_takes_room(v, p, s)))
			bytes += data_size(v, s);
	}
	return bytes;
}

static bool
is_expendable(struct homes_view *v, const struct point *p)
{
	return p->phase == POINT_READY && !data_is_deleted(p) &&
	       (due_is_automatic(p) || p->gives_way) &&
	       !due_is_in_use(v->state, p);
}

static bool
is_new(const struct homes_view *v, const struct point *p)
{
	return v->now.wall_ns < p->head.created_at + DEMAND_GRACE_NS;
}

enum rank { RANK_SUPERSEDED, RANK_AUTOMATIC, RANK_UNDO, RANK_STAYS };

/* Only a point that undoes a restore has writes that no other copy ever had. */
static enum rank
rank_of(struct homes_view *v, const struct room_need *n, const struct point *p)
{
	if (!is_expendable(v, p) || str_eq(p->head.id, n->source_id) ||
	    bytes_on(v, p, n->node_id) == 0)
		return RANK_STAYS;
	if (due_is_automatic(p) && due_is_superseded(v, p))
		return RANK_SUPERSEDED;
	if (!str_eq(p->stack, n->stack) || (n->is_failing && is_new(v, p)))
		return RANK_STAYS;
	if (due_is_automatic(p))
		return RANK_AUTOMATIC;
	return is_new(v, p) && !n->displaces_new_undo ? RANK_STAYS : RANK_UNDO;
}

const char *
yield_undo_advice(struct homes_view *v, const char *node_id)
{
	state_each (struct point, p, v->state, OBJECT_POINT)
		if (p->gives_way && is_expendable(v, p) && is_new(v, p) &&
		    bytes_on(v, p, node_id) > 0)
			return arena_printf(
				&v->arena,
				"a new restore point has the only copy of the "
				"data that a restore replaced; if you no "
				"longer need it, run \"swarm stack point rm %s "
				"%s\"",
				p->stack, point_name(p, &v->arena));
	return "";
}

static struct points
candidates(struct homes_view *v, const struct room_need *n)
{
	struct points all = { 0 }, ret = { 0 };

	state_each (struct point, p, v->state, OBJECT_POINT)
		*array_push(&all, &v->arena) = p;
	take_sort(&all);
	for (enum rank rank = 0; rank < RANK_STAYS; rank++)
		for (uint32_t i = 0; i < all.count; i++)
			if (rank_of(v, n, all.v[i]) == rank)
				*array_push(&ret, &v->arena) = all.v[i];
	return ret;
}

static void
give_up(struct homes_view *v, const struct point *p, const char *purpose)
{
	if (due_is_automatic(p) && due_is_superseded(v, p))
		take_delete(v, p);
	else
		take_delete_snapshots(v, p, purpose);
}

/* ---- copies that go anyway ----------------------------------------------- */

/* A test whose restores have not begun may be waiting for this work. */
static uint64_t
bytes_of_test(const struct homes_view *v, const struct room_need *n,
	      const struct drill *d)
{
	const struct volume_report *r = homes_report(v, n->node_id);
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < d->volumes.count; i++) {
		const struct drill_volume *x = &d->volumes.v[i];
		const struct backup_job *j = state_get(
			v->state, OBJECT_BACKUP_JOB, str_or(x->job_id, ""));

		if (j != NULL && j->phase == BACKUP_QUEUED && !n->is_urgent)
			return 0;
		for (uint32_t k = 0; k < r->facts.count; k++)
			if (str_eq(r->facts.v[k].id, x->volume_id))
				bytes += demand_of_volume(v, x->of.volume_id);
	}
	return bytes;
}

static uint64_t
temporary_bytes(const struct homes_view *v, const struct room_need *n)
{
	const struct volume_report *r = homes_report(v, n->node_id);
	uint64_t bytes = freed_bytes(v, n->node_id);

	if (r == NULL)
		return 0;
	for (uint32_t i = 0; i < r->facts.count; i++)
		if (r->facts.v[i].role == COPY_STILL &&
		    demand_takes_room(v, n->node_id, ""))
			bytes += freed_size(v, &r->facts.v[i]);
	state_each (struct point, p, v->state, OBJECT_POINT)
		if (p->phase >= POINT_FAILED || data_is_deleted(p))
			bytes += bytes_on(v, p, n->node_id);
	state_each (struct drill, d, v->state, OBJECT_DRILL)
		bytes += bytes_of_test(v, n, d);
	return bytes;
}

/* ---- verdicts ------------------------------------------------------------ */

static bool
barely_fits(const struct homes_view *v, const struct room_need *n,
	    uint64_t freed)
{
	struct disk_space d = demand_disk(v, n->node_id);

	d.free_bytes += freed;
	return n->is_lenient && disk_room(&d) >= n->bytes;
}

enum room
yield_judge(struct homes_view *v, const struct room_need *n,
	    struct points *ret_points)
{
	const uint64_t pending = demand_pending(v, n->node_id);
	uint64_t freed, at_first;
	struct points all;
	uint32_t count = 0;

	if (n->bytes == 0 || demand_fits(v, n->node_id, n->bytes + pending, 0))
		return ROOM_IS_FREE;
	freed = at_first = temporary_bytes(v, n);
	all = candidates(v, n);
	while (!demand_fits(v, n->node_id, n->bytes, freed) &&
	       count < all.count)
		freed += bytes_on(v, all.v[count++], n->node_id);
	if (!demand_fits(v, n->node_id, n->bytes, freed)) {
		if (barely_fits(v, n, at_first))
			return pending + at_first > 0 ? ROOM_IS_COMING
						      : ROOM_IS_FREE;
		if (!barely_fits(v, n, freed))
			return ROOM_IS_MISSING;
	}
	for (uint32_t i = 0; i < count; i++)
		*array_push(ret_points, &v->arena) = all.v[i];
	return count > 0 ? ROOM_COSTS_POINTS : ROOM_IS_COMING;
}

enum room
yield_judge_all(struct homes_view *v, struct room_need like,
		const struct snapshots *all, struct points *ret_points)
{
	struct strings seen = { 0 };
	enum room worst = ROOM_IS_FREE;

	for (uint32_t i = 0; i < all->count; i++) {
		like.node_id = all->v[i].node_id;
		like.bytes = 0;
		if (strings_has(&seen, like.node_id))
			continue;
		strings_add(&seen, &v->arena, like.node_id);
		for (uint32_t k = i; k < all->count; k++)
			if (str_eq(all->v[k].node_id, like.node_id))
				like.bytes += all->v[k].size_bytes;
		worst = (enum room)max_u64(worst,
					   yield_judge(v, &like, ret_points));
	}
	/* A leader of the previous release would not wait. */
	return upgrade_allows(v->state, RELEASE_0_8) ? worst : ROOM_IS_FREE;
}

bool
yield_threatens(struct homes_view *v, const struct point *p)
{
	const struct snapshots next =
		data_sized(v, &p->snapshots, DATA_IS_COPIED);
	struct points doomed = { 0 };

	(void)yield_judge_all(v,
			      (struct room_need){ .stack = p->stack,
						  .displaces_new_undo = true,
						  .is_lenient = true },
			      &next, &doomed); /* the points tell enough */
	for (uint32_t i = 0; i < doomed.count; i++)
		if (str_eq(doomed.v[i]->head.id, p->head.id))
			return true;
	return false;
}

bool
yield_is_failing(struct homes_view *v, const char *stack)
{
	const struct stack_state now =
		capture_stack(v->state, stack, &v->arena);

	return !capture_is_settled(v->state, &now);
}

/* ---- work that waits ----------------------------------------------------- */

struct turn {
	struct plan *p;
	struct strings served; /* nodes; each decides for one work in a step */
};

/* Returns ROOM_IS_FREE, ROOM_IS_MISSING, or else ROOM_IS_COMING. Points are
 * deleted one at a time, and only when all other copies have settled. */
static enum room
serve(struct turn *t, const struct room_need *n, int64_t since)
{
	struct homes_view *v = &t->p->homes;
	const struct node_object *node = homes_node(v, n->node_id);
	struct points doomed = { 0 };
	enum room room;

	if (n->bytes == 0 || node == NULL || node->status.state == NODE_DOWN)
		return ROOM_IS_FREE; /* the work itself fails */
	if (v->now.wall_ns > since + WAIT_MAX_NS)
		return ROOM_IS_MISSING;
	plan_wake_at(t->p, v->now.wall_ns + POLL_NS);
	if (strings_has(&t->served, n->node_id) ||
	    homes_report(v, n->node_id) == NULL ||
	    demand_disk(v, n->node_id).total_bytes == 0)
		return ROOM_IS_COMING;
	room = yield_judge(v, n, &doomed);
	if (room == ROOM_IS_COMING ||
	    (room == ROOM_IS_MISSING && freed_is_settling(v, n->node_id)) ||
	    (room != ROOM_IS_FREE && demand_pending(v, n->node_id) > 0))
		return ROOM_IS_COMING;
	strings_add(&t->served, &v->arena, n->node_id);
	if (room != ROOM_COSTS_POINTS)
		return room;
	give_up(v, doomed.v[0], n->purpose);
	return ROOM_IS_COMING;
}

static const char *
refusal(struct homes_view *v, const struct room_need *n)
{
	struct err e;

	return data_check_room(v, n->node_id, n->bytes, &e) < 0
		       ? arena_strdup(&v->arena, e.msg)
		       : "other copies have kept the disk space that it needs";
}

/* Returns NULL while the work has to wait, "" if it can begin, or else why it
 * cannot. Exactly one of p and f is not NULL. */
static const char *
serve_on_each(struct turn *t, struct room_need n, const struct point *p,
	      const struct fill *f)
{
	struct homes_view *v = &t->p->homes;
	const char *ret = "";

	state_each (struct node_object, node, v->state, OBJECT_NODE) {
		enum room room;

		n.node_id = node->head.id;
		n.bytes = p != NULL ? demand_of_point(v, p, n.node_id)
				    : demand_of_fill(v, f, n.node_id);
		room = serve(t, &n, (p != NULL ? p->head : f->head).created_at);
		if (room == ROOM_IS_MISSING)
			return refusal(v, &n);
		if (room != ROOM_IS_FREE)
			ret = NULL;
	}
	return ret;
}

static void
serve_point(struct turn *t, const struct point *p)
{
	const char *why = serve_on_each(t, take_need(p), p, NULL);
	struct point *to;

	if (why == NULL)
		return;
	to = homes_edit(&t->p->homes, p);
	to->awaits_room = false;
	if (*why != '\0')
		take_fail(to, why);
}

static void
serve_fill(struct turn *t, const struct fill *f)
{
	const char *why = serve_on_each(t, fill_need(f), NULL, f);
	const struct point *p =
		state_get(t->p->m->state, OBJECT_POINT, f->point_id);
	struct fill *to;

	if (why == NULL)
		return;
	to = homes_edit(&t->p->homes, f);
	to->awaits_room = false;
	to->waits = NULL;
	if (*why == '\0')
		return;
	if (p != NULL && !f->is_from_backup && str_eq(p->stack, f->stack))
		fill_use_up(to);
	else
		fill_fail(to, why);
}

static bool
waits_with(const struct backup_job *x, const struct backup_job *j)
{
	return x->phase == BACKUP_QUEUED && x->awaits_room &&
	       backup_jobs_share_group(x, j) &&
	       str_eq(x->room_node_id, j->room_node_id);
}

static bool
only_lacks_undo_room(struct homes_view *v, struct room_need n)
{
	struct points ignored = { 0 };

	n.displaces_new_undo = true;
	return yield_judge(v, &n, &ignored) == ROOM_COSTS_POINTS;
}

/* A backup tries even without room, because the sizes are only estimates. But
 * it fails if its user can make room with one command. */
static void
serve_jobs(struct turn *t, const struct backup_job *j)
{
	struct homes_view *v = &t->p->homes;
	const struct backup_series *s = series_get(v, &j->of);
	const bool saves = j->verb == BACKUP_SAVE;
	struct room_need n = { j->room_node_id,
			       .stack = s != NULL ? s->usage.stack : NULL,
			       .purpose = saves ? "a backup" : "a restore test",
			       .displaces_new_undo = saves && !j->is_by_hand,
			       .is_lenient = saves };
	enum room room;
	bool fails;

	n.is_failing = !str_empty(n.stack) && yield_is_failing(v, n.stack);
	state_each (struct backup_job, x, v->state, OBJECT_BACKUP_JOB)
		n.bytes += waits_with(x, j) ? x->room_bytes : 0;
	room = serve(t, &n, j->phase_at);
	fails = room == ROOM_IS_MISSING &&
		(!saves || (j->is_by_hand && only_lacks_undo_room(v, n)));
	state_each (struct backup_job, x, v->state, OBJECT_BACKUP_JOB) {
		struct backup_job *to;

		if (room == ROOM_IS_COMING || !waits_with(x, j))
			continue;
		to = homes_edit(v, x);
		to->awaits_room = false;
		if (fails && str_empty(to->err))
			to->err =
				arena_strdup(object_arena(to), refusal(v, &n));
	}
}

/* ---- applications -------------------------------------------------------- */

bool
yield_is_pressed(const struct homes_view *v, const char *node_id)
{
	const struct disk_space d = demand_disk(v, node_id);

	return disk_scratch_max(&d).bytes != UINT64_MAX;
}

/* The largest point goes, so that few stacks lose theirs. Points that are small
 * compared with the disk stay, because they would not save the application. */
static void
relieve(struct plan *plan, const char *node_id)
{
	struct homes_view *v = &plan->homes;
	struct disk_space d = demand_disk(v, node_id), empty = d;
	const struct point *largest = NULL;
	uint64_t total = 0, most = 0;

	empty.free_bytes = 0;
	state_each (struct point, p, v->state, OBJECT_POINT) {
		const uint64_t bytes = bytes_on(v, p, node_id);

		if (p->phase >= POINT_FAILED || data_is_deleted(p))
			d.free_bytes += bytes;
		else if (is_expendable(v, p))
			total += bytes;
		if (bytes > most && is_expendable(v, p)) {
			largest = p;
			most = bytes;
		}
	}
	if (largest == NULL || total < disk_bytes_to_free(&empty) / 2)
		return;
	plan_wake_at(plan, v->now.wall_ns + POLL_NS);
	d.free_bytes += freed_bytes(v, node_id);
	if (disk_scratch_max(&d).bytes == UINT64_MAX)
		return;
	give_up(v, largest, "the running applications");
	((struct point *)homes_edit(v, largest))->is_loss = true;
}

void
yield_step(struct controllers *m, struct plan *p)
{
	struct turn t = { .p = p };

	freed_step(m, p);
	if (!upgrade_allows(m->state, RELEASE_0_8))
		return;
	state_each (struct fill, f, m->state, OBJECT_FILL)
		if (f->phase == FILL_WAITING && f->awaits_room)
			serve_fill(&t, f);
	state_each (struct point, o, m->state, OBJECT_POINT)
		if (o->phase == POINT_TAKING && o->awaits_room)
			serve_point(&t, o);
	state_each (struct backup_job, j, m->state, OBJECT_BACKUP_JOB)
		if (waits_with(j, j))
			serve_jobs(&t, j);
	state_each (struct node_object, n, m->state, OBJECT_NODE)
		if (disk_level_of_volumes(&n->status) != DISK_FINE &&
		    n->status.state != NODE_DOWN &&
		    !strings_has(&t.served, n->head.id))
			relieve(p, n->head.id);
}
