/* samples.c - see samples.h. */
#include "core/proxy/samples.h"

#include "core/base/str.h"
#include "core/proxy/gates.h"
#include "core/proxy/greeting.h"
#include "core/proxy/table_impl.h"

#define CHANGING_MS 400 /* between two samples of a service that changes */
#define FAILING_MIN_MS 250
#define PAUSE_MAX_MS 10000
#define AGE_PART 8 /* the pauses grow with the age of a failure */
#define UNSENT_MS 1000
#define DOUBT_PERCENT 20 /* of the visitors' requests fail */
#define REPORTED_MAX 256

static bool
is_failing(const struct task_sample *x)
{
	return x->failing_since_ms != 0;
}

static bool
is_good(const struct task_sample *x)
{
	return x->status >= SAMPLE_HTTP && !is_failing(x);
}

static bool
has_good_task(const struct proxy_backend *b)
{
	for (uint32_t i = 0; i < b->samples.count; i++)
		if (is_good(&b->samples.v[i]))
			return true;
	return false;
}

/* ---- a new table --------------------------------------------------------- */

static void
add_sample(struct proxy_table *t, struct proxy_backend *b, struct proxy_gate *g,
	   const struct proxy_backend *was)
{
	struct task_sample *x = array_push(&b->samples, &t->arena);

	for (uint32_t i = 0; was != NULL && i < was->samples.count; i++)
		if (str_eq(was->samples.v[i].gate->key, g->key))
			*x = was->samples.v[i];
	x->gate = g;
}

/* The first samples of a change still reach the old version, and show whether
 * it works. The last ones follow its end. */
static void
note_version(const struct proxy_table *t, struct proxy_backend *b)
{
	struct route_history *h = &b->history;
	const struct changing_stacks all = t->order.changing;
	uint64_t version = 0;

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].name,
			   all.v[i].is_service ? b->of->s->name : b->stack))
			version = all.v[i].version;
	for (uint32_t i = 0; i < b->samples.count; i++)
		b->samples.v[i].is_doubted |= h->is_changing && version == 0;
	h->is_changing = version != 0;
	if (version == 0 || version == h->version)
		return;
	h->version = version;
	h->worked_before = has_good_task(b);
	h->status_before = h->good_status;
	for (uint32_t i = 0; i < b->samples.count; i++) {
		struct task_sample *x = &b->samples.v[i];

		x->is_baseline = x->is_doubted = x->status != 0;
	}
}

void
samples_inherit(struct proxy_table *t, const struct proxy_table *from)
{
	owned(map_fini) struct map earlier = { 0 };

	for (uint32_t i = 0; from != NULL && i < from->backends.count; i++)
		if (from->backends.v[i]->site != NULL)
			(void)map_put(&earlier, from->backends.v[i]->site,
				      from->backends.v[i]);
	for (uint32_t i = 0; i < t->backends.count; i++) {
		struct proxy_backend *b = t->backends.v[i];
		const struct proxy_backend *was;

		if (b->site == NULL || b->is_resting || !greeting_has_root(b))
			continue;
		was = map_get(&earlier, b->site);
		if (was != NULL && str_eq(was->of->s->name, b->of->s->name))
			b->history = was->history;
		for (uint32_t k = 0; k < b->gates.count; k++)
			add_sample(t, b, b->gates.v[k], was);
		note_version(t, b);
	}
}

/* ---- gates --------------------------------------------------------------- */

static bool
has_open_good_task(const struct proxy_backend *b)
{
	for (uint32_t i = 0; i < b->samples.count; i++)
		if (is_good(&b->samples.v[i]) && b->samples.v[i].gate->is_open)
			return true;
	return false;
}

static bool
should_hold(const struct task_sample *x)
{
	if (x->status == 0)
		return x->gate->is_unproved;
	return is_failing(x) && x->status != SAMPLE_SILENT && !x->has_worked &&
	       !x->is_excused;
}

static void
settle_backend(const struct proxy_backend *b)
{
	bool has_other;

	/* A task that returns is sampled like a new one. */
	for (uint32_t i = 0; i < b->samples.count; i++) {
		struct task_sample *x = &b->samples.v[i];

		if (!gate_responds(x->gate))
			*x = (struct task_sample){ x->gate,
						   .is_open = x->is_open };
	}
	has_other = has_open_good_task(b);
	for (uint32_t i = 0; i < b->samples.count; i++) {
		struct task_sample *x = &b->samples.v[i];

		x->is_held = has_other && should_hold(x);
		x->gate->is_held |= x->is_held;
		x->gate->delays_update |=
			x->is_held &&
			(x->status == 0 ||
			 x->noted_ms < x->failing_since_ms + SAMPLE_HOLD_MS);
	}
}

void
samples_settle(struct proxy_table *t)
{
	for (uint32_t i = 0; i < t->gates.count; i++)
		t->gates.v[i]->is_held = t->gates.v[i]->delays_update = false;
	for (uint32_t i = 0; i < t->backends.count; i++)
		settle_backend(t->backends.v[i]);
}

/* ---- requests ------------------------------------------------------------ */

uint64_t
sample_due_ms(const struct proxy_backend *b, const struct task_sample *x)
{
	uint64_t pause_ms = UINT64_MAX;

	if (x->is_open || !gate_responds(x->gate))
		return UINT64_MAX;
	if (x->status == 0 || x->is_doubted)
		return x->unsent_until_ms;
	if (is_failing(x) && !x->is_excused)
		pause_ms =
			max_u64((x->noted_ms - x->failing_since_ms) / AGE_PART,
				FAILING_MIN_MS);
	if (b->history.is_changing)
		pause_ms = min_u64(pause_ms, (uint64_t)CHANGING_MS *
						     b->samples.count *
						     b->of->s->routes.count);
	if (pause_ms == UINT64_MAX)
		return UINT64_MAX;
	return max_u64(x->noted_ms + min_u64(pause_ms, PAUSE_MAX_MS),
		       x->unsent_until_ms);
}

void
sample_note_sent(struct task_sample *x, uint64_t now_ms)
{
	x->is_open = true;
	x->is_doubted = false;
	x->sent_ms = now_ms;
}

void
sample_note_late(struct task_sample *x)
{
	x->is_late = x->is_open;
}

void
sample_note_unsent(struct task_sample *x, uint64_t now_ms)
{
	x->unsent_until_ms = now_ms + UNSENT_MS;
	x->is_baseline = false;
}

static void
note_failure(struct route_history *h, struct task_sample *x)
{
	x->failing_since_ms = x->failing_since_ms ?: max_u64(x->sent_ms, 1);
	x->is_excused = x->serves_visitors;
	if (!sample_is_error(x->status))
		return;
	h->worked_before &= !x->is_baseline;
	if (x->erred_ms != 0)
		return;
	x->erred_ms = max_u64(x->noted_ms, 1);
	x->erred_version = h->version;
}

/* Errors that end without a deployment may be the application's way to start.
 */
static void
note_success(struct route_history *h, struct task_sample *x)
{
	h->has_recovered |= !x->has_worked || is_failing(x);
	h->warms_up |= x->erred_ms != 0 && (x->erred_version == h->version ||
					    x->erred_version == 0);
	h->worked_before |= x->is_baseline;
	h->good_status = x->status;
	if (h->is_changing && h->first_good_version == 0)
		h->first_good_version = h->version;
	x->has_worked = true;
	x->failing_since_ms = x->erred_ms = 0;
	x->is_excused = x->serves_visitors = false;
}

/* Visitors may have met only one of several tasks that fail. */
static void
doubt_other_tasks(struct proxy_backend *b)
{
	for (uint32_t i = 0; i < b->samples.count; i++)
		b->samples.v[i].is_doubted |= is_good(&b->samples.v[i]);
}

/* A path that has never answered may be a stream or a long poll. A server that
 * implements no GET answers 501. */
void
sample_note_status(struct proxy_backend *b, struct task_sample *x,
		   uint64_t status, uint64_t now_ms)
{
	const bool was_good = is_good(x);

	x->is_open = x->is_late = false;
	x->status = status;
	x->noted_ms = now_ms;
	if (status >= SAMPLE_HTTP && (status / 100 != 5 || status == 501))
		note_success(&b->history, x);
	else if (status >= SAMPLE_HTTP || b->history.good_status != 0)
		note_failure(&b->history, x);
	else
		x->failing_since_ms = 0;
	x->is_baseline = false;
	if (was_good && is_failing(x))
		doubt_other_tasks(b);
}

/* The counters fall at a reload, and when the gate closes. */
void
sample_note_visitors(struct task_sample *x, const struct stats_line *is)
{
	const struct visitor_counts was =
		is->answered >= x->visitors.answered &&
				is->errors >= x->visitors.errors
			? x->visitors
			: (struct visitor_counts){ 0 };
	const uint64_t errors = is->errors - was.errors;

	x->visitors = (struct visitor_counts){ is->answered, is->errors,
					       is->successes };
	if (errors > 0 &&
	    100 * errors >= DOUBT_PERCENT * (is->answered - was.answered)) {
		x->is_doubted = true;
		x->serves_visitors = false;
	} else if (is->successes > was.successes && is_failing(x) &&
		   !x->is_excused) {
		x->is_doubted = x->serves_visitors = true;
	}
}

/* ---- the report ---------------------------------------------------------- */

/* A path that hangs now must not pass for the one that has answered. */
static bool
is_pending(const struct task_sample *x)
{
	return (x->status == 0 && gate_responds(x->gate)) ||
	       (x->is_late && is_good(x));
}

uint64_t
samples_status(const struct proxy_backend *b)
{
	uint64_t ret = 0;

	for (uint32_t i = 0; i < b->samples.count; i++) {
		const struct task_sample *x = &b->samples.v[i];

		if (is_failing(x) && !x->is_held)
			return x->status;
		if (ret == 0 && !is_pending(x))
			ret = x->status;
	}
	return ret;
}

static bool
is_now_refused(const struct route_history *h, const struct task_sample *x)
{
	return x->status / 100 == 4 && h->status_before != 0 &&
	       h->status_before < 400;
}

static struct route_sample
describe(const struct proxy_backend *b, const struct task_sample *x)
{
	const struct route_history *h = &b->history;
	const uint64_t since_ms =
		sample_is_error(x->status) ? x->erred_ms : x->failing_since_ms;

	return (struct route_sample){
		b->site,
		x->gate->task_id,
		is_pending(x) ? 0 : x->status,
		.earlier_status =
			is_failing(x) ? h->good_status : h->status_before,
		.is_failing = is_failing(x),
		.failing_ms = is_failing(x) ? x->noted_ms - since_ms : 0,
		.is_held = x->is_held,
		.is_excused = x->is_excused,
		.worked_before = h->worked_before,
		.starts_promptly = h->first_good_version != 0 &&
				   h->first_good_version != h->version &&
				   !h->warms_up,
	};
}

static void
describe_backend(const struct proxy_backend *b, bool failures, struct arena *a,
		 struct proxy_news *to)
{
	for (uint32_t i = 0;
	     i < b->samples.count && to->samples.count < REPORTED_MAX; i++) {
		const struct task_sample *x = &b->samples.v[i];

		if (failures ? is_failing(x)
			     : is_pending(x) || is_now_refused(&b->history, x))
			*array_push(&to->samples, a) = describe(b, x);
	}
}

/* Failures come first, because the list is limited. */
void
samples_describe(const struct proxy_table *t, struct arena *a,
		 struct proxy_news *ret)
{
	for (uint32_t i = 0; i < t->backends.count; i++)
		describe_backend(t->backends.v[i], true, a, ret);
	for (uint32_t i = 0; i < t->backends.count; i++)
		describe_backend(t->backends.v[i], false, a, ret);
}
