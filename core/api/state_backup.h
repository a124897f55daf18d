/*
 * state_backup.h - backups of the tables, and the cluster that is restored from
 * one.
 *
 * The content of a backup is a stream of records (core/state/records.h): its
 * head, then the objects. net/tls/backup_file.h encrypts it. Later releases
 * must be able to read it.
 *
 * A restored cluster is on hold until a user resumes it. Nodes join and report,
 * but the controllers are paused, and no node gets tasks or orders. A surviving
 * node therefore keeps running as if it had no manager.
 */
#ifndef CORE_API_STATE_BACKUP_H
#define CORE_API_STATE_BACKUP_H

#include "core/api/control.h"

#define BACKUP_MIB_MAX 128 /* of the content */
#define BACKUP_BYTES_MAX ((size_t)BACKUP_MIB_MAX << 20)
#define BACKUP_DIGEST_LEN 64
#define RESTORE_TO_STATE (-1) /* the time of the backup of the state */

struct backup_head {
	int64_t created_at;
	const char *version; /* of the leader */
	/* enum swarm_release; may be a release newer than this one */
	uint64_t needs;
	uint64_t index, term; /* of the log */
};

struct backup {
	struct arena arena;
	struct backup_head head;
	int64_t restore_to;  /* as in struct init_params */
	struct state *state; /* owned; contains the cluster object */
};

/* Fails with -EFBIG. */
int backup_pack(const struct backup_head *head, const struct state *s,
		struct buf *out, struct err *e);
/* After a success, the caller calls backup_fini(). */
int backup_unpack(const struct buf *content, uint64_t hash_seed,
		  struct backup *ret, struct err *e);
void backup_fini(struct backup *b);
void backup_digest(const struct buf *content, char ret[BACKUP_DIGEST_LEN + 1]);

/* In the API: a whole sealed backup, or a piece of the content to restore. */
struct backup_data {
	struct bytes data;
	uint64_t offset;
};
struct backup_key {
	const char *key;
	bool replace;
};
extern const struct type backup_data_type, backup_key_type;

/* ---- revive.c ------------------------------------------------------------ */

enum backup_identity {
	BACKUP_SAME_CLUSTER = 1,
	BACKUP_REHEARSAL, /* a copy that has no contact with the old nodes */
};

/* Converts b->state into the initial tables of the restored cluster, and
 * b->head into its log position. fresh is the transaction of control_init(),
 * with its time set. */
int backup_revive(struct backup *b, const struct tx *fresh,
		  enum backup_identity identity, struct err *e);

/* ---- the hold ------------------------------------------------------------ */

#define HOLD_REMEDY "swarm update --resume"

bool hold_is_on(const struct state *s);
/* Turns the reply into an error if the cluster is on hold and the change needs
 * the controllers. */
void hold_check(const struct state *s, struct control_reply *reply);

#endif
