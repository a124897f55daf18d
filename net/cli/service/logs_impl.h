/* logs_impl.h - shared by logs.c and logs_stack.c only. */
#ifndef NET_CLI_SERVICE_LOGS_IMPL_H
#define NET_CLI_SERVICE_LOGS_IMPL_H

#include "net/cli/service/log_tail.h"
#include "net/cli/service/logs.h"
#include "net/cli/service/site_log.h"
#include "net/cli/service/task.h"

/* A task whose lines have appeared. */
struct speaker {
	const char *task_id, *node_id, *prefix, *replica;
	uint64_t skips; /* number of leading lines outside the tail */
	uint64_t seen;	/* lines that were printed or skipped */
	bool is_muted;
	/* Of stdout and stderr: the parts of a long line, as it is printed. */
	struct buf lines[2];
};

struct logs {
	struct cli *cli;
	struct names names;
	bool raw, tty, timestamps, details, no_trunc, no_task_ids;
	unsigned slot_width;
	size_t name_width; /* of a stack: of its longest "shop_web.12" */
	struct buf in;	   /* an incomplete frame */
	FILE *last;	   /* the stream written to last */
	struct speaker *speakers;
	size_t speaker_count, speaker_cap;
	/* The details of the last line, and their parsed values. */
	struct buf heard, others;
	struct speaker *speaker;
	struct speaker anybody; /* if there are no details, or too many tasks */
	/* Parameters of the request; the first two may be NULL. */
	const char *since, *until, *tail;
	struct strings services; /* of a stack; none: all */
	bool by_task;		 /* lines need details, which name their task */
	bool unframed;		 /* the output of a terminal comes as it is */
	bool of_service;	 /* also request its removed tasks */
	bool earlier;		 /* and removed services of its name */
	struct site_log *site;	 /* takes the lines of the proxies; or NULL */
	bool got;		 /* any piece of the log has arrived */
	struct log_tail *held;	 /* or NULL */
	bool follows;
	const struct project_logs *project; /* for Compose's format; or NULL */
	struct err *e;
	int rc;
};

/* Reads the flags of LOG_FLAGS and LOG_PREFIX_FLAGS. */
struct logs logs_of_tasks(struct cli *cli, const struct parsed *p,
			  struct err *e);
/* Prints the log at path as the flags say. The second one repeats a request. */
int logs_stream_on(struct logs *l, const struct parsed *p, const char *path);
int logs_stream(struct logs *l, const char *path);
/* Frees l, and prints its error unless rc is 0. Returns enum cli_exit. */
int logs_end(struct logs *l, int rc);
unsigned logs_width_of(int64_t n); /* in decimal digits */

#endif
