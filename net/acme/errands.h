/* errands.h - carries out the errands of core/protocol/errand.h. Blocks,
 * and decides nothing. */
#ifndef NET_ACME_ERRANDS_H
#define NET_ACME_ERRANDS_H

#include "core/protocol/dns_lookup.h"
#include "core/protocol/errand.h"
#include "net/fetch/conn.h"

struct errand_run {
	const struct errand *order;
	const struct dial_config *dial;
	struct arena *a; /* for the result */
	struct errand_result result;
};

/* One for each verb. */
typedef int errand_fn(struct errand_run *x, struct err *e);
errand_fn errand_key, errand_root, errand_issue;    /* keys.c */
errand_fn errand_get, errand_post;		    /* request.c */
errand_fn errand_look, errand_alias, errand_record; /* look.c */

/* Carries out a dns_lookup_call. It uses only the dial and the arena of x. */
int errand_lookup(struct errand_run *x, const struct dns_lookup *what,
		  struct dns_lookup_result *ret, struct err *e);

#endif
