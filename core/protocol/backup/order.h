/*
 * order.h - the request for a backup job, and the order for "swarm backup-job",
 * which runs restic in a system task. The leader may run a different release
 * than that program, so the tags and output lines must not change.
 */
#ifndef CORE_PROTOCOL_BACKUP_ORDER_H
#define CORE_PROTOCOL_BACKUP_ORDER_H

#include "core/model/backup_job.h"

/* The target of another cluster, and that cluster's recovery key. */
struct backup_location {
	const char *repository, *credentials, *key;
};

/* POST /backups/jobs */
struct backup_request {
	int verb;	    /* enum backup_verb */
	const char *volume; /* empty: the state */
	const char *on, *to, *as, *snapshot;
	int64_t at;
	struct backup_options options;
	/* RESTORE of a volume that is backed up at the same instant as
	 * others: */
	bool together, alone;
	bool all; /* a repair of the state includes the volumes, too */
	/* These are for a LIST, and for a RESTORE of the state. */
	struct backup_location *source; /* NULL: the cluster's own target */
	const char *repository;		/* of the volume, if it is known */
};
#define BACKUP_PART_NEEDS_NAME                                                 \
	"a partial restore cannot replace a volume: use --as with a new name"

/* Paths in the container. */
#define BACKUP_DATA "/data"
#define BACKUP_INTO "/restore"
#define BACKUP_MARKS "/marks" /* of the copy that is being filled */
#define BACKUP_CACHE "/cache"
#define BACKUP_DIRECTORY "/target"
#define BACKUP_HOME "/root"	      /* in memory */
#define BACKUP_HOST "/host"	      /* see image_error */
#define BACKUP_FETCHED "/tmp/fetched" /* BACKUP_DATA is below it */
#define BACKUP_HOSTNAME "swarm-backup"

/* The lines of its output begin with one of these. */
#define BACKUP_SAYS_PROGRESS "progress: "
#define BACKUP_SAYS_SNAPSHOT "snapshot: " /* ID TIME: of a list */
#define BACKUP_SAYS_ORIGIN "origin: "	  /* follows it: catalog_origin() */
#define BACKUP_SAYS_RUN "run: "	    /* follows that: CLUSTER REVISION RUN */
#define BACKUP_SAYS_FILE "file: "   /* a struct backup_file in JSON */
#define BACKUP_SAYS_READY "ready: " /* the files are in BACKUP_FETCHED */
#define BACKUP_SAYS_DATA "data: "   /* base64 */
#define BACKUP_SAYS_DONE "done: "   /* TIME TEXT */
#define BACKUP_SAYS_ERROR "error: " /* a piece of the message */
#define BACKUP_SAYS_FACTS "facts: " /* a piece of JSON; before those two */

#define BACKUP_OWNER "owner" /* the repository of claims */
#define BACKUP_KEEP_IMAGES "--keep-within=7m"
#define BACKUP_PART_BYTES (16U << 20) /* smaller parts save nothing */
#define BACKUP_PARTS_MAX 256	      /* restic's limit */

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

	/* See catalog.h. */
	struct backup_options options;
	const char *owner, *owner_password; /* of BACKUP_OWNER */
	/* Incarnations. 0: the cluster only fetches a state; it
	 * was never restored. */
	uint64_t cluster, former;
	uint64_t claim, number; /* the last that the cluster knows */
	const char *copy,
		*lineage;    /* the volume's "ID.EPOCH", and its history */
	uint64_t size_bytes; /* as usual */
	/* Which part of the data to read back, counted from 1. If parts is 0, a
	 * sample is read. If part is 0, the backup's number selects one. */
	uint64_t part, parts;
	bool marks_copy; /* RESTORE: create COPY_COMPLETE in BACKUP_MARKS */
	bool probes;	 /* SAVE: store and delete no backup */
	/* Shared by the backups taken at one instant. RESTORE: empty matches
	 * any run. */
	const char *run;
	bool verifies; /* LIST: read all of the latest backup */
	/* Why the node cannot get the image with restic. If this is set, the
	 * task uses the restic of the host, whose root is at BACKUP_HOST. */
	const char *image_error;
	uint64_t revision; /* SAVE: the newest of the volume's stack; or 0 */
};

/* A file in a backup, as "restic ls" describes it. */
struct backup_file {
	const char *path, *type; /* "file", "dir", "symlink" and so on */
	uint64_t uid, gid, size_bytes;
	uint64_t mode; /* an os.FileMode of Go */
	int64_t changed_at;
};

/* The findings of a job, even if it failed. */
struct backup_facts {
	uint64_t claim;		     /* the last, if it is ours */
	uint64_t number, size_bytes; /* of the backup that it has stored */
	uint64_t part, parts;	     /* that it has read, sound or damaged */
	bool is_taken, is_damaged, is_partial;
	const char *version;  /* of restic */
	const char *run;      /* of the backup that it has restored */
	bool is_missing_last; /* LIST, RESTORE: see catalog_is_missing_last() */
	const char *lineage;  /* LIST: see catalog_lineage() */
	const char *reason;   /* the code of its error */
};
extern const struct type backup_request_type, backup_order_type,
	backup_facts_type, backup_location_type, backup_file_type;

/* Returns the number in a line of "restic version", or NULL. */
const char *backup_restic_version(const char *line, struct arena *a);

/* Returns whether all, or half of more than a few bytes, is gone. */
bool backup_has_shrunk(uint64_t usual_bytes, uint64_t size_bytes);

/* Lines of NAME=VALUE, without expansions. Files may follow, each after a line
 * with its path below BACKUP_HOME in brackets. Errors quote nothing of the
 * text. */
struct backup_credentials {
	LIST_OF(struct kv) variables, files;
};
int backup_credentials_read(const char *text, struct arena *a,
			    struct backup_credentials *ret, struct err *e);

/* Returns whether text begins with one of restic's back ends, as "s3:". */
bool backup_is_remote(const char *text);
/* Returns whether text can name a repository below a target. */
bool backup_is_repository_name(const char *text);
int backup_check_repository(const char *text, struct err *e);

#endif
