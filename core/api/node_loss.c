/*
 * node_loss.c - what the cluster can no longer use if a node is removed: its
 * containers without a service, and loaded images that no other node has. The
 * host keeps both, but a user may be about to discard that host.
 */
#include "core/api/control_impl.h"
#include "core/api/volume/volume.h"
#include "core/base/json.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/node_grace.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/manager/upgrade.h"
#include "core/model/naming.h"

#define FILES_STAY                                                             \
	"their files stay on that host, for \"swarm cp\" and \"swarm export\""
#define FILES_GO "its release deletes their files, unless you upgrade it first"

/* A node that has left has told its user of them. */
static const char *
containers_lost(struct control *c, const struct node_object *n)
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
			    "%s has containers without a service, which cannot "
			    "run again after its removal: %s; %s",
			    object_name(n, c->a), name_list_text(&names, c->a),
			    upgrade_keeps_containers(n) ? FILES_STAY
							: FILES_GO);
}

static const char *
images_lost(struct control *c, const struct node_object *n)
{
	struct object_span all = state_all(c->env->state, OBJECT_SERVICE);
	struct name_list names = { 0 };

	for (size_t i = 0; i < all.count && c->env->controllers != NULL; i++) {
		const struct service *s = all.v[i];

		if (image_gc_is_only_on(c->env->controllers, n->head.id,
					&s->spec.task))
			name_list_add(&names, c->a, s->spec.name);
	}
	if (names.count == 0)
		return NULL;
	return arena_printf(
		c->a,
		"%s has the only copy of the loaded image of %s: "
		"\"swarm image save\" there and \"swarm image load\" "
		"on another host keep it in the cluster",
		object_name(n, c->a), name_list_text(&names, c->a));
}

static const char *
points_lost(struct control *c, const struct node_object *n)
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
			    "%s has the data of restore points, which cannot "
			    "be used unless that host joins again: %s",
			    object_name(n, c->a), name_list_text(&names, c->a));
}

/* Only the first two need --force: the points stay on the host's disk. */
const char *
control_node_loss(struct control *c, const struct node_object *n)
{
	const char *const lost[] = { containers_lost(c, n), images_lost(c, n),
				     points_lost(c, n) };
	owned(buf_fini) struct buf body = { 0 };
	struct json w = { .out = &body };

	if (lost[0] == NULL && lost[1] == NULL && lost[2] == NULL)
		return "";
	if ((lost[0] != NULL || lost[1] != NULL) &&
	    !request_query_bool(c->r, "force")) {
		control_error_text(
			c->ret, 400,
			arena_printf(c->a,
				     "%s%s%s. Use --force to remove it anyway.",
				     str_or(lost[0], ""),
				     lost[0] != NULL && lost[1] != NULL ? ". "
									: "",
				     str_or(lost[1], "")));
		return NULL;
	}
	json_open(&w, '{');
	json_put_open(&w, "Warnings", '[');
	for (size_t i = 0; i < ARRAY_LEN(lost); i++)
		if (lost[i] != NULL)
			json_str(&w, lost[i]);
	json_close(&w, ']');
	json_close(&w, '}');
	return arena_strdup(c->a, buf_cstr(&body));
}
