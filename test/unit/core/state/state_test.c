/*
 * state_test.c - the tables: single rules, then random operations compared with
 * a simple model.
 */
#include "core/model/compose_names.h"
#include "core/state/state.h"

#include <errno.h>
#include <string.h>

#include "core/base/arena.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/state/tags.h"
#include "test/t.h"

static void *
service(const char *id, const char *name)
{
	struct service *s = object_new(OBJECT_SERVICE);

	s->head.id = arena_strdup(object_arena(s), id);
	s->spec.name = arena_strdup(object_arena(s), name);
	return s;
}

static void *
task(const char *id, const char *service_id, const char *node_id)
{
	struct task *t = object_new(OBJECT_TASK);

	t->head.id = arena_strdup(object_arena(t), id);
	t->service_id = arena_strdup(object_arena(t), service_id);
	t->node_id = arena_strdup(object_arena(t), node_id);
	return t;
}

static int
apply(struct state *s, struct tx *tx, uint64_t index, size_t *ret_changes)
{
	struct changes c = { 0 };
	struct err e;
	int r = state_apply(s, tx, index, &c, &e);

	if (ret_changes != NULL)
		*ret_changes = c.count;
	changes_fini(&c);
	tx_fini(tx);
	return r;
}

static int
put(struct state *s, void *object, uint64_t expect, uint64_t index)
{
	struct tx tx = { .wall_ns = (int64_t)index * 10 };

	tx_put(&tx, object, expect);
	return apply(s, &tx, index, NULL);
}

static int delete (struct state *s, enum object_type type, const char *id,
		   uint64_t expect, uint64_t index)
{
	struct tx tx = { 0 };

	tx_delete(&tx, type, id, expect);
	return apply(s, &tx, index, NULL);
}

T(a_put_stamps_its_version_and_times)
{
	struct state *s = state_new(1);
	const struct service *got;

	EQ(put(s, service("a", "web"), TX_ABSENT, 5), 0);
	got = state_get(s, OBJECT_SERVICE, "a");
	EQ(got->head.version.index, 5);
	EQ(got->head.created_at, 50);
	EQ(got->head.updated_at, 50);
	EQ(put(s, service("a", "web"), 5, 7), 0);
	got = state_get(s, OBJECT_SERVICE, "a");
	EQ(got->head.version.index, 7);
	EQ(got->head.created_at, 50);
	EQ(got->head.updated_at, 70);
	state_free(s);
}

T(wrong_expected_versions_change_nothing)
{
	static const struct {
		const char *name, *id;
		uint64_t expect;
		bool is_delete;
		int want;
	} rows[] = {
		{ "absent, but there", "a", TX_ABSENT, false, -EEXIST },
		{ "an older version", "a", 4, false, -ESTALE },
		{ "a version of what is not there", "b", 5, false, -ENOENT },
		{ "delete of an older version", "a", 4, true, -ESTALE },
		{ "delete of what is not there", "b", 5, true, -ENOENT },
		{ "delete of anything, not there", "b", TX_ANY, true, 0 },
		{ "any version", "a", TX_ANY, false, 0 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct state *s = state_new(1);
		struct tx tx = { 0 };

		T_ROW(rows[i].name);
		EQ(put(s, service("a", "web"), TX_ABSENT, 5), 0);
		tx_put(&tx, service("other", "other"), TX_ABSENT);
		if (rows[i].is_delete)
			tx_delete(&tx, OBJECT_SERVICE, rows[i].id,
				  rows[i].expect);
		else
			tx_put(&tx, service(rows[i].id, "web"), rows[i].expect);
		EQ(apply(s, &tx, 6, NULL), rows[i].want);
		EQ(state_get(s, OBJECT_SERVICE, "other") != NULL,
		   rows[i].want == 0);
		state_free(s);
	}
}

T(names_are_unique_ignoring_case)
{
	struct state *s = state_new(1);
	struct tx tx = { 0 };
	size_t changes = 9;

	EQ(put(s, service("a", "Web"), TX_ABSENT, 1), 0);
	EQ(put(s, service("b", "weB"), TX_ABSENT, 2), -EEXIST);
	EQ(state_count(s, OBJECT_SERVICE), 1);
	OK(state_named(s, OBJECT_SERVICE, "WEB") ==
	   state_get(s, OBJECT_SERVICE, "a"));
	OK(state_named(s, OBJECT_SERVICE, "we") == NULL);
	OK(state_named(s, OBJECT_SERVICE, "webb") == NULL);
	/* operations before a conflict are undone */
	tx_delete(&tx, OBJECT_SERVICE, "a", 1);
	tx_put(&tx, service("c", "new"), TX_ABSENT);
	tx_put(&tx, service("d", "NEW"), TX_ABSENT);
	EQ(apply(s, &tx, 3, &changes), -EEXIST);
	EQ(changes, 0);
	EQ(state_count(s, OBJECT_SERVICE), 1);
	OK(state_named(s, OBJECT_SERVICE, "web") != NULL);
	/* a delete frees the name for later operations */
	tx_delete(&tx, OBJECT_SERVICE, "a", 1);
	tx_put(&tx, service("e", "web"), TX_ABSENT);
	EQ(apply(s, &tx, 4, &changes), 0);
	EQ(changes, 2);
	OK(state_named(s, OBJECT_SERVICE, "web") ==
	   state_get(s, OBJECT_SERVICE, "e"));
	/* an object's own name is no conflict, and a new name updates the
	 * index */
	EQ(put(s, service("e", "WEB"), 4, 5), 0);
	EQ(put(s, service("e", "api"), 5, 6), 0);
	OK(state_named(s, OBJECT_SERVICE, "web") == NULL);
	OK(state_named(s, OBJECT_SERVICE, "API") != NULL);
	state_free(s);
}

T(tasks_are_found_by_service_and_by_node)
{
	struct state *s = state_new(1);
	struct task_span span;

	EQ(put(s, task("t2", "s1", "n1"), TX_ABSENT, 1), 0);
	EQ(put(s, task("t1", "s1", ""), TX_ABSENT, 2), 0);
	EQ(put(s, task("t3", "s10", "n1"), TX_ABSENT, 3), 0);
	span = state_tasks_of_service(s, "s1");
	EQ(span.count, 2);
	EQ_STR(span.v[0]->head.id, "t1");
	EQ_STR(span.v[1]->head.id, "t2");
	EQ(state_tasks_of_service(s, "s").count, 0);
	EQ(state_tasks_of_node(s, "n1").count, 2);
	EQ(put(s, task("t1", "s1", "n1"), 2, 4), 0);
	EQ(state_tasks_of_node(s, "n1").count, 3);
	EQ(delete (s, OBJECT_TASK, "t2", 1, 5), 0);
	EQ(state_tasks_of_node(s, "n1").count, 2);
	EQ(state_tasks_of_service(s, "s1").count, 1);
	state_free(s);
}

static struct task *
in_slot(struct task *t, uint64_t slot)
{
	t->slot = slot;
	return t;
}

T(tasks_are_found_by_slot)
{
	struct state *s = state_new(1);
	struct task_span span;

	EQ(state_tasks_of_slot(s, "s1", 1).count, 0);
	EQ(put(s, in_slot(task("t3", "s1", "n1"), 1), TX_ABSENT, 1), 0);
	EQ(put(s, in_slot(task("t1", "s1", "n1"), 2), TX_ABSENT, 2), 0);
	EQ(put(s, in_slot(task("t2", "s1", "n1"), 1), TX_ABSENT, 3), 0);
	EQ(put(s, in_slot(task("t4", "s2", "n1"), 1), TX_ABSENT, 4), 0);
	EQ(put(s, in_slot(task("t5", "s1", "n1"), UINT64_MAX), TX_ABSENT, 5),
	   0);
	span = state_tasks_of_slot(s, "s1", 1);
	EQ(span.count, 2);
	EQ_STR(span.v[0]->head.id, "t2");
	EQ_STR(span.v[1]->head.id, "t3");
	EQ(state_tasks_of_slot(s, "s1", 2).count, 1);
	EQ(state_tasks_of_slot(s, "s1", 3).count, 0);
	EQ(state_tasks_of_slot(s, "s1", UINT64_MAX).count, 1);
	EQ(state_tasks_of_service(s, "s1").count, 4);
	state_free(s);
}

static void *
receipt(unsigned key)
{
	struct receipt *o = object_new(OBJECT_RECEIPT);

	o->head.id = arena_printf(object_arena(o), "%08x", key);
	return o;
}

/* Receipts have random keys. They are removed oldest first, or in any order. */
T(receipts_are_sorted_by_age)
{
	struct state *s = state_new(1);
	uint64_t rand = 1, made[600];
	size_t count = 0;

	for (uint64_t index = 1; index < 4000; index++) {
		uint64_t r = rand_next(&rand);
		size_t at = r % 8 == 0 ? rand_next(&rand) % (count + 1) : 0;
		bool grows = index % 1000 < 600;

		if (at < count && (!grows || r % 3 == 0)) {
			const struct object *o =
				state_at(s, OBJECT_RECEIPT, at);

			EQ(o->made, made[at]);
			EQ(delete (s, OBJECT_RECEIPT, o->id, TX_ANY, index), 0);
			count--;
			memmove(made + at, made + at + 1,
				(count - at) * sizeof(*made));
		} else if (count < ARRAY_LEN(made)) {
			EQ(put(s, receipt((unsigned)r), TX_ABSENT, index), 0);
			made[count++] = index;
		}
		EQ(state_count(s, OBJECT_RECEIPT), count);
		for (size_t i = 0; i < count; i++) {
			const struct object *o = state_at(s, OBJECT_RECEIPT, i);

			EQ(o->made, made[i]);
			OK(state_get(s, OBJECT_RECEIPT, o->id) == o);
		}
	}
	state_free(s);
}

T(a_branch_changes_without_its_origin)
{
	struct state *s = state_new(1), *branch;

	EQ(put(s, service("a", "web"), TX_ABSENT, 1), 0);
	EQ(put(s, service("b", "db"), TX_ABSENT, 2), 0);
	EQ(put(s, task("t", "a", "n"), TX_ABSENT, 3), 0);
	branch = state_branch(s);
	EQ(delete (branch, OBJECT_SERVICE, "a", 1, 4), 0);
	EQ(put(branch, service("c", "web"), TX_ABSENT, 5), 0);
	EQ(put(branch, service("b", "cache"), 2, 6), 0);
	EQ(state_tasks_of_service(branch, "a").count, 1);
	OK(state_named(branch, OBJECT_SERVICE, "db") == NULL);
	EQ_STR(((const struct object *)state_named(branch, OBJECT_SERVICE,
						   "web"))
		       ->id,
	       "c");
	state_free(branch);
	EQ(state_count(s, OBJECT_SERVICE), 2);
	OK(state_named(s, OBJECT_SERVICE, "db") != NULL);
	EQ_STR(((const struct object *)state_named(s, OBJECT_SERVICE, "web"))
		       ->id,
	       "a");
	EQ(state_tasks_of_service(s, "a").count, 1);
	state_free(s);
}

T(a_transaction_is_decoded_from_its_encoding)
{
	struct tx tx = { .wall_ns = -5 }, back = { 0 };
	struct buf packed = { 0 };
	struct err e;

	tx_put(&tx, service("a", "web"), TX_ABSENT);
	tx_delete(&tx, OBJECT_TASK, "t1", TX_ANY);
	tx_put(&tx, task("t2", "a", "n"), 77);
	tx_pack(&tx, &packed);
	EQ(tx_unpack(packed.p, packed.len, &back, &e), 0);
	EQ(back.count, 3);
	EQ(back.wall_ns, -5);
	EQ(back.ops[0].expect, TX_ABSENT);
	OK(model_equal(&service_type, tx.ops[0].object, back.ops[0].object));
	OK(back.ops[1].object == NULL);
	EQ(back.ops[1].type, OBJECT_TASK);
	EQ_STR(back.ops[1].id, "t1");
	OK(back.ops[1].expect == TX_ANY);
	EQ(back.ops[2].expect, 77);
	tx_fini(&back);
	/* every truncated input is rejected */
	for (size_t len = 0; len < packed.len; len++)
		OK(tx_unpack(packed.p, len, &back, &e) < 0);
	tx_fini(&tx);
	buf_fini(&packed);
}

/* ---- random operations -------------------------------------------------- */

#define MODEL_MAX 40

struct row {
	bool there;
	int name;
	uint64_t version;
};

static bool
name_is_taken(const struct row *rows, int name, int but)
{
	for (int i = 0; i < MODEL_MAX; i++)
		if (rows[i].there && i != but && rows[i].name == name)
			return true;
	return false;
}

/* Applies one operation to the model. Returns false if the transaction must
 * fail. */
static bool
model_op(struct row *now, const struct row *before, uint64_t *rnd,
	 uint64_t index, struct tx *tx)
{
	int i = (int)(rand_next(rnd) % MODEL_MAX);
	int name = (int)(rand_next(rnd) % 50);
	uint64_t dice = rand_next(rnd) % 10;
	uint64_t expect = before[i].there ? before[i].version : TX_ABSENT;
	char id[16], text[16];
	bool fine = true;

	if (dice == 0) { /* a wrong expected version */
		expect = before[i].there ? before[i].version + 1 : 12345;
		fine = false;
	}
	snprintf(id, sizeof(id), "id%02d", i);
	snprintf(text, sizeof(text), rand_next(rnd) % 2 ? "NAME%d" : "name%d",
		 name);
	if (dice < 3 && before[i].there) {
		tx_delete(tx, OBJECT_SERVICE, id, expect);
		now[i].there = false;
		return fine;
	}
	tx_put(tx, service(id, text), expect);
	fine = fine && !name_is_taken(now, name, i);
	now[i] = (struct row){ true, name, index };
	return fine;
}

static void
compare(const struct state *s, const struct row *rows)
{
	size_t count = 0;
	char id[16], name[16];

	for (int i = 0; i < MODEL_MAX; i++) {
		const struct service *got;

		snprintf(id, sizeof(id), "id%02d", i);
		got = state_get(s, OBJECT_SERVICE, id);
		EQ(got != NULL, rows[i].there);
		if (got == NULL)
			continue;
		snprintf(name, sizeof(name), "name%d", rows[i].name);
		EQ(got->head.version.index, rows[i].version);
		OK(state_named(s, OBJECT_SERVICE, name) == got);
		OK(state_at(s, OBJECT_SERVICE, count) == (const void *)got);
		count++;
	}
	EQ(state_count(s, OBJECT_SERVICE), count);
}

T(random_transactions_agree_with_a_simple_model)
{
	uint64_t rnd = 99, refused = 0;
	struct row rows[MODEL_MAX] = { 0 };
	struct state *s = state_new(3);

	for (uint64_t index = 1; index < 4000; index++) {
		struct row next[MODEL_MAX];
		struct tx tx = { 0 };
		bool fine = true;

		memcpy(next, rows, sizeof(rows));
		for (uint64_t n = rand_next(&rnd) % 4; n > 0; n--)
			fine = model_op(next, rows, &rnd, index, &tx) && fine;
		EQ(apply(s, &tx, index, NULL) == 0, fine);
		if (fine)
			memcpy(rows, next, sizeof(rows));
		refused += !fine;
		compare(s, rows);
	}
	OK(refused > 100 && refused < 3900);
	state_free(s);
}

static const char *const words[] = { "", "a", "ab", "b" };

/* Its two mounts may have one source. */
static void *
tagged_service(const char *id, uint64_t *seed)
{
	struct service *s = service(id, id);
	struct arena *a = object_arena(s);
	struct container_spec *c = arena_alloc(a, sizeof(*c));

	s->spec.labels = kvs_with(&s->spec.labels, a, STACK_LABEL,
				  words[rand_next(seed) % 4]);
	for (int i = 0; i < 2; i++)
		array_push(&c->mounts, a)->source =
			arena_strdup(a, words[rand_next(seed) % 4]);
	s->spec.task.container = c;
	return s;
}

static void
compare_tags(const struct state *s, const char *key)
{
	const struct object_span stack = tags_find(s, SERVICES_OF_STACK, key);
	const struct object_span mounting =
		tags_find(s, SERVICES_MOUNTING, key);
	size_t i = 0, k = 0;

	state_each (struct service, o, s, OBJECT_SERVICE) {
		const struct mount *m = o->spec.task.container->mounts.v;

		if (str_eq(kvs_get(&o->spec.labels, STACK_LABEL), key))
			OK(i < stack.count && stack.v[i++] == o);
		if (str_eq(m[0].source, key) || str_eq(m[1].source, key))
			OK(k < mounting.count && mounting.v[k++] == o);
	}
	EQ(i, stack.count);
	EQ(k, mounting.count);
}

/* Some transactions are undone, because they take a name twice. */
static void
change_tagged(struct state *s, uint64_t *seed, uint64_t index)
{
	const char id[] = { (char)('a' + rand_next(seed) % 12), '\0' };
	const uint64_t kind = rand_next(seed) % 4;
	struct tx tx = { 0 };

	if (kind == 0)
		tx_delete(&tx, OBJECT_SERVICE, id, TX_ANY);
	else
		tx_put(&tx, tagged_service(id, seed), TX_ANY);
	if (kind == 1)
		tx_put(&tx, service("other", id), TX_ANY);
	EQ(apply(s, &tx, index, NULL), kind == 1 ? -EEXIST : 0);
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		compare_tags(s, words[i]);
}

T(a_tag_has_only_the_system_tasks_of_a_node)
{
	struct state *s = state_new(1);
	struct task *here = task("b", "", "n1"), *there = task("c", "", "n2");
	struct tx first = { 0 }, second = { 0 };

	here->system = there->system = "proxy";
	tx_put(&first, task("a", "web", "n1"), TX_ANY);
	tx_put(&first, here, TX_ANY);
	tx_put(&first, there, TX_ANY);
	EQ(apply(s, &first, 1, NULL), 0);
	EQ(tags_find(s, SYSTEM_TASKS_ON, "n1").count, 1);
	OK(tags_find(s, SYSTEM_TASKS_ON, "n1").v[0] ==
	   state_get(s, OBJECT_TASK, "b"));
	tx_delete(&second, OBJECT_TASK, "b", TX_ANY);
	EQ(apply(s, &second, 2, NULL), 0);
	EQ(tags_find(s, SYSTEM_TASKS_ON, "n1").count, 0);
	EQ(tags_find(s, SYSTEM_TASKS_ON, "n2").count, 1);
	state_free(s);
}

T(tags_find_what_a_walk_finds)
{
	struct state *s = state_new(1);
	uint64_t seed = 1;

	for (uint64_t index = 1; index < 500; index++) {
		struct state *branch = state_branch(s);

		change_tagged(branch, &seed, index);
		state_free(branch);
		change_tagged(s, &seed, index);
	}
	state_free(s);
}
