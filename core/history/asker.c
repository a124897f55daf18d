/* asker.c - see asker.h. */
#include "core/history/asker.h"

#include "core/api/state_backup.h"

#define RETRY_MS 200
#define REFUSED_MS 10000
#define FAILURES_MAX 50

bool
asker_may_ask(struct feature_node *n)
{
	struct asker *self = n->self;

	if (n->now.mono_ms >= self->retry_ms)
		self->retry_ms = 0;
	return n->controllers != NULL && !self->is_waiting &&
	       self->retry_ms == 0 && !n->disk_is_full &&
	       state_cluster(n->state) != NULL && !hold_is_on(n->state);
}

const char *
asker_trouble(const struct feature_node *n)
{
	const struct asker *self = n->self;

	return self->failures < FAILURES_MAX
		       ? NULL
		       : "the managers cannot store the change, perhaps "
			 "because the stack is too large";
}

void
asker_propose(struct feature_node *n, struct control_reply *reply)
{
	struct asker *self = n->self;

	self->is_waiting = true;
	reply->tx.wall_ns = n->now.wall_ns;
	n->propose(n, &reply->tx);
	control_reply_fini(reply);
}

void
asker_give_up(struct feature_node *n, struct control_reply *reply)
{
	struct asker *self = n->self;

	self->retry_ms = n->now.mono_ms + REFUSED_MS;
	control_reply_fini(reply);
}

void
asker_proposed(struct feature_node *n, bool is_applied)
{
	struct asker *self = n->self;

	self->is_waiting = false;
	self->failures = is_applied ? 0 : self->failures + 1;
	self->retry_ms = n->now.mono_ms + (is_applied ? 1 : RETRY_MS);
}

uint64_t
asker_deadline(const struct feature_node *n)
{
	const struct asker *self = n->self;

	return self->retry_ms != 0 ? self->retry_ms : UINT64_MAX;
}
