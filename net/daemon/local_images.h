/*
 * local_images.h - tells the node which images this host has, and removes the
 * spare ones at the node's request.
 */
#ifndef NET_DAEMON_LOCAL_IMAGES_H
#define NET_DAEMON_LOCAL_IMAGES_H

#include "core/node/supply/order.h"

struct daemon;

void local_images_report(struct daemon *d);
void local_images_drop(struct daemon *d, const struct supply_order *o);
void local_images_collect(struct daemon *d, const struct supply_order *o);

#endif
