/* logs_stack.c - swarm stack logs, and the logs of a project; see logs.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/rows.h"
#include "net/cli/service/logs_impl.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

static void
make_room_for(struct logs *l, const json_t *service)
{
	int64_t replicas = tree_i64(service, "Spec.Mode.Replicated.Replicas");

	l->name_width =
		max_u64(l->name_width, strlen(tree_str(service, "Spec.Name")) +
					       1 + logs_width_of(replicas));
}

static int
choose_members(struct logs *l, const char *stack, const struct strings *args)
{
	const json_t *all = l->names.services;
	struct arena *a = &l->cli->arena;

	if (json_array_size(all) == 0)
		return err_set(
			l->e, -ENOENT,
			"nothing found in stack: %s; \"swarm service logs\" "
			"shows the logs of a removed service",
			stack);
	for (size_t i = 0; args->count == 0 && i < json_array_size(all); i++)
		make_room_for(l, json_array_get(all, i));
	for (uint32_t i = 0; i < args->count; i++) {
		const json_t *s = stack_member(all, stack, args->v[i]);

		if (s == NULL)
			return err_set(l->e, -ENOENT,
				       "stack %s has no service %s", stack,
				       args->v[i]);
		make_room_for(l, s);
		strings_add(&l->services, a, tree_str(s, "Spec.Name"));
	}
	return 0;
}

static int
list_members(struct cli *cli, const char *stack, json_t **ret, struct err *e)
{
	return cli_get(cli, stack_list_path(cli, "/services", stack, NULL), ret,
		       e);
}

/* Returns whether the first argument is a service of this folder's stack. */
static bool
is_member_here(struct logs *l, const struct parsed *p, const char **ret_stack)
{
	json_auto_t *all = NULL;
	const char *stack;
	struct err ignored;

	if (stack_meant(l->cli, p, &stack, &ignored) < 0 ||
	    list_members(l->cli, stack, &all, &ignored) < 0 ||
	    stack_member(all, stack, p->args.v[0]) == NULL)
		return false;
	json_decref(l->names.services);
	l->names.services = json_incref(all);
	*ret_stack = stack;
	return true;
}

/* Without --stack, the first argument is a stack if there is one of that name.
 * In that case, it is removed from names. */
static int
find_stack(struct logs *l, const struct parsed *p, const char **ret_stack,
	   struct strings *names)
{
	const bool may_be_stack = !flag_given(p, "stack") && names->count > 0;
	int rc = flag_given(p, "stack")
			 ? stack_meant(l->cli, p, ret_stack, l->e)
			 : stack_name(l->cli, p, ret_stack, l->e);

	if (rc < 0)
		return rc;
	rc = list_members(l->cli, *ret_stack, &l->names.services, l->e);
	if (!may_be_stack)
		return rc;
	if (json_array_size(l->names.services) == 0 &&
	    is_member_here(l, p, ret_stack))
		return 0;
	names->v++;
	names->count--;
	return rc;
}

static int
cmd_stack_logs(struct cli *cli, const struct parsed *p)
{
	struct strings names = p->args;
	const char *stack = NULL;
	struct err e = { 0 };
	struct logs l = logs_of_tasks(cli, p, &e);
	int rc = find_stack(&l, p, &stack, &names);

	l.of_service = true;
	if (rc == 0)
		rc = choose_members(&l, stack, &names);
	if (rc == 0)
		rc = logs_stream_on(&l, p,
				    arena_printf(&cli->arena, "/stacks/%s/logs",
						 cli_escape(cli, stack)));
	return logs_end(&l, rc);
}

/* The stream was ended on purpose. Prints the lines that were still on their
 * way, by reading all again. */
static int
catch_up(struct logs *l, const char *path)
{
	for (size_t i = 0; i < l->speaker_count; i++) {
		l->speakers[i].skips = l->speakers[i].seen;
		buf_fini(&l->speakers[i].lines[0]);
		buf_fini(&l->speakers[i].lines[1]);
	}
	l->cli->out_errno = 0;
	l->follows = false;
	buf_clear(&l->in);
	return logs_stream(l, path);
}

int
logs_of_project(struct cli *cli, const struct parsed *p,
		const struct project_logs *o)
{
	const char *path = arena_printf(&cli->arena, "/stacks/%s/logs",
					cli_escape(cli, o->stack));
	struct err e = { 0 };
	struct logs l = logs_of_tasks(cli, p, &e);
	int rc = list_members(cli, o->stack, &l.names.services, &e);

	l.of_service = true;
	l.project = o;
	if (rc == 0)
		rc = choose_members(&l, o->stack, &p->args);
	if (rc == 0)
		rc = logs_stream_on(&l, p, path);
	if (rc == -EPIPE && l.rc == 0 && o->stop_fd > 0)
		rc = catch_up(&l, path);
	return logs_end(&l, rc);
}

const struct command stack_logs_commands[] = {
	{ "stack logs", NULL, "[OPTIONS] [STACK] [SERVICE...]",
	  "Print the output of a stack's services, in time order",
	  "swarm stack logs --follow --tail 20 shop web db",
	  FLAGS(LOG_FLAGS, LOG_PREFIX_FLAGS, STACK_FLAG), 0, ARGS_MANY, 0,
	  cmd_stack_logs },
	{ 0 },
};
