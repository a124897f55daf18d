/* revive.c - makes the tables of a restored cluster; see state_backup.h. */
#include "core/api/state_backup.h"
#include "core/api/isolation.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/ca.h"
#include "core/manager/feature.h"
#include "core/manager/node_grace.h"
#include "core/manager/traffic.h"
#include "core/model/drill.h"
#include "core/model/floating.h"
#include "core/model/lineage.h"
#include "core/model/reason/reason.h"
#include "core/model/system_image.h"
#include "core/model/volumes.h"

/* No cluster averages as many entries in a second, or more than one term. So
 * numbers that are taken from the clock are above all that nodes and clients
 * have seen, also after an earlier restore of the same backup. */
#define ENTRIES_PER_S 10000

static const void *
find_put(const struct tx *tx, enum object_type type)
{
	for (size_t i = 0; i < tx->count; i++)
		if (tx->ops[i].type == type)
			return tx->ops[i].object;
	unreachable();
}

/* It has the settings of old, and the ID and the keys of fresh. */
static struct cluster *
rehearsal_of(const struct cluster *old, const struct cluster *fresh)
{
	struct cluster *c = object_clone(fresh);
	struct arena *a = object_arena(c);

	model_copy(&cluster_spec_type, &old->spec, a, &c->spec);
	model_copy(&ca_config_type, &fresh->spec.ca, a,
		   &c->spec.ca); /* as its root */
	c->default_addr_pool = strings_copy(&old->default_addr_pool, a);
	c->is_rehearsal = true;
	c->subnet_size = old->subnet_size;
	c->data_path_port = old->data_path_port;
	c->unlock_key = (struct bytes){ arena_dup(a, old->unlock_key.p,
						  old->unlock_key.len),
					old->unlock_key.len };
	feature_each (f, rehearse)
		(*f)->rehearse(old, c);
	return c;
}

/* A former manager keeps its address, as after a forced cluster. */
static void
put_lost(const struct node_object *old, enum backup_identity identity,
	 struct tx *tx)
{
	struct node_object *n = object_clone(old);

	n->spec.role = n->role = ROLE_WORKER;
	n->spec_version = old->head.version.index;
	n->raft_id = 0;
	if (n->status.state != NODE_DOWN) {
		n->status.state = NODE_DOWN;
		n->status.message = NODE_GRACE_SILENT;
		n->status.reason = reason_name(REASON_NODE_SILENT);
		n->down_since = tx->wall_ns;
	}
	if (identity == BACKUP_REHEARSAL) {
		n->manager_addr = n->data_addr = n->status.addr = NULL;
		n->gossip_port = 0;
	}
	tx_put(tx, n, TX_ANY);
}

static void
delete_all(const struct state *s, enum object_type type, struct tx *tx)
{
	struct object_span all = state_all(s, type);

	for (size_t i = 0; i < all.count; i++)
		tx_delete(tx, type, ((const struct object *)all.v[i])->id,
			  TX_ANY);
}

static void
drop_for_features(const struct state *s, enum backup_identity identity,
		  struct tx *tx)
{
	uint64_t types = 0;

	for (size_t i = 0; i < feature_count; i++) {
		types |= feature_rows[i]->restore_drops;
		if (identity == BACKUP_REHEARSAL)
			types |= feature_rows[i]->rehearsal_drops;
	}
	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++)
		if (types & TYPE_BIT(t))
			delete_all(s, (enum object_type)t, tx);
}

/* The homes may have dropped these guards since. */
static void
disarm_standbys(const struct state *s, struct tx *tx)
{
	state_each (struct volume_object, volume, s, OBJECT_VOLUME) {
		struct volume_object *o;

		if (!volume_has_standby(volume))
			continue;
		o = object_clone(volume);
		for (uint32_t k = 0; k < o->standbys.count; k++)
			o->standbys.v[k].armed = false;
		tx_put(tx, o, TX_ANY);
	}
}

/* A hook may have moved an address since the backup, so it has to run again. */
static void
reassign_addresses(const struct state *s, struct tx *tx)
{
	state_each (struct floating, f, s, OBJECT_ADDRESS) {
		struct floating *to;

		if (f->spec.hook == NULL || !str_empty(f->move_to))
			continue;
		to = object_clone(f);
		to->move_to = to->holder;
		tx_put(tx, to, TX_ANY);
	}
}

/* The drills' jobs and hosts are gone, which says nothing about the quality of
 * the backups. */
static void
interrupt_drills(const struct state *s, struct tx *tx)
{
	state_each (struct drill, d, s, OBJECT_DRILL) {
		struct drill *to;

		if (d->phase >= DRILL_REMOVING)
			continue;
		to = object_clone(d);
		to->phase = DRILL_REMOVING;
		to->err = "the cluster was restored before it ended";
		to->reason = reason_name(REASON_INTERRUPTED);
		to->task_id = NULL;
		tx_put(tx, to, TX_ANY);
	}
}

/* A node may have a later version, in which its proxy has been retired. */
static void
renew_system_tasks(const struct state *s, uint64_t version, struct tx *tx)
{
	state_each (struct task, t, s, OBJECT_TASK) {
		struct task *to;

		if (str_empty(t->system))
			continue;
		to = object_clone(t);
		to->spec_version = max_u64(t->spec_version, version);
		tx_put(tx, to, TX_ANY);
	}
}

int
backup_revive(struct backup *b, const struct tx *fresh,
	      enum backup_identity identity, struct err *e)
{
	owned(tx_fini) struct tx tx = { .wall_ns = fresh->wall_ns };
	owned(changes_fini) struct changes changes = { 0 };
	const struct cluster *old = state_cluster(b->state);
	uint64_t now_s = (uint64_t)(tx.wall_ns / NS_PER_S);
	struct cluster *c;

	check(tx.wall_ns > 0);
	if (identity == BACKUP_REHEARSAL) {
		c = rehearsal_of(old, find_put(fresh, OBJECT_CLUSTER));
		delete_all(b->state, OBJECT_CLUSTER, &tx);
	} else {
		c = object_clone(old);
		c->forces = max_u64(old->forces + 1, now_s);
		ca_replace_tokens(c, find_put(fresh, OBJECT_CLUSTER));
	}
	drop_for_features(b->state, identity, &tx);
	system_images_reset(c);
	c->former_incarnation = cluster_incarnation(old);
	c->incarnation = lineage_id_of(
		((const struct object *)find_put(fresh, OBJECT_NODE))->id);
	c->held_since = tx.wall_ns;
	c->backup_at = b->head.created_at;
	c->restored_to = b->restore_to == RESTORE_TO_STATE ? c->backup_at
							   : b->restore_to;
	tx_put(&tx, c, TX_ANY);
	disarm_standbys(b->state, &tx);
	if (identity != BACKUP_REHEARSAL)
		reassign_addresses(b->state, &tx);
	else
		isolation_rehearse(b->state, &tx);
	interrupt_drills(b->state, &tx);
	renew_system_tasks(b->state, now_s * ENTRIES_PER_S, &tx);
	state_each (struct node_object, n, b->state, OBJECT_NODE)
		put_lost(n, identity, &tx);
	tx_put(&tx, object_clone(find_put(fresh, OBJECT_NODE)), TX_ABSENT);
	traffic_protect(b->state, &tx);
	b->head.index = max_u64(b->head.index + 1, now_s * ENTRIES_PER_S);
	b->head.term = max_u64(b->head.term + 1, now_s);
	return state_apply(b->state, &tx, b->head.index, &changes, e);
}
