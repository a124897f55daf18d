/*
 * template.h - Go's text/template over JSON data, as far as --format needs it:
 * fields, variables, pipelines, if / else if / with / range with else, break,
 * continue, comments, trimming, and Docker's functions (json split join title
 * lower upper pad truncate print println printf len index slice eq ne lt le gt
 * ge and or not). Methods and "define" are not supported.
 *
 * Text, nodes, nesting, steps, values and output are limited. Messages are
 * those of Go: "template: :1:9: function "x" not defined" (line and column).
 */
#ifndef CORE_TEMPLATE_TEMPLATE_H
#define CORE_TEMPLATE_TEMPLATE_H

#include <jansson.h>

#include "core/base/buf.h"
#include "core/base/err.h"

#define TEMPLATE_TEXT_MAX 1048576
#define TEMPLATE_NODES_MAX 8192	   /* texts, actions, operands and so on */
#define TEMPLATE_DEPTH_MAX 32	   /* nested blocks and parentheses */
#define TEMPLATE_VARS_MAX 64	   /* in scope at the same time */
#define TEMPLATE_STEPS_MAX 1000000 /* in one run */
#define TEMPLATE_OUTPUT_MAX 16777216
/* bytes of all values that a run builds */
#define TEMPLATE_BUILT_MAX 33554432
#define TEMPLATE_VALUE_DEPTH_MAX 64 /* nesting of a value that is printed */

enum template_mode {
	TEMPLATE_NO_VALUE, /* a missing key prints "<no value>" */
	TEMPLATE_STRICT,   /* a missing key is an error */
	/* Like STRICT, but a map that has only strings may be missing the key:
	 * Go has such data as maps, and all else as structs. */
	TEMPLATE_TYPED,
	/* The data are the headings of a table: json, title, lower, upper and
	 * truncate return them unchanged. */
	TEMPLATE_HEADER,
};

struct template;

/* Returns -EINVAL if text is not a valid template. text is copied. */
int template_parse(const char *text, struct template **ret, struct err *e);
void template_free(struct template *t); /* t may be NULL */

/*
 * Appends to out, on failure as much as was written until then. A template can
 * be run many times. data is borrowed, but its reference counts change during
 * the run. If out has a max, the run may build values of at most four times
 * that size.
 */
int template_run(const struct template *t, json_t *data,
		 enum template_mode mode, struct buf *out, struct err *e);

/*
 * Defines the functions secret, config and env for the runs of t. find() gets
 * the function's name and its argument, and returns a new string. s is borrowed
 * until t is freed.
 */
struct template_sources {
	int (*find)(const struct template_sources *s, const char *function,
		    const char *name, json_t **ret, struct err *e);
};
void template_define(struct template *t, const struct template_sources *s);

/* Prints a value like {{.}}: map[a:1 b:[x y]], <nil>. v NULL: <no value>. */
int template_print(const json_t *v, struct buf *out, struct err *e);

#endif
