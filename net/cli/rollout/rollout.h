/* rollout.h - shared by "swarm upgrade" and "swarm node reboot". kind is
 * "upgrade" or "reboot". */
#ifndef NET_CLI_ROLLOUT_ROLLOUT_H
#define NET_CLI_ROLLOUT_ROLLOUT_H

#include "core/model/rollout.h"
#include "core/rollout/changes.h"
#include "net/cli/command.h"

/* watch.c. These return enum cli_exit. spec may be NULL. */
int rollout_post(struct cli *cli, const char *path,
		 const struct rollout_spec *spec);
/* Follows the rollout to its end, as the flags --detach and --quiet say. */
int rollout_watch(struct cli *cli, const struct parsed *p, const char *kind);
/* p has the flags of a list, or is NULL. */
int rollout_print(struct cli *cli, const struct parsed *p, const char *kind);

/* changes.c. These return enum cli_exit. The first prints what the table
 * changes: for the nodes as they are, or else since their upgrade. */
int rollout_show_changes(struct cli *cli, const struct release_change *table,
			 bool is_ahead, bool *ret_any);
int rollout_ask(struct cli *cli, const struct parsed *p);

/* send.c: gives the daemon a file as an image, which other nodes can get. */
int rollout_send(struct cli *cli, const struct buf *file, const char *digest,
		 struct err *e);

#endif
