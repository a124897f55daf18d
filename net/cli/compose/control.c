/* control.c - swarm compose start, stop, restart, kill, pause and unpause. */
#include <errno.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/compose/renew.h"
#include "net/cli/compose/replica.h"

static int
open_for_change(struct verb *v, struct cli *cli, const struct parsed *p)
{
	const int r = verb_open(v, cli, p, p->args) ?: verb_check_project(v);

	if (r == 0)
		verb_show_progress(v);
	return r;
}

static bool
has_replicas(const struct verb *v)
{
	for (uint32_t i = 0; i < v->present.count; i++) {
		const struct service_spec *s = verb_spec(v, v->present.v[i]);

		if (s->mode.replicated == NULL ||
		    s->mode.replicated->replicas.v > 0)
			return true;
	}
	return false;
}

static int
cmd_start(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct strings names, stopped = { 0 }, replaced;

	if (open_for_change(&v, cli, p) < 0)
		return verb_fail(&v);
	names = verb_targets(&v);
	if (v.present.count == 0 ||
	    (verb_without(&v, &v.named, &names).count > 0 && !has_replicas(&v)))
		return cli_fail(cli, "there is no container to start: run "
				     "\"swarm compose up -d\"");
	/* As in Compose, this is no error while the project has containers. */
	for (uint32_t i = 0; i < v.named.count; i++)
		if (!strings_has(&names, v.named.v[i]))
			fprintf(cli->err,
				"%s has no container to start; to create it: "
				"swarm compose up -d %s\n",
				v.named.v[i], v.named.v[i]);
	for (uint32_t i = 0; i < v.present.count; i++)
		if (v.files.in.project->deployed.v[i].stopped_at != 0 &&
		    strings_has(&names, v.present.v[i]))
			strings_add(&stopped, &cli->arena, v.present.v[i]);
	if (renew_files(&v, &stopped, &replaced) != CLI_OK)
		return CLI_FAILED;
	v.options.reruns = v.named.count > 0;
	return verb_control(&v, VERB_START, &names)
		       ?: replicas_check_unpaused(&v, &names);
}

static int
cmd_stop(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct strings names;

	if (open_for_change(&v, cli, p) < 0)
		return verb_fail(&v);
	names = verb_targets(&v);
	return verb_control(&v, VERB_STOP, &names);
}

/* ---- restart ------------------------------------------------------------- */

static bool
is_job(const struct verb *v, const char *name)
{
	const struct service_spec *s = verb_spec(v, name);

	return s != NULL &&
	       (s->mode.replicated_job != NULL || s->mode.global_job != NULL);
}

/* A job, or a service that has completed, runs again only if it is named. */
static int
restart(struct verb *v, const struct strings *names)
{
	struct strings others = { 0 }, named;
	int rc = CLI_OK;

	for (uint32_t i = 0; rc == CLI_OK && i < names->count; i++) {
		const struct strings one = { &names->v[i], 1 };
		struct parsed *q;

		if (!is_job(v, one.v[0]))
			strings_add(&others, &v->cli->arena, one.v[0]);
		if (!is_job(v, one.v[0]) || !strings_has(&v->named, one.v[0]) ||
		    verb_pretends(v, "run", &one))
			continue;
		q = command_derive(v->p, "service run", &v->cli->arena);
		strings_add(&q->args, &v->cli->arena,
			    verb_whole_name(v, one.v[0]));
		rc = q->command->run(v->cli, q);
	}
	named = verb_among(v, &others, &v->named);
	others = verb_without(v, &others, &named);
	v->options.reruns = true;
	rc = rc ?: verb_control(v, VERB_RESTART, &named);
	v->options.reruns = false;
	return rc ?: verb_control(v, VERB_RESTART, &others);
}

/* Returns the services that wait for none of the others. If they form a cycle,
 * returns all of them. */
static struct strings
first_to_restart(const struct verb *v, const struct strings *all)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		const struct strings needs =
			verb_needs(v, all->v[i], EDGE_RESTART);

		if (verb_among(v, &needs, all).count == 0)
			strings_add(&ret, &v->cli->arena, all->v[i]);
	}
	return ret.count > 0 ? ret : *all;
}

static int
cmd_restart(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct strings left, replaced;
	int rc;

	if (open_for_change(&v, cli, p) < 0)
		return verb_fail(&v);
	left = verb_targets(&v);
	if (!flag_bool(p, "no-deps"))
		left = verb_with_dependents(&v, left, EDGE_RESTART);
	left = verb_among(&v, &left, &v.present);
	rc = renew_files(&v, &left, &replaced);
	left = verb_without(&v, &left, &replaced);
	while (rc == CLI_OK && left.count > 0) {
		const struct strings first = first_to_restart(&v, &left);

		rc = restart(&v, &first);
		left = verb_without(&v, &left, &first);
	}
	return rc;
}

/* ---- requests to each container ------------------------------------------ */

static int
send_to_each(struct verb *v, const struct strings *names, const char *what,
	     const struct params *params)
{
	owned(replicas_fini) struct replicas all = { 0 };
	struct arena *a = &v->cli->arena;
	int rc = CLI_OK;

	if (names->count == 0 || verb_pretends(v, what, names))
		return CLI_OK;
	if (replicas_ask(v, names, &all) < 0)
		return verb_fail(v);
	for (uint32_t i = 0; i < all.count; i++) {
		owned(buf_fini) struct buf body = { 0 };
		const struct replica *r = &all.v[i];

		if (!replica_runs(r) ||
		    (r->is_one_off && !str_eq(what, "kill")))
			continue;
		if (cli_ask(v->cli, "POST",
			    cli_path(v->cli,
				     replica_path(v, r,
						  arena_printf(a, "/%s", what)),
				     params),
			    NULL, &body, &v->e) < 0)
			rc = verb_fail(v);
		else
			cli_put(v->cli->out,
				arena_printf(a, "Container %s: %s\n", r->name,
					     what));
	}
	return rc;
}

static int
cmd_pause(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct strings names;

	if (open_for_change(&v, cli, p) < 0)
		return verb_fail(&v);
	names = verb_targets(&v);
	return send_to_each(&v, &names, p->command->path + sizeof("compose"),
			    NULL);
}

/* Otherwise the cluster would take the exits for crashes, and restart the
 * containers. */
static int
kill_for_good(struct verb *v, const struct strings *names)
{
	owned(replicas_fini) struct replicas all = { 0 };
	struct stack_options o;
	struct err ignored;
	int rc;

	if (names->count == 0 || verb_pretends(v, "kill", names))
		return CLI_OK;
	if (replicas_ask(v, names, &all) < 0)
		return verb_fail(v);
	v->options.stop_timeout = (struct opt_i64){ true, 0 };
	o = v->options;
	o.name = v->name;
	o.detaches = true;
	rc = stack_control(v->cli, &o, VERB_STOP, names);
	/* A container may wait for others, or have a longer timeout from an
	 * earlier stop. The stop ends those that this request does not. */
	for (uint32_t i = 0; rc == CLI_OK && i < all.count; i++) {
		owned(buf_fini) struct buf body = { 0 };

		if (replica_runs(&all.v[i]))
			(void)cli_ask(v->cli, "POST",
				      replica_path(v, &all.v[i], "/kill"), NULL,
				      &body, &ignored);
	}
	return rc ?: verb_control(v, VERB_STOP, names);
}

static int
cmd_kill(struct cli *cli, const struct parsed *p)
{
	const char *kill_names[] = { "sigkill", "kill", "9" };
	owned(verb_fini) struct verb v = { 0 };
	struct strings names;

	if (open_for_change(&v, cli, p) < 0)
		return verb_fail(&v);
	names = verb_targets(&v);
	for (uint32_t i = 0;
	     flag_bool(p, "remove-orphans") && i < v.orphans.count; i++)
		strings_add(&names, &cli->arena, v.orphans.v[i]);
	if (strings_has(&(struct strings){ kill_names, ARRAY_LEN(kill_names) },
			text_lower(flag_str(p, "signal"), &cli->arena)))
		return kill_for_good(&v, &names);
	renew_warn_of_uploads(&v, &names); /* the signal may ask for a reload */
	return send_to_each(
		&v, &names, "kill",
		&(struct params){ .signal = flag_str(p, "signal") });
}

const struct command compose_control_commands[] = {
	{ "compose start", NULL, "[OPTIONS] [SERVICE...]",
	  "Start stopped services, and wait until they are ready",
	  "swarm compose start web",
	  FLAGS(ACCEPT,
		FLAG("wait", 0, FLAG_BOOL,
		     "Wait until the services are ready (always enabled)"),
		WAIT_SECONDS),
	  0, ARGS_MANY, 0, cmd_start },
	{ "compose stop", NULL, "[OPTIONS] [SERVICE...]",
	  "Stop services, and keep their settings and data",
	  "swarm compose stop worker", FLAGS(ACCEPT, STOP_SECONDS), 0,
	  ARGS_MANY, 0, cmd_stop },
	{ "compose restart", NULL, "[OPTIONS] [SERVICE...]",
	  "Restart services with their deployed settings",
	  "swarm compose restart web",
	  FLAGS(ACCEPT, STOP_SECONDS,
		FLAG("no-deps", 0, FLAG_BOOL,
		     "Do not restart the services that depend on these with "
		     "restart: true")),
	  0, ARGS_MANY, 0, cmd_restart },
	{ "compose kill", NULL, "[OPTIONS] [SERVICE...]",
	  "Send a signal to containers; SIGKILL also stops the services",
	  "swarm compose kill -s HUP web",
	  FLAGS(ACCEPT,
		FLAG("remove-orphans", 0, FLAG_BOOL,
		     "Include services that are no longer in the compose "
		     "files"),
		PRESET("signal", 's', FLAG_STRING, "SIGKILL",
		       "Name or number of the signal")),
	  0, ARGS_MANY, 0, cmd_kill },
	{ "compose pause", NULL, "[SERVICE...]",
	  "Pause the services' processes", "swarm compose pause worker",
	  NO_FLAGS, 0, ARGS_MANY, 0, cmd_pause },
	{ "compose unpause", NULL, "[SERVICE...]", "Resume paused processes",
	  "swarm compose unpause worker", NO_FLAGS, 0, ARGS_MANY, 0,
	  cmd_pause },
	{ 0 },
};
