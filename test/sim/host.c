/*
 * host.c - a host: its clocks, the life cycle of its daemon, and the execution
 * of its node's effects. The daemon may die between any two effects.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"
#include "core/overlay/names.h"
#include "test/sim/models.h"
#include "core/proxy/base.h"

#define SAME_TIME_MAX 3000 /* timer events in one second */

/* ---- clocks ------------------------------------------------------------- */

static uint64_t
mono_us(const struct host *h)
{
	uint64_t passed = h->w->us - h->mono_at_us;

	return h->mono_us + passed / 1000000 * h->rate_ppm +
	       passed % 1000000 * h->rate_ppm / 1000000;
}

struct now
host_now(const struct host *h)
{
	return (struct now){
		.mono_ms = mono_us(h) / US_PER_MS,
		.wall_ns = world_wall_ns(h->w) + h->wall_off_ns,
	};
}

/* Returns the simulated time at which this host's clock shows mono_ms. */
static uint64_t
time_of(const struct host *h, uint64_t mono_ms)
{
	uint64_t to = mono_ms * US_PER_MS, from = mono_us(h), left;

	if (mono_ms > UINT64_MAX / 4 / US_PER_MS)
		return UINT64_MAX;
	if (to <= from)
		return h->w->us;
	left = to - from;
	return h->w->us + left / h->rate_ppm * 1000000 +
	       left % h->rate_ppm * 1000000 / h->rate_ppm + 2;
}

/* Fills in the keys of the host's images. Returns NULL if the host runs a
 * release that does not report them. */
static const struct bytes *
images_of(const struct host *h, uint64_t keys[IMAGES], struct bytes *ret)
{
	*ret = (struct bytes){ (uint8_t *)keys, 0 };
	for (int i = 0; i < IMAGES; i++) {
		char name[40];

		snprintf(name, sizeof(name), "docker.io/library/img:%d", i);
		keys[ret->len / sizeof(*keys)] = image_key(name);
		ret->len += h->has_image[i] ? sizeof(*keys) : 0;
	}
	return h->index % 4 == 3 ? NULL : ret;
}

static void
measure(struct host *h, uint64_t percent)
{
	const uint64_t hundredth = 1 << 20;
	const struct disk_space disk = {
		.total_bytes = 100 * hundredth,
		.used_bytes = percent * hundredth,
		.free_bytes = (100 - percent) * hundredth,
	};

	h->is_crowded = true;
	host_give(h, &(struct event){ EVENT_DISK_USED, .disk = &disk });
}

static void
on_poke(struct world *w, void *ctx, uint64_t type)
{
	uint64_t keys[IMAGES], given_keys[GIVEN_MAX];
	struct bytes images, given;
	struct event ev = { .type = (enum event_type)type };
	struct host *h = ctx;

	(void)w;
	if (type == EVENT_DISK_USED) { /* images go when the disk has grown */
		measure(h, h->on_reserve ? 100 : 88);
		measure(h, h->on_reserve ? 100 : 89);
		return;
	}
	if (type == EVENT_IMAGES) {
		ev.images = images_of(h, keys, &images);
		ev.given = supply_given(h, given_keys, &given);
	}
	host_give(ctx, &ev);
}

void
host_poke(struct host *h, enum event_type type)
{
	world_at(h->w, h, h->w->us, on_poke, h, type);
}

void
host_jump(struct host *h, int64_t wall_off_ns)
{
	world_trace(h->w, "%s: its clock jumps by %lld s", h->name,
		    (long long)((wall_off_ns - h->wall_off_ns) / NS_PER_S));
	h->wall_off_ns = wall_off_ns;
	host_poke(h, EVENT_TICK); /* any event makes the node read the clock */
}

bool
host_answers(const struct host *h)
{
	return h->node != NULL && h->stopped_until_us == 0;
}

/* ---- the node's timer --------------------------------------------------- */

static void arm(struct host *h);

static void
on_timer(struct world *w, void *ctx, uint64_t at_us)
{
	struct host *h = ctx;
	struct event ev = { .type = EVENT_TICK };

	if (h->node == NULL || h->timer_us != at_us)
		return; /* it was set again since */
	h->timer_us = UINT64_MAX;
	if (node_deadline(h->node) > host_now(h).mono_ms) {
		arm(h);
		return;
	}
	/* A wait of a millisecond takes a few turns of the loop at most. */
	h->wakeups++;
	h->same_time = h->same_us == w->us / US_PER_S ? h->same_time + 1 : 0;
	h->same_us = w->us / US_PER_S;
	if (h->same_time > SAME_TIME_MAX)
		world_fail(w, "%s: a timer storm: its %s is always due",
			   h->name, parts_soonest(h->node));
	host_give(h, &ev);
}

static void
arm(struct host *h)
{
	uint64_t at = time_of(h, node_deadline(h->node));

	if (at == UINT64_MAX || at >= h->timer_us)
		return;
	at = max_u64(at, h->w->us + 20); /* one turn of the loop */
	h->timer_us = at;
	world_at(h->w, h, at, on_timer, h, at);
}

/* ---- effects ------------------------------------------------------------ */

static void
mix_effect(struct host *h, const struct effect *e)
{
	struct world *w = h->w;
	uint64_t head[] = { w->us, (uint64_t)h->index, (uint64_t)e->type,
			    e->request_id };

	world_mix(w, head, sizeof(head));
	if (e->body_len > 0)
		world_mix(w, e->body, e->body_len);
	if (e->order != NULL)
		world_mix(w, e->order->task_id, strlen(e->order->task_id));
	if (e->type == EFFECT_LINK && e->link_order->verb == LINK_SEND)
		world_mix(w, e->link_order->message,
			  min_u64(e->link_order->len, 64));
}

static struct node *make_node(struct host *h, const struct stored *stored);

/* Like swarm.c, creates the node again from the stored data. */
static void
unlock(struct host *h)
{
	struct effect reply = { .type = EFFECT_REPLY,
				.request_id = h->unlock_request,
				.status = 200 };
	struct stored stored;

	h->unlock_request = 0;
	if (memcmp(h->unlock_key, h->lock, sizeof(h->lock)) != 0) {
		reply.status = 401;
		reply.body = "{\"message\":\"invalid key\"}";
		reply.body_len = strlen(reply.body);
		ask_take(h, &reply);
		return;
	}
	world_trace(h->w, "%s is unlocked", h->name);
	disk_stored(&h->disk, &stored);
	node_free(h->node);
	planted_host(h);
	h->node = make_node(h, &stored);
	h->timer_us = UINT64_MAX;
	runner_started(h);
	data_daemon_started(h);
	ask_take(h, &reply);
	check_started(h);
}

static void
carry_out(struct host *h, const struct effect *e)
{
	switch (e->type) {
	case EFFECT_PERSIST:
		writer_submit(h, e->batch);
		return;
	case EFFECT_REPLY:
	case EFFECT_STREAM:
	case EFFECT_STREAM_END:
		ask_take(h, e);
		return;
	case EFFECT_RUNNER:
		check_order(h, e->order);
		runner_take(h, e->order);
		return;
	case EFFECT_WIPE:
		world_trace(h->w, "%s has left", h->name);
		writer_wipe(h);
		machine_left_cluster(h);
		if (h->scan_us == UINT64_MAX)
			runner_started(h);
		return;
	case EFFECT_LINK:
		net_order(h, e->link_order);
		return;
	case EFFECT_TRUST:
		trust_take_order(h, e->trust_order);
		return;
	case EFFECT_GOSSIP:
		packets_order(h, e->gossip_order);
		return;
	case EFFECT_PORTS:
		check_ports(h, e->ports, e->port_count);
		if (e->port_count > 0 && chance(h->w, 10)) {
			snprintf(h->refused, sizeof(h->refused), "%s",
				 str_or(e->ports[0].task_id, ""));
			runner_refuse(h);
		}
		return;
	case EFFECT_STOPPED:
		h->stopped = true;
		return;
	case EFFECT_UNLOCK:
		memcpy(h->unlock_key, e->unlock_key, sizeof(h->unlock_key));
		h->unlock_request = e->request_id;
		return;
	case EFFECT_NETWORK:
		kernel_want(h, e->network);
		return;
	case EFFECT_NAMES:
		names_unref(e->names);
		return;
	case EFFECT_LOGS:
	case EFFECT_LOGS_MORE:
	case EFFECT_LOGS_STOP:
	case EFFECT_JOURNAL:
		world_trace(h->w, "%s says: %s", h->name, e->body);
		return;
	case EFFECT_SUPPLY:
		supply_take(h, e->supply);
		return;
	case EFFECT_PROXY:
		routes_take_order(h, e);
		return;
	case EFFECT_HOST_CHECK:
		checks_take_order(h, e->host_check);
		return;
	case EFFECT_VOLUMES:
		data_take_job(h, e->volume_job);
		return;
	case EFFECT_DOCTOR_CHECK:
		calls_take_check(h, e->doctor_check);
		return;
	case EFFECT_CALL:
		calls_take(h, e->call);
		return;
	case EFFECT_FLOATING:
		segment_take_order(h, e->floating);
		return;
	case EFFECT_UPKEEP:
		machine_take_order(h, e->upkeep);
		return;
	}
}

/* Frees what the driver owns of e, and of the effects after it. */
static void
drop_effects(struct host *h, struct effect *e)
{
	do {
		batch_free(e->batch);
		names_unref(e->names);
		if (e->type == EFFECT_PROXY)
			proxy_base_unref(e->proxy->base);
	} while (node_next(h->node, e));
}

void
host_drain(struct host *h)
{
	struct world *w = h->w;
	struct effect e;

	while (!w->failed && node_next(h->node, &e)) {
		if (chance(w, w->plan.at_effect)) {
			drop_effects(h, &e);
			host_crash(h);
			host_start_later(h, dice(w, 3000));
			return;
		}
		mix_effect(h, &e);
		carry_out(h, &e);
	}
	if (h->unlock_request != 0 && !w->failed)
		unlock(h);
}

static void
on_stopped(struct world *w, void *ctx, uint64_t daemon)
{
	struct host *h = ctx;

	(void)w;
	if (h->daemon != daemon || h->node == NULL)
		return;
	machine_stop_daemon(h);
	host_crash(h);
	host_start_later(h, dice(h->w, 3000));
}

/* Pretends at times that another event waits in the daemon's inbox. One follows
 * immediately, but others that are due now may precede it. */
static bool
has_more(struct host *h, const struct event *ev)
{
	bool more = (ev->type == EVENT_REQUEST || ev->type == EVENT_LINK) &&
		    dice(h->w, 3) == 0;

	if (more)
		host_poke(h, EVENT_TICK);
	return more;
}

void
host_give(struct host *h, const struct event *ev)
{
	struct event given = *ev;

	if (h->node == NULL || h->w->failed)
		return;
	check(h->stopped_until_us == 0);
	planted_host(h);
	given.more = has_more(h, ev);
	node_step(h->node, host_now(h), &given);
	host_drain(h);
	if (h->node == NULL || h->w->failed)
		return;
	check_step(h);
	arm(h);
	if (h->stopped) {
		h->stopped = false;
		world_at(h->w, h, h->w->us + 1000, on_stopped, h, h->daemon);
	}
}

/* ---- the daemon's life cycle -------------------------------------------- */

static const char *
version_of(const struct host *h)
{
	return h->old ? release_name(RELEASE_PREVIOUS) : "1";
}

static void
describe(struct host *h, struct node_description *d, struct host_addrs *addrs,
	 struct host_addr v[3])
{
	*d = (struct node_description){
		.hostname = h->name,
		.platform = { "x86_64", "linux" },
		.resources = { INT64_C(8000000000), INT64_C(8) << 30 },
		.engine = { .version = version_of(h) },
	};
	v[0] = (struct host_addr){ .name = "lo", .ip = "127.0.0.1" };
	v[1] = (struct host_addr){ .name = "eth0", .ip = h->ip };
	*addrs = (struct host_addrs){ .v = v, .count = 2 };
	if (sim_has(h->w, WITH_DNS))
		v[addrs->count++] =
			(struct host_addr){ .name = "eth1",
					    .ip = public_dns_address(h) };
}

static struct node *
make_node(struct host *h, const struct stored *stored)
{
	const struct scenario *p = &h->w->plan;
	struct node_description description;
	struct host_addrs addrs;
	struct host_addr v[3];
	uint64_t keys[IMAGES], given_keys[GIVEN_MAX];
	struct bytes images, given;
	struct node_config c = { .seed = rand_next(&h->w->rnd),
				 .images = images_of(h, keys, &images),
				 .given = supply_given(h, given_keys, &given),
				 .version = version_of(h),
				 .root_dir = "/root",
				 .runtime = "runc",
				 .description = &description,
				 .egress_subnet = "172.30.0.0/16",
				 .election_ms = p->election_ms,
				 .heartbeat_ms = p->heartbeat_ms,
				 .force_new_cluster = h->force_new,
				 .default_addr = h->ip,
				 .addrs = &addrs,
				 .upkeep = machine_start_daemon(h),
				 .stored = stored,
				 .can_check = sim_has(h->w, WITH_PROBLEMS) ||
					      sim_has(h->w, WITH_DNS),
				 .locked = stored == NULL };

	describe(h, &description, &addrs, v);
	h->force_new = h->force_new && stored == NULL;
	return node_new(&c, host_now(h));
}

void
host_start(struct host *h)
{
	struct event ev = { .type = EVENT_TICK };
	struct stored stored;

	if (h->node != NULL || h->off || h->gone)
		return;
	world_trace(h->w, "%s is up%s", h->name,
		    h->lock_len > 0 ? ", locked" : "");
	h->daemon++;
	h->timer_us = UINT64_MAX;
	h->started_us = h->w->us;
	h->stopped = false;
	disk_stored(&h->disk, &stored);
	planted_host(h);
	h->node = make_node(h, h->lock_len > 0 ? NULL : &stored);
	h->scan_us = UINT64_MAX; /* while it is locked */
	if (h->lock_len == 0) {
		runner_started(h);
		data_daemon_started(h);
		check_started(h);
	}
	/* The node may already have effects, which swarm.c collects in its
	 * first turn. */
	host_give(h, &ev);
	if (h->on_reserve)
		host_poke(h, EVENT_DISK_USED);
}

static void
on_start(struct world *w, void *ctx, uint64_t daemon)
{
	struct host *h = ctx;

	(void)w;
	if (h->daemon == daemon)
		host_start(h);
}

void
host_start_later(struct host *h, uint64_t after_ms)
{
	world_at(h->w, NULL, h->w->us + after_ms * US_PER_MS, on_start, h,
		 h->daemon);
}

/* The suspended process is gone: events for it are dropped, all others happen
 * now. */
static void
undefer(struct host *h)
{
	struct dues d = h->deferred;

	h->stopped_until_us = 0;
	h->deferred = (struct dues){ 0 };
	for (size_t i = 0; i < d.count && !h->w->failed; i++)
		d.v[i].fn(h->w, d.v[i].ctx, d.v[i].arg);
	dues_fini(&d);
}

void
host_crash(struct host *h)
{
	if (h->node == NULL)
		return;
	world_trace(h->w, "%s crashes", h->name);
	h->w->crashes++;
	node_free(h->node);
	h->node = NULL;
	h->unlock_request = 0;
	writer_lose_pending(h);
	h->refused[0] = '\0';
	net_daemon_died(h);
	ask_daemon_died(h);
	runner_daemon_died(h);
	data_daemon_died(h);
	memset(h->supply, 0, sizeof(h->supply));
	kernel_daemon_died(h);
	MODELS_CALL(h->w, daemon_died, h);
	routes_forget(h);
	if (h->stopped_until_us != 0)
		undefer(h);
}

void
host_die(struct host *h)
{
	world_trace(h->w, "%s has no power", h->name);
	host_crash(h);
	h->off = true;
	runner_host_died(h);
	memset(h->contents, 0, sizeof(h->contents));
	kernel_host_died(h);
	data_host_died(h);
	MODELS_CALL(h->w, host_died, h);
}

void
host_power_on(struct host *h)
{
	if (!h->off || h->gone)
		return;
	h->off = false;
	h->mono_us = dice(h->w, 100 * US_PER_S);
	h->mono_at_us = h->w->us;
	world_trace(h->w, "%s has power again", h->name);
	host_start_later(h, dice(h->w, 2000));
}

void
host_lose_disk(struct host *h)
{
	check(h->node == NULL);
	world_trace(h->w, "%s: the disk is lost", h->name);
	check_disk_lost(h);
	writer_wipe(h);
	data_disk_lost(h);
	runner_forget_all(h);
	h->force_new = false;
}

static void
on_continue(struct world *w, void *ctx, uint64_t until_us)
{
	struct host *h = ctx;

	(void)w;
	if (h->stopped_until_us == until_us)
		host_continue(h);
}

void
host_stop(struct host *h, uint64_t ms)
{
	uint64_t until = h->w->us + ms * US_PER_MS;

	if (h->node == NULL || h->stopped_until_us != 0)
		return;
	world_trace(h->w, "%s is stopped for %llu ms", h->name,
		    (unsigned long long)ms);
	h->stopped_until_us = until;
	world_at(h->w, NULL, until, on_continue, h, until);
}

void
host_continue(struct host *h)
{
	if (h->stopped_until_us == 0)
		return;
	world_trace(h->w, "%s goes on", h->name);
	undefer(h);
}

static void
on_moved(struct world *w, void *ctx, uint64_t daemon)
{
	struct host *h = ctx;
	struct node_description description;
	struct host_addrs addrs;
	struct host_addr v[3];
	struct event ev = { .type = EVENT_ADDRESSES,
			    .addrs = &addrs,
			    .default_addr = h->ip };

	(void)w;
	if (h->daemon != daemon)
		return;
	describe(h, &description, &addrs, v);
	host_give(h, &ev);
}

static bool
is_taken(const struct host *h)
{
	for (int i = 0; i < h->w->host_count; i++)
		if (&h->w->hosts[i] != h &&
		    strcmp(h->w->hosts[i].ip, h->ip) == 0)
			return true;
	return false;
}

void
host_move(struct host *h)
{
	do
		snprintf(h->ip, sizeof(h->ip), "10.0.%d.%d",
			 1 + (int)dice(h->w, 250), 1 + (int)dice(h->w, 250));
	while (is_taken(h));
	world_trace(h->w, "%s is now at %s", h->name, h->ip);
	net_moved(h);
	world_at(h->w, h, h->w->us + 1000, on_moved, h, h->daemon);
}

/* ---- start and end ------------------------------------------------------ */

void
host_init(struct host *h, struct world *w, int index)
{
	const struct scenario *p = &w->plan;

	h->w = w;
	h->index = index;
	snprintf(h->name, sizeof(h->name), "h%d", index);
	snprintf(h->ip, sizeof(h->ip), "10.0.0.%d", index + 1);
	h->is_manager = index < p->managers;
	h->wanted = true;
	h->mono_us = dice(w, 1000 * US_PER_S);
	h->mono_at_us = w->us;
	h->rate_ppm = p->drift ? 900000 + dice(w, 200001) : 1000000;
	h->timer_us = h->sync_us = h->runner_us = UINT64_MAX;
	for (int i = 0; i < IMAGES; i++)
		h->has_image[i] = dice(w, 3) == 0;
	h->has_loaded = true;
}

void
host_fini(struct host *h)
{
	node_free(h->node);
	disk_remove(&h->disk);
	dues_fini(&h->deferred);
	runner_forget_all(h);
	mem_free(h->containers);
	kernel_fini(h);
	routes_forget(h);
}
