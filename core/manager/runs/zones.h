/*
 * zones.h - the time zones that the leader has read from its host. A zone is
 * loaded when a request or a schedule needs it, and again when it has become
 * stale, so that jobs follow an update of the host's tz database.
 */
#ifndef CORE_MANAGER_RUNS_ZONES_H
#define CORE_MANAGER_RUNS_ZONES_H

#include "core/base/list.h"
#include "core/calendar/zone.h"
#include "core/protocol/call.h"

/* The host's answer. */
struct zone_file {
	const char *name;
	struct bytes data;
	const char *why; /* why it cannot be read, or NULL */
};
/* Takes a struct zone_file with a name, and returns all of it. Never fails. */
extern const struct call_kind zone_call;

struct zones {
	struct list all; /* the oldest first */
	size_t count;
	bool wants; /* some zones still have to be loaded */
};

struct zone_answer {
	const struct zone *zone; /* NULL: there is none, because of .. */
	const char *why;
	bool is_fresh; /* false: ask again; both above may be NULL */
};

void zones_init(struct zones *z);
void zones_fini(struct zones *z);

/* The answer is valid until z changes. */
struct zone_answer zones_get(const struct zones *z, const char *name,
			     uint64_t now_ms);
void zones_want(struct zones *z, const char *name);
/* Returns the next name to ask the host for, or NULL. */
const char *zones_next_wanted(struct zones *z);
void zones_take(struct zones *z, const struct zone_file *f, struct now now);

#endif
