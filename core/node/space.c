/*
 * space.c - what a node does when its disk fills. The store has a reserve
 * (store/store.h), so the node can keep writing. To make the reserve last, the
 * leader places no task on the node, and a leader with a full disk hands over
 * the leadership, or else accepts only changes that add nothing.
 */
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/disk_space.h"
#include "core/node/node_impl.h"

#define COLLECT_MS 60000
/* A handover that fails blocks changes for an election timeout. */
#define HAND_OVER_MS 10000
#define GROWTH_MAX 4096 /* bytes by which an object may grow */

void
space_measured(struct node *n, const struct disk_space *disk)
{
	unsigned percent = disk_percent_used(disk);
	bool grew = percent > disk_percent_used(&n->host.usage.disk);

	n->host.usage.disk = *disk;
	n->space.measured = disk_level_next(n->space.measured, disk);
	if (!grew && n->now.mono_ms < n->space.collect_ms)
		return;
	n->space.collect_ms = n->now.mono_ms + COLLECT_MS;
	n->host.disk_used = percent;
	session_disk_used(n);
}

enum disk_level
space_level(const struct node *n)
{
	return n->disk.full || n->space.reserve_short ? DISK_FULL
						      : n->space.measured;
}

const char *
space_text(struct node *n)
{
	struct disk_space d = n->host.usage.disk;
	char free[TIME_TEXT_MAX], total[TIME_TEXT_MAX];

	size_human(d.free_bytes, free);
	size_human(d.total_bytes, total);
	d.free_inodes = d.total_inodes;
	if (disk_level_next(n->space.measured, &d) == n->space.measured)
		return arena_printf(&n->step.arena, "%s of %s are free", free,
				    total);
	return arena_printf(&n->step.arena, "%llu of %llu inodes are free",
			    (unsigned long long)n->host.usage.disk.free_inodes,
			    (unsigned long long)d.total_inodes);
}

/* ---- changes that add nothing -------------------------------------------- */

static size_t
packed_len(const void *object)
{
	owned(buf_fini) struct buf packed = { 0 };

	object_pack(object, &packed);
	return packed.len;
}

static bool
makes_tasks(const struct service_spec *was, const struct service_spec *now)
{
	enum mode mode = mode_of(now);

	if (mode_is_job(mode) ||
	    !model_equal(&task_spec_type, &was->task, &now->task) ||
	    !endpoint_spec_same(was->endpoint, now->endpoint))
		return true;
	return mode == MODE_REPLICATED &&
	       service_replicas(now) > service_replicas(was);
}

/* A service's old spec becomes its previous spec, which is not counted.
 * Otherwise a large service could not be scaled down. */
static bool
adds(const struct state *s, const struct tx_op *op)
{
	const struct object *now = op->object, *was;

	/* Audit pages and history entries have their own limits, and are also
	 * written by removals. */
	if (now == NULL || op->type == OBJECT_AUDIT || op->type == OBJECT_ENTRY)
		return false;
	was = state_get(s, op->type, now->id);
	if (was == NULL)
		return true;
	if (op->type != OBJECT_SERVICE)
		return packed_len(now) > packed_len(was) + GROWTH_MAX;
	return packed_len(now) > 2 * packed_len(was) + GROWTH_MAX ||
	       makes_tasks(&container_of(was, struct service, head)->spec,
			   &container_of(now, struct service, head)->spec);
}

void
space_refuse(struct node *n, uint64_t request_id)
{
	effect_error(n, request_id, 503,
		     "the disk that holds %s on %s is full: nothing can be "
		     "added until there is space; \"swarm df\" on that host "
		     "shows what could be removed",
		     n->host.root_dir,
		     str_or(n->host.description.hostname, n->node_id));
}

bool
space_refuses(struct node *n, uint64_t request_id, const struct tx *tx)
{
	if (n->disk.full) {
		effect_disk_full(n, request_id);
		return true;
	}
	for (size_t i = 0; space_level(n) == DISK_FULL && i < tx->count; i++) {
		if (adds(n->state, &tx->ops[i])) {
			space_refuse(n, request_id);
			return true;
		}
	}
	return false;
}

/* ---- the part ------------------------------------------------------------ */

/* Returns the raft ID of a manager that answers and has space, or 0. */
static uint64_t
find_successor(const struct node *n)
{
	state_each (struct node_object, o, n->state, OBJECT_NODE) {
		struct raft_peer_status peer;

		if (o->raft_id != 0 && o->status.disk != DISK_FULL &&
		    o->status.state == NODE_READY &&
		    o->spec.role == ROLE_MANAGER &&
		    raft_peer_status(n->raft, o->raft_id, &peer) == 0 &&
		    peer.active && !peer.learner)
			return o->raft_id;
	}
	return 0;
}

/* Waits until the tables say that this node is full, so that a successor whose
 * disk is also full does not hand the leadership back. */
static void
hand_over(struct node *n)
{
	const struct node_object *self =
		state_get(n->state, OBJECT_NODE, n->node_id);
	uint64_t successor;

	if (self == NULL || self->status.disk != DISK_FULL ||
	    n->now.mono_ms < n->space.hand_over_ms)
		return;
	successor = find_successor(n);
	if (successor != 0 && raft_transfer(n->raft, successor) == 0)
		n->space.hand_over_ms = n->now.mono_ms + HAND_OVER_MS;
}

static void
log_level(struct node *n, enum disk_level level)
{
	const char *root = n->host.root_dir;

	if (level == DISK_FULL)
		journal_say(
			n, true,
			"the disk that holds %s is full, so this node gets no "
			"new tasks: \"swarm df\" shows what uses the space",
			root);
	else if (level == DISK_NEARLY_FULL)
		journal_say(n, true,
			    "the disk that holds %s is nearly full: %s", root,
			    space_text(n));
	if (level != DISK_FULL && n->space.logged == DISK_FULL)
		journal_say(n, false, "the disk that holds %s has space again",
			    root);
	n->space.logged = level;
}

void
space_step(struct node *n)
{
	enum disk_level level = space_level(n);

	if (level != n->space.logged)
		log_level(n, level);
	if (level == DISK_FULL && !n->disk.full && n->controllers != NULL)
		hand_over(n);
}
