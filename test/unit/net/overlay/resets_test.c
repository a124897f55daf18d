/* resets_test.c - which addresses remain due for a reset of their connections.
 */
#include "net/netlink/inet.h"
#include "net/overlay/overlay_impl.h"
#include "test/t.h"

#define VIP 0x0a000002
#define TASK 0x0a000003

static void
see(struct resets *r, enum reconcile_verb verb, uint8_t kind, uint32_t ip,
    uint32_t to)
{
	struct reconcile_op op = { .verb = verb };

	op.fact.key.kind = kind;
	op.fact.key.vni = 1;
	op.fact.key.ip = nl_ip_v4(ip);
	op.fact.key.to = nl_ip_v4(to);
	resets_see(r, &op, 0);
}

T(a_task_with_the_address_of_a_removed_service_keeps_its_connections)
{
	owned(resets_fini) struct resets r = { 0 };

	see(&r, RECONCILE_REMOVE, FACT_BACKEND, VIP, TASK);
	see(&r, RECONCILE_ADD, FACT_PEER, VIP, 0);
	EQ(ip_v4(&r.losses.v[0].key.ip), 0);
}

T(a_replacement_does_not_spare_the_connections_of_a_lost_backend)
{
	owned(resets_fini) struct resets r = { 0 };

	see(&r, RECONCILE_REMOVE, FACT_BACKEND, VIP, TASK);
	see(&r, RECONCILE_ADD, FACT_PEER, TASK + 1, 0);
	see(&r, RECONCILE_ADD, FACT_BACKEND, VIP, TASK + 1);
	EQ(ip_v4(&r.losses.v[0].key.ip), VIP);
	EQ(ip_v4(&r.losses.v[0].key.to), TASK);
}
