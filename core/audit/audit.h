/*
 * audit.h - keeps the records of users' actions (core/model/team/audit.h).
 *
 * 1. A change to the tables and its audit record are in the same transaction.
 * 2. The node that answers any other audited request, or refuses one, sends the
 *    record to the leader by OP_AUDIT_ADD (net/daemon/api/audit.c).
 * 3. All pages together stay within AUDIT_BYTES_MAX. The owner with the most
 *    bytes loses its oldest page, so no user can push out another's records.
 */
#ifndef CORE_AUDIT_AUDIT_H
#define CORE_AUDIT_AUDIT_H

#include "core/api/feature_node.h"
#include "core/model/team/audit.h"
#include "core/base/str.h"

#define AUDIT_BYTES_MAX 400000
#define AUDIT_PAGE_BYTES 4000 /* a page of this size gets no more records */
#define AUDIT_LOOSE_USUAL 32  /* merge loose pages when there are this many */
/* at this many, also merge those awaiting a result */
#define AUDIT_LOOSE_MAX 256

extern const struct feature audit_feature;

/* pages.c */
void audit_step(struct controllers *m, struct plan *p);

static inline bool
audit_page_waits(const struct audit_page *p)
{
	return !str_empty(p->entry) || p->awaited.count > 0;
}

/* results.c: returns the IDs of the objects whose work the request begins. */
struct strings audit_awaited(const struct control *c);
/* Returns whether the step changed a page. */
bool audit_results_step(struct controllers *m, struct plan *p);
bool audit_results_changed(struct controllers *m, const struct change *c);

#endif
