/* status_test.c - which waits of a task need a user. */
#include "core/model/status.h"

#include "test/t.h"

static bool
ends_by_itself(const char *err)
{
	return task_waits_for_data(&(struct task){ .status.err = err });
}

T(commands_outwait_work_on_data_but_not_a_lost_node)
{
	EQ(ends_by_itself("waiting for volume db to move"), true);
	EQ(ends_by_itself(TASK_AWAITS_COPY "restore point 1.1"), true);
	EQ(ends_by_itself("waiting until volume db" TASK_AWAITS_INQUIRY), true);
	EQ(ends_by_itself("waiting for node h1, which has volume db"), false);
	EQ(ends_by_itself(NULL), false);
}
