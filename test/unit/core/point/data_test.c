/* data_test.c - what depends on a copy, and what the cluster says about data.
 */
#include "test/unit/core/point/shop.h"

#define ROLLBACK "POST /stacks/shop/restore?to=1.1"
#define RESTORE_NAMED                                                          \
	"{\"Verb\":\"restore\",\"Volume\":\"shop_data\",\"Snapshot\":"         \
	"\"abcd\"}"
#define DRILL "POST /stacks/shop/drill"
#define WITH_UPLOADS(labels)                                                   \
	STACK("shop",                                                          \
	      SHOP_DB("1") "," SERVICE("shop", "web", "shop_up", labels, "1"))
#define BACKED_UP "\"swarm.backup\":\"@yearly\""
#define BLOG_PART(name, volume) SERVICE("blog", name, volume, BACKED_UP, "1")
#define BLOG                                                                   \
	STACK("blog",                                                          \
	      BLOG_PART("db", "blog_data") "," BLOG_PART("web", "blog_up"))
#define SAYS(s, part)                                                          \
	EQ_STR(strstr((s)->answer, part) != NULL ? (part) : (s)->answer, part)

static const struct backup_series *
series_of(const struct shop *s, const char *name)
{
	return series_of_volume(s->c.state, shop_volume(s, name));
}

T(a_rollback_spares_the_volume_of_another_stack)
{
	owned(shop_close) struct shop s;
	uint64_t epoch;

	shop_open(&s);
	shop_do(&s, "POST /stacks/reports/deploy",
		STACK("reports",
		      SERVICE("reports", "web", "shop_data", "", "1")));
	shop_do(&s, "POST /stacks/reports/points", NULL);
	epoch = shop_volume(&s, "shop_data")->epoch;
	shop_do(&s, "POST /stacks/reports/restore?to=1.1", NULL);
	SAYS(&s, "it belongs to stack shop, and shop_db uses it");
	EQ(shop_volume(&s, "shop_data")->epoch, epoch);
	EQ(shop_ask(&s, ROLLBACK, NULL), 409);
	SAYS(&s, "reports_web is not part of this stack");
	shop_do(&s, ROLLBACK "&accept=others:reports_web", NULL);
	OK(shop_volume(&s, "shop_data")->epoch > epoch);
}

T(the_copy_that_undoes_a_rollback_is_only_removed_with_its_point)
{
	owned(shop_close) struct shop s;
	const struct volume_object *o;
	const char *which, *home;
	uint64_t epoch;

	shop_open(&s);
	epoch = shop_volume(&s, "shop_data")->epoch;
	shop_do(&s, ROLLBACK, NULL);
	home = shop_host(&s, shop_volume(&s, "shop_data")->node_id)->id;
	which = arena_printf(&s.arena, "name=shop_data&on=%s&epoch=%llu", home,
			     (unsigned long long)epoch);
	EQ(shop_ask(&s, "GET /swarm/volumes", NULL), 200);
	SAYS(&s, "\"Stack\":\"shop\",\"Point\":\"1.2\"");
	EQ(shop_ask(&s,
		    arena_printf(&s.arena, "POST /swarm/volumes/discard?%s",
				 which),
		    NULL),
	   409);
	SAYS(&s, "swarm stack point rm shop 1.2");
	o = shop_volume(&s, "shop_data");
	OK(!volume_copy_on(o, home, epoch)->expired);
	shop_do(&s,
		arena_printf(&s.arena, "POST /swarm/volumes/promote?%s", which),
		NULL);
	SAYS(&s, "restore point 1.2 of stack shop depended on that copy");
}

T(the_removal_of_a_node_names_the_points_that_it_has)
{
	owned(shop_close) struct shop s;
	struct node_object *n;
	const char *home;

	shop_open(&s);
	home = shop_host(&s, shop_volume(&s, "shop_data")->node_id)->id;
	shop_lose(&s, home);
	shop_do(&s, "POST /swarm/volumes/promote?name=shop_data", NULL);
	n = ct_node(&s.c, home);
	n->role = n->spec.role = ROLE_WORKER;
	ct_node_put(&s.c, n);
	EQ(shop_ask(&s, arena_printf(&s.arena, "DELETE /nodes/%s", home), NULL),
	   200);
	SAYS(&s, "1.1 of shop");
}

T(no_restore_brings_back_what_a_rollback_undid_even_within_a_second)
{
	owned(shop_close) struct shop s;
	struct backup_series *x;

	shop_open(&s);
	shop_do(&s, "POST /backups/jobs", SAVE);
	x = object_clone(series_of(&s, "shop_data"));
	x->good_at = WALL_START; /* by a clock that is behind */
	ct_put(&s.c, x, TX_ANY);
	shop_do(&s, ROLLBACK, NULL);
	OK(shop_problem(&s, "backup-of-other-data") != NULL);
	EQ(shop_ask(&s, "POST /backups/jobs", RESTORE), 409);
	SAYS(&s, "a rollback has undone");
	shop_do(&s, "POST /stacks/shop/restore?to=1.2", NULL);
	OK(shop_problem(&s, "backup-of-other-data") == NULL);
	shop_do(&s, ROLLBACK, NULL);
	shop_do(&s, "POST /backups/jobs", SAVE);
	OK(shop_problem(&s, "backup-of-other-data") == NULL);
	shop_do(&s, "POST /backups/jobs", RESTORE);
}

T(a_backup_from_before_the_point_has_nothing_that_was_undone)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, ROLLBACK, NULL);
	shop_do(&s, "POST /backups/jobs", RESTORE);
}

T(a_rollback_names_the_protection_that_it_interrupts)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	EQ(shop_ask(&s, "POST /backups/jobs", SAVE), 201);
	EQ(shop_ask(&s, ROLLBACK "&dry-run=true", NULL), 200);
	SAYS(&s, "The standby of shop_data on node");
	SAYS(&s, "The running backup of shop_data will be cancelled");
}

static int64_t
state_saved_at(struct shop *s)
{
	const struct object_span all =
		state_all_named(s->c.state, OBJECT_SERIES, "state");

	return ((const struct backup_series *)all.v[0])->good_at;
}

T(the_state_follows_a_backup_from_a_new_home)
{
	owned(shop_close) struct shop s;
	int64_t before;

	shop_open(&s);
	shop_do(&s, "POST /backups/jobs", SAVE);
	before = state_saved_at(&s);
	shop_do(&s, "POST /backups/jobs", SAVE);
	EQ(state_saved_at(&s), before);
	shop_do(&s,
		arena_printf(
			&s.arena,
			"POST /swarm/volumes/move?name=shop_data&to=%s",
			shop_volume(&s, "shop_data")->standbys.v[0].node_id),
		NULL);
	shop_do(&s, "POST /backups/jobs", SAVE);
	OK(state_saved_at(&s) > before);
}

T(a_drill_needs_a_backup_of_each_volume_and_one_command_makes_all)
{
	owned(shop_close) struct shop s;
	const struct drill *d;

	shop_open(&s);
	shop_do(&s, "POST /stacks/shop/deploy", WITH_UPLOADS(""));
	EQ(shop_ask(&s, DRILL, NULL), 409);
	SAYS(&s, "swarm volume backup shop_up");
	shop_do(&s, "POST /backups/jobs", "{\"Verb\":\"backup\",\"All\":true}");
	OK(state_saved_at(&s) >= series_of(&s, "shop_up")->good_at);
	shop_do(&s, DRILL, NULL);
	shop_run(&s);
	d = state_at(s.c.state, OBJECT_DRILL, 0);
	OK(d->good_at != 0 && str_empty(d->err) && d->notes.count == 0);
}

T(a_drill_whose_host_leaves_is_no_problem)
{
	for (int is_planned = 0; is_planned < 2; is_planned++) {
		owned(shop_close) struct shop s;
		const struct drill *d;
		struct node_object *n;

		shop_open(&s);
		s.holds_starts = true;
		shop_do(&s, DRILL, NULL);
		n = ct_node(&s.c, shop_volume(&s, "shop_data")->node_id);
		n->spec.availability = is_planned ? NODE_DRAIN : NODE_ACTIVE;
		n->status.state = is_planned ? NODE_READY : NODE_DOWN;
		ct_node_put(&s.c, n);
		s.holds_starts = false;
		shop_run(&s);
		d = state_at(s.c.state, OBJECT_DRILL, 0);
		OK(d->phase >= DRILL_REMOVING && d->good_at == 0);
		OK(str_starts(d->err, "it was interrupted"));
		OK(shop_problem(&s, "drill-failed") == NULL);
	}
}

T(a_volume_that_declines_backups_is_left_out)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, "POST /stacks/shop/deploy",
		WITH_UPLOADS("\"swarm.backup\":\"off\""));
	shop_do(&s, "POST /backups/jobs", "{\"Verb\":\"backup\",\"All\":true}");
	OK(series_of(&s, "shop_up") == NULL);
	shop_do(&s, DRILL, NULL);
}

T(a_backup_waits_for_the_first_state_in_a_new_target)
{
	owned(shop_close) struct shop s;
	const struct backup_job *data = NULL;

	shop_open(&s);
	EQ(shop_ask(&s, "POST /backups/target", "{\"Repository\":\"/u\"}"),
	   200);
	EQ(shop_ask(&s, "POST /backups/jobs", SAVE), 201);
	state_each (struct backup_job, j, s.c.state, OBJECT_BACKUP_JOB)
		if (j->phase != BACKUP_ENDED && j->of.kind == BACKUP_OF_VOLUME)
			data = j;
	OK(data != NULL && data->phase == BACKUP_QUEUED);
	shop_run(&s);
	OK(series_of(&s, "shop_data")->good_at != 0);
}

T(a_volume_that_only_a_preview_has_made_goes_with_it)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, "POST /stacks/pr/deploy?data-from=shop",
		STACK("pr", SERVICE("pr", "db", "pr_data", "", "1") "," SERVICE(
				    "pr", "search", "pr_index", "", "1")));
	EQ_STR(shop_volume(&s, "pr_index")->cloned_for, "pr");
	shop_do(&s, "DELETE /stacks/pr?volumes=true", NULL);
	EQ(state_all_named(s.c.state, OBJECT_VOLUME, "pr_index").count, 0);
}

T(a_rollback_ends_the_failure_of_a_service_that_rolled_back_automatically)
{
	owned(shop_close) struct shop s;
	struct service *db;

	shop_open(&s);
	db = object_clone(state_named(s.c.state, OBJECT_SERVICE, "shop_db"));
	db->update_status = arena_dup(
		object_arena(db),
		&(struct update_status){ .state = UPDATE_ROLLBACK_COMPLETED },
		sizeof(*db->update_status));
	ct_put(&s.c, db, TX_ANY);
	shop_do(&s, ROLLBACK, NULL);
	OK(((const struct service *)state_named(s.c.state, OBJECT_SERVICE,
						"shop_db"))
		   ->update_status == NULL);
}

static void
fill_disk(struct shop *s, const char *node_id)
{
	struct node_object *n = ct_node(&s->c, node_id);

	n->status.disk = DISK_FULL;
	ct_node_put(&s->c, n);
}

T(the_standby_is_the_remedy_for_a_full_disk_and_gets_no_new_one_there)
{
	owned(shop_close) struct shop s;
	const char *home, *standby;

	shop_open(&s);
	home = shop_host(&s, shop_volume(&s, "shop_data")->node_id)->id;
	standby = shop_host(&s,
			    shop_volume(&s, "shop_data")->standbys.v[0].node_id)
			  ->id;
	fill_disk(&s, home);
	s.answer = shop_problem(&s, "disk-full")->remedy;
	SAYS(&s, arena_printf(&s.arena, "swarm volume move shop_data %s;",
			      standby));
	shop_do(&s,
		arena_printf(&s.arena,
			     "POST /swarm/volumes/move?name=shop_data&to=%s",
			     standby),
		NULL);
	OK(volume_has_standby(shop_volume(&s, "shop_data")));
	OK(volume_standby_on(shop_volume(&s, "shop_data"), home) == NULL);
}

T(in_a_pool_a_point_needs_no_room_for_a_copy)
{
	struct node_usage u = { .memory_bytes = 1,
				.disk = { 100 << 20, 60 << 20, 40 << 20, 1000,
					  1000 } };
	owned(shop_close) struct shop s;
	struct shop_host *h;

	shop_open(&s);
	h = shop_host(&s, shop_volume(&s, "shop_data")->node_id);
	for (uint32_t i = 0; i < h->facts.count; i++)
		h->facts.v[i].size_bytes = (struct opt_u64){
			true, h->facts.v[i].role == COPY_STILL ? 0 : 39 << 20
		};
	shop_round(&s);
	controllers_usage(s.c.controllers, h->id, &u, s.c.now);
	EQ(shop_ask(&s, ROLLBACK "&dry-run=true", NULL), 200);
	SAYS(&s, "uses up restore point 1.1");
	u.has_pool = true;
	controllers_usage(s.c.controllers, h->id, &u, s.c.now);
	EQ(shop_ask(&s, DRILL, NULL), 409);
	shop_do(&s, ROLLBACK, NULL);
	OK(strstr(s.answer, "uses up") == NULL);
}

T(a_loss_counts_until_the_lease_ends_and_without_one_until_now)
{
	const struct standby_group g = { .wants.lease_ns = 15 * NS_PER_S };
	struct standby_look l = {
		.is_armed = true,
		.as_of = WALL_START,
		.status = { .lapsed = true, .loss_ms = 2500, .tail_ms = 5100 }
	};
	const struct homes_view v = { .now.wall_ns =
					      WALL_START + 100 * NS_PER_S };

	EQ(takeover_loss_ns(&v, &g, &l), 8 * NS_PER_S);
	l.status.tail_ms = 0; /* from an earlier release */
	EQ(takeover_loss_ns(&v, &g, &l), 22 * NS_PER_S);
	l.is_armed = false;
	EQ(takeover_loss_ns(&v, &g, &l), 101 * NS_PER_S);
}

T(a_schedule_makes_no_point_before_the_data_exists)
{
	owned(shop_close) struct shop s;
	struct service *db;

	shop_open(&s);
	for (int i = 0; i < HOSTS; i++)
		shop_lose(&s, s.hosts[i].id);
	shop_do(&s, "POST /stacks/blog/deploy",
		STACK("blog", SERVICE("blog", "db", "blog_data", "", "1")));
	shop_do(&s, "POST /stacks/blog/stop", NULL);
	db = object_clone(state_named(s.c.state, OBJECT_SERVICE, "blog_db"));
	db->spec.labels = kvs_with(&db->spec.labels, object_arena(db),
				   LABEL_POINT, "@daily");
	ct_put(&s.c, db, TX_ANY);
	shop_run(&s);
	EQ(take_list(s.c.state, "blog", &s.arena).count, 0);
}

/* As if the cluster had been restored from the present tables. */
static void
hold(struct shop *s)
{
	struct cluster *c = object_clone(state_cluster(s->c.state));

	c->held_since = s->c.now.wall_ns;
	ct_put(&s->c, c, TX_ANY);
}

static void
burn_and_hold(struct shop *s)
{
	hold(s);
	shop_lose(s, shop_volume(s, "shop_data")->standbys.v[0].node_id);
	shop_lose(s, shop_volume(s, "shop_data")->node_id);
}

T(the_plan_of_a_restore_has_the_age_of_each_backup)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	s.c.now.wall_ns += 3 * 3600 * NS_PER_S;
	burn_and_hold(&s);
	EQ(shop_ask(&s, "GET /swarm/hold", NULL), 200);
	SAYS(&s, "is restored from its latest backup, taken at ");
	SAYS(&s, " (3h");
}

T(a_restored_cluster_does_not_bring_back_what_a_rollback_undid)
{
	owned(shop_close) struct shop s;
	uint64_t epoch;
	int64_t before;

	shop_open(&s);
	shop_do(&s, "POST /backups/jobs", SAVE);
	before = state_saved_at(&s);
	shop_do(&s, ROLLBACK, NULL);
	OK(state_saved_at(&s) > before);
	epoch = shop_volume(&s, "shop_data")->epoch;
	burn_and_hold(&s);
	EQ(shop_ask(&s, "GET /swarm/hold", NULL), 200);
	SAYS(&s, "waits for you to choose a backup");
	shop_do(&s, "DELETE /swarm/hold", NULL);
	EQ(shop_volume(&s, "shop_data")->epoch, epoch);
	s.answer = shop_problem(&s, "restore-pending")->cause;
	SAYS(&s, "swarm volume restore shop_data --at ID");
	shop_do(&s, "POST /backups/jobs", RESTORE_NAMED);
	OK(shop_volume(&s, "shop_data")->epoch > epoch);
	OK(shop_problem(&s, "restore-pending") == NULL);
}

T(the_state_is_saved_after_each_rollback_of_a_stack)
{
	const char *const requests[] = { "POST /stacks/shop/rollback",
					 ROLLBACK };

	for (size_t i = 0; i < ARRAY_LEN(requests); i++) {
		owned(shop_close) struct shop s;
		int64_t asked_at;

		shop_open(&s);
		shop_do(&s, "POST /stacks/shop/deploy", SHOP("2"));
		for (int k = 0; k < 4; k++)
			shop_run(&s);
		asked_at = s.c.now.wall_ns;
		shop_do(&s, requests[i], NULL);
		for (int k = 0; k < 4; k++)
			shop_run(&s);
		OK(state_saved_at(&s) > asked_at);
		asked_at = state_saved_at(&s);
		for (int k = 0; k < 4; k++)
			shop_run(&s);
		EQ(state_saved_at(&s), asked_at);
	}
}

/* Sets the availability of all nodes but the first. */
static void
set_others(struct shop *s, int availability)
{
	for (int i = 1; i < HOSTS; i++) {
		struct node_object *n = ct_node(&s->c, s->hosts[i].id);

		n->spec.availability = availability;
		ct_node_put(&s->c, n);
	}
}

T(a_restore_keeps_the_volumes_of_a_stack_on_one_node)
{
	owned(shop_close) struct shop s;
	const char *lost;

	shop_open(&s);
	set_others(&s, NODE_PAUSE);
	shop_do(&s, "POST /stacks/blog/deploy", BLOG);
	set_others(&s, NODE_ACTIVE);
	shop_do(&s, "POST /backups/jobs", SAVE_OF("blog_data"));
	shop_do(&s, "POST /backups/jobs", SAVE_OF("blog_up"));
	lost = arena_strdup(&s.arena, shop_volume(&s, "blog_data")->node_id);
	EQ_STR(shop_volume(&s, "blog_up")->node_id, lost);
	hold(&s);
	shop_lose(&s, lost);
	shop_do(&s, "DELETE /swarm/hold", NULL);
	OK(!str_eq(shop_volume(&s, "blog_data")->node_id, lost));
	EQ_STR(shop_volume(&s, "blog_up")->node_id,
	       shop_volume(&s, "blog_data")->node_id);
}

T(a_restore_that_has_waited_for_a_rollback_does_not_undo_it)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, "POST /backups/jobs", SAVE);
	EQ(shop_ask(&s, ROLLBACK, NULL), 200);
	shop_do(&s, "POST /backups/jobs", RESTORE);
	EQ(shop_volume(&s, "shop_data")->epoch,
	   shop_volume(&s, "shop_data")->back_epoch);
}

static void
move_to_third(struct shop *s)
{
	const struct volume_object *o = shop_volume(s, "shop_data");
	const struct shop_host *to = s->hosts;

	while (str_eq(to->id, o->node_id) ||
	       volume_standby_on(o, to->id) != NULL)
		to++;
	shop_do(s,
		arena_printf(&s->arena,
			     "POST /swarm/volumes/move?name=shop_data&to=%s",
			     to->id),
		NULL);
}

T(the_choice_of_an_earlier_backup_needs_no_clock_and_outlasts_a_move)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	OK(shop_problem(&s, "backup-of-other-data") == NULL);
	shop_do(&s, "POST /backups/jobs", RESTORE_NAMED);
	move_to_third(&s);
	OK(shop_problem(&s, "backup-of-other-data") != NULL);
	shop_do(&s, "POST /backups/jobs", RESTORE);
	OK(shop_problem(&s, "backup-of-other-data") == NULL);
}

T(the_source_of_a_move_is_removed_once_a_standby_follows_the_new_home)
{
	owned(shop_close) struct shop s;
	uint32_t unique;

	shop_open(&s);
	unique = shop_volume(&s, "shop_data")->copies.count;
	move_to_third(&s);
	EQ(shop_volume(&s, "shop_data")->copies.count, unique);
	shop_host(&s, shop_volume(&s, "shop_data")->standbys.v[0].node_id)
		->is_down = true;
	move_to_third(&s);
	EQ(shop_volume(&s, "shop_data")->copies.count, unique + 1);
}

T(a_command_that_replaces_a_shared_volume_names_its_users)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, "POST /backups/jobs", RESTORE);
	OK(strstr(s.answer, "shared") == NULL);
	shop_do(&s, "POST /stacks/reports/deploy",
		STACK("reports",
		      SERVICE("reports", "web", "shop_data", "", "1")));
	EQ(shop_ask(&s, "POST /backups/jobs", RESTORE), 409);
	shop_do(&s, "POST /backups/jobs?accept=others:shop_data", RESTORE);
	SAYS(&s, "reports_web");
	EQ(shop_ask(&s, "POST /swarm/volumes/abandon?name=shop_data", NULL),
	   409);
	SAYS(&s, "reports_web");
}

T(the_first_sync_after_a_move_is_routine_for_half_a_minute)
{
	owned(shop_close) struct shop s;
	const char *to;

	shop_open(&s);
	to = shop_host(&s, shop_volume(&s, "shop_data")->standbys.v[0].node_id)
		     ->id;
	EQ(shop_ask(
		   &s,
		   arena_printf(&s.arena,
				"POST /swarm/volumes/move?name=shop_data&to=%s",
				to),
		   NULL),
	   200);
	for (int i = 0;
	     i < ROUNDS && !str_eq(shop_volume(&s, "shop_data")->node_id, to);
	     i++)
		shop_round(&s);
	for (int i = 0; i < HOSTS; i++)
		s.hosts[i].is_down = !str_eq(s.hosts[i].id, to);
	shop_run(&s);
	OK(shop_problem(&s, "standby-too-old")->is_routine);
	shop_run(&s);
	OK(!shop_problem(&s, "standby-too-old")->is_routine);
}

T(volumes_that_were_saved_together_stay_together_without_a_schedule)
{
	owned(shop_close) struct shop s;
	struct cluster *c;
	int64_t before;

	shop_open(&s);
	c = object_clone(state_cluster(s.c.state));
	c->spec.labels =
		kvs_with(&c->spec.labels, object_arena(c), LABEL_BACKUP, "off");
	ct_put(&s.c, c, TX_ANY);
	shop_do(&s, "POST /stacks/blog/deploy",
		STACK("blog",
		      SERVICE("blog", "db", "blog_rows", "", "1") "," SERVICE(
			      "blog", "web", "blog_files", "", "1")));
	shop_do(&s, "POST /backups/jobs", "{\"Verb\":\"backup\",\"All\":true}");
	shop_do(&s, "POST /backups/jobs",
		"{\"Verb\":\"backup\",\"Volume\":\"blog_rows\"}");
	EQ_STR(series_of(&s, "blog_files")->good_run,
	       series_of(&s, "blog_rows")->good_run);
	EQ(shop_ask(&s, "POST /backups/jobs",
		    "{\"Verb\":\"restore\",\"Volume\":\"blog_rows\"}"),
	   409);
	SAYS(&s, "--together");
	shop_do(&s, "DELETE /stacks/blog", NULL);
	before = series_of(&s, "blog_rows")->good_at;
	shop_do(&s, "POST /backups/jobs", "{\"Verb\":\"backup\"}");
	OK(series_of(&s, "blog_rows")->good_at > before);
}

T(a_restored_cluster_does_not_undo_the_choice_of_an_earlier_backup)
{
	owned(shop_close) struct shop s;
	int64_t before;

	shop_open(&s);
	before = state_saved_at(&s);
	shop_do(&s, "POST /backups/jobs", RESTORE_NAMED);
	OK(state_saved_at(&s) > before);
	burn_and_hold(&s);
	shop_do(&s, "DELETE /swarm/hold", NULL);
	s.answer = shop_problem(&s, "restore-pending")->cause;
	SAYS(&s, "--at ID");
}

T(a_backup_that_is_newer_than_the_standby_is_named)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, "POST /backups/jobs", SAVE);
	shop_lose(&s, shop_volume(&s, "shop_data")->node_id);
	shop_run(&s);
	s.answer = shop_problem(&s, "data-away")->remedy;
	SAYS(&s, "swarm volume restore shop_data");
	shop_do(&s, "POST /swarm/volumes/promote?name=shop_data", NULL);
	SAYS(&s, "its backup is newer");
}

static const char *
snapshot_at(struct shop *s, uint32_t from_end)
{
	const struct points all = take_list(s->c.state, "shop", &s->arena);

	return arena_strdup(&s->arena,
			    all.v[all.count - from_end]->snapshots.v[0].id);
}

static bool
has_snapshot(struct shop *s, const char *id)
{
	struct shop_host *h =
		shop_host(s, shop_volume(s, "shop_data")->node_id);

	for (uint32_t i = 0; i < h->facts.count; i++)
		if (str_eq(h->facts.v[i].id, id))
			return true;
	return false;
}

static void
make_large(struct shop *s)
{
	for (struct shop_host *h = s->hosts; h < s->hosts + HOSTS; h++)
		for (uint32_t i = 0; i < h->facts.count; i++)
			h->facts.v[i].size_bytes =
				(struct opt_u64){ .set = true, .v = 1U << 30 };
	shop_disks(s);
}

T(a_refresh_takes_the_displaced_point_and_never_the_newest)
{
	owned(shop_close) struct shop s;
	const char *older, *newest, *base = NULL;

	shop_open(&s);
	shop_do(&s, "POST /stacks/shop/deploy?snapshot=1", SHOP("2"));
	make_large(&s);
	older = snapshot_at(&s, 1);
	shop_do(&s, "POST /stacks/shop/deploy?snapshot=1", SHOP("3"));
	make_large(&s);
	newest = snapshot_at(&s, 1);
	OK(has_snapshot(&s, older));
	(void)shop_ask(&s, "POST /stacks/shop/deploy?snapshot=1", SHOP("4"));
	state_each (struct point, p, s.c.state, OBJECT_POINT)
		if (p->phase == POINT_TAKING) {
			base = arena_strdup(
				&s.arena,
				str_or(p->snapshots.v[0].base_id, ""));
			s.held_job = arena_strdup(&s.arena, p->head.id);
		}
	EQ_STR(base, older);
	for (int i = 0; i < 5; i++)
		shop_disks(&s);
	OK(has_snapshot(&s, older));
	OK(has_snapshot(&s, newest));
}

T(a_refresh_needs_room_for_what_the_volume_has_grown)
{
	const struct node_usage u = {
		.memory_bytes = 1,
		.disk = { UINT64_C(20) << 30, UINT64_C(15) << 30,
			  UINT64_C(5) << 30, 1000, 1000 }
	};
	owned(shop_close) struct shop s;
	const struct volume_object *o;
	struct shop_host *h;

	shop_open(&s);
	shop_do(&s, "POST /stacks/shop/deploy?snapshot=1", SHOP("2"));
	make_large(&s);
	shop_do(&s, "POST /stacks/shop/deploy?snapshot=1", SHOP("3"));
	make_large(&s);
	o = shop_volume(&s, "shop_data");
	h = shop_host(&s, o->node_id);
	shop_copy(h, COPY_LIVE, o->head.id, 0)->size_bytes =
		(struct opt_u64){ true, UINT64_C(7) << 30 };
	shop_disks(&s);
	controllers_usage(s.c.controllers, h->id, &u, s.c.now);
	(void)shop_ask(&s, "POST /stacks/shop/deploy?snapshot=1", SHOP("4"));
	SAYS(&s, "nearly full");
}

T(a_failover_stack_that_cannot_fail_over_for_max_loss_is_a_problem)
{
	owned(shop_close) struct shop s;
	struct volume_object *o;
	const struct problem *p;

	shop_open(&s);
	for (struct shop_host *h = s.hosts; h < s.hosts + HOSTS; h++)
		if (!str_eq(h->id, shop_volume(&s, "shop_data")->node_id))
			ct_delete(&s.c, OBJECT_NODE, h->id);
	o = object_clone(shop_volume(&s, "shop_data"));
	o->labels = kvs_with(&(struct kvs){ 0 }, object_arena(o), LABEL_PROTECT,
			     "failover");
	o->standbys.count = 0;
	o->news.at = s.c.now.wall_ns;
	ct_put(&s.c, o, TX_ANY);
	p = shop_problem(&s, "standby-missing");
	EQ_STR(p != NULL ? p->cause : "", "");
	s.c.now.wall_ns += 301 * NS_PER_S;
	OK(shop_problem(&s, "standby-missing") != NULL);
}

static bool has_removed;

/* The removal gets into the log first. */
static void
propose_after_removal(struct feature_node *n, const struct tx *tx)
{
	struct shop *s = (struct shop *)n->node;
	const struct service *db =
		state_named(s->c.state, OBJECT_SERVICE, "shop_db");
	struct tx removal = { .wall_ns = s->c.now.wall_ns };
	struct changes changes = { 0 };
	struct err e;

	tx_delete(&removal, OBJECT_SERVICE, db->head.id, TX_ANY);
	shop_apply(s, &removal);
	tx_fini(&removal);
	OK(state_apply(s->c.state, (struct tx *)tx, ++s->c.index, &changes,
		       &e) < 0);
	asker_proposed(n, false);
	has_removed = true;
}

T(a_rollback_brings_back_a_service_that_is_removed_during_its_commit)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	EQ(shop_ask(&s, ROLLBACK, NULL), 200);
	for (int i = 0; i < ROUNDS && !has_removed; i++) {
		shop_disks(&s);
		shop_tasks(&s);
		commit_part.step(&(struct feature_node){
			.self = &s.askers[0],
			.now = s.c.now,
			.arena = &s.arena,
			.state = s.c.state,
			.controllers = s.c.controllers,
			.node = (struct node *)&s,
			.propose = propose_after_removal,
			.env = shop_env });
		ct_wait_ms(&s.c, 1000);
	}
	OK(has_removed);
	shop_run(&s);
	OK(state_named(s.c.state, OBJECT_SERVICE, "shop_db") != NULL);
}
