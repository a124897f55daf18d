/* rights_impl.h - shared by the files of this folder. */
#ifndef CORE_API_RIGHTS_RIGHTS_IMPL_H
#define CORE_API_RIGHTS_RIGHTS_IMPL_H

#include "core/api/rights/rights.h"

/* ---- table.c ---- */

/* The condition on the target of an operation. */
enum subject {
	OF_ANY = 1,
	OF_ALL_STACKS, /* its answer cannot be cut down to some */
	OF_STACK,
	OF_STACK_LOGS, /* the parameter must also name services of that stack */
	OF_DEPLOYMENT, /* a stack, with the parameters of a deployer */
	OF_TRUSTED_STACK, /* all of whose services the user may change */
	OF_PREVIEW,
	OF_OBJECT,  /* of the row's type */
	OF_ONE_OFF, /* a task of "stack run" */
	OF_CONTAINER,
	OF_ENTERED,	    /* a container that the user may change */
	OF_ENTERED_SERVICE, /* the same for all containers of a service */
	OF_ONE_OFF_CONTAINER,
	OF_IMAGE,
	OF_PULLED_IMAGE,
	OF_FOLDER,
	OF_NEW_ONE_OFF,
};

struct json_t;
struct holder;

/* The part of an answer that is shown. */
struct sight {
	const char *fields; /* see json_pick.h */
	/* Returns whether a row belongs to the holder's stacks. If NULL, all
	 * rows do. */
	bool (*is_own)(const struct holder *h, const struct json_t *row);
	bool has_lists;
	bool has_plain_labels;	  /* its labels never contain a credential */
	bool is_whole_for_owners; /* a deployer gets all fields */
};

struct right {
	enum user_role least;
	enum subject subject;
	const struct sight *sight; /* NULL: the answer is shown as it is */
	enum object_type type;	   /* for OF_OBJECT */
};
const struct right *right_of(enum op op);

/* ---- sight.c ---- */

extern const struct sight sight_of_info, sight_of_events, sight_of_nodes,
	sight_of_services, sight_of_tasks, sight_of_networks, sight_of_secrets,
	sight_of_configs, sight_of_containers, sight_of_images,
	sight_of_problems, sight_of_routes, sight_of_history, sight_of_points,
	sight_of_drills, sight_of_volumes, sight_of_runs;

/* ---- own.c: the stacks and objects of a user ---- */

struct holder {
	const struct state *state;
	enum user_role role;
	const struct user_spec *user; /* NULL: access to all stacks */
	struct arena *a;
};
/* A user that is not in the tables has access to no stack. */
struct holder holder_of(const struct state *state, const struct request *r,
			struct arena *a);
/* stack and object may be NULL. */
bool holder_has_stack(const struct holder *h, const char *stack);
bool holder_has(const struct holder *h, const void *object);
/* Returns the permission that allows h to use the stack as a preview, or
 * NULL. */
const struct user_preview *holder_preview(const struct holder *h,
					  const char *stack);
/* For a service of a preview, returns the name of the corresponding service in
 * the source stack. */
const char *holder_original(const struct holder *h, const char *stack,
			    const char *service);
const char *task_stack(const struct task *t);
bool task_spec_mounts(const struct task_spec *t, const char *source);

/* ---- reach.c ---- */

/* Fails with -EACCES if the task can access resources outside the holder's
 * stacks, unless an admin has trusted the holder with that service. */
int reach_check(const struct holder *h, const char *stack, const char *service,
		const struct task_spec *t, struct err *e);

/* ---- images.c ---- */

/* Returns whether a service of the holder has or had the image's repository. */
bool image_is_holders(const struct holder *h, const char *image);
/* Returns whether one of the holder's services runs the image with this ID. */
bool image_runs_for_holder(const struct holder *h, const char *id);
/* Fails with -EACCES if the image may be private to others. */
int image_check_name(const struct holder *h, const char *image,
		     bool is_on_a_node, struct err *e);
/* Fails with -EACCES if a pull of this tag could affect other stacks. */
int image_check_pull(const struct holder *h, const char *image, struct err *e);
/* Like image_check_name(), for the image that a service gets. from may be NULL.
 */
int image_check_change(const struct holder *h, const struct control_env *env,
		       const struct service *from, const struct service *to,
		       struct err *e);

/* ---- fields.c ---- */

/* Returns a phrase that lists the changed fields that a deployer may not
 * change, or NULL. */
const char *fields_unlisted(const struct service_spec *from,
			    const struct service_spec *to, struct arena *a);
/* Like fields_unlisted(), but skips the fields that preview_check_service()
 * checks. */
const char *fields_unlike_twin(const struct service_spec *twin,
			       const struct service_spec *to, struct arena *a);
/* Like fields_unlisted(), for a task without a service. Skips the fields that
 * one_off.c checks. */
const char *fields_unlike_sibling(const struct task_spec *sibling,
				  const struct task_spec *to, struct arena *a);
bool fields_have_label(const char *key); /* a deployer may change it */

/* ---- reserves.c, contents.c, one_off.c: these fail with -EACCES ---- */

int reserves_check(const struct holder *h, const struct control *c,
		   struct err *e);
/* Checks the secrets and configs that are in to but not in from. from may be
 * NULL. */
int contents_check_uses(const struct holder *h, const struct service_spec *from,
			const struct service_spec *to, struct err *e);
/* Checks that only services of the holder read the secret or config. */
int contents_check_readers(const struct holder *h,
			   const struct content_owner *o, struct err *e);
/* Checks a one-off task whose service is not deployed. */
int one_off_check(const struct holder *h, const struct control *c,
		  const struct task *t, struct err *e);

/* ---- site_log.c ---- */

/* Appends the frames of the proxies' log that are about the holder's routes. */
void site_log_filter(const struct holder *h, const struct request *r,
		     struct bytes frames, struct buf *out);

/* ---- preview.c: these fail with -EACCES ---- */

int preview_check_service(const struct holder *h, const struct tx *tx,
			  const struct service_spec *spec, struct err *e);
int preview_check_network(const struct holder *h, const struct network *n,
			  struct err *e);
int preview_check_content(const struct holder *h, const struct content_owner *o,
			  struct err *e);

#endif
