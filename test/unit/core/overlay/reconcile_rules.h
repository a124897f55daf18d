/*
 * reconcile_rules.h - runs the reconciler on a model of the kernel and checks
 * each operation that it requests.
 */
#ifndef TEST_UNIT_CORE_OVERLAY_RECONCILE_RULES_H
#define TEST_UNIT_CORE_OVERLAY_RECONCILE_RULES_H

#include "core/overlay/reconcile.h"
#include "test/model_kernel.h"
#include "test/unit/core/overlay/genes.h"

#define FAILS_MAX 256

/* Consecutive failures of an operation since its fact was wanted. */
struct fails {
	struct fact_key key;
	unsigned count;
	bool done; /* done since the last read */
};

struct sim {
	uint64_t rand;
	uint64_t now;
	bool trace;
	bool faults;	/* operations may fail now */
	bool announced; /* changes by others are reported */
	struct reconciler *r;
	struct model m;

	uint8_t genes[GENES];
	struct fact wanted[MODEL_MAX];
	size_t wanted_count;
	uint64_t generation;
	/* facts of this kind fail for a long time */
	bool cursed[FACT_KIND_COUNT];

	struct reconcile_step step;
	bool out;
	size_t at;	   /* the next operation of the step */
	uint64_t event_ms; /* when it is executed */
	/* the wanted facts when the step was made */
	struct fact asked[MODEL_MAX];
	size_t asked_count;
	struct fact seen[MODEL_MAX]; /* the result of the last read */
	size_t seen_count;
	bool read_taken;

	/* the facts were changed since the last read began */
	bool tampered;
	uint64_t doubt_ms; /* when that is reported */
	uint64_t world_ms; /* the next random event */
	struct fails fails[FAILS_MAX];
	size_t fails_count;
	struct fails asked_fails[FAILS_MAX]; /* when the step was made */
	size_t asked_fails_count;
	size_t ops, reads, steps;
};

static inline const struct fact *
find(const struct fact *v, size_t count, const struct fact_key *key)
{
	for (size_t i = 0; i < count; i++)
		if (fact_compare_keys(&v[i].key, key) == 0)
			return &v[i];
	return NULL;
}

/* ---- checks for each operation ------------------------------------------ */

static inline unsigned
fails_of(const struct sim *s, const struct fact_key *key)
{
	for (size_t i = 0; i < s->asked_fails_count; i++)
		if (fact_compare_keys(&s->asked_fails[i].key, key) == 0)
			return s->asked_fails[i].count;
	return 0;
}

static inline bool
is_active(const struct fact *f)
{
	return f != NULL && f->value.weight > 0 &&
	       (f->value.flags & FACT_BROKEN) == 0;
}

static inline bool
same_service(const struct fact *a, const struct fact *b)
{
	return a->key.kind == b->key.kind && a->key.vni == b->key.vni &&
	       a->key.proto == b->key.proto && a->key.port == b->key.port &&
	       memcmp(&a->key.ip, &b->key.ip, sizeof(struct ip)) == 0;
}

/* A service may lose its last active backend only if none is wanted, or if none
 * of the wanted ones can be created. */
static inline void
check_last_backend(struct sim *s, const struct fact *gone)
{
	bool hopeless = true, any = false;

	for (size_t i = 0; i < s->m.count; i++)
		if (same_service(&s->m.facts[i], gone) &&
		    is_active(&s->m.facts[i]) &&
		    fact_compare_keys(&s->m.facts[i].key, &gone->key) != 0)
			return;
	for (size_t i = 0; i < s->asked_count; i++) {
		const struct fact *f = &s->asked[i];

		if (!same_service(f, gone) || !is_active(f))
			continue;
		any = true;
		if (fails_of(s, &f->key) < RECONCILE_TRIES)
			hopeless = false;
	}
	check(!any || hopeless);
}

static inline bool
is_ending(struct sim *s, const struct reconcile_op *op)
{
	const struct fact *there = model_find(&s->m, &op->fact.key);

	if (op->fact.key.kind != FACT_BACKEND || !is_active(there))
		return false;
	return op->verb == RECONCILE_REMOVE || op->fact.value.weight == 0;
}

static inline void
check_removal(struct sim *s, const struct reconcile_op *op)
{
	const struct fact *f = &op->fact;
	const struct fact *space = model_space(&s->m, f->key.vni);
	struct fact_key policy = { .kind = FACT_POLICY,
				   .ip = f->key.ip,
				   .to = f->key.to };
	struct fact_key key = { .kind = FACT_SPACE, .vni = f->key.vni };

	check(find(s->asked, s->asked_count, &f->key) == NULL);
	/* The contents of a space are not removed one by one, except guests. */
	if (model_is_content(f) && space != NULL &&
	    (f->key.kind != FACT_TASK || f->value.nth != FACT_GUEST))
		check(find(s->asked, s->asked_count, &key) != NULL);
	if (f->key.kind == FACT_GUARD && space != NULL &&
	    space->value.port == f->key.port)
		check((space->value.flags & FACT_ENCRYPTED) == 0);
	if (f->key.kind == FACT_STATE && model_find(&s->m, &policy) != NULL)
		check(model_find(&s->m, &policy)->value.spi != f->key.spi);
}

static inline void
check_making(struct sim *s, const struct reconcile_op *op)
{
	const struct fact *f = &op->fact;
	const struct fact *there = model_find(&s->m, &f->key);
	const struct fact *asked = find(s->asked, s->asked_count, &f->key);

	check(asked != NULL && fact_same_value(asked, f));
	if (there != NULL)
		check(!fact_same_value(there, f));
	if (f->key.kind == FACT_SPACE && (f->value.flags & FACT_ENCRYPTED))
		check(model_guard(&s->m, f) != NULL);
	if (f->key.kind == FACT_POLICY)
		check(model_state(&s->m, f) != NULL);
}

/* Checked only if no other program has changed the facts since the last read.
 */
static inline void
check_op(struct sim *s, const struct reconcile_op *op)
{
	if (s->tampered)
		return;
	if (op->verb == RECONCILE_REMOVE)
		check_removal(s, op);
	else
		check_making(s, op);
	if (is_ending(s, op))
		check_last_backend(s, &op->fact);
}

/*
 * The order in a step: removals from the last kind to the first, then the other
 * operations from the first kind to the last, then backends of services that
 * stay.
 */
static inline int
place(struct sim *s, const struct reconcile_op *op)
{
	struct fact service = op->fact;

	service.key.kind = FACT_SERVICE;
	memset(&service.key.to, 0, sizeof(struct ip));
	service.key.to_port = 0;
	if (op->fact.key.kind == FACT_BACKEND &&
	    find(s->asked, s->asked_count, &service.key) != NULL &&
	    (op->verb == RECONCILE_REMOVE || is_ending(s, op)))
		return 100;
	if (op->verb == RECONCILE_REMOVE)
		return -op->fact.key.kind;
	return op->fact.key.kind;
}

static inline void
check_order(struct sim *s)
{
	if (s->tampered)
		return;
	for (size_t i = 1; i < s->step.count; i++)
		check(place(s, &s->step.ops[i - 1]) <=
		      place(s, &s->step.ops[i]));
}

#endif
