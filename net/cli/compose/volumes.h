/* volumes.h - the named and anonymous volumes of a project, on all nodes. */
#ifndef NET_CLI_COMPOSE_VOLUMES_H
#define NET_CLI_COMPOSE_VOLUMES_H

#include "net/cli/compose/verb.h"

struct project_volume {
	const char *name, *node;
	const char *path;	  /* of requests about it */
	const char *anonymous_of; /* a service of the file; NULL: it is named */
	/* The files declare it and it is not external, or no file was read. */
	bool is_declared;
	const char *key;      /* in the files; or NULL */
	struct strings users; /* services: those of the file by their keys */
	const char *labels, *mountpoint;
};
struct project_volumes {
	struct project_volume *v; /* in the cli's arena */
	uint32_t count;
};

/* Omits the volumes that stand for bind mounts. Sets v->e if it fails, also if
 * a node that may have a volume of the project cannot be asked. */
int project_volumes_ask(struct verb *v, struct project_volumes *ret);
/* Keeps only those that these services mount. */
void project_volumes_limit(struct verb *v, const struct strings *services,
			   struct project_volumes *all);

#endif
