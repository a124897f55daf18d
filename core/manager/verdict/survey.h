/* survey.h - collects what the proxies report about routes and tasks. These are
 * the facts for verdict.h. */
#ifndef CORE_MANAGER_VERDICT_SURVEY_H
#define CORE_MANAGER_VERDICT_SURVEY_H

#include "core/base/name_list.h"
#include "core/manager/feature.h"
#include "core/model/proxy/proxy.h"
#include "core/state/state.h"

struct serving {
	const struct node_object *node;
	const struct proxy_status *status;
	const struct proxy_news *news; /* or NULL */
};

/* The proxies of the ready nodes. */
struct survey {
	const struct state *state;
	const struct controllers *m; /* NULL: this is not the leader */
	struct now now;
	struct arena *a;
	LIST_OF(struct serving) serving;
	const char *trouble; /* of one that does not serve all; or NULL */
	bool is_starting;    /* starting is its only trouble */
	bool fails_serving;  /* it takes connections nevertheless */
};
/* One survey serves any number of verdicts. */
struct survey survey_of(const struct state *state, const struct controllers *m,
			struct now now, struct arena *a);

/* Returns the report of the node's current proxy, or NULL. m may be NULL. */
const struct proxy_news *proxy_news_of(const struct controllers *m,
				       const char *node_id);

/* Returns why the node's proxy, or the trial of its next image, has failed, and
 * that task; or NULL. */
const char *survey_failure(const struct survey *v, const struct node_object *n,
			   const struct task **ret_task);

/* Returns what the hosts' checks know of the way to an address of n. With "",
 * it has only the facts about the host. */
struct address_facts survey_address(const struct survey *v,
				    const struct node_object *n,
				    const char *address);

/* Returns false if the task's host is gone. The proxies keep using a task whose
 * host has lost only its daemon, or only the link to the managers. */
bool survey_may_answer(const struct survey *v, const struct task *t);

/* The running tasks of a service, at one port. */
struct reach {
	uint64_t ready;	 /* a proxy can use them */
	uint64_t closed; /* the others */
	bool all_hang;	 /* those accept connections, but do not answer */
	/* A confirmed task that some proxies cannot use, or NULL. */
	const struct task *faulty;
	struct name_list blind; /* the hosts of those proxies */
	bool hangs;
};
struct reach survey_reach(const struct survey *v, const struct service *s,
			  uint64_t port);

/* Returns the sum over all proxies, with the highest share of failures. */
struct route_traffic survey_traffic(const struct survey *v,
				    const struct route_spec *r);
void route_watch_add(struct route_watch *sum, const struct route_watch *x);

#endif
