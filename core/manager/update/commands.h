/*
 * commands.h - finds the commands that users run in a new version, with "exec"
 * or "run". One of them may be a migration, which a rollback would interrupt.
 */
#ifndef CORE_MANAGER_UPDATE_COMMANDS_H
#define CORE_MANAGER_UPDATE_COMMANDS_H

#include "core/state/state.h"

struct controllers;

/* From the daemon to its node. */
struct exec_news {
	const char *task_id;
	bool has_ended; /* otherwise it has started */
};
/* A node's report: see core/history/execs.h. */
struct exec_report {
	struct strings task_ids;
};
extern const struct type exec_news_type, exec_report_type;

struct user_commands {
	const char *service; /* in which a command is running; or NULL */
	/* A node has not reported to this leader yet, and has until then. */
	uint64_t unknown_until_ms;
};

/* Looks at the tasks of the stack that were created at since_ns or later. */
struct user_commands commands_in(const struct controllers *m, const char *stack,
				 int64_t since_ns);

#endif
