/*
 * object.h - the common part of all top-level objects.
 *
 * An object owns one arena, which contains the object and everything it points
 * to. It may be written until it is committed (state_apply()), never
 * afterwards; to change it, commit a changed object_clone(). The reference
 * count is not atomic: objects belong to the loop's thread, and other threads
 * get packed bytes.
 */
#ifndef CORE_MODEL_OBJECT_H
#define CORE_MODEL_OBJECT_H

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/codec/type.h"

struct item_source;

/* The numbers are in the log, in snapshots and in the store, so they never
 * change. */
enum object_type {
	OBJECT_CLUSTER = 1,
	OBJECT_NODE = 2,
	OBJECT_SERVICE = 3,
	OBJECT_TASK = 4,
	OBJECT_NETWORK = 5,
	OBJECT_RECEIPT = 6,
	OBJECT_REGISTRY = 7,
	OBJECT_SECRET = 8,
	OBJECT_CONFIG = 9,
	OBJECT_CONTENT = 10,
	OBJECT_VOLUME = 11,
	OBJECT_MOVE = 12,
	OBJECT_STACK = 13, /* struct stack_undo */
	OBJECT_RECEIVER = 14,
	OBJECT_SERIES = 15, /* struct backup_series */
	OBJECT_BACKUP_JOB = 16,
	OBJECT_CERT = 17, /* struct site_cert */
	OBJECT_ISSUER = 18,
	OBJECT_ADDRESS = 19, /* struct floating */
	OBJECT_ROLLOUT = 20,
	OBJECT_ENTRY = 21, /* struct stack_entry */
	OBJECT_POINT = 22,
	OBJECT_FILL = 23,
	OBJECT_DRILL = 24,
	OBJECT_USER = 25,  /* struct team_user */
	OBJECT_AUDIT = 26, /* struct audit_page */
	OBJECT_LOAD = 27,  /* struct load_record */
	OBJECT_TYPE_COUNT, /* greater than all types */
};

struct version {
	uint64_t index; /* the raft index that wrote the object */
};

struct object {
	/* Not in the field table: memory management. */
	enum object_type type;
	uint32_t refs;
	struct arena arena;
	/* In the field table: */
	const char *id;
	struct version version;
	int64_t created_at;
	int64_t updated_at;
	uint64_t made; /* the raft index that created the object; 0: not
			  committed. Orders objects by age, since clocks jump
			  and differ between leaders. */
};

extern const struct type version_type;
extern const struct type object_head_type;

/* The properties of an object type: a row of the table in object.c. Code that
 * treats some types differently reads the row instead of listing types. */
struct object_traits {
	const char *word; /* "service": used in messages and in the API */
	const struct type *table; /* its fields; object_head_type comes first */
	/* Returns the name by which the API finds an object, in addition to its
	 * ID; NULL: there is none. a is needed only for tasks, whose names are
	 * composed. */
	const char *(*name)(const void *object, struct arena *a);
	bool unique;  /* names are unique, ignoring case */
	bool indexed; /* names are not unique, but state_all_named() works */
	bool by_age;  /* listed by age, not by ID */
	bool events;  /* changes are events of the type word */
	/* Requests write these objects as a side effect. After a conflict on
	 * one of them, the request is processed again. */
	bool is_incidental;
	/* The part of the objects that nodes get (net_item.h); NULL: none. */
	const struct item_source *items;
	/* Set if the previous release lacks the type: core/manager/upgrade.h.
	 */
	enum swarm_release since;
};
const struct object_traits *object_traits(enum object_type type);
bool object_type_exists(uint64_t number);
extern const struct enum_names object_type_names; /* each type's word */

/* Return members of the type's row. */
const struct type *object_table(enum object_type type);
const char *object_type_name(enum object_type type);
const char *object_name(const void *object, struct arena *a);

/* Returns a zeroed object with one reference, to be cast to its struct. */
void *object_new(enum object_type type);
void *object_clone(const void *object); /* deep copy with one reference */
void *object_ref(const void *object);	/* returns the object */
void object_unref(const void *object);	/* NULL is fine */

/* Returns the arena of an object that is not committed yet. */
struct arena *object_arena(void *object);

/* The packed bytes do not contain the object type: it is in their key. */
void object_pack(const void *object, struct buf *out);
int object_unpack(enum object_type type, const void *p, size_t len, void **ret,
		  struct err *e);

#endif
