/* pump.h - passes data between two sockets, in both directions simultaneously.
 */
#ifndef NET_SOCKET_PUMP_H
#define NET_SOCKET_PUMP_H

#include <stddef.h>

/* Sends the first len bytes to b before those of a. Returns when both
 * directions have ended, also because one side has gone away. Closes neither.
 */
void pump(int a, int b, const void *first, size_t len);

#endif
