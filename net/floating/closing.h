/* closing.h - ignores new TCP connections to an address that is about to move.
 */
#ifndef NET_FLOATING_CLOSING_H
#define NET_FLOATING_CLOSING_H

#include "net/floating/device.h"

/* The rules last until the returned socket is closed, so they end with the
 * daemon. Returns NULL if the kernel refuses that, as it does before 5.12. */
struct nl *closing_begin(const char *address_id,
			 const struct device_wish *wish);

#endif
