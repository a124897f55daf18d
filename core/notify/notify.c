/* notify.c - see notify.h. */
#include "core/notify/notify.h"

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/notify/delivery.h"
#include "core/notify/outbox.h"

#define LOOK_MS 2000
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 300000
#define FAILURES_MIN 3 /* in a row, to be a problem */
/* A message waits until the tables have its notices, so that the next leader
 * can report their resolution. The wait is limited, because the disk may be
 * full. It is counted in polls, because a leader that was suspended has had no
 * time to write. */
#define WRITE_LOOKS 15 /* for the disks of other managers */
#define FULL_DISK_LOOKS 2
#define ASKED_MAX_MS 3600000 /* of the pause that a receiver demands */
#define TESTS_MAX 8
#define DEMOTED_TRIES_MAX 20

/* This manager's messages to one receiver. */
struct channel {
	struct list link;
	const struct receiver *to; /* a reference; only its spec is current */
	bool leads;		   /* false: it only reports a missing leader */
	bool is_demoted;	   /* the node has given up its tables since */
	struct outbox outbox;
	uint64_t delivery; /* that is under way; 0: none */
	uint64_t next_ms;  /* the next one is not before */
	unsigned waits;	   /* 1 + the polls that a message has waited; or 0 */
	unsigned failures;
	struct err failure; /* empty unless it is a problem */
	int64_t failing_since, sent_at;
};

struct test {
	struct list link;
	uint64_t delivery, request_id;
	const struct receiver *to; /* a reference */
	bool only_connects;
};

struct node_notify {
	struct list channels, tests;
	size_t test_count;
	uint64_t look_ms;  /* when to list the problems again */
	bool writing;	   /* a change of a receiver is proposed */
	uint64_t write_ms; /* after a failure: not before */
};

static struct channel *
channel_of(struct feature_node *n, const struct receiver *r, bool leads)
{
	struct node_notify *self = n->self;

	list_each_of (struct channel, s, &self->channels)
		if (s->leads == leads && str_eq(s->to->head.id, r->head.id))
			return s;
	return NULL;
}

static void
channel_add(struct feature_node *n, const struct receiver *r, bool leads)
{
	struct node_notify *self = n->self;
	struct channel *s = mem_new(sizeof(*s));

	s->to = object_ref(r);
	s->leads = leads;
	outbox_init(&s->outbox);
	list_append(&self->channels, &s->link);
	if (!leads)
		return;
	outbox_load(&s->outbox, r->notices, n->now);
	(void)err_set(&s->failure, -1, "%s", str_or(r->failure, ""));
	s->failing_since = r->failing_since;
	s->sent_at = r->sent_at;
}

static void
channel_free(struct channel *s)
{
	list_remove(&s->link);
	object_unref(s->to);
	outbox_fini(&s->outbox);
	mem_free(s);
}

/* A manager that was demoted still reports that its missing leader is resolved.
 * It cannot know whether the receiver exists, so it eventually gives up. */
static bool
is_needed(const struct feature_node *n, const struct channel *s)
{
	if (s->is_demoted)
		return !s->leads && n->is_member &&
		       s->failures < DEMOTED_TRIES_MAX &&
		       !list_empty(&s->outbox.entries);
	if (state_get(n->state, OBJECT_RECEIVER, s->to->head.id) == NULL)
		return false;
	return s->leads ? n->controllers != NULL
			: n->is_leaderless || !list_empty(&s->outbox.entries);
}

static void
update_channels(struct feature_node *n)
{
	struct node_notify *self = n->self;
	const bool leads = n->controllers != NULL;

	list_each_of (struct channel, s, &self->channels)
		s->is_demoted |=
			n->state == NULL || state_cluster(n->state) == NULL;
	list_each_safe (it, tmp, &self->channels)
		if (!is_needed(n, container_of(it, struct channel, link)))
			channel_free(container_of(it, struct channel, link));
	if (n->state == NULL || !(leads || n->is_leaderless))
		return;
	state_each (struct receiver, r, n->state, OBJECT_RECEIVER)
		if ((leads || r->spec.heartbeat_ns == 0) &&
		    channel_of(n, r, leads) == NULL)
			channel_add(n, r, leads);
}

/* ---- problems, and the tables -------------------------------------------- */

static void
look(struct feature_node *n)
{
	struct node_notify *self = n->self;
	struct problems all = { 0 }, none = { 0 };
	bool listed = false, leads = n->controllers != NULL;
	const bool was_suspended = n->now.mono_ms > self->look_ms + LOOK_MS;

	self->look_ms = n->now.mono_ms + LOOK_MS;
	list_each_of (struct channel, s, &self->channels) {
		if (s->to->spec.heartbeat_ns != 0)
			continue;
		s->waits += s->waits > 0;
		/* Another leader may have sent everything. A write finds that
		 * out. */
		s->outbox.changed |=
			was_suspended && outbox_has_message(&s->outbox, n->now);
		if (outbox_can_wait(&s->outbox, s->to, n->now))
			continue;
		if (!listed && n->state != NULL &&
		    (leads || n->is_leaderless)) {
			struct control_env env = n->env(n->node);

			all = problems_find(&env, n->arena);
			listed = true;
		}
		outbox_look(&s->outbox, s->to, s->leads == leads ? all : none,
			    n->now);
	}
}

static void
on_written(struct feature_node *n, bool is_applied)
{
	struct node_notify *self = n->self;

	self->writing = false;
	if (is_applied)
		return;
	self->write_ms = n->now.mono_ms + LOOK_MS;
	list_each (it, &self->channels)
		container_of(it, struct channel, link)->outbox.changed = true;
}

static void
write_down(struct feature_node *n, struct channel *s)
{
	struct node_notify *self = n->self;
	struct receiver *r = object_clone(s->to);
	struct tx tx = { .wall_ns = n->now.wall_ns };

	r->notices = outbox_stored(&s->outbox, object_arena(r));
	r->failure = arena_strdup(object_arena(r), s->failure.msg);
	r->failing_since = s->failing_since;
	r->sent_at = s->sent_at;
	tx_put(&tx, r, TX_PRESENT);
	s->outbox.changed = false;
	self->writing = true;
	n->propose(n, &tx);
	tx_fini(&tx);
}

/* ---- sending ------------------------------------------------------------- */

/* Returns the ID. It is random, since results may outlive the node. */
static uint64_t
call(struct feature_node *n, struct delivery d)
{
	const uint64_t id = rand_next(n->rand_state) | 1;

	n->call(n->node, &(struct call_order){ &delivery_call, id, &d, "it" });
	return id;
}

static uint64_t
deliver(struct feature_node *n, const struct receiver *r,
	struct notices notices)
{
	const struct delivery_news news = { n->cluster_id,
					    str_or(n->hostname, n->node_id),
					    n->now.wall_ns, notices };

	return call(n, delivery_write(r, &news, n->arena));
}

static bool
waits_for_tables(struct feature_node *n, struct channel *s)
{
	const struct node_notify *self = n->self;

	s->waits += s->waits == 0;
	return s->leads && (s->outbox.changed || self->writing) &&
	       s->waits <= (n->disk_is_full ? FULL_DISK_LOOKS : WRITE_LOOKS);
}

static void
send_due(struct feature_node *n, struct channel *s)
{
	const int64_t heartbeat_ns = s->to->spec.heartbeat_ns;

	if (s->delivery != 0 || n->now.mono_ms < s->next_ms)
		return;
	if (heartbeat_ns == 0 &&
	    (!outbox_has_message(&s->outbox, n->now) || waits_for_tables(n, s)))
		return;
	s->waits = 0;
	s->next_ms = n->now.mono_ms + (uint64_t)(heartbeat_ns / NS_PER_MS);
	s->delivery =
		deliver(n, s->to, outbox_message(&s->outbox, n->now, n->arena));
}

static void
has_worked(struct feature_node *n, struct channel *s)
{
	s->failures = 0;
	if (s->failure.msg[0] == '\0')
		return;
	n->say(n->node, false, "receiver %s works again", s->to->spec.name);
	s->failure.msg[0] = '\0';
	s->failing_since = 0;
	s->outbox.changed = true;
}

static void
has_failed(struct feature_node *n, struct channel *s,
	   const struct delivery_answer *a)
{
	const char *why = a->refusal;
	uint64_t own_ms = min_u64(RETRY_FIRST_MS << min_u64(s->failures, 10),
				  RETRY_MAX_MS);
	uint64_t asked_ms = min_u64((uint64_t)(a->retry_after_ns / NS_PER_MS),
				    ASKED_MAX_MS);
	uint64_t at_ms = n->now.mono_ms + max_u64(own_ms, asked_ms);

	s->next_ms = s->to->spec.heartbeat_ns != 0 ? min_u64(s->next_ms, at_ms)
						   : at_ms;
	/* Some answers differ each time, and a heartbeat may be frequent. */
	if ((++s->failures < FAILURES_MIN && asked_ms <= RETRY_MAX_MS) ||
	    (s->failure.msg[0] != '\0' &&
	     (s->failures & (s->failures - 1)) != 0) ||
	    str_eq(s->failure.msg, why))
		return;
	n->say(n->node, true, "cannot send to receiver %s: %s",
	       s->to->spec.name, why);
	(void)err_set(&s->failure, -1, "%s", why);
	if (s->failing_since == 0)
		s->failing_since = n->now.wall_ns;
	s->outbox.changed = true;
}

static void
take_result(struct feature_node *n, struct channel *s,
	    const struct delivery_answer *a)
{
	s->delivery = 0;
	if (!str_empty(a->refusal)) {
		has_failed(n, s, a);
		return;
	}
	has_worked(n, s);
	if (s->to->spec.heartbeat_ns != 0)
		return;
	outbox_sent(&s->outbox, n->now);
	s->sent_at = n->now.wall_ns;
}

/* ---- tests --------------------------------------------------------------- */

/* Responds once the receiver has responded. */
static void
notify_test(struct feature_node *n, const struct request *r)
{
	struct node_notify *self = n->self;
	const struct receiver *to =
		state_named(n->state, OBJECT_RECEIVER, r->target);
	struct test *t;

	if (to == NULL)
		to = state_get(n->state, OBJECT_RECEIVER, r->target);
	if (to == NULL) {
		n->refuse(n->node, r->id, 404, "receiver %.100s not found",
			  r->target);
		return;
	}
	if (self->test_count == TESTS_MAX) {
		n->refuse(n->node, r->id, 503,
			  "%d tests are already running: try again later",
			  TESTS_MAX);
		return;
	}
	t = mem_new(sizeof(*t));
	t->request_id = r->id;
	t->to = object_ref(to);
	t->only_connects = r->params.connect;
	t->delivery =
		t->only_connects
			? call(n, (struct delivery){ to->url,
						     .only_connects = true })
			: deliver(n, to, (struct notices){ 0 });
	list_append(&self->tests, &t->link);
	self->test_count++;
}

static void
test_free(struct node_notify *self, struct test *t)
{
	list_remove(&t->link);
	self->test_count--;
	object_unref(t->to);
	mem_free(t);
}

/* After a success, the messages that wait are sent immediately. */
static void
end_test(struct feature_node *n, struct test *t,
	 const struct delivery_answer *a)
{
	struct channel *s =
		t->only_connects ? NULL : channel_of(n, t->to, true);
	owned(buf_fini) struct buf body = { 0 };

	if (!str_empty(a->refusal)) {
		n->refuse(n->node, t->request_id, 502,
			  "%s cannot send to %s: %s",
			  str_or(n->hostname, "the leader"), t->to->host,
			  a->refusal);
	} else {
		if (a->status == 202)
			buf_puts(&body, "{\"Status\":202}\n");
		n->reply(n->node, t->request_id, a->status == 202 ? 200 : 204,
			 &body);
		if (s != NULL && s->failures > 0)
			s->next_ms = 0;
		if (s != NULL)
			has_worked(n, s);
	}
	test_free(n->self, t);
}

/* ---- the part ------------------------------------------------------------ */

static void
notify_delivered(struct feature_node *n, const struct call_result *r)
{
	struct node_notify *self = n->self;
	struct delivery_answer a = { .refusal = r->failure };

	if (r->kind != &delivery_call)
		return;
	if (r->record != NULL)
		a = *(const struct delivery_answer *)r->record;
	list_each_of (struct channel, s, &self->channels)
		if (s->delivery == r->id)
			take_result(n, s, &a);
	list_each_safe (it, tmp, &self->tests) {
		struct test *t = container_of(it, struct test, link);

		if (t->delivery == r->id)
			end_test(n, t, &a);
	}
}

static void
notify_step(struct feature_node *n)
{
	struct node_notify *self = n->self;

	update_channels(n);
	if (list_empty(&self->channels))
		return;
	if (n->now.mono_ms >= self->look_ms)
		look(n);
	list_each_of (struct channel, s, &self->channels) {
		if (s->leads && s->outbox.changed && !self->writing &&
		    !n->disk_is_full && n->now.mono_ms >= self->write_ms)
			write_down(n, s);
		send_due(n, s);
	}
}

/* Whatever else becomes due waits for the next poll. */
static uint64_t
notify_deadline(const struct feature_node *n)
{
	struct node_notify *self = n->self;
	uint64_t at_ms = UINT64_MAX;

	list_each_of (const struct channel, s, &self->channels) {
		at_ms = min_u64(at_ms, self->look_ms);
		if (s->delivery == 0 && s->next_ms > n->now.mono_ms)
			at_ms = min_u64(at_ms, s->next_ms);
	}
	return at_ms;
}

static void
notify_init(void *state)
{
	struct node_notify *self = state;

	list_init(&self->channels);
	list_init(&self->tests);
}

static void
notify_fini(void *state)
{
	struct node_notify *self = state;

	list_each_safe (it, tmp, &self->channels)
		channel_free(container_of(it, struct channel, link));
	list_each_safe (it, tmp, &self->tests)
		test_free(self, container_of(it, struct test, link));
}

static bool
take_request(struct feature_node *n, const struct request *r)
{
	if (r->op != OP_RECEIVER_TEST)
		return false;
	notify_test(n, r);
	return true;
}

static const struct feature_part part = {
	.size = sizeof(struct node_notify),
	.init = notify_init,
	.fini = notify_fini,
	.step = notify_step,
	.deadline = notify_deadline,
	.proposed = on_written,
	.take_result = notify_delivered,
	.take_request = take_request,
};

const struct feature notify_feature = {
	.name = "notify",
	.handlers = notify_handlers,
	.problems = notify_problems,
	.checklist = notify_checklist,
	.part = &part,
	/* A rehearsal's heartbeats would hide a failure of the real cluster. */
	.rehearsal_drops = ON(RECEIVER),
};
