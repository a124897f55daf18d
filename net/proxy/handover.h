/*
 * handover.h - starts the HAProxy of a successor (core/proxy/successor.c) with
 * the listening sockets of the one that serves. Both then accept from the same
 * queues, so no connection is refused or reset when one of them exits.
 */
#ifndef NET_PROXY_HANDOVER_H
#define NET_PROXY_HANDOVER_H

#include "core/proxy/table.h"

/* Serves t from the successor that it names, too. from is PROXY_DIR of the
 * proxy. Blocks until the successor serves; ret is in a, and has any failure.
 */
void handover_run(int from, const struct proxy_table *t, struct arena *a,
		  struct proxy_report *ret);

/* Takes the ports from the previous proxy that t names, and gives it the rules
 * of t for its last requests. Kills it if that fails. */
void handover_end(const struct proxy_table *t, struct arena *a);

/* Returns HAProxy's version in an answer to "show info", or NULL. */
const char *handover_version(const char *info, struct arena *a);

/* "swarm proxy-successor COMMAND...", in the successor's container: executes
 * the command when handover_run() is ready for it. */
int handover_main(int argc, char **argv);

#endif
