/*
 * supply.h - fetches what the runner is missing for a task (RUNNER_MISSING):
 * first its secrets and configs, from the leader, then its image. One job
 * serves all tasks that wait for the same thing, and ends when no task is
 * waiting. The agent then prepares the task again.
 */
#ifndef CORE_NODE_SUPPLY_SUPPLY_H
#define CORE_NODE_SUPPLY_SUPPLY_H

#include "core/agent/runner.h"
#include "core/base/buf.h"
#include "core/base/list.h"
#include "core/node/supply/order.h"

struct node;
struct sender;
struct message;

struct node_supply {
	struct list waits;	    /* of tasks; see supply.c */
	struct list pulls, fetches; /* struct supply_job, oldest first */
	uint64_t last_id;
	uint64_t tidy_ms; /* UINT64_MAX: no task has ended */
};

/* A pull of an image, or the fetch of a content. */
struct supply_job {
	struct list link;
	uint64_t id;
	char *name;	  /* of the image, or the content's ID */
	char *auth;	  /* pull: X-Registry-Auth; wiped */
	size_t waiting;	  /* tasks */
	bool ordered;	  /* the driver is going to report its end */
	bool is_ahead;	  /* pull: no task waits for it yet */
	bool is_optional; /* pull: see struct load_orders */
	bool cancelled;	  /* pull: and no task may wait for it */
	uint64_t due_ms;  /* fetch: the next request; pull: the next status */
	uint64_t call;	  /* fetch: the request to the leader; 0: none */
	struct buf data;  /* fetch: the pieces so far */
	/* Pull: its progress. Fetch: why it failed last. NULL: unknown. */
	char *text;
};

void supply_init(struct node *n);
void supply_step(struct node *n);
uint64_t supply_deadline(const struct node *n);
void supply_fini(struct node *n);
/* Call this after the agent has received the report. */
void supply_runner(struct node *n, const struct runner_report *r);
/* A task has ended, perhaps without a container: its secrets may be removed. */
void supply_tidy_soon(struct node *n);
void supply_report(struct node *n, const struct supply_report *r);
/* Pulls an image for upcoming tasks; see transfers_pulled(). */
void supply_prefetch(struct node *n, const char *image, const char *auth);
/* Copies images and removes uploaded ones; see core/images. */
void supply_follow(struct node *n, const struct load_orders *orders);
/* The leader found this host's disk too full. */
struct image_orders;
void supply_collect(struct node *n, const struct image_orders *orders);

/* For pull.c and fetch.c. */
struct supply_order *supply_order(struct node *n, enum supply_verb verb,
				  const struct supply_job *j);
/* Sets j->text. Returns false if it is the same. */
bool supply_note(struct supply_job *j, const char *text);
/* Shows j->text in the status of the tasks that wait for j. */
void supply_show(struct node *n, const struct supply_job *j);
/* Frees j, and lets its tasks continue. pull_error: see agent_supplied(). */
void supply_end(struct node *n, struct supply_job *j, const char *pull_error);

/* pull.c */
void supply_pull_step(struct node *n);
void supply_pull_report(struct node *n, struct supply_job *j,
			const struct supply_report *r);

/* fetch.c */
void supply_fetch_step(struct node *n);
void supply_fetch_report(struct node *n, struct supply_job *j,
			 const struct supply_report *r);
/* Answers another node's request for a piece, as the leader. */
void supply_fetch_serve(struct node *n, const struct sender *from,
			const struct message *m);

#endif
