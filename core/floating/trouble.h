/* trouble.h - says what is wrong with a floating address. Each function returns
 * a sentence in a, or NULL. */
#ifndef CORE_FLOATING_TROUBLE_H
#define CORE_FLOATING_TROUBLE_H

#include "core/model/floating.h"

/* A host outside of the cluster has it. */
const char *floating_conflict(const struct floating *f, struct arena *a);
/* No working node has it. */
const char *floating_outage(const struct floating *f, struct arena *a);
/* The gravest of these, or the failure of its hook. */
const char *floating_trouble(const struct floating *f, struct arena *a);
/* "h2 is down; h3 is drained" */
const char *floating_reasons(const struct floating *f, struct arena *a);

/* Returns the ID of a candidate that is down, or NULL. Without its daemon, it
 * may still have the address. */
const char *floating_silent(const struct floating *f);

#endif
