/* follow.h - follows the leader's record of a deployment, and prints it
 * (core/protocol/deployment.h). Nothing here decides an outcome. */
#ifndef NET_CLI_STACK_FOLLOW_H
#define NET_CLI_STACK_FOLLOW_H

#include "core/protocol/deployment.h"
#include "core/protocol/stack.h"
#include "net/cli/command.h"

/* Asks for the number of the stack's newest entry. It is not set if the request
 * fails. */
struct opt_u64 follow_ask_newest(struct cli *cli, const char *stack);
/* Asks for the stack's state, without a record. */
int follow_ask_stack(struct cli *cli, const char *stack, struct deployment *ret,
		     struct err *e);
/* Returns path with the parameters that let the leader queue the request. */
const char *follow_allow_queue(struct cli *cli, int64_t timeout_ns,
			       const char *path);

/* If body is the answer to a request that is pending, waits until the leader
 * has run it, and replaces body by the real answer. Returns enum cli_exit. */
int follow_pending(struct cli *cli, const char *stack, struct buf *body);
/* The same for a removal. It has begun, so no signal cancels it. */
int follow_removal(struct cli *cli, const char *stack, struct buf *body);

struct follow_style {
	bool shows_progress, shows_routes;
	const char *done_word; /* "ready" */
	int64_t timeout_ns;    /* 0: none */
	/* A service that is ready without a noticeable wait gets no line. */
	bool is_brief;
};
/* Waits for the verdict on answer->record, and after a failure for the
 * automatic rollback. Returns enum cli_exit. */
int follow_record(struct cli *cli, const char *stack,
		  const struct stack_answer *answer, struct follow_style style);

#endif
