/*
 * proxy.h - the leader's part of routes: while there are any, each node that
 * the constraint allows has a system task with HAProxy. The nodes configure it
 * themselves: core/proxy/table.h.
 */
#ifndef CORE_PROXY_PROXY_H
#define CORE_PROXY_PROXY_H

#include "core/api/feature_node.h"
#include "core/api/problems/finders.h"
#include "core/manager/system/system.h"
#include "core/model/proxy/proxy.h"
#include "core/state/state.h"

extern const struct feature proxy_feature;
extern const struct control_handler proxy_handlers[];
extern const struct finder proxy_problems[];
extern const struct promise proxy_promises[];
struct objection proxy_check_deployed(const struct control_env *env,
				      struct object_span services,
				      struct arena *a);

/* Returns false if there are proxies, and n should not have one. */
bool proxy_runs_on(const struct state *s, const struct node_object *n);
/* Returns whether the node's proxy should stop, or stay stopped, for a reboot,
 * a shutdown or a removal. */
bool proxy_is_closed(const struct state *s, const char *node_id);
/* Returns whether a proxy serves, and those of all ready nodes have the
 * certificates up to this version. */
bool proxy_all_have(const struct state *s, uint64_t version_index);
/* Returns whether t has another image than the one set for the proxies. */
bool proxy_is_outdated(const struct state *s, const struct task *t);

/* ---- task.c -------------------------------------------------------------- */

struct system_task proxy_describe(const char *node_id, const char *image,
				  struct arena *a);

/* ---- trial.c and successor.c: the two ways to a new image ---------------- */

/* Returns whether the image has passed its trial on the node. Until then, keeps
 * running the trial. */
bool proxy_trial_step(struct plan *p, const char *node_id);
/* Returns the node's task of this kind that tries the image, or NULL. */
const struct task *proxy_trial_on(const struct state *s, const char *node_id,
				  const char *feature);
void proxy_trials_sweep(struct plan *p); /* and all other side tasks */

/* Returns whether the previous proxy t is still needed, and schedules a step
 * for when it no longer is. */
bool proxy_former_stays(struct plan *p, const struct task *t);
/* Replaces the serving proxy t. Starts only if *replacing is false, and then
 * sets it. */
void proxy_successor_step(struct plan *p, const struct task *t,
			  bool *replacing);

/* Gives t another feature, and returns its draft. */
struct task *proxy_make_into(struct plan *p, const struct task *t,
			     const char *feature);

/* ---- leaving.c ----------------------------------------------------------- */

/* Returns the node's proxy_watches.leave_ms. */
uint64_t leaving_limit_ms(const struct state *s, const struct node_object *n);
/* Returns whether the node's proxy is leaving, and must not stop yet. */
bool leaving_is_awaited(const struct plan *p, const struct node_object *n);
/* Returns the node's proxy_watches.is_in_dns. */
bool leaving_is_in_dns(const struct state *s, const struct node_object *n,
		       int64_t now_ns);
void leaving_step(struct controllers *m, struct plan *p);

/* ---- crash.c ------------------------------------------------------------- */

/* Call when t has served and exited. Returns whether it crashed, and is
 * therefore kept. */
bool proxy_keep_crashed(struct plan *p, const struct task *t);
/* Returns whether the crashed proxy t is still kept; wakes at the end. */
bool proxy_crashed_stays(struct plan *p, const struct task *t);
find_fn find_proxy_crashed;

/* ---- readiness.c --------------------------------------------------------- */

bool readiness_wants_proof(const struct state *s, const struct task *t);
/* Returns whether s has a task that started before any proxy could confirm it,
 * and that still has time to start listening. */
bool readiness_is_open(const struct state *state, const struct service *s,
		       int64_t now_ns);
void readiness_step(struct plan *p);

/* ---- changing.c ---------------------------------------------------------- */

/* The state of the leader's controller. */
struct proxy_controller {
	struct arena arena;
	struct proxy_watches watches;
	uint64_t leaving_hash; /* of all nodes' orders from leaving.c */
	bool owes_notices;     /* see health_needs_notice() */
};
void changing_fini(void *controller);
/* Returns whether this change of a task may affect the answers of its stack. */
bool changing_is_news(const struct task *before, const struct task *after);
void changing_step(struct controllers *m, struct plan *p);

/* ---- verify.c: fails an update that breaks a route ----------------------- */

/* Returns whether s is being updated, and its routes decide the outcome. */
bool verify_applies(const struct service *s);
/* Objects to a deployment after which the route's own path fails. */
struct survey;
struct objection verify_answers(const struct survey *v, const struct service *s,
				const struct route_spec *r);
/* Warns if the latest update of s has cut off requests: see cuts.h. */
struct objection verify_cuts(const struct survey *v, const struct service *s);
struct update_doubt verify_update(const struct plan *p, const struct service *s,
				  struct arena *a);

/* ---- check.c: these fail with -EINVAL ------------------------------------ */

int proxy_check_labels(const struct state *s, const struct kvs *labels,
		       struct err *e);
/* Checks the routes and ports of the service against all. */
int proxy_check_service(const struct state *s, const struct service_spec *spec,
			struct err *e);
int proxy_users(const struct state *s, const char *secret, struct arena *a,
		struct kvs *ret, struct err *e);
int proxy_page(const struct state *s, const char *config, struct arena *a,
	       const char **ret, struct err *e);
int proxy_check_content(const struct state *s, enum object_type type,
			const struct content_spec *spec, struct err *e);
/* Returns whether a proxy of this release knows all fields that routes use. */
bool proxy_obeys_routes(const struct state *s, enum swarm_release release);
/* Returns a port of the proxies that e, which may be NULL, publishes; or 0. */
uint64_t proxy_port_taken(const struct endpoint_spec *e);

/* ---- maintenance.c ------------------------------------------------------- */

void proxy_maintenance_on(struct control *c);
void proxy_maintenance_off(struct control *c);

/* ---- local.c ------------------------------------------------------------- */

extern const struct feature_part proxy_part;
/* Makes the proxy close each keep-alive connection after its next response. */
void proxy_dismiss_clients(struct feature_node *n);
/* Returns whether this node should have a proxy, but has none that is
 * serving. */
bool proxy_is_missing(const struct feature_node *n);
/* For a node that is about to leave the cluster. Returns whether its proxy
 * needs more time, and must then be called again within a few seconds. */
bool proxy_prepare_leave(struct feature_node *n);
bool proxy_is_wanted(const struct feature_node *n);
/* As checks_why_unfit(), for a proxy that runs. */
const char *proxy_why_unfit(const struct feature_node *n);

#endif
