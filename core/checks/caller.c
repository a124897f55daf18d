/* caller.c - a node asks another node to send SYNs to its ports, and the other
 * node confirms when it has done so. Both messages are datagrams on the gossip
 * socket. */
#include "core/base/str.h"
#include "core/checks/checks_impl.h"
#include "core/codec/fields.h"

#define FIRST_BYTE 'C' /* of our packets; gossip's is its version */

struct call {
	const char *from;
	struct host_check_order order; /* without ports: they were called */
};

/* clang-format off */
#define THIS struct call
LOCAL_TYPE(call, "PortCall",
	STRING(from, "From", 1, 0),
	STRUCT(order, "Order", 2, 0, host_check_order));
#undef THIS
/* clang-format on */

static void
send_call(struct feature_node *n, const char *to,
	  const struct host_check_order *o)
{
	owned(buf_fini) struct buf out = { 0 };

	buf_putc(&out, FIRST_BYTE);
	model_pack(&call_type, &(struct call){ n->node_id, *o }, &out);
	n->send(n->node, to, &out);
}

/* The place of a port in the list is a part of its SYN, so a port that is open
 * only at another address keeps its place. */
void
caller_ask(struct feature_node *n, const char *node_id,
	   const struct host_check_order *o, const char *address)
{
	struct host_check_order call = { o->nonce, .call = address };

	for (uint32_t i = 0; i < o->ports.count; i++)
		*array_push(&call.ports, n->arena) = (struct checked_port){
			.number = str_empty(o->ports.v[i].address)
					  ? o->ports.v[i].number
					  : 0
		};
	send_call(n, node_id, &call);
}

bool
caller_take_packet(struct feature_node *n, struct bytes packet,
		   uint64_t *ret_nonce)
{
	struct call *c;
	struct err ignored;

	if (packet.len == 0 || packet.p[0] != FIRST_BYTE)
		return false;
	c = model_unpacked(&call_type,
			   (struct bytes){ packet.p + 1, packet.len - 1 },
			   n->arena, &ignored);
	if (c == NULL || str_empty(c->from) ||
	    c->order.ports.count > HOST_CHECK_PORTS_MAX)
		return true;
	if (c->order.ports.count == 0) {
		*ret_nonce = c->order.nonce;
	} else if (n->can_check && !str_empty(c->order.call)) {
		n->order(n, &c->order);
		send_call(
			n, c->from,
			&(struct host_check_order){ .nonce = c->order.nonce });
	}
	return true;
}
