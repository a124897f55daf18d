/*
 * progress.c - how far a move, a drain, or the return from a drain has come: a
 * list of steps that are not done. It has finished when none is busy.
 */
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/drain.h"
#include "core/manager/homes/alias.h"
#include "core/manager/homes/cargo.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/stay.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/compose_names.h"
#include "core/model/floating.h"
#include "core/model/naming.h"
#include "core/model/proxy/proxy.h"
#include "core/model/status.h"
#include "core/protocol/volume.h"
#include "core/state/tags.h"

#define WARM_UP_MS 60000 /* for which a site may fail after a move */

enum step_state {
	STEP_BUSY = 1,
	STEP_STUCK, /* it will not finish without help */
	STEP_STAYS, /* as intended */
};
struct step {
	const char *name; /* "db.1", "volume data" */
	int state;	  /* enum step_state */
	const char *text;
	struct move_shown *move;
	bool awaits_service; /* not sent */
};
struct progress {
	LIST_OF(struct step) steps;
	struct move_shown *move;
};

static const char *const state_words[] = { NULL, "busy", "stuck", "stays" };
static const struct enum_names step_state_names = { state_words,
						    ARRAY_LEN(state_words), 0 };

/* clang-format off */
#define THIS struct move_shown
TYPE(move_shown, "Move",
	STRING(id, "ID", 1, 0),
	ENUM(phase, "Phase", 2, 0, move_phase),
	STRING(from, "From", 3, 0),
	STRING(to, "To", 4, 0),
	STRINGS(volumes, "Volumes", 5, 0),
	STRINGS(shown_names, "ShownNames", 30, OMIT),
	U64(round, "Round", 6, 0),
	U64(done_bytes, "Done", 7, 0),
	U64(total_bytes, "Total", 8, 0),
	STRING(err, "Err", 9, OMIT),
	ENUM(way, "Way", 10, OMIT, move_way));
#undef THIS

#define THIS struct step
LOCAL_TYPE(step, "Step",
	STRING(name, "Name", 1, 0),
	ENUM(state, "State", 2, 0, step_state),
	STRING(text, "Text", 3, 0),
	PTR(move, "Move", 4, OMIT, move_shown));
#undef THIS

#define THIS struct progress
LOCAL_TYPE(progress, "Progress",
	LIST(steps, "Steps", 1, OMIT, step),
	PTR(move, "Move", 2, OMIT, move_shown));
#undef THIS
/* clang-format on */

struct watch {
	struct homes_view v;
	struct progress progress;
	struct map seen; /* by the names of steps */
	bool holds_back; /* a service will not restart without help */
};

static void
add(struct watch *w, const char *name, enum step_state state, const char *text)
{
	if (map_put(&w->seen, name, w) == NULL && state != 0)
		*array_push(&w->progress.steps, &w->v.arena) =
			(struct step){ name, state, .text = text };
}

static void
begin(struct control *c, struct watch *w)
{
	*w = (struct watch){ 0 };
	control_view(c->env, &w->v);
	map_init(&w->seen, 0);
}

static bool
awaits_service(const struct step *s)
{
	return s->state == STEP_BUSY && s->awaits_service;
}

/* Tasks may wait for a service that is held back. That does not end. */
static void
end_waits(struct watch *w)
{
	struct step *v = w->progress.steps.v;

	for (uint32_t i = 0; i < w->progress.steps.count; i++) {
		if (v[i].state == STEP_BUSY && !awaits_service(&v[i]))
			return;
		w->holds_back |= v[i].state == STEP_STUCK;
	}
	for (uint32_t i = 0; i < w->progress.steps.count && w->holds_back; i++)
		if (awaits_service(&v[i]))
			v[i].state = STEP_STAYS;
}

static void
end(struct control *c, struct watch *w)
{
	end_waits(w);
	if (c->ret->status == 0)
		control_reply_object(c, &progress_type, &w->progress);
	map_fini(&w->seen);
	homes_view_end(&w->v, NULL);
}

/* ---- slots --------------------------------------------------------------- */

static const char *
slot_name(struct watch *w, const char *service, uint64_t slot)
{
	return slot == 0 ? service
			 : arena_printf(&w->v.arena, "%s.%llu", service,
					(unsigned long long)slot);
}

static void
add_unstarted(struct watch *w, const struct task *t)
{
	const struct task *old = restart_predecessor(w->v.state, t);
	const char *name = slot_name(w, t->service_name, t->slot);
	const char *err = str_or(t->status.err, "");
	const uint32_t count = w->progress.steps.count;
	struct arena *a = &w->v.arena;

	if (old != NULL && old->spec_version >= t->spec_version &&
	    restart_ended_on_its_own(old) && !str_empty(old->status.err))
		add(w, name, STEP_STUCK,
		    arena_printf(a, "failing on %s: %s",
				 control_host(&w->v, old->node_id),
				 task_reason(old->status.err)));
	else if (*err != '\0')
		add(w, name,
		    task_waits_for_service(t) || task_waits_for_data(t) ||
				    drain_may_still_start(&w->v, t)
			    ? STEP_BUSY
			    : STEP_STUCK,
		    err);
	else if (str_empty(t->node_id))
		add(w, name, STEP_BUSY, "waiting for a node");
	else
		add(w, name, STEP_BUSY,
		    arena_printf(a, "starting on %s",
				 control_host(&w->v, t->node_id)));
	if (w->progress.steps.count > count)
		w->progress.steps.v[count].awaits_service =
			task_waits_for_service(t);
}

/* Adds a step if a task of the routed service s has stopped answering since the
 * task moved was created, or shortly before. */
static void
add_site(struct watch *w, const struct service *s, const struct task *moved)
{
	const struct task_span all =
		state_tasks_of_service(w->v.state, s->head.id);
	const int64_t age_ms =
		(w->v.now.wall_ns - moved->head.created_at) / NS_PER_MS;
	struct survey v;

	if (routes_of(s->spec.endpoint).count == 0)
		return;
	v = survey_of(w->v.state, w->v.m, w->v.now, &w->v.arena);
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const struct task_verdict x =
			task_is_wanted(t) ? task_verdict(&v, s, t)
					  : (struct task_verdict){ 0 };

		if (x.sample == NULL ||
		    (x.sample->is_failing && x.sample->earlier_status == 0) ||
		    (int64_t)x.sample->failing_ms > age_ms + WARM_UP_MS)
			continue;
		add(w, slot_name(w, s->spec.name, t->slot),
		    x.sample->failing_ms < WARM_UP_MS ? STEP_BUSY : STEP_STUCK,
		    x.why);
	}
}

/* Adds a step unless the slot's task runs, and the sites of its stack answer.
 */
static void
add_slot(struct watch *w, const struct service *s, uint64_t slot)
{
	const struct task *t = s != NULL && s->job == NULL
				       ? claim_task(w->v.state, s, slot)
				       : NULL;

	if (t == NULL)
		return;
	if (t->status.state < TASK_RUNNING)
		add_unstarted(w, t);
	else if (*service_stack(s) == '\0')
		add_site(w, s, t);
	else
		tags_each (struct service, x, w->v.state, SERVICES_OF_STACK,
			   service_stack(s))
			add_site(w, x, t);
}

/* ---- moves --------------------------------------------------------------- */

struct move_shown *
control_move_shown(struct homes_view *v, const struct volume_move *m)
{
	const struct volume_report *r = homes_report(v, m->to);
	struct move_shown *ret = arena_alloc(&v->arena, sizeof(*ret));

	*ret = (struct move_shown){ m->head.id,
				    m->phase,
				    control_host(v, m->from),
				    control_host(v, m->to),
				    .err = m->why,
				    .way = m->way };
	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct volume_work *x =
			r != NULL ? volume_report_work(r, m->head.id,
						       m->items.v[i].id)
				  : NULL;

		*array_push(&ret->volumes, &v->arena) = m->items.v[i].name;
		*array_push(&ret->shown_names, &v->arena) =
			alias_text(v->state, m->items.v[i].name, &v->arena);
		if (x == NULL)
			continue;
		ret->round = i == 0 ? x->round : min_u64(ret->round, x->round);
		ret->done_bytes += x->done_bytes;
		ret->total_bytes += x->total_bytes;
	}
	return ret;
}

static void
add_arrival(struct watch *w, const struct volume_object *o)
{
	const struct volume_report *r = homes_report(&w->v, o->node_id);
	const struct volume_work *x =
		r != NULL ? volume_report_work(r, NULL, o->head.id) : NULL;
	const struct node_object *n = homes_node(&w->v, o->node_id);
	const char *name = stay_word(o->name, &w->v.arena);

	if (n == NULL || n->status.state == NODE_DOWN)
		add(w, name, STEP_STUCK, homes_away_text(o, n, &w->v.arena));
	else if (o->state == VOLUME_ARRIVING)
		add(w, name, x != NULL ? STEP_STUCK : STEP_BUSY,
		    x != NULL ? x->err
			      : arena_printf(&w->v.arena, "arriving on %s",
					     o->hostname));
	for (uint32_t i = 0; i < o->claims.count; i++)
		add_slot(w, claim_current(&w->v, o, &o->claims.v[i]),
			 o->claims.v[i].slot);
}

/* After a failure, the tasks start again where they were. */
void
control_move_inspect(struct control *c)
{
	const struct volume_move *m =
		state_get(c->env->state, OBJECT_MOVE, c->r->target);
	struct watch w;

	if (m == NULL) {
		control_error(c->ret, 404, "move %.100s not found",
			      c->r->target);
		return;
	}
	begin(c, &w);
	w.progress.move = control_move_shown(&w.v, m);
	for (uint32_t i = 0; i < m->items.count && !move_is_active(m); i++) {
		const struct volume_object *o =
			homes_get(&w.v, OBJECT_VOLUME, m->items.v[i].id);

		if (o != NULL && !str_empty(o->node_id))
			add_arrival(&w, o);
	}
	end(c, &w);
}

/* ---- drains -------------------------------------------------------------- */

static void
add_move(struct watch *w, const struct volume_move *m)
{
	const char *name = stay_word(m->items.v[0].name, &w->v.arena);
	uint32_t at = w->progress.steps.count;

	add(w, name, STEP_BUSY, "moves");
	if (w->progress.steps.count > at)
		w->progress.steps.v[at].move = control_move_shown(&w->v, m);
}

static void
add_judged(struct watch *w, const struct node_object *n,
	   const struct volume_object *o, const struct service *s)
{
	const struct verdict *x = homes_verdict(w->v.m, o->head.id);
	const char *name = stay_word(o->name, &w->v.arena);
	struct arena *a = &w->v.arena;

	w->holds_back |= n->keeps_volumes;
	if (n->keeps_volumes && (x == NULL || x->kind != VERDICT_MOVES))
		add(w, name, STEP_STAYS,
		    arena_printf(a, "not moved; %s will wait for it",
				 s->spec.name));
	else if (n->status.state == NODE_DOWN)
		add(w, name, claims_waiting(&w->v, o) ? STEP_STUCK : STEP_STAYS,
		    "cannot move while its node is down");
	else if (x == NULL || x->kind == VERDICT_MOVES)
		add(w, name, STEP_BUSY, "queued");
	else if (x->kind == VERDICT_LEAVES)
		add(w, name, STEP_STAYS,
		    arena_printf(a, "not moved; %s continues without it: %s",
				 s->spec.name, x->why));
	else
		add(w, name, STEP_STUCK,
		    arena_printf(a, "cannot move, so %s %s: %s", s->spec.name,
				 x->kind == VERDICT_STOPS
					 ? "waits for the node to return"
					 : "keeps running here",
				 x->why));
}

/* The volume's tasks get no steps of their own, unless they leave without
 * it. */
static void
add_volume(struct watch *w, const struct node_object *n,
	   const struct volume_object *o)
{
	const struct volume_move *m = homes_move_of(&w->v, o->head.id);
	const struct verdict *x = homes_verdict(w->v.m, o->head.id);
	const struct service *s = claims_current(&w->v, o);

	if (m != NULL)
		add_move(w, m);
	else if (s != NULL)
		add_judged(w, n, o, s);
	else if (o->kind == VOLUME_PLAIN && !volume_is_anonymous(o->name) &&
		 !n->keeps_volumes)
		add(w, stay_word(o->name, &w->v.arena), STEP_STAYS,
		    "not moved: no service uses it");
	for (uint32_t i = 0; i < o->claims.count; i++)
		if ((x == NULL || x->kind != VERDICT_LEAVES) &&
		    claim_current(&w->v, o, &o->claims.v[i]) != NULL)
			add(w,
			    slot_name(w, o->claims.v[i].service,
				      o->claims.v[i].slot),
			    0, NULL);
}

static void
add_follower(struct watch *w, const struct node_object *n, const struct task *t,
	     const char *name)
{
	const struct task *owner =
		state_get(w->v.state, OBJECT_TASK, t->owner_id);
	bool stays = owner != NULL && task_is_wanted(owner) &&
		     owner->relieved == n->spec_version + 1;

	add(w, name, stays ? STEP_STAYS : STEP_BUSY,
	    "moves together with the service whose network it shares");
}

static void
add_replaced(struct watch *w, const struct service *s, const struct task *t,
	     const char *name)
{
	const struct task *next = drain_successor(w->v.state, s, t);

	if (s->job == NULL && next->status.state < TASK_RUNNING)
		add_unstarted(w, next);
	else
		add(w, name, STEP_BUSY, "being replaced");
}

static void
add_task(struct watch *w, const struct node_object *n, const struct task *t)
{
	const struct service *s = state_get(w->v.state, OBJECT_SERVICE,
					    str_or(t->service_id, ""));
	const struct verdict *x = homes_verdict_of(&w->v, t);
	const char *name = slot_name(w, str_or(t->service_name, ""), t->slot);

	if (t->standalone != NULL) {
		add(w, task_name(t, &w->v.arena), STEP_STAYS,
		    "not moved: it is a standalone container");
	} else if (!str_empty(t->system)) {
		add(w, t->name, STEP_BUSY, "runs until it finishes");
	} else if (s == NULL || t->slot == 0 || !task_is_wanted(t) ||
		   (x != NULL && x->kind == VERDICT_STOPS)) {
		add(w,
		    arena_printf(&w->v.arena, "%s on %s", name, node_name(n)),
		    STEP_BUSY, "stops");
	} else if (drain_successor(w->v.state, s, t) != NULL) {
		add_replaced(w, s, t, name);
	} else if (x != NULL && x->kind == VERDICT_STAYS) {
		add(w, name, STEP_STAYS,
		    "keeps running here, because it shares a network with a "
		    "service whose data cannot move");
	} else if (!str_empty(t->owner_id)) {
		add_follower(w, n, t, name);
	} else if (t->relieved == n->spec_version + 1) {
		add(w, name, STEP_STUCK,
		    "keeps running here, because its replacement failed");
	} else {
		add(w, name, STEP_BUSY, "queued");
	}
}

static void
add_address(struct watch *w, const struct node_object *n,
	    const struct floating *f)
{
	const struct floating_candidate *c = floating_candidate(f, n->head.id);
	const char *name =
		arena_printf(&w->v.arena, "address %s", f->spec.name);

	if (c == NULL || !(str_eq(f->holder, n->head.id) || c->status.finishes))
		return;
	if (c->status.finishes)
		add(w, name, STEP_BUSY,
		    arena_printf(
			    &w->v.arena,
			    "moved; open connections have up to %d s to finish",
			    FLOATING_FINISH_S));
	else if (!str_empty(f->failure))
		add(w, name, STEP_STUCK, f->failure);
	else if (floating_count_ready(f) == 0)
		add(w, name, STEP_STAYS,
		    "not moved: no other node is ready for it");
	else if (f->spec.hook == NULL && c->is_drained &&
		 w->v.now.wall_ns - f->head.updated_at >
			 FLOATING_MOVE_MS * NS_PER_MS)
		add(w, name, STEP_STUCK,
		    "not moved: its node cannot reach any other candidate");
	else
		add(w, name, STEP_BUSY, "moves");
}

static void
watch_drain(struct watch *w, const struct node_object *n)
{
	struct task_span tasks = state_tasks_of_node(w->v.state, n->head.id);
	struct volumes all = homes_all(&w->v);

	for (size_t i = 0; i < state_count(w->v.state, OBJECT_ADDRESS); i++)
		add_address(w, n, state_at(w->v.state, OBJECT_ADDRESS, i));
	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, n->head.id))
			add_volume(w, n, all.v[i]);
	for (size_t i = 0; i < tasks.count && n->status.state != NODE_DOWN; i++)
		if (tasks.v[i]->spec.container != NULL &&
		    task_occupies_node(tasks.v[i]) &&
		    !str_starts(str_or(tasks.v[i]->system, ""), PROXY_FEATURE))
			add_task(w, n, tasks.v[i]);
	for (uint32_t i = 0; i < n->left.count; i++)
		add_slot(w,
			 state_get(w->v.state, OBJECT_SERVICE,
				   n->left.v[i].service_id),
			 n->left.v[i].slot);
}

static void
watch_return(struct watch *w, const struct node_object *n)
{
	struct task_span tasks = state_tasks_of_node(w->v.state, n->head.id);
	struct volumes all = homes_all(&w->v);

	if (n->status.state != NODE_READY) {
		add(w, node_name(n), STEP_STUCK, "is down");
		return;
	}
	state_each (struct volume_move, m, w->v.state, OBJECT_MOVE) {
		if (str_eq(m->to, n->head.id) && move_is_active(m))
			add_move(w, m);
		else if (str_eq(m->to, n->head.id) && m->phase == MOVE_FAILED &&
			 m->head.made > n->spec_version)
			add(w, stay_word(m->items.v[0].name, &w->v.arena),
			    STEP_STUCK, m->why);
	}
	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, n->head.id))
			add_arrival(w, all.v[i]);
	for (size_t i = 0; i < tasks.count; i++)
		if (tasks.v[i]->relieves && task_is_wanted(tasks.v[i]) &&
		    tasks.v[i]->status.state < TASK_RUNNING)
			add_unstarted(w, tasks.v[i]);
	if (n->brings_back)
		add(w, node_name(n), STEP_BUSY, "getting its tasks back");
}

/* Without a leader, a task whose standby goes down would lose its lease. */
static bool
needs_lease_from(const struct homes_view *v, const struct volume_object *o,
		 const struct node_object *n)
{
	const struct volume_fact *f = homes_fact(v, o);

	for (uint32_t i = 0; f != NULL && i < f->guards.count; i++)
		if (str_eq(f->guards.v[i].peer, n->head.id))
			return !homes_is_lost(v, homes_node(v, o->node_id));
	return false;
}

static void
watch_shutdown(struct watch *w, const struct node_object *n)
{
	struct task_span tasks = state_tasks_of_node(w->v.state, n->head.id);
	struct volumes all = homes_all(&w->v);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		const struct verdict *x = homes_verdict(w->v.m, o->head.id);

		if (str_eq(o->node_id, n->head.id)
			    ? x != NULL && x->kind == VERDICT_MOVES
			    : needs_lease_from(&w->v, o, n))
			add(w, o->name, STEP_BUSY, "depends on the node");
	}
	for (size_t i = 0; i < tasks.count; i++) {
		const struct task *t = tasks.v[i];

		if (t->spec.container != NULL && task_occupies_node(t) &&
		    (!task_is_wanted(t) || proxy_is_task(t) ||
		     drain_is_leaving(&w->v, n, t)))
			add(w, t->head.id, STEP_BUSY, "stops");
	}
	for (uint32_t i = 0; i < n->left.count; i++) {
		const struct left_slot *x = &n->left.v[i];
		const struct service *s =
			state_get(w->v.state, OBJECT_SERVICE, x->service_id);
		const struct task *t =
			s != NULL ? claim_task(w->v.state, s, x->slot) : NULL;

		if (t != NULL && t->relieves && !str_eq(t->node_id, n->head.id))
			add_slot(w, s, x->slot);
	}
}

static const char *
awaits(struct control *c, const struct node_object *n,
       void (*watch)(struct watch *w, const struct node_object *n))
{
	const char *text = NULL;
	struct watch w;

	begin(c, &w);
	watch(&w, n);
	end_waits(&w);
	for (uint32_t i = 0; i < w.progress.steps.count && text == NULL; i++) {
		const struct step *s = &w.progress.steps.v[i];

		if (s->state == STEP_BUSY)
			text = arena_printf(c->a, "%s %s", s->name, s->text);
	}
	map_fini(&w.seen);
	homes_view_end(&w.v, NULL);
	return text;
}

const char *
control_drain_awaits(struct control *c, const struct node_object *n)
{
	return awaits(c, n,
		      n->spec.availability == NODE_DRAIN ? watch_drain
							 : watch_return);
}

const char *
control_shutdown_awaits(struct control *c, const struct node_object *n)
{
	return awaits(c, n, watch_shutdown);
}

void
control_node_drain(struct control *c)
{
	const struct node_object *n =
		control_find(c, OBJECT_NODE, c->r->target);
	bool returns = c->r->params.back;
	struct watch w;

	if (n == NULL)
		return;
	begin(c, &w);
	if (n->spec.availability != (returns ? NODE_ACTIVE : NODE_DRAIN))
		control_error(c->ret, 409,
			      "the availability of node %s is now %s",
			      node_name(n),
			      enum_name(&node_availability_names,
					n->spec.availability));
	else if (returns)
		watch_return(&w, n);
	else
		watch_drain(&w, n);
	end(c, &w);
}
