/* backups_test.c - when backups run, and what their jobs may do concurrently.
 * The service db has the volumes aa and bb. */
#include "core/api/rights/rights.h"
#include "core/model/team/user.h"
#include "core/backup/backups.h"

#include <stdlib.h>
#include <string.h>

#include "core/api/problems/problems.h"
#include "core/base/rand.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/protocol/backup/order.h"
#include "test/unit/core/manager/cluster.h"

#define MINUTE_MS UINT64_C(60000)
#define DAY_MS (1440 * MINUTE_MS)
#define SAVE_A "{\"Verb\":\"backup\",\"Volume\":\"aa\"}"

static struct control_env
env_of(struct cluster_test *c)
{
	return (struct control_env){ c->state, c->controllers, c->now, &c->rand,
				     .node_id = "node1" };
}

static int
ask_with(struct cluster_test *c, enum op op, const char *target,
	 struct params params, const char *body)
{
	const struct request r = { 1,
				   op,
				   target,
				   .params = params,
				   .body = body,
				   .body_len = strlen(body),
				   .api_minor = 50 };
	owned(control_reply_fini) struct control_reply reply = { 0 };
	const struct control_env env = env_of(c);

	control_request(&env, &r, &reply);
	if (reply.propose)
		ct_apply(c, &reply.tx);
	ct_settle(c);
	return reply.status;
}

static int
ask(struct cluster_test *c, enum op op, const char *target, const char *body)
{
	return ask_with(c, op, target, (struct params){ 0 }, body);
}

static bool
has_problem(struct cluster_test *c, const char *kind)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct control_env env = env_of(c);
	struct problems all = problems_find(&env, &a);

	for (size_t i = 0; i < all.count; i++)
		if (str_starts(all.v[i].kind, kind))
			return true;
	return false;
}

static void
new_leader(struct cluster_test *c)
{
	struct volume_fact facts[] = {
		{ COPY_LIVE, "aa", "aaaaaaaaaaaaaaaaaaaaaaaaa", 1,
		  .kind = VOLUME_PLAIN },
		{ COPY_LIVE, "bb", "bbbbbbbbbbbbbbbbbbbbbbbbb", 1,
		  .kind = VOLUME_PLAIN },
	};

	controllers_free(c->controllers);
	c->controllers = controllers_new(c->state, &c->rand, "node1", c->now);
	controllers_volumes(c->controllers, "node1",
			    &(struct volume_report){ .facts = { facts, 2 } });
	ct_settle(c);
}

static struct backup_order
order_of(struct cluster_test *c, const struct task *t, struct arena *a)
{
	const struct container_spec *spec = t->spec.container;
	const struct content *packed =
		spec->secrets.count > 0 ? state_get(c->state, OBJECT_CONTENT,
						    spec->secrets.v[0].content)
					: NULL;
	struct backup_order o = { 0 };
	struct err e;

	if (packed != NULL)
		EQ(model_unpack(&backup_order_type, packed->data.p,
				packed->data.len, a, &o, &e),
		   0);
	return o;
}

/* This part of each volume's repository is damaged; 0: none. */
static uint64_t bad_part;

/* Each backup has room for ten parts. */
static const char *
facts_of(struct cluster_test *c, const struct task *t, struct arena *a)
{
	const struct backup_order o = order_of(c, t, a);
	const struct backup_facts f = { 1,
					o.probes ? 0 : o.number + 1,
					UINT64_C(9) * BACKUP_PART_BYTES,
					o.part,
					o.parts,
					.is_damaged =
						o.kind == BACKUP_OF_VOLUME &&
						bad_part != 0 &&
						o.part == bad_part };
	owned(buf_fini) struct buf text = { 0 };

	model_json_write(&backup_facts_type, &f, &text);
	return arena_printf(a, BACKUP_SAYS_FACTS "%s", buf_cstr(&text));
}

/* Takes a task one step further. A system task ends with this state. Returns
 * false if it has nothing to do. */
static bool
advance(struct cluster_test *c, const struct task *t, int end)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *lines[] = { facts_of(c, t, &a),
				"done: 2023-11-14T00:00:00Z stored" };
	struct task_status s = {
		c->now.wall_ns, end,
		.container = &(struct container_status){ "id", 7, 0 },
		.last_lines = { lines, end == TASK_COMPLETE ? 2 : 0 }
	};
	struct tx tx = { .wall_ns = c->now.wall_ns };

	if (t->desired_state != TASK_COMPLETE)
		s.state = (int)min_u64(t->desired_state, TASK_SHUTDOWN);
	if (t->status.state < TASK_ASSIGNED || t->status.state > TASK_RUNNING ||
	    t->status.state == s.state)
		return false;
	controllers_task_status(c->controllers, c->now, "node1", t->head.id, &s,
				&tx);
	ct_apply(c, &tx);
	ct_settle(c);
	return true;
}

/* Returns how many tasks have run this command. */
static unsigned
finish_all(struct cluster_test *c, int end, const char *command)
{
	unsigned count = 0;

	for (size_t i = 0; i < state_count(c->state, OBJECT_TASK);) {
		const struct task *t = state_at(c->state, OBJECT_TASK, i);
		bool counts = t->desired_state == TASK_COMPLETE &&
			      str_eq(t->spec.container->command.v[1], command);

		i = advance(c, t, end) ? 0 : i + 1;
		count += i == 0 && counts;
	}
	return count;
}

static void
add_service(struct cluster_test *c, const char *mode, const char *hook)
{
	static struct mount mounts[] = { { MOUNT_VOLUME, "aa", .target = "/a" },
					 { MOUNT_VOLUME, "bb",
					   .target = "/b" } };
	struct service *s = ct_service_new("db", 1);
	struct kvs *l = &s->spec.labels;

	s->spec.task.container->mounts.v = mounts;
	s->spec.task.container->mounts.count = 2;
	*l = kvs_with(l, object_arena(s), LABEL_BACKUP, "@hourly");
	*l = kvs_with(l, object_arena(s), LABEL_BACKUP_MODE, mode);
	*l = kvs_with(l, object_arena(s), LABEL_BACKUP_BEFORE, hook);
	*l = kvs_with(l, object_arena(s), LABEL_BACKUP_AFTER, hook);
	ct_service_put(c, s);
}

/* It is 22:13, and all has its first backup. */
static void
begin(struct cluster_test *c, const char *mode, const char *hook)
{
	static const uint8_t key[32];
	struct cluster *cluster;
	struct node_object *n;

	ct_init(c, 0);
	n = ct_node_new("node1");
	n->description.engine.version = release_name(RELEASE_THIS);
	ct_put(c, n, TX_ABSENT);
	cluster = object_clone(state_cluster(c->state));
	cluster->recovery_key = (struct bytes){ key, sizeof(key) };
	ct_put(c, cluster, TX_ANY);
	new_leader(c);
	EQ(state_count(c->state, OBJECT_SERIES), 0);
	add_service(c, mode, hook);
	EQ(ask(c, OP_TARGET_SET, "", "{\"Repository\":\"/t\"}"), 200);
	EQ(finish_all(c, TASK_COMPLETE, "backup-job"), 1);
	EQ(ask(c, OP_BACKUP_JOB_NEW, "", SAVE_A), 201);
	EQ(finish_all(c, TASK_COMPLETE, "backup-job"),
	   str_eq(mode, "stop") ? 5 : 3);
}

static unsigned
backups_within(struct cluster_test *c, unsigned minutes, int end)
{
	unsigned count = 0;

	for (unsigned i = 0; i < minutes; i++) {
		ct_wait_ms(c, MINUTE_MS);
		new_leader(c);
		count += finish_all(c, end, "backup-job");
	}
	return count;
}

T(each_due_time_has_one_backup_whatever_leaders_do)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "live", NULL);
	/* The service is no older than the first state, so that is saved again.
	 */
	EQ(backups_within(&c, 1440, TASK_COMPLETE), 2 * 24 + 2 + 1);
	EQ(state_count(c.state, OBJECT_BACKUP_JOB), 0);
	EQ(state_count(c.state, OBJECT_CONTENT), 0);
	EQ(ct_tasks(&c, "").count, 0);
}

T(the_state_is_saved_once_after_a_rollback)
{
	owned(ct_fini) struct cluster_test c;
	struct service *s;

	begin(&c, "live", NULL);
	EQ(backups_within(&c, 5, TASK_COMPLETE), 0);
	s = object_clone(state_named(c.state, OBJECT_SERVICE, "db"));
	s->update_status =
		arena_alloc(object_arena(s), sizeof(*s->update_status));
	s->update_status->state = UPDATE_ROLLBACK_COMPLETED;
	ct_put(&c, s, TX_ANY);
	ct_settle(&c);
	ct_wait_ms(&c, MINUTE_MS + 1);
	EQ(finish_all(&c, TASK_COMPLETE, "backup-job"), 1);
	EQ(backups_within(&c, 20, TASK_COMPLETE), 0);
}

T(the_state_is_saved_once_after_a_user_was_removed)
{
	owned(ct_fini) struct cluster_test c;
	struct team_user *u = object_new(OBJECT_USER);

	begin(&c, "live", NULL);
	u->head.id = u->spec.name = "ann";
	u->spec.role = USER_ADMIN;
	ct_put(&c, u, TX_ANY);
	EQ(backups_within(&c, 5, TASK_COMPLETE), 0);
	EQ(ask(&c, OP_USER_REMOVE, "ann", ""), 200);
	new_leader(&c);
	ct_wait_ms(&c, MINUTE_MS + 1);
	EQ(finish_all(&c, TASK_COMPLETE, "backup-job"), 1);
	EQ(backups_within(&c, 20, TASK_COMPLETE), 0);
}

T(restored_users_have_no_access_during_the_hold)
{
	owned(ct_fini) struct cluster_test c;
	struct team_user *u = object_new(OBJECT_USER);
	struct request r = { .user_id = "ann" };
	struct control_env env;
	struct cluster *held;
	struct err e;

	begin(&c, "live", NULL);
	env = env_of(&c);
	u->head.id = u->spec.name = "ann";
	u->spec.role = USER_ADMIN;
	ct_put(&c, u, TX_ANY);
	ct_wait_ms(&c, 1000);
	held = object_clone(state_cluster(c.state));
	held->held_since = c.now.wall_ns;
	ct_put(&c, held, TX_ANY);
	EQ(rights_identify(&env, &r, &e), 401);
	EQ(ask(&c, OP_HOLD_END, "", ""), 200);
	EQ(rights_identify(&env, &r, &e), 0);
}

T(a_clock_that_jumps_costs_one_backup_each_way)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "live", NULL);
	ct_wait_ms(&c, 400 * DAY_MS);
	EQ(backups_within(&c, 5, TASK_COMPLETE), 3);
	c.now.wall_ns = WALL_START;
	EQ(backups_within(&c, 5, TASK_COMPLETE), 3);
}

T(failures_are_repeated_ever_more_rarely_and_become_too_old)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "live", NULL);
	EQ(backups_within(&c, 100, TASK_FAILED), 2 * 6);
	OK(has_problem(&c, "backup-failed"));
	OK(!has_problem(&c, "backup-too-old"));
	(void)backups_within(&c, 10, TASK_FAILED);
	OK(has_problem(&c, "backup-too-old"));
	(void)backups_within(&c, 60, TASK_COMPLETE);
	OK(!has_problem(&c, "backup-"));
}

static void
fail_by_a_move(struct cluster_test *c)
{
	struct backup_series *x;

	(void)backups_within(c, 5, TASK_COMPLETE);
	x = object_clone(series_of_volume(
		c->state, state_at(c->state, OBJECT_VOLUME, 0)));
	x->failures = 1;
	x->err = "it was moved";
	x->reason = reason_name(REASON_VOLUME_CHANGED);
	x->tried_at = c->now.wall_ns;
	ct_put(c, x, TX_ANY);
}

T(a_backup_that_is_not_repeated_after_a_move_is_a_problem_immediately)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "stop", NULL);
	fail_by_a_move(&c);
	OK(has_problem(&c, "backup-failed"));
}

T(a_backup_that_a_move_has_ended_is_a_problem_only_after_a_while)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "live", NULL);
	fail_by_a_move(&c);
	ct_wait_ms(&c, 2 * MINUTE_MS);
	OK(!has_problem(&c, "backup-failed"));
	ct_wait_ms(&c, MINUTE_MS);
	OK(has_problem(&c, "backup-failed"));
}

static void
save_by_hand(struct cluster_test *c, bool is_detached, int end)
{
	EQ(ask_with(c, OP_BACKUP_JOB_NEW, "",
		    (struct params){ .detached = is_detached }, SAVE_A),
	   201);
	OK(finish_all(c, end, "backup-job") > 0);
}

T(without_a_schedule_only_a_failure_that_nobody_saw_is_a_problem)
{
	owned(ct_fini) struct cluster_test c;
	struct service *s;

	begin(&c, "live", NULL);
	s = object_clone(state_named(c.state, OBJECT_SERVICE, "db"));
	s->spec.labels =
		kvs_with(&s->spec.labels, object_arena(s), LABEL_BACKUP, "off");
	ct_put(&c, s, TX_ANY);
	ct_settle(&c);
	save_by_hand(&c, false, TASK_FAILED);
	OK(!has_problem(&c, "backup-failed"));
	save_by_hand(&c, true, TASK_FAILED);
	OK(has_problem(&c, "backup-failed"));
	save_by_hand(&c, true, TASK_COMPLETE);
	OK(!has_problem(&c, "backup-failed"));
}

static void
set_label(struct cluster_test *c, const char *key, const char *value)
{
	struct service *s = ct_service_edit(c, "db");

	s->spec.labels = kvs_with(&s->spec.labels, object_arena(s), key, value);
	ct_service_put(c, s);
}

static unsigned
scheduled_volumes(const struct cluster_test *c)
{
	unsigned count = 0;

	state_each (struct backup_series, s, c->state, OBJECT_SERIES)
		count += s->of.kind == BACKUP_OF_VOLUME && s->scheduled_at != 0;
	return count;
}

T(volumes_in_use_have_a_schedule_unless_a_label_declines)
{
	owned(ct_fini) struct cluster_test c;
	struct cluster *cluster;

	begin(&c, "live", NULL);
	set_label(&c, LABEL_BACKUP, "off");
	EQ(scheduled_volumes(&c), 0);
	set_label(&c, LABEL_BACKUP, NULL);
	EQ(scheduled_volumes(&c), 2);
	set_label(&c, LABEL_PREVIEW, "shop");
	EQ(scheduled_volumes(&c), 0);
	set_label(&c, LABEL_PREVIEW, NULL);
	(void)backups_within(&c, 480, TASK_FAILED);
	OK(has_problem(&c, "backup-too-old"));
	cluster = object_clone(state_cluster(c.state));
	cluster->spec.labels =
		kvs_with(&cluster->spec.labels, object_arena(cluster),
			 LABEL_BACKUP, "off");
	ct_put(&c, cluster, TX_ANY);
	ct_settle(&c);
	EQ(scheduled_volumes(&c), 0);
}

T(the_default_schedule_stops_no_service_but_a_command_does)
{
	owned(ct_fini) struct cluster_test c;
	unsigned stops = 0;

	begin(&c, "stop", NULL);
	set_label(&c, LABEL_BACKUP, NULL);
	ct_wait_ms(&c, DAY_MS);
	(void)finish_all(&c, TASK_COMPLETE, "backup-job");
	state_each (struct backup_job, j, c.state, OBJECT_BACKUP_JOB)
		if (j->of.kind == BACKUP_OF_VOLUME && j->phase != BACKUP_ENDED)
			EQ(j->policy.mode, BACKUP_PAUSE);
	EQ(scheduled_volumes(&c), 2);
	EQ(ask(&c, OP_BACKUP_JOB_NEW, "", SAVE_A), 201);
	state_each (struct backup_job, j, c.state, OBJECT_BACKUP_JOB)
		stops += j->phase != BACKUP_ENDED &&
			 j->policy.mode == BACKUP_STOP;
	EQ(stops, 2);
}

T(a_backup_of_the_state_includes_the_volumes_for_any_client)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "live", NULL);
	EQ(ask(&c, OP_BACKUP_JOB_NEW, "", "{\"Verb\":\"backup\"}"), 201);
	EQ(finish_all(&c, TASK_COMPLETE, "backup-job"), 3);
}

static void
mount_host_path(struct cluster_test *c, const char *path)
{
	struct service *s = ct_service_new(path + 1, 1);

	*array_add(&s->spec.task.container->mounts, object_arena(s)) =
		(struct mount){ MOUNT_BIND, path, "/x", .read_only = true };
	ct_service_put(c, s);
}

T(a_path_of_the_host_that_no_backup_has_is_a_problem)
{
	owned(ct_fini) struct cluster_test c;
	const struct volume_report r = {
		.paths = { (struct path_fact[]){ { "/usr", .exists = true },
						 { "/srv", .exists = true } },
			   2 },
		.cut = true
	};

	begin(&c, "live", NULL);
	mount_host_path(&c, "/usr");
	controllers_volumes(c.controllers, "node1", &r);
	ct_settle(&c);
	(void)finish_all(&c, TASK_COMPLETE, "");
	OK(!has_problem(&c, "backup-incomplete"));
	mount_host_path(&c, "/srv");
	(void)finish_all(&c, TASK_COMPLETE, "");
	OK(has_problem(&c, "backup-incomplete"));
}

static void
report_images(struct cluster_test *c, const char *image)
{
	uint64_t key = 0;
	const struct bytes keys = { (const uint8_t *)&key, sizeof(key) };

	OK(image_ref_key(image, &key));
	controllers_images(c->controllers, "node1", &keys);
	controllers_given(c->controllers, "node1", &keys);
	ct_settle(c);
}

static const struct backup_series *
series_named(const struct cluster_test *c, const char *name)
{
	return state_all_named(c->state, OBJECT_SERIES, name).v[0];
}

T(a_pulled_image_is_backed_up_and_a_missing_one_is_a_problem)
{
	owned(ct_fini) struct cluster_test c;
	struct service *s;

	begin(&c, "live", NULL);
	report_images(&c, "whoami");
	(void)finish_all(&c, TASK_COMPLETE, "backup-job");
	OK(series_named(&c, "whoami")->good_at != 0);
	OK(series_named(&c, "whoami")->tries_registry);
	s = ct_service_new("job", 0);
	s->spec.task.container->image = "absent";
	ct_service_put(&c, s);
	EQ(series_named(&c, "absent")->good_at, 0);
	for (int i = 0; i < 33; i++) {
		OK(i > 30 || !has_problem(&c, "backup-failed"));
		ct_wait_ms(&c, MINUTE_MS);
	}
	OK(has_problem(&c, "backup-failed"));
}

T(only_the_schedule_stops_a_service)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "stop", NULL);
	EQ(backups_within(&c, 100, TASK_FAILED), 2);
	EQ(ct_count(&c, "db", TASK_RUNNING, TASK_RUNNING), 1);
}

T(volumes_of_one_task_share_a_hook_and_its_failure)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "live", "dump");
	EQ(ask(&c, OP_BACKUP_JOB_NEW, "", SAVE_A), 201);
	EQ(finish_all(&c, TASK_COMPLETE, "exec"), 2);
	EQ(ask(&c, OP_BACKUP_JOB_NEW, "", SAVE_A), 201);
	EQ(finish_all(&c, TASK_FAILED, "backup-job"), 0);
}

T(all_parts_are_read_in_turn_and_damage_stays)
{
	for (int stops = 0; stops < 2; stops++) {
		owned(ct_fini) struct cluster_test c;

		begin(&c, stops ? "stop" : "live", NULL);
		bad_part = 10;
		for (unsigned hour = 1; hour < 14; hour++) {
			(void)backups_within(&c, 60, TASK_COMPLETE);
			EQ(has_problem(&c, "backup-damaged"), hour >= 10);
		}
		bad_part = 0;
		(void)backups_within(&c, 60, TASK_COMPLETE);
		OK(!has_problem(&c, "backup-"));
	}
}

/* Lets all continue, except the tasks of jobs in this phase. */
static void
hang_in(struct cluster_test *c, int phase)
{
	for (size_t i = 0; i < state_count(c->state, OBJECT_TASK);) {
		struct object_span all = state_all(c->state, OBJECT_BACKUP_JOB);
		const struct task *t = state_at(c->state, OBJECT_TASK, i);
		int end = TASK_COMPLETE;

		for (size_t k = 0; k < all.count; k++) {
			const struct backup_job *j = all.v[k];

			if (j->phase == phase && str_eq(j->task_id, t->head.id))
				end = TASK_RUNNING;
		}
		i = advance(c, t, end) ? 0 : i + 1;
	}
}

T(a_service_stops_after_the_probe_and_that_is_no_problem)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "stop", NULL);
	EQ(ask(&c, OP_BACKUP_JOB_NEW, "", SAVE_A), 201);
	hang_in(&c, BACKUP_BEFORE);
	EQ(ct_count(&c, "db", TASK_RUNNING, TASK_RUNNING), 1);
	hang_in(&c, BACKUP_RESTIC);
	ct_wait_ms(&c, 20 * MINUTE_MS);
	EQ(ct_count(&c, "db", TASK_RUNNING, TASK_RUNNING), 0);
	OK(!has_problem(&c, "too-few-replicas"));
}

/* ---- random histories ---------------------------------------------------- */

static bool
runs_restic(const struct cluster_test *c, const struct backup_job *j)
{
	const struct task *t =
		state_get(c->state, OBJECT_TASK, str_or(j->restic_id, ""));

	return t != NULL && !task_state_ended(t->status.state);
}

static void
check_rules(struct cluster_test *c)
{
	struct object_span all = state_all(c->state, OBJECT_BACKUP_JOB);

	for (size_t i = 0; i < all.count; i++) {
		const struct backup_job *j = all.v[i];

		if (!runs_restic(c, j))
			continue;
		if (j->policy.mode == BACKUP_STOP && !j->probes)
			EQ(ct_count(c, "db", TASK_RUNNING, 0), 0);
		for (size_t k = 0; k < i; k++) {
			const struct backup_job *x = all.v[k];

			OK(!runs_restic(c, x) ||
			   !str_eq(x->of.repository, j->of.repository));
		}
	}
}

static void
act(struct cluster_test *c, uint64_t dice)
{
	struct object_span jobs = state_all(c->state, OBJECT_BACKUP_JOB);
	struct object_span tasks = state_all(c->state, OBJECT_TASK);
	const uint64_t what = dice % 32, which = dice / 32;

	if (what == 0)
		(void)ask(c, OP_BACKUP_JOB_NEW, "", SAVE_A);
	else if (what == 1)
		(void)ask(c, OP_BACKUP_JOB_NEW, "",
			  "{\"Verb\":\"restore\",\"Volume\":\"bb\"}");
	else if (what == 2)
		(void)ask(c, OP_TARGET_SET, "",
			  which % 2 ? "{\"Repository\":\"/t\"}"
				    : "{\"Repository\":\"/u\"}");
	else if (what == 3 && jobs.count > 0)
		(void)ask(
			c, OP_BACKUP_JOB_CANCEL,
			((const struct object *)jobs.v[which % jobs.count])->id,
			"");
	else if (what == 4)
		new_leader(c);
	else if (what < 8)
		ct_wait_ms(c, which % (8 * MINUTE_MS));
	else
		(void)advance(c, tasks.v[which % tasks.count],
			      what < 12 ? TASK_FAILED : TASK_COMPLETE);
}

T(a_repository_has_one_writer_and_all_ends_well)
{
	for (uint64_t seed = 1; seed <= T_TRIES(60); seed++) {
		owned(ct_fini) struct cluster_test c;
		uint64_t dice = seed;

		begin(&c, seed % 2 ? "stop" : "live", seed % 3 ? "dump" : NULL);
		for (int i = 0; i < 300; i++) {
			act(&c, rand_next(&dice));
			check_rules(&c);
		}
		(void)backups_within(&c, 800, TASK_COMPLETE);
		OK(!has_problem(&c, "backup-"));
		EQ(ct_count(&c, "db", TASK_RUNNING, TASK_RUNNING), 1);
	}
}

static const struct backup_job *
restore_job(struct cluster_test *c)
{
	for (size_t i = 0; i < state_count(c->state, OBJECT_BACKUP_JOB); i++) {
		const struct backup_job *j =
			state_at(c->state, OBJECT_BACKUP_JOB, i);

		if (j->verb == BACKUP_RESTORE)
			return j;
	}
	abort();
}

/* The node has the restore's copy, without the mark of a complete one. */
static void
report_unmarked(struct cluster_test *c, const char *failure)
{
	const struct backup_job *j = restore_job(c);
	struct volume_fact f = { COPY_INCOMING,	     j->as,
				 j->of.volume_id,    j->next_epoch,
				 .move = j->head.id, .kind = VOLUME_PLAIN };
	struct volume_work work = { f.move, f.id, .err = failure };

	controllers_volumes(c->controllers, "node1",
			    &(struct volume_report){ .facts = { &f, 1 },
						     .work = { &work, 1 } });
	ct_settle(c);
}

T(a_restore_fails_if_its_disk_is_reverted_to_half_of_the_files)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c, "live", NULL);
	EQ(ask(&c, OP_BACKUP_JOB_NEW, "",
	       "{\"Verb\":\"restore\",\"Volume\":\"aa\",\"As\":\"cc\"}"),
	   201);
	EQ(finish_all(&c, TASK_COMPLETE, "backup-job"), 1);
	OK(restore_job(&c)->marks_copy);
	report_unmarked(&c, NULL);
	EQ(restore_job(&c)->phase, BACKUP_ARRIVE);
	report_unmarked(&c, "it is incomplete");
	EQ(restore_job(&c)->phase, BACKUP_ENDED);
	OK(str_starts(str_or(restore_job(&c)->err, ""),
		      "the new copy was lost"));
}

T(credentials_in_a_secret_may_be_saved_on_windows)
{
	static const struct bytes files[] = {
		{ (const uint8_t *)"\xef\xbb\xbfK=v\r\n", 8 },
		{ (const uint8_t *)"\xff\xfeK\0=\0v\0\r\0\n\0", 12 },
	};

	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		owned(arena_fini) struct arena a = { 0 };
		struct content_owner *secret = object_new(OBJECT_SECRET);
		struct content *content = object_new(OBJECT_CONTENT);
		struct cluster_test c;

		ct_init(&c, 1);
		secret->head.id = secret->spec.name = "s3";
		secret->content = content->head.id = "content";
		content->owner = "s3";
		content->data = files[i];
		ct_put(&c, secret, TX_ANY);
		ct_put(&c, content, TX_ANY);
		EQ_STR(restic_credentials(
			       c.state,
			       &(struct backup_target){ .secret = "s3" }, &a),
		       "K=v\n");
		ct_fini(&c);
	}
}
