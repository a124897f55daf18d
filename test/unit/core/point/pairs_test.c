/* pairs_test.c - each job on data stands in each of its phases, and each other
 * one is asked for. */
#include "test/unit/core/point/shop.h"

enum deed {
	MOVE,
	TAKEOVER,
	BACKUP,
	RESTORING,
	POINT,
	ROLLBACK,
	CLONE,
	DRILL,
	DEPLOY,
	STOP,
	ONE_OFF,
	STACK_RM,
	VOLUME_RM,
	PROMOTE,
	ABANDON,
	WORKS
};
enum result { UNDER_WAY, DONE, FAILED };
enum holdup { ITS_ORDERS, STARTS, STOPS };

/* request_of() completes those that end with "=". */
static const struct {
	const char *request, *body;
	enum object_type type; /* of its object; 0: it has none */
} works[WORKS] = {
	/* clang-format off */
	{ "POST /swarm/volumes/move?name=shop_data&to=", NULL, OBJECT_MOVE },
	{ "POST /swarm/volumes/promote?name=shop_data", NULL, OBJECT_MOVE },
	{ "POST /backups/jobs", SAVE, OBJECT_BACKUP_JOB },
	{ "POST /backups/jobs", RESTORE, OBJECT_BACKUP_JOB },
	{ "POST /stacks/shop/points", NULL, OBJECT_POINT },
	{ "POST /stacks/shop/restore?to=1.1", NULL, OBJECT_FILL },
	{ "POST /swarm/volumes/clone?name=shop_data&to=", NULL, OBJECT_FILL },
	{ "POST /stacks/shop/drill", NULL, OBJECT_DRILL },
	{ "POST /stacks/shop/deploy", SHOP("2"), 0 },
	{ "POST /stacks/shop/stop", NULL, 0 },
	{ "POST /stacks/shop/run?service=db", "{\"Command\":[\"sh\"]}", 0 },
	{ "DELETE /stacks/shop", NULL, 0 },
	{ "POST /swarm/volumes/discard?name=shop_data&epoch=1&on=", NULL, 0 },
	{ "POST /swarm/volumes/promote?name=shop_data&epoch=1&on=", NULL, 0 },
	{ "POST /swarm/volumes/abandon?name=shop_data", NULL, 0 },
	/* clang-format on */
};

/*
 * The columns are those of enum deed:
 *
 *   .  It ends well while the first stands, and so does the first afterwards.
 *   w  It ends well after the first.
 *   r  It is refused.
 *   e  It ends the first.
 *
 * No cell may be f (it fails), x (both do) or ? (one never ends).
 */
static const struct pair_row {
	const char *name;
	enum deed first;
	int phase;
	enum holdup holdup;
	const char *cells;
} rows[] = {
	/* clang-format off */
	{ "move copies",       MOVE,      MOVE_COPYING,    ITS_ORDERS, ".eww.r....e..rr" },
	{ "move stops",        MOVE,      MOVE_STOPPING,   ITS_ORDERS, ".ewwrrr......rr" },
	{ "takeover",          TAKEOVER,  MOVE_COPYING,    ITS_ORDERS, "r.wwrrrr.....rr" },
	{ "backup captures",   BACKUP,    BACKUP_CAPTURE,  ITS_ORDERS, ".eww.e.w.....ee" },
	{ "backup stores",     BACKUP,    BACKUP_RESTIC,   ITS_ORDERS, ".eww.e.w.....ee" },
	{ "restore reads",     RESTORING, BACKUP_RESTIC,   ITS_ORDERS, "reww.r.w.....ee" },
	{ "restore arrives",   RESTORING, BACKUP_ARRIVE,   ITS_ORDERS, "rrww.r........e" },
	{ "point",             POINT,     POINT_TAKING,    ITS_ORDERS, "we.wrr.......ee" },
	{ "rollback copies",   ROLLBACK,  FILL_COPYING,    ITS_ORDERS, "rewwrr..r.re.ee" },
	{ "rollback stops",    ROLLBACK,  FILL_STOPPING,   STOPS,      "rewwrr..r.re.ee" },
	{ "rollback arrives",  ROLLBACK,  FILL_ARRIVING,   ITS_ORDERS, "rrwwrr....r...e" },
	{ "clone reads",       CLONE,     FILL_WAITING,    ITS_ORDERS, "we.w.w.......ee" },
	{ "clone fills",       CLONE,     FILL_COPYING,    ITS_ORDERS, ".e............." },
	{ "drill restores",    DRILL,     DRILL_RESTORING, ITS_ORDERS, ".eww...r......." },
	{ "drill starts",      DRILL,     DRILL_STARTING,  STARTS,     ".e.....r......." },
	{ "deployment",        DEPLOY,    0,               STARTS,     ".......w......." },
	{ "stop",              STOP,      0,               STOPS,      ".....w........." },
	{ "one-off run",       ONE_OFF,   0,               ITS_ORDERS, "r....r........." },
	{ "stack rm",          STACK_RM,  0,               STOPS,      "....r..r.rr...." },
	/* clang-format on */
};

struct asked {
	enum deed work;
	const char *id; /* of its object; or NULL */
	bool is_refused;
};

struct scene {
	struct shop shop;
	const char *home, *spare; /* the spare node has no standby */
	unsigned clones;
};

static const char *
request_of(struct scene *x, enum deed work)
{
	struct arena *a = &x->shop.arena;
	const char *rest = work == MOVE ? x->spare
			   : work == CLONE
				   ? arena_printf(a, "copy%u", x->clones++)
			   : work == VOLUME_RM || work == PROMOTE ? x->home
								  : "";

	return arena_printf(a, "%s%s", works[work].request, rest);
}

static struct asked
ask_for(struct scene *x, enum deed work)
{
	struct shop *s = &x->shop;
	const uint64_t before = s->c.index;
	struct asked ret = { .work = work };

	if (work == TAKEOVER)
		shop_lose(s, x->home);
	ret.is_refused =
		shop_ask(s, request_of(x, work), works[work].body) >= 400;
	if (works[work].type == 0)
		return ret;
	state_each (struct object, o, s->c.state, works[work].type)
		if (o->made > before)
			ret.id = arena_strdup(&s->arena, o->id);
	return ret;
}

static const void *
object_of(const struct shop *s, struct asked j)
{
	return j.id != NULL ? state_get(s->c.state, works[j.work].type, j.id)
			    : NULL;
}

static int
phase_of(const struct shop *s, struct asked j)
{
	const void *o = object_of(s, j);

	switch (o != NULL ? works[j.work].type : 0) {
	case OBJECT_MOVE:
		return ((const struct volume_move *)o)->phase;
	case OBJECT_BACKUP_JOB:
		return ((const struct backup_job *)o)->phase;
	case OBJECT_POINT:
		return ((const struct point *)o)->phase;
	case OBJECT_FILL:
		return ((const struct fill *)o)->phase;
	case OBJECT_DRILL:
		return ((const struct drill *)o)->phase;
	default:
		return 0;
	}
}

static enum result
judge(bool has_ended, const char *err)
{
	return !str_empty(err) ? FAILED : has_ended ? DONE : UNDER_WAY;
}

/* Work without an object is done when it is accepted. */
static enum result
result_of(const struct shop *s, struct asked j)
{
	const void *o = object_of(s, j);
	const int phase = phase_of(s, j);

	switch (o != NULL ? works[j.work].type : 0) {
	case OBJECT_MOVE:
		return judge(phase == MOVE_DONE,
			     ((const struct volume_move *)o)->why);
	case OBJECT_BACKUP_JOB:
		return judge(phase == BACKUP_ENDED,
			     ((const struct backup_job *)o)->err);
	case OBJECT_POINT:
		return judge(phase == POINT_READY,
			     ((const struct point *)o)->err);
	case OBJECT_FILL:
		return judge(phase == FILL_ENDED,
			     ((const struct fill *)o)->err);
	case OBJECT_DRILL:
		return judge(phase == DRILL_ENDED,
			     ((const struct drill *)o)->err);
	default:
		return DONE;
	}
}

/* Returns the ID that the job's orders have in this phase. */
static const char *
id_in_orders(struct shop *s, struct asked j)
{
	const struct backup_job *backup = object_of(s, j);
	const struct fill *f = object_of(s, j);
	const struct drill *d = object_of(s, j);
	const char *id = j.work == BACKUP  ? backup->run
			 : j.work == DRILL ? d->volumes.v[0].job_id
			 : j.work == CLONE && f->phase == FILL_WAITING
				 ? f->point_id
				 : j.id;

	return arena_strdup(&s->arena, id);
}

static struct asked
bring_to_a_stand(struct scene *x, const struct pair_row *row)
{
	struct shop *s = &x->shop;
	struct asked first;

	s->holds_starts = row->holdup == STARTS;
	s->holds_stops = row->holdup == STOPS;
	first = ask_for(x, row->first);
	if (first.is_refused)
		EQ_STR(s->answer, "");
	for (int i = 0; i < ROUNDS && phase_of(s, first) != row->phase; i++) {
		shop_disks(s);
		if (phase_of(s, first) != row->phase)
			shop_leader(s);
	}
	EQ(phase_of(s, first), row->phase);
	if (row->holdup == ITS_ORDERS)
		s->held_job = id_in_orders(s, first);
	return first;
}

static void
set_scene(struct scene *x)
{
	const struct volume_object *o;

	shop_open(&x->shop);
	o = shop_volume(&x->shop, "shop_data");
	x->home = shop_host(&x->shop, o->node_id)->id;
	x->clones = 0;
	for (int i = 0; i < HOSTS; i++)
		if (x->shop.hosts[i].id != x->home &&
		    !volume_standby_follows(
			    o, volume_standby_on(o, x->shop.hosts[i].id)))
			x->spare = x->shop.hosts[i].id;
}

static char
try_pair(const struct pair_row *row, enum deed work)
{
	struct scene x;
	struct shop *s = &x.shop;
	struct asked first, second;
	enum result meanwhile, of_first, of_second;

	set_scene(&x);
	first = bring_to_a_stand(&x, row);
	second = ask_for(&x, work);
	shop_run(s);
	meanwhile = result_of(s, second);
	s->held_job = NULL;
	s->holds_starts = s->holds_stops = false;
	shop_run(s);
	of_first = result_of(s, first);
	of_second = result_of(s, second);
	shop_close(s);
	if (second.is_refused && of_first != FAILED)
		return 'r';
	if (second.is_refused)
		return 'x';
	if (of_first == UNDER_WAY || of_second == UNDER_WAY)
		return '?';
	if (of_second == FAILED)
		return of_first == FAILED ? 'x' : 'f';
	return of_first == FAILED ? 'e' : meanwhile == DONE ? '.' : 'w';
}

T(each_pair_of_jobs_runs_waits_is_refused_or_ends_the_first)
{
	unsigned wrong = 0;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char cells[WORKS + 1] = "";

		T_ROW(rows[i].name);
		for (int work = 0; work < WORKS; work++)
			cells[work] = try_pair(&rows[i], work);
		if (str_eq(cells, rows[i].cells))
			continue;
		fprintf(stderr, "%s: %s, want %s\n", rows[i].name, cells,
			rows[i].cells);
		wrong++;
	}
	EQ(wrong, 0);
}
