/* event_test.c - the changes of the cluster that are reported as events, and
 * the filters that select them. */
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "test/unit/core/api/world.h"

static const char *
event(struct world *w)
{
	static const struct now at = { 0, INT64_C(1234567890123456789) };
	struct buf line = { 0 };
	struct api_event n;
	const char *text = "none";

	OK(w->changes.count == 1);
	if (control_event(w->state, &w->changes.v[0], at, &w->arena, &n)) {
		api_event_write(&n, &line);
		text = arena_strndup(&w->arena, line.p, line.len);
	}
	buf_fini(&line);
	return text;
}

T(changes_are_reported_as_dockers_events)
{
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	EQ_STR(event(&w),
	       arena_printf(&w.arena,
			    "{\"Type\":\"service\",\"Action\":\"create\","
			    "\"Actor\":{\"ID\":\"%s\",\"Attributes\":{"
			    "\"name\":\"web\"}},\"scope\":\"swarm\","
			    "\"time\":1234567890,"
			    "\"timeNano\":1234567890123456789}\n",
			    w.id));
	put_web_task(&w, "task1", 1, TASK_RUNNING, TASK_RUNNING);
	EQ_STR(event(&w), "none");
	EQ(update(&w, "web", "",
		  WEB_SPEC(",\"Mode\":{\"Replicated\":{\"Replicas\":3}}")),
	   200);
	OK(strstr(event(&w),
		  "\"Attributes\":{\"image.new\":\"x\",\"image.old\":"
		  "\"nosuch:1\",\"name\":\"web\",\"replicas.new\":\"3\","
		  "\"replicas.old\":\"1\"}") != NULL);
	EQ(update(&w, "web", "&rollback=previous", "{}"), 200);
	OK(strstr(event(&w), "\"updatestate.new\":\"rollback_started\"") !=
	   NULL);
	EQ(ask(&w, "POST", "/nodes/host-a/update?version=1",
	       "{\"Role\":\"manager\",\"Availability\":\"drain\"}"),
	   200);
	OK(strstr(event(&w), "\"Attributes\":{\"availability.new\":\"drain\","
			     "\"availability.old\":\"active\","
			     "\"name\":\"host-a\"}") != NULL);
	EQ(ask(&w, "DELETE", "/services/web", NULL), 200);
	OK(strstr(event(&w), "\"Action\":\"remove\"") != NULL);
	world_close(&w);
}

static bool
is_event(struct service before, struct service after)
{
	const struct change c = { .type = OBJECT_SERVICE,
				  .before = &before,
				  .after = &after };
	owned(arena_fini) struct arena a = { 0 };
	struct api_event e;

	before.head.type = after.head.type = OBJECT_SERVICE;
	before.spec.name = after.spec.name = "web";
	after.head.version.index++;
	return control_event(NULL, &c, (struct now){ 0 }, &a, &e);
}

T(the_leaders_notes_in_a_service_are_no_events)
{
	struct update_status goes = { .state = UPDATE_UPDATING,
				      .message = "a" };
	struct update_status waits = { .state = UPDATE_UPDATING,
				       .message = "b" };
	struct update_status done = { .state = UPDATE_COMPLETED,
				      .message = "c" };
	struct revision old = { 0 };
	const struct service s = { .update_status = &goes, .fallback = &old };

	OK(!is_event(s, (struct service){ .update_status = &goes }));
	OK(!is_event(s, (struct service){ .update_status = &waits,
					  .fallback = &old }));
	OK(is_event(s, (struct service){ .update_status = &done }));
	OK(is_event(s, s)); /* a user's update that changes nothing */
}

static struct api_event_filter *
event_filter(const char *text)
{

	struct request r = { .params.filters = text };
	struct api_event_filter *f = NULL;
	struct err e;

	EQ(api_event_filter_new(&r, &f, &e), 0);
	return f;
}

/* Returns the change of a running task to this state. */
static struct change
task_change(int state, struct task *before, struct task *after)
{
	static struct container_status exits = { .exit_code = 2 };

	*before = (struct task){ .head.id = "t1",
				 .service_id = "s1",
				 .service_name = "web",
				 .slot = 3,
				 .node_id = "n1" };
	before->status.state = TASK_RUNNING;
	*after = *before;
	after->status.state = state;
	after->status.err = "task: non-zero exit (2)";
	after->status.container = &exits;
	return (struct change){ .type = OBJECT_TASK,
				.before = &before->head,
				.after = &after->head };
}

T(a_failed_task_is_an_event)
{
	static const struct {
		const char *filters;
		bool passes;
	} rows[] = {
		{ "", true },
		{ "{\"type\":[\"task\"],\"event\":[\"fail\"]}", true },
		{ "{\"service\":[\"web\"]}", true },
		{ "{\"node\":[\"n1\"]}", true },
		{ "{\"service\":[\"other\"]}", false },
		{ "{\"container\":[\"web\"]}", false },
	};
	struct task before, after;
	struct change c = task_change(TASK_FAILED, &before, &after);
	struct arena a = { 0 };
	struct buf line = { 0 };
	struct api_event n;

	OK(control_event(NULL, &c, (struct now){ 0 }, &a, &n));
	api_event_write(&n, &line);
	EQ_STR(buf_cstr(&line),
	       "{\"Type\":\"task\",\"Action\":\"fail\",\"Actor\":{\"ID\":"
	       "\"t1\",\"Attributes\":{\"error\":\"task: non-zero exit (2)\","
	       "\"exitCode\":\"2\",\"name\":\"web.3\",\"node\":\"n1\","
	       "\"service\":\"web\"}},\"scope\":\"swarm\",\"time\":0,"
	       "\"timeNano\":0}\n");
	buf_fini(&line);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct api_event_filter *f = event_filter(rows[i].filters);

		T_ROW(rows[i].filters);
		EQ(api_event_passes(f, &n), rows[i].passes);
		api_event_filter_free(f);
	}
	c = task_change(TASK_COMPLETE, &before, &after);
	OK(!control_event(NULL, &c, (struct now){ 0 }, &a, &n));
	c.before = NULL; /* as from a snapshot */
	after.status.state = TASK_FAILED;
	OK(!control_event(NULL, &c, (struct now){ 0 }, &a, &n));
	arena_fini(&a);
}

/* Puts a task in the place of t1 and returns the event of its change. */
static struct api_event
replace(struct world *w, const char *node_id)
{
	struct change c = { .type = OBJECT_TASK };
	struct task *t;
	struct api_event n;

	put_web_task(w, "t2", 1, TASK_ASSIGNED, TASK_RUNNING);
	t = object_clone(state_get(w->state, OBJECT_TASK, "t2"));
	t->node_id = node_id;
	t->spec_version++; /* the service has other labels, for example */
	c.after = &t->head;
	OK(control_event(w->state, &c, w->env.now, &w->arena, &n));
	object_unref(t);
	return n;
}

T(a_task_that_takes_the_place_of_another_says_why)
{
	struct api_event n;
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	put_web_task(&w, "t1", 1, TASK_RUNNING, TASK_SHUTDOWN);
	EQ_STR(event(&w), "none"); /* the first one in its place */
	EQ(ask(&w, "POST", "/nodes/host-a/update?version=1",
	       "{\"Role\":\"manager\",\"Availability\":\"drain\"}"),
	   200);
	n = replace(&w, "n2");
	EQ_STR(n.action, "move");
	EQ_STR(n.actor.id, "t2");
	EQ_STR(kvs_get(&n.actor.attributes, "name"), "web.1");
	EQ_STR(kvs_get(&n.actor.attributes, "replaced"), "t1");
	EQ_STR(kvs_get(&n.actor.attributes, "host.old"), "host-a");
	EQ_STR(kvs_get(&n.actor.attributes, "host.new"), "n2");
	EQ_STR(kvs_get(&n.actor.attributes, "reason"),
	       "node host-a is drained");
	world_close(&w);
}

T(a_restarted_task_is_replaced_for_its_error)
{
	struct api_event n;
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	put_web_task(&w, "t1", 1, TASK_COMPLETE, TASK_SHUTDOWN);
	n = replace(&w, WORLD_NODE);
	EQ_STR(n.action, "replace");
	EQ_STR(kvs_get(&n.actor.attributes, "reason"), "it had exited");
	world_close(&w);
}

T(a_task_that_a_user_restarted_says_so)
{
	struct tx tx = { 0 };
	struct api_event n;
	struct world w;
	struct task *t;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	put_web_task(&w, "t1", 1, TASK_SHUTDOWN, TASK_SHUTDOWN);
	t = object_clone(state_get(w.state, OBJECT_TASK, "t1"));
	t->status.message = TASK_RESTARTED;
	t->status.reason = reason_name(REASON_RESTARTED);
	tx_put(&tx, t, TX_ANY);
	world_apply(&w, &tx);
	tx_fini(&tx);
	n = replace(&w, WORLD_NODE);
	EQ_STR(kvs_get(&n.actor.attributes, "reason"), "a user restarted it");
	world_close(&w);
}

T(event_filters_select_events)
{
	static const struct {
		const char *filters;
		bool passes;
	} rows[] = {
		{ "", true },
		{ "{\"type\":[\"service\"]}", true },
		{ "{\"type\":[\"node\",\"container\"]}", false },
		{ "{\"event\":[\"create\"]}", true },
		{ "{\"event\":[\"remove\"]}", false },
		{ "{\"scope\":[\"swarm\"]}", true },
		{ "{\"scope\":[\"local\"]}", false },
		{ "{\"colour\":[\"red\"]}", true },
		{ "{\"service\":[\"web\"]}", true },
		{ "{\"service\":[\"other\"]}", false },
		{ "{\"container\":[\"web\"]}", false },
		{ "{\"label\":[\"x\"]}", false },
	};
	struct api_event n;
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	OK(control_event(w.state, &w.changes.v[0], w.env.now, &w.arena, &n));
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct api_event_filter *f = event_filter(rows[i].filters);

		T_ROW(rows[i].filters);
		EQ(api_event_passes(f, &n), rows[i].passes);
		api_event_filter_free(f);
	}
	world_close(&w);
}
