/*
 * volume.h - what the handlers of volumes, moves and drains share, and what
 * other handlers ask them.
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
/* Returns the folder that the options of o bind, or else o. */
const struct volume_object *control_volume_data(struct homes_view *v,
						const struct volume_object *o);

/* ---- progress.c ---------------------------------------------------------- */

/* A move, as the API shows it. */
struct move_shown {
	const char *id;
	int phase; /* enum move_phase */
	const char *from, *to;
	struct strings volumes;
	uint64_t round, done_bytes, total_bytes;
	const char *err;
	int way; /* enum move_way */
};
extern const struct type move_shown_type;
struct move_shown *control_move_shown(struct homes_view *v,
				      const struct volume_move *m);

/* ---- ties.c -------------------------------------------------------------- */

/* Appends sentences, in a: what holds the service on a node. */
void control_ties(struct homes_view *v, const struct service *s,
		  struct arena *a, struct strings *to);

/* ---- warnings.c ---------------------------------------------------------- */

/* Appends sentences, in a: which data the service does not have where a user
 * would expect it. */
void control_warn_of_data(struct homes_view *v, const struct service *s,
			  struct arena *a, struct strings *to);

/* ---- guards.c ------------------------------------------------------------ */

/* These return false after a reply. A volume exists with other options than the
 * spec gives it; from is the present spec, or NULL. */
bool control_options_fit(struct control *c, const struct service_spec *from,
			 const struct service_spec *spec);
/* A container on this node would get an empty volume in the place of one that
 * is elsewhere. */
bool control_volumes_are_here(struct control *c, const struct task_spec *spec,
			      const char *node_id);
/* Returns false if it is certain that no node has the volume. */
bool control_volume_may_exist(const struct control_env *env, const char *name);

/* Returns what the drain of n, or the return from it, is still busy with; or
 * NULL. The text is in c->a. */
const char *control_drain_awaits(struct control *c,
				 const struct node_object *n);
/* The same for a node that shuts down: core/rollout/shutdown.h. */
const char *control_shutdown_awaits(struct control *c,
				    const struct node_object *n);
/* Notes in the node's next version which slots run on it now. */
void control_note_slots(const struct state *state, struct node_object *to);
/* Notes in the node's next version what its new availability means. */
void control_node_availability(struct control *c,
			       const struct node_object *from,
			       struct node_object *to);

#endif
