/* guard_labels.h - the labels that limit access. A misplaced or misspelt
 * label would leave the access open, so it is refused. */
#ifndef CORE_API_GUARD_LABELS_H
#define CORE_API_GUARD_LABELS_H

#include "core/base/err.h"
#include "core/model/objects.h"

/* Fails with -EINVAL. A mistake that from already has is accepted, so that the
 * service can still be updated; it is reported as a problem instead. from may
 * be NULL. */
int guard_labels_check(const struct service_spec *from,
		       const struct service_spec *spec, struct err *e);

#endif
