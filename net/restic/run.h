/* run.h - runs restic inside a system task, and reports its progress. */
#ifndef NET_RESTIC_RUN_H
#define NET_RESTIC_RUN_H

#include "core/protocol/backup/order.h"
#include "net/restic/output.h"

struct restic {
	struct arena arena;
	struct backup_order order;
	struct backup_credentials credentials;
	unsigned version;
	struct catalog catalog;
	bool has_reached; /* the target has answered */
	/* The outcome: */
	struct backup_facts facts;
	int64_t data_at; /* 0: nothing was done */
	const char *result;
	/* Of the last run: */
	struct restic_output said;
	enum restic_failure failure; /* 0: none */
};

/* With another name, restic would find no parent, and read all files. */
#define RESTIC_HOST "--host=swarm"
#define RESTIC_ARGS_MAX 12

enum restic_place { RESTIC_SUBJECT, RESTIC_OWNER };

struct restic_call {
	const char *doing;		   /* for the progress: "storing" */
	const char *args[RESTIC_ARGS_MAX]; /* NULLs are skipped */
	struct strings more;
	const char
		*fills; /* a directory whose disk must not get full; or NULL */
	int in_fd, out_fd;	 /* files; 0: none */
	enum restic_place place; /* which repository */
};

/* Retries while the target has an error that may be temporary. */
int restic_run(struct restic *r, const struct restic_call *c, struct err *e);
/* Adds a clause to the result. */
void restic_note(struct restic *r, const char *fmt, ...) printf_like(2, 3);

/* target.c. The first two fill in the catalog. */
int restic_read_claims(struct restic *r, struct err *e);
int restic_read_backups(struct restic *r, struct err *e);
/* Does both, and fails unless a backup may be stored. */
int restic_open(struct restic *r, struct err *e);
/* Fails if another cluster has claimed the target by now. */
int restic_confirm(struct restic *r, struct err *e);

/* check.c. Between the repairs, a backup stores lost data again. */
int restic_check(struct restic *r, struct err *e);
int restic_repair_data(struct restic *r, struct err *e);
int restic_repair_backups(struct restic *r, struct err *e);

/* tree.c: the files go to DIR/data. */
int restic_restore_tree(struct restic *r, const char *id, const char *dir,
			struct err *e);

/* Runs a "restic restore", without the attributes that this host refuses. */
int restic_run_restore(struct restic *r, struct restic_call c, struct err *e);
const char *restic_sparse_flag(const struct restic *r); /* or NULL */
/* Returns the flag, followed by a pattern that matches only text. */
const char *restic_literal(const char *flag, const char *text, struct arena *a);

/* browse.c */
int restic_browse(struct restic *r, struct err *e);

/* save.c, restore.c */
/* Reads the catalog, and returns the backup that the order means, or NULL. */
const struct backup_snapshot *restic_choose(struct restic *r, struct err *e);
int restic_save(struct restic *r, struct err *e);
int restic_list(struct restic *r, struct err *e);
int restic_verify(struct restic *r, struct err *e);
int restic_restore(struct restic *r, struct err *e);

/* files.c: the state and images pass through an unnamed file, so that restic
 * never mistakes a broken stream for a complete one. */
int restic_file_new(struct err *e);
const char *restic_file_name(const struct restic *r); /* in the snapshot */
/* Fills the file from the daemon. */
int restic_file_get(struct restic *r, int fd, struct err *e);
/* Has the daemon load an image; prints the state. */
int restic_file_put(struct restic *r, int fd, struct err *e);

/* main.c: swarm backup-job */
int restic_main(int argc, char **argv);

#endif
