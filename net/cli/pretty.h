/* pretty.h - `inspect --pretty`: prints objects for humans. */
#ifndef NET_CLI_PRETTY_H
#define NET_CLI_PRETTY_H

#include <jansson.h>

#include "net/cli/format.h"

/* Writes one object. May ask the daemon for names. */
typedef void (*pretty_fn)(struct cli *cli, const json_t *object,
			  struct buf *out);

/* Like inspect_print(), prints all objects that exist. */
int pretty_print(struct cli *cli, const struct strings *refs, inspect_fn get,
		 pretty_fn write);

/* Writes rows of PREFIX, key, equals and value; a key only if the value is
 * empty. */
void pretty_labels(const json_t *labels, const char *prefix, const char *equals,
		   struct buf *out);
/* Converts RFC 3339 to Docker's format, 2006-01-02 15:04:05.999 +0000 utc. */
const char *pretty_time(struct arena *a, const char *text);

void pretty_node(struct cli *cli, const json_t *node, struct buf *out);
void pretty_service(struct cli *cli, const json_t *service, struct buf *out);

#endif
