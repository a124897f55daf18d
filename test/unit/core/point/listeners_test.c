/* listeners_test.c - a restore waits until its services listen again. */
#include "core/manager/update/policy.h"
#include "test/unit/core/point/shop.h"

static void
let_tasks_listen(struct shop *s)
{
	for (size_t i = 0; i < state_count(s->c.state, OBJECT_TASK); i++) {
		struct task *t =
			object_clone(state_at(s->c.state, OBJECT_TASK, i));

		t->status.listened_at = t->running_at = s->c.now.wall_ns;
		ct_put(&s->c, t, TX_ANY);
	}
}

static const struct stack_entry *
last_entry(struct shop *s)
{
	const struct entries all =
		history_entries(s->c.state, "shop", &s->arena);

	return all.v[all.count - 1];
}

static void
pass_time(struct shop *s, int64_t ns)
{
	ct_wait_ms(&s->c, (uint64_t)(ns / NS_PER_MS));
	for (int i = 0; i < ROUNDS; i++)
		shop_round(s);
}

static void
restore_a_listener(struct shop *s)
{
	shop_open(s);
	let_tasks_listen(s);
	shop_do(s, "POST /stacks/shop/points", NULL);
	shop_do(s, "POST /stacks/shop/restore?to=1.2", NULL);
	pass_time(s, 60 * NS_PER_S);
	EQ(last_entry(s)->result, ENTRY_RUNNING);
}

T(a_restore_succeeds_when_its_service_listens_again)
{
	owned(shop_close) struct shop s;

	restore_a_listener(&s);
	let_tasks_listen(&s);
	pass_time(&s, NS_PER_S);
	EQ(last_entry(&s)->result, ENTRY_SUCCEEDED);
}

T(a_restore_fails_if_its_service_stays_silent)
{
	owned(shop_close) struct shop s;
	uint64_t number;

	restore_a_listener(&s);
	number = last_entry(&s)->number;
	pass_time(&s, POLICY_PATIENCE_NS);
	EQ(last_entry(&s)->number, number);
	EQ(last_entry(&s)->result, ENTRY_FAILED);
	OK(strstr(last_entry(&s)->why, "shop_db is still not") != NULL);
}

T(a_restore_does_not_wait_for_a_service_that_never_listened)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, "POST /stacks/shop/restore?to=1.1", NULL);
	pass_time(&s, 60 * NS_PER_S);
	EQ(last_entry(&s)->result, ENTRY_SUCCEEDED);
}
