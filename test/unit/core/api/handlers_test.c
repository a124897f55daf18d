/* handlers_test.c - control.c has a handler for each of its operations. */
#include "test/unit/core/api/world.h"

static void
ask_op(struct world *w, enum op op)
{
	struct request r = { .op = op, .target = "x" };

	control_reply_fini(&w->reply);
	control_request(&w->env, &r, &w->reply); /* aborts without a handler */
	OK(w->reply.status != 0);
}

T(each_operation_of_control_has_a_handler)
{
	struct world w;

	world_open(&w);
	for (enum op op = 1; op < OP_END; op++) {
		T_ROW(str_or(op_row(op)->routes[0], "not supported"));
		if (op_row(op)->at == OP_AT_CONTROL || op_has_receipt(op))
			ask_op(&w, op);
	}
	world_close(&w);
}
