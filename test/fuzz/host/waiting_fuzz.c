/* waiting_fuzz.c - packets of any client to a held service. Each has a byte
 * with its length before it. */
#include <string.h>

#include "core/base/check.h"
#include "core/overlay/waiting.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static void
sent(void *ctx, enum waiting_way way, const struct waiting_packet *packet)
{
	(void)ctx;
	(void)way;
	check(packet->len >= 40);
	check(packet->len <= WAITING_PACKET_MAX);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct waiting w = { 0 };
	uint64_t now_ms = 0;
	struct fact hold;

	fact_init(&hold, FACT_HOLD, 4097);
	check(ip_parse("0.0.0.0", &hold.key.ip));
	facts_add(&w.holds, &hold);
	for (size_t at = 0; at < len; now_ms += 1000) {
		struct waiting_packet x = { .len = p[at++] };

		x.len = min_u64(min_u64(x.len, sizeof(x.p)), len - at);
		memcpy(x.p, p + at, x.len);
		at += x.len;
		waiting_see(&w, &x, now_ms);
		waiting_step(&w, now_ms, sent, NULL);
	}
	waiting_step(&w, now_ms + WAITING_LIMIT_MS, sent, NULL);
	check(w.count == 0);
	waiting_fini(&w);
	return 0;
}
