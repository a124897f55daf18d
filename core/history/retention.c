/* retention.c - which entries of a history are kept. */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/references.h"
#include "core/state/edits.h"

#define REVISIONS_MAX 10 /* including the new entry */
#define EVENTS_MAX 3	 /* of each group */
#define RUNNING_MAX 20	 /* later entries, until one goes without a result */
#define BUDGET_BYTES (2U << 20) /* each manager has them in memory */

/* Each group has its own limit. So events displace no revision, and none of the
 * entries that tell who has chosen a number of replicas. */
enum group { REVISIONS, SCALINGS, DEPLOYED_SCALINGS, RESTARTS, GROUPS };

static enum group
group_of(struct entries all, uint32_t at)
{
	const enum entry_event event = events_classify(all, at);

	if (event == ENTRY_SCALES)
		return all.v[at]->kind == ENTRY_SCALE ? SCALINGS
						      : DEPLOYED_SCALINGS;
	return event == ENTRY_REVISES ? REVISIONS : RESTARTS;
}

/* Counts the old data of secrets and configs, too, but each only once. */
static size_t
bytes_of(const struct state *s, const struct stack_entry *e,
	 struct strings *counted, struct arena *a)
{
	owned(buf_fini) struct buf packed = { .secret = true };
	const struct references used = references_of(&e->head, a);
	size_t sum = 0;

	for (uint32_t i = 0; i < used.count; i++) {
		const struct reference *r = &used.v[i];
		const struct content *c =
			state_get(s, OBJECT_CONTENT, str_or(r->content, ""));
		const struct content_owner *now = state_get(
			s,
			r->kind == REF_SECRET ? OBJECT_SECRET : OBJECT_CONFIG,
			str_or(r->id, ""));

		if (c == NULL || strings_has(counted, r->content) ||
		    (now != NULL && str_eq(now->content, r->content)))
			continue;
		*array_push(counted, a) = r->content;
		sum += c->data.len;
	}
	object_pack(e, &packed);
	return sum + packed.len;
}

void
retention_apply(struct edits *edits, struct entries all, struct arena *a)
{
	struct strings counted = { 0 };
	const struct stack_entry *target = rollback_target(all);
	unsigned seen[GROUPS] = { [REVISIONS] = 1 };
	bool has_good = false;
	size_t bytes = 0;

	for (uint32_t i = all.count; i > 0; i--) {
		const struct stack_entry *e =
			edits_get(edits, OBJECT_ENTRY, all.v[i - 1]->head.id);
		const enum group group = group_of(all, i - 1);
		const bool is_last_good =
			!has_good && e->kind != ENTRY_SCALE &&
			(e->result == ENTRY_SUCCEEDED ||
			 (e->result == ENTRY_UNTRIED && e->was_settled));
		const bool is_counted_out =
			++seen[group] >
			(group == REVISIONS ? REVISIONS_MAX : EVENTS_MAX);
		const bool is_for_rollback =
			all.v[i - 1] == target ||
			(group == REVISIONS &&
			 i - 1 == rollback_last_change(all));

		has_good |= is_last_good;
		if (!is_counted_out)
			bytes += bytes_of(edits->state, e, &counted, a);
		if ((is_counted_out || bytes > BUDGET_BYTES) && i < all.count &&
		    !is_last_good && !is_for_rollback &&
		    (e->failure == NULL || !e->failure->is_rollback_due) &&
		    (e->result != ENTRY_RUNNING ||
		     all.count - i >= RUNNING_MAX))
			edits_delete(edits, e);
	}
}
