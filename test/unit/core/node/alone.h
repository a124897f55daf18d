/* alone.h - a cluster of one node, driven by its events. The test can delay
 * disk writes, and the runner executes orders immediately. */
#ifndef TEST_UNIT_CORE_NODE_ALONE_H
#define TEST_UNIT_CORE_NODE_ALONE_H

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/node/node.h"
#include "core/overlay/names.h"
#include "core/state/state.h"
#include "test/fake_trust.h"
#include "test/t.h"

#define ANSWERS_MAX 1024

struct answer {
	int status; /* 0: none yet; 1: a stream */
	int ends, pieces;
	struct buf body;
	size_t logs; /* number of sources in all effects */
	size_t ended_logs;
	bool last_logs; /* no further source will be added */
};

static struct node *node;
static struct now now;
static struct answer answers[ANSWERS_MAX];
static const struct batch *held[8];
static size_t held_count;
static bool hold_disk, run_orders;
static int wipes, orders[8], batches, port_sets;
static struct raft_entry *log_entries;
static size_t log_count, log_cap;

static struct node_description description = {
	.hostname = "host",
	.platform = { "x86_64", "linux" },
	.resources = { INT64_C(8000000000), INT64_C(8) << 30 },
};

/* Trust reports that are delivered once the node is idle; allocated in
 * trust_arena. */
static struct fake_trust trust;
static struct arena trust_arena;
static struct trust_report trust_reports[16];
static size_t trust_count;
static bool listen_asked;

static inline void give(const struct event *ev);

static inline void
take_trust(const struct trust_order *o)
{
	OK(trust_count < ARRAY_LEN(trust_reports));
	trust.now_ns = now.wall_ns;
	trust_count += fake_trust(&trust, o, &trust_arena,
				  &trust_reports[trust_count]);
}

static inline bool
give_trust(void)
{
	struct link_report listens = { .event = LINK_LISTENS,
				       .addr = "0.0.0.0:2377" };
	struct trust_report r = trust_reports[0];

	if (listen_asked) {
		listen_asked = false;
		give(&(struct event){ .type = EVENT_LINK, .link = &listens });
		return true;
	}
	if (trust_count == 0)
		return false;
	trust_count--;
	memmove(trust_reports, trust_reports + 1, trust_count * sizeof(r));
	/* cppcheck-suppress danglingLifetime; give() does not keep it */
	give(&(struct event){ .type = EVENT_TRUST, .trust = &r });
	return true;
}

static const char *image_id; /* of prepared containers, or NULL */

static inline void
report(enum runner_event event, const char *task_id)
{
	struct runner_image image = { .id = image_id };
	struct runner_report r = {
		.event = event, .task_id = task_id, .pid = 77, .started_at = 5
	};
	struct event ev = { .type = EVENT_RUNNER, .report = &r };

	if (event == RUNNER_PREPARED && image_id != NULL)
		r.image = &image;
	give(&ev);
}

static inline void
persist_oldest(void)
{
	struct event ev = { .type = EVENT_PERSISTED,
			    .batch_seq = held[0]->seq };

	for (size_t i = 0; i < held[0]->entry_count; i++) {
		log_entries = mem_grow(log_entries, log_count, &log_cap,
				       sizeof(*log_entries));
		log_entries[log_count++] = held[0]->entries[i];
	}
	batch_free(held[0]);
	held_count--;
	memmove(held, held + 1, held_count * sizeof(held[0]));
	give(&ev);
}

static inline void
take_answer(const struct effect *e)
{
	struct answer *a = &answers[e->request_id];

	OK(e->request_id > 0 && e->request_id < ANSWERS_MAX);
	EQ(a->ends, 0);
	if (e->type == EFFECT_REPLY)
		a->status = e->status;
	else if (a->status == 0)
		a->status = 1;
	a->ends += e->type != EFFECT_STREAM;
	a->pieces += e->type == EFFECT_STREAM;
	buf_put(&a->body, e->body, e->body_len);
}

/* Results of runner orders, delivered in order once the node is idle. */
static char todo[64][32];
static enum runner_event todo_events[64];
static size_t todo_count;
static struct network_progress plugged; /* the kernel's next report */
static bool has_plugged; /* deliver plugged once the node is idle */

static inline void
take_order(const struct runner_order *o)
{
	static const enum runner_event events[] = {
		[RUNNER_PREPARE] = RUNNER_PREPARED,
		[RUNNER_START] = RUNNER_STARTED,
		[RUNNER_PROBE] = RUNNER_PROBED,
		[RUNNER_STOP] = RUNNER_EXITED,
		[RUNNER_REMOVE] = RUNNER_REMOVED,
		[RUNNER_FREEZE] = RUNNER_FROZEN,
	};

	orders[o->verb]++;
	if (!run_orders)
		return;
	OK(todo_count < ARRAY_LEN(todo));
	snprintf(todo[todo_count], sizeof(todo[0]), "%s", o->task_id);
	todo_events[todo_count++] = events[o->verb];
}

static inline void
drain(void)
{
	struct effect e;

	while (node_next(node, &e)) {
		switch (e.type) {
		case EFFECT_PERSIST:
			OK(held_count < 2);
			held[held_count++] = e.batch;
			batches++;
			break;
		case EFFECT_REPLY:
		case EFFECT_STREAM:
		case EFFECT_STREAM_END:
			take_answer(&e);
			break;
		case EFFECT_LOGS:
			answers[e.request_id].logs += e.log_count;
			answers[e.request_id].last_logs =
				e.log_count == 0 && !e.log_endless;
			for (size_t i = 0; i < e.log_count; i++)
				answers[e.request_id].ended_logs +=
					e.logs[i].ended;
			break;
		case EFFECT_RUNNER:
			take_order(e.order);
			break;
		case EFFECT_WIPE:
			wipes++;
			log_count = 0;
			break;
		case EFFECT_PORTS:
			port_sets++;
			break;
		case EFFECT_LINK:
			listen_asked |= e.link_order->verb == LINK_LISTEN &&
					e.link_order->addr != NULL;
			break;
		case EFFECT_TRUST:
			take_trust(e.trust_order);
			break;
		case EFFECT_NETWORK:
			OK(e.network->generation > plugged.generation);
			plugged.generation = e.network->generation;
			has_plugged = true;
			break;
		case EFFECT_NAMES:
			names_unref(e.names);
			break;
		case EFFECT_GOSSIP:
		case EFFECT_LOGS_MORE:
		case EFFECT_LOGS_STOP:
		case EFFECT_UNLOCK:
		case EFFECT_JOURNAL:
		case EFFECT_STOPPED:
		case EFFECT_DOCTOR_CHECK:
		case EFFECT_FLOATING:
		case EFFECT_UPKEEP:
		case EFFECT_HOST_CHECK:
		case EFFECT_PROXY:
		case EFFECT_CALL:
		case EFFECT_SUPPLY:
		case EFFECT_VOLUMES:
			break;
		}
	}
}

static inline void
give(const struct event *ev)
{
	node_step(node, now, ev);
	drain();
}

/* Steps the node until nothing is left to do. */
static inline void
settle(void)
{
	while (true) {
		struct event tick = { .type = EVENT_TICK };

		if (!hold_disk && held_count > 0) {
			persist_oldest();
		} else if (give_trust()) {
			continue;
		} else if (has_plugged) {
			has_plugged = false;
			give(&(struct event){ .type = EVENT_NETWORK,
					      .network = &plugged });
		} else if (todo_count > 0) {
			char id[32];
			enum runner_event event = todo_events[0];

			memcpy(id, todo[0], sizeof(id));
			todo_count--;
			memmove(todo, todo + 1, todo_count * sizeof(todo[0]));
			memmove(todo_events, todo_events + 1,
				todo_count * sizeof(todo_events[0]));
			report(event, id);
		} else if (node_deadline(node) <= now.mono_ms) {
			give(&tick);
		} else {
			return;
		}
	}
}

static inline void
pass(uint64_t ms)
{
	struct event tick = { .type = EVENT_TICK };

	for (uint64_t i = 0; i < ms; i += 50) {
		now.mono_ms += 50;
		now.wall_ns += 50 * NS_PER_MS;
		give(&tick);
		settle();
	}
}

static inline void
start(void)
{
	struct node_config c = { .seed = 5,
				 .version = "1",
				 .root_dir = "/r",
				 .runtime = "runc",
				 .description = &description,
				 .egress_subnet = "172.30.0.0/16" };

	now = (struct now){ 1000, INT64_C(1700000000) * NS_PER_S };
	plugged = (struct network_progress){ 0 };
	has_plugged = false;
	node = node_new(&c, now);
	run_orders = true;
	report(RUNNER_SCANNED, NULL);
	settle();
}

static inline void
end(void)
{
	node_free(node);
	while (held_count > 0)
		batch_free(held[--held_count]);
	for (size_t i = 0; i < ANSWERS_MAX; i++)
		buf_fini(&answers[i].body);
	mem_free(log_entries);
	log_entries = NULL;
	log_count = log_cap = 0;
	arena_fini(&trust_arena);
}

static uint64_t asked;

/* key and value are a query parameter, or NULL. */
static inline struct answer *
ask(enum op op, const char *target, const char *body, const char *key,
    const char *value)
{
	struct kv given = { key, value };
	struct request r = { .id = ++asked,
			     .op = op,
			     .target = target,
			     .body = body,
			     .body_len = body ? strlen(body) : 0,

			     .api_minor = API_MINOR_MAX };
	struct event ev = { .type = EVENT_REQUEST, .request = &r };

	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	EQ(request_set_query(&r, (struct kvs){ &given, key != NULL }, &a, &e),
	   0);
	r.params.out = params_is_declared(op, PARAM(out));
	give(&ev);
	settle();
	return &answers[asked];
}

static inline struct answer *
init(void)
{
	return ask(OP_SWARM_INIT, NULL, "{\"ListenAddr\":\"0.0.0.0:2377\"}",
		   NULL, NULL);
}

static const char web[] =
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":"
	"{\"Image\":\"img\"}},\"Mode\":{\"Replicated\":{\"Replicas\":2}}}";

static inline struct answer *
create(void)
{
	return ask(OP_SERVICE_CREATE, NULL, web, NULL, NULL);
}

static inline bool
says(struct answer *a, const char *text)
{
	return strstr(buf_cstr(&a->body), text) != NULL;
}

#endif
