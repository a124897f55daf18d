/*
 * command.h - the command line as data: tables of commands and flags, the
 * parsed arguments, and the context of a command.
 *
 * A command sends requests and prints the result. parse.c is pure: it converts
 * argv to a struct parsed or an error message. help.c and complete.c use the
 * same tables.
 */
#ifndef NET_CLI_COMMAND_H
#define NET_CLI_COMMAND_H

#include <stdio.h>

#include "core/base/arena.h"
#include "core/base/base.h"
#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/protocol/params.h"
#include "core/protocol/tcp_api.h"
#include "core/codec/type.h"
#include "net/http/client.h"

/* ---- exit codes ------------------------------------------------------ */

enum cli_exit {
	CLI_OK = 0,
	/* The daemon refused the request or was unreachable. */
	CLI_FAILED = 1,
	CLI_DIFFERS = 2, /* stack diff: something would change */
	/* As after SIGPIPE: the output's reader has exited. */
	CLI_NO_READER = 141,
	CLI_TEMPLATE = 64, /* inspect: invalid --format */
	CLI_USAGE = 125,   /* invalid flag */
	CLI_INTERRUPTED = 130,
};

/* ---- tables ---------------------------------------------------------- */

enum flag_kind {
	FLAG_BOOL = 1,
	FLAG_STRING,
	FLAG_LIST, /* may be repeated */
	FLAG_U64,
	FLAG_I64,
	FLAG_FLOAT,
	FLAG_DURATION, /* in Go's format: 1m30s; value in ns */
	FLAG_BYTES,    /* 512m, 1.5GiB; value in bytes */
	FLAG_DECIMAL,  /* number of CPUs: 0.5; value in units of 1e-9 */
};

enum flag_mark {
	/* In Docker but not supported here: refused by name, with its help as
	 * the reason. */
	FLAG_NOT_YET = 1,
	FLAG_HIDDEN = 2, /* omitted from help and completion */
	FLAG_ALONE = 8,	 /* a value follows only after "="; without, it is "" */
	FLAG_SECRET = 4, /* overwrite the value in argv after reading it */
};

struct flag {
	const char *name; /* long name without dashes */
	char letter;	  /* short name, or 0 */
	enum flag_kind kind;
	/* Name of the value in the help; NULL: that of the kind. */
	const char *type;
	const char *fallback; /* default value, shown in the help; NULL: zero */
	const char *help;
	unsigned marks; /* enum flag_mark */
	/*
	 * Further checks each value (a port, a mount ...); may be NULL. Its
	 * message follows 'invalid argument "V" for "-p, --publish" flag: '.
	 */
	int (*accept)(const char *value, struct err *e);
};

#define ARGS_MANY 1000000

enum command_mark {
	COMMAND_FLAGS_FIRST = 1, /* flags must precede the arguments */
	COMMAND_HIDDEN = 2,
	COMMAND_GROUP = 8, /* "service": prints the group's help */
	/* Run by swarm.c instead of a client function (see cli_hooks). */
	COMMAND_HOOK = 16,
	/* About this computer, or one host: never sent to some manager of the
	   current context. */
	COMMAND_NO_CONTEXT = 32,
	COMMAND_IMAGE_FLAG = 64, /* --image stands for the first argument */
	/* For a group: a word that is not one of its commands is passed to
	 * "start". */
	COMMAND_STARTS = 64,
};

struct cli;
struct parsed;

struct command {
	const char *path;    /* "service create" */
	const char *aliases; /* other full paths, separated by ", "; or NULL */
	const char *usage;   /* "[OPTIONS] IMAGE [COMMAND] [ARG...]" */
	const char *help;    /* one line */
	/* A line for the shell, with which the help ends. */
	const char *example;
	const struct flag *flags;
	size_t flag_count;
	int args_min, args_max; /* number of arguments */
	unsigned marks;		/* enum command_mark */
	/* Returns enum cli_exit. */
	int (*run)(struct cli *cli, const struct parsed *p);
};

/* The commands of one file, or the heading of a section of "swarm --help". */
struct command_table {
	const char *topic;
	const struct command *rows; /* the last one is { 0 } */
};

/* Returns a command by its position among all, or NULL after the last one. */
const struct command *command_at(size_t index);
/* Returns NULL if no command has this path or alias. */
const struct command *command_find(const char *path);

/* table.c */
extern const struct command_table command_tables[]; /* ends with { 0 } */
extern const struct flag global_flags[];
extern const size_t global_flag_count;

struct other_name {
	const char *command; /* the beginning of its path */
	const char *theirs, *ours;
	bool is_same; /* it takes the same values, and is accepted */
};
/* Returns a hint about what to type instead of a command that does not exist,
 * or NULL. group is "" for the program. */
const char *other_command_hint(const char *group, const char *word,
			       struct arena *a);
/* Returns NULL if neither SwarmKit nor Compose has a flag of this name. */
const struct other_name *other_name_find(const char *command, const char *name);

/* ---- parsed arguments ------------------------------------------------ */

#define CLI_ARGS_MAX 8192 /* maximum number of elements of argv */

struct flag_value {
	bool given;
	/* In order; only FLAG_LIST uses more than the last one. */
	struct strings values;
};

struct parsed {
	const struct command *command; /* NULL: only global flags were given */
	struct flag_value *global;     /* one for each row of global_flags */
	struct flag_value *flags;      /* one for each row of command->flags */
	struct strings args;	       /* the arguments that are not flags */
	/* A group with flags of its own, and their values; or NULL. */
	const struct command *group;
	struct flag_value *group_flags;
	/* --help was given: print the help instead. */
	bool help;
	bool lists_all; /* with --all: the help of the program has all commands
			 */
};

/*
 * Parses argv, ignoring argv[0]. Pure, except that it overwrites the value of a
 * FLAG_SECRET in argv. Returns 0, or an exit code and the complete text for
 * stderr in *ret_message (in a).
 */
int command_parse(int argc, char **argv, struct arena *a, struct parsed *ret,
		  const char **ret_message);

/* Returns the arguments for running another command with its defaults, in a.
 * They share the global flags of p. */
struct parsed *command_derive(const struct parsed *p, const char *path,
			      struct arena *a);
/* Sets a flag of such a command. The values are borrowed, and must be valid. */
void flag_put(const struct parsed *p, const char *name, struct strings values);
/* Gives it the value of a flag of from that has the same name and kind. */
void flag_copy(const struct parsed *p, const struct parsed *from,
	       const char *name);

bool flag_exists(const struct parsed *p, const char *name, enum flag_kind kind);
/* Return the value of a flag, which must be in the command's table; otherwise
 * check() fails. */
bool flag_given(const struct parsed *p, const char *name);
bool flag_bool(const struct parsed *p, const char *name);
const char *flag_str(const struct parsed *p, const char *name); /* never NULL */
/* The same, but returns NULL if the flag is not given. */
const char *flag_text(const struct parsed *p, const char *name);
uint64_t flag_u64(const struct parsed *p, const char *name);
int64_t flag_i64(const struct parsed *p, const char *name);
/* These are unset if the flag is not given. Both read a FLAG_U64. */
struct opt_u64 flag_opt_u64(const struct parsed *p, const char *name);
struct opt_i64 flag_seconds(const struct parsed *p, const char *name);
/* of a FLAG_DURATION */
int64_t flag_ns(const struct parsed *p, const char *name);
int64_t flag_bytes(const struct parsed *p, const char *name); /* FLAG_BYTES */
int64_t flag_nano(const struct parsed *p, const char *name);  /* FLAG_DECIMAL */
double flag_float(const struct parsed *p, const char *name);
const struct strings *flag_list(const struct parsed *p, const char *name);

/* Parsers of flag values (flag_text.c). They accept only complete strings;
 * otherwise they fail with -EINVAL. */
int text_to_duration(const char *s, int64_t *ret_ns, struct err *e);
int text_to_bytes(const char *s, int64_t *ret, struct err *e);
int text_to_bool(const char *s, bool *ret, struct err *e);
int text_to_u64(const char *s, uint64_t *ret, struct err *e);
int text_to_i64(const char *s, int64_t *ret, struct err *e);
int text_to_float(const char *s, double *ret, struct err *e);

/* Splits "a,\"b,c\"" into a and b,c (fields.c); the result is in a. Fails with
 * -EINVAL if a quote is misplaced. */
int text_to_fields(const char *s, struct arena *a, struct strings *ret,
		   struct err *e);
int fields_check(const char *s, struct err *e);
/* Returns the fields of all values of a FLAG_LIST that fields_check() or
 * another check of fields accepted. */
struct strings flag_fields(const struct parsed *p, const char *name,
			   struct arena *a);
/* Splits "Type=bind" into type and bind. The value is NULL without "=". */
const char *field_key(const char *field, struct arena *a,
		      const char **ret_value);
const char *text_lower(const char *s, struct arena *a); /* ASCII only */
/* Removes surrounding white space. */
const char *text_trim(const char *s, struct arena *a);

/* ---- the context of a command ---------------------------------------- */

struct cli_hooks; /* defined below */

struct cli {
	/* Sends a request, like http_exchange(). Tests replace it. */
	int (*exchange)(struct cli *cli, const struct http_exchange *x,
			struct buf *ret_body, struct err *e);
	struct http_client *http; /* used by the real exchange() */
	/* A request is in progress, so another needs its own connection. */
	bool busy;
	int silence_ms;	    /* for requests that only read; 0: no limit */
	void *test;	    /* for a test's exchange() */
	const char *host;   /* unix:///run/swarm/swarm.sock, ssh://HOST */
	bool host_is_named; /* by -H or the environment */
	/* Not NULL: requests go to a manager of this context, and host is only
	 * for messages. */
	const char *context;
	/* If not NULL, the command was invoked through a user's SSH key, and is
	 * confined. It can connect only through this function; see
	 * net/cli/team/login.c. */
	int (*connect)(struct err *e);
	const struct tls_files *tls; /* for tcp://HOST; NULL: without TLS */
	FILE *out, *err;
	int in_fd;
	bool in_tty, err_tty;
	/* A terminal with a movable cursor. */
	bool out_tty;
	int width;			      /* of the terminal; default 80 */
	int height;			      /* likewise; default 24 */
	int64_t (*clock_ns)(struct cli *cli); /* wall clock */
	struct arena arena;		      /* freed when the command ends */
	const struct cli_hooks *hooks;
	const struct parsed *accepting; /* NULL: the command has no --accept */
	bool shows_values;		/* --show-values */
	/* An enclosing command restores more volumes, and then waits for their
	 * services. */
	bool awaits_services;
	int out_errno; /* why the output could not be written; 0: it could */
};

/* Writes the buffered output to stdout. Long-running commands call it, and exit
 * if it fails. */
int cli_flush(struct cli *cli, struct err *e);

/*
 * Sends a request. path has no version; cli_path() adds a query. Returns 0 if
 * the response was 2xx. Otherwise returns -errno and one sentence in e:
 * - -ECONNREFUSED: no daemon is listening;
 * - -ENOENT (404), -EEXIST (409), -EAGAIN (503), -EINVAL (400), -EPROTO
 *   (others): "Error response from daemon: ...".
 */
int cli_ask(struct cli *cli, const char *method, const char *path,
	    const char *body, struct buf *ret_body, struct err *e);
/* Sends any kind of request, with the same results; x->path has no version. */
int cli_exchange(struct cli *cli, const struct http_exchange *x,
		 struct buf *ret_body, struct err *e);
/* Gets a JSON tree, which the caller releases with json_decref(). */
struct json_t;
/* Gets a list and passes on its elements one at a time, so that memory use does
 * not depend on the list's length. */
int cli_get_each(struct cli *cli, const char *path,
		 void (*each)(void *ctx, const struct json_t *v), void *ctx,
		 struct err *e);
int cli_get(struct cli *cli, const char *path, struct json_t **ret,
	    struct err *e);
/* Deletes path/REF for each argument and prints the deleted ones, then all
 * errors. path may end with a query. Returns enum cli_exit. */
int cli_remove_each(struct cli *cli, const struct strings *refs,
		    const char *path);

/* dial.c: a client for cli->host, and a connection to it without a request.
 * Return -errno and a whole sentence. */
int cli_client(struct cli *cli, struct http_client **ret, struct err *e);
int cli_connect(struct cli *cli, struct err *e);

/*
 * Returns path with the parameters appended to its query, in the arena. Omits
 * false flags, empty texts and empty lists. params may be NULL. The daemon only
 * reads those that the operation declares in core/protocol/op.c.
 */
const char *cli_path(struct cli *cli, const char *path,
		     const struct params *params);
/* Escapes s as a segment of a path. */
const char *cli_escape(struct cli *cli, const char *s);
/* Returns the filters parameter for the --filter values k=v, or NULL if there
 * are none. */
int cli_filters(struct cli *cli, const struct strings *rows, const char **ret,
		struct err *e);

/* Prints a message and a newline on stderr. Returns CLI_FAILED. */
int cli_fail(struct cli *cli, const char *fmt, ...) printf_like(2, 3);
int cli_fail_err(struct cli *cli, const struct err *e);

/* Prints the warning and asks for confirmation. Returns true if the user enters
 * "y". */
bool cli_confirm(struct cli *cli, const char *warning);

/* Returns s without characters that control a terminal (C0 except \t and \n,
 * DEL, C1). */
const char *cli_clean(struct arena *a, const char *s);
/* Writes s to a file without these characters; for streams of unlimited
 * length. */
void cli_put(FILE *to, const char *s);

/* ---- the program ----------------------------------------------------- */

/* Functions that swarm.c provides. */
struct stack;
struct task_spec;
struct cli_hooks {
	const char *version; /* "0.1.0" */
	const char *commit;
	int (*daemon_main)(int argc, char **argv);
	/* Connects to "tcp://HOST:PORT", with TLS unless f is NULL. Returns a
	 * socket. */
	int (*dial_tcp)(const char *host, const struct tls_files *f,
			struct err *e);
	/* Starts a daemon that listens on host. Returns once it responds. */
	int (*start_daemon)(const char *host, struct err *e);
	/* Checks whether a host would reject the task because of its stop
	 * signal or log driver. */
	int (*check_task)(const struct task_spec *t, struct err *e);
	/* Checks a stack as the managers of a new cluster would. Fails with
	 * -EINVAL; ret_body then has their answer. */
	int (*check_stack)(const struct stack *s, struct buf *ret_body,
			   struct err *e);
	/* SHA-256 as 64 hex digits, NUL-terminated. */
	void (*digest_of)(const void *p, size_t len, char *ret);
};

/* Runs the command line and returns the exit code. */
int cli_main(int argc, char **argv, const struct cli_hooks *hooks);
/* Runs a command in an existing context, for tests. */
int cli_run(struct cli *cli, int argc, char **argv);
/* Runs another command with the daemon and the connection of cli, without input
 * or a terminal. words exclude the program's name and end with NULL. Output and
 * errors go to out. Returns enum cli_exit. */
int cli_run_into(struct cli *cli, const char *const *words, FILE *out);

/* help.c: prints the help of a command, or of the program if c is NULL. */
void help_print(FILE *out, const struct command *c, int width);
void help_print_all(FILE *out, int width);
/* Returns the word under which a group lists the command, or NULL if it does
 * not. The group "" is the program. */
const char *help_word_in(const char *group, const struct command *c,
			 struct arena *a);

#endif
