/*
 * read_ahead.c - see read_ahead.h. The thread fills a ring of slots, each with
 * the result of one read. An empty slot is the last one.
 */
#include "exec/archive/read_ahead.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"

#define SLOTS 4
#define SLOT_LEN 262144

struct slot {
	size_t len;
	char p[SLOT_LEN];
};

struct read_ahead {
	decompress_read_fn *read;
	void *ctx;
	pthread_t thread;
	sem_t filled, emptied; /* numbers of slots */
	_Atomic bool is_stopped;
	struct slot *slots;
	int code; /* of the read that left a slot empty */
	struct err why;
	/* The caller's position. */
	size_t at, offset;
	bool has_slot;
};

static void
wait_for(sem_t *s)
{
	while (sem_wait(s) < 0)
		check(errno == EINTR);
}

static void *
run(void *ctx)
{
	struct read_ahead *a = ctx;
	size_t len = 1;

	for (size_t at = 0; len > 0; at = (at + 1) % SLOTS) {
		struct slot *s = &a->slots[at];

		wait_for(&a->emptied);
		if (a->is_stopped)
			break;
		a->code = a->read(a->ctx, s->p, SLOT_LEN, &len, &a->why);
		if (a->code < 0)
			len = 0;
		s->len = len;
		(void)sem_post(&a->filled); /* cannot fail */
	}
	return NULL;
}

static void
release(struct read_ahead *a)
{
	(void)sem_destroy(&a->filled); /* these cannot fail */
	(void)sem_destroy(&a->emptied);
	mem_free(a->slots);
	mem_free(a);
}

struct read_ahead *
read_ahead_new(decompress_read_fn *read, void *ctx)
{
	struct read_ahead *a = mem_new(sizeof(*a));

	a->read = read;
	a->ctx = ctx;
	(void)sem_init(&a->filled, 0, 0); /* these cannot fail */
	(void)sem_init(&a->emptied, 0, SLOTS);
	/* Not cleared: a short stream touches only its first pages. */
	a->slots = mem_resize(NULL, SLOTS * sizeof(*a->slots));
	if (pthread_create(&a->thread, NULL, run, a) == 0)
		return a;
	release(a);
	return NULL;
}

int
read_ahead_read(struct read_ahead *a, void *p, size_t cap, size_t *ret_len,
		struct err *e)
{
	const struct slot *s = &a->slots[a->at];

	if (!a->has_slot)
		wait_for(&a->filled);
	a->has_slot = true;
	if (s->len == 0 && a->code < 0) {
		*e = a->why;
		return a->code;
	}
	*ret_len = min_u64(cap, s->len - a->offset);
	memcpy(p, s->p + a->offset, *ret_len);
	a->offset += *ret_len;
	if (s->len > 0 && a->offset == s->len) {
		a->at = (a->at + 1) % SLOTS;
		a->offset = 0;
		a->has_slot = false;
		(void)sem_post(&a->emptied); /* cannot fail */
	}
	return 0;
}

void
read_ahead_free(struct read_ahead *a)
{
	if (a == NULL)
		return;
	a->is_stopped = true;
	(void)sem_post(&a->emptied); /* these cannot fail */
	(void)pthread_join(a->thread, NULL);
	release(a);
}
