/*
 * times.h - the times to which a stack can be restored. Each volume has its own
 * repository, so the backups of one run are combined into one time. All results
 * are in the cli's arena.
 */
#ifndef NET_CLI_BACKUP_TIMES_H
#define NET_CLI_BACKUP_TIMES_H

#include "core/api/state_backup.h"
#include "core/model/token.h"
#include "core/protocol/backup/stack_backup.h"
#include "net/cli/backup/jobs.h"

/* For a file that includes net/cli/rows.h. */
/* clang-format off */
#define BACKUP_SOURCE_FLAGS \
	BACKUP_CREDENTIALS, \
	TYPED("from", 0, FLAG_STRING, "repository", \
	      "Read the backup target of another cluster, such as a lost one", \
	      NULL), \
	TYPED("key-file", 0, FLAG_STRING, "file", \
	      "With --from: file with that cluster's recovery key, or -", NULL)
/* clang-format on */

/* The target that a command reads. */
struct backup_reader {
	struct cli *cli;
	const struct parsed *p;
	struct backup_location *source; /* NULL: the cluster's own target */
	bool has_no_target;
	LIST_OF(struct backup_series) series; /* those that a stack has used */
};

/* The backups of a stack's volume. */
struct volume_times {
	const struct backup_series *series;
	struct backup_listing all;
	const char *err; /* why they cannot be listed; or NULL */
};

struct stack_time {
	const char *id; /* of its first backup, or the name of its point */
	int64_t time;
	uint64_t revision;	   /* 0: unknown */
	const struct point *point; /* NULL: it is a backup */
	const struct backup_listed *first;
	/* For each volume: its backup of this run, or else its last earlier
	 * one, or NULL. */
	const struct backup_listed **parts;
	/* Why it is only used if the user names it; or NULL. */
	const char *trouble;
};

struct stack_times {
	const char *stack;
	LIST_OF(struct volume_times) volumes;
	struct backup_listing states;
	LIST_OF(struct stack_time) all; /* the newest first */
};

enum times_part { TIMES_POINTS = 1, TIMES_STATES = 2 };

/* Reads the flags of BACKUP_SOURCE_FLAGS, and gets the series. A cluster
 * without a target has none. */
int reader_open(struct backup_reader *r, struct err *e);
/* After a success, the caller calls backup_fini(). id may be NULL. */
int reader_get_state(struct backup_reader *r, const char *id,
		     struct backup *ret, struct err *e);

/* parts says what to list in addition to the backups of volumes. */
int times_list(struct backup_reader *r, const char *stack, unsigned parts,
	       struct stack_times *ret, struct err *e);
/* Fails with -ENOENT if there is no time, and says why. */
int times_check_any(const struct backup_reader *r, const struct stack_times *t,
		    struct err *e);
/* Returns whether the value of --at has the form of a restore point's name. */
bool times_names_point(const char *at);
/* Returns the time that --at means, or NULL. */
const struct stack_time *times_choose(const struct backup_reader *r,
				      const struct stack_times *t,
				      struct err *e);
/* Returns a time in whole seconds, as RFC 3339. */
const char *times_text(int64_t ns, struct arena *a);

/* ---- version.c ----------------------------------------------------------- */

/* Writes the body of the request that restores the stack to this backup. */
int version_pack(struct backup_reader *r, const struct stack_times *t,
		 const struct stack_time *at, struct buf *ret, struct err *e);

/* ---- stack.c, files.c: these return enum cli_exit ------------------------ */

int backup_list_stack(struct cli *cli, const struct parsed *p,
		      const char *stack);
/* The first argument is SERVICE:PATH. */
int backup_list_files(struct cli *cli, const struct parsed *p);
int backup_restore_files(struct cli *cli, const struct parsed *p);

#endif
