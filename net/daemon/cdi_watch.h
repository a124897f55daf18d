/* cdi_watch.h - keeps the CDI devices in this node's description up to date. A
 * vendor's tool may write its files after the daemon has started. */
#ifndef NET_DAEMON_CDI_WATCH_H
#define NET_DAEMON_CDI_WATCH_H

#include "core/model/objects.h"

struct daemon;

/* Adds the devices to *description, now and at each check. It is borrowed
 * until the watch is closed. */
void cdi_watch_open(struct daemon *d, struct node_description *description);
/* Tells the node if a file has changed. */
void cdi_watch_check(struct daemon *d);
void cdi_watch_close(struct daemon *d);

#endif
