/*
 * config.h - a table as HAProxy's files, and the difference of two tables as
 * commands for its running worker. Pure.
 *
 * HAProxy cannot add a backend while it runs, so each worker has spare ones.
 * Access rules (guards) are lines in a map. Only other rules, new lists of
 * users, other settings and a lack of spares need a reload.
 */
#ifndef CORE_PROXY_CONFIG_H
#define CORE_PROXY_CONFIG_H

#include "core/proxy/table.h"

#define PROXY_SPARES 128 /* without guards, and as many with them */
#define PROXY_MAP "routes.map"
#define PROXY_PEERS "peers.map"
#define PROXY_NAMELESS "nameless.pem"
#define PROXY_CERTS "certs.list"
#define PROXY_TICKETS "tickets"

struct proxy_host {
	bool has_ipv6;
	bool only_loaded; /* leave out certificates that HAProxy may refuse */
	const char
		*mark;	/* a word, which the new worker shows in "show info" */
	bool is_former; /* it gets no ports; has_ipv6 must be false */
};
/* Returns name -> content for PROXY_DIR, without the certificates' own files.
 */
struct kvs proxy_files(const struct proxy_table *t, const struct proxy_host *h,
		       struct arena *a);
/* Records in t that a worker is running with those files. */
void proxy_reloaded(struct proxy_table *t, const struct proxy_host *h);

const char *proxy_server_text(const struct proxy_backend *b,
			      const struct proxy_gate *g, struct arena *a);
const char *proxy_ticket_key(const struct proxy_table *t, unsigned nth,
			     struct arena *a);

/* ---- change.c ------------------------------------------------------------ */

struct proxy_change {
	struct strings commands;
	struct strings retired; /* servers to delete, once they are idle */
};
/* Copies the known state of from's gates and certificates to t. */
void proxy_inherit(struct proxy_table *t, const struct proxy_table *from);
/* Returns whether the worker that was configured with the table "from" cannot
 * serve all of t. */
bool proxy_needs_reload(const struct proxy_table *t,
			const struct proxy_table *from);
/* Changes that worker as far as possible: routes whose backend it does not have
 * are closed. from may be t, when gates have opened. Certificates are left to
 * the caller. */
void proxy_change(struct proxy_table *t, const struct proxy_table *from,
		  struct arena *a, struct proxy_change *ret);
/* Returns whether this answer means that such a command succeeded. */
bool proxy_is_done(const char *answer);

/* Many load balancers send no name by SNI, and check no certificate. Returns
 * whether they get PROXY_NAMELESS, which the caller then has to write. */
bool proxy_takes_nameless(const struct proxy_table *t);

#endif
