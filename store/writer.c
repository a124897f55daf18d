/*
 * writer.c - the writer thread: writes all waiting batches with one write and
 * one sync, then handles requests to change the keys. It shares only the queues
 * with the main thread.
 */
#include <errno.h>
#include <malloc.h>
#include <string.h>
#include <time.h>

#include "core/base/check.h"
#include "exec/os/signals.h"
#include "store/store_impl.h"
#include "exec/os/clock.h"

#define FULL_RETRY_S 1
/* Idle time before tidying up, plus up to as much again. */
#define QUIET_MS 1000
/* Write the tail to the tables when idle if it has at least this much. */
#define QUIET_BYTES ((size_t)16 << 10)

/* The work of one round. */
struct work {
	const struct batch *batches[STORE_WAITING_MAX];
	size_t count;
	struct relock ask; /* if has_ask */
	bool has_ask;
	bool is_quiet; /* no other work, and none for a while */
};

/* Both functions need the mutex held. */
static bool
has_work(const struct store *s)
{
	return s->waiting_count > 0 || s->keys->asked_count > 0 ||
	       (s->keys->has_old && !s->closing);
}

static void
take(struct store *s, struct work *w)
{
	struct store_keys *k = s->keys;

	w->count = s->waiting_count;
	memcpy(w->batches, s->waiting, w->count * sizeof(*w->batches));
	s->waiting_count = 0;
	w->has_ask = k->asked_count > 0;
	if (!w->has_ask)
		return;
	w->ask = k->asked[0];
	k->asked_count--;
	memmove(k->asked, k->asked + 1, k->asked_count * sizeof(*k->asked));
	explicit_bzero(&k->asked[k->asked_count], sizeof(*k->asked));
}

/*
 * Waits for work with the mutex held. Returns true if none came for a while and
 * the idle time is useful. The time varies with tail_limit, which is random, so
 * that managers do not pause together.
 */
static bool
wait_for_work(struct store *s)
{
	struct timespec until =
		clock_after_ms(QUIET_MS + s->tail_limit % QUIET_MS);
	int r = 0;

	while (!has_work(s) && !s->closing) {
		if (s->is_tidy)
			pthread_cond_wait(&s->cond, &s->mutex);
		else if (r == ETIMEDOUT)
			return true;
		else
			r = pthread_cond_clockwait(&s->cond, &s->mutex,
						   CLOCK_MONOTONIC, &until);
	}
	return false;
}

/* Returns false if the thread shall end. */
static bool
take_work(struct store *s, struct work *w)
{
	bool more;

	pthread_mutex_lock(&s->mutex);
	w->is_quiet = wait_for_work(s);
	more = has_work(s) || w->is_quiet;
	take(s, w);
	s->writing = more;
	pthread_cond_broadcast(&s->cond);
	pthread_mutex_unlock(&s->mutex);
	return more;
}

static void
work_done(struct store *s)
{
	/* Drop unused nonces: a copy of this virtual machine would use the same
	 * ones. */
	s->keys->nonce_count = 0;
	pthread_mutex_lock(&s->mutex);
	s->writing = false;
	pthread_cond_broadcast(&s->cond);
	pthread_mutex_unlock(&s->mutex);
}

/* Returns true when it is time to retry, false when closing or wiping. */
static bool
wait_for_space(struct store *s)
{
	struct timespec until = clock_after_ms(FULL_RETRY_S * 1000);
	bool continues;
	int r = 0;

	pthread_mutex_lock(&s->mutex);
	while (!s->closing && !s->wiping && r != ETIMEDOUT)
		r = pthread_cond_clockwait(&s->cond, &s->mutex, CLOCK_MONOTONIC,
					   &until);
	continues = !s->closing && !s->wiping;
	pthread_mutex_unlock(&s->mutex);
	return continues;
}

static void
report_full(struct store *s, const char *why)
{
	if (s->full != NULL)
		s->full(s->ctx, why);
}

/* Space, descriptors and memory may become available again. */
static bool
will_pass(int r)
{
	return r == -ENOSPC || r == -EMFILE || r == -ENFILE || r == -ENOMEM;
}

typedef int (*try_fn)(struct store *s, struct work *w, struct err *e);

/*
 * Retries as long as the disk is full or descriptors or memory are short:
 * ending the process would not help, because the next start would have the same
 * problem. Returns false if it gave up.
 */
static bool
until_done(struct store *s, try_fn try, struct work *w)
{
	bool full = false;
	struct err e;
	int r;

	while (will_pass(r = try(s, w, &e))) {
		if (!full)
			report_full(s, e.msg);
		full = true;
		if (!wait_for_space(s))
			break;
	}
	if (r < 0 && !will_pass(r))
		fatal(e.msg);
	if (full && (r == 0 || s->wiping))
		report_full(s, NULL);
	return r == 0;
}

static int
try_write(struct store *s, struct work *w, struct err *e)
{
	return store_write(s, w->batches, w->count, e);
}

static int
try_rewrite(struct store *s, struct work *w, struct err *e)
{
	(void)w;
	return store_rewrite_some(s, e);
}

/* Returns false if the batches were dropped. */
static bool
write_batches(struct store *s, struct work *w)
{
	bool done = until_done(s, try_write, w) || s->wiping;
	uint64_t last = w->batches[w->count - 1]->seq;
	struct err e;
	int r;

	for (size_t i = 0; i < w->count; i++)
		batch_free(w->batches[i]);
	/* Report wiped batches as written: their data is not needed any
	 * more. */
	if (done)
		s->done(s->ctx, last);
	/* A full disk is not an error here, while the tail still has space. */
	r = s->wiping ? 0 : store_tidy(s, &e);
	if (r < 0 && !will_pass(r))
		fatal(e.msg);
	return done;
}

/* Returns whether tidy_in_quiet() would have nothing to do. */
static bool
is_tidy(const struct store *s)
{
	return s->env == NULL && tail_used(s->tail) < QUIET_BYTES &&
	       (s->tail == NULL || s->reserved_bytes > 0);
}

/* Renews the reserve if it may be short, and reports a change. */
static void
keep_reserve(struct store *s)
{
	bool was_short = s->reserve_short;
	store_reserve_fn tell;

	if (!s->reserve_due && !was_short && s->reserved_bytes > 0)
		return;
	s->reserve_due = false;
	s->reserve_short = !store_reserve_renew(s);
	pthread_mutex_lock(&s->mutex);
	tell = s->reserve;
	pthread_mutex_unlock(&s->mutex);
	if (tell != NULL && s->reserve_short != was_short)
		tell(s->ctx, !s->reserve_short);
}

/*
 * Called when the store is idle. Moves the tail's contents to the tables, which
 * frees the copy in memory and makes the next start faster, and closes LMDB to
 * free its memory. On a full disk nothing is lost; this is repeated after the
 * next writes.
 */
static void
tidy_in_quiet(struct store *s)
{
	struct err e;
	int r = 0;

	if (tail_used(s->tail) >= QUIET_BYTES)
		r = store_checkpoint(s, &e);
	if (r < 0 && !will_pass(r))
		fatal(e.msg);
	store_env_close(s);
	(void)malloc_trim(0);
}

static void
relock(struct store *s, struct relock *ask)
{
	struct err e;
	int r = s->wiping ? 0 : store_relock_begin(s, ask, &e);

	if (ask->fn != NULL)
		ask->fn(ask->ctx, r < 0 ? e.msg : NULL);
	explicit_bzero(ask->secret, sizeof(ask->secret));
}

static void
rewrite(struct store *s)
{
	if (!s->wiping) {
		/* Otherwise retried later. */
		(void)until_done(s, try_rewrite, NULL);
		return;
	}
	s->keys->has_old = false;
	store_rewrite_drop(s);
}

/* Empties a large tail, so that the next start is fast. Failure is harmless. */
static void
last_checkpoint(struct store *s)
{
	struct err e;

	if (tail_used(s->tail) > TAIL_SIZE_MIN)
		(void)store_checkpoint(s, &e);
}

/* The thread ends if it dropped batches: writing later ones would leave a gap
 * in the log. */
static void *
writer(void *ctx)
{
	struct store *s = ctx;
	struct work w = { 0 };
	bool continues = true;

	while (continues && take_work(s, &w)) {
		if (w.is_quiet)
			tidy_in_quiet(s);
		if (w.count > 0)
			continues = write_batches(s, &w);
		if (w.has_ask)
			relock(s, &w.ask);
		if (s->keys->has_old)
			rewrite(s);
		keep_reserve(s);
		s->is_tidy = (w.is_quiet || is_tidy(s)) && !s->reserve_short;
		work_done(s);
	}
	last_checkpoint(s);
	return NULL;
}

void
store_submit(struct store *s, const struct batch *b)
{
	pthread_mutex_lock(&s->mutex);
	while (s->waiting_count == STORE_WAITING_MAX)
		pthread_cond_wait(&s->cond, &s->mutex);
	s->waiting[s->waiting_count++] = b;
	pthread_cond_broadcast(&s->cond);
	pthread_mutex_unlock(&s->mutex);
}

void
store_relock(struct store *s, const uint8_t unlock_key[STORE_LOCK_LEN],
	     store_lock_fn fn, void *ctx)
{
	struct store_keys *k = s->keys;
	struct relock *ask;

	check(s->has_thread && fn != NULL);
	pthread_mutex_lock(&s->mutex);
	while (k->asked_count == STORE_RELOCKS_MAX)
		pthread_cond_wait(&s->cond, &s->mutex);
	ask = &k->asked[k->asked_count++];
	*ask = (struct relock){ .lock = unlock_key != NULL,
				.fn = fn,
				.ctx = ctx };
	if (unlock_key != NULL)
		memcpy(ask->secret, unlock_key, sizeof(ask->secret));
	pthread_cond_broadcast(&s->cond);
	pthread_mutex_unlock(&s->mutex);
}

/* Drops all waiting batches, because the store will be wiped. */
void
store_give_up(struct store *s)
{
	pthread_mutex_lock(&s->mutex);
	s->wiping = true;
	pthread_cond_broadcast(&s->cond);
	while (s->has_thread && (s->writing || has_work(s)))
		pthread_cond_wait(&s->cond, &s->mutex);
	s->is_tidy = true; /* the caller handles the files now */
	s->wiping = false;
	pthread_mutex_unlock(&s->mutex);
}

/* Signals belong to the main thread, so block all of them here. */
void
store_thread_start(struct store *s)
{
	s->is_tidy = is_tidy(s);
	if (signals_start_thread(&s->thread, 0, writer, s) != 0)
		fatal("cannot create a thread for the store");
	s->has_thread = true;
}

void
store_thread_stop(struct store *s)
{
	if (!s->has_thread)
		return;
	pthread_mutex_lock(&s->mutex);
	s->closing = true;
	pthread_cond_broadcast(&s->cond);
	pthread_mutex_unlock(&s->mutex);
	pthread_join(s->thread, NULL);
	s->has_thread = false;
}
