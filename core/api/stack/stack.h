/* stack.h - shared by the files of this folder, and the features for stacks. */
#ifndef CORE_API_STACK_STACK_H
#define CORE_API_STACK_STACK_H

#include "core/base/map.h"
#include "core/api/control_impl.h"
#include "core/protocol/diff.h"
#include "core/protocol/stack.h"
#include "core/protocol/volume/parcel_diff.h"

/* Returns the stack of a service, network, secret or config; or NULL. o may be
 * NULL. */
const char *stack_of(const struct object *o);
/* Returns false after a reply if the parameter "message" is too long. */
bool stack_check_message(struct control *c);
/* rollback.c: processes c as a request to apply these undo notes. The answer
 * has these warnings. The notes may refer to contents in c's transaction. */
void stack_return(struct control *c, const struct stack_undo *u,
		  struct strings warnings);

/* How "compose up", which sends the parameter "strict", differs from "stack
 * deploy". */
struct stack_habits {
	/* A job runs again if the command names it, or if a service that it
	 * depends on gets other mounts. */
	bool reruns_named_jobs;
	bool warns_of_orphans;
	/* Fail if a service follows a tag that the workers may have in another
	 * version. */
	bool needs_current_tags;
	const char *prune_flag; /* for advice */
};

/* A stack that is being deployed or removed. Its objects are processed one by
 * one, like separate requests, against a branch of the tables that includes the
 * earlier objects. */
struct stack_work {
	struct control *c;
	const char *name;
	const struct stack_habits *habits;
	struct stack *want; /* empty if the stack is removed */
	/* the objects in want, keyed like "service shop_web" */
	struct map wanted;
	struct state *branch;	/* the tables as they will be */
	struct control_env env; /* the request's, with the branch */
	struct stack_change *changes;
	size_t count, cap;
	struct strings ties, warnings;
	/* impacts that are not visible in the transaction */
	struct impacts impacts;
	LIST_OF(struct stack_place) places;
	struct stack_refusal refusal;
	int status;	  /* of the first problem */
	const char *plan; /* of a rollback; else NULL */
};

/* stack_end() sets the reply: the errors if there are any, otherwise the
 * changes. */
void stack_begin(struct stack_work *w, struct control *c, struct stack *want);
void stack_end(struct stack_work *w, bool dry_run);

/* Reports why the stack cannot be deployed or removed. */
void stack_problem(struct stack_work *w, enum object_type type,
		   const char *name, int status, const char *fmt, ...)
	printf_like(5, 6);

/* One object's own request and reply. */
struct stack_part {
	struct control c;
	struct request r;
	struct control_reply reply;
};
void stack_part_begin(struct stack_work *w, struct stack_part *p);
/* Takes over the part's changes. Returns false if it was refused, which is then
 * reported as a problem. */
bool stack_part_end(struct stack_work *w, struct stack_part *p,
		    enum object_type type, const char *name);

/* Puts an object into the branch only, and takes ownership of it. */
void stack_foresee(struct stack_work *w, void *object);
/* Removes an object of the stack. */
void stack_drop(struct stack_work *w, const struct object *o);
/* Like stack_drop(), and also lists the object in the response. */
void stack_remove(struct stack_work *w, const struct object *o);
/* Reports removed and replaced objects that others use. */
void stack_check_removed(struct stack_work *w);

/* Adds a change to the answer. d may be NULL. */
struct stack_change *stack_note(struct stack_work *w, enum stack_action action,
				const struct object *o, const struct diff *d);

/* Notes which tasks the change replaces. next is the service after it. */
void stack_note_tasks(struct stack_work *w, struct stack_change *x,
		      const struct service *next);

/* Finds the stack's object in the request's tables. Sets *ret to NULL if there
 * is none. Reports an error and returns false if an object outside this stack
 * has the name. */
bool stack_find(struct stack_work *w, enum object_type type, const char *name,
		const void **ret);

/* Returns whether the request has an object of this type and name. */
bool stack_wants(const struct stack_work *w, const struct object *o);

/* Puts the service into the branch as it will be with this spec, once the
 * allocator has released the ports that it no longer publishes. */
void stack_service_foresee(struct stack_work *w, const struct service *from,
			   const struct service_spec *spec);
/* Adds an update of the service to the answer, with the fields that differ. */
struct stack_change *stack_note_service(struct stack_work *w,
					const struct service *from,
					const struct service_spec *to);

/* plan.c: returns the plan of a rollback. If the request expects another one,
 * it refuses the request and returns NULL. */
struct stack_undo;
const char *stack_plan(struct control *c, const struct stack_undo *u);

/* only.c: restricts the stack to the services in the "only" parameter, if it is
 * given. Returns false after a reply. */
bool stack_select(struct control *c, struct stack *s);
/* Returns whether a service keeps its version of the secrets and configs that
 * the request changes. It does if it belongs to the stack, but was not
 * selected. The parameter "keep-services" selects none. */
bool stack_leaves_alone(const struct stack_work *w,
			const struct object *service);
/* Reports the other unselected services that tx changes because a secret or
 * config has changed. */
void stack_check_others(struct stack_work *w, const struct tx *tx,
			const struct object *changed);

/* stop.c: finds a service of the request's stack by its name in the file, or by
 * its whole name. Returns NULL after a reply. */
const struct service *stack_service_named(struct control *c, const char *name);
/* Marks the new services of a stopped stack as stopped, and warns about all
 * stopped services. The "start" parameter starts them instead. */
void stack_keep_stopped(struct stack_work *w);

/* recreate.c: decides which existing services get new tasks although their spec
 * is unchanged. from has the current services, in the order of the request. */
void stack_recreate(struct stack_work *w, const struct service *const *from);
/* Returns whether s ran to completion, and nothing will restart it. */
bool stack_has_completed(const struct state *state, const struct service *s);

/* bundles.c: the project files of a service. Returns the difference between two
 * contents of the secret with this name. */
struct parcel_diff bundles_diff(const struct stack_work *w, const char *secret,
				const char *from_id, const char *to_id);
/* Returns what the request says about the secret; it may be empty. */
struct stack_bundle bundles_find(const struct stack_work *w,
				 const char *secret);
/* Lets the running tasks of from get the files of to without a restart, if
 * nothing else changes for them, and the request allows that. */
void bundles_allow_refresh(const struct stack_work *w,
			   const struct service *from, struct service *to);
/* Returns whether a running task has failed to get its files. */
bool bundles_are_stale(const struct state *state, const struct service *s);
/* For a request with only_refreshes. The first returns false, with a warning,
 * if the secret must stay as it is. The second comes after the secrets. */
bool bundles_may_refresh(struct stack_work *w, const struct content_spec *spec);
void bundles_refresh_users(struct stack_work *w);
/* bundle_names.c: describes the bundles among the changes by their files. */
void bundles_describe(struct stack_work *w);

/* gateway.c: adds a constraint or a warning for a service that reaches its host
 * by "host-gateway". from may be NULL. */
void stack_tie_to_gateway(struct stack_work *w, const struct service *from,
			  struct service_spec *spec);

void stack_networks(struct stack_work *w);
void stack_secrets(struct stack_work *w); /* and configs */
/* Checks new data against its readers, also those outside of the stack. */
void stack_check_contents(struct stack_work *w);
/* image.c. Returns false if the service was refused. from may be NULL. */
bool stack_image(struct stack_work *w, struct stack_service *x,
		 const struct service *from);
/* Sets spec's image to the uploaded image that its tag refers to, if there is
 * one. */
void stack_take_load(struct control *c, struct service_spec *spec);
void stack_services(struct stack_work *w);
void stack_volumes(struct stack_work *w); /* after the services */
/* Removes the attachments to these networks. */
void stack_detach(struct task_spec *t, const struct strings *networks);

#endif
