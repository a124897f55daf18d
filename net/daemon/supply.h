/* supply.h - carries out the node's orders for secrets, configs and images. */
#ifndef NET_DAEMON_SUPPLY_H
#define NET_DAEMON_SUPPLY_H

#include "core/node/supply/order.h"

struct daemon;

void supply_carry_out(struct daemon *d, const struct supply_order *o);

#endif
