/*
 * options.h - the differences between "swarm stack ...", "swarm up" and "swarm
 * compose ...". All three run the same code, with a row of defaults each.
 */
#ifndef NET_CLI_STACK_OPTIONS_H
#define NET_CLI_STACK_OPTIONS_H

#include "net/cli/command.h"

struct stack_files;
struct stack_input;

struct stack_options {
	/* ---- The defaults of a command. ---- */

	/* The command refers to the project in this directory: a new stack gets
	 * Compose's rules and is protected, and missing images are built. */
	bool is_project;
	bool is_compose;  /* it is a verb of "swarm compose" */
	bool has_summary; /* a deployment ends with the stack's risks */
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
