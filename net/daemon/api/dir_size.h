/*
 * dir_size.h - adds up the sizes of files. A thread does it, because there may
 * be millions. Requests for containers with their sizes wait for it, and are
 * then passed to the node.
 */
#ifndef NET_DAEMON_API_DIR_SIZE_H
#define NET_DAEMON_API_DIR_SIZE_H

#include "core/agent/agent.h"

struct daemon;

/* Calls done once with the sizes, in the order of dirs, which must exist until
 * then. */
typedef void (*dir_size_done)(void *ctx, const int64_t *sizes);
void dir_size_measure(struct daemon *d, const struct strings *dirs,
		      dir_size_done done, void *ctx);
/* The directory with a container's own files; and the containers' disk usage,
 * from the sizes of these directories. In a. */
const char *dir_size_container(const char *root, const char *task_id,
			       struct arena *a);
struct container_sizes dir_size_result(struct daemon *d,
				       const struct container_uses *of,
				       const int64_t *sizes, struct arena *a);
/* Adds the containers' sizes to r, and then passes it to the node. */
void dir_size_first(struct daemon *d, const struct request *r);

#endif
