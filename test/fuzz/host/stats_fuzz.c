/* stats_fuzz.c - any bytes as two of HAProxy's lists of counters. */
#include "core/proxy/traffic.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(traffic_fini) struct traffic traffic = { 0 };
	const char *text = arena_strndup(&a, (const char *)p, len);
	struct proxy_gate gate = { "a:80", .server = "a" }, *gates = &gate;
	struct proxy_backend web = { .section = "web",
				     .gates = { &gates, 1 },
				     .site = "shop.test" };
	struct proxy_backend *backends = &web;
	struct proxy_table t = { .gates = { &gates, 1 },
				 .backends = { &backends, 1 } };
	struct proxy_news news = { 0 };
	struct stats all;

	for (uint64_t i = 1; i <= 2; i++) {
		if (stats_read(text, &a, &all))
			traffic_count(&traffic, &t, all, i * TRAFFIC_COUNT_MS);
		text = arena_strndup(&a, (const char *)p + len / 2,
				     len - len / 2);
	}
	traffic_describe(&traffic, &a, &news);
	return 0;
}
