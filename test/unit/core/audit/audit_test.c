/* audit_test.c - the audit keeps its bound, and each user its share. */
#include "core/audit/audit.h"

#include "core/base/str.h"
#include "test/unit/core/node/alone.h"

#define BATCH 100

static void
begin(void)
{
	description.engine.version = release_name(RELEASE_THIS);
	start();
	EQ(init()->status, 200);
}

/* Sends so many different records, as a node does. */
static void
add_records(const char *user, enum audit_result result, unsigned count)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf body = { 0 };
	struct audit_batch b = { 0 };
	static unsigned number;

	for (unsigned i = 0; i < count; i++)
		*array_push(&b.all, &a) = (struct audit_record){
			now.wall_ns, user, .action = "exec", .result = result,
			.object = arena_printf(&a, "%0200u", number++)
		};
	model_json_write(&audit_batch_type, &b, &body);
	EQ(ask(OP_AUDIT_ADD, "", buf_cstr(&body), NULL, NULL)->status, 200);
	pass(100);
}

static unsigned
count_records(const char *user, const char *result)
{
	owned(arena_fini) struct arena a = { 0 };
	struct answer *all = ask(OP_AUDIT_LIST, "", NULL, "filters",
				 arena_printf(&a, "{\"user\":[\"%s\"]}", user));
	const char *mark = arena_printf(&a, "\"Result\":\"%s\"", result);
	unsigned count = 0;

	for (const char *s = buf_cstr(&all->body); (s = strstr(s, mark)); s++)
		count++;
	return count;
}

T(a_flood_stays_within_the_bound_and_spares_other_records)
{
	size_t bytes = 0;

	begin();
	add_records("ann", AUDIT_REFUSED, 3);
	add_records("ci", AUDIT_DONE, 5);
	for (int i = 0; i < 2 * AUDIT_BYTES_MAX / (200 * BATCH); i++)
		add_records("ci", AUDIT_REFUSED, BATCH);
	state_each (struct audit_page, p, node_state(node), OBJECT_AUDIT)
		bytes += p->packed.len;
	OK(bytes > AUDIT_BYTES_MAX / 2 && bytes <= AUDIT_BYTES_MAX);
	EQ(count_records("ann", "refused"), 3);
	EQ(count_records("ann", "dropped"), 0);
	EQ(count_records("ci", "done"), 5);
	EQ(count_records("ci", "dropped"), 1);
	end();
}

T(records_of_single_requests_are_gathered)
{
	begin();
	for (int i = 0; i < 2 * AUDIT_LOOSE_USUAL; i++)
		add_records("ann", AUDIT_DONE, 1);
	OK(state_count(node_state(node), OBJECT_AUDIT) < 10);
	EQ(count_records("ann", "done"), 2 * AUDIT_LOOSE_USUAL);
	end();
}

/* With a step for each page, it would fall behind many clients. */
T(one_step_drops_all_pages_beyond_the_bound)
{
	const unsigned count = AUDIT_BYTES_MAX / (200 * BATCH) + 1;
	uint64_t gathered = 0, changed = 0, dropped = 0;

	begin();
	for (unsigned i = 0; i < count; i++)
		add_records("ci", AUDIT_DONE, BATCH);
	state_each (struct audit_page, p, node_state(node), OBJECT_AUDIT) {
		gathered = max_u64(gathered, p->head.made);
		changed = max_u64(changed, p->head.version.index);
		dropped += p->dropped;
	}
	EQ(changed, gathered + 1);
	EQ(dropped + count_records("ci", "done"), count * BATCH);
	end();
}
