/*
 * options.h - the differences between "swarm stack ...", "swarm up" and "swarm
 * compose ...". All three run the same code, with a row of defaults each.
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
	bool confirms_ports;	/* before it opens one to the Internet */
	bool allows_orphans;	/* of a stack from the same directory */
	bool keeps_file_owners; /* of secrets and configs; see contents.h */
	/* These have the same names in core/compose/compose.h and site.h. */
	bool knows_profiles, declared_jobs_only, may_reuse_shell;
	bool mounts_real_paths, stops_at_conflicts;
	/* When it stores a registry login without --with-registry-auth. */
	enum { LOGIN_NEVER, LOGIN_IF_NEEDED, LOGIN_ALWAYS } login;
	/* Of services without pull_policy. NULL: --resolve-image decides. */
	const char *pull_policy;
	/* The parameter "start" of a deployment; or NULL. */
	const char *start;

	/* ---- Set by the flags of "swarm compose". ---- */

	const char *folder;   /* of the project; NULL: that of its first file */
	struct strings named; /* services whose profiles are enabled */
	bool only_loads;      /* no conversion, and no notices */
	const char *stop_timeout; /* in seconds; NULL: each service's own */
	bool never_builds, builds_quietly;
	struct strings build_flags; /* more arguments for the builder */
	struct stack_input *input;  /* shared by all reads; or NULL */
	/* stack_read() calls these before and after the conversion. Each may be
	 * NULL. */
	int (*edit_files)(const struct stack_options *o, struct stack_files *f,
			  struct arena *a, struct err *e);
	int (*edit_stack)(const struct stack_options *o, struct stack_files *f,
			  struct arena *a, struct err *e);
};

/* Returns p->options, or else the defaults of p's command. */
const struct stack_options *stack_options(const struct parsed *p);

#endif
