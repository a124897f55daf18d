/* promises.c - GET /swarm/promises: each promise of the cluster, whether it
 * holds, and when it was last proved. */
#include "core/api/control_impl.h"
#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/manager/feature.h"
#include "core/model/naming.h"

struct promise_row {
	const char *key, *kind, *type, *id, *name;
	const char *text, *evidence, *state;
	int64_t proved_at;
	const char *problem; /* the key of the problem that breaks it */
};

/* clang-format off */
#define THIS struct promise_row
LOCAL_TYPE(promise_row, "Promise",
	STRING(key, "Key", 1, 0),
	STRING(kind, "Kind", 2, 0),
	STRING(type, "Type", 3, 0),
	STRING(id, "ID", 4, 0),
	STRING(name, "Name", 5, 0),
	STRING(text, "Promise", 6, 0),
	STRING(evidence, "Evidence", 7, 0),
	STRING(state, "State", 8, 0),
	TIME(proved_at, "ProvedAt", 9, OMIT),
	STRING(problem, "Problem", 10, OMIT));
#undef THIS

static const struct promise of_volumes[] = {
	{ "standby", OBJECT_VOLUME, "a standby is ready for failover",
	  "a successful sync of a copy with the same history", standby_proved,
	  { "standby-missing", "standby-too-old", "standby-lacks-image",
	    "no-failover", "data-diverged", "data-wrong-copy" } },
	{ "standby-blocks", OBJECT_VOLUME, "the standby has the same data",
	  "a rolling comparison of all blocks", standby_blocks_proved,
	  { "standby-missing", "standby-unchecked", "data-damaged",
	    "write-missed" } },
	{ 0 },
};
/* clang-format on */

struct listing {
	struct search search;
	struct problems problems;
	struct filters filters;
	struct control_list out;
};

int64_t
promise_time(const struct search *s, const void *report, uint64_t age_ms)
{
	const struct now now = s->env->now;
	/* A node can report any number. */
	const uint64_t ms = min_u64(age_ms, UINT32_MAX) +
			    (now.mono_ms - feature_report_ms(report));

	return age_ms != 0 ? now.wall_ns - (int64_t)(ms - 1) * NS_PER_MS : 0;
}

/* Returns the key of the gravest problem that breaks the promise, or NULL. */
static const char *
breach_of(const struct problems *all, const struct promise *p, const char *id)
{
	for (size_t i = 0; i < all->count; i++) {
		if (!str_eq(all->v[i].id, id))
			continue;
		for (size_t k = 0; k < ARRAY_LEN(p->broken_by); k++)
			if (str_eq(all->v[i].kind, p->broken_by[k]))
				return all->v[i].key;
	}
	return NULL;
}

static void
put(struct listing *l, const struct promise *p, const struct object *o)
{
	struct arena *a = l->search.a;
	struct promise_row r = { .kind = p->kind,
				 .type = object_type_name(o->type),
				 .id = o->id,
				 .text = p->text,
				 .evidence = p->evidence };

	if (!p->proved(&l->search, o, &r.proved_at))
		return;
	r.key = arena_printf(a, "%s/%s", p->kind, o->id);
	r.name = str_or(object_name(o, a), o->id);
	r.problem = breach_of(&l->problems, p, o->id);
	r.state = r.problem != NULL  ? "broken"
		  : r.proved_at != 0 ? "proved"
				     : "unproved";
	if (filters_match(&l->filters, "type", r.type) &&
	    control_filter_prefix(&l->filters, "kind", r.kind) &&
	    control_filter_prefix(&l->filters, "id", r.id) &&
	    control_filter_prefix(&l->filters, "name", r.name))
		control_list_put(&l->out, &promise_row_type, &r);
}

static void
put_all(struct listing *l, const struct promise *rows)
{
	for (const struct promise *p = rows; p->kind != NULL; p++) {
		struct object_span all = state_all(l->search.env->state, p->of);

		for (size_t i = 0; i < all.count; i++)
			put(l, p, all.v[i]);
	}
}

void
control_promise_list(struct control *c)
{
	static const char *const allowed[] = { "id", "kind", "name", "type",
					       NULL };
	struct homes_view homes;
	struct listing l = { .search = { c->env, c->a, &homes } };

	if (!control_filters(c, allowed, &l.filters))
		return;
	l.problems = problems_for(c);
	homes_view_init(&homes, c->env->state, c->env->controllers,
			c->env->now);
	control_list_begin(c, (struct object_span){ 0 }, &l.out);
	feature_each (f, promises)
		put_all(&l, (*f)->promises);
	put_all(&l, of_volumes);
	control_list_end(&l.out);
	homes_view_end(&homes, NULL);
}
