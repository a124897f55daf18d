/* cmd_add.c - swarm node add: installs swarm on hosts over ssh, and joins them.
 */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/host/witness.h"
#include "core/model/reason/old.h"
#include "core/base/shell_word.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/machine/contexts.h"
#include "net/cli/machine/firewall.h"
#include "net/cli/machine/install.h"
#include "net/cli/machine/network.h"
#include "net/cli/machine/root_shell.h"
#include "net/cli/rows.h"
#include "net/cli/service/text.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define READY_S 60
#define VERSION "Description.Engine.EngineVersion"

/* The same for all hosts. */
struct plan {
	const struct parsed *p;
	struct payloads payloads;
	const char *context; /* or NULL */
	const char *token, *manager_addr, *version;
	const char *join_flags;
	uint64_t data_port;
	struct network_plan network;
};

static const char *
role_of(const struct parsed *p)
{
	if (flag_bool(p, "witness"))
		return "witness";
	return flag_bool(p, "manager") ? "manager" : "worker";
}

static int
get_node(struct machine *m, const char *id, json_t **ret)
{
	struct cli *cli = fleet_lock(m);
	int r = cli_get(
		cli, arena_printf(&m->arena, "/nodes/%s", cli_escape(cli, id)),
		ret, &m->e);

	fleet_unlock(m);
	return r;
}

static int
check_ours(struct machine *m, const struct parsed *p, const json_t *info)
{
	const char *id = tree_str(info, "Swarm.NodeID");
	json_auto_t *node = NULL;
	int r = str_empty(id) ? -ENOENT : get_node(m, id, &node);

	if (r == 0 && flag_bool(p, "witness") &&
	    json_object_get(tree_get(node, "Spec.Labels"), LABEL_WITNESS) ==
		    NULL)
		return err_set(&m->e, -EEXIST,
			       "the host is already a node, but not a witness: "
			       "remove it from the cluster first");
	if (r != -ENOENT)
		return r;
	return err_set(&m->e, -EEXIST,
		       "the host belongs to another cluster, or was removed "
		       "from this one: run \"swarm leave\" there first");
}

static void
pass_warning_on(struct machine *m)
{
	const char *at = old_after(buf_cstr(&m->output), PHRASE_JOIN_WARNING);

	if (at == NULL)
		return;
	fleet_warn(m, arena_strndup(&m->arena, at, strcspn(at, "\n")));
}

static int
join(struct machine *m, struct plan *plan, json_t **info)
{
	const char *flags = plan->join_flags;
	int r = install_route_source(m, plan->network.manager_ip, &m->addr);

	if (r == 0 && !flag_bool(plan->p, "skip-checks"))
		r = install_examine(m, plan->manager_addr, plan->data_port);
	if (r == 0)
		r = network_prepare(m, &plan->network);
	if (r < 0)
		return r;
	if (m->private_addr != NULL)
		flags = arena_printf(
			&m->arena, "%s --data-path-addr=%s", flags,
			shell_word_quote(&m->arena, m->private_addr));
	fleet_show(m, "joining");
	r = root_shell_run(m, "join %s%s %s",
			   shell_word_quote(&m->arena, plan->token), flags,
			   shell_word_quote(&m->arena, plan->manager_addr));
	if (r < 0)
		return err_wrap(&m->e, r, "cannot join");
	pass_warning_on(m);
	fleet_note(m,
		   arena_printf(&m->arena, "joined as a %s", role_of(plan->p)));
	return install_get_info(m, info);
}

/* Gives the node the labels and the role of the flags. Fails with -EAGAIN after
 * a change, because the node must be read again. */
static int
apply_flags(struct machine *m, const struct parsed *p, const json_t *node)
{
	json_auto_t *labels = tree_of_pairs(flag_list(p, "label"), &m->arena);
	json_auto_t *spec = json_deep_copy(tree_get(node, "Spec"));
	const bool promotes = flag_bool(p, "manager") &&
			      !str_eq(tree_str(spec, "Role"), "manager");
	owned(buf_fini) struct buf answer = { 0 };
	struct cli *cli;
	const char *path;
	int r;

	json_object_update_missing(labels, tree_get(spec, "Labels"));
	if (flag_given(p, "label"))
		tree_set(spec, "Labels", json_incref(labels));
	if (promotes)
		tree_set(spec, "Role", json_string("manager"));
	if (json_equal(spec, tree_get(node, "Spec")))
		return 0;
	path = arena_printf(&m->arena, "/nodes/%s/update",
			    tree_str(node, "ID"));
	cli = fleet_lock(m);
	r = cli_ask(cli, "POST",
		    cli_path(cli, path,
			     &(struct params){ .version = tree_version(node) }),
		    cluster_dump(json_incref(spec), &m->arena), &answer, &m->e);
	fleet_unlock(m);
	if (r < 0)
		return old_says(m->e.msg, PHRASE_OUT_OF_SEQUENCE) ? -EAGAIN : r;
	fleet_note(m, promotes ? "promoted" : "set labels");
	return err_set(&m->e, -EAGAIN, "the node was just updated");
}

/* Fails with -EAGAIN while the node is not ready. */
static int
look_at_node(struct machine *m, const struct parsed *p, const char *id)
{
	json_auto_t *node = NULL;
	int r = get_node(m, id, &node);

	if (r == 0)
		r = apply_flags(m, p, node);
	if (r < 0)
		return r;
	if (!str_eq(tree_str(node, "Status.State"), "ready"))
		return err_set(&m->e, -EAGAIN, "%s",
			       tree_str(node, "Status.Message"));
	if (str_eq(tree_str(node, "Spec.Role"), "manager") &&
	    !str_eq(tree_str(node, "ManagerStatus.Reachability"), "reachable"))
		return err_set(&m->e, -EAGAIN,
			       "the leader cannot reach this manager");
	return 0;
}

struct waiting {
	struct wait wait;
	struct machine *m;
	const struct parsed *p;
	const char *id;
};

static int
poll_node(struct wait *wait, struct err *e)
{
	struct waiting *w = container_of(wait, struct waiting, wait);
	const int r = look_at_node(w->m, w->p, w->id);

	if (r != -EAGAIN)
		return r;
	fleet_show(w->m, "waiting until the node is ready");
	return err_wrap(e, WAIT_RUNNING,
			"not ready after %d s, see \"swarm doctor\"", READY_S);
}

/* The wait gets a copy of the cli, because other threads use its arena. */
static int
await_ready(struct machine *m, const struct parsed *p, const char *id)
{
	struct cli copy = *fleet_lock(m);
	struct waiting w = {
		{ &copy, poll_node, .timeout_ns = READY_S * NS_PER_S }, m, p, id
	};

	fleet_unlock(m);
	return wait_until(&w.wait, &m->e);
}

static int
remember(struct machine *m, const char *name, const json_t *info)
{
	owned(contexts_fini) struct contexts c = { 0 };
	int r = contexts_edit(&c, &m->e);

	if (r < 0)
		return r;
	contexts_put_host(json_object_get(c.all, name), m->ssh.text, info);
	return contexts_save(&c, &m->e);
}

static int
warn(struct machine *m, const struct plan *plan, const json_t *info)
{
	const char *trouble = tree_str(info, "Swarm.Error");
	json_auto_t *node = NULL;
	int r = get_node(m, tree_str(info, "Swarm.NodeID"), &node);
	const char *version = cli_clean(&m->arena, tree_str(node, VERSION));
	FILE *err = fleet_lock(m)->err;

	if (r == 0 && !str_eq(version, plan->version))
		fprintf(err,
			"warning: %s has swarm %s, and the manager %s: upgrade "
			"the older one\n",
			m->name, version, plan->version);
	if (!str_empty(trouble))
		fprintf(err, "warning: %s: %s\n", m->name,
			cli_clean(&m->arena, trouble));
	fleet_unlock(m);
	return r;
}

static int
add_host(struct machine *m, void *ctx)
{
	struct plan *plan = ctx;
	json_auto_t *info = NULL;
	int r = install_daemon(m, &plan->payloads);

	if (r == 0)
		r = install_get_info(m, &info);
	if (r == 0 && install_is_member(info))
		r = check_ours(m, plan->p, info);
	if (r == 0 && flag_bool(plan->p, "open-firewall"))
		r = firewall_open(m, plan->data_port);
	if (r == 0 && !install_is_member(info))
		r = join(m, plan, &info);
	if (r == 0)
		m->node_id =
			cli_clean(&m->arena, tree_str(info, "Swarm.NodeID"));
	if (r == 0 && plan->context != NULL)
		r = install_admit_user(m);
	if (r == 0 && plan->context != NULL)
		r = remember(m, plan->context, info);
	if (r == 0)
		r = await_ready(m, plan->p, tree_str(info, "Swarm.NodeID"));
	if (r == 0)
		r = install_get_info(m, &info);
	return r < 0 ? r : warn(m, plan, info);
}

static void
finish(struct cli *cli, struct machine *all, size_t count, void *ctx)
{
	network_finish(cli, all, count, &((struct plan *)ctx)->network);
}

static const char *
join_flags(const struct parsed *p, struct arena *a)
{
	static const char *const names[] = { "advertise-addr", "availability",
					     "data-path-addr" };
	const char *words = flag_bool(p, "witness") ? " --witness" : "";

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (flag_given(p, names[i]))
			words = arena_printf(
				a, "%s --%s=%s", words, names[i],
				shell_word_quote(a, flag_str(p, names[i])));
	return words;
}

static int
ask_cluster(struct cli *cli, struct plan *plan, struct err *e)
{
	json_auto_t *swarm = NULL, *self = NULL;
	struct arena *a = &cli->arena;
	int r = cli_get(cli, "/swarm", &swarm, e);

	if (r == 0)
		r = cluster_get_self(cli, &self, e);
	if (r < 0)
		return r;
	plan->token =
		cli_clean(a, tree_str(swarm, str_eq(role_of(plan->p), "worker")
						     ? "JoinTokens.Worker"
						     : "JoinTokens.Manager"));
	plan->manager_addr = cli_clean(a, tree_str(self, "ManagerStatus.Addr"));
	plan->data_port = (uint64_t)tree_i64(swarm, "DataPathPort");
	plan->version = cli_clean(a, tree_str(self, VERSION));
	return network_plan_read(cli, self, &plan->network, e);
}

static int
cmd_node_add(struct cli *cli, const struct parsed *p)
{
	struct plan plan = { .p = p,
			     .context = cli->context,
			     .network.p = p,
			     .join_flags = join_flags(p, &cli->arena) };
	const char *availability;
	struct err e;
	int rc = text_to_availability(flag_str(p, "availability"),
				      &availability, &e);

	if (rc == 0)
		rc = payloads_read(cli, p, &plan.payloads, &e);
	if (rc == 0)
		rc = ask_cluster(cli, &plan, &e);
	if (rc == 0) {
		rc = fleet_run(cli, &p->args,
			       &(struct fleet_work){ add_host, finish, &plan });
		contexts_refresh(cli);
	}
	payloads_fini(&plan.payloads);
	return rc < 0 ? cli_fail_err(cli, &e) : rc;
}

static const struct flag add_flags[] = {
	FLAG("advertise-addr", 0, FLAG_STRING,
	     "Interface at which other nodes reach each host, or the address "
	     "of a single host"),
	PRESET("availability", 0, FLAG_STRING, "active",
	       "Availability of the new nodes: \"active\" accepts tasks, "
	       "\"pause\" and \"drain\" do not"),
	FLAG("data-path-addr", 0, FLAG_STRING,
	     "Interface for traffic between containers (default "
	     "--advertise-addr)"),
	TYPED("label", 0, FLAG_LIST, NULL, "Give the nodes the label KEY=VALUE",
	      label_check),
	FLAG("manager", 0, FLAG_BOOL, "Make the hosts managers"),
	OPEN_FIREWALL,
	PACKAGE_FLAG,
	SKIP_CHECKS,
	FLAG("witness", 0, FLAG_BOOL,
	     "Make the hosts managers that vote but run no tasks"),
};

const struct command node_add_commands[] = {
	{ "node add", NULL, "[OPTIONS] [USER@]HOST [[USER@]HOST...]",
	  "Install swarm on hosts over ssh, and join them",
	  "swarm node add --manager me@host2 me@host3", FLAG_ARRAY(add_flags),
	  1, ARGS_MANY, 0, cmd_node_add },
	{ 0 },
};
