/* stored.h - the parts of a return that differ if its data is stored in the
 * backup target, and not in a restore point. */
#ifndef CORE_POINT_STORED_H
#define CORE_POINT_STORED_H

#include "core/point/points.h"
#include "core/protocol/backup/stack_backup.h"

/* One request. Set the first three members. The others are in c->a. */
struct stored {
	struct control *c;
	struct homes_view *v;
	const char *stack; /* that was backed up */
	struct stack_backup backup;
	struct backup_target *source; /* NULL: the cluster's own target */
	LIST_OF(const struct content *) added; /* to the view */
	struct snapshots placed;
	struct strings warnings;
};

/* Reads the request's body, and adds a point with the stack's state. Returns a
 * copy of that point, which also lists the backups as its snapshots. */
int stored_begin(struct stored *w, const struct point **ret, struct err *e);
/* Adds the jobs that restore the items of f, and the missing images. */
void stored_start(struct stored *w, struct fill *f);

/* Returns why a job of f has failed, or NULL. */
const char *stored_obstacle(struct homes_view *v, const struct fill *f);
/* Returns whether all jobs of f have ended. */
bool stored_has_arrived(struct plan *p, const struct fill *f);

#endif
