/*
 * moved_files.h - single files of this host that a deployment turns into
 * volumes (core/compose/convert_paths.c). The client reads such a file while
 * its services still run, so they may write to it before they stop.
 */
#ifndef NET_CLI_STACK_MOVED_FILES_H
#define NET_CLI_STACK_MOVED_FILES_H

#include "net/cli/stack/stack.h"

struct moved_file {
	const char *path;
	int64_t mtime_ns; /* of the uploaded version */
};
struct moved_files {
	struct moved_file *v;
	uint32_t count;
};

struct moved_files moved_files_find(const struct stack_files *f,
				    struct arena *a);
/* Call this after the deployment. Returns enum cli_exit. */
int moved_files_check(struct cli *cli, const struct moved_files *all);

#endif
