/*
 * cron.h - schedules in the syntax of crontab(5): five fields, or six with the
 * second first; "@daily" and the like; "@every 90s". Times are in seconds since
 * 1970.
 *
 * Where clocks change, a time that does not exist is due at the end of the gap,
 * and a repeated time is due only the first time. A schedule for all hours
 * follows real time instead.
 */
#ifndef CORE_CALENDAR_CRON_H
#define CORE_CALENDAR_CRON_H

#include "core/calendar/zone.h"

#define CRON_TEXT_MAX 1000
#define CRON_NEVER INT64_MAX

enum cron_field {
	CRON_SECOND,
	CRON_MINUTE,
	CRON_HOUR,
	CRON_DAY,
	CRON_MONTH,
	CRON_WEEKDAY, /* 0: Sunday */
	CRON_FIELDS,
};

struct cron {
	uint64_t bits[CRON_FIELDS]; /* one for each value that matches */
	bool either_day;	    /* day and weekday are both given */
	int64_t every_s;	    /* if not 0: at its multiples, instead */
};

/* Fails with -EINVAL, and names the field that is wrong. */
int cron_parse(const char *text, struct cron *ret, struct err *e);

/* Returns the first due time after after_s; CRON_NEVER if that is after
 * DATE_END_S. z is NULL for UTC. */
int64_t cron_next(const struct cron *c, const struct zone *z, int64_t after_s);
/* Returns the last due time until until_s. first_s is a due time, and not after
 * until_s. */
int64_t cron_last(const struct cron *c, const struct zone *z, int64_t first_s,
		  int64_t until_s);

#endif
