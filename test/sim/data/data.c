/* data.c - the beginning and the end of a cluster with data, and of a disk. */
#include "test/sim/data/data.h"

#include "core/base/mem.h"
#include "core/base/str.h"

#define WRITE_MS 700 /* between two writes of a container */
#define AWAY_S 40
#define UPGRADE_S 30

static void
on_write(struct world *w, void *ctx, uint64_t arg)
{
	(void)ctx, (void)arg;
	for (int i = 0; i < w->host_count; i++)
		mounts_write(&w->hosts[i]);
	world_at(w, NULL, w->us + WRITE_MS * US_PER_MS, on_write, NULL, 0);
}

/* Returns NULL if the host has it already. */
static struct copy *
put_unknown(struct host *h, const char *name)
{
	if (copies_live(h, name) != NULL)
		return NULL;
	return copies_add(h, (struct volume_fact){ COPY_LIVE, .name = name });
}

/* A volume that is older than the cluster. A service has to find it, unless
 * another host has other data under the same name. */
static void
put_old_volume(struct world *w, const struct data_service *d)
{
	const char *name = services_source(w, d);
	struct trail *l;
	struct copy *c;

	if (name == NULL || name[0] == '/')
		return;
	l = rules_trail(w, name, 0);
	c = put_unknown(&w->hosts[dice(w, (uint64_t)w->host_count)], name);
	if (c == NULL || dice(w, 4) == 0)
		return;
	copies_write(w, c);
	l->known = l->lineage == 0;
	l->lineage = c->files.lineage;
}

static void
choose_services(struct data *d, const struct data_service *like)
{
	for (size_t i = 0; i < data_service_count; i++)
		if (data_services[i].group == like->group ||
		    (data_services[i].group < RELATED_GROUP &&
		     like->group < RELATED_GROUP &&
		     str_eq(data_services[i].sources[0], like->sources[0])))
			d->groups |= 1u << data_services[i].group;
}

static void
on_upgrade(struct world *w, void *ctx, uint64_t arg)
{
	struct host *h = ctx;

	(void)arg;
	if (w->calm && w->us < UPGRADE_S * US_PER_S) {
		world_at(w, NULL, w->us + US_PER_S, on_upgrade, h, 0);
		return; /* the cluster still forms */
	}
	world_trace(w, "%s is upgraded", h->name);
	h->old = false;
	host_crash(h);
	host_start_later(h, dice(w, 1000));
}

/* The managers start with the previous release, and are upgraded one by one. */
static void
begin_old(struct world *w)
{
	for (int i = 0; i < w->plan.managers; i++) {
		w->hosts[i].old = true;
		world_at(w, NULL, w->us + dice(w, UPGRADE_S * US_PER_S),
			 on_upgrade, &w->hosts[i], 0);
	}
}

void
data_init(struct world *w)
{
	struct data *d = w->data = mem_new(sizeof(*d));

	(void)array_push(&d->lineages, &d->arena); /* 0 means empty */
	for (uint64_t i = 1 + dice(w, 3); i > 0; i--)
		choose_services(d, services_any(w));
	for (int i = 0; i < w->host_count; i++) {
		list_init(&d->hosts[i].jobs);
		if (dice(w, 4) != 0)
			(void)put_unknown(&w->hosts[i], DATA_FOLDER);
	}
	if (w->original == NULL && dice(w, 6) == 0)
		begin_old(w);
	for (uint64_t i = dice(w, 2) * dice(w, 5); i > 0 && w->original == NULL;
	     i--)
		put_old_volume(w, services_some(w));
	if (sim_has(w, WITH_SNAPSHOTS))
		snapshots_start(w);
	dead_disks_init(w);
	on_write(w, NULL, 0);
}

void
data_fini(struct world *w)
{
	if (w->data == NULL)
		return;
	for (int i = 0; i < w->host_count; i++)
		jobs_fini(&w->hosts[i]);
	arena_fini(&w->data->arena);
	mem_free(w->data);
}

bool
data_has_service(const struct world *w, const char *name)
{
	const struct data_service *d = services_find(name);

	return w->data != NULL && d != NULL && d->habit != HABIT_GLOBAL;
}

void
data_daemon_started(struct host *h)
{
	if (h->w->data != NULL)
		jobs_notify(h);
}

void
data_daemon_died(struct host *h)
{
	if (h->w->data != NULL)
		jobs_fini(h);
}

static void
on_return(struct world *w, void *ctx, uint64_t inode)
{
	struct copy *c = copies_get(ctx, inode);

	if (c == NULL || copies_live(ctx, c->fact.name) != NULL)
		return;
	world_trace(w, "%s: disk: %s is back", ((struct host *)ctx)->name,
		    c->fact.name);
	c->fact.role = COPY_LIVE;
	jobs_notify(ctx);
}

/* A volume may be on a file system that is mounted late. One that no manager
 * has named yet cannot be missed: see swarm-volume(8). */
void
data_host_died(struct host *h)
{
	struct world *w = h->w;
	struct copy *c;

	if (w->data == NULL || data_of(h)->copies.count == 0 || !chance(w, 6))
		return;
	c = &data_of(h)->copies.v[dice(w, data_of(h)->copies.count)];
	if (c->fact.role != COPY_LIVE || str_empty(c->fact.id))
		return;
	world_trace(w, "%s: disk: %s is away", h->name, c->fact.name);
	c->fact.role = 0;
	world_at(w, NULL, w->us + dice(w, AWAY_S * US_PER_S), on_return, h,
		 c->inode);
}

void
data_disk_lost(struct host *h)
{
	struct data *d = h->w->data;

	while (d != NULL && data_of(h)->copies.count > 0) {
		*array_push(&d->lost, &d->arena) =
			data_of(h)->copies.v[0].files;
		copies_remove(h, &data_of(h)->copies.v[0]);
	}
}
