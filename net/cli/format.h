/*
 * format.h - prints lists as tables, JSON or with templates (--format, -q), and
 * the output of `inspect`. A list command fills rows of strings, and the column
 * definitions name them.
 */
#ifndef NET_CLI_FORMAT_H
#define NET_CLI_FORMAT_H

#include <jansson.h>

#include "net/cli/command.h"

#define TABLE_COLUMNS_MAX 32
#define ELLIPSIS "\xe2\x80\xa6" /* U+2026, one column wide */

enum column_mark {
	COLUMN_EXTRA = 1,   /* only for templates and JSON */
	COLUMN_BOOL = 2,    /* "true" or "false": a boolean in JSON */
	COLUMN_SHOWN = 4,   /* only in the table; has no field name */
	COLUMN_IF_USED = 8, /* not in the table while all its cells are empty */
	COLUMN_JSON = 16,   /* the cell is the JSON text of its value */
};

struct column {
	const char *field;  /* name in templates: Hostname */
	const char *header; /* title in the table: HOSTNAME */
	const char *raw;    /* name for --format raw: hostname; NULL: omitted */
	unsigned marks;
};

struct table {
	struct cli *cli;
	const struct column *columns; /* -q prints the first one */
	unsigned column_count;
	const char ***rows;
	size_t count, cap;
};

/* Rows and cells are in the cli's arena; table_fini() frees the rest. */
void table_init(struct table *t, struct cli *cli, const struct column *columns,
		unsigned count);
void table_fini(struct table *t);
/* Adds a row of empty cells, to be filled in the order of the columns. */
const char **table_row(struct table *t);
/* Sorts by a column's text; numbers within it compare by value. */
void table_sort(struct table *t, unsigned column);
/* Prints the table. format is "" or table, json, raw, "table TEMPLATE" or
 * TEMPLATE. */
int table_print(struct table *t, const char *format, bool quiet);

/* Gets path with the command's --filter. The caller frees the tree. */
int table_fetch(struct cli *cli, const struct parsed *p, const char *path,
		json_t **ret, struct err *e);
/* A whole list command, with --filter, --format and --quiet. */
struct table_source {
	const char *path;
	const struct column *columns;
	unsigned column_count;
	void (*add)(struct table *t, const json_t *member);
	unsigned sorted_by; /* column_count: as the daemon has sorted them */
};
int table_list(struct cli *cli, const struct parsed *p,
	       const struct table_source *s);

/*
 * Aligns tab-separated columns like Go's tabwriter: cells are at least 10
 * columns wide, with 3 blanks between them.
 */
void tabs_align(const char *text, size_t len, struct buf *out);

/* Prints one value with a --format, which must not be "", and a newline. */
int format_value(struct cli *cli, const char *format, json_t *v);

/*
 * Compiles a format, json or TEMPLATE, which is then used for many objects, as
 * for events.
 */
struct template;
int format_compile(const char *format, struct template **ret, struct err *e);
/* Checks a format; "" is valid. Prints the error and returns CLI_TEMPLATE if it
 * is invalid. */
int format_check(struct cli *cli, const char *format);

/* Print the API's lists, including those of the disk usage, whose members have
 * more fields: cmd_ps.c, cmd_image.c, volume/list.c. */
int containers_print(struct cli *cli, const json_t *list, const char *format,
		     bool trunc, bool quiet);
int images_print(struct cli *cli, const json_t *list, const char *format);
int volumes_print(struct cli *cli, const json_t *list, const char *format);

/* ---- inspect --------------------------------------------------------- */

/* Returns an object's JSON in *ret, or -errno and the message to print. */
typedef int (*inspect_fn)(struct cli *cli, const char *ref, struct buf *ret,
			  struct err *e);
/*
 * Prints all objects that exist, even if others fail. type may be NULL;
 * otherwise templates see fields that are missing in the JSON with their zero
 * values.
 */
int inspect_print(struct cli *cli, const struct strings *refs,
		  const char *format, const struct type *type, inspect_fn get);

/* ---- cells ----------------------------------------------------------- */

/* Truncates s to at most width columns, with an ellipsis as the last one. */
const char *text_ellipsis(struct arena *a, const char *s, size_t width);
/* Returns the first 12 characters. */
const char *short_id(struct arena *a, const char *id);
/* Returns a size in decimal units with three digits: "7.66MB". */
const char *text_size(struct arena *a, int64_t bytes);
/* The same with four digits, as in Docker's disk usage. */
const char *text_bytes(struct arena *a, int64_t bytes);
/* Returns for example "3 minutes ago". */
const char *text_ago(struct cli *cli, int64_t ns);

#endif
