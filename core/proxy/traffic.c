/* traffic.c - see traffic.h. */
#include "core/proxy/traffic.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/proxy/gates.h"
#include "core/proxy/samples.h"

#define SLOTS 12
#define SLOT_MS 300000
#define SITES_MAX 4096
#define LATENCY_MAX_MS 86400000
#define NEW_MAX 1000000000 /* requests in one count */

/* A route fails after BAD_BATCHES in a row. */
#define BATCH_MIN 5 /* requests; it also lasts for a whole count */
#define BAD_PERCENT 20
#define BAD_BATCHES 3
/* That ends after so many requests in good batches, after QUIET_MS with answers
 * and without errors, or after an hour without any. */
#define GOOD_MIN 20
#define QUIET_MS 60000
/* Without any requests, it ends sooner if the route's own path answers. */
#define UNVISITED_MS 300000

#define STALL_ABORTS 5
#define STALL_MS 20000

/* A backend's own line, and the sum of its servers' lines. */
struct counters {
	struct stats_line own, tasks;
};

struct failure {
	uint64_t requests, errors; /* of the open batch */
	uint64_t batch_ms, error_ms, success_ms;
	uint64_t good;
	unsigned bad_batches, percent;
};

/* Since the last answer of a task. */
struct stall {
	uint64_t begun, aborts, since_ms;
	uint64_t heard; /* the aborts that have caused samples */
	bool is_stalled;
};

struct site {
	const char *name;
	uint64_t section; /* a hash of its name */
	struct counters last;
	uint64_t newest; /* the number of that slot */
	struct {
		uint64_t requests, errors;
		int64_t latency_ms;
	} slots[SLOTS];
	struct failure failure;
	struct stall stall;
	struct route_counts watch;
};

static uint64_t
growth(uint64_t was, uint64_t is)
{
	return is > was ? min_u64(is - was, NEW_MAX) : 0;
}

/* Returns the sum of the new requests' latencies. HAProxy adds each to a total,
 * from which it takes the mean once the window is full. The mean is rounded, so
 * one result may be off by a second, which a later one makes up for. */
static int64_t
latency_between(const struct stats_line *was, const struct stats_line *is)
{
	const uint64_t had = min_u64(was->answered, STATS_WINDOW);
	const uint64_t added = growth(was->answered, is->answered);

	return (int64_t)((had + added) *
			 min_u64(is->latency_ms, LATENCY_MAX_MS)) -
	       (int64_t)(had * min_u64(was->latency_ms, LATENCY_MAX_MS));
}

static void
add_to_hour(struct site *s, const struct stats_line *is, uint64_t now_ms)
{
	const uint64_t slot = now_ms / SLOT_MS;

	for (size_t i = 0; i < SLOTS && s->newest + i < slot; i++)
		memset(&s->slots[(slot - i) % SLOTS], 0, sizeof(s->slots[0]));
	s->newest = slot;
	s->slots[slot % SLOTS].requests +=
		growth(s->last.own.answered, is->answered);
	s->slots[slot % SLOTS].errors += growth(s->last.own.errors, is->errors);
	s->slots[slot % SLOTS].latency_ms += latency_between(&s->last.own, is);
}

/* ---- verdicts ------------------------------------------------------------ */

static void
close_batch(struct failure *f, uint64_t now_ms)
{
	const uint64_t percent = min_u64(100 * f->errors / f->requests, 100);
	const bool is_bad = percent >= BAD_PERCENT;

	f->good = is_bad ? 0 : f->good + f->requests;
	f->bad_batches = is_bad ? f->bad_batches + 1 : 0;
	if (f->bad_batches >= BAD_BATCHES)
		f->percent = (unsigned)percent;
	f->requests = f->errors = 0;
	f->batch_ms = now_ms;
}

static void
judge_errors(struct failure *f, uint64_t requests, uint64_t errors,
	     uint64_t now_ms)
{
	f->requests += requests;
	f->errors += errors;
	if (errors > 0)
		f->error_ms = now_ms;
	else if (requests > 0)
		f->success_ms = now_ms;
	if (f->requests >= BATCH_MIN &&
	    now_ms >= f->batch_ms + TRAFFIC_COUNT_MS)
		close_batch(f, now_ms);
	if (f->good >= GOOD_MIN)
		f->percent = 0;
	if (now_ms >=
	    f->error_ms +
		    (f->success_ms > f->error_ms ? QUIET_MS : SLOTS * SLOT_MS))
		*f = (struct failure){ 0 };
}

/* An event stream ends by an abort, too, but has had its answer. The sums fall
 * when a task is removed; then its successor gets a chance. */
static void
judge_silence(struct stall *s, const struct counters *was,
	      const struct counters *is, uint64_t now_ms)
{
	if (is->tasks.answered != was->tasks.answered ||
	    is->tasks.begun < was->tasks.begun) {
		*s = (struct stall){ 0 };
		return;
	}
	if (s->begun == 0)
		s->since_ms = now_ms;
	s->begun += growth(was->tasks.begun, is->tasks.begun);
	s->aborts = min_u64(s->aborts + growth(was->own.aborts, is->own.aborts),
			    s->begun);
	s->is_stalled =
		s->aborts >= STALL_ABORTS && now_ms >= s->since_ms + STALL_MS;
}

static struct route_answers
answers_between(const struct stats_line *was, const struct stats_line *is)
{
	const uint64_t all = growth(was->answered, is->answered);
	const uint64_t errors = min_u64(growth(was->errors, is->errors), all);

	return (struct route_answers){ all - errors, errors };
}

/* Without visitors, only a sample can show that a failure has ended. */
static void
hear_samples(struct site *s, struct proxy_backend *b, uint64_t now_ms)
{
	const uint64_t status = samples_status(b);

	if (b->is_resting || b->history.has_recovered) {
		s->failure = (struct failure){ 0 };
		s->stall = (struct stall){ 0 };
	}
	b->history.has_recovered = false;
	if (status >= SAMPLE_HTTP && status < 500 &&
	    now_ms >= s->failure.error_ms + UNVISITED_MS)
		s->failure.percent = 0;
	for (uint32_t i = 0; i < b->samples.count; i++)
		b->samples.v[i].is_doubted |= s->stall.aborts > s->stall.heard;
	s->stall.heard = s->stall.aborts;
	s->watch.has_root = false;
	if (status != 0)
		route_watch_note_root(&s->watch,
				      status >= SAMPLE_HTTP ? (int)status : 0);
}

static void
count_site(struct site *s, struct proxy_backend *b, const struct counters *is,
	   uint64_t now_ms)
{
	const uint64_t section = net_item_hash(b->section, strlen(b->section));
	struct counters now = *is;

	/* Connections that are passed through have no status. */
	if (b->route.tls == ROUTE_TLS_PASSTHROUGH)
		now = (struct counters){ .own.answered = is->own.begun };
	if (section != s->section || now.own.answered < s->last.own.answered)
		s->last = (struct counters){ 0 };
	add_to_hour(s, &now.own, now_ms);
	judge_errors(&s->failure,
		     growth(s->last.own.answered, now.own.answered),
		     growth(s->last.own.errors, now.own.errors), now_ms);
	judge_silence(&s->stall, &s->last, &now, now_ms);
	route_watch_count(&s->watch, answers_between(&s->last.own, &now.own),
			  growth(now.tasks.answered, now.tasks.begun), now_ms);
	hear_samples(s, b, now_ms);
	s->section = section;
	s->last = now;
}

/* ---- a count ------------------------------------------------------------- */

static void
add_line(const struct stats_line *l, struct stats_line *sum)
{
	sum->begun += l->begun;
	sum->answered += l->answered;
}

/* Returns the entry of key, which begins as zeros. */
static void *
sum_of(struct map *sums, const char *key, struct arena *a)
{
	if (map_get(sums, key) == NULL)
		(void)map_put(sums, key,
			      arena_alloc(a, sizeof(struct counters)));
	return map_get(sums, key);
}

/* Fills sums: a section -> its counters, and "SECTION/SERVER" -> .own. */
static void
sum_up(struct stats all, struct map *sums, struct arena *a)
{
	for (uint32_t i = 0; i < all.count; i++) {
		const struct stats_line *l = &all.v[i];
		struct counters *backend = sum_of(sums, l->section, a), *server;

		if (l->server == NULL) {
			backend->own = *l;
			continue;
		}
		add_line(l, &backend->tasks);
		server = sum_of(sums,
				arena_printf(a, "%s/%s", l->section, l->server),
				a);
		server->own = *l;
	}
}

static void
update_gates(struct proxy_table *t, const struct map *sums, struct arena *a)
{
	owned(map_fini) struct map gates = { 0 };

	for (uint32_t i = 0; i < t->backends.count; i++) {
		const struct proxy_backend *b = t->backends.v[i];

		if (b->section == NULL || map_get(sums, b->section) == NULL ||
		    b->route.tls == ROUTE_TLS_PASSTHROUGH)
			continue;
		for (uint32_t k = 0; k < b->gates.count; k++) {
			const struct proxy_gate *g = b->gates.v[k];
			const struct counters *server = map_get(
				sums, arena_printf(a, "%s/%s", b->section,
						   g->server));
			struct counters *sum = sum_of(&gates, g->key, a);

			if (server == NULL)
				continue;
			add_line(&server->own, &sum->own);
			if (k < b->samples.count)
				sample_note_visitors(&b->samples.v[k],
						     &server->own);
		}
	}
	for (uint32_t i = 0; i < t->gates.count; i++) {
		const struct counters *sum =
			sum_of(&gates, t->gates.v[i]->key, a);

		gate_note_requests(t->gates.v[i], sum->own.begun,
				   sum->own.answered);
	}
}

static struct site *
find_site(const struct traffic *tr, const char *name)
{
	const size_t at = sorted_place(tr->sites.count, i,
				       strcmp(tr->sites.v[i].name, name) < 0);

	return at < tr->sites.count && str_eq(tr->sites.v[at].name, name)
		       ? &tr->sites.v[at]
		       : NULL;
}

static bool
is_watched(const struct proxy_table *t, const struct proxy_backend *b)
{
	return !b->is_resting && !str_empty(b->stack) &&
	       strings_has(&t->order.watched, b->stack);
}

static int
by_name(const void *x, const void *y)
{
	return strcmp(((const struct site *)x)->name,
		      ((const struct site *)y)->name);
}

void
traffic_count(struct traffic *tr, struct proxy_table *t, struct stats all,
	      uint64_t now_ms)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(map_fini) struct map sums = { 0 };
	LIST_OF(struct site) sites = { 0 };

	sum_up(all, &sums, &a);
	update_gates(t, &sums, &a);
	for (uint32_t i = 0; i < t->backends.count; i++) {
		struct proxy_backend *b = t->backends.v[i];
		const struct site *was;
		struct site *s;

		if (b->site == NULL || b->section == NULL ||
		    sites.count == SITES_MAX)
			continue;
		was = find_site(tr, b->site);
		if (was == NULL && map_get(&sums, b->section) == NULL)
			continue;
		s = array_push(&sites, &a);
		*s = was != NULL ? *was : (struct site){ 0 };
		s->name = b->site;
		count_site(s, b, sum_of(&sums, b->section, &a), now_ms);
		route_watch_set(&s->watch, is_watched(t, b));
	}
	traffic_fini(tr);
	if (sites.count == 0)
		return;
	qsort(sites.v, sites.count, sizeof(*sites.v), by_name);
	for (uint32_t i = 0; i < sites.count; i++)
		sites.v[i].name = arena_strdup(&tr->arena, sites.v[i].name);
	tr->sites.v =
		arena_dup(&tr->arena, sites.v, sites.count * sizeof(*sites.v));
	tr->sites.count = sites.count;
}

void
traffic_reloaded(struct traffic *tr)
{
	for (uint32_t i = 0; i < tr->sites.count; i++)
		tr->sites.v[i].last = (struct counters){ 0 };
}

void
traffic_describe(const struct traffic *tr, struct arena *a,
		 struct proxy_news *ret)
{
	for (uint32_t i = 0; i < tr->sites.count; i++) {
		const struct site *s = &tr->sites.v[i];
		struct route_traffic sum = {
			s->name, .failing_percent = s->failure.percent,
			.is_stalled = s->stall.is_stalled,
			.watch = route_watch_describe(&s->watch, a),
			.root_works = s->watch.has_root &&
				      s->watch.root_status / 100 == 2
		};
		int64_t latency_ms = 0;

		for (size_t k = 0; k < SLOTS; k++) {
			sum.requests += s->slots[k].requests;
			sum.errors += s->slots[k].errors;
			latency_ms += s->slots[k].latency_ms;
		}
		sum.latency_sum_ms = latency_ms > 0 ? (uint64_t)latency_ms : 0;
		if (sum.requests > 0)
			*array_push(&ret->traffic, a) = sum;
	}
}

void
traffic_fini(struct traffic *tr)
{
	arena_fini(&tr->arena);
	*tr = (struct traffic){ 0 };
}
