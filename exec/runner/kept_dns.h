/*
 * kept_dns.h - a container's shim keeps its DNS sockets open. So queries wait
 * in them while the daemon restarts; a lost query would cost its client 5 s.
 *
 * dir is RUN/tasks/ID, and fds are the sockets for UDP and TCP. Both functions
 * may be called from any thread. Shims of older releases keep nothing.
 */
#ifndef EXEC_RUNNER_KEPT_DNS_H
#define EXEC_RUNNER_KEPT_DNS_H

#include <stdbool.h>

/* Borrows fds, and does not wait. */
void kept_dns_put(const char *dir, const int fds[2]);
/* Returns false if the shim has none, or does not answer soon. */
bool kept_dns_get(const char *dir, int ret_fds[2]);

#endif
