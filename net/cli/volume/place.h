/* place.h - finds the node whose volume a command means. */
#ifndef NET_CLI_VOLUME_PLACE_H
#define NET_CLI_VOLUME_PLACE_H

#include <jansson.h>

#include "net/cli/command.h"

struct volume_place {
	const char *name;
	const char *node_id; /* NULL: the node that the command talks to */
	/* The managers' record of it, as in GET /swarm/volumes; or NULL. The
	 * caller releases it. */
	json_t *row;
};

/* Which volume a name without --on refers to, if several nodes have a volume of
 * that name. */
enum volume_choice {
	CHOOSE_LOCAL = 1, /* that of this node */
	CHOOSE_USED,	  /* the one that is in use */
};

/* on may be "". Fails if the name is ambiguous. A volume that the managers do
 * not know is left to the node: it may be new there. */
int volume_find(struct cli *cli, const char *name, const char *on,
		enum volume_choice choice, struct volume_place *ret,
		struct err *e);
/* Returns the path of a request for it. rest is "", or begins with "/". */
const char *volume_path(struct cli *cli, const struct volume_place *v,
			const char *rest);
/* Returns whether the volume's node is unavailable, or has lost the volume. */
bool volume_is_lost(const struct volume_place *v);
/* Returns the services that use it, as "a, b"; or "". */
const char *volume_users(const json_t *row, struct arena *a);

#endif
