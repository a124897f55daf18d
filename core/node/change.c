/* change.c - proposes changes and applies them once they are committed. All
 * changes to the tables go through the raft log. */
#include <errno.h>

#include "core/api/receipt.h"
#include "core/api/state_backup.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/manager/ca.h"
#include "core/manager/runs/zones.h"
#include "core/manager/traffic.h"
#include "core/node/encryption.h"
#include "core/node/member/member.h"
#include "core/node/needs.h"
#include "core/node/request/request.h"

#define RETRY_FREE 3 /* consecutive failures before a delay */
#define RETRY_MS 500

_Static_assert(TX_BYTES_MAX == RAFT_ENTRY_MAX, "a transaction is one entry");

struct proposal *
proposal_new(enum proposal_kind kind)
{
	struct proposal *p = mem_new(sizeof(*p));

	p->kind = kind;
	list_init(&p->link);
	return p;
}

void
proposal_free(struct node *n, struct proposal *p)
{
	list_remove(&p->link);
	buf_fini(&p->body);
	mem_free(p->key);
	waiter_free(n, p->again);
	mem_free(p);
}

static int
propose_error(int r, size_t len, struct err *e)
{
	if (r == -EFBIG)
		return err_set(e, r,
			       "the change is %zu bytes, but the limit is %d",
			       len, RAFT_ENTRY_MAX);
	if (r == -ENOBUFS)
		return err_set(e, r,
			       "%d MiB of changes are waiting for the other "
			       "managers: try again later",
			       RAFT_OPEN_MAX >> 20);
	return err_set(e, r, "this node is not the leader");
}

int
change_propose(struct node *n, const struct tx *tx, struct proposal *p,
	       struct err *e)
{
	struct buf packed = { 0 };
	size_t len;
	int r;

	if (p->kind == PROPOSAL_REQUEST)
		needs_pack(n, tx, &packed);
	else
		tx_pack(tx, &packed);
	len = packed.len;
	r = raft_propose(n->raft, packed.p, len, &p->index, &p->term);
	buf_fini(&packed);
	if (r < 0)
		return propose_error(r, len, e);
	list_append(&n->changes.list, &p->link);
	n->changes.count++;
	if (p->kind == PROPOSAL_INTERNAL || p->kind == PROPOSAL_PART)
		n->changes.open++;
	return 0;
}

int
change_propose_own(struct node *n, struct tx *tx, struct err *e)
{
	struct proposal *p = proposal_new(PROPOSAL_INTERNAL);
	const int r = change_propose(n, tx, p, e);

	if (r < 0)
		proposal_free(n, p);
	tx_fini(tx);
	return r;
}

/* ---- the end of a proposal ---------------------------------------------- */

/* Finishes this node's own change, after its last part was applied or any part
 * failed. */
static void
own_done(struct node *n, bool applied)
{
	bool statuses = n->changes.own.statuses;

	tx_fini(&n->changes.own.tx);
	n->changes.own = (struct own_change){ 0 };
	if (statuses)
		dispatch_tx_done(n, applied);
}

static void
internal_done(struct node *n, const struct proposal *p, int result)
{
	const struct own_change *own = &n->changes.own;

	check(n->changes.open > 0);
	n->changes.open--;
	n->changes.dirty = true;
	if (p->kind == PROPOSAL_PART &&
	    (result != 0 || own->at == own->tx.count))
		own_done(n, result == 0);
	if (result == 0) {
		n->changes.failed = 0;
		n->changes.retry_ms = 0;
		return;
	}
	/* Conflicts are normal, but many in a row are not worth the disk
	 * writes. */
	if (++n->changes.failed > RETRY_FREE)
		n->changes.retry_ms = n->now.mono_ms + RETRY_MS;
}

/* Retries a request whose outcome is unknown or, if made is false, that had no
 * effect. If the outcome is unknown, only a request with a receipt is safe to
 * repeat. */
static void
request_lost(struct node *n, struct proposal *p, bool made)
{
	struct waiter *again = NULL;

	if (p->request_id == 0)
		return; /* the client disconnected */
	if (!made || p->key != NULL) {
		again = p->again;
		p->again = NULL;
	}
	request_again(n, p->request_id, again, made);
}

/* The controllers may have made a volume's series of backups just before. */
static bool
has_lost_race(const struct proposal *p, int result)
{
	return result == -ECANCELED || result == -ESTALE || result == -ENOENT ||
	       (result == -EEXIST && p->again != NULL &&
		p->again->request.op == OP_BACKUP_JOB_NEW);
}

static void
request_done(struct node *n, struct proposal *p, int result, const char *why)
{
	struct control_reply refused = { 0 };

	if (result == 0) {
		effect_reply(n, p->request_id, p->status, &p->body);
		return;
	}
	/* An object was changed or removed, so process the request again. A
	 * request that names that object, or an old version of its spec, is
	 * then refused. */
	if (has_lost_race(p, result)) {
		request_lost(n, p, false);
		return;
	}
	if (p->key != NULL && request_receipt(n, p->request_id, p->key))
		return; /* an identical request was executed first */
	control_refused(result, why, &refused);
	effect_reply(n, p->request_id, refused.status, &refused.body);
	control_reply_fini(&refused);
}

static void
proposal_done(struct node *n, struct proposal *p, int result, const char *why)
{
	n->changes.count--;
	if (p->kind == PROPOSAL_REQUEST)
		request_done(n, p, result, why);
	else if (p->kind == PROPOSAL_CALL)
		p->done(n, p->ctx, result, why);
	else
		internal_done(n, p, result);
	proposal_free(n, p);
}

static struct proposal *
first_proposal(struct node *n)
{
	if (list_empty(&n->changes.list))
		return NULL;
	return container_of(n->changes.list.next, struct proposal, link);
}

static void
end_proposal_of(struct node *n, const struct raft_entry *en, int result,
		const char *why)
{
	struct proposal *p = first_proposal(n);

	if (p == NULL || p->index != en->index)
		return;
	if (p->term != en->term)
		proposal_done(n, p, -ECANCELED,
			      "the change was overwritten by a new leader");
	else
		proposal_done(n, p, result, why);
}

/* Returns when the controllers have work to do. They wait while one of their
 * changes is pending, and for RETRY_MS after repeated failures. */
uint64_t
change_deadline(const struct node *n)
{
	uint64_t at;

	if (n->controllers == NULL || n->changes.open != 0)
		return UINT64_MAX;
	at = n->changes.ca_next_ms;
	if (!hold_is_on(n->state))
		at = min_u64(at, controllers_deadline(n->controllers));
	if (n->changes.dirty)
		at = 0;
	if (state_count(n->state, OBJECT_RECEIPT) > 0)
		at = min_u64(at, n->receipts.at_ms);
	return max_u64(at, n->changes.retry_ms);
}

void
change_init(struct node *n)
{
	list_init(&n->changes.list);
}

/* This node is no longer the leader, or is about to stop: the outcome of its
 * pending changes is unknown. */
void
change_lost(struct node *n)
{
	struct proposal *p;

	logs_lost(n);
	doctor_lost(n);
	encryption_lost(n);
	while ((p = first_proposal(n)) != NULL) {
		n->changes.count--;
		list_remove(&p->link);
		if (p->kind == PROPOSAL_REQUEST)
			request_lost(n, p, true);
		else if (p->kind == PROPOSAL_CALL)
			p->done(n, p->ctx, -EAGAIN,
				"this manager is no longer the leader");
		else
			n->changes.open--;
		proposal_free(n, p);
	}
	own_done(n, false);
	n->changes.failed = 0;
	n->changes.retry_ms = 0;
}

void
change_waits(struct node *n)
{
	list_each_of (struct proposal, p, &n->changes.list) {
		if (p->kind != PROPOSAL_REQUEST || p->request_id == 0)
			continue;
		effect_disk_waits(n, p->request_id);
		p->request_id = 0;
	}
}

void
change_forget(struct node *n, uint64_t request_id)
{
	list_each_of (struct proposal, p, &n->changes.list)
		if (p->request_id == request_id)
			p->request_id = 0;
}

/* ---- applying ----------------------------------------------------------- */

static void
remember_change(struct node *n, const struct change *c)
{
	const struct object *o = c->after != NULL ? c->after : c->before;
	struct buf packed = { 0 };

	if (c->after == NULL) {
		batch_row_delete(disk_batch_later(n), (int)c->type, o->id);
		return;
	}
	needs_note(n, o);
	object_pack(o, &packed);
	batch_row_put(disk_batch_later(n), (int)c->type, o->id, packed.p,
		      packed.len);
	buf_fini(&packed);
}

static void
spread_changes(struct node *n, const struct changes *changes)
{
	for (size_t i = 0; i < changes->count; i++)
		remember_change(n, &changes->v[i]);
	if (n->controllers != NULL)
		controllers_changed(n->controllers, changes, n->now);
	n->changes.dirty = true;
	for (size_t i = 0; i < changes->count; i++)
		if (changes->v[i].type == OBJECT_NODE) {
			n->roles.dirty = n->roles.replace_dirty = true;
			n->peers.listed = false;
		}
	dispatch_changes(n, changes);
	alive_changes(n, changes);
	watch_changes(n, changes);
	overview_changes(n, changes);
	journal_changes(n, changes);
}

static void
apply_data(struct node *n, const struct raft_entry *en)
{
	struct changes changes = { 0 };
	struct err e = { 0 };
	struct tx tx;
	int r = tx_unpack(en->data, en->len, &tx, &e);

	/* Its checksum was right, so a newer version wrote it, or this one has
	 * a bug. */
	if (r < 0)
		fatal("the raft log holds an entry that this version of swarm "
		      "cannot read; start the version that wrote it");
	r = state_apply(n->state, &tx, en->index, &changes, &e);
	if (r == 0)
		spread_changes(n, &changes);
	end_proposal_of(n, en, r, e.msg);
	changes_fini(&changes);
	tx_fini(&tx);
}

static void
apply_entry(struct node *n, const struct raft_entry *en)
{
	switch (en->kind) {
	case RAFT_NOOP:
		end_proposal_of(n, en, 0, "");
		break;
	case RAFT_CONFIG:
		batch_row_put(disk_batch_later(n), TABLE_IDENTITY, ROW_MEMBERS,
			      en->data, en->len);
		n->roles.dirty = true;
		break;
	case RAFT_DATA:
		apply_data(n, en);
		break;
	}
	n->disk.applied = en->index;
}

void
change_apply_committed(struct node *n)
{
	if (n->raft == NULL)
		return;
	while (n->disk.applied < raft_commit(n->raft)) {
		const struct raft_entry *en =
			raft_entry_at(n->raft, n->disk.applied + 1);

		check(en != NULL);
		apply_entry(n, en);
		raft_snapshot_at(n->raft, n->disk.applied);
	}
}

/* ---- changes by the controllers and of task statuses -------------------- */

static int
propose_ops(struct node *n, struct tx_op *ops, size_t count)
{
	struct proposal *p = proposal_new(PROPOSAL_PART);
	struct tx part = { .ops = ops,
			   .count = count,
			   .wall_ns = n->now.wall_ns };
	struct err e;
	int r = change_propose(n, &part, p, &e);

	if (r < 0)
		proposal_free(n, p);
	return r;
}

/*
 * Proposes the next part of the own change: as much as fits into one entry. If
 * objects are large, that is half as many operations, or half of that. A single
 * operation always fits, because the whole change of a request is smaller than
 * an entry.
 *
 * The next part follows once this one is applied. If it is refused, so is the
 * rest: that might stop a task without its replacement, or the reverse.
 */
static void
propose_part(struct node *n)
{
	struct own_change *own = &n->changes.own;
	size_t count;
	int r;

	do {
		count = min_u64(own->tx.count - own->at, own->most);
		r = propose_ops(n, own->tx.ops + own->at, count);
		own->most = r == -EFBIG ? count / 2 : own->most;
	} while (r == -EFBIG && count > 1);
	if (r == 0) {
		own->at += count;
		return;
	}
	/* The applied parts stay; the rest of the change is computed again. */
	n->changes.retry_ms = n->now.mono_ms + RETRY_MS;
	n->changes.dirty = true;
	own_done(n, false);
}

#define RECEIPT_KEEP_MS ((uint64_t)(RECEIPT_KEEP_NS / NS_PER_MS))

/* Deletes expired receipts. */
static void
prune_receipts(struct node *n, struct tx *tx)
{
	if (n->now.mono_ms < n->receipts.at_ms)
		return;
	if (n->now.mono_ms >= n->receipts.mark_ms + RECEIPT_KEEP_MS) {
		n->receipts.old = n->receipts.mark;
		n->receipts.mark = n->disk.applied;
		n->receipts.mark_ms = n->now.mono_ms;
	}
	receipt_prune(n->state, n->now, n->receipts.old, tx);
	n->receipts.at_ms = n->now.mono_ms + receipt_wait_ms(n->state);
}

static bool
controllers_are_due(const struct node *n)
{
	return n->changes.dirty || n->changes.ca_next_ms <= n->now.mono_ms ||
	       (!hold_is_on(n->state) &&
		controllers_are_due_at(n->controllers, n->now));
}

/* One kind of change at a time. */
static void
controllers_tx(struct node *n, struct tx *tx)
{
	n->changes.dirty = false;
	roles_tx(n, tx);
	if (tx->count == 0)
		replace_tx(n, tx);
	if (tx->count == 0)
		identity_self_tx(n, tx);
	if (tx->count == 0)
		ca_step(n->state, n->now, &n->changes.ca_next_ms, tx);
	if (tx->count > 0)
		n->changes.dirty = true;
	else if (!hold_is_on(n->state))
		controllers_step(n->controllers, n->now, tx);
}

/* Task statuses come first, because the controllers react to them. */
static void
next_change(struct node *n, struct own_change *ret)
{
	*ret = (struct own_change){ .most = CHUNK_OPS_MAX };
	if (dispatch_has_tx(n)) {
		dispatch_tx(n, &ret->tx);
		ret->statuses = ret->tx.count > 0;
		if (!ret->statuses)
			dispatch_tx_done(n, true);
	}
	if (ret->tx.count == 0 && controllers_are_due(n))
		controllers_tx(n, &ret->tx);
	if (ret->tx.count == 0)
		prune_receipts(n, &ret->tx);
	traffic_protect(n->state, &ret->tx);
}

void
change_send_calls(struct node *n)
{
	struct zone_file f = { 0 };
	struct call_order o = { &zone_call, .request = &f };

	if (n->controllers == NULL)
		return;
	while ((f.name = controllers_next_zone(n->controllers)) != NULL)
		effect_call(n, &o);
}

void
change_take_result(struct node *n, const struct call_result *r)
{
	features_take_result(n, r);
	if (n->controllers != NULL && r->kind == &zone_call)
		controllers_zone(n->controllers, r->record, n->now);
}

void
change_internal(struct node *n)
{
	struct own_change *own = &n->changes.own;

	if (n->controllers == NULL || n->changes.open > 0 ||
	    n->now.mono_ms < n->changes.retry_ms)
		return;
	if (own->tx.count == 0)
		next_change(n, own);
	if (own->tx.count > 0)
		propose_part(n);
}
