/* planted.h - deliberate bugs, and functions that replace others through the
 * linker. */
#ifndef TEST_SIM_PLANTED_H
#define TEST_SIM_PLANTED_H

#include <stdbool.h>
#include <stdint.h>

struct host;
struct world;

enum bug {
	BUG_NONE,
	BUG_VOTE_SAID,
	BUG_VOTES_TWICE,
	BUG_OLD_TERM,
	BUG_SELF_ACK,
	BUG_EARLY_ACK,
	BUG_TWO_CHANGES,
	BUG_SNAPSHOT_ROWS,
	BUG_READ,
	BUG_ORDER,
	BUG_ADDRESS,
	BUG_ITEM,
	BUG_PLUG,
	BUG_DRAIN,
	BUG_DETACH,
	BUG_PULL,
	BUG_TIDY,
	BUG_SPARE,
	BUG_KEPT,
	BUG_LAST_COPY,
	/* in clusters with a cloned host */
	BUG_ANY_TOKEN,
	BUG_CLONE_LEADS,
	/* in clusters that deploy versions */
	BUG_NO_STANDBY,
	BUG_NEW_TURNS,
	BUG_HEALS_BADLY,
	BUG_PREVIOUS,
	BUG_LOST_NETWORK,
	BUG_ANY_VERSION,
	BUG_OLD_PIN,
	/* in clusters with records */
	BUG_IMPATIENT,
	BUG_DOWNGRADES,
	BUG_NO_SAMPLES,
	BUG_NO_WARM_UP,
	BUG_KILLS_COMMAND,
	BUG_POLLS,
	/* in clusters with data */
	BUG_OLD_COPY,
	BUG_SEAL,
	BUG_EMPTY,
	BUG_EPOCH,
	BUG_LOSER,
	BUG_APART,
	BUG_INCOMPLETE,
	BUG_NODE_RM,
	BUG_PRUNE,
	BUG_NEW_HOSTNAME,
	BUG_NEW_VOLUME,
	BUG_TWO_WRITERS,
	BUG_STOP_FIRST,
	BUG_MOVE_PHASE,
	BUG_JOB_TWICE,
	/* in clusters with standbys */
	BUG_FAILOVER,
	BUG_NO_LEASE,
	BUG_NO_WAIT,
	BUG_UNARMED,
	BUG_ANY_AGE,
	BUG_NO_TAIL,
	BUG_DEAD_DISK,
	BUG_NO_LAST_SYNC,
	BUG_NO_PAUSE,
	BUG_LEADER_ONLY,
	BUG_NO_EXTENSION,
	BUG_ANY_RECEIPT,
	BUG_NO_EXCUSE,
	BUG_SPREAD,
	/* in clusters with snapshots */
	BUG_REVERTED,
	BUG_SYNC_BACK,
	BUG_UNCOUNTED,
	BUG_OLD_STANDBY,
	/* in clusters with a schedule */
	BUG_DUE_TWICE,
	/* in clusters with backups */
	BUG_NO_STOP,
	BUG_HALF_RESTORED,
	BUG_BACKUP_PHASE,
	BUG_ANY_PLACE,
	BUG_ANY_CLAIM,
	BUG_NO_RECOVERY,
	BUG_NO_INQUIRY,
	BUG_SETTINGS_GO,
	BUG_NEVER_OLD,
	BUG_SLEEPS,
	BUG_NARROW_STEP,
	BUG_NARROW_ORDERS,
	/* in clusters that face the outside */
	BUG_NO_RENEWAL,
	BUG_NO_RETRY,
	BUG_NO_BACKOFF,
	BUG_EAGER_ORDER,
	BUG_NO_RELEASE,
	BUG_NO_PROBE,
	BUG_NO_WITNESS,
	BUG_ANY_ADDRESS,
	BUG_LAST_RECORD,
	BUG_NO_QUORUM,
	BUG_NO_FINDER,
	BUG_FALSE_ALARM,
	BUG_SENT_ONCE,
	BUG_NO_END,
	/* in clusters with rollouts */
	BUG_LATE_ORDER,
	BUG_NO_TRIAL,
	BUG_HOST_STEP,
	BUG_BOOT_UNSEEN,
	/* in clusters with restore points */
	BUG_DATA_ALONE,
	BUG_SPECS_ALONE,
	BUG_FILL_PHASE,
	BUG_POINT_PHASE,
	BUG_ANY_POINT_GOES,
	/* in clusters with drills */
	BUG_UNDONE,
	BUG_DRILL_PHASE,
	BUG_HALF_DRILL,
	/* in clusters whose folder becomes a volume */
	BUG_EARLY_CARRY,
	BUGS,
};
/* Declares the original, and begins the function that replaces it. */
#define WRAP(type, name, ...)                                                  \
	type __real_##name(__VA_ARGS__);                                       \
	type __wrap_##name(__VA_ARGS__);                                       \
	type __wrap_##name(__VA_ARGS__)
extern enum bug planted_bug;
/* the simulation whose nodes are stepped from now on */
void planted_world(struct world *w);
void planted_host(struct host *h);
struct host *planted_stepped(void);

/* Runs a seed. Returns why it has failed, or NULL. */
const char *sim_failure(uint64_t seed, bool trace);
/* Prints the name of each bug. */
void bugs_list(void);
/* Plants a bug, and returns whether it violates its invariant with this seed.
 * If not, or if seed is 0, it searches for another seed, unless trace is set.
 */
bool bugs_catch(const char *name, uint64_t seed, bool trace);

#endif
