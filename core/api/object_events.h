/*
 * object_events.h - changes of the tables as events with whole objects, one
 * line of JSON each. A client resumes with the Version of its last line.
 *
 * No history is kept. The client gets the objects that have changed since, as
 * they are now, and the IDs of all, from which it can tell which were deleted.
 * So it can resume on any manager and after any time.
 */
#ifndef CORE_API_OBJECT_EVENTS_H
#define CORE_API_OBJECT_EVENTS_H

#include "core/protocol/api_event.h"
#include "core/state/state.h"

struct object_events {
	const struct api_event_filter *filter;
	uint64_t version; /* of the tables */
	int64_t wall_ns;
	struct buf *out;
};

void object_events_change(const struct object_events *x,
			  const struct change *c);
/* Includes the version since itself, because several lines may have had it. */
void object_events_catch_up(const struct object_events *x,
			    const struct state *s, uint64_t since);

#endif
