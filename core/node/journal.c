/*
 * journal.c - events that an operator looks for in the daemon's log: changes of
 * the leader, loss and return of the quorum, and, on the leader, nodes that go
 * down, come back, change their address or are removed. Each takes one line.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/node/member/member.h"

/* Time without a leader before it is logged. Elections are shorter. */
#define LOST_MS 4000

void
journal_say(struct node *n, bool warns, const char *fmt, ...)
{
	struct effect *e = effect_add(n, EFFECT_JOURNAL);
	va_list ap;

	va_start(ap, fmt);
	e->body = arena_vprintf(&n->step.arena, fmt, ap);
	va_end(ap);
	e->body_len = strlen(e->body);
	e->warns = warns;
}

/* ---- nodes, on the leader ----------------------------------------------- */

static void
log_state(struct node *n, const struct node_object *before,
	  const struct node_object *after)
{
	const char *name = node_name(after);

	if (after->status.state == NODE_DOWN)
		journal_say(
			n, true, "node %s is down: %s", name,
			str_or(after->status.message, "no reason is known"));
	else if (after->status.state == NODE_READY)
		journal_say(n, false, "node %s is %s", name,
			    before->status.state == NODE_DOWN ? "back"
							      : "ready");
}

static void
log_removed(struct node *n, const struct node_object *o)
{
	const struct node_object *now = replace_successor(n, o);

	if (now == NULL)
		journal_say(n, false, "node %s (%s) was removed", node_name(o),
			    o->head.id);
	else
		journal_say(
			n, false,
			"node %s (%s) was removed: its host joined again as %s",
			node_name(o), o->head.id, now->head.id);
}

static void
log_node(struct node *n, const struct node_object *before,
	 const struct node_object *after)
{
	const char *was, *now;

	if (before == NULL)
		return; /* logged once the node is ready */
	if (after == NULL) {
		log_removed(n, before);
		return;
	}
	if (before->status.state != after->status.state)
		log_state(n, before, after);
	was = str_or(before->status.addr, "");
	now = str_or(after->status.addr, "");
	if (was[0] != '\0' && now[0] != '\0' && strcmp(was, now) != 0)
		journal_say(n, false, "node %s has the new address %s, was %s",
			    node_name(after), now, was);
}

void
journal_changes(struct node *n, const struct changes *changes)
{
	if (n->controllers == NULL)
		return;
	for (size_t i = 0; i < changes->count; i++)
		if (changes->v[i].type == OBJECT_NODE)
			log_node(n, changes->v[i].before, changes->v[i].after);
}

/* ---- managers ----------------------------------------------------------- */

static void
log_leader(struct node *n, const char *id)
{
	const struct node_object *o = state_get(n->state, OBJECT_NODE, id);

	snprintf(n->journal.leader, sizeof(n->journal.leader), "%s", id);
	if (str_eq(id, n->node_id))
		journal_say(n, false, "new leader: %s, which is this node",
			    str_or(n->host.description.hostname, id));
	else
		journal_say(n, false, "new leader: %s",
			    o != NULL ? node_name(o) : id);
}

/* The link to a host without power stays open for a while. */
static void
log_lost(struct node *n)
{
	uint32_t voters = consensus_voters(n);

	n->journal.logged = true;
	if (consensus_heard(n) > voters / 2) {
		journal_say(n, true,
			    "quorum lost: no leader for %d s; fewer than %u of "
			    "%u managers are responding",
			    LOST_MS / 1000, voters / 2 + 1, voters);
		return;
	}
	journal_say(n, true,
		    "quorum lost: no leader for %d s; %u of %u managers are "
		    "connected, including this one, and %u are needed",
		    LOST_MS / 1000, consensus_heard(n), voters, voters / 2 + 1);
}

void
journal_step(struct node *n)
{
	struct journal *j = &n->journal;
	const char *leader;

	if (n->phase != NODE_MANAGER || n->member.joining ||
	    claim_is_clone(n)) {
		*j = (struct journal){ 0 };
		return;
	}
	leader = consensus_leader(n);
	if (leader == NULL) {
		if (j->lost_ms == 0)
			j->lost_ms = n->now.mono_ms;
		else if (!j->logged && n->now.mono_ms >= j->lost_ms + LOST_MS)
			log_lost(n);
		return;
	}
	if (j->logged)
		journal_say(n, false, "quorum restored after %llu s",
			    (unsigned long long)(n->now.mono_ms - j->lost_ms) /
				    1000);
	j->lost_ms = 0;
	j->logged = false;
	if (!str_eq(leader, j->leader))
		log_leader(n, leader);
}

uint64_t
journal_deadline(const struct node *n)
{
	const struct journal *j = &n->journal;

	return j->lost_ms != 0 && !j->logged ? j->lost_ms + LOST_MS
					     : UINT64_MAX;
}
