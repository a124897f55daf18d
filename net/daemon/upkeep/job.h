/*
 * job.h - the process "swarm upkeep-job", which does one step of an upgrade or
 * a reboot, and answers with a struct upkeep_report.
 *
 * The daemon executes a new binary in its own process, from a file next to the
 * installed one. The installed binary is replaced only after the trial.
 * Whatever starts the daemon after a crash or a power cut therefore starts a
 * binary that has worked on this host.
 */
#ifndef NET_DAEMON_UPKEEP_JOB_H
#define NET_DAEMON_UPKEEP_JOB_H

#include "net/daemon/upkeep/record.h"

struct upkeep_job {
	struct upkeep_order order;
	const char *dir, *run, *socket, *node_id;
	const char *installed;	    /* the path of the program */
	const char *file, *digest;  /* of the release */
	const char *failure;	    /* why there is no such file */
	bool is_allowed;	    /* by the daemon's flags */
	const char *reboot_command; /* empty: the default */
	struct strings args;	    /* that start the daemon again */
	struct bytes unlock_key;    /* of a manager with autolock */
};
extern const struct type upkeep_job_type;

int upkeep_job_main(int argc, char **argv);

/* ---- within that process ------------------------------------------------- */

struct upkeep_work {
	struct upkeep_job job;
	struct upkeep_record record;
	struct arena *a;
	int lock_fd, daemon_fd;
};

/* The kinds of enum maintenance. The record is saved afterwards. */
typedef int upkeep_fn(struct upkeep_work *w, struct err *e);
upkeep_fn program_prepare, program_install; /* program.c */
upkeep_fn guard_start;			    /* guard.c */
upkeep_fn boot_restart;			    /* boot.c */
bool boot_owns_machine(const struct upkeep_job *job);
enum inhibition boot_inhibition(const struct upkeep_job *job);
/* Returns whether an update needs a reboot to take effect. */
bool boot_is_required(void);
/* Returns whether dir has a kernel that was installed after booted_ns (wall
 * time), and is not older than the running release. */
bool boot_has_new_kernel(const char *dir, const char *release,
			 int64_t booted_ns);

/* These two undo an installation. The first is quick, so that a supervisor does
 * not start the new program again. */
int program_put_back(const struct upkeep_work *w, struct err *e);
int program_put_back_package(const struct upkeep_work *w, struct err *e);
void program_forget(const struct upkeep_work *w);
/* An upgrade runs the new binary with --version before it changes anything. In
 * that binary, whose argv[0] is self, this fails if the release that runs it is
 * not adjacent. Releases before 0.8.0 do not check that themselves. */
int program_check_installer(const char *self, struct err *e);

/* Returns whether the daemon that has started this job still runs. */
bool upkeep_has_daemon(void);
/* Sets the report, and returns 0. */
int upkeep_conclude(struct upkeep_work *w, enum upkeep_state state,
		    const char *note);
/* Runs a program, and kills it after limit_ms. ret gets its output as one line.
 * Fails unless it exits with 0: with -ETIMEDOUT, or with -EINTR after a signal.
 */
int upkeep_run(const char *const argv[], int limit_ms, struct buf *ret,
	       struct err *e);

/* dpkg.c */
bool dpkg_owns(const char *path);
/* Returns whether this version of the package is completely installed. */
bool dpkg_has(const char *deb);
/* Makes a package of the installed files. */
int dpkg_repack(const char *deb, struct err *e);
int dpkg_install(const char *deb, struct err *e);

#endif
