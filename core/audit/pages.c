/* pages.c - the leader's controller: enters results, gathers
 * loose pages, and keeps all within their bound. Hundreds of requests may come
 * between two steps. */
#include <stdlib.h>
#include <string.h>

#include "core/audit/audit.h"
#include "core/base/hash.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/model/stack_entry.h"

#define PAGE_COST 200 /* bytes of an object, without its records */

/* ---- gathering ----------------------------------------------------------- */

/* The last page of an owner, as this step leaves it. */
struct draft_page {
	struct audit_page *page;
	struct audit_records all;
	size_t bytes;
};
struct gathering {
	struct plan *p;
	struct map drafts; /* by owner */
	LIST_OF(struct draft_page *) all;
};

/* A user's refusals push out only its earlier refusals, not its deeds. */
static const char *
owner_of(const struct audit_record *r, struct arena *a)
{
	return arena_printf(a, "%c%s", audit_had_effect(r) ? '+' : '-',
			    str_or(r->user, ""));
}

static const struct audit_page *
page_at_end(const struct state *s, const char *owner, int direction,
	    const struct audit_page *after)
{
	const struct audit_page *ret = NULL;

	state_each (struct audit_page, x, s, OBJECT_AUDIT)
		if ((after == NULL || x->number > after->number) &&
		    str_eq(x->owner, owner) &&
		    (ret == NULL ||
		     (x->number > ret->number) == (direction > 0)))
			ret = x;
	return ret;
}

static struct draft_page *
add_draft(struct gathering *g, struct audit_page *page)
{
	struct draft_page *d = arena_alloc(&g->p->arena, sizeof(*d));
	const struct audit_records had = audit_unpack(page, &g->p->arena);

	*d = (struct draft_page){ page, .bytes = page->packed.len };
	for (uint32_t i = 0; i < had.count; i++)
		*array_push(&d->all, &g->p->arena) = had.v[i];
	*array_push(&g->all, &g->p->arena) = d;
	(void)map_put(&g->drafts, page->owner, d);
	return d;
}

static struct draft_page *
begin_page(struct gathering *g, const char *owner, uint64_t number)
{
	uint64_t seed = hash_add(hash_add(HASH_BEGIN, owner, strlen(owner)),
				 &number, sizeof(number));
	struct audit_page *page;
	char id[ID_LEN + 1];

	id_make(&seed, id);
	page = edits_new(&g->p->edits, OBJECT_AUDIT, id);
	page->owner = arena_strdup(object_arena(page), owner);
	page->number = number;
	return add_draft(g, page);
}

static struct draft_page *
page_with_room(struct gathering *g, const char *owner)
{
	struct draft_page *d = map_get(&g->drafts, owner);
	const struct audit_page *last;

	if (d != NULL)
		return d->bytes < AUDIT_PAGE_BYTES
			       ? d
			       : begin_page(g, owner, d->page->number + 1);
	last = page_at_end(g->p->m->state, owner, 1, NULL);
	if (last != NULL && last->packed.len < AUDIT_PAGE_BYTES)
		return add_draft(g, edits_change(&g->p->edits, last));
	return begin_page(g, owner, last != NULL ? last->number + 1 : 1);
}

static void
file_record(struct gathering *g, const struct audit_record *r)
{
	struct arena *a = &g->p->arena;
	struct draft_page *d = page_with_room(g, owner_of(r, a));
	const uint32_t count = d->all.count;

	audit_append(&d->all, r, a);
	if (d->all.count > count)
		d->bytes += model_packed(&audit_record_type, r, a).len;
}

static int
by_age(const void *x, const void *y)
{
	const struct object *a = *(const struct object *const *)x;
	const struct object *b = *(const struct object *const *)y;

	return a->made != b->made ? (a->made < b->made ? -1 : 1)
				  : strcmp(a->id, b->id);
}

static void
gather(struct plan *p, const struct audit_page **loose, uint32_t count)
{
	struct gathering g = { .p = p };

	map_init(&g.drafts, 0);
	qsort(loose, count, sizeof(const void *), by_age);
	for (uint32_t i = 0; i < min_u64(count, AUDIT_LOOSE_MAX); i++) {
		const struct audit_records all =
			audit_unpack(loose[i], &p->arena);

		for (uint32_t k = 0; k < all.count; k++)
			file_record(&g, &all.v[k]);
		edits_delete(&p->edits, loose[i]);
	}
	for (uint32_t i = 0; i < g.all.count; i++)
		audit_pack(g.all.v[i]->page, g.all.v[i]->all);
	map_fini(&g.drafts);
}

/* ---- the bound ----------------------------------------------------------- */

/* The lead is the number of bytes that it has more than any other. */
static const char *
largest_owner(struct plan *p, size_t *ret_lead)
{
	const char *ret = NULL;
	struct map sums;
	size_t most = 0, second = 0;

	map_init(&sums, 0);
	state_each (struct audit_page, x, p->m->state, OBJECT_AUDIT) {
		size_t *sum;

		if (str_empty(x->owner))
			continue;
		sum = map_get(&sums, x->owner)
			      ?: arena_alloc(&p->arena, sizeof(*sum));
		(void)map_put(&sums, x->owner, sum);
		*sum += x->packed.len + PAGE_COST;
		if (!str_eq(x->owner, ret))
			second = max_u64(second, min_u64(most, *sum));
		ret = *sum > most ? x->owner : ret;
		most = max_u64(most, *sum);
	}
	map_fini(&sums);
	*ret_lead = most - second;
	return ret;
}

/* Returns false if it has dropped an owner's last page, which gather() would
 * fill. */
static bool
drop_pages(struct plan *p, size_t excess)
{
	const struct state *s = p->m->state;
	size_t lead, freed = 0;
	const char *owner = largest_owner(p, &lead);
	const struct audit_page *x = page_at_end(s, owner, -1, NULL);
	uint64_t dropped = x->dropped;
	struct audit_page *to;

	do {
		dropped += audit_unpack(x, &p->arena).count;
		freed += x->packed.len + PAGE_COST;
		edits_delete(&p->edits, x);
		x = page_at_end(s, owner, -1, x);
	} while (x != NULL && freed < min_u64(excess, lead) &&
		 !plan_is_full(p));
	if (x == NULL)
		return false;
	to = edits_change(&p->edits, x);
	to->dropped = dropped;
	return true;
}

void
audit_step(struct controllers *m, struct plan *p)
{
	LIST_OF(const struct audit_page *) ready = { 0 }, loose = { 0 };
	size_t bytes = 0, loose_bytes = 0;

	if (audit_results_step(m, p))
		return;
	state_each (struct audit_page, x, m->state, OBJECT_AUDIT) {
		if (!str_empty(x->owner)) {
			bytes += x->packed.len + PAGE_COST;
			continue;
		}
		*array_push(&loose, &p->arena) = x;
		if (!audit_page_waits(x)) {
			*array_push(&ready, &p->arena) = x;
			loose_bytes += x->packed.len;
		}
	}

	if (bytes > AUDIT_BYTES_MAX && !drop_pages(p, bytes - AUDIT_BYTES_MAX))
		return;
	if (ready.count >= AUDIT_LOOSE_USUAL ||
	    loose_bytes >= (size_t)4 * AUDIT_PAGE_BYTES)
		gather(p, ready.v, ready.count);
	else if (loose.count >= AUDIT_LOOSE_MAX)
		gather(p, loose.v, loose.count);
}
