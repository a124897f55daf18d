/* node_update.c - swarm node update, drain, activate, pause, promote, demote,
 * rm. */
#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "core/base/str.h"
#include "net/cli/cluster/leaving.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/machine/contexts.h"
#include "net/cli/rows.h"
#include "net/cli/service/text.h"
#include "net/cli/tree.h"
#include "net/cli/service/edit.h"
#include "net/cli/volume/steps.h"
#include "net/cli/wait.h"

/* ---- requests -------------------------------------------------------- */

static int
read_node(struct cli *cli, const char *ref, json_t **ret, struct err *e)
{
	return cli_get(
		cli,
		arena_printf(&cli->arena, "/nodes/%s", cli_escape(cli, ref)),
		ret, e);
}

/* params may be NULL. */
static int
send_node(struct cli *cli, const json_t *node, const struct params *params,
	  struct err *e)
{
	struct arena *a = &cli->arena;
	json_t *spec = tree_get(node, "Spec");
	struct buf answer = { 0 };
	const char *path;
	int rc;

	if (!json_is_object(spec))
		return err_set(e, -EPROTO,
			       "the daemon returned a node without a spec");
	path = arena_printf(a, "/nodes/%s/update",
			    cli_escape(cli, tree_str(node, "ID")));
	path = cli_path(cli, path,
			&(struct params){ .version = tree_version(node) });
	path = cli_path(cli, path, params);
	rc = cli_ask(cli, "POST", path, cluster_dump(json_incref(spec), a),
		     &answer, e);
	buf_fini(&answer);
	return rc;
}

/* ---- update ---------------------------------------------------------- */

/* Labels may contain dots, so tree_set() cannot be used. */
static int
edit_labels(const struct parsed *p, json_t *node, struct arena *a,
	    struct err *e)
{
	const struct strings *add = flag_list(p, "label-add");
	const struct strings *rm = flag_list(p, "label-rm");
	json_t *labels = tree_get(node, "Spec.Labels");

	if (add->count + rm->count == 0)
		return 0;
	if (!json_is_object(labels)) {
		labels = json_object();
		tree_set(node, "Spec.Labels", labels);
	}
	for (uint32_t i = 0; i < add->count; i++) {
		size_t len = strcspn(add->v[i], "=");
		const char *value = add->v[i] + len;

		json_object_set_new(labels, arena_strndup(a, add->v[i], len),
				    json_string(*value ? value + 1 : ""));
	}
	for (uint32_t i = 0; i < rm->count; i++)
		if (json_object_del(labels, rm->v[i]) != 0)
			return err_set(e, -ENOENT,
				       "key %.150s doesn't exist in node's "
				       "labels",
				       rm->v[i]);
	return 0;
}

/* Converts to lower case, as the API expects. The daemon rejects invalid
 * values. */
static json_t *
lower(struct arena *a, const char *word)
{
	char *copy = arena_strdup(a, word);

	for (char *c = copy; *c != '\0'; c++)
		if (*c >= 'A' && *c <= 'Z')
			*c = (char)(*c - 'A' + 'a');
	return json_string(copy);
}

static int
edit_node(const struct parsed *p, json_t *node, struct arena *a, struct err *e)
{
	if (flag_given(p, "availability"))
		tree_set(node, "Spec.Availability",
			 lower(a, flag_str(p, "availability")));
	if (flag_given(p, "role"))
		tree_set(node, "Spec.Role", lower(a, flag_str(p, "role")));
	return edit_labels(p, node, a, e);
}

/* Sets the availability, or with NULL what the flags say. Returns the node's
 * ID, or NULL after printing the error. */
static const char *
update(struct cli *cli, const struct parsed *p, const char *availability,
       const struct params *params)
{
	const char *id = NULL;
	struct err e = { 0 };

	for (int i = 0;
	     id == NULL && i < EDIT_TRIES_MAX && (i == 0 || edit_lost_race(&e));
	     i++) {
		json_t *node = NULL;
		int rc = read_node(cli, p->args.v[0], &node, &e);

		if (rc == 0 && availability != NULL)
			tree_set(node, "Spec.Availability",
				 json_string(availability));
		else if (rc == 0)
			rc = edit_node(p, node, &cli->arena, &e);
		if (rc == 0 && send_node(cli, node, params, &e) == 0)
			id = arena_strdup(&cli->arena, tree_str(node, "ID"));
		json_decref(node);
	}
	if (id == NULL)
		(void)cli_fail_err(cli, &e);
	return id;
}

static int
confirm(struct cli *cli, const struct parsed *p, const char *id)
{
	if (id == NULL)
		return CLI_FAILED;
	fprintf(cli->out, "%s\n", cli_clean(&cli->arena, p->args.v[0]));
	return CLI_OK;
}

static int
cmd_node_update(struct cli *cli, const struct parsed *p)
{
	return confirm(cli, p, update(cli, p, NULL, NULL));
}

/* ---- drain, activate, pause ------------------------------------------ */

static int
cmd_node_drain(struct cli *cli, const struct parsed *p)
{
	struct arena *a = &cli->arena;
	bool keeps = flag_bool(p, "keep-volumes");
	const char *ref = p->args.v[0];
	const char *id =
		update(cli, p, "drain",
		       &(struct params){ .keep_volumes = keeps ? YES : NO });
	json_auto_t *node = NULL;
	struct err ignored;
	int rc;

	if (id == NULL)
		return CLI_FAILED;
	rc = steps_wait(
		cli,
		&(struct steps){
			arena_printf(a, "/nodes/%s/drain", cli_escape(cli, id)),
			flag_ns(p, "timeout"),
			arena_printf(a, "node %s is drained", ref),
			arena_printf(a, "node %s is not fully drained", ref),
			arena_printf(a, "swarm node drain %s%s",
				     keeps ? "--keep-volumes " : "", ref),
		});
	if (rc == CLI_OK && read_node(cli, id, &node, &ignored) == 0 &&
	    str_eq(tree_str(node, "Status.State"), "down"))
		fputs("WARNING: the node is down, so its containers may still "
		      "be running; they will stop when it comes back\n",
		      cli->err);
	return rc;
}

static int
cmd_node_activate(struct cli *cli, const struct parsed *p)
{
	struct arena *a = &cli->arena;
	bool back = flag_bool(p, "bring-back");
	const char *ref = p->args.v[0];
	const char *id = update(cli, p, "active",
				&(struct params){ .bring_back = back });

	if (id == NULL || !back)
		return confirm(cli, p, id);
	return steps_wait(
		cli,
		&(struct steps){
			cli_path(cli,
				 arena_printf(a, "/nodes/%s/drain",
					      cli_escape(cli, id)),
				 &(struct params){ .back = true }),
			flag_ns(p, "timeout"),
			arena_printf(a, "node %s has its tasks back", ref),
			arena_printf(a,
				     "node %s does not have all its tasks back",
				     ref),
			arena_printf(a, "swarm node activate --bring-back %s",
				     ref),
		});
}

static int
cmd_node_pause(struct cli *cli, const struct parsed *p)
{
	return confirm(cli, p, update(cli, p, "pause", NULL));
}

/* ---- promote, demote ------------------------------------------------- */

#define ROLE_WAIT_NS (10 * NS_PER_S)

struct role_change {
	struct wait wait;
	const char *id, *role;
};

/* A manager that has demoted itself answers with an error. */
static int
poll_role(struct wait *w, struct err *e)
{
	const struct role_change *c = container_of(w, struct role_change, wait);
	json_auto_t *node = NULL;

	if (read_node(w->cli, c->id, &node, e) < 0 ||
	    !str_eq(tree_str(node, "Spec.Role"), c->role) ||
	    str_eq(tree_str(node, "ManagerStatus.Reachability"),
		   str_eq(c->role, "manager") ? "reachable" : ""))
		return CLI_OK;
	return str_eq(tree_str(node, "Status.State"), "down") &&
			       str_eq(c->role, "manager")
		       ? WAIT_FAILED
		       : WAIT_RUNNING;
}

/* The next command may stop a host, so the role change must have taken effect
 * in the quorum. */
static void
await_role(struct cli *cli, const char *ref, const char *id, const char *role)
{
	struct role_change c = { { cli, poll_role, .timeout_ns = ROLE_WAIT_NS },
				 id,
				 role };
	struct err ignored = { 0 };

	if (wait_until(&c.wait, &ignored) != CLI_OK)
		fprintf(cli->err,
			"%s is not a %s yet: check \"swarm node ls\" before "
			"you stop a manager.\n",
			cli_clean(&cli->arena, ref), role);
}

/* done is the confirmation to print, before and after the name. */
static int
change_role(struct cli *cli, const char *ref, const char *role,
	    const char *const done[2], struct err *e)
{
	struct arena *a = &cli->arena;
	json_t *node = NULL;
	int rc = read_node(cli, ref, &node, e);

	if (rc == 0 && str_eq(tree_str(node, "Spec.Role"), role)) {
		fprintf(cli->out, "Node %s is already a %s.\n",
			cli_clean(a, tree_str(node, "ID")), role);
	} else if (rc == 0) {
		tree_set(node, "Spec.Role", json_string(role));
		rc = send_node(cli, node, NULL, e);
		if (rc == 0) {
			await_role(cli, ref, tree_str(node, "ID"), role);
			fprintf(cli->out, "%s %s %s.\n", done[0],
				cli_clean(a, ref), done[1]);
		}
	}
	json_decref(node);
	return rc;
}

/* Stops at the first error, because later changes may depend on earlier
 * ones. */
static int
change_roles(struct cli *cli, const struct parsed *p, const char *role,
	     const char *const done[2])
{
	struct err e = { 0 };

	for (uint32_t i = 0; i < p->args.count; i++)
		if (change_role(cli, p->args.v[i], role, done, &e) != 0)
			return cli_fail_err(cli, &e);
	return CLI_OK;
}

static int
cmd_node_promote(struct cli *cli, const struct parsed *p)
{
	static const char *const done[] = {
		"Node", "promoted to a manager in the swarm"
	};

	return change_roles(cli, p, "manager", done);
}

static int
cmd_node_demote(struct cli *cli, const struct parsed *p)
{
	static const char *const done[] = { "Manager", "demoted in the swarm" };

	return change_roles(cli, p, "worker", done);
}

/* ---- rm -------------------------------------------------------------- */

static int
ask_removal(struct cli *cli, const char *path, json_t **ret, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	const int rc = leaving_ask(cli, "DELETE", path, &body, e);

	*ret = json_loads(buf_cstr(&body), 0, NULL);
	return rc;
}

/* With "warn", the leader removes the node only if it has nothing to warn of.
 */
static int
remove_node(struct cli *cli, const char *ref, bool force, struct err *e)
{
	const char *path =
		arena_printf(&cli->arena, "/nodes/%s", cli_escape(cli, ref));
	json_auto_t *first = NULL, *second = NULL;
	int rc = ask_removal(cli,
			     cli_path(cli, path,
				      &(struct params){
					      .force = force,
					      .announce = force,
					      .warn = true,
				      }),
			     &first, e);

	cli_put_warnings(cli, first);
	if (rc == 0 && json_is_true(tree_get(first, "OnlyWarned")))
		rc = ask_removal(
			cli,
			cli_path(cli, path,
				 &(struct params){ .force = force,
						   .announce = force }),
			&second, e);
	if (!json_equal(tree_get(first, "Warnings"),
			tree_get(second, "Warnings")))
		cli_put_warnings(cli, second);
	return rc;
}

static int
cmd_node_rm(struct cli *cli, const struct parsed *p)
{
	const bool force = flag_bool(p, "force");
	struct buf errors = { 0 };
	int rc = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++) {
		const char *ref = p->args.v[i];
		struct err e = { 0 };

		if (remove_node(cli, ref, force, &e) == 0)
			fprintf(cli->out, "%s\n", cli_clean(&cli->arena, ref));
		else
			buf_printf(&errors, "%s%s", errors.len ? "\n" : "",
				   e.msg);
	}
	if (errors.len > 0)
		rc = cli_fail(cli, "%s", buf_cstr(&errors));
	buf_fini(&errors);
	contexts_refresh(cli);
	return rc;
}

#define TIMEOUT                                                                \
	FLAG("timeout", 0, FLAG_DURATION,                                      \
	     "Stop waiting after this time, and fail (default no limit)")

static const struct flag update_flags[] = {
	ACCEPT,
	FLAG("availability", 0, FLAG_STRING,
	     "\"active\" accepts tasks, \"pause\" accepts no new ones, "
	     "\"drain\" also moves its tasks and their volumes away"),
	TYPED("label-add", 0, FLAG_LIST, NULL,
	      "Set the label KEY=VALUE, which constraints match as "
	      "node.labels.KEY",
	      label_check),
	FLAG("label-rm", 0, FLAG_LIST, "Delete the label with this key"),
	FLAG("role", 0, FLAG_STRING,
	     "Make the node a \"manager\" or a \"worker\""),
};

const struct command node_update_commands[] = {
	{ "node activate", NULL, "[OPTIONS] NODE",
	  "Let a drained or paused node accept tasks again",
	  "swarm node activate --bring-back host2",
	  FLAGS(FLAG("bring-back", 0, FLAG_BOOL,
		     "Move back the tasks and volumes that the last drain "
		     "moved away, and wait for them"),
		TIMEOUT),
	  1, 1, 0, cmd_node_activate },
	{ "node demote", NULL, "NODE [NODE...]", "Turn managers into workers",
	  "swarm node demote host3", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_node_demote },
	{ "node drain", NULL, "[OPTIONS] NODE",
	  "Move all tasks and their volumes off a node",
	  "swarm node drain host2",
	  FLAGS(ACCEPT,
		FLAG("keep-volumes", 0, FLAG_BOOL,
		     "For a reboot: leave the volumes in place, and stop their "
		     "tasks until the node is active again"),
		TIMEOUT),
	  1, 1, 0, cmd_node_drain },
	{ "node pause", NULL, "NODE", "Stop scheduling new tasks on a node",
	  "swarm node pause host2", NO_FLAGS, 1, 1, 0, cmd_node_pause },
	{ "node promote", NULL, "NODE [NODE...]", "Turn workers into managers",
	  "swarm node promote host2 host3", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_node_promote },
	{ "node rm", "node remove", "[OPTIONS] NODE [NODE...]",
	  "Remove workers that have left or are lost", "swarm node rm host3",
	  FLAGS(FLAG("force", 'f', FLAG_BOOL,
		     "Remove the node even if it is up")),
	  1, ARGS_MANY, 0, cmd_node_rm },
	{ "node update", NULL, "[OPTIONS] NODE",
	  "Change the availability, labels or role of a node",
	  "swarm node update --availability drain host2",
	  FLAG_ARRAY(update_flags), 1, 1, 0, cmd_node_update },
	{ 0 },
};
