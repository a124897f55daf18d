/*
 * desk.h - decides what one receiver has yet to be told. It gets one message
 * when a problem has lasted for its time "after", a reminder each day, and one
 * message when the problem has been gone for as long. So a problem that comes
 * and goes is told once. What follows from a problem is told only together with
 * it, except for a loss.
 *
 * A desk works in memory, which also works on a full disk. Its notices are
 * copied to the tables, from which the next leader goes on. A message may then
 * be repeated, but none is lost.
 */
#ifndef CORE_NOTIFY_DESK_H
#define CORE_NOTIFY_DESK_H

#include "core/api/problems/problems.h"
#include "core/base/list.h"
#include "core/model/receiver.h"

/* Further problems of a kind are told when earlier ones are over. */
#define DESK_KIND_MAX 50

struct desk {
	struct list entries;
	uint64_t looked_ms; /* of the last desk_look() */
	bool changed;	    /* the tables lack a change; the caller clears it */
};

void desk_init(struct desk *d);
void desk_fini(struct desk *d);
/* Takes over the notices of an earlier leader. */
void desk_load(struct desk *d, struct notices stored, struct now now);
/* Returns the notices for the tables, allocated in a. */
struct notices desk_stored(const struct desk *d, struct arena *a);

/* Takes note of the current problems, but not of r's own. */
void desk_look(struct desk *d, const struct receiver *r, struct problems all,
	       struct now now);
/* Returns whether this look may be left out. Listing the problems reads all
 * objects, and a patient receiver may learn of one a little later. */
bool desk_can_wait(const struct desk *d, const struct receiver *r,
		   struct now now);
bool desk_has_message(const struct desk *d, struct now now);
/* Returns the notices of the next message, allocated in a. One message is
 * under way at a time, until desk_sent() or the next call. */
struct notices desk_message(struct desk *d, struct now now, struct arena *a);
void desk_sent(struct desk *d, struct now now);

#endif
