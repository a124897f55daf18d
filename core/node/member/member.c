/*
 * member.c - membership in a cluster: restored from disk at start, as a manager
 * or a worker; changes between the two; and becoming leader and losing
 * leadership. It begins in init.c and join.c and ends in
 * leave.c.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/rand.h"
#include "core/base/rhythm.h"
#include "core/base/str.h"
#include "core/node/member/member.h"
#include "core/node/needs.h"
#include "core/node/request/request.h"

/* A log's first entries: members and initial objects. */
#define BEGIN_ENTRIES 2

/* ---- start -------------------------------------------------------------- */

static const struct batch_row *
find_row(const struct stored *s, int table, const char *key)
{
	for (size_t i = 0; i < s->row_count; i++)
		if (s->rows[i].table == table &&
		    strcmp(s->rows[i].key, key) == 0)
			return &s->rows[i];
	return NULL;
}

static char *
row_text(const struct stored *s, const char *key, char *ret, size_t size)
{
	const struct batch_row *row = find_row(s, TABLE_IDENTITY, key);

	if (row == NULL || row->len >= size)
		return NULL;
	memcpy(ret, row->value, row->len);
	ret[row->len] = '\0';
	return ret;
}

/* The store is damaged or from another version: exits with the reason and
 * advice. */
static _Noreturn void
store_is_bad(const struct node *n, const char *why)
{
	struct err e;

	(void)err_set(&e, -EINVAL,
		      "the cluster's state in %s/state/data.mdb cannot be "
		      "used: %s; start the version of swarm that wrote it, or "
		      "start with an empty directory",
		      n->host.root_dir, why);
	fatal(e.msg);
}

static void
load_object(struct node *n, const struct batch_row *row)
{
	enum object_type type = (enum object_type)row->table;
	const struct object *head;
	void *object;
	struct err e;

	if (object_unpack(type, row->value, row->len, &object, &e) < 0) {
		(void)err_wrap(&e, -EINVAL, "%s %s", object_type_name(type),
			       row->key);
		store_is_bad(n, e.msg);
	}
	head = object;
	if (!str_eq(head->id, row->key) ||
	    state_get(n->state, type, head->id) != NULL) {
		(void)err_set(&e, -EINVAL, "%s %s is stored as %s",
			      object_type_name(type), head->id, row->key);
		store_is_bad(n, e.msg);
	}
	state_load(n->state, object);
}

static void
load_rows(struct node *n, const struct stored *stored)
{
	const struct batch_row *looks =
		find_row(stored, TABLE_IDENTITY, ROW_LOOKS);
	const struct batch_row *networks;
	struct err e;

	needs_load(n, stored);
	if (looks != NULL)
		looks_load(n, looks->value, looks->len);
	n->volumes.is_resumed =
		find_row(stored, TABLE_IDENTITY, ROW_NODE) != NULL;
	n->volumes.shutdown.is_stored =
		find_row(stored, TABLE_IDENTITY, ROW_SHUT_DOWN) != NULL;
	for (size_t i = 0; i < stored->row_count; i++) {
		const struct batch_row *row = &stored->rows[i];

		if (row->table >= TABLE_OBJECT_FIRST &&
		    row->table <= TABLE_OBJECT_LAST)
			load_object(n, row);
		if (row->table == TABLE_IDENTITY)
			features_load(n, row);
		if (row->table == TABLE_WORKER && !needs_is_mark(row) &&
		    agent_load(n->agent, row->key, row->value, row->len, &e) <
			    0)
			store_is_bad(n, e.msg);
	}
	networks = find_row(stored, TABLE_IDENTITY, ROW_NETWORKS);
	if (networks != NULL)
		network_cache_load(n, networks->value, networks->len);
}

/* Continues as the only member after the majority was lost. This takes a new
 * raft ID, since the lost members may come back and still count the old one as
 * theirs. */
static void
continue_alone(struct node *n)
{
	member_store_raft_id(n);
	claim_settle(n);
	raft_force_alone(n->raft, n->now.mono_ms);
}

/* A learner may have been removed while it was down, by entries that no member
 * sends it. So it asks to join again. */
static bool
is_learner(const struct node *n)
{
	return raft_is_member(n->raft, n->raft_id) &&
	       !raft_is_voter(n->raft, n->raft_id);
}

/* If the node was not a member yet, its raft has no members. */
static void
load_raft(struct node *n, const struct stored *stored, bool force)
{
	struct raft_start config = { .id = n->raft_id,
				     .hard = stored->hard,
				     .applied = stored->applied,
				     .entries = stored->entries,
				     .entry_count = stored->entry_count };
	const struct batch_row *members =
		find_row(stored, TABLE_IDENTITY, ROW_MEMBERS);
	struct err e;

	if (members != NULL && raft_members_unpack(members->value, members->len,
						   &config.members, &e) < 0)
		store_is_bad(n, e.msg);
	force = force && members != NULL && config.entry_count > 0 &&
		!claim_is_clone(n);
	if (force)
		n->raft_id = config.id = rand_next(&n->rand_state) | 1;
	if (raft_start_check(&config, &e) < 0)
		store_is_bad(n, e.msg);
	if (members != NULL && stored->applied >= BEGIN_ENTRIES &&
	    state_cluster(n->state) == NULL)
		store_is_bad(n, "the cluster object is missing");
	config.seed = rand_next(&n->rand_state);
	member_start_raft(n, &config);
	n->disk.applied = n->disk.applied_sent = n->disk.trimmed =
		stored->applied;
	if (force)
		continue_alone(n);
	else if (members == NULL || is_learner(n))
		consensus_join(n);
}

static void
load_manager(struct node *n, const struct stored *stored, bool force)
{
	char raft_id[24];

	if (row_text(stored, ROW_RAFT, raft_id, sizeof(raft_id)) == NULL ||
	    !str_to_u64(raft_id, &n->raft_id) || n->raft_id == 0)
		store_is_bad(n, "this node's raft ID is missing or malformed");
	n->state = state_new(rand_next(&n->rand_state));
	work_start(n);
	load_rows(n, stored);
	load_raft(n, stored, force);
	n->phase = NODE_MANAGER;
}

static void
load_worker(struct node *n, const struct stored *stored)
{
	const struct batch_row *gossip =
		find_row(stored, TABLE_IDENTITY, ROW_GOSSIP);

	work_start(n);
	load_rows(n, stored);
	n->phase = NODE_WORKER;
	if (identity_certificate(n)->manager)
		identity_renew(n);
	if (gossip != NULL)
		alive_load(n, gossip->value, gossip->len);
}

/* Continues to leave after a restart. */
static void
load_leaving(struct node *n, const struct stored *stored)
{
	n->state = state_new(rand_next(&n->rand_state));
	work_start(n);
	load_rows(n, stored);
	state_free(n->state);
	n->state = NULL;
	n->phase = NODE_LEAVING;
}

/* A node that gave in to a forced new cluster has no raft, but keeps its
 * manager's certificate for a while. */
static bool
has_raft(const struct stored *s)
{
	return find_row(s, TABLE_IDENTITY, ROW_RAFT) != NULL ||
	       find_row(s, TABLE_IDENTITY, ROW_MEMBERS) != NULL;
}

void
member_load(struct node *n, const struct stored *stored, bool force)
{
	char number[24];
	char place[CLAIM_PLACE_MAX], original[CLAIM_PLACE_MAX];
	struct err e;

	if (find_row(stored, TABLE_IDENTITY, ROW_NODE) == NULL)
		return; /* not in a cluster */
	if (row_text(stored, ROW_NODE, n->node_id, sizeof(n->node_id)) ==
		    NULL ||
	    strlen(n->node_id) != ID_LEN)
		store_is_bad(n, "this node's id is malformed");
	if (row_text(stored, ROW_CLUSTER, n->cluster_id,
		     sizeof(n->cluster_id)) == NULL ||
	    strlen(n->cluster_id) != ID_LEN)
		store_is_bad(n, "the cluster's id is malformed");
	if (row_text(stored, ROW_FORCES, number, sizeof(number)) != NULL)
		force_new_cluster_load(n, number);
	if (row_text(stored, ROW_PATH_MTU, number, sizeof(number)) != NULL)
		network_load_mtu(n, number);
	claim_load(n, row_text(stored, ROW_PLACE, place, sizeof(place)),
		   row_text(stored, ROW_CLONE, original, sizeof(original)));
	if (identity_load(n, stored, &e) < 0)
		store_is_bad(n, e.msg);
	if (find_row(stored, TABLE_IDENTITY, ROW_LEAVING) != NULL)
		load_leaving(n, stored);
	else if (identity_certificate(n)->manager && has_raft(stored))
		load_manager(n, stored, force);
	else
		load_worker(n, stored);
}

/* ---- promotion and demotion --------------------------------------------- */

void
member_store_raft_id(struct node *n)
{
	char text[24];

	snprintf(text, sizeof(text), "%llu", (unsigned long long)n->raft_id);
	disk_identity(n, ROW_RAFT, text, strlen(text));
}

void
member_start_raft(struct node *n, struct raft_start *config)
{
	config->election_ms = n->member.election_ms;
	config->heartbeat_ms = n->member.heartbeat_ms;
	config->phase_ms = rhythm_phase_ms(n->node_id);
	n->raft = raft_new(config, n->now.mono_ms);
}

/* Uses a new raft ID each time: an earlier one may have voted already. */
void
member_become_manager(struct node *n)
{
	struct raft_start config = { .seed = rand_next(&n->rand_state) };

	check(n->phase == NODE_WORKER && n->raft == NULL && n->state == NULL);
	n->raft_id = config.id = rand_next(&n->rand_state) | 1;
	member_store_raft_id(n);
	member_start_raft(n, &config);
	n->state = state_new(rand_next(&n->rand_state));
	n->phase = NODE_MANAGER;
	alive_reset(n);
	peers_close_all(n); /* other nodes treat them as a worker's links */
	identity_listen(n);
	consensus_join(n);
}

void
member_end_consensus(struct node *n)
{
	change_lost(n);
	controllers_free(n->controllers);
	n->controllers = NULL;
	dispatch_update_leadership(n);
	consensus_fini(n);
	n->member.joining = n->member.gone = false;
	n->member.gone_at_ms = 0;
	raft_free(n->raft);
	n->raft = NULL;
	state_free(n->state);
	n->state = NULL;
	watch_leave(n);
	alive_reset(n);
}

/* Deletes from the disk everything that only managers may know. */
static void
forget_raft(struct node *n)
{
	struct batch *b = disk_batch(n);

	batch_forget_log(b);
	batch_row_delete(b, TABLE_IDENTITY, ROW_RAFT);
	batch_row_delete(b, TABLE_IDENTITY, ROW_MEMBERS);
	n->disk.applied = n->disk.applied_sent = n->disk.trimmed = 0;
	n->raft_id = 0;
	/* Batches that are being written belong to the deleted raft. */
	for (uint32_t i = 0; i < n->disk.sent_count; i++)
		n->disk.sent[i].raft_seq = n->disk.sent[i].applied = 0;
}

void
member_become_worker(struct node *n)
{
	check(n->phase == NODE_MANAGER);
	member_end_consensus(n);
	forget_raft(n);
	identity_listen_stop(n);
	peers_close_all(n);
	n->phase = NODE_WORKER;
}

void
member_gone(struct node *n)
{
	if (leave_removed(n))
		return;
	n->member.gone = true;
	identity_renew(n);
}

/* ---- forced new cluster ------------------------------------------------- */

/* Answers with the node's ID, like `init`. */
static void
forced(struct node *n)
{
	struct buf body = { 0 };

	buf_printf(&body, "\"%s\"\n", n->node_id);
	effect_reply(n, n->force.request_id, 200, &body);
	buf_fini(&body);
	n->force.request_id = n->force.seq = 0;
	n->force.asked = false;
}

/* The client next prints the join command, which it reads from the tables.
 * Tables from a backup initially have another host's address. */
static bool
is_listed(const struct node *n)
{
	const struct node_object *self =
		state_get(n->state, OBJECT_NODE, n->node_id);

	return n->controllers != NULL &&
	       (self == NULL ||
		(self->raft_id == n->raft_id && !identity_has_moved(n, self)));
}

/* Returns true if nothing is being written or waits to be, so that memory and
 * disk are equal. */
static bool
is_quiet(const struct node *n)
{
	return n->disk.sent_count == 0 && !raft_has_write(n->raft) &&
	       (n->disk.filling == NULL || batch_is_empty(n->disk.filling));
}

static void
raft_again(struct node *n)
{
	struct raft_start config = { .applied = n->disk.applied,
				     .seed = rand_next(&n->rand_state),
				     .hard = { .term = raft_term(n->raft) },
				     .members = *raft_members(n->raft) };
	uint64_t last = raft_last_index(n->raft), first = last;
	struct raft_entry *v;
	struct raft *old = n->raft;

	while (first > 1 && raft_entry_at(old, first - 1) != NULL)
		first--;
	v = arena_array(&n->step.arena, last - first + 1, sizeof(*v));
	for (uint64_t i = first; i <= last; i++)
		v[i - first] = *raft_entry_at(old, i);
	config.entries = v;
	config.entry_count = last - first + 1;
	n->raft_id = config.id = rand_next(&n->rand_state) | 1;
	member_start_raft(n, &config);
	raft_free(old);
	continue_alone(n);
}

void
member_force_step(struct node *n)
{
	if (!n->force.asked)
		return;
	if (n->phase != NODE_MANAGER) {
		request_refuse(n, n->force.request_id);
		n->force.request_id = n->force.seq = 0;
		n->force.asked = false;
		return;
	}
	if (n->force.seq != 0) {
		if (n->disk.durable_seq >= n->force.seq && is_listed(n))
			forced(n);
		return;
	}
	if (!is_quiet(n))
		return;
	change_lost(n);
	controllers_free(n->controllers);
	n->controllers = NULL;
	consensus_fini(n);
	raft_again(n);
	n->force.seq = n->disk.seq;
}

void
member_force_waits(struct node *n)
{
	effect_disk_waits(n, n->force.request_id);
	n->force.request_id = 0;
}

bool
member_force(struct node *n, const struct request *r)
{
	struct control_env env = request_env(n);
	struct control_reply reply = { 0 };
	struct init_params params;
	struct addresses given;
	struct err e;
	bool force =
		control_init_read(&env, r, &n->step.arena, &params, &reply) &&
		params.force_new_cluster && !n->member.joining &&
		!n->force.asked && !n->member.removed;

	control_reply_fini(&reply);
	if (!force)
		return false;
	given = (struct addresses){ params.listen_addr, params.advertise_addr,
				    params.data_path_addr };
	if (n->disk.full) {
		effect_disk_full(n, r->id);
	} else if (identity_move(n, &given, &e) < 0) {
		effect_error(n, r->id, 400, "%s", e.msg);
	} else {
		n->force.asked = true;
		n->force.request_id = r->id;
	}
	return true;
}

void
member_forget(struct node *n)
{
	member_end_consensus(n);
	network_end(n);
	work_end(n);
	disk_forget(n);
	identity_forget(n);
	claim_forget(n);
	n->work.ports_dirty = true;
	work_send_ports(n);
	effect_add(n, EFFECT_WIPE);
}

/* ---- leadership --------------------------------------------------------- */

/* Returns true if this node has continued by force under a new raft ID. The
 * tables have the old ID until the leader's first change. */
static bool
was_forced(const struct node *n)
{
	const struct node_object *self =
		state_get(n->state, OBJECT_NODE, n->node_id);

	return self != NULL && self->raft_id != n->raft_id;
}

void
member_update_leadership(struct node *n)
{
	bool ready = n->raft != NULL && raft_is_ready(n->raft) &&
		     n->disk.applied == raft_commit(n->raft) &&
		     claim_lets_lead(n);

	if (!ready)
		migrate_reset(n);
	if (ready && n->controllers == NULL && migrate_step(n)) {
		n->controllers = controllers_new(n->state, &n->rand_state,
						 n->node_id, n->now);
		n->changes.dirty = n->roles.dirty = n->roles.replace_dirty =
			true;
		n->force.demote_others = was_forced(n);
		n->changes.ca_next_ms = 0;
		n->roles.take_overs = 0;
		n->receipts.old = 0;
		n->receipts.mark = n->disk.applied;
		n->receipts.mark_ms = n->now.mono_ms;
		roles_seen_all(n);
	}
	if (!ready && n->controllers != NULL) {
		controllers_free(n->controllers);
		n->controllers = NULL;
		change_lost(n);
	}
}

void
member_fini(struct node *n)
{
	controllers_free(n->controllers);
	n->controllers = NULL;
	raft_free(n->raft);
	n->raft = NULL;
	state_free(n->state);
	n->state = NULL;
}
