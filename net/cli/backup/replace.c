/*
 * replace.c - swarm node replace: lets a new host take the place of a lost
 * one. It only runs other commands, and skips the steps that are done, so it
 * can be repeated after a failure.
 */
#include <errno.h>

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/backup/jobs.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

/* On the lost node, so that a repeated command still knows its role. */
#define LABEL_WAS_MANAGER "swarm.was-manager"

enum way { WAY_NONE, WAY_FILES, WAY_STANDBY, WAY_BACKUP, WAYS };

struct replacing {
	struct cli *cli;
	json_t *nodes, *services, *volumes;
	const json_t *lost, *heir;
};

static void
replacing_fini(struct replacing *w)
{
	json_decref(w->nodes);
	json_decref(w->services);
	json_decref(w->volumes);
}

static const char *
name_of(const json_t *node)
{
	return tree_str(node, "Description.Hostname");
}

/* A reinstalled host has the name of the lost one, so the state decides. */
static int
find_node(struct replacing *w, const char *ref, const char *state,
	  const json_t **ret, struct err *e)
{
	unsigned count = 0;

	for (size_t i = 0; i < json_array_size(w->nodes); i++) {
		const json_t *n = json_array_get(w->nodes, i);

		if (str_eq(tree_str(n, "Status.State"), state) &&
		    (str_eq(name_of(n), ref) ||
		     str_eq(tree_str(n, "ID"), ref))) {
			*ret = n;
			count++;
		}
	}
	return count == 1 ? 0
			  : err_set(e, -ENOENT,
				    "%s node %.100s that is %s: see \"swarm "
				    "node ls\"%s",
				    count == 0 ? "there is no"
					       : "there is more than one",
				    ref, state,
				    count == 0 ? "" : ", and pass its ID");
}

/* ---- the volumes --------------------------------------------------------- */

/* Stores the volumes and the bind mounts in one list. */
static int
get_volumes(struct replacing *w, struct err *e)
{
	json_auto_t *all = NULL;
	const int r = cli_get(w->cli, "/swarm/volumes", &all, e);

	json_decref(w->volumes);
	w->volumes = json_array();
	/* These fail only if a list is absent. */
	(void)json_array_extend(w->volumes, tree_get(all, "Volumes"));
	(void)json_array_extend(w->volumes, tree_get(all, "Folders"));
	return r;
}

static bool
is_lost(const struct replacing *w, const json_t *v)
{
	return str_eq(tree_str(v, "NodeID"), tree_str(w->lost, "ID"));
}

/* The users of a volume also include containers, and the tasks of removed
 * services that its node could not stop. */
static bool
is_needed(const struct replacing *w, const json_t *v)
{
	const json_t *users = tree_get(v, "Services");

	for (size_t i = 0; i < json_array_size(users); i++)
		for (size_t k = 0; k < json_array_size(w->services); k++)
			if (str_eq(json_string_value(json_array_get(users, i)),
				   tree_str(json_array_get(w->services, k),
					    "Spec.Name")))
				return true;
	return false;
}

/* Returns the newest standby, or NULL if there is none or the backup is newer.
 */
static const json_t *
standby_of(const json_t *v)
{
	const json_t *all = tree_get(v, "Standbys"), *best = NULL;
	int64_t newest = tree_time(v, "Backup.GoodAt");

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *x = json_array_get(all, i);

		if (tree_bool(x, "Down") || tree_get(x, "AsOf") == NULL ||
		    tree_time(x, "AsOf") < newest)
			continue;
		best = x;
		newest = tree_time(x, "AsOf");
	}
	return best;
}

static enum way
way_of(const json_t *v)
{
	if (standby_of(v) != NULL)
		return WAY_STANDBY;
	if (tree_get(v, "Backup.GoodAt") == NULL)
		return WAY_NONE;
	return *tree_str(v, "Name") == '/' &&
			       tree_get(v, "Backup.Usage.Stack") != NULL &&
			       !tree_bool(v, "Backup.Usage.IsData")
		       ? WAY_FILES
		       : WAY_BACKUP;
}

/* Returns a volume of v's stack whose data is newer than its backup, or NULL.
 */
static const json_t *
newer_partner(const struct replacing *w, const json_t *v)
{
	for (size_t i = 0; i < json_array_size(w->volumes); i++) {
		const json_t *x = json_array_get(w->volumes, i);

		if (!str_empty(tree_str(v, "Stack")) &&
		    str_eq(tree_str(x, "Stack"), tree_str(v, "Stack")) &&
		    tree_bool(x, "Backup.Usage.IsData") &&
		    (!is_lost(w, x) || way_of(x) == WAY_STANDBY))
			return x;
	}
	return NULL;
}

/* Only the user can decide to lose data that still exists, or all data. */
static int
check_volume(const struct replacing *w, const json_t *v, struct err *e)
{
	const char *name = tree_str(v, "Name");
	struct arena *a = &w->cli->arena;

	if (way_of(v) == WAY_NONE)
		return err_set(
			e, -ENOENT,
			"%s has neither a standby nor a backup: to start "
			"its services without it, first run \"swarm "
			"volume abandon %s --on %s\"",
			name, shell_word_show(a, name),
			shell_word_show(a, name_of(w->lost)));
	if (way_of(v) == WAY_BACKUP && newer_partner(w, v) != NULL)
		return err_set(e, -EEXIST,
			       "the backup of %s is older than %s, which has "
			       "survived: first restore both with \"swarm "
			       "backup restore %s\", or only the lost one with "
			       "\"swarm volume restore --alone %s\"",
			       name, tree_str(newer_partner(w, v), "Name"),
			       tree_str(v, "Stack"), shell_word_show(a, name));
	return 0;
}

static void
put_volume(const struct replacing *w, const json_t *v)
{
	struct cli *cli = w->cli;
	const json_t *standby = standby_of(v);
	const int64_t at = standby != NULL ? tree_time(standby, "AsOf")
					   : tree_time(v, "Backup.GoodAt");

	cli_put(cli->err,
		!is_needed(w, v)
			? arena_printf(&cli->arena,
				       "%s is not recovered, because no "
				       "service waits for it.\n",
				       tree_str(v, "Name"))
			: arena_printf(
				  &cli->arena,
				  "%s continues from its %s of %s; later "
				  "writes are lost.\n",
				  tree_str(v, "Name"),
				  standby != NULL ? "standby" : "backup",
				  text_lower(text_ago(cli, at), &cli->arena)));
}

static int
put_plan(const struct replacing *w, struct err *e)
{
	for (size_t i = 0; i < json_array_size(w->volumes); i++) {
		const json_t *v = json_array_get(w->volumes, i);

		if (is_lost(w, v) && is_needed(w, v) &&
		    check_volume(w, v, e) < 0)
			return -EINVAL;
	}
	for (size_t i = 0; i < json_array_size(w->volumes); i++)
		if (is_lost(w, json_array_get(w->volumes, i)))
			put_volume(w, json_array_get(w->volumes, i));
	return 0;
}

/* ---- the steps ----------------------------------------------------------- */

#define RUN(w, ...)                                                            \
	cli_run_into((w)->cli, (const char *[]){ __VA_ARGS__, NULL },          \
		     (w)->cli->out)

/* Constraints may need the labels before any data can move. */
static int
copy_labels(struct replacing *w)
{
	const char *key;
	json_t *value;
	int rc = CLI_OK;

	json_object_foreach(tree_get(w->lost, "Spec.Labels"), key, value)
	{
		if (rc == CLI_OK && !str_eq(key, LABEL_WAS_MANAGER) &&
		    json_object_get(tree_get(w->heir, "Spec.Labels"), key) ==
			    NULL)
			rc = RUN(w, "node", "update", "--label-add",
				 arena_printf(
					 &w->cli->arena, "%s=%s", key,
					 str_or(json_string_value(value), "")),
				 tree_str(w->heir, "ID"));
	}
	return rc;
}

static int
recover(struct replacing *w, const json_t *v)
{
	const char *name = tree_str(v, "Name");
	const char *accept =
		arena_printf(&w->cli->arena, "--accept=data:%s", name);

	if (way_of(v) == WAY_STANDBY)
		return RUN(w, "volume", "promote", accept, name);
	return RUN(w, "volume", "restore", accept, "--on",
		   tree_str(v, "Backup.Of.Repository"),
		   way_of(v) == WAY_FILES ? "--alone" : "--together", name);
}

/* One command may recover a whole group, so the list is read again after each.
 */
static int
recover_all(struct replacing *w, enum way way)
{
	struct strings tried = { 0 };
	struct err e;

	for (size_t i = 0; i < json_array_size(w->volumes); i++) {
		const json_t *v = json_array_get(w->volumes, i);

		if (!is_lost(w, v) || !is_needed(w, v) || way_of(v) != way ||
		    strings_has(&tried, tree_str(v, "ID")))
			continue;
		strings_add(&tried, &w->cli->arena,
			    arena_strdup(&w->cli->arena, tree_str(v, "ID")));
		if (recover(w, v) != CLI_OK)
			return CLI_FAILED;
		if (get_volumes(w, &e) < 0)
			return cli_fail_err(w->cli, &e);
		i = SIZE_MAX; /* from the start */
	}
	return CLI_OK;
}

/* The lost manager leaves the quorum first, or the new one would enlarge it. */
static int
pass_role(struct replacing *w)
{
	const char *lost = tree_str(w->lost, "ID");
	const char *mark = "--label-add=" LABEL_WAS_MANAGER "=true";
	const bool is_manager =
		str_eq(tree_str(w->lost, "Spec.Role"), "manager");

	if (is_manager &&
	    RUN(w, "node", "update", "--role=worker", mark, lost) != CLI_OK)
		return CLI_FAILED;
	return is_manager || json_object_get(tree_get(w->lost, "Spec.Labels"),
					     LABEL_WAS_MANAGER) != NULL
		       ? RUN(w, "node", "promote", tree_str(w->heir, "ID"))
		       : CLI_OK;
}

static int
confirm(struct replacing *w, const struct parsed *p, struct err *e)
{
	const char *warning = arena_printf(
		&w->cli->arena,
		"%s must be powered off, or it may still accept writes, which "
		"are then lost",
		name_of(w->lost));

	if (flag_bool(p, "force"))
		return 0;
	if (!w->cli->in_tty)
		return err_set(e, -EPERM, "%s: confirm that with --force",
			       warning);
	return cli_confirm(w->cli, cli_clean(&w->cli->arena,
					     arena_printf(&w->cli->arena, "%s.",
							  warning)))
		       ? 0
		       : err_set(e, -ECANCELED, "Nothing was changed.");
}

static int
cmd_node_replace(struct cli *cli, const struct parsed *p)
{
	owned(replacing_fini) struct replacing w = { .cli = cli };
	struct err e;
	int rc;

	if (cli_get(cli, "/nodes", &w.nodes, &e) < 0 ||
	    cli_get(cli, "/services", &w.services, &e) < 0 ||
	    find_node(&w, p->args.v[0], "down", &w.lost, &e) < 0 ||
	    find_node(&w, p->args.v[1], "ready", &w.heir, &e) < 0 ||
	    get_volumes(&w, &e) < 0 || put_plan(&w, &e) < 0 ||
	    confirm(&w, p, &e) < 0)
		return cli_fail_err(cli, &e);
	cli->awaits_services = true;
	rc = copy_labels(&w);
	for (int way = WAY_FILES; rc == CLI_OK && way < WAYS; way++)
		rc = recover_all(&w, (enum way)way);
	if (rc == CLI_OK)
		rc = pass_role(&w);
	if (rc == CLI_OK)
		rc = RUN(&w, "node", "rm", "--force", tree_str(w.lost, "ID"));
	if (rc != CLI_OK)
		return cli_fail(cli,
				"%s is not replaced yet: fix that, and "
				"repeat this command",
				name_of(w.lost));
	cli_put(cli->out, arena_printf(&cli->arena, "%s has replaced %s.\n",
				       name_of(w.heir), name_of(w.lost)));
	/* An interrupted command may have recovered some of the volumes. */
	return backup_await_services(cli, NULL);
}

const struct command node_replace_commands[] = {
	{ "node replace", NULL, "[OPTIONS] LOST NEW",
	  "Recover the data of a lost node, and give its role to a new one",
	  "swarm node replace host2 host4",
	  FLAGS(FLAG("force", 'f', FLAG_BOOL,
		     "Confirm that the lost host is powered off, without a "
		     "prompt")),
	  2, 2, 0, cmd_node_replace },
	{ 0 },
};
