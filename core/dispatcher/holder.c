/* holder.c - which daemon has a node's session, or is expected to ask for it.
 */
#include "core/dispatcher/dispatcher_impl.h"

size_t
dispatcher_sessions(const struct dispatcher *d)
{
	return d->session_count;
}

bool
dispatcher_route(struct dispatcher *d, const char *node_id, struct route *ret)
{
	const struct worker *w = dispatcher_worker(d, node_id);

	if (w == NULL || w->session == 0)
		return false;
	*ret = w->route;
	return true;
}

bool
dispatcher_has_session(struct dispatcher *d, const char *node_id,
		       uint64_t session)
{
	const struct worker *w = dispatcher_worker(d, node_id);

	return w != NULL && session != 0 && w->session == session;
}

struct topic_peer *
dispatcher_topics(struct dispatcher *d, const char *node_id)
{
	return &dispatcher_worker(d, node_id)->topics;
}

uint64_t
dispatcher_token(const struct dispatcher *d, const char *node_id)
{
	const struct worker *w = dispatcher_worker(d, node_id);

	return w != NULL && w->session != 0 ? w->token : 0;
}

bool
dispatcher_awaits(const struct dispatcher *d, const char *node_id,
		  struct now now)
{
	const struct worker *w = dispatcher_worker(d, node_id);

	return w != NULL && w->heard_ms == 0 && !w->down && !w->dead &&
	       now.mono_ms < d->began_ms + DISPATCHER_AWAIT_MS;
}
