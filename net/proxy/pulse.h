/*
 * pulse.h - checks whether a proxy still works, and kills it if it does not, so
 * that the leader starts another. All calls block.
 *
 * A test request takes the same path as a real client's. A proxy that does not
 * answer it may only be overloaded, so it is killed only if its master gets no
 * answer either.
 */
#ifndef NET_PROXY_PULSE_H
#define NET_PROXY_PULSE_H

#include "core/proxy/table.h"

/* Begins as zeros. */
struct pulse {
	struct evidence answers;
	uint64_t look_ms; /* when to ask the master next */
	/* When each fault began; 0 if there is none. */
	uint64_t silent_ms, deaf_ms, stray_ms;
	bool has_reloaded; /* and the old worker is not yet known to stop */
};

/* dir is that of master_open(). Returns when to call it again. */
uint64_t pulse_step(struct pulse *p, const struct proxy_table *t, int dir);
void pulse_after_reload(struct pulse *p);
/* Returns whether a command to HAProxy may hang. */
bool pulse_is_doubtful(const struct pulse *p);
/* Adds a fault to r. */
void pulse_describe(const struct pulse *p, struct proxy_report *r);

#endif
