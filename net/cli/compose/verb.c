/* verb.c - see verb.h. */
#include "net/cli/compose/verb.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/build.h"
#include "core/compose/value.h"

#define NO_FILE "/dev/null"

/* ---- other commands ------------------------------------------------------ */

void
verb_set(struct verb *v, const struct parsed *q, const char *flag,
	 const char *value)
{
	struct strings values = { 0 };

	*array_push(&values, &v->cli->arena) = value;
	flag_put(q, flag, values);
}

struct parsed *
verb_forward(struct verb *v, const char *path, const char *flags)
{
	struct arena *a = &v->cli->arena;
	struct parsed *q = command_derive(v->p, path, a);
	struct strings names = { 0 };
	struct err ignored;

	(void)text_to_fields(flags, a, &names, &ignored); /* it is a constant */
	for (uint32_t i = 0; i < names.count; i++)
		flag_copy(q, v->p, names.v[i]);
	return q;
}

int
verb_control(struct verb *v, enum stack_verb verb, const struct strings *all)
{
	struct stack_options o = v->options;

	if (all->count == 0 || verb_pretends(v, stack_verb_name(verb), all))
		return CLI_OK;
	o.name = v->name;
	return stack_control(v->cli, &o, verb, all);
}

/* ---- output -------------------------------------------------------------- */

static const char *
setting(const struct verb *v, const char *flag, const char *variable)
{
	return flag_given(v->p, flag) ? flag_str(v->p, flag) : getenv(variable);
}

bool
verb_switch(const struct verb *v, const char *name)
{
	const char *text = getenv(name);
	struct err ignored;
	bool is_on;

	if (text == NULL && v->files.doc != NULL)
		text = kvs_get(&v->files.in.project->switches, name);
	return text != NULL && text_to_bool(text, &is_on, &ignored) == 0 &&
	       is_on;
}

static ssize_t
discard(void *ctx, const char *p, size_t len)
{
	(void)ctx, (void)p;
	return (ssize_t)len;
}

FILE *
verb_sink(struct verb *v)
{
	if (v->sink == NULL)
		v->sink = fopencookie(
			NULL, "w", (cookie_io_functions_t){ .write = discard });
	return v->sink ?: v->cli->err;
}

void
verb_show_progress(struct verb *v)
{
	const char *mode = setting(v, "progress", "COMPOSE_PROGRESS");
	const char *ansi = setting(v, "ansi", "COMPOSE_ANSI");
	const bool is_quiet = str_eq(mode, "quiet") ||
			      (flag_exists(v->p, "quiet", FLAG_BOOL) &&
			       flag_bool(v->p, "quiet"));
	struct cli *cli = v->cli;

	(void)fflush(cli->out);
	if (!verb_switch(v, "COMPOSE_STATUS_STDOUT")) {
		cli->out = cli->err;
		cli->out_tty = cli->err_tty && !str_eq(getenv("TERM"), "dumb");
	}
	if (is_quiet)
		cli->out = verb_sink(v);
	if (str_eq(mode, "tty") || str_eq(ansi, "always"))
		cli->out_tty = true;
	if (is_quiet || str_eq(mode, "plain") || str_eq(ansi, "never"))
		cli->out_tty = false;
}

void
verb_show_output(struct verb *v)
{
	v->cli->out = v->out;
	v->cli->out_tty = v->out_tty;
}

bool
verb_pretends(struct verb *v, const char *what, const struct strings *all)
{
	for (uint32_t i = 0; v->is_dry && i < all->count; i++)
		cli_put(v->cli->out,
			arena_printf(&v->cli->arena, "Would %s service %s\n",
				     what, verb_whole_name(v, all->v[i])));
	return v->is_dry;
}

void
verb_put_lines(struct verb *v, struct strings all)
{
	all = strings_copy(&all, &v->cli->arena);
	if (all.count > 1)
		qsort(all.v, all.count, sizeof(*all.v), str_cmp_at);
	for (uint32_t i = 0; i < all.count; i++)
		fprintf(v->cli->out, "%s\n",
			cli_clean(&v->cli->arena, all.v[i]));
}

int
verb_fail(struct verb *v)
{
	return cli_fail_err(v->cli, &v->e);
}

/* ---- the project --------------------------------------------------------- */

static struct strings
env_files(const struct verb *v)
{
	struct strings ret = *flag_list(v->p, "env-file");
	const char *listed = getenv("COMPOSE_ENV_FILES");
	struct err ignored;

	if (ret.count == 0 && !str_empty(listed))
		(void)text_to_fields(listed, &v->cli->arena, &ret, &ignored);
	if (ret.count == 0 && verb_switch(v, "COMPOSE_DISABLE_ENV_FILE"))
		strings_add(&ret, &v->cli->arena, NO_FILE);
	return ret;
}

/* Reads the flags of the group "swarm compose". */
static void
read_project_flags(struct verb *v)
{
	struct stack_options *o = &v->options;

	o->name = str_or(flag_str(v->p, "project-name"), NULL);
	o->folder = str_or(flag_str(v->p, "project-directory"), NULL);
	o->archive = flag_text(v->p, "project-archive");
	o->files = *flag_list(v->p, "file");
	o->env_files = env_files(v);
	o->profiles = *flag_list(v->p, "profile");
	o->dry_run = v->is_dry;
}

static void
begin(struct verb *v, struct cli *cli, const struct parsed *p,
      struct strings named)
{
	*v = (struct verb){ stack_options_of(p),
			    .cli = cli,
			    .p = p,
			    .named = named,
			    .is_dry = flag_bool(p, "dry-run"),
			    .out = cli->out,
			    .out_tty = cli->out_tty };
	read_project_flags(v);
	v->options.named = named;
	if (flag_exists(p, "timeout", FLAG_U64))
		v->options.stop_timeout = flag_seconds(p, "timeout");
	if (flag_exists(p, "wait-timeout", FLAG_U64))
		v->options.timeout_ns =
			(int64_t)min_u64(flag_u64(p, "wait-timeout"),
					 INT32_MAX) *
			NS_PER_S;
	if (flag_exists(p, "keep-variable", FLAG_LIST))
		v->options.kept_variables = *flag_list(p, "keep-variable");
	v->options.input = &v->input;
}

void
verb_fini(struct verb *v)
{
	if (v->cli == NULL)
		return;
	verb_show_output(v);
	if (v->sink != NULL)
		(void)fclose(v->sink);
	tar_tree_free(v->input.archive.tree);
}

static void
note_present(struct verb *v, const struct service_list *all)
{
	struct arena *a = &v->cli->arena;
	const char *prefix = arena_printf(a, "%s_", v->name);

	v->present = v->orphans = (struct strings){ 0 };
	for (uint32_t i = 0; i < all->count; i++) {
		const char *name = all->v[i].spec.name;

		name += str_starts(name, prefix) ? strlen(prefix) : 0;
		strings_add(&v->present, a, name);
		if (v->files.doc != NULL && !strings_has(&v->active, name) &&
		    !strings_has(&v->files.in.project->left_out, name))
			strings_add(&v->orphans, a, name);
	}
}

static int
check_named(struct verb *v, const struct strings *known)
{
	for (uint32_t i = 0; i < v->named.count; i++)
		if (!strings_has(known, v->named.v[i]))
			return err_set(&v->e, -ENOENT, "no such service: %s",
				       v->named.v[i]);
	return 0;
}

static int
load(struct verb *v)
{
	struct arena *a = &v->cli->arena;
	const bool is_config = str_eq(v->p->command->path, "compose config");
	const struct doc *all;
	int r;

	v->options.is_offline = is_config;
	v->options.skips_interpolation =
		is_config && (flag_bool(v->p, "no-interpolate") ||
			      flag_bool(v->p, "variables"));
	v->options.only_loads = true;
	r = stack_read(v->cli, &v->options, a, &v->files, &v->e);
	v->options.only_loads = false;
	if (r < 0)
		return r;
	v->name = v->files.in.project->name;
	v->options.env_files = env_files(v); /* .env may have disabled itself */
	all = doc_get(v->files.doc, "services");
	for (uint32_t i = 0; all != NULL && i < all->count; i++)
		strings_add(&v->active, a, all->v[i].key);
	return stack_check_name(v->name, &v->e) ?: check_named(v, &v->active);
}

int
verb_load(struct verb *v, struct cli *cli, const struct parsed *p,
	  struct strings named)
{
	begin(v, cli, p, named);
	return load(v);
}

int
verb_connect(struct verb *v)
{
	struct arena *a = &v->cli->arena;
	owned(buf_fini) struct buf body = { 0 };
	struct compose_project *project =
		v->files.in.project ?: arena_alloc(a, sizeof(*project));
	const int r =
		cli_ask(v->cli, "GET",
			stack_list_path(v->cli, "/services", v->name, NULL),
			NULL, &body, &v->e)
			?: model_json_read_list(&service_type, body.p, body.len,
						a, &project->deployed, &v->e);

	v->files.in.project = project;
	if (r == 0)
		note_present(v, &project->deployed);
	return r;
}

int
verb_open(struct verb *v, struct cli *cli, const struct parsed *p,
	  struct strings named)
{
	const char *name = flag_str(p, "project-name");
	int r;

	begin(v, cli, p, named);
	if (*name == '\0' || flag_given(p, "file") ||
	    flag_given(p, "project-archive")) {
		r = load(v);
		name = getenv("COMPOSE_PROJECT_NAME");
		if (r != -ENOENT || v->files.doc != NULL || str_empty(name))
			return r ?: verb_connect(v);
	}
	v->name = name;
	v->files = (struct stack_files){ 0 };
	r = stack_check_name(name, &v->e) ?: verb_connect(v);
	v->active = v->present;
	return r ?: check_named(v, &v->present);
}

int
verb_check_project(struct verb *v)
{
	return v->files.doc == NULL
		       ? 0
		       : stack_check_same_project(v->cli, &v->files, &v->e);
}

bool
verb_has_role(struct verb *v, const char *role)
{
	json_auto_t *self = NULL;
	struct err ignored;

	return cli_get(v->cli, "/swarm/user", &self, &ignored) == 0 &&
	       str_eq(tree_str(self, "Role"), role);
}

bool
verb_is_deployer(struct verb *v)
{
	return verb_has_role(v, "deployer");
}

bool
verb_is_on_node(const struct verb *v)
{
	return str_starts(v->cli->host, "unix://") &&
	       v->input.archive.tree == NULL;
}

/* ---- services ------------------------------------------------------------ */

const struct doc *
verb_service(const struct verb *v, const char *name)
{
	return doc_get(doc_get(v->files.doc, "services"), name);
}

const char *
verb_whole_name(const struct verb *v, const char *name)
{
	return arena_printf(&v->cli->arena, "%s_%s", v->name, name);
}

const char *
verb_image(const struct verb *v, const char *name)
{
	return str_or(scalar_text(doc_get(verb_service(v, name), "image")),
		      compose_built_name(v->name, name, &v->cli->arena));
}

const struct service_spec *
verb_spec(const struct verb *v, const char *name)
{
	return deployed_service(&v->files.in.project->deployed,
				verb_whole_name(v, name));
}

static struct strings
filter(const struct verb *v, const struct strings *all,
       const struct strings *other, bool is_member)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++)
		if (strings_has(other, all->v[i]) == is_member)
			strings_add(&ret, &v->cli->arena, all->v[i]);
	return ret;
}

struct strings
verb_among(const struct verb *v, const struct strings *all,
	   const struct strings *other)
{
	return filter(v, all, other, true);
}

struct strings
verb_without(const struct verb *v, const struct strings *all,
	     const struct strings *other)
{
	return filter(v, all, other, false);
}

struct strings
verb_targets(const struct verb *v)
{
	return verb_among(v, v->named.count > 0 ? &v->named : &v->active,
			  &v->present);
}

/* ---- dependencies -------------------------------------------------------- */

static bool
is_true(const struct doc *d, struct arena *a)
{
	struct err ignored;
	struct value value;

	return scalar_text(d) != NULL &&
	       value_read(KEY_BOOL, d, a, &value, &ignored) == 0 &&
	       value.number != 0;
}

struct strings
verb_needs(const struct verb *v, const char *name, enum verb_edge edge)
{
	static const char *const shared[] = { "network_mode", "ipc", "pid" };
	const struct doc *service = verb_service(v, name);
	const struct doc *needs = doc_get(service, "depends_on");
	const struct doc *links = doc_get(service, "links");
	struct arena *a = &v->cli->arena;
	struct strings ret = { 0 };

	for (uint32_t i = 0; needs != NULL && i < needs->count; i++)
		if (edge == EDGE_ANY ||
		    is_true(doc_get(&needs->v[i], "restart"), a))
			strings_add(&ret, a,
				    needs->v[i].key
					    ?: str_or(needs->v[i].text, ""));
	for (uint32_t i = 0;
	     edge == EDGE_ANY && links != NULL && i < links->count; i++) {
		const char *text = str_or(scalar_text(&links->v[i]), "");

		strings_add(&ret, a,
			    arena_strndup(a, text, strcspn(text, ":")));
	}
	for (size_t i = 0; edge == EDGE_ANY && i < ARRAY_LEN(shared); i++) {
		const char *text =
			str_or(scalar_text(doc_get(service, shared[i])), "");

		if (str_starts(text, "service:"))
			strings_add(&ret, a, text + strlen("service:"));
	}
	return verb_among(v, &ret, &v->active);
}

struct strings
verb_with_needs(const struct verb *v, struct strings list)
{
	for (uint32_t i = 0; i < list.count; i++) {
		const struct strings needs = verb_needs(v, list.v[i], EDGE_ANY);

		for (uint32_t k = 0; k < needs.count; k++)
			strings_add(&list, &v->cli->arena, needs.v[k]);
	}
	return list;
}

struct strings
verb_with_dependents(const struct verb *v, struct strings list,
		     enum verb_edge edge)
{
	for (uint32_t i = 0; i < list.count; i++)
		for (uint32_t k = 0; k < v->active.count; k++) {
			const struct strings needs =
				verb_needs(v, v->active.v[k], edge);

			if (strings_has(&needs, list.v[i]))
				strings_add(&list, &v->cli->arena,
					    v->active.v[k]);
		}
	return list;
}
