/*
 * maintenance.h - a host's decisions about its own upgrade or reboot. Three
 * processes share a record on its disk: the daemon, a job for each order, and a
 * watchdog (the guard) that monitors a new binary. net/daemon/upkeep does their
 * I/O.
 *
 *           prepare        restart             install, or boot
 *   (none) --------> READY -------> UNDER_WAY -----------------> DONE
 *                      ^--------------' a power cut in a trial
 *
 * From any state, a failed job or the guard can lead to FAILED.
 */
#ifndef CORE_ROLLOUT_MAINTENANCE_H
#define CORE_ROLLOUT_MAINTENANCE_H

#include "core/model/rollout.h"

#define MAINTENANCE_TRIALS_MAX 3 /* the program may take the host down */
/* A release that crashes after its trial would take down all managers, and a
 * rollback needs them. So the guard stays this much longer. */
#define MAINTENANCE_WATCH_MS 600000
#define MAINTENANCE_SILENCE_MS 60000 /* after which a daemon counts as hung */

struct upkeep_record {
	struct upkeep_report report;
	const char *installed; /* the path of the program */
	const char *candidate; /* path of the other binary, next to it */
	bool is_packaged;      /* dpkg has installed it */
	const char *old_of;    /* the upgrade that saved the previous binary */
	uint64_t trial;	       /* random; 0: no guard watches the daemon */
	uint64_t trial_count;  /* of this attempt */
	struct strings images; /* to be removed at the end */
};

/* ---- a job --------------------------------------------------------------- */

struct host_facts {
	bool is_allowed;   /* by the daemon's flags */
	bool has_daemon;   /* the one that gave the order still runs */
	bool needs_reboot; /* after an update of its packages */
	bool owns_machine; /* a reboot hits no other node */
	enum inhibition inhibition;
};

enum maintenance {
	MAINTAIN_NOTHING = 1,
	MAINTAIN_STAGE,	  /* put the other binary next to the installed one */
	MAINTAIN_GUARD,	  /* start a guard for its trial */
	MAINTAIN_INSTALL, /* and dismiss the guard, unless report.is_guarded */
	MAINTAIN_REBOOT,
	MAINTAIN_DISMISS, /* the guard */
	MAINTAIN_FORGET,  /* remove the record, its guard and its files */
};

/* Returns the work for an order, and changes r as if that had succeeded. */
enum maintenance maintenance_begin(struct upkeep_record *r,
				   const struct upkeep_order *o,
				   const struct host_facts *f, struct arena *a);
/* Returns the report of an order that has failed. why is borrowed. */
struct upkeep_report maintenance_failure(const struct upkeep_order *o,
					 const char *why);

/* ---- the daemon ---------------------------------------------------------- */

/* Returns whether the daemon should now execute the other binary. Only that
 * binary reports the trial to the leader. */
bool maintenance_starts_trial(const struct upkeep_order *o,
			      const struct upkeep_report *r);
/* Corrects the stored report for a daemon that starts, unless it is on trial.
 * is_pending: the staged program is still there, or the host has not booted. */
void maintenance_resume(struct upkeep_report *r, bool is_pending);

/* ---- the guard ----------------------------------------------------------- */

struct trial {
	uint64_t id; /* as in the record */
	uint64_t limit_ms, age_ms;
	bool has_exited;    /* the daemon */
	uint64_t silent_ms; /* see maintenance_silence() */
};

/* One attempt to get an answer from the daemon, and the pause after it. */
struct trial_look {
	bool was_answered;
	uint64_t planned_ms, took_ms; /* the latter includes a suspension */
	/* How long the daemon had to wait for a processor meanwhile, and
	 * whether it waits for a disk or for memory. */
	uint64_t starved_ms;
	bool is_blocked;
};
/* Returns how long the daemon has been unresponsive through its own fault.
 * Polls are ignored while the host is slow or suspended. */
uint64_t maintenance_silence(uint64_t silent_ms, const struct trial_look *l);

/* After the last two, the guard kills the daemon and starts the previous
 * binary. */
enum trial_verdict {
	TRIAL_RUNS = 1,
	TRIAL_PASSED, /* the guard stays */
	TRIAL_OVER,
	TRIAL_FAILED,
	TRIAL_REVOKED, /* the previous binary must be reinstalled */
};

/* After a failure, the report in r says why. */
enum trial_verdict maintenance_judge(const struct trial *t,
				     struct upkeep_record *r, struct arena *a);

#endif
