/*
 * problems.h - what is wrong in the cluster now, each with its cause and its
 * remedy. The list is a pure function of the tables and of what the leader
 * knows in addition. "swarm problems", top, the web console, the doctor, the
 * metrics and the notifications all show it.
 *
 * A problem is a condition, not an event: it is in the list for as long as it
 * lasts, and keeps its key.
 */
#ifndef CORE_API_PROBLEMS_PROBLEMS_H
#define CORE_API_PROBLEMS_PROBLEMS_H

#include "core/api/control.h"

#define PROBLEM_HOST_DOWN "host-down"
#define PROBLEM_TOO_FEW_REPLICAS "too-few-replicas"
#define PROBLEM_RECORD_DEAD "dns-record-dead"
#define PROBLEM_DISK_FULL "disk-full"
#define PROBLEM_DISK_NEARLY_FULL "disk-nearly-full"

struct problem {
	const char *key;  /* KIND/ID; unique in the list */
	const char *kind; /* "host-down" */
	/* The object that has the problem: "node", its ID, and its name. */
	const char *type, *id, *name;
	/* Differs from name if that is an alias: core/manager/homes/alias.h. */
	const char *real_name;
	int64_t since; /* wall ns; 0: unknown */
	/* These may contain program output, paths and sizes, so they are only
	 * shown to clients with access to the API. */
	const char *cause, *remedy;
	const char *
		cause_key; /* of the problem that it follows from, or its own */
	const char *effect;  /* the sites and data that suffer; or NULL */
	const char *node_id; /* it follows from the loss of this host, if that
				is lost */
	const char *record;  /* addresses in DNS that reach no proxy; or NULL */
	bool is_event; /* a loss: a user can acknowledge it; a later since is a
			  new one */
	int64_t lost_ns; /* of an event: the span of the lost writes; or 0 */
	const char *lost_on; /* of a failover: the hostname that it has left */
	/* After a failure: all services run and all sites work again. */
	bool is_recovered;
	const char *next; /* the one step to take now; NULL: see remedy */
	/* What the remedy offers, for clients that have a button for it. */
	const char *promotable; /* a volume that can fail over; or NULL */
	bool can_roll_back;	/* the service, to its previous version */
	bool can_keep; /* the version that an automatic rollback has restored */
	bool is_routine; /* a step of ordinary work: sends no notification */
};
extern const struct type problem_type;

bool problem_follows(const struct problem *p);
/* Returns whether p means that requests to its service's routes fail. */
bool problem_fails_requests(const struct problem *p);
/* Returns whether s has no running task because its command has succeeded, as
 * with a job or an init container. That is not a failure, unless s has routes
 * to serve. */
bool service_has_finished(const struct state *state, const struct service *s);
/* Counts the tasks of s. One that is between two crashes does not run. */
struct service_status service_count_working(const struct control_env *env,
					    const struct service *s);
/* Returns the name of the problem kind at this index, most severe first, or
 * NULL after the last. */
const char *problem_kind(size_t index);

struct problems {
	struct problem *v;
	size_t count;
};

/* Returns the problems, the most severe kinds first, allocated in a. env needs
 * its state and members. A manager without a leader reports only that problem,
 * because its tables may be stale. */
struct problems problems_find(const struct control_env *env, struct arena *a);

/* Like problems_find(), with only the texts that the requesting user may
 * read. */
struct control;
struct problems problems_for(const struct control *c);

#endif
