/*
 * source.h - what the mounts of a service mean for its placement.
 *
 * A volume, or a writable folder on a local disk, ties a task to the host that
 * has the data. System paths, file servers and the sources in the label
 * swarm.untie do not. The source of a bind mount must exist, unless the node
 * has an order to create it. A path next to the compose file ties a task to the
 * node that has that file.
 */
#ifndef CORE_MANAGER_HOMES_SOURCE_H
#define CORE_MANAGER_HOMES_SOURCE_H

#include "core/model/objects.h"

struct source {
	const char *text; /* a volume's name, or a path; may have templates */
	bool folder;	  /* or a file, or a device */
	bool writes;
	bool device; /* not a mount, and does not tie the task */
	bool must_exist;
	bool is_made; /* create it if no node has it */
	bool may_tie;
	bool in_project;	 /* it is next to the compose file */
	bool per_slot, per_node; /* its name depends on these */
	const char *unnamed;	 /* the path of an anonymous volume, or NULL */
	const char *target, *subpath; /* of its first mount; or NULL */
	const struct kvs *options;    /* of a volume; or NULL */
	struct kvs labels;	      /* core/protocol/volume/protection.h */
};
struct sources {
	struct source *v;
	uint32_t count;
};

/* Lists each source once, in a. Leaves out volumes that no later task could
 * use. spec is that of s, or of one of its tasks. s may be NULL. */
struct sources sources_of(const struct service *s, const struct task_spec *spec,
			  struct arena *a);
/* Returns whether there is a persistent volume, a bind mount or a device. */
bool sources_any(const struct service *s, const struct task_spec *spec);

/* Returns the name without templates. s and n may be NULL. */
const char *source_name(const struct source *src, const struct service *s,
			uint64_t slot, const struct node_object *n,
			struct arena *a);

/* Returns whether two names are the same volume, or one path contains the
 * other. */
bool source_overlaps(const char *x, const char *y);

/* Returns whether new hosts would be missing its files, and no label says that
 * this is fine. labels are those of its service or container. */
bool source_needs_backup(const struct source *src, const struct kvs *labels,
			 struct arena *a);

static inline bool
source_is_path(const char *name)
{
	return name[0] == '/';
}

/* Returns whether the user lets a new task write while the one that it replaces
 * still does. */
bool source_writes_shared(const struct kvs *labels);

#endif
