/* advance_impl.h - shared by the files of this folder. */
#ifndef CORE_ROLLOUT_ADVANCE_IMPL_H
#define CORE_ROLLOUT_ADVANCE_IMPL_H

#include "core/rollout/advance.h"

struct advance {
	const struct rollout_facts *f;
	const struct state *state;
	struct rollout *r; /* a draft */
	struct arena *a;   /* of r */
	struct tx *tx;
};

/* One host of the draft. */
struct turn {
	struct advance *x;
	struct rollout_host *h;
	const struct node_object *n;
	enum upkeep_state said; /* about this attempt; 0: nothing */
	const char *note;	/* of that report */
	bool is_inhibited;	/* likewise */
};

void turn_move(const struct turn *t, enum host_step step, const char *note);
void turn_fail(const struct turn *t, const char *why);
/* Records why the host is waiting, and fails the step if it has waited too
 * long. */
void turn_wait(const struct turn *t, const char *why);
/* Returns whether the node is up and, if it is a manager, votes. */
bool turn_is_back(const struct turn *t);
/* These return why this node is currently needed for the quorum, or NULL. */
const char *turn_majority_needs(const struct turn *t);
const char *rollout_majority_needs(const struct control_env *env,
				   const struct rollout *r, const char *node_id,
				   struct arena *a);

/* reboot.c. Returns why the drain cannot begin, or NULL. */
const char *reboot_obstacle(const struct turn *t);
/* Returns why the host would refuse to shut down, or NULL. */
const char *reboot_inhibitor(const struct turn *t);
/* Returns whether a standby of the node's volumes has yet to reboot. */
bool reboot_awaits_standby(const struct state *state, const struct rollout *r,
			   const char *node_id);
void reboot_begin(const struct turn *t);
void reboot_continue(const struct turn *t);
/* Restores the node's previous availability, if the reboot has drained it. */
void reboot_undrain(const struct turn *t);

#endif
