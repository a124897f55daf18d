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
	 * the cluster with the DNS state of a hundred hosts, or the deployment
	 * of a graph. */
	if (world->plan.refuse_large && len > max &&
	    !sim_has(world, WITH_RECEIVERS) && world->graph == NULL &&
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
	const uint64_t vote = r->hard.vote;

	if (is_planted(BUG_VOTES_TWICE) && !m->pre && r->role == RAFT_FOLLOWER)
		r->hard.vote = 0;
	/* Pre-votes make rival candidates very rare, so provoke them. */
	if (is_planted(BUG_VOTES_TWICE) && m->pre && r->role == RAFT_FOLLOWER &&
	    !raft_hears_leader(r) && chance(world, 2))
		r->election_due_ms = r->now_ms;
	__real_raft_on_vote(r, m);
	/* After a refusal, the vote must match the disk again. Otherwise the
	 * member would hold back its answers forever. */
	if (r->hard.vote == 0)
		r->hard.vote = vote;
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
