/* proxy_thread.h - runs net/proxy/driver.h, from the node's first order on. */
#ifndef NET_DAEMON_PROXY_THREAD_H
#define NET_DAEMON_PROXY_THREAD_H

#include "core/proxy/base.h"

struct daemon;

/* Copies the order, and takes over its base. It replaces one that the thread
 * has not begun. */
void proxy_thread_order(struct daemon *d, const struct proxy_parcel *p);
void proxy_thread_close(struct daemon *d);

#endif
