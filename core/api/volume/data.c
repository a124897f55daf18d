/*
 * data.c - GET /swarm/data: each place where tasks keep files, what protects
 * it, and how much would be lost now. Only copies that exist count, never
 * labels that ask for them.
 */
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/scheduler/node.h"
#include "core/model/naming.h"
#include "core/protocol/volume.h"

enum failure { WITH_TASK, WITH_HOST, WITH_ALL_HOSTS, FAILURE_COUNT };
static const char *const failures[FAILURE_COUNT + 1] = { "task", "host",
							 "all-hosts" };

struct row {
	const char *name, *kind, *node;
	struct opt_u64 size_bytes;
	struct strings services, standbys;
	int64_t backup_at;
	bool backup_is_local; /* the target is a directory of the hosts */
	int64_t loss_ns[FAILURE_COUNT];
};

/* clang-format off */
#define THIS struct row
LOCAL_TYPE(row, "Data",
	STRING(name, "Name", 1, 0),
	STRING(kind, "Kind", 2, 0),
	STRING(node, "Node", 3, 0),
	OPT_U64(size_bytes, "Size", 4, OMIT),
	STRINGS(services, "Services", 5, OMIT),
	STRINGS(standbys, "Standbys", 6, OMIT),
	TIME(backup_at, "BackupAt", 7, OMIT),
	BOOL(backup_is_local, "BackupInDirectory", 8, OMIT),
	I64(loss_ns[WITH_TASK], "LostWithTask", 9, 0),
	I64(loss_ns[WITH_HOST], "LostWithHost", 10, 0),
	I64(loss_ns[WITH_ALL_HOSTS], "LostWithAllHosts", 11, 0));
#undef THIS
/* clang-format on */

struct listing {
	struct homes_view v;
	struct filters filters;
	struct control_list out;
};

static void
put(struct listing *l, const struct row *r)
{
	const struct filters *f = &l->filters;
	bool is_used = filters_get(f, "service") == NULL;
	bool is_lost = filters_get(f, "lost-with") == NULL;

	for (uint32_t i = 0; i < r->services.count; i++)
		is_used |= filters_match(f, "service", r->services.v[i]);
	for (int i = 0; i < FAILURE_COUNT; i++)
		is_lost |= r->loss_ns[i] < 0 &&
			   filters_match(f, "lost-with", failures[i]);
	if (is_used && is_lost && control_filter_prefix(f, "name", r->name) &&
	    filters_match(f, "node", r->node))
		control_list_put(&l->out, &row_type, r);
}

/* ---- volumes and folders of the tables ----------------------------------- */

/* A copy of the time as_of survives the failure. */
static void
lower_loss(const struct homes_view *v, int64_t as_of, int64_t *loss_ns)
{
	const int64_t age_ns =
		as_of < v->now.wall_ns ? v->now.wall_ns - as_of : 1;

	if (*loss_ns < 0 || age_ns < *loss_ns)
		*loss_ns = age_ns;
}

static void
add_standbys(struct homes_view *v, const struct volume_object *o, struct row *r)
{
	for (uint32_t i = 0; i < o->standbys.count; i++) {
		const struct node_object *n =
			homes_node(v, o->standbys.v[i].node_id);
		struct standby_look look;

		if (n == NULL || n->status.state != NODE_READY ||
		    homes_is_lost(v, n))
			continue;
		look = standbys_look(v, &(struct volumes){ &o, 1 }, n);
		if (!look.follows || look.as_of == 0)
			continue;
		strings_add(&r->standbys, &v->arena, node_name(n));
		lower_loss(v, look.as_of, &r->loss_ns[WITH_HOST]);
	}
}

static void
add_backup(struct homes_view *v, const struct volume_object *o, struct row *r)
{
	const struct backup_target *target =
		state_cluster(v->state)->backup_target;
	const struct backup_series *s = series_of_volume(v->state, o);

	if (!series_protects(v, s))
		return;
	r->backup_at = s->good_at;
	r->backup_is_local = str_starts(str_or(target->repository, ""), "/");
	/* An earlier leader lets a standby take over even if the backup is
	 * newer. */
	if (r->standbys.count == 0 || !homes_fails_over(o))
		lower_loss(v, s->good_at, &r->loss_ns[WITH_HOST]);
	lower_loss(v, s->good_at, &r->loss_ns[WITH_ALL_HOSTS]);
}

static void
put_volume(struct listing *l, const struct volume_object *o)
{
	const struct volume_fact *f = homes_fact(&l->v, o);
	const int64_t loss = o->kind == VOLUME_SHARED ? LOSS_UNKNOWN : LOSS_ALL;
	struct row r = {
		o->name,
		o->kind == VOLUME_PLAIN
			? "volume"
			: enum_name(&volume_kind_names, o->kind),
		o->hostname,
		.services = control_volume_users(&l->v, o),
		.loss_ns = { LOSS_NONE, loss, loss },
	};

	/* Its options may mount memory. */
	if (o->kind == VOLUME_SHARED)
		r.loss_ns[WITH_TASK] = LOSS_UNKNOWN;
	if (f != NULL)
		r.size_bytes = f->size_bytes;
	add_standbys(&l->v, o, &r);
	add_backup(&l->v, control_volume_data(&l->v, o), &r);
	put(l, &r);
}

/* ---- what only tasks tell of --------------------------------------------- */

static struct row
row_of_task(struct homes_view *v, const struct task *t)
{
	struct row r = { .node = control_host(v, t->node_id),
			 .loss_ns = { LOSS_ALL, LOSS_ALL, LOSS_ALL } };

	strings_add(&r.services, &v->arena,
		    str_or(t->service_name, str_or(t->name, "")));
	return r;
}

static void
put_unnamed(struct listing *l, const struct task *t)
{
	struct arena *a = &l->v.arena;

	for (uint32_t i = 0; i < t->status.unnamed.count; i++) {
		const char *path = str_or(t->status.unnamed.v[i], "");
		struct row r = row_of_task(&l->v, t);

		r.kind = "ephemeral";
		r.name = t->slot == 0
				 ? arena_printf(a, "%s:%s", r.services.v[0],
						path)
				 : arena_printf(
					   a, "%s.%llu:%s", r.services.v[0],
					   (unsigned long long)t->slot, path);
		if (homes_unnamed_of(&l->v, t, path) == NULL)
			put(l, &r);
	}
}

/* Folders that tie no task to a node are not in the tables. */
static void
put_folders(struct listing *l, const struct task *t, struct strings *seen)
{
	struct homes_view *v = &l->v;
	const struct service *s =
		state_get(v->state, OBJECT_SERVICE, str_or(t->service_id, ""));
	const struct volume_report *report = homes_report(v, t->node_id);
	const struct sources all = sources_of(NULL, &t->spec, &v->arena);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct source *src = &all.v[i];
		struct row r = row_of_task(v, t);
		const struct path_fact *f;
		const char *key;

		r.name = source_name(src, s, t->slot, homes_node(v, t->node_id),
				     &v->arena);
		key = arena_printf(&v->arena, "%s%s", r.services.v[0], r.name);
		if (!src->folder || !src->writes || !src->may_tie ||
		    homes_at(v, r.name, t->node_id) != NULL ||
		    strings_has(seen, key))
			continue;
		strings_add(seen, &v->arena, key);
		f = report != NULL ? volume_report_path(report, r.name) : NULL;
		r.kind = "folder";
		r.loss_ns[WITH_TASK] = LOSS_NONE;
		if (f != NULL && f->shared) {
			r.kind = "shared";
			r.loss_ns[WITH_HOST] = r.loss_ns[WITH_ALL_HOSTS] =
				LOSS_UNKNOWN;
		}
		put(l, &r);
	}
}

static void
put_tasks(struct listing *l, const struct node_object *n)
{
	const struct task_span all =
		state_tasks_of_node(l->v.state, n->head.id);
	struct strings seen = { 0 };

	for (size_t i = 0; i < all.count; i++) {
		if (!str_empty(all.v[i]->system) ||
		    !task_occupies_node(all.v[i]))
			continue;
		if (all.v[i]->status.state >= TASK_STARTING &&
		    task_is_wanted(all.v[i]))
			put_unnamed(l, all.v[i]);
		put_folders(l, all.v[i], &seen);
	}
}

void
control_data_list(struct control *c)
{
	static const char *const allowed[] = { "lost-with", "name", "node",
					       "service", NULL };
	struct volumes all;
	struct listing l;

	if (!control_filters(c, allowed, &l.filters) ||
	    !control_filter_words(c, &l.filters, "lost-with", failures))
		return;
	control_view(c->env, &l.v);
	control_list_begin(c, (struct object_span){ 0 }, &l.out);
	all = homes_all(&l.v);
	for (uint32_t i = 0; i < all.count; i++)
		if (!str_empty(all.v[i]->node_id))
			put_volume(&l, all.v[i]);
	state_each (struct node_object, n, c->env->state, OBJECT_NODE)
		put_tasks(&l, n);
	control_list_end(&l.out);
	homes_view_end(&l.v, NULL);
}
