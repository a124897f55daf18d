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

/* From the best to the worst. */
enum address_state {
	ADDRESS_SERVES = 1, /* another host gets an answer there */
	ADDRESS_ASSUMED,    /* its proxy runs, and no host can test the way */
	ADDRESS_UNDECIDED,  /* a test is under way, or visitors contradict it */
	ADDRESS_DOUBTED,    /* visitors fail, maybe at all other hosts too */
	ADDRESS_UNREACHABLE, /* it fails, while other hosts' addresses work */
	ADDRESS_OUTDATED,    /* the host is down, but its proxy still runs */
	ADDRESS_STARTING,    /* its proxy is not serving yet */
	ADDRESS_DEAD,	     /* no proxy runs there */
};

/* Whether a host passes visitors on. */
struct address_verdict {
	const struct node_object *node; /* NULL: no node has the address */
	const char *address;		/* NULL: DNS does not list the host */
	enum address_state state;
	bool serves;
	bool has_answered; /* another host, on any port */
	/* Both are NULL if it serves. fault can follow the host's name. */
	const char *fault, *why;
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
/* Returns record_verdicts(), or else one verdict for each running proxy. */
struct address_verdicts address_verdicts(const struct survey *v,
					 const struct service *s,
					 const struct route_spec *r);
/* Returns one for each DNS record of the route's name that points to a host.
 * There are none behind a CDN, a load balancer or a floating address. */
struct address_verdicts record_verdicts(const struct survey *v,
					const struct service *s,
					const struct route_spec *r);
/* The same for all routes together, and for an address that DNS need not list
 * yet. It has no "why". Needs only the first four members of v. */
struct address_verdict address_verdict(const struct survey *v,
				       const struct node_object *n,
				       const char *address);

#endif
