/* zone.c - see zone.h. */
#include "core/calendar/zone.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/date.h"
#include "core/base/str.h"
#include "core/calendar/zone_rule.h"
#include "core/codec/fields.h"

#define HEAD_LEN 44
#define KIND_LEN 6 /* a local time type: offset, summer or not, name */
#define RULE_MAX 100
#define OFFSET_MAX_S (26 * 3600)
#define NAME_CHARS                                                             \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+-/"

/* clang-format off */
#define THIS struct zone_change
LOCAL_TYPE(zone_change, "ZoneChange",
	I64(at_s, "At", 1, 0),
	I64(offset_s, "Offset", 2, 0));
#undef THIS

#define THIS struct zone
TYPE(zone, "Zone",
	STRING(name, "Name", 1, 0),
	I64(offset_s, "Offset", 2, 0),
	LIST(changes, "Changes", 3, 0, zone_change),
	STRING(rule, "Rule", 4, 0));
#undef THIS
/* clang-format on */

bool
zone_is_name(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= ZONE_NAME_MAX && name[0] != '/' &&
	       strspn(name, NAME_CHARS) == len;
}

/* ---- reading ------------------------------------------------------------- */

/* A file has two of these, with times of 4 and of 8 bytes. */
struct block {
	const uint8_t *times, *kind_of, *kinds;
	uint64_t time_count, kind_count, leap_count;
};

static uint64_t
number_at(const uint8_t *p, size_t len)
{
	uint64_t n = 0;

	for (size_t i = 0; i < len; i++)
		n = n << 8 | p[i];
	return n;
}

static bool
take_block(struct bytes *rest, size_t time_len, struct block *ret)
{
	const uint8_t *p = rest->p;
	uint64_t len;

	if (rest->len < HEAD_LEN || memcmp(p, "TZif", 4) != 0 || p[4] < '2')
		return false;
	ret->leap_count = number_at(p + 28, 4);
	ret->time_count = number_at(p + 32, 4);
	ret->kind_count = number_at(p + 36, 4);
	len = HEAD_LEN + ret->time_count * (time_len + 1) +
	      ret->kind_count * KIND_LEN + number_at(p + 40, 4) +
	      ret->leap_count * (time_len + 4) + number_at(p + 24, 4) +
	      number_at(p + 20, 4);
	if (len > rest->len)
		return false;
	ret->times = p + HEAD_LEN;
	ret->kind_of = ret->times + ret->time_count * time_len;
	ret->kinds = ret->kind_of + ret->time_count;
	*rest = (struct bytes){ p + len, rest->len - len };
	return true;
}

static bool
read_offset(const struct block *b, uint8_t kind, int64_t *ret_s)
{
	if (kind >= b->kind_count)
		return false;
	*ret_s = (int32_t)number_at(b->kinds + (size_t)kind * KIND_LEN, 4);
	return llabs(*ret_s) <= OFFSET_MAX_S;
}

static bool
read_changes(const struct block *b, int64_t since_s, struct arena *a,
	     struct zone *z)
{
	int64_t before_s = INT64_MIN;

	if (!read_offset(b, 0, &z->offset_s))
		return false;
	for (uint64_t i = 0; i < b->time_count; i++) {
		struct zone_change c = { .at_s = (int64_t)number_at(
						 b->times + 8 * i, 8) };

		if (c.at_s <= before_s || c.at_s > DATE_END_S ||
		    !read_offset(b, b->kind_of[i], &c.offset_s))
			return false;
		before_s = c.at_s;
		if (c.at_s <= since_s)
			z->offset_s = c.offset_s;
		else
			*array_push(&z->changes, a) = c;
	}
	return true;
}

static bool
read_rule(struct bytes rest, struct arena *a, struct zone *z)
{
	struct zone_span unused;

	if (rest.len < 2 || rest.len > RULE_MAX || rest.p[0] != '\n' ||
	    rest.p[rest.len - 1] != '\n')
		return false;
	z->rule = arena_strndup(a, (const char *)rest.p + 1, rest.len - 2);
	return str_empty(z->rule) || zone_rule_span(z->rule, 0, &unused);
}

/* Many files list the changes until 2037, although the rule has them. */
static void
drop_implied(struct zone *z, int64_t since_s)
{
	for (; z->changes.count > 0; z->changes.count--) {
		const struct zone_change *last =
			&z->changes.v[z->changes.count - 1];
		struct zone_change before = { since_s, z->offset_s };
		struct zone_span span;

		if (z->changes.count > 1)
			before = last[-1];
		if (!zone_rule_span(z->rule, before.at_s, &span) ||
		    span.offset_s != before.offset_s ||
		    span.until_s < last->at_s)
			return;
	}
	if (!str_empty(z->rule))
		z->offset_s = 0; /* unused, and would change twice a year */
}

int
zone_read(struct bytes file, int64_t since_s, struct arena *a, struct zone *ret,
	  struct err *e)
{
	struct zone z = { 0 };
	struct block b;

	if (!take_block(&file, 4, &b) || !take_block(&file, 8, &b) ||
	    !read_changes(&b, since_s, a, &z) || !read_rule(file, a, &z))
		return err_set(e, -EINVAL, "its file is not a time zone file");
	if (b.leap_count > 0)
		return err_set(e, -EINVAL,
			       "the zone includes leap seconds, which are not "
			       "supported");
	drop_implied(&z, since_s);
	*ret = z;
	return 0;
}

/* ---- using --------------------------------------------------------------- */

struct zone_span
zone_span_at(const struct zone *z, int64_t at_s)
{
	struct zone_span ret = { INT64_MIN, INT64_MAX, 0 }, ruled;

	if (z == NULL)
		return ret;
	ret.offset_s = z->offset_s;
	for (uint32_t i = 0; i < z->changes.count; i++) {
		const struct zone_change *c = &z->changes.v[i];

		if (c->at_s > at_s) {
			ret.until_s = c->at_s;
			return ret;
		}
		ret.from_s = c->at_s;
		ret.offset_s = c->offset_s;
	}
	if (!zone_rule_span(str_or(z->rule, ""), at_s, &ruled))
		return ret;
	if (ruled.from_s < ret.from_s)
		ruled.from_s = ret.from_s;
	return ruled;
}

void
zone_format(const struct zone *z, int64_t at_s, char ret[TIME_TEXT_MAX])
{
	int64_t minutes = zone_span_at(z, at_s).offset_s / 60;
	size_t len;

	time_format((at_s + minutes * 60) * NS_PER_S, ret);
	len = strlen(ret) - 1; /* without the Z */
	if (minutes != 0)
		snprintf(ret + len, TIME_TEXT_MAX - len, "%c%02d:%02d",
			 minutes < 0 ? '-' : '+', (int)(llabs(minutes) / 60),
			 (int)(llabs(minutes) % 60));
}
