/*
 * compose.h - converts compose files for docker stack and docker compose into a
 * stack (core/protocol/stack.h). Pure: the caller reads the files through
 * callbacks.
 */
#ifndef CORE_COMPOSE_COMPOSE_H
#define CORE_COMPOSE_COMPOSE_H

#include "core/compose/doc.h"
#include "core/compose/meaning.h"
#include "core/protocol/stack.h"
#include "core/compose/site.h"

/* The loader gives it to a scheduled job that extends a service of its own
 * file. It names that service. */
#define COMPOSE_FOLLOWS_KEY "x-swarm-extends"

/* The services that a stack has in the cluster. */
struct service_list {
	struct service *v;
	uint32_t count;
};

/* Returns the spec of the service with this complete name, or NULL. */
const struct service_spec *deployed_service(const struct service_list *d,
					    const char *name);

/* The results of compose_load() other than the document. */
struct compose_project {
	const char *name;	/* of the stack; empty: there is none */
	struct reading reading; /* compose_convert() adds to it */
	struct service_list deployed;
	struct variables variables; /* that the files use */
	/* Identifies the directory, if the name is taken from it; or NULL. */
	const char *origin;
	struct strings left_out; /* services that no profile selects */
	struct strings profiles; /* all profiles that the files name */
	struct kvs switches; /* COMPOSE_REMOVE_ORPHANS and the like, if set */
};

struct compose_input {
	/* The files, in order: a later one overrides an earlier one. "-" was
	 * read from standard input. All relative paths start at the folder of
	 * the first one, or at folder if that is "-". */
	const char *const *files;
	uint32_t file_count;
	/* The override file next to a compose file that was found
	 * automatically, or NULL. It is read only in Compose mode. */
	const char *override;
	const char *folder; /* the current directory, absolute */
	/* The base directory for relative paths, regardless of the files, or
	 * NULL. */
	const char *project_folder;
	const char *home; /* for "~"; NULL: unknown */
	struct kvs env;	  /* the client's environment */
	/* --env-file. If empty, ".env" next to the first file is used if it
	 * exists. */
	const char *const *env_files;
	uint32_t env_file_count;
	struct strings profiles;
	bool knows_profiles;  /* no notice names the services that are left out
			       */
	struct strings named; /* services whose profiles are selected, too */
	const char *stack;    /* stack name; NULL: use the project's name */
	bool keep_variables;  /* leave ${...} as it is, for stack config */
	/* Reads a whole file into a. Returns 0, or -errno with a message that
	 * has no path. */
	int (*read)(void *ctx, const char *path, struct arena *a,
		    struct bytes *ret, struct err *e);
	/* Returns the services of a stack, in a. May be NULL. */
	struct service_list (*deployed)(void *ctx, const char *stack,
					struct arena *a);
	/* Variables that keep their deployed values if they are not set. */
	struct strings kept_names;
	/* So do all whose source is absent. A one-off task works on the stack's
	 * data, so it needs the stack's keys. */
	bool keeps_absent;
	/* Returns the variables that a stack keeps, in a, or NULL. May be NULL.
	 */
	const struct variables *(*variables)(void *ctx, const char *stack,
					     struct arena *a);
	/* Returns the protection level for a stack without services whose files
	 * specify none, or NULL. The callback may be NULL. */
	const char *(*level)(void *ctx, const char *stack, struct arena *a);
	/* Returns whether a removed stack keeps Compose mode. May be NULL. */
	bool (*was_compose)(void *ctx, const char *stack);
	/* Applies unless the files or the deployed stack choose a mode. 0: the
	 * files' keys decide. */
	enum meaning default_mode;
	/* If set, the caller deploys only these services, so the others may be
	 * incomplete. */
	struct strings selected;
	bool declared_jobs_only; /* never infer a job from a service's name */
	/* Except for these services, which are jobs in a preview's source. */
	struct strings source_jobs;
	/* Returns whether volumes of a stack exist. May be NULL. */
	bool (*has_volumes)(void *ctx, const char *stack);
	/* Fills ret, in a. NULL: bind mounts stay as they are written. */
	int (*site)(void *ctx, const char *stack, struct arena *a,
		    struct site *ret, struct err *e);
	void *ctx;
	struct compose_project *project; /* is filled; may be NULL */
};

/* Sets the files of in to those of the project in the current folder. Fails
 * with -ENOENT if there is none. */
int compose_find(struct compose_input *in, struct arena *a,
		 struct strings *notices, struct err *e);

/* Only fills in->project, for commands that need the stack's name. */
int compose_name(const struct compose_input *in, struct arena *a,
		 struct err *e);

/* Reads and merges the files. Fails with one or several lines, each "FILE:LINE:
 * services.web.ports: ...". notices has messages for the user about ignored
 * settings. */
int compose_load(const struct compose_input *in, struct arena *a,
		 struct doc **ret, struct strings *notices, struct err *e);

/* Derives routes from Traefik or Caddy labels for each service without
 * x-routes. Fails if a label cannot be translated, because requests for the
 * missing route might match another route without its access rule. */
int compose_routes_from_labels(struct doc *d, struct arena *a,
			       struct strings *notices, struct err *e);

/* Returns the complete names of the services that have such labels, and no
 * x-routes yet. The next two functions take them as services. */
struct strings compose_convertible_services(const struct doc *d,
					    const char *stack, struct arena *a);
/* Records the conversion in the services that have got routes. */
void compose_mark_converted_routes(struct stack *s,
				   const struct strings *services,
				   struct arena *a);
/* Without a conversion: fails if one of the services would lose its routes. A
 * release before 0.8.0 may have converted them, and left no record. */
int compose_check_keeps_routes(const struct stack *s,
			       const struct strings *services,
			       const struct service_list *deployed,
			       struct err *e);
/* Returns whether a service has that record, so the labels must be converted
 * again. */
bool compose_has_converted_routes(const struct service_list *deployed);

/* Makes the stack's objects from what compose_load() returned. */
int compose_convert(const struct compose_input *in, const struct doc *d,
		    struct arena *a, struct stack *ret, struct strings *notices,
		    struct err *e);

/* Adds source locations to the lines of a manager's error: "service shop_web:
 * ..." becomes "shop.yml:2: services.web: ...". Returns false, and leaves the
 * error unchanged, if the lines name no object in the document. */
bool compose_locate(const struct doc *d, const char *stack,
		    const struct stack_refusal *r, struct err *e);

/* Changes the document so that, once printed, it gives the same stack in any
 * folder and under any file name. */
void compose_detach(const struct compose_input *in, struct doc *d,
		    struct arena *a);
/* Sets *ret to the document as docker compose config shows it: in its long
 * form, with the default network and the names of all objects. Objects that no
 * service uses are omitted, unless keeps_unused is set. */
void compose_model(const struct compose_input *in, const struct doc *d,
		   bool keeps_unused, struct arena *a, struct doc *ret);
/* Writes any document as YAML. */
void compose_write(const struct doc *d, struct buf *out);
/* Writes the document as YAML, as docker stack config does. */
void compose_print(const struct doc *d, struct buf *out);

#endif
