/* retention.c - the rules of "restic forget", applied in the order in which the
 * backups were made. restic sorts by time, and so deletes the newest backups
 * after a clock was ahead. */
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/protocol/backup/catalog.h"

#define DAY_NS (86400 * NS_PER_S)
#define IMAGES_KEPT_NS (215 * DAY_NS) /* BACKUP_KEEP_IMAGES */
#define GAP_MAX_NS (8 * DAY_NS)	      /* images are stored weekly */
#define EXPIRED_MAX 2000	      /* they become arguments */

/* The newest first. */
struct candidate {
	const char *id;
	int64_t time;
	bool is_kept;
};
struct candidates {
	struct candidate *v;
	uint32_t count;
};

static const struct rule {
	const char *flag;
	size_t len; /* of the part of RFC 3339 that names the period */
	bool is_week;
} rules[] = {
	{ "--keep-last=", 0, false },	 { "--keep-hourly=", 13, false },
	{ "--keep-daily=", 10, false },	 { "--keep-weekly=", 0, true },
	{ "--keep-monthly=", 7, false }, { "--keep-yearly=", 4, false },
};

static bool
share_period(const struct rule *r, int64_t x, int64_t y)
{
	char a[TIME_TEXT_MAX], b[TIME_TEXT_MAX];

	if (r->is_week) /* 1970 began three days after a Monday */
		return (x / DAY_NS + 3) / 7 == (y / DAY_NS + 3) / 7;
	time_format(x, a);
	time_format(y, b);
	return r->len > 0 && strncmp(a, b, r->len) == 0;
}

/* A rule whose count is not exhausted also keeps the oldest backup. */
static void
keep_periods(struct candidates all, const struct rule *r, uint64_t count)
{
	for (uint32_t i = 0; i < all.count && count > 0; i++) {
		if (i > 0 && i + 1 < all.count &&
		    share_period(r, all.v[i].time, all.v[i - 1].time))
			continue;
		all.v[i].is_kept = true;
		count--;
	}
}

/* A clock that jumps ages them by one gap at most. */
static void
keep_images(struct candidates all)
{
	int64_t age = 0;

	for (uint32_t i = 1; i < all.count && age <= IMAGES_KEPT_NS; i++) {
		const int64_t gap = all.v[i - 1].time - all.v[i].time;

		all.v[i].is_kept = true;
		age += gap > 0 ? (int64_t)min_u64(gap, GAP_MAX_NS) : 0;
	}
}

/* Returns false for a flag of a later release. */
static bool
apply(struct candidates all, const char *flag)
{
	uint64_t count;

	if (str_eq(flag, BACKUP_KEEP_IMAGES)) {
		keep_images(all);
		return true;
	}
	for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
		if (!str_starts(flag, rules[i].flag) ||
		    !str_to_u64(flag + strlen(rules[i].flag), &count))
			continue;
		keep_periods(all, &rules[i], count);
		return true;
	}
	return str_starts(flag, "--tag=");
}

struct strings
catalog_expired(const struct catalog *c, int64_t time, uint64_t size_bytes,
		struct arena *a)
{
	const struct backup_order *o = c->order;
	struct candidates all = { 0 };
	struct strings ret = { 0 };

	if (o->forget.count == 0 ||
	    backup_has_shrunk(o->size_bytes, size_bytes))
		return ret;
	*array_push(&all, a) = (struct candidate){ NULL, time, true };
	for (uint32_t i = c->backups.count; i > 0; i--) {
		const struct backup_snapshot *s = &c->backups.v[i - 1];

		if (catalog_is_own(c, s) && (o->kind == BACKUP_OF_IMAGE ||
					     strings_has(&s->tags, o->tag)))
			*array_push(&all, a) =
				(struct candidate){ s->id, s->time, false };
	}
	for (uint32_t i = 0; i < o->forget.count; i++)
		if (!apply(all, str_or(o->forget.v[i], "")))
			return ret;
	for (uint32_t i = 0; i < all.count && ret.count < EXPIRED_MAX; i++)
		if (!all.v[i].is_kept)
			*array_push(&ret, a) = all.v[i].id;
	return ret;
}
