/* trouble.h - describes what is wrong with a floating address. Each function
 * returns a sentence in a, or NULL. */
#ifndef CORE_FLOATING_TROUBLE_H
#define CORE_FLOATING_TROUBLE_H

#include "core/model/floating.h"

/* Reports that a host outside the cluster has the address. */
const char *floating_conflict(const struct floating *f, struct arena *a);
/* Reports that no working node has the address. */
const char *floating_outage(const struct floating *f, struct arena *a);
/* Reports the most severe of these, or else the failure of the address's
 * hook. */
const char *floating_trouble(const struct floating *f, struct arena *a);
/* "h2 is down; h3 is drained" */
const char *floating_reasons(const struct floating *f, struct arena *a);

/* Returns the ID of a candidate that is down, or NULL. Such a host may still
 * hold the address although its daemon is not running. */
const char *floating_silent(const struct floating *f);

#endif
