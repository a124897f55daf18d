/* feature.c - runs the controllers of features; see feature.h. */
#include "core/manager/feature.h"

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"

struct feature_controller {
	void *state;
	bool is_due;
	bool is_wide; /* its next step looks at everything */
	uint64_t wake_ms;
	struct list heard;
	struct map reports; /* node ID -> record of struct heard */
};

struct heard {
	struct list link;
	struct arena arena;
	uint64_t at_ms;
	max_align_t record[];
};

size_t
feature_index(const struct feature *f)
{
	for (size_t i = 0; i < feature_count; i++)
		if (feature_rows[i] == f)
			return i;
	unreachable();
}

void *
feature_state(const struct controllers *m, const struct feature *f)
{
	return m->features[feature_index(f)].state;
}

void
feature_wake(struct controllers *m, const struct feature *f)
{
	m->features[feature_index(f)].is_due = true;
}

void
feature_wake_on(struct controllers *m, uint64_t causes)
{
	for (size_t i = 0; i < feature_count; i++)
		m->features[i].is_due |= (feature_rows[i]->wakes & causes) != 0;
}

bool
feature_take_new_orders(struct controllers *m)
{
	const bool has = m->has_new_orders;

	m->has_new_orders = false;
	return has;
}

/* ---- reports ------------------------------------------------------------- */

static void
heard_free(struct heard *h)
{
	list_remove(&h->link);
	arena_fini(&h->arena);
	mem_free(h);
}

void
feature_take_report(struct controllers *m, const struct feature *f,
		    const char *node_id, const void *report, uint64_t now_ms)
{
	struct feature_controller *k = &m->features[feature_index(f)];
	void *old = map_del(&k->reports, node_id);
	struct heard *h;

	k->is_due |= old != NULL;
	if (old != NULL)
		heard_free(container_of(old, struct heard, record));
	if (report == NULL ||
	    (f->report_is_valid != NULL && !f->report_is_valid(report)))
		return;
	h = mem_new(sizeof(*h) + f->report->size);
	h->at_ms = now_ms;
	model_copy(f->report, report, &h->arena, h->record);
	list_append(&k->heard, &h->link);
	(void)map_put(&k->reports, arena_strdup(&h->arena, node_id), h->record);
	k->is_due = true;
}

uint64_t
feature_report_ms(const void *report)
{
	return container_of((void *)report, struct heard, record)->at_ms;
}

const struct map *
feature_reports(const struct controllers *m, const struct feature *f)
{
	return &m->features[feature_index(f)].reports;
}

/* ---- all controllers ----------------------------------------------------- */

void
feature_start_all(struct controllers *m)
{
	m->features = mem_new_array(feature_count, sizeof(*m->features));
	for (size_t i = 0; i < feature_count; i++) {
		struct feature_controller *k = &m->features[i];

		k->is_due = true;
		list_init(&k->heard);
		map_init(&k->reports, m->index.seed);
		if (feature_rows[i]->size > 0)
			k->state = mem_new(feature_rows[i]->size);
		if (feature_rows[i]->init != NULL)
			feature_rows[i]->init(k->state);
	}
}

void
feature_end_all(struct controllers *m)
{
	for (size_t i = 0; i < feature_count; i++) {
		struct feature_controller *k = &m->features[i];

		if (feature_rows[i]->fini != NULL)
			feature_rows[i]->fini(k->state);
		mem_free(k->state);
		map_fini(&k->reports);
		list_each_safe (it, tmp, &k->heard)
			heard_free(container_of(it, struct heard, link));
	}
	mem_free(m->features);
}

bool
feature_changed(struct controllers *m, const struct change *c)
{
	const struct object *o = c->after != NULL ? c->after : c->before;
	uint64_t causes = TYPE_BIT(c->type), releases = 0;

	if (c->type == OBJECT_TASK &&
	    !str_empty(((const struct task *)o)->system))
		causes |= ON_SYSTEM_TASKS;
	for (size_t i = 0; i < feature_count; i++) {
		const struct feature *f = feature_rows[i];

		if ((f->changed != NULL && f->changed(m, c)) ||
		    (f->wakes & causes) != 0)
			m->features[i].is_due = true;
		if (c->type == OBJECT_NODE && c->after == NULL)
			feature_take_report(m, f, o->id, NULL, 0);
		releases |= f->releases;
	}
	return (releases & causes) != 0;
}

static uint64_t
due_ms(const struct controllers *m, size_t i)
{
	if (feature_rows[i]->step == NULL)
		return MONO_NEVER;
	return m->features[i].is_due ? 0 : m->features[i].wake_ms;
}

static void
step_one(struct controllers *m, struct plan *p, size_t i)
{
	struct feature_controller *k = &m->features[i];
	const size_t writes = p->ops + p->edits.writes;
	const struct focus *focus = p->homes.focus;

	k->is_wide |= !feature_rows[i]->uses_focus || focus_is_wide(focus) ||
		      k->wake_ms <= p->now.mono_ms;
	p->wake_ms = k->is_wide ? MONO_NEVER : k->wake_ms;
	p->homes.focus = k->is_wide ? NULL : focus;
	if (state_cluster(m->state) != NULL)
		feature_rows[i]->step(m, p);
	p->homes.focus = focus;
	k->wake_ms = p->wake_ms;
	/* The transaction may be refused. */
	k->is_due = p->ops + p->edits.writes > writes || plan_is_full(p);
	k->is_wide &= k->is_due;
}

/* Features wait until the tables have all volumes that the nodes report. */
void
feature_step_all(struct controllers *m, struct plan *p)
{
	for (size_t i = 0; i < feature_count && !m->homes.due; i++)
		if (due_ms(m, i) <= p->now.mono_ms)
			step_one(m, p, i);
}

void
feature_expire_timers(struct controllers *m)
{
	for (size_t i = 0; i < feature_count; i++)
		m->features[i].wake_ms = 0;
}

uint64_t
feature_deadline(const struct controllers *m)
{
	uint64_t at = MONO_NEVER;

	for (size_t i = 0; i < feature_count; i++)
		at = min_u64(at, due_ms(m, i));
	return at;
}
