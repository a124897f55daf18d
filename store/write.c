/*
 * write.c - writes batches to the disk, on the writer thread. All waiting
 * batches become one record of the tail: one write, one flush. Their combined
 * changes are also kept in memory. When the tail is nearly full, or after a
 * quiet period, they are written to the tables in one transaction (a
 * checkpoint), and the tail starts again. Batches that do not fit into the tail
 * go to the tables immediately.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "store/store_impl.h"
#include "exec/os/clock.h"
#include "exec/os/random.h"

/* If the tail fills within this time, it grows. */
#define GROW_WITHIN_MS 10000

struct tail_place {
	uint8_t key[8];
	struct record_place place;
};

static void
place_init(struct tail_place *p, uint64_t seq)
{
	record_index_key(seq, p->key);
	p->place = (struct record_place){ 't', p->key, sizeof(p->key) };
}

static int
append(struct store *s, const struct buf *packed, struct err *e)
{
	struct buf sealed = { 0 };
	struct tail_place at;
	uint32_t salt;
	int r;

	place_init(&at, tail_last(s->tail) + 1);
	store_seal(s, &at.place, packed, &sealed);
	memcpy(&salt, sealed.p, sizeof(salt)); /* part of the nonce */
	r = tail_append(s->tail, &sealed, salt, e);
	buf_fini(&sealed);
	return r;
}

/* ---- at start -------------------------------------------------------- */

static int
fold_record(struct store *s, uint64_t seq, size_t *at, struct err *e)
{
	struct buf sealed = { 0 }, plain = { 0 };
	struct tail_place where;
	struct err why;
	int r = tail_read(s->tail, at, seq, &sealed, e);

	place_init(&where, seq);
	if (r == 0) {
		r = store_unseal(s, &where.place, &sealed, &plain, &why);
		if (r == 0)
			r = fold_add(&s->fold, &plain, &why);
		if (r < 0)
			r = err_set(e, r,
				    "%s/tail is damaged at record %llu: "
				    "%.100s; restore it from a backup, or move "
				    "%s away to start from scratch",
				    s->dir, (unsigned long long)seq, why.msg,
				    s->dir);
	}
	buf_fini(&sealed);
	store_buf_wipe(&plain);
	return r;
}

/*
 * Chooses a random limit in the second half of the tail. All managers write the
 * same data at the same time, and should not pause for a checkpoint together.
 */
static void
choose_limit(struct store *s)
{
	size_t half = tail_size(s->tail) / 2;

	s->tail_limit = half + random_u64() % half;
}

int
store_make(struct store *s, struct err *e)
{
	int r = 0;

	if (s->tail != NULL)
		return 0;
	if (!store_file_exists(s->dir, "key"))
		r = store_key_make(s->dir, s->keys, e);
	if (r == 0)
		r = tail_make(s->dir, e);
	if (r == 0)
		r = store_env_open(s, e);
	return r == 0 ? store_open_tail(s, e) : r;
}

/* Opens the tail and combines its records with the state of the tables. */
int
store_open_tail(struct store *s, struct err *e)
{
	uint64_t seq;
	size_t at = 0;
	int r = tail_open(s->dir, s->hard.tail, &s->tail, e);

	if (r < 0)
		return r;
	fold_init(&s->fold, &s->hard, random_u64());
	s->folded = false;
	choose_limit(s);
	for (seq = s->hard.tail + 1; r == 0 && seq <= tail_last(s->tail); seq++)
		r = fold_record(s, seq, &at, e);
	s->fold.hard.tail = tail_last(s->tail);
	return r;
}

/* ---- checkpoints ----------------------------------------------------- */

/* Returns a code from LMDB. */
static int
try_commit(struct store *s, const struct fold *f)
{
	MDB_txn *txn;
	int r = mdb_txn_begin(s->env, NULL, 0, &txn);

	if (r != 0)
		return r;
	r = store_put_fold(s, txn, f);
	if (r == 0)
		return store_txn_commit(txn);
	mdb_txn_abort(txn);
	return r;
}

static int
commit(struct store *s, const struct fold *f, struct err *e)
{
	int r = store_env_open(s, e);

	if (r < 0)
		return r;
	s->reserve_due = true;
	do
		r = try_commit(s, f);
	while (store_env_grow(s, r));
	return r == 0 ? 0 : store_write_error(s, r, e);
}

int
store_checkpoint(struct store *s, struct err *e)
{
	uint64_t seed = s->fold.by_key.seed;
	int r;

	s->fold.hard.tail = tail_last(s->tail);
	r = commit(s, &s->fold, e);
	if (r < 0)
		return r;
	s->hard = s->fold.hard;
	fold_fini(&s->fold);
	fold_init(&s->fold, &s->hard, seed);
	tail_reset(s->tail);
	return 0;
}

static int
grow_if_soon(struct store *s, struct err *e)
{
	uint64_t now = clock_mono_ms(), last = s->checkpoint_ms;
	int r = 0;

	s->spilled = false;
	s->checkpoint_ms = now;
	if (last != 0 && now - last < GROW_WITHIN_MS)
		r = tail_grow(s->tail, e);
	choose_limit(s);
	return r;
}

/* Called after the written batches have been reported. */
int
store_tidy(struct store *s, struct err *e)
{
	int r = 0;

	/* The disk has been full since the store was created. */
	if (s->tail == NULL)
		return 0;
	if (tail_used(s->tail) >= s->tail_limit)
		r = store_checkpoint(s, e);
	else if (!s->spilled)
		return 0;
	if (r < 0) { /* then write to the tail until it is really full */
		s->tail_limit = SIZE_MAX;
		return r;
	}
	return grow_if_soon(s, e);
}

/* ---- batches --------------------------------------------------------- */

static void
fold_batches(struct store *s, const struct buf *packed)
{
	struct buf copy = { .p = mem_dup(packed->p, packed->len),
			    .len = packed->len,
			    .cap = packed->len };
	struct err e;

	/* A batch that could not be read back must not be written. */
	check(fold_add(&s->fold, &copy, &e) == 0);
	s->folded = true;
}

static int
spill(struct store *s, struct err *e)
{
	int r = store_checkpoint(s, e);

	s->spilled = r == 0;
	return r;
}

/* After a failure because of a full disk, call this again with the same
 * batches. */
int
store_write(struct store *s, const struct batch *const *batches, size_t count,
	    struct err *e)
{
	struct buf packed = { 0 };
	int r = store_make(s, e);

	if (r < 0)
		return r;
	for (size_t i = 0; i < count; i++)
		fold_pack(batches[i], &packed);
	if (!s->folded)
		fold_batches(s, &packed);
	if (tail_has_room(s->tail, packed.len + RECORD_OVERHEAD))
		r = append(s, &packed, e);
	else
		r = spill(s, e);
	store_buf_wipe(&packed);
	s->folded = r < 0;
	return r;
}
