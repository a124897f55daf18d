/*
 * out_test.c - messages to workers: each gets its tasks and settings
 * once. And what happens to the statuses that they report.
 */
#include "core/dispatcher/dispatcher.h"

#include <errno.h>

#include "core/base/id.h"
#include "core/base/rand.h"
#include "test/t.h"
#include "test/unit/core/dispatcher/sessions.h"

/* ---- assignments --------------------------------------------------------- */

T(changes_are_sent_once_and_statuses_are_not)
{
	struct task *t;

	start();
	ask("w1", 3);
	put_object(task_new("t1", "w1"));
	put_object(task_new("t2", "w1"));
	drain();
	EQ(count(DISPATCH_ASSIGN), 1);
	EQ(w.seen[0].number, 2);
	EQ(w.seen[0].tasks, 2);
	EQ(w.seen[0].after.count, 2);
	t = task_edit("t1");
	t->status.state = TASK_RUNNING;
	put_object(t);
	drain();
	EQ(w.count, 0);
	t = task_edit("t1");
	t->desired_state = TASK_SHUTDOWN;
	put_object(t);
	drain();
	EQ(w.seen[0].number, 3);
	EQ(w.seen[0].tasks, 1);
	EQ_STR(w.seen[0].first, "t1");
	EQ(w.seen[0].after.count, 2);
	end();
}

T(the_end_of_a_task_that_is_still_wanted_is_sent)
{
	struct task *t;

	start();
	ask("w1", 3);
	put_object(task_new("t1", "w1"));
	drain();
	t = task_edit("t1");
	t->status.state = TASK_COMPLETE;
	put_object(t);
	drain();
	EQ(count(DISPATCH_ASSIGN), 1);
	EQ_STR(w.seen[0].first, "t1");
	end();
}

T(a_task_deleted_before_a_message_is_made_is_not_sent)
{
	struct tx tx = { 0 };

	start();
	ask("w1", 3);
	put_object(task_new("t1", "w1"));
	tx_delete(&tx, OBJECT_TASK, "t1", TX_ANY);
	apply(&tx);
	drain();
	EQ(w.count, 0);
	end();
}

T(a_task_that_is_deleted_or_moves_is_removed)
{
	struct tx tx = { 0 };
	struct task *t;

	start();
	put_object(task_new("t1", "w1"));
	put_object(task_new("t2", "w1"));
	ask("w1", 3);
	ask("w2", 4);
	tx_delete(&tx, OBJECT_TASK, "t1", TX_ANY);
	apply(&tx);
	t = task_edit("t2");
	t->node_id = "w2";
	put_object(t);
	drain();
	EQ(count(DISPATCH_ASSIGN), 2);
	for (size_t i = 0; i < w.count; i++) {
		EQ(w.seen[i].removed, w.seen[i].route.link == 3 ? 2 : 0);
		EQ(w.seen[i].tasks, w.seen[i].route.link == 3 ? 0 : 1);
		EQ(w.seen[i].after.count, w.seen[i].route.link == 3 ? 0 : 1);
	}
	end();
}

T(tasks_that_are_not_assigned_are_not_sent)
{
	struct task *t;

	start();
	ask("w1", 3);
	t = task_new("t1", "w1");
	t->status.state = TASK_PENDING;
	put_object(t);
	put_object(task_new("t2", ""));
	drain();
	EQ(w.count, 0);
	end();
}

static void
put_many(const char *node, size_t count_of, size_t bytes)
{
	struct tx tx = { 0 };

	for (size_t i = 0; i < count_of; i++) {
		char id[ID_LEN + 1];
		struct task *t;

		snprintf(id, sizeof(id), "t%05zu", i);
		t = task_new(id, node);
		t->name = arena_alloc(object_arena(t), bytes);
		memset((char *)t->name, 'x', bytes - 1);
		tx_put(&tx, t, TX_ABSENT);
	}
	apply(&tx);
}

T(large_sets_are_sent_in_parts_that_fit)
{
	size_t tasks = 0;

	start();
	put_many("w1", 100, 100000);
	ask("w1", 3);
	OK(count(DISPATCH_ASSIGN) >= 10);
	for (size_t i = 1; i < w.count; i++) {
		EQ(w.seen[i].number, i);
		OK(w.seen[i].full);
		EQ(w.seen[i].more, i + 1 < w.count);
		OK(w.seen[i].tasks <= 12);
		tasks += w.seen[i].tasks;
	}
	EQ(tasks, 100);
	EQ(w.seen[w.count - 1].after.count, 100);
	end();
}

T(each_part_of_a_large_difference_has_its_checksum)
{
	size_t tasks = 0;

	start();
	ask("w1", 3);
	put_many("w1", 100, 100000);
	drain();
	OK(w.count >= 10);
	for (size_t i = 0; i < w.count; i++) {
		OK(!w.seen[i].full && !w.seen[i].more);
		EQ(w.seen[i].number, i + 2);
		tasks += w.seen[i].tasks;
		EQ(w.seen[i].after.count, tasks);
	}
	EQ(tasks, 100);
	end();
}

/* The checksum of what was sent always equals that of the tables. */
T(the_checksum_is_right_after_many_changes)
{
	struct assignment_sum last = { 0 }, is = { 0 };
	struct task_span span;

	start();
	ask("w1", 3);
	for (int i = 0; i < 2000; i++) {
		char id[ID_LEN + 1];
		uint64_t r = rand_next(&w.rand);
		struct tx tx = { 0 };
		struct task *t;

		snprintf(id, sizeof(id), "t%d", (int)(r % 20));
		if (r % 7 == 0 && state_get(w.state, OBJECT_TASK, id) != NULL) {
			tx_delete(&tx, OBJECT_TASK, id, TX_ANY);
			apply(&tx);
		} else {
			t = task_new(id, r % 3 == 0 ? "w2" : "w1");
			t->desired_state =
				r % 5 == 0 ? TASK_SHUTDOWN : TASK_RUNNING;
			put_object(t);
		}
		if (r % 4 != 0)
			continue;
		drain();
		for (size_t k = 0; k < w.count; k++)
			last = w.seen[k].after;
	}
	drain();
	for (size_t k = 0; k < w.count; k++)
		last = w.seen[k].after;
	span = state_tasks_of_node(w.state, "w1");
	for (size_t i = 0; i < span.count; i++)
		assignment_add(&is, assignment_hash(span.v[i]));
	OK(assignment_same(&last, &is));
	end();
}

/* ---- settings ------------------------------------------------------------ */

T(settings_are_sent_only_to_the_nodes_they_concern)
{
	struct node_object *n;

	start();
	ask("w1", 3);
	ask("w2", 4);
	n = node_edit("w1");
	n->renew++;
	put_object(n);
	drain();
	EQ(w.count, 1);
	EQ(w.seen[0].route.link, 3);
	EQ(w.seen[0].gossip, 0);
	EQ(w.seen[0].call, 0);
	n = node_edit("leader");
	n->raft_id = 5;
	n->manager_addr = "10.0.0.1:2377";
	put_object(n);
	drain();
	EQ(count(DISPATCH_SETTINGS), 2);
	EQ(w.seen[0].managers, 1);
	end();
}

T(a_nodes_new_address_is_stored_and_sent_to_all_others)
{
	start();
	ask("w1", 3);
	ask("w2", 4);
	ask_at("w1", 5, "10.9.9.9");
	EQ(commit(), 1);
	EQ_STR(node_now("w1")->status.addr, "10.9.9.9");
	drain();
	EQ(count(DISPATCH_SETTINGS), 2);
	for (size_t i = 0; i < w.count; i++) {
		OK(!w.seen[i].gossip_full);
		EQ(w.seen[i].gossip, 1);
		EQ_STR(w.seen[i].gossip_addr, "10.9.9.9:7946");
	}
	ask_at("w1", 6, "10.9.9.9");
	EQ(commit(), 0);
	end();
}

T(a_removed_node_loses_its_session_and_is_reported_as_gone)
{
	struct tx tx = { 0 };

	start();
	ask("w1", 3);
	ask("w2", 4);
	tx_delete(&tx, OBJECT_NODE, "w2", TX_ANY);
	apply(&tx);
	drain();
	EQ(find(DISPATCH_LOST)->route.link, 4);
	EQ(find(DISPATCH_SETTINGS)->route.link, 3);
	EQ_STR(find(DISPATCH_SETTINGS)->gossip_addr, "gone");
	ask("w2", 4);
	EQ(find(DISPATCH_DONE)->code, -ENOENT);
	end();
}

T(with_many_sessions_peers_are_sent_at_most_every_two_seconds)
{
	struct node_object *n;

	start();
	for (int i = 0; i < 60; i++) {
		char id[ID_LEN + 1];

		snprintf(id, sizeof(id), "x%d", i);
		put_object(node_new(id, "10.1.0.1"));
		ask(id, (uint64_t)i + 10);
	}
	pass(DISPATCHER_PEERS_MS);
	drain();
	for (int i = 0; i < 10; i++) {
		n = node_edit("w1");
		n->gossip_port++;
		put_object(n);
		drain();
		EQ(w.count, 0);
	}
	pass(DISPATCHER_PEERS_MS);
	drain();
	EQ(w.count, 60);
	EQ(w.seen[0].gossip, 1);
	end();
}

/* ---- statuses ------------------------------------------------------------ */

static void
say(const char *node, const char *task, int state)
{
	struct dispatcher_from f = from(node, 3);
	struct task_status s = { .state = state };
	struct status_item v = { task, s };

	dispatcher_statuses(w.d, &f, w.session, &v, 1);
}

static int
task_state(const char *id)
{
	const struct task *t = state_get(w.state, OBJECT_TASK, id);

	return t->status.state;
}

T(statuses_are_answered_once_they_are_in_the_tables)
{
	struct tx tx = { 0 };

	start();
	put_object(task_new("t1", "w1"));
	put_object(task_new("t2", "w2"));
	ask("w1", 3);
	say("w1", "t1", TASK_RUNNING);
	say("w1", "t2", TASK_RUNNING); /* not its own task: ignored */
	drain();
	EQ(w.count, 0);
	dispatcher_tx(w.d, w.controllers, w.now, 100, &tx);
	EQ(tx.count, 1);
	tx_fini(&tx);
	dispatcher_tx_done(w.d, false); /* the transaction was refused */
	drain();
	EQ(w.count, 0);
	EQ(commit(), 1);
	EQ(task_state("t1"), TASK_RUNNING);
	EQ(task_state("t2"), TASK_ASSIGNED);
	drain();
	EQ(count(DISPATCH_DONE), 2);
	EQ(w.seen[0].code, 0);
	say("w1", "t1", TASK_STARTING); /* states never decrease */
	EQ(commit(), 0);
	EQ(task_state("t1"), TASK_RUNNING);
	end();
}

T(statuses_without_a_session_are_ignored)
{
	start();
	put_object(task_new("t1", "w1"));
	w.session = 99;
	say("w1", "t1", TASK_RUNNING);
	drain();
	EQ(count(DISPATCH_LOST), 1);
	OK(!dispatcher_has_tx(w.d));
	end();
}

T(after_a_day_down_a_nodes_tasks_are_given_up)
{
	start();
	put_object(task_new("t1", "w1"));
	ask("w1", 3);
	pass(15000);
	EQ(state_of("w1"), NODE_DOWN);
	pass(3600 * 1000);
	take_office(); /* a new leader knows since when the node is down */
	pass(DISPATCHER_ORPHAN_MS - 3600 * 1000 - 1);
	commit();
	EQ(task_state("t1"), TASK_ASSIGNED);
	pass(1);
	EQ(commit(), 1);
	EQ(task_state("t1"), TASK_ORPHANED);
	OK(dispatcher_deadline(w.d) > w.now.mono_ms);
	end();
}
