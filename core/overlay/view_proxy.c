/* view_proxy.c - the items for this node's proxy, and the facts of its gates.
 */
#include <string.h>

#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/model/proxy/proxy.h"
#include "core/overlay/gate.h"
#include "core/overlay/view_impl.h"

#define IP_TCP 6
_Static_assert(ROUTE_PORTS_MAX == 1 << (32 - GATE_BITS), "an address a port");

/* Returns NULL if the node has no proxy. The settings are the first item of
 * their network. v is swept. */
static const struct proxy_settings *
settings_of(const struct view *v)
{
	size_t at = sorted_place(
		v->count, i,
		strcmp(v->items[i]->i.network_id, PROXY_NETWORK) < 0);

	return at < v->count && v->items[at]->i.type == OBJECT_CLUSTER
		       ? v->items[at]->i.proxy
		       : NULL;
}

uint32_t
view_first_gate(const struct view *v)
{
	return v->leg - GATE_BELOW_LEG;
}

const char *
view_containers(const struct view *v, struct arena *a)
{
	char first[IP_TEXT_MAX];

	ip_v4_format(v->leg & ~(UINT32_MAX >> v->leg_bits), first);
	return arena_printf(a, "%s/%u", first, v->leg_bits);
}

static struct ip
gate_ip(const struct view *v, uint32_t nth)
{
	struct ip ip = v->leg_ip;

	ip.b[sizeof(ip.b) - 1] = (uint8_t)(view_first_gate(v) + nth);
	return ip;
}

void
view_gate_addresses(const struct view *v, uint32_t vni, struct facts *to)
{
	const struct proxy_settings *settings = settings_of(v);
	struct fact f;

	for (uint32_t i = 0; settings != NULL && i < ROUTE_PORTS_MAX; i++) {
		fact_init(&f, FACT_ADDRESS, vni);
		f.key.ip = gate_ip(v, i);
		f.value.bits = sizeof(struct ip) * 8;
		facts_add(to, &f);
		if (!settings->uses_ingress)
			continue;
		fact_init(&f, FACT_SELF, vni);
		f.key.ip = gate_ip(v, i);
		facts_add(to, &f);
	}
}

/* A task that was orphaned with its node loses its gates, which aborts the
 * requests that wait for it. */
void
view_gates(const struct view *v, uint32_t vni, const struct view_item *task,
	   struct facts *to)
{
	const struct net_task *t = task->i.task;
	struct fact f;

	if (t->routes.count == 0 || !task->has_addr ||
	    gate_port(&task->addr.ip) == 0 || settings_of(v) == NULL)
		return;
	if (t->state != NET_TASK_UP &&
	    view_doubts(v, str_or(t->node_id, "")) == DOUBT_DEAD)
		return;
	for (uint32_t i = 0; i < t->routes.count && i < ROUTE_PORTS_MAX; i++) {
		fact_init(&f, FACT_SERVICE, vni);
		f.key.ip = gate_ip(v, i);
		f.key.proto = IP_TCP;
		f.key.port = gate_port(&task->addr.ip);
		facts_add(to, &f);
		f.key.kind = FACT_BACKEND;
		f.key.to = task->addr.ip;
		f.key.to_port = (uint16_t)t->routes.v[i].port;
		f.value.weight = 1;
		facts_add(to, &f);
	}
}

static uint64_t
hash_of(struct view_item *x)
{
	owned(buf_fini) struct buf packed = { .secret = true };

	if (x->hash == 0) {
		model_pack(&net_item_type, &x->i, &packed);
		x->hash = net_item_hash(packed.p, packed.len);
	}
	return x->hash;
}

struct view_proxy_items
view_proxy_items(struct view *v, struct arena *a)
{
	struct view_proxy_items ret = { 0 };

	view_sweep(v);
	if (settings_of(v) == NULL)
		return ret;
	for (size_t i = 0; i < v->count; i++) {
		const struct net_item *x = &v->items[i]->i;

		if (x->type == OBJECT_TASK) {
			if (x->task->routes.count > 0 &&
			    x->task->state >= NET_TASK_UP)
				*array_push(&ret.tasks, a) = *x;
		} else if (x->type == OBJECT_NODE) {
			*array_push(&ret.tasks, a) = *x;
		} else if (v->items[i]->is_for_proxy) {
			*array_push(&ret.others, a) = *x;
			ret.hash += hash_of(v->items[i]);
		}
	}
	for (size_t i = 0; i < v->doubted_count; i++)
		*array_push(&ret.silent, a) = v->doubted[i].node_id;
	return ret;
}

static bool
runs_here(const struct view *v, const char *service_id)
{
	for (size_t i = 0; i < v->local_count; i++)
		if (str_eq(v->locals[i]->task->service_id, service_id))
			return true;
	return false;
}

bool
view_needs_others(struct view *v)
{
	view_sweep(v);
	for (size_t i = 0; i < v->count; i++) {
		const struct net_task *t = v->items[i]->i.task;

		if (t != NULL && t->state == NET_TASK_UP &&
		    !str_empty(t->service_id) &&
		    !str_eq(t->node_id, v->node_id) &&
		    !runs_here(v, t->service_id))
			return true;
	}
	return false;
}

bool
view_serves_visitors(const struct view *v)
{
	for (size_t i = 0; i < v->local_count; i++) {
		const struct task *t = v->locals[i]->task;

		if (endpoint_uses_ingress(t->endpoint, &t->spec) ||
		    endpoint_routes_to_host(t->endpoint, &t->spec))
			return true;
	}
	return false;
}
