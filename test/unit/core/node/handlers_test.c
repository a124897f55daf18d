/* handlers_test.c - a node has a handler for each operation that it accepts. */
#include "core/base/str.h"
#include "test/unit/core/node/alone.h"

T(each_operation_that_reaches_a_node_has_a_handler)
{
	start();
	EQ(init()->status, 200);
	for (enum op op = 1; op < OP_END; op++) {
		const struct op_row *row = op_row(op);

		T_ROW(str_or(row->routes[0], "not supported"));
		/* Only other nodes ask for contents, see supply_test.c. */
		if ((row->at != OP_AT_NODE && row->at != OP_AT_CONTROL) ||
		    op == OP_CONTENT)
			continue;
		/* Without a handler, this aborts. */
		OK(ask(op, "x", NULL, NULL, NULL)->status != 0);
	}
	end();
}
