/* read_test.c - linearizable reads. */
#include "test/unit/core/raft/cluster.h"

/* Number of appends from i that are not delivered yet. */
static uint32_t
appends_from(uint32_t i)
{
	uint32_t n = 0;

	for (size_t k = 0; k < wire_count; k++)
		n += wires[k]->msg.type == RAFT_APPEND &&
		     wires[k]->msg.from == m[i].id;
	return n;
}

T(a_single_member_confirms_reads_immediately)
{
	uint64_t seq;

	cluster(1);
	EQ(raft_read(m[0].raft, &seq), -EAGAIN);
	(void)elect(0);
	seq = read_begin(0);
	OK(seq > 0);
	EQ(m[0].read_done, seq);
	EQ(m[0].read_index, raft_commit(m[0].raft));
	end();
}

T(a_read_is_confirmed_by_messages_sent_after_it)
{
	uint32_t lead;
	uint64_t seq;

	cluster(3);
	lead = elect(0);
	pass(300, 0);
	/* The answer to an earlier message does not confirm the read. */
	now_ms += RAFT_HEARTBEAT_MS;
	tick(lead);
	while (wire_count > 0 && wires[0]->msg.type == RAFT_APPEND) {
		struct wire *t = take_wire(0);

		deliver(t);
		wire_free(t);
	}
	OK(wire_count > 0);
	seq = read_begin(lead);
	for (size_t n = wire_count; n > 0; n--) {
		struct wire *t = take_wire(0);

		if (t->msg.type == RAFT_APPENDED)
			deliver(t);
		wire_free(t);
	}
	EQ(m[lead].read_done, 0);
	pass(300, 0); /* the next heartbeat asks again */
	EQ(m[lead].read_done, seq);
	end();
}

T(one_round_confirms_all_earlier_reads)
{
	uint32_t lead;
	uint64_t seq = 0;

	cluster(3);
	lead = elect(0);
	pass(300, 0);
	forget_wires();
	for (int k = 0; k < 10; k++)
		EQ(raft_read(m[lead].raft, &seq), 0);
	m[lead].read_seq = seq;
	collect(lead);
	EQ(appends_from(lead), 2);
	for (int k = 0; k < 10; k++)
		EQ(raft_read(m[lead].raft, &seq), 0);
	m[lead].read_seq = seq;
	collect(lead);
	EQ(appends_from(lead), 2); /* they wait for the next round */
	settle(0);
	EQ(m[lead].read_done, seq);
	end();
}

/* Otherwise reads could miss committed entries, as in redisraft. */
T(no_read_before_the_leaders_first_entry_is_committed)
{
	uint32_t lead;
	uint64_t seq;

	cluster(3);
	lead = elect(0);
	propose(lead, 5);
	pass(300, 0);
	pass(5000, BIT(lead));
	lead = (uint32_t)leader(BIT(lead));
	/* A new leader whose entries do not reach a disk for now. */
	cluster(3);
	for (int n = 0; n < 100 && leader(0) < 0; n++) {
		now_ms += 50;
		for (uint32_t i = 0; i < 3; i++)
			tick(i);
		while (wire_count > 0) {
			struct wire *t = take_wire(0);

			deliver(t);
			wire_free(t);
		}
		if (leader(0) < 0)
			for (uint32_t i = 0; i < 3; i++)
				write_all(i);
	}
	lead = (uint32_t)leader(0);
	OK(!raft_is_ready(m[lead].raft));
	seq = read_begin(lead);
	OK(seq > 0);
	pass_but(600, 0, BIT(0) | BIT(1) | BIT(2));
	EQ(raft_role(m[lead].raft), RAFT_LEADER);
	EQ(m[lead].read_done, 0);
	pass(300, 0);
	EQ(m[lead].read_done, seq);
	OK(m[lead].read_index >= 1);
	end();
}

/* A leader is suspended, another one is elected, the first one resumes
 * (etcd#20418). */
T(a_suspended_leader_confirms_no_stale_read)
{
	uint32_t old, next;
	uint64_t seq;

	cluster(3);
	old = elect(0);
	pass(300, 0);
	/* Messages that were sent before it was suspended wait in its
	 * socket. */
	now_ms += RAFT_HEARTBEAT_MS;
	tick(old);
	for (size_t n = wire_count; n > 0; n--) {
		struct wire *t = take_wire(0);

		deliver(t);
		wire_free(t);
	}
	{
		struct wire *kept[16];
		size_t count = 0;

		while (wire_count > 0 && count < ARRAY_LEN(kept))
			kept[count++] = take_wire(0);
		OK(count == 2);
		for (int n = 0; n < 100 && leader(BIT(old)) < 0; n++) {
			now_ms += 50;
			for (uint32_t i = 0; i < 3; i++)
				if (i != old)
					tick(i);
			settle(BIT(old));
		}
		next = (uint32_t)leader(BIT(old));
		propose(next, 1234);
		settle(BIT(old));
		seq = read_begin(old);
		OK(seq > 0); /* it does not know the new leader yet */
		for (size_t k = 0; k < count; k++) {
			deliver(kept[k]);
			wire_free(kept[k]);
		}
	}
	EQ(m[old].read_done, 0);
	pass(500, 0);
	EQ(m[old].read_done, 0);
	EQ(m[old].read_failed, seq);
	end();
}

T(waiting_reads_fail_when_leadership_is_lost)
{
	uint32_t lead;
	uint64_t seq;

	cluster(3);
	lead = elect(0);
	pass(300, 0);
	seq = read_begin(lead);
	pass(5000, BIT(lead));
	OK(raft_role(m[lead].raft) != RAFT_LEADER);
	EQ(m[lead].read_done, 0);
	EQ(m[lead].read_failed, seq);
	end();
}

/* Bug elsewhere: a wrong quorum for reads in redisraft. */
T(learners_confirm_nothing)
{
	uint32_t lead, a, b;
	uint64_t seq;

	cluster(3);
	lead = elect(0);
	a = (lead + 1) % 3;
	b = (lead + 2) % 3;
	EQ(change(lead, RAFT_ADD_LEARNER, newcomer(3)), 0);
	EQ(wire_count > 0, true);
	pass(500, 0);
	seq = read_begin(lead);
	settle(BIT(a) | BIT(b));
	pass(500, BIT(a) | BIT(b));
	EQ(m[lead].read_done, 0);
	pass(500, BIT(a));
	EQ(m[lead].read_done, seq);
	end();
}
