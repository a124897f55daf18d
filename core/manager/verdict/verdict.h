/*
 * verdict.h - decides whether a route works, and at which addresses. Pure.
 *
 * Deployments, drains, reboots, DNS records, problems and the status all ask
 * route_verdict(), and none of them has its own rule. Each kind of fact has one
 * file: application.c and address.c. The facts come from the tables, and from
 * the proxies' reports to the leader (survey.h). A missing report is no
 * evidence of a failure.
 */
#ifndef CORE_MANAGER_VERDICT_VERDICT_H
#define CORE_MANAGER_VERDICT_VERDICT_H

#include "core/manager/verdict/survey.h"

/* In order of severity. */
enum site_state {
	SITE_UP = 1,
	SITE_DEGRADED, /* some visitors get errors */
	SITE_DOWN,     /* no visitor gets an answer */
	SITE_CLOSED,   /* on purpose: stopped, scaled to 0, or in maintenance */
};

enum application_fault {
	APPLICATION_ANSWERS,
	APPLICATION_NO_TASK, /* none is ready, or all have exited */
	APPLICATION_REFUSES, /* no task accepts connections */
	APPLICATION_HANGS,   /* the tasks accept, but the proxy's test hangs */
	APPLICATION_STALLS,  /* requests get no response */
	APPLICATION_ERRS,    /* requests get a 5xx status */
};

/* Whether the application answers, at whatever address. */
struct application_verdict {
	enum site_state state;
	enum application_fault fault;
	const char *why; /* NULL if it is up */
	/* From the proxies' own requests; see core/proxy/samples.h. */
	bool is_unsampled; /* a task has not answered one yet */
	/* The failure that has lasted longest, even if only for a moment; and a
	 * 4xx status where the former version had a better one. Or NULL. */
	const struct route_sample *failure, *refusal;
	struct reach reach;
	struct route_traffic traffic;
};

/* Whether a host passes visitors on, to whatever application. */
struct address_verdict {
	const struct node_object *node;
	bool serves;
	const char *why; /* NULL if it serves */
};
struct address_verdicts {
	struct address_verdict *v;
	uint32_t count;
};

struct route_verdict {
	enum site_state state;
	const char *why; /* NULL if it is up */
	struct application_verdict application;
	struct address_verdicts addresses;
};

/* r is a route of s. The result is allocated in v->a. */
struct route_verdict route_verdict(const struct survey *v,
				   const struct service *s,
				   const struct route_spec *r);

/* The share of one running task in the verdicts on its service's routes. */
struct task_verdict {
	const char *why;		   /* NULL: it answers on all of them */
	const struct route_sample *sample; /* NULL if only visitors fail */
};
struct task_verdict task_verdict(const struct survey *v,
				 const struct service *s, const struct task *t);
/* Returns "answers 500", or the like. */
const char *sample_text(const struct route_sample *x, struct arena *a);

/* The two halves of route_verdict(), for callers that need only one. */
struct application_verdict application_verdict(const struct survey *v,
					       const struct service *s,
					       const struct route_spec *r);
/* r may be NULL, for what holds for all routes. */
struct address_verdicts address_verdicts(const struct survey *v,
					 const struct route_spec *r);

#endif
