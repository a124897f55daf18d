/*
 * guards.c - the checks that protect data, for the handlers of services, stacks
 * and nodes.
 */
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/stay.h"
#include "core/model/naming.h"
#include "core/protocol/volume.h"

/* ---- services ------------------------------------------------------------ */

static uint64_t
options_of(const struct mount *m)
{
	return m->type == MOUNT_VOLUME && m->volume != NULL &&
			       m->volume->driver != NULL
		       ? volume_options_hash(&m->volume->driver->options)
		       : 0;
}

static bool
had_already(const struct service_spec *from, const struct mount *m)
{
	const struct container_spec *c =
		from != NULL ? from->task.container : NULL;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].source, m->source) &&
		    options_of(&c->mounts.v[i]) == options_of(m))
			return true;
	return false;
}

static const struct volume_object *
with_other_options(struct homes_view *v, const struct service_spec *spec,
		   const struct mount *m)
{
	struct volumes all = homes_named(v, str_or(m->source, ""));

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		const struct volume_fact *f = homes_fact(v, o);

		if (f != NULL && f->options != options_of(m) &&
		    stay_suits(&spec->task, homes_node(v, o->node_id)))
			return o;
	}
	return NULL;
}

bool
control_options_fit(struct control *c, const struct service_spec *from,
		    const struct service_spec *spec)
{
	const struct container_spec *it = spec->task.container;
	const struct volume_object *o = NULL;
	struct homes_view v;

	control_view(c->env, &v);
	for (uint32_t i = 0; it != NULL && i < it->mounts.count && o == NULL;
	     i++)
		if (options_of(&it->mounts.v[i]) != 0 &&
		    !had_already(from, &it->mounts.v[i]))
			o = with_other_options(&v, spec, &it->mounts.v[i]);
	if (o != NULL)
		control_error(c->ret, 409,
			      "volume %s already exists on %s with different "
			      "options, which cannot be changed: use another "
			      "name for the new volume",
			      o->name, o->hostname);
	homes_view_end(&v, NULL);
	return o == NULL;
}

bool
control_volume_may_exist(const struct control_env *env, const char *name)
{
	struct object_span nodes = state_all(env->state, OBJECT_NODE);
	struct homes_view v;
	bool may;

	control_view(env, &v);
	may = homes_named(&v, name).count > 0;
	for (size_t i = 0; i < nodes.count && !may; i++) {
		const struct node_object *n = nodes.v[i];
		const struct volume_report *r = homes_report(&v, n->head.id);

		may = r == NULL ? n->status.state == NODE_READY
				: r->cut || volume_report_live(r, name) != NULL;
	}
	homes_view_end(&v, NULL);
	return may;
}

/* ---- containers ---------------------------------------------------------- */

/* Each host may have a volume of its own by any name. But one that a service
 * depends on, or that has left this host, is the one that a user means. */
static const struct volume_object *
meant_elsewhere(struct homes_view *v, const char *name, const char *node_id)
{
	const struct volume_report *r = homes_report(v, node_id);
	const struct volume_fact *f =
		r != NULL ? volume_report_live(r, name) : NULL;
	const struct volume_object *here = homes_at(v, name, node_id);
	struct volumes all = homes_named(v, name);

	if (here != NULL &&
	    (f == NULL || !f->empty || control_volume_users(v, here).count > 0))
		return NULL;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (o->kind != VOLUME_PLAIN || str_empty(o->node_id) ||
		    str_eq(o->node_id, node_id))
			continue;
		if (claims_waiting(v, o) != NULL ||
		    (here == NULL &&
		     str_eq(o->news.from, control_host(v, node_id))))
			return o;
	}
	return NULL;
}

bool
control_volumes_are_here(struct control *c, const struct task_spec *spec,
			 const char *node_id)
{
	const struct sources all = sources_of(NULL, spec, c->a);
	const struct volume_object *o = NULL;
	struct homes_view v;

	control_view(c->env, &v);
	for (uint32_t i = 0; i < all.count && o == NULL; i++)
		if (!all.v[i].folder && all.v[i].may_tie)
			o = meant_elsewhere(&v, all.v[i].text, node_id);
	if (o != NULL)
		control_error(
			c->ret, 409,
			"volume %s is on %s, so a container on this node would "
			"get an empty one: use \"swarm run\", which starts the "
			"container there, or use another volume",
			o->name, o->hostname);
	homes_view_end(&v, NULL);
	return o == NULL;
}

/* ---- nodes --------------------------------------------------------------- */

void
control_note_slots(const struct state *state, struct node_object *to)
{
	struct task_span all = state_tasks_of_node(state, to->head.id);
	struct arena *a = object_arena(to);

	to->left.v = NULL;
	to->left.count = 0;
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (t->slot != 0 && t->job_iteration == NULL &&
		    task_is_wanted(t))
			*array_push(&to->left, a) = (struct left_slot){
				arena_strdup(a, t->service_id), t->slot
			};
	}
}

/* A user who drains a node again has removed the obstacle. */
static void
retry_moves(struct control *c, const struct node_object *n)
{
	state_each (struct volume_move, m, c->env->state, OBJECT_MOVE) {
		struct volume_move *to;

		if (m->retry_at <= c->env->now.wall_ns ||
		    !str_eq(m->from, n->head.id))
			continue;
		to = object_clone(m);
		to->retry_at = 0;
		tx_put(&c->ret->tx, to, m->head.version.index);
	}
}

/* Docker's clients send no parameters. Their changes of other parts of the spec
 * leave a drain as it is. */
void
control_node_availability(struct control *c, const struct node_object *from,
			  struct node_object *to)
{
	const int keep = c->r->params.keep_volumes;
	bool changes = from->spec.availability != to->spec.availability;

	if (to->maintenance == NODE_REBOOTS && (changes || keep != UNSET))
		to->maintenance = 0;
	if (to->spec.availability != NODE_DRAIN) {
		to->keeps_volumes = false;
		to->brings_back = (to->brings_back && !changes) ||
				  c->r->params.bring_back;
		return;
	}
	if (changes)
		control_note_slots(c->env->state, to);
	if (changes || keep != UNSET) {
		to->keeps_volumes = keep == YES;
		retry_moves(c, to);
	}
	to->brings_back = false;
}
