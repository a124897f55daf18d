/* output.h - the archive that a command writes to -o FILE or to stdout. A file
 * appears under its name only when it is complete. */
#ifndef NET_CLI_OUTPUT_H
#define NET_CLI_OUTPUT_H

#include "net/cli/command.h"

struct output {
	struct cli *cli;
	const char *path; /* "": stdout */
	const char *tmp;  /* renamed to path at the end; NULL: none */
	int fd;		  /* -1 before output_open() */
	int rc;		  /* of a write that failed */
	struct err e;	  /* of any function below */
};

int output_open(struct output *s);
/* ctx is a struct output. Returns false after an error. */
bool output_write(void *ctx, const void *p, size_t len);
/* rc is the result so far: unless it is 0, the file is deleted. They return the
 * final result. */
int output_close(struct output *s, int rc);
int output_close_synced(struct output *s, int rc);

#endif
