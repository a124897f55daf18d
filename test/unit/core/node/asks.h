/* asks.h - requests of clients to hosts (hosts.h), and helpers to check the
 * results. */
#ifndef TEST_UNIT_CORE_NODE_ASKS_H
#define TEST_UNIT_CORE_NODE_ASKS_H

#include "test/unit/core/node/hosts.h"

/* Sends a request without waiting for the answer, which arrives in settle().
 * query is "k=v" or NULL. */
static inline struct answer *
begin_ask(size_t i, enum op op, const char *target, const char *body,
	  const char *query)
{
	struct kv q[4] = { { 0 } };
	struct request r = { .id = ++asked,
			     .op = op,
			     .target = target,
			     .body = body,
			     .body_len = body ? strlen(body) : 0,
			     .api_minor = API_MINOR_MAX };
	owned(arena_fini) struct arena a = { 0 };
	struct kvs pairs = { q, 0 };
	char text[128] = "";
	struct err e;

	OK(asked < ANSWERS_MAX);
	if (query != NULL) {
		snprintf(text, sizeof(text), "%s", query);

		for (char *rest = text; rest != NULL; pairs.count++) {
			OK(pairs.count < ARRAY_LEN(q));
			q[pairs.count].key = strsep(&rest, "=");
			q[pairs.count].value = strsep(&rest, "&");
		}
	}
	EQ(request_set_query(&r, pairs, &a, &e), 0);
	give(&hosts[i],
	     &(struct event){ .type = EVENT_REQUEST, .request = &r });
	return &answers[asked];
}

static inline struct answer *
ask(size_t i, enum op op, const char *target, const char *body,
    const char *query)
{
	struct answer *a = begin_ask(i, op, target, body, query);

	settle();
	return a;
}

static inline bool
says(struct answer *a, const char *text)
{
	return strstr(buf_cstr(&a->body), text) != NULL;
}

static inline struct answer *
init(size_t i)
{
	return ask(i, OP_SWARM_INIT, NULL, "{}", NULL);
}

static inline const struct cluster *
cluster_at(size_t i)
{
	return state_cluster(node_state(hosts[i].node));
}

static inline const struct node_object *
node_at(size_t i, size_t of)
{
	return state_get(node_state(hosts[i].node), OBJECT_NODE,
			 hosts[of].node->node_id);
}

static inline struct answer *
join_with(size_t i, size_t at, const char *token)
{
	char body[512];

	snprintf(body, sizeof(body),
		 "{\"RemoteAddrs\":[\"%s\"],\"JoinToken\":\"%s\"}",
		 hosts[at].ip, token);
	return ask(i, OP_SWARM_JOIN, NULL, body, NULL);
}

static inline struct answer *
join(size_t i, size_t at, bool manager)
{
	const struct join_tokens *t = &cluster_at(at)->join_tokens;

	return join_with(i, at, manager ? t->manager : t->worker);
}

/* Updates the cluster's spec like a client. */
static inline struct answer *
update(size_t i, const char *spec, const char *query)
{
	char q[128];

	snprintf(q, sizeof(q), "version=%llu%s%s",
		 (unsigned long long)cluster_at(i)->head.version.index,
		 query ? "&" : "", query ? query : "");
	return ask(i, OP_SWARM_UPDATE, NULL, spec, q);
}

static inline bool
is(size_t i, const char *state)
{
	return strcmp(node_swarm_state(hosts[i].node), state) == 0;
}

static inline struct answer *
set_role_of(size_t at, const char *id, const char *role)
{
	const struct node_object *o =
		state_get(node_state(hosts[at].node), OBJECT_NODE, id);
	char body[128], query[64];

	snprintf(body, sizeof(body),
		 "{\"Role\":\"%s\",\"Availability\":\"active\"}", role);
	snprintf(query, sizeof(query), "version=%llu",
		 (unsigned long long)o->head.version.index);
	return ask(at, OP_NODE_UPDATE, id, body, query);
}

static inline struct answer *
set_role(size_t at, size_t of, const char *role)
{
	return set_role_of(at, hosts[of].node->node_id, role);
}

#endif
