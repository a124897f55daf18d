/* control_impl.h - shared by the handlers of requests, here and in features. */
#ifndef CORE_API_CONTROL_IMPL_H
#define CORE_API_CONTROL_IMPL_H

#include "core/api/control.h"

/* A request that is being decided. */
struct control {
	const struct control_env *env;
	const struct request *r;
	struct control_reply *ret;
	struct arena *a; /* freed when the request is answered */
};

/* The gRPC codes in Docker's messages, with their HTTP status. */
enum rpc_code {
	RPC_INVALID_ARGUMENT = 1, /* 400 */
	RPC_FAILED_PRECONDITION,  /* 400 */
	RPC_NOT_FOUND,		  /* 404 */
	RPC_ALREADY_EXISTS,	  /* 409 */
	RPC_UNIMPLEMENTED,	  /* 501 */
	RPC_UNKNOWN,		  /* 500 */
};
void control_rpc_error(struct control_reply *ret, enum rpc_code code,
		       const char *fmt, ...) printf_like(3, 4);

/* As control_error(), but msg is complete and may be long. */
void control_error_text(struct control_reply *r, int status, const char *msg);

/* Sets the reply, and returns false. */
bool control_refuse(struct control *c, int status, const char *why);
/* Refuses a spec. code is -EINVAL or -ENETDOWN (400), -ENOENT (404), -EAGAIN if
 * nodes have to be upgraded first (409), or -EOPNOTSUPP (501). */
void control_spec_error(struct control_reply *ret, int code, const char *why);

/* Finds an object by ID, name, or unique prefix of the ID. On failure returns
 * NULL and sets the reply. */
const void *control_find(struct control *c, enum object_type type,
			 const char *id);
/* As control_find(), but does not set a reply on failure. */
const void *control_match(const struct control *c, enum object_type type,
			  const char *id);

/* Returns the ID of the node whose client sent the request, or "". */
const char *control_asker(const struct control *c);

/* Reads the request's body as a record of type t. On failure sets the reply. */
bool control_body(struct control *c, const struct type *t, void *ret);
/* Checks that the version parameter is the object's version. On failure sets
 * the reply. */
bool control_version(struct control *c, const struct object *object);
/* Checks the version for a change of the spec: a client that read the object
 * since the last change of its spec may change it. Updates that the managers
 * made to services and nodes meanwhile do not matter, since a new spec cannot
 * undo them. spec_version is the version of the object that the last change of
 * the spec was based on. */
bool control_knows_spec(struct control *c, const struct object *object,
			uint64_t spec_version);

/* As control_event(), for tasks. The caller finishes the notice. */
bool control_event_task(const struct state *s, const struct change *c,
			struct arena *a, struct api_event *ret);

/* Reads the filters parameter. On failure sets the reply. */
bool control_filters(struct control *c, const char *const *allowed,
		     struct filters *ret);
/* Returns whether the filter is absent, or one of its values is a prefix of
 * s. */
bool control_filter_prefix(const struct filters *f, const char *key,
			   const char *s);
/* Checks that every value of the filter is one of words. On failure sets the
 * reply. */
bool control_filter_words(struct control *c, const struct filters *f,
			  const char *key, const char *const *words);

/* Reply with one object, or with a list. control_list_each() returns the
 * objects of from that belong to this piece (struct control_page), then NULL;
 * the caller puts those that the request selects. */
void control_reply_object(struct control *c, const struct type *t,
			  const void *object);
struct control_list {
	struct control *c;
	struct object_span objects;
	size_t next, end;
	bool comma;
};
void control_list_begin(struct control *c, struct object_span from,
			struct control_list *ret);
const void *control_list_each(struct control_list *l);
/* For elements that the caller writes itself: returns the buffer to write
 * to. */
struct buf *control_list_next(struct control_list *l);
void control_list_put(struct control_list *l, const struct type *t,
		      const void *object);
void control_list_end(struct control_list *l);

/* Replies 200 with this body. */
void control_reply_text(struct control *c, const char *body);
/* Proposes ret->tx; status and body are sent once it is applied. */
void control_propose(struct control *c, int status, const char *body);

/* Checks the permissions for the transaction and its impact, and lets the
 * features amend it once; see struct feature. */
struct stack_answer;
void control_amend(struct control *c, struct stack_answer *said);
/* Drops the transaction, and adds its impacts to the body as warnings. */
void control_reply_dry_run(struct control *c, const char *body);
/* Replaces control_amend() for a request that is only queued. */
void control_audit(struct control *c, struct stack_answer *said);

/* An operation of a feature. */
struct control_handler {
	enum op op;
	void (*run)(struct control *c);
};

/* The handlers of the other operations. */
void control_system_version(struct control *c);
void control_system_info(struct control *c);
void control_swarm_inspect(struct control *c);
void control_swarm_update(struct control *c);
void control_overview(struct control *c);
void control_problem_list(struct control *c);
void control_problem_acknowledge(struct control *c);
void control_promise_list(struct control *c);
void control_node_list(struct control *c);
void control_node_inspect(struct control *c);
void control_node_update(struct control *c);
void control_node_remove(struct control *c);
void control_service_list(struct control *c);
void control_service_inspect(struct control *c);
void control_service_create(struct control *c);
void control_service_update(struct control *c);
void control_service_remove(struct control *c);
void control_service_rebalance(struct control *c);
void control_service_run(struct control *c);
void control_service_runs(struct control *c);
/* Returns false after a reply if the spec's schedule has an unknown time zone.
 * from may be NULL. */
bool control_zone_exists(struct control *c, const struct service *from,
			 const struct service_spec *spec);
/* Converts the labels of swarm-cronjob, if that applies (cronjob.h). Returns
 * false after a reply. */
bool control_take_cronjob(struct control *c, const struct service *from,
			  struct service_spec *spec);
void control_task_list(struct control *c);
void control_task_inspect(struct control *c);
void control_network_list(struct control *c);
void control_network_inspect(struct control *c);
void control_network_create(struct control *c);
void control_network_remove(struct control *c);
void control_network_prune(struct control *c);
void control_attach(struct control *c);
/* Returns false after a reply if the address is outside the network or already
 * in use. An empty address is accepted. */
bool control_address_is_fine(struct control *c, const struct network *n,
			     const char *address);
void control_container_create(struct control *c);
void control_container_remove(struct control *c);
void control_container_rename(struct control *c);
void control_container_update(struct control *c);
void control_task_create(struct control *c);
void control_task_remove(struct control *c);
void control_registry_list(struct control *c);
void control_registry_add(struct control *c);
void control_registry_trust(struct control *c);
void control_registry_remove(struct control *c);
void control_volume_list(struct control *c);
void control_volume_move(struct control *c);
void control_volume_abandon(struct control *c);
void control_volume_promote(struct control *c);
void control_volume_undelete(struct control *c);
void control_data_list(struct control *c);
void control_data_warnings(struct control *c);
void control_volume_discard(struct control *c);
void control_move_inspect(struct control *c);
void control_node_drain(struct control *c);
void control_service_ties(struct control *c);
/* Of secrets and configs. */
void control_secret_list(struct control *c);
void control_secret_inspect(struct control *c);
void control_secret_new(struct control *c);
void control_secret_update(struct control *c);
void control_secret_remove(struct control *c);
void control_stack_deploy(struct control *c);
void control_stack_remove(struct control *c);
void control_stack_stop(struct control *c);
void control_stack_start(struct control *c);
void control_stack_restart(struct control *c);
void control_stack_run(struct control *c);

/* Decides on a one-off task with the settings of a service: see
 * core/protocol/one_off.h. spec is complete, and is changed. pin may be NULL.
 */
void control_one_off_add(struct control *c, struct service_spec *spec,
			 struct image_pin *pin, const struct strings *warnings);
/* Removes the one-off tasks of a stack. */
void control_one_offs_remove(struct control *c, const char *stack);
/* Returns the warning for a change of a service that is stopped. */
const char *control_stopped_text(const struct service *s, struct arena *a);
/* Makes the updater replace these tasks of s, which must be a writable copy. */
void control_replace_tasks(struct control *c, struct service *s,
			   const struct strings *task_ids, const char *message);

/* Reads the body as a complete service spec. On failure sets the reply. current
 * is the service's present spec, or NULL. */
bool control_service_spec(struct control *c, const struct service_spec *current,
			  struct service_spec *ret);
/* Completes a spec that was read as a part of another body. */
bool control_service_complete(struct control *c,
			      const struct service_spec *current,
			      struct service_spec *ret);
/* Decide on the creation of a service, and on its change to another spec. The
 * spec is complete. c->r has only the credentials for the image. */
void control_service_add(struct control *c, struct service_spec *spec);
/* Like control_service_add(), with a given ID. The ID must be empty, or valid
 * and unused. */
void control_service_add_as(struct control *c, struct service_spec *spec,
			    const char *id);
void control_service_change(struct control *c, const struct service *s,
			    struct service_spec *spec);
/* Rolls back to the last working version; see
 * core/manager/update/revision.h. */
void control_service_roll_back(struct control *c, const struct service *s);
/* Returns false after replying to a rollback request that only asks for a
 * preview, or that expects a different plan. */
bool control_plan_holds(struct control *c, const struct service *s,
			const struct revision *to);
/* Counts the failed tasks of s that a deployment would try again. */
uint64_t control_count_failing(const struct state *state,
			       const struct service *s);
/* Keeps the old spelling of the image if an update means the same one: Docker's
 * client adds ":latest" to an image without a tag, and that would replace every
 * task. Empty and absent privileges are treated the same way. */
void control_keep_spelling(struct control *c, const struct service_spec *from,
			   struct service_spec *to);

/* Copies a node as the API shows it, with its status as a manager. */
void control_node_shown(struct control *c, const struct node_object *n,
			struct node_object *ret,
			struct manager_status *manager);
/* Returns the address at which other nodes reach a manager, ADDR:2377. */
const char *control_manager_addr(const struct node_object *n, struct arena *a);
/* Returns t with the details of its networks, as the API shows it; allocated in
 * c->a. */
struct task control_task_shown(const struct control *c, const struct task *t);
/* Returns a name such as "brave_otter" that no service in state has. */
const char *control_random_name(const struct state *state, uint64_t *rand_state,
				struct arena *a);

/* ca.c: changes of keys, tokens and roots by an update. */
bool control_read_update(struct control *c, struct cluster_spec *ret);
void control_ca_update(struct control *c, const struct cluster *from,
		       const struct cluster_spec *spec, struct cluster *to);
void control_token_create(struct control *c);
void control_unlock_key(struct control *c);

#endif
