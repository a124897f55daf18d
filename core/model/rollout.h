/*
 * rollout.h - an upgrade or a reboot of many hosts. The tables have at most one
 * of each kind.
 *
 * The leader moves each host through its steps (core/rollout/advance.h).
 * A step implies an order, which the node gets with its session's settings and
 * answers with a report (core/rollout/upkeep.h). Orders may be repeated.
 *
 * Two releases exchange all these records during an upgrade. A later release
 * may add fields, but no names of enums.
 */
#ifndef CORE_MODEL_ROLLOUT_H
#define CORE_MODEL_ROLLOUT_H

#include "core/model/object.h"

#define ROLLOUT_FILES_MAX 4
/* A file is distributed as the only member of an image, whose tag is the file's
 * digest. */
#define ROLLOUT_IMAGE "localhost/swarm-release:"
#define ROLLOUT_MEMBER "release"
/* A daemon may be away for 15 s before tasks are replaced and leases end. */
#define ROLLOUT_TRIAL_NS (10 * NS_PER_S)
#define ROLLOUT_TIMEOUT_NS (900 * NS_PER_S)

enum rollout_kind { ROLLOUT_UPGRADE = 1, ROLLOUT_REBOOT, ROLLOUT_KIND_END };
/* After ROLLOUT_DONE, hosts that were down may still follow. */
enum rollout_state { ROLLOUT_RUNNING = 1, ROLLOUT_DONE, ROLLOUT_STOPPED };

/*
 * upgrade: PREPARING - READY - RESTARTING - ON_TRIAL - INSTALLING - DONE
 * reboot:  PREPARING - READY - CLOSING - DRAINING - RESTARTING - RETURNING -
 *          DONE
 */
enum host_step {
	HOST_PREPARING = 1,
	HOST_READY,
	HOST_CLOSING, /* its proxy finishes its requests */
	HOST_DRAINING,
	HOST_RESTARTING,
	HOST_ON_TRIAL,
	HOST_INSTALLING,
	HOST_RETURNING,
	HOST_DONE,
	HOST_SKIPPED,
	HOST_FAILED,
};

struct rollout_file {
	const char *machine; /* "x86_64" */
	const char *digest;  /* SHA-256, in hex */
};
struct rollout_spec {
	LIST_OF(struct rollout_file) files; /* of an upgrade */
	struct strings nodes;		    /* nodes to reboot; empty: all */
	int64_t timeout_ns; /* of a trial, or of each step of a reboot */
	bool if_required;
	bool force; /* reboot even if that interrupts something */
};
struct rollout_host {
	const char *node_id, *hostname;
	int step; /* enum host_step */
	const char
		*note; /* what it waits for, or why it was skipped or failed */
	int availability; /* to be restored after its drain; or 0 */
};
struct rollout_service {
	const char *id;
	uint64_t running;
};
struct rollout {
	struct object head;
	int kind, state; /* enum rollout_kind, enum rollout_state */
	struct rollout_spec spec;
	LIST_OF(struct rollout_host) hosts;
	uint64_t attempt; /* a rollback, or the same command again, is the next
			   */
	uint64_t moves;	  /* counts the changes of steps */
	bool goes_back;
	bool is_finished;    /* there is no way back, and nothing to report */
	const char *from;    /* the oldest version before the upgrade */
	const char *failure; /* why it has stopped */
	/* The services of the host that reboots, before its drain. */
	LIST_OF(struct rollout_service) services;
};

/* ---- between the leader and a node --------------------------------------- */

enum upkeep_verb {
	UPKEEP_WAIT = 1,
	UPKEEP_PREPARE,
	UPKEEP_RESTART, /* the daemon with the other program, or the host */
	UPKEEP_INSTALL,
	UPKEEP_FORGET,	/* never sent: a node does it when it has no order */
	UPKEEP_DISMISS, /* never sent: stops a finished upgrade's watchdog */
};
struct upkeep_order {
	int kind, verb; /* enum rollout_kind, enum upkeep_verb */
	const char *id;
	uint64_t attempt;
	bool goes_back;
	struct rollout_spec spec;
	bool is_finished;
	bool awaits_turn; /* keep the report's inhibition up to date */
};
/* Whether a program blocks the host's shutdown. 0: no program can. */
enum inhibition { INHIBITION_NONE = 1, INHIBITION_HELD };
enum upkeep_state {
	UPKEEP_READY = 1,
	/* the other binary is running, or the host is shutting down */
	UPKEEP_UNDER_WAY,
	UPKEEP_DONE,
	UPKEEP_SKIPPED,
	UPKEEP_FAILED,
};
struct upkeep_report {
	int kind, state; /* enum rollout_kind; enum upkeep_state, or 0: none */
	const char *id;
	uint64_t attempt;
	const char *note;
	bool is_guarded;     /* done, but may still roll back automatically */
	uint64_t inhibition; /* enum inhibition, or 0 */
};
/* The leader's answer to a host that shuts down. */
enum shutdown_answer { SHUTDOWN_WAIT = 1, SHUTDOWN_PROCEED };
struct upkeep_orders {
	LIST_OF(struct upkeep_order) all;
	int shutdown; /* enum shutdown_answer, or 0 */
};
struct upkeep_reports {
	LIST_OF(struct upkeep_report) all;
	bool shuts_down; /* the host, on its own initiative */
};

extern const struct enum_names rollout_kind_names, rollout_state_names,
	host_step_names, shutdown_answer_names;
extern const struct type rollout_type, rollout_spec_type, upkeep_order_type,
	upkeep_orders_type, upkeep_report_type, upkeep_reports_type;

/* Returns NULL if there is no file for this processor. */
const char *rollout_digest_for(const struct rollout_spec *s,
			       const char *machine);
/* Returns whether it is the host's turn. */
bool rollout_host_is_busy(const struct rollout_host *h);
/* Returns whether the node should receive no requests, because it is
 * rebooting. */
bool rollout_closes(const struct rollout *r, const char *node_id);
/* Returns whether any host has a step left. r may be NULL. */
bool rollout_has_work(const struct rollout *r);
/* Returns whether the hosts must keep their files for the rollout. */
bool rollout_is_open(const struct rollout *r);
/* Returns false if the node has no order. ret points into r. */
bool rollout_order_for(const struct rollout *r, const char *node_id,
		       struct upkeep_order *ret);

#endif
