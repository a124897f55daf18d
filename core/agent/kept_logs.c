/* kept_logs.c - see kept_logs.h. */
#include "core/agent/kept_logs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/disk_space.h"

#define SERVICE_MAX 255 /* of a file's name */
#define NAME_WORDS 6

/* ---- names --------------------------------------------------------------- */

bool
kept_logs_is_service(const char *name)
{
	return !str_empty(name) && name[0] != '.' &&
	       strlen(name) <= SERVICE_MAX && strchr(name, '/') == NULL;
}

void
kept_log_name(const struct kept_log *k, char ret[KEPT_LOG_NAME_MAX])
{
	snprintf(ret, KEPT_LOG_NAME_MAX, "%s.%llu.%s.%lld.%lld.%llu.gz",
		 k->service_id, (unsigned long long)k->slot, k->task_id,
		 (long long)k->first_ns, (long long)k->last_ns,
		 (unsigned long long)k->lines);
}

bool
kept_log_parse(const char *name, struct kept_log *ret)
{
	char copy[KEPT_LOG_NAME_MAX], *word[NAME_WORDS], *at = copy;
	struct kept_log k = { 0 };

	if (strlen(name) >= sizeof(copy))
		return false;
	memcpy(copy, name, strlen(name) + 1);
	for (size_t i = 0; i < NAME_WORDS; i++) {
		word[i] = at;
		at = strchr(at, '.');
		if (at == NULL)
			return false;
		*at++ = '\0';
	}
	if (!id_valid(word[0]) || !str_to_u64(word[1], &k.slot) ||
	    !id_valid(word[2]) || !str_to_i64(word[3], &k.first_ns) ||
	    !str_to_i64(word[4], &k.last_ns) || !str_to_u64(word[5], &k.lines))
		return false;
	memcpy(k.service_id, word[0], sizeof(k.service_id));
	memcpy(k.task_id, word[2], sizeof(k.task_id));
	kept_log_name(&k, copy);
	if (!str_eq(copy, name))
		return false;
	*ret = k;
	return true;
}

/* ---- reading ------------------------------------------------------------- */

static int
compare(int64_t a, int64_t b, const struct kept_log *x,
	const struct kept_log *y)
{
	return a != b ? (a < b ? -1 : 1) : strcmp(x->task_id, y->task_id);
}

static int
by_first(const void *x, const void *y)
{
	const struct kept_log *a = x, *b = y;

	return compare(a->first_ns, b->first_ns, a, b);
}

static int
by_newest_last(const void *x, const void *y)
{
	const struct kept_log *a = x, *b = y;

	return compare(b->last_ns, a->last_ns, b, a);
}

static bool
is_within(const struct kept_filter *filter, const struct kept_log *k)
{
	return (filter->since_ns == 0 || k->last_ns >= filter->since_ns) &&
	       (filter->until_ns == 0 || k->first_ns <= filter->until_ns);
}

size_t
kept_logs_select(const struct kept_filter *filter, struct kept_log *v,
		 size_t count)
{
	uint64_t left = filter->tail < 0 ? UINT64_MAX : (uint64_t)filter->tail;
	size_t chosen = 0;

	if (count == 0)
		return 0;
	qsort(v, count, sizeof(*v), by_newest_last);
	for (size_t i = 0; i < count && left > 0; i++) {
		if (!is_within(filter, &v[i]))
			continue;
		v[i].skip = v[i].lines - min_u64(v[i].lines, left);
		if (filter->tail >= 0)
			left -= v[i].lines - v[i].skip;
		v[chosen++] = v[i];
	}
	kept_logs_sort(v, chosen);
	return chosen;
}

void
kept_logs_sort(struct kept_log *v, size_t count)
{
	if (count > 1)
		qsort(v, count, sizeof(*v), by_first);
}

/* ---- giving way ---------------------------------------------------------- */

/* A log, and the bytes that its service uses for this log and all newer
 * ones. */
struct ranked {
	struct kept_log log;
	uint64_t behind; /* UINT64_MAX: it is too old */
};

static int
by_service_newest_first(const void *x, const void *y)
{
	const struct kept_log *a = x, *b = y;

	if (a->service != b->service)
		return a->service < b->service ? -1 : 1;
	return a->kept_s != b->kept_s ? compare(b->kept_s, a->kept_s, b, a)
				      : by_newest_last(a, b);
}

static int
by_readiness_to_go(const void *x, const void *y)
{
	const struct ranked *a = x, *b = y;

	if (a->behind != b->behind)
		return a->behind > b->behind ? -1 : 1;
	return compare(a->log.kept_s, b->log.kept_s, &a->log, &b->log);
}

static bool
is_too_old(const struct kept_log *k, int64_t now_s)
{
	return k->kept_s < now_s - KEPT_LOG_AGE_S;
}

/* Sorts v into the order in which the logs go. */
static void
rank(struct kept_log *v, size_t count, int64_t now_s)
{
	struct ranked *all = mem_new_array(count, sizeof(*all));
	uint64_t sum = 0;

	qsort(v, count, sizeof(*v), by_service_newest_first);
	for (size_t i = 0; i < count; i++) {
		if (i > 0 && v[i].service != v[i - 1].service)
			sum = 0;
		sum += max_u64(v[i].bytes, 1);
		all[i].log = v[i];
		all[i].behind = is_too_old(&v[i], now_s) ? UINT64_MAX : sum;
	}
	qsort(all, count, sizeof(*all), by_readiness_to_go);
	for (size_t i = 0; i < count; i++)
		v[i] = all[i].log;
	mem_free(all);
}

size_t
kept_logs_expire(const struct disk_space *disk, int64_t now_s,
		 struct kept_log *v, size_t count)
{
	uint64_t budget = KEPT_LOGS_BYTES_MAX, sum = 0, freed = 0, must_free;
	uint64_t must_go = disk_inodes_to_free(disk);
	size_t gone = 0;

	if (count == 0)
		return 0;
	if (disk->total_bytes > 0)
		budget = min_u64(budget,
				 disk->total_bytes / 100 * KEPT_LOGS_PERCENT);
	for (size_t i = 0; i < count; i++)
		sum += v[i].bytes;
	must_free =
		max_u64(sum - min_u64(sum, budget), disk_bytes_to_free(disk));
	must_go = max_u64(must_go, count - min_u64(count, KEPT_LOGS_MAX));
	rank(v, count, now_s);
	while (gone < count && (is_too_old(&v[gone], now_s) ||
				freed < must_free || gone < must_go))
		freed += v[gone++].bytes;
	return gone;
}
