/*
 * rhythm.h - schedules a node's periodic messages. Periods that are multiples
 * of each other expire together, because on an idle node a wake-up costs more
 * than a packet. Each node has its own phase, so nodes do not send
 * simultaneously.
 */
#ifndef CORE_BASE_RHYTHM_H
#define CORE_BASE_RHYTHM_H

#include <string.h>

#include "core/base/hash.h"

static inline uint32_t
rhythm_phase_ms(const char *node_id)
{
	return (uint32_t)hash_mix(
		hash_add(HASH_BEGIN, node_id, strlen(node_id)));
}

/* The result is later than now_ms, by period_ms at most. */
static inline uint64_t
rhythm_next_ms(uint32_t phase_ms, uint64_t period_ms, uint64_t now_ms)
{
	return now_ms + period_ms - (now_ms + phase_ms) % period_ms;
}

#endif
