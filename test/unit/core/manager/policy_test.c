/* policy_test.c - each row of the table in FAILED DEPLOYMENTS of
 * swarm-stack(8). */
#include "core/manager/update/policy.h"

#include "test/t.h"

#define DECIDES(action, ...)                                                   \
	EQ(policy_decide((struct policy_facts){ __VA_ARGS__ }), action)

T(a_container_that_keeps_exiting_is_rolled_back)
{
	DECIDES(POLICY_WAIT, .symptom = SYMPTOM_EXITS);
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_EXITS, .has_exited_before = true);
	DECIDES(POLICY_WAIT, SYMPTOM_EXITS, .has_exited_before = true,
		.others_are_starting = true);
}

T(a_route_that_answers_500_is_rolled_back)
{
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_ERRORS, .has_data = true);
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_ERRORS, .is_healthy = true);
}

T(a_bad_gateway_counts_once_the_container_has_listened)
{
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_BAD_GATEWAY, .has_listened = true,
		.has_data = true);
	DECIDES(POLICY_WAIT, .symptom = SYMPTOM_BAD_GATEWAY);
	DECIDES(POLICY_WAIT, SYMPTOM_BAD_GATEWAY, .is_overdue = true,
		.has_data = true);
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_BAD_GATEWAY, .is_overdue = true);
}

T(status_503_means_not_now)
{
	DECIDES(POLICY_ACCEPT, SYMPTOM_UNAVAILABLE, .is_healthy = true,
		.is_overdue = true);
	DECIDES(POLICY_WAIT, SYMPTOM_UNAVAILABLE, .has_listened = true);
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_UNAVAILABLE, .is_overdue = true);
	DECIDES(POLICY_WAIT, SYMPTOM_UNAVAILABLE, .is_overdue = true,
		.has_data = true);
}

T(without_data_a_slow_start_is_rolled_back_after_its_allowance)
{
	DECIDES(POLICY_WAIT, .symptom = SYMPTOM_NOT_READY);
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_NOT_READY, .is_overdue = true);
}

T(with_data_a_slow_start_is_never_stopped)
{
	DECIDES(POLICY_WAIT, SYMPTOM_NOT_READY, .is_overdue = true,
		.has_data = true, .has_usable_point = true);
	DECIDES(POLICY_LEAVE, SYMPTOM_NOT_READY, .is_overdue = true,
		.is_out_of_patience = true, .has_data = true,
		.has_usable_point = true);
}

T(with_data_another_failure_does_not_interrupt_a_start)
{
	DECIDES(POLICY_WAIT, SYMPTOM_FAILED, .others_are_starting = true,
		.has_data = true);
	DECIDES(POLICY_WAIT, SYMPTOM_ERRORS, .others_are_starting = true,
		.has_data = true);
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_FAILED, .others_are_starting = true);
}

T(a_new_image_on_a_volume_is_not_downgraded_for_another_service)
{
	DECIDES(POLICY_LEAVE, SYMPTOM_BYSTANDER, .has_upgraded_data = true);
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_BYSTANDER, .has_upgraded_data = true,
		.shares_failed_image = true);
	DECIDES(POLICY_ROLL_BACK, .symptom = SYMPTOM_BYSTANDER);
}

T(an_old_version_that_fails_on_the_data_gives_way_to_the_new_one)
{
	DECIDES(POLICY_ROLL_FORWARD, SYMPTOM_FAILED, .is_rollback = true,
		.has_data = true);
	DECIDES(POLICY_ROLL_FORWARD, SYMPTOM_NOT_READY, .is_overdue = true,
		.is_out_of_patience = true, .is_rollback = true,
		.has_data = true);
	DECIDES(POLICY_LEAVE, SYMPTOM_FAILED, .is_rollback = true);
}

T(changed_data_needs_a_usable_restore_point)
{
	DECIDES(POLICY_LEAVE, SYMPTOM_FAILED, .has_exposed_data = true);
	DECIDES(POLICY_ROLL_BACK, SYMPTOM_FAILED, .has_exposed_data = true,
		.has_usable_point = true);
}
