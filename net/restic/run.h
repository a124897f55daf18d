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
	/* Of the last run: */
	struct restic_output said;
	enum restic_failure failure; /* 0: none */
};

/* With another name, restic would find no parent, and read all files. */
#define RESTIC_HOST "--host=swarm"
#define RESTIC_ARGS_MAX 12

struct restic_call {
	const char *doing;		   /* for the progress: "storing" */
	const char *args[RESTIC_ARGS_MAX]; /* NULLs are skipped */
	struct strings more;
	const char
		*fills; /* a directory whose disk must not get full; or NULL */
	int in_fd, out_fd; /* files; 0: none */
};

int restic_run(struct restic *r, const struct restic_call *c, struct err *e);
/* Prints BACKUP_SAYS_DONE. */
void restic_say_done(int64_t data_at, const char *text);

/* save.c, restore.c */
int restic_save(struct restic *r, struct err *e);
int restic_list(struct restic *r, struct err *e);
int restic_restore(struct restic *r, struct err *e);

/* files.c: the state and images pass through a file without a name, so that
 * restic never takes a stream that broke for a whole one. */
int restic_file_new(struct err *e);
const char *restic_file_name(const struct restic *r); /* in the snapshot */
/* Fills the file from the daemon. */
int restic_file_get(struct restic *r, int fd, struct err *e);
/* Has the daemon load an image; prints the state. */
int restic_file_put(struct restic *r, int fd, struct err *e);

/* main.c: swarm backup-job */
int restic_main(int argc, char **argv);

#endif
