/* probe.h - knocks at the gates of a proxy; see core/proxy/gates.h. */
#ifndef NET_PROXY_PROBE_H
#define NET_PROXY_PROBE_H

#include "core/proxy/table.h"
#include "net/socket/knock.h"

#define PROBE_KEY_MAX 48

/* The knocks that wait for an answer. Begins as zeros. */
struct probes {
	struct knock knocks[KNOCKS_MAX];
	struct {
		char gate[PROBE_KEY_MAX];
		uint64_t until_ms;
	} of[KNOCKS_MAX];
	size_t count;
};

/* Knocks at the gates that are due, and notes the answers. Blocks only for a
 * moment. Returns when to call it again. */
uint64_t probes_step(struct probes *p, struct proxy_table *t);
void probes_fini(struct probes *p);

#endif
