/*
 * net.c - the networks that each node is attached to, and those that
 * its tasks use: see node.h.
 */
#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/allocator/ledger.h"
#include "core/manager/scheduler/node.h"

void
sched_node_nets_fini(struct sched_node *n)
{
	for (size_t i = 0; i < n->net_count; i++)
		mem_free(n->nets[i].network_id);
	mem_free(n->nets);
	n->nets = NULL;
	n->net_count = n->net_cap = 0;
}

struct sched_node_net *
sched_node_net(const struct sched_node *n, const char *network_id)
{
	for (size_t i = 0; i < n->net_count; i++)
		if (str_eq(n->nets[i].network_id, network_id))
			return &n->nets[i];
	return NULL;
}

static struct sched_node_net *
net_add(struct sched_node *sn, const char *network_id)
{
	struct sched_node_net *n = sched_node_net(sn, network_id);

	if (n != NULL)
		return n;
	sn->nets = mem_grow(sn->nets, sn->net_count, &sn->net_cap,
			    sizeof(struct sched_node_net));
	n = &sn->nets[sn->net_count++];
	*n = (struct sched_node_net){ .network_id = mem_strdup(network_id) };
	return n;
}

static void
net_sweep(struct sched_node *sn, struct sched_node_net *n)
{
	if (n->tasks > 0 || n->attached || n->promised)
		return;
	mem_free(n->network_id);
	*n = sn->nets[--sn->net_count];
}

void
sched_nodes_nets_due(struct sched_nodes *nodes, struct sched_node *n, bool due)
{
	nodes->nets_due += due;
	nodes->nets_due -= n->nets_due;
	n->nets_due = due;
}

void
sched_nodes_book_nets(struct sched_nodes *nodes, struct sched_node *sn,
		      const struct task *t, int sign)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		struct sched_node_net *n =
			net_add(sn, str_or(t->networks.v[i].network_id, ""));

		check(sign > 0 || n->tasks > 0);
		n->tasks += (uint32_t)sign;
		if ((n->tasks > 0) != n->attached)
			sched_nodes_nets_due(nodes, sn, true);
		net_sweep(sn, n);
	}
}

void
sched_nodes_attachments(struct sched_nodes *nodes, struct sched_node *n)
{
	const struct node_object *o = n->object;

	for (size_t i = n->net_count; i > 0; i--) {
		n->nets[i - 1].attached = false;
		net_sweep(n, &n->nets[i - 1]);
	}
	for (uint32_t i = 0; o != NULL && i < o->attachments.count; i++)
		net_add(n, str_or(o->attachments.v[i].network_id, ""))
			->attached = true;
	if (n->net_count > 0 ||
	    (nodes->ledger != NULL && nodes->ledger->ingress != NULL))
		sched_nodes_nets_due(nodes, n, true);
}

void
sched_node_promise(struct sched_node *n, const char *network_id)
{
	net_add(n, network_id)->promised = true;
}

void
sched_node_break(struct sched_node *n)
{
	for (size_t i = n->net_count; i > 0; i--) {
		n->nets[i - 1].promised = false;
		net_sweep(n, &n->nets[i - 1]);
	}
}
