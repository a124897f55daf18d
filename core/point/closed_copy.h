/*
 * closed_copy.h - derives the services of a copy of a stack that cannot affect
 * the real one, for a restore test or for a restore under another name. The
 * copy has one replica of each service, no ports or routes, and its own
 * networks and volumes. It writes to no path of a host.
 */
#ifndef CORE_POINT_CLOSED_COPY_H
#define CORE_POINT_CLOSED_COPY_H

#include "core/point/points.h"

struct copied_volume {
	const struct snapshot *of; /* the real volume, with its uses */
	const char *name;
};

struct closed_copy {
	const struct state *state;
	struct arena *a;	       /* for all results */
	const char *source, *name;     /* of the two stacks */
	const struct stack_state *was; /* has removed networks; or NULL */
	LIST_OF(struct copied_volume) volumes;
	/* The names of the networks that the services so far need. The caller
	 * creates them as internal overlay networks. */
	struct strings networks;
};

/* Writes the copy of a service to spec. unnamed has the paths of the real
 * service's anonymous volumes. */
void closed_copy_service(struct closed_copy *w, const struct service_spec *real,
			 const struct strings *unnamed,
			 struct service_spec *spec);
/* Returns the labels, with the stack label set to the copy's stack. */
struct kvs closed_copy_label(const struct closed_copy *w,
			     const struct kvs *labels);

/* ---- beside.c: a return whose fill is for another stack than its point --- */

/* Returns whether the snapshot is of a first replica. The others are skipped.
 */
bool beside_needs(const struct snapshot *s);
/* Returns the name of the volume that gets s, and gives s the copy's uses. */
const char *beside_rename(struct snapshot *s, const char *source,
			  const char *stack, struct arena *a);
/* Returns the state of the preview that f creates from p, in a. */
struct stack_state beside_state(const struct state *state,
				const struct point *p, const struct fill *f,
				struct arena *a);

#endif
