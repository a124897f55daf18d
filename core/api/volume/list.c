/*
 * list.c - GET /swarm/volumes: the volumes of all nodes, their former copies,
 * and the folders that services are tied to.
 */
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/homes/alias.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/identity.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/scheduler/node.h"
#include "core/model/naming.h"
#include "core/protocol/volume.h"
#include "core/protocol/volume/write_tracking.h"
#include "core/model/stack/protect.h"

struct standby_row {
	const char *node_id, *node;
	int64_t as_of;
	bool is_down, is_armed;
	int64_t pause_ns;
	uint64_t done_bytes;
	const char *err;
	int64_t checked_at;
	const char *method, *method_why;
};
struct row {
	const char *id, *name, *driver, *scope;
	const char *node_id, *node;
	int kind; /* enum volume_kind */
	uint64_t epoch;
	struct opt_u64 size_bytes;
	const char *state;
	struct strings services;
	bool is_idle; /* none of them has a task on its node */
	struct backup_series *backup;
	struct move_shown *move;
	LIST_OF(struct standby_row) standbys;
	int64_t left_at, until; /* of a former copy */
	struct strings claims;	/* of a path: also removed services */
	int64_t claimed_at;
	const char *stack; /* of its services, or of its point */
	const char *point; /* whose snapshot a former copy is */
	const char *unnamed_of, *unnamed_in; /* its service and stack, if any */
};
struct rows {
	struct row *v;
	uint32_t count;
};
struct answer {
	struct rows volumes, former, folders;
};

/* clang-format off */
#define THIS struct standby_row
LOCAL_TYPE(standby_row, "Standby",
	STRING(node_id, "NodeID", 1, 0),
	STRING(node, "Node", 2, 0),
	TIME(as_of, "AsOf", 3, OMIT),
	BOOL(is_down, "Down", 4, 0),
	BOOL(is_armed, "Armed", 5, 0),
	I64(pause_ns, "Pause", 6, 0),
	U64(done_bytes, "Done", 7, OMIT),
	TIME(checked_at, "CheckedAt", 100, OMIT),
	STRING(method, "Method", 101, OMIT),
	STRING(method_why, "MethodReason", 102, OMIT),
	STRING(err, "Err", 8, OMIT));
#undef THIS

#define THIS struct row
LOCAL_TYPE(row, "Volume",
	STRING(name, "Name", 1, 0),
	STRING(driver, "Driver", 2, 0),
	STRING(scope, "Scope", 3, 0),
	STRING(node_id, "NodeID", 4, 0),
	STRING(node, "Node", 5, 0),
	STRING(id, "ID", 6, 0),
	ENUM(kind, "Kind", 7, 0, volume_kind),
	U64(epoch, "Epoch", 8, 0),
	OPT_U64(size_bytes, "Size", 9, OMIT),
	PTR(backup, "Backup", 25, OMIT, backup_series),
	STRING(state, "State", 10, 0),
	STRINGS(services, "Services", 11, OMIT),
	BOOL(is_idle, "Idle", 30, OMIT),
	PTR(move, "Move", 12, OMIT, move_shown),
	LIST(standbys, "Standbys", 15, OMIT, standby_row),
	STRINGS(claims, "Claims", 26, OMIT),
	TIME(claimed_at, "ClaimedAt", 27, OMIT),
	STRING(stack, "Stack", 28, OMIT),
	STRING(point, "Point", 29, OMIT),
	STRING(unnamed_of, "AnonymousOf", 140, OMIT),
	STRING(unnamed_in, "AnonymousIn", 141, OMIT),
	TIME(left_at, "LeftAt", 13, OMIT),
	TIME(until, "Until", 14, OMIT));
#undef THIS
/* clang-format on */

void
control_view(const struct control_env *env, struct homes_view *ret)
{
	homes_view_init(ret, env->state, env->controllers, env->now);
}

const char *
control_host(const struct homes_view *v, const char *node_id)
{
	const struct node_object *n = homes_node(v, node_id);

	return n != NULL ? node_name(n) : str_or(node_id, "");
}

static struct row *
add_row(struct homes_view *v, struct rows *to, const struct volume_object *o,
	const char *node_id)
{
	struct row *r = array_push(to, &v->arena);

	*r = (struct row){ o->head.id,	    o->name,
			   "local",	    "local",
			   node_id,	    .node = control_host(v, node_id),
			   .kind = o->kind, .claimed_at = o->claimed_at };
	return r;
}

struct strings
control_volume_users(struct homes_view *v, const struct volume_object *o)
{
	const struct dependents all = dependents_of(
		v, place_of_live(o), DEPENDS_SERVICE | DEPENDS_TASK);
	struct strings names = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		strings_add(&names, &v->arena, all.v[i].name);
	return names;
}

static bool
is_idle(const struct homes_view *v, const struct volume_object *o,
	const struct strings *users)
{
	const struct task_span all = state_tasks_of_node(v->state, o->node_id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (!task_state_ended(t->status.state) &&
		    (strings_has(users, str_or(t->service_name, "")) ||
		     strings_has(users, str_or(t->name, ""))))
			return false;
	}
	return true;
}

/* The tables have only a hash of a volume's options; the mounts have the path.
 */
const struct volume_object *
control_volume_data(struct homes_view *v, const struct volume_object *o)
{
	const struct volume_object *folder = NULL;

	if (o->kind != VOLUME_DEVICE)
		return o;
	homes_find_users(v);
	for (uint32_t i = 0; i < v->users.count; i++) {
		const struct sources *all = &v->users.v[i]->sources;

		for (uint32_t k = 0; k < all->count && folder == NULL; k++)
			if (all->v[k].folder && all->v[k].options != NULL &&
			    volume_options_hash(all->v[k].options) ==
				    o->options)
				folder =
					homes_at(v, all->v[k].text, o->node_id);
	}
	return folder != NULL ? folder : o;
}

static const char *
state_of(struct homes_view *v, const struct volume_object *o,
	 const struct row *r)
{
	const struct node_object *n = homes_node(v, o->node_id);

	if (n == NULL || n->status.state == NODE_DOWN ||
	    homes_is_on_failed_disk(v, o))
		return "away";
	if (homes_is_missing(v, o))
		return identity_is_wrong(v, o) ? "wrong-copy" : "missing";
	if (r->move != NULL)
		return "moving";
	return r->services.count > 0 ? "used" : "unused";
}

static void
add_standby(struct homes_view *v, const struct volume_object *o,
	    const struct node_object *n, struct row *to)
{
	const struct standby_look l =
		standbys_look(v, &(struct volumes){ &o, 1 }, n);

	if (l.follows)
		*array_push(&to->standbys, &v->arena) = (struct standby_row){
			n->head.id,
			node_name(n),
			l.as_of,
			homes_is_lost(v, n),
			l.is_armed,
			(int64_t)min_u64(l.status.pause_ms, UINT32_MAX) *
				NS_PER_MS,
			l.status.done_bytes,
			l.status.err,
			l.status.checked_at,
			sync_method_name(l.status.method),
			l.status.method_why
		};
}

static void
add_live(struct homes_view *v, const struct volume_object *o, struct answer *to)
{
	const struct volume_move *m = homes_move_of(v, o->head.id);
	const struct volume_fact *f = homes_fact(v, o);
	struct row *r = add_row(
		v, o->kind == VOLUME_FOLDER ? &to->folders : &to->volumes, o,
		o->node_id);

	for (uint32_t i = 0; i < o->standbys.count; i++)
		if (homes_node(v, o->standbys.v[i].node_id) != NULL)
			add_standby(v, o,
				    homes_node(v, o->standbys.v[i].node_id), r);
	r->node = o->hostname;
	r->stack = claims_stack(v, o);
	r->backup = (struct backup_series *)series_of_volume(
		v->state, control_volume_data(v, o));
	if (!str_empty(o->unnamed_of) && o->claims.count > 0) {
		r->unnamed_of = o->claims.v[0].service;
		r->unnamed_in =
			kvs_get(&o->labels, LABEL_PROTECT_STACK) ?: r->stack;
	}
	r->epoch = o->epoch;
	r->services = control_volume_users(v, o);
	r->is_idle = r->services.count > 0 && is_idle(v, o, &r->services);
	r->move = m != NULL ? control_move_shown(v, m) : NULL;
	r->state = state_of(v, o, r);
	for (uint32_t i = 0;
	     (o->kind == VOLUME_FOLDER || path_volume_kind(o->name) != 0) &&
	     i < o->claims.count;
	     i++)
		strings_add(&r->claims, &v->arena, o->claims.v[i].service);
	if (f != NULL)
		r->size_bytes = f->size_bytes;
}

static void
add_former(struct homes_view *v, const struct volume_object *o,
	   const struct volume_copy *c, struct answer *to)
{
	const struct volume_report *report = homes_report(v, c->node_id);
	const struct volume_fact *f =
		report != NULL ? volume_report_copy(report, COPY_FORMER,
						    o->head.id, c->epoch)
			       : NULL;
	const struct dependents points =
		dependents_of(v, place_of_former(o, c), DEPENDS_POINT);
	struct row *r = add_row(v, &to->former, o, c->node_id);

	r->epoch = c->epoch;
	r->state = c->is_deleted   ? "deleted"
		   : c->superseded ? "superseded"
				   : "former";
	r->left_at = c->left_at;
	r->until = c->until;
	if (points.count > 0) {
		r->point = points.v[0].name;
		r->stack = points.v[0].stack;
	}
	if (f != NULL)
		r->size_bytes = f->size_bytes;
}

static void
put_rows(struct buf *out, const char *before, const struct rows *all)
{
	buf_puts(out, before);
	for (uint32_t i = 0; i < all->count; i++) {
		buf_puts(out, i > 0 ? "," : "");
		model_json_write(&row_type, &all->v[i], out);
	}
}

void
control_volume_list(struct control *c)
{
	const char *name =
		alias_resolve(c->env->state, c->r->params.name, c->a);
	struct answer answer = { 0 };
	struct homes_view v;
	struct volumes all;

	control_view(c->env, &v);
	all = str_empty(name) ? homes_all(&v) : homes_named(&v, name);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (!str_empty(o->node_id))
			add_live(&v, o, &answer);
		for (uint32_t k = 0; k < o->copies.count; k++)
			if (!o->copies.v[k].expired)
				add_former(&v, o, &o->copies.v[k], &answer);
	}
	put_rows(&c->ret->body, "{\"Volumes\":[", &answer.volumes);
	put_rows(&c->ret->body, "],\"Former\":[", &answer.former);
	put_rows(&c->ret->body, "],\"Folders\":[", &answer.folders);
	control_reply_text(c, "]}\n");
	homes_view_end(&v, NULL);
}
