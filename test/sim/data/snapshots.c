/*
 * snapshots.c - the disk with a host's volumes is reverted to a snapshot, or
 * its volumes are cloned to another host.
 */
#include "core/base/str.h"
#include "core/manager/homes/source.h"
#include "test/sim/data/data.h"

#define EVERY_S 12 /* at most, between two deeds */
#define BOOT_S 8

void
snapshots_take(struct host *h)
{
	struct data_host *d = data_of(h);

	world_trace(h->w, "%s: disk: a snapshot is taken", h->name);
	d->snapshot.count = 0;
	for (uint32_t i = 0; i < d->copies.count; i++)
		if (d->copies.v[i].fact.role != 0)
			*array_add(&d->snapshot, &h->w->data->arena) =
				d->copies.v[i];
}

static void
put(struct host *h, const struct copy *like)
{
	struct copy *c = copies_add(h, like->fact);
	const uint64_t inode = c->inode;

	*c = *like;
	c->inode = inode;
	c->is_outdated = lineages_is_missing_known(h->w, c);
}

void
snapshots_go_back(struct host *h)
{
	struct data_host *d = data_of(h);

	host_die(h);
	world_trace(h->w, "%s: disk: it is set back", h->name);
	for (uint32_t i = 0; i < d->copies.count; i++)
		rules_turns(h->w, d->copies.v[i].fact.name)->is_reverted = true;
	data_disk_lost(h);
	for (uint32_t i = 0; i < d->snapshot.count; i++) {
		put(h, &d->snapshot.v[i]);
		rules_turns(h->w, d->snapshot.v[i].fact.name)->is_reverted =
			true;
	}
}

/* As if h were a clone that has joined as a node of its own. */
static void
clone_volumes(const struct host *from, struct host *h)
{
	const struct data_host *d = data_of(from);

	host_die(h);
	if (data_of(h)->had_volumes)
		return; /* a task has made one in the last moment */
	world_trace(h->w, "%s: disk: it is a clone of %s", h->name, from->name);
	data_of(h)->is_clone = true;
	for (uint32_t i = 0; i < d->snapshot.count; i++)
		if (!source_is_path(str_or(d->snapshot.v[i].fact.name, "")))
			put(h, &d->snapshot.v[i]);
	for (uint32_t i = 0; i < data_of(h)->copies.count; i++)
		data_of(h)->copies.v[i].is_clone = true;
}

static void
on_boot(struct world *w, void *ctx, uint64_t arg)
{
	(void)w, (void)arg;
	host_power_on(ctx);
}

static void
act(struct world *w, struct host *h, const struct host *other)
{
	if (!data_of(h)->had_volumes && data_of(other)->snapshot.count > 0)
		clone_volumes(other, h);
	else if (data_of(h)->snapshot.count > 0 && dice(w, 3) != 0)
		snapshots_go_back(h);
	else
		snapshots_take(h);
	if (h->off)
		world_at(w, NULL, w->us + dice(w, BOOT_S * US_PER_S), on_boot,
			 h, 0);
}

static void
on_turn(struct world *w, void *ctx, uint64_t arg)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->host_count)];

	(void)ctx, (void)arg;
	if (!w->calm && !h->off)
		act(w, h, &w->hosts[dice(w, (uint64_t)w->host_count)]);
	snapshots_start(w);
}

void
snapshots_start(struct world *w)
{
	world_at(w, NULL, w->us + dice(w, EVERY_S * US_PER_S), on_turn, NULL,
		 0);
}
