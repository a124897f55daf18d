/* zone_rule.h - the rule that ends a zone's file: "CET-1CEST,M3.5.0,M10.5.0/3".
 * See RFC 8536, section 3.3. */
#ifndef CORE_CALENDAR_ZONE_RULE_H
#define CORE_CALENDAR_ZONE_RULE_H

#include "core/calendar/zone.h"

/* Returns false if the rule is malformed. */
bool zone_rule_span(const char *rule, int64_t at_s, struct zone_span *ret);

#endif
