/*
 * force_new_cluster.c - prevents two clusters with the same ID. After the loss
 * of its majority, a cluster can be continued from one manager by force. If the
 * lost managers return, they may still have a majority of their own. Therefore
 * the cluster counts how often it was forced. Every node sends its count in
 * HELLO, and a node that receives a higher one gives in: a manager becomes a
 * worker, and a worker uses the managers with the higher count.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/node/member/member.h"

uint64_t
force_new_cluster_known(const struct node *n)
{
	const struct cluster *c =
		n->state != NULL ? state_cluster(n->state) : NULL;

	return max_u64(n->force.count, c != NULL ? c->forces : 0);
}

void
force_new_cluster_load(struct node *n, const char *text)
{
	/* A malformed count stays 0, and the managers send it again. */
	(void)str_to_u64(text, &n->force.count);
}

void
force_new_cluster_heard(struct node *n, uint64_t forces)
{
	char text[24];

	if (forces <= n->force.count)
		return;
	n->force.count = forces;
	snprintf(text, sizeof(text), "%llu", (unsigned long long)forces);
	disk_identity(n, ROW_FORCES, text, strlen(text));
}

void
force_new_cluster_say_gone(struct node *n, const struct route *to)
{
	struct gone_body b = { .forces = force_new_cluster_known(n) };

	rpc_send(n, to,
		 &(struct message){ .kind = MESSAGE_RAFT_GONE, .gone = &b });
}

/* Sends the new count on existing links, whose HELLO had the old one. */
void
force_new_cluster_announce(struct node *n)
{
	list_each (it, &n->peers.managers) {
		const struct peer_link *l =
			container_of(it, struct peer_link, managers);

		if (l->helloed && l->raft_id != 0)
			force_new_cluster_say_gone(
				n, &(struct route){ .link = l->id });
	}
}

/*
 * Returns true if the peer's count can be trusted. The peer must be a manager,
 * either by this node's tables, or by a certificate that is newer than the one
 * in the tables, because then another leader has issued it. A demoted manager
 * that kept its certificate is not trusted.
 */
static bool
is_believed(const struct node *n, const struct peer_link *reporter)
{
	const struct node_object *o =
		state_get(n->state, OBJECT_NODE, reporter->peer.node_id);

	return reporter->is_manager &&
	       (o == NULL || o->role == ROLE_MANAGER ||
		reporter->peer.not_after > o->cert_expiry);
}

/* The managers that were lost together with this node may know no address of
 * the newer cluster.  */
static void
pass_on(struct node *n, struct gone_body news)
{
	list_each (it, &n->peers.managers) {
		struct peer_link *l =
			container_of(it, struct peer_link, managers);

		if (l->raft_id != 0 && l->forces < news.forces &&
		    !str_eq(l->peer.node_id, news.manager->node_id))
			peers_send(n, l,
				   &(struct message){ .kind = MESSAGE_RAFT_GONE,
						      .gone = &news });
	}
}

/* Becomes a worker of the newer cluster. This node's state is obsolete: it is
 * deleted, and the new cluster's state is used. The known managers were lost
 * together with this node, or have moved, so it keeps only the new one. */
bool
force_new_cluster_give_in(struct node *n, const struct peer_link *reporter,
			  struct gone_body news)
{
	struct peer_addr at = { reporter->peer.node_id,
				roles_addr(reporter->manager_addr,
					   reporter->peer.ip, &n->step.arena) };

	if (news.forces <= force_new_cluster_known(n) ||
	    !is_believed(n, reporter))
		return false;
	force_new_cluster_heard(n, news.forces);
	if (news.manager == NULL)
		news.manager = &at;
	if (!str_empty(news.manager->addr)) {
		identity_take_managers(n, news.manager, 1);
		pass_on(n, news);
	}
	member_become_worker(n);
	identity_renew(n); /* with the role that the new cluster decides */
	return true;
}

/*
 * A manager that joins and has no entries yet only stores the count. So a
 * higher count later on means that its entries are from before that force.
 *
 * A peer without a raft ID may have just given in itself. It still has a
 * manager's certificate, but no longer listens.
 */
bool
force_new_cluster_on_hello(struct node *n, const struct peer_link *l)
{
	if (!n->member.joining || raft_last_index(n->raft) > 0)
		return l->raft_id != 0 &&
		       force_new_cluster_give_in(
			       n, l, (struct gone_body){ .forces = l->forces });
	if (is_believed(n, l))
		force_new_cluster_heard(n, l->forces);
	return false;
}
