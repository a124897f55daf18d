/* rule.h - reads the rule of one of Traefik's routers. */
#ifndef CORE_COMPOSE_LABELS_RULE_H
#define CORE_COMPOSE_LABELS_RULE_H

#include "core/codec/type.h"

struct match {
	const char *host, *path; /* as written; path may be NULL */
};
struct matches {
	struct match *v;
	uint32_t count;
};

/* Returns the alternatives of a rule. Returns false unless it has only Host,
 * HostSNI, PathPrefix, &&, || and parentheses, and each alternative has one
 * host. */
bool rule_matches(const char *rule, struct arena *a, struct matches *ret);

#endif
