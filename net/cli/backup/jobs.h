/* jobs.h - starts the jobs of backups, waits for them, and reads their output.
 */
#ifndef NET_CLI_BACKUP_JOBS_H
#define NET_CLI_BACKUP_JOBS_H

#include <jansson.h>

#include "core/protocol/backup/order.h"
#include "net/cli/command.h"

/* A request without a name would refer to the cluster state. */
#define BACKUP_NO_NAME "the name of the volume is empty"

/* Sends a POST, and returns the ID of the run that this has started. */
int backup_post(struct cli *cli, const char *path, const char *body,
		const char **ret_run, struct err *e);
/* Sets the snapshot or the time of r, by --at. */
int backup_read_at(struct cli *cli, const struct parsed *p,
		   struct backup_request *r, struct err *e);

/* These obey --quiet and --detach, and return enum cli_exit. */
int backup_do(struct cli *cli, const struct parsed *p,
	      const struct backup_request *r);
int backup_await(struct cli *cli, const struct parsed *p, const char *run);
/* Waits until a resumed cluster has restored its volumes and images. */
int backup_await_recovery(struct cli *cli);

/* Runs a job, and returns the lines of its output that have the prefix, without
 * it. Fails with -EINTR when a blocked signal is pending. */
int backup_query(struct cli *cli, const struct backup_request *r,
		 const char *prefix, struct strings *ret, struct err *e);

/* Starts a job, and returns its run. */
int backup_start(struct cli *cli, const struct backup_request *r,
		 const char **ret_run, struct err *e);

/* One backup in a repository. */
struct backup_listed {
	const char *id;
	int64_t time;
	const char *origin; /* see catalog_origin() */
	/* These are empty if its release did not record them. */
	const char *run;
	uint64_t writer, revision;
};
struct backup_listing {
	struct backup_listed *v; /* the oldest first */
	uint32_t count;
};
/* Waits for a run with the verb BACKUP_LIST, and reads its output. */
int backup_read_listing(struct cli *cli, const char *run,
			struct backup_listing *ret, struct err *e);

/* A job that has fetched files, and keeps them in its container. */
struct backup_fetcher {
	const char *job_id, *container_id;
};
/* Waits until the files are there. After a success, call backup_fetcher_end().
 */
int backup_fetcher_start(struct cli *cli, const struct backup_request *r,
			 struct backup_fetcher *ret, struct err *e);
void backup_fetcher_end(struct cli *cli, const struct backup_fetcher *f);

/* "volume data"; of a job or a series in JSON. */
const char *backup_word(struct cli *cli, const json_t *of);
/* Returns the job's current activity, or its outcome. */
const char *backup_status(struct cli *cli, const json_t *job);
/* Returns the age of the last good backup. series may be NULL. */
const char *backup_age(struct cli *cli, const json_t *series);

/* ---- recovery.c ---------------------------------------------------------- */

/* Waits for the services of protected stacks that have one of the names, which
 * is an array; NULL: for all. Returns enum cli_exit. */
int backup_await_services(struct cli *cli, const json_t *names);

/* ---- list.c -------------------------------------------------------------- */

/* Returns whether no filter has this key ("name="), or one such filter's value
 * is a prefix of text. */
bool backup_passes(const struct parsed *p, const char *key, const char *text);
/* Checks that each filter has one of the keys, which are separated by ", ". */
int backup_check_keys(const struct parsed *p, const char *keys, struct err *e);
/* Checks that each value of the key is a prefix of one of the words, which are
 * separated by ", ". */
int backup_check_values(const struct parsed *p, const char *key,
			const char *words, struct err *e);

/* ---- target.c ------------------------------------------------------------ */

/* Returns whether the value of --restore names a target, and not a file. */
bool backup_is_target(const char *text);
/* Reads --credentials into t. */
int backup_read_target(struct cli *cli, const struct parsed *p,
		       struct backup_target *t, struct err *e);
int backup_set_target(struct cli *cli, const struct backup_target *t,
		      const char **ret_run, struct err *e);

/* ---- fetch.c ------------------------------------------------------------- */

/* Gets the sealed state that a request with the verb BACKUP_RESTORE selects. */
int backup_fetch_state(struct cli *cli, const struct backup_request *request,
		       struct buf *ret, struct err *e);
/* Gets the sealed state of --at from the cluster's target. */
int backup_fetch(struct cli *cli, const struct parsed *p, struct buf *ret,
		 struct err *e);
/* The same on a host that is in no cluster. t has the key. */
int backup_fetch_alone(struct cli *cli, const struct parsed *p,
		       const struct backup_target *t, struct buf *ret,
		       struct err *e);

#endif
