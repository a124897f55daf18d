/* deploy.c - swarm stack deploy, diff, config. */
#include <errno.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/image/load.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "net/cli/docker/docker.h"
#include "net/cli/image/credentials.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/service/image.h"
#include "net/cli/service/release.h"
#include "net/cli/stack/encrypted.h"
#include "net/cli/volume/copy_wait.h"
#include "net/cli/stack/follow.h"
#include "net/cli/stack/moved_files.h"
#include "net/cli/stack/report.h"
#include "net/cli/stack/stack.h"
#include "net/cli/volume/warnings.h"
#include "net/cli/time_flag.h"
#include "core/model/stack/protect.h"
#include "net/cli/stack/project.h"

#define NEEDS_FOLDER                                                           \
	"%s needs the project directory, so it cannot be used with --archive"

#define SILENT_NS (3 * NS_PER_S) /* for a restore point */
#define ATTEMPTS_MAX 10		 /* while others keep changing the stack */

struct submission {
	const struct stack_options *options;
	struct buf *answer;
	struct arena arena;	   /* of all attempts */
	struct stack_files *files; /* of the latest one */
	struct before *before;
};

/* The state before the deployment, which its last lines are compared with. */
struct before {
	json_t *risks; /* or NULL */
	struct moved_files files;
};

static void
before_fini(struct before *b)
{
	json_decref(b->risks);
}

/* ---- the request ----------------------------------------------------- */

static bool
takes_login(struct cli *cli, const struct stack_options *o,
	    const struct stack *s, uint32_t i, bool dry_run)
{
	const struct stack_service *it = &s->services.v[i];

	if (o->login == LOGIN_ALWAYS)
		return true;
	if (o->login == LOGIN_NEVER || !stack_is_chosen(o, s, i) ||
	    !stack_needs_login(cli, it))
		return false;
	if (!dry_run)
		fprintf(cli->err,
			"Storing your registry login with service %s, because "
			"its image is private\n",
			cli_clean(&cli->arena, it->spec.name));
	return true;
}

/* Adds the user's login for the registry of each image. */
static void
add_logins(struct cli *cli, const struct stack_options *o, struct stack *s,
	   bool dry_run, struct arena *a)
{
	for (uint32_t i = 0; i < s->services.count; i++) {
		struct stack_service *it = &s->services.v[i];
		struct image_ref ref;
		struct err ignored;

		if (takes_login(cli, o, s, i, dry_run) &&
		    image_ref_parse(spec_image(&it->spec), a, &ref, &ignored) ==
			    0)
			it->registry_auth = credentials_for(ref.domain, a);
	}
}

int
stack_expiry_check(const char *value, struct err *e)
{
	int64_t ns;

	return str_eq(value, "never") ||
			       (time_flag_span(value, &ns) && ns >= NS_PER_S)
		       ? 0
		       : err_set(e, -EINVAL,
				 "want a duration such as 7d or 12h, or never");
}

/* The label knows no days. */
static const char *
expiry_asked(const char *text, struct arena *a)
{
	int64_t ns;

	if (text != NULL && str_ends(text, "d") && time_flag_span(text, &ns))
		return arena_printf(a, "%lldh",
				    (long long)(ns / NS_PER_S / 3600));
	return str_or(text, NULL);
}

static int
send_stack(struct cli *cli, const struct stack_files *f, bool dry_run,
	   struct buf *ret_body, struct err *e)
{
	const struct stack *s = &f->stack;
	const char *path = arena_printf(&cli->arena, "/stacks/%s/deploy",
					cli_escape(cli, s->name));
	const struct stack_options *o = f->options;
	struct buf body = { 0 };
	int r = release_check(cli, &stack_type, s, e);

	if (r < 0)
		return r;
	if (o->data_from != NULL && str_empty(o->data_from))
		return err_set(e, -EINVAL,
			       "--data-from needs the name of a stack");
	path = cli_path(
		cli, path,
		&(struct params){
			.strict = o->is_strict,
			.start = o->start,
			.timeout_s = o->stop_timeout,
			.dry_run = dry_run,
			.prune = o->prunes,
			.message =
				dry_run ? NULL : stack_message(f, &cli->arena),
			.snapshot = o->snapshot,
			.data_from = o->data_from,
			.from_docker = o->from_docker != NULL,
			.only = o->only,
			.expires = expiry_asked(o->expires, &cli->arena),
			.shared_ties =
				!o->lists_details && str_empty(o->format),
		});
	if (f->base.set && !dry_run)
		path = follow_allow_queue(
			cli, o->timeout_ns,
			cli_path(cli, path,
				 &(struct params){ .base = f->base }));
	model_json_write(&stack_type, s, &body);
	r = stack_check_size(s, body.len, e)
		    ?: cli_ask(cli, "POST", path, buf_cstr(&body), ret_body, e);
	mem_wipe(body.p, body.len); /* contains the secrets */
	buf_fini(&body);
	return r;
}

/* Names the places in the files if the daemon refused objects of the stack. */
static void
locate(const struct doc *d, const char *stack, const struct buf *body,
       struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct stack_refusal r;
	struct err ignored;

	if (model_json_read(&stack_refusal_type, body->len > 0 ? body->p : "",
			    body->len, &a, &r, &ignored) == 0 &&
	    r.problems.count > 0)
		(void)compose_locate(d, stack, &r, e); /* or e stays */
}

int
stack_send(struct cli *cli, struct stack_files *f, bool dry_run,
	   struct buf *ret_body, struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	int r;

	add_logins(cli, f->options, &f->stack, dry_run, &a);
	/* Scripts for "stack deploy" count the entries of the history. */
	for (uint32_t i = 0; i < f->stack.services.count; i++)
		f->stack.services.v[i].rolls_back &=
			f->options->rolls_back ||
			behavior_has(&f->stack.services.v[i].spec.labels,
				     BEHAVIOR_ROLLS_BACK_FOR_ANY_COMMAND);
	buf_clear(ret_body);
	r = send_stack(cli, f, dry_run, ret_body, e);
	if (r < 0)
		locate(f->doc, f->stack.name, ret_body, e);
	return r;
}

/* Checks the stack as the managers would, as far as that needs no cluster. */
static int
check_alone(struct cli *cli, const struct stack_files *f, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };

	if (f->in.keep_variables || cli->hooks == NULL ||
	    cli->hooks->check_stack == NULL ||
	    cli->hooks->check_stack(&f->stack, &body, e) == 0)
		return 0;
	locate(f->doc, f->stack.name, &body, e);
	return -EINVAL;
}

/* A build takes long, so mistakes in the files are found before it. */
int
stack_prepare_images(struct cli *cli, bool builds, struct stack_files *f,
		     struct arena *a, struct err *e)
{
	int r = stack_check_deployed(f, e);

	if (r == 0)
		r = stack_check_same_project(cli, f, e);
	if (r == 0 && !f->options->has_name_flag)
		r = stack_check_service_name(cli, f, e);
	if (r == 0)
		r = docker_check_coexistence(cli, f, a, e);
	if (r == 0)
		r = encrypted_check_hosts(cli, &f->stack, e);
	if (r == 0 && builds && f->options->builds)
		r = check_alone(cli, f, e);
	if (r == 0 && builds)
		r = stack_build(cli, f, a, e);
	if (r == 0)
		stack_pin_images(cli, f->options->resolve_image, f, a);
	return r;
}

/* A dry run builds nothing, so it plans as if the missing images existed. */
static void
pretend_builds(struct cli *cli, struct stack_files *f)
{
	const struct doc *all = doc_get(f->doc, "services");

	for (uint32_t i = 0; i < f->stack.services.count; i++) {
		struct stack_service *s = &f->stack.services.v[i];

		if (!s->local_image || doc_get(&all->v[i], "build") == NULL ||
		    stack_has_image(cli, f, &s->spec))
			continue;
		s->local_image = false;
		cli_put(cli->err,
			arena_printf(&cli->arena,
				     "%s: the image %s would be built first\n",
				     s->spec.name, spec_image(&s->spec)));
	}
}

/* Gives the services the images that --build has made for the earlier reading.
 * Returns false if the files now name another image. */
static bool
reuse_builds(const struct stack_files *earlier, struct stack_files *f,
	     struct arena *a)
{
	const struct doc *all = doc_get(earlier->doc, "services");

	if (earlier->stack.services.count != f->stack.services.count)
		return false;
	for (uint32_t i = 0; i < f->stack.services.count; i++)
		if (doc_get(&all->v[i], "build") != NULL &&
		    !stack_reuse_image(&earlier->stack.services.v[i].spec,
				       &f->stack, a))
			return false;
	return true;
}

static void
note_before(struct cli *cli, const struct stack_files *f, struct before *to)
{
	struct err ignored;

	to->files = moved_files_find(f, &cli->arena);
	json_decref(to->risks);
	to->risks = NULL;
	/* Without them, the whole summary is printed. */
	if (f->options->has_summary && f->in.project->deployed.count > 0)
		(void)project_ask_risks(cli, f->stack.name, &to->risks,
					&ignored);
}

/* earlier is the last attempt, whose base was outdated; or NULL. */
static int
attempt(struct cli *cli, struct submission *s,
	const struct stack_files *earlier, struct err *e)
{
	const struct stack_options *o = s->options;
	struct stack_files *f = arena_alloc(&s->arena, sizeof(*f));
	const bool builds_missing =
		o->builds_missing && !o->never_builds && o->archive == NULL;
	bool builds = !o->dry_run && (o->builds || o->builds_missing);
	int r = stack_read(cli, o, &s->arena, f, e)
			?: stack_check_name(f->stack.name, e);

	s->files = f;
	if (r == 0)
		r = compose_check_keeps_routes(&f->stack, &f->unconverted,
					       &f->in.project->deployed, e);
	if (r == 0 && earlier != NULL && o->builds)
		builds = !reuse_builds(earlier, f, &s->arena);
	r = r ?: stack_prepare_images(cli, builds, f, &s->arena, e);
	if (r == 0 && o->dry_run && builds_missing)
		pretend_builds(cli, f);
	if (r == 0 && !o->dry_run)
		note_before(cli, f, s->before);
	return r ?: stack_send(cli, f, o->dry_run, s->answer, e);
}

/* Sends the stack that the compose files describe. *ret_name and the answer are
 * in the cli's arena. */
static int
deploy(struct cli *cli, struct submission s, const char **ret_name,
       struct err *e)
{
	const struct stack_options *o = s.options;
	struct stack_options options = *o;
	struct stack_input input = { 0 };
	int r;

	options.input = &input;
	if (o->input == NULL) /* the callbacks of a verb need its own options */
		s.options = &options;
	r = attempt(cli, &s, NULL, e);
	for (int i = 1; r == -ESTALE && i < ATTEMPTS_MAX; i++) {
		fputs("The stack was changed by someone else in the meantime, "
		      "so its files and variables are being read again.\n",
		      cli->err);
		r = attempt(cli, &s, s.files, e);
	}
	if (r == 0)
		stack_warn_of_images(cli, s.files);
	if (r == 0 && !o->dry_run && o->detaches)
		for (uint32_t i = 0; i < s.files->stack.services.count; i++)
			warnings_print_of_image(
				cli, &s.files->stack.services.v[i].spec);
	*ret_name = arena_strdup(&cli->arena, str_or(s.files->stack.name, ""));
	tar_tree_free(input.archive.tree);
	arena_wipe(&s.arena);
	return r;
}

/* ---- the result ------------------------------------------------------ */

int
stack_put_diff(struct cli *cli, const struct stack_options *o,
	       const struct buf *body)
{
	struct stack_answer answer = { 0 };
	struct err e;
	int rc;

	if (stack_read_answer(cli, body, &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	rc = stack_put_answer(cli, o, body, &answer, stack_put_difference);
	if (!stack_is_changed(&answer) && o->format == NULL)
		fputs("No changes.\n", cli->err);
	return rc == CLI_OK && stack_is_changed(&answer) ? CLI_DIFFERS : rc;
}

/* The tasks of the new version wait for these copies. */
static int
await_copies(struct cli *cli, const struct stack_options *o, const char *name,
	     const struct stack_answer *answer)
{
	struct copy_wait w = {
		answer->point,
		"the deployment was rolled back, because its restore point "
		"failed (to deploy without one, pass --accept "
		"data:restore-point)",
		arena_printf(&cli->arena, "swarm stack ps %s", name),
		o->is_quiet || o->format != NULL,
		o->timeout_ns,
		.silent_ns = report_is_brief(o, answer) ? SILENT_NS : 0
	};
	struct point made = { 0 };
	struct fill filled = { 0 };
	const int rc =
		str_empty(w.id) ? CLI_OK : copy_await_point(cli, &w, &made);

	if (!str_empty(made.err))
		fprintf(cli->err, "This deployment has no restore point: %s\n",
			cli_clean(&cli->arena, made.err));
	if (made.phase == POINT_READY)
		stack_put_point(cli, &made);
	if (made.phase == POINT_READY && !w.is_quiet)
		fprintf(cli->out, "Created restore point %s\n",
			point_name(&made, &cli->arena));
	w.id = answer->fill;
	w.failed = o->data_from != NULL
			   ? "the data could not be copied to the preview"
			   : "the deployment was rolled back, because its data "
			     "could not be copied";
	return rc != CLI_OK || str_empty(w.id)
		       ? rc
		       : copy_await_fill(cli, &w, &filled);
}

int
stack_follow(struct cli *cli, const struct stack_options *o, const char *name,
	     struct buf *body)
{
	struct stack_answer answer = { 0 };
	struct err e;
	int rc = follow_pending(cli, name, body);

	if (rc != CLI_OK)
		return rc;
	if (stack_read_answer(cli, body, &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	rc = report_changes(cli, o, name, body, &answer);
	(void)fflush(cli->out);
	if (rc != CLI_OK || o->detaches)
		return rc;
	return await_copies(cli, o, name, &answer)
		       ?: stack_wait(cli, o, name, &answer, AFTER_DEPLOYMENT);
}

int
stack_deploy(struct cli *cli, const struct stack_options *o)
{
	owned(buf_fini) struct buf body = { 0 };
	owned(before_fini) struct before before = { 0 };
	const char *name;
	struct err e = { 0 };
	int rc = format_check(cli, str_or(o->format, ""));

	if (rc != CLI_OK)
		return rc;
	if (o->dry_run && o->builds)
		return cli_fail(
			cli,
			"--dry-run does not load images, so it cannot show "
			"what --build would change: omit one of them");
	if (o->archive != NULL && (o->builds || o->from_docker != NULL))
		return cli_fail(cli, NEEDS_FOLDER,
				o->builds ? "--build" : "--from-docker");
	if (o->from_docker != NULL)
		return docker_take_over(cli, o);
	if (deploy(cli, (struct submission){ o, &body, .before = &before },
		   &name, &e) < 0)
		return cli_fail_err(cli, &e);
	if (o->dry_run)
		return stack_put_diff(cli, o, &body);
	rc = stack_follow(cli, o, name, &body)
		     ?: moved_files_check(cli, &before.files);
	return rc == CLI_OK && o->has_summary
		       ? project_conclude(cli, o, name, before.risks)
		       : rc;
}

int
stack_config(struct cli *cli, const struct stack_options *o)
{
	struct buf out = { 0 };
	struct stack_files f;
	struct err e = { 0 };

	if (stack_read(cli, o, &cli->arena, &f, &e) < 0 ||
	    check_alone(cli, &f, &e) < 0)
		return cli_fail_err(cli, &e);
	compose_detach(&f.in, f.doc, &cli->arena);
	compose_print(f.doc, &out);
	cli_put(cli->out, buf_cstr(&out));
	buf_fini(&out);
	return CLI_OK;
}

/* ---- commands -------------------------------------------------------- */

static struct stack_options
read_file_flags(struct cli *cli, const struct parsed *p)
{
	struct stack_options o = stack_options_of(p);

	o.name = p->args.count > 0 ? p->args.v[0] : NULL;
	stack_options_read_files(&o, p, "compose-file", &cli->arena);
	return o;
}

static struct stack_options
read_change_flags(struct cli *cli, const struct parsed *p)
{
	struct stack_options o = read_file_flags(cli, p);

	stack_options_read_images(&o, p);
	stack_options_read_docker(&o, p);
	stack_options_read_preview(&o, p);
	o.format = flag_text(p, "format");
	o.on = flag_text(p, "on");
	o.only = flag_fields(p, "only", &cli->arena);
	o.prunes = flag_bool(p, "prune");
	if (flag_given(p, "snapshot"))
		o.snapshot = flag_bool(p, "snapshot") ? YES : NO;
	return o;
}

static int
cmd_stack_config(struct cli *cli, const struct parsed *p)
{
	struct stack_options o = read_file_flags(cli, p);

	o.is_offline = true;
	o.skips_interpolation = flag_bool(p, "skip-interpolation");
	return stack_config(cli, &o);
}

static int
cmd_stack_deploy(struct cli *cli, const struct parsed *p)
{
	struct stack_options o = read_change_flags(cli, p);

	stack_options_read_build(&o, p);
	stack_options_read_wait(&o, p);
	o.dry_run = flag_bool(p, "dry-run");
	return stack_deploy(cli, &o);
}

static int
cmd_stack_diff(struct cli *cli, const struct parsed *p)
{
	struct stack_options o = read_change_flags(cli, p);

	o.dry_run = true;
	return stack_deploy(cli, &o);
}

/* clang-format off */
#define FILE_FLAGS COMPOSE_FILES("compose-file", 'c'), PROJECT_FLAGS

#define CHANGE_FLAGS \
	ACCEPT, \
	FILE_FLAGS, \
	CHANGE_FORMAT, \
	SHOW_VALUES, \
	PREVIEW_FLAGS, \
	DOCKER_FLAGS, \
	ON("Node that receives the data of --from-docker (default the node " \
	   "with the same name as Docker's host, or the leader)"), \
	TYPED("only", 0, FLAG_LIST, "services", \
	      "Change only these services, and the resources that only they " \
	      "use", \
	      stack_only_check), \
	PRUNE_FLAG("prune"), \
	RESOLVE_FLAG, \
	FLAG("snapshot", 0, FLAG_BOOL, \
	     "Create a restore point before any task changes (default the " \
	     "label swarm.point.on-deploy)"), \
	REGISTRY_AUTH_FLAG
/* clang-format on */

static const struct flag deploy_flags[] = {
	CHANGE_FLAGS,
	BUILD_FLAGS,
	WAIT_FLAGS,
};

const struct command deploy_commands[] = {
	{ "stack config", NULL, "[OPTIONS] [STACK]",
	  "Validate compose files, and print the merged result",
	  "swarm stack config -c compose.yml -c production.yml",
	  FLAGS(FILE_FLAGS,
		FLAG("skip-interpolation", 0, FLAG_BOOL,
		     "Leave variables such as ${NAME} as they are")),
	  0, 1, 0, cmd_stack_config },
	{ "stack deploy", "stack up", "[OPTIONS] [STACK]",
	  "Deploy or update a stack, and wait until it is running",
	  "swarm stack deploy -c compose.yml --prune shop",
	  FLAG_ARRAY(deploy_flags), 0, 1, 0, cmd_stack_deploy },
	{ "stack diff", NULL, "[OPTIONS] [STACK]",
	  "Show what a deployment would change; exit with 2 if any",
	  "swarm stack diff -c compose.yml shop", FLAGS(CHANGE_FLAGS), 0, 1, 0,
	  cmd_stack_diff },
	{ 0 },
};
