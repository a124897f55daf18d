/*
 * stack_entry.h - an entry of a stack's history: one deployment, rollback or
 * other change of its specifications. core/history keeps these objects.
 *
 * An entry is the one record of a deployment, from the request to the verdict:
 *
 *   QUEUED -> SNAPSHOT -> ROLLOUT -> VERIFY -> ENDED
 *   REMOVING -> ENDED
 *
 * In the phases QUEUED and REMOVING, the entry is pending: it stores a request
 * that the leader will run, and has no number yet.
 */
#ifndef CORE_MODEL_STACK_ENTRY_H
#define CORE_MODEL_STACK_ENTRY_H

#include "core/model/impact.h"
#include "core/model/stack/stack_undo.h"

enum stack_action {
	STACK_UNCHANGED = 1,
	STACK_CREATE,
	STACK_UPDATE,
	STACK_REMOVE,
};
/* A changed field: "TaskTemplate.ContainerSpec.Image". The values are short
 * texts, empty if the field is absent; never those of a secret. */
struct stack_field {
	const char *path, *from, *to;
};
/* The paths that describe tasks, and are no fields of a specification. */
#define FIELD_TASKS "Tasks"
#define FIELD_RUN "Run"
#define FIELD_UPDATE_STATE "UpdateStatus.State"
/* Of a service that gets other project files. "to" names their mounts. */
#define FIELD_FILES "Files"

struct stack_change {
	const char *type; /* "service", "network", "secret", "config" */
	const char *name, *id;
	int action;			    /* enum stack_action */
	LIST_OF(struct stack_field) fields; /* of an update */
	uint64_t tasks; /* that the update replaces or the removal stops */
	struct strings replaced; /* "shop_web.1": the first of these tasks */
	bool runs;		 /* it is a job, and a run of it begins */
	bool is_refreshed;	 /* its tasks get new files, and keep running */
	/* If the secret is a file bundle: the path that the user knows, such as
	 * "./conf". Each field is then a file, and its "to" says what happens
	 * to it. */
	const char *path;
};
struct stack_changes {
	struct stack_change *v;
	uint32_t count;
};

enum entry_kind {
	ENTRY_DEPLOY = 1,
	ENTRY_ROLLBACK,
	ENTRY_CHANGE, /* of single objects, as by Docker's client */
	ENTRY_SCALE,  /* only of numbers of replicas */
	ENTRY_FOUND,  /* the stack is older than its history */
};
/* Only an entry that changes a setting, an image or a file is a revision. The
 * others are events, which a rollback skips. */
enum entry_event {
	ENTRY_REVISES,
	ENTRY_RERUNS, /* jobs */
	ENTRY_RESTARTS,
	ENTRY_SCALES,
};
enum entry_result {
	ENTRY_RUNNING = 1,
	ENTRY_SUCCEEDED,
	ENTRY_FAILED,
	ENTRY_OVERTAKEN, /* a later entry changed one of its services */
	ENTRY_UNTRIED,	 /* a stopped service has a version that has not run */
};

enum entry_phase {
	ENTRY_QUEUED = 1, /* it waits for running work, such as a migration */
	ENTRY_SNAPSHOT,	  /* the new tasks wait for a copy of the data */
	ENTRY_ROLLOUT,
	ENTRY_VERIFY,	/* all tasks run, and must stay up */
	ENTRY_REMOVING, /* the services stop in the order of their dependencies
			 */
	ENTRY_ENDED,
};

/* A service that the verdict covers, whether or not the entry changes it. */
struct entry_member {
	const char *id;
	uint64_t spec_version; /* before the entry */
	bool is_new;	       /* it gets tasks of another version */
	bool was_failing;      /* before the entry */
	bool rolls_back;       /* if it fails, the whole stack is rolled back */
};

/* The request of a pending entry; see struct request. */
struct entry_request {
	uint64_t op; /* enum op */
	struct kvs query;
	const char *body; /* contains secrets, so erased when the entry ends */
	const char *login, *user_id, *node_id;
	int64_t withdraw_at;	/* 0: it waits without a limit */
	const char *waits;	/* why it is queued */
	struct strings stopped; /* IDs of the services that a removal stopped */
};

/* The details of a failure. */
struct entry_failure {
	const char *cause;
	const char *service, *service_id, *task_id; /* each may be empty */
	struct strings last_lines;		    /* of that task's log */
	bool is_rollback_due;
	const char *rollback_id; /* the entry of the automatic rollback */
	const char *outcome;	 /* what was or was not rolled back */
};

#define ENTRY_MESSAGE_MAX 1000 /* bytes */

struct stack_entry {
	struct object head;
	const char *stack;
	uint64_t number; /* from 1 */
	int kind;	 /* enum entry_kind */
	const char *author, *message;
	int result; /* enum entry_result */
	const char *why;
	int64_t ended_at;
	struct stack_changes changes;
	uint64_t more; /* changes that are not listed */
	struct impacts impacts;
	/* Of an automatic rollback: the number of the entry that it restores.
	 */
	struct opt_u64 returns_to;

	/* Computed for the API, never stored: */
	int phase; /* enum entry_phase */
	int event; /* enum entry_event */
	/* Of the revision that a rollback undoes by default: its target. */
	struct opt_u64 rollback_to;

	/* Internal: */
	LIST_OF(struct entry_member) members; /* of a whole stack's request */
	struct entry_request *request;	      /* NULL: it has a number */
	const char *answer; /* to a request that was pending; a stack_answer */
	struct entry_failure *failure;
	uint64_t caller;	     /* see struct request */
	int64_t changed_at;	     /* by the last request that joined it */
	int64_t asked_at;	     /* its request may have waited since */
	struct variables *variables; /* of the newest entry; or NULL */
	struct strings awaited; /* IDs of the services that it has changed */
	/* The stack as it was when the next entry began, including the images
	 * that its tasks had resolved. NULL for the newest entry, whose state
	 * is in the tables, or if the stack was too large. */
	struct stack_state *state;
	bool was_settled;   /* all its services worked at that time */
	int64_t timeout_ns; /* of its client; or 0 */
	/* Of an automatic rollback: the names of the services that it has not
	 * downgraded. */
	struct strings kept;
};

extern const struct type stack_entry_type, stack_change_type,
	entry_failure_type;
extern const struct enum_names stack_action_names, entry_kind_names,
	entry_event_names, entry_result_names, entry_phase_names;

#endif
