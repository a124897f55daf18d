/* project.c - see project.h. */
#include "net/cli/stack/project.h"

#include <errno.h>
#include <string.h>

#include "core/base/printable.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/stack/protect.h"
#include "core/model/text.h"
#include "net/cli/rows.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"
#include "net/cli/service/image.h"

/* A standby that takes longer is mentioned in the summary. */
#define STANDBY_WAIT_NS (20 * NS_PER_S)
#define STANDBY_PAUSE_MS 2000

/* ---- the summary --------------------------------------------------------- */

int
project_ask_risks(struct cli *cli, const char *stack, json_t **ret,
		  struct err *e)
{
	return cli_get(cli,
		       arena_printf(&cli->arena, "/stacks/%s/risks",
				    cli_escape(cli, stack)),
		       ret, e);
}

static const char *
text_at(const json_t *list, size_t at)
{
	return str_or(json_string_value(json_array_get(list, at)), "");
}

static bool
is_unchanged(const json_t *risks, const json_t *before, const char *field)
{
	const json_t *digest =
		json_object_get(tree_get(risks, "Digests"), field);

	return digest != NULL &&
	       json_equal(digest,
			  json_object_get(tree_get(before, "Digests"), field));
}

/* lead comes before the first line, if there is one. */
static void
put_risks(struct cli *cli, const json_t *risks, const json_t *before,
	  const char *lead)
{
	static const struct {
		const char *field, *title;
	} rows[] = {
		{ "IfHostDies", "If a host dies" },
		{ "IfVersionIsBad", "If this version is bad" },
		{ "IfAllHostsAreLost", "If all hosts are lost" },
		{ "OpenToTheInternet", "Open to the Internet" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const json_t *lines = tree_get(risks, rows[i].field);

		if (is_unchanged(risks, before, rows[i].field) ||
		    json_array_size(lines) == 0)
			continue;
		fputs(lead, cli->out);
		lead = "";
		for (size_t k = 0; k < json_array_size(lines); k++)
			cli_put(cli->out,
				arena_printf(&cli->arena, "%-*s%s\n",
					     TITLE_WIDTH,
					     k == 0 ? rows[i].title : "",
					     printable_line(&cli->arena,
							    text_at(lines, k),
							    ' ')));
	}
}

void
project_put_risks(struct cli *cli, const json_t *risks)
{
	put_risks(cli, risks, NULL, "");
}

struct conclusion {
	struct wait wait;
	const char *stack;
	const json_t *before;
};

static int
poll_risks(struct wait *w, struct err *e)
{
	const struct conclusion *c = container_of(w, struct conclusion, wait);
	const char *stack = c->stack;
	struct cli *cli = w->cli;
	json_auto_t *risks = NULL;
	const int r = project_ask_risks(cli, stack, &risks, e);
	const json_t *sites = tree_get(risks, "Sites");

	if (r < 0)
		return r;
	w->pause_ms = (unsigned)min_u64(2 * w->pause_ms, STANDBY_PAUSE_MS);
	if (tree_bool(risks, "Pending") &&
	    w->now_ns - w->began_ns < STANDBY_WAIT_NS)
		return WAIT_RUNNING;
	fprintf(cli->out, "%s is deployed", cli_clean(&cli->arena, stack));
	for (size_t i = 0; i < json_array_size(sites); i++)
		cli_put(cli->out,
			arena_printf(&cli->arena, "%s %s", i == 0 ? ":" : ",",
				     text_at(sites, i)));
	fputc('\n', cli->out);
	put_risks(cli, risks, c->before, "\n");
	return CLI_OK;
}

int
project_conclude(struct cli *cli, const struct stack_options *o,
		 const char *stack, const json_t *before)
{
	struct conclusion c = { { cli, poll_risks, "swarm status",
				  .pause_ms = 200 },
				stack,
				before };

	if (!o->detaches)
		return wait_run(&c.wait, WAIT_BY_SIGNAL);
	fputs("With -d, failures are not reported: check \"swarm status\".\n",
	      cli->out);
	return CLI_OK;
}

/* ---- names --------------------------------------------------------------- */

static bool
is_named(struct cli *cli, const char *kind, const char *name)
{
	const bool is_service = str_eq(kind, "services");
	json_auto_t *found = NULL;
	struct err ignored;
	const char *own;

	(void)cli_get(cli,
		      arena_printf(&cli->arena, "/%s/%s%s", kind,
				   cli_escape(cli, name),
				   is_service ? "" : "/json"),
		      &found, &ignored); /* or it has no name */
	own = tree_str(found, is_service ? "Spec.Name" : "Name");
	return str_eq(own + (*own == '/'), name);
}

/* Returns "shop_web" if "web" can only mean that; or NULL. */
static const char *
whole_name(struct cli *cli, const char *given)
{
	const char *stack, *whole;
	struct err ignored;

	if (*given == '\0' || cli->connect != NULL ||
	    stack_name(cli, &(struct parsed){ 0 }, &stack, &ignored) < 0)
		return NULL;
	whole = arena_printf(&cli->arena, "%s_%s", stack, given);
	return is_named(cli, "services", whole) &&
			       !is_named(cli, "services", given) &&
			       !is_named(cli, "containers", given)
		       ? whole
		       : NULL;
}

static void
complete_places(struct cli *cli, const struct strings *args)
{
	for (uint32_t i = 0; i < args->count; i++) {
		const size_t len = strcspn(args->v[i], ":/");
		const char *whole =
			args->v[i][len] == ':'
				? whole_name(cli,
					     arena_strndup(&cli->arena,
							   args->v[i], len))
				: NULL;

		if (whole != NULL)
			args->v[i] = arena_printf(&cli->arena, "%s%s", whole,
						  args->v[i] + len);
	}
}

/* Returns the name of the volume with an alias such as "shop:./data"; see
 * core/manager/homes/alias.h. A path that has no volume is a directory. */
static const char *
volume_meant(struct cli *cli, const char *given)
{
	const size_t len = strcspn(given, ":/");
	struct arena *a = &cli->arena;
	json_auto_t *all = NULL;
	const json_t *first;
	const char *tail;
	struct err ignored;

	if (given[len] != ':' ||
	    cli_get(cli,
		    cli_path(cli, "/swarm/volumes",
			     &(struct params){ .name = given }),
		    &all, &ignored) < 0)
		return given;
	first = json_array_get(tree_get(all, "Volumes"), 0)
			?: json_array_get(tree_get(all, "Former"), 0);
	if (first != NULL)
		return arena_strdup(a, tree_str(first, "Name"));
	if (!str_starts(given + len, ":./"))
		return given;
	tail = path_clean(given + len + strlen(":."), a);
	return path_volume_name(arena_strndup(a, given, len),
				str_eq(tail, "/") ? "" : tail, PATH_FOLDER, a);
}

int
project_complete_name(struct cli *cli, const struct parsed *p)
{
	const char *key = arena_printf(&cli->arena, ",%s,", p->command->path);
	const bool is_of_stack = strstr(",restart,start,stop,", key) != NULL;
	const char *whole = NULL,
		   *given = p->args.count > 0 ? p->args.v[0] : "";

	if (str_eq(p->command->path, "cp"))
		complete_places(cli, &p->args);
	if (strstr(str_or(p->command->usage, ""), "VOLUME") != NULL)
		for (uint32_t i = 0; i < p->args.count; i++)
			p->args.v[i] = volume_meant(cli, p->args.v[i]);
	if (is_of_stack ||
	    strstr(",exec,logs,service logs,service ps,", key) != NULL)
		whole = whole_name(cli, given);
	if (whole == NULL)
		return CLI_OK;
	if (is_of_stack)
		return cli_fail(cli,
				"%s is a service, not a container: use \"swarm "
				"compose %s %s\"",
				given, p->command->path, given);
	p->args.v[0] = whole;
	return CLI_OK;
}

/* ---- commands ------------------------------------------------------------ */

static int
cmd_up(struct cli *cli, const struct parsed *p)
{
	struct stack_options o = stack_options_of(p);
	struct err e;

	for (uint32_t i = 0; i < p->args.count; i++) {
		struct strings names;

		if (stack_only_check(p->args.v[i], &e) < 0 ||
		    text_to_fields(p->args.v[i], &cli->arena, &names, &e) < 0)
			return cli_fail_err(cli, &e);
		for (uint32_t k = 0; k < names.count; k++)
			*array_push(&o.only, &cli->arena) = names.v[k];
	}
	o.named = o.only;
	o.name = flag_text(p, "project-name");
	stack_options_read_files(&o, p, "file", &cli->arena);
	stack_options_read_images(&o, p);
	stack_options_read_build(&o, p);
	stack_options_read_docker(&o, p);
	stack_options_read_wait(&o, p);
	o.detaches &= !flag_bool(p, "wait");
	o.dry_run = flag_bool(p, "dry-run");
	o.prunes = flag_bool(p, "remove-orphans");
	return stack_deploy(cli, &o);
}

int
project_find(struct cli *cli, const struct parsed *p, const char **ret,
	     struct err *e)
{
	const char *name = flag_text(p, "project-name");
	const int r = stack_name(
		cli, &(struct parsed){ .args = { &name, name != NULL } }, ret,
		e);

	return r == -ENOENT ? err_set(e, r,
				      "this directory has no compose file: "
				      "specify the stack with -p")
			    : r;
}

static int
cmd_down(struct cli *cli, const struct parsed *p)
{
	const char *stack;
	struct err e;

	if (project_find(cli, p, &stack, &e) < 0 ||
	    (!flag_given(p, "project-name") &&
	     stack_check_folder(cli, p, &e) < 0))
		return cli_fail_err(cli, &e);
	return stack_take_down(cli, stack);
}

#define PROJECT_NAME                                                           \
	TYPED("project-name", 'p', FLAG_STRING, "name",                        \
	      "The stack (default that of the compose file)", NULL)

static const struct flag up_flags[] = {
	ACCEPT,
	PROJECT_FLAGS,
	BUILD_FLAGS,
	COMPOSE_FILES("file", 'f'),
	DOCKER_FLAGS,
	PROJECT_NAME,
	PRUNE_FLAG("remove-orphans"),
	REGISTRY_AUTH_FLAG,
	RESOLVE_FLAG,
	SHOW_VALUES,
	WAIT_FLAGS,
	FLAG("wait", 0, FLAG_BOOL,
	     "Wait until the services are running, even with -d"),
	FLAG("yes", 'y', FLAG_BOOL,
	     "Accept all risks without prompting, such as data that is left "
	     "behind"),
};

const struct command project_commands[] = {
	{ "up", NULL, "[OPTIONS] [SERVICE...]",
	  "Deploy the project, and show what a failure would lose",
	  "swarm up --build", FLAG_ARRAY(up_flags), 0, ARGS_MANY, 0, cmd_up },
	{ "status", NULL, "[OPTIONS] [STACK]",
	  "Show whether applications work, their risks, and all problems",
	  "swarm status shop",
	  FLAGS(FLAG("format", 0, FLAG_STRING,
		     "Print only a stack's risks or, outside of a project, the "
		     "list, as json or with a Go template"),
		PROJECT_NAME),
	  0, 1, 0, cmd_status },
	{ "down", NULL, "[OPTIONS]",
	  "Remove the project's services, and keep its data", "swarm down",
	  FLAGS(ACCEPT, PROJECT_NAME), 0, 0, 0, cmd_down },
	{ 0 },
};
