/* policy.c - see policy.h. */
#include "core/manager/update/policy.h"

#include "core/base/check.h"

/* A new version may convert its data to a format that the old one damages, or
 * refuses. */
static enum policy_action
if_broken(const struct policy_facts *f)
{
	if (f->is_rollback)
		return f->has_data ? POLICY_ROLL_FORWARD : POLICY_LEAVE;
	return f->has_exposed_data && !f->has_usable_point ? POLICY_LEAVE
							   : POLICY_ROLL_BACK;
}

/* A rollback would also stop the service that is starting, which may be in the
 * middle of a migration. */
static enum policy_action
if_failed(const struct policy_facts *f)
{
	return f->has_data && f->others_are_starting ? POLICY_WAIT
						     : if_broken(f);
}

static enum policy_action
if_not_ready(const struct policy_facts *f)
{
	if (!f->is_overdue)
		return POLICY_WAIT;
	if (!f->has_data)
		return if_broken(f);
	if (!f->is_out_of_patience)
		return POLICY_WAIT;
	return f->is_rollback ? POLICY_ROLL_FORWARD : POLICY_LEAVE;
}

enum policy_action
policy_decide(struct policy_facts f)
{
	switch (f.symptom) {
	case SYMPTOM_EXITS:
		return f.has_exited_before && !f.others_are_starting
			       ? if_broken(&f)
			       : POLICY_WAIT;
	case SYMPTOM_FAILED:
	case SYMPTOM_ERRORS:
		return if_failed(&f);
	case SYMPTOM_BAD_GATEWAY:
		return f.has_listened ? if_failed(&f) : if_not_ready(&f);
	case SYMPTOM_UNAVAILABLE:
		return f.is_healthy ? POLICY_ACCEPT : if_not_ready(&f);
	case SYMPTOM_NOT_READY:
		return if_not_ready(&f);
	case SYMPTOM_BYSTANDER:
		return f.has_upgraded_data && !f.shares_failed_image
			       ? POLICY_LEAVE
			       : POLICY_ROLL_BACK;
	}
	unreachable();
}
