/* impact_impl.h - the finders of impacts. impact.c has their table. */
#ifndef CORE_API_IMPACT_IMPACT_IMPL_H
#define CORE_API_IMPACT_IMPACT_IMPL_H

#include "core/api/impact/impact.h"
#include "core/manager/homes/view.h"
#include "core/manager/name_clash.h"
#include "core/model/compose_names.h"

struct assessment {
	const struct control *c;
	struct arena *a;
	struct homes_view v; /* of the present */
	struct impacts *all;
	enum caution caution;
	enum impact_kind kind; /* of the finder that runs */
	/* The finder's refusals apply to every client; see impact_add(). */
	bool is_binding;
	bool is_hint;	 /* the finder is a heuristic, so it can only warn */
	bool needs_name; /* accepting all impacts of the kind is not enough */
	struct service_span after; /* see impact_services() */
	/* Of these, the ones outside of a stack; see others.c. */
	const char *stack;
	struct service_span outside;
};

/* Looks at one object of the transaction. One of the two may be NULL. */
typedef void impact_fn(struct assessment *w, const void *before,
		       const void *after);

impact_fn impact_of_mounts, impact_of_return, impact_of_seeds,
	impact_of_originals, impact_of_renaming, impact_of_discard,
	impact_of_lost_writers, impact_of_node_removal, impact_on_protection;
impact_fn impact_of_separation, impact_of_older_copy;
impact_fn impact_on_records, impact_of_labels, impact_of_second_copy;
impact_fn impact_of_takeover, impact_of_other_copy, impact_of_restore_elsewhere;
impact_fn impact_of_second_replica;
impact_fn impact_of_anonymous_mounts, impact_of_rescheduling;
impact_fn impact_on_anonymous_data, impact_of_drain_on_anonymous_data;
impact_fn impact_on_layers, impact_of_drain_on_layers;
impact_fn impact_of_fill, impact_of_restore, impact_of_choice,
	impact_of_namesake, impact_of_names, impact_of_addresses,
	impact_of_reach;
impact_fn impact_on_runs, impact_on_undeclared, impact_of_drain,
	impact_of_early_run, impact_on_rollback;
impact_fn impact_on_values, impact_on_unnamed, impact_on_secret,
	impact_on_removed_secrets, impact_on_replicas, impact_on_uptime,
	impact_of_crowding, impact_of_checks, impact_of_modes;

/*
 * Docker neither refuses nor waits, and its client cannot accept an impact.
 * An impact is therefore only a warning, unless data would be
 * destroyed or get two writers, a protected service is affected, or the client
 * asks for stricter checks (impact.h).
 */
void impact_add(struct assessment *w, enum impact_verdict verdict,
		const char *object, const char *fmt, ...) printf_like(4, 5);
/* Returns the verdict for an uncertain risk to s. A script written for an
 * earlier release may intend the change, but such a script uses neither "up"
 * nor a protected stack. */
enum impact_verdict impact_in_doubt(const struct assessment *w,
				    const struct service *s);
/* Returns all services as they will be after the transaction. */
struct service_span impact_services(struct assessment *w);
/* Returns whether the request removes a stack or service by its name. */
bool impact_is_removal(const struct assessment *w);
/* Returns whether the request has the whole spec of s, from a compose file. */
bool impact_is_from_file(const struct assessment *w, const struct service *s);
/* Returns whether it is a deployment or an update that only our client sends.
 * Unlike Docker's, that client can accept a risk. */
bool impact_is_own_update(const struct assessment *w);
/* A task that is assigned to a node may have started, even if the tables do not
 * show that yet. */
bool impact_is_at_work(const struct assessment *w, const struct task *t);
/* Returns whether the change stops or replaces a task that runs. to may be
 * NULL. */
bool impact_ends_tasks(const struct assessment *w, const struct service *from,
		       const struct service *to);
/* Returns whether the service gets fewer replicas. It is not known yet which
 * ones it keeps. */
bool impact_shrinks(const struct service *from, const struct service *to);

/* Returns the tasks of a node that the change begins to drain. */
struct task_span impact_drained(const struct assessment *w,
				const struct node_object *from,
				const struct node_object *to);

#endif
