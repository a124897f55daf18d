/* run.c - swarm compose run: a command in a new container, with the settings
 * that the files give its service now. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/path.h"
#include "core/model/image/load.h"
#include "core/model/short_mount.h"
#include "core/model/text.h"
#include "core/protocol/one_off.h"
#include "net/cli/compose/replica.h"
#include "net/cli/compose/up.h"
#include "net/cli/service/edit.h"
#include "net/cli/service/text.h"

static void
append(struct doc *service, const char *key, struct doc member, struct arena *a)
{
	const struct doc *was = doc_get(service, key);
	struct doc list = { DOC_LIST, .key = key, .file = service->file,
			    .line = service->line };

	member.file = service->file;
	member.line = service->line;
	for (uint32_t i = 0; was != NULL && i < was->count; i++)
		*array_push(&list, a) = was->v[i];
	*array_push(&list, a) = member;
	doc_put(service, &list, a);
}

/* A relative path begins in the current directory, not in the project's. */
static struct doc
volume_of(const struct compose_input *in, const char *text, struct arena *a)
{
	const size_t len = strcspn(text, ":");
	struct doc ret = { DOC_STRING, .text = text };

	if (*text == '.' && text[len] == ':')
		ret.text = arena_printf(
			a, "%s%s",
			compose_path(in->folder, in->home,
				     arena_strndup(a, text, len), a),
			text + len);
	return ret;
}

static int
edit_service(struct up *u, struct doc *service, struct arena *a)
{
	static const char *const lists[][2] = { { "cap-add", "cap_add" },
						{ "cap-drop", "cap_drop" } };
	const struct strings *volumes = flag_list(u->v.p, "volume");

	for (uint32_t i = 0; i < volumes->count; i++)
		append(service, "volumes",
		       volume_of(&u->v.files.in, volumes->v[i], a), a);
	for (size_t k = 0; k < ARRAY_LEN(lists); k++) {
		const struct strings *all = flag_list(u->v.p, lists[k][0]);

		for (uint32_t i = 0; i < all->count; i++)
			append(service, lists[k][1],
			       (struct doc){ DOC_STRING, .text = all->v[i] },
			       a);
	}
	return 0;
}

static int
start_dependencies(struct up *u)
{
	struct verb *v = &u->v;
	int rc = CLI_OK;

	v->options.has_summary = false;
	u->chosen = verb_without(v, &u->chosen, &v->named);
	if (flag_bool(v->p, "remove-orphans"))
		rc = down_services(v, &v->orphans);
	if (rc == CLI_OK && u->chosen.count > 0)
		rc = up_deploy(u);
	return rc;
}

/* A variable that this computer does not have keeps the service's value. */
static struct strings
with_values(const struct strings *env, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < env->count; i++)
		if (strchr(env->v[i], '=') != NULL)
			*array_push(&ret, a) = env->v[i];
	return ret;
}

static int
read_ports(struct verb *v, const struct service_spec *s, struct arena *a,
	   struct one_off_options *ret)
{
	const struct strings *given = flag_list(v->p, "publish");

	if (flag_bool(v->p, "service-ports") && s->endpoint != NULL) {
		ret->ports.v = s->endpoint->ports.v;
		ret->ports.count = s->endpoint->ports.count;
	}
	for (uint32_t i = 0; i < given->count; i++) {
		struct ports ports;

		if (text_to_short_ports(given->v[i], a, &ports, &v->e) < 0)
			return err_wrap(&v->e, -EINVAL, "--publish %s",
					given->v[i]);
		for (uint32_t k = 0; k < ports.count; k++)
			*array_push(&ret->ports, a) = ports.v[k];
	}
	return 0;
}

static int
read_options(struct verb *v, struct stack_service s, struct arena *a,
	     struct one_off_options *ret)
{
	*ret = (struct one_off_options){
		edit_pairs(flag_list(v->p, "label"), a),
		.uses_aliases = flag_bool(v->p, "use-aliases"),
		.is_transient =
			flag_bool(v->p, "rm") && flag_bool(v->p, "detach"),
	};
	return read_ports(v, &s.spec, a, ret);
}

/* Returns NULL unless this computer is a node. */
static const char *
own_node(struct verb *v, struct arena *a)
{
	json_auto_t *info = NULL;
	struct err ignored;

	if (!verb_is_on_node(v) ||
	    cli_get(v->cli, "/info", &info, &ignored) < 0)
		return NULL;
	return arena_strdup(a, tree_str(info, "Swarm.NodeID"));
}

/* Returns whether the service has volumes, and only ever ran on other nodes. */
static bool
has_data_elsewhere(struct verb *v, const struct container_spec *c,
		   const char *node_id)
{
	owned(replicas_fini) struct replicas all = { 0 };
	bool has_volume = false, is_elsewhere = false;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		has_volume |= c->mounts.v[i].type == MOUNT_VOLUME &&
			      !str_empty(c->mounts.v[i].source);
	(void)replicas_ask(v, &v->named, &all); /* or the scheduler decides */
	for (uint32_t i = 0; i < all.count; i++) {
		const char *at = tree_str(all.v[i].task, "NodeID");

		if (all.v[i].is_one_off || str_empty(at))
			continue;
		if (str_eq(at, node_id))
			return false;
		is_elsewhere = true;
	}
	return has_volume && is_elsewhere;
}

/* The user expects to find on this computer what the command writes to a path
 * of --volume, such as a dump. */
static int
place_output(struct verb *v, const char *text, struct task_spec *t,
	     struct arena *a)
{
	const char *node_id;
	struct err ignored;
	struct mount given;

	if (short_mount_read(volume_of(&v->files.in, text, a).text, a, &given,
			     &ignored) < 0 ||
	    given.type != MOUNT_BIND || given.read_only)
		return 0;
	node_id = own_node(v, a);
	for (uint32_t i = 0; node_id != NULL && i < t->container->mounts.count;
	     i++) {
		if (!str_eq(t->container->mounts.v[i].source, given.source))
			continue;
		if (has_data_elsewhere(v, t->container, node_id))
			return err_set(&v->e, -EXDEV,
				       "the volumes of %s are on another node, "
				       "so it cannot mount %s from this one: "
				       "use standard input or output instead",
				       v->named.v[0], given.source);
		strings_add(&task_placement(t, a)->constraints, a,
			    arena_printf(a, "node.id==%s", node_id));
		return 0;
	}
	cli_put(v->cli->err,
		arena_printf(
			a,
			"WARNING: files written to %s stay in the cluster, "
			"and do not appear in %s on this computer; "
			"redirect the command's output instead\n",
			given.target, given.source));
	return 0;
}

/* A one-off task has only the login that its service has stored. The nodes get
 * any other private image from the manager. */
static int
fetch_private_image(struct verb *v, const struct stack_service *s)
{
	const char *image = spec_image(&s->spec);
	struct parsed *q = command_derive(v->p, "image pull", &v->cli->arena);

	if (str_eq(spec_image(verb_spec(v, v->named.v[0])), image) ||
	    !stack_needs_login(v->cli, s))
		return CLI_OK;
	strings_add(&q->args, &v->cli->arena, image);
	return q->command->run(v->cli, q);
}

static int
run(struct up *u, struct arena *a)
{
	struct verb *v = &u->v;
	struct parsed *q = verb_forward(
		v, "stack run",
		"detach,entrypoint,interactive,no-tty,rm,user,workdir");
	const struct strings *volumes = flag_list(v->p, "volume");
	struct stack_service *s;
	struct one_off_options options;
	struct stack_files f;
	struct strings env = { 0 };

	u->chosen = v->named;
	u->edit_service = edit_service;
	up_select(u);
	v->options.only = v->named; /* also if there is no other service */
	v->options.keeps_absent = true;
	if (env_read(flag_list(v->p, "env-from-file"), flag_list(v->p, "env"),
		     a, &env, &v->e) < 0 ||
	    stack_read(v->cli, &v->options, a, &f, &v->e) < 0 ||
	    stack_prepare_images(v->cli, true, &f, a, &v->e) < 0)
		return verb_fail(v);
	s = (struct stack_service *)stack_service_in(&f.stack, v->named.v[0]);
	for (uint32_t i = 0; i < volumes->count; i++)
		if (place_output(v, volumes->v[i], &s->spec.task, a) < 0)
			return verb_fail(v);
	if (read_options(v, *s, a, &options) < 0)
		return verb_fail(v);
	if (fetch_private_image(v, s) != CLI_OK)
		return CLI_FAILED;
	q->args = v->p->args;
	flag_put(q, "env", with_values(&env, a));
	verb_set(v, q, "stack", v->name);
	verb_set(v, q, "quiet", "true");
	if (flag_given(v->p, "project-archive"))
		verb_set(v, q, "archive", flag_str(v->p, "project-archive"));
	verb_show_output(v);
	return stack_run(
		v->cli, q,
		&(struct stack_run_from){
			&f, str_or(flag_str(v->p, "name"), NULL), &options });
}

static int
cmd_run(struct cli *cli, const struct parsed *p)
{
	owned(arena_wipe) struct arena a = { 0 };
	owned(up_fini) struct up u = { 0 };
	int rc;

	if (flag_bool(p, "service-ports") && flag_given(p, "publish"))
		return cli_fail(
			cli, "--service-ports and --publish are incompatible");
	if (up_begin(&u, cli, p, (struct strings){ p->args.v, 1 }) < 0)
		return verb_fail(&u.v);
	verb_show_progress(&u.v);
	rc = start_dependencies(&u);
	if (rc != CLI_OK || verb_pretends(&u.v, "run a command in", &u.v.named))
		return rc;
	return run(&u, &a);
}

static const struct flag run_flags[] = {
	ACCEPT,
	BUILD_FIRST,
	FLAG("cap-add", 0, FLAG_LIST, "Grant this capability"),
	FLAG("cap-drop", 0, FLAG_LIST, "Drop this capability"),
	FLAG("detach", 'd', FLAG_BOOL,
	     "Print the container's name and return, instead of showing its "
	     "output"),
	TYPED("entrypoint", 0, FLAG_STRING, NULL, HELP_ENTRYPOINT, words_check),
	TYPED("env-from-file", 0, FLAG_LIST, "file", HELP_ENV_FILE, NULL),
	KEEP_VARIABLE,
	TYPED("label", 'l', FLAG_LIST, NULL, "Set the label KEY=VALUE",
	      label_check),
	FLAG("name", 0, FLAG_STRING,
	     "Name of the container, also in DNS (default a generated one)"),
	NO_DEPS,
	TYPED("publish", 'p', FLAG_LIST, "port",
	      "Open a port on the container's node: "
	      "[IP:]PUBLISHED:TARGET[/udp]",
	      NULL),
	PULL_POLICY,
	FLAG("quiet", 'q', FLAG_BOOL,
	     "Show no progress of builds and dependencies"),
	QUIET_BUILD,
	QUIET_PULL,
	REMOVE_ORPHANS,
	FLAG("rm", 0, FLAG_BOOL,
	     "Delete the container and its log when it exits (default after a "
	     "day)"),
	FLAG("service-ports", 'P', FLAG_BOOL,
	     "Open the service's ports on the container's node"),
	FLAG("use-aliases", 0, FLAG_BOOL,
	     "Give the container the DNS names of its service, which must not "
	     "be deployed"),
	FLAG("volume", 'v', FLAG_LIST,
	     "Also mount SOURCE:TARGET[:ro], written as in the compose file"),
	COMMAND_FLAGS,
};

const struct command compose_run_commands[] = {
	{ "compose run", NULL, "[OPTIONS] SERVICE [COMMAND] [ARG...]",
	  "Run a command in a new container of a service",
	  "swarm compose run --rm web rails db:migrate", FLAG_ARRAY(run_flags),
	  1, ARGS_MANY, COMMAND_FLAGS_FIRST, cmd_run },
	{ 0 },
};
