/*
 * outbox.h - a receiver's outbox, which decides what still has to be sent. The
 * receiver gets one message when a problem has lasted for its "after" period, a
 * daily reminder, and one message when the problem has been gone for the same
 * period. A flapping problem is therefore reported once. The consequences of a
 * problem are only reported together with it. A data loss joins that message
 * too, but is sent later if it has missed it.
 *
 * The outbox is kept in memory, so it also works on a full disk. Its notices
 * are copied to the tables, from which the next leader continues. A message may
 * then be repeated, but none is lost.
 */
#ifndef CORE_NOTIFY_OUTBOX_H
#define CORE_NOTIFY_OUTBOX_H

#include "core/api/problems/problems.h"
#include "core/base/list.h"
#include "core/model/receiver.h"

/* Further problems of a kind are reported once earlier ones are resolved. */
#define OUTBOX_KIND_MAX 50

struct outbox {
	struct list entries;
	uint64_t looked_ms; /* of the last outbox_look() */
	bool changed; /* the tables are out of date; the caller clears this */
};

void outbox_init(struct outbox *d);
void outbox_fini(struct outbox *d);
/* Takes over the notices of an earlier leader. */
void outbox_load(struct outbox *d, struct notices stored, struct now now);
/* Returns the notices for the tables, allocated in a. */
struct notices outbox_stored(const struct outbox *d, struct arena *a);

/* Takes note of the current problems, but not of r's own. */
void outbox_look(struct outbox *d, const struct receiver *r,
		 struct problems all, struct now now);
/* Returns whether this look may be left out. Listing the problems reads all
 * objects, and a patient receiver may learn of one a little later. */
bool outbox_can_wait(const struct outbox *d, const struct receiver *r,
		     struct now now);
bool outbox_has_message(const struct outbox *d, struct now now);
/* Returns the notices of the next message, allocated in a. One message is
 * under way at a time, until outbox_sent() or the next call. */
struct notices outbox_message(struct outbox *d, struct now now,
			      struct arena *a);
void outbox_sent(struct outbox *d, struct now now);

#endif
