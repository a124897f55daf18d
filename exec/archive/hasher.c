/*
 * hasher.c - see hasher.h. The caller fills a ring of slots, and the thread
 * hashes them in the same order. A slot that is not full is the last one.
 */
#include "exec/archive/hasher.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"

#define SLOTS 8
#define SLOT_LEN 131072

struct slot {
	size_t len;
	char p[SLOT_LEN];
};

struct hasher {
	struct digest digest; /* belongs to the thread, if there is one */
	bool has_thread;
	pthread_t thread;
	sem_t filled, emptied; /* numbers of slots */
	size_t at;	       /* the slot that the caller fills */
	struct slot *slots;
};

struct hasher *
hasher_new(void)
{
	struct hasher *h = mem_new(sizeof(*h));

	digest_init(&h->digest);
	(void)sem_init(&h->filled, 0, 0); /* these cannot fail */
	(void)sem_init(&h->emptied, 0, SLOTS - 1);
	/* Not cleared: a short stream touches only its first pages. */
	h->slots = mem_resize(NULL, SLOTS * sizeof(*h->slots));
	h->slots[0].len = 0;
	return h;
}

static void
wait_for(sem_t *s)
{
	while (sem_wait(s) < 0)
		check(errno == EINTR);
}

static void *
run(void *ctx)
{
	struct hasher *h = ctx;

	for (size_t at = 0;; at = (at + 1) % SLOTS) {
		const struct slot *s = &h->slots[at];

		wait_for(&h->filled);
		digest_put(&h->digest, s->p, s->len);
		if (s->len < SLOT_LEN)
			return NULL;
		(void)sem_post(&h->emptied); /* cannot fail */
	}
}

/* While no thread can be started, the caller hashes the first slot itself. */
static void
pass_slot(struct hasher *h)
{
	if (!h->has_thread)
		h->has_thread = pthread_create(&h->thread, NULL, run, h) == 0;
	if (h->has_thread) {
		(void)sem_post(&h->filled); /* cannot fail */
		wait_for(&h->emptied);
		h->at = (h->at + 1) % SLOTS;
	} else {
		digest_put(&h->digest, h->slots[0].p, SLOT_LEN);
	}
	h->slots[h->at].len = 0;
}

void
hasher_put(struct hasher *h, const void *p, size_t len)
{
	while (len > 0) {
		struct slot *s = &h->slots[h->at];
		size_t n = min_u64(len, SLOT_LEN - s->len);

		memcpy(s->p + s->len, p, n);
		s->len += n;
		p = (const char *)p + n;
		len -= n;
		if (s->len == SLOT_LEN)
			pass_slot(h);
	}
}

void
hasher_end(struct hasher *h, char ret[DIGEST_HEX_LEN + 1])
{
	if (h->has_thread) {
		(void)sem_post(&h->filled); /* these cannot fail */
		(void)pthread_join(h->thread, NULL);
	} else {
		digest_put(&h->digest, h->slots[0].p, h->slots[0].len);
	}
	digest_hex(&h->digest, ret);
	(void)sem_destroy(&h->filled);
	(void)sem_destroy(&h->emptied);
	mem_free(h->slots);
	mem_free(h);
}
