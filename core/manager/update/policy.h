/*
 * policy.h - decides what happens when a deployment does not go well. A
 * rollback needs evidence that the new version is broken. Slowness is no such
 * evidence, because many programs migrate their data before they listen.
 *
 * The callers only collect the facts (startup.h) and carry out the action: the
 * updater for exits and stalls, core/proxy/verify.c for routes, and
 * core/history for the stack. swarm-stack(8) shows the same table.
 */
#ifndef CORE_MANAGER_UPDATE_POLICY_H
#define CORE_MANAGER_UPDATE_POLICY_H

#include "core/base/base.h"

/* How long a deployment waits for a slow start, unless it has a longer
 * timeout. */
#define POLICY_PATIENCE_NS (600 * NS_PER_S)

enum symptom {
	SYMPTOM_EXITS = 1,   /* a container has exited, and is restarted */
	SYMPTOM_FAILED,	     /* any failure that waiting cannot fix */
	SYMPTOM_ERRORS,	     /* a route that worked answers almost only 500 */
	SYMPTOM_BAD_GATEWAY, /* the same with 502 or 504 */
	SYMPTOM_UNAVAILABLE, /* the same with 503 */
	SYMPTOM_NOT_READY,   /* a container runs, but is not ready */
	SYMPTOM_BYSTANDER,   /* another service causes a rollback */
};

struct policy_facts {
	enum symptom symptom;
	/* The service: */
	bool has_exited_before;
	bool has_listened; /* or has been healthy */
	bool is_healthy;
	bool is_overdue;	 /* the health check's allowance has passed */
	bool is_out_of_patience; /* POLICY_PATIENCE_NS has passed, too */
	bool has_upgraded_data;	 /* it runs a new image on a writable volume */
	bool shares_failed_image;
	/* The stack: */
	bool others_are_starting;
	bool has_data;	       /* a writable volume */
	bool has_exposed_data; /* a version to be rolled back has run on one */
	bool has_usable_point;
	bool is_rollback; /* the symptom is that of an automatic rollback */
};

enum policy_action {
	POLICY_WAIT = 1,
	POLICY_ACCEPT, /* the deployment succeeds, with a notice */
	POLICY_LEAVE,  /* it fails, and the new version stays */
	POLICY_ROLL_BACK,
	POLICY_ROLL_FORWARD, /* undo the automatic rollback */
};

enum policy_action policy_decide(struct policy_facts f);

#endif
