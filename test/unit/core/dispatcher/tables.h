/*
 * tables.h - applies a change as the leader does: first to the tables, then to
 * its dispatcher.
 */
#ifndef TEST_UNIT_CORE_DISPATCHER_TABLES_H
#define TEST_UNIT_CORE_DISPATCHER_TABLES_H

#include "core/dispatcher/dispatcher.h"
#include "test/t.h"

/* Takes ownership of tx. d is NULL if there is no leader. */
static inline void
tables_apply(struct state *s, uint64_t *index, struct dispatcher *d,
	     struct tx *tx, struct now now)
{
	struct changes changes = { 0 };
	struct err e = { 0 };

	tx->wall_ns = now.wall_ns;
	if (tx->count > 0)
		EQ(state_apply(s, tx, ++*index, &changes, &e), 0);
	if (d != NULL)
		dispatcher_changed(d, &changes, now);
	changes_fini(&changes);
	tx_fini(tx);
}

#endif
