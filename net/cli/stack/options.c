/* options.c - see options.h. */
#include "net/cli/stack/options.h"

#include "core/base/str.h"
#include "core/protocol/stack.h"

static const struct stack_options of_stack = {
	.lists_details = true,
	.may_reuse_shell = true,
};

static const struct stack_options of_up = {
	.default_mode = MEANING_COMPOSE,
	.protects_new_stack = true,
	.builds_missing = true,
	.rolls_back = true,
	.is_strict = true,
	.has_name_flag = true,
	.has_summary = true,
	.may_reuse_shell = true,
	.login = LOGIN_IF_NEEDED,
	.start = START_IF_ALL_STOPPED,
};

static const struct stack_options of_compose = {
	.default_mode = MEANING_COMPOSE,
	.protects_new_stack = true,
	.builds_missing = true,
	.rolls_back = true,
	.is_strict = true,
	.has_name_flag = true,
	.has_summary = true,
	.confirms_ports = true,
	.allows_orphans = true,
	.keeps_file_owners = true,
	.knows_profiles = true,
	.declared_jobs_only = true,
	.mounts_real_paths = true,
	.stops_at_conflicts = true,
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
