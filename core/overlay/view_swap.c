/*
 * view_swap.c - incremental updates of the facts after a task on another node
 * was added, changed or removed: only that task's own facts are replaced. A
 * cluster's tasks change all the time; its networks, nodes and services rarely
 * do.
 *
 * If anything else has changed too, or the facts are not as expected,
 * view_facts.c computes all of them again.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/overlay/view_impl.h"

void
view_swaps_end(struct view *v, bool off)
{
	for (size_t i = 0; i < v->swaps.count; i++)
		if (v->swaps.v[i].was != NULL)
			view_item_free(v->swaps.v[i].was);
	v->swaps.count = 0;
	v->swaps.off = off;
}

void
view_swaps_fini(struct view *v)
{
	view_swaps_end(v, true);
	mem_free(v->swaps.put.v);
	mem_free(v->swaps.gone.v);
}

/* ---- changed items ------------------------------------------------------ */

static size_t
item_place(const struct view *v, const struct view_item *x)
{
	return sorted_place(v->count, i, view_item_compare(v->items[i], x) < 0);
}

/* Keeps the items sorted. */
static void
replace(struct view *v, const struct view_item *was, struct view_item *is)
{
	size_t at = item_place(v, was != NULL ? was : is);
	struct view_item **p;

	check(!v->unswept && (was == NULL || v->items[at] == was));
	if (was == NULL) {
		v->items = mem_grow(v->items, v->count, &v->cap, sizeof(*p));
		p = &v->items[at];
		memmove(p + 1, p, (v->count - at) * sizeof(*p));
		v->count++;
	}
	p = &v->items[at];
	*p = is;
	if (is == NULL) {
		v->count--;
		memmove(p, p + 1, (v->count - at) * sizeof(*p));
	}
}

bool
view_swap(struct view *v, struct view_item *was, struct view_item *is)
{
	const struct view_item *x = is != NULL ? is : was;
	struct swaps *s = &v->swaps;

	if (s->off || x->i.type != OBJECT_TASK || v->doubted_count > 0 ||
	    v->left_count > 0)
		return false;
	for (size_t i = 0; was != NULL && i < s->count; i++) {
		if (s->v[i].is != was)
			continue;
		replace(v, was, is);
		s->v[i].is = is;
		view_item_free(was); /* it never had any facts */
		return true;
	}
	if (s->count == SWAPS_MAX)
		return false;
	replace(v, was, is);
	s->v[s->count].was = was;
	s->v[s->count++].is = is;
	return true;
}

/* ---- changed facts ------------------------------------------------------ */

static size_t
fact_place(const struct facts *f, const struct fact_key *key)
{
	return sorted_place(f->count, i,
			    fact_compare_keys(&f->v[i].key, key) < 0);
}

static bool
is_at(const struct facts *f, size_t at, const struct fact_key *key)
{
	return at < f->count && fact_compare_keys(&f->v[at].key, key) == 0;
}

static bool
take_out(struct view *v, const struct fact *x)
{
	struct facts *f = &v->facts;
	size_t at = fact_place(f, &x->key);

	if (!is_at(f, at, &x->key))
		return false;
	f->count--;
	memmove(f->v + at, f->v + at + 1, (f->count - at) * sizeof(*f->v));
	facts_add(&v->swaps.gone, x);
	return true;
}

static bool
put_in(struct view *v, const struct fact *x)
{
	struct facts *f = &v->facts;
	size_t at = fact_place(f, &x->key);

	if (is_at(f, at, &x->key))
		return false; /* it belongs to another task */
	facts_add(f, x);
	memmove(f->v + at + 1, f->v + at, (f->count - 1 - at) * sizeof(*f->v));
	f->v[at] = *x;
	facts_add(&v->swaps.put, x);
	return true;
}

static bool
change(struct view *v, const struct fact *was, const struct fact *is)
{
	size_t at = fact_place(&v->facts, &is->key);

	if (fact_same_value(was, is))
		return true;
	if (!is_at(&v->facts, at, &is->key))
		return false;
	v->facts.v[at] = *is;
	facts_add(&v->swaps.put, is);
	return true;
}

/* Both are sorted. */
static bool
replace_facts(struct view *v, const struct facts *was, const struct facts *is)
{
	size_t i = 0, j = 0;
	bool good = true;

	while (good && (i < was->count || j < is->count)) {
		int c = i == was->count	 ? 1
			: j == is->count ? -1
					 : fact_compare_keys(&was->v[i].key,
							     &is->v[j].key);

		if (c < 0)
			good = take_out(v, &was->v[i++]);
		else if (c > 0)
			good = put_in(v, &is->v[j++]);
		else
			good = change(v, &was->v[i++], &is->v[j++]);
	}
	return good;
}

/* Returns false if two tasks have the same address. */
static bool
sort(struct facts *f)
{
	size_t count = f->count;

	f->count = facts_sort(f->v, count);
	return f->count == count;
}

bool
view_patch(struct view *v)
{
	struct facts was = { 0 }, is = { 0 };
	bool good = true;

	v->swaps.put.count = v->swaps.gone.count = 0;
	for (size_t i = 0; i < v->swaps.count; i++) {
		if (v->swaps.v[i].was != NULL)
			good &= view_task_facts(v, v->swaps.v[i].was, &was);
		if (v->swaps.v[i].is != NULL)
			good &= view_task_facts(v, v->swaps.v[i].is, &is);
	}
	good = good && sort(&was) && sort(&is) && replace_facts(v, &was, &is);
	mem_free(was.v);
	mem_free(is.v);
	return good;
}
