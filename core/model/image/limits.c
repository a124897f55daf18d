/* limits.c - see limits.h. */
#include "core/model/image/limits.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"

/* Returns the length of "high=85%" or "high=85" at text, or 0. */
static size_t
read_percent(const char *text, const char *name, unsigned *ret)
{
	size_t at = strlen(name), digits;
	unsigned value = 0;

	if (!str_starts(text, name))
		return 0;
	digits = strspn(text + at, "0123456789");
	if (digits == 0 || digits > 2)
		return 0;
	while (digits-- > 0)
		value = 10 * value + (unsigned)(text[at++] - '0');
	at += text[at] == '%';
	if (text[at] != ',' && text[at] != '\0')
		return 0;
	*ret = value;
	return at;
}

int
image_limits_parse(const char *text, struct image_limits *ret, struct err *e)
{
	struct image_limits limits = { .high = 85, .low = 75 };
	const char *at = text;
	size_t len;

	if (str_eq(text, "off")) {
		*ret = (struct image_limits){ 0 };
		return 0;
	}
	for (;; at++) {
		len = read_percent(at, "high=", &limits.high);
		if (len == 0)
			len = read_percent(at, "low=", &limits.low);
		at += len;
		if (len == 0 || *at != ',')
			break;
	}
	if (len == 0 || *at != '\0' || limits.low == 0)
		return err_set(e, -EINVAL,
			       "invalid limits \"%.60s\" for images on disks: "
			       "want for example high=85%%,low=75%%, or off",
			       text);
	if (limits.low >= limits.high)
		return err_set(e, -EINVAL,
			       "invalid limits \"%.60s\" for images on disks: "
			       "low (%u%%) must be below high (%u%%)",
			       text, limits.low, limits.high);
	*ret = limits;
	return 0;
}

int
image_limits_check(const char *text, struct err *e)
{
	struct image_limits ignored;

	return image_limits_parse(text, &ignored, e);
}
