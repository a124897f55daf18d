/*
 * tasks.c - finds the task behind a port: the tasks of the mesh, and
 * those of this node. Both lists come from the facts that this node wants.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/model/net_item.h"
#include "core/overlay/gate.h"
#include "net/relay/relay_impl.h"

#define IPV4_MIN_S 1.
#define IPV4_MAX_S 64.

/* Returns the index of the first fact not ordered before (kind, proto). Facts
 * are sorted. */
static size_t
first_of(const struct fact *facts, size_t count, uint8_t kind, uint8_t proto)
{
	return sorted_place(count, i,
			    facts[i].key.kind < kind ||
				    (facts[i].key.kind == kind &&
				     facts[i].key.proto < proto));
}

/* *t must be zeroed, because tasks are compared with their padding. */
static void
keep_task(struct relay_task *t, const struct fact *f)
{
	const struct fact_key *k = &f->key;

	t->drains = f->value.weight == 0;
	t->vni = k->vni;
	t->proto = k->proto;
	t->port = k->port;
	t->target = k->to_port;
	t->ip = fact_ipv6(&k->to);
}

/* Returns the address of the published ports. The proxy's gates have others. */
static uint32_t
leg_of(const struct fact *facts, size_t count)
{
	size_t at = first_of(facts, count, FACT_SPACE, 0);
	uint32_t leg = 0;

	for (; at < count && facts[at].key.kind == FACT_SPACE; at++)
		leg |= facts[at].value.leg;
	return leg;
}

static bool
is_hashed(const struct fact *facts, size_t count, const struct fact *backend)
{
	struct fact_key k = backend->key;
	size_t at;

	k.kind = FACT_SERVICE;
	k.to = (struct ip){ 0 };
	k.to_port = 0;
	at = sorted_place(count, i, fact_compare_keys(&facts[i].key, &k) < 0);
	return at < count && (facts[at].value.flags & FACT_HASHED);
}

/* Starts at protocol 1: the backends of virtual IPs have protocol 0. */
static void
keep_tasks(struct relay_settings *w, const struct fact *facts, size_t count)
{
	size_t at = first_of(facts, count, FACT_BACKEND, 1);
	size_t end = first_of(facts, count, FACT_BACKEND + 1, 0);
	uint32_t leg = leg_of(facts, count);

	mem_free(w->tasks);
	w->tasks = mem_new_array(end - at + 1, sizeof(*w->tasks));
	w->task_count = 0;
	for (; at < end; at++) {
		struct relay_task *t = &w->tasks[w->task_count];

		if (leg != 0 && ip_v4(&facts[at].key.ip) != leg)
			continue;
		w->task_count++;
		keep_task(t, &facts[at]);
		t->hashed = is_hashed(facts, count, &facts[at]);
	}
}

static uint32_t
ingress_of(const struct fact *facts, size_t count)
{
	size_t at = first_of(facts, count, FACT_SPACE, 0);

	for (; at < count && facts[at].key.kind == FACT_SPACE; at++)
		if (facts[at].value.flags & FACT_INGRESS)
			return facts[at].key.vni;
	return 0;
}

static void
keep_locals(struct relay_settings *w, const struct fact *facts, size_t count)
{
	size_t at = first_of(facts, count, FACT_RESOLVER, 0);
	size_t end = first_of(facts, count, FACT_RESOLVER + 1, 0);

	mem_free(w->locals);
	w->locals = mem_new_array(end - at + 1, sizeof(*w->locals));
	w->local_count = 0;
	for (; at < end; at++) {
		struct relay_local *l = &w->locals[w->local_count++];

		snprintf(l->task, sizeof(l->task), "%s", facts[at].key.task);
		l->pid = facts[at].value.pid;
		l->born = facts[at].value.born;
	}
}

/* Both lists are sorted by task ID. */
static void
keep_interfaces(struct relay_settings *w, const struct fact *facts,
		size_t count)
{
	size_t at = first_of(facts, count, FACT_TASK, 0), i = 0;
	uint32_t vni = ingress_of(facts, count);

	for (; at < count && facts[at].key.kind == FACT_TASK; at++) {
		const struct fact_key *k = &facts[at].key;

		if (k->vni != vni)
			continue;
		while (i < w->local_count &&
		       strcmp(w->locals[i].task, k->task) < 0)
			i++;
		if (i == w->local_count ||
		    strcmp(w->locals[i].task, k->task) != 0)
			continue;
		w->locals[i].vni = vni;
		w->locals[i].ip = fact_ipv6(&k->ip);
	}
}

static size_t
count_gates(const struct fact *facts, size_t count, uint8_t kind)
{
	const uint32_t first = leg_of(facts, count) - GATE_BELOW_LEG;
	const uint32_t vni = ingress_of(facts, count);
	size_t at = first_of(facts, count, kind, 0), ret = 0;

	for (; at < count && facts[at].key.kind == kind; at++)
		ret += facts[at].key.vni == vni &&
		       ip_is_v4(&facts[at].key.ip) &&
		       ip_v4(&facts[at].key.ip) - first <
			       1U << (32 - GATE_BITS);
	return ret;
}

void
relay_settings_tasks(struct relay_settings *w, const struct fact *facts,
		     size_t count)
{
	keep_tasks(w, facts, count);
	keep_locals(w, facts, count);
	keep_interfaces(w, facts, count);
	w->has_host_proxy = count_gates(facts, count, FACT_ADDRESS) > 0 &&
			    count_gates(facts, count, FACT_SELF) == 0;
}

static bool
takes(const struct relay_task *t, const struct relay_goal *g)
{
	return t->port == g->target && !t->drains &&
	       t->proto == (g->udp ? IPPROTO_UDP : IPPROTO_TCP);
}

static uint64_t
score(const struct relay_task *t, const struct in6_addr *caller)
{
	uint32_t backend;

	memcpy(&backend, t->ip.b + FACT_IPV6_BITS / 8, sizeof(backend));
	return fact_score(net_item_hash(caller, sizeof(*caller)), backend);
}

bool
relay_choose(struct relay_server *r, const struct relay_goal *g,
	     const struct in6_addr *caller, struct relay_task *ret)
{
	const struct relay_task *t = r->settings.tasks;
	size_t count = 0, before;

	for (size_t i = 0; i < r->settings.task_count; i++)
		count += takes(&t[i], g);
	if (count == 0)
		return false;
	before = r->turns++ % count;
	while (!takes(t, g) || before-- > 0)
		t++;
	for (size_t i = 0; t->hashed && i < r->settings.task_count; i++)
		if (takes(&r->settings.tasks[i], g) &&
		    score(&r->settings.tasks[i], caller) > score(t, caller))
			t = &r->settings.tasks[i];
	*ret = *t;
	return t->ipv4_until <= ev_now(r->loop);
}

static bool
is_same(const struct relay_task *a, const struct relay_task *b)
{
	return a->port == b->port && a->proto == b->proto && a->vni == b->vni &&
	       a->target == b->target &&
	       memcmp(&a->ip, &b->ip, sizeof(a->ip)) == 0;
}

bool
relay_is_gone(const struct relay_server *r, const struct relay_task *t)
{
	bool gone = t->proto != 0;

	for (size_t i = 0; i < r->settings.task_count && gone; i++)
		gone = !is_same(&r->settings.tasks[i], t);
	return gone;
}

static void
use_ipv4(struct relay_task *t, ev_tstamp now)
{
	if (t->ipv4_until > now)
		return; /* another connection reported it already */
	t->ipv4_s = t->ipv4_s == 0. ? IPV4_MIN_S : 2 * t->ipv4_s;
	if (t->ipv4_s > IPV4_MAX_S)
		t->ipv4_s = IPV4_MAX_S;
	t->ipv4_until = now + t->ipv4_s;
}

void
relay_no_answer(struct relay_server *r, const struct relay_task *t)
{
	for (size_t i = 0; i < r->settings.task_count; i++)
		if (memcmp(&r->settings.tasks[i].ip, &t->ip, sizeof(t->ip)) ==
		    0)
			use_ipv4(&r->settings.tasks[i], ev_now(r->loop));
}

bool
relay_find(struct relay_server *r, const char *task, struct relay_local *ret)
{
	bool found = false;

	for (size_t i = 0; i < r->settings.local_count && !found; i++) {
		found = strcmp(r->settings.locals[i].task, task) == 0;
		*ret = r->settings.locals[i];
	}
	return found;
}
