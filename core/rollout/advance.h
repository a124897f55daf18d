/*
 * advance.h - the leader's decisions about an upgrade or a reboot. They depend
 * only on the tables and on what nodes report to each leader, so a new leader
 * continues. The rules:
 *
 * 1. No host restarts before all hosts that are up have prepared.
 * 2. An upgrade takes one worker, then the managers one by one with the leader
 *    last, then the other workers in waves. A reboot takes one host at a time:
 *    workers, managers, the leader.
 * 3. A manager restarts only while the other managers are a majority.
 * 4. A program is installed only after it has run as that host's daemon.
 * 5. After a failure, no further host is started.
 * 6. An upgrade and a reboot never work on hosts at the same time.
 */
#ifndef CORE_ROLLOUT_ADVANCE_H
#define CORE_ROLLOUT_ADVANCE_H

#include "core/api/control.h"
#include "core/base/map.h"
#include "core/model/rollout.h"

#define ROLLOUT_SETTLE_MS 1000 /* before a host that is back counts as well */
#define ROLLOUT_WAVE_MAX 32

struct rollout_facts {
	const struct control_env *env; /* with the members */
	const struct map *reports;     /* node ID -> struct upkeep_reports */
	uint64_t still_ms; /* since this leader saw the rollout's last move */
};

/* Appends the next change to tx, or nothing. */
void rollout_advance(const struct rollout_facts *f, const struct rollout *r,
		     struct tx *tx);
/* Returns whether a host has a step left, or has failed after its last one. */
bool rollout_may_advance(const struct rollout *r, const struct map *reports);
/* Returns whether the next manager to restart is needed for the quorum. */
bool rollout_must_pause(const struct control_env *env, const struct rollout *r);
/* Returns NULL if there is none. */
const struct rollout *rollout_of(const struct state *s, enum rollout_kind kind);

#endif
