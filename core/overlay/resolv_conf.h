/* resolv_conf.h - reads the text of a resolv.conf(5). */
#ifndef CORE_OVERLAY_RESOLV_CONF_H
#define CORE_OVERLAY_RESOLV_CONF_H

#include "core/base/arena.h"
#include "core/codec/strings.h"

struct resolv_conf {
	struct strings nameservers;
	struct strings search; /* of the last line "search" or "domain" */
	struct strings options;
};

/* The result is in a. Unknown lines are skipped. */
struct resolv_conf resolv_conf_read(const char *text, struct arena *a);

#endif
