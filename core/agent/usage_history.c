/* usage_history.c - see usage_history.h. */
#include "core/agent/usage_history.h"

#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/base/str.h"

#define MINUTE_MS 60000
#define SPAN_MIN_MS 1000
#define BYTES_PER_KB 1024
#define TASK_ID_MAX 32

struct point {
	uint32_t cpu_ms;
	uint32_t memory_kb; /* 0: no sample */
};

struct service_history {
	struct list link;
	uint64_t minute; /* of its last sample */
	uint64_t sum_kb; /* of the samples that are being added */
	struct point points[USAGE_MINUTES]; /* a ring, by minute */
	char name[];
};

struct counter {
	char task_id[TASK_ID_MAX];
	uint64_t cpu_ms;
};

struct usage_history {
	uint64_t sampled_ms;
	uint64_t minute;		  /* of the newest points */
	uint64_t spans_ms[USAGE_MINUTES]; /* the time that each point covers */
	struct list services;
	size_t service_count;
	struct counter *counters; /* as of sampled_ms */
	size_t counter_count;
};

static struct service_history *
service_at(struct list *link)
{
	return container_of(link, struct service_history, link);
}

struct usage_history *
usage_history_new(uint64_t now_ms)
{
	struct usage_history *h = mem_new(sizeof(*h));

	h->sampled_ms = now_ms;
	h->minute = now_ms / MINUTE_MS;
	list_init(&h->services);
	return h;
}

void
usage_history_free(struct usage_history *h)
{
	if (h == NULL)
		return;
	list_each_safe (it, tmp, &h->services)
		mem_free(service_at(it));
	mem_free(h->counters);
	mem_free(h);
}

bool
usage_history_is_due(const struct usage_history *h, uint64_t now_ms)
{
	return now_ms / MINUTE_MS != h->sampled_ms / MINUTE_MS;
}

static struct service_history *
find(const struct usage_history *h, const char *name)
{
	list_each (it, &h->services)
		if (str_eq(service_at(it)->name, name))
			return service_at(it);
	return NULL;
}

/* Returns NULL if there are too many services. */
static struct service_history *
find_or_add(struct usage_history *h, const char *name)
{
	struct service_history *s = find(h, name);

	if (s != NULL || h->service_count == USAGE_SERVICES_MAX)
		return s;
	s = mem_new(sizeof(*s) + strlen(name) + 1);
	memcpy(s->name, name, strlen(name));
	list_append(&h->services, &s->link);
	h->service_count++;
	return s;
}

/* Clears the points of an hour ago, and forgets services that have no other. */
static void
begin_minute(struct usage_history *h)
{
	const size_t at = ++h->minute % USAGE_MINUTES;

	h->spans_ms[at] = 0;
	list_each_safe (it, tmp, &h->services) {
		struct service_history *s = service_at(it);

		s->points[at] = (struct point){ 0 };
		if (h->minute - s->minute < USAGE_MINUTES)
			continue;
		list_remove(it);
		mem_free(s);
		h->service_count--;
	}
}

static const struct counter *
counter_of(const struct usage_history *h, const char *task_id)
{
	for (size_t i = 0; i < h->counter_count; i++)
		if (str_eq(h->counters[i].task_id, task_id))
			return &h->counters[i];
	return NULL;
}

/* Returns the task's processor time in the last span_ms. For an older task
 * without a counter, as after a restart of the daemon, this is its mean. */
static uint64_t
used_ms(const struct usage_history *h, const struct usage_sample *t,
	uint64_t span_ms)
{
	const struct counter *last = counter_of(h, t->task_id);
	const uint64_t cpu_ms = t->cpu_ns / NS_PER_MS;

	if (last != NULL && last->cpu_ms <= cpu_ms)
		return cpu_ms - last->cpu_ms;
	if (t->age_ms <= (int64_t)span_ms)
		return cpu_ms;
	return cpu_ms * span_ms / (uint64_t)t->age_ms;
}

static void
add_sample(struct usage_history *h, const struct usage_sample *t,
	   uint64_t span_ms)
{
	struct service_history *s = find_or_add(h, t->service);
	struct point *p;

	if (s == NULL)
		return;
	s->minute = h->minute;
	s->sum_kb += max_u64(1, t->memory_bytes / BYTES_PER_KB);
	p = &s->points[h->minute % USAGE_MINUTES];
	p->cpu_ms = (uint32_t)min_u64(UINT32_MAX,
				      p->cpu_ms + used_ms(h, t, span_ms));
	p->memory_kb =
		(uint32_t)min_u64(UINT32_MAX, max_u64(p->memory_kb, s->sum_kb));
}

static void
keep_counters(struct usage_history *h, const struct usage_sample *v,
	      size_t count)
{
	h->counters =
		mem_resize(h->counters, (count + 1) * sizeof(*h->counters));
	h->counter_count = count;
	for (size_t i = 0; i < count; i++) {
		(void)snprintf(h->counters[i].task_id, TASK_ID_MAX, "%s",
			       v[i].task_id);
		h->counters[i].cpu_ms = v[i].cpu_ns / NS_PER_MS;
	}
}

void
usage_history_add(struct usage_history *h, uint64_t now_ms,
		  const struct usage_sample *v, size_t count)
{
	const uint64_t span_ms = now_ms - h->sampled_ms;

	check(now_ms >= h->sampled_ms);
	if (span_ms < SPAN_MIN_MS)
		return;
	/* A span counts for the minute in which it began. */
	while (h->minute < h->sampled_ms / MINUTE_MS)
		begin_minute(h);
	h->spans_ms[h->minute % USAGE_MINUTES] += span_ms;
	list_each (it, &h->services)
		service_at(it)->sum_kb = 0;
	for (size_t i = 0; i < count; i++)
		add_sample(h, &v[i], span_ms);
	keep_counters(h, v, count);
	h->sampled_ms = now_ms;
}

enum measure { MEASURE_CPU, MEASURE_MEMORY };

static void
put_points(const struct usage_history *h, const struct service_history *s,
	   enum measure measure, struct json *w)
{
	json_open(w, '[');
	for (size_t i = 1; i <= USAGE_MINUTES; i++) {
		const size_t at = (h->minute + i) % USAGE_MINUTES;

		if (s == NULL || s->points[at].memory_kb == 0)
			json_nil(w);
		else if (measure == MEASURE_CPU)
			json_u64(w, (uint64_t)s->points[at].cpu_ms * 1000 /
					    h->spans_ms[at]);
		else
			json_u64(w, (uint64_t)s->points[at].memory_kb *
					    BYTES_PER_KB);
	}
	json_close(w, ']');
}

void
usage_history_put(const struct usage_history *h, const char *service,
		  struct json *w)
{
	const struct service_history *s = find(h, service);

	json_open(w, '{');
	json_key(w, "MilliCPUs");
	put_points(h, s, MEASURE_CPU, w);
	json_key(w, "MemoryBytes");
	put_points(h, s, MEASURE_MEMORY, w);
	json_close(w, '}');
}
