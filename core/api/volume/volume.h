/*
 * volume.h - shared by the handlers for volumes, moves and drains. Other
 * handlers also call some of these functions.
 */
#ifndef CORE_API_VOLUME_VOLUME_H
#define CORE_API_VOLUME_VOLUME_H

#include "core/api/control_impl.h"
#include "core/manager/homes/view.h"

/* End the view with homes_view_end(). */
void control_view(const struct control_env *env, struct homes_view *ret);
/* Returns the hostname of a node, or else its ID. */
const char *control_host(const struct homes_view *v, const char *node_id);
/* Returns the names of the services and containers that use o. */
struct strings control_volume_users(struct homes_view *v,
				    const struct volume_object *o);
/* Returns the directory that o's options bind-mount, or else o itself. */
const struct volume_object *control_volume_data(struct homes_view *v,
						const struct volume_object *o);

/* ---- progress.c ---------------------------------------------------------- */

/* A move, as the API shows it. */
struct move_shown {
	const char *id;
	int phase; /* enum move_phase */
	const char *from, *to;
	struct strings volumes, shown_names;
	uint64_t round, done_bytes, total_bytes;
	const char *err;
	int way; /* enum move_way */
};
extern const struct type move_shown_type;
struct move_shown *control_move_shown(struct homes_view *v,
				      const struct volume_move *m);

/* ---- ties.c -------------------------------------------------------------- */

/* Appends sentences, allocated in a, that explain what ties the service to a
 * node. */
void control_ties(struct homes_view *v, const struct service *s,
		  struct arena *a, struct strings *to);
/* The same, but only for ties to other services, and only if the cluster has
 * several nodes. */
void control_shared_ties(struct homes_view *v, const struct service *s,
			 struct arena *a, struct strings *to);

/* ---- warnings.c ---------------------------------------------------------- */

/* Appends warnings, allocated in a, about data that is not where the user would
 * expect it for this service. */
void control_warn_of_data(struct homes_view *v, const struct service *s,
			  struct arena *a, struct strings *to);

/* ---- guards.c ------------------------------------------------------------ */

/* These return false after an error reply. The first fails if a volume already
 * exists with options that differ from the spec's; from is the current spec, or
 * NULL. */
bool control_options_fit(struct control *c, const struct service_spec *from,
			 const struct service_spec *spec);
/* Fails if a container on this node would get an empty volume instead of one
 * that exists on another node. */
bool control_volumes_are_here(struct control *c, const struct task_spec *spec,
			      const char *node_id);
/* Returns false if it is certain that no node has the volume. */
bool control_volume_may_exist(const struct control_env *env, const char *name);

/* Returns what the drain of n, or the return of its volumes afterwards, is
 * still waiting for, or NULL. The text is in c->a. */
const char *control_drain_awaits(struct control *c,
				 const struct node_object *n);
/* The same for a node that shuts down: core/rollout/shutdown.h. */
const char *control_shutdown_awaits(struct control *c,
				    const struct node_object *n);
/* Notes in the node's next version which slots run on it now. */
void control_note_slots(const struct state *state, struct node_object *to);
/* Records the effects of a changed availability in the node's next version. */
void control_node_availability(struct control *c,
			       const struct node_object *from,
			       struct node_object *to);

#endif
