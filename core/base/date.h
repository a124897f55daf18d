/* date.h - the Gregorian calendar, for the years from 0 on. Days count from 1
 * January 1970. */
#ifndef CORE_BASE_DATE_H
#define CORE_BASE_DATE_H

#include "core/base/base.h"

#define S_PER_DAY 86400
/* The year 2255. A 64-bit count of nanoseconds overflows soon after it. */
#define DATE_END_S INT64_C(9000000000)

struct date {
	int64_t year, month, day; /* month and day from 1 */
};

/* These two count in eras of 400 years that begin on 1 March, so that a leap
 * day is the last day of its year. */
static inline int64_t
date_to_days(struct date d)
{
	int64_t y = d.month <= 2 ? d.year - 1 : d.year;
	int64_t era = y / 400, of_era = y % 400;
	int64_t of_year = (153 * (d.month + (d.month > 2 ? -3 : 9)) + 2) / 5;

	of_year += d.day - 1;
	return era * 146097 + of_era * 365 + of_era / 4 - of_era / 100 +
	       of_year - 719468;
}

static inline struct date
date_of_days(int64_t days)
{
	int64_t z = days + 719468;
	int64_t era = z / 146097, doe = z % 146097;
	int64_t yoe = (doe - doe / 1460 + doe / 36524 - doe / 146096) / 365;
	int64_t doy = doe - (365 * yoe + yoe / 4 - yoe / 100);
	int64_t mp = (5 * doy + 2) / 153, month = mp < 10 ? mp + 3 : mp - 9;

	return (struct date){ yoe + era * 400 + (month <= 2), month,
			      doy - (153 * mp + 2) / 5 + 1 };
}

static inline int64_t
date_month_len(int64_t year, int64_t month)
{
	static const uint8_t days[] = { 31, 28, 31, 30, 31, 30,
					31, 31, 30, 31, 30, 31 };
	bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;

	return days[month - 1] + (month == 2 && leap);
}

/* Returns 0 for Sunday. */
static inline int64_t
date_weekday(int64_t days)
{
	return (days % 7 + 11) % 7;
}

#endif
