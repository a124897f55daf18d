/* network.c - see network.h. */
#include "net/cli/machine/network.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/host/encryption.h"
#include "core/base/shell_word.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/cluster/pairs.h"
#include "net/cli/machine/install.h"
#include "net/cli/machine/root_shell.h"
#include "net/cli/tree.h"

#define UPDATE_TRIES 5 /* a node's version also changes when it reports */

static const char *
label_of(const json_t *node)
{
	return json_string_value(json_object_get(tree_get(node, "Spec.Labels"),
						 LABEL_DATA_PATH_ADDR));
}

int
network_plan_read(struct cli *cli, const json_t *self, struct network_plan *ret,
		  struct err *e)
{
	struct arena *a = &cli->arena;
	const char *port = strrchr(tree_str(self, "ManagerStatus.Addr"), ':');
	const char *label = label_of(self);
	json_auto_t *info = NULL;
	const int r = cli_get(cli, "/info", &info, e);
	const json_t *addrs = tree_get(info, "Swarm.PrivateAddrs");
	struct ip ip;

	ret->manager_id = cli_clean(a, tree_str(self, "ID"));
	ret->manager_ip = cli_clean(a, tree_str(self, "Status.Addr"));
	ret->manager_port =
		cli_clean(a, port != NULL ? port + 1 : CLUSTER_PORT);
	ret->is_new = tree_i64(info, "Swarm.Nodes") == 1;
	ret->is_exposed = ip_text_is_public(str_or(label, ret->manager_ip));
	if (flag_given(ret->p, "data-path-addr") ||
	    flag_given(ret->p, "advertise-addr"))
		return r;
	if (!ret->is_exposed && ip_parse(str_or(label, ""), &ip))
		strings_add(&ret->candidates, a, cli_clean(a, label));
	for (size_t i = 0; ret->is_new && i < json_array_size(addrs); i++)
		strings_add(
			&ret->candidates, a,
			cli_clean(a, str_or(json_string_value(
						    json_array_get(addrs, i)),
					    "")));
	return r;
}

/* addr NULL: the address at which the managers see the node. */
static int
set_label(struct cli *cli, const char *id, const char *addr, struct err *e)
{
	const char *path =
		arena_printf(&cli->arena, "/nodes/%s", cli_escape(cli, id));
	owned(buf_fini) struct buf answer = { 0 };
	int r = -EAGAIN;

	for (int i = 0; r < 0 && i < UPDATE_TRIES; i++) {
		json_auto_t *node = NULL;

		r = cli_get(cli, path, &node, e);
		if (r < 0)
			return r;
		if (tree_get(node, "Spec.Labels") == NULL)
			tree_set(node, "Spec.Labels", json_object());
		json_object_set_new(
			tree_get(node, "Spec.Labels"), LABEL_DATA_PATH_ADDR,
			json_string(
				str_or(addr, tree_str(node, "Status.Addr"))));
		r = cli_ask(
			cli, "POST",
			cli_path(cli,
				 arena_printf(&cli->arena, "%s/update", path),
				 &(struct params){
					 .version = tree_version(node) }),
			cluster_dump(json_incref(tree_get(node, "Spec")),
				     &cli->arena),
			&answer, e);
	}
	return r;
}

/* ---- before a host joins ------------------------------------------------- */

/* Equal subnets prove nothing, so the host connects to the manager there.
 * Returns 1 and the host's own address, 0, or -errno. */
static int
shares_network(struct machine *m, const struct network_plan *plan,
	       const char *candidate, const char **ret)
{
	const int r = install_route_source(m, candidate, ret);
	const char *to =
		arena_printf(&m->arena, "%s:%s", candidate, plan->manager_port);

	if (r < 0 || str_empty(*ret) || ip_text_is_public(*ret) ||
	    str_eq(*ret, candidate))
		return r;
	fleet_show(m, "testing the private network");
	return root_shell_test(m,
			       arena_printf(&m->arena, "reaches_manager %s",
					    shell_word_quote(&m->arena, to)));
}

/* The first host to find a network moves the manager's data path there. Returns
 * 1 if that is the candidate's network, 0, or -errno. */
static int
choose(struct machine *m, struct network_plan *plan, const char *candidate)
{
	struct cli *cli = fleet_lock(m);
	int r = 0;

	if (plan->chosen == NULL && plan->is_new)
		r = set_label(cli, plan->manager_id, candidate, &m->e);
	if (plan->chosen == NULL && r == 0)
		plan->chosen = candidate;
	r = r < 0 ? r : plan->chosen == candidate;
	fleet_unlock(m);
	return r;
}

int
network_prepare(struct machine *m, struct network_plan *plan)
{
	for (uint32_t i = 0; i < plan->candidates.count; i++) {
		const char *own;
		int r = shares_network(m, plan, plan->candidates.v[i], &own);

		if (r > 0)
			r = choose(m, plan, plan->candidates.v[i]);
		if (r > 0)
			m->private_addr = own;
		if (r != 0)
			return r < 0 ? r : 0;
	}
	if (plan->is_new || plan->candidates.count == 0 ||
	    ip_text_is_public(plan->manager_ip))
		return 0;
	return err_set(&m->e, -ENETUNREACH,
		       "the cluster's traffic uses a private network, and the "
		       "host cannot reach the manager there, at %s:%s: attach "
		       "it to that network. To use public addresses instead, "
		       "see " LABEL_DATA_PATH_ADDR " in swarm-node(8)",
		       plan->candidates.v[0], plan->manager_port);
}

/* ---- after all have joined ----------------------------------------------- */

static void
fail_all(struct machine *all, size_t count, int code, const struct err *e)
{
	for (size_t i = 0; i < count; i++)
		if (all[i].result == 0) {
			all[i].result = code;
			all[i].e = *e;
		}
}

/* Returns whether a host of this command has a public data path. */
static bool
has_outsider(const json_t *nodes, const struct machine *all, size_t count)
{
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);

		for (size_t k = 0; k < count; k++)
			if (all[k].result == 0 &&
			    str_eq(all[k].node_id, tree_str(node, "ID")) &&
			    ip_text_is_public(label_of(node)))
				return true;
	}
	return false;
}

/* Returns the nodes of a private network to their public addresses, if a later
 * host is outside of it. That host gets a label, so that a repeated command
 * recognizes it. Adds the former addresses to moved, by the IDs of the nodes.
 */
static int
admit_outsiders(struct cli *cli, struct machine *all, size_t count,
		struct kvs *moved, struct err *e)
{
	struct arena *a = &cli->arena;
	json_auto_t *nodes = NULL;
	int r = 0;

	for (size_t i = 0; r == 0 && i < count; i++)
		if (all[i].node_id != NULL && all[i].addr != NULL &&
		    all[i].private_addr == NULL)
			r = set_label(cli, all[i].node_id, NULL, e);
	if (r == 0)
		r = cli_get(cli, "/nodes", &nodes, e);
	if (r < 0 || !has_outsider(nodes, all, count))
		return r;
	fputs("A new host is not on the private network, so traffic between "
	      "all hosts moves to their public addresses.\n",
	      cli->err);
	for (size_t i = 0; r == 0 && i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);
		const char *id = cli_clean(a, tree_str(node, "ID"));

		if (label_of(node) == NULL || ip_text_is_public(label_of(node)))
			continue;
		*moved = kvs_with(moved, a, id, cli_clean(a, label_of(node)));
		r = set_label(cli, id, NULL, e);
	}
	return r;
}

/* A firewall may block the public addresses of hosts that worked so far. */
static void
move_back(struct cli *cli, const struct kvs *moved)
{
	struct err e;

	fputs("Returning the other hosts to their private network.\n",
	      cli->err);
	for (uint32_t i = 0; i < moved->count; i++)
		if (set_label(cli, moved->v[i].key, moved->v[i].value, &e) < 0)
			(void)cli_fail_err(cli,
					   &e); /* the command has failed */
}

/* The cluster falls back to public addresses unless all share the network. */
static int
settle(struct cli *cli, struct machine *all, size_t count,
       const struct network_plan *plan, struct kvs *moved, struct err *e)
{
	const bool is_private =
		plan->chosen != NULL ||
		(plan->candidates.count > 0 && !plan->is_exposed);
	bool is_shared = true;
	int r = 0;

	for (size_t i = 0; plan->is_new && i < count; i++)
		is_shared &= all[i].node_id == NULL ||
			     all[i].private_addr != NULL ||
			     str_eq(all[i].node_id, plan->manager_id);
	if (is_private && !is_shared)
		r = set_label(cli, plan->manager_id, NULL, e);
	for (size_t i = 0; r == 0 && i < count; i++) {
		struct machine *m = &all[i];

		if (m->node_id == NULL || m->private_addr == NULL)
			continue;
		r = set_label(cli, m->node_id,
			      is_shared ? m->private_addr : NULL, e);
		if (is_shared)
			fleet_note(m,
				   arena_printf(&m->arena,
						"uses the private address %s",
						m->private_addr));
	}
	if (r == 0 && is_private && !plan->is_new &&
	    !flag_bool(plan->p, "witness"))
		r = admit_outsiders(cli, all, count, moved, e);
	return r;
}

/* Prints a fault that involves hosts of this command, and fails those. */
static bool
blame(struct cli *cli, struct machine *all, size_t count, const json_t *fault)
{
	bool any = false;

	for (size_t i = 0; i < count; i++) {
		if (all[i].node_id == NULL ||
		    !pairs_fault_involves(fault, all[i].node_id))
			continue;
		any = true;
		if (all[i].result == 0)
			all[i].result =
				err_set(&all[i].e, -EHOSTUNREACH,
					"it has joined, but failed the network "
					"test: fix the problems above, then "
					"repeat this command");
	}
	if (any)
		pairs_print_fault(cli, fault);
	return any;
}

/* A witness only votes, so it needs no more than the managers' port. */
static bool
is_tolerated(const json_t *fault, const struct network_plan *plan)
{
	return flag_bool(plan->p, "witness") &&
	       !str_eq(tree_str(fault, "Check"), "tcp");
}

/* Returns whether a firewall may be the cause of a failure. */
static bool
test_pairs(struct cli *cli, struct machine *all, size_t count,
	   const struct network_plan *plan)
{
	json_auto_t *faults = NULL;
	bool is_blocked = false;
	struct err e;
	int r;

	fputs("Testing the network between each pair of hosts...\n", cli->out);
	(void)fflush(cli->out);
	r = pairs_test(cli, PAIRS_AS_THEY_ARE, &faults, &e);
	if (r < 0)
		fail_all(all, count,
			 err_wrap(&e, r, "it has joined, but was not tested"),
			 &e);
	for (size_t i = 0; i < json_array_size(faults); i++) {
		const json_t *fault = json_array_get(faults, i);

		if (is_tolerated(fault, plan))
			pairs_warn_of_fault(cli, fault);
		else
			is_blocked |= blame(cli, all, count, fault) &&
				      pairs_fault_is_blocking(fault);
	}
	if (r == 0 && json_array_size(faults) == 0 &&
	    str_eq(pairs_traffic(cli), "encrypted"))
		fputs("Traffic between all hosts is encrypted.\n", cli->out);
	return is_blocked;
}

static bool
has_failed_node(const struct machine *all, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (all[i].node_id != NULL && all[i].result != 0)
			return true;
	return false;
}

void
network_finish(struct cli *cli, struct machine *all, size_t count,
	       const struct network_plan *plan)
{
	struct strings outsiders = { 0 };
	bool has_nodes = false, is_blocked = false;
	struct kvs moved = { 0 };
	struct err e;
	const int r = settle(cli, all, count, plan, &moved, &e);

	if (r < 0)
		fail_all(all, count,
			 err_wrap(&e, r, "cannot set the data path"), &e);
	for (size_t i = 0; i < count; i++) {
		has_nodes |= all[i].result == 0;
		is_blocked |= all[i].is_blocked;
		if (all[i].addr != NULL)
			strings_add(&outsiders, &cli->arena, all[i].addr);
	}
	if (has_nodes && !flag_bool(plan->p, "skip-checks"))
		is_blocked |= test_pairs(cli, all, count, plan);
	if (moved.count > 0 && has_failed_node(all, count))
		move_back(cli, &moved);
	if (is_blocked)
		pairs_print_rules(cli, &outsiders);
}
