/*
 * session.c - the worker's side of a session; see session.h. It finds a path to
 * the leader, reports this node's description and state, sends heartbeats, and
 * finds another path when this one fails.
 *
 *                 path is up              SETTINGS
 *   NONE -> DIALLING --------> ASKED -----------------> OPEN
 *    ^         | timeout         | refused, or no answer  | the path is lost,
 *    +---------+-----------------+------------------------+ or no heartbeat
 *                                                           is answered
 */
#include <string.h>

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/node/link/session_impl.h"
#include "core/node/member/member.h"

#define ANSWER_MS 2000 /* after this a manager is considered dead */
#define DOUBT_MS 1000  /* the same, if gossip considers it dead, too */
#define DIAL_MS 2000   /* for a link to come up */
#define RENEW_MS 10000 /* for a valid certificate */
#define WAIT_FIRST_MS 100
#define WAIT_MAX_MS 8000
#define SPREAD_MS 200 /* spreads the workers' reconnections */
/* Consecutive refusals before another manager is tried. */
#define REFUSED_MAX 3
#define HOLD_MS 500	  /* delay while there is no leader */
#define STATUSES_MAX 1000 /* per message */
#define STATUSES_OPEN_MAX 4
#define STATUSES_MS 30000

/*
 * Called when no manager is connected. The agent then restarts tasks itself: it
 * withholds the status of a task that ended for as long as its restart is
 * delayed. That includes earlier statuses that no manager confirmed. If a
 * manager did receive one, its decision counts, and it will unassign the task.
 */
static void
go_alone(struct node *n)
{
	if (!work_is_in_cluster(n))
		return; /* the node is leaving its cluster */
	agent_alone(n->agent, true, n->now);
	work_statuses_requeue(n);
	work_drain(n);
}

static struct session *
session_of(struct node *n)
{
	struct session *s = n->session;

	if (s != NULL)
		return s;
	s = mem_new(sizeof(*s));
	s->phase = SESSION_NONE;
	s->period_ms = DISPATCHER_PERIOD_MS;
	n->session = s;
	go_alone(n);
	return s;
}

void
session_fini(struct node *n)
{
	struct session *s = n->session;

	if (s == NULL)
		return;
	assigned_fini(s);
	arena_fini(&s->registries_arena);
	mem_free(s->peers);
	mem_free(s);
	n->session = NULL;
}

bool
session_is_open(const struct node *n)
{
	return n->session != NULL && n->session->phase == SESSION_OPEN;
}

uint64_t
session_id(const struct node *n)
{
	return session_is_open(n) ? n->session->id : 0;
}

/* ---- the path to the leader --------------------------------------------- */

static struct session_path
path_of(struct node *n)
{
	const char *leader;
	const struct peer_link *l;

	if (n->phase == NODE_WORKER) {
		l = peers_find(n, n->session_link);
		return (struct session_path){ l != NULL && l->up && !l->closing,
					      n->session_link };
	}
	if (n->dispatcher != NULL)
		return (struct session_path){ true, 0 };
	leader = consensus_leader(n);
	l = leader != NULL ? peers_to(n, leader) : NULL;
	return (struct session_path){ l != NULL, l != NULL ? l->id : 0 };
}

static bool
is_local(const struct session *s)
{
	return s->path.link == 0;
}

static void
close_link(struct node *n)
{
	struct peer_link *l = peers_find(n, n->session_link);

	n->session_link = 0;
	if (l != NULL)
		peers_hang_up(n, l);
}

/* ---- loss of the session ------------------------------------------------ */

/* Reconnects immediately after an open session, otherwise with exponential
 * backoff and a random delay. */
static void
wait_longer(struct node *n, struct session *s)
{
	if (s->phase == SESSION_OPEN) {
		s->wait_ms = 0;
		s->at_ms = n->now.mono_ms;
		return;
	}
	s->wait_ms = min_u64(WAIT_FIRST_MS + 2 * s->wait_ms, WAIT_MAX_MS);
	s->at_ms = n->now.mono_ms + rand_next(&n->rand_state) % s->wait_ms;
}

static void
lose(struct node *n, struct session *s)
{
	bool was_open = s->phase == SESSION_OPEN;

	wait_longer(n, s);
	s->phase = SESSION_NONE;
	s->attempt++;
	s->id = 0;
	s->beating = s->doubted = false;
	s->statuses_open = 0;
	s->batch_floor = s->batch_last;
	assigned_lost(s);
	work_statuses_unsent(n);
	if (was_open)
		go_alone(n);
}

/* Gives up the current manager, which does not answer. */
static void
leave_manager(struct node *n, struct session *s)
{
	if (n->phase == NODE_WORKER) {
		choice_failed(s);
		close_link(n);
	}
	s->refused = 0;
	lose(n, s);
}

/* The manager answers but knows no leader. After REFUSED_MAX refusals another
 * manager is tried. */
static void
refused(struct node *n, struct session *s)
{
	s->wait_ms = min_u64(s->wait_ms, HOLD_MS); /* an election is short */
	if (++s->refused >= REFUSED_MAX)
		leave_manager(n, s);
	else
		lose(n, s);
}

/* ---- opening ------------------------------------------------------------ */

/* A data_path_port of 0 means that the cluster has the default port. */
static void
set_view(struct node *n, const struct settings_body *b)
{
	struct view_settings s = {
		.data_path_port = b->data_path_port <= UINT16_MAX
					  ? (uint16_t)b->data_path_port
					  : 0,
		.encryption = b->encryption,
		.keys = b->esp_keys.v,
		.key_count = b->esp_keys.count,
	};

	view_set(n->network.view, &s);
}

const struct registry_hosts *
session_registries(const struct node *n)
{
	static const struct registry_hosts none;

	return n->session != NULL && n->session->registries != NULL
		       ? n->session->registries
		       : &none;
}

static void
take_settings(struct node *n, const struct message *m)
{
	const struct settings_body *b = m->settings;
	struct session *s = n->session;

	if (b->heartbeat_ns >= NS_PER_MS)
		s->period_ms = (uint64_t)(b->heartbeat_ns / NS_PER_MS);
	s->beat_ms = min_u64(s->beat_ms, n->now.mono_ms + s->period_ms);
	identity_settings(n, b);
	identity_follow_label(n, &b->spec);
	alive_settings(n, b);
	if (!b->on_hold)
		set_view(n, b);
	if (topics_take_orders(n, s->taken, m) < 0)
		leave_manager(n, s);
	else if (kvs_get(&b->spec.labels, LABEL_DATA_PATH_ADDR) != NULL)
		describe_addresses(n);
}

static void
open_session(struct node *n, struct session *s, const struct message *m)
{
	const struct settings_body *b = m->settings;

	s->phase = SESSION_OPEN;
	s->id = b->session;
	s->number = 0;
	s->wait_ms = s->refused = 0;
	s->report_ms = 0;
	s->beat_ms = UINT64_MAX;
	s->heard_ms = n->now.mono_ms;
	if (n->phase == NODE_WORKER)
		choice_worked(s);
	force_new_cluster_heard(n, b->forces);
	claim_admitted(n);
	member_accepted(n, b->forces);
	take_settings(n, m);
	if (s->phase != SESSION_OPEN)
		return;
	agent_alone(n->agent, b->on_hold, n->now);
	work_drain(n);
	agent_report_all(n->agent, n->now);
	work_drain(n);
	session_send_reports(n); /* they may have changed meanwhile */
}

static void
asked(struct node *n, void *ctx, const struct message *m, const char *why)
{
	struct session *s = n->session;

	(void)why;
	if (s == NULL || s->phase != SESSION_ASKED ||
	    s->attempt != (uintptr_t)ctx)
		return;
	if (m == NULL || (m->kind == MESSAGE_SETTINGS &&
			  m->settings->forces < force_new_cluster_known(n)))
		/* No answer, or one from a cluster that was replaced by
		 * force. */
		leave_manager(n, s);
	else if (m->kind == MESSAGE_SETTINGS)
		open_session(n, s, m);
	else
		refused(n, s);
}

/* Returns NULL if the host was not measured yet. */
static struct node_usage *
usage_of(struct node *n)
{
	return n->host.usage.memory_bytes > 0 ? &n->host.usage : NULL;
}

static void
ask(struct node *n, struct session *s, const struct session_path *path)
{
	struct session_body b = { .description = n->host.description,
				  .gossip_port = n->reach.gossip_port,
				  .assigned = ASSIGNMENT_NONE };
	struct message m = { .kind = MESSAGE_SESSION,
			     .session = &b,
			     .claim = claim_own(n),
			     .release = RELEASE_THIS };

	if (s->phase == SESSION_DIALLING)
		choice_reached(s);
	s->path = *path;
	s->phase = SESSION_ASKED;
	s->attempt++;
	describe_fill(n, &b);
	s->described = describe_hash(n);
	memset(s->taken, 0, sizeof(s->taken));
	topics_forget_sent(&s->topics);
	topics_put_reports(n, &s->topics, &m);
	b.usage = usage_of(n);
	b.disk = s->disk_sent = space_level(n);
	s->volumes_sent = n->host.usage.volumes_level;
	if (s->has_set) {
		b.assigned = s->sum.count;
		b.checksum = s->sum.sum;
	}
	(void)rpc_call(n, NULL, &m, ANSWER_MS + alive_extra_ms(n), asked,
		       (void *)(uintptr_t)s->attempt);
}

static void
dial(struct node *n, struct session *s)
{
	char addr[LINK_ADDR_MAX];

	if (!choice_next(n, s, addr)) {
		lose(n, s);
		return;
	}
	n->session_link = peers_dial(n, USE_SESSION, addr, NULL)->id;
	s->phase = SESSION_DIALLING;
	s->renews = false;
	s->until_ms = n->now.mono_ms + DIAL_MS + alive_extra_ms(n);
}

static void
begin(struct node *n, struct session *s)
{
	struct session_path path = path_of(n);

	if (s->at_ms > n->now.mono_ms)
		return;
	if (path.there && !identity_is_expired(n))
		ask(n, s, &path);
	else if (n->phase == NODE_WORKER && !path.there)
		dial(n, s);
}

/* ---- heartbeats --------------------------------------------------------- */

static uint64_t
until_next(const struct heartbeat_body *b)
{
	return b->period_ns > NS_PER_MS ? (uint64_t)(b->period_ns / NS_PER_MS)
					: 1;
}

static void
heard(struct node *n, void *ctx, const struct message *m, const char *why)
{
	struct session *s = n->session;

	(void)why;
	if (s == NULL || s->phase != SESSION_OPEN ||
	    s->attempt != (uintptr_t)ctx)
		return;
	s->beating = false;
	if (m == NULL) {
		leave_manager(n, s);
	} else if (m->kind == MESSAGE_HEARD) {
		s->refused = 0;
		s->heard_ms = n->now.mono_ms;
		s->beat_ms = n->now.mono_ms + until_next(m->heartbeat);
		session_send_reports(n);
	} else if (++s->refused >= REFUSED_MAX) {
		leave_manager(n, s);
	} else {
		s->beat_ms = n->now.mono_ms + HOLD_MS;
		topics_forget_sent(&s->topics);
	}
}

static void
beat(struct node *n, struct session *s)
{
	struct heartbeat_body b = { .session = s->id };
	struct message m = { .kind = MESSAGE_HEARTBEAT, .heartbeat = &b };

	if (is_local(s) || s->beating || s->beat_ms > n->now.mono_ms)
		return;
	s->beating = true;
	topics_put_reports(n, &s->topics, &m);
	b.usage = usage_of(n);
	b.disk = s->disk_sent = space_level(n);
	s->volumes_sent = n->host.usage.volumes_level;
	b.disk_used = n->host.disk_used;
	n->host.disk_used = 0;
	(void)rpc_call(n, NULL, &m,
		       (s->doubted ? DOUBT_MS : ANSWER_MS) + alive_extra_ms(n),
		       heard, (void *)(uintptr_t)s->attempt);
	s->doubted = false;
}

/* A new disk level is reported without waiting for the next heartbeat. The
 * leader reports its own level without a heartbeat. */
static void
report_disk(struct node *n, struct session *s)
{
	if (s->disk_sent == space_level(n) &&
	    s->volumes_sent == n->host.usage.volumes_level)
		return;
	s->beat_ms = n->now.mono_ms;
	if (!is_local(s) || n->dispatcher == NULL)
		return;
	s->disk_sent = space_level(n);
	s->volumes_sent = n->host.usage.volumes_level;
	dispatcher_disk(n->dispatcher, n->node_id, s->disk_sent,
			s->volumes_sent);
}

/* ---- task statuses ------------------------------------------------------ */

static void
reported(struct node *n, void *ctx, const struct message *m, const char *why)
{
	struct session *s = n->session;
	uint64_t batch = (uintptr_t)ctx;
	bool done = m != NULL && m->kind == MESSAGE_DONE && m->done->code == 0;

	(void)why;
	work_statuses_done(n, batch, done);
	if (s == NULL || batch <= s->batch_floor || s->statuses_open == 0)
		return;
	s->statuses_open--;
	if (!done)
		s->report_ms = n->now.mono_ms + HOLD_MS;
}

static bool
report_some(struct node *n, struct session *s)
{
	struct statuses_body b = { .session = s->id };
	struct message m = { .kind = MESSAGE_STATUSES, .statuses = &b };
	uint64_t batch = s->batch_last + 1;

	b.items.v = arena_array(&n->step.arena,
				min_u64(n->work.status_count, STATUSES_MAX),
				sizeof(*b.items.v));
	b.items.count = work_statuses_take(n, batch, b.items.v, STATUSES_MAX);
	if (b.items.count == 0)
		return false;
	s->batch_last = batch;
	s->statuses_open++;
	(void)rpc_call(n, NULL, &m, STATUSES_MS, reported,
		       (void *)(uintptr_t)batch);
	return true;
}

void
session_report(struct node *n)
{
	struct session *s = n->session;

	if (!session_is_open(n) || s->report_ms > n->now.mono_ms)
		return;
	while (s->statuses_open < STATUSES_OPEN_MAX && work_has_statuses(n) &&
	       session_is_open(n) && report_some(n, s))
		continue;
}

/* ---- steps -------------------------------------------------------------- */

/* An expired certificate must be renewed over the link before a session is
 * possible. */
static void
renew_first(struct node *n, struct session *s)
{
	s->renews = true;
	s->until_ms = n->now.mono_ms + RENEW_MS;
	identity_renew_soon(n);
}

static void
check_path(struct node *n, struct session *s)
{
	struct session_path path = path_of(n);

	if (s->phase == SESSION_NONE)
		return;
	if (s->phase == SESSION_DIALLING) {
		if (path.there && !identity_is_expired(n))
			ask(n, s, &path);
		else if (path.there && !s->renews)
			renew_first(n, s);
		else if (s->until_ms <= n->now.mono_ms)
			leave_manager(n, s);
		return;
	}
	if (!path.there || path.link != s->path.link)
		lose(n, s);
}

void
session_step(struct node *n)
{
	struct session *s;

	if (n->agent == NULL || !n->work.scanned || claim_is_clone(n) ||
	    (n->phase != NODE_MANAGER && n->phase != NODE_WORKER)) {
		session_fini(n);
		return;
	}
	s = session_of(n);
	check_path(n, s);
	if (s->phase == SESSION_NONE)
		begin(n, s);
	if (s->phase == SESSION_OPEN) {
		report_disk(n, s);
		beat(n, s);
	}
	work_drain(n);
}

/* With a path to the leader, a session also needs a valid certificate. */
static bool
may_begin(const struct node *n)
{
	bool there = path_of((struct node *)n).there;

	return there ? !identity_is_expired(n) : n->phase == NODE_WORKER;
}

uint64_t
session_deadline(const struct node *n)
{
	const struct session *s = n->session;
	uint64_t at = UINT64_MAX;

	if (s == NULL)
		return UINT64_MAX;
	if (s->phase == SESSION_NONE && may_begin(n))
		at = min_u64(at, s->at_ms);
	if (s->phase == SESSION_DIALLING)
		at = min_u64(at, s->until_ms);
	if (s->phase == SESSION_OPEN && !is_local(s) && !s->beating)
		at = min_u64(at, s->beat_ms);
	if (s->phase == SESSION_OPEN && s->report_ms > n->now.mono_ms)
		at = min_u64(at, s->report_ms);
	return at;
}

/* Changed reports trigger the next heartbeat early. The leader needs no
 * heartbeat. */
void
session_send_reports(struct node *n)
{
	struct session *s = n->session;

	if (!session_is_open(n) || !topics_have_reports(n, &s->topics))
		return;
	s->beat_ms = n->now.mono_ms;
	if (is_local(s))
		topics_put_reports(n, &s->topics, NULL);
}

/* The next heartbeat reports the disk usage. The leader handles its own usage
 * directly. */
void
session_disk_used(struct node *n)
{
	if (!session_is_open(n) || !is_local(n->session))
		return;
	topics_order_images(n, n->node_id, 0, n->host.disk_used);
	n->host.disk_used = 0;
}

/* Starts a new session, because only its first message has the description. */
void
session_describe(struct node *n)
{
	if (n->session != NULL && n->session->phase >= SESSION_ASKED)
		session_again(n);
}

void
session_try(struct node *n, const char *node_id)
{
	struct session *s = session_of(n);

	if (s->phase == SESSION_OPEN)
		return;
	close_link(n);
	lose(n, s);
	choice_prefer(s, node_id);
	s->wait_ms = 0;
	s->at_ms = n->now.mono_ms;
}

void
session_again(struct node *n)
{
	struct session *s = n->session;

	/* Nothing failed, so reconnect without backoff. */
	s->phase = SESSION_OPEN;
	lose(n, s);
}

/* ---- received messages -------------------------------------------------- */

void
session_link_down(struct node *n, const struct peer_link *l)
{
	if (l->id != n->session_link)
		return;
	n->session_link = 0;
	if (n->session == NULL || n->session->phase == SESSION_NONE)
		return;
	choice_failed(n->session);
	lose(n, n->session);
}

void
session_manager_dead(struct node *n, const char *node_id)
{
	const struct peer_link *l = peers_find(n, n->session_link);

	if (n->phase == NODE_WORKER && n->session != NULL && l != NULL &&
	    l->up && str_eq(l->peer.node_id, node_id)) {
		n->session->doubted = true;
		n->session->beat_ms = n->now.mono_ms;
	}
}

void
session_probe(struct node *n)
{
	if (session_is_open(n))
		n->session->beat_ms = n->now.mono_ms;
}

bool
session_was_answered(const struct node *n, uint64_t since_ms)
{
	return session_is_open(n) &&
	       (is_local(n->session) || n->session->heard_ms >= since_ms);
}

static bool
is_ours(const struct node *n, const struct sender *from)
{
	return n->session != NULL && n->session->phase >= SESSION_ASKED &&
	       from->route.link == n->session->path.link;
}

void
session_on_settings(struct node *n, const struct sender *from,
		    const struct message *m)
{
	if (!is_ours(n, from))
		return;
	if (m->call != 0)
		(void)rpc_answer(n, m);
	else if (session_is_open(n) && m->settings->session == n->session->id)
		take_settings(n, m);
}

void
session_on_heard(struct node *n, const struct sender *from,
		 const struct message *m)
{
	struct session *s = n->session;

	if (!is_ours(n, from))
		return;
	if (m->call != 0) {
		(void)rpc_answer(n, m);
	} else if (m->heartbeat->session == 0 ||
		   m->heartbeat->session == s->id) {
		int count = topics_take_orders(n, s->taken, m);

		if (count < 0)
			leave_manager(n, s);
		if (count == 0) /* the leader requests a heartbeat */
			s->beat_ms = n->now.mono_ms;
	}
}

void
session_on_lost(struct node *n, const struct sender *from,
		const struct message *m)
{
	(void)m;
	if (!is_ours(n, from))
		return;
	session_again(n);
	if (!is_local(n->session))
		n->session->at_ms += rand_next(&n->rand_state) % SPREAD_MS;
}
