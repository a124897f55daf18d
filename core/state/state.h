/*
 * state.h - the replicated tables and their transactions.
 *
 * A transaction is a list of puts and deletes, each with the version that it
 * expects. It is applied completely or not at all, with the same result on each
 * member. The tables hold one reference to each object. Queries return borrowed
 * pointers, valid until the next state_apply(); use object_ref() to keep an
 * object longer.
 *
 * Objects are sorted by ID everywhere, so that no result depends on hash order.
 */
#ifndef CORE_STATE_STATE_H
#define CORE_STATE_STATE_H

#include "core/base/err.h"
#include "core/model/objects.h"

/* ---- transactions ------------------------------------------------------- */

#define TX_ABSENT 0		    /* expect: no such object */
#define TX_ANY UINT64_MAX	    /* expect: any version, or no such object */
#define TX_PRESENT (UINT64_MAX - 1) /* expect: any version */
#define TX_OPS_MAX 20000	    /* operations in one transaction */
#define TX_BYTES_MAX 3145728	    /* packed size, which is one log entry */

/* Used as the type of a packed operation. tx_unpack() fails on it in earlier
 * releases, and skips it in others. */
#define TX_MARK(release) (1000 + (release))

struct tx_op {
	enum object_type type;
	void *object;	 /* put: owned by the tx; NULL: delete */
	const char *id;	 /* only of a delete; owned by the tx */
	uint64_t expect; /* index of the version, or a TX_ value */
};

struct tx {
	struct tx_op *ops;
	size_t count;
	size_t cap;
	int64_t wall_ns; /* for CreatedAt and UpdatedAt */
};

void tx_fini(struct tx *tx);
/* Takes over the caller's reference to object. */
void tx_put(struct tx *tx, void *object, uint64_t expect);
void tx_delete(struct tx *tx, enum object_type type, const char *id,
	       uint64_t expect);
void tx_pack(const struct tx *tx, struct buf *out);
int tx_unpack(const void *p, size_t len, struct tx *ret, struct err *e);

/* ---- tables ------------------------------------------------------------- */

/* The effect of one operation. before is NULL for a new object, after for a
 * deleted one. */
struct change {
	enum object_type type;
	void *before; /* both hold a reference, owned by the list */
	void *after;
};
struct changes {
	struct change *v;
	size_t count;
	size_t cap;
};
void changes_fini(struct changes *c);

struct state;

struct state *state_new(uint64_t hash_seed);
void state_free(struct state *s); /* s may be NULL */

/*
 * Applies tx as the log entry at index: Version.Index becomes index, UpdatedAt
 * becomes tx->wall_ns, and so does CreatedAt of new objects. Appends to
 * changes. The tables share the objects with tx, by reference.
 *
 * Fails without any effect if an expected version is wrong or a unique name is
 * taken: -ESTALE ("update out of sequence"), -EEXIST ("name conflicts with an
 * existing object: service web already exists"), -ENOENT. Expected versions are
 * compared with the tables as they are before tx. The operations then run in
 * order: a delete frees its name for a later put, and the last put of an object
 * wins.
 */
int state_apply(struct state *s, struct tx *tx, uint64_t index,
		struct changes *changes, struct err *e);

/* Returns a copy of the tables in which transactions can be tried out. It
 * shares the objects. Only services, networks, secrets, configs and contents
 * may change; s must not change while the copy exists. Free it with
 * state_free(). */
struct state *state_branch(const struct state *s);

/* Adds an object that was read from the store at start. Takes the reference. */
void state_load(struct state *s, void *object);

/* Returns NULL if there is no such object. */
const void *state_get(const struct state *s, enum object_type type,
		      const char *id);
/* Finds an object of a type with unique names, ignoring case. Returns NULL if
 * there is none. */
const void *state_named(const struct state *s, enum object_type type,
			const char *name);
/* there is only one */
const struct cluster *state_cluster(const struct state *s);

/* All objects of a type, sorted by ID; receipts by age, oldest first. */
size_t state_count(const struct state *s, enum object_type type);
const void *state_at(const struct state *s, enum object_type type, size_t i);
struct object_span {
	const void *const *v;
	size_t count;
};
struct object_span state_all(const struct state *s, enum object_type type);
const void *state_end(const struct state *s, enum object_type type);
/* Iterates o over the objects of the type. The tables must not change during
 * the loop. */
#define state_each(c_type, o, s, type)                                         \
	for (const c_type *o,                                                  \
		     *const *o##_at = (const void *)state_all(s, type).v,      \
			    *const *o##_end = state_end(s, type);              \
	     o##_at != o##_end && (o = *o##_at, true); o##_at++)
/* Returns the objects with this name, ignoring case. The type's names must be
 * indexed. */
struct object_span state_all_named(const struct state *s, enum object_type type,
				   const char *name);

/*
 * The tasks of a service, sorted by slot and ID, and those of a node, sorted by
 * ID. The tasks of a slot are a part of their service's. All tasks of a global
 * service have slot 0.
 */
struct task_span {
	const struct task *const *v;
	size_t count;
};
struct task_span state_tasks_of_service(const struct state *s,
					const char *service_id);
struct task_span state_tasks_of_slot(const struct state *s,
				     const char *service_id, uint64_t slot);
struct task_span state_tasks_of_node(const struct state *s,
				     const char *node_id);

/* Returns whether t's node is down or was removed. Its status is then only the
 * last one reported. */
bool state_task_is_lost(const struct state *s, const struct task *t);
/* Returns whether t runs, and is not lost. */
bool state_task_runs(const struct state *s, const struct task *t);

#endif
