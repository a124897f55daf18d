/* failover_test.c - where standbys are placed, when they are armed, and how
 * soon the task starts after a failover. */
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
