/*
 * desk.h - a receiver's outbox, which decides what still has to be sent. The
 * receiver gets one message when a problem has lasted for its "after" period, a
 * daily reminder, and one message when the problem has been gone for the same
 * period. A flapping problem is therefore reported once. The consequences of a
 * problem are only reported together with it, except for data loss.
 *
 * The outbox is kept in memory, so it also works on a full disk. Its notices
 * are copied to the tables, from which the next leader continues. A message may
 * then be repeated, but none is lost.
 */
#ifndef CORE_NOTIFY_DESK_H
#define CORE_NOTIFY_DESK_H

#include "core/api/problems/problems.h"
#include "core/base/list.h"
#include "core/model/receiver.h"

/* Further problems of a kind are reported once earlier ones are resolved. */
#define DESK_KIND_MAX 50

struct desk {
	struct list entries;
	uint64_t looked_ms; /* of the last desk_look() */
	bool changed; /* the tables are out of date; the caller clears this */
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
