/* up.c - swarm compose up, create and scale; see up.h. */
#include "net/cli/compose/up.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/value.h"
#include "net/cli/compose/renew.h"
#include "net/cli/compose/replica.h"

static bool
is_set(const struct up *u, const char *flag)
{
	return flag_exists(u->v.p, flag, FLAG_BOOL) && flag_bool(u->v.p, flag);
}

/* ---- the stack that is sent ---------------------------------------------- */

static int
edit_files(const struct stack_options *o, struct stack_files *f,
	   struct arena *a, struct err *e)
{
	struct up *u = container_of(o, struct up, v.options);
	const struct doc *all = doc_get(f->doc, "services");
	const char *pull = flag_exists(u->v.p, "pull", FLAG_STRING)
				   ? str_or(flag_str(u->v.p, "pull"), "policy")
				   : "policy";
	int r = 0;

	for (uint32_t i = 0; all != NULL && i < all->count; i++) {
		struct doc *d = &all->v[i];

		if (d->kind != DOC_MAP)
			continue;
		if (!str_eq(pull, "policy") && strings_has(&u->chosen, d->key))
			doc_put(d,
				&(struct doc){ DOC_STRING, .text = pull,
					       .key = "pull_policy",
					       .file = d->file,
					       .line = d->line },
				a);
		if (u->edit_service != NULL && str_eq(d->key, u->chosen.v[0]))
			r = u->edit_service(u, d, a);
	}
	if (r < 0)
		*e = u->v.e;
	return r;
}

static int
set_scale(const struct up *u, const char *name, struct service_spec *s,
	  struct err *e)
{
	struct opt_u64 count = { .set = true };

	if (!str_to_u64(str_or(kvs_get(&u->scale, name), ""), &count.v))
		return 0;
	if (s->mode.replicated != NULL)
		s->mode.replicated->replicas = count;
	else if (s->mode.replicated_job != NULL)
		*s->mode.replicated_job =
			(struct replicated_job_mode){ count, count };
	else
		return err_set(e, -EINVAL,
			       "service %s runs on every node, so it cannot be "
			       "scaled",
			       name);
	return 0;
}

static struct strings
whole_names(const struct verb *v, struct strings all)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		*array_push(&ret, &v->cli->arena) =
			verb_whole_name(v, all.v[i]);
	return ret;
}

static bool
removes_orphans(const struct up *u)
{
	return flag_exists(u->v.p, "remove-orphans", FLAG_BOOL) &&
	       (flag_given(u->v.p, "remove-orphans")
			? flag_bool(u->v.p, "remove-orphans")
			: verb_switch(&u->v, "COMPOSE_REMOVE_ORPHANS"));
}

/* The services of other profiles are no orphans. */
static struct strings
spared_services(const struct up *u)
{
	const struct verb *v = &u->v;
	struct strings ret = verb_without(v, &v->active, &u->chosen);
	const struct strings others = verb_without(v, &v->present, &v->active);

	for (uint32_t i = 0; i < others.count; i++)
		if (!strings_has(&v->orphans, others.v[i]) ||
		    (!removes_orphans(u) &&
		     verb_switch(v, "COMPOSE_IGNORE_ORPHANS")))
			strings_add(&ret, &v->cli->arena, others.v[i]);
	return whole_names(v, ret);
}

/* Only --no-deps leaves a dependency out. */
static struct strings
unchosen_needs(const struct up *u, const char *name)
{
	const struct verb *v = &u->v;
	const struct strings needs = verb_needs(v, name, EDGE_ANY);

	return is_set(u, "no-deps")
		       ? whole_names(v, verb_without(v, &needs, &u->chosen))
		       : (struct strings){ 0 };
}

static int
edit_stack(const struct stack_options *o, struct stack_files *f,
	   struct arena *a, struct err *e)
{
	const struct up *u = container_of(o, struct up, v.options);
	const struct doc *all = doc_get(f->doc, "services");
	int r = 0;

	(void)a;
	f->stack.spared = spared_services(u);
	for (uint32_t i = 0; r == 0 && i < f->stack.services.count; i++) {
		struct stack_service *s = &f->stack.services.v[i];
		const char *name = all->v[i].key;

		s->recreates = strings_has(&u->recreated, name);
		s->renews_volumes =
			s->recreates && is_set(u, "renew-anon-volumes");
		s->restarts_with = whole_names(
			&u->v, verb_needs(&u->v, name, EDGE_RESTART));
		s->ignored_depends = unchosen_needs(u, name);
		r = set_scale(u, name, &s->spec, e);
	}
	return r;
}

/* ---- the deployment ------------------------------------------------------ */

int
pull_policy_check(const char *value, struct err *e)
{
	static const char *const words[] = { "always", "missing", "never",
					     "build", "policy" };

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (str_eq(value, words[i]))
			return 0;
	return err_set(e, -EINVAL, "want always, missing, never or build");
}

/* A deployed scheduled job follows the service that it extends. */
static void
choose_followers(struct up *u)
{
	const struct verb *v = &u->v;
	const struct strings all = verb_among(v, &v->active, &v->present);

	u->chosen = strings_copy(&u->chosen, &v->cli->arena);
	for (uint32_t i = 0; i < all.count; i++) {
		const char *base = scalar_text(doc_get(
			verb_service(v, all.v[i]), COMPOSE_FOLLOWS_KEY));

		if (base != NULL && strings_has(&u->chosen, base))
			strings_add(&u->chosen, &v->cli->arena, all.v[i]);
	}
}

int
up_begin(struct up *u, struct cli *cli, const struct parsed *p,
	 struct strings named)
{
	struct verb *v = &u->v;
	const int r = verb_load(v, cli, p, named) ?: verb_connect(v);

	if (r < 0)
		return r;
	if (v->active.count == 0)
		return err_set(&v->e, -ENOENT, "no service selected");
	u->chosen = named.count == 0	   ? v->active
		    : is_set(u, "no-deps") ? verb_among(v, &v->active, &named)
					   : verb_with_needs(v, named);
	if (!str_eq(p->command->path, "compose run"))
		choose_followers(u);
	v->options.builds = is_set(u, "build");
	if (flag_exists(p, "message", FLAG_STRING))
		v->options.message = flag_text(p, "message");
	if (flag_exists(p, "ignore-docker", FLAG_BOOL))
		stack_options_read_docker(&v->options, p);
	if (flag_exists(p, "data-from", FLAG_STRING))
		stack_options_read_preview(&v->options, p);
	v->options.routes_from_labels = is_set(u, "routes-from-labels");
	v->options.never_builds = is_set(u, "no-build");
	v->options.builds_quietly =
		is_set(u, "quiet-build") || is_set(u, "quiet");
	v->options.edit_files = edit_files;
	v->options.edit_stack = edit_stack;
	return 0;
}

void
up_fini(struct up *u)
{
	verb_fini(&u->v);
}

void
up_select(struct up *u)
{
	struct verb *v = &u->v;

	v->options.only = verb_without(v, &v->active, &u->chosen).count > 0
				  ? u->chosen
				  : (struct strings){ 0 };
	v->options.prunes = removes_orphans(u);
}

int
up_deploy(struct up *u)
{
	int rc;

	up_select(u);
	u->v.options.is_quiet = is_set(u, "quiet") || is_set(u, "quiet-pull");
	rc = stack_deploy(u->v.cli, &u->v.options);
	return rc == CLI_DIFFERS ? CLI_OK : rc;
}

/* ---- up and create ------------------------------------------------------- */

static int
check_conflicts(struct cli *cli, const struct parsed *p)
{
	static const char *const pairs[][2] = {
		{ "build", "no-build" },
		{ "force-recreate", "no-recreate" },
		{ "always-recreate-deps", "no-recreate" },
		{ "renew-anon-volumes", "no-recreate" },
		{ "from-docker", "no-recreate" },
		{ "from-docker", "no-start" },
		{ "from-docker", "renew-anon-volumes" },
		{ "attach", "attach-dependencies" },
		{ "abort-on-container-exit", "abort-on-container-failure" },
	};
	static const char *const attached[] = { "abort-on-container-exit",
						"abort-on-container-failure",
						"attach", "attach-dependencies",
						"exit-code-from" };
	static const char *const detached[] = { "detach", "wait", "no-start" };
	struct strings given = { 0 };

	for (size_t i = 0; i < p->command->flag_count; i++) {
		const struct flag *f = &p->command->flags[i];

		if (f->kind == FLAG_BOOL ? flag_bool(p, f->name)
					 : p->flags[i].given)
			*array_push(&given, &cli->arena) = f->name;
	}
	for (size_t i = 0; i < ARRAY_LEN(pairs); i++)
		if (strings_has(&given, pairs[i][0]) &&
		    strings_has(&given, pairs[i][1]))
			return cli_fail(cli, "--%s and --%s are incompatible",
					pairs[i][0], pairs[i][1]);
	for (size_t i = 0; i < ARRAY_LEN(attached); i++)
		for (size_t k = 0; k < ARRAY_LEN(detached); k++)
			if (strings_has(&given, attached[i]) &&
			    strings_has(&given, detached[k]))
				return cli_fail(
					cli, "--%s and --%s are incompatible",
					attached[i], detached[k]);
	return CLI_OK;
}

/* Reads SERVICE=NUMBER, and adds the services to names. */
static int
read_scale(struct cli *cli, const struct strings *rows, struct kvs *ret,
	   struct strings *names)
{
	for (uint32_t i = 0; i < rows->count; i++) {
		const size_t len = strcspn(rows->v[i], "=");
		const char *name = arena_strndup(&cli->arena, rows->v[i], len);
		uint64_t count;

		if (rows->v[i][len] == '\0' ||
		    !str_to_u64(rows->v[i] + len + 1, &count))
			return cli_fail(cli,
					"invalid scale \"%s\": want "
					"SERVICE=NUMBER",
					rows->v[i]);
		*ret = kvs_with(ret, &cli->arena, name, rows->v[i] + len + 1);
		strings_add(names, &cli->arena, name);
	}
	return CLI_OK;
}

static void
choose_recreated(struct up *u)
{
	const struct verb *v = &u->v;
	const struct strings *named =
		v->named.count > 0 ? &v->named : &u->chosen;
	const bool is_forced =
		is_set(u, "force-recreate") || is_set(u, "renew-anon-volumes");

	for (uint32_t i = 0; i < u->chosen.count; i++)
		if (strings_has(named, u->chosen.v[i])
			    ? is_forced
			    : is_set(u, "always-recreate-deps"))
			strings_add(&u->recreated, &v->cli->arena,
				    u->chosen.v[i]);
}

/* A dry run finds the mistakes of the files before anything is removed. */
static int
remove_with_volumes(struct up *u, const struct strings *services)
{
	struct verb *v = &u->v;
	const struct strings owners = down_volume_owners(v, services);
	const struct strings present = verb_among(v, &owners, &v->present);
	FILE *out = v->cli->out;
	int rc = CLI_OK;

	if (owners.count == 0)
		return CLI_OK;
	if (!v->is_dry) {
		v->options.dry_run = true;
		v->options.builds = false;
		v->cli->out = verb_sink(v);
		rc = up_deploy(u);
		v->cli->out = out;
		v->options.dry_run = false;
		v->options.builds = is_set(u, "build");
	}
	if (rc != CLI_OK)
		return rc;
	return down_services(v, &present) ?: down_anonymous_volumes(v, &owners);
}

/* A deployment only renews the volumes of services that exist. The other
 * volumes are deleted first. */
static int
renew_volumes(struct up *u)
{
	struct verb *v = &u->v;
	const struct strings absent =
		verb_without(v, &u->recreated, &v->present);

	if (down_check_role(v, "renew-anon-volumes") < 0)
		return verb_fail(v);
	return remove_with_volumes(u, &absent);
}

static const char *
replicas_in_file(const struct verb *v, const char *name)
{
	const struct doc *d = verb_service(v, name);

	return str_or(scalar_text(doc_get(doc_get(d, "deploy"), "replicas")),
		      str_or(scalar_text(doc_get(d, "scale")), "1"));
}

/* Gives the services their number of replicas from --scale or else from the
 * files, and changes nothing else. */
static int
rescale(struct up *u, const struct strings *all)
{
	struct verb *v = &u->v;
	struct arena *a = &v->cli->arena;
	struct parsed *q = verb_forward(v, "service scale", "accept");
	struct strings changed = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		const struct service_spec *s = verb_spec(v, all->v[i]);
		const char *given = kvs_get(&u->scale, all->v[i]);
		const char *text = given ?: replicas_in_file(v, all->v[i]);
		uint64_t count;

		if (given != NULL && s->mode.replicated == NULL)
			return cli_fail(
				v->cli,
				"service %s is a job or runs on every node, so "
				"it cannot be scaled with --no-recreate: omit "
				"that flag or its --scale",
				all->v[i]);
		if (s->mode.replicated == NULL || !str_to_u64(text, &count) ||
		    count == s->mode.replicated->replicas.v)
			continue;
		strings_add(&changed, a, all->v[i]);
		strings_add(&q->args, a,
			    arena_printf(a, "%s=%s", s->name, text));
	}
	if (changed.count == 0 || verb_pretends(v, "scale", &changed))
		return CLI_OK;
	verb_set(v, q, "detach", "true"); /* the start that follows waits */
	return q->command->run(v->cli, q);
}

/* Gives the services that exist their files and replicas, and starts them.
 * Deploys the others. */
static int
deploy_missing(struct up *u)
{
	struct verb *v = &u->v;
	const struct strings all = u->chosen;
	const struct strings old = verb_among(v, &all, &v->present);
	int rc;

	up_select(u);
	v->options.reruns = true;
	rc = renew_in_place(v, &old) ?: rescale(u, &old);
	if (rc == CLI_OK && str_eq(v->options.start, "true"))
		rc = verb_control(v, VERB_START, &old);
	u->chosen = verb_without(v, &all, &old);
	if (rc == CLI_OK && u->chosen.count > 0)
		rc = up_deploy(u);
	else if (rc == CLI_OK && removes_orphans(u))
		rc = down_services(v, &v->orphans);
	u->chosen = all;
	return rc;
}

static int
deploy(struct up *u)
{
	if (is_set(u, "no-recreate"))
		return deploy_missing(u);
	choose_recreated(u);
	return (is_set(u, "renew-anon-volumes") ? renew_volumes(u) : CLI_OK)
		       ?: up_deploy(u);
}

static int
deploy_and_start(struct up *u)
{
	return deploy(u) ?: replicas_check_unpaused(&u->v, &u->chosen);
}

static int
cmd_up(struct cli *cli, const struct parsed *p)
{
	owned(up_fini) struct up u = { 0 };
	struct strings scaled = { 0 };
	const bool starts = flag_exists(p, "no-start", FLAG_BOOL) &&
			    !flag_bool(p, "no-start");
	const int rc = check_conflicts(cli, p)
			       ?: read_scale(cli, flag_list(p, "scale"),
					     &u.scale, &scaled);

	if (rc != CLI_OK)
		return rc;
	if (up_begin(&u, cli, p, p->args) < 0)
		return verb_fail(&u.v);
	scaled = verb_without(&u.v, &scaled, &u.chosen);
	if (scaled.count > 0)
		return cli_fail(cli, "no such service: %s", scaled.v[0]);
	if (!starts) {
		u.v.options.start = "false";
		u.v.options.has_summary = false;
	}
	verb_show_progress(&u.v);
	if (!starts || u.v.is_dry)
		return deploy(&u);
	if (flag_bool(p, "detach") || flag_bool(p, "wait"))
		return deploy_and_start(&u);
	return attach_deploy(&u, deploy_and_start);
}

static int
cmd_scale(struct cli *cli, const struct parsed *p)
{
	owned(up_fini) struct up u = { 0 };
	struct strings names = { 0 };

	if (read_scale(cli, &p->args, &u.scale, &names) != CLI_OK)
		return CLI_FAILED;
	if (up_begin(&u, cli, p, names) < 0)
		return verb_fail(&u.v);
	u.v.options.has_summary = false;
	verb_show_progress(&u.v);
	return up_deploy(&u);
}

/* clang-format off */
#define CREATE_FLAGS \
	ACCEPT, \
	BUILD_FIRST, \
	FLAG("force-recreate", 0, FLAG_BOOL, \
	     "Replace the containers even if nothing has changed"), \
	KEEP_VARIABLE, \
	FLAG("no-build", 0, FLAG_BOOL, "Do not build missing images"), \
	FLAG("no-recreate", 0, FLAG_BOOL, \
	     "Keep the containers that exist; update only their mounted files " \
	     "and their number"), \
	PULL_POLICY, \
	QUIET_PULL, \
	REMOVE_ORPHANS, \
	TYPED("scale", 0, FLAG_LIST, "scale", \
	      "Run SERVICE=NUMBER replicas, overriding the compose " \
	      "file", NULL), \
	FLAG("yes", 'y', FLAG_BOOL, \
	     "Accept all risks without prompting, such as data that is left " \
	     "behind")
/* clang-format on */

static const struct flag up_flags[] = {
	CREATE_FLAGS,
	FLAG("abort-on-container-exit", 0, FLAG_BOOL,
	     "Stop the services when a container exits"),
	FLAG("abort-on-container-failure", 0, FLAG_BOOL,
	     "Stop the services when a container fails"),
	FLAG("always-recreate-deps", 0, FLAG_BOOL,
	     "Replace the containers of the named services' dependencies"),
	TYPED("attach", 0, FLAG_LIST, "service",
	      "Show the output of only this service", NULL),
	FLAG("attach-dependencies", 0, FLAG_BOOL,
	     "Also show the output of the named services' dependencies"),
	DOCKER_FLAGS,
	FLAG("detach", 'd', FLAG_BOOL,
	     "Return when the services are ready, and show no output"),
	TYPED("exit-code-from", 0, FLAG_STRING, "service",
	      "Stop when a container exits, and return this service's status",
	      NULL),
	REFUSED_FLAG("menu", 0, FLAG_BOOL,
		     "there are no shortcut keys; use \"swarm ui\""),
	FLAG("message", 'm', FLAG_STRING,
	     "Message for the stack's history (default the git commit and its "
	     "subject)"),
	TYPED("no-attach", 0, FLAG_LIST, "service",
	      "Do not show the output of this service", NULL),
	FLAG("no-color", 0, FLAG_BOOL,
	     "Print prefixes without color (always enabled)"),
	NO_DEPS,
	FLAG("no-log-prefix", 0, FLAG_BOOL,
	     "Do not prefix lines with their container"),
	FLAG("no-start", 0, FLAG_BOOL, "Leave new services stopped"),
	PREVIEW_FLAGS,
	QUIET_BUILD,
	FLAG("renew-anon-volumes", 'V', FLAG_BOOL,
	     "Delete the anonymous volumes, and start with new ones"),
	ROUTES_FROM_LABELS,
	SHOW_VALUES,
	STOP_SECONDS,
	FLAG("timestamps", 0, FLAG_BOOL, "Prefix each line with its time"),
	FLAG("wait", 0, FLAG_BOOL, "The same as --detach, which always waits"),
	WAIT_SECONDS,
	REFUSED_FLAG("watch", 'w', FLAG_BOOL,
		     "run \"swarm compose up -d --build\" after a change"),
};

const struct command compose_up_commands[] = {
	{ "compose up", NULL, "[OPTIONS] [SERVICE...]",
	  "Deploy and start the project's services",
	  "swarm compose up -d --build", FLAG_ARRAY(up_flags), 0, ARGS_MANY, 0,
	  cmd_up },
	{ "compose create", NULL, "[OPTIONS] [SERVICE...]",
	  "Deploy the services, and leave new ones stopped",
	  "swarm compose create db", FLAGS(CREATE_FLAGS), 0, ARGS_MANY, 0,
	  cmd_up },
	{ "compose scale", NULL, "[OPTIONS] SERVICE=NUMBER...",
	  "Deploy services with another number of replicas",
	  "swarm compose scale worker=3", FLAGS(ACCEPT, KEEP_VARIABLE, NO_DEPS),
	  1, ARGS_MANY, 0, cmd_scale },
	{ 0 },
};
