/* time_flag.c - parses points in time; see time_flag.h. */
#include "net/cli/time_flag.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"

#define DAYS_DIGITS_MAX 4

bool
time_flag_span(const char *text, int64_t *ret_ns)
{
	const size_t digits = strspn(text, "0123456789");
	int64_t days = 0;

	if (digits == 0 || digits > DAYS_DIGITS_MAX ||
	    !str_eq(text + digits, "d"))
		return duration_parse(text, ret_ns);
	for (size_t i = 0; i < digits; i++)
		days = days * 10 + (text[i] - '0');
	*ret_ns = days * 24 * 3600 * NS_PER_S;
	return true;
}

int
time_flag_param(struct cli *cli, const char *flag, const char *text,
		const char **ret, struct err *e)
{
	struct arena *a = &cli->arena;
	int64_t ns;

	*ret = NULL;
	if (*text == '\0')
		return 0;
	if (str_ends(text, "d") && time_flag_span(text, &ns))
		ns = cli->clock_ns(cli) - ns;
	else if (!time_parse_moment(text, cli->clock_ns(cli), &ns))
		return err_set(e, -EINVAL,
			       "invalid value for \"%s\": failed to parse "
			       "value as time or duration: \"%.100s\"",
			       flag, text);
	*ret = strspn(text, "0123456789.") == strlen(text)
		       ? text
		       : arena_printf(a, "%lld.%09lld",
				      (long long)(ns / NS_PER_S),
				      (long long)(ns % NS_PER_S));
	return 0;
}
