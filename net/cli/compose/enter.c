/* enter.c - swarm compose exec, attach and cp: the verbs that reach into a
 * container. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/compose/replica.h"
#include "net/cli/service/text.h"

/* Returns the arguments of a command for containers, with the chosen one as the
 * first; or NULL with v->e set. */
static struct parsed *
derive_for_replica(struct verb *v, struct cli *cli, const struct parsed *p,
		   const char *path, const char *flags)
{
	owned(replicas_fini) struct replicas all = { 0 };
	const struct strings named = { p->args.v, 1 };
	const struct replica *r;
	struct parsed *q;

	if (verb_open(v, cli, p, named) < 0 ||
	    replicas_ask(v, &named, &all) < 0)
		return NULL;
	r = replicas_choose(v, &all, named.v[0]);
	if (r == NULL)
		return NULL;
	q = verb_forward(v, path, flags);
	q->args = strings_copy(&p->args, &cli->arena);
	q->args.v[0] = arena_strdup(&cli->arena, r->id);
	return q;
}

static int
cmd_exec(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	const struct parsed *q = derive_for_replica(
		&v, cli, p, "exec", "detach,env,privileged,user,workdir");
	const bool has_terminal = flag_given(p, "no-tty")
					  ? !flag_bool(p, "no-tty")
					  : cli->in_tty && cli->out_tty &&
						    !flag_bool(p, "detach");

	if (q == NULL)
		return verb_fail(&v);
	if (verb_pretends(&v, "run a command in", &v.named))
		return CLI_OK;
	verb_set(&v, q, "interactive",
		 flag_bool(p, "interactive") ? "true" : "false");
	verb_set(&v, q, "tty", has_terminal ? "true" : "false");
	return q->command->run(cli, q);
}

static int
cmd_attach(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	const struct parsed *q = derive_for_replica(
		&v, cli, p, "attach", "detach-keys,no-stdin,sig-proxy");

	if (q == NULL)
		return verb_fail(&v);
	return verb_pretends(&v, "attach to", &v.named)
		       ? CLI_OK
		       : q->command->run(cli, q);
}

/* ---- cp ------------------------------------------------------------------ */

/* Returns the length of the service's name in "web:/etc", or 0. */
static size_t
service_len(const char *arg)
{
	const size_t len = strcspn(arg, ":");

	return arg[0] == '/' || arg[0] == '.' || arg[len] == '\0' ? 0 : len;
}

static int
copy(struct verb *v, const struct replica *r, uint32_t side)
{
	struct parsed *q = verb_forward(v, "cp", "archive,follow-link");
	const char *arg = v->p->args.v[side];

	q->args = strings_copy(&v->p->args, &v->cli->arena);
	q->args.v[side] = arena_printf(&v->cli->arena, "%s%s", r->id,
				       arg + service_len(arg));
	return q->command->run(v->cli, q);
}

/* Copies from one replica, or into all of them. */
static int
copy_each(struct verb *v, const struct replicas *all, uint32_t side)
{
	const uint64_t index = flag_u64(v->p, "index");
	const bool is_stream = str_eq(v->p->args.v[0], "-");
	struct replicas chosen = { 0 };
	int rc = CLI_OK;

	for (uint32_t i = 0; i < all->count; i++)
		if (*all->v[i].id != '\0' &&
		    (!all->v[i].is_one_off || flag_bool(v->p, "all")) &&
		    (index == 0 || index == all->v[i].number))
			*array_push(&chosen, &v->cli->arena) = all->v[i];
	if (chosen.count == 0)
		return cli_fail(v->cli, "no container found for service \"%s\"",
				v->named.v[0]);
	if (is_stream && chosen.count > 1)
		return cli_fail(v->cli, "standard input can be copied to only "
					"one replica: choose it with --index");
	for (uint32_t i = 0; rc == CLI_OK && i < (side == 0 ? 1 : chosen.count);
	     i++)
		rc = copy(v, &chosen.v[i], side);
	return rc;
}

static int
cmd_cp(struct cli *cli, const struct parsed *p)
{
	const uint32_t side = service_len(p->args.v[0]) > 0 ? 0 : 1;
	const size_t len = service_len(p->args.v[side]);
	const char *service = arena_strndup(&cli->arena, p->args.v[side], len);
	owned(replicas_fini) struct replicas all = { 0 };
	owned(verb_fini) struct verb v = { 0 };

	if (len == 0 || service_len(p->args.v[1 - side]) > 0)
		return cli_fail(cli, "exactly one of the two paths must begin "
				     "with SERVICE:");
	if (verb_open(&v, cli, p, (struct strings){ &service, 1 }) < 0 ||
	    replicas_ask(&v, &v.named, &all) < 0)
		return verb_fail(&v);
	if (verb_pretends(&v, side == 0 ? "copy from" : "copy to", &v.named))
		return CLI_OK;
	return copy_each(&v, &all, side);
}

const struct command compose_enter_commands[] = {
	{ "compose exec", NULL, "[OPTIONS] SERVICE COMMAND [ARG...]",
	  "Run a command in a running container of a service",
	  "swarm compose exec web sh",
	  FLAGS(DETACH("the command finishes"), REPLICA_INDEX,
		FLAG("privileged", 0, FLAG_BOOL,
		     "Grant the process all capabilities"),
		COMMAND_FLAGS),
	  2, ARGS_MANY, COMMAND_FLAGS_FIRST, cmd_exec },
	{ "compose attach", NULL, "[OPTIONS] SERVICE",
	  "Connect your terminal to the main process of a service",
	  "swarm compose attach --no-stdin web",
	  FLAGS(DETACH_KEYS, REPLICA_INDEX,
		FLAG("no-stdin", 0, FLAG_BOOL,
		     "Only show the output, and pass no input"),
		PRESET("sig-proxy", 0, FLAG_BOOL, "true",
		       "Pass signals such as Ctrl-C to the container")),
	  1, 1, 0, cmd_attach },
	{ "compose cp", NULL, "[OPTIONS] [SERVICE:]SOURCE|- [SERVICE:]TARGET|-",
	  "Copy files into or out of a service's containers",
	  "swarm compose cp web:/etc/hosts .",
	  FLAGS(FLAG("all", 0, FLAG_BOOL,
		     "Include one-off containers created by run"),
		FLAG("archive", 'a', FLAG_BOOL,
		     "When copying in, make the container's user own the "
		     "files; when copying out as root, preserve their owners"),
		FLAG("follow-link", 'L', FLAG_BOOL,
		     "If the source is a symbolic link, copy its target"),
		FLAG("index", 0, FLAG_U64,
		     "Number of the replica (default the first one when "
		     "copying out, all when copying in)")),
	  2, 2, 0, cmd_cp },
	{ 0 },
};
