/* stack.h - the parts of the commands for stacks. */
#ifndef NET_CLI_STACK_STACK_H
#define NET_CLI_STACK_STACK_H

#include "core/compose/compose.h"
#include "net/cli/command.h"
#include "net/cli/stack/files.h"
#include "net/cli/stack/options.h"

/* Checks a stack's name: it is not empty, and has no quotes or blanks around
 * it. */
int stack_check_name(const char *name, struct err *e);
/* Returns "3", "3 (1 stopped)" or "3 (stopped)". */
const char *stack_services_text(unsigned all, unsigned stopped,
				struct arena *a);
/* Returns the --filter rows with one for the objects of the stack. */
const struct strings *stack_filters(struct cli *cli, const struct strings *rows,
				    const char *name);
/* Reads the answer to a request that changes a stack; parts of *ret are in the
 * cli's arena. */
int stack_read_answer(struct cli *cli, const struct buf *body,
		      struct stack_answer *ret, struct err *e);

/* Stops the services in the order of their dependencies, removes the stack, and
 * waits until its tasks have ended. Returns enum cli_exit. */
int stack_take_down(struct cli *cli, const char *name);

/* clang-format off */
#define CHANGE_FORMAT \
	FLAG("format", 0, FLAG_STRING, \
	     "Print the changes as json or with a Go template (default lines " \
	     "of text)")

#define COMPOSE_FILES(name, letter) \
	TYPED(name, letter, FLAG_LIST, "strings", \
	      "Compose file, or - for standard input; a later one overrides " \
	      "an earlier one (default compose.yaml, " \
	      "docker-compose.yml or stack.yml, with its override file)", \
	      fields_check)
#define DOCKER_FLAGS \
	ALONE("from-docker", "[=hosts]", \
	      "Migrate the Docker project with this name, including its " \
	      "images and data: from this host, or from ssh://HOST,..."), \
	FLAG("ignore-docker", 0, FLAG_BOOL, \
	     "Start with empty volumes, even if Docker has this project")
#define KEEP_VARIABLE \
	FLAG("keep-variable", 0, FLAG_LIST, \
	     "Keep the deployed value of this variable if it is not set")
#define PREVIEW_FLAGS \
	TYPED("data-from", 0, FLAG_STRING, "stack", \
	      "Create a preview with a copy of this stack's data, or of the " \
	      "data at STACK@POINT", NULL), \
	TYPED("expires", 0, FLAG_STRING, "time", \
	      "Remove a preview with its volumes this long after its last " \
	      "change, such as 7d (default never)", stack_expiry_check)
#define PROJECT_FLAGS \
	TYPED("archive", 0, FLAG_STRING, "file", \
	      "Read the project's files only from this tar archive; - is " \
	      "standard input", \
	      NULL), \
	FLAG("env-file", 0, FLAG_LIST, \
	     "File with values for the variables (default .env next to the " \
	     "first compose file)"), \
	KEEP_VARIABLE, \
	FLAG("profile", 0, FLAG_LIST, \
	     "Include the services of this profile (default " \
	     "$COMPOSE_PROFILES)"), \
	ROUTES_FROM_LABELS
#define ROUTES_FROM_LABELS \
	FLAG("routes-from-labels", 0, FLAG_BOOL, \
	     "Create routes from Traefik or Caddy labels, and from x-ports")
#define PRUNE_FLAG(name) \
	FLAG(name, 0, FLAG_BOOL, \
	     "Remove the services, networks, secrets and configs that are no " \
	     "longer in the compose files")
#define RESOLVE_FLAG \
	{ "resolve-image", 0, FLAG_STRING, NULL, "always", \
	  "When to pin images to the current digest of their tag: " \
	  "\"always\", if the name \"changed\", or \"never\"", \
	  0, resolve_check }
#define REGISTRY_AUTH_FLAG \
	FLAG("with-registry-auth", 0, FLAG_BOOL, \
	     "Store your registry logins with the services, for the nodes " \
	     "that pull their images")
#define BUILD_FLAGS \
	FLAG("build", 0, FLAG_BOOL, \
	     "Build the images of services with \"build\" on this computer, " \
	     "and load them into the cluster"), \
	TYPED("builder", 0, FLAG_STRING, "program", \
	      "Builder for --build: docker, podman or buildah (default the " \
	      "first one that works)", \
	      stack_builder_check), \
	FLAG("message", 'm', FLAG_STRING, \
	     "Message for the stack's history (default the git commit and " \
	     "its subject)")
#define EXPECT_FLAG \
	TYPED("expect", 0, FLAG_STRING, "plan", \
	      "Fail unless the changes match this plan, as printed by " \
	      "--dry-run", NULL)

#define WAIT_FLAGS \
	DETACH("the services are running"), \
	FLAG("dry-run", 0, FLAG_BOOL, \
	     "Only show what would change; exit with 2 if anything would"), \
	NO_PROGRESS, \
	WAIT_TIMEOUT

#define WAIT_TIMEOUT \
	FLAG("timeout", 0, FLAG_DURATION, \
	     "Fail if the services are not running after this time (default " \
	     "no limit, but a deployment gives a slow start ten minutes)")

#define STACK_FLAG \
	FLAG("stack", 0, FLAG_STRING, \
	     "The stack (default that of the compose file in this directory)")
/* clang-format on */

/* ---- changes.c ---- */

#define FIELD_FORCE "TaskTemplate.ForceUpdate"

bool stack_is_changed(const struct stack_answer *answer);
void stack_put_difference(struct cli *cli, const struct stack_change *c);
/* Prints the change, in the words of Docker's client. */
void stack_put_done(struct cli *cli, const struct stack_change *c);
/* Prints the answer as --format specifies, or each change with put(), which
 * may be NULL. */
int stack_put_answer(struct cli *cli, const struct stack_options *o,
		     const struct buf *body, const struct stack_answer *answer,
		     void (*put)(struct cli *cli,
				 const struct stack_change *c));

/* Fails if the flag expect is given, and the answer to a dry run has another
 * plan. */
int stack_check_plan(const struct parsed *p, const struct stack_answer *answer,
		     struct err *e);
/* Ends the dry run of a rollback that changes something. Returns CLI_DIFFERS.
 */
int stack_put_plan(struct cli *cli, const struct stack_answer *answer);

/* ---- load.c ---- */

/* The inputs that can be read only once: pipes, and an archive. */
struct stack_input {
	LIST_OF(struct piped) pipes; /* in the cli's arena */
	struct files_archive archive;
};

struct stack_files {
	const struct stack_options *options;
	struct compose_input in;
	struct doc *doc;
	struct stack stack; /* its images are not pinned yet */
	/* only commit is valid after stack_read() */
	struct files_archive archive;
	LIST_OF(struct large_parcel) large; /* which stack_read() sends */
	/* The stack's newest entry before anything else was read from the
	 * cluster. Not set if this is not a deployment, or the managers are
	 * old. */
	struct opt_u64 base;
	/* The cluster's notes on the stack's images, during stack_pin_images().
	 */
	const struct json_t *image_notes;
	/* The services whose labels for another proxy were left alone. */
	struct strings unconverted;
};

/* Reads the compose files that the options name, or else those of the project
 * in this folder. Everything is in a, and ret borrows o. Prints the notices on
 * stderr. */
int stack_read(struct cli *cli, const struct stack_options *o, struct arena *a,
	       struct stack_files *ret, struct err *e);
/* Fails if the cluster did not say which services the stack has. The files may
 * then have been read in the wrong compatibility mode. */
int stack_check_deployed(const struct stack_files *f, struct err *e);
/* Returns the command's first argument, or else the name of the project in this
 * folder. */
int stack_name(struct cli *cli, const struct parsed *p, const char **ret,
	       struct err *e);

/* Fails if the stack is new and has the name of one of its services, while the
 * project runs under its own name: the user probably meant that service. */
int stack_check_service_name(struct cli *cli, const struct stack_files *f,
			     struct err *e);

/* Fails if the user did not name the stack, and an existing stack of that name
 * has only different services. The "stack" subcommands only warn, because
 * scripts may rely on them. */
int stack_check_same_project(struct cli *cli, const struct stack_files *f,
			     struct err *e);
/* Like stack_check_same_project(), for the project in this folder. Invalid
 * files pass, so that they cannot block a rollback. */
int stack_check_folder(struct cli *cli, const struct parsed *p, struct err *e);

/* ---- deploy.c ---- */

/* Deploys the stack and waits for it, or shows what a dry run would change.
 * Returns enum cli_exit. */
int stack_deploy(struct cli *cli, const struct stack_options *o);
int stack_expiry_check(const char *value, struct err *e); /* of --expires */
/* Validates the files, and prints the merged result. Returns enum cli_exit. */
int stack_config(struct cli *cli, const struct stack_options *o);
/* Checks that the files may be deployed here, builds if that is asked for, and
 * pins the images. */
int stack_prepare_images(struct cli *cli, bool builds, struct stack_files *f,
			 struct arena *a, struct err *e);
/* Sends the stack. A refusal names the places in the files. */
int stack_send(struct cli *cli, struct stack_files *f, bool dry_run,
	       struct buf *ret_body, struct err *e);
/* These print that answer, and return enum cli_exit. The second one waits. */
int stack_put_diff(struct cli *cli, const struct stack_options *o,
		   const struct buf *body);
int stack_follow(struct cli *cli, const struct stack_options *o,
		 const char *name, struct buf *body);

/* ---- daily.c ---- */

enum stack_verb { VERB_STOP, VERB_START, VERB_RESTART };
/* Applies the verb to these services of the stack o->name, or else to all of
 * them. Returns enum cli_exit. */
int stack_control(struct cli *cli, const struct stack_options *o,
		  enum stack_verb verb, const struct strings *services);
const char *stack_verb_name(enum stack_verb verb);

/* Returns the flag stack, without reading any file; or else the name of the
 * project in this folder. */
int stack_meant(struct cli *cli, const struct parsed *p, const char **ret,
		struct err *e);
/* Returns the path that lists the stack's services or tasks. rows are further
 * filters, and may be NULL. */
const char *stack_list_path(struct cli *cli, const char *path,
			    const char *stack, const struct strings *rows);
/* Finds a service in such a list, by its name in the file or its whole name. */
const struct json_t *stack_member(const struct json_t *services,
				  const char *stack, const char *name);
/* Returns "web,db", or NULL if there are no names. */
const char *stack_join(const struct strings *names, struct arena *a);
/* Returns the IDs of the stack's tasks on nodes that are down, if other nodes
 * have replaced them or an earlier command has removed them. A removal deletes
 * the evidence, so call this first. */
struct strings stack_replaced_tasks(struct cli *cli, const char *stack);
/* Waits until the other tasks of a removed stack have ended. Returns enum
 * cli_exit. */
int stack_await_removal(struct cli *cli, const char *stack,
			struct strings replaced);
int stack_only_check(const char *value, struct err *e); /* of --only */
/* Returns whether o->only is empty, or names service i. */
bool stack_is_chosen(const struct stack_options *o, const struct stack *s,
		     uint32_t i);

/* ---- one_off.c ---- */

/* The options that "compose run" adds to "stack run". */
struct stack_run_from {
	/* The service has the settings of these files, whose images are pinned,
	 * instead of the deployed ones. */
	const struct stack_files *files;
	const char *name; /* of the container; or NULL */
	const struct one_off_options *options;
};
/* from may be NULL. */
int stack_run(struct cli *cli, const struct parsed *p,
	      const struct stack_run_from *from);

/* ---- history.c ---- */

/* Returns the user's message, or else git's commit of the files; or NULL. */
const char *stack_message(const struct stack_files *f, struct arena *a);
/* *ret is in the cli's arena. Fails with -ENOENT if the entry is not kept. */
int stack_ask_entry(struct cli *cli, const char *stack, uint64_t number,
		    struct stack_entry *ret, struct err *e);

/* ---- point.c ---- */

/* Warns on stderr if the point does not cover the whole stack at a single
 * instant. */
struct point;
void stack_put_point(struct cli *cli, const struct point *p);

/* ---- site.c ---- */

/* Describes this computer and the stack's services for compose_input. */
int stack_site(struct cli *cli, struct stack_files *f, struct arena *a,
	       struct site *ret, struct err *e);

/* ---- image.c ---- */

/* Pins the images of the stack's services, with one registry query per distinct
 * image, if the value of --resolve-image asks for that. */
void stack_pin_images(struct cli *cli, const char *when, struct stack_files *f,
		      struct arena *a);

/* ---- build.c ---- */

/* Builds and loads the images of the services with "build", and pins the
 * services to them. Without --build, it builds only missing images. */
int stack_build(struct cli *cli, struct stack_files *f, struct arena *a,
		struct err *e);
/* Pins the task to the image that the daemon has under this name. */
int stack_pin_loaded(struct cli *cli, const char *name, struct task_spec *t,
		     struct arena *a, struct err *e);
int stack_builder_check(const char *value, struct err *e); /* of --builder */

/* ---- wait.c ---- */

enum stack_wait_mode {
	AFTER_DEPLOYMENT = 1,
	AFTER_ROLLBACK,
	AFTER_START, /* which changes no spec */
};
/* Waits until the stack's services have converged, and shows the progress
 * unless it is to be quiet. Returns CLI_OK, or CLI_FAILED after printing
 * the reason of the first failure. */
int stack_wait(struct cli *cli, const struct stack_options *o, const char *name,
	       const struct stack_answer *answer, enum stack_wait_mode mode);

/* image.c: returns whether the cluster or a registry has the image of s. */
bool stack_has_image(struct cli *cli, const struct stack_files *f,
		     const struct service_spec *s);
/* image.c: returns the digest of the load that the tag of s means, or NULL. */
const char *stack_recorded_image(struct cli *cli, const struct service_spec *s);
/* image.c: gives the pinned image of from to the services whose file names the
 * same one. Returns false if there are none. */
bool stack_reuse_image(const struct service_spec *from, struct stack *to,
		       struct arena *a);
/* image.c: returns whether the nodes can get the pinned image of s only with
 * the user's registry login. */
bool stack_needs_login(struct cli *cli, const struct stack_service *s);
/* Names the images that stack_pin_images() could not pin. */
void stack_warn_of_images(struct cli *cli, const struct stack_files *f);

/* ---- rollback.c ---------------------------------------------------------- */

/* Gets the list of the stack's services, which the caller frees. */
int stack_get_services(struct cli *cli, const char *name, struct json_t **ret,
		       struct err *e);

struct data_return {
	const char *stack;
	const char *to;	    /* a revision, a restore point or STACK_BACKUP_TO */
	const char *body;   /* for a backup; else NULL */
	const char *source; /* if the stack is a new preview of it; else NULL */
	bool is_restore;    /* the command is "backup restore" */
};
/* Rolls back with data. p has the flags of "stack rollback". Returns enum
 * cli_exit. */
int stack_return_data(struct cli *cli, const struct parsed *p,
		      const struct data_return *r);

#endif
