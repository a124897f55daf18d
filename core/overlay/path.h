/* path.h - evaluates the network path to another node from the echo replies.
 * Each round sends one small request and one of the network's full size.
 * Pure. */
#ifndef CORE_OVERLAY_PATH_H
#define CORE_OVERLAY_PATH_H

#include "core/base/ip.h"

enum path_state {
	PATH_GOOD,
	PATH_LOSSY,  /* it repeatedly loses packets */
	PATH_NARROW, /* only the small packets get through */
	PATH_CUT,
};

struct path_flaw {
	struct ip balancer; /* of that node, on the ingress network */
	enum path_state state;
};

/* Begins as zeros. */
struct path {
	unsigned misses;       /* rounds since the last answer */
	unsigned large_misses; /* answered rounds since the last large answer */
	uint32_t losses;       /* a bit for each of the latest requests */
	bool is_lossy;
};

void path_note_round(struct path *p, bool has_small, bool has_large);
enum path_state path_state(const struct path *p);
/* Returns whether the next round may wait. */
bool path_is_calm(const struct path *p);

#endif
