/*
 * flight.h - what an update finds in a slot, and the slots that it is replacing
 * (flights).
 */
#ifndef CORE_MANAGER_UPDATE_FLIGHT_H
#define CORE_MANAGER_UPDATE_FLIGHT_H

#include "core/manager/controllers_impl.h"

/* The state of a slot, as an update finds it. Clean tasks match the spec, dirty
 * ones do not. */
struct finding {
	bool dirty;	  /* a live task, or else the last one, is dirty */
	bool dirty_waits; /* there are live tasks, and no dirty one ever ran */
	struct draft *clean; /* a live clean task */
	bool clean_has_run;  /* a clean task runs or completed */
	bool clean_runs;     /* the task in clean runs */
	bool spare;	     /* there is a second live clean task */
	bool ended_for_good; /* no task is live, and none will be started */
};

struct finding flight_inspect(const struct work *k, const struct slot *slot);
bool flight_has_run(const struct task *t);

/* Returns NULL if the slot has no flight. */
struct flight *flight_of(const struct watched *w, const struct slot *slot);
/* Does nothing if it has one. */
void flight_add(struct watched *w, const struct slot *slot, uint64_t until_ms);
/* Removes finished flights and those whose slot is gone. */
void flights_land(struct work *k);
/* For a new leader: a clean task that does not run yet, or started within the
 * delay, belongs to a flight of the previous leader. */
void flights_rebuild(struct work *k);

#endif
