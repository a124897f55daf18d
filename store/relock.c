/*
 * relock.c - changes the keys while the store is in use (autolock).
 *
 * A key that was on the disk in clear text may have been read by others, so
 * locking creates a new one. The key file contains both keys, sealed, until the
 * last value of the old key has been rewritten. Each step is one transaction or
 * one rename.
 */
#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "store/store_impl.h"
#include "exec/os/random.h"

/* Approximate size of a transaction. */
#define REWRITE_BYTES ((size_t)1 << 20)

static int
write_keys(struct store *s, const struct store_keys *next, struct err *e)
{
	int r = store_key_write(s->dir, next, e);

	if (r == 0)
		memcpy(s->keys, next, offsetof(struct store_keys, asked));
	return r;
}

/* The key file has room for two keys, so finish the previous rewrite first. */
static int
end_rewrite(struct store *s, struct err *e)
{
	int r = 0;

	while (r == 0 && s->keys->has_old)
		r = store_rewrite_some(s, e);
	return r;
}

static void
new_key(struct store_keys *next)
{
	memcpy(next->old, next->data, sizeof(next->old));
	next->has_old = true;
	random_fill(next->data, sizeof(next->data));
}

int
store_relock_begin(struct store *s, struct relock *ask, struct err *e)
{
	bool rewrite = ask->lock && !s->keys->is_locked;
	struct store_keys *next;
	int r = store_make(s, e);

	if (r == 0 && rewrite)
		r = end_rewrite(s, e);
	if (r < 0)
		return r;
	next = store_keys_new();
	memcpy(next, s->keys, offsetof(struct store_keys, asked));
	next->is_locked = ask->lock;
	memcpy(next->lock, ask->secret, sizeof(next->lock));
	if (rewrite)
		new_key(next);
	r = write_keys(s, next, e);
	store_keys_free(next);
	if (r == 0 && rewrite) {
		s->rewrite.fn = ask->fn;
		s->rewrite.ctx = ask->ctx;
		ask->fn = NULL; /* called when the rewrite is complete */
	}
	return r;
}

/* ---- rewriting values ------------------------------------------------ */

/* Seals a value of the old key again, in place and with the same length. */
static int
rewrite_value(struct store *s, MDB_cursor *cursor, MDB_val *k, const MDB_val *v)
{
	struct record_place place = { store_table_letters[s->rewrite.table],
				      k->mv_data, k->mv_size };
	struct buf sealed = { .p = v->mv_data,
			      .len = v->mv_size,
			      .cap = v->mv_size };
	struct buf plain = { 0 }, again = { 0 };
	struct err e;
	MDB_val put;
	int r = 0;

	if (record_open(s->keys->data, &place, &sealed, &plain, &e) < 0) {
		r = record_open(s->keys->old, &place, &sealed, &plain, &e);
		if (r == 0)
			store_seal(s, &place, &plain, &again);
		r = r < 0 ? EIO : 0;
	}
	put = (MDB_val){ again.len, again.p };
	if (again.len > 0)
		r = mdb_cursor_put(cursor, k, &put, MDB_CURRENT);
	store_buf_wipe(&plain);
	buf_fini(&again);
	return r;
}

static bool
is_plain(const struct store *s, const MDB_val *k)
{
	return s->rewrite.table == STORE_HARD && k->mv_size == 6 &&
	       memcmp(k->mv_data, "format", 6) == 0;
}

static int
next_value(MDB_cursor *cursor, struct buf *at, MDB_val *k, MDB_val *v)
{
	int r;

	if (at->len == 0)
		return mdb_cursor_get(cursor, k, v, MDB_FIRST);
	*k = (MDB_val){ at->len, at->p };
	r = mdb_cursor_get(cursor, k, v, MDB_SET_RANGE);
	if (r == 0 && k->mv_size == at->len &&
	    memcmp(k->mv_data, at->p, at->len) == 0)
		r = mdb_cursor_get(cursor, k, v, MDB_NEXT);
	return r;
}

/* Returns MDB_NOTFOUND at the end of the table. */
static int
rewrite_table(struct store *s, MDB_txn *txn)
{
	struct buf *at = &s->rewrite.key;
	size_t bytes = 0;
	MDB_cursor *cursor;
	MDB_val k, v;
	int r = mdb_cursor_open(txn, s->dbi[s->rewrite.table], &cursor);

	if (r != 0)
		return r;
	while (bytes < REWRITE_BYTES &&
	       (r = next_value(cursor, at, &k, &v)) == 0) {
		buf_clear(at);
		buf_put(at, k.mv_data, k.mv_size);
		bytes += k.mv_size + v.mv_size;
		k = (MDB_val){ at->len, at->p };
		if (!is_plain(s, &k))
			r = rewrite_value(s, cursor, &k, &v);
		if (r != 0)
			break;
	}
	mdb_cursor_close(cursor);
	return r;
}

/* Rewrites one transaction's worth of values. Returns MDB_NOTFOUND after the
 * last one of the table. */
static int
rewrite_part(struct store *s)
{
	MDB_txn *txn;
	int end, r = mdb_txn_begin(s->env, NULL, 0, &txn);

	if (r != 0)
		return r;
	end = rewrite_table(s, txn);
	if (end != 0 && end != MDB_NOTFOUND) {
		mdb_txn_abort(txn);
		return end;
	}
	r = mdb_txn_commit(txn);
	return r != 0 ? r : end;
}

void
store_rewrite_drop(struct store *s)
{
	buf_clear(&s->rewrite.key);
	s->rewrite.table = STORE_HARD;
	s->rewrite.tail_done = false;
	if (s->rewrite.fn != NULL)
		s->rewrite.fn(s->rewrite.ctx, NULL);
	s->rewrite.fn = NULL;
}

static int
drop_old_key(struct store *s, struct err *e)
{
	struct store_keys *next = store_keys_new();
	int r;

	memcpy(next, s->keys, offsetof(struct store_keys, asked));
	next->has_old = false;
	explicit_bzero(next->old, sizeof(next->old));
	r = write_keys(s, next, e);
	store_keys_free(next);
	if (r == 0)
		store_rewrite_drop(s);
	return r;
}

/* Moves the tail's records to the tables under the new key, then overwrites the
 * old records. */
static int
rewrite_tail(struct store *s, struct err *e)
{
	int r = store_checkpoint(s, e);

	if (r == 0)
		r = tail_blank(s->tail, e);
	s->rewrite.tail_done = r == 0;
	return r;
}

int
store_rewrite_some(struct store *s, struct err *e)
{
	owned(mem_freep) char *at =
		s->rewrite.key.len > 0
			? mem_dup(s->rewrite.key.p, s->rewrite.key.len)
			: NULL;
	size_t len = s->rewrite.key.len;
	int r;

	check(s->keys->has_old);
	if (!s->rewrite.tail_done)
		return rewrite_tail(s, e);
	if (s->rewrite.table == STORE_TABLES)
		return drop_old_key(s, e);
	r = store_env_open(s, e);
	if (r < 0)
		return r;
	r = rewrite_part(s);
	if (r == 0)
		return 0;
	buf_clear(&s->rewrite.key);
	if (r == MDB_NOTFOUND) {
		s->rewrite.table++;
		return 0;
	}
	buf_put(&s->rewrite.key, at, len); /* start this part again */
	if (store_env_grow(s, r))
		return 0;
	return store_write_error(s, r, e);
}
