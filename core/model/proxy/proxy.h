/*
 * proxy.h - what the managers and the proxy of a node tell each other.
 *
 * A node with a proxy's task gets the items (net_item.h) of PROXY_NETWORK,
 * which is not a real network: the settings, the routes of each service, and
 * the certificates. It answers in the status of that task.
 */
#ifndef CORE_MODEL_PROXY_PROXY_H
#define CORE_MODEL_PROXY_PROXY_H

#include "core/model/objects.h"

#define PROXY_FEATURE "proxy"
/* A task that will replace its node's proxy, and a proxy that has been
 * replaced; see core/proxy/successor.c. */
#define PROXY_NEXT "proxy-next"
#define PROXY_FORMER "proxy-former"
#define PROXY_CRASHED "proxy-crashed" /* see core/proxy/crash.c */
#define PROXY_NETWORK "proxy"
#define PROXY_DIR "/proxy"    /* a tmpfs in its container */
#define PROXY_MASTER "master" /* the socket of HAProxy's master, in there */
/* the host name in the node's own requests */
#define PROXY_CHECK_HOST "swarm.invalid"
#define PROXY_HEALTH_PATH "/.well-known/swarm/health"
#define PROXY_GIVES "sockets" /* the socket that hands over its listeners */
#define PROXY_TAKES "former"  /* the one from which a successor takes them */
#define PROXY_HTTP_PORT 80
#define PROXY_HTTPS_PORT 443
/* With musl, HAProxy's threads spin on one lock to hash passwords, until its
 * watchdog kills them. A cluster that started with that image keeps it. */
#define PROXY_IMAGE_DEFAULT "haproxy:3.0"
#define PROXY_IMAGE_MUSL "haproxy:3.0-alpine"

/* How long a leaving proxy waits for load balancers and long requests. The
 * second limit is for a host that shuts down on its own. */
#define PROXY_LEAVE_MS 90000
#define PROXY_SHUTDOWN_LEAVE_MS 25000
#define PROXY_LEAVE_LEASE_NS                                                   \
	(30 * NS_PER_S) /* see node_object.leaves_until                        \
			 */
/* The body of status 202, for a removal or a leave with "announce=1". */
#define PROXY_LEAVING_ANSWER "{\"ProxyIsLeaving\":true}"

/* Cluster labels. Lists are comma-separated. */
#define LABEL_PROXY_IMAGE "swarm.proxy-image"
#define LABEL_PROXY_CONSTRAINT "swarm.proxy-constraint"
#define LABEL_PROXY_LOG "swarm.proxy-log"
#define LABEL_PROXY_METRICS "swarm.proxy-metrics"
#define LABEL_PROXY_PROTOCOL "swarm.proxy-protocol"
#define LABEL_PROXY_RAW_URLS "swarm.proxy-raw-urls"
#define LABEL_PROXY_SOURCE "swarm.proxy-source"
#define LABEL_TRUSTED_PROXY "swarm.trusted-proxy"

/* The verdicts in GET /routes, for a command that has changed a route. */
#define ROUTE_WORKS "works"
#define ROUTE_WAITS "waits"
#define ROUTE_WARNS "warns" /* it may pass, but is no fault of the change */
#define ROUTE_FAILS "fails"

/* The cluster has it while there are proxies. */
struct proxy_shared {
	struct kvs users; /* name of a secret -> its lines USER:HASH */
	struct kvs pages; /* name of a config -> its text */
};

#define PROXY_TICKET_KEYS 3 /* the previous, the current, the next */
#define PROXY_TICKET_KEY_BYTES 48

struct proxy_settings {
	struct proxy_shared shared;
	struct strings trusted; /* subnets */
	struct route_maintenances maintenances;
	bool expects_proxy_protocol, logs_all, takes_raw_urls;
	bool uses_ingress;     /* see proxy_uses_ingress() */
	uint64_t metrics_port; /* 0: none */
	struct bytes ticket_keys, cookie_key;
};

struct proxy_service {
	const char *name, *stack;
	struct route_specs routes;
	bool is_stopped; /* or scaled to 0 */
	uint64_t made;
	bool shows_page; /* show the maintenance page, because it is stopped */
};

struct proxy_status {
	bool serves;
	bool hangs; /* it answers neither requests nor its own master */
	const char *version;   /* of HAProxy */
	const char *failure;   /* why the last change is not in effect */
	const char *reason;    /* the code of the failure */
	uint64_t cert_version; /* the highest among its certificates */
	struct kvs refused;    /* host -> why HAProxy refused its certificate */
	struct strings closed; /* "TASK:PORT" that accept no connection */
	struct strings hung;   /* those that accept, but answer no request */
	struct strings released; /* draining tasks without open requests */
	struct kvs
		contested; /* a route of several services -> the served one */
	/* See core/proxy/balancers.h. A trusted proxy counts as a balancer. */
	bool has_balancer, is_leaving, has_left;
};

extern const struct type proxy_shared_type, proxy_settings_type,
	proxy_service_type, proxy_status_type;
extern const struct item_source cluster_items, cert_items;

bool proxy_is_task(const struct task *t); /* t may be NULL */
/* Returns the status of a proxy that is running and should keep running, or
 * else NULL. */
const struct proxy_status *proxy_status_of(const struct task *t);
const char *proxy_image_of(const struct cluster *c);
/* Returns whether tasks see a proxy at its node's address on the ingress
 * network. Otherwise they see the host's address on its bridge, as before
 * 0.7.0, which applications in an upgraded cluster may be configured to trust.
 */
bool proxy_uses_ingress(const struct cluster *c);
struct strings proxy_label_list(const struct kvs *labels, const char *key,
				struct arena *a);
/* These check the value of a setting, and fail with -EINVAL. */
int proxy_check_metrics(const char *text, struct err *e);
int proxy_check_trusted(const char *text, struct err *e);
/* Returns NULL if s has no routes. */
struct proxy_service *proxy_service_of(const struct service *s,
				       struct arena *a);

/* HAProxy counts requests per backend. This many routes of a service get their
 * own backend; the others share one if they can. */
#define PROXY_COUNTED_ROUTES 64

struct route_answers {
	uint64_t good, errors; /* errors are answers of 5xx */
};

#define WATCH_LATEST_MS 2500 /* the span of route_watch.latest */
#define WATCH_ANSWERS_MIN 5  /* fewer prove nothing */

/* The answers of a route while its stack is updated: see
 * core/proxy/route_watch.h. */
struct route_watch {
	struct route_answers before; /* the last ones before the update */
	uint64_t expected;	     /* good ones in a window, at their rate */
	struct route_answers window, latest;
	uint64_t failing_ms; /* the age of the oldest error in the window */
	uint64_t quiet_ms; /* that of the last answer, if requests wait; or 0 */
	bool root_works;   /* the route's own path answers with 2xx */
	bool root_errs;	   /* it answers with 5xx, but not with 502 to 504 */
	bool root_is_cut_off; /* it answers with 502 or 504, or not at all */
	bool root_fails;      /* it answers with 5xx */
};

/* The requests of a route at one proxy. */
struct route_traffic {
	const char *route; /* see route_name() */
	/* Totals for the last hour. Errors are 5xx responses. */
	uint64_t requests, errors, latency_sum_ms;
	uint64_t failing_percent; /* of the latest; 0: it does not fail */
	bool is_stalled; /* visitors give up, and none gets an answer */
	struct route_watch *watch; /* or NULL */
	bool root_works;	   /* the route's own path answers with 2xx */
};

/* Statuses of a sample that got no HTTP response. */
#define SAMPLE_CLOSED 1 /* the task closed the connection */
#define SAMPLE_SILENT 2
#define SAMPLE_HTTP 100 /* the lowest real status */
/* How long a failing new task may delay an update. */
#define SAMPLE_HOLD_MS 20000

/* A proxy's own request for a route's path at one task: see
 * core/proxy/samples.h. */
struct route_sample {
	const char *route, *task_id;
	uint64_t status;	 /* 0: a request is under way */
	uint64_t earlier_status; /* the route's last good one; or 0 */
	bool is_failing;
	uint64_t failing_ms; /* from the first to the latest failure in a row */
	bool is_held;	 /* it gets no visitors, because another task answers */
	bool is_excused; /* its visitors get good answers nevertheless */
	bool worked_before;   /* the route did, when its stack last changed */
	bool starts_promptly; /* earlier versions started without any 500 */
};
/* Returns whether the status is a 5xx that does not mean "not ready". */
bool sample_is_error(uint64_t status);

/* A stack whose tasks are changing, or have just changed. */
struct changing_stack {
	const char *name;
	uint64_t version; /* the highest of its services' specs */
	bool is_service;  /* name is that of a service outside any stack */
};
struct changing_stacks {
	struct changing_stack *v;
	uint32_t count;
};
extern const struct type changing_stack_type;

/* The requests that failed when a task was stopped: see core/proxy/cuts.h. */
struct cut_requests {
	const char *task_id;
	uint64_t count;
};

/* The report of the feature: what the leader keeps only in memory. */
struct proxy_news {
	const char *task_id;
	struct bytes rules;	/* in force: see core/proxy/rules.h */
	struct strings reached; /* unproved tasks that accept its connections */
	/* The ages of the last response and of the oldest connection to a task
	 * in use; see evidence_age_ms(). The driver reports their times
	 * instead. */
	uint64_t answer_ms, connection_ms;
	LIST_OF(struct route_traffic) traffic;
	LIST_OF(struct route_sample) samples;
	LIST_OF(struct cut_requests) cuts;
};

/* The orders of the feature. */
struct proxy_watches {
	struct strings stacks; /* whose routes are watched */
	uint64_t leave_ms;     /* not 0: leave, and wait at most this long */
	bool is_in_dns;	       /* see dns_node_needed_until() */
	struct changing_stacks changing; /* whose routes are sampled */
};
extern const struct type proxy_watches_type;

/* From the driver of the proxy to its node. */
struct proxy_report {
	const char *task_id;
	struct proxy_status status;
	struct proxy_news news;
	const char *unfit; /* why visitors are not served here; or empty */
};
extern const struct type proxy_report_type, proxy_news_type;

#endif
