/* looks.c - see looks.h. */
#include "core/node/volumes/looks.h"

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/node/node_impl.h"

#define SAVE_MAX_MS 300000
/* After a power cut of all hosts, a standby seems older by at most this part of
 * the loss that its failover may cause. */
#define MAX_LOSS_PART 4

/* clang-format off */
#define THIS struct last_look
LOCAL_TYPE(last_look, "Look",
	STRING(id, "ID", 1, 0),
	I64(synced_at, "SyncedAt", 2, 0),
	I64(looked_at, "LookedAt", 3, 0));
#undef THIS

#define THIS struct node_looks
LOCAL_TYPE(node_looks, "Looks",
	LIST(all, "All", 1, 0, last_look));
#undef THIS
/* clang-format on */

static struct last_look *
look_of(const struct node_looks *l, const char *id)
{
	for (uint32_t i = 0; i < l->all.count; i++)
		if (str_eq(l->all.v[i].id, id))
			return &l->all.v[i];
	return NULL;
}

void
looks_load(struct node *n, const void *p, size_t len)
{
	struct node_looks *l = &n->volumes.looks, stored;
	struct err ignored;

	if (model_unpack(&node_looks_type, p, len, &l->arena, &stored,
			 &ignored) == 0)
		l->all = stored.all;
}

void
looks_save(struct node *n)
{
	struct node_looks *l = &n->volumes.looks;
	owned(buf_fini) struct buf row = { 0 };

	if (!l->is_unsaved || !work_is_in_cluster(n))
		return;
	model_pack(&node_looks_type, l, &row);
	disk_identity(n, ROW_LOOKS, row.p, row.len);
	l->saved_ms = n->now.mono_ms;
	l->is_unsaved = false;
}

static uint64_t
save_interval_ms(const struct volume_orders *orders)
{
	uint64_t ms = SAVE_MAX_MS;

	for (uint32_t i = 0; i < orders->all.count; i++) {
		const struct volume_order *o = &orders->all.v[i];

		if (o->verb == VOLUME_STANDBY && o->max_loss_ms != 0)
			ms = min_u64(ms, o->max_loss_ms / MAX_LOSS_PART);
	}
	return ms;
}

void
looks_take(struct node *n, const struct volume_report *found, int64_t began_ns)
{
	struct node_looks *l = &n->volumes.looks;

	for (uint32_t i = 0; i < found->facts.count; i++) {
		const struct volume_fact *f = &found->facts.v[i];
		struct last_look *to = look_of(l, f->id);

		if (f->as_of <= 0 ||
		    volume_report_copy(&n->volumes.gate.report, COPY_STANDBY,
				       f->id, 0) == NULL)
			continue;
		if (to == NULL) {
			to = array_push(&l->all, &l->arena);
			to->id = arena_strdup(&l->arena, f->id);
		}
		to->synced_at = f->as_of;
		to->looked_at = began_ns;
		l->is_unsaved = true;
	}
	if (l->saved_ms + save_interval_ms(&n->volumes.gate.orders) <=
	    n->now.mono_ms)
		looks_save(n);
}

/* A fact that was not read from the disk again already has the look's time. */
void
looks_apply(struct node *n, struct volume_report *r)
{
	struct node_looks *l = &n->volumes.looks, old = *l;

	*l = (struct node_looks){ .saved_ms = old.saved_ms,
				  .is_unsaved = old.is_unsaved };
	for (uint32_t i = 0; i < r->facts.count; i++) {
		struct volume_fact *f = &r->facts.v[i];
		const struct last_look *had =
			f->role == COPY_STANDBY && f->complete
				? look_of(&old, f->id)
				: NULL;

		if (had == NULL ||
		    (f->as_of != had->synced_at && f->as_of != had->looked_at))
			continue;
		f->as_of = had->looked_at;
		model_copy(&last_look_type, had, &l->arena,
			   array_push(&l->all, &l->arena));
	}
	arena_fini(&old.arena);
}

bool
looks_update_fact(struct volume_report *r, const struct volume_order *o,
		  const struct volume_report *found)
{
	const struct volume_fact *had =
		volume_report_copy(r, COPY_STANDBY, o->id, 0);
	const struct volume_fact *now = NULL;

	/* A job's facts are not sorted. */
	for (uint32_t i = 0; i < found->facts.count; i++)
		if (str_eq(found->facts.v[i].id, o->id))
			now = &found->facts.v[i];
	if (now == NULL || now->as_of <= 0 || had == NULL || !had->complete ||
	    had->epoch != o->epoch)
		return false;
	r->facts.v[had - r->facts.v].as_of = now->as_of;
	r->facts.v[had - r->facts.v].lineage = now->lineage;
	return true;
}
