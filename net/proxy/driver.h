/*
 * driver.h - keeps this node's HAProxy in sync with the node's orders. It
 * blocks, so it runs on a thread. HAProxy keeps serving without it.
 */
#ifndef NET_PROXY_DRIVER_H
#define NET_PROXY_DRIVER_H

#include "core/proxy/table.h"
#include "core/proxy/base.h"

struct proxy_driver;

struct proxy_driver *proxy_driver_new(void);
void proxy_driver_free(struct proxy_driver *d);
/* Takes over the reference to the base. */
void proxy_driver_order(struct proxy_driver *d, struct proxy_parcel order);
/* Returns when to call it again, or UINT64_MAX. ret is valid until a is freed
 * or the next call; it has no task_id if there is nothing to report. */
uint64_t proxy_driver_step(struct proxy_driver *d, struct arena *a,
			   struct proxy_report *ret);

#endif
