/* time_flag.c - parses points in time; see time_flag.h. */
#include "net/cli/time_flag.h"

#include <errno.h>
#include <string.h>

#include "core/base/time_text.h"

int
time_flag_param(struct cli *cli, const char *flag, const char *text,
		const char **ret, struct err *e)
{
	struct arena *a = &cli->arena;
	int64_t ns;

	*ret = NULL;
	if (*text == '\0')
		return 0;
	if (!time_parse_moment(text, cli->clock_ns(cli), &ns))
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
