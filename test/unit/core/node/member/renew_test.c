/* renew_test.c - certificates are renewed in time, and nodes that were down
 * while theirs expired return. */
#include "test/unit/core/node/asks.h"

T(certificates_are_renewed_at_50_to_80_percent_of_their_validity)
{
	const struct certificate *c;
	int64_t first, renewed = 0;

	hosts_begin(2);
	init(0);
	update(0, "{\"CAConfig\":{\"NodeCertExpiry\":3600000000000}}", NULL);
	EQ(join(1, 0, false)->status, 200);
	pass(1000);
	c = identity_certificate(hosts[1].node);
	first = c->not_after;
	EQ(c->not_after - c->not_before, 3 * 3600 * NS_PER_S);
	for (int i = 0; i < 100 && renewed == 0; i++) {
		pass(60000);
		c = identity_certificate(hosts[1].node);
		if (c->not_after != first)
			renewed =
				hosts_now.wall_ns - first + 3 * 3600 * NS_PER_S;
	}
	OK(renewed >= 3 * 1800 * NS_PER_S);
	OK(renewed <= (3 * 2880 + 120) * NS_PER_S);
	OK(node_at(0, 1)->cert_expiry == c->not_after);
	EQ(node_at(0, 1)->status.state, NODE_READY);
	hosts_end();
}

T(a_worker_whose_certificate_expired_while_down_returns)
{
	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	down(1);
	pass(1000);
	hosts_now.wall_ns += 3000 * 3600 * NS_PER_S;
	/* The manager's has expired, too: it signs a new one itself. */
	pass(5000);
	OK(!identity_is_expired(hosts[0].node));
	up(1);
	pass(10000);
	OK(!identity_is_expired(hosts[1].node));
	EQ(node_at(0, 1)->status.state, NODE_READY);
	hosts_end();
}

/* The workers have tried to connect for a while. One manager that answers is
 * enough. */
T(workers_with_expired_certificates_return_with_the_first_manager)
{
	uint64_t waited = 0;

	hosts_begin(6);
	init(0);
	for (size_t i = 1; i < 6; i++)
		join(i, 0, false);
	pass(1000);
	for (size_t i = 0; i < 6; i++)
		down(i);
	hosts_now.wall_ns += 3000 * 3600 * NS_PER_S;
	for (size_t i = 1; i < 6; i++)
		up(i);
	pass(60000);
	up(0);
	for (size_t i = 1; i < 6; i++)
		while (node_at(0, i)->status.state != NODE_READY) {
			OK(waited < 12000); /* the maximum backoff is 8 s */
			pass(100);
			waited += 100;
		}
	hosts_end();
}

T(managers_whose_certificates_all_expired_renew_themselves)
{
	bool leads = false;

	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, true);
	pass(3000);
	for (size_t i = 0; i < 3; i++)
		down(i);
	hosts_now.wall_ns += 3000 * 3600 * NS_PER_S;
	for (size_t i = 0; i < 3; i++)
		up(i);
	pass(15000);
	for (size_t i = 0; i < 3; i++) {
		OK(!identity_is_expired(hosts[i].node));
		leads |= node_is_leader(hosts[i].node);
	}
	OK(leads);
	hosts_end();
}

T(a_node_removed_long_ago_gets_no_certificate)
{
	const char *id;
	struct arena a;

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	arena_init(&a);
	id = arena_strdup(&a, hosts[1].node->node_id);
	down(1);
	pass(20000);
	EQ(ask(0, OP_NODE_REMOVE, id, NULL, "force=true")->status, 200);
	hosts_now.wall_ns += 3000 * 3600 * NS_PER_S;
	pass(5000);
	set_role(0, 0, "manager"); /* makes the controllers run */
	pass(5000);
	EQ(cluster_at(0)->removed.count, 0);
	up(1);
	pass(20000);
	OK(identity_is_expired(hosts[1].node));
	OK(state_get(node_state(hosts[0].node), OBJECT_NODE, id) == NULL);
	arena_fini(&a);
	hosts_end();
}
