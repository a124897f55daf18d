/* gone_test.c - a leader whose host refuses connections. */
#include "test/unit/core/raft/cluster.h"

/* After pass(), the members' clocks are one step behind. All timeouts within
 * that step would end together. */
static void
report_all_but(uint32_t lead)
{
	for (uint32_t i = 0; i < member_count; i++)
		tick(i);
	settle(0);
	for (uint32_t i = 0; i < member_count; i++)
		if (i != lead)
			raft_leader_gone(m[i].raft);
}

/* Two members that campaign in the same millisecond split the votes. */
T(a_new_leader_is_elected_before_the_election_timeout)
{
	uint32_t lead, soon = 0;

	for (uint64_t n = 0; n < 20; n++) {
		cluster(3);
		lead = elect(0);
		/* Changes the random numbers: each election draws new ones. */
		for (uint64_t k = 0; k < n; k++)
			pass(4000, BIT(lead)), lead = elect(0);
		pass(300, 0);
		report_all_but(lead);
		for (uint32_t ms = 0; ms <= RAFT_ELECTION_MS / 4; ms++) {
			now_ms++;
			for (uint32_t i = 0; i < member_count; i++)
				tick(i);
			settle(BIT(lead));
		}
		soon += leader(BIT(lead)) >= 0;
		end();
	}
	OK(soon >= 19);
}

T(a_single_wrong_report_does_not_change_the_leader)
{
	uint32_t lead;
	uint64_t term;

	cluster(3);
	lead = elect(0);
	pass(300, 0);
	term = raft_term(m[lead].raft);
	raft_leader_gone(m[(lead + 1) % 3].raft);
	pass(3000, 0); /* the other member hears the leader and refuses */
	EQ(leader(0), (int)lead);
	EQ(raft_term(m[lead].raft), term);
	end();
}

T(a_leader_that_is_heard_again_stays)
{
	uint32_t lead;
	uint64_t term;

	cluster(3);
	lead = elect(0);
	pass(300, 0);
	term = raft_term(m[lead].raft);
	report_all_but(lead);
	propose(lead, 7); /* the appends arrive before any member campaigns */
	settle(0);
	EQ(leader(0), (int)lead);
	EQ(raft_term(m[lead].raft), term);
	end();
}
