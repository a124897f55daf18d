/* load.c - reads compose files for the commands of stacks; see
 * stack.h. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/value.h"
#include "core/model/compose_names.h"
#include "core/model/stack/behavior.h"
#include "net/cli/service/edit.h"
#include "net/cli/tree.h"
#include "net/cli/stack/follow.h"
#include "net/cli/impacts.h"
#include "net/cli/stack/stack.h"
#include "net/cli/stack/project.h"
#include "net/cli/stack/contents.h"
#include "net/cli/stack/large.h"
#include "core/model/naming.h"

#define PIECE 65536

/* The data that was read from a pipe, as with --env-file <(COMMAND). */
struct piped {
	const char *path;
	struct bytes text;
};

/* A stack's newest entry before its services were read. */
struct base {
	const char *stack;
	struct opt_u64 entry;
};

/* The context of compose_input. */
struct loading {
	struct cli *cli;
	struct stack_files *files; /* NULL: only the name is read */
	struct compose_project project;
	struct stack_input own, *input;
	struct arena *input_arena;
	int asked_rc; /* why the stack's services are unknown; 0: they are known
		       */
	struct err asked;
	bool is_from_docker, wants_base;
	LIST_OF(struct base) bases; /* a project may try several names */
	const char *source;	    /* of a preview, or NULL */
};

static int
read_to_end(int fd, struct buf *b, struct err *e)
{
	ssize_t n = 1;

	while (n > 0 && b->len <= DOC_BYTES_MAX) {
		n = read(fd, buf_room(b, PIECE), PIECE);
		if (n > 0)
			b->len += (size_t)n;
	}
	if (n < 0)
		return err_set(e, -errno, "%s", strerror(errno));
	if (b->len > DOC_BYTES_MAX)
		return err_set(e, -EFBIG, "it is larger than %u MB",
			       DOC_BYTES_MAX >> 20);
	return 0;
}

/* Reads a file, which may contain a secret. */
static int
read_once(struct cli *cli, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	bool is_stdin = str_eq(path, "-");
	int fd = is_stdin ? cli->in_fd : open(path, O_RDONLY | O_CLOEXEC);
	struct buf b = { 0 };
	int r;

	if (fd < 0)
		return err_set(e, -errno, "%s", strerror(errno));
	r = read_to_end(fd, &b, e);
	if (r == 0)
		*ret = (struct bytes){ arena_dup(a, b.p, b.len), b.len };
	if (!is_stdin)
		close(fd);
	if (b.p != NULL)
		explicit_bzero(b.p, b.len);
	buf_fini(&b);
	return r;
}

static int
read_member(const struct tar_tree *t, const char *path, struct arena *a,
	    struct bytes *ret, struct err *e)
{
	owned(buf_fini) struct buf b = { .secret = true };
	const int r = files_read(t, path, TAR_FOLLOW, DOC_BYTES_MAX, &b);
	struct stat st;

	/* compose_find() looks in the folders above. A file that is optional,
	 * such as .env, must not be treated as missing if it is a link. */
	if (r == -EXDEV)
		return err_set(e,
			       files_stat(t, path, TAR_NO_FOLLOW, &st) == 0
				       ? r
				       : -ENOENT,
			       "it is outside of the archive");
	if (r == -EFBIG)
		return err_set(e, r, "it is too large");
	if (r < 0)
		return err_set(e, r, "%s",
			       r == -ENOENT ? "it is not in the archive"
					    : strerror(-r));
	*ret = (struct bytes){ arena_dup(a, b.p, b.len), b.len };
	return 0;
}

/* For compose_input. */
static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	struct loading *l = ctx;
	struct stat st;
	int r;

	if (l->files != NULL && l->files->archive.tree != NULL)
		return read_member(l->files->archive.tree, path, a, ret, e);
	for (uint32_t i = 0; i < l->input->pipes.count; i++)
		if (str_eq(l->input->pipes.v[i].path, path)) {
			*ret = l->input->pipes.v[i].text;
			return 0;
		}
	if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
		return read_once(l->cli, path, a, ret, e);
	r = read_once(l->cli, path, l->input_arena, ret, e);
	if (r == 0)
		*array_push(&l->input->pipes, l->input_arena) =
			(struct piped){ arena_strdup(l->input_arena, path),
					*ret };
	return r;
}

/* Returns NULL after a failure, which is reported after the mistakes of the
 * files. */
static const char *
path_for_stack(struct loading *l, const char *list, const char *stack)
{
	const struct strings none = { 0 };
	const char *filters = NULL;

	if (l->asked_rc == 0)
		l->asked_rc =
			cli_filters(l->cli, stack_filters(l->cli, &none, stack),
				    &filters, &l->asked);
	return l->asked_rc == 0
		       ? cli_path(l->cli, list,
				  &(struct params){ .filters = filters })
		       : NULL;
}

static struct opt_u64
base_of(const struct loading *l, const char *stack)
{
	for (uint32_t i = 0; i < l->bases.count; i++)
		if (str_eq(l->bases.v[i].stack, stack))
			return l->bases.v[i].entry;
	return (struct opt_u64){ 0 };
}

/* For compose_input. */
static struct service_list
ask_services(void *ctx, const char *stack, struct arena *a)
{
	struct loading *l = ctx;
	const char *path = path_for_stack(l, "/services", stack);
	owned(buf_fini) struct buf body = { 0 };
	struct service_list ret = { 0 };

	if (l->wants_base && !base_of(l, stack).set &&
	    !str_eq(stack, l->source))
		*array_push(&l->bases, a) =
			(struct base){ arena_strdup(a, stack),
				       follow_ask_newest(l->cli, stack) };
	if (path != NULL)
		l->asked_rc =
			cli_ask(l->cli, "GET", path, NULL, &body, &l->asked)
				?: model_json_read_list(&service_type, body.p,
							body.len, a, &ret,
							&l->asked);
	return l->asked_rc == 0 ? ret : (struct service_list){ 0 };
}

/* For compose_input. */
static bool
has_volumes(void *ctx, const char *stack)
{
	struct loading *l = ctx;
	const char *path = path_for_stack(l, "/volumes", stack);
	json_auto_t *all = NULL;

	if (path != NULL)
		l->asked_rc = cli_get(l->cli, path, &all, &l->asked);
	return json_array_size(json_object_get(all, "Volumes")) > 0;
}

/* For compose_input. Returns NULL if the stack has no stored variables. */
static const struct variables *
ask_variables(void *ctx, const char *stack, struct arena *a)
{
	struct loading *l = ctx;
	struct variables *ret = arena_alloc(a, sizeof(*ret));
	owned(buf_fini) struct buf body = { .secret = true };
	const bool is_deployed = l->project.deployed.count > 0;
	struct err e;
	int r;

	/* A new preview gets nothing from a removed stack of its name. */
	if (!is_deployed && (l->source != NULL || l->asked_rc < 0))
		return NULL;
	r = cli_ask(l->cli, "GET",
		    cli_path(l->cli,
			     arena_printf(a, "/stacks/%s/history",
					  cli_escape(l->cli, stack)),
			     &(struct params){ .variables = true }),
		    NULL, &body, &e);
	if (r < 0 && r != -ENOENT && r != -EEXIST &&
	    (is_deployed || r != -EACCES)) {
		l->asked_rc = r;
		l->asked = e;
	}
	return r == 0 && model_json_read(&variables_type, body.p, body.len, a,
					 ret, &e) == 0
		       ? ret
		       : NULL;
}

static int
ask_risks(struct loading *l, const char *stack, json_t **ret, struct err *e)
{
	const char *path = arena_printf(l->input_arena, "/stacks/%s/risks",
					cli_escape(l->cli, stack));

	return cli_get(l->cli,
		       cli_path(l->cli, path,
				&(struct params){ .data_from = l->source }),
		       ret, e);
}

/* For compose_input. A preview has the level of its source. */
static const char *
ask_level(void *ctx, const char *stack, struct arena *a)
{
	struct loading *l = ctx;
	json_auto_t *risks = NULL;
	struct err e;
	const int r = ask_risks(l, stack, &risks, &e);

	if (r < 0 && r != -ENOENT && l->source == NULL) {
		l->asked_rc = r;
		l->asked = e;
	}
	return str_or(arena_strdup(a, tree_str(risks, "Protect")),
		      l->source == NULL ? "true" : NULL);
}

/* For compose_input. */
static bool
was_compose(void *ctx, const char *stack)
{
	struct loading *l = ctx;
	json_auto_t *risks = NULL;
	struct err e;

	return l->source == NULL && l->asked_rc == 0 &&
	       ask_risks(l, stack, &risks, &e) == 0 &&
	       json_is_true(tree_get(risks, "ComposeMode"));
}

static int
check_asked(const struct loading *l, struct err *e)
{
	if (l->asked_rc < 0)
		*e = l->asked;
	return l->asked_rc;
}

/* p is NULL for a command that deploys nothing. */
static bool
may_skip_files(const struct parsed *p)
{
	return p == NULL ||
	       strings_has(flag_list(p, "accept"), SITE_SKIP_FILES) ||
	       (flag_exists(p, "yes", FLAG_BOOL) && flag_bool(p, "yes"));
}

static void
read_file_choices(const struct parsed *p, struct arena *a, struct site *to)
{
	const struct strings *all = flag_list(p, "accept");

	for (uint32_t i = 0; i < all->count; i++)
		if (accept_is_file_choice(all->v[i]))
			strings_add(&to->choices, a, all->v[i]);
	if (to->stops_at_conflicts) /* its --yes does not drop a user's changes
				     */
		to->may_skip_files = strings_has(all, SITE_SKIP_FILES);
}

/* For compose_input. */
static int
look_at_site(void *ctx, const char *stack, struct arena *a, struct site *ret,
	     struct err *e)
{
	const struct loading *l = ctx;
	int r = check_asked(l, e);

	(void)stack;
	r = r ?: stack_site(l->cli, l->files, a, ret, e);
	ret->copies_folders = l->is_from_docker;
	ret->mounts_real_paths = l->files->options->mounts_real_paths;
	ret->stops_at_conflicts = l->files->options->stops_at_conflicts;
	ret->may_skip_files = may_skip_files(l->cli->accepting);
	if (l->cli->accepting != NULL)
		read_file_choices(l->cli->accepting, a, ret);
	return r;
}

static bool
is_file_name(const char *s)
{
	return str_ends(s, ".yml") || str_ends(s, ".yaml");
}

/* Returns the profiles that are given, or else those of COMPOSE_PROFILES. */
static struct strings
choose_profiles(const struct stack_options *o, struct arena *a)
{
	const char *text = getenv("COMPOSE_PROFILES");
	struct strings ret = o->profiles;
	struct err ignored;

	if (ret.count == 0 && !str_empty(text))
		(void)text_to_fields(text, a, &ret, &ignored);
	return ret;
}

static struct compose_input
new_input(struct cli *cli, struct arena *a)
{
	struct loading *l = arena_alloc(a, sizeof(*l));
	char *folder = getcwd(NULL, 0);
	const struct compose_input in = {
		.folder = arena_strdup(a, str_or(folder, "/")),
		.home = getenv("HOME"),
		.env = client_environment(a),
		.read = read_file,
		.deployed = ask_services,
		.has_volumes = has_volumes,
		.ctx = l,
		.project = &l->project,
	};

	l->cli = cli;
	l->input = &l->own;
	l->input_arena = a;
	free(folder);
	return in;
}

static void
put_notices(struct cli *cli, const struct strings *notices, struct arena *a)
{
	for (uint32_t i = 0; i < notices->count; i++)
		fprintf(cli->err, "%s\n", cli_clean(a, notices->v[i]));
}

/* A user who may only deploy previews does not see the source's services, and
 * gets the answer from the leader. */
static bool
inherits_compose_mode(struct loading *l, const char *preview, struct arena *a)
{
	const struct service_list all = ask_services(l, l->source, a);
	json_auto_t *risks = NULL;
	struct err e;

	if (all.count > 0)
		return behavior_has(&all.v[0].spec.labels,
				    BEHAVIOR_PASSES_MODE_TO_PREVIEWS);
	return !str_empty(preview) && ask_risks(l, preview, &risks, &e) == 0 &&
	       json_is_true(tree_get(risks, "ComposeMode"));
}

static struct strings
ask_source_jobs(struct loading *l, const char *preview, struct arena *a)
{
	json_auto_t *risks = NULL;
	struct strings ret = { 0 };
	const json_t *all;
	struct err ignored;

	if (l->source == NULL || str_empty(preview) ||
	    ask_risks(l, preview, &risks, &ignored) < 0)
		return ret;
	all = tree_get(risks, "SourceJobs");
	for (size_t i = 0; i < json_array_size(all); i++)
		*array_push(&ret, a) = arena_strdup(
			a,
			str_or(json_string_value(json_array_get(all, i)), ""));
	return ret;
}

static void
choose_level(const struct stack_options *o, struct arena *a,
	     struct compose_input *in)
{
	const char *source = str_or(o->data_from, "");
	struct loading *l = in->ctx;

	l->source =
		str_or(arena_strndup(a, source, strcspn(source, "@")), NULL);
	in->default_mode = o->default_mode;
	if (in->default_mode == 0 && l->source != NULL &&
	    inherits_compose_mode(l, o->name, a))
		in->default_mode = MEANING_COMPOSE;
	in->level =
		o->protects_new_stack || l->source != NULL ? ask_level : NULL;
}

static int
fill_input(const struct stack_options *o, struct arena *a,
	   struct compose_input *in, struct strings *notices, struct err *e)
{
	in->files = o->files.v;
	in->file_count = o->files.count;
	in->env_files = o->env_files.v;
	in->env_file_count = o->env_files.count;
	in->profiles = choose_profiles(o, a);
	in->kept_names = o->kept_variables;
	in->keeps_absent = o->keeps_absent;
	in->project_folder = o->folder;
	in->knows_profiles = o->knows_profiles;
	in->named = o->named;
	in->stack = o->name;
	in->keep_variables = o->skips_interpolation;
	if (!o->is_offline) {
		in->site = look_at_site;
		in->variables = ask_variables;
		in->was_compose = was_compose;
		((struct loading *)in->ctx)->is_from_docker =
			o->from_docker != NULL;
	}
	in->declared_jobs_only = o->declared_jobs_only;
	choose_level(o, a, in);
	if (in->stack != NULL && stack_check_name(in->stack, e) < 0)
		return -EINVAL;
	if (o->files.count > 0)
		return 0;
	if (in->stack != NULL && is_file_name(in->stack))
		return err_set(e, -EINVAL,
			       "%s is not a stack name: use -c %s STACK",
			       in->stack, in->stack);
	return compose_find(in, a, notices, e);
}

static int
choose_files(struct cli *cli, struct stack_files *f, struct err *e)
{
	const struct strings *files = &f->options->files;
	struct loading *l = f->in.ctx;

	l->files = f;
	if (f->options->input != NULL) {
		l->input = f->options->input;
		l->input_arena = &cli->arena;
	}
	if (f->options->archive == NULL)
		return cli->connect == NULL || strings_has(files, "-")
			       ? 0
			       : err_set(e, -EINVAL,
					 "a command run over ssh cannot read "
					 "your files: send the project, as in "
					 "\"git archive HEAD | ssh ... %s "
					 "--archive - %sSTACK\"",
					 f->options->command,
					 f->options->has_name_flag ? "-p "
								   : "");
	if (strings_has(files, "-"))
		return err_set(e, -EINVAL,
			       "with --archive, -c refers to files inside the "
			       "archive");
	f->in.folder = FILES_FOLDER;
	f->in.home = NULL;
	f->archive = l->input->archive;
	if (f->archive.tree != NULL)
		return 0;
	if (files_read_archive(cli, f->options->archive, &f->archive, e) < 0)
		return -EINVAL;
	if (files->count == 0)
		files_unwrap(f->archive.tree);
	l->input->archive = f->archive;
	return 0;
}

/* An archive has no folder whose name the stack could take. */
static int
check_named(const struct stack_files *f, struct err *e)
{
	if (f->archive.tree == NULL || f->options->name != NULL ||
	    !str_eq(f->in.project->name, &FILES_FOLDER[1]))
		return 0;
	return err_set(e, -EINVAL,
		       "the archive does not specify a stack name: pass it %s",
		       f->options->has_name_flag ? "by -p"
						 : "as the last argument");
}

static int
convert(struct stack_files *f, struct arena *a, struct strings *notices,
	struct err *e)
{
	const struct stack_options *o = f->options;
	int r = o->edit_files != NULL ? o->edit_files(o, f, a, e) : 0;

	if (r < 0 || f->in.keep_variables || o->only_loads)
		return r;
	f->in.selected = o->only;
	if (f->in.declared_jobs_only)
		f->in.source_jobs =
			ask_source_jobs(f->in.ctx, f->in.project->name, a);
	r = compose_convert(&f->in, f->doc, a, &f->stack, notices, e);
	if (r == 0)
		contents_keep_owners(f, a);
	return r == 0 && o->edit_stack != NULL ? o->edit_stack(o, f, a, e) : r;
}

static int
convert_with_routes(struct stack_files *f, struct arena *a,
		    struct strings *notices, struct err *e)
{
	const struct stack_options *o = f->options;
	const struct compose_project *own = f->in.project;
	const struct strings convertible =
		compose_convertible_services(f->doc, str_or(own->name, ""), a);
	const bool is_remembered = !o->only_loads && !o->is_offline &&
				   compose_has_converted_routes(&own->deployed);
	int r;

	if (!o->routes_from_labels && !is_remembered) {
		f->unconverted = convertible;
		return convert(f, a, notices, e);
	}
	r = compose_routes_from_labels(f->doc, a, notices, e)
		    ?: convert(f, a, notices, e);
	if (r == 0)
		compose_mark_converted_routes(&f->stack, &convertible, a);
	return r;
}

int
stack_read(struct cli *cli, const struct stack_options *o, struct arena *a,
	   struct stack_files *ret, struct err *e)
{
	struct compose_input *in = &ret->in;
	struct strings notices = { 0 };
	const bool deploys = !o->dry_run && !o->is_offline;
	const char *meaning;
	int r;

	*ret = (struct stack_files){ o, .in = new_input(cli, a) };
	((struct loading *)in->ctx)->wants_base =
		deploys && o->from_docker == NULL;
	r = choose_files(cli, ret, e) ?: fill_input(o, a, in, &notices, e);
	if (r == 0)
		r = compose_load(in, a, &ret->doc, &notices, e)
			    ?: check_named(ret, e);
	if (r == 0)
		r = convert_with_routes(ret, a, &notices, e);
	if (ret->archive.tree == NULL && deploys)
		ret->stack.origin = in->project->origin;
	ret->base = base_of(in->ctx, ret->stack.name);
	meaning = meaning_notice(&in->project->reading, a);
	if (meaning != NULL)
		strings_add(&notices, a, meaning);
	if (r < 0 || !o->only_loads)
		put_notices(cli, &notices, a);
	for (uint32_t i = 0; r == 0 && i < ret->large.count && deploys; i++)
		r = large_send(cli, &ret->large.v[i], e);
	if (o->input == NULL)
		tar_tree_free(ret->archive.tree);
	ret->archive.tree = NULL;
	((struct loading *)in->ctx)->files = NULL;
	return r;
}

int
stack_check_deployed(const struct stack_files *f, struct err *e)
{
	return check_asked(f->in.ctx, e);
}

int
stack_check_service_name(struct cli *cli, const struct stack_files *f,
			 struct err *e)
{
	struct arena *a = &cli->arena;
	const char *name = f->stack.name;
	const char *twice = arena_printf(a, "%s_%s", name, name);
	struct compose_project own = { 0 };
	struct compose_input in = f->in;
	struct err ignored;
	bool is_service = false;

	for (uint32_t i = 0; i < f->stack.services.count; i++)
		is_service |= str_eq(f->stack.services.v[i].spec.name, twice);
	in.stack = NULL;
	in.project = &own;
	if (!is_service || f->options->name == NULL ||
	    f->options->archive != NULL || f->in.project->deployed.count > 0 ||
	    compose_name(&in, a, &ignored) < 0 || str_empty(own.name) ||
	    !deployed_service((const struct service_list[]){ ask_services(
				      in.ctx, own.name, a) },
			      arena_printf(a, "%s_%s", own.name, name)))
		return 0;
	return err_set(e, -EINVAL,
		       "%s is a service of the stack %s, and would become a "
		       "second stack using the same directories: omit the name "
		       "to deploy %s, or choose another one",
		       name, own.name, own.name);
}

/* Many projects have a "db". Two values of container_name distinguish them. */
static bool
is_deployed(const struct compose_project *own, const struct doc *service,
	    struct arena *a)
{
	const struct service_spec *s = deployed_service(
		&own->deployed,
		arena_printf(a, "%s_%s", own->name, service->key));
	const char *is = scalar_text(doc_get(service, "container_name")), *was;

	if (s == NULL || s->task.container == NULL)
		return false;
	was = kvs_get(&s->task.container->labels, LABEL_CONTAINER_NAME);
	return str_empty(was) || str_empty(is) || str_eq(was, is);
}

static bool
is_from_here(const struct compose_project *own)
{
	for (uint32_t i = 0; own->origin != NULL && i < own->deployed.count;
	     i++)
		if (str_eq(own->deployed.v[i].origin, own->origin))
			return true;
	return false;
}

/* Returns whether the stack was deployed only from other directories, and has a
 * service that is not in this file. Another checkout may have dropped that
 * service, but then it rarely adds one as well. */
static bool
is_from_elsewhere(const struct compose_project *own, const struct doc *all,
		  struct arena *a)
{
	const size_t len = strlen(own->name) + 1;
	bool is_known = false, omits = false, adds = false;

	for (uint32_t i = 0; i < own->deployed.count; i++) {
		const struct service *s = &own->deployed.v[i];

		is_known |= !str_empty(s->origin);
		omits |= strlen(s->spec.name) > len &&
			 doc_get(all, s->spec.name + len) == NULL;
	}
	for (uint32_t i = 0; all != NULL && i < all->count; i++)
		adds |= !is_deployed(own, &all->v[i], a);
	return own->origin != NULL && !is_from_here(own) && is_known && omits &&
	       adds;
}

static bool
shares_a_service(const struct compose_project *own, const struct doc *all,
		 struct arena *a)
{
	for (uint32_t i = 0; all != NULL && i < all->count; i++)
		if (is_deployed(own, &all->v[i], a))
			return true;
	return false;
}

int
stack_check_same_project(struct cli *cli, const struct stack_files *f,
			 struct err *e)
{
	const struct compose_project *own = f->in.project;
	const struct doc *all = doc_get(f->doc, "services");
	const char *path = f->options->command, *doubt;

	/* For Compose, the other services of this directory are orphans. */
	if (own->deployed.count == 0 || f->options->name != NULL ||
	    (f->options->allows_orphans && is_from_here(own)))
		return 0;
	if (!shares_a_service(own, all, &cli->arena))
		doubt = "has none of these services or container names";
	else if (is_from_elsewhere(own, all, &cli->arena))
		doubt = "was deployed from another directory with different "
			"services";
	else
		return 0;
	doubt = arena_printf(&cli->arena,
			     "the stack %s %s, and may be a different project "
			     "with different data: give this one a \"name:\"",
			     own->name, doubt);
	if (!str_starts(path, "stack "))
		return err_set(e, -EEXIST,
			       "%s, or confirm with \"swarm %s %s%s\"", doubt,
			       path, str_eq(path, "rollback") ? "" : "-p ",
			       own->name);
	fprintf(cli->err, "%s\n", cli_clean(&cli->arena, doubt));
	return 0;
}

/* Services that are not in the file may be from another file with the same
 *
 * "name:". */
static int
check_no_others(const struct stack_files *f, struct err *e)
{
	const struct compose_project *own = f->in.project;
	const size_t len = strlen(own->name);

	for (uint32_t i = 0; i < own->deployed.count; i++) {
		const char *name = own->deployed.v[i].spec.name;

		if (strlen(name) <= len || doc_get(doc_get(f->doc, "services"),
						   name + len + 1) == NULL)
			return err_set(
				e, -EEXIST,
				"%s would also be removed, although it is not "
				"in this compose file: confirm with \"swarm "
				"compose -p %s down --remove-orphans\", or "
				"remove individual services "
				"with \"swarm service rm\"",
				name, own->name);
	}
	return 0;
}

int
stack_check_folder(struct cli *cli, const struct parsed *p, struct err *e)
{
	struct arena *a = &cli->arena;
	const struct stack_options o = stack_options_of(p);
	struct stack_files f = { &o, .in = new_input(cli, a) };
	struct strings notices = { 0 };
	struct err ignored;

	strings_add(&f.in.profiles, a, "*");
	f.in.variables = ask_variables;
	if (p->args.count > 0 ||
	    compose_find(&f.in, a, &notices, &ignored) < 0 ||
	    compose_load(&f.in, a, &f.doc, &notices, &ignored) < 0)
		return 0;
	return stack_check_same_project(cli, &f, e)
		       ?: str_eq(p->command->path, "down")
			  ? check_no_others(&f, e)
			  : 0;
}

int
stack_name(struct cli *cli, const struct parsed *p, const char **ret,
	   struct err *e)
{
	struct strings notices = { 0 };
	struct compose_input in;
	int r;

	if (p->args.count > 0) {
		*ret = p->args.v[0];
		return stack_check_name(*ret, e);
	}
	in = new_input(cli, &cli->arena);
	r = compose_find(&in, &cli->arena, &notices, e);
	if (r == -ENOENT)
		return err_set(e, r,
			       "specify a stack, or run this in the directory "
			       "of its compose file");
	if (r == 0)
		r = compose_name(&in, &cli->arena, e);
	if (r < 0)
		return r;
	*ret = in.project->name;
	return stack_check_name(*ret, e);
}
