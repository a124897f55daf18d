/*
 * feature.h - the struct through which a feature plugs into the cluster. A
 * feature is a folder between core/api and core/node that exports one such
 * constant, and core/node/features.c lists them. The rest of core knows them
 * only through that list.
 *
 * Each member may be zero.
 */
#ifndef CORE_MANAGER_FEATURE_H
#define CORE_MANAGER_FEATURE_H

#include "core/base/map.h"
#include "core/model/reason/reason.h"
#include "core/state/state.h"

struct addressed_orders;
struct assessment;
struct checklist_item;
struct control;
struct control_handler;
struct control_env;
struct controllers;
struct feature_part;
struct finder;
struct homes_view;
struct plan;
struct promise;
struct reference_source;
struct stack_answer;

/* Sets of object types, and of other causes for a step. */
#define TYPE_BIT(type) (UINT64_C(1) << (type))
#define ON(type) TYPE_BIT(OBJECT_##type)
#define ON_ADDRESS_FACTS TYPE_BIT(60) /* see feature.check_address */
#define ON_SYSTEM_TASKS TYPE_BIT(61)
#define ON_IMAGES TYPE_BIT(62)	/* a node has listed its images */
#define ON_VOLUMES TYPE_BIT(63) /* the controller of volumes had a step */
_Static_assert(OBJECT_TYPE_COUNT <= 60, "each type has a bit");

/* A feature's objection to the success of a deployment whose tasks all run. */
struct objection {
	/* In order of severity; 0 means no objection. A warning delays success
	 * for a while, and the other two prevent it. */
	enum { OBJECTION_WARNS = 1, OBJECTION_WAITS, OBJECTION_FAILS } weight;
	const char *text;
	const char *failure; /* the text if it fails the deployment */
	int64_t max_wait_ns; /* how long it may last; 0: for ever */
};

/* A feature's objection to an update whose tasks may all be running. */
struct update_doubt {
	bool is_watched;     /* the answer may change with time */
	bool is_pending;     /* the update must not complete yet */
	const char *failure; /* why the update has failed, or NULL */
	const char *waits;   /* why it is pending, if that may take long */
};

/* The restore point from before a deployment. */
enum point_standing {
	POINT_IS_ABSENT,  /* or it cannot be used now */
	POINT_IS_UNKNOWN, /* a node has not reported to this leader yet */
	POINT_IS_USABLE,
};

/* What is known about the way from visitors to a host's address. The numbers
 * are sets of enum proxy_ports. */
struct address_facts {
	uint64_t passed;     /* another host gets an answer */
	uint64_t failed;     /* none does, although other addresses answer */
	uint64_t blocked;    /* the host's firewall drops public sources */
	uint64_t admitted;   /* it lets them in */
	bool is_pending;     /* a result is expected within seconds */
	bool has_visitors;   /* they get through although the probes fail */
	bool loses_visitors; /* the host sees handshakes that never complete */
	bool is_open;	     /* a down host still accepts connections */
};

struct feature {
	const char *name; /* also names its topic, so it must never change */

	/* The leader's controller. Its state starts as size zeroed bytes, and
	 * is freed when this node loses the leadership. */
	size_t size;
	void (*init)(void *state);
	void (*fini)(void *state);
	/* The controller is stepped on a new leader, after a step that changed
	 * anything, at the time set by plan_wake_at(), after a report, for the
	 * triggers in wakes, and if changed() returns true. It is paused while
	 * a restored cluster is on hold. */
	uint64_t wakes;
	bool (*changed)(struct controllers *m, const struct change *c);
	void (*step)(struct controllers *m, struct plan *p);
	/* The step may skip the objects outside of the focus of p->homes, and
	 * needs ON_VOLUMES for that. The focus is wide at the time of
	 * plan_wake_at(), which a narrow step does not postpone. */
	bool uses_focus;
	void (*volume_orders)(struct homes_view *v,
			      struct addressed_orders *to);

	const struct feature_part *part; /* on each node: feature_node.h */
	/* The type of the part's reports. The leader keeps those that are
	 * valid. */
	const struct type *report;
	bool (*report_is_valid)(const void *report);
	/* The type of the leader's orders to the part; see
	 * core/node/link/topics.h. They are regenerated after a change to a
	 * type in orders_follow, and when the controller sets
	 * controllers.has_new_orders. */
	const struct type *orders;
	uint64_t orders_follow;
	bool orders_rest; /* while a restored cluster is on hold */

	/* Each of these lists ends with a row of zeros. */
	const struct control_handler *handlers;
	const struct finder *problems;
	const struct promise *promises;
	const struct checklist_item *checklist;

	/* Adds the impacts that a request has because of the feature;
	 * see core/api/impact. Its refusals apply to every client. */
	void (*assess)(struct assessment *w);
	/* Amends the transaction of any request before it is proposed, or
	 * refuses the request. said is the response to a request for a whole
	 * stack, and otherwise NULL. */
	void (*amend)(struct control *c, struct stack_answer *said);
	/* Like amend, but called after all features have amended the
	 * transaction. It cannot refuse. */
	void (*audit)(struct control *c, struct stack_answer *said);
	/* Returns the feature's most severe objection to these services, in
	 * a. */
	struct objection (*check_deployed)(const struct control_env *env,
					   struct object_span services,
					   struct arena *a);
	/* Only one feature has this; core/manager/verdict asks it. */
	struct address_facts (*check_address)(const struct controllers *m,
					      const struct node_object *n,
					      const char *address);
	/* Adds what the user should know once the tasks of s run, in a. */
	void (*warn_of_service)(const struct control_env *env,
				const struct service *s, struct arena *a,
				struct strings *to);
	/* Returns the highest entry number of the stack that the feature's
	 * objects refer to. */
	uint64_t (*last_entry)(const struct state *s, const char *stack);
	/* Looks for the restore point that has the data of this entry. */
	enum point_standing (*find_point)(const struct control_env *env,
					  const char *stack, uint64_t entry);

	/* These fail with -EINVAL. There is no s while the cluster is being
	 * created. */
	int (*check_settings)(const struct state *s, const struct kvs *labels,
			      struct err *e);
	int (*complete_service)(struct control *c, struct service_spec *spec,
				struct err *e);
	int (*check_service)(const struct state *s,
			     const struct service_spec *spec, struct err *e);
	/* Checks new data for a secret or config, which may not exist in s
	 * yet. */
	int (*check_content)(const struct state *s, enum object_type type,
			     const struct content_spec *spec, struct err *e);
	/* Returns why no task of the service may start yet, or NULL. It is
	 * asked again after a change of a type in releases. */
	const struct why *(*holds_service)(const struct state *state,
					   const struct service *s,
					   struct arena *a);
	/* The same, but also for the tasks of its last working version. */
	const struct why *(*stops_service)(const struct state *state,
					   const struct service *s,
					   struct arena *a);
	uint64_t releases;
	/* Returns whether t, which has started running, should stay STARTING
	 * until the controller has confirmed it; see
	 * task_status.is_unproved. */
	bool (*wants_proof)(const struct state *s, const struct task *t);
	/* Called in each step of an update, but not of a rollback. */
	struct update_doubt (*doubts_update)(const struct plan *p,
					     const struct service *s,
					     struct arena *a);

	/* The secrets, configs and images that its objects name. */
	const struct reference_source *references;

	/* The object types that a restore drops, and those that only a
	 * rehearsal drops. A rehearsal runs concurrently with the real
	 * cluster. */
	uint64_t restore_drops, rehearsal_drops;
	void (*rehearse)(const struct cluster *real, struct cluster *to);
};

#define FEATURES_MAX 21
extern const struct feature *const feature_rows[]; /* ends with NULL */
extern const size_t feature_count;

/* Iterates *f over the features that set the member. */
#define feature_each(f, member)                                                \
	for (const struct feature *const *f = feature_rows; *f != NULL; f++)   \
		if ((*f)->member)

size_t feature_index(const struct feature *f);
void *feature_state(const struct controllers *m, const struct feature *f);
/* Returns has_new_orders, and clears it. */
bool feature_take_new_orders(struct controllers *m);
void feature_wake(struct controllers *m, const struct feature *f);

/* Replaces the node's last report with a copy of this one. NULL clears it. */
void feature_take_report(struct controllers *m, const struct feature *f,
			 const char *node_id, const void *report,
			 uint64_t now_ms);
/* Returns when a report of feature_reports() arrived. */
uint64_t feature_report_ms(const void *report);
/* Returns the reports to this leader, by the IDs of their nodes. */
const struct map *feature_reports(const struct controllers *m,
				  const struct feature *f);

#endif
