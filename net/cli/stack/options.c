/* options.c - see options.h. */
#include "net/cli/stack/options.h"

#include "core/base/str.h"
#include "core/protocol/stack.h"

static const struct stack_options of_stack = { 0 };

static const struct stack_options of_up = {
	.is_project = true,
	.has_summary = true,
	.login = LOGIN_IF_NEEDED,
	.start = START_IF_ALL_STOPPED,
};

static const struct stack_options of_compose = {
	.is_project = true,
	.is_compose = true,
	.has_summary = true,
	.login = LOGIN_ALWAYS,
	.pull_policy = "missing",
	.start = "true",
};

const struct stack_options *
stack_options(const struct parsed *p)
{
	const char *path = p->command != NULL ? p->command->path : "";

	if (p->options != NULL)
		return p->options;
	if (str_starts(path, "compose "))
		return &of_compose;
	return str_eq(path, "up") || str_eq(path, "down") ? &of_up : &of_stack;
}
