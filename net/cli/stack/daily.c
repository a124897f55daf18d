/* daily.c - swarm stack stop, start, restart, and the helpers of all commands
 * that take services by their names in the file. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "net/cli/rows.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"
#include "core/protocol/stack.h"

#define LOST_NS (30 * NS_PER_S) /* for a node that is down to return */

/* ---- the stack and its services -------------------------------------- */

int
stack_meant(struct cli *cli, const struct parsed *p, const char **ret,
	    struct err *e)
{
	const struct parsed bare = { 0 };
	int r;

	if (flag_given(p, "stack")) {
		*ret = flag_str(p, "stack");
		return stack_check_name(*ret, e);
	}
	r = stack_name(cli, &bare, ret, e);
	if (r == -ENOENT)
		return err_set(e, r,
			       "specify a stack with --stack, or run this in "
			       "the directory of its compose file");
	return r;
}

const char *
stack_list_path(struct cli *cli, const char *path, const char *stack,
		const struct strings *rows)
{
	const struct strings none = { 0 };
	const char *filters = NULL;
	struct err e;

	/* It fails only for a row without "=". */
	(void)cli_filters(cli, stack_filters(cli, rows ?: &none, stack),
			  &filters, &e);
	return cli_path(cli, path, &(struct params){ .filters = filters });
}

const json_t *
stack_member(const json_t *services, const char *stack, const char *name)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *names[] = { arena_printf(&a, "%s_%s", stack, name), name };

	for (size_t k = 0; k < ARRAY_LEN(names); k++)
		for (size_t i = 0; i < json_array_size(services); i++)
			if (str_eq(tree_str(json_array_get(services, i),
					    "Spec.Name"),
				   names[k]))
				return json_array_get(services, i);
	return NULL;
}

const char *
stack_join(const struct strings *names, struct arena *a)
{
	const char *ret = NULL;

	for (uint32_t i = 0; i < names->count; i++)
		ret = arena_printf(a, "%s%s%s", str_or(ret, ""),
				   i > 0 ? "," : "", names->v[i]);
	return ret;
}

/* An empty name, as of a variable that is not set, must not mean all. */
static int
check_names(const struct strings *names, struct err *e)
{
	for (uint32_t i = 0; i < names->count; i++)
		if (str_empty(names->v[i]))
			return err_set(e, -EINVAL,
				       "the name of a service is empty");
	return 0;
}

int
stack_only_check(const char *value, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings names = { &value, 1 };

	return check_names(&names, e)
		       ?: text_to_fields(value, &a, &names, e)
				  ?: check_names(&names, e);
}

bool
stack_is_chosen(const struct stack_options *o, const struct stack *s,
		uint32_t i)
{
	for (uint32_t k = 0; k < o->only.count; k++)
		if (stack_service_in(s, o->only.v[k]) == &s->services.v[i])
			return true;
	return o->only.count == 0;
}

/* ---- waiting for tasks to end ---------------------------------------- */

struct ending {
	struct wait wait;
	const char *stack, *done;
	const struct strings *service_ids; /* NULL: the stack is removed */
	struct strings replaced;	   /* see stack_replaced_tasks() */
};

/* A task without a node never reaches a final state. A task that ended earlier
 * holds its volumes until it is marked for removal. */
static bool
is_awaited(const struct ending *w, const json_t *t)
{
	const int state =
		enum_from_name(&task_state_names, tree_str(t, "Status.State"));
	const int desired =
		enum_from_name(&task_state_names, tree_str(t, "DesiredState"));

	if (w->service_ids == NULL)
		return !task_state_ended(state) ||
		       (desired != TASK_REMOVE &&
			!str_empty(tree_str(t, "ServiceID")));
	if (!strings_has(w->service_ids, tree_str(t, "ServiceID")))
		return false;
	return task_state_ended(state)
		       ? desired <= TASK_RUNNING
		       : state >= TASK_ASSIGNED || desired < TASK_SHUTDOWN;
}

/* Otherwise the wait would never end. */
static int
check_still_stopped(const struct ending *w, struct err *e)
{
	struct cli *cli = w->wait.cli;
	json_auto_t *all = NULL;
	int rc = cli_get(cli, stack_list_path(cli, "/services", w->stack, NULL),
			 &all, e);

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *s = json_array_get(all, i);

		if (strings_has(w->service_ids, tree_str(s, "ID")) &&
		    tree_get(s, "StoppedAt") == NULL)
			return err_set(e, WAIT_FAILED,
				       "service %s was started again meanwhile",
				       tree_str(s, "Spec.Name"));
	}
	return rc;
}

/* Returns whether t's node is down, and a later task of its slot has started
 * elsewhere. The cluster had then given t up before the stop. */
static bool
was_replaced(const json_t *tasks, const json_t *t)
{
	for (size_t i = 0;
	     i < json_array_size(tasks) && tree_bool(t, "Status.Lost"); i++) {
		const json_t *x = json_array_get(tasks, i);

		if (str_eq(tree_str(x, "ServiceID"),
			   tree_str(t, "ServiceID")) &&
		    tree_i64(t, "Slot") != 0 &&
		    tree_i64(x, "Slot") == tree_i64(t, "Slot") &&
		    tree_time(x, "CreatedAt") > tree_time(t, "CreatedAt") &&
		    *tree_str(x, "Status.ContainerStatus.ContainerID") !=
			    '\0' &&
		    !str_eq(tree_str(x, "NodeID"), tree_str(t, "NodeID")))
			return true;
	}
	return false;
}

struct strings
stack_replaced_tasks(struct cli *cli, const char *stack)
{
	json_auto_t *tasks = NULL;
	struct strings ret = { 0 };
	struct err ignored;

	(void)cli_get(cli, stack_list_path(cli, "/tasks", stack, NULL), &tasks,
		      &ignored);
	for (size_t i = 0; i < json_array_size(tasks); i++) {
		const json_t *t = json_array_get(tasks, i);

		if (was_replaced(tasks, t) ||
		    (tree_bool(t, "Status.Lost") &&
		     str_eq(tree_str(t, "DesiredState"), "remove")))
			*array_push(&ret, &cli->arena) =
				arena_strdup(&cli->arena, tree_str(t, "ID"));
	}
	return ret;
}

static const char *
hostname_of(struct cli *cli, const char *node_id)
{
	json_auto_t *node = NULL;
	struct err ignored;

	(void)cli_get(cli, arena_printf(&cli->arena, "/nodes/%s", node_id),
		      &node, &ignored);
	return cli_clean(
		&cli->arena,
		str_or(tree_str(node, "Description.Hostname"), node_id));
}

static int
poll_end(struct wait *wait, struct err *e)
{
	const struct ending *w = container_of(wait, struct ending, wait);
	struct cli *cli = wait->cli;
	const char *with_one_offs = "runtime=container";
	const struct strings rows = { &with_one_offs, 1 };
	json_auto_t *tasks = NULL;
	int rc = w->service_ids != NULL ? check_still_stopped(w, e) : 0;

	if (rc == 0)
		rc = cli_get(cli,
			     stack_list_path(cli, "/tasks", w->stack, &rows),
			     &tasks, e);
	for (size_t i = 0; i < json_array_size(tasks); i++) {
		const json_t *t = json_array_get(tasks, i);

		if (!is_awaited(w, t) ||
		    (w->service_ids != NULL
			     ? was_replaced(tasks, t)
			     : tree_bool(t, "Status.Lost") &&
				       strings_has(&w->replaced,
						   tree_str(t, "ID"))))
			continue;
		if (!tree_bool(t, "Status.Lost") ||
		    wait->now_ns - wait->began_ns < LOST_NS)
			return WAIT_RUNNING;
		rc = err_set(e, WAIT_FAILED,
			     "stack %s is %s, but its tasks may still be "
			     "running on node %s, which is down; they will "
			     "stop when it comes back",
			     w->stack, w->done,
			     hostname_of(cli, tree_str(t, "NodeID")));
	}
	return rc;
}

static int
await_end(struct cli *cli, const char *stack, const struct strings *service_ids,
	  struct strings replaced)
{
	struct ending w = {
		{ cli, poll_end,
		  arena_printf(&cli->arena, "swarm stack ps %s", stack),
		  .pause_ms = 200 },
		stack,
		service_ids != NULL ? "stopped" : "removed",
		service_ids,
		replaced,
	};

	return wait_run(&w.wait, WAIT_BY_SIGNAL);
}

static int
await_stop(struct cli *cli, const char *stack,
	   const struct strings *service_ids)
{
	return await_end(cli, stack, service_ids, (struct strings){ 0 });
}

int
stack_await_removal(struct cli *cli, const char *stack, struct strings replaced)
{
	return await_end(cli, stack, NULL, replaced);
}

/* ---- stop, start, restart -------------------------------------------- */

static const struct {
	const char *name, *doing;
} verbs[] = {
	[VERB_STOP] = { "stop", "Stopping" },
	[VERB_START] = { "start", "Starting" },
	[VERB_RESTART] = { "restart", "Restarting" },
};

const char *
stack_verb_name(enum stack_verb verb)
{
	return verbs[verb].name;
}

static void
put_answer(struct cli *cli, enum stack_verb verb,
	   const struct stack_answer *answer)
{
	struct arena *a = &cli->arena;

	for (uint32_t i = 0; i < answer->changes.count; i++)
		if (answer->changes.v[i].action != STACK_UNCHANGED)
			fprintf(cli->out, "%s service %s\n", verbs[verb].doing,
				cli_clean(a, answer->changes.v[i].name));
	(void)fflush(cli->out);
	for (uint32_t i = 0; i < answer->warnings.count; i++)
		fprintf(cli->err, "%s\n", cli_clean(a, answer->warnings.v[i]));
}

int
stack_control(struct cli *cli, const struct stack_options *o,
	      enum stack_verb verb, const struct strings *services)
{
	struct arena *a = &cli->arena;
	const char *path = arena_printf(
		a, "/stacks/%s/%s", cli_escape(cli, o->name), verbs[verb].name);
	owned(buf_fini) struct buf body = { 0 };
	struct stack_answer answer = { 0 };
	struct strings ids = { 0 };
	struct err e = { 0 };

	path = cli_path(cli, path,
			&(struct params){ .services = *services,
					  .timeout_s = o->stop_timeout,
					  .all = o->reruns });
	if (cli_ask(cli, "POST", path, NULL, &body, &e) < 0 ||
	    stack_read_answer(cli, &body, &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	put_answer(cli, verb, &answer);
	if (o->detaches)
		return CLI_OK;
	if (verb != VERB_STOP)
		return stack_wait(cli, o, o->name, &answer, AFTER_START);
	for (uint32_t i = 0; i < answer.changes.count; i++)
		*array_push(&ids, a) = answer.changes.v[i].id;
	return await_stop(cli, o->name, &ids);
}

static int
control(struct cli *cli, const struct parsed *p, enum stack_verb verb)
{
	struct stack_options o = stack_options_of(p);
	struct err e = { 0 };
	int r = check_names(&p->args, &e) ?: stack_meant(cli, p, &o.name, &e);

	if (r == 0 && !flag_given(p, "stack"))
		r = stack_check_folder(
			cli, &(struct parsed){ .command = p->command }, &e);
	if (r < 0)
		return cli_fail_err(cli, &e);
	if (verb == VERB_STOP)
		o.detaches = flag_bool(p, "detach");
	else
		stack_options_read_wait(&o, p);
	return stack_control(cli, &o, verb, &p->args);
}

static int
cmd_stack_stop(struct cli *cli, const struct parsed *p)
{
	return control(cli, p, VERB_STOP);
}

static int
cmd_stack_start(struct cli *cli, const struct parsed *p)
{
	return control(cli, p, VERB_START);
}

static int
cmd_stack_restart(struct cli *cli, const struct parsed *p)
{
	return control(cli, p, VERB_RESTART);
}

static const struct flag start_flags[] = {
	ACCEPT,	      DETACH("the services are running"),
	NO_PROGRESS,  STACK_FLAG,
	WAIT_TIMEOUT,
};

const struct command daily_commands[] = {
	{ "stack restart", NULL, "[OPTIONS] [SERVICE...]",
	  "Replace the tasks of a stack's services, as an update would",
	  "swarm stack restart web", FLAG_ARRAY(start_flags), 0, ARGS_MANY, 0,
	  cmd_stack_restart },
	{ "stack start", NULL, "[OPTIONS] [SERVICE...]",
	  "Start a stack's stopped services, and wait until they run",
	  "swarm stack start --stack shop", FLAG_ARRAY(start_flags), 0,
	  ARGS_MANY, 0, cmd_stack_start },
	{ "stack stop", NULL, "[OPTIONS] [SERVICE...]",
	  "Stop a stack's services, and keep their settings and data",
	  "swarm stack stop web worker",
	  FLAGS(ACCEPT, DETACH("the tasks have stopped"), STACK_FLAG), 0,
	  ARGS_MANY, 0, cmd_stack_stop },
	{ 0 },
};
