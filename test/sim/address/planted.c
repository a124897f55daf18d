/* planted.c - deliberate bugs for the rules of address.h; see ../planted.c. */
#include "core/manager/verdict/survey.h"
#include "core/protocol/address_probe.h"
#include "core/proxy/health.h"
#include "core/public_dns/updates.h"
#include "test/sim/address/address.h"

WRAP(unsigned, election_step, struct election *e, uint64_t now_ms)
{
	const unsigned actions = __real_election_step(e, now_ms);

	if (planted_bug == BUG_NO_RELEASE)
		return actions & ~(unsigned)ELECTION_RELEASE;
	if (planted_bug == BUG_NO_PROBE)
		return actions & ~(unsigned)ELECTION_PROBE;
	return actions;
}

WRAP(struct address_facts, survey_address, const struct survey *v,
     const struct node_object *n, const char *address)
{
	struct address_facts f = __real_survey_address(v, n, address);

	if (planted_bug == BUG_NO_WITNESS && !f.is_pending)
		f.failed = PORTS_BOTH & ~f.passed;
	if (planted_bug == BUG_NO_WITNESS && str_ends(address, ".1"))
		f.failed = 0;
	if (planted_bug == BUG_ANY_ADDRESS)
		f.failed = 0;
	return f;
}

WRAP(struct name_update, update_of_name, const struct update_basis *b,
     const struct lookup *x)
{
	struct name_update c = __real_update_of_name(b, x);

	if (planted_bug == BUG_LAST_RECORD && c.obstacle == NULL &&
	    c.records.keep.count == 0)
		c.records.remove = update_a_records(x->answer, b->a);
	return c;
}

/* Only observes. */
WRAP(void, health_notify, struct health *h, struct feature_node *leader)
{
	reach_note_leader(planted_stepped()->w, leader->state);
	__real_health_notify(h, leader);
}

WRAP(bool, health_is_outdated, const struct health *h,
     const struct feature_node *n)
{
	return planted_bug == BUG_NO_QUORUM ? !n->has_session
					    : __real_health_is_outdated(h, n);
}
