/* view_peers.c - the other nodes, and the state of the paths to them. */
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/overlay/view_impl.h"

void
view_flaws(struct view *v, const struct path_flaw *all, size_t count)
{
	mem_free(v->flaws);
	v->flaws = count > 0 ? mem_dup(all, count * sizeof(*all)) : NULL;
	v->flaw_count = count;
}

static struct view_peer
peer_of(const struct view *v, const struct view_item *node)
{
	struct view_peer p = { node->i.id,
			       .data_addr = node->i.node->data_addr };

	for (size_t i = 0; node->has_addr && i < v->flaw_count; i++)
		if (memcmp(&v->flaws[i].balancer, &node->addr.ip,
			   sizeof(struct ip)) == 0)
			p.path = v->flaws[i].state;
	for (size_t i = 0; i < v->doubted_count; i++) {
		if (!str_eq(v->doubted[i].node_id, p.id))
			continue;
		p.doubt = v->doubted[i].doubt;
		if (v->doubted[i].cut)
			p.path = PATH_CUT;
	}
	return p;
}

struct view_peers
view_peers(struct view *v, struct arena *a)
{
	struct view_peers ret = { .vxlan_port = v->encrypts_ingress
							? view_esp_port(v)
							: view_vxlan_port(v) };
	const char *ingress = NULL;

	view_sweep(v);
	for (size_t i = 0; i < v->count; i++)
		if (v->items[i]->i.type == OBJECT_NETWORK &&
		    v->items[i]->i.network->ingress)
			ingress = v->items[i]->i.network_id;
	for (size_t i = 0; ingress != NULL && i < v->count; i++)
		if (v->items[i]->i.type == OBJECT_NODE &&
		    str_eq(v->items[i]->i.network_id, ingress))
			*array_push(&ret, a) = peer_of(v, v->items[i]);
	return ret;
}
