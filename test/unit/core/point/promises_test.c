/* promises_test.c - what "swarm status" promises of standbys and restore points
 * is delivered, or its end is a problem or a refusal. */
#include "core/manager/remains.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/seed.h"
#include "test/unit/core/point/shop.h"

#define SAYS(s, part)                                                          \
	EQ_STR(strstr((s)->answer, part) != NULL ? (part) : (s)->answer, part)
#define DEPLOY "POST /stacks/blog/deploy"
#define ACCEPTING "?accept=data:restore-point"
#define PROMOTE "POST /swarm/volumes/promote?name=rows"
#define LEVEL(level) "\"" LABEL_PROTECT "\":\"" level "\""
#define ROWS "{\"Type\":\"volume\",\"Source\":\"rows\",\"Target\":\"/data\"}"

static const char *
spec_of(struct shop *s, const char *labels, const char *mount, int version)
{
	return arena_printf(
		&s->arena,
		"{\"Name\":\"blog_db\",\"Labels\":{\"" STACK_LABEL
		"\":\"blog\",%s},\"TaskTemplate\":{\"ContainerSpec\":{"
		"\"Image\":\"x\",\"Env\":[\"V=%d\"],\"Mounts\":[%s]}}}",
		labels, version, mount);
}

static const char *
blog_with(struct shop *s, const char *labels, const char *mount, int version)
{
	return arena_printf(&s->arena, STACK("blog", "{\"Spec\":%s}"),
			    spec_of(s, labels, mount, version));
}

static const char *
blog(struct shop *s, int version)
{
	return blog_with(s, LEVEL("true"), ROWS, version);
}

static const struct service *
db_of(struct shop *s)
{
	return state_named(s->c.state, OBJECT_SERVICE, "blog_db");
}

static int
update_db(struct shop *s, const char *query, const char *spec)
{
	return shop_ask(
		s,
		arena_printf(&s->arena,
			     "POST /services/blog_db/update?version=%llu%s",
			     (unsigned long long)db_of(s)->head.version.index,
			     query),
		spec);
}

static const char *
version_of(struct shop *s)
{
	return db_of(s)->spec.task.container->env.v[0];
}

static struct shop_host *
home_of(struct shop *s)
{
	return shop_host(s, shop_volume(s, "rows")->node_id);
}

static struct shop_host *
standby_of(struct shop *s)
{
	return shop_host(s, shop_volume(s, "rows")->standbys.v[0].node_id);
}

/* A simulated home enforces no guards, so the test arms the standby. */
static void
arm(struct shop *s)
{
	struct volume_object *o = object_clone(shop_volume(s, "rows"));

	o->standbys.v[0].armed = true;
	ct_put(&s->c, o, TX_ANY);
}

/* The stack blog has two versions, and a restore point of the first. */
static void
open_blog(struct shop *s, const char *labels)
{
	shop_open(s);
	s->repeats_syncs = true;
	shop_do(s, DEPLOY, blog_with(s, labels, ROWS, 1));
	shop_do(s, DEPLOY, blog_with(s, labels, ROWS, 2));
}

/* Returns the kinds of blog's problems that send an alert. */
static const char *
alerts_of(struct shop *s)
{
	const struct control_env env = shop_env((struct node *)s);
	const struct problems all = problems_find(&env, &s->arena);
	const char *text = "";

	for (const struct problem *p = all.v; p < all.v + all.count; p++)
		if (!p->is_routine &&
		    (str_eq(p->name, "rows") || str_eq(p->name, "blog") ||
		     str_starts(p->name, "/srv/")) &&
		    !str_starts(p->kind, "backup-") &&
		    !str_starts(p->kind, "drill-"))
			text = arena_printf(&s->arena, "%s%s%s", text,
					    *text != '\0' ? " " : "", p->kind);
	return text;
}

static bool
is_promised(struct shop *s, const char *words)
{
	EQ(shop_ask(s, "GET /stacks/blog/risks", NULL), 200);
	return strstr(s->answer, words) != NULL;
}

/* ---- what ends a promise ------------------------------------------------- */

static void
set_disk(struct shop *s, const char *node_id, enum disk_level level)
{
	struct node_object *n = ct_node(&s->c, node_id);

	n->status.disk = (int)level;
	ct_node_put(&s->c, n);
}

static void
fill_other_disks(struct shop *s)
{
	for (struct shop_host *h = s->hosts; h < s->hosts + HOSTS; h++)
		if (h != home_of(s))
			set_disk(s, h->id, DISK_FULL);
}

static void
stop_syncs(struct shop *s, enum reason why)
{
	*array_push(&standby_of(s)->standbys,
		    &s->arena) = (struct standby_status){
		arena_strdup(&s->arena, shop_volume(s, "rows")->head.id),
		"it fails", reason_code(why), .is_overdue = true
	};
	s->holds_syncs = true;
	shop_run(s);
}

static void
outgrow_standby(struct shop *s)
{
	fill_other_disks(s);
	stop_syncs(s, REASON_NEEDS_ROOM);
}

static void
exceed_pause(struct shop *s)
{
	stop_syncs(s, REASON_PAUSE_TOO_SHORT);
}

static void
fall_behind(struct shop *s)
{
	s->holds_syncs = true;
	for (int i = 0; i < 3; i++)
		shop_run(s);
}

static void
remove_standby_host(struct shop *s)
{
	struct shop_host *h = standby_of(s);

	fill_other_disks(s);
	h->is_down = true;
	ct_delete(&s->c, OBJECT_NODE, h->id);
	shop_run(s);
}

static void
lose_standby_host(struct shop *s)
{
	shop_lose(s, standby_of(s)->id);
}

static void
pause_standby_host(struct shop *s)
{
	struct node_object *n = ct_node(&s->c, standby_of(s)->id);

	n->spec.availability = NODE_PAUSE;
	ct_node_put(&s->c, n);
}

static void
disarm(struct shop *s)
{
	shop_run(s);
	OK(!shop_volume(s, "rows")->standbys.v[0].armed);
}

static void
lose_home(struct shop *s)
{
	struct node_object *n;

	shop_lose(s, home_of(s)->id);
	n = ct_node(&s->c, home_of(s)->id);
	n->status.reason = reason_name(REASON_NODE_SILENT);
	ct_node_put(&s->c, n);
}

static void
replace_home(struct shop *s)
{
	const char *id = home_of(s)->id;

	lose_home(s);
	shop_do(s, PROMOTE "&accept=data:rows", NULL);
	ct_delete(&s->c, OBJECT_NODE, id);
	shop_run(s);
	shop_run(s);
}

static void
delete_snapshots(struct shop *s)
{
	struct shop_host *h = home_of(s);

	for (uint32_t i = h->facts.count; i > 0; i--)
		if (h->facts.v[i - 1].role == COPY_POINT)
			h->facts.v[i - 1] = h->facts.v[--h->facts.count];
	shop_run(s);
}

static void
fill_home(struct shop *s)
{
	set_disk(s, home_of(s)->id, DISK_NEARLY_FULL);
	shop_run(s);
}

static void
change_leader(struct shop *s)
{
	ct_new_leader(&s->c);
	EQ_STR(alerts_of(s), "");
	shop_run(s);
}

#define MANUAL "fails over when you run"
#define AUTOMATIC "fails over automatically"
#define WITH_DATA "add --with-data"

T(each_promise_holds_or_its_end_is_a_problem)
{
	/* clang-format off */
	static const struct {
		const char *what, *promise;
		void (*event)(struct shop *s);
		const char *problems; /* none: the promise holds */
	} rows[] = {
		{ "no room", MANUAL, outgrow_standby, "standby-too-old" },
		{ "no time", MANUAL, exceed_pause, "standby-too-old" },
		{ "no syncs", MANUAL, fall_behind, "standby-too-old" },
		{ "no host", MANUAL, remove_standby_host, "standby-missing" },
		{ "host down", MANUAL, lose_standby_host, "standby-too-old" },
		{ "host paused", MANUAL, pause_standby_host, "no-failover" },
		{ "new leader", MANUAL, change_leader, "" },
		{ "disarmed", AUTOMATIC, disarm, "no-failover" },
		{ "armed, no room", AUTOMATIC, outgrow_standby, "standby-too-old" },
		{ "armed, no host", AUTOMATIC, remove_standby_host, "standby-missing" },
		{ "home down", WITH_DATA, lose_home, "data-away point-lost" },
		{ "home removed", WITH_DATA, replace_home, "point-lost" },
		{ "snapshot gone", WITH_DATA, delete_snapshots, "point-lost" },
		{ "eviction", WITH_DATA, fill_home, "" },
		{ "point, new leader", WITH_DATA, change_leader, "" },
	};
	/* clang-format on */

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const bool is_automatic = str_eq(rows[i].promise, AUTOMATIC);
		owned(shop_close) struct shop s;

		T_ROW(rows[i].what);
		open_blog(&s, is_automatic ? LEVEL("failover") : LEVEL("true"));
		if (is_automatic)
			arm(&s);
		EQ_STR(alerts_of(&s), "");
		OK(is_promised(&s, rows[i].promise));
		rows[i].event(&s);
		EQ_STR(alerts_of(&s), rows[i].problems);
		if (*rows[i].problems == '\0')
			OK(is_promised(&s, rows[i].promise));
	}
}

T(a_lost_point_is_acknowledged_with_its_host)
{
	owned(shop_close) struct shop s;
	const char *host;

	open_blog(&s, LEVEL("true"));
	host = home_of(&s)->id;
	replace_home(&s);
	EQ(shop_ask(&s, "GET /swarm/promises", NULL), 200);
	SAYS(&s, "\"Problem\":\"point-lost/");
	shop_do(&s,
		arena_printf(&s.arena,
			     "POST /swarm/problems/acknowledge?name=%s", host),
		NULL);
	EQ_STR(alerts_of(&s), "");
}

/* ---- standbys that never existed ----------------------------------------- */

static void
keep_one_host(struct shop *s, const char *name)
{
	const struct shop_host *home =
		shop_host(s, shop_volume(s, name)->node_id);

	for (struct shop_host *h = s->hosts; h < s->hosts + HOSTS; h++) {
		h->is_down = h != home;
		if (h != home)
			ct_delete(&s->c, OBJECT_NODE, h->id);
	}
	shop_run(s);
}

T(a_single_host_a_first_sync_and_an_opt_out_are_no_problem)
{
	owned(shop_close) struct shop one, slow, off;

	open_blog(&one, LEVEL("true"));
	keep_one_host(&one, "rows");
	EQ_STR(alerts_of(&one), "");

	shop_open(&slow);
	slow.holds_syncs = true;
	shop_do(&slow, DEPLOY, blog(&slow, 1));
	*array_push(&standby_of(&slow)->standbys,
		    &slow.arena) = (struct standby_status){
		arena_strdup(&slow.arena, shop_volume(&slow, "rows")->head.id),
		.done_bytes = 1, .is_overdue = true
	};
	fall_behind(&slow);
	EQ_STR(alerts_of(&slow), "");
	standby_of(&slow)->standbys.v[0].done_bytes = 0;
	shop_run(&slow);
	EQ_STR(alerts_of(&slow), "standby-too-old");

	open_blog(&off, LEVEL("true"));
	remove_standby_host(&off);
	shop_do(&off, DEPLOY,
		blog_with(&off, LEVEL("true"),
			  "{\"Type\":\"volume\",\"Source\":\"rows\",\"Target\":"
			  "\"/data\",\"VolumeOptions\":{\"Labels\":{"
			  "\"" LABEL_STANDBY "\":\"0\"}}}",
			  2));
	EQ_STR(alerts_of(&off), "");
}

#define IN_PROJECT(level)                                                      \
	LEVEL(level)                                                           \
	",\"" STACK_MEANING_LABEL "\":\"compose\",\"" LABEL_PROJECT_FOLDER     \
	"\":\"/srv\","                                                         \
	"\"" LABEL_PROJECT_PATHS "\":\"" PROJECT_PATHS_REAL "\""
#define BIND(path, more)                                                       \
	"{\"Type\":\"bind\",\"Source\":\"" path "\",\"Target\":\"/data\","     \
	"\"BindOptions\":{\"CreateMountpoint\":true}" more "}"

T(a_written_directory_of_a_protected_project_is_a_problem)
{
	static const struct {
		const char *labels, *mount, *problems;
	} rows[] = {
		{ IN_PROJECT("true"), BIND("/srv/data", ""),
		  "standby-missing" },
		{ IN_PROJECT("false"), BIND("/srv/data", ""), "" },
		{ IN_PROJECT("true"), BIND("/srv/data", ",\"ReadOnly\":true"),
		  "" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(shop_close) struct shop s;

		T_ROW(rows[i].mount);
		shop_open(&s);
		for (int k = 0; k < HOSTS; k++)
			s.hosts[k].folder = k == 0 ? "/srv/data" : "/other";
		shop_do(&s, DEPLOY,
			blog_with(&s, rows[i].labels, rows[i].mount, 1));
		EQ_STR(alerts_of(&s), rows[i].problems);
		if (*rows[i].problems == '\0')
			continue;
		keep_one_host(&s, "/srv/data");
		EQ_STR(alerts_of(&s), "");
	}
}

T(a_new_label_that_would_be_ignored_is_refused_once)
{
	static const char *const mistakes[] = { "\"swarm.pont\":\"@daily\"",
						"\"swarm.node-grace\":\"1m\"" };

	for (size_t i = 0; i < ARRAY_LEN(mistakes); i++) {
		owned(shop_close) struct shop s;

		T_ROW(mistakes[i]);
		open_blog(&s, "\"alarm.point\":\"of another program\"");
		EQ(shop_ask(&s, DEPLOY, blog_with(&s, mistakes[i], ROWS, 3)),
		   409);
		SAYS(&s, "--accept value:blog_db");
		EQ(update_db(&s, "", spec_of(&s, mistakes[i], ROWS, 3)), 409);
		shop_do(&s, DEPLOY "?accept=value:blog_db",
			blog_with(&s, mistakes[i], ROWS, 3));
		shop_do(&s, DEPLOY, blog_with(&s, mistakes[i], ROWS, 4));
	}
}

/* ---- the point of a deployment ------------------------------------------- */

T(a_deployment_without_its_point_is_refused_until_it_is_accepted)
{
	void (*const obstacles[])(struct shop *) = { fill_home, lose_home };

	for (size_t i = 0; i < ARRAY_LEN(obstacles); i++) {
		owned(shop_close) struct shop s;

		open_blog(&s, LEVEL("true"));
		obstacles[i](&s);
		EQ(shop_ask(&s, DEPLOY "?dry-run=true", blog(&s, 3)), 200);
		SAYS(&s, "\"Verdict\":\"refused\"");
		EQ(shop_ask(&s, DEPLOY, blog(&s, 3)), 409);
		SAYS(&s, "--accept data:restore-point");
		EQ(update_db(&s, "", spec_of(&s, LEVEL("true"), ROWS, 3)), 409);
		EQ(shop_ask(&s, DEPLOY ACCEPTING "&snapshot=1", blog(&s, 3)),
		   409);
		EQ_STR(version_of(&s), "V=2");
		shop_do(&s, DEPLOY ACCEPTING, blog(&s, 3));
		EQ_STR(version_of(&s), "V=3");
		EQ(update_db(&s, "",
			     spec_of(&s,
				     LEVEL("true") ",\"" LABEL_POINT_ON_DEPLOY
						   "\":\"false\"",
				     ROWS, 4)),
		   200);
	}
}

T(a_full_disk_prevents_no_restart_rollback_or_stop)
{
	owned(shop_close) struct shop s;
	struct service_spec spec;
	owned(buf_fini) struct buf text = { 0 };

	open_blog(&s, LEVEL("true"));
	set_disk(&s, home_of(&s)->id, DISK_FULL);
	shop_do(&s, DEPLOY, blog(&s, 2));
	shop_do(&s, "POST /stacks/blog/rollback", NULL);
	EQ_STR(version_of(&s), "V=1");
	EQ(update_db(&s, "&rollback=previous", blog(&s, 1)), 200);
	spec = db_of(&s)->spec;
	spec.task.force_update++;
	model_json_write(&service_spec_type, &spec, &text);
	EQ(update_db(&s, "", buf_cstr(&text)), 200);
	shop_do(&s, "POST /stacks/blog/stop", NULL);
}

static bool
has_started(struct shop *s, const char *version)
{
	state_each (struct task, t, s->c.state, OBJECT_TASK)
		if (str_eq(t->service_id, db_of(s)->head.id) &&
		    t->status.state >= TASK_ASSIGNED &&
		    str_eq(t->spec.container->env.v[0], version))
			return true;
	return false;
}

T(a_point_that_fails_later_stops_the_deployment_unless_it_is_accepted)
{
	for (int accepts = 0; accepts < 2; accepts++) {
		owned(shop_close) struct shop s;

		open_blog(&s, LEVEL("true"));
		EQ(shop_ask(&s, accepts ? DEPLOY ACCEPTING : DEPLOY,
			    blog(&s, 3)),
		   200);
		state_each (struct point, p, s.c.state, OBJECT_POINT)
			if (p->phase == POINT_TAKING)
				s.held_job = arena_strdup(&s.arena, p->head.id);
		ct_new_leader(&s.c);
		shop_run(&s);
		OK(!has_started(&s, "V=3"));
		lose_home(&s);
		ct_wait_ms(&s.c, (uint64_t)(JOB_SILENCE_NS / NS_PER_MS));
		shop_run(&s);
		EQ_STR(version_of(&s), accepts ? "V=3" : "V=2");
		EQ(shop_problem(&s, "point-failed") != NULL, !accepts);
		OK(accepts || !has_started(&s, "V=3"));
	}
}

T(a_deployment_waits_for_a_job_that_prevents_its_point)
{
	owned(shop_close) struct shop s;

	open_blog(&s, LEVEL("true"));
	EQ(shop_ask(&s, "POST /stacks/blog/points", NULL), 200);
	EQ(shop_ask(&s, DEPLOY, blog(&s, 3)), 409);
	SAYS(&s, "\"Verdict\":\"waits\"");
	shop_run(&s);
	shop_do(&s, DEPLOY, blog(&s, 3));
}

/* Returns the newest point of blog, or NULL. */
static const struct point *
newest_point(struct shop *s)
{
	const struct points all = take_list(s->c.state, "blog", &s->arena);

	return all.count > 0 ? all.v[all.count - 1] : NULL;
}

static void
deploy_as_docker(struct shop *s, int version)
{
	shop_do(s, "POST /services/create",
		spec_of(s, LEVEL("true"), ROWS, version));
}

static void
deploy_as_swarm(struct shop *s, int version)
{
	shop_do(s, DEPLOY, blog(s, version));
}

T(a_new_version_after_a_removal_can_be_undone_with_its_data)
{
	static const struct {
		const char *removal;
		void (*deploy)(struct shop *s, int version);
	} rows[] = {
		{ "DELETE /stacks/blog", deploy_as_swarm },
		{ "DELETE /services/blog_db", deploy_as_docker },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(shop_close) struct shop s;
		uint64_t epoch;

		T_ROW(rows[i].removal);
		shop_open(&s);
		rows[i].deploy(&s, 1);
		OK(newest_point(&s) == NULL);
		shop_do(&s, rows[i].removal, NULL);
		rows[i].deploy(&s, 2);
		OK(newest_point(&s) != NULL);
		EQ(newest_point(&s)->snapshots.count, 1);
		OK(is_promised(&s, "swarm rollback --with-data"));
		OK(remains_of(s.c.state, "blog") == NULL);
		epoch = shop_volume(&s, "rows")->epoch;
		shop_do(&s, "POST /stacks/blog/restore", NULL);
		EQ_STR(version_of(&s), "V=1");
		OK(shop_volume(&s, "rows")->epoch > epoch);
	}
}

T(a_point_without_the_removed_version_restores_the_data)
{
	owned(shop_close) struct shop s;
	uint64_t epoch;

	shop_open(&s);
	shop_do(&s, DEPLOY, blog_with(&s, LEVEL("false"), ROWS, 1));
	shop_do(&s, "DELETE /stacks/blog", NULL);
	shop_do(&s, DEPLOY "?snapshot=1",
		blog_with(&s, LEVEL("false"), ROWS, 2));
	EQ(shop_ask(&s, "POST /stacks/blog/restore", NULL), 404);
	epoch = shop_volume(&s, "rows")->epoch;
	shop_do(&s, "POST /stacks/blog/restore?to=0.1", NULL);
	OK(db_of(&s) == NULL);
	OK(shop_volume(&s, "rows")->epoch > epoch);
	OK(fill_of(s.c.state, "blog") == NULL);
	shop_do(&s, DEPLOY, blog(&s, 1));
}

T(a_removal_does_not_bypass_the_refusal)
{
	owned(shop_close) struct shop s;

	open_blog(&s, LEVEL("true"));
	shop_do(&s, "DELETE /stacks/blog", NULL);
	fill_home(&s);
	EQ(shop_ask(&s, DEPLOY, blog(&s, 3)), 409);
	SAYS(&s, "--accept data:restore-point");
}

T(the_point_has_the_data_of_a_service_that_is_created_again)
{
	static const char *const web =
		"{\"Spec\":{\"Name\":\"blog_web\",\"Labels\":{\"" STACK_LABEL
		"\":\"blog\"," LEVEL(
			"true") "},\"TaskTemplate\":{"
				"\"ContainerSpec\":{\"Image\":\"x\"}}}}";
	owned(shop_close) struct shop s;

	open_blog(&s, LEVEL("true"));
	shop_do(&s, DEPLOY, arena_printf(&s.arena, STACK("blog", "%s"), web));
	shop_do(&s, "DELETE /services/blog_db", NULL);
	shop_do(&s, DEPLOY, blog(&s, 3));
	EQ(newest_point(&s)->entry + 1, history_newest(s.c.state, "blog"));
	EQ_STR(newest_point(&s)->snapshots.v[0].name, "rows");
}

/* ---- promotions ---------------------------------------------------------- */

T(a_promotion_is_refused_while_the_old_primary_may_run)
{
	owned(shop_close) struct shop s;
	const char *old;

	open_blog(&s, LEVEL("true"));
	old = home_of(&s)->id;
	lose_home(&s);
	EQ(shop_ask(&s, "GET /swarm/problems", NULL), 200);
	SAYS(&s, "and run: swarm volume promote rows --accept data:rows");
	EQ(shop_ask(&s, PROMOTE "&dry-run=true", NULL), 200);
	SAYS(&s, "--accept data:rows");
	EQ(shop_ask(&s, PROMOTE, NULL), 409);
	SAYS(&s, "--accept data:rows");
	shop_run(&s);
	EQ_STR(home_of(&s)->id, old);
	shop_do(&s, PROMOTE "&accept=data:rows", NULL);
	OK(!str_eq(home_of(&s)->id, old));
}

#define WITH_STANDBY                                                           \
	"{\"Type\":\"volume\",\"Source\":\"rows\",\"Target\":\"/data\","       \
	"\"VolumeOptions\":{\"Labels\":{" PROTECTED "}}}"

T(no_command_gives_an_unprotected_service_two_writers)
{
	static const struct {
		const char *line, *body;
	} rows[] = {
		{ PROMOTE, NULL },
		{ "POST /swarm/volumes/abandon?name=rows", NULL },
		{ "POST /backups/jobs?detached=false",
		  "{\"Verb\":\"restore\",\"Volume\":\"rows\"}" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(shop_close) struct shop s;
		const char *old;

		T_ROW(rows[i].line);
		shop_open(&s);
		shop_do(&s, DEPLOY,
			blog_with(&s, LEVEL("false"), WITH_STANDBY, 1));
		shop_do(&s, "POST /backups/jobs", SAVE_OF("rows"));
		old = home_of(&s)->id;
		lose_home(&s);
		EQ(shop_ask(&s, rows[i].line, rows[i].body), 409);
		SAYS(&s, "--accept data:rows");
		shop_do(&s,
			arena_printf(&s.arena, "%s&accept=data:rows",
				     rows[i].line),
			rows[i].body);
		state_each (struct volume_object, o, s.c.state, OBJECT_VOLUME)
			OK(!str_eq(o->name, "rows") ||
			   !str_eq(o->node_id, old));
	}
}

T(a_primary_that_was_lost_before_its_upgrade_may_write_too)
{
	owned(shop_close) struct shop s;
	struct node_object *old;

	shop_open(&s);
	shop_do(&s, DEPLOY, blog_with(&s, LEVEL("false"), WITH_STANDBY, 1));
	lose_home(&s);
	old = ct_node(&s.c, home_of(&s)->id);
	old->description.engine.version = release_name(RELEASE_0_7);
	ct_node_put(&s.c, old);
	EQ(shop_ask(&s, PROMOTE, NULL), 409);
	SAYS(&s, "--accept data:rows");
}

T(a_stop_or_removal_that_the_primary_has_missed_is_no_fence)
{
	static const char *const lines[] = { "POST /stacks/blog/stop",
					     "DELETE /stacks/blog" };

	for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
		owned(shop_close) struct shop s;

		T_ROW(lines[i]);
		open_blog(&s, LEVEL("true"));
		lose_home(&s);
		shop_do(&s, lines[i], NULL);
		EQ(shop_ask(&s, PROMOTE, NULL), 409);
		SAYS(&s, "--accept data:rows");
	}
}

T(a_previous_primary_copy_has_the_same_refusal)
{
	owned(shop_close) struct shop s;
	struct node_object *n;
	const char *line;
	struct shop_host *old;

	open_blog(&s, LEVEL("true"));
	old = home_of(&s);
	lose_home(&s);
	s.holds_comparisons = true;
	shop_do(&s, PROMOTE "&accept=data:rows", NULL);
	n = ct_node(&s.c, old->id);
	n->status.state = NODE_READY;
	old->is_down = false;
	ct_node_put(&s.c, n);
	shop_run(&s);
	lose_home(&s);
	line = arena_printf(&s.arena, PROMOTE "&on=%s&epoch=1", old->id);
	EQ(shop_ask(&s, line, NULL), 409);
	SAYS(&s, "--accept data:rows");
	shop_do(&s, arena_printf(&s.arena, "%s&accept=data:rows", line), NULL);
	OK(home_of(&s) == old);
}

static void
stop_and_lose_home(struct shop *s)
{
	shop_do(s, "POST /stacks/blog/stop", NULL);
	lose_home(s);
}

static void
arm_and_lose_home(struct shop *s)
{
	lose_home(s);
	arm(s);
}

static void
leave(struct shop *s)
{
	struct node_object *n;

	lose_home(s);
	n = ct_node(&s->c, home_of(s)->id);
	n->status.reason = reason_name(REASON_NODE_LEFT);
	ct_node_put(&s->c, n);
}

T(a_primary_that_is_fenced_or_stopped_needs_no_flag)
{
	void (*const ends[])(struct shop *) = { stop_and_lose_home,
						arm_and_lose_home, leave };

	for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
		owned(shop_close) struct shop s;

		open_blog(&s, LEVEL("true"));
		ends[i](&s);
		EQ(shop_ask(&s, PROMOTE, NULL), 200);
	}
}

T(a_restore_test_that_cannot_begin_becomes_a_problem)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, "POST /stacks/drill-blog/deploy",
		STACK("drill-blog",
		      SERVICE("drill-blog", "db", "other", "", "1")));
	shop_do(&s, DEPLOY, blog(&s, 1));
	shop_do(&s, "POST /backups/jobs", SAVE_OF("rows"));
	OK(shop_problem(&s, "drill-overdue") == NULL);
	ct_wait_ms(&s.c, UINT64_C(7) * 3600 * 1000);
	OK(shop_problem(&s, "drill-overdue") != NULL);
}
