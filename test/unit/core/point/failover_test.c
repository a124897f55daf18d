/* failover_test.c - where standbys are placed, when they are armed, how soon
 * the task starts after a failover, and what the cluster says about it. */
#include "core/protocol/volume/protection.h"
#include "test/unit/core/point/shop.h"

#define FAILS_OVER "\"swarm.standby\":\"1\",\"" LABEL_ON_LOSS "\":\"standby\""
#define BLOG STACK("blog", SERVICE("blog", "db", "rows", FAILS_OVER, "1"))

static void
open_blog(struct shop *s)
{
	shop_open(s);
	s->repeats_syncs = true;
	shop_do(s, "POST /stacks/blog/deploy", BLOG);
}

static const struct volume_standby *
standby_of(const struct shop *s)
{
	return &shop_volume(s, "rows")->standbys.v[0];
}

static struct shop_host *
home_of(struct shop *s)
{
	return shop_host(s, shop_volume(s, "rows")->node_id);
}

static struct shop_host *
third_host(struct shop *s)
{
	struct shop_host *h = s->hosts;

	while (h == home_of(s) || str_eq(h->id, standby_of(s)->node_id))
		h++;
	return h;
}

static void
set_role(struct shop *s, const char *node_id, int role)
{
	struct node_object *n = ct_node(&s->c, node_id);

	n->role = n->spec.role = role;
	ct_node_put(&s->c, n);
}

static void
set_availability(struct shop *s, const char *node_id, int availability)
{
	struct node_object *n = ct_node(&s->c, node_id);

	n->spec.availability = availability;
	ct_put(&s->c, n, TX_ANY); /* the leader acts in the next round */
}

T(standbys_are_spread_over_the_hosts)
{
	owned(shop_close) struct shop s;
	unsigned counts[HOSTS] = { 0 };

	shop_open(&s);
	set_availability(&s, "node2", NODE_PAUSE);
	set_availability(&s, "node3", NODE_PAUSE);
	for (int i = 0; i < 6; i++)
		shop_do(&s,
			arena_printf(&s.arena, "POST /stacks/s%d/deploy", i),
			arena_printf(&s.arena,
				     STACK("s%d", SERVICE("s%d", "db", "v%d",
							  FAILS_OVER, "1")),
				     i, i, i, i));
	set_availability(&s, "node2", NODE_ACTIVE);
	set_availability(&s, "node3", NODE_ACTIVE);
	shop_run(&s);
	state_each (struct volume_object, o, s.c.state, OBJECT_VOLUME)
		for (uint32_t i = 0; i < o->standbys.count; i++)
			counts[shop_host(&s, o->standbys.v[i].node_id) -
			       s.hosts]++;
	OK(counts[1] >= 3);
	OK(counts[2] >= 3);
}

T(a_lease_is_not_required_if_it_could_only_freeze_the_primary)
{
	enum { W = ROLE_WORKER, M = ROLE_MANAGER };
	static const struct {
		const char *what;
		int home, standby, third;
		bool has_lease;
	} rows[] = {
		{ "three managers", M, M, M, true },
		{ "two managers", M, M, W, false },
		{ "the standby is a worker", M, W, M, true },
		{ "the primary is a worker", W, M, M, true },
		{ "one manager", M, W, W, true },
	};
	owned(shop_close) struct shop s;

	open_blog(&s);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].what);
		set_role(&s, home_of(&s)->id, rows[i].home);
		set_role(&s, standby_of(&s)->node_id, rows[i].standby);
		set_role(&s, third_host(&s)->id, rows[i].third);
		shop_run(&s);
		EQ(standby_of(&s)->guard != 0, rows[i].has_lease);
		if (!rows[i].has_lease)
			OK(shop_problem(&s, "no-failover") == NULL);
	}
}

T(the_lease_ends_if_the_third_manager_stays_down)
{
	owned(shop_close) struct shop s;
	struct node_object *n;

	open_blog(&s);
	for (int i = 0; i < HOSTS; i++)
		set_role(&s, s.hosts[i].id, ROLE_MANAGER);
	shop_lose(&s, third_host(&s)->id);
	shop_run(&s);
	OK(standby_of(&s)->guard != 0);
	ct_wait_ms(&s.c, 300 * 1000);
	EQ(standby_of(&s)->guard, 0);
	n = ct_node(&s.c, third_host(&s)->id);
	n->status.state = NODE_READY;
	third_host(&s)->is_down = false;
	ct_node_put(&s.c, n);
	shop_run(&s);
	OK(standby_of(&s)->guard != 0);
}

static bool
runs_on(const struct shop *s, const struct shop_host *h)
{
	state_each (struct task, t, s->c.state, OBJECT_TASK)
		if (str_eq(t->service_name, "blog_db") &&
		    str_eq(t->node_id, h->id) &&
		    t->status.state == TASK_RUNNING)
			return true;
	return false;
}

T(the_new_task_does_not_wait_for_a_host_whose_disk_hangs)
{
	owned(shop_close) struct shop s;
	struct shop_host *old, *new;
	struct volume_object *o;

	open_blog(&s);
	old = home_of(&s);
	new = shop_host(&s, standby_of(&s)->node_id);
	o = object_clone(shop_volume(&s, "rows"));
	o->standbys.v[0].armed = true; /* these hosts enforce no guards */
	ct_put(&s.c, o, TX_ANY);
	old->disk_fault = "it hangs";
	*array_push(&new->standbys, &s.arena) = (struct standby_status){
		arena_strdup(&s.arena, shop_volume(&s, "rows")->head.id),
		.lapsed = true
	};
	shop_run(&s);
	EQ(shop_volume(&s, "rows")->news.turn, VOLUME_FAILED_OVER);
	OK(runs_on(&s, old)); /* as far as the leader knows */
	OK(runs_on(&s, new));
}

T(a_volume_waits_for_a_host_that_rejoins_with_an_unreadable_disk)
{
	owned(shop_close) struct shop s;
	struct node_object *n = ct_node_new("node4");
	const char *old;

	open_blog(&s);
	shop_do(&s, "DELETE /services/blog_db", NULL);
	old = home_of(&s)->id;
	n->description.hostname = arena_strdup(object_arena(n), old);
	ct_node_put(&s.c, n);
	controllers_volumes(s.c.controllers, "node4",
			    &(struct volume_report){
				    .cut = true, .disk_fault = "it fails" });
	ct_delete(&s.c, OBJECT_NODE, old);
	ct_wait_ms(&s.c, 1000);
	EQ_STR(shop_volume(&s, "rows")->node_id, old);
	controllers_volumes(s.c.controllers, "node4",
			    &(struct volume_report){ 0 });
	ct_wait_ms(&s.c, 60000);
	state_each (struct volume_object, o, s.c.state, OBJECT_VOLUME)
		OK(!str_eq(o->name, "rows") || !str_eq(o->node_id, old));
}

/* ---- what the cluster says ----------------------------------------------- */

#define HAS(text, part)                                                        \
	EQ_STR(strstr(text, part) != NULL ? (part) : (text), part)

/* These hosts enforce no guards, so the next round would disarm it again. */
static void
set_armed(struct shop *s)
{
	struct volume_object *o = object_clone(shop_volume(s, "rows"));

	o->standbys.v[0].armed = true;
	ct_put(&s->c, o, TX_ANY);
}

/* Returns the standby's status, which stays until the next call. */
static struct standby_status *
arm(struct shop *s)
{
	const struct volume_object *o = shop_volume(s, "rows");
	struct shop_host *h = shop_host(s, standby_of(s)->node_id);

	for (int i = 0; i < HOSTS; i++)
		s->hosts[i].standbys.count = 0;
	*array_push(&h->standbys, &s->arena) =
		(struct standby_status){ .id = arena_strdup(&s->arena,
							    o->head.id) };
	set_armed(s);
	return h->standbys.v;
}

static const struct problem *
problem_of(struct shop *s, const char *kind, const char *name)
{
	const struct control_env env = shop_env((struct node *)s);
	const struct problems all = problems_find(&env, &s->arena);

	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].kind, kind) && str_eq(all.v[i].name, name))
			return arena_dup(&s->arena, &all.v[i], sizeof(*all.v));
	return NULL;
}

static void
bring_back(struct shop *s, struct shop_host *h)
{
	struct node_object *n = ct_node(&s->c, h->id);

	n->status.state = NODE_READY;
	h->is_down = false;
	ct_node_put(&s->c, n);
}

/* Returns the previous primary node, which is back. */
static struct shop_host *
fail_over(struct shop *s)
{
	struct shop_host *old = home_of(s);

	arm(s)->lapsed = true;
	shop_lose(s, old->id);
	shop_run(s);
	OK(home_of(s) != old);
	bring_back(s, old);
	shop_run(s);
	return old;
}

T(the_announced_loss_follows_the_lease_and_the_syncs)
{
	static const struct {
		bool has_short_lease;
		uint64_t early_ms, age_ms;
		const char *text;
	} rows[] = {
		{ true, 1000, 0,
		  "lose 8s of writes (22s if only its daemon dies)" },
		{ true, 2500, 0, "lose 11s of writes (25s if" },
		{ true, 1000, 3000, "lose 18s of writes (32s if" },
		{ true, 0, 0, "lose 18s of writes (32s if" },
		{ false, 1000, 0, "lose 22s of writes\"" },
		{ false, 0, 0, "lose 32s of writes\"" },
	};
	owned(shop_close) struct shop s;
	struct standby_status *status;

	shop_open(&s);
	s.repeats_syncs = true;
	shop_do(&s, "POST /stacks/blog/deploy",
		STACK("blog",
		      SERVICE("blog", "db", "rows",
			      FAILS_OVER ",\"" LABEL_STANDBY_EVERY "\":\"10s\"",
			      "1")));
	status = arm(&s);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].text);
		status->has_short_lease = rows[i].has_short_lease;
		status->early_ms = rows[i].early_ms;
		shop_disks(&s);
		ct_wait_ms(&s.c, rows[i].age_ms);
		set_armed(&s);
		EQ(shop_ask(&s, "GET /stacks/blog/risks", NULL), 200);
		HAS(s.answer, rows[i].text);
	}
}

T(each_loss_is_named_until_it_is_acknowledged)
{
	owned(shop_close) struct shop s;
	const struct problem *p;
	const char *first;
	int64_t one_ns;

	open_blog(&s);
	first = fail_over(&s)->id;
	one_ns = shop_problem(&s, "data-failed-over")->lost_ns;
	(void)fail_over(&s);
	p = shop_problem(&s, "data-failed-over");
	HAS(p->cause, "; 1 earlier failover lost up to ");
	HAS(strstr(p->cause, "earlier"), first);
	HAS(p->remedy, "--epoch 2 && swarm volume rm --former rows --on ");
	EQ(p->lost_ns, 2 * one_ns);
	shop_do(&s, "POST /swarm/problems/acknowledge?name=rows", NULL);
	(void)fail_over(&s);
	p = shop_problem(&s, "data-failed-over");
	OK(strstr(p->cause, "earlier") == NULL);
	EQ(p->lost_ns, one_ns);
	HAS(p->remedy, "--epoch 1;");
}

T(no_promotion_is_offered_while_the_primary_still_syncs)
{
	owned(shop_close) struct shop s;
	struct standby_status *status;
	struct node_object *n;

	open_blog(&s);
	status = arm(&s);
	shop_lose(&s, home_of(&s)->id);
	n = ct_node(&s.c, home_of(&s)->id);
	n->status.reason = reason_name(REASON_NODE_SILENT);
	ct_node_put(&s.c, n);
	shop_run(&s);
	OK(problem_of(&s, "data-away", "rows") == NULL);
	HAS(shop_problem(&s, "host-down")->cause, "its tasks keep running");
	OK(shop_problem(&s, "host-down")->promotable == NULL);
	s.holds_syncs = status->lapsed = true;
	status->loss_ms = 3600 * 1000; /* so that no failover begins */
	shop_run(&s);
	OK(problem_of(&s, "data-away", "rows") != NULL);
	OK(shop_problem(&s, "host-down")->promotable != NULL);
}
