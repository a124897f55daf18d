/*
 * node.c - the entry points of node.h. Each event goes to the part that it is
 * for; then every part does what has become possible (parts.c). Nothing about
 * services or containers is decided here.
 */
#include "core/node/node.h"

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/pull_auth.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/node/inbox.h"
#include "core/node/member/member.h"
#include "core/node/request/request.h"

#define TOGETHER_MAX 64 /* events that share one run of parts_step() */

static void
take_description(struct node *n, const struct node_description *d)
{
	struct arena old = n->host.description_arena;

	arena_init(&n->host.description_arena);
	model_copy(&node_description_type, d, &n->host.description_arena,
		   &n->host.description);
	n->host.description.hostname =
		shell_word_plain(&n->host.description_arena, d->hostname);
	arena_fini(&old);
	identity_describe(n);
}

static void
take_addresses(struct node *n, const struct host_addrs *have,
	       const char *default_addr)
{
	struct event ev = { .addrs = have, .default_addr = default_addr };

	arena_fini(&n->host.addrs_arena);
	inbox_copy_event(&ev, &n->host.addrs_arena);
	n->host.addrs = *ev.addrs;
	n->host.default_addr = ev.default_addr;
}

static uint64_t
take_keys(const struct bytes *keys, struct buf *ret)
{
	buf_fini(ret);
	*ret = (struct buf){ 0 };
	buf_put(ret, keys->p, keys->len);
	return net_item_hash(keys->p, keys->len);
}

static void
take_images(struct node *n, const struct bytes *images,
	    const struct bytes *given, uint64_t count)
{
	if (images == NULL)
		return;
	n->host.images_hash = take_keys(images, &n->host.images);
	n->host.image_count = count;
	n->host.shares = given != NULL;
	if (given != NULL)
		n->host.images_hash = 31 * n->host.images_hash +
				      take_keys(given, &n->host.given);
}

struct node *
node_new(const struct node_config *config, struct now now)
{
	struct node *n = mem_new(sizeof(*n));

	parts_init(n);
	n->phase = NODE_OUTSIDE;
	n->now = now;
	n->rand_state = config->seed;
	arena_init(&n->host.config_arena);
	arena_init(&n->host.description_arena);
	n->host.version = arena_strdup(&n->host.config_arena, config->version);
	n->host.root_dir =
		arena_strdup(&n->host.config_arena, config->root_dir);
	n->host.can_check = config->can_check;
	n->host.runtime = arena_strdup(&n->host.config_arena, config->runtime);
	n->host.kernel_version =
		arena_strdup(&n->host.config_arena, config->kernel_version);
	n->host.operating_system =
		arena_strdup(&n->host.config_arena, config->operating_system);
	n->host.default_addr =
		arena_strdup(&n->host.config_arena, config->default_addr);
	n->host.egress_subnet =
		arena_strdup(&n->host.config_arena, config->egress_subnet);
	n->host.esp_epoch = config->esp_epoch;
	n->host.registries = config->registries;
	n->host.load_balancer =
		arena_strdup(&n->host.config_arena, config->load_balancer);
	n->member.election_ms = config->election_ms;
	n->member.heartbeat_ms = config->heartbeat_ms;
	n->reach.gossip_port = config->gossip_port != 0 ? config->gossip_port
							: NODE_GOSSIP_PORT;
	take_description(n, config->description);
	take_images(n, config->images, config->given, config->image_count);
	features_take_event(
		n, &(struct event){ EVENT_UPKEEP, .upkeep = config->upkeep });
	if (config->addrs != NULL)
		take_addresses(n, config->addrs, config->default_addr);
	claim_start(n, config->seed);
	if (config->locked)
		n->phase = NODE_LOCKED;
	else if (config->stored != NULL)
		member_load(n, config->stored, config->force_new_cluster);
	if (n->phase == NODE_OUTSIDE)
		work_start_outside(n);
	first_init(n, config->first);
	return n;
}

void
node_free(struct node *n)
{
	if (n == NULL)
		return;
	parts_fini(n);
	arena_fini(&n->host.addrs_arena);
	arena_fini(&n->host.description_arena);
	buf_fini(&n->host.images);
	buf_fini(&n->host.given);
	arena_fini(&n->host.config_arena);
	mem_free(n);
}

static void
on_description(struct node *n, const struct node_description *d)
{
	take_description(n, d);
	claim_describe(n);
	session_describe(n);
}

static void
on_images(struct node *n, const struct event *ev)
{
	const uint64_t was = n->host.images_hash;

	take_images(n, ev->images, ev->given, ev->image_count);
	if (n->host.images_hash != was)
		topics_changed(n, &images_topic);
	if (n->controllers != NULL)
		controllers_retry(n->controllers);
	n->changes.dirty = true;
}

static bool
has_addr(const struct node *n, const char *ip)
{
	for (size_t i = 0; i < n->host.addrs.count; i++)
		if (str_eq(n->host.addrs.v[i].ip, ip))
			return true;
	return false;
}

/* Forgets the address at which other nodes saw this one if the host no longer
 * has it. After a lost majority no node would correct it. An address that the
 * host never had belongs to a router and may still lead here. */
static void
on_addresses(struct node *n, const struct event *ev)
{
	bool was_own = has_addr(n, n->reach.seen_ip);

	take_addresses(n, ev->addrs, ev->default_addr);
	claim_describe(n);
	if (was_own && !has_addr(n, n->reach.seen_ip))
		n->reach.seen_ip[0] = '\0';
	if (n->identity != NULL)
		identity_address(n);
	describe_addresses(n);
	features_addresses_changed(n);
}

static void
on_room(struct node *n, uint64_t request_id, bool room)
{
	logs_room(n, request_id, room);
	forward_room(n, request_id, room);
}

/* Measurements are reported by heartbeats, except on the leader. */
static void
on_measured(struct node *n, const struct event *ev)
{
	if (ev->type == EVENT_DISK_USED) {
		space_measured(n, ev->disk);
	} else {
		n->host.usage.cpu_permille = ev->usage->cpu_permille;
		n->host.usage.memory_bytes = ev->usage->memory_bytes;
		n->host.usage.volumes = ev->usage->volumes;
		n->host.usage.has_pool = ev->usage->has_pool;
		n->host.usage.volumes_level = volumes_level_next(
			n->host.usage.volumes_level, &ev->usage->volumes);
	}
	if (n->controllers != NULL)
		controllers_usage(n->controllers, n->node_id, &n->host.usage,
				  n->now);
}

static void
on_store(struct node *n, enum event_type type)
{
	if (type == EVENT_DISK_FULL)
		disk_is_full(n);
	else if (type == EVENT_DISK_SPACE)
		n->disk.full = false;
	else
		n->space.reserve_short = type == EVENT_RESERVE_SHORT;
}

static void
on_stop(struct node *n, bool host_down)
{
	looks_save(n);
	if (!host_down) {
		consensus_stop(n);
	} else if (!n->stop.host_down) {
		n->stop.host_down = true;
		n->stop.host_down_ms = n->now.mono_ms;
		lease_record_shutdown(n);
	}
}

/* Something about this host has changed, was measured, or was done. */
static void
on_host(struct node *n, const struct event *ev)
{
	if (ev->type == EVENT_DESCRIPTION)
		on_description(n, ev->description);
	else if (ev->type == EVENT_IMAGES)
		on_images(n, ev);
	else if (ev->type == EVENT_VOLUMES)
		volumes_take_result(n, ev->volumes);
	else if (ev->type == EVENT_ADDRESSES)
		on_addresses(n, ev);
	else if (ev->type == EVENT_PORT)
		identity_port(n, ev->trouble);
	else if (ev->type == EVENT_RESULT)
		change_take_result(n, ev->result);
	else if (ev->type == EVENT_DOCTOR_CHECKED)
		doctor_check_done(n, ev->findings);
	else
		on_measured(n, ev);
}

static void
take_event(struct node *n, const struct event *ev)
{
	switch (ev->type) {
	case EVENT_TICK:
		return;
	case EVENT_PERSISTED:
		disk_persisted(n, ev->batch_seq);
		return;
	case EVENT_REQUEST:
		request_take(n, ev->request);
		return;
	case EVENT_REQUEST_GONE:
		request_gone(n, ev->request_id);
		return;
	case EVENT_RUNNER:
		work_report(n, ev->report);
		return;
	case EVENT_SUPPLY:
		supply_report(n, ev->supply);
		return;
	case EVENT_API_EVENT:
		watch_api_event(n, ev->api_event);
		return;
	case EVENT_USAGE:
	case EVENT_DISK_USED:
	case EVENT_DESCRIPTION:
	case EVENT_IMAGES:
	case EVENT_VOLUMES:
	case EVENT_ADDRESSES:
	case EVENT_PORT:
	case EVENT_RESULT:
	case EVENT_DOCTOR_CHECKED:
		on_host(n, ev);
		return;
	case EVENT_EXEC:
	case EVENT_FLOATING:
	case EVENT_HOST_CHECK:
	case EVENT_PROXY:
	case EVENT_UPKEEP:
		features_take_event(n, ev);
		return;
	case EVENT_DISK_FULL:
	case EVENT_DISK_SPACE:
	case EVENT_RESERVE_SHORT:
	case EVENT_RESERVE_WHOLE:
		on_store(n, ev->type);
		return;
	case EVENT_LINK:
		peers_report(n, ev->link);
		return;
	case EVENT_TRUST:
		trust_take(n, ev->trust);
		return;
	case EVENT_LOG_PIECE:
		feed_piece(n, ev->log_piece);
		return;
	case EVENT_STREAM_FULL:
	case EVENT_STREAM_DRAINED:
		on_room(n, ev->request_id, ev->type == EVENT_STREAM_DRAINED);
		return;
	case EVENT_GOSSIP:
		alive_packet(n, ev->gossip);
		return;
	case EVENT_NETWORK:
		network_report(n, ev->network);
		return;
	case EVENT_HOST_DOWN:
	case EVENT_STOP:
		on_stop(n, ev->type == EVENT_HOST_DOWN);
		return;
	}
	unreachable();
}

/*
 * Requests and messages that arrive together share one run of parts_step(). So
 * the leader sends each follower one message for all of them, and the
 * controllers run once. TOGETHER_MAX limits the delay.
 */
static bool
may_wait(struct node *n, const struct event *ev)
{
	if (!ev->more || ++n->waited >= TOGETHER_MAX)
		return false;
	return ev->type == EVENT_REQUEST ||
	       (ev->type == EVENT_LINK && ev->link->event == LINK_MESSAGE);
}

void
node_step(struct node *n, struct now now, const struct event *ev)
{
	check(now.mono_ms >= n->now.mono_ms);
	n->now = now;
	effect_step_begin(n);
	take_event(n, ev);
	work_drain(n);
	if (may_wait(n, ev))
		return;
	n->waited = 0;
	parts_step(n);
}

bool
node_next(struct node *n, struct effect *ret)
{
	if (n->step.next == n->step.count)
		return false;
	*ret = n->step.effects[n->step.next++];
	return true;
}

uint64_t
node_deadline(const struct node *n)
{
	return parts_deadline(n);
}

const char *
node_swarm_state(const struct node *n)
{
	switch (n->phase) {
	case NODE_OUTSIDE:
		return "inactive";
	case NODE_MANAGER:
		return n->member.joining ? "pending" : "active/manager";
	case NODE_WORKER:
	case NODE_LEAVING:
		return "active/worker";
	case NODE_JOINING:
		return "pending";
	case NODE_LOCKED:
		return "locked";
	}
	unreachable();
}

const char *
node_registry_auth(const struct node *n, const char *image, const char *own,
		   struct arena *a)
{
	return n->phase != NODE_OUTSIDE && n->state != NULL
		       ? str_or(pull_auth_for(n->state, image, own, a), own)
		       : own;
}

/* A manager has its tables before it has a session. */
struct registry_hosts
node_registry_hosts(const struct node *n, struct arena *a)
{
	const struct registry_hosts cluster =
		n->phase == NODE_MANAGER && n->state != NULL
			? pull_auth_hosts(n->state, a)
			: *session_registries(n);

	return registry_hosts_join(n->host.registries->hosts, &cluster, a);
}

void
node_images_used(const struct node *n, struct arena *a, struct strings *ret)
{
	struct task_span tasks = { 0 };

	*ret = (struct strings){ 0 };
	if (n->agent != NULL)
		agent_images(n->agent, a, ret);
	if (n->phase != NODE_OUTSIDE && n->state != NULL)
		tasks = state_tasks_of_node(n->state, n->node_id);
	for (size_t i = 0; i < tasks.count; i++) {
		const struct task *t = tasks.v[i];

		if (t->spec.container != NULL &&
		    !task_state_ended(t->status.state))
			strings_add(ret, a, t->spec.container->image);
	}
}

bool
node_container(const struct node *n, const char *ref,
	       struct container_found *ret)
{
	const struct task *t = NULL;
	struct container_look look = { 0 };

	if (n->agent != NULL)
		t = agent_container(n->agent, ref, &ret->id);
	if (t == NULL)
		return false;
	ret->task = t;
	(void)agent_look(n->agent, t->head.id, &look);
	ret->runs = look.runs;
	ret->frozen = look.frozen;
	return true;
}

void
node_container_files(const struct node *n, const char *task_id, struct arena *a,
		     struct container_files *ret)
{
	agent_container_files(n->agent, task_id, a, ret);
}

void
node_container_uses(const struct node *n, struct arena *a,
		    struct container_uses *ret)
{
	*ret = (struct container_uses){ 0 };
	if (n->agent != NULL)
		agent_container_uses(n->agent, a, ret);
}

void
node_containers(const struct node *n, const struct request *r, struct buf *body)
{
	if (n->agent != NULL)
		(void)agent_containers(n->agent, r, n->now, body);
	else
		buf_puts(body, "[]");
}

const struct state *
node_state(const struct node *n)
{
	return n->state;
}

const char *
node_id(const struct node *n)
{
	return n->phase == NODE_OUTSIDE ? NULL : n->node_id;
}

bool
node_is_leader(const struct node *n)
{
	return n->controllers != NULL;
}
