/* backup.h - the parts of "swarm init" and "swarm update" that are about a
 * restore. */
#ifndef NET_CLI_CLUSTER_BACKUP_H
#define NET_CLI_CLUSTER_BACKUP_H

#include "net/cli/command.h"

/* Opens the file of --restore and sends its content to the daemon. Returns the
 * digest that names it, in the cli's arena; or NULL without that flag. */
int backup_upload(struct cli *cli, const struct parsed *p, const char **ret,
		  struct err *e);
/* These return enum cli_exit. The first says how to go on after a restore. */
int backup_tell_hold(struct cli *cli, const struct parsed *p,
		     const char *node_id);
int backup_resume(struct cli *cli, const struct parsed *p);

/* Reads the file, "-" for stdin, and returns its content. The key is that of
 * --key-file, or else the cluster's. */
int backup_read(struct cli *cli, const struct parsed *p, const char *path,
		struct buf *ret, struct err *e);

#endif
