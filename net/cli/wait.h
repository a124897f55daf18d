/*
 * wait.h - how every command waits for the cluster. The command supplies a
 * function that polls once. This file paces the polls, survives daemon restarts
 * and elections, and handles time limits and Ctrl-C.
 */
#ifndef NET_CLI_WAIT_H
#define NET_CLI_WAIT_H

#include <errno.h>
#include <signal.h>

#include "net/cli/screen.h"

#define WAIT_RUNNING (-EINPROGRESS)
#define WAIT_FAILED (-ECANCELED) /* with the reason in e */

/* Embed it in the state of the command. */
struct wait {
	struct cli *cli;
	/* Returns WAIT_RUNNING, WAIT_FAILED, the error of a request, or at the
	 * end an exit status. cli->arena is emptied after each call. */
	int (*poll)(struct wait *w, struct err *e);
	const char *see;       /* the command that shows the outcome later */
	int64_t timeout_ns;    /* 0: none */
	int64_t max_outage_ns; /* with a daemon that is away; 0: a minute */
	unsigned pause_ms;     /* at least, between two polls; 0: 100 */
	/* Printed in place of the error if the daemon is expected to be away.
	 */
	const char *absence;

	/* For poll(). */
	struct arena kept; /* the command's arena */
	struct screen screen;
	int64_t began_ns, now_ns; /* this clock stops while requests fail */
	bool is_late;		  /* the timeout has passed: the last poll */
};

/* After Ctrl-C, the process dies by SIGINT, so that a shell ends its script. */
#define WAIT_BY_SIGNAL (-1)

/* Polls until done, prints any error, and returns an exit status. Ctrl-C exits
 * immediately, with a message and interrupt_status. */
int wait_run(struct wait *w, int interrupt_status);

/* For a wait that is only a step of a command: handles no signal. Returns the
 * last result of poll(), which is WAIT_RUNNING after the timeout, or -EINTR if
 * a blocked signal is pending. */
int wait_until(struct wait *w, struct err *e);
/* Blocks SIGINT and SIGTERM, so that a command can clean up before it ends. The
 * caller restores the previous mask. */
void wait_block_signals(sigset_t *ret_before);

#endif
