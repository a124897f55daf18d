/*
 * bugs.c - the list of planted bugs, and the search for a seed in which each
 * one violates its invariant. Any other failure proves nothing about that
 * invariant, so it does not count. The bugs themselves are in the files named
 * planted.c.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "test/sim/sim.h"

#define SEARCHED_SEEDS 1000

struct bug_row {
	const char *name;
	uint64_t family;       /* of features.h: where the search begins */
	const char *invariant; /* its failures begin with this name and ":" */
	const char *description;
};

#define BUG(name, ...) [BUG_##name] = { #name, __VA_ARGS__ }
static const struct bug_row bugs[BUGS] = {
	BUG(VOTE_SAID, 0, "durable vote",
	    "a vote is said before it is on the disk"),
	BUG(VOTES_TWICE, 0, "one vote", "two votes in one term"),
	BUG(OLD_TERM, 0, "own term", "an entry of an older term is counted"),
	BUG(SELF_ACK, 0, "quorum",
	    "a leader counts itself before its disk has it"),
	BUG(EARLY_ACK, 0, "durable append",
	    "one write that is done counts for those after it"),
	BUG(TWO_CHANGES, 0, "member changes",
	    "a change of members while another is open"),
	BUG(SNAPSHOT_ROWS, 0, "same state",
	    "a snapshot is stored without its rows"),
	BUG(READ, 0, "confirmed read",
	    "a leader answers without asking whether it leads"),
	BUG(ORDER, 0, "durable order",
	    "a container is begun before it is remembered"),
	BUG(ADDRESS, 0, "one owner", "an address is given twice"),
	BUG(ITEM, 0, "network view",
	    "a node's view misses an item of a network"),
	BUG(PLUG, 0, "networks first",
	    "a container is started before its networks are there"),
	BUG(DRAIN, 0, "connection drain",
	    "a task is stopped while nodes connect to it"),
	BUG(DETACH, 0, "attachment",
	    "a process is said to be off its network too early"),
	BUG(PULL, 0, "replicas", "a pull fails, and no task hears of it"),
	BUG(TIDY, 0, "secret in use",
	    "the secret of a running task is removed"),
	BUG(SPARE, 0, "image in use", "the image of a running task is removed"),
	BUG(KEPT, 0, "kept files",
	    "a container that the managers do not know is deleted"),
	BUG(LAST_COPY, 0, "last image",
	    "all nodes rely on each other's copy of an image"),
	BUG(ANY_TOKEN, CLONE_SEEDS, "clones",
	    "the latest daemon gets the session"),
	BUG(CLONE_LEADS, CLONE_SEEDS, "clones",
	    "an only manager leads wherever it is"),
	BUG(NO_STANDBY, DEPLOY_SEEDS, "image first",
	    "the old task is stopped immediately"),
	BUG(NEW_TURNS, DEPLOY_SEEDS, "cost",
	    "each update begins with all of its turns"),
	BUG(HEALS_BADLY, DEPLOY_SEEDS, "healing",
	    "an ended task gets the new version"),
	BUG(PREVIOUS, DEPLOY_SEEDS, "rollback", "it goes to the previous spec"),
	BUG(LOST_NETWORK, DEPLOY_SEEDS, "networks",
	    "those of the fallback are deleted"),
	BUG(ANY_VERSION, DEPLOY_SEEDS, "depends_on",
	    "a task of any version will do"),
	BUG(OLD_PIN, DEPLOY_SEEDS, "same image",
	    "a forced update keeps the pin"),
	BUG(IMPATIENT, RECORD_SEEDS, "upgrade",
	    "any symptom rolls back, for good"),
	BUG(DOWNGRADES, RECORD_SEEDS, "database",
	    "a rollback downgrades it, for good"),
	BUG(NO_SAMPLES, RECORD_SEEDS, "broken", "only visitors are evidence"),
	BUG(NO_WARM_UP, RECORD_SEEDS, "warm-up",
	    "every 500 rolls back promptly"),
	BUG(KILLS_COMMAND, RECORD_SEEDS, "command",
	    "a rollback ignores the users' commands"),
	BUG(POLLS, RECORD_SEEDS, "polling", "a change never ends"),
	BUG(OLD_COPY, DATA_SEEDS, "rule 1",
	    "a node mounts whatever copy it has"),
	BUG(SEAL, DATA_SEEDS, "rule 1",
	    "a copy is sealed or renamed under its task"),
	BUG(EMPTY, DATA_SEEDS, "rule 2",
	    "any task continues without its lost host"),
	BUG(EPOCH, DATA_SEEDS, "rule 4", "a move keeps the epoch"),
	BUG(LOSER, DATA_SEEDS, "rule 5", "a copy that has lost is deleted"),
	BUG(APART, DATA_SEEDS, "rule 6",
	    "the volumes of a task move one by one"),
	BUG(INCOMPLETE, DATA_SEEDS, "rule 6",
	    "a move does not wait for its last round"),
	BUG(NODE_RM, DATA_SEEDS, "rule 7", "any node can be removed"),
	BUG(PRUNE, DATA_SEEDS, "rule 7",
	    "any volume without a container is pruned"),
	BUG(NEW_HOSTNAME, DATA_SEEDS, "identity",
	    "each task gets a new host name"),
	BUG(NEW_VOLUME, DATA_SEEDS, "identity",
	    "protection keeps no anonymous volume"),
	BUG(TWO_WRITERS, DATA_SEEDS, "one writer",
	    "a task does not wait for the old one"),
	BUG(STOP_FIRST, DATA_SEEDS, "drain",
	    "all tasks of the node are stopped immediately"),
	BUG(MOVE_PHASE, DATA_SEEDS, "transition",
	    "a move commits while its tasks run"),
	BUG(JOB_TWICE, DATA_SEEDS, "job",
	    "a task of a silent node is replaced"),
	BUG(FAILOVER, STANDBY_SEEDS, "rule 3",
	    "a former copy stands in for a lost host"),
	BUG(NO_LEASE, STANDBY_SEEDS, "two hosts",
	    "a task starts without a lease"),
	BUG(NO_WAIT, STANDBY_SEEDS, "two hosts",
	    "a takeover does not wait for the promise"),
	BUG(UNARMED, STANDBY_SEEDS, "two hosts",
	    "a standby without a guard takes over"),
	BUG(ANY_AGE, STANDBY_SEEDS, "max-loss",
	    "a standby of any age takes over"),
	BUG(NO_TAIL, STANDBY_SEEDS, "max-loss",
	    "the writes during the last lease are not told"),
	BUG(DEAD_DISK, STANDBY_SEEDS, "outage",
	    "a host with a dead disk is not lost"),
	BUG(NO_LAST_SYNC, STANDBY_SEEDS, "last sync", "a shutdown sends none"),
	BUG(NO_PAUSE, STANDBY_SEEDS, "rule 6",
	    "a standby is made without a pause"),
	BUG(LEADER_ONLY, STANDBY_SEEDS, "outage",
	    "a lease is renewed only under a leader"),
	BUG(NO_EXTENSION, STANDBY_SEEDS, "outage",
	    "a shim does not extend a short lease"),
	BUG(ANY_RECEIPT, STANDBY_SEEDS, "two hosts",
	    "a shim extends without a receipt"),
	BUG(NO_EXCUSE, STANDBY_SEEDS, "calm", "a busy host counts as dead"),
	BUG(SPREAD, STANDBY_SEEDS, "rows",
	    "the volumes of a stack start on several hosts"),
	BUG(REVERTED, SNAPSHOT_SEEDS, "lineage",
	    "a task starts on a reverted copy"),
	BUG(SYNC_BACK, SNAPSHOT_SEEDS, "overwritten",
	    "a standby takes any sync"),
	BUG(UNCOUNTED, SNAPSHOT_SEEDS, "silence",
	    "writes do not advance the lineage"),
	BUG(OLD_STANDBY, SNAPSHOT_SEEDS, "silence",
	    "a standby of any age is no problem"),
	BUG(DUE_TWICE, SCHEDULE_SEEDS, "schedule",
	    "a due time is not taken with its run"),
	BUG(NO_STOP, MIXED_SEEDS, "good backup",
	    "restic reads before the tasks stop"),
	BUG(HALF_RESTORED, MIXED_SEEDS, "good backup",
	    "a failed restore is put to use"),
	BUG(BACKUP_PHASE, MIXED_SEEDS, "transition",
	    "a backup omits its snapshot"),
	BUG(ANY_PLACE, MIXED_SEEDS, "good backup",
	    "any directory counts as the target"),
	BUG(ANY_CLAIM, MIXED_SEEDS, "one cluster",
	    "another cluster's claim is ignored"),
	BUG(NO_RECOVERY, MIXED_SEEDS, "recovery", "no volume counts as lost"),
	BUG(NO_INQUIRY, MIXED_SEEDS, "outdated",
	    "the lineage of the latest backup is not read"),
	BUG(SETTINGS_GO, MIXED_SEEDS, "lapse",
	    "an update drops the settings that it omits"),
	BUG(NEVER_OLD, MIXED_SEEDS, "lapse", "no backup is ever too old"),
	BUG(SLEEPS, MIXED_SEEDS, "waking",
	    "features miss the changes of tasks"),
	BUG(NARROW_STEP, MIXED_SEEDS, "waking",
	    "a report brings no volume into focus"),
	BUG(NARROW_ORDERS, MIXED_SEEDS, "waking",
	    "the orders miss what a report concerns"),
	BUG(NO_RENEWAL, EDGE_SEEDS, "certificates",
	    "none is renewed before it expires"),
	BUG(NO_RETRY, EDGE_SEEDS, "certificates",
	    "a failed order is not repeated"),
	BUG(NO_BACKOFF, EDGE_SEEDS, "limits",
	    "a refused order is repeated immediately"),
	BUG(EAGER_ORDER, EDGE_SEEDS, "limits",
	    "a question about renewal is an order"),
	BUG(NO_RELEASE, EDGE_SEEDS, "addresses", "a former holder keeps it"),
	BUG(NO_PROBE, EDGE_SEEDS, "one host", "silence is enough to take over"),
	BUG(NO_WITNESS, DNS_SEEDS, "reach",
	    "an address fails although no other one answers"),
	BUG(ANY_ADDRESS, DNS_SEEDS, "reach", "a running proxy is enough"),
	BUG(LAST_RECORD, DNS_SEEDS, "dns", "records go although none serves"),
	BUG(NO_QUORUM, DNS_SEEDS, "health",
	    "a proxy fails its check whenever it has no leader"),
	BUG(NO_FINDER, EDGE_SEEDS, "unlisted",
	    "missing replicas are no problem"),
	BUG(FALSE_ALARM, EDGE_SEEDS, "all well",
	    "a drained host counts as down"),
	BUG(SENT_ONCE, EDGE_SEEDS, "notified",
	    "a failed message is not repeated"),
	BUG(NO_END, EDGE_SEEDS, "notified",
	    "a new leader forgets the open problems"),
	BUG(LATE_ORDER, ROLLOUT_SEEDS, "majority",
	    "it is checked only when a turn begins"),
	BUG(NO_TRIAL, ROLLOUT_SEEDS, "installs",
	    "a program is installed as soon as it answers"),
	BUG(HOST_STEP, ROLLOUT_SEEDS, "transition",
	    "an upgrade omits its trial"),
	BUG(BOOT_UNSEEN, ROLLOUT_SEEDS, "one boot",
	    "a host does not notice that it has booted"),
	BUG(DATA_ALONE, POINT_SEEDS, "specs",
	    "a return leaves them as they are"),
	BUG(SPECS_ALONE, POINT_SEEDS, "files",
	    "a return leaves them as they are"),
	BUG(FILL_PHASE, POINT_SEEDS, "transition", "a fill omits its copy"),
	BUG(POINT_PHASE, POINT_SEEDS, "transition",
	    "a deleted point is taken again"),
	BUG(ANY_POINT_GOES, POINT_SEEDS, "kept",
	    "retention deletes a user's point"),
	BUG(UNDONE, DRILL_SEEDS, "undone", "a restore forgets the rollback"),
	BUG(DRILL_PHASE, DRILL_SEEDS, "transition",
	    "a restore test checks before its start"),
	BUG(HALF_DRILL, DRILL_SEEDS, "drill",
	    "a volume without a backup is left out"),
	BUG(EARLY_CARRY, CARRY_SEEDS, "rule 3",
	    "a folder is carried while tasks write"),
};

/* The exit status of the process that runs a seed. */
enum verdict { PASSED, CAUGHT = 64, FAILED_OTHERWISE };

static enum verdict
run_seed(uint64_t seed, bool trace)
{
	const char *invariant = bugs[planted_bug].invariant;
	const char *reason = sim_failure(seed, trace);

	if (reason == NULL)
		return PASSED;
	return str_starts(reason, invariant) && reason[strlen(invariant)] == ':'
		       ? CAUGHT
		       : FAILED_OTHERWISE;
}

/* Uses a child process, because a bug may also fail a check() in core/. */
static enum verdict
try_seed(uint64_t seed, bool trace)
{
	int status = 0;
	pid_t child;

	fflush(NULL);
	child = fork();
	if (child == 0) {
		const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);

		check(trace || (dup2(null, STDOUT_FILENO) >= 0 &&
				dup2(null, STDERR_FILENO) >= 0));
		status = (int)run_seed(seed, trace);
		fflush(NULL);
		_exit(status);
	}
	check(child > 0 && waitpid(child, &status, 0) == child);
	if (WIFEXITED(status) && WEXITSTATUS(status) == CAUGHT)
		return CAUGHT;
	return status == 0 ? PASSED : FAILED_OTHERWISE;
}

static bool
search(const struct bug_row *b)
{
	uint64_t other = 0;

	for (uint64_t seed = b->family + 1; seed <= b->family + SEARCHED_SEEDS;
	     seed++) {
		const enum verdict verdict = try_seed(seed, false);

		if (verdict == CAUGHT) {
			printf("ok %s %llu (new seed)\n", b->name,
			       (unsigned long long)seed);
			return true;
		}
		if (verdict == FAILED_OTHERWISE && other == 0)
			other = seed;
	}
	printf("not ok %s (%s): none of %d seeds violates \"%s\"\n", b->name,
	       b->description, SEARCHED_SEEDS, b->invariant);
	if (other != 0)
		printf("  for another failure, see: sim planted %s %llu "
		       "trace\n",
		       b->name, (unsigned long long)other);
	return false;
}

void
bugs_list(void)
{
	for (int b = BUG_NONE + 1; b < BUGS; b++)
		puts(bugs[b].name);
}

bool
bugs_catch(const char *name, uint64_t seed, bool trace)
{
	for (int b = BUG_NONE + 1; b < BUGS; b++)
		if (str_eq(bugs[b].name, name))
			planted_bug = (enum bug)b;
	if (planted_bug == BUG_NONE) {
		printf("not ok %s: no such bug; \"sim planted\" lists them\n",
		       name);
		return false;
	}
	if (seed != 0 && try_seed(seed, trace) == CAUGHT) {
		printf("ok %s %llu\n", name, (unsigned long long)seed);
		return true;
	}
	return !trace && search(&bugs[planted_bug]);
}
