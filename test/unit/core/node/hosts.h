/*
 * hosts.h - several nodes in one process. Each has a simulated disk without
 * delay, a runner that executes orders immediately, fake keys and certificates
 * (test/fake_trust.h), and links that a test can break.
 */
#ifndef TEST_UNIT_CORE_NODE_HOSTS_H
#define TEST_UNIT_CORE_NODE_HOSTS_H

#include "test/unit/core/node/wires.h"
#include "core/protocol/log_frame.h"
#include "core/proxy/base.h"

/* ---- effects ------------------------------------------------------------ */

static void
take_trust(struct host *h, const struct trust_order *o)
{
	struct thing *t;

	if (o->verb == TRUST_USE) {
		h->chain = arena_strdup(&h->arena, o->own_chain);
		h->roots = arena_strdup(&h->arena, o->roots);
		OK(chain_holds(h->chain, h->roots));
	} else if (o->verb == TRUST_FORGET) {
		h->chain = h->roots = NULL;
		h->forgets++;
	} else if (o->verb == TRUST_LOCK) {
		h->locks++;
		h->sealed = o->secret.len > 0;
		if (h->sealed)
			memcpy(h->lock, o->secret.p, sizeof(h->lock));
	}
	if (h->mute_trust || o->verb == TRUST_USE || o->verb == TRUST_FORGET)
		return;
	t = thing_new(h, EVENT_TRUST);
	hosts_trust.now_ns = hosts_now.wall_ns + h->skew_ns;
	fake_trust(&hosts_trust, o, &t->arena, &t->trust);
	t->trust.err = arena_strdup(&t->arena, t->trust.err);
	t->trust.cert = arena_strdup(&t->arena, t->trust.cert);
	if (o->verb == TRUST_INSPECT && o->key.len > 0)
		t->trust.key.p = arena_dup(&t->arena, o->key.p, o->key.len);
	t->ev.trust = &t->trust;
}

static void
take_order(struct host *h, const struct runner_order *o)
{
	static const enum runner_event events[] = {
		[RUNNER_PREPARE] = RUNNER_PREPARED,
		[RUNNER_START] = RUNNER_STARTED,
		[RUNNER_PROBE] = RUNNER_PROBED,
		[RUNNER_STOP] = RUNNER_EXITED,
		[RUNNER_REMOVE] = RUNNER_REMOVED,
		[RUNNER_FREEZE] = RUNNER_FROZEN,
	};
	struct thing *t;

	h->orders[o->verb]++;
	if (o->verb > RUNNER_FREEZE) /* they have no report */
		return;
	t = thing_new(h, EVENT_RUNNER);
	t->runner = (struct runner_report){
		.event = events[o->verb],
		.task_id = arena_strdup(&t->arena, o->task_id),
		.pid = 77,
		.started_at = 5,
	};
	t->ev.report = &t->runner;
	if (o->verb != RUNNER_PREPARE)
		return;
	if (h->is_missing_content != NULL && h->kept.len == 0)
		t->runner.contents =
			(struct strings){ &h->is_missing_content, 1 };
	if (t->runner.contents.count > 0 || h->is_missing_images)
		t->runner.event = RUNNER_MISSING;
}

static void
take_supply(struct host *h, const struct supply_order *o)
{
	struct thing *t;

	h->cancels += o->verb == SUPPLY_CANCEL;
	if (o->verb == SUPPLY_COLLECT)
		h->disk_goal = o->disk_goal;
	if (o->verb == SUPPLY_PULL && h->pull_count < ARRAY_LEN(h->pulls))
		h->pulls[h->pull_count++] = o->id;
	if (o->verb == SUPPLY_TIDY && o->used.count == 0)
		buf_fini(&h->kept);
	if (o->verb != SUPPLY_KEEP)
		return;
	if (h->keep_error == NULL)
		buf_put(&h->kept, o->data.p, o->data.len);
	t = thing_new(h, EVENT_SUPPLY);
	t->supply =
		(struct supply_report){ h->keep_error == NULL ? SUPPLY_DONE
							      : SUPPLY_FAILED,
					o->id, h->keep_error };
	t->ev.supply = &t->supply;
}

static void
take_persist(struct host *h, const struct batch *b)
{
	struct thing *t =
		thing_new(h, h->disk_full ? EVENT_DISK_FULL : EVENT_PERSISTED);

	if (!h->disk_full)
		disk_write(&h->disk, b);
	t->ev.batch_seq = b->seq;
	t->batch = b;
}

static void
take_reply(const struct effect *e)
{
	struct answer *a = &answers[e->request_id % ANSWERS_MAX];

	a->status = e->status;
	buf_clear(&a->body);
	buf_put(&a->body, e->body, e->body_len);
}

/* Records the driver's orders to read logs. */
static void
take_logs(struct host *h, const struct effect *e)
{
	h->log_id = e->request_id;
	if (e->type == EFFECT_LOGS)
		h->log_options = e->log_options;
	h->log_credit += (int64_t)e->log_credit;
	h->log_sources += e->type == EFFECT_LOGS ? e->log_count : 0;
	for (size_t i = 0; e->type == EFFECT_LOGS && i < e->log_count; i++)
		h->log_slots +=
			kvs_get(&e->logs[i].details, LOG_DETAIL_SLOT) != NULL;
	h->log_stops += e->type == EFFECT_LOGS_STOP;
	h->log_last =
		e->type == EFFECT_LOGS && e->log_count == 0 && !e->log_endless;
	h->log_pasts += e->type == EFFECT_LOGS && e->log_past != NULL;
}

static void
take_doctor_check(struct host *h, const struct doctor_check_body *b)
{
	h->doctor_number = b->number;
	h->doctor_index = b->index;
	h->doctor_check_peers = b->peers.count;
}

static void
take_network(struct host *h, const struct network_wanted *w)
{
	struct thing *t;

	OK(h->network_orders == 0 || w->generation > h->network_generation);
	h->network_orders++;
	h->network_generation = w->generation;
	mem_free(h->facts);
	h->facts = mem_new_array(w->fact_count + 1, sizeof(*h->facts));
	if (w->fact_count > 0)
		memcpy(h->facts, w->facts, w->fact_count * sizeof(*w->facts));
	h->fact_count = w->fact_count;
	if (h->network_holds)
		return;
	t = thing_new(h, EVENT_NETWORK);
	t->network.generation = w->generation;
	t->network.path_mtu = h->path_mtu;
	t->ev.network = &t->network;
}

static void
take_gossip(struct host *h, const struct gossip_order *o)
{
	struct host *to = o->verb == GOSSIP_PACKET && hosts_gossip
				  ? listener(o->addr)
				  : NULL;
	struct thing *t;

	if (to == NULL || to->node == NULL || to->cut || h->cut)
		return;
	t = thing_new(to, EVENT_GOSSIP);
	t->gossip = (struct gossip_packet){
		.addr = arena_printf(&t->arena, "%s:7946", h->ip),
		.p = arena_dup(&t->arena, o->p, o->len),
		.len = o->len,
	};
	t->ev.gossip = &t->gossip;
}

static void
take_job(struct host *h, const struct effect *e)
{
	if (e->type == EFFECT_CALL && e->call->kind == &delivery_call)
		take_delivery(h, e->call);
	if (e->type == EFFECT_CALL && e->call->kind == &errand_call &&
	    hosts_errand != NULL)
		hosts_errand(h, e->call->request);
	if (e->type == EFFECT_UPKEEP && hosts_upkeep != NULL)
		hosts_upkeep(h, e->upkeep);
}

static void
take_effect(struct host *h, const struct effect *e)
{
	switch (e->type) {
	case EFFECT_PERSIST:
		take_persist(h, e->batch);
		return;
	case EFFECT_REPLY:
		take_reply(e);
		return;
	case EFFECT_RUNNER:
		take_order(h, e->order);
		return;
	case EFFECT_WIPE:
		disk_erase(&h->disk);
		h->wipes++;
		h->network_wiped = h->network_generation;
		return;
	case EFFECT_LINK:
		take_link(h, e->link_order);
		return;
	case EFFECT_TRUST:
		take_trust(h, e->trust_order);
		return;
	case EFFECT_UNLOCK:
		h->unlocks++;
		return;
	case EFFECT_STREAM:
		buf_put(&answers[e->request_id % ANSWERS_MAX].body, e->body,
			e->body_len);
		return;
	case EFFECT_STREAM_END:
		answers[e->request_id % ANSWERS_MAX].ended = true;
		return;
	case EFFECT_LOGS:
	case EFFECT_LOGS_MORE:
	case EFFECT_LOGS_STOP:
		take_logs(h, e);
		return;
	case EFFECT_NETWORK:
		take_network(h, e->network);
		return;
	case EFFECT_NAMES:
		names_unref(e->names);
		return;
	case EFFECT_PORTS:
		h->port_sets++;
		return;
	case EFFECT_DOCTOR_CHECK:
		take_doctor_check(h, e->doctor_check);
		return;
	case EFFECT_GOSSIP:
		take_gossip(h, e->gossip_order);
		return;
	case EFFECT_JOURNAL:
		buf_printf(&h->said, "%s\n", e->body);
		return;
	case EFFECT_SUPPLY:
		take_supply(h, e->supply);
		return;
	case EFFECT_CALL:
	case EFFECT_UPKEEP:
		take_job(h, e);
		return;
	case EFFECT_PROXY:
		proxy_base_unref(e->proxy->base);
		return;
	case EFFECT_VOLUMES:
	case EFFECT_FLOATING:
	case EFFECT_HOST_CHECK:
	case EFFECT_STOPPED:
		return;
	}
}

static void
give(struct host *h, const struct event *ev)
{
	struct now at = hosts_now;
	struct effect e;

	at.wall_ns += h->skew_ns;
	node_step(h->node, at, ev);
	while (node_next(h->node, &e)) {
		take_effect(h, &e);
		OK(++effects_seen < 4000000);
	}
}

/* ---- time --------------------------------------------------------------- */

static void
one_thing(void)
{
	struct thing *t = container_of(things.next, struct thing, link);

	list_remove(&t->link);
	if (t->host->node != NULL)
		give(t->host, &t->ev);
	thing_free(t);
}

/* Fails the test: the node has a deadline that no step clears. */
static void
stuck(const struct host *h)
{
	fprintf(stderr, "host %s: %s is due for ever\n", h->ip,
		parts_soonest(h->node));
	exit(1);
}

/* Steps all hosts until nothing is left to do at the current time. */
static void
settle(void)
{
	size_t ticks = 0;
	bool again = true;

	while (again) {
		again = !list_empty(&things);
		if (again) {
			one_thing();
			continue;
		}
		for (size_t i = 0; i < HOSTS_MAX; i++) {
			struct event tick = { .type = EVENT_TICK };

			if (hosts[i].node == NULL ||
			    node_deadline(hosts[i].node) > hosts_now.mono_ms)
				continue;
			if (++ticks > 100000)
				stuck(&hosts[i]);
			give(&hosts[i], &tick);
			again = true;
		}
	}
}

static void
pass(uint64_t ms)
{
	uint64_t end = hosts_now.mono_ms + ms, next;

	settle();
	while (hosts_now.mono_ms < end) {
		next = end;
		for (size_t i = 0; i < HOSTS_MAX; i++)
			if (hosts[i].node != NULL)
				next = min_u64(next,
					       node_deadline(hosts[i].node));
		if (next <= hosts_now.mono_ms)
			next = hosts_now.mono_ms + 1;
		hosts_now.wall_ns +=
			(int64_t)(next - hosts_now.mono_ms) * NS_PER_MS;
		hosts_now.mono_ms = next;
		settle();
	}
}

/* ---- hosts -------------------------------------------------------------- */

static struct node_config
config_of(struct host *h, struct stored *stored)
{
	disk_stored(&h->disk, stored);
	return (struct node_config){
		.seed = (uint64_t)(h - hosts) + 5 + hosts_now.mono_ms,
		.version = "1",
		.root_dir = "/r",
		.runtime = "runc",
		.description = &hosts_description,
		.egress_subnet = "172.30.0.0/16",
		.default_addr = h->ip,
		.stored = stored,
	};
}

static void
up_with(size_t i, const struct node_config *c)
{
	struct host *h = &hosts[i];
	struct runner_report scanned = { .event = RUNNER_SCANNED };
	struct now at = hosts_now;

	at.wall_ns += h->skew_ns;
	h->network_orders = h->port_sets = 0;
	h->node = node_new(c, at);
	give(h, &(struct event){ .type = EVENT_RUNNER, .report = &scanned });
	settle();
}

static void
up(size_t i)
{
	struct stored stored;
	struct node_config c = config_of(&hosts[i], &stored);

	up_with(i, &c);
}

/* Breaks all links of a host. */
static void
unplug(size_t i)
{
	for (size_t k = 0; k < wire_count; k++)
		if (wires[k].up &&
		    (wires[k].a == &hosts[i] || wires[k].b == &hosts[i]))
			wire_cut(&wires[k]);
}

static void
down(size_t i)
{
	struct host *h = &hosts[i];

	node_free(h->node);
	h->node = NULL;
	h->listen = h->chain = h->roots = NULL;
	unplug(i);
	list_each_safe (it, tmp, &things) {
		struct thing *t = container_of(it, struct thing, link);

		if (t->host == h)
			thing_free(t);
	}
}

static void
hosts_begin(size_t count)
{
	list_init(&things);
	hosts_now = (struct now){ 1000, INT64_C(1700000000) * NS_PER_S };
	for (size_t i = 0; i < count; i++) {
		arena_init(&hosts[i].arena);
		snprintf(hosts[i].ip, sizeof(hosts[i].ip), "10.0.0.%zu", i + 1);
		up(i);
	}
}

static void
hosts_end(void)
{
	buf_fini(&delivered);
	delivered_count = 0;
	for (size_t i = 0; i < HOSTS_MAX; i++) {
		if (hosts[i].node != NULL)
			down(i);
		disk_erase(&hosts[i].disk);
		mem_free(hosts[i].disk.entries);
		mem_free(hosts[i].disk.rows);
		mem_free(hosts[i].facts);
		buf_fini(&hosts[i].said);
		buf_fini(&hosts[i].kept);
		arena_fini(&hosts[i].arena);
	}
	list_each_safe (it, tmp, &things)
		thing_free(container_of(it, struct thing, link));
	for (size_t i = 0; i < ANSWERS_MAX; i++)
		buf_fini(&answers[i].body);
	/* A test with rows begins again. */
	memset(hosts, 0, sizeof(hosts));
	memset(answers, 0, sizeof(answers));
	wire_count = asked = 0;
}

#endif
