/* down.c - swarm compose down and rm; see also up.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "net/cli/compose/replica.h"
#include "net/cli/compose/up.h"
#include "net/cli/compose/volumes.h"
#include "net/cli/wait.h"

/* The nodes delete a removed service's containers a moment after their end. */
#define RELEASE_NS (30 * NS_PER_S)

/* ---- services ------------------------------------------------------------ */

static int
remove_each(struct verb *v, const struct strings *names)
{
	const struct service_list *all = &v->files.in.project->deployed;
	struct arena *a = &v->cli->arena;

	for (uint32_t i = 0; i < all->count; i++) {
		owned(buf_fini) struct buf body = { 0 };
		const struct service *s = &all->v[i];

		if (!strings_has(names, v->present.v[i]))
			continue;
		cli_put(v->cli->out,
			arena_printf(a, "Removing service %s\n", s->spec.name));
		if (cli_ask(v->cli, "DELETE",
			    arena_printf(a, "/services/%s", s->head.id), NULL,
			    &body, &v->e) < 0)
			return verb_fail(v);
	}
	return CLI_OK;
}

static bool
is_preview_or_down(const struct verb *v)
{
	const struct service_list *all = &v->files.in.project->deployed;

	return all->count == 0 ||
	       kvs_get(&all->v[0].spec.labels, LABEL_PREVIEW) != NULL;
}

/* A deployer could not create them again, except in a preview. */
static bool
may_remove(struct verb *v)
{
	return is_preview_or_down(v) || !verb_is_deployer(v);
}

static int
stop_instead(struct verb *v, const struct strings *all)
{
	fputs("A deployer may not remove services, so they are only stopped. "
	      "For new containers, use: swarm compose up -d --force-recreate\n",
	      v->cli->err);
	return verb_control(v, VERB_STOP, all);
}

int
down_services(struct verb *v, const struct strings *all)
{
	if (all->count == 0 || verb_pretends(v, "remove", all))
		return CLI_OK;
	if (verb_is_deployer(v))
		return stop_instead(v, all);
	return verb_control(v, VERB_STOP, all) ?: remove_each(v, all);
}

int
down_project(struct verb *v)
{
	if (verb_pretends(v, "remove", &v->present))
		return CLI_OK;
	if (!may_remove(v))
		return stop_instead(v, &v->present);
	if (v->options.stop_timeout.set &&
	    verb_control(v, VERB_STOP, &v->present) != CLI_OK)
		return CLI_FAILED;
	return stack_take_down(v->cli, v->name);
}

/* ---- volumes ------------------------------------------------------------- */

int
down_check_role(struct verb *v, const char *flag)
{
	if (!flag_bool(v->p, flag) || !verb_is_deployer(v))
		return 0;
	return err_set(&v->e, -EACCES,
		       "--%s: a deployer may not delete volumes; ask an admin, "
		       "or for a preview use \"swarm stack rm --volumes\"",
		       flag);
}

struct release {
	struct wait wait;
	const char *path;
};

static int
poll_release(struct wait *w, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	const int r = cli_ask(w->cli, "DELETE",
			      container_of(w, struct release, wait)->path, NULL,
			      &body, e);

	if (r == -EEXIST && !w->is_late)
		return WAIT_RUNNING;
	return r == -ENOENT ? 0 : r < 0 ? r : body.len > 0;
}

static int
delete_volume(struct verb *v, const struct project_volume *x)
{
	struct arena *a = &v->cli->arena;
	struct release w = { { v->cli, poll_release, .timeout_ns = RELEASE_NS,
			       .pause_ms = 200 },
			     cli_path(v->cli, x->path,
				      &(struct params){ .report = true }) };
	int r;

	cli_put(v->is_dry ? v->cli->out : v->cli->err,
		arena_printf(a, "%s volume %s on %s\n",
			     v->is_dry ? "Would delete" : "Deleting", x->name,
			     x->node));
	if (v->is_dry)
		return CLI_OK;
	r = wait_until(&w.wait, &v->e);
	if (r > 0)
		cli_put(v->cli->err,
			arena_printf(a,
				     "It is kept for a day: \"swarm volume "
				     "undelete %s\" restores it\n",
				     x->name));
	return r < 0 ? verb_fail(v) : CLI_OK;
}

static int
delete_volumes(struct verb *v, const struct project_volumes *all,
	       const struct strings *services, bool with_named)
{
	int rc = CLI_OK;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct project_volume *x = &all->v[i];
		const struct strings others =
			verb_without(v, &x->users, services);

		if (x->anonymous_of != NULL
			    ? !strings_has(services, x->anonymous_of)
			    : !with_named || !x->is_declared)
			continue;
		if (others.count > 0)
			cli_put(v->cli->err,
				arena_printf(&v->cli->arena,
					     "Volume %s was kept, because %s "
					     "uses it\n",
					     x->name, others.v[0]));
		else if (delete_volume(v, x) != CLI_OK)
			rc = CLI_FAILED;
	}
	return rc;
}

/* A preview has volumes in place of the project's directories, too. They only
 * hold copies, and would give the next preview of this name outdated data. */
static int
delete_copies(struct verb *v)
{
	struct arena *a = &v->cli->arena;
	const char *path =
		arena_printf(a, "/stacks/%s", cli_escape(v->cli, v->name));
	owned(buf_fini) struct buf body = { 0 };
	struct stack_answer answer = { 0 };
	int r = cli_ask(
		v->cli, "DELETE",
		cli_path(v->cli, path, &(struct params){ .volumes = true }),
		NULL, &body, &v->e);

	r = r ?: stack_read_answer(v->cli, &body, &answer, &v->e);
	for (uint32_t i = 0; i < answer.changes.count; i++)
		cli_put(v->cli->err, arena_printf(a, "Deleting %s %s\n",
						  answer.changes.v[i].type,
						  answer.changes.v[i].name));
	return r < 0 && r != -ENOENT ? verb_fail(v) : CLI_OK;
}

int
down_anonymous_volumes(struct verb *v, const struct strings *services)
{
	struct project_volumes all = { 0 };

	if (project_volumes_ask(v, &all) < 0)
		return verb_fail(v);
	return delete_volumes(v, &all, services, false);
}

struct strings
down_volume_owners(struct verb *v, const struct strings *services)
{
	struct project_volumes all = { 0 };
	struct strings ret = { 0 };

	(void)project_volumes_ask(v, &all); /* the deployment will fail, too */
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].anonymous_of != NULL &&
		    strings_has(services, all.v[i].anonymous_of))
			strings_add(&ret, &v->cli->arena,
				    all.v[i].anonymous_of);
	return ret;
}

/* ---- images -------------------------------------------------------------- */

/* As in Compose, an image that something else uses stays without an error. */
static void
remove_images(struct verb *v, const struct strings *services, bool is_all)
{
	struct arena *a = &v->cli->arena;
	struct strings images = { 0 };

	for (uint32_t i = 0; i < services->count; i++) {
		const struct doc *d = verb_service(v, services->v[i]);

		if (d != NULL && (is_all || doc_get(d, "image") == NULL))
			strings_add(&images, a, verb_image(v, services->v[i]));
	}
	for (uint32_t i = 0; i < images.count; i++) {
		struct release w = {
			{ v->cli, poll_release, .timeout_ns = RELEASE_NS / 10 },
			arena_printf(a, "/images/%s", images.v[i])
		};

		cli_put(v->cli->out,
			arena_printf(a, "%s image %s\n",
				     v->is_dry ? "Would remove" : "Removing",
				     images.v[i]));
		if (!v->is_dry && wait_until(&w.wait, &v->e) < 0)
			(void)verb_fail(v);
	}
}

static int
rmi_check(const char *value, struct err *e)
{
	return str_eq(value, "local") || str_eq(value, "all")
		       ? 0
		       : err_set(e, -EINVAL, "want local or all");
}

/* ---- the verbs ----------------------------------------------------------- */

/* Returns the selected services, including those that are not present. */
static struct strings
choose_services(struct verb *v)
{
	struct strings ret = v->named.count > 0 ? v->named : v->active;
	const bool with_orphans =
		flag_given(v->p, "remove-orphans")
			? flag_bool(v->p, "remove-orphans")
			: verb_switch(v, "COMPOSE_REMOVE_ORPHANS");

	for (uint32_t i = 0; i < v->orphans.count; i++)
		if (with_orphans)
			strings_add(&ret, &v->cli->arena, v->orphans.v[i]);
		else if (v->named.count == 0 &&
			 !verb_switch(v, "COMPOSE_IGNORE_ORPHANS"))
			cli_put(v->cli->err,
				arena_printf(
					&v->cli->arena,
					"%s is not in the compose files, but "
					"was kept: use --remove-orphans to "
					"remove it\n",
					verb_whole_name(v, v->orphans.v[i])));
	return ret;
}

/* The containers of "run" are removed with the whole project. Their services
 * may not be present, and then use a volume under their whole names. */
static int
add_leftovers(struct verb *v, const struct project_volumes *volumes,
	      struct strings *meant)
{
	owned(replicas_fini) struct replicas all = { 0 };
	struct arena *a = &v->cli->arena;
	const int r = replicas_ask(v, &(struct strings){ 0 }, &all);

	for (uint32_t i = 0; i < all.count; i++)
		strings_add(meant, a, verb_whole_name(v, all.v[i].service));
	for (uint32_t i = 0; v->files.doc == NULL && i < volumes->count; i++)
		if (volumes->v[i].anonymous_of != NULL)
			strings_add(meant, a, volumes->v[i].anonymous_of);
	return r;
}

static int
cmd_down(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct project_volumes volumes = { 0 };
	struct strings meant, present;
	bool is_whole, may_be_preview;
	int rc;

	if (verb_open(&v, cli, p, p->args) < 0 || verb_check_project(&v) < 0 ||
	    down_check_role(&v, "volumes") < 0 ||
	    (flag_bool(p, "volumes") && project_volumes_ask(&v, &volumes) < 0))
		return verb_fail(&v);
	if (flag_given(p, "rmi") && v.files.doc == NULL)
		return cli_fail(cli, "--rmi needs the compose file: add -f");
	verb_show_progress(&v);
	may_be_preview = is_preview_or_down(&v);
	meant = choose_services(&v);
	present = verb_among(&v, &v.present, &meant);
	is_whole = present.count == v.present.count &&
		   (present.count > 0 || v.named.count == 0);
	if (v.named.count > 0)
		project_volumes_limit(&v, &meant, &volumes);
	if (is_whole && volumes.count > 0 &&
	    add_leftovers(&v, &volumes, &meant) < 0)
		return verb_fail(&v);
	rc = is_whole ? down_project(&v) : down_services(&v, &present);
	if (rc == CLI_OK)
		rc = delete_volumes(&v, &volumes, &meant, true);
	if (rc == CLI_OK && is_whole && flag_bool(p, "volumes") &&
	    may_be_preview && !v.is_dry)
		rc = delete_copies(&v);
	if (rc == CLI_OK && flag_given(p, "rmi"))
		remove_images(&v, &meant, str_eq(flag_str(p, "rmi"), "all"));
	return rc;
}

static struct strings
without_running(struct verb *v, struct strings names,
		const struct replicas *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (!all->v[i].is_one_off && !str_eq(all->v[i].state, "exited"))
			names = verb_without(
				v, &names,
				&(struct strings){ &all->v[i].service, 1 });
	return names;
}

static int
cmd_rm(struct cli *cli, const struct parsed *p)
{
	owned(replicas_fini) struct replicas all = { 0 };
	owned(verb_fini) struct verb v = { 0 };
	struct strings names;
	int rc;

	if (verb_open(&v, cli, p, p->args) < 0 || verb_check_project(&v) < 0 ||
	    down_check_role(&v, "volumes") < 0)
		return verb_fail(&v);
	names = verb_targets(&v);
	if (!flag_bool(p, "stop") && replicas_ask(&v, &names, &all) < 0)
		return verb_fail(&v);
	names = without_running(&v, names, &all);
	if (names.count == 0) {
		fputs("No stopped containers\n", cli->err);
		return CLI_OK;
	}
	if (!flag_bool(p, "force") && !v.is_dry &&
	    !cli_confirm(cli, arena_printf(&cli->arena, "Going to remove %s",
					   stack_join(&names, &cli->arena))))
		return CLI_OK;
	verb_show_progress(&v);
	rc = down_services(&v, &names);
	return rc == CLI_OK && flag_bool(p, "volumes")
		       ? down_anonymous_volumes(&v, &names)
		       : rc;
}

const struct command compose_down_commands[] = {
	{ "compose down", NULL, "[OPTIONS] [SERVICE...]",
	  "Stop and remove services, and keep their volumes",
	  "swarm compose down --remove-orphans",
	  FLAGS(ACCEPT, REMOVE_ORPHANS, STOP_SECONDS,
		TYPED("rmi", 0, FLAG_STRING, NULL,
		      "Also remove the services' images from this node: "
		      "\"all\", or only \"local\" ones that have no image key",
		      rmi_check),
		FLAG("volumes", 'v', FLAG_BOOL,
		     "Also delete the named and anonymous volumes; bind "
		     "mounts, external volumes and backups are kept")),
	  0, ARGS_MANY, 0, cmd_down },
	{ "compose rm", NULL, "[OPTIONS] [SERVICE...]",
	  "Remove the services that have stopped", "swarm compose rm -sf web",
	  FLAGS(ACCEPT, DO_NOT_ASK,
		FLAG("stop", 's', FLAG_BOOL,
		     "Also stop and remove running services"),
		FLAG("volumes", 'v', FLAG_BOOL,
		     "Also delete their anonymous volumes")),
	  0, ARGS_MANY, 0, cmd_rm },
	{ 0 },
};
