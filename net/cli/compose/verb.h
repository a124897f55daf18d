/*
 * verb.h - one run of a verb of "swarm compose": its project, and the services
 * that it selects. A verb calls the functions of net/cli/stack with Compose's
 * options (net/cli/stack/options.h).
 */
#ifndef NET_CLI_COMPOSE_VERB_H
#define NET_CLI_COMPOSE_VERB_H

#include "net/cli/rows.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

struct verb {
	struct stack_options options;
	struct stack_input input;
	struct cli *cli;
	const struct parsed *p;
	const char *name;	  /* of the project */
	struct stack_files files; /* not converted; doc is NULL with -p alone */
	/* The services, by their names in the file. */
	struct strings named;	/* on the command line */
	struct strings active;	/* of the file's enabled profiles */
	struct strings present; /* in the cluster */
	struct strings orphans; /* present, but in no profile of the file */
	bool is_dry;		/* --dry-run */
	/* Standard output, while cli->out is the stream for progress. */
	FILE *out, *sink;
	bool out_tty;
	struct err e;
};

/* These two return -errno with v->e set. The first reads the compose files. The
 * second also asks the cluster, and reads no file if -p alone names the
 * project. Both fail if the project has no service with one of these names. */
int verb_load(struct verb *v, struct cli *cli, const struct parsed *p,
	      struct strings named);
int verb_open(struct verb *v, struct cli *cli, const struct parsed *p,
	      struct strings named);
/* Asks the cluster for the project's services, also again after a change. */
int verb_connect(struct verb *v);
/* Fails if a stack of this name seems to belong to another project. */
int verb_check_project(struct verb *v);
bool verb_has_role(struct verb *v, const char *role); /* of the user */
bool verb_is_deployer(struct verb *v);
/* Returns whether the project's files are on a host of the cluster. */
bool verb_is_on_node(const struct verb *v);
void verb_fini(struct verb *v);
/* Prints v->e. Returns CLI_FAILED. */
int verb_fail(struct verb *v);

/* From now on, cli->out is for progress, which Compose keeps off standard
 * output. */
void verb_show_progress(struct verb *v);
void verb_show_output(struct verb *v);
/* Returns a stream that discards what it gets. */
FILE *verb_sink(struct verb *v);
/* With --dry-run, prints "Would VERB service ..." for each, and returns true.
 */
bool verb_pretends(struct verb *v, const char *what, const struct strings *all);
/* Prints the texts in sorted order, one per line. */
void verb_put_lines(struct verb *v, struct strings all);
/* Returns the value of a COMPOSE_* variable that is true or false. */
bool verb_switch(const struct verb *v, const char *name);

/* ---- services ---- */

const struct doc *verb_service(const struct verb *v, const char *name);
const char *verb_whole_name(const struct verb *v, const char *name);
/* Returns the image that the files name, or that they build. */
const char *verb_image(const struct verb *v, const char *name);
/* Returns the spec of a present service, or NULL. */
const struct service_spec *verb_spec(const struct verb *v, const char *name);
/* Returns the named services that are present, or else all that are present and
 * active. */
struct strings verb_targets(const struct verb *v);

enum verb_edge {
	EDGE_ANY = 1, /* depends_on, links, and shared namespaces */
	EDGE_RESTART, /* depends_on with restart: true */
};
/* Returns the active services that this one needs directly. */
struct strings verb_needs(const struct verb *v, const char *name,
			  enum verb_edge edge);
/* These return the list extended by its dependencies, and by its dependents. */
struct strings verb_with_needs(const struct verb *v, struct strings list);
struct strings verb_with_dependents(const struct verb *v, struct strings list,
				    enum verb_edge edge);
/* Returns the members of all that are, or are not, in other. */
struct strings verb_among(const struct verb *v, const struct strings *all,
			  const struct strings *other);
struct strings verb_without(const struct verb *v, const struct strings *all,
			    const struct strings *other);

/* ---- other commands ---- */

/* For a verb that is another name of a command, such as "exec". Returns the
 * arguments of that command, with these flags of the verb: "env,user". */
struct parsed *verb_forward(struct verb *v, const char *path,
			    const char *flags);
void verb_set(struct verb *v, const struct parsed *q, const char *flag,
	      const char *value);
/* Stops, starts or restarts these services, if there are any. Returns enum
 * cli_exit. */
int verb_control(struct verb *v, enum stack_verb verb,
		 const struct strings *all);

/* clang-format off */
#define REPLICA_INDEX \
	FLAG("index", 0, FLAG_U64, \
	     "Number of the replica (default the first one)")
/* Of exec and run. */
#define COMMAND_FLAGS \
	TYPED("env", 'e', FLAG_LIST, NULL, HELP_ENV, env_check), \
	PRESET("interactive", 'i', FLAG_BOOL, "true", \
	       "Pass standard input to the process"), \
	FLAG("no-tty", 'T', FLAG_BOOL, \
	     "Do not allocate a terminal"), \
	{ "tty", 't', FLAG_BOOL, NULL, NULL, "", FLAG_HIDDEN, NULL }, \
	FLAG("user", 'u', FLAG_STRING, \
	     "Run as USER[:GROUP], by name or number (default the service's)"), \
	FLAG("workdir", 'w', FLAG_STRING, \
	     "Start in this directory (default the service's)")
#define STOP_SECONDS \
	TYPED("timeout", 't', FLAG_U64, "seconds", \
	      "Time between the stop signal and SIGKILL (default the key " \
	      "stop_grace_period, else 10)", NULL)
#define WAIT_SECONDS \
	TYPED("wait-timeout", 0, FLAG_U64, "seconds", \
	      "Fail if the services are not ready after this time (default no " \
	      "limit, but a deployment gives a slow start ten minutes)", NULL)
/* clang-format on */

#endif
