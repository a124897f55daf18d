/* data_path.c - tells the user when overlay networks cannot reach other nodes.
 * The kernel's thread finds that out (net/overlay/echo.c). */
#include "core/node/member/identity_addr.h"
#include "core/node/node_impl.h"

/* Returns the address that other nodes use for this one; "": not known yet. */
static const char *
data_addr(const struct node *n)
{
	const struct node_reach *r = &n->reach;

	if (r->data_addr[0] != '\0')
		return r->data_addr;
	return r->manager_addr[0] == ':' || r->manager_addr[0] == '\0'
		       ? r->seen_ip
		       : r->manager_addr;
}

static bool
is_behind_nat(const struct node *n)
{
	return addr_is_foreign(data_addr(n), &n->host.addrs);
}

bool
data_path_is_untested(const struct node *n)
{
	if (n->node_id[0] == '\0' || n->network.paths_tested)
		return false;
	return is_behind_nat(n) ||
	       (n->phase == NODE_WORKER && data_addr(n)[0] == '\0');
}

const char *
data_path_trouble(const struct node *n, struct arena *a)
{
	size_t count =
		n->network.view != NULL ? view_cut_count(n->network.view) : 0;

	if (count == 0)
		return NULL;
	return arena_printf(
		a,
		"Overlay networks do not work between this host and %zu "
		"other%s: VXLAN packets are being dropped. %s",
		count, count == 1 ? "" : "s",
		is_behind_nat(n)
			? "This host is behind NAT: forward UDP port 4789 (or "
			  "the cluster's --data-path-port) to it, or connect "
			  "the hosts through a tunnel such as WireGuard."
			: "Run \"swarm doctor\" on a manager to see which, and "
			  "why.");
}
