/* backup.h - the parts of "swarm init" and "swarm update" that are about a
 * restore. */
#ifndef NET_CLI_CLUSTER_BACKUP_H
#define NET_CLI_CLUSTER_BACKUP_H

#include "core/api/state_backup.h"
#include "core/model/backup_job.h"
#include "core/model/token.h"
#include "net/cli/command.h"

/* The data that "swarm init --restore" keeps until the cluster exists. */
struct backup_source {
	const char *digest;	     /* names the upload; NULL: no restore */
	struct backup_target target; /* without a repository for a file */
};

/* Opens the backup of --restore and sends its content to the daemon. */
int backup_upload(struct cli *cli, const struct parsed *p,
		  struct backup_source *ret, struct err *e);
/* Returns the value of --at, in the form of struct cluster's restored_to. */
int64_t backup_restore_to(struct cli *cli, const struct parsed *p);
/* These return enum cli_exit. The first is for the restored cluster. */
int backup_finish(struct cli *cli, const struct parsed *p,
		  const struct backup_source *from, const char *node_id);
int backup_resume(struct cli *cli, const struct parsed *p);

/* Returns the key of --key-file, or else the cluster's. */
int backup_find_key(struct cli *cli, const struct parsed *p,
		    uint8_t ret[UNLOCK_KEY_BYTES], struct err *e);
int backup_offer_key(struct cli *cli, const struct backup_key *key,
		     struct err *e);
/* Creates and prints the cluster's backup key, unless one exists. */
int backup_need_key(struct cli *cli, struct err *e);
/* Reads the file, "-" for stdin, and returns its content. */
int backup_read(struct cli *cli, const struct parsed *p, const char *path,
		struct buf *ret, struct err *e);

#endif
