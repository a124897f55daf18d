/* yield_test.c - which copies give way on a disk of 80 GB, and when. */
#include "core/point/yield.h"

#include "core/backup/backups.h"
#include "test/unit/core/point/shop.h"

#define GB UINT64_C(1000000000)
#define DEPLOY "POST /stacks/shop/deploy?snapshot=1"
#define LAG_ROUNDS 8 /* from the deletion of a copy until its room is free */

struct server {
	struct shop s;
	struct shop_host *h;
	uint64_t data_bytes, other_bytes;
	uint64_t used_bytes, most_bytes;
	unsigned lag;
};

static void
server_close(struct server *x)
{
	shop_close(&x->s);
}

/* Each new copy is as large as the data. */
static void
measure(struct server *x)
{
	struct node_usage u = { .memory_bytes = 1 };
	uint64_t used = x->other_bytes;

	for (uint32_t i = 0; i < x->h->facts.count; i++) {
		struct volume_fact *f = &x->h->facts.v[i];

		if (!f->size_bytes.set)
			f->size_bytes = (struct opt_u64){ true, x->data_bytes };
		used += f->size_bytes.v;
	}
	if (used >= x->used_bytes || ++x->lag > LAG_ROUNDS) {
		x->used_bytes = used;
		x->lag = 0;
	}
	x->most_bytes = max_u64(x->most_bytes, x->used_bytes);
	u.disk = (struct disk_space){ 80 * GB, x->used_bytes,
				      80 * GB - min_u64(x->used_bytes, 80 * GB),
				      .total_inodes = 0 };
	controllers_usage(x->s.c.controllers, x->h->id, &u, x->s.c.now);
}

static void
run(struct server *x)
{
	for (int i = 0; i < 2 * ROUNDS; i++) {
		shop_disks(&x->s);
		measure(x);
		shop_leader(&x->s);
	}
}

static void
work(struct server *x, const char *line, const char *body)
{
	if (shop_ask(&x->s, line, body) >= 400)
		EQ_STR(x->s.answer, line);
	run(x);
}

/* The user's point 1.1 and the former copy are small. */
static void
server_open(struct server *x, uint64_t data_bytes)
{
	*x = (struct server){ .data_bytes = data_bytes, .other_bytes = 6 * GB };
	shop_open(&x->s);
	x->h = shop_host(&x->s, shop_volume(&x->s, "shop_data")->node_id);
	for (uint32_t i = 0; i < x->h->facts.count; i++) {
		struct volume_fact *f = &x->h->facts.v[i];

		if (f->role != COPY_LIVE && f->role != COPY_STILL)
			f->size_bytes = (struct opt_u64){ true, 1 };
	}
	run(x);
}

/* Returns the names of the points that a rollback can use. */
static const char *
usable(struct server *x)
{
	struct arena *a = &x->s.arena;
	const struct points all = take_list(x->s.c.state, "shop", a);
	const char *text = "";

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i]->phase == POINT_READY &&
		    !data_is_deleted(all.v[i]))
			text = arena_printf(a, "%s%s ", text,
					    point_name(all.v[i], a));
	return text;
}

static const struct backup_series *
series(const struct server *x)
{
	return series_of_volume(x->s.c.state, shop_volume(&x->s, "shop_data"));
}

T(each_work_gets_the_room_for_one_copy_in_turn)
{
	owned(server_close) struct server x;
	int64_t good_at;

	server_open(&x, 25 * GB);
	work(&x, DEPLOY, SHOP("2"));
	EQ_STR(usable(&x), "1.1 1.2 ");
	work(&x, DEPLOY, SHOP("3"));
	EQ_STR(usable(&x), "1.1 2.1 ");
	x.most_bytes = 0; /* these nodes refresh a point by copying it */
	good_at = series(&x)->good_at;
	work(&x, "POST /backups/jobs", SAVE);
	OK(series(&x)->good_at > good_at);
	EQ_STR(usable(&x), "1.1 ");
	work(&x, DEPLOY, SHOP("4"));
	EQ_STR(usable(&x), "1.1 3.1 ");
	work(&x, "POST /stacks/shop/drill", NULL);
	state_each (struct drill, d, x.s.c.state, OBJECT_DRILL)
		OK(d->good_at != 0);
	OK(x.most_bytes <= 56 * GB + 2);
	OK(shop_problem(&x.s, "point-lost") == NULL);
}

T(only_as_many_points_go_as_are_needed_although_a_deletion_takes_time)
{
	owned(server_close) struct server x;

	server_open(&x, 18 * GB);
	work(&x, DEPLOY, SHOP("2"));
	work(&x, DEPLOY, SHOP("3"));
	EQ_STR(usable(&x), "1.1 1.2 2.1 ");
	work(&x, "POST /backups/jobs", SAVE);
	EQ_STR(usable(&x), "1.1 2.1 ");
}

T(a_deployment_interrupts_a_restore_test_and_waits_for_its_room)
{
	owned(server_close) struct server x;

	server_open(&x, 25 * GB);
	x.s.holds_starts = true;
	work(&x, "POST /stacks/shop/drill", NULL);
	EQ(x.used_bytes / GB, 56);
	EQ(shop_ask(&x.s, DEPLOY, SHOP("2")), 200);
	x.s.holds_starts = false;
	run(&x);
	EQ_STR(usable(&x), "1.1 1.2 ");
	EQ(x.most_bytes / GB, 56);
	OK(shop_problem(&x.s, "drill-failed") == NULL);
}

T(nothing_is_deleted_for_work_that_would_not_fit_anyway)
{
	owned(server_close) struct server x;

	server_open(&x, 10 * GB);
	work(&x, DEPLOY, SHOP("2"));
	shop_copy(x.h, COPY_LIVE, shop_volume(&x.s, "shop_data")->head.id, 0)
		->size_bytes.v = 45 * GB;
	run(&x);
	EQ(shop_ask(&x.s, DEPLOY, SHOP("3")), 409);
	EQ(shop_ask(&x.s, "POST /stacks/shop/drill", NULL), 409);
	work(&x, "POST /backups/jobs", SAVE);
	EQ_STR(usable(&x), "1.1 1.2 ");
}

T(a_point_of_a_user_never_gives_way)
{
	owned(server_close) struct server x;

	server_open(&x, 25 * GB);
	work(&x, "POST /stacks/shop/points", NULL);
	EQ(shop_ask(&x.s, DEPLOY, SHOP("2")), 409);
	work(&x, "POST /backups/jobs", SAVE);
	EQ_STR(usable(&x), "1.1 1.2 ");
}

T(a_schedule_leaves_a_new_point_alone_but_does_not_become_overdue)
{
	owned(server_close) struct server x;
	struct homes_view v;
	int64_t now, made;

	server_open(&x, 25 * GB);
	made = x.s.c.now.wall_ns;
	work(&x, DEPLOY, SHOP("2"));
	now = x.s.c.now.wall_ns;
	homes_view_init(&v, x.s.c.state, x.s.c.controllers, x.s.c.now);
	EQ(demand_defer(&v, "shop", "@yearly", now), made + DEMAND_GRACE_NS);
	OK(demand_defer(&v, "shop", "@hourly", now) <
	   due_late_at("@hourly", now));
	EQ(demand_defer(&v, "blog", "@daily", now), now);
	homes_view_end(&v, NULL);
}

T(neither_a_manual_backup_nor_its_retry_displaces_a_new_undo_point)
{
	owned(server_close) struct server x;
	int64_t good_at;

	server_open(&x, 25 * GB);
	work(&x, DEPLOY, SHOP("2"));
	work(&x, "POST /stacks/shop/restore?to=1.2", NULL);
	EQ_STR(usable(&x), "1.1 2.1 ");
	ct_wait_ms(&x.s.c, 900000); /* no deletion is pending any more */
	good_at = series(&x)->good_at;
	work(&x, "POST /backups/jobs", SAVE);
	OK(strstr(str_or(series(&x)->err, ""), "point rm shop 2.1") != NULL);
	for (int i = 0; i < 5; i++)
		run(&x);
	EQ_STR(usable(&x), "1.1 2.1 ");
	EQ(series(&x)->good_at, good_at);
	ct_wait_ms(&x.s.c, DEMAND_GRACE_NS / NS_PER_MS);
	run(&x);
	OK(series(&x)->good_at > good_at);
	EQ_STR(usable(&x), "1.1 ");
}

/* Returns the rollback that has not ended, or NULL. */
static const struct fill *
rollback(const struct server *x)
{
	state_each (struct fill, f, x->s.c.state, OBJECT_FILL)
		if (f->purpose == FILL_RETURN && f->phase != FILL_ENDED)
			return f;
	return NULL;
}

T(a_rollback_that_uses_up_its_point_waits_for_its_node)
{
	owned(server_close) struct server x;
	struct node_object *n;
	uint64_t epoch;

	server_open(&x, 25 * GB);
	work(&x, DEPLOY, SHOP("2"));
	epoch = shop_volume(&x.s, "shop_data")->epoch;
	EQ(shop_ask(&x.s, "POST /stacks/shop/restore?to=1.2", NULL), 200);
	for (int i = 0; rollback(&x)->phase != FILL_COMMITTING; i++) {
		OK(i < ROUNDS);
		shop_round(&x.s);
	}
	OK(fill_uses_up(rollback(&x)));
	shop_lose(&x.s, x.h->id);
	ct_wait_ms(&x.s.c, 2 * JOB_SILENCE_NS / NS_PER_MS);
	shop_leader(&x.s);
	OK(rollback(&x) != NULL && rollback(&x)->phase == FILL_COMMITTING);
	OK(strstr(rollback(&x)->waits, "which is down") != NULL);
	n = ct_node(&x.s.c, x.h->id);
	n->status.state = NODE_READY;
	x.h->is_down = false;
	ct_node_put(&x.s.c, n);
	run(&x);
	OK(rollback(&x) == NULL);
	OK(shop_volume(&x.s, "shop_data")->epoch > epoch);
}
