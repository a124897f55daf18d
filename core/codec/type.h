/*
 * type.h - field tables, and the generic operations that use them.
 *
 * Each record type of the program (objects, specs, messages, image manifests)
 * is described once, by a table of fields. The table is used to read and write
 * JSON (with the names of the Docker Engine API), to pack and unpack msgpack
 * (log, store, network), to copy, and to compare. No codec is written by hand.
 *
 * Records are plain structs in an arena. Strings are checked here only to be
 * UTF-8 without NUL; the users of a record check its values
 * (core/manager/validate/validate.c).
 */
#ifndef CORE_CODEC_TYPE_H
#define CORE_CODEC_TYPE_H

#include "core/base/arena.h"
#include "core/base/base.h"
#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/codec/release.h"

/* Composite types of fields. An absent value is all zero. */
struct bytes {
	const uint8_t *p;
	size_t len;
};
struct kv {
	const char *key;
	const char *value;
};
#define LIST_OF(T)                                                             \
	struct {                                                               \
		T *v;                                                          \
		uint32_t count;                                                \
	}
/* Appends a zeroed element to a LIST_OF(), and returns it. The list moves to
 * the arena, so its earlier array may be of any origin. For short lists: it
 * copies all elements each time. */
#define array_add(list, arena)                                                 \
	((list)->v = arena_extend(arena, (list)->v, (list)->count,             \
				  sizeof(*(list)->v)),                         \
	 &(list)->v[(list)->count++])
/* Like array_add(), for a list that started empty and grows only through this
 * macro. Takes amortized constant time. */
#define array_push(list, arena)                                                \
	((list)->v = arena_grow(arena, (list)->v, (list)->count,               \
				sizeof(*(list)->v)),                           \
	 &(list)->v[(list)->count++])
struct strings {
	const char **v;
	uint32_t count;
};
struct kvs { /* sorted by key, without duplicates */
	struct kv *v;
	uint32_t count;
};
struct opt_i64 {
	bool set;
	int64_t v;
};
struct opt_u64 {
	bool set;
	uint64_t v;
};

enum field_kind {
	FIELD_STRING,	/* const char *; NULL is the same as "" */
	FIELD_BOOL,	/* bool */
	FIELD_I64,	/* int64_t */
	FIELD_U64,	/* uint64_t */
	FIELD_OPT_I64,	/* struct opt_i64; absent differs from 0 */
	FIELD_OPT_U64,	/* struct opt_u64 */
	FIELD_OPT_BOOL, /* enum tristate */
	FIELD_FLOAT,	/* double */
	FIELD_TIME,    /* int64_t, ns since 1970; JSON: RFC 3339 with ns, UTC */
	FIELD_ENUM,    /* int; JSON and msgpack: the name; 0: absent */
	FIELD_BYTES,   /* struct bytes; JSON: base64 */
	FIELD_STRINGS, /* struct strings */
	FIELD_KVS,     /* struct kvs; JSON: object of strings */
	FIELD_STRUCT,  /* a struct member; JSON: object */
	FIELD_PTR,     /* pointer to a struct; NULL: absent */
	FIELD_LIST,    /* LIST_OF(struct); JSON: array of objects */
	FIELD_EMBED,   /* a struct member whose fields appear as the outer
			  struct's */
	FIELD_SET,   /* struct strings, sorted; JSON: object of empty objects */
	FIELD_LATER, /* not stored: an unsupported API field, refused unless
			empty */
};

enum tristate { UNSET, NO, YES };

/* FIELD_FILL is for enums and FIELD_OPT_U64 (whose default is 0). Docker stores
 * these fields whenever the block around them is given. So clients expect to
 * read them back, and a block with an explicit default equals one without the
 * field. A block is a record behind a pointer or in a list; a struct member
 * always exists. */
enum field_flag {
	FIELD_OMIT = 1,	    /* JSON: omitted when zero (Go's omitempty) */
	FIELD_INTERNAL = 2, /* never in the API's JSON, only in msgpack */
	FIELD_NULL = 4, /* JSON: null if the list, map or pointer is absent */
	FIELD_FILL = 8, /* set to its default if its block is read without it */
	/* For a FIELD_LIST that is an object of arrays in JSON. The first field
	 * of the elements, an internal string, is the name of their array. */
	FIELD_KEYED = 16,
};
/* One more flag: the previous release ignores the field and would lose it. It
 * must not be set until all nodes are upgraded: core/manager/upgrade.h. */
#define FIELD_SINCE(release) ((release) << 8)

struct enum_names {
	const char *const *names; /* names[0] is NULL or "": absent */
	uint32_t count;
	int fill; /* default of a FIELD_FILL */
};

struct type;

struct field {
	const char *name;
	uint32_t tag; /* key in msgpack: unique in its type, never reused */
	uint32_t offset;
	uint8_t kind;		 /* enum field_kind */
	uint16_t flags;		 /* enum field_flag, FIELD_SINCE() */
	const struct type *type; /* STRUCT, PTR, LIST, EMBED */
	union {
		const struct enum_names *names; /* ENUM */
		const char *flag; /* LATER: Docker's flag for it, or NULL */
	};
};

/* Returns 0 for a field that all supported releases know. */
static inline enum swarm_release
field_since(const struct field *f)
{
	return f->flags / FIELD_SINCE(1);
}

struct type {
	const char *name; /* for error messages: "ServiceSpec" */
	size_t size;
	const struct field *fields;
	uint32_t field_count;
};

/* Limits of untrusted input. */
#define MODEL_DEPTH_MAX 24
#define MODEL_COUNT_MAX 65536 /* elements of one list, map or object */

/* Reads a JSON object of type t into ret, which has t->size bytes and is
 * overwritten. Everything that ret points to is allocated in a. Names match
 * without regard to case, as in Go; unknown names are skipped; null leaves a
 * field absent. Returns 0, or -EINVAL with ret zeroed and a message that has
 * the path: "TaskTemplate.Resources.Limits.NanoCPUs: want an integer, got a
 * string". */
int model_json_read(const struct type *t, const char *text, size_t len,
		    struct arena *a, void *ret, struct err *e);

/* For each struct field of t that the text omits, copies the value from was
 * into obj. obj must have been read from this text. */
void model_json_keep(const struct type *t, struct bytes text, const void *was,
		     struct arena *a, void *obj);

/* Reads a JSON array of objects of type t. ret is a LIST_OF() the struct.
 * Messages name an element as "[3].Name". */
int model_json_read_list(const struct type *t, const char *text, size_t len,
			 struct arena *a, void *ret, struct err *e);
/* As model_json_read(), for image metadata, which Docker parses more leniently:
 * one string may stand for a list of strings, and NUL and bytes that are not
 * UTF-8 become U+FFFD. */
int model_json_read_loose(const struct type *t, const char *text, size_t len,
			  struct arena *a, void *ret, struct err *e);

/* Writes obj as compact JSON in the table's order, like Go's encoder. */
void model_json_write(const struct type *t, const void *obj, struct buf *out);

/* Write and read msgpack: a map from tag to value, without zero fields. */
void model_pack(const struct type *t, const void *obj, struct buf *out);
int model_unpack(const struct type *t, const void *p, size_t len,
		 struct arena *a, void *ret, struct err *e);
/* The same, with the result in a. model_unpacked() returns NULL on failure. */
struct bytes model_packed(const struct type *t, const void *obj,
			  struct arena *a);
void *model_unpacked(const struct type *t, struct bytes packed, struct arena *a,
		     struct err *e);

/* Deep copy into a, and deep comparison, in which absent equals empty. */
void model_copy(const struct type *t, const void *obj, struct arena *a,
		void *ret);
bool model_equal(const struct type *t, const void *x, const void *y);
/* Returns a deep copy in a, or NULL if obj is NULL. */
void *model_dup(const struct type *t, const void *obj, struct arena *a);

/* Returns the first release that knows all fields that are set, and the name of
 * a field that needs it. obj may be NULL. */
struct model_need {
	enum swarm_release
		release; /* 0 if no field with FIELD_SINCE() is set */
	const char *field;
};
struct model_need model_needs(const struct type *t, const void *obj);

/* enum_from_name() ignores case and returns -1 for an unknown name; enum_name()
 * returns "" for an invalid index. */
int enum_from_name(const struct enum_names *names, const char *name);
const char *enum_name(const struct enum_names *names, int v);

/* Returns the value of a key, or NULL. */
const char *kvs_get(const struct kvs *m, const char *key);
/* Returns a copy of m in a with key set to value, or without key if value is
 * NULL. */
struct kvs kvs_with(const struct kvs *m, struct arena *a, const char *key,
		    const char *value);

struct bytes bytes_copy(struct arena *a, const struct bytes *b);

bool bytes_equal(const struct bytes *x, const struct bytes *y);

#endif
