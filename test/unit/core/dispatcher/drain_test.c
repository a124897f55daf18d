/*
 * drain_test.c - a task is drained once the kernels of all nodes
 * have the change: which nodes have to confirm, and for how long they are
 * waited for.
 */
#include "test/t.h"
#include "test/unit/core/dispatcher/net_workers.h"

/* ---- draining ------------------------------------------------------------ */

static void
drain_task0(void)
{
	put_task(0, 0, TASK_RUNNING, TASK_SHUTDOWN, 1);
	tell();
}

T(a_task_is_drained_when_all_workers_have_confirmed)
{
	start_small();
	drain_task0();
	for (size_t i = 0; i < 3; i++)
		OK(w.workers[i].ack != 0);
	EQ(w.workers[3].ack, 0);
	say_applied(&w.workers[0], w.workers[0].ack);
	say_applied(&w.workers[1], w.workers[1].ack);
	EQ(w.workers[0].drained, 0);
	say_applied(&w.workers[1],
		    w.workers[1].ack); /* a repeated confirmation counts once */
	EQ(w.workers[0].drained, 0);
	say_applied(&w.workers[2], w.workers[2].ack);
	EQ(w.workers[0].drained, 1);
	EQ_STR(w.workers[0].drained_task, "task0");
	EQ(w.workers[1].drained + w.workers[2].drained, 0);
	check_all();
	end();
}

T(a_drain_does_not_wait_for_suspected_or_lost_workers)
{
	start_small();
	drain_task0();
	say_applied(&w.workers[0], w.workers[0].ack);
	dispatcher_liveness(w.d, "w1", LIVENESS_SUSPECT, w.now);
	tell();
	EQ(w.workers[0].drained, 0);
	hang_up(&w.workers[2]);
	dispatcher_liveness(w.d, "w2", LIVENESS_DEAD, w.now);
	tell();
	EQ(w.workers[0].drained, 1);
	/* Nor is it asked to confirm. */
	reset();
	put_task(4, 0, TASK_RUNNING, TASK_RUNNING, 1);
	tell();
	put_task(4, 0, TASK_RUNNING, TASK_SHUTDOWN, 1);
	tell();
	EQ(w.workers[1].ack, 0);
	say_applied(&w.workers[0], w.workers[0].ack);
	EQ(w.workers[0].drained, 1);
	dispatcher_liveness(w.d, "w1", LIVENESS_ALIVE, w.now);
	check_all();
	end();
}

T(a_drain_waits_for_workers_between_two_sessions)
{
	start_small();
	hang_up(&w.workers[1]);
	drain_task0();
	hang_up(&w.workers[2]);
	say_applied(&w.workers[0], w.workers[0].ack);
	for (size_t i = 1; i < 3; i++) {
		EQ(w.workers[0].drained, 0);
		w.workers[i].ack = 0;
		ask(&w.workers[i]);
		tell();
		say_applied(&w.workers[i], w.workers[i].ack);
	}
	EQ(w.workers[0].drained, 1);
	end();
}

T(a_drain_that_takes_too_long_is_given_up)
{
	uint64_t ack;

	start_small();
	drain_task0();
	ack = w.workers[0].ack;
	OK(dispatcher_deadline(w.d) <= w.now.mono_ms + DISPATCHER_DRAIN_MS);
	pass(DISPATCHER_DRAIN_MS);
	for (size_t i = 0; i < 3; i++)
		say_applied(&w.workers[i], ack);
	EQ(w.workers[0].drained, 0);
	end();
}

T(confirming_an_older_drain_does_not_confirm_a_newer_one)
{
	uint64_t first;

	start_small();
	put_task(4, 0, TASK_RUNNING, TASK_RUNNING, 1);
	tell();
	drain_task0();
	first = w.workers[0].ack;
	put_task(4, 0, TASK_RUNNING, TASK_SHUTDOWN, 1);
	tell();
	OK(w.workers[0].ack > first);
	for (size_t i = 0; i < 3; i++)
		say_applied(&w.workers[i], first);
	EQ(w.workers[0].drained, 1);
	EQ_STR(w.workers[0].drained_task, "task0");
	for (size_t i = 0; i < 3; i++)
		say_applied(&w.workers[i], first + 1);
	EQ(w.workers[0].drained, 2);
	EQ_STR(w.workers[0].drained_task, "task4");
	end();
}

T(only_a_task_that_was_up_drains)
{
	start_small();
	put_task(4, 0, TASK_STARTING, TASK_RUNNING, 1);
	tell();
	put_task(4, 0, TASK_STARTING, TASK_SHUTDOWN, 1);
	put_task(0, 0, TASK_FAILED, TASK_RUNNING, 1);
	tell();
	for (size_t i = 0; i < WORKERS; i++)
		EQ(w.workers[i].ack, 0);
	end();
}

T(a_drain_beyond_the_maximum_is_not_tracked)
{
	start_small();
	for (size_t i = 0; i < DISPATCHER_DRAINS_MAX + 2; i++) {
		put_task(4, 0, TASK_RUNNING, TASK_RUNNING, 1);
		tell();
		put_task(4, 0, TASK_RUNNING, TASK_SHUTDOWN, 1);
		tell();
	}
	EQ(w.workers[0].ack, DISPATCHER_DRAINS_MAX);
	for (size_t i = 0; i < 3; i++)
		say_applied(&w.workers[i], DISPATCHER_DRAINS_MAX);
	EQ(w.workers[0].drained, DISPATCHER_DRAINS_MAX);
	drain_task0();
	EQ(w.workers[0].ack, DISPATCHER_DRAINS_MAX + 1);
	check_all();
	end();
}
