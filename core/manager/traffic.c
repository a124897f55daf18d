/* traffic.c - see traffic.h. */
#include "core/manager/traffic.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/model/host/witness.h"
#include "core/model/net_item.h"

struct census {
	size_t nodes, public_nodes, up_nodes;
};

static bool
is_public(const struct node_object *n)
{
	return n != NULL && ip_text_is_public(node_data_addr(n));
}

static struct census
census_of(const struct state *s, bool counts_witnesses)
{
	struct census ret = { 0 };

	state_each (struct node_object, n, s, OBJECT_NODE) {
		if (!counts_witnesses &&
		    kvs_get(&n->spec.labels, LABEL_WITNESS) != NULL)
			continue;
		ret.nodes++;
		ret.public_nodes += is_public(n);
		ret.up_nodes += n->status.state != NODE_DOWN;
	}
	return ret;
}

static struct census
with_newcomer(struct census c, const char *addr)
{
	c.nodes++;
	c.public_nodes += ip_text_is_public(addr);
	return c;
}

static bool
crosses_internet(struct census c)
{
	return c.nodes > 1 && c.public_nodes > 0;
}

enum traffic
traffic_of(const struct state *s)
{
	const struct census c = census_of(s, true);

	if (encryption_applies(encryption_of(state_cluster(s)), c.nodes,
			       c.public_nodes > 0))
		return TRAFFIC_ENCRYPTED;
	return crosses_internet(c) ? TRAFFIC_EXPOSED : TRAFFIC_PRIVATE;
}

bool
traffic_is_inherited(const struct state *s)
{
	return state_cluster(s) != NULL &&
	       !encryption_is_set(state_cluster(s)) &&
	       crosses_internet(census_of(s, true));
}

/* ---- the default --------------------------------------------------------- */

/* Inherited plain text is left to the tested switch. A single node that is up,
 * as after a restore, has no traffic that a join could interrupt. */
static bool
needs_default(struct census before, struct census after)
{
	return crosses_internet(after) &&
	       (!crosses_internet(before) ||
		(after.nodes > before.nodes && before.up_nodes <= 1));
}

static bool
exposes(const struct state *s, const struct tx *tx)
{
	size_t added = 0, made_public = 0;
	struct census before, after;

	for (size_t i = 0; i < tx->count; i++) {
		const struct node_object *is = tx->ops[i].object, *was;

		if (tx->ops[i].type != OBJECT_NODE || is == NULL)
			continue;
		was = state_get(s, OBJECT_NODE, is->head.id);
		added += was == NULL;
		made_public += is_public(is) && !is_public(was);
	}
	if (added + made_public == 0)
		return false;
	before = after = census_of(s, true);
	after.nodes += added;
	after.public_nodes += made_public;
	return needs_default(before, after);
}

/* A long transaction is applied in parts, so the cluster comes first. */
static struct cluster *
edit_cluster_first(const struct state *s, struct tx *tx)
{
	size_t at = 0;
	struct tx_op op;

	while (at < tx->count && (tx->ops[at].type != OBJECT_CLUSTER ||
				  tx->ops[at].object == NULL))
		at++;
	if (at < tx->count)
		return tx->ops[at].object;
	tx_put(tx, object_clone(state_cluster(s)),
	       state_cluster(s)->head.version.index);
	op = tx->ops[at];
	memmove(&tx->ops[1], &tx->ops[0], at * sizeof(op));
	tx->ops[0] = op;
	return op.object;
}

void
traffic_protect(const struct state *s, struct tx *tx)
{
	const struct cluster *c = state_cluster(s);

	if (c != NULL && !encryption_is_set(c) && exposes(s, tx))
		encryption_set(edit_cluster_first(s, tx), "auto");
}

/* ---- routes that bypass the overlay -------------------------------------- */

static bool
has_plain_route_to_host(const struct service_spec *spec)
{
	struct route_specs all;

	if (spec == NULL ||
	    !endpoint_routes_to_host(spec->endpoint, &spec->task))
		return false;
	all = routes_of(spec->endpoint);
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].port != 0 && all.v[i].protocol != ROUTE_HTTPS &&
		    all.v[i].tls != ROUTE_TLS_PASSTHROUGH)
			return true;
	return false;
}

/* A witness runs neither a proxy nor a task. */
bool
traffic_bypasses(const struct state *s, const struct service_spec *spec)
{
	return has_plain_route_to_host(spec) &&
	       encryption_of(state_cluster(s)) != ENCRYPTION_OFF &&
	       crosses_internet(census_of(s, false));
}

int
traffic_check_service(const struct state *s, const struct service_spec *current,
		      const struct service_spec *spec, struct err *e)
{
	if (has_plain_route_to_host(current) || !traffic_bypasses(s, spec))
		return 0;
	return err_set(e, -EINVAL,
		       "%.64s uses the host's network, so the proxies would "
		       "send its requests between public addresses "
		       "unencrypted: " TRAFFIC_BYPASS_REMEDY,
		       spec->name);
}

/* ---- joins --------------------------------------------------------------- */

static const struct service *
find_new_bypass(const struct state *s, const char *addr)
{
	const struct census before = census_of(s, false);

	if (crosses_internet(before) ||
	    !crosses_internet(with_newcomer(before, addr)))
		return NULL;
	state_each (struct service, x, s, OBJECT_SERVICE)
		if (has_plain_route_to_host(&x->spec))
			return x;
	return NULL;
}

struct traffic_join
traffic_join_needs(const struct state *s, const char *addr, bool is_witness)
{
	const struct cluster *c = state_cluster(s);
	const struct census before = census_of(s, true);
	const struct census after = with_newcomer(before, addr);
	const enum encryption setting =
		encryption_is_set(c) ? encryption_of(c) : ENCRYPTION_AUTO;

	if (!encryption_applies(setting, after.nodes, after.public_nodes > 0))
		return (struct traffic_join){ 0 };
	return (struct traffic_join){
		.of_newcomer = true,
		.of_others = encryption_is_set(c)
				     ? traffic_of(s) != TRAFFIC_ENCRYPTED
				     : needs_default(before, after),
		.bypass = is_witness ? NULL : find_new_bypass(s, addr),
	};
}
