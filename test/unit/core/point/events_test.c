/* events_test.c - only a change makes a revision. However many events follow a
 * release, a rollback returns to the release before it, with its data. */
#include "core/base/rand.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "test/unit/core/point/shop.h"

#define DEPLOY "POST /stacks/blog/deploy?start=true"
#define DIGEST_OF(x) "sha256:" x x x x x x x x
#define DIGEST DIGEST_OF("0123abcd")
#define ROWS "{\"Type\":\"volume\",\"Source\":\"rows\",\"Target\":\"/data\"}"
#define STEPS 24

enum member { DB, WEB, JOB, MEMBERS };

static const struct {
	const char *name, *mounts, *task, *mode;
} members[] = {
	[DB] = { "blog_db", ROWS, "", "\"Replicated\":{\"Replicas\":1}" },
	[WEB] = { "blog_web", "", "", "\"Replicated\":{\"Replicas\":2}" },
	[JOB] = { "blog_job", "", ",\"RestartPolicy\":{\"Condition\":\"none\"}",
		  "\"ReplicatedJob\":{}" },
};

struct release {
	int version[MEMBERS];
	const char *point; /* the ID of the point that ended it */
};

struct blog {
	struct shop s;
	uint64_t dice;
	const char *image;
	/* The parameters of a deployment that changes nothing. */
	const char *rerun_query;
	struct release now, before;
	bool has_rolled_back; /* since the last release */
	int last_version;
};

static const struct service *
service_of(struct blog *b, enum member m)
{
	return state_named(b->s.c.state, OBJECT_SERVICE, members[m].name);
}

static bool
is_job_running(struct blog *b, const struct task *t)
{
	return service_of(b, JOB) != NULL && t->status.state == TASK_RUNNING &&
	       str_eq(t->service_id, service_of(b, JOB)->head.id);
}

static void
complete_tasks(struct blog *b)
{
	for (size_t i = 0; i < state_count(b->s.c.state, OBJECT_TASK); i++) {
		const struct task *t = state_at(b->s.c.state, OBJECT_TASK, i);

		if (is_job_running(b, t) ||
		    (task_is_one_off(t) && t->status.state == TASK_RUNNING))
			ct_report(&b->s.c, t, TASK_COMPLETE);
	}
}

static void
ask(struct blog *b, const char *line, const char *body)
{
	if (shop_ask(&b->s, line, body) >= 400)
		EQ_STR(b->s.answer, line);
	for (int i = 0; i < ROUNDS; i++) {
		shop_round(&b->s);
		complete_tasks(b);
	}
}

/* flags are members of each service's JSON object. */
static const char *
files_of(struct blog *b, const char *flags)
{
	const char *text = "";

	for (int m = 0; m < MEMBERS; m++)
		text = arena_printf(
			&b->s.arena,
			"%s%s{%s\"Spec\":{\"Name\":\"%s\",\"Mode\":{%s},"
			"\"Labels\":{\"" STACK_LABEL "\":\"blog\","
			"\"" LABEL_PROTECT "\":\"true\"},\"TaskTemplate\":{"
			"\"ContainerSpec\":{\"Image\":\"%s\",\"Env\":["
			"\"V=%d\"],\"Mounts\":[%s]}%s}}}",
			text, m > 0 ? "," : "", flags, members[m].name,
			members[m].mode, b->image, b->now.version[m],
			members[m].mounts, members[m].task);
	return arena_printf(&b->s.arena, STACK("blog", "%s"), text);
}

static struct entries
history_of(struct blog *b)
{
	return history_entries(b->s.c.state, "blog", &b->s.arena);
}

static struct points
points_of(struct blog *b)
{
	return take_list(b->s.c.state, "blog", &b->s.arena);
}

/* ---- steps --------------------------------------------------------------- */

static void
release(struct blog *b)
{
	const uint64_t changed = 1 + rand_next(&b->dice) % ((1 << MEMBERS) - 1);
	struct points all;

	b->before = b->now;
	b->last_version++;
	for (int m = 0; m < MEMBERS; m++)
		if (changed & 1U << m)
			b->now.version[m] = b->last_version;
	ask(b, DEPLOY, files_of(b, ""));
	all = points_of(b);
	OK(all.count > 0);
	b->before.point =
		arena_strdup(&b->s.arena, all.v[all.count - 1]->head.id);
	b->has_rolled_back = false;
}

static void
deploy_unchanged(struct blog *b, const char *flags)
{
	ask(b, arena_printf(&b->s.arena, DEPLOY "%s", b->rerun_query),
	    files_of(b, flags));
}

static void
rerun(struct blog *b)
{
	deploy_unchanged(b, "");
}

static void
recreate(struct blog *b)
{
	deploy_unchanged(b, "\"Recreate\":true,");
}

static void
update(struct blog *b, const struct service *s, const struct service_spec *to)
{
	owned(buf_fini) struct buf text = { 0 };

	model_json_write(&service_spec_type, to, &text);
	ask(b,
	    arena_printf(&b->s.arena, "POST /services/%s/update?version=%llu",
			 s->head.id, (unsigned long long)s->head.version.index),
	    buf_cstr(&text));
}

static void
force(struct blog *b)
{
	const struct service *s =
		service_of(b, (enum member)(rand_next(&b->dice) % MEMBERS));
	struct service_spec to = s->spec;

	to.task.force_update++;
	update(b, s, &to);
}

static void
scale(struct blog *b)
{
	const struct service *s = service_of(b, WEB);
	struct service_spec *to =
		model_dup(&service_spec_type, &s->spec, &b->s.arena);

	to->mode.replicated->replicas.v = service_replicas(to) % 3 + 1;
	update(b, s, to);
}

static void
restart(struct blog *b)
{
	ask(b, "POST /stacks/blog/restart", NULL);
}

static void
stop_and_start(struct blog *b)
{
	ask(b, "POST /stacks/blog/stop", NULL);
	if (rand_next(&b->dice) % 2 == 0)
		rerun(b);
	else
		ask(b, "POST /stacks/blog/start", NULL);
}

static void
run_one_off(struct blog *b)
{
	ask(b, "POST /stacks/blog/run?service=web", "{\"Command\":[\"true\"]}");
}

static void
expect_versions(struct blog *b)
{
	for (int m = 0; m < MEMBERS; m++)
		EQ_STR(service_of(b, m)->spec.task.container->env.v[0],
		       arena_printf(&b->s.arena, "V=%d", b->now.version[m]));
}

static void
roll_back(struct blog *b)
{
	const char *line = rand_next(&b->dice) % 2 == 0
				   ? "POST /stacks/blog/rollback"
				   : "POST /stacks/blog/restore";

	if (b->has_rolled_back) {
		OK(shop_ask(&b->s, line, NULL) >= 400);
		return;
	}
	ask(b, line, NULL);
	b->now = b->before;
	b->has_rolled_back = true;
}

/* ---- the property -------------------------------------------------------- */

static void
expect_way_back(struct blog *b)
{
	const struct point *p =
		state_get(b->s.c.state, OBJECT_POINT, b->before.point);
	const struct stack_entry *to = rollback_target(history_of(b));

	OK(p != NULL && p->phase == POINT_READY);
	OK(to != NULL);
	EQ(to->state->services.count, MEMBERS);
	for (uint32_t i = 0; i < MEMBERS; i++) {
		const struct service_spec *s = &to->state->services.v[i].spec;

		for (int m = 0; m < MEMBERS; m++)
			if (str_eq(s->name, members[m].name))
				EQ_STR(s->task.container->env.v[0],
				       arena_printf(&b->s.arena, "V=%d",
						    b->before.version[m]));
	}
	EQ(shop_ask(&b->s, "POST /stacks/blog/restore?dry-run=true", NULL),
	   200);
	OK(strstr(b->s.answer, arena_printf(&b->s.arena, "\"Point\":\"%s\"",
					    point_name(p, &b->s.arena))) !=
	   NULL);
}

static void
blog_open(struct blog *b, const char *image, const char *rerun_query)
{
	*b = (struct blog){ .image = image, .rerun_query = rerun_query };
	shop_open(&b->s);
	b->s.repeats_syncs = true;
	ask(b, DEPLOY, files_of(b, ""));
}

static void
blog_close(struct blog *b)
{
	shop_close(&b->s);
}

static void
live(uint64_t seed, const char *image, const char *rerun_query)
{
	static void (*const steps[])(struct blog *) = {
		release, release, roll_back,	  rerun,       rerun,
		rerun,	 force,	  recreate,	  scale,       scale,
		restart, force,	  stop_and_start, run_one_off,
	};
	owned(blog_close) struct blog b;

	blog_open(&b, image, rerun_query);
	b.dice = seed;
	release(&b);
	for (int i = 0; i < STEPS; i++) {
		steps[rand_next(&b.dice) % ARRAY_LEN(steps)](&b);
		expect_versions(&b);
		if (!b.has_rolled_back)
			expect_way_back(&b);
	}
	roll_back(&b);
	expect_versions(&b);
}

T(a_rollback_returns_to_the_previous_release_after_any_events)
{
	for (uint64_t seed = 1; seed <= 3; seed++)
		live(seed, "x@" DIGEST, "");
}

/* Each restart might pull another image, and so gets a restore point. */
T(events_displace_no_point_if_the_tag_has_no_digest)
{
	for (uint64_t seed = 11; seed <= 12; seed++)
		live(seed, "x", "");
}

/* 0.7.0 stored the same entries, and a restore point before each. */
T(a_history_with_a_point_before_each_rerun_is_read_alike)
{
	for (uint64_t seed = 21; seed <= 22; seed++)
		live(seed, "x@" DIGEST, "&snapshot=true");
}

/* ---- examples ------------------------------------------------------------ */

/* Returns for example "1 deploy, 2 deploy>1, 3 rerun". */
static const char *
listing(struct blog *b)
{
	LIST_OF(struct stack_entry) all = { 0 };
	struct arena *a = &b->s.arena;
	const char *text = "";
	struct err e;

	EQ(shop_ask(&b->s, "GET /stacks/blog/history", NULL), 200);
	EQ(model_json_read_list(&stack_entry_type, b->s.answer,
				strlen(b->s.answer), a, &all, &e),
	   0);
	for (const struct stack_entry *x = all.v; x < all.v + all.count; x++)
		text = arena_printf(
			a, "%s%s%d %s%s", text, x > all.v ? ", " : "",
			(int)x->number,
			x->event != ENTRY_REVISES
				? enum_name(&entry_event_names, x->event)
				: enum_name(&entry_kind_names, x->kind),
			x->rollback_to.set
				? arena_printf(a, ">%d", (int)x->rollback_to.v)
				: "");
	return text;
}

T(events_take_no_point_and_displace_no_revision)
{
	owned(blog_close) struct blog b;

	blog_open(&b, "x@" DIGEST, "");
	release(&b);
	scale(&b);
	for (int i = 0; i < 12; i++)
		rerun(&b);
	recreate(&b);
	EQ_STR(listing(&b), "1 deploy, 2 deploy>1, 3 scale, 4 scale, 13 rerun, "
			    "14 rerun, 15 rerun, 16 restart");
	EQ(points_of(&b).count, 1);
}

T(a_revision_has_the_points_of_its_events)
{
	owned(blog_close) struct blog b;

	blog_open(&b, "x@" DIGEST, "");
	rerun(&b);
	release(&b);
	EQ(shop_ask(&b.s, "POST /stacks/blog/restore?to=1&dry-run=true", NULL),
	   200);
	OK(strstr(b.s.answer, "\"Point\":\"2.1\"") != NULL);
}

T(a_rollback_does_not_undo_the_restart_of_an_unchanged_service)
{
	owned(blog_close) struct blog b;

	blog_open(&b, "x@" DIGEST, "");
	b.now.version[WEB] = 1;
	ask(&b, DEPLOY, files_of(&b, ""));
	recreate(&b);
	ask(&b, "POST /stacks/blog/rollback", NULL);
	b.now.version[WEB] = 0;
	expect_versions(&b);
	EQ(service_of(&b, DB)->spec.task.force_update, 1);
}

static void
pin(struct blog *b, const char *digest)
{
	struct service *s = object_clone(service_of(b, WEB));

	s->pin = image_pin_copy(&(struct image_pin){ .digest = digest },
				object_arena(s));
	ct_put(&b->s.c, s, TX_ANY);
}

T(a_restart_that_pulls_another_image_is_a_revision)
{
	owned(blog_close) struct blog b;

	blog_open(&b, "x", "");
	pin(&b, DIGEST);
	recreate(&b);
	pin(&b, DIGEST);
	EQ_STR(listing(&b), "1 deploy, 2 restart");
	recreate(&b);
	pin(&b, DIGEST_OF("4567ef01"));
	EQ_STR(listing(&b), "1 deploy, 2 restart, 3 deploy>2");
	ask(&b, "POST /stacks/blog/rollback", NULL);
	EQ_STR(service_of(&b, WEB)->pin->digest, DIGEST);
}
