/*
 * comparisons.c - carries out the orders to compare a copy with its successor
 * (core/manager/homes/successor.h). Each reads two whole copies, so only one
 * runs at a time.
 */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"

/* The successor's node may not have its order yet. */
#define AGAIN_MS 500
#define AGAINS_MAX 20
#define RETRY_MS UINT64_C(10000)
#define RETRY_DOUBLINGS_MAX 8

struct copy_comparer {
	struct list link;
	struct arena arena;
	struct volume_order order;
	bool is_wanted;
	uint64_t job; /* 0: none runs */
	uint64_t due_ms;
	unsigned agains, failures;
	uint64_t result; /* enum copy_comparison; 0: there is none yet */
	const char *damaged_file;
};

static void
comparer_free(struct copy_comparer *c)
{
	list_remove(&c->link);
	arena_fini(&c->arena);
	mem_free(c);
}

static struct copy_comparer *
find_or_add(struct node *n, const struct volume_order *o)
{
	struct copy_comparer *added;

	list_each_of (struct copy_comparer, c, &n->volumes.comparers)
		if (model_equal(&volume_order_type, &c->order, o))
			return c;
	added = mem_new(sizeof(*added));
	model_copy(&volume_order_type, o, &added->arena, &added->order);
	list_append(&n->volumes.comparers, &added->link);
	return added;
}

void
comparisons_take_orders(struct node *n)
{
	const struct volume_orders *all = &n->volumes.gate.orders;

	for (uint32_t i = 0; i < all->all.count; i++)
		if (all->all.v[i].verb == VOLUME_COMPARE)
			find_or_add(n, &all->all.v[i])->is_wanted = true;
	list_each_safe (it, tmp, &n->volumes.comparers) {
		struct copy_comparer *c =
			container_of(it, struct copy_comparer, link);

		if (c->is_wanted) {
			c->is_wanted = false;
			continue;
		}
		volumes_cancel(n, c->job);
		comparer_free(c);
	}
}

/* Returns NULL while a job runs, or if all have their results. */
static struct copy_comparer *
next_due(const struct node *n)
{
	struct copy_comparer *next = NULL;

	list_each_of (struct copy_comparer, c, &n->volumes.comparers) {
		if (c->job != 0)
			return NULL;
		if (c->result == 0 &&
		    (next == NULL || c->due_ms < next->due_ms))
			next = c;
	}
	return next;
}

uint64_t
comparisons_deadline(const struct node *n)
{
	const struct copy_comparer *c = next_due(n);

	return c != NULL ? c->due_ms : UINT64_MAX;
}

void
comparisons_step(struct node *n)
{
	struct copy_comparer *c = next_due(n);
	struct arena *a = &n->step.arena;
	struct volume_job *j;

	if (c == NULL || c->due_ms > n->now.mono_ms)
		return;
	j = volumes_job(n, JOB_COMPARE);
	model_copy(&volume_order_type, &c->order, a,
		   array_push(&j->orders.all, a));
	c->job = j->id;
}

static void
retry(struct node *n, struct copy_comparer *c, const struct volume_result *r)
{
	c->due_ms = n->now.mono_ms + AGAIN_MS;
	if (r->again && c->agains++ < AGAINS_MAX)
		return;
	if (c->failures == 0)
		journal_say(n, true,
			    "an old copy of volume %s is kept, because it "
			    "cannot be compared with its successor: %s",
			    c->order.name, str_or(r->err, "no result"));
	c->due_ms = n->now.mono_ms +
		    (RETRY_MS << min_u64(c->failures++, RETRY_DOUBLINGS_MAX));
}

static void
finish(struct node *n, struct copy_comparer *c, const struct volume_result *r)
{
	const struct volume_fact *f = r->report.facts.v;

	c->job = 0;
	if (!str_empty(r->err) || r->report.facts.count != 1 ||
	    f->comparison < COMPARISON_SAME ||
	    f->comparison > COMPARISON_DAMAGED) {
		retry(n, c, r);
		return;
	}
	c->result = f->comparison;
	c->damaged_file = arena_strdup(&c->arena, f->damaged_file);
}

bool
comparisons_result(struct node *n, const struct volume_result *r)
{
	list_each_of (struct copy_comparer, c, &n->volumes.comparers) {
		if (c->job == 0 || c->job != r->job)
			continue;
		if (r->kind == RESULT_DONE)
			finish(n, c, r);
		return true;
	}
	return false;
}

void
comparisons_report(struct node *n, struct volume_report *to)
{
	list_each_of (struct copy_comparer, c, &n->volumes.comparers) {
		const struct volume_fact *f = volume_report_copy(
			to, (enum copy_role)c->order.role,
			str_or(c->order.was_id, ""), c->order.was_epoch);

		if (f == NULL)
			continue;
		to->facts.v[f - to->facts.v].comparison = c->result;
		to->facts.v[f - to->facts.v].damaged_file = c->damaged_file;
	}
}

void
comparisons_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->volumes.comparers)
		comparer_free(container_of(it, struct copy_comparer, link));
}
