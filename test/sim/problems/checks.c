/* checks.c - the driver of the checks that each node repeats, and the incidents
 * that only these checks find. */
#include "core/base/str.h"
#include "core/protocol/host_check.h"
#include "test/sim/cert/cert.h"
#include "test/sim/problems/problems.h"

#define HOUR_NS (3600 * NS_PER_S)

struct run {
	struct host *host;
	uint64_t daemon;
	struct host_check_order order;
};

static void
give(const struct run *x, const struct host_check_result *r)
{
	if (x->host->daemon == x->daemon && x->host->node != NULL)
		host_give(x->host,
			  &(struct event){ EVENT_HOST_CHECK, .host_check = r });
}

static void
on_listening(struct world *w, void *ctx, uint64_t nonce)
{
	(void)w;
	give(ctx, &(struct host_check_result){ nonce, .is_listening = true });
}

static bool
takes_connections(struct world *w, const char *ip)
{
	for (int i = 0; i < w->host_count; i++)
		if (str_eq(w->hosts[i].ip, ip))
			return w->hosts[i].container_count > 0;
	return false;
}

static void
on_ended(struct world *w, void *ctx, uint64_t nonce)
{
	owned(arena_fini) struct arena a = { 0 };
	struct foreign_chain chains[] = {
		{ "inet", "filter", "in", HOOK_INPUT },
		{ "ip", "filter", "FORWARD", HOOK_FORWARD }
	};
	struct finding no_runtime = { FINDING_NO_RUNTIME, .what = "runc" };
	struct run *x = ctx;
	const enum host_fault fault = x->host->fault;
	struct host_check_result r = {
		nonce,
		.findings = { &no_runtime, fault == HOST_MISSING_RUNTIME },
		.ports = { x->order.ports.v, x->order.ports.count },
		.default_route =
			fault != HOST_MISSING_ROUTE ? "dev eth0" : NULL,
		.misses_ingress =
			fault == HOST_BLOCKS_PROXY && x->order.ingress != NULL,
		.firewall = { "swarm0", .has_ufw = dice(w, 4) == 0,
			      .has_firewalld = dice(w, 4) == 0,
			      .has_legacy = dice(w, 2) == 0,
			      .chains = { chains, 2 } },
	};

	for (uint32_t i = 0; i < r.ports.count; i++) {
		r.ports.v[i].own = fault == HOST_BLOCKS_PORTS
					   ? SIGHTING_DROPPED
					   : SIGHTING_ANSWERED;
		r.ports.v[i].peer =
			x->order.awaits_peer ? r.ports.v[i].own : SIGHTING_NONE;
	}
	for (uint32_t i = 0; i < x->order.down_hosts.count; i++)
		if (takes_connections(w, x->order.down_hosts.v[i]))
			*array_push(&r.open_hosts, &a) =
				x->order.down_hosts.v[i];
	give(x, &r);
}

void
checks_take_order(struct host *h, const struct host_check_order *o)
{
	struct world *w = h->w;
	struct run *x;

	if (!str_empty(o->call))
		return;
	x = arena_dup(&w->arena, &(struct run){ h, .daemon = h->daemon },
		      sizeof(*x));
	model_copy(&host_check_order_type, o, &w->arena, &x->order);
	if (o->awaits_peer)
		world_at(w, h, w->us, on_listening, x, o->nonce);
	world_at(w, h, w->us + 1 + dice(w, o->timeout_ms * US_PER_MS + 1),
		 on_ended, x, o->nonce);
}

/* ---- incidents ---------------------------------------------------------- */

const char *
checks_spoil_host(struct world *w)
{
	static const enum host_fault faults[] = { HOST_MISSING_RUNTIME,
						  HOST_MISSING_ROUTE,
						  HOST_BLOCKS_PROXY };

	if (incidents_deploy_route(w) == NULL)
		return NULL;
	/* A route can only be lost if a check has seen it. */
	world_run(w, w->us + 20 * US_PER_S);
	w->hosts->fault = faults[dice(w, ARRAY_LEN(faults))];
	return w->hosts->name;
}

const char *
checks_block_ports(struct world *w)
{
	w->hosts->fault = HOST_BLOCKS_PORTS;
	return incidents_deploy_route(w) != NULL ? w->hosts->name : NULL;
}

const char *
checks_set_clock(struct world *w)
{
	if (w->host_count < 2)
		return NULL;
	/* Each certificate looks expired, also the one that it gets now. So it
	 * asks once more when its clock is right again. */
	for (int i = 0; i < 2 && w->authority != NULL; i++)
		ca_excuse(w, NULL);
	host_jump(w->hosts, HOUR_NS / 6);
	return w->hosts->name;
}
