/*
 * reconcile_impl.h - shared by reconcile*.c. There is an item for each fact
 * that is wanted or exists (reconcile_table.c), and the next step is made from
 * them (reconcile_plan.c).
 */
#ifndef CORE_OVERLAY_RECONCILE_IMPL_H
#define CORE_OVERLAY_RECONCILE_IMPL_H

#include "core/overlay/reconcile.h"

struct item;

/* A network on this node, or the host (vni 0). */
struct space {
	uint32_t vni;
	size_t items;
	bool known; /* the known state of its items is reliable */
	/* its SPACE was just created or removed: it has no contents */
	bool emptied;
	/* its SPACE was changed: missing contents are no failure */
	bool changed;
	struct item *space; /* its SPACE, or NULL */
};

/* Both facts always have the key. */
struct item {
	struct fact wanted;
	struct fact there;
	struct space *space;
	bool is_wanted;
	bool is_there;
	bool differs;	 /* set by item_update() */
	bool busy;	 /* part of the current step */
	bool superseded; /* busy, but the wanted fact has changed since */
	bool unproved;	 /* done by us, and not read since */
	bool failed;	 /* wait until retry_ms */
	unsigned tries;	 /* consecutive failures */
	int code;
	uint64_t retry_ms;
	enum reconcile_verb verb; /* in the step that is being planned */
};

struct reconciler {
	struct item **items; /* sorted by key */
	size_t count, cap;
	struct item **spare; /* a second array, to merge into */
	size_t spare_cap;
	struct space **spaces; /* sorted by vni */
	size_t space_count, space_cap;

	/* candidates for the next step, by key */
	struct item **todo;
	size_t todo_count, todo_cap;
	struct item *step[RECONCILE_STEP_MAX];
	struct reconcile_op ops[RECONCILE_STEP_MAX];
	size_t step_count;
	enum reconcile_what out; /* the current step; 0: none */

	uint64_t now_ms;
	bool was_read;
	bool doubt; /* read again at read_after_ms */
	uint64_t read_after_ms;
	uint64_t period_ms;  /* time of the next unconditional read */
	unsigned read_fails; /* consecutive failures */
	bool settled;	     /* nothing to do before wake_ms */
	uint64_t wake_ms;    /* when the first failed operation is retried */
	uint64_t generation; /* of the wanted facts */
	uint64_t whole;	     /* the newest one that the kernel had completely */
};

/* ---- reconcile_table.c -------------------------------------------------- */

/* Replace the wanted facts, or those found in the kernel. */
void table_want(struct reconciler *r, const struct fact *v, size_t count);
void table_change(struct reconciler *r, const struct fact_changes *c);
void table_found(struct reconciler *r, const struct fact *v, size_t count);
void table_free(struct reconciler *r);
/* Returns the index of key, or where it would be inserted. */
size_t table_at(const struct reconciler *r, const struct fact_key *key);
struct item *table_find(const struct reconciler *r, const struct fact_key *key);
/* Returns the TASK that the RETURN belongs to, or NULL. */
struct item *table_task(const struct reconciler *r, const struct item *way);

void item_update(struct item *it);
void item_fail(const struct reconciler *r, struct item *it, int code);
uint64_t retry_delay(unsigned tries); /* ms, after that many failures */

/* Returns true if it has failed repeatedly. */
static inline bool
has_failed(const struct item *it)
{
	return it->differs && it->failed && it->tries >= RECONCILE_TRIES;
}

/* Returns true if the fact disappears with its SPACE. */
static inline bool
is_content(const struct item *it)
{
	return it->wanted.key.kind >= FACT_ADDRESS &&
	       it->wanted.key.kind <= FACT_RETURN;
}

/* Returns true if the two are in different namespaces. */
static inline bool
is_moved(const struct fact *a, const struct fact *b)
{
	return a->value.pid != b->value.pid || a->value.born != b->value.born;
}

/* ---- reconcile_plan.c --------------------------------------------------- */

/* Makes the next step; sets settled, wake_ms and whole. */
void plan_step(struct reconciler *r);

#endif
