/* prompt.h - a line that the user types or that stdin has: a name, a password
 * or a key. */
#ifndef NET_CLI_PROMPT_H
#define NET_CLI_PROMPT_H

#include "net/cli/command.h"

enum ask_echo { ASK_SHOWN = 1, ASK_HIDDEN };

struct ask_line {
	const char *what;   /* for messages: "unlock key" */
	const char *prompt; /* written if stdin is a terminal */
	enum ask_echo echo; /* of what is typed there */
};

/* Reads a line of up to cap - 1 bytes, without its end. */
int ask_line(struct cli *cli, const struct ask_line *l, char *ret, size_t cap,
	     struct err *e);

#endif
