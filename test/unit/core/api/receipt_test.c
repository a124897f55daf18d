/* receipt_test.c - storing, finding, refusing and pruning receipts. */
#include "core/api/receipt.h"

#include <errno.h>

#include "test/t.h"

static struct state *state;
static uint64_t at_index;

static int
put(const struct request *r, int status, const char *body, int64_t wall_ns)
{
	struct tx tx = { .wall_ns = wall_ns };
	struct changes changes = { 0 };
	struct err e;
	int code;

	receipt_put(&tx, r, status, body, strlen(body));
	code = state_apply(state, &tx, ++at_index, &changes, &e);
	changes_fini(&changes);
	tx_fini(&tx);
	return code;
}

static uint64_t old_index = UINT64_MAX;

static size_t
prune(int64_t wall_ns)
{
	struct now now = { 1, wall_ns };
	struct tx tx = { .wall_ns = wall_ns };
	struct changes changes = { 0 };
	struct err e;
	size_t count;

	receipt_prune(state, now, old_index, &tx);
	count = tx.count;
	OK(count <= RECEIPTS_PRUNE_MAX);
	if (count > 0)
		EQ(state_apply(state, &tx, ++at_index, &changes, &e), 0);
	changes_fini(&changes);
	tx_fini(&tx);
	return count;
}

T(a_key_has_one_receipt_for_one_request)
{
	struct request r = { .op = OP_SERVICE_CREATE,
			     .target = "",
			     .body = "{1}",
			     .body_len = 3,
			     .key = "k-1" };
	struct request other = r;
	const struct receipt *o;

	state = state_new(1);
	OK(receipt_find(state, &r) == NULL);
	EQ(put(&r, 201, "{\"ID\":1}", 5), 0);
	EQ(put(&r, 201, "{\"ID\":2}", 6), -EEXIST);
	o = receipt_find(state, &r);
	EQ(o->status, 201);
	EQ(o->body.len, 8);
	OK(memcmp(o->body.p, "{\"ID\":1}", 8) == 0);
	OK(receipt_is_of(o, &r));
	other.body = "{2}";
	OK(!receipt_is_of(o, &other));
	other = r;
	other.op = OP_SERVICE_REMOVE;
	OK(!receipt_is_of(o, &other));
	state_free(state);
}

static void
put_many(size_t count, int64_t wall_ns)
{
	static unsigned number;

	for (size_t i = 0; i < count; i++) {
		char key[32];
		struct request r = { .op = OP_SERVICE_CREATE, .key = key };

		snprintf(key, sizeof(key), "k%u", (number++ * 7919) % 1000003);
		EQ(put(&r, 200, "", wall_ns), 0);
	}
}

T(old_receipts_are_deleted_and_the_oldest_if_there_are_many)
{
	int64_t t = 1000 * NS_PER_S;

	state = state_new(1);
	put_many(10, t);
	put_many(5, t + NS_PER_S);
	EQ(prune(t + RECEIPT_KEEP_NS - 1), 0);
	EQ(prune(t + RECEIPT_KEEP_NS), 10);
	EQ(prune(t + RECEIPT_KEEP_NS + NS_PER_S), 5);
	t += 2000 * NS_PER_S;
	put_many(100, t);
	put_many(RECEIPTS_MAX, t + NS_PER_S);
	/* Clients may still retry each of them. */
	EQ(prune(t + RECEIPT_LEAST_NS - 1), 0);
	EQ(prune(t + RECEIPT_LEAST_NS), 100);
	EQ(prune(t + RECEIPT_LEAST_NS + NS_PER_S), 0);
	EQ(state_count(state, OBJECT_RECEIPT), RECEIPTS_MAX);
	for (size_t i = 0; i < RECEIPTS_MAX; i++) {
		const struct receipt *o = state_at(state, OBJECT_RECEIPT, i);

		EQ(o->head.created_at, t + NS_PER_S);
	}
	state_free(state);
}

T(only_brief_keys_go_early_and_not_the_newest)
{
	const struct request brief = { .op = OP_SERVICE_CREATE,
				       .key = REQUEST_BRIEF_KEY "1" };
	const int64_t t = 1000 * NS_PER_S;

	state = state_new(1);
	put_many(3, t);
	EQ(put(&brief, 200, "", t), 0);
	put_many(RECEIPTS_FEW - 1, t);
	EQ(prune(t + RECEIPT_BRIEF_NS), 0);
	put_many(1, t);
	EQ(prune(t + RECEIPT_BRIEF_NS - 1), 0);
	EQ(prune(t + RECEIPT_BRIEF_NS), 1);
	OK(receipt_find(state, &brief) == NULL);
	state_free(state);
}

T(a_receipt_younger_than_its_date_stays)
{
	int64_t t = 1000 * NS_PER_S;

	state = state_new(1);
	put_many(3, t);
	old_index = at_index - 1;
	EQ(prune(t + RECEIPT_KEEP_NS), 2);
	old_index = UINT64_MAX;
	EQ(prune(t + RECEIPT_KEEP_NS), 1);
	state_free(state);
}

T(the_order_of_the_query_does_not_matter)
{
	struct kv v[] = { { "version", "1" }, { "rollback", "previous" } };
	struct kv sorted[] = { { "rollback", "previous" }, { "version", "1" } };
	struct request r = { .op = OP_SERVICE_UPDATE,
			     .target = "web",

			     .key = "k-1" };
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	state = state_new(1);
	EQ(request_set_query(&r, (struct kvs){ v, 2 }, &a, &e), 0);
	EQ(put(&r, 200, "", 1), 0);
	EQ(request_set_query(&r, (struct kvs){ sorted, 2 }, &a, &e), 0);
	OK(receipt_is_of(receipt_find(state, &r), &r));
	r.params.version.v = 2;
	OK(!receipt_is_of(receipt_find(state, &r), &r));
	state_free(state);
}

T(too_many_receipts_are_deleted_whatever_their_age)
{
	int64_t t = 1000 * NS_PER_S;

	state = state_new(1);
	put_many(RECEIPTS_TOO_MANY, t);
	EQ(prune(t), 0);
	put_many(1, t + 1);
	EQ(prune(t + 1), RECEIPTS_PRUNE_MAX);
	state_free(state);
}
