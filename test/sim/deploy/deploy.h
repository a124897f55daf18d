/*
 * deploy.h - clusters whose user deploys good and bad versions, one after the
 * other and without waiting, rolls back, and forces updates. The rules:
 *
 *  image first  A running task is given up only for one that is prepared.
 *  cost         No working task is given up while failed updates have left as
 *               many slots without one as the parallelism allows.
 *  healing      Until an update has succeeded, a task of the last version that
 *               worked is replaced by that version; after a pause, any task is.
 *  rollback     A rollback goes to that version, with its config.
 *  networks     The networks of a task that is created exist.
 *  depends_on   A version's first task gets a node only when the database runs,
 *               and the migration has completed, that were deployed with it.
 *  same image   Each task runs what the tag meant at the last forced update.
 *
 * The first rule holds in all seeds. In the end, a good version must run.
 */
#ifndef TEST_SIM_DEPLOY_DEPLOY_H
#define TEST_SIM_DEPLOY_DEPLOY_H

#include "test/sim/sim.h"

#define DEPLOY_STACK "app"
#define PLAIN "plain" /* a service whose image has no digest */
#define MONITOR_S 2

/* The services of the stack. WEB depends on the first two. */
enum member { DB, MIGRATE, WEB, AGENT, MEMBERS };
extern const char *const member_names[MEMBERS];

/* A task has its version and conduct in its environment. */
struct release {
	uint64_t number;
	enum conduct conduct;
};

/* A service's history according to the log. */
struct record {
	uint64_t spec_version;
	uint64_t worked;   /* the last version that did; 0: it is not certain */
	char content[32];  /* of that version's config */
	uint64_t last_run; /* the highest version of which a task has run */
};

struct deploys {
	struct release sent[MEMBERS];
	uint64_t last_number;
	bool internal; /* the stack's network */
	/* The same for all versions: */
	int replicas, parallelism;
	bool starts_first, rolls_back, host_port, by_dns;
	uint64_t finish_us; /* when the last version is deployed again */
	struct record records[MEMBERS];
};

/* Returns the number in the variable with this letter, or 0. */
uint64_t deploy_variable(const struct task_spec *t, char letter);

#endif
