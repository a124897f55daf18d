/* receivers.c - the receivers of notifications, their user, and the rule
 * "notified" of problems.h. Only the messages in JSON are read. */
#include <stdlib.h>
#include <string.h>

#include "core/codec/fields.h"
#include "core/notify/delivery.h"
#include "test/sim/problems/problems.h"

#define URL "https://hooks.test/" /* and the index of a mailbox */
#define HEARTBEAT_S 3
#define TEXT_MAX 2000		  /* at Discord */
#define GAP_US (3 * US_PER_S / 2) /* between two sightings of a problem */

/* One problem at one receiver. */
struct matter {
	const char *key;
	uint64_t first_us, last_us; /* the monitor has seen it all that time */
	uint64_t leader_us;	    /* under the same leader */
	uint64_t heard_us;
	bool is_open, is_owed;
	bool is_unsure;
	bool follows; /* the message about its cause stands for it */
	const struct host *reporter; /* of a missing leader; or NULL */
	uint64_t daemon, disk_made;  /* that it had then */
};

struct mailbox {
	LIST_OF(struct matter) matters;
	uint64_t heard_us;
	bool is_restored; /* the cluster was, when the receiver was added */
};

struct receivers {
	LIST_OF(struct mailbox) boxes;
	bool are_down;
};

struct letter {
	struct notices notices;
};

/* clang-format off */
#define THIS struct letter
LOCAL_TYPE(letter, "Message",
	LIST(notices, "Problems", 1, 0, notice));
#undef THIS
/* clang-format on */

static void
init(struct world *w)
{
	w->receivers = arena_alloc(&w->arena, sizeof(*w->receivers));
}

static struct mailbox *
box_at(const struct world *w, const char *url)
{
	return &w->receivers->boxes.v[strtol(url + strlen(URL), NULL, 10)];
}

static struct matter *
matter_of(struct world *w, struct mailbox *box, const char *key)
{
	struct matter *m;

	for (uint32_t i = 0; i < box->matters.count; i++)
		if (str_eq(box->matters.v[i].key, key))
			return &box->matters.v[i];
	m = array_push(&box->matters, &w->arena);
	m->key = key;
	return m;
}

/* ---- messages ------------------------------------------------------------ */

static void
read_letter(struct host *h, const struct delivery *d)
{
	struct world *w = h->w;
	struct letter l = { 0 };
	struct err e;

	if (model_json_read(&letter_type, d->body, strlen(d->body), &w->arena,
			    &l, &e) < 0)
		world_fail(w, "notified: a message is malformed: %s", e.msg);
	for (uint32_t i = 0; i < l.notices.count; i++) {
		const struct notice *n = &l.notices.v[i];
		struct matter *m = matter_of(w, box_at(w, d->url), n->key);

		world_trace(w, "%s tells %s: %s is %s", h->name, d->url, n->key,
			    enum_name(&notice_state_names, n->state));
		m->is_open = n->state != NOTICE_OVER;
		m->is_owed = false;
		m->heard_us = w->us;
		m->reporter = str_eq(n->kind, "no-leader") ? h : NULL;
		m->is_unsure = h->disk_full;
		m->daemon = h->daemon;
		m->disk_made = h->disk_made;
	}
}

/* A rehearsal has no way to the internet. */
const char *
receivers_answer(struct host *h, const void *request, void *result)
{
	const struct delivery *d = request;
	struct world *w = h->w;

	(void)result;
	if (w->receivers == NULL || w->receivers->are_down)
		return "the network is unreachable";
	box_at(w, d->url)->heard_us = w->us;
	if (str_eq(d->type, "application/json"))
		read_letter(h, d);
	else if (strlen(str_or(d->body, "")) > TEXT_MAX)
		world_fail(w, "notified: a text is too long");
	return NULL;
}

/* Returns false if the last message was not stored: its sender had a full disk,
 * or had no leader and has restarted or left since. */
static bool
is_sure(const struct matter *m)
{
	const struct host *h = m->reporter;

	return !m->is_unsure && (h == NULL || (h->daemon == m->daemon &&
					       h->disk_made == m->disk_made));
}

/* ---- the rule ------------------------------------------------------------ */

static void
sight(struct world *w, const struct receiver *r, const struct problem *p)
{
	struct matter *m = matter_of(w, box_at(w, r->url), p->key);
	const uint64_t long_us =
		(uint64_t)r->spec.after_ns.v / 1000 + NOTICE_S * US_PER_S;
	bool can_store = admin_leader(w) != NULL || w->monitor->is_affected;

	for (int i = 0; i < w->host_count; i++)
		can_store &= !w->hosts[i].disk_full;
	if (!can_store || m->last_us + GAP_US < w->us ||
	    m->leader_us != w->leader_us)
		m->first_us = w->us;
	m->leader_us = w->leader_us;
	m->last_us = w->us;
	m->follows = problem_follows(p);
	if (m->follows)
		m->first_us = w->us;
	m->is_owed |= m->first_us + long_us <= w->us && !m->is_open &&
		      is_sure(m) && m->heard_us < m->first_us;
}

void
receivers_note_list(struct world *w, const struct state *st)
{
	const struct problem_list *l = &w->monitor->last;

	for (size_t i = 0; i < state_count(st, OBJECT_RECEIVER); i++) {
		const struct receiver *r = state_at(st, OBJECT_RECEIVER, i);

		for (uint32_t k = 0; k < l->all.count; k++)
			if (r->spec.format == RECEIVER_JSON &&
			    !str_eq(l->all.v[k].id, r->head.id))
				sight(w, r, &l->all.v[k]);
	}
}

static const char *
fault_of(struct world *w, const struct receiver *r)
{
	const struct mailbox *box = box_at(w, r->url);

	if (r->spec.heartbeat_ns != 0 &&
	    box->heard_us + 2 * HEARTBEAT_S * US_PER_S < w->us)
		return "its heartbeats";
	for (uint32_t i = 0; i < box->matters.count; i++) {
		const struct matter *m = &box->matters.v[i];
		const bool is_listed = m->last_us >= w->monitor->read_us;

		if (m->is_owed ||
		    (is_listed && !m->follows && !m->is_open && is_sure(m)))
			return m->key;
		if (!is_listed && m->is_open && is_sure(m))
			return FORMAT(w, "the end of %s", m->key);
	}
	return NULL;
}

static const char *
verdict(struct world *w)
{
	const struct object_span all =
		state_all(user_tables(w), OBJECT_RECEIVER);

	for (size_t i = 0; i < all.count; i++) {
		const struct receiver *r = all.v[i];
		const char *fault = fault_of(w, r);

		if (fault != NULL)
			return FORMAT(w, "notified: %s misses %s", r->url,
				      fault);
	}
	return NULL;
}

/* ---- the user ------------------------------------------------------------ */

/* The name is the format. */
static void
add(struct world *w, const char *name)
{
	const uint32_t index = w->receivers->boxes.count;
	const char *spec = FORMAT(w, "\"Heartbeat\":%d000000000", HEARTBEAT_S);

	if (!str_eq(name, "heartbeat"))
		spec = FORMAT(w, "\"Format\":\"%s\",\"After\":%lld", name,
			      (long long)dice(w, AFTER_MAX_S + 1) * NS_PER_S);
	array_push(&w->receivers->boxes, &w->arena)->is_restored =
		w->is_restored;
	user_send(w, OP_RECEIVER_ADD, NULL,
		  FORMAT(w,
			 "{\"Spec\":{\"Name\":\"%s\",%s},"
			 "\"URL\":\"" URL "%u\"}",
			 name, spec, index));
}

static void
give_command(struct world *w)
{
	static const enum op ops[] = { OP_RECEIVER_REMOVE, OP_RECEIVER_LIST,
				       OP_RECEIVER_TEST, OP_RECEIVER_TEST };
	const char *name = ANY_OF(w, "json", "slack", "ntfy", "heartbeat");

	if (user_find(w, OBJECT_RECEIVER, "json") == NULL)
		add(w, "json");
	else if (dice(w, 3) == 0)
		add(w, name);
	else
		user_send(w, ops[dice(w, ARRAY_LEN(ops))], name, NULL);
}

static void
disturb(struct world *w)
{
	w->receivers->are_down = dice(w, 3) == 0;
	world_trace(w, "the receivers are %s",
		    w->receivers->are_down ? "down" : "up");
}

static void
heal(struct world *w)
{
	w->receivers->are_down = false;
}

/* A backup does not know the messages that followed it. */
static const char *
rest(struct world *w)
{
	const struct receiver *r = user_find(w, OBJECT_RECEIVER, "json");

	if (r == NULL)
		add(w, "json");
	else if (box_at(w, r->url)->is_restored != w->is_restored)
		user_send(w, OP_RECEIVER_REMOVE, "json", NULL);
	else
		return NULL;
	return "a receiver cannot be added";
}

static const char *
cut_off(struct world *w)
{
	w->receivers->are_down = true;
	add(w, "heartbeat");
	return "heartbeat";
}

static const struct incident incidents[] = { { "notify-failing", cut_off },
					     { 0 } };

static void (*const commands[])(struct world *w) = { give_command, give_command,
						     disturb, NULL };

const struct model notify_model = {
	.feature = WITH_RECEIVERS,
	.init = init,
	.commands = commands,
	.every_ms = 2000,
	.heal = heal,
	.rest = rest,
	.verdict = verdict,
	.incidents = incidents,
};
