/* about.h - the container metadata in the messages of a log driver. */
#ifndef EXEC_LOG_ABOUT_H
#define EXEC_LOG_ABOUT_H

#include "exec/log/format.h"
#include "exec/oci/order.h"

/* Expands the driver's tag, and selects labels and variables by its options.
 * Everything is in a or belongs to o and d. */
int log_about_read(const struct order *o, const struct driver *d,
		   struct arena *a, struct log_about *ret, struct err *e);

#endif
