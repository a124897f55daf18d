/*
 * addresses.c - the leader decides which hosts probe which addresses, and sums
 * up their results. These are facts for core/manager/verdict.
 *
 * The addresses are the hosts' own that DNS lists, or that the cluster would
 * add. Each is probed by the next host in the ring of nodes. Only if that gets
 * no answer do witnesses try it too. A witness is a host whose own address
 * answers on that port, so there is none if all hosts are behind a firewall for
 * a CDN, or behind NAT without hairpinning. A port fails only if there is a
 * witness, and no host gets an answer.
 */
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/checks/checks_impl.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/system.h"
#include "core/model/port.h"
#include "core/model/proxy/proxy.h"
#include "core/model/proxy/public_dns.h"

#define WITNESSES_MAX 8

/* A node that can probe. */
struct observer {
	const char *id;
	const struct checks_report *report; /* only during a step */
	uint64_t own_ports[2];		    /* that answer, by is_ipv6() */
	struct address_probes orders;
};

struct subject {
	const char *address, *node_id;
	uint64_t generation;
	uint32_t place; /* of the first observer after its node */
	struct address_facts facts;
	uint64_t failed_ms; /* since when a port has failed; or 0 */
};

static bool
is_ipv6(const struct subject *s)
{
	return strchr(s->address, ':') != NULL;
}

/* The previous release does not probe, and takes a probe for a load balancer's
 * check. */
static bool
takes_part(const struct controllers *m, const struct node_object *n)
{
	return release_of_version(n->description.engine.version) >=
		       RELEASE_0_8 &&
	       (n->status.state != NODE_READY ||
		checks_report_of(m, n->head.id) != NULL);
}

/* Returns 0 if the node has no proxy that should answer. A result from before a
 * failure or a new proxy says nothing about the time after it. */
static uint64_t
generation_of(const struct controllers *m, const struct node_object *n)
{
	const struct task *t = proxy_task_on(m->state, n->head.id);
	const struct proxy_status *status = proxy_status_of(t);

	if (status == NULL || !status->serves || !takes_part(m, n))
		return 0;
	return hash_add((uint64_t)n->down_since, t->head.id,
			strlen(t->head.id)) |
	       1;
}

/* ---- who and what -------------------------------------------------------- */

static void
find_observers(struct address_plan *to, const struct controllers *m)
{
	state_each (struct node_object, n, m->state, OBJECT_NODE)
		if (n->status.state == NODE_READY && takes_part(m, n))
			*array_push(&to->observers,
				    &to->arena) = (struct observer){
				arena_strdup(&to->arena, n->head.id),
				.report = checks_report_of(m, n->head.id)
			};
	for (uint32_t i = 0; i < to->observers.count; i++)
		(void)map_put(&to->by_node, to->observers.v[i].id,
			      &to->observers.v[i]);
}

static void
add_subject(struct address_plan *to, const struct controllers *m,
	    const char *address, const char *node_id)
{
	const struct node_object *n =
		state_get(m->state, OBJECT_NODE, str_or(node_id, ""));
	const struct observer *own = map_get(&to->by_node, str_or(node_id, ""));
	struct subject *s;

	if (n == NULL || generation_of(m, n) == 0 ||
	    map_get(&to->by_address, address) != NULL)
		return;
	s = arena_alloc(&to->arena, sizeof(*s));
	s->address = arena_strdup(&to->arena, address);
	s->node_id = arena_strdup(&to->arena, node_id);
	s->generation = generation_of(m, n);
	s->place = own != NULL ? (uint32_t)(own - to->observers.v) + 1
			       : to->subjects.count;
	*array_push(&to->subjects, &to->arena) = s;
	(void)map_put(&to->by_address, s->address, s);
}

static void
find_subjects(struct address_plan *to, const struct controllers *m)
{
	const struct public_dns *d = public_dns_of(state_cluster(m->state));
	const struct dns_hosts *kept = &dns_keeper_of(d)->hosts;

	for (uint32_t i = 0; i < kept->count; i++)
		add_subject(to, m, kept->v[i].address, kept->v[i].node_id);
	for (uint32_t i = 0; i < d->targets.count; i++)
		add_subject(to, m, d->targets.v[i].address,
			    d->targets.v[i].node_id);
}

/* ---- results ------------------------------------------------------------- */

static void
note_answers(struct address_plan *to, const struct observer *o)
{
	for (uint32_t i = 0; i < o->report->probes.count; i++) {
		const struct address_probe *x = &o->report->probes.v[i];
		struct subject *s =
			map_get(&to->by_address, str_or(x->address, ""));
		struct observer *owner;

		if (s == NULL || s->generation != x->generation)
			continue;
		s->facts.passed |= x->passed;
		owner = map_get(&to->by_node, s->node_id);
		if (owner != NULL)
			owner->own_ports[is_ipv6(s)] |= x->passed;
	}
}

/* Orders o to probe s, and returns its result so far. */
static struct address_probe
ask(struct address_plan *to, struct observer *o, const struct subject *s)
{
	const struct address_probes *results = &o->report->probes;

	*array_push(&o->orders, &to->arena) =
		(struct address_probe){ s->address,
					.generation = s->generation };
	to->orders_hash =
		hash_add(to->orders_hash + s->generation, o->id, strlen(o->id));
	to->orders_hash =
		hash_add(to->orders_hash, s->address, strlen(s->address));
	for (uint32_t i = 0; i < results->count; i++)
		if (str_eq(results->v[i].address, s->address) &&
		    results->v[i].generation == s->generation)
			return results->v[i];
	return (struct address_probe){ .is_pending = true };
}

/* The first observer counts only if it is a witness too. Returns the ports that
 * have failed for all witnesses. */
static uint64_t
assign(struct address_plan *to, struct subject *s)
{
	uint64_t doubted = PORTS_BOTH, failed = 0, disputed = 0;
	unsigned asked = 0;

	for (uint32_t i = 0;
	     i < to->observers.count && doubted != 0 && asked <= WITNESSES_MAX;
	     i++) {
		struct observer *o =
			&to->observers.v[(s->place + i) % to->observers.count];
		const uint64_t witnessed = o->own_ports[is_ipv6(s)] & doubted;
		struct address_probe x;

		if (str_eq(o->id, s->node_id) ||
		    o->orders.count == PROBED_ADDRESSES_MAX ||
		    (asked > 0 && witnessed == 0))
			continue;
		x = ask(to, o, s);
		s->facts.is_pending |= x.is_pending;
		failed |= witnessed & x.failed;
		disputed |= witnessed & ~x.failed;
		if (asked++ == 0)
			doubted = x.is_pending ? 0 : PORTS_BOTH & ~x.passed;
	}
	return failed & ~disputed & ~s->facts.passed;
}

/* ---- steps --------------------------------------------------------------- */

/* Returns whether a visitor has got through to the node after that time. */
static bool
has_visitor_since(const struct controllers *m, const char *node_id,
		  uint64_t since_ms)
{
	const struct checks_report *r = checks_report_of(m, node_id);

	return r != NULL && r->visit_age_ms != 0 &&
	       r->visit_age_ms <= feature_report_ms(r) &&
	       feature_report_ms(r) - r->visit_age_ms >= since_ms;
}

/* Returns whether the facts of s differ from those in was, which may be NULL.
 */
static bool
follow(const struct plan *p, struct subject *s, const struct subject *was)
{
	const bool continues = was != NULL && was->generation == s->generation;

	if (s->facts.failed != 0) {
		s->failed_ms = continues && was->failed_ms != 0
				       ? was->failed_ms
				       : max_u64(p->now.mono_ms, 1);
		s->facts.has_visitors =
			has_visitor_since(p->m, s->node_id, s->failed_ms);
	}
	return !continues || was->facts.passed != s->facts.passed ||
	       was->facts.failed != s->facts.failed ||
	       was->facts.is_pending != s->facts.is_pending ||
	       was->facts.has_visitors != s->facts.has_visitors;
}

void
address_plan_fini(struct address_plan *x)
{
	map_fini(&x->by_node);
	map_fini(&x->by_address);
	arena_fini(&x->arena);
}

bool
address_plan_is_needed(const struct address_plan *x, const struct state *s)
{
	const struct public_dns *d = public_dns_of(state_cluster(s));

	return x->subjects.count > 0 || d->targets.count > 0 ||
	       dns_keeper_of(d)->hosts.count > 0;
}

void
address_plan_step(struct address_plan *x, struct controllers *m, struct plan *p)
{
	struct address_plan next = { 0 };
	bool has_news, awaits_answer = false;

	if (!address_plan_is_needed(x, m->state))
		return;
	find_observers(&next, m);
	find_subjects(&next, m);
	for (uint32_t i = 0; i < next.observers.count; i++)
		note_answers(&next, &next.observers.v[i]);
	for (uint32_t i = 0; i < next.subjects.count; i++) {
		struct subject *s = next.subjects.v[i];

		s->facts.failed = assign(&next, s);
		awaits_answer |= s->facts.is_pending && s->facts.passed == 0;
	}
	has_news = next.subjects.count != x->subjects.count;
	for (uint32_t i = 0; i < next.subjects.count; i++) {
		struct subject *s = next.subjects.v[i];

		/* Another host may yet become a witness. */
		s->facts.is_pending |= awaits_answer && s->facts.passed == 0;
		has_news |= follow(p, s, map_get(&x->by_address, s->address));
	}
	if (has_news)
		feature_wake_on(m, ON_ADDRESS_FACTS);
	m->has_new_orders |= next.orders_hash != x->orders_hash;
	address_plan_fini(x);
	*x = next;
}

struct address_probes
address_plan_orders(const struct address_plan *x, const char *node_id)
{
	const struct observer *o = map_get(&x->by_node, node_id);

	return o != NULL ? o->orders : (struct address_probes){ 0 };
}

static uint64_t
ports_with(const struct controllers *m, const struct node_object *n,
	   enum port_verdict verdict)
{
	const struct checks_report *r = checks_report_of(m, n->head.id);
	uint64_t ret = 0;

	if (exposed_verdict(r, PROXY_HTTP_PORT, PROTO_TCP) == verdict)
		ret |= PORTS_HTTP;
	if (exposed_verdict(r, PROXY_HTTPS_PORT, PROTO_TCP) == verdict)
		ret |= PORTS_HTTPS;
	return ret;
}

/* A visitor that gets through excuses a closed port; see ports.c. */
static uint64_t
ports_without_excuse(const struct node_object *n)
{
	uint64_t ret = 0;

	if (checks_fail_for(n, PROBLEM_PORT_BLOCKED, "80"))
		ret |= PORTS_HTTP;
	if (checks_fail_for(n, PROBLEM_PORT_BLOCKED, "443"))
		ret |= PORTS_HTTPS;
	return ret;
}

struct address_facts
address_plan_facts(const struct address_plan *x, const struct controllers *m,
		   const struct node_object *n, const char *address)
{
	const struct subject *s = map_get(&x->by_address, address);
	const uint64_t generation = generation_of(m, n);
	struct address_facts ret = { .is_pending = generation != 0 };

	/* Several nodes may be behind one gateway. */
	if (s != NULL &&
	    (s->generation == generation || !str_eq(s->node_id, n->head.id)))
		ret = s->facts;
	/* The probes miss a firewall that admits only the cluster's hosts. */
	ret.blocked = ports_with(m, n, PORT_CLOSED) & ports_without_excuse(n);
	ret.admitted = ports_with(m, n, PORT_OPEN);
	ret.loses_visitors = checks_stored(n, PROBLEM_VISITORS_LOST) != NULL;
	ret.is_open = checks_down_host(m, n->head.id) == DOWN_HOST_OPEN;
	return ret;
}
