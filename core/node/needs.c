/* needs.c - see needs.h. */
#include "core/node/needs.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/rollout.h"
#include "core/node/node_impl.h"

/* Earlier releases print "the stored task KEY cannot be read". */
#define KEY_PREFIX "that-needs-swarm-"

static const char empty_map[] = "\x80";

static const char *
key_of(enum swarm_release r, struct arena *a)
{
	return arena_printf(a, KEY_PREFIX "%s", release_name(r));
}

/* ---- the store ---------------------------------------------------------- */

void
needs_raise(struct node *n, enum swarm_release r)
{
	owned(arena_fini) struct arena a = { 0 };
	struct batch *b;

	if (r <= n->disk.needs)
		return;
	b = disk_batch_later(n);
	if (n->disk.needs != 0)
		batch_row_delete(b, TABLE_WORKER, key_of(n->disk.needs, &a));
	batch_row_put(b, TABLE_WORKER, key_of(r, &a), empty_map, 1);
	n->disk.needs = r;
}

void
needs_note(struct node *n, const void *object)
{
	if (n->disk.needs < RELEASE_THIS)
		needs_raise(n, release_later(upgrade_needs(object),
					     RELEASE_PREVIOUS));
}

/* Returns 0 if the row is not the mark of this or an earlier release. */
static enum swarm_release
release_of(const struct batch_row *row)
{
	const char *version;
	enum swarm_release r;

	if (row->table != TABLE_WORKER ||
	    strncmp(row->key, KEY_PREFIX, strlen(KEY_PREFIX)) != 0)
		return 0;
	version = row->key + strlen(KEY_PREFIX);
	r = release_of_version(version);
	return str_eq(version, release_name(r)) ? r : 0;
}

bool
needs_is_mark(const struct batch_row *row)
{
	return release_of(row) != 0;
}

void
needs_load(struct node *n, const struct stored *stored)
{
	for (size_t i = 0; i < stored->row_count; i++)
		n->disk.needs = release_later(n->disk.needs,
					      release_of(&stored->rows[i]));
}

/* node_new() reports a row that cannot be read. */
int
node_check_stored(const struct stored *stored, const char *hostname,
		  struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < stored->row_count; i++) {
		const struct batch_row *row = &stored->rows[i];
		struct rollout r;

		if (row->table == OBJECT_ROLLOUT &&
		    model_unpack(&rollout_type, row->value, row->len, &a, &r,
				 e) == 0 &&
		    r.kind == ROLLOUT_UPGRADE && !r.is_finished)
			return release_require_finished(hostname, r.from, e);
	}
	return 0;
}

/* ---- the log ------------------------------------------------------------ */

/* If a manager still runs the previous release, an earlier leader has admitted
 * it, and the majority may depend on it. The mark must then not stop it. */
static enum swarm_release
tx_needs(const struct node *n, const struct tx *tx)
{
	for (size_t i = 0; i < tx->count; i++)
		if (tx->ops[i].object != NULL &&
		    upgrade_needs(tx->ops[i].object) == RELEASE_THIS)
			return upgrade_allows(n->state, RELEASE_THIS)
				       ? RELEASE_THIS
				       : RELEASE_PREVIOUS;
	return RELEASE_PREVIOUS;
}

void
needs_pack(const struct node *n, const struct tx *tx, struct buf *out)
{
	owned(arena_fini) struct arena a = { 0 };
	const enum swarm_release r = tx_needs(n, tx);
	struct tx marked = *tx;

	if (tx->count < TX_OPS_MAX) {
		marked.ops =
			arena_extend(&a, tx->ops, tx->count, sizeof(*tx->ops));
		marked.ops[marked.count++] = (struct tx_op){
			.type = TX_MARK(r),
			.id = key_of(r, &a),
			.expect = TX_ANY,
		};
	}
	tx_pack(&marked, out);
}
