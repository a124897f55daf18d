/* tracked_round.h - starts a real tracker for the rounds of mirror_round.h. */
#ifndef TEST_UNIT_EXEC_COPIER_TRACKED_ROUND_H
#define TEST_UNIT_EXEC_COPIER_TRACKED_ROUND_H

#include <sys/prctl.h>

#include "exec/copier/tracker/tracker.h"
#include "exec/copier/tracker/verdict.h"
#include "exec/os/pass_fd.h"
#include "test/unit/exec/copier/mirror_round.h"

#define FILE_BYTES (2 * MIB)
#define TABLE SOURCE "/table"
#define TABLE_COPY COPY "/table"

static pid_t tracker;
static struct mirror_tracking tracking = { "data", .budget_ms = 1,
					   .every_ms = 1000 };

static void
end_tracker(int signal)
{
	kill(tracker, signal);
	EQ(waitpid(tracker, NULL, 0), tracker);
	tracker = 0;
}

static void
end_tracker_at_exit(void)
{
	if (getpid() == top_owner && tracker > 0) {
		kill(tracker, SIGCONT);
		end_tracker(SIGTERM);
	}
}

static int
connect_tracker(const char *dir_path)
{
	own_fd int dir = dir_of(dir_path);
	int ends[2];

	EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	(void)tracker_attach("run", ends[1], dir); /* it may have been killed */
	close(ends[1]);
	return ends[0];
}

static void
add_tracker(struct mirror_sender *config)
{
	own_fd int dir = dir_of("a");

	config->is_eager = true;
	config->trackings[0] = config->trackings[1] = tracking;
	config->has_missed = verdict_read(dir).missed[0] != '\0';
	config->tracker = connect_tracker("a");
}

static void
start_tracker(struct tracker_config config)
{
	struct err e;

	if (system("grep -q tracefs /proc/filesystems") != 0)
		T_SKIP("kernel", "there is no tracefs");
	tracker_stop("run");
	EQ(mkdir("run", 0700), 0);
	config.path = "run";
	config.listener = fd_listen_in("run", &e);
	tracker = fork();
	if (tracker == 0) {
		EQ(prctl(PR_SET_PDEATHSIG, SIGTERM), 0);
		tracker_run(&config);
		exit(0);
	}
	close(config.listener);
	EQ(atexit(end_tracker_at_exit), 0);
	with_tracker = add_tracker;
	ignores_holes = true;
}

/* Returns why the tracker for the directory refuses, or "". */
static const char *
refusal(const char *dir)
{
	static struct tracker_client c;
	own_fd int fd = connect_tracker(dir);

	buf_fini(&c.bits);
	c = (struct tracker_client){ .fd = fd };
	(void)tracker_ask(&c,
			  (struct tracker_question){ .verb = TRACKER_CHECK });
	return c.answer.refusal;
}

static struct tracker_verdict
verdict(void)
{
	own_fd int dir = dir_of("a");

	return verdict_read(dir);
}

/* The table's ranges are known after this. */
static void
begin(struct tracker_config config)
{
	two_hosts();
	start_tracker(config);
	write_at(TABLE, 0, FILE_BYTES, 1);
	sh("sync " TABLE);
	exact_mirror();
	EQ_STR(refusal("a"), "");
	OK(verdict().is_trusted);
}

static bool
differs(void)
{
	return system("cmp -s " TABLE " " TABLE_COPY) != 0;
}

/* A round that reads only a small part of the table. */
static void
cheap_mirror(void)
{
	OK(exact_mirror().sender.disk_read_bytes < FILE_BYTES / 2);
}

#endif
