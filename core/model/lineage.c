/* lineage.c - see lineage.h. */
#include "core/model/lineage.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/base/str.h"

#define ID_DIGITS 8
#define COUNT_DIGITS 12
#define COUNT_MAX ((UINT64_C(1) << 4 * COUNT_DIGITS) - 1)
/* Being copied adds 1 to the count. Writes raise it to a multiple of this. */
#define WRITE_STEP 65536

struct history {
	uint64_t incarnation;
	struct period {
		uint64_t id, count;
	} periods[LINEAGE_PERIODS_MAX];
	size_t length; /* 0: there is no lineage */
};

/* Returns 0 if the text does not begin with such a number. */
static uint64_t
take_number(const char **text, size_t digits_max)
{
	const char *begin = *text;
	const size_t len = strspn(begin, "0123456789abcdef");

	*text += len;
	return len > 0 && len <= digits_max ? strtoull(begin, NULL, 16) : 0;
}

static struct history
parse(const char *lineage)
{
	const char *text = str_or(lineage, "");
	struct history h = { .incarnation = take_number(&text, ID_DIGITS) };

	while (*text == '_' && h.length < LINEAGE_PERIODS_MAX) {
		struct period *p = &h.periods[h.length++];

		text++;
		p->id = take_number(&text, ID_DIGITS);
		if (p->id == 0 || *text++ != '-')
			return (struct history){ 0 };
		p->count = take_number(&text, COUNT_DIGITS);
		if (p->count == 0)
			return (struct history){ 0 };
	}
	if (*text != '\0' || h.incarnation == 0 || h.length == 0)
		return (struct history){ 0 };
	return h;
}

static const char *
print(const struct history *h, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };

	buf_printf(&text, "%llx", (unsigned long long)h->incarnation);
	for (size_t i = 0; i < h->length; i++)
		buf_printf(&text, "_%llx-%llx",
			   (unsigned long long)h->periods[i].id,
			   (unsigned long long)h->periods[i].count);
	return arena_strdup(a, buf_cstr(&text));
}

/* Returns h's count in a period, or 0 if h does not include that period. */
static uint64_t
count_in(const struct history *h, uint64_t period)
{
	for (size_t i = 0; i < h->length; i++)
		if (h->periods[i].id == period)
			return h->periods[i].count;
	return 0;
}

static bool
contains(const struct history *x, const struct history *y)
{
	return count_in(x, y->periods[0].id) >= y->periods[0].count;
}

enum lineage_relation
lineage_compare(const char *x, const char *y)
{
	const struct history a = parse(x), b = parse(y);

	if (a.length == 0 || b.length == 0)
		return LINEAGE_FOREIGN;
	if (contains(&a, &b))
		return contains(&b, &a) ? LINEAGE_SAME : LINEAGE_DESCENDANT;
	if (contains(&b, &a))
		return LINEAGE_ANCESTOR;
	for (size_t i = 0; i < b.length; i++)
		if (count_in(&a, b.periods[i].id) != 0)
			return LINEAGE_DIVERGED;
	if (a.incarnation == b.incarnation &&
	    a.periods[LINEAGE_PERIODS_MAX - 1].count > b.periods[0].count)
		return LINEAGE_FAR_AHEAD;
	return LINEAGE_FOREIGN;
}

bool
lineage_continues(const char *x, const char *y)
{
	enum lineage_relation k;

	if (str_empty(y) || str_eq(x, y))
		return true;
	k = lineage_compare(x, y);
	return k == LINEAGE_SAME || k == LINEAGE_DESCENDANT ||
	       k == LINEAGE_FAR_AHEAD || !lineage_is_valid(y);
}

const char *
lineage_advance(const char *lineage, struct lineage_step step, struct arena *a)
{
	struct history h = parse(lineage);
	struct period *now = &h.periods[0];

	check(step.cause != 0);
	if (h.length == 0 && (step.period == 0 || step.incarnation == 0))
		return NULL;
	if (step.incarnation != 0)
		h.incarnation = step.incarnation;
	if (step.period != 0 && step.period != now->id) {
		memmove(now + 1, now, sizeof(h.periods) - sizeof(*now));
		h.length = min_u64(h.length + 1, LINEAGE_PERIODS_MAX);
		*now = (struct period){ step.period, now->count + 1 };
	}
	if (step.cause == LINEAGE_COPIED)
		now->count++;
	if (step.cause == LINEAGE_WRITTEN)
		now->count = (now->count / WRITE_STEP + 1) * WRITE_STEP;
	now->count = min_u64(now->count, COUNT_MAX);
	return print(&h, a);
}

const char *
lineage_keep_fork(const char *x, const char *y, struct arena *a)
{
	const struct history all = parse(x), other = parse(y);
	struct history kept = { .incarnation = all.incarnation };

	for (size_t i = 0; i < all.length; i++)
		if (i == 0 || count_in(&other, all.periods[i].id) != 0)
			kept.periods[kept.length++] = all.periods[i];
	return kept.length < all.length ? print(&kept, a) : x;
}

bool
lineage_is_news(const char *x, const char *y)
{
	const struct history a = parse(x), b = parse(y);

	return a.length > 0 && lineage_continues(x, y) &&
	       (a.incarnation != b.incarnation ||
		a.periods[0].id != b.periods[0].id ||
		a.periods[0].count / WRITE_STEP !=
			b.periods[0].count / WRITE_STEP);
}

bool
lineage_is_valid(const char *lineage)
{
	return parse(lineage).length > 0;
}

uint32_t
lineage_incarnation(const char *lineage)
{
	return (uint32_t)parse(lineage).incarnation;
}

uint32_t
lineage_id_of(const char *id)
{
	return (uint32_t)hash_add(HASH_BEGIN, id, strlen(id)) | 1;
}

uint32_t
cluster_incarnation(const struct cluster *c)
{
	return (uint32_t)c->incarnation ?: lineage_id_of(c->head.id);
}
