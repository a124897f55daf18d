/*
 * planted.c - functions that replace others through the linker (--wrap, see the
 * Makefile). Always: raft refuses proposals at times and keeps a short log, so
 * that snapshots are needed; and all of its messages are checked against the
 * disk. On request: deliberate bugs, to prove that the checks find them.
 */
#include <errno.h>

#include "core/agent/agent_impl.h"
#include "core/dispatcher/dispatcher_impl.h"
#include "core/manager/allocator/numbers.h"
#include "core/manager/controllers.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"
#include "core/raft/raft_impl.h"
#include "test/sim/sim.h"
#include "core/base/str.h"

/* Small enough that changes of the controllers need several entries, but above
 * the change of any request. */
#define ENTRY_MAX 6000
/* The object of a restored cluster is one operation, which cannot be split. */
#define RESTORED_ENTRY_MAX 8000

enum bug planted_bug;
static struct world *world;
static struct host *host; /* the host whose node is being stepped */

static const char *const names[BUGS] = {
	[BUG_NONE] = "none",
	[BUG_VOTE_SAID] = "a vote is said before it is on the disk",
	[BUG_VOTES_TWICE] = "two votes in one term",
	[BUG_OLD_TERM] = "an entry of an older term is counted",
	[BUG_SELF_ACK] = "a leader counts itself before its disk has it",
	[BUG_EARLY_ACK] = "one write that is done counts for those after it",
	[BUG_TWO_CHANGES] = "a change of members while another is open",
	[BUG_SNAPSHOT_ROWS] = "a snapshot is stored without its rows",
	[BUG_READ] = "a leader answers without asking whether it leads",
	[BUG_ORDER] = "a container is begun before it is remembered",
	[BUG_ADDRESS] = "an address is given twice",
	[BUG_ITEM] = "a node's view misses an item of a network",
	[BUG_PLUG] = "a container is started before its networks are there",
	[BUG_DRAIN] = "a task is stopped while nodes connect to it",
	[BUG_DETACH] = "a process is said to be off its network too early",
	[BUG_PULL] = "a pull fails, and no task hears of it",
	[BUG_TIDY] = "the secret of a running task is removed",
	[BUG_SPARE] = "the image of a running task is removed",
	[BUG_KEPT] = "a container that the managers do not know is deleted",
	[BUG_LAST_COPY] = "all nodes rely on each other's copy of an image",
	/* The check that finds one of these must begin with the same words. */
	[BUG_ANY_TOKEN] = "clones: the latest daemon gets the session",
	[BUG_CLONE_LEADS] = "clones: an only manager leads wherever it is",
	[BUG_NO_STANDBY] = "image first: the old task is stopped at once",
	[BUG_NEW_TURNS] = "cost: each update begins with all of its turns",
	[BUG_HEALS_BADLY] = "healing: an ended task gets the new version",
	[BUG_PREVIOUS] = "rollback: it goes to the previous spec",
	[BUG_LOST_NETWORK] = "networks: those of the fallback are deleted",
	[BUG_ANY_VERSION] = "depends_on: a task of any version will do",
	[BUG_OLD_PIN] = "same image: a forced update keeps the pin",
	[BUG_IMPATIENT] = "upgrade: any symptom rolls back, for good",
	[BUG_DOWNGRADES] = "database: a rollback downgrades it, for good",
	[BUG_OLD_COPY] = "rule 1: a node mounts whatever copy it has",
	[BUG_SEAL] = "rule 1: a copy is sealed or renamed under its task",
	[BUG_EMPTY] = "rule 2: any task goes on without its lost host",
	[BUG_FAILOVER] = "rule 3: a former copy stands in for a lost host",
	[BUG_EPOCH] = "rule 4: a move keeps the epoch",
	[BUG_LOSER] = "rule 5: a copy that has lost is deleted",
	[BUG_APART] = "rule 6: the volumes of a task move one by one",
	[BUG_INCOMPLETE] = "rule 6: a move does not wait for its last round",
	[BUG_NODE_RM] = "rule 7: any node can be removed",
	[BUG_PRUNE] = "rule 7: any volume without a container is pruned",
	[BUG_NEW_HOSTNAME] = "identity: each task gets a new host name",
	[BUG_NEW_VOLUME] = "identity: protection keeps no anonymous volume",
	[BUG_TWO_WRITERS] = "one writer: a task does not wait for the old one",
	[BUG_STOP_FIRST] = "drain: all tasks of the node are stopped at once",
	[BUG_MOVE_PHASE] = "transition: a move commits while its tasks run",
	[BUG_JOB_TWICE] = "job: a task of a silent node is replaced",
	[BUG_NO_LEASE] = "two hosts: a task starts without a lease",
	[BUG_NO_WAIT] = "two hosts: a takeover does not wait for the promise",
	[BUG_UNARMED] = "two hosts: a standby without a guard takes over",
	[BUG_ANY_AGE] = "max-loss: a standby of any age takes over",
	[BUG_NO_TAIL] =
		"max-loss: the writes during the last lease are not told",
	[BUG_DEAD_DISK] = "outage: a host with a dead disk is not lost",
	[BUG_NO_LAST_SYNC] = "last sync: a shutdown sends none",
	[BUG_NO_PAUSE] = "rule 6: a standby is made without a pause",
	[BUG_LEADER_ONLY] = "outage: a lease is renewed only under a leader",
	[BUG_NO_EXTENSION] = "outage: a shim does not extend a short lease",
	[BUG_ANY_RECEIPT] = "two hosts: a shim extends without a receipt",
	[BUG_NO_EXCUSE] = "calm: a busy host counts as dead",
	[BUG_SPREAD] = "rows: the volumes of a stack start on several hosts",
	[BUG_REVERTED] = "lineage: a task starts on a reverted copy",
	[BUG_SYNC_BACK] = "overwritten: a standby takes any sync",
	[BUG_UNCOUNTED] = "silence: writes do not advance the lineage",
	[BUG_OLD_STANDBY] = "silence: a standby of any age is no problem",
	[BUG_DUE_TWICE] = "schedule: a due time is not taken with its run",
	[BUG_NO_STOP] = "good backup: restic reads before the tasks stop",
	[BUG_HALF_RESTORED] = "good backup: a failed restore is put to use",
	[BUG_BACKUP_PHASE] = "transition: a backup omits its snapshot",
	[BUG_ANY_PLACE] = "good backup: any directory counts as the target",
	[BUG_ANY_CLAIM] = "one cluster: another cluster's claim is ignored",
	[BUG_NO_RECOVERY] = "recovery: no volume counts as lost",
	[BUG_NO_INQUIRY] =
		"outdated: the lineage of the latest backup is not read",
	[BUG_SETTINGS_GO] = "lapse: an update drops the settings that it omits",
	[BUG_NEVER_OLD] = "lapse: no backup is ever too old",
	[BUG_SLEEPS] = "waking: features miss the changes of tasks",
	[BUG_NARROW_STEP] = "waking: a report brings no volume into focus",
	[BUG_NARROW_ORDERS] = "waking: the orders miss what a report concerns",
	[BUG_NO_RENEWAL] = "certificates: none is renewed before it expires",
	[BUG_NO_RETRY] = "certificates: a failed order is not repeated",
	[BUG_NO_BACKOFF] = "limits: a refused order is repeated at once",
	[BUG_EAGER_ORDER] = "limits: a question about renewal is an order",
	[BUG_NO_RELEASE] = "addresses: a former holder keeps it",
	[BUG_NO_PROBE] = "one host: silence is enough to take over",
	[BUG_NO_FINDER] = "unlisted: missing replicas are no problem",
	[BUG_FALSE_ALARM] = "all well: a drained host counts as down",
	[BUG_SENT_ONCE] = "notified: a failed message is not repeated",
	[BUG_NO_END] = "notified: a new leader forgets the open problems",
	[BUG_LATE_ORDER] = "majority: it is checked only when a turn begins",
	[BUG_NO_TRIAL] =
		"installs: a program is installed as soon as it answers",
	[BUG_HOST_STEP] = "transition: an upgrade omits its trial",
	[BUG_BOOT_UNSEEN] =
		"one boot: a host does not notice that it has booted",
	[BUG_DATA_ALONE] = "specs: a return leaves them as they are",
	[BUG_SPECS_ALONE] = "files: a return leaves them as they are",
	[BUG_FILL_PHASE] = "transition: a fill omits its copy",
	[BUG_POINT_PHASE] = "transition: a deleted point is taken again",
	[BUG_EARLY_CARRY] = "rule 3: a folder is carried while tasks write",
	[BUG_ANY_POINT_GOES] = "kept: retention deletes a user's point",
	[BUG_UNDONE] = "undone: a restore forgets the rollback",
	[BUG_DRILL_PHASE] =
		"transition: a restore test checks before its start",
	[BUG_HALF_DRILL] = "drill: a volume without a backup is left out",
};

const char *
planted_name(enum bug b)
{
	return names[b];
}

void
planted_world(struct world *w)
{
	world = w;
}

void
planted_host(struct host *h)
{
	host = h;
}

struct host *
planted_stepped(void)
{
	return host;
}

static bool
is_planted(enum bug b)
{
	return planted_bug == b;
}

/* ---- always ------------------------------------------------------------- */

struct raft *__real_raft_new(const struct raft_start *config, uint64_t now_ms);
struct raft *__wrap_raft_new(const struct raft_start *config, uint64_t now_ms);
struct raft *
__wrap_raft_new(const struct raft_start *config, uint64_t now_ms)
{
	struct raft_start c = *config;

	c.slack = world->plan.slack;
	return __real_raft_new(&c, now_ms);
}

int __real_raft_propose(struct raft *r, const void *data, size_t len,
			uint64_t *ret_index, uint64_t *ret_term);
int __wrap_raft_propose(struct raft *r, const void *data, size_t len,
			uint64_t *ret_index, uint64_t *ret_term);
int
__wrap_raft_propose(struct raft *r, const void *data, size_t len,
		    uint64_t *ret_index, uint64_t *ret_term)
{
	const size_t max = world->backups != NULL && world->calm
				   ? RESTORED_ENTRY_MAX
				   : ENTRY_MAX;

	if (world->plan.refuse_large && chance(world, 10))
		return -ENOBUFS;
	/* One receiver with its notices may be larger, and so may a point, or
	 * the cluster with the DNS state of a hundred hosts. */
	if (world->plan.refuse_large && len > max &&
	    !sim_has(world, WITH_RECEIVERS) &&
	    !((sim_has(world, WITH_POINTS) || world->dns_zone != NULL) &&
	      world->calm))
		return -EFBIG;
	return __real_raft_propose(r, data, len, ret_index, ret_term);
}

bool __real_raft_msg_next(struct raft *r, struct raft_msg *ret);
bool __wrap_raft_msg_next(struct raft *r, struct raft_msg *ret);
bool
__wrap_raft_msg_next(struct raft *r, struct raft_msg *ret)
{
	if (!__real_raft_msg_next(r, ret))
		return false;
	raft_view_sent(host, ret);
	return true;
}

int __real_raft_read(struct raft *r, uint64_t *ret_seq);
int __wrap_raft_read(struct raft *r, uint64_t *ret_seq);
int
__wrap_raft_read(struct raft *r, uint64_t *ret_seq)
{
	int code = __real_raft_read(r, ret_seq);

	if (code == 0)
		raft_view_read(host, *ret_seq);
	return code;
}

void __real_raft_on_appended(struct raft *r, const struct raft_msg *m);
void __wrap_raft_on_appended(struct raft *r, const struct raft_msg *m);
void
__wrap_raft_on_appended(struct raft *r, const struct raft_msg *m)
{
	if (r->role == RAFT_LEADER && m->term == r->hard.term)
		raft_view_heard(host, m->from);
	__real_raft_on_appended(r, m);
}

/* Notes for which nodes the leader waits before tasks are stopped. */
void __real_dispatcher_drain_forget(struct dispatcher *d, struct worker *w);
void __wrap_dispatcher_drain_forget(struct dispatcher *d, struct worker *w);
void
__wrap_dispatcher_drain_forget(struct dispatcher *d, struct worker *w)
{
	check_unasked(world, w->id);
	__real_dispatcher_drain_forget(d, w);
}

void __real_dispatcher_liveness(struct dispatcher *d, const char *node_id,
				enum liveness l, struct now now);
void __wrap_dispatcher_liveness(struct dispatcher *d, const char *node_id,
				enum liveness l, struct now now);
void
__wrap_dispatcher_liveness(struct dispatcher *d, const char *node_id,
			   enum liveness l, struct now now)
{
	const struct worker *w = dispatcher_worker(d, node_id);

	if (w != NULL && (w->doubted || w->dead))
		check_unasked(world, node_id);
	__real_dispatcher_liveness(d, node_id, l, now);
}

/* ---- bugs: votes -------------------------------------------------------- */

void __real_raft_send_held(struct raft *r, const struct raft_msg *m);
void __wrap_raft_send_held(struct raft *r, const struct raft_msg *m);
void
__wrap_raft_send_held(struct raft *r, const struct raft_msg *m)
{
	if (is_planted(BUG_VOTE_SAID))
		raft_send(r, m);
	else
		__real_raft_send_held(r, m);
}

void __real_raft_on_vote(struct raft *r, const struct raft_msg *m);
void __wrap_raft_on_vote(struct raft *r, const struct raft_msg *m);
void
__wrap_raft_on_vote(struct raft *r, const struct raft_msg *m)
{
	if (is_planted(BUG_VOTES_TWICE) && !m->pre && r->role == RAFT_FOLLOWER)
		r->hard.vote = 0;
	__real_raft_on_vote(r, m);
}

/* ---- bugs: commits ------------------------------------------------------ */

static uint64_t counted; /* the last result of raft_quorum_match() */

uint64_t __real_raft_quorum_match(uint64_t *match, uint32_t count);
uint64_t __wrap_raft_quorum_match(uint64_t *match, uint32_t count);
uint64_t
__wrap_raft_quorum_match(uint64_t *match, uint32_t count)
{
	counted = __real_raft_quorum_match(match, count);
	return counted;
}

/* raft then asks for the term of that index. */
uint64_t __real_raft_log_term(const struct raft_log *l, uint64_t index);
uint64_t __wrap_raft_log_term(const struct raft_log *l, uint64_t index);
uint64_t
__wrap_raft_log_term(const struct raft_log *l, uint64_t index)
{
	const struct raft *r = container_of(l, const struct raft, log);

	if (is_planted(BUG_OLD_TERM) && index != 0 && index == counted &&
	    r->role == RAFT_LEADER && index > r->commit) {
		counted = 0;
		return r->hard.term;
	}
	return __real_raft_log_term(l, index);
}

void __real_raft_persisted(struct raft *r, uint64_t seq);
void __wrap_raft_persisted(struct raft *r, uint64_t seq);
void
__wrap_raft_persisted(struct raft *r, uint64_t seq)
{
	__real_raft_persisted(r,
			      is_planted(BUG_EARLY_ACK) ? r->write_seq : seq);
}

bool __real_raft_write_next(struct raft *r, struct raft_write *ret);
bool __wrap_raft_write_next(struct raft *r, struct raft_write *ret);
bool
__wrap_raft_write_next(struct raft *r, struct raft_write *ret)
{
	bool there = __real_raft_write_next(r, ret);

	if (there && is_planted(BUG_SELF_ACK) && r->role == RAFT_LEADER)
		__real_raft_persisted(r, ret->seq);
	return there;
}

/* Like the original, but without its conditions. */
static int
change_at_once(struct raft *r, enum raft_change change, uint64_t id,
	       uint64_t *ret_index, uint64_t *ret_term)
{
	uint8_t packed[RAFT_MEMBERS_PACKED_MAX];
	struct raft_members next;
	int code;

	if (r->role != RAFT_LEADER)
		return -EAGAIN;
	code = raft_members_change(&r->members, change, id, &next);
	if (code < 0)
		return code;
	raft_append_own(r, RAFT_CONFIG, packed,
			raft_members_pack(&next, packed));
	raft_use_members(r);
	*ret_index = raft_last_index(r);
	*ret_term = r->hard.term;
	return 0;
}

int __real_raft_propose_change(struct raft *r, enum raft_change change,
			       uint64_t id, uint64_t *ret_index,
			       uint64_t *ret_term);
int __wrap_raft_propose_change(struct raft *r, enum raft_change change,
			       uint64_t id, uint64_t *ret_index,
			       uint64_t *ret_term);
int
__wrap_raft_propose_change(struct raft *r, enum raft_change change, uint64_t id,
			   uint64_t *ret_index, uint64_t *ret_term)
{
	if (is_planted(BUG_TWO_CHANGES))
		return change_at_once(r, change, id, ret_index, ret_term);
	return __real_raft_propose_change(r, change, id, ret_index, ret_term);
}

/* ---- bugs: reads, rows, orders ------------------------------------------ */

bool __real_raft_read_next(struct raft *r, uint64_t *ret_seq,
			   uint64_t *ret_index);
bool __wrap_raft_read_next(struct raft *r, uint64_t *ret_seq,
			   uint64_t *ret_index);
bool
__wrap_raft_read_next(struct raft *r, uint64_t *ret_seq, uint64_t *ret_index)
{
	if (is_planted(BUG_READ))
		r->read_confirmed = r->read_seq;
	if (!__real_raft_read_next(r, ret_seq, ret_index))
		return false;
	raft_view_confirmed(host, *ret_seq);
	return true;
}

void __real_batch_row_put(struct batch *b, int table, const char *key,
			  const void *value, size_t len);
void __wrap_batch_row_put(struct batch *b, int table, const char *key,
			  const void *value, size_t len);
void
__wrap_batch_row_put(struct batch *b, int table, const char *key,
		     const void *value, size_t len)
{
	if (is_planted(BUG_SNAPSHOT_ROWS) && b->rows_replace &&
	    table == OBJECT_TASK)
		return;
	__real_batch_row_put(b, table, key, value, len);
}

void __real_effect_order(struct node *n, const struct runner_order *o);
void __wrap_effect_order(struct node *n, const struct runner_order *o);
void
__wrap_effect_order(struct node *n, const struct runner_order *o)
{
	if (is_planted(BUG_ORDER))
		n->work.row_seq = 0;
	__real_effect_order(n, o);
}

/* ---- bugs: networks ----------------------------------------------------- */

bool __real_numbers_next(const struct numbers *n, uint32_t after,
			 uint32_t *ret);
bool __wrap_numbers_next(const struct numbers *n, uint32_t after,
			 uint32_t *ret);
bool
__wrap_numbers_next(const struct numbers *n, uint32_t after, uint32_t *ret)
{
	bool found = __real_numbers_next(n, after, ret);

	if (found && is_planted(BUG_ADDRESS) && after % 8 == 7 &&
	    numbers_has(n, after))
		*ret = after;
	return found;
}

void __real_view_put(struct view *v, const struct net_item *i);
void __wrap_view_put(struct view *v, const struct net_item *i);
void
__wrap_view_put(struct view *v, const struct net_item *i)
{
	if (!is_planted(BUG_ITEM) || i->type != OBJECT_TASK || i->id[0] > 'b')
		__real_view_put(v, i);
}

bool __real_plug_is_done(const struct agent *a, struct local_task *lt,
			 const struct network_progress *progress);
bool __wrap_plug_is_done(const struct agent *a, struct local_task *lt,
			 const struct network_progress *progress);
bool
__wrap_plug_is_done(const struct agent *a, struct local_task *lt,
		    const struct network_progress *progress)
{
	return __real_plug_is_done(a, lt, progress) || is_planted(BUG_PLUG);
}

bool __real_plug_drains(const struct agent *a, const struct local_task *lt);
bool __wrap_plug_drains(const struct agent *a, const struct local_task *lt);
bool
__wrap_plug_drains(const struct agent *a, const struct local_task *lt)
{
	return __real_plug_drains(a, lt) && !is_planted(BUG_DRAIN);
}

bool __real_agent_has_ended(const struct agent *a, const char *task_id);
bool __wrap_agent_has_ended(const struct agent *a, const char *task_id);
bool
__wrap_agent_has_ended(const struct agent *a, const char *task_id)
{
	return __real_agent_has_ended(a, task_id) || is_planted(BUG_DETACH);
}

/* ---- bugs: secrets and images ------------------------------------------- */

void __real_agent_supplied(struct agent *a, const char *task_id,
			   const char *pull_error, struct now now);
void __wrap_agent_supplied(struct agent *a, const char *task_id,
			   const char *pull_error, struct now now);
void
__wrap_agent_supplied(struct agent *a, const char *task_id,
		      const char *pull_error, struct now now)
{
	if (!is_planted(BUG_PULL) || str_empty(pull_error))
		__real_agent_supplied(a, task_id, pull_error, now);
}

void __real_agent_contents(const struct agent *a, struct arena *arena,
			   struct strings *ret);
void __wrap_agent_contents(const struct agent *a, struct arena *arena,
			   struct strings *ret);
void
__wrap_agent_contents(const struct agent *a, struct arena *arena,
		      struct strings *ret)
{
	__real_agent_contents(a, arena, ret);
	ret->count -= is_planted(BUG_TIDY) && ret->count > 0;
}

void __real_node_images_used(const struct node *n, struct arena *a,
			     struct strings *ret);
void __wrap_node_images_used(const struct node *n, struct arena *a,
			     struct strings *ret);
void
__wrap_node_images_used(const struct node *n, struct arena *a,
			struct strings *ret)
{
	if (!is_planted(BUG_SPARE))
		__real_node_images_used(n, a, ret);
}

void __real_image_gc_elsewhere(const struct controllers *m, const char *node_id,
			       struct buf *ret);
void __wrap_image_gc_elsewhere(const struct controllers *m, const char *node_id,
			       struct buf *ret);
void
__wrap_image_gc_elsewhere(const struct controllers *m, const char *node_id,
			  struct buf *ret)
{
	uint64_t key = image_key(LOADED_IMAGE);

	__real_image_gc_elsewhere(m, node_id, ret);
	if (ret->len == 0 && is_planted(BUG_LAST_COPY))
		buf_put(ret, &key, sizeof(key));
}

/* ---- bugs: containers without a service --------------------------------- */

bool __real_kept_is_due(const struct local_task *lt);
bool __wrap_kept_is_due(const struct local_task *lt);
bool
__wrap_kept_is_due(const struct local_task *lt)
{
	return __real_kept_is_due(lt) && !is_planted(BUG_KEPT);
}
