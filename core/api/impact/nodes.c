/*
 * nodes.c - what the cluster can no longer use if a node is removed: its
 * containers without a service, loaded images that no other node has, and
 * restore points. The host keeps them, but a user may be about to discard it.
 */
#include "core/api/impact/impact_impl.h"
#include "core/api/volume/volume.h"
#include "core/base/name_list.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/stay.h"
#include "core/manager/node_grace.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/naming.h"

/* A node that has left has already warned its user about these containers. */
static const char *
containers_lost(const struct control *c, const struct node_object *n)
{
	struct task_span tasks = state_tasks_of_node(c->env->state, n->head.id);
	struct name_list names = { 0 };

	if (n->status.state == NODE_DOWN && !node_grace_is_silent(n))
		return NULL;
	for (size_t i = 0; i < tasks.count; i++) {
		const struct task *t = tasks.v[i];

		if (t->standalone != NULL && task_is_wanted(t) &&
		    !t->standalone->auto_remove &&
		    !task_state_ended(t->status.state))
			name_list_add(&names, c->a, t->name);
	}
	if (names.count == 0)
		return NULL;
	return arena_printf(c->a,
			    "%s has standalone containers, which cannot run "
			    "again once the node is removed: %s; "
			    "their files stay on that host, where you can get "
			    "them with \"swarm cp\" or \"swarm export\"",
			    object_name(n, c->a), name_list_text(&names, c->a));
}

static const char *
images_lost(const struct control *c, const struct node_object *n)
{
	struct object_span all = state_all(c->env->state, OBJECT_SERVICE);
	struct name_list names = { 0 };

	for (size_t i = 0; i < all.count && c->env->controllers != NULL; i++) {
		const struct service *s = all.v[i];

		if (image_gc_is_only_on(c->env->controllers, n->head.id, s))
			name_list_add(&names, c->a, s->spec.name);
	}
	if (names.count == 0)
		return NULL;
	return arena_printf(
		c->a,
		"%s has the only copy of the uploaded image of %s: to keep it "
		"in the cluster, run \"swarm image save\" there and \"swarm "
		"image load\" on another host",
		object_name(n, c->a), name_list_text(&names, c->a));
}

static const char *
points_lost(const struct control *c, const struct node_object *n)
{
	struct name_list names = { 0 };
	struct dependents all;
	struct homes_view v;

	control_view(c->env, &v);
	all = dependents_of(&v, (struct copy_place){ .node_id = n->head.id },
			    DEPENDS_POINT);
	for (uint32_t i = 0; i < all.count; i++)
		name_list_add(&names, c->a,
			      arena_printf(c->a, "%s of %s", all.v[i].name,
					   str_or(all.v[i].stack, "no stack")));
	homes_view_end(&v, NULL);
	if (names.count == 0)
		return NULL;
	return arena_printf(c->a,
			    "%s stores the data of restore points, which will "
			    "be unusable unless that host joins again: %s",
			    object_name(n, c->a), name_list_text(&names, c->a));
}

bool
impact_needs_force(const struct control_env *env, const struct node_object *n,
		   struct arena *a)
{
	const struct control c = { env, .a = a };

	return containers_lost(&c, n) != NULL || images_lost(&c, n) != NULL;
}

static void
add_needed(struct assessment *w, const struct node_object *n,
	   const struct volume_object *o, const struct service *s)
{
	const char *host = node_name(n);

	if (volume_has_standby(o) && n->status.state != NODE_READY) {
		impact_add(w, IMPACT_FORBIDDEN, host,
			   "node %s has volume %s, which service %s needs: "
			   "first fail over to its standby with \"swarm volume "
			   "promote %s\"",
			   host, o->name, s->spec.name,
			   shell_word_show(w->a, o->name));
		return;
	}
	impact_add(
		w, IMPACT_FORBIDDEN, host,
		"node %s has the only copy of %s, which service %s needs: %s, "
		"or abandon the data with \"swarm volume abandon %s --on %s\"",
		host, stay_word(o->name, w->a), s->spec.name,
		o->kind != VOLUME_PLAIN ? "keep the node"
		: n->status.state == NODE_READY
			? arena_printf(w->a,
				       "move it with \"swarm node drain %s\"",
				       host)
			: "start the node and drain it",
		shell_word_show(w->a, o->name), host);
}

static void
add_unless_forced(struct assessment *w, const struct node_object *n,
		  const char *loss)
{
	if (loss != NULL && w->c->r->params.force)
		impact_add(w, IMPACT_REPORTED, node_name(n), "%s", loss);
	else if (loss != NULL)
		impact_add(w, IMPACT_FORBIDDEN, node_name(n),
			   "%s. Use --force to remove it anyway.", loss);
}

/* The points are usable again if the host joins again. */
void
impact_of_node_removal(struct assessment *w, const void *before,
		       const void *after)
{
	const struct node_object *n = before;
	struct volumes all;
	const char *points;

	if (after != NULL)
		return;
	add_unless_forced(w, n, containers_lost(w->c, n));
	add_unless_forced(w, n, images_lost(w->c, n));
	points = points_lost(w->c, n);
	if (points != NULL)
		impact_add(w, IMPACT_REPORTED, node_name(n), "%s", points);
	all = homes_all(&w->v);
	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, n->head.id) &&
		    claims_waiting(&w->v, all.v[i]) != NULL)
			add_needed(w, n, all.v[i],
				   claims_waiting(&w->v, all.v[i]));
}
