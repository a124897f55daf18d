/* standbys_test.c - the problems of a volume on node1 with standbys on node2
 * and node3, over days and with wrong clocks. */
#include "core/manager/homes/standbys.h"

#include "core/api/problems/problems.h"
#include "core/model/lineage.h"
#include "test/unit/core/manager/cluster.h"

#define ID "aaaaaaaaaaaaaaaaaaaaaaaaa"
#define DAY_MS UINT64_C(86400000)

static bool
has_problem(struct cluster_test *c, const char *kind)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct control_env env = { c->state, c->controllers, c->now,
					 &c->rand, .node_id = "node1" };
	const struct problems all = problems_find(&env, &a);

	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].kind, kind))
			return true;
	return false;
}

static void
report(struct cluster_test *c, const char *node, struct volume_fact f,
       struct standby_status s)
{
	f.role = f.role ?: COPY_STANDBY;
	f.name = "db";
	f.id = s.id = ID;
	f.epoch = 1;
	f.kind = VOLUME_PLAIN;
	f.complete = true;
	controllers_volumes(c->controllers, node,
			    &(struct volume_report){ .facts = { &f, 1 },
						     .standbys = { &s, 1 } });
}

static void
report_standbys(struct cluster_test *c, struct standby_status s)
{
	report(c, "node2", (struct volume_fact){ .as_of = c->now.wall_ns }, s);
	report(c, "node3", (struct volume_fact){ .as_of = c->now.wall_ns }, s);
	ct_settle(c);
}

static void
begin(struct cluster_test *c)
{
	static const char *const names[] = { "node1", "node2", "node3" };
	struct kv label = { LABEL_STANDBY, "2" };

	ct_init(c, 0);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		struct node_object *n = ct_node_new(names[i]);

		ct_put(c, n, TX_ABSENT);
	}
	report(c, "node1",
	       (struct volume_fact){ COPY_LIVE, .labels = { &label, 1 } },
	       (struct standby_status){ 0 });
	ct_settle(c);
	report_standbys(c, (struct standby_status){ 0 });
}

T(a_check_expires_and_a_clock_that_is_ahead_hides_no_age)
{
	struct standby_status s = { 0 };
	struct cluster_test c;

	begin(&c);
	OK(!has_problem(&c, "standby-unchecked")); /* an earlier release */
	s.checked_at = c.now.wall_ns;
	for (int day = 1; day <= 15; day++) {
		ct_wait_ms(&c, DAY_MS);
		report_standbys(&c, s);
		EQ(has_problem(&c, "standby-unchecked"), day == 15);
	}
	OK(!has_problem(&c, "standby-too-old"));
	s.is_overdue = true;
	report_standbys(&c, s);
	OK(has_problem(&c, "standby-too-old"));
	ct_fini(&c);
}

T(long_pauses_are_a_problem)
{
	owned(ct_fini) struct cluster_test c;

	begin(&c);
	report_standbys(&c, (struct standby_status){ .pause_ms = 3000 });
	OK(!has_problem(&c, "often-frozen"));
	report_standbys(&c, (struct standby_status){ .pause_ms = 3000,
						     .freezes_much = true });
	OK(has_problem(&c, "often-frozen"));
}

T(the_lineage_tells_the_newer_standby)
{
	const struct lineage_step step = { LINEAGE_WRITTEN, 1, 1 };
	struct volume_fact f = { .as_of = 2 };
	struct standby_group g;
	struct cluster_test c;
	struct homes_view v;
	const char *why;

	begin(&c);
	homes_view_init(&v, c.state, c.controllers, c.now);
	f.lineage = lineage_advance(NULL, step, &v.arena);
	report(&c, "node2", f, (struct standby_status){ 0 });
	f.lineage = lineage_advance(f.lineage, step, &v.arena);
	f.as_of = 1;
	report(&c, "node3", f, (struct standby_status){ 0 });
	OK(standbys_group(&v, homes_get(&v, OBJECT_VOLUME, ID), &g));
	OK(takeover_choose(&v, &g, TAKEOVER_BY_USER, NULL, &why).n ==
	   homes_node(&v, "node3"));
	homes_view_end(&v, NULL);
	ct_fini(&c);
}

/* node4 is silent, and node2 says that it is missing the copy. */
T(lost_writes_are_a_problem_while_their_copy_exists_or_else_for_a_day)
{
	for (int exists = 0; exists < 2; exists++) {
		struct volume_object *o;
		struct cluster_test c;

		begin(&c);
		ct_put(&c, ct_node_new("node4"), TX_ABSENT);
		o = object_clone(state_get(c.state, OBJECT_VOLUME, ID));
		o->news.at = c.now.wall_ns;
		takeover_note(&(struct volume_move){ .lost_ns = NS_PER_S }, o,
			      volume_add_copy(o, exists ? "node4" : "node2", 1,
					      o->news.at));
		o->news.turn = VOLUME_MOVED;
		ct_put(&c, o, TX_ANY);
		ct_wait_ms(&c, DAY_MS / 2);
		OK(has_problem(&c, "data-failed-over"));
		ct_wait_ms(&c, DAY_MS);
		EQ(has_problem(&c, "data-failed-over"), exists);
		ct_fini(&c);
	}
}
