/* survey.h - what the proxies report about routes and tasks, for the problems
 * and for the list of routes. */
#ifndef CORE_PROXY_SURVEY_H
#define CORE_PROXY_SURVEY_H

#include "core/api/control.h"
#include "core/base/name_list.h"
#include "core/model/proxy/proxy.h"

struct serving {
	const struct node_object *node;
	const struct proxy_status *status;
	const struct proxy_news *news; /* or NULL */
};

/* The proxies of the ready nodes. */
struct survey {
	const struct control_env *env;
	const struct state *state;
	struct arena *a;
	LIST_OF(struct serving) serving;
	const char *trouble; /* of one that does not serve all; or NULL */
	bool is_starting;    /* starting is its only trouble */
	bool fails_serving;  /* it takes connections nevertheless */
};
struct survey survey_of(const struct control_env *env, struct arena *a);

/* Returns why the node's proxy, or the trial of its next image, has failed, and
 * that task; or NULL. */
const char *survey_failure(const struct control_env *env,
			   const struct node_object *n, struct arena *a,
			   const struct task **ret_task);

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

#endif
