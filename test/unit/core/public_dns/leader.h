/* leader.h - a leader of three hosts, a site, and the site's records. */
#ifndef TEST_UNIT_CORE_PUBLIC_DNS_LEADER_H
#define TEST_UNIT_CORE_PUBLIC_DNS_LEADER_H

#include <string.h>

#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/protocol/dns_lookup.h"
#include "core/proxy/proxy.h"
#include "core/public_dns/public_dns.h"
#include "test/unit/core/manager/cluster.h"

#define SITE "shop.example.com"
#define ALL "203.0.113.1,203.0.113.2,203.0.113.3"

static struct cluster_test cluster;
static struct arena arena;
static const char *records; /* with commas; NULL: DNS does not answer */
static const char *zone;
static bool is_alias, is_covered;
static uint64_t ttl_s;
static LIST_OF(struct call_order) calls;
static unsigned lookup_count;

static struct strings
words(const char *text)
{
	const struct kvs labels = kvs_with(&(struct kvs){ 0 }, &arena, "k",
					   arena_strdup(&arena, text));

	return proxy_label_list(&labels, "k", &arena);
}

static void
take_call(struct node *n, const struct call_order *o)
{
	(void)n;
	*array_push(&calls, &arena) = *o;
	lookup_count++;
}

static void
answer_lookups(void)
{
	struct feature_node n = { .now = cluster.now,
				  .arena = &arena,
				  .rand_state = &cluster.rand,
				  .controllers = cluster.controllers,
				  .call = take_call };
	const struct dns_lookup_result found = { words(str_or(records, "")),
						 zone, is_alias, ttl_s,
						 is_covered };

	public_dns_feature.part->step(&n);
	for (uint32_t i = 0; i < calls.count; i++)
		public_dns_feature.part->take_result(
			&n, &(struct call_result){
				    &dns_lookup_call, calls.v[i].id,
				    records == NULL ? "silence" : NULL,
				    records == NULL ? NULL : &found });
	memset(&calls, 0, sizeof(calls));
}

static void
pass_s(unsigned seconds)
{
	for (unsigned i = 0; i < seconds; i++) {
		answer_lookups();
		ct_wait_ms(&cluster, 1000);
	}
}

static void
report(const char *node_id, const char *addresses)
{
	feature_take_report(cluster.controllers, &public_dns_feature, node_id,
			    &(struct host_addresses){ words(addresses) },
			    cluster.now.mono_ms);
	ct_settle(&cluster);
}

static void
set_state(const char *node_id, enum node_state state)
{
	struct node_object *n = ct_node(&cluster, node_id);

	n->status.state = state;
	n->down_since = state == NODE_DOWN ? cluster.now.wall_ns : 0;
	ct_node_put(&cluster, n);
}

static void
set_setting(const char *label, const char *value)
{
	struct cluster *c = object_clone(state_cluster(cluster.state));

	c->spec.labels =
		kvs_with(&c->spec.labels, object_arena(c), label, value);
	ct_put(&cluster, c, TX_ANY);
	ct_settle(&cluster);
}

static void
add_site(const char *service, const char *host)
{
	struct service *s = ct_service_new(service, 3);
	struct arena *a = object_arena(s);

	s->spec.endpoint = arena_alloc(a, sizeof(*s->spec.endpoint));
	*array_add(&s->spec.endpoint->routes, a) =
		(struct route_spec){ host, .port = 80, .tls = ROUTE_TLS_OFF };
	ct_service_put(&cluster, s);
}

static void
put_status(const struct task *t, struct task_status s)
{
	struct tx tx = { .wall_ns = cluster.now.wall_ns };

	s.timestamp = cluster.now.wall_ns;
	controllers_task_status(cluster.controllers, cluster.now, t->node_id,
				t->head.id, &s, &tx);
	if (tx.count > 0)
		ct_apply(&cluster, &tx);
	else
		tx_fini(&tx);
	ct_settle(&cluster);
}

static void
run_proxy(const char *node_id)
{
	const struct task *t = proxy_task_on(cluster.state, node_id);
	struct proxy_status serves = { .serves = true };

	if (t == NULL || task_state_ended(t->status.state))
		return;
	if (!task_is_wanted(t))
		put_status(t, (struct task_status){ .state = TASK_SHUTDOWN });
	else if (t->status.proxy == NULL)
		put_status(t, (struct task_status){ .state = TASK_RUNNING,
						    .proxy = &serves });
}

static void
run_proxies(void)
{
	run_proxy("node1");
	run_proxy("node2");
	run_proxy("node3");
}

/* The hosts advertise private addresses. */
static void
begin(const char *first_records)
{
	ct_init(&cluster, 3);
	lookup_count = 0;
	records = first_records;
	zone = "example.com";
	is_alias = is_covered = false;
	ttl_s = DNS_TTL_S;
	for (int i = 1; i <= 3; i++) {
		const char *id = arena_printf(&arena, "node%d", i);
		struct node_object *n = ct_node(&cluster, id);

		n->description.engine.version = release_name(RELEASE_THIS);
		n->status.addr = arena_printf(object_arena(n), "10.0.0.%d", i);
		ct_node_put(&cluster, n);
		report(id,
		       arena_printf(&arena, "10.0.0.%d,203.0.113.%d", i, i));
	}
	add_site("web", SITE);
	run_proxies();
	pass_s(3);
}

static void
end(void)
{
	ct_fini(&cluster);
	arena_fini(&arena);
}

static struct control_env
env_now(void)
{
	return (struct control_env){ cluster.state, cluster.controllers,
				     cluster.now, &cluster.rand,
				     .node_id = "node1" };
}

/* Returns an empty problem if there is none of this kind. */
static struct problem
problem_of(const char *kind)
{
	const struct control_env env = env_now();
	const struct problems all = problems_find(&env, &arena);

	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].kind, kind))
			return all.v[i];
	return (struct problem){ .cause = "" };
}

#endif
