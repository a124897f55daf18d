/* clocks.c - see clocks.h. */
#include "core/node/link/clocks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/fields.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/node/node_impl.h"

#define FIRST_BYTE 'T' /* of our packets; gossip's is its version */
#define REPORT_MS 5000 /* a renewal of an expired certificate is quicker */
#define FORGET_MS 30000

struct packet {
	const char *node_id;
	int64_t wall_ns;
};

/* clang-format off */
#define THIS struct packet
LOCAL_TYPE(packet, "ClockPacket",
	STRING(node_id, "NodeID", 1, 0),
	I64(wall_ns, "Wall", 2, 0));
#undef THIS
/* clang-format on */

/* ---- this node's clock --------------------------------------------------- */

static bool
is_kept_out(const struct node *n)
{
	return (n->phase == NODE_WORKER || n->phase == NODE_MANAGER) &&
	       !session_is_open(n);
}

static void
doubt(struct node *n)
{
	n->clocks.why_ms = n->now.mono_ms;
	if (n->clocks.report_ms == 0)
		n->clocks.report_ms = n->now.mono_ms + REPORT_MS;
}

void
clocks_link_down(struct node *n, const struct link_report *r)
{
	if (r->reason != REASON_WRONG_CLOCK || !is_kept_out(n))
		return;
	snprintf(n->clocks.why, sizeof(n->clocks.why),
		 "this node rejected a manager: %.400s", r->err);
	doubt(n);
}

static void
doubt_own_certificate(struct node *n)
{
	const struct certificate *c = identity_certificate(n);
	char from[TIME_TEXT_MAX], to[TIME_TEXT_MAX], now[TIME_TEXT_MAX];

	time_format(c->not_before, from);
	time_format(c->not_after, to);
	time_format(n->now.wall_ns - n->now.wall_ns % NS_PER_S, now);
	snprintf(n->clocks.why, sizeof(n->clocks.why),
		 "this node's certificate is valid from %s to %s, but the time "
		 "here is %s; check the clock",
		 from, to, now);
	doubt(n);
}

const char *
clocks_trouble(const struct node *n)
{
	const struct node_clocks *c = &n->clocks;

	return c->report_ms != 0 && n->now.mono_ms < c->why_ms + FORGET_MS
		       ? c->why
		       : NULL;
}

static void
notify_managers(struct node *n)
{
	const struct known_managers *all = identity_managers(n);
	owned(buf_fini) struct buf b = { 0 };

	buf_putc(&b, FIRST_BYTE);
	model_pack(&packet_type, &(struct packet){ n->node_id, n->now.wall_ns },
		   &b);
	for (uint32_t i = 0; i < all->v.count; i++)
		alive_send(n, alive_addr(n, str_or(all->v.v[i].node_id, "")),
			   b.p, b.len);
}

/* The doubt lasts until there is a session: a manager signs itself a new
 * certificate, and so hides the first sign. */
void
clocks_step(struct node *n)
{
	struct node_clocks *c = &n->clocks;

	if (!is_kept_out(n)) {
		c->report_ms = 0;
		c->is_logged = false;
		return;
	}
	if (identity_is_expired(n))
		doubt_own_certificate(n);
	if (clocks_deadline(n) > n->now.mono_ms)
		return;
	c->report_ms = n->now.mono_ms + REPORT_MS;
	if (!c->is_logged)
		journal_say(n, true, "no session with the managers: %s",
			    c->why);
	c->is_logged = true;
	notify_managers(n);
}

uint64_t
clocks_deadline(const struct node *n)
{
	return n->clocks.report_ms ?: UINT64_MAX;
}

/* ---- the clocks of others, on a manager ---------------------------------- */

static bool
is_recent(const struct node *n, const struct other_clock *o)
{
	return o->heard_ms != 0 && n->now.mono_ms < o->heard_ms + FORGET_MS;
}

static struct other_clock *
place_for(struct node *n, const char *node_id)
{
	struct other_clock *all = n->clocks.others, *oldest = all;

	for (size_t i = 0; i < CLOCKS_MAX; i++) {
		if (str_eq(all[i].node_id, node_id))
			return &all[i];
		if (all[i].heard_ms < oldest->heard_ms)
			oldest = &all[i];
	}
	*oldest = (struct other_clock){ 0 };
	snprintf(oldest->node_id, sizeof(oldest->node_id), "%s", node_id);
	return oldest;
}

static void
take_time(struct node *n, const struct node_object *node, int64_t wall_ns)
{
	struct other_clock *o = place_for(n, node->head.id);
	char lead[TIME_TEXT_MAX];

	o->lead_ms = wall_ns / NS_PER_MS - n->now.wall_ns / NS_PER_MS;
	if (llabs(o->lead_ms) <= CLOCK_SKEW_MAX_MS) {
		o->heard_ms = 0;
		return;
	}
	lead_human(o->lead_ms, lead);
	if (!is_recent(n, o))
		journal_say(n, true,
			    "node %s has no session, and its clock is %s this "
			    "node's",
			    node_name(node), lead);
	o->heard_ms = max_u64(n->now.mono_ms, 1);
}

bool
clocks_take_packet(struct node *n, const struct gossip_packet *p)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct node_object *node;
	const uint8_t *bytes = p->p;
	struct packet q;
	struct err e;

	if (bytes == NULL || p->len == 0 || bytes[0] != FIRST_BYTE)
		return false;
	if (n->state == NULL ||
	    model_unpack(&packet_type, bytes + 1, p->len - 1, &a, &q, &e) < 0)
		return true;
	node = state_get(n->state, OBJECT_NODE, str_or(q.node_id, ""));
	if (node != NULL)
		take_time(n, node, q.wall_ns);
	return true;
}

void
clocks_fill_env(struct node *n, struct control_env *env)
{
	for (size_t i = 0; i < CLOCKS_MAX; i++) {
		const struct other_clock *o = &n->clocks.others[i];

		if (is_recent(n, o))
			*array_push(&env->clocks, &n->step.arena) =
				(struct control_clock){ o->node_id,
							o->lead_ms };
	}
}
