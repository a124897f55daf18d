/* transfer_test.c - leadership transfer (section 3.10). */
#include "test/unit/core/raft/cluster.h"

T(a_transfer_takes_less_than_an_election_timeout)
{
	uint64_t term, index, before;
	uint32_t lead, to;

	cluster(3);
	lead = elect(0);
	to = (lead + 1) % 3;
	pass(300, 0);
	term = raft_term(m[lead].raft);
	index = propose(lead, 7); /* the new leader must have this first */
	before = now_ms;
	EQ(raft_transfer(m[lead].raft, m[to].id), 0);
	OK(raft_is_handing_over(m[lead].raft));
	collect(lead);
	settle(0);
	EQ(now_ms, before);
	EQ(leader(0), (int)to);
	EQ(raft_term(m[to].raft), term + 1);
	OK(!raft_is_handing_over(m[lead].raft));
	OK(raft_is_ready(m[to].raft));
	OK(raft_commit(m[to].raft) > index);
	end();
}

T(the_new_leader_has_all_entries_before_it_campaigns)
{
	uint32_t lead, to;

	cluster(3);
	lead = elect(0);
	to = (lead + 1) % 3;
	pass(300, 0);
	propose(lead, 7);
	EQ(raft_transfer(m[lead].raft, m[to].id), 0);
	collect(lead);
	for (size_t k = 0; k < wire_count; k++)
		OK(wires[k]->msg.type != RAFT_TIMEOUT_NOW);
	settle_but(0, BIT(to));
	EQ(raft_role(m[to].raft), RAFT_FOLLOWER);
	settle(0);
	EQ(leader(0), (int)to);
	end();
}

T(without_a_target_the_most_up_to_date_member_leads)
{
	uint32_t lead, behind;

	cluster(3);
	lead = elect(0);
	behind = (lead + 1) % 3;
	pass(300, 0);
	propose(lead, 7);
	settle_but(0, BIT(behind));
	EQ(raft_transfer(m[lead].raft, 0), 0);
	collect(lead);
	settle(0);
	EQ(leader(0), (int)(lead + 2) % 3);
	end();
}

T(impossible_transfers_are_refused)
{
	uint32_t lead, to;
	uint64_t learner, index, term;

	cluster(3);
	lead = elect(0);
	to = (lead + 1) % 3;
	pass(300, 0);
	EQ(raft_transfer(m[to].raft, 0), -EAGAIN);
	EQ(raft_transfer(m[lead].raft, m[lead].id), -EALREADY);
	EQ(raft_transfer(m[lead].raft, 77), -ENOENT);
	learner = newcomer(3);
	EQ(change(lead, RAFT_ADD_LEARNER, learner), 0);
	settle(0);
	EQ(raft_transfer(m[lead].raft, learner), -ENOENT);
	pass(1500, BIT(to));
	EQ(raft_transfer(m[lead].raft, m[to].id), -EHOSTUNREACH);
	EQ(raft_transfer(m[lead].raft, 0), 0);
	EQ(raft_transfer(m[lead].raft, 0), -EBUSY);
	EQ(raft_propose(m[lead].raft, "x", 1, &index, &term), -EAGAIN);
	EQ(raft_propose_change(m[lead].raft, RAFT_REMOVE, learner, &index,
			       &term),
	   -EBUSY);
	end();
}

T(after_a_failed_transfer_the_leader_continues)
{
	uint32_t lead, to;
	uint64_t index, term;

	cluster(3);
	lead = elect(0);
	to = (lead + 1) % 3;
	pass(300, 0);
	EQ(raft_transfer(m[lead].raft, m[to].id), 0);
	OK(raft_deadline(m[lead].raft) <= now_ms + RAFT_ELECTION_MS);
	pass(RAFT_ELECTION_MS - 100, BIT(to));
	EQ(raft_propose(m[lead].raft, "x", 1, &index, &term), -EAGAIN);
	pass(200, BIT(to));
	EQ(leader(0), (int)lead);
	EQ(raft_propose(m[lead].raft, "x", 1, &index, &term), 0);
	end();
}

T(a_lost_transfer_message_is_sent_again)
{
	uint32_t lead, to;

	cluster(3);
	lead = elect(0);
	to = (lead + 1) % 3;
	pass(300, 0);
	EQ(raft_transfer(m[lead].raft, m[to].id), 0);
	collect(lead);
	forget_wires();
	pass(400, 0);
	EQ(leader(0), (int)to);
	end();
}

T(only_the_leader_can_transfer)
{
	struct raft_msg word = { .type = RAFT_TIMEOUT_NOW };
	uint32_t lead, i;

	cluster(3);
	lead = elect(0);
	i = (lead + 1) % 3;
	word.to = m[i].id;
	word.from = m[(lead + 2) % 3].id;
	word.term = raft_term(m[lead].raft);
	say(i, &word);
	EQ(raft_role(m[i].raft), RAFT_FOLLOWER);
	word.from = m[lead].id;
	word.term--; /* of an older term */
	if (word.term > 0)
		say(i, &word);
	EQ(raft_role(m[i].raft), RAFT_FOLLOWER);
	word.term++;
	say(i, &word);
	EQ(raft_role(m[i].raft), RAFT_CANDIDATE);
	end();
}

/* Time passes while the messages between x and y are lost. */
static void
pass_without_link(uint64_t ms, uint32_t x, uint32_t y)
{
	for (uint64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += 50) {
		for (uint32_t i = 0; i < member_count; i++) {
			tick(i);
			write_all(i);
		}
		while (wire_count > 0) {
			struct wire *t = take_wire(0);
			const uint32_t to = (uint32_t)slot_of(t->msg.to);

			if ((BIT(slot_of(t->msg.from)) | BIT(to)) !=
			    (BIT(x) | BIT(y))) {
				deliver(t);
				raft_offer_to_lead(m[to].raft, &t->msg);
				collect(to);
			}
			wire_free(t);
		}
	}
}

T(the_member_that_reaches_both_ends_of_a_broken_link_leads)
{
	uint32_t lead, apart, between;
	uint64_t term;

	cluster(3);
	lead = elect(0);
	apart = (lead + 1) % 3;
	between = (lead + 2) % 3;
	pass(300, 0);
	term = raft_term(m[lead].raft);
	pass_without_link(4 * RAFT_ELECTION_MS + 500, lead, apart);
	for (uint32_t i = 0; i < 3; i++)
		EQ(raft_leader(m[i].raft), m[between].id);
	pass_without_link(120000, lead, apart);
	EQ(raft_term(m[between].raft), term + 1);
	end();
}

T(a_link_that_fails_briefly_changes_no_leader)
{
	uint32_t lead, apart;
	uint64_t term;

	cluster(3);
	lead = elect(0);
	apart = (lead + 1) % 3;
	term = raft_term(m[lead].raft);
	for (int i = 0; i < 20; i++) {
		pass(500, 0);
		pass_without_link(3 * RAFT_ELECTION_MS / 2, lead, apart);
	}
	EQ(leader(0), (int)lead);
	EQ(raft_term(m[lead].raft), term);
	end();
}
