/* object_test.c - creating, copying, packing and releasing objects. */
#include "core/model/object.h"

#include "core/base/str.h"
#include "test/t.h"
#include "test/unit/core/codec/fill.h"

T(a_new_object_is_zero_with_one_reference)
{
	for (int i = 1; i < OBJECT_TYPE_COUNT; i++) {
		struct object *o = object_new((enum object_type)i);

		T_ROW(object_type_name((enum object_type)i));
		EQ(o->type, i);
		EQ(o->refs, 1);
		OK(o->id == NULL);
		EQ(o->version.index, 0);
		OK(object_ref(o) == o);
		EQ(o->refs, 2);
		object_unref(o);
		object_unref(o);
	}
	object_unref(NULL);
}

T(a_clone_is_equal_and_survives_the_original)
{
	for (int i = 1; i < OBJECT_TYPE_COUNT; i++) {
		const struct type *t = object_table((enum object_type)i);
		struct object *o = object_new((enum object_type)i), *copy;
		struct object *same = object_new((enum object_type)i);

		fill(&(struct filler){ &o->arena, 9 }, t, o);
		fill(&(struct filler){ &same->arena, 9 }, t, same);
		copy = object_clone(o);
		object_unref(o);
		EQ(copy->refs, 1);
		EQ(copy->type, i);
		OK(model_equal(t, copy, same));
		copy->id = "other";
		OK(!model_equal(t, copy, same));
		object_unref(copy);
		object_unref(same);
	}
}

T(objects_survive_packing)
{
	for (int i = 1; i < OBJECT_TYPE_COUNT; i++) {
		const struct type *t = object_table((enum object_type)i);
		struct object *o = object_new((enum object_type)i);
		struct buf b = { 0 };
		struct err e;
		void *back;

		fill(&(struct filler){ &o->arena, 4 }, t, o);
		object_pack(o, &b);
		EQ(object_unpack((enum object_type)i, b.p, b.len, &back, &e),
		   0);
		OK(model_equal(t, o, back));
		/* Nodes keep thousands: each has to be in one block. */
		EQ(object_arena(back)->used, object_arena(back)->total_bytes);
		EQ(((struct object *)back)->refs, 1);
		object_unref(back);
		object_unref(o);
		buf_fini(&b);
	}
}

T(an_unknown_type_is_refused)
{
	struct err e;
	void *o = NULL;

	EQ(object_unpack((enum object_type)0, "\x80", 1, &o, &e), -22);
	EQ(object_unpack((enum object_type)99, "\x80", 1, &o, &e), -22);
	EQ_STR(e.msg, "unknown object type 99");
	OK(o == NULL);
}

/* Stores of release 0.1.0 contain these numbers. Add new types here; their
 * numbers must not change, either. */
T(types_keep_their_numbers_and_names)
{
	static const struct {
		int number;
		enum object_type type;
		const char *word;
	} rows[] = {
		{ 1, OBJECT_CLUSTER, "cluster" },
		{ 2, OBJECT_NODE, "node" },
		{ 3, OBJECT_SERVICE, "service" },
		{ 4, OBJECT_TASK, "task" },
		{ 5, OBJECT_NETWORK, "network" },
		{ 6, OBJECT_RECEIPT, "receipt" },
		{ 7, OBJECT_REGISTRY, "registry" },
		{ 8, OBJECT_SECRET, "secret" },
		{ 9, OBJECT_CONFIG, "config" },
		{ 10, OBJECT_CONTENT, "content" },
		{ 11, OBJECT_VOLUME, "volume" },
		{ 12, OBJECT_MOVE, "move" },
		{ 13, OBJECT_STACK, "stack" },
		{ 14, OBJECT_RECEIVER, "receiver" },
		{ 15, OBJECT_SERIES, "backup" },
		{ 16, OBJECT_BACKUP_JOB, "job" },
		{ 17, OBJECT_CERT, "certificate" },
		{ 18, OBJECT_ISSUER, "issuer" },
		{ 19, OBJECT_ADDRESS, "address" },
		{ 20, OBJECT_ROLLOUT, "rollout" },
		{ 21, OBJECT_ENTRY, "entry" },
		{ 22, OBJECT_POINT, "point" },
		{ 23, OBJECT_FILL, "fill" },
		{ 24, OBJECT_DRILL, "drill" },
		{ 25, OBJECT_USER, "user" },
		{ 26, OBJECT_AUDIT, "audit" },
		{ OBJECT_LOAD, 27, "load" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].word);
		EQ(rows[i].type, rows[i].number);
		EQ_STR(object_type_name(rows[i].type), rows[i].word);
	}
	EQ(ARRAY_LEN(rows), OBJECT_TYPE_COUNT - 1);
}

static bool
begins_with_head(const struct type *t)
{
	for (uint32_t i = 0; i < t->field_count; i++)
		if (t->fields[i].type == &object_head_type)
			return t->fields[i].offset == 0;
	return false;
}

T(each_type_has_a_complete_row)
{
	for (int i = 1; i < OBJECT_TYPE_COUNT; i++) {
		const struct object_traits *t;

		EQ(i, object_type_exists((uint64_t)i) ? i : 0);
		t = object_traits((enum object_type)i);
		T_ROW(t->word);
		OK(begins_with_head(t->table));
		/* Names are needed for look-ups and events. */
		OK(t->name != NULL || (!t->unique && !t->events));
	}
	OK(!object_type_exists(0));
	OK(!object_type_exists(OBJECT_TYPE_COUNT));
	OK(!object_type_exists(UINT64_C(1) << 32 | OBJECT_NODE));
}
