/*
 * order.h - the request for a backup job, and the order for "swarm backup-job",
 * which runs restic in a system task. The leader may have another release than
 * that program, so tags and lines must stay.
 */
#ifndef CORE_PROTOCOL_BACKUP_ORDER_H
#define CORE_PROTOCOL_BACKUP_ORDER_H

#include "core/model/backup/job.h"

/* POST /backups/jobs */
struct backup_request {
	int verb;	    /* enum backup_verb */
	const char *volume; /* empty: the state */
	const char *on, *to, *as, *snapshot;
	int64_t at;
};

/* Paths in the container. */
#define BACKUP_DATA "/data"
#define BACKUP_INTO "/restore"
#define BACKUP_CACHE "/cache"
#define BACKUP_DIRECTORY "/target"
#define BACKUP_HOME "/root" /* in memory */
#define BACKUP_HOSTNAME "swarm-backup"

/* The lines of its output begin with one of these. */
#define BACKUP_SAYS_PROGRESS "progress: "
#define BACKUP_SAYS_SNAPSHOT "snapshot: " /* ID TIME: of a list */
#define BACKUP_SAYS_DATA "data: "	  /* base64 */
#define BACKUP_SAYS_DONE "done: "	  /* TIME TEXT */
#define BACKUP_SAYS_ERROR "error: "	  /* a piece of the message */

struct backup_order {
	int verb, kind; /* enum backup_verb, enum backup_kind */
	const char *repository, *password, *credentials;
	const char *image;
	const char *tag;
	bool may_create;       /* the repository */
	struct strings forget; /* flags; none: nothing is ever deleted */
	const char *snapshot;
	int64_t at;
	/* The name of a folder in BACKUP_INTO. One that has files is renamed if
	 * may_replace is set. */
	const char *folder;
	bool may_replace;
	bool is_live; /* tasks may delete files while restic reads */
};
extern const struct type backup_request_type, backup_order_type;

/* Lines of NAME=VALUE. Files may follow, each after a line with its path below
 * BACKUP_HOME in brackets. Errors quote nothing of the text. */
struct backup_credentials {
	LIST_OF(struct kv) variables, files;
};
int backup_credentials_read(const char *text, struct arena *a,
			    struct backup_credentials *ret, struct err *e);

/* Returns whether text begins with one of restic's back ends, as "s3:". */
bool backup_is_remote(const char *text);
int backup_check_repository(const char *text, struct err *e);

#endif
