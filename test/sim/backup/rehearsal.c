/* rehearsal.c - restores the cluster on a spare host that cannot reach it,
 * while it lives. Afterwards that host joins it, with its volumes. */
#include <stdio.h>

#include "core/base/str.h"
#include "test/sim/backup/backup.h"
#include "test/sim/backup/hooks.h"

#define TURNS 4
#define TURN_S 5

/* Both worlds have one history of files. */
static void
enter(struct world *to, const struct world *from)
{
	to->data->lineages = from->data->lineages;
	planted_world(to);
}

static void
begin(struct world *spare, struct world *w)
{
	*spare = (struct world){
		.seed = w->seed,
		.rnd = dice(w, UINT64_MAX),
		.features = WITH_DATA | WITH_BACKUPS,
		.us = w->us,
		.plan = { .managers = 1, .latency_us = 100, .subnet_bits = 24 },
		.calm = true,
		.skipped_ns = w->skipped_ns,
		.original = w,
		.is_restored = true,
		.recovers = true,
		.next_key = w->next_key,
		.trace = w->trace
	};
	sim_populate(spare);
	snprintf(spare->hosts[0].name, sizeof(spare->hosts[0].name), "h%d",
		 w->host_count);
	snprintf(spare->hosts[0].ip, sizeof(spare->hosts[0].ip), "10.9.0.1");
	enter(spare, w);
}

static void
back_up_state(struct world *w)
{
	if (!w->failed && admin_leader(w) != NULL)
		(void)ask(
			admin_leader(w),
			&(struct question){ OP_BACKUP_JOB_NEW,
					    .body = "{\"Verb\":\"backup\"}" });
}

/* The user tries backups in both, and may set the real target once more. */
static void
run_both(struct world *spare, struct world *w)
{
	for (int i = 0; i < TURNS && !spare->failed && !w->failed; i++) {
		enter(w, spare);
		if (i % 2 == 1)
			back_up_state(w);
		world_run(w, spare->us);
		enter(spare, w);
		if (i == 2 && dice(spare, 2) == 0)
			(void)backup_ask(
				spare->hosts,
				(struct question){
					OP_TARGET_SET,
					.body = backup_target_body(spare) });
		if (i % 2 == 1)
			back_up_state(spare);
		world_run(spare, spare->us + TURN_S * US_PER_S);
	}
}

static void
join(struct world *w, const struct data_host *disk)
{
	struct host *h = sim_add_host(w);

	world_trace(w, "%s joins after its rehearsal", h->name);
	list_init(&data_of(h)->jobs);
	for (uint32_t i = 0; i < disk->copies.count; i++) {
		struct copy *c = copies_add(h, disk->copies.v[i].fact);

		c->files = disk->copies.v[i].files;
		model_copy(&volume_fact_type, &disk->copies.v[i].fact,
			   &w->data->arena, &c->fact);
	}
}

/* The list may have grown in the other world's arena. */
static void
take_history(struct data *to, const struct data *from)
{
	to->lineages.v = NULL;
	to->lineages.count = 0;
	for (uint32_t i = 0; i < from->lineages.count; i++)
		*array_push(&to->lineages, &to->arena) = from->lineages.v[i];
}

bool
backup_try_rehearsal(struct world *w)
{
	const bool new_identity = dice(w, 2) == 0;
	struct world spare;

	if (!restore_is_possible(w))
		return false;
	world_trace(w, "a rehearsal begins, with %s identity",
		    new_identity ? "a new" : "the same");
	begin(&spare, w);
	restore_cluster(spare.hosts, new_identity);
	restore_resume(spare.hosts);
	run_both(&spare, w);
	planted_world(w);
	take_history(w->data, spare.data);
	if (spare.failed)
		world_fail(w, "%s (in a rehearsal)", spare.reason);
	world_mix(w, &spare.hash, sizeof(spare.hash));
	join(w, data_of(spare.hosts));
	sim_end(&spare);
	back_up_state(w); /* to learn of a claim that came last */
	backup_await_jobs(w);
	return !w->failed;
}
