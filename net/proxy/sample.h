/* sample.h - requests the own path of routes that answer almost only 5xx during
 * an update: see route_watch_is_suspect(). */
#ifndef NET_PROXY_SAMPLE_H
#define NET_PROXY_SAMPLE_H

#include "core/proxy/traffic.h"

/* One request at a time. Begins as zeros. */
struct sample {
	char *site; /* NULL: no request is open */
	int fd;
	uint64_t sent_ms;
	uint32_t turn; /* the backend at which the next search begins */
};

/* Notes the answer, and sends the next request. Blocks only for a moment. */
void sample_step(struct sample *s, const struct proxy_table *t,
		 struct traffic *tr);
void sample_fini(struct sample *s);

#endif
