/* options.c - see options.h. */
#include "net/cli/stack/options.h"

#include "core/base/str.h"
#include "core/protocol/stack.h"

static const struct stack_options of_stack = {
	.lists_details = true,
};

static const struct stack_options of_up = {
	.default_mode = MEANING_COMPOSE,
	.protects_new_stack = true,
	.builds_missing = true,
	.rolls_back = true,
	.is_strict = true,
	.has_name_flag = true,
	.has_summary = true,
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

struct stack_options
stack_options_of(const struct parsed *p)
{
	const char *path = p->command->path;
	struct stack_options o = of_stack;

	if (str_starts(path, "compose "))
		o = of_compose;
	else if (str_eq(path, "up") || str_eq(path, "down"))
		o = of_up;
	o.command = path;
	o.resolve_image = "always";
	return o;
}

void
stack_options_read_files(struct stack_options *o, const struct parsed *p,
			 const char *files, struct arena *a)
{
	o->files = flag_fields(p, files, a);
	o->archive = flag_text(p, "archive");
	o->env_files = *flag_list(p, "env-file");
	o->kept_variables = *flag_list(p, "keep-variable");
	o->profiles = *flag_list(p, "profile");
	o->routes_from_labels = flag_bool(p, "routes-from-labels");
}

void
stack_options_read_docker(struct stack_options *o, const struct parsed *p)
{
	o->from_docker = flag_text(p, "from-docker");
	o->ignores_docker = flag_bool(p, "ignore-docker");
}

void
stack_options_read_preview(struct stack_options *o, const struct parsed *p)
{
	o->data_from = flag_text(p, "data-from");
	o->expires = flag_text(p, "expires");
}

void
stack_options_read_build(struct stack_options *o, const struct parsed *p)
{
	o->builds = flag_bool(p, "build");
	o->builder = flag_text(p, "builder");
	o->message = flag_text(p, "message");
}

void
stack_options_read_wait(struct stack_options *o, const struct parsed *p)
{
	o->detaches = flag_bool(p, "detach");
	o->is_quiet = flag_bool(p, "quiet");
	o->timeout_ns = flag_ns(p, "timeout");
}

void
stack_options_read_images(struct stack_options *o, const struct parsed *p)
{
	o->resolve_image = flag_str(p, "resolve-image");
	if (flag_given(p, "with-registry-auth"))
		o->login = flag_bool(p, "with-registry-auth") ? LOGIN_ALWAYS
							      : LOGIN_NEVER;
}
