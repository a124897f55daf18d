/* sample.h - sends the requests that core/proxy/samples.h asks for. */
#ifndef NET_PROXY_SAMPLE_H
#define NET_PROXY_SAMPLE_H

#include "core/proxy/greeting.h"
#include "net/proxy/probe.h"

#define SAMPLES_MAX 16

/* The requests that are open. Begins as zeros. */
struct sampler {
	struct open_sample {
		char *site; /* NULL once the status is noted */
		char gate[PROBE_KEY_MAX];
		int fd;
		uint64_t sent_ms;
		uint8_t head[GREETING_STATUS_LEN];
		size_t len; /* of the response so far */
	} v[SAMPLES_MAX];
	size_t count;
	uint32_t turn; /* the backend at which the next search begins */
};

/* Notes the answers, and sends the next requests. Blocks only for a moment.
 * Returns when to call it again at the latest, or UINT64_MAX. */
uint64_t sampler_step(struct sampler *s, struct proxy_table *t);
void sampler_fini(struct sampler *s);

#endif
