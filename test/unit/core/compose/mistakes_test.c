/* mistakes_test.c - how many mistakes one message names. */
#include "core/compose/mistakes.h"

#include <errno.h>
#include <string.h>

#include "test/t.h"

T(short_messages_are_all_there_up_to_ten)
{
	struct mistakes m = { 0 };
	struct err e = { .msg = "before" };

	EQ(mistakes_end(&m, &e), 0);
	EQ_STR(e.msg, "before");
	mistakes_add(&m, "a");
	EQ(mistakes_end(&m, &e), -EINVAL);
	EQ_STR(e.msg, "a");
	for (int i = 0; i < 10; i++)
		mistakes_add(&m, "a");
	EQ(mistakes_end(&m, &e), -EINVAL);
	EQ_STR(e.msg, "a\na\na\na\na\na\na\na\na\na");
	for (int i = 0; i < 12; i++)
		mistakes_add(&m, "a");
	EQ(mistakes_end(&m, &e), -EINVAL);
	EQ_STR(e.msg, "a\na\na\na\na\na\na\na\na\na\nand 2 more");
}

T(long_messages_end_with_whole_lines)
{
	struct mistakes m = { 0 };
	char line[201];
	struct err e;

	memset(line, 'x', 200);
	line[200] = '\0';
	for (int i = 0; i < 4; i++)
		mistakes_add(&m, line);
	EQ(mistakes_end(&m, &e), -EINVAL);
	EQ(strlen(e.msg), 201 + 201 + strlen("and 2 more"));
	EQ_STR(e.msg + 402, "and 2 more");
}
