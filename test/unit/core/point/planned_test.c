/* planned_test.c - where a stack's volumes start, and how they leave a node for
 * a drain, a reboot, a shutdown or a full disk. */
#include "core/api/volume/volume.h"
#include "core/model/rollout.h"
#include "core/model/status.h"
#include "core/rollout/advance_impl.h"
#include "core/rollout/rollouts.h"
#include "test/unit/core/point/shop.h"

#define FAILS_OVER PROTECTED ",\"swarm.on-loss\":\"standby\""
#define SITE(labels)                                                           \
	STACK("site", SERVICE("site", "db", "rows", labels, "1") "," SERVICE(  \
			      "site", "web", "files", labels, "1"))

static const char *
home(struct shop *s, const char *name)
{
	return arena_strdup(&s->arena, shop_volume(s, name)->node_id);
}

static const char *
standby(struct shop *s, const char *name)
{
	const struct volume_object *o = shop_volume(s, name);

	EQ(o->standbys.count, 1);
	return arena_strdup(&s->arena, o->standbys.v[0].node_id);
}

/* Returns the node of both volumes. */
static const char *
open_site(struct shop *s, const char *stack)
{
	shop_open(s);
	shop_do(s, "POST /stacks/site/deploy", stack);
	EQ_STR(home(s, "rows"), home(s, "files"));
	EQ_STR(standby(s, "rows"), standby(s, "files"));
	return home(s, "rows");
}

static void
set_node(struct shop *s, const char *id, int availability, int maintenance)
{
	struct node_object *n = ct_node(&s->c, id);

	n->spec.availability = availability;
	n->keeps_volumes = maintenance == NODE_REBOOTS;
	n->maintenance = maintenance;
	ct_node_put(&s->c, n);
}

static void
announce(struct shop *s, const char *id, bool shuts_down)
{
	feature_take_report(
		s->c.controllers, &rollout_feature, id,
		&(struct upkeep_reports){ .shuts_down = shuts_down },
		s->c.now.mono_ms);
	ct_settle(&s->c);
}

static int
answer_for(struct shop *s, const char *id)
{
	const struct upkeep_orders *o = rollout_feature.part->orders_for(
		&(struct feature_node){ .arena = &s->arena,
					.state = s->c.state,
					.controllers = s->c.controllers },
		id);

	return o != NULL ? o->shutdown : 0;
}

static const struct volume_move *
move_of(struct shop *s, const char *name)
{
	const struct volume_move *found = NULL;

	state_each (struct volume_move, m, s->c.state, OBJECT_MOVE)
		if (move_item_of(m, shop_volume(s, name)->head.id) != NULL &&
		    (found == NULL || m->head.made > found->head.made))
			found = m;
	return found;
}

static const struct task *
task_of(struct shop *s, const char *service)
{
	return claim_task(s->c.state,
			  state_named(s->c.state, OBJECT_SERVICE, service), 1);
}

T(only_replicated_volumes_start_on_one_node)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, "POST /stacks/site/deploy", SITE(""));
	OK(!str_eq(home(&s, "rows"), home(&s, "files")));
}

/* Many programs generate their configuration with "compose run". */
T(a_one_off_task_creates_its_volume_beside_those_of_its_stack)
{
	owned(shop_close) struct shop s;
	uint32_t count = 0;

	shop_open(&s);
	shop_do(&s, "POST /tasks/create?one-off=true",
		"{\"Name\":\"shop_web\",\"Labels\":{\"" STACK_LABEL
		"\":\"shop\"},\"TaskTemplate\":{\"ContainerSpec\":{"
		"\"Image\":\"x\",\"Mounts\":[{\"Type\":\"volume\","
		"\"Source\":\"files\",\"Target\":\"/data\"}]}}}");
	state_each (struct task, t, s.c.state, OBJECT_TASK) {
		if (!task_is_one_off(t))
			continue;
		EQ_STR(t->node_id, home(&s, "shop_data"));
		count++;
	}
	EQ(count, 1);
}

static void
deploy_beside(const char *unused)
{
	owned(shop_close) struct shop s;
	const char *busiest;

	shop_open(&s);
	busiest = home(&s, "shop_data");
	shop_do(&s, "POST /stacks/old/deploy",
		arena_printf(&s.arena,
			     STACK("old", SERVICE("old", "web", "%s", "", "1")),
			     unused));
	shop_do(&s,
		arena_printf(&s.arena, "POST /swarm/volumes/move?name=%s&to=%s",
			     unused, busiest),
		NULL);
	shop_do(&s, "DELETE /services/old_web", NULL);
	shop_do(&s, "POST /stacks/site/deploy", SITE(PROTECTED));
	EQ_STR(home(&s, "files"), busiest);
	EQ_STR(home(&s, "rows"), busiest);
}

/* The order in which the services are placed must not matter. */
T(new_volumes_join_one_that_no_service_has_used_yet)
{
	deploy_beside("files");
	deploy_beside("rows");
}

T(the_summary_suggests_to_gather_a_stack_that_was_parted)
{
	owned(shop_close) struct shop s;

	(void)open_site(&s, SITE(PROTECTED));
	EQ(shop_ask(&s, "GET /stacks/site/risks", NULL), 200);
	OK(strstr(s.answer, "gather") == NULL);
	shop_do(&s,
		arena_printf(&s.arena,
			     "POST /swarm/volumes/move?name=rows&to=%s",
			     standby(&s, "rows")),
		NULL);
	EQ(shop_ask(&s, "GET /stacks/site/risks", NULL), 200);
	OK(strstr(s.answer, "swarm stack gather site") != NULL);
	EQ(shop_ask(&s, "GET /stacks/other/risks?gather=true", NULL), 404);
}

T(a_drain_moves_a_stack_as_a_whole_and_keeps_the_copies_for_its_return)
{
	owned(shop_close) struct shop s;
	const char *from = open_site(&s, SITE(PROTECTED));
	const char *to = standby(&s, "rows");

	set_node(&s, from, NODE_DRAIN, 0);
	shop_run(&s);
	EQ_STR(home(&s, "rows"), to);
	OK(move_of(&s, "rows") == move_of(&s, "files"));
	OK(!str_eq(standby(&s, "rows"), from));
	OK(shop_copy(shop_host(&s, from), COPY_FORMER,
		     shop_volume(&s, "rows")->head.id, 0) != NULL);
}

T(a_reboot_switches_to_the_standby_and_makes_no_new_copy)
{
	owned(shop_close) struct shop s;
	const char *from = open_site(&s, SITE(PROTECTED));
	const char *to = standby(&s, "rows");

	set_node(&s, to, NODE_DRAIN, NODE_REBOOTS);
	shop_run(&s);
	EQ_STR(standby(&s, "rows"), to);
	set_node(&s, to, NODE_ACTIVE, 0);
	set_node(&s, from, NODE_DRAIN, NODE_REBOOTS);
	shop_run(&s);
	EQ_STR(task_of(&s, "site_db")->node_id, to);
	EQ(move_of(&s, "rows")->items.count, 2);
	EQ(shop_volume(&s, "rows")->news.cause, MOVE_FOR_REBOOT);
	EQ_STR(standby(&s, "rows"), from);
}

static void
reboot_and_return(struct shop *s, const char *id)
{
	struct node_object *n = ct_node(&s->c, id);

	control_note_slots(s->c.state, n);
	ct_node_put(&s->c, n);
	set_node(s, id, NODE_DRAIN, NODE_REBOOTS);
	shop_run(s);
	OK(!str_eq(home(s, "rows"), id));
	n = ct_node(&s->c, id);
	n->brings_back = true;
	n->spec.availability = NODE_ACTIVE;
	n->keeps_volumes = false;
	n->maintenance = 0;
	ct_node_put(&s->c, n);
	shop_run(s);
}

T(after_a_reboot_volumes_return_only_from_a_node_with_other_data)
{
	owned(shop_close) struct shop s;
	const char *first, *second;

	first = open_site(&s, SITE(PROTECTED));
	second = standby(&s, "rows");
	if (!str_eq(home(&s, "shop_data"), first))
		shop_do(&s,
			arena_printf(
				&s.arena,
				"POST /swarm/volumes/move?name=shop_data&to=%s",
				first),
			NULL);
	shop_do(&s, "POST /stacks/shop/stop", NULL);
	reboot_and_return(&s, first);
	EQ_STR(home(&s, "rows"), second);
	EQ_STR(standby(&s, "rows"), first);
	reboot_and_return(&s, second);
	EQ_STR(home(&s, "rows"), second);
	EQ_STR(home(&s, "files"), second);
}

T(a_reboot_spreads_stacks_that_were_on_one_node)
{
	owned(shop_close) struct shop s;
	const char *first = open_site(&s, SITE(PROTECTED));
	const char *names[] = { "shop_data", "blog_data", "wiki_data" };
	size_t back;

	shop_do(&s, "POST /stacks/blog/deploy",
		STACK("blog",
		      SERVICE("blog", "db", "blog_data", PROTECTED, "1")));
	shop_do(&s, "POST /stacks/wiki/deploy",
		STACK("wiki",
		      SERVICE("wiki", "db", "wiki_data", PROTECTED, "1")));
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (!str_eq(home(&s, names[i]), first))
			shop_do(&s,
				arena_printf(
					&s.arena,
					"POST "
					"/swarm/volumes/move?name=%s&to=%s",
					names[i], first),
				NULL);
	reboot_and_return(&s, first);
	shop_run(&s);
	EQ_STR(home(&s, "rows"), home(&s, "files"));
	back = str_eq(home(&s, "rows"), first);
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		back += str_eq(home(&s, names[i]), first);
	OK(back >= 1);
	OK(back <= 2);
}

T(a_node_reboots_after_its_standby)
{
	owned(shop_close) struct shop s;
	const char *from = open_site(&s, SITE(PROTECTED));
	struct rollout_host h = { .node_id = standby(&s, "rows"),
				  .step = HOST_READY };
	const struct rollout r = { .hosts = { &h, 1 } };

	OK(reboot_awaits_standby(s.c.state, &r, from));
	h.step = HOST_DONE;
	OK(!reboot_awaits_standby(s.c.state, &r, from));
}

T(without_a_usable_standby_a_reboot_leaves_the_volumes)
{
	owned(shop_close) struct shop s;
	const char *from = open_site(&s, SITE(PROTECTED));

	shop_lose(&s, standby(&s, "rows"));
	set_node(&s, from, NODE_DRAIN, NODE_REBOOTS);
	shop_run(&s);
	EQ_STR(home(&s, "rows"), from);
	OK(task_of(&s, "site_db")->status.state < TASK_ASSIGNED);
}

T(a_shutdown_switches_only_volumes_with_automatic_failover)
{
	for (int fails_over = 0; fails_over < 2; fails_over++) {
		owned(shop_close) struct shop s;
		const char *from = open_site(&s, fails_over ? SITE(FAILS_OVER)
							    : SITE(PROTECTED));
		const char *task =
			arena_strdup(&s.arena, task_of(&s, "site_db")->head.id);

		announce(&s, from, true);
		if (fails_over)
			EQ(answer_for(&s, from), SHUTDOWN_WAIT);
		shop_run(&s);
		EQ(answer_for(&s, from), SHUTDOWN_PROCEED);
		EQ(str_eq(home(&s, "files"), from), !fails_over);
		EQ(str_eq(task_of(&s, "site_db")->head.id, task), !fails_over);
		EQ(task_of(&s, "site_db")->status.state, TASK_RUNNING);
		announce(&s, from, false);
		EQ(answer_for(&s, from), 0);
		EQ(((const struct node_object *)state_get(s.c.state,
							  OBJECT_NODE, from))
			   ->maintenance,
		   0);
	}
}

T(a_shutdown_keeps_the_source_of_a_volume_that_is_too_large_to_check)
{
	owned(shop_close) struct shop s;
	const char *from = open_site(&s, SITE(FAILS_OVER));
	const char *id =
		arena_strdup(&s.arena, shop_volume(&s, "rows")->head.id);
	struct shop_host *target = shop_host(&s, standby(&s, "rows"));

	shop_copy(shop_host(&s, from), COPY_LIVE, id, 0)->size_bytes =
		(struct opt_u64){ true, UINT64_C(50) << 30 };
	shop_round(&s);
	announce(&s, from, true);
	while (str_eq(home(&s, "rows"), from) && s.c.now.mono_ms < 3600000) {
		shop_round(&s);
		for (uint32_t i = 0; i < target->orders.all.count; i++) {
			const struct volume_order *o = &target->orders.all.v[i];

			if (o->verb == VOLUME_STANDBY && str_eq(o->id, id))
				EQ(o->last, !str_empty(o->move));
		}
	}
	OK(move_of(&s, "rows")->skips_check);
	OK(shop_volume(&s, "rows")->copies.v[0].was_synced);
	OK(!shop_volume(&s, "rows")->copies.v[0].superseded);
}

static void
set_disk(struct shop *s, const char *id, enum disk_level level)
{
	struct node_object *n = ct_node(&s->c, id);

	n->status.disk = level;
	ct_node_put(&s->c, n);
}

T(a_full_disk_moves_volumes_with_automatic_failover_to_one_with_space)
{
	for (int fails_over = 0; fails_over < 2; fails_over++) {
		owned(shop_close) struct shop s;
		const char *from = open_site(&s, fails_over ? SITE(FAILS_OVER)
							    : SITE(PROTECTED));
		const char *to = standby(&s, "rows");

		for (int i = 0; i < HOSTS; i++)
			set_disk(&s, s.hosts[i].id, DISK_NEARLY_FULL);
		set_disk(&s, from, DISK_FULL);
		shop_run(&s);
		EQ_STR(home(&s, "rows"), from);
		set_disk(&s, to, DISK_FINE);
		shop_run(&s);
		EQ_STR(home(&s, "rows"), fails_over ? to : from);
		EQ(shop_volume(&s, "files")->news.cause,
		   fails_over ? MOVE_FOR_SPACE : 0);
	}
}

T(a_move_stops_a_service_before_the_one_that_it_depends_on)
{
	owned(shop_close) struct shop s;
	const char *from = open_site(&s, SITE(PROTECTED));
	struct service *web = object_clone(
		state_named(s.c.state, OBJECT_SERVICE, "site_web"));

	web->spec.labels =
		kvs_with(&web->spec.labels, object_arena(web),
			 STACK_DEPENDS_LABEL, "db:service_started:false");
	ct_put(&s.c, web, TX_ANY);
	s.holds_stops = true;
	set_node(&s, from, NODE_DRAIN, 0);
	shop_round(&s);
	shop_round(&s);
	EQ(move_of(&s, "rows")->phase, MOVE_STOPPING);
	OK(task_of(&s, "site_web")->status.state < TASK_ASSIGNED);
	EQ(task_of(&s, "site_db")->status.state, TASK_RUNNING);
	EQ_STR(task_of(&s, "site_db")->node_id, from);
}

static const struct backup_job *
job_of(struct shop *s, const char *volume)
{
	const struct backup_job *found = NULL;

	state_each (struct backup_job, j, s->c.state, OBJECT_BACKUP_JOB)
		if (j->verb == BACKUP_SAVE && str_eq(j->of.name, volume) &&
		    (found == NULL || j->head.made > found->head.made))
			found = j;
	return found;
}

T(a_move_repeats_a_backup_and_that_of_its_partner)
{
	owned(shop_close) struct shop s;
	const char *to, *id;
	int64_t moved_at;

	(void)open_site(&s, SITE(PROTECTED));
	to = standby(&s, "rows");
	EQ(shop_ask(&s, "POST /backups/jobs",
		    "{\"Verb\":\"backup\",\"Volume\":\"rows\"}") < 300,
	   true);
	s.held_job = id = arena_strdup(&s.arena, job_of(&s, "rows")->head.id);
	shop_run(&s);
	EQ(job_of(&s, "rows")->phase, BACKUP_RESTIC);
	EQ(job_of(&s, "files")->phase, BACKUP_ENDED);
	moved_at = s.c.now.wall_ns;
	shop_do(&s,
		arena_printf(&s.arena,
			     "POST /swarm/volumes/move?name=rows&to=%s", to),
		NULL);
	s.held_job = NULL;
	shop_run(&s);
	EQ_STR(job_of(&s, "rows")->head.id, id);
	EQ_STR(job_of(&s, "rows")->node_id, to);
	for (int i = 0; i < 2; i++) {
		const struct backup_job *j =
			job_of(&s, i == 0 ? "rows" : "files");

		EQ(j->phase, BACKUP_ENDED);
		EQ_STR(str_or(j->err, ""), "");
		OK(j->started_at > moved_at);
	}
}

T(a_backup_waits_for_a_host_that_has_shut_down)
{
	owned(shop_close) struct shop s;
	const char *from, *id;

	shop_open(&s);
	from = home(&s, "shop_data");
	EQ(shop_ask(&s, "POST /backups/jobs", SAVE) < 300, true);
	s.held_job = id =
		arena_strdup(&s.arena, job_of(&s, "shop_data")->head.id);
	shop_run(&s);
	announce(&s, from, true);
	shop_run(&s);
	EQ(job_of(&s, "shop_data")->phase, BACKUP_QUEUED);
	s.held_job = NULL;
	announce(&s, from, false);
	shop_run(&s);
	EQ_STR(job_of(&s, "shop_data")->head.id, id);
	EQ(job_of(&s, "shop_data")->phase, BACKUP_ENDED);
	EQ_STR(str_or(job_of(&s, "shop_data")->err, ""), "");
}

T(a_rollback_restores_only_the_chosen_volumes)
{
	owned(shop_close) struct shop s;
	uint64_t epoch;

	(void)open_site(&s, SITE(PROTECTED));
	shop_do(&s, "POST /stacks/site/points", NULL);
	epoch = shop_volume(&s, "files")->epoch;
	EQ(shop_ask(&s, "POST /stacks/site/restore?to=1.1&data-of=rows,row",
		    NULL),
	   404);
	shop_do(&s, "POST /stacks/site/restore?to=1.1&data-of=rows", NULL);
	OK(shop_volume(&s, "rows")->back_epoch != 0);
	EQ(shop_volume(&s, "files")->epoch, epoch);
}

T(no_rollback_gives_a_volume_of_an_unprotected_stack_two_writers)
{
	owned(shop_close) struct shop s;
	const char *from, *to;

	shop_open(&s);
	shop_do(&s, "POST /stacks/site/deploy", SITE(""));
	shop_do(&s, "POST /stacks/site/points", NULL);
	from = home(&s, "rows");
	to = home(&s, "files");
	shop_do(&s,
		arena_printf(&s.arena,
			     "POST /swarm/volumes/move?name=rows&to=%s", to),
		NULL);
	OK(!str_eq(home(&s, "rows"), from));
	shop_lose(&s, to);
	EQ(shop_ask(&s, "POST /stacks/site/restore?to=1.1&data-of=rows", NULL),
	   409);
	OK(strstr(s.answer, "cannot be stopped") != NULL);
}
