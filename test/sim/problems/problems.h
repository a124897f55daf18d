/*
 * problems.h - a monitor that reads "swarm problems" all the time, and the
 * receivers of notifications.
 *
 *  unlisted  Each incident (../models.h) is listed soon, under its kind and
 *            name. At rest, so is each service that is missing containers.
 *  all well  At rest, the list has only problems for which the model knows a
 *            reason. ../data and ../backup judge those of volumes and backups.
 *  notified  Each receiver is notified of each lasting problem. At rest, it
 *            considers exactly the listed ones open, or gets heartbeats.
 */
#ifndef TEST_SIM_PROBLEMS_PROBLEMS_H
#define TEST_SIM_PROBLEMS_PROBLEMS_H

#include "core/api/problems/problems.h"
#include "test/sim/models.h"

#define PATIENT "patient" /* the service that incidents affect */
#define AFTER_MAX_S 4	  /* of a receiver */
/* For the leader to look, and to store a notice. */
#define NOTICE_S 8

struct problem_list {
	LIST_OF(struct problem) all;
};

struct monitor {
	struct problem_list last;
	const char *text; /* of that answer */
	uint64_t request, asked_us, read_us;
	bool is_affected;
};

/* incidents.c */
extern const struct incident common_incidents[];
const char *incidents_deploy_route(struct world *w); /* returns the service */
void incidents_note_task(struct host *h, struct container *c,
			 const struct task *t);

/* checks.c: incidents, see struct incident */
const char *checks_spoil_host(struct world *w);
const char *checks_block_ports(struct world *w);
const char *checks_set_clock(struct world *w);

/* receivers.c: the monitor has just read the list from a manager with
 * these tables. */
void receivers_note_list(struct world *w, const struct state *st);

#endif
