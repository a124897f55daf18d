/* stack.h - the parts of the commands for stacks. */
#ifndef NET_CLI_STACK_STACK_H
#define NET_CLI_STACK_STACK_H

#include "core/compose/compose.h"
#include "net/cli/command.h"

/* Checks a stack's name: it is not empty, and has no quotes or blanks around
 * it. */
int stack_check_name(const char *name, struct err *e);
/* Returns the --filter rows with one for the objects of the stack. */
const struct strings *stack_filters(struct cli *cli, const struct strings *rows,
				    const char *name);
/* Reads the answer to a request that changes a stack; parts of *ret are in the
 * cli's arena. */
int stack_read_answer(struct cli *cli, const struct buf *body,
		      struct stack_answer *ret, struct err *e);

/* ---- load.c ---- */

/*
 * Reads the compose files that the flags name, or else the one in this folder.
 * ret_in is what compose_convert() needs; everything is in a. Prints the
 * notices for the user on stderr.
 */
int stack_load(struct cli *cli, const struct parsed *p, struct arena *a,
	       struct compose_input *ret_in, struct doc **ret, struct err *e);
/* The same, and makes the stack of it. Its images are not pinned yet. */
int stack_read(struct cli *cli, const struct parsed *p, struct arena *a,
	       struct doc **ret_doc, struct stack *ret, struct err *e);

/* ---- site.c ---- */

/* For compose_input; ctx is the cli. */
int stack_site(void *ctx, const char *stack, struct arena *a, struct site *ret,
	       struct err *e);

/* ---- image.c ---- */

struct service_list {
	struct service *v;
	uint32_t count;
};
/* Reads the services that the stack has now. */
int stack_ask_services(struct cli *cli, const char *stack, struct arena *a,
		       struct service_list *ret, struct err *e);

/* Pins the images of the stack's services, each different one with one question
 * to its registry, as the flag resolve-image wants it. */
int stack_pin_images(struct cli *cli, const struct parsed *p, struct stack *s,
		     struct arena *a, struct err *e);

/* ---- wait.c ---- */

/* Waits until the stack's services have converged, and shows the progress
 * unless the flag quiet is given. Returns CLI_OK, or CLI_FAILED after printing
 * the reason of the first failure. */
int stack_wait(struct cli *cli, const struct parsed *p, const char *name,
	       const struct stack_answer *answer);

#endif
