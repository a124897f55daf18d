/*
 * zone.h - time zones: read from a file of the tz database (RFC 8536), and kept
 * as a record, so that each leader finds the same times. Times are in seconds
 * since 1970, and offsets in seconds east of Greenwich.
 */
#ifndef CORE_CALENDAR_ZONE_H
#define CORE_CALENDAR_ZONE_H

#include "core/base/time_text.h"
#include "core/codec/type.h"

#define ZONE_NAME_MAX 64
#define ZONE_FILE_MAX 65536
#define ZONE_UTC "UTC" /* needs no file */

struct zone_change {
	int64_t at_s, offset_s;
};
struct zone {
	const char *name;
	int64_t offset_s; /* before the first change */
	LIST_OF(struct zone_change) changes;
	/* The rule from the last transition on, in TZ syntax. Empty if the
	 * offset stays constant. */
	const char *rule;
};
extern const struct type zone_type;

/* Returns whether name is safe as a path below the database's folder. */
bool zone_is_name(const char *name);
/* Reads the offsets from since_s on; most zones then need only their rule. Sets
 * all but ret->name, in a. Fails with -EINVAL. */
int zone_read(struct bytes file, int64_t since_s, struct arena *a,
	      struct zone *ret, struct err *e);

/* A period with a constant offset. The next span may have the same offset. */
struct zone_span {
	int64_t from_s, until_s; /* INT64_MIN, INT64_MAX: without limit */
	int64_t offset_s;
};
/* For these two, z is NULL for UTC. */
struct zone_span zone_span_at(const struct zone *z, int64_t at_s);
/* RFC 3339 in the zone's local time: "2026-07-01T02:30:00+02:00". */
void zone_format(const struct zone *z, int64_t at_s, char ret[TIME_TEXT_MAX]);

#endif
