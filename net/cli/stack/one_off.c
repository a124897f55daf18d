/* one_off.c - swarm stack run and exec: a command in a new container with the
 * settings of a service, or in a running replica. */
#include "core/protocol/one_off.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/protocol/exec.h"
#include "net/cli/container/container.h"
#include "net/cli/rows.h"
#include "net/cli/service/edit.h"
#include "net/cli/service/release.h"
#include "net/cli/service/text.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

/* ---- flags ----------------------------------------------------------- */

static int
read_variables(struct cli *cli, const struct parsed *p, struct strings *ret,
	       struct err *e)
{
	const struct strings *rows = flag_list(p, "env");

	if (!flag_given(p, "stack"))
		return env_read(&(struct strings){ 0 }, rows, &cli->arena, ret,
				e);
	for (uint32_t i = 0; i < rows->count; i++) {
		if (strchr(rows->v[i], '=') == NULL)
			return err_set(
				e, -EINVAL,
				"with --stack, local environment variables are "
				"not read: use --env %s=VALUE",
				rows->v[i]);
		strings_put_variable(ret, &cli->arena, rows->v[i]);
	}
	return 0;
}

/* As in Compose, both the input and a terminal are forwarded. */
static int
read_process(struct cli *cli, const struct parsed *p, struct one_off *ret,
	     struct err *e)
{
	const bool detach = flag_bool(p, "detach");

	*ret = (struct one_off){
		.command = { p->args.v + 1, p->args.count - 1 },
		.user = flag_str(p, "user"),
		.dir = flag_str(p, "workdir"),
		.open_stdin = !detach && flag_bool(p, "interactive") &&
			      !(flag_exists(p, "archive", FLAG_STRING) &&
				str_eq(flag_str(p, "archive"), "-")),
		.tty = flag_given(p, "tty")
			       ? flag_bool(p, "tty")
			       : !detach && cli->in_tty && cli->out_tty,
	};
	ret->tty &= !flag_bool(p, "no-tty");
	if (ret->open_stdin && ret->tty && !cli->in_tty)
		return err_set(e, -ENOTTY, "the input device is not a TTY");
	return read_variables(cli, p, &ret->env, e);
}

/* ---- run ------------------------------------------------------------- */

struct asking {
	struct cli *cli;
	const char *stack, *service, *archive;
	struct one_off changes;
	struct buf answer;
	const struct stack_run_from
		*from; /* NULL: the deployed service counts */
};

static int
read_entrypoint(const struct parsed *p, struct arena *a, struct strings *ret,
		struct err *e)
{
	if (!flag_given(p, "entrypoint"))
		return 0;
	if (text_to_words(flag_str(p, "entrypoint"), a, ret, e) < 0)
		return -EINVAL;
	if (ret->count == 0)
		strings_add(ret, a, "");
	return 0;
}

static int
send_record(struct asking *q, const char *path, const struct type *t,
	    const void *record, struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true };

	model_json_write(t, record, &body);
	buf_clear(&q->answer);
	return cli_ask(q->cli, "POST", path, buf_cstr(&body), &q->answer, e);
}

static const char *
with_options(const struct asking *q, const char *path)
{
	owned(buf_fini) struct buf text = { 0 };

	if (q->from == NULL)
		return path;
	model_json_write(&one_off_options_type, q->from->options, &text);
	return cli_path(q->cli, path,
			&(struct params){ .name = q->from->name,
					  .options = buf_cstr(&text) });
}

static int
ask_for_deployed(struct asking *q, bool follows_tag, struct err *e)
{
	struct cli *cli = q->cli;
	const char *path = arena_printf(&cli->arena, "/stacks/%s/run",
					cli_escape(cli, q->stack));

	return send_record(
		q,
		cli_path(cli, with_options(q, path),
			 &(struct params){ .service = q->service,
					   .follow_tag = follows_tag }),
		&one_off_type, &q->changes, e);
}

/* Reads the files as a deployment with all profiles would. */
static int
read_files(const struct asking *q, struct arena *a, struct stack_files *ret,
	   struct err *e)
{
	struct stack_options *o = arena_alloc(a, sizeof(*o));

	*o = stack_options_of(
		&(struct parsed){ .command = command_find("stack deploy") });
	strings_add(&o->profiles, a, "*");
	strings_add(&o->only, a, q->service);
	o->keeps_absent = true;
	if (!str_empty(q->archive)) {
		o->archive = q->archive;
		o->name = q->stack;
	}
	return stack_read(q->cli, o, a, ret, e) ?: stack_check_deployed(ret, e);
}

static bool
is_named(const struct content_ref *v, uint32_t count, const char *name)
{
	for (uint32_t i = 0; i < count; i++)
		if (str_eq(v[i].name, name))
			return true;
	return false;
}

static struct stack
files_of(const struct stack *all, const struct container_spec *c,
	 struct arena *a)
{
	struct stack ret = { .name = all->name };

	for (uint32_t i = 0; i < all->secrets.count; i++)
		if (is_named(c->secrets.v, c->secrets.count,
			     all->secrets.v[i].name))
			*array_push(&ret.secrets, a) = all->secrets.v[i];
	for (uint32_t i = 0; i < all->configs.count; i++)
		if (is_named(c->configs.v, c->configs.count,
			     all->configs.v[i].name))
			*array_push(&ret.configs, a) = all->configs.v[i];
	return ret;
}

/* Deploys the secrets, configs and files that the run needs. The deployed
 * services keep their versions. */
static int
send_files(struct asking *q, struct stack files, struct err *e)
{
	struct cli *cli = q->cli;
	const char *path = arena_printf(&cli->arena, "/stacks/%s/deploy",
					cli_escape(cli, q->stack));
	struct stack_answer answer = { 0 };
	int r;

	if (files.secrets.count + files.configs.count + files.networks.count ==
	    0)
		return 0;
	r = send_record(q,
			cli_path(cli, path,
				 &(struct params){ .dry_run = true,
						   .keep_services = true }),
			&stack_type, &files, e)
		    ?: stack_read_answer(cli, &q->answer, &answer, e);
	if (r < 0 || !stack_is_changed(&answer))
		return r;
	return send_record(q,
			   cli_path(cli, path,
				    &(struct params){ .keep_services = true,
						      .message = arena_printf(
							      &cli->arena,
							      "the files of %s",
							      q->service) }),
			   &stack_type, &files, e);
}

static int
ask_for_undeployed(struct asking *q, const struct stack_service *s,
		   struct arena *a, struct err *e)
{
	static const char *const kept[] = { LABEL_PROJECT_FOLDER,
					    LABEL_PROJECT_NODE };
	struct service_spec spec = { s->spec.name, .task = s->spec.task };

	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		spec.labels = kvs_with(&spec.labels, a, kept[i],
				       kvs_get(&s->spec.labels, kept[i]));
	spec.labels = kvs_with(&spec.labels, a, STACK_LABEL, q->stack);
	one_off_apply(&q->changes, spec.task.container, a);
	return send_record(
		q,
		with_options(q, cli_path(q->cli, "/tasks/create",
					 &(struct params){ .one_off = true })),
		&service_spec_type, &spec, e);
}

static void
add_missing_networks(struct cli *cli, const struct stack *all,
		     const struct task_spec *t, struct stack *to)
{
	for (uint32_t i = 0; i < all->networks.count; i++) {
		const char *name = all->networks.v[i].name;
		json_auto_t *found = NULL;
		struct err ignored;
		bool is_used = false;

		for (uint32_t k = 0; k < t->networks.count; k++)
			is_used |= str_eq(t->networks.v[k].target, name);
		if (is_used && cli_get(cli,
				       arena_printf(&cli->arena, "/networks/%s",
						    cli_escape(cli, name)),
				       &found, &ignored) == -ENOENT)
			*array_push(&to->networks, &cli->arena) =
				all->networks.v[i];
	}
}

/* Runs the service as its files describe it now, deployed or not. */
static int
ask_for_files(struct asking *q, struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	const struct stack *all = &q->from->files->stack;
	const struct stack_service *s = stack_service_in(all, q->service);
	struct task_spec task = s->spec.task;
	struct stack needs = files_of(all, task.container, &a);
	int r;

	add_missing_networks(q->cli, all, &task, &needs);
	r = release_check(q->cli, &task_spec_type, &task, e)
		    ?: send_files(q, needs, e);
	if (r < 0)
		return r;
	if (deployed_service(&q->from->files->in.project->deployed,
			     s->spec.name) == NULL)
		return ask_for_undeployed(q, s, &a, e);
	q->changes.task = &task;
	r = ask_for_deployed(q, s->follows_tag, e);
	q->changes.task = NULL;
	return r;
}

/* The leader has no such service, as e says. A service that is behind a profile
 * is taken from the file. */
static int
ask_for_profile(struct asking *q, struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	const struct doc *profiles;
	const struct stack_service *s;
	struct stack_files f;
	struct err unread;
	int r = read_files(q, &a, &f, &unread);

	if (r < 0) {
		const struct err unknown = *e;

		return err_set(e, r, "%s\n%s", unknown.msg, unread.msg);
	}
	s = stack_service_in(&f.stack, q->service);
	profiles = doc_get(doc_get(doc_get(f.doc, "services"), q->service),
			   "profiles");
	if (s == NULL)
		return -ENOENT;
	if (profiles == NULL)
		return err_set(e, -ENOENT,
			       "stack %s has no service \"%s\" yet: deploy it "
			       "first with \"swarm compose up -d\"",
			       q->stack, q->service);
	r = send_files(q, files_of(&f.stack, s->spec.task.container, &a), e);
	if (r == 0)
		r = ask_for_undeployed(q, s, &a, e);
	if (r == -ENOENT)
		return err_wrap(e, r,
				"service %s needs a network, secret or config "
				"that does not exist yet (deploy with the "
				"service's --profile first)",
				q->service);
	return r;
}

static int
create(struct asking *q, const struct parsed *p, struct one_off_answer *ret,
       struct err *e)
{
	struct arena *a = &q->cli->arena;
	int r = read_process(q->cli, p, &q->changes, e)
			?: read_entrypoint(p, a, &q->changes.entrypoint, e)
				   ?: stack_meant(q->cli, p, &q->stack, e);

	if (r < 0)
		return r;
	if (q->from == NULL && flag_bool(p, "use-aliases"))
		return err_set(e, -EINVAL,
			       "--use-aliases would send the service's clients "
			       "to this container: reach it by its own name, "
			       "or use \"swarm stack exec\"");
	r = q->from != NULL ? ask_for_files(q, e)
			    : ask_for_deployed(q, false, e);
	if (r == -ENOENT && q->from == NULL &&
	    (!flag_given(p, "stack") || flag_given(p, "archive")))
		r = ask_for_profile(q, e);
	return r
		       ?: model_json_read(&one_off_answer_type, q->answer.p,
					  q->answer.len, a, ret, e);
}

int
stack_run(struct cli *cli, const struct parsed *p,
	  const struct stack_run_from *from)
{
	struct asking q = { cli, .service = p->args.v[0],
			    .archive = flag_str(p, "archive"), .from = from };
	struct one_off_answer made = { 0 };
	const char *rows[] = { "runtime=container", NULL };
	struct arena *a = &cli->arena;
	struct err e = { 0 };
	const int r = create(&q, p, &made, &e);

	buf_fini(&q.answer);
	if (r < 0) {
		(void)cli_fail_err(cli, &e);
		return from != NULL ? CLI_FAILED : CLI_USAGE;
	}
	for (uint32_t i = 0; i < made.warnings.count; i++)
		fprintf(cli->err, "%s\n", cli_clean(a, made.warnings.v[i]));
	rows[1] = arena_printf(a, "id=%s", made.id);
	return container_run_one_off(
		cli,
		&(struct container_one_off){
			made.id, cli_clean(a, made.name),
			stack_list_path(cli, "/tasks", q.stack,
					&(struct strings){ rows, 2 }),
			.tty = q.changes.tty, .input = q.changes.open_stdin,
			.detach = flag_bool(p, "detach"),
			.removes = flag_bool(p, "rm"),
			.is_quiet = flag_bool(p, "quiet"),
			.has_ports = from != NULL &&
				     from->options->ports.count > 0 });
}

static int
cmd_stack_run(struct cli *cli, const struct parsed *p)
{
	return stack_run(cli, p, NULL);
}

/* ---- exec ------------------------------------------------------------ */

/* Returns 0 if no command can run in the task. A task that is not healthy yet
 * is the second choice. */
static int
fitness_of(const json_t *t)
{
	const char *state = tree_str(t, "Status.State");

	if (tree_bool(t, "Status.Lost") ||
	    tree_i64(t, "Status.ContainerStatus.PID") == 0)
		return 0;
	if (!str_eq(state, "running"))
		return str_eq(state, "starting");
	return str_eq(tree_str(t, "DesiredState"), "shutdown") ? 1 : 2;
}

/* slot is 0 for any. */
static const json_t *
choose_task(const json_t *tasks, const char *service_id, uint64_t slot)
{
	const json_t *best = NULL;

	for (size_t i = 0; i < json_array_size(tasks); i++) {
		const json_t *t = json_array_get(tasks, i);

		if (!str_eq(tree_str(t, "ServiceID"), service_id) ||
		    fitness_of(t) == 0 ||
		    (slot != 0 && (uint64_t)tree_i64(t, "Slot") != slot))
			continue;
		if (fitness_of(t) > fitness_of(best) ||
		    (fitness_of(t) == fitness_of(best) &&
		     tree_i64(t, "Slot") < tree_i64(best, "Slot")))
			best = t;
	}
	return best;
}

static void
print_task(struct cli *cli, const char *service, const json_t *task)
{
	const char *place = tree_str(task, "NodeID");

	if (tree_i64(task, "Slot") != 0)
		place = arena_printf(&cli->arena, "%lld",
				     (long long)tree_i64(task, "Slot"));
	fprintf(cli->err, "Running in %s\n",
		cli_clean(&cli->arena,
			  arena_printf(&cli->arena, "%s.%s", service, place)));
}

static int
find_container(struct cli *cli, const struct parsed *p, const char *stack,
	       const char **ret, struct err *e)
{
	json_auto_t *services = NULL, *tasks = NULL;
	const json_t *s, *t;
	const int r =
		cli_get(cli, stack_list_path(cli, "/services", stack, NULL),
			&services, e)
			?: cli_get(cli,
				   stack_list_path(cli, "/tasks", stack, NULL),
				   &tasks, e);

	if (r < 0)
		return r;
	s = stack_member(services, stack, p->args.v[0]);
	if (s == NULL)
		return err_set(e, -ENOENT, "stack %s has no service \"%s\"",
			       stack, p->args.v[0]);
	t = choose_task(tasks, tree_str(s, "ID"), flag_u64(p, "index"));
	if (t == NULL)
		return err_set(e, -ENOENT,
			       "service %s %s: \"swarm stack run\" starts a "
			       "container for the command",
			       tree_str(s, "Spec.Name"),
			       tree_get(s, "StoppedAt") != NULL ? "is stopped"
			       : flag_given(p, "index")
				       ? "has no running task with this --index"
				       : "has no running task");
	if (!flag_bool(p, "quiet"))
		print_task(cli, tree_str(s, "Spec.Name"), t);
	*ret = arena_strdup(&cli->arena,
			    tree_str(t, "Status.ContainerStatus.ContainerID"));
	return 0;
}

static int
cmd_stack_exec(struct cli *cli, const struct parsed *p)
{
	const bool detach = flag_bool(p, "detach");
	const char *stack = NULL, *container = NULL;
	struct err e = { 0 };
	struct one_off o;

	if (read_process(cli, p, &o, &e) < 0 ||
	    stack_meant(cli, p, &stack, &e) < 0 ||
	    find_container(cli, p, stack, &container, &e) < 0)
		return cli_fail_err(cli, &e);
	return container_exec(
		cli, container,
		&(struct exec_config){ .attach_stdin = o.open_stdin,
				       .attach_stdout = !detach,
				       .attach_stderr = !detach,
				       .tty = o.tty,
				       .marks_end = true,
				       .user = o.user,
				       .working_dir = o.dir,
				       .cmd = o.command,
				       .env = o.env });
}

/* clang-format off */
#define ONE_OFF_FLAGS \
	TYPED("env", 'e', FLAG_LIST, NULL, \
	      "Set the variable NAME=VALUE; without --stack, NAME alone " \
	      "takes the value from your environment", env_check), \
	PRESET("interactive", 'i', FLAG_BOOL, "true", \
	       "Pass standard input to the process"), \
	FLAG("no-tty", 'T', FLAG_BOOL, \
	     "Do not allocate a terminal"), \
	FLAG("quiet", 'q', FLAG_BOOL, "Do not print the container's name"), \
	STACK_FLAG, \
	PROCESS_FLAGS("service")
/* clang-format on */

const struct command one_off_commands[] = {
	{ "stack exec", NULL, "[OPTIONS] SERVICE COMMAND [ARG...]",
	  "Run a command in a running replica of a stack's service",
	  "swarm stack exec web sh",
	  FLAGS(DETACH("the command finishes"),
		FLAG("index", 0, FLAG_U64,
		     "Number of the replica (default the first running one)"),
		ONE_OFF_FLAGS),
	  2, ARGS_MANY, COMMAND_FLAGS_FIRST, cmd_stack_exec },
	{ "stack run", NULL, "[OPTIONS] SERVICE [COMMAND] [ARG...]",
	  "Run a command in a new container with a service's settings",
	  "swarm stack run web rails db:migrate",
	  FLAGS(ACCEPT,
		TYPED("archive", 0, FLAG_STRING, "file",
		      "Read a service that has a profile from this tar archive "
		      "of the project; - is standard input",
		      NULL),
		FLAG("detach", 'd', FLAG_BOOL,
		     "Print the container's name and return, instead of "
		     "showing its output"),
		TYPED("entrypoint", 0, FLAG_STRING, NULL, HELP_ENTRYPOINT,
		      words_check),
		FLAG("rm", 0, FLAG_BOOL,
		     "Delete the container and its log once you have its exit "
		     "status (default after a day)"),
		{ "use-aliases", 0, FLAG_BOOL, NULL, NULL, "", FLAG_HIDDEN,
		  NULL },
		ONE_OFF_FLAGS),
	  1, ARGS_MANY, COMMAND_FLAGS_FIRST, cmd_stack_run },
	{ 0 },
};
