/* time_flag.h - points in time on the command line: --since, --until. */
#ifndef NET_CLI_TIME_FLAG_H
#define NET_CLI_TIME_FLAG_H

#include "net/cli/command.h"

/*
 * Converts a time for the API. text is a duration before now ("42m", "7d"), a
 * date
 * ("2013-01-02T13:23:37Z" or shorter forms, by default in UTC), or seconds
 * since 1970 with an optional fraction. *ret is SECONDS.NANOSECONDS, in the
 * arena, or NULL if text is "".
 */
int time_flag_param(struct cli *cli, const char *flag, const char *text,
		    const char **ret, struct err *e);
/* Reads a duration, which may also be a number of days: "90d". */
bool time_flag_span(const char *text, int64_t *ret_ns);

#endif
