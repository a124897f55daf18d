/* floating.h - carries out the node's orders for floating addresses, and
 * watches their links (core/floating/link.h). Without an address it has no
 * socket. */
#ifndef NET_FLOATING_FLOATING_H
#define NET_FLOATING_FLOATING_H

#include <ev.h>

#include "core/floating/link.h"

struct floating_io;
struct inbox;

/* *io is NULL at first, and again after the last order for the last address.
 * News go to the inbox. */
void floating_carry_out(struct floating_io **io, struct ev_loop *loop,
			struct inbox *inbox, const struct floating_order *o);
/* The host keeps its addresses. io may be NULL. */
void floating_close(struct floating_io *io);
/* Removes all floating addresses from the host. */
int floating_wipe(struct err *e);

#endif
