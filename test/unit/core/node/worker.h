/* worker.h - a worker whose managers are simulated by the test. The test opens
 * and closes links, and checks each message and its time. */
#ifndef TEST_UNIT_CORE_NODE_WORKER_H
#define TEST_UNIT_CORE_NODE_WORKER_H

#include "core/node/node_impl.h"
#include "core/overlay/names.h"
#include "test/t.h"

#define SAID_MAX 64
#define OPENED_MAX 64
#define WALL INT64_C(1700000000000000000)
#define SELF "node00000000000000000000a"
#define CLUSTER "cluster000000000000000000"

struct said { /* a message sent by the worker */
	int kind;
	uint64_t link, call, session;
	uint64_t assigned, checksum;
	size_t items, topics;
	int state;
	char task[ID_LEN + 1];
};

static struct node *node;
static struct now now;
static struct said said[SAID_MAX];
static size_t said_count;
static uint64_t opened[OPENED_MAX], opened_ms[OPENED_MAX];
static char opened_addr[OPENED_MAX][64];
static size_t opened_count;
static int orders[RUNNER_RECORD + 1];
static int gossips[4]; /* by verb */
static char gossip_addr[64];
static size_t gossip_keys;
static char last_prepared[ID_LEN + 1];
static size_t keys_asked, closed_count;
static uint64_t key_order;
static uint64_t unsynced; /* the latest batch, or 0 */
static bool disk_stalls;

static const struct node_description description = {
	.hostname = "host", .platform = { "x86_64", "linux" }
};

static inline void give(const struct event *ev);

/* ---- effects of the worker ---------------------------------------------- */

static inline void
take_message(const struct link_order *o)
{
	struct said *s = &said[said_count];
	struct message m;
	struct arena a;
	struct err e;

	arena_init(&a);
	EQ(message_unpack(o->message, o->len, &a, &m, &e), 0);
	if (m.kind != MESSAGE_HELLO) {
		OK(++said_count < SAID_MAX);
		*s = (struct said){ .kind = m.kind,
				    .link = o->link,
				    .call = m.call,
				    .topics = m.topics.count };
	}
	if (m.kind == MESSAGE_SESSION) {
		s->assigned = m.session->assigned;
		s->checksum = m.session->checksum;
	}
	if (m.kind == MESSAGE_HEARTBEAT)
		s->session = m.heartbeat->session;
	if (m.kind == MESSAGE_STATUSES) {
		s->session = m.statuses->session;
		s->items = m.statuses->items.count;
		s->state = m.statuses->items.v[0].status.state;
		snprintf(s->task, sizeof(s->task), "%s",
			 m.statuses->items.v[0].task_id);
	}
	arena_fini(&a);
}

static inline void
take_link(const struct link_order *o)
{
	switch (o->verb) {
	case LINK_OPEN:
		OK(opened_count < OPENED_MAX);
		opened_ms[opened_count] = now.mono_ms;
		snprintf(opened_addr[opened_count], 64, "%s", o->addr);
		opened[opened_count++] = o->link;
		break;
	case LINK_SEND:
		take_message(o);
		break;
	case LINK_CLOSE:
		closed_count++;
		break;
	case LINK_LISTEN:
		break;
	}
}

static inline void
take_order(const struct runner_order *o)
{
	orders[o->verb]++;
	if (o->verb == RUNNER_PREPARE)
		snprintf(last_prepared, sizeof(last_prepared), "%s",
			 o->task_id);
}

static inline void
take_gossip(const struct gossip_order *o)
{
	gossips[o->verb]++;
	if (o->verb != GOSSIP_OPEN)
		return;
	snprintf(gossip_addr, sizeof(gossip_addr), "%s", o->addr);
	gossip_keys = o->key_count;
}

static inline void
take_effect(const struct effect *e)
{
	if (e->type == EFFECT_LINK)
		take_link(e->link_order);
	if (e->type == EFFECT_RUNNER)
		take_order(e->order);
	if (e->type == EFFECT_GOSSIP)
		take_gossip(e->gossip_order);
	if (e->type == EFFECT_TRUST && e->trust_order->verb == TRUST_MAKE_KEY) {
		keys_asked++;
		key_order = e->trust_order->id;
	}
}

static inline void
drain(void)
{
	struct event synced = { .type = EVENT_PERSISTED };
	struct effect e;

	while (node_next(node, &e)) {
		take_effect(&e);
		names_unref(e.names);
		if (e.type != EFFECT_PERSIST)
			continue;
		unsynced = e.batch->seq;
		batch_free(e.batch);
	}
	if (unsynced == 0 || disk_stalls)
		return;
	synced.batch_seq = unsynced;
	unsynced = 0;
	give(&synced);
}

static inline void
give(const struct event *ev)
{
	node_step(node, now, ev);
	drain();
}

static inline void
tick(void)
{
	give(&(struct event){ .type = EVENT_TICK });
}

/* Steps the node at each of its deadlines, like the driver. */
static inline void
pass(uint64_t ms)
{
	uint64_t until = now.mono_ms + ms;

	while (now.mono_ms < until) {
		uint64_t at = min_u64(node_deadline(node), until);

		at = max_u64(at, now.mono_ms + 1);
		now.wall_ns += (int64_t)(at - now.mono_ms) * NS_PER_MS;
		now.mono_ms = at;
		tick();
	}
}

/* ---- managers ----------------------------------------------------------- */

static inline uint64_t
last_link(void)
{
	OK(opened_count > 0);
	return opened[opened_count - 1];
}

static inline void
up(uint64_t link)
{
	struct link_peer peer = { .trust = LINK_VERIFIED,
				  .node_id = "manager000000000000000001",
				  .role = ROLE_NAME_MANAGER,
				  .cluster_id = CLUSTER,
				  .ip = "10.0.0.1" };
	struct link_report r = { .event = LINK_UP,
				 .link = link,
				 .peer = &peer };

	give(&(struct event){ .type = EVENT_LINK, .link = &r });
}

static inline void
down(uint64_t link)
{
	struct link_report r = { .event = LINK_DOWN,
				 .link = link,
				 .err = "it is gone" };

	give(&(struct event){ .type = EVENT_LINK, .link = &r });
}

static inline void
say(uint64_t link, const struct message *m)
{
	struct buf packed = { 0 };
	struct link_report r = { .event = LINK_MESSAGE, .link = link };

	message_pack(m, &packed);
	r.message = packed.p;
	r.len = packed.len;
	give(&(struct event){ .type = EVENT_LINK, .link = &r });
	buf_fini(&packed);
}

static inline const struct said *
last(int kind)
{
	for (size_t i = said_count; i > 0; i--)
		if (said[i - 1].kind == kind)
			return &said[i - 1];
	return NULL;
}

static inline size_t
count(int kind)
{
	size_t n = 0;

	for (size_t i = 0; i < said_count; i++)
		n += said[i].kind == kind;
	return n;
}

static inline void
settings(uint64_t session, uint64_t call)
{
	struct settings_body b = { .session = session,
				   .heartbeat_ns = 5 * NS_PER_S };

	say(last_link(), &(struct message){ .kind = MESSAGE_SETTINGS,
					    .call = call,
					    .settings = &b,
					    .release = RELEASE_THIS });
}

static inline void
done(uint64_t call, int code)
{
	struct done_body b = { code, "why" };

	say(last_link(), &(struct message){ .kind = MESSAGE_DONE,
					    .call = call,
					    .done = &b });
}

static inline void
heard(void)
{
	struct heartbeat_body b = { .session = last(MESSAGE_HEARTBEAT)->session,
				    .period_ns = 5 * NS_PER_S };

	say(last_link(),
	    &(struct message){ .kind = MESSAGE_HEARD,
			       .call = last(MESSAGE_HEARTBEAT)->call,
			       .heartbeat = &b });
}

/* ---- assignments -------------------------------------------------------- */

struct assignment {
	uint64_t session, number;
	bool full, more;
	const char *tasks[4];
	int desired;
	const char *removed;
	struct assignment_sum after;
};

static inline struct task *
task_new(const char *id, int desired)
{
	struct task *t = object_new(OBJECT_TASK);
	struct arena *a = object_arena(t);

	t->head.id = arena_strdup(a, id);
	t->service_id = "svc";
	t->service_name = "web";
	t->slot = 1;
	t->node_id = SELF;
	t->desired_state = desired;
	t->status.state = TASK_ASSIGNED;
	t->spec.container = arena_alloc(a, sizeof(struct container_spec));
	t->spec.container->image = "img";
	return t;
}

static inline void
add(struct assignment_sum *s, const char *id, int desired)
{
	struct task *t = task_new(id, desired);

	assignment_add(s, assignment_hash(t));
	object_unref(t);
}

static inline void
assign(const struct assignment *x)
{
	struct packed_task packed[4] = { 0 };
	struct buf bufs[4] = { 0 };
	struct assign_body b = { .session = x->session,
				 .number = x->number,
				 .full = x->full,
				 .more = x->more,
				 .tasks.v = packed,
				 .count = x->after.count,
				 .checksum = x->after.sum };
	const char *removed[] = { x->removed };

	if (x->removed != NULL)
		b.removed = (struct strings){ removed, 1 };
	for (; b.tasks.count < 4 && x->tasks[b.tasks.count] != NULL;
	     b.tasks.count++) {
		struct buf *p = &bufs[b.tasks.count];
		struct task *t =
			task_new(x->tasks[b.tasks.count],
				 x->desired != 0 ? x->desired : TASK_RUNNING);

		object_pack(t, p);
		object_unref(t);
		packed[b.tasks.count].object =
			(struct bytes){ (uint8_t *)p->p, p->len };
	}
	say(last_link(),
	    &(struct message){ .kind = MESSAGE_ASSIGN, .assign = &b });
	for (size_t i = 0; i < 4; i++)
		buf_fini(&bufs[i]);
}

static inline struct assignment_sum
sum_of(const char *x, const char *y)
{
	struct assignment_sum s = { 0 };

	if (x != NULL)
		add(&s, x, TASK_RUNNING);
	if (y != NULL)
		add(&s, y, TASK_RUNNING);
	return s;
}

/* ---- worker ------------------------------------------------------------- */

static inline void
start(void)
{
	struct node_config config = { .seed = 3,
				      .version = "1",
				      .root_dir = "/r",
				      .runtime = "runc",
				      .description = &description,
				      .egress_subnet = "172.30.0.0/24" };
	struct certificate c = { .chain = "leaf",
				 .roots = "root",
				 .key = { (const uint8_t *)"k", 1 },
				 .not_before = WALL - NS_PER_S,
				 .not_after = WALL + 9000000 * NS_PER_S };
	struct addresses a = { .advertise = "10.0.0.9" };
	struct peer_addr managers[] = { { "m1", "10.0.0.1:2377" },
					{ "m2", "10.0.0.2:2377" },
					{ "m3", "10.0.0.3:2377" } };
	struct runner_report scanned = { .event = RUNNER_SCANNED };

	now = (struct now){ 100000, WALL };
	said_count = opened_count = 0;
	memset(orders, 0, sizeof(orders));
	memset(gossips, 0, sizeof(gossips));
	node = node_new(&config, now);
	node->phase = NODE_WORKER;
	snprintf(node->node_id, sizeof(node->node_id), "%s", SELF);
	snprintf(node->cluster_id, sizeof(node->cluster_id), "%s", CLUSTER);
	identity_set(node, &c, &a);
	identity_take_managers(node, managers, 3);
	work_start(node);
	give(&(struct event){ .type = EVENT_RUNNER, .report = &scanned });
}

static inline void
end(void)
{
	node_free(node);
}

/* Connects the worker and opens a session with that number. */
static inline void
open_session(uint64_t session)
{
	uint64_t link = last_link();

	if (peers_find(node, link) != NULL && !peers_find(node, link)->up)
		up(link);
	OK(last(MESSAGE_SESSION) != NULL);
	settings(session, last(MESSAGE_SESSION)->call);
	OK(session_is_open(node));
}

/* Starts with an empty set. */
static inline void
begin(void)
{
	start();
	open_session(1);
	assign(&(struct assignment){ .session = 1, .number = 1, .full = true });
}

static inline void
runner(enum runner_event event, const char *task)
{
	struct runner_report r = { .event = event,
				   .task_id = task,
				   .pid = 7,
				   .started_at = now.wall_ns };

	give(&(struct event){ .type = EVENT_RUNNER, .report = &r });
}

static inline void
run(const char *task)
{
	runner(RUNNER_PREPARED, task);
	runner(RUNNER_STARTED, task);
}

#endif
