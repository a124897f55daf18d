/*
 * table_impl.h - how a table is made. Its layout is a table without tasks. That
 * takes most of the work and never changes, so successive tables share it.
 */
#ifndef CORE_PROXY_TABLE_IMPL_H
#define CORE_PROXY_TABLE_IMPL_H

#include "core/proxy/table.h"

/* ---- layout.c ------------------------------------------------------------ */

struct routed {
	const struct proxy_service *s;
	uint32_t number; /* below service_count */
	struct route_specs ports;
	const char *dropped;
};

/* Fills in a layout that has its order and base. Returns false if they are
 * invalid. */
bool table_lay_out(struct proxy_table *t);
/* Returns a hash of the bytes that only the cluster can compute. */
const char *table_name(struct proxy_table *t, const void *p, size_t len);
/* Returns the entry that has the key already, if there is one. */
struct proxy_entry *table_add_entry(struct proxy_table *t, const char *key,
				    const struct proxy_backend *to,
				    const char *text);

/* ---- guards.c: all results are in the table's arena ---------------------- */

#define GUARDS_FIELD_MAX 8192 /* HAProxy cuts the lines of maps at 16 KiB */

/* The external data that the access rules of a route need. Each may be NULL. */
struct guards {
	const char *users;   /* the name of their list */
	const char *dropped; /* "NAME,NAME": identity headers */
	const char *ask;     /* names the entry for forward auth */
	const struct route_maintenance *maintenance;
};

/* Comes before the others. */
void guards_add_peers(struct proxy_table *t);
/* Returns the name of the secret's users, or NULL if it has none. */
const char *guards_add_users(struct proxy_table *t, const char *secret);
/* Returns the fields of r's line that follow the flags; empty without guards.
 */
const char *guards_fields(struct proxy_table *t, const struct route_spec *r,
			  const struct guards *g);
/* Notes how a route spells its path. */
void guards_add_spelling(struct proxy_table *t, const struct route_spec *r);
/* Returns r without the settings that are in its line of the map. */
struct route_spec guards_removed(const struct route_spec *r);

#endif
