/*
 * contents.h - the secrets and configs that come from files. Compose mounts
 * these files, so a container sees their owner, and their changes when it
 * starts. A cluster stores copies.
 */
#ifndef NET_CLI_STACK_CONTENTS_H
#define NET_CLI_STACK_CONTENTS_H

#include "net/cli/stack/stack.h"

struct content_source {
	bool is_secret;
	const char *name; /* in the cluster */
	const char *path;
};
struct content_sources {
	struct content_source *v;
	uint32_t count;
};

/* Returns none for a stack file. f need not be converted. */
struct content_sources contents_sources(const struct stack_files *f,
					struct arena *a);
/* Returns how a service mounts that source, or NULL. s may be NULL. */
struct content_file *contents_mounted(const struct service_spec *s,
				      const struct content_source *source);
/* After the conversion: a private file that was given to another user keeps its
 * owner and mode in the containers. */
void contents_keep_owners(struct stack_files *f, struct arena *a);

#endif
