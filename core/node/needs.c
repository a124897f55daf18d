/* needs.c - see needs.h. */
#include "core/node/needs.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"

/* Earlier releases print "the stored task KEY cannot be read". */
#define KEY(version) "that-needs-swarm-" version
#define KEY_0_2 KEY("0.2.0")

/*
 * A task that is being removed: 0.2.0 finds nothing of it, and deletes the row.
 * Its container has the tag 0 twice. 0.2.0 skips that as unknown; 0.1.0 uses
 * the tag there for fields that it does not support, and refuses the
 * repetition.
 */
static const char row_0_2[] = "\x82\x02\x09"		 /* Phase: removing */
			      "\x01\xc4\x2b\x83"	 /* Task, 43 bytes */
			      "\x01\x81\x01\xb6" KEY_0_2 /* ID */
			      "\x04\x81\x01\x82\x00\xc0\x00\xc0" /* Spec */
			      "\x09\xa6remove"; /* DesiredState */
static const char empty_map[] = "\x80";

static const struct mark {
	const char *key, *row;
	size_t len;
	enum object_type type; /* unknown to earlier releases */
} marks[] = {
	[RELEASE_0_2] = { KEY_0_2, row_0_2, sizeof(row_0_2) - 1,
			  OBJECT_CONTENT },
	[RELEASE_0_3] = { KEY("0.3.0"), empty_map, 1, OBJECT_STACK },
	[RELEASE_0_4] = { KEY("0.4.0"), empty_map, 1, TX_MARK(RELEASE_0_4) },
	[RELEASE_0_5] = { KEY("0.5.0"), empty_map, 1, TX_MARK(RELEASE_0_5) },
	[RELEASE_0_6] = { KEY("0.6.0"), empty_map, 1, TX_MARK(RELEASE_0_6) },
	[RELEASE_0_7] = { KEY("0.7.0"), empty_map, 1, TX_MARK(RELEASE_0_7) },
};
_Static_assert(ARRAY_LEN(marks) == RELEASE_THIS + 1, "a release has no mark");

/* ---- the store ---------------------------------------------------------- */

void
needs_raise(struct node *n, enum swarm_release r)
{
	struct batch *b;

	if (r == RELEASE_0_1 || r <= n->disk.needs)
		return;
	b = disk_batch_later(n);
	if (n->disk.needs > RELEASE_0_1)
		batch_row_delete(b, TABLE_WORKER, marks[n->disk.needs].key);
	batch_row_put(b, TABLE_WORKER, marks[r].key, marks[r].row,
		      marks[r].len);
	n->disk.needs = r;
}

void
needs_note(struct node *n, const void *object)
{
	if (n->disk.needs < RELEASE_THIS)
		needs_raise(n, upgrade_needs(object));
}

/* Returns RELEASE_0_1 if the row is not a mark. */
static enum swarm_release
release_of(const struct batch_row *row)
{
	enum swarm_release r =
		row->table == TABLE_WORKER ? RELEASE_THIS : RELEASE_0_1;

	while (r > RELEASE_0_1 && !str_eq(row->key, marks[r].key))
		r--;
	return r;
}

bool
needs_is_mark(const struct batch_row *row)
{
	return release_of(row) > RELEASE_0_1;
}

void
needs_load(struct node *n, const struct stored *stored)
{
	for (size_t i = 0; i < stored->row_count; i++)
		if (needs_is_mark(&stored->rows[i]))
			n->disk.needs = release_of(&stored->rows[i]);
}

/* ---- the log ------------------------------------------------------------ */

/* Returns RELEASE_0_1 if a manager is known to be too old. In that case, an
 * earlier leader has admitted that manager, and the majority may depend on
 * it. */
static enum swarm_release
tx_needs(const struct node *n, const struct tx *tx)
{
	enum swarm_release r = RELEASE_0_1;

	for (size_t i = 0; i < tx->count; i++) {
		const void *object = tx->ops[i].object;
		enum swarm_release own =
			object ? upgrade_needs(object) : RELEASE_0_1;

		r = release_later(r, own);
	}
	while (r > RELEASE_0_1 && !upgrade_allows(n->state, r))
		r--;
	return r;
}

/* The mark deletes an object that does not exist. */
void
needs_pack(const struct node *n, const struct tx *tx, struct buf *out)
{
	enum swarm_release r = tx_needs(n, tx);
	struct tx marked = *tx;

	if (r == RELEASE_0_1 || tx->count == TX_OPS_MAX) {
		tx_pack(tx, out);
		return;
	}
	marked.ops = mem_new_array(tx->count + 1, sizeof(*tx->ops));
	memcpy(marked.ops, tx->ops, tx->count * sizeof(*tx->ops));
	marked.ops[marked.count++] = (struct tx_op){ .type = marks[r].type,
						     .id = marks[r].key,
						     .expect = TX_ANY };
	tx_pack(&marked, out);
	mem_free(marked.ops);
}
