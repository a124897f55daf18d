/*
 * net_test.c - the items of networks that workers get: after any
 * history each worker has exactly what the tables say.
 */
#include "core/base/rand.h"
#include "test/t.h"
#include "test/unit/core/dispatcher/net_workers.h"

#define SERVICES 4
#define TASKS 12

/* ---- sets and differences ------------------------------------------------ */

T(an_attached_worker_has_exactly_the_networks_items)
{
	start_small();
	/* network, 3 nodes, service, task; and its own task */
	EQ(w.workers[0].count, 7);
	EQ(w.workers[1].count, 6);
	EQ(w.workers[2].count, 11);
	end();
}

T(a_change_is_sent_only_to_workers_on_its_network)
{
	start_small();
	put_task(2, 1, TASK_ASSIGNED, TASK_RUNNING, 1);
	tell();
	EQ(w.workers[0].items, 1);
	EQ(w.workers[1].items, 1);
	EQ(w.workers[2].items, 1);
	EQ(w.workers[3].assigns, 0);
	check_all();
	end();
}

T(a_status_that_changes_no_item_is_not_sent)
{
	struct task *t;

	start_small();
	t = edit(OBJECT_TASK, "task0");
	t->status.message = "still there";
	put(t);
	EQ(tell(), 0);
	end();
}

T(a_change_that_was_reverted_is_not_sent)
{
	start_small();
	put_service(0, 1);
	put_service(0, 3);
	put_task(5, 1, TASK_ASSIGNED, TASK_RUNNING, 1);
	drop(OBJECT_TASK, "task5");
	EQ(tell(), 0);
	check_all();
	end();
}

T(attaching_sends_all_items_and_detaching_removes_them)
{
	start_small();
	attach(3, 3);
	tell();
	EQ(w.workers[3].items, 7); /* network, 4 nodes, service, task */
	EQ(w.workers[0].items, 1); /* its node */
	check_all();
	attach(3, 1);
	tell();
	EQ(w.workers[3].gone, 1);
	EQ(w.workers[3].removed, 0);
	EQ(w.workers[2].removed, 1);
	check_all();
	end();
}

static void
add_crowd(size_t count)
{
	struct dispatcher_hello h = { .description = &description };

	attach(1, 0); /* a pause begins with a message */
	attach(1, 1);
	tell();
	for (size_t i = 0; i < count; i++) {
		struct dispatcher_from f = { .node_id = text("x%d", i),
					     .route.link = CROWD_LINK + i,
					     .call = 7 };

		put(edit(OBJECT_NODE, f.node_id));
		dispatcher_session(w.d, &f, &h, w.now);
	}
	tell();
	reset();
}

T(with_many_sessions_nodes_without_tasks_are_sent_together)
{
	start_small();
	add_crowd(1000 - WORKERS);
	attach(1, 3);
	attach(2, 2);
	tell();
	EQ(w.workers[1].items, 5); /* what worker 3 has of that network */
	EQ(w.workers[2].gone, 1);
	hang_up(&w.workers[3]);
	w.workers[3].has_set = false;
	pass(1000 * DISPATCHER_PEERS_EACH_MS - 1);
	ask(&w.workers[3]);
	tell();
	EQ(w.workers[3].items, 5);
	EQ(w.workers[0].assigns, 0);
	EQ(dispatcher_deadline(w.d), w.now.mono_ms + 1);
	pass(1);
	tell();
	EQ(w.workers[0].assigns, 1);
	check_all();
	end();
}

T(with_many_sessions_nothing_waits_that_concerns_a_task)
{
	start_small();
	add_crowd(DISPATCHER_PEERS_FEW);
	attach(1, 3);
	put_task(2, 1, TASK_ASSIGNED, TASK_RUNNING, 2);
	tell();
	check_all();
	attach(0, 3); /* it has a task */
	tell();
	check_all();
	drop(OBJECT_NODE, w.workers[2].id);
	tell();
	check_all();
	end();
}

T(a_session_with_all_items_gets_none_again)
{
	start_small();
	put_task(2, 1, TASK_ASSIGNED, TASK_RUNNING, 1);
	tell();
	reset();
	take_office();
	for (size_t i = 0; i < WORKERS; i++)
		ask(&w.workers[i]);
	tell();
	for (size_t i = 0; i < WORKERS; i++) {
		EQ(w.workers[i].assigns, 1);
		EQ(w.workers[i].fulls, 0);
		EQ(w.workers[i].items, 0);
	}
	check_all();
	end();
}

T(a_session_that_lacks_an_item_gets_all_items)
{
	start_small();
	hang_up(&w.workers[0]);
	put_task(2, 1, TASK_ASSIGNED, TASK_RUNNING, 1);
	tell();
	reset();
	pass(9000);
	ask(&w.workers[0]);
	tell();
	EQ(w.workers[0].fulls, 1);
	check_all();
	end();
}

T(a_session_that_starts_during_changes_misses_none)
{
	start_small();
	put_task(2, 1, TASK_ASSIGNED, TASK_RUNNING, 1);
	hang_up(&w.workers[0]);
	pass(9000);
	ask(&w.workers[0]);
	put_task(3, 1, TASK_ASSIGNED, TASK_RUNNING, 1);
	attach(0, 3);
	tell();
	OK(w.workers[0].open);
	check_all();
	end();
}

T_LONG(a_large_network_is_sent_in_parts)
{
	struct tx tx = { 0 };

	start_small();
	for (size_t i = 0; i < 15000; i++) {
		struct task *t = object_new(OBJECT_TASK);
		struct arena *a = object_arena(t);

		t->head.id = arena_printf(a, "many%05d", (int)i);
		t->service_id = "svc0";
		t->service_name = "web";
		t->node_id = "w1";
		t->slot = i;
		t->status.state = TASK_RUNNING;
		t->desired_state = TASK_RUNNING;
		t->networks.v = arena_array(a, 1, sizeof(*t->networks.v));
		t->networks.count = 1;
		t->networks.v[0] = attachment(a, 2, i);
		tx_put(&tx, t, TX_ANY);
	}
	apply(&tx);
	put_network(2, 4098);
	tell();
	reset();
	attach(0, 5);
	tell();
	OK(w.workers[0].items > 15000);
	OK(w.workers[0].assigns >= 2);
	EQ(w.workers[0].fulls, 0);
	hang_up(&w.workers[0]);
	w.workers[0].has_set = false;
	reset();
	pass(9000);
	ask(&w.workers[0]);
	tell();
	OK(w.workers[0].fulls >= 2);
	EQ(w.workers[0].assigns, w.workers[0].fulls);
	attach(0, 0);
	tell();
	EQ(w.workers[0].gone, 2);
	EQ(w.workers[0].removed, 0);
	EQ(w.workers[0].count, 1);
	end();
}

/* ---- random histories ---------------------------------------------------- */

static size_t
below(size_t n)
{
	return rand_next(&w.rand) % n;
}

static void
change_task(void)
{
	static const int states[] = { TASK_PENDING,  TASK_ASSIGNED,
				      TASK_STARTING, TASK_RUNNING,
				      TASK_RUNNING,  TASK_SHUTDOWN };
	size_t i = below(TASKS);
	const struct task *t =
		state_get(w.state, OBJECT_TASK, text("task%d", i));
	int state = states[below(ARRAY_LEN(states))];

	if (t != NULL && state < t->status.state)
		state = t->status.state; /* states never decrease */
	if (below(5) == 0)
		drop(OBJECT_TASK, text("task%d", i));
	else
		put_task(i, below(WORKERS), state,
			 below(3) ? TASK_RUNNING : TASK_SHUTDOWN,
			 (unsigned)below(1u << NETWORKS));
}

static void
change_host(void)
{
	struct node_object *o = edit(OBJECT_NODE, w.workers[below(WORKERS)].id);

	o->data_addr =
		arena_strdup(object_arena(o), text("192.0.2.%d", below(200)));
	put(o);
}

static void
change_sessions(void)
{
	struct worker *x = &w.workers[below(WORKERS)];

	switch (below(8)) {
	case 0:
		if (below(3) == 0)
			take_office();
		return;
	case 1:
		hang_up(x);
		return;
	case 2:
		if (!x->open)
			x->has_set = false; /* it was restarted */
		return;
	default:
		if (!x->open)
			ask(x);
		return;
	}
}

static void
change_something(void)
{
	switch (below(8)) {
	case 0:
		put_network(below(NETWORKS), 4096 + below(3));
		return;
	case 1:
		attach(below(WORKERS), (unsigned)below(1u << NETWORKS));
		return;
	case 2:
		put_service(below(SERVICES), (unsigned)below(1u << NETWORKS));
		return;
	case 3:
		drop(below(2) ? OBJECT_SERVICE : OBJECT_NETWORK,
		     below(2) ? text("svc%d", below(SERVICES))
			      : text("net%d", below(NETWORKS)));
		return;
	case 4:
		change_host();
		return;
	default:
		change_task();
		return;
	}
}

static void
acknowledge(void)
{
	for (size_t i = 0; i < WORKERS; i++) {
		struct dispatcher_from f = from(&w.workers[i]);

		if (!w.workers[i].open)
			continue;
		dispatcher_heartbeat(w.d, &f, w.workers[i].session, w.now);
		if (w.workers[i].ack != 0 && below(2) != 0)
			say_applied(&w.workers[i], w.workers[i].ack);
	}
	tell();
}

T(after_any_history_each_worker_has_what_the_tables_say)
{
	size_t open = 0, fulls = 0, drained = 0;

	for (uint64_t seed = 1; seed <= 40; seed++) {
		start();
		w.rand = seed;
		for (size_t step = 0; step < 300; step++) {
			for (size_t i = below(4); i > 0; i--) {
				if (below(6) == 0)
					change_sessions();
				else
					change_something();
			}
			pass(below(1500));
			tell();
			check_all();
			acknowledge();
			if (below(4) == 0)
				commit();
			tell();
			check_all();
			for (size_t i = 0; i < WORKERS; i++)
				open += w.workers[i].open;
		}
		for (size_t i = 0; i < WORKERS; i++) {
			fulls += w.workers[i].fulls;
			drained += w.workers[i].drained;
		}
		end();
	}
	/* The history exercised enough. */
	OK(open > 10000);
	OK(fulls > 300);
	OK(drained > 20);
}
