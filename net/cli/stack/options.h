/*
 * options.h - what a command asks of the code that reads, deploys and controls
 * a stack. "swarm stack ...", "swarm up" and "swarm compose ..." each begin
 * with a row of defaults, and fill in the rest from their own flags.
 */
#ifndef NET_CLI_STACK_OPTIONS_H
#define NET_CLI_STACK_OPTIONS_H

#include "core/model/stack/behavior.h"
#include "net/cli/command.h"

struct stack_files;
struct stack_input;

struct stack_options {
	/* ---- The defaults of a command. ---- */

	/* Of a new stack whose files choose none; 0: their keys decide. */
	enum meaning default_mode;
	bool protects_new_stack;
	bool builds_missing; /* images, without --build */
	bool rolls_back;     /* an unprotected stack whose deployment fails */
	bool is_strict;	     /* see CAUTION_STRICT */
	bool has_name_flag;  /* -p names the stack, and not an argument */
	bool has_summary;    /* a deployment ends with the stack's risks */
	/* It lists where tasks are tied to their data, and the routes. */
	bool lists_details;
	bool allows_orphans;	/* of a stack from the same directory */
	bool keeps_file_owners; /* of secrets and configs; see contents.h */
	/* These have the same names in core/compose/compose.h and site.h. */
	bool knows_profiles, declared_jobs_only;
	bool mounts_real_paths, stops_at_conflicts;
	/* When it stores a registry login. */
	enum { LOGIN_NEVER, LOGIN_IF_NEEDED, LOGIN_ALWAYS } login;
	/* Of services without pull_policy. NULL: --resolve-image decides. */
	const char *pull_policy;
	/* The parameter "start" of a deployment; or NULL. */
	const char *start;

	/* ---- The files. Texts are NULL if they are not given. ---- */

	const char *command; /* as typed, such as "compose up" */
	const char *name;    /* of the stack; NULL: that of the project */
	const char *folder;  /* of the project; NULL: that of its first file */
	const char *archive; /* has the files instead; "-" is standard input */
	struct strings files, env_files, profiles, kept_variables;
	bool keeps_absent;    /* see struct compose_input */
	struct strings named; /* services whose profiles are enabled */
	bool routes_from_labels;
	bool skips_interpolation;
	bool is_offline; /* the files are only checked or printed */
	bool only_loads; /* no conversion, and no notices */

	/* ---- The change. ---- */

	bool dry_run, prunes;
	bool reruns; /* a start or restart includes completed services */
	struct strings only; /* services; empty: all */
	const char *message;
	int snapshot;		 /* enum tristate */
	const char *data_from;	 /* STACK or STACK@POINT, for a preview */
	const char *expires;	 /* of a preview */
	const char *from_docker; /* its hosts; "" is this one */
	const char *on;		 /* the node for Docker's data */
	bool ignores_docker;
	struct opt_i64 stop_timeout; /* seconds; unset: each service's own */
	const char *resolve_image;   /* "always", "changed" or "never" */
	bool builds, never_builds, builds_quietly;
	const char *builder;
	struct strings build_flags; /* more arguments for the builder */

	/* ---- The output, and the wait for the result. ---- */

	const char *format;
	bool detaches, is_quiet;
	int64_t timeout_ns; /* 0: none */

	/* ---- For "swarm compose". ---- */

	struct stack_input *input; /* shared by all reads; or NULL */
	/* stack_read() calls these before and after the conversion. Each may be
	 * NULL. */
	int (*edit_files)(const struct stack_options *o, struct stack_files *f,
			  struct arena *a, struct err *e);
	int (*edit_stack)(const struct stack_options *o, struct stack_files *f,
			  struct arena *a, struct err *e);
};

/* Returns the defaults of p's command. */
struct stack_options stack_options_of(const struct parsed *p);
/* These read a group of flags of stack.h: PROJECT_FLAGS with COMPOSE_FILES(),
 * whose name is files; BUILD_FLAGS; and WAIT_FLAGS without --dry-run. */
void stack_options_read_files(struct stack_options *o, const struct parsed *p,
			      const char *files, struct arena *a);
void stack_options_read_build(struct stack_options *o, const struct parsed *p);
/* Reads DOCKER_FLAGS. */
void stack_options_read_docker(struct stack_options *o, const struct parsed *p);
/* Reads PREVIEW_FLAGS. */
void stack_options_read_preview(struct stack_options *o,
				const struct parsed *p);
void stack_options_read_wait(struct stack_options *o, const struct parsed *p);
/* Reads RESOLVE_FLAG and REGISTRY_AUTH_FLAG. */
void stack_options_read_images(struct stack_options *o, const struct parsed *p);

#endif
