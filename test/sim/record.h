/* record.h - for users whose deployments the leader owns; see record.c. */
#ifndef TEST_SIM_RECORD_H
#define TEST_SIM_RECORD_H

#include "core/model/proxy/proxy.h"
#include "test/sim/models.h"

#define RECORD_STACK "rec"

/* Sends a request for the stack. If waits, returns when it is stored. */
void record_send(struct world *w, struct question q, bool waits);
void record_take_down(struct world *w, bool waits);
/* Runs until no entry is open, and kills the leader once in each of the phases,
 * which is a set of bits. Returns false after a failure. */
bool record_see_through(struct world *w, unsigned phases);
/* Returns NULL if no task of the service runs. */
const struct task *record_running_task(struct world *w, const char *name);

/* ---- deploy/upgrade.c ---------------------------------------------------- */

void upgrade_trial(struct world *w);
void upgrade_note_task(struct container *c, const struct task *t);
/* Decides when the container becomes ready, or exits. */
void upgrade_begin_run(struct world *w, struct container *c);

/* ---- deploy/site.c ------------------------------------------------------- */

void site_trial(struct world *w);
/* During that trial, sends the samples of h's proxy, and adds them to r. */
void site_sample(struct host *h, struct arena *a, struct proxy_report *r);

/* ---- deploy/graph.c ------------------------------------------------------ */

void graph_trial(struct world *w);
void graph_note_task(struct container *c, const struct task *t);
/* Checks the order, and decides when the container is healthy, or exits. */
void graph_begin_run(struct world *w, struct container *c);

#endif
