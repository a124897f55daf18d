/*
 * migrate.c - a new leader applies the migrations (core/migration/migration.h),
 * one transaction at a time. Nothing else changes the tables meanwhile, so a
 * refused transaction would be refused again. Its migration is then skipped
 * until the next election, because the cluster must not stay without a leader.
 */
#include <errno.h>

#include "core/migration/migration.h"
#include "core/node/node_impl.h"

static void
skip(struct node *n, const char *why)
{
	journal_say(n, true,
		    "could not migrate the %s: %s; the next leader will try "
		    "again",
		    n->changes.migration.pending->name, why);
	n->changes.migration.at++;
}

static void
on_done(struct node *n, void *ctx, int result, const char *why)
{
	(void)ctx;
	/* These two mean that this node is no longer the leader. */
	if (result < 0 && result != -EAGAIN && result != -ECANCELED)
		skip(n, why);
	n->changes.migration.pending = NULL;
}

/* Returns false if the log cannot take an entry at the moment, for example
 * during a transfer of the leadership, which may still fail. */
static bool
propose(struct node *n, const struct migration *m, struct tx *tx)
{
	struct proposal *p = proposal_new(PROPOSAL_CALL);
	struct err e;
	int r;

	p->done = on_done;
	tx->wall_ns = n->now.wall_ns;
	n->changes.migration.pending = m;
	r = change_propose(n, tx, p, &e);
	if (r == 0) {
		journal_say(n, false, "migrating the %s", m->name);
		return true;
	}
	proposal_free(n, p);
	if (r == -EFBIG)
		skip(n, e.msg);
	n->changes.migration.pending = NULL;
	return r == -EFBIG;
}

bool
migrate_step(struct node *n)
{
	struct migration_progress *progress = &n->changes.migration;
	bool has_room = true;

	while (has_room && progress->pending == NULL) {
		struct tx tx = { 0 };
		const struct migration *m =
			migration_next(n->state, &progress->at, &tx);

		if (m == NULL) {
			progress->at = 0;
			return true;
		}
		has_room = propose(n, m, &tx);
		tx_fini(&tx);
	}
	return false;
}

void
migrate_reset(struct node *n)
{
	if (n->changes.migration.pending != NULL)
		change_lost(n);
	n->changes.migration.at = 0;
}
