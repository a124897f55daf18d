/* prompt.h - reads a line from the terminal or from stdin: a name, a password
 * or a key. */
#ifndef NET_CLI_PROMPT_H
#define NET_CLI_PROMPT_H

#include "net/cli/command.h"

enum prompt_echo { PROMPT_SHOWN = 1, PROMPT_HIDDEN };

struct prompt {
	const char *what;      /* for messages: "unlock key" */
	const char *prompt;    /* written if stdin is a terminal */
	enum prompt_echo echo; /* of what is typed there */
};

/* Reads a line of up to cap - 1 bytes, without its end. */
int prompt(struct cli *cli, const struct prompt *l, char *ret, size_t cap,
	   struct err *e);
/* The same for a line that may come from a saved file: it is decoded by
 * text_decode(), into the arena of cli. */
int prompt_text(struct cli *cli, const struct prompt *l, size_t cap, char **ret,
		struct err *e);

#endif
