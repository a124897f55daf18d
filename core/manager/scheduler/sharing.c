/* sharing.c - see sharing.h. */
#include "core/manager/scheduler/sharing.h"

#include <stdio.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"

/* How a node gets an image. It may get it from several other nodes. */
enum lease_kind {
	LEASE_REGISTRY = 1, /* fetches it from the registry */
	LEASE_NODE,	    /* gets it from another node */
	LEASE_WAITS,
	LEASE_FAILED, /* could not fetch it */
};

struct share_lease {
	enum lease_kind kind;
	uint64_t key, until_ms;
	char node_id[ID_LEN + 1];
	char from[ID_LEN + 1]; /* LEASE_NODE */
};

/* ---- leases ------------------------------------------------------------- */

static void
drop_at(struct sharing *s, size_t i)
{
	s->v[i] = s->v[--s->count];
}

static void
drop_expired(struct sharing *s, struct now now)
{
	for (size_t i = s->count; i-- > 0;)
		if (s->v[i].until_ms <= now.mono_ms)
			drop_at(s, i);
}

static size_t
count_of(const struct sharing *s, enum lease_kind kind, uint64_t key)
{
	size_t count = 0;

	for (size_t i = 0; i < s->count; i++)
		count += s->v[i].kind == kind && s->v[i].key == key;
	return count;
}

/* Returns how many nodes get images from this one. */
static size_t
served_by(const struct sharing *s, const char *node_id)
{
	size_t count = 0;

	for (size_t i = 0; i < s->count; i++)
		count += s->v[i].kind == LEASE_NODE &&
			 str_eq(s->v[i].from, node_id);
	return count;
}

/* Returns whether the node had been ordered to ask the registry. */
static bool
drop(struct sharing *s, const char *node_id, uint64_t key)
{
	bool registry = false;

	for (size_t i = s->count; i-- > 0;) {
		if (s->v[i].key != key || s->v[i].kind == LEASE_FAILED ||
		    !str_eq(s->v[i].node_id, node_id))
			continue;
		registry |= s->v[i].kind == LEASE_REGISTRY;
		drop_at(s, i);
	}
	return registry;
}

static void
add(struct sharing *s, const struct share_lease *l)
{
	if (s->count == SHARE_LEASES_MAX)
		return; /* more load, but nothing wrong */
	s->v = mem_grow(s->v, s->count, &s->cap, sizeof(*s->v));
	s->v[s->count++] = *l;
}

static struct share_lease
lease(enum lease_kind kind, const char *node_id, uint64_t key, uint64_t until)
{
	struct share_lease l = { .kind = kind, .key = key, .until_ms = until };

	snprintf(l.node_id, sizeof(l.node_id), "%s", node_id);
	return l;
}

static void
extend_pull(struct sharing *s, const char *node_id, uint64_t key,
	    uint64_t until_ms)
{
	struct share_lease l = lease(LEASE_REGISTRY, node_id, key, until_ms);
	bool known = false;

	for (size_t i = 0; i < s->count; i++) {
		if (s->v[i].key != key || s->v[i].kind == LEASE_FAILED ||
		    !str_eq(s->v[i].node_id, node_id))
			continue;
		s->v[i].until_ms = until_ms;
		known = true;
	}
	if (!known)
		add(s, &l); /* an earlier leader gave it */
}

/* ---- nodes that can give ------------------------------------------------ */

struct provider {
	const struct sched_node *node;
	size_t serves;
};

static bool
may_give(const struct sched_node *n, const char *to, uint64_t key,
	 const struct strings *failed)
{
	char addr[NODE_ADDR_MAX];

	return sched_node_gives(n, key) && !str_eq(n->id, to) &&
	       n->object != NULL && n->object->status.state == NODE_READY &&
	       sched_node_addr(n, addr) && !strings_has(failed, addr);
}

/* Keeps the nodes that serve the fewest, the first of them first. */
static size_t
insert(struct provider v[SHARE_SOURCES_MAX], size_t count,
       const struct provider *g)
{
	size_t at = count;

	while (at > 0 && v[at - 1].serves > g->serves)
		at--;
	if (at == SHARE_SOURCES_MAX)
		return count;
	if (count < SHARE_SOURCES_MAX)
		count++;
	memmove(&v[at + 1], &v[at], (count - at - 1) * sizeof(*v));
	v[at] = *g;
	return count;
}

/*
 * Finds the best nodes to get the image from. Starts at a different node for
 * each requester, so that equivalent nodes get equal load. *ret_any says
 * whether any has it.
 */
static size_t
find_providers(const struct sharing *s, const struct sched_nodes *nodes,
	       const char *to, uint64_t key, const struct strings *failed,
	       struct provider ret[SHARE_SOURCES_MAX], bool *ret_any)
{
	const struct sched_node *asks = sched_nodes_get(nodes, to);
	size_t first = asks != NULL ? asks->rank : 0, count = 0;

	*ret_any = false;
	for (size_t i = 0; i < nodes->count; i++) {
		struct provider g = { nodes->v[(first + i) % nodes->count], 0 };

		if (!may_give(g.node, to, key, failed))
			continue;
		*ret_any = true;
		g.serves = served_by(s, g.node->id);
		if (g.serves < SHARE_SERVES_MAX)
			count = insert(ret, count, &g);
	}
	return count;
}

static void
put_addrs(const struct provider *v, size_t count, struct arena *a,
	  struct share_sources *ret)
{
	char addr[NODE_ADDR_MAX];

	for (size_t i = 0; i < count; i++)
		if (sched_node_addr(v[i].node, addr))
			strings_add(&ret->addrs, a, addr);
}

/* ---- questions ---------------------------------------------------------- */

/* Layers are not waited for: two nodes could wait for each other. */
static void
ask_layer(struct sharing *s, const struct sched_nodes *nodes,
	  const char *node_id, uint64_t key, const struct strings *failed,
	  struct arena *a, struct share_sources *ret)
{
	struct provider v[SHARE_SOURCES_MAX];
	bool any;

	put_addrs(v, find_providers(s, nodes, node_id, key, failed, v, &any), a,
		  ret);
}

/*
 * One node fetches an image that no node has. After a failure, twice as many
 * may try: the cause may be specific to that node, and if it is not, all nodes
 * should learn of it soon. The same applies to a node that could not use
 * several other nodes, perhaps because of a firewall. After only one such
 * failure, it waits for the nodes that are fetching the image now.
 */
static bool
may_fetch(const struct sharing *s, uint64_t key, size_t unusable)
{
	size_t failures = count_of(s, LEASE_FAILED, key);

	if (unusable == 1 && count_of(s, LEASE_NODE, key) > 0)
		return false;
	failures += unusable > 0 ? unusable - 1 : 0;
	return failures >= 16 ||
	       count_of(s, LEASE_REGISTRY, key) < (size_t)1 << failures;
}

static void
ask_image(struct sharing *s, const struct sched_nodes *nodes,
	  const char *node_id, const struct share_ask *ask, uint64_t key,
	  struct now now, struct arena *a, struct share_answer *ret)
{
	struct provider v[SHARE_SOURCES_MAX];
	struct share_lease l =
		lease(LEASE_NODE, node_id, key, now.mono_ms + SHARE_SILENCE_MS);
	size_t waiting, count;
	bool any;

	(void)drop(s, node_id, key);
	waiting = count_of(s, LEASE_WAITS, key);
	count = find_providers(s, nodes, node_id, key, &ask->failed, v, &any);
	/* While others wait, each gets it from one node. */
	count = waiting > 0 ? min_u64(count, 1) : count;
	for (size_t i = 0; i < count; i++) {
		snprintf(l.from, sizeof(l.from), "%s", v[i].node->id);
		add(s, &l);
	}
	put_addrs(v, count, a, &ret->keys.v[0]);
	if (count > 0)
		return;
	l.from[0] = '\0';
	l.kind = !any && may_fetch(s, key, ask->failed.count) ? LEASE_REGISTRY
							      : LEASE_WAITS;
	if (l.kind == LEASE_WAITS) {
		ret->wait_ms =
			SHARE_WAIT_MS + SHARE_WAIT_EACH_MS * (int64_t)waiting;
		l.until_ms = now.mono_ms + 4 * (uint64_t)ret->wait_ms;
	}
	add(s, &l);
}

/* Returns NULL if any node serves the image, or if none has it. */
static const char *
keeper_of(const struct sched_nodes *nodes, uint64_t key)
{
	const char *name = NULL;

	for (size_t i = 0; i < nodes->count; i++) {
		const struct sched_node *n = nodes->v[i];

		if (sched_node_gives(n, key))
			return NULL;
		if (n->object != NULL && n->shares &&
		    sched_node_has_image(n, key))
			name = n->object->description.hostname;
	}
	return name;
}

void
sharing_ask(struct sharing *s, const struct sched_nodes *nodes,
	    const char *node_id, const struct share_ask *ask, struct now now,
	    struct arena *a, struct share_answer *ret)
{
	size_t count =
		min_u64(ask->want.len / sizeof(uint64_t), SHARE_KEYS_MAX);
	uint64_t *keys = arena_dup(a, ask->want.p, count * sizeof(uint64_t));
	uint64_t until_ms = now.mono_ms + SHARE_SILENCE_MS;
	struct share_lease failed;

	*ret = (struct share_answer){ 0 };
	drop_expired(s, now);
	if (count == 0)
		return;
	for (size_t i = 0; count == 1 && i < nodes->count; i++)
		ret->loaded |= sched_node_gives(nodes->v[i],
						image_key_loaded(keys[0]));
	switch ((enum share_about)ask->about) {
	case SHARE_NEEDED: /* the tables answer that */
		return;
	case SHARE_IMAGE:
		ret->keys.v = arena_array(a, 1, sizeof(*ret->keys.v));
		ret->keys.count = 1;
		ask_image(s, nodes, node_id, ask, keys[0], now, a, ret);
		ret->keeper = keeper_of(nodes, keys[0]);
		return;
	case SHARE_HOLDERS:
		ret->keys.v = arena_array(a, count, sizeof(*ret->keys.v));
		ret->keys.count = (uint32_t)count;
		for (size_t i = 0; i < count; i++)
			ask_layer(s, nodes, node_id, keys[i], &ask->failed, a,
				  &ret->keys.v[i]);
		return;
	case SHARE_PROGRESS:
		extend_pull(s, node_id, keys[0], until_ms);
		return;
	case SHARE_GAVE_UP:
		failed = lease(LEASE_FAILED, node_id, keys[0],
			       now.mono_ms + SHARE_FAILURE_MS);
		if (drop(s, node_id, keys[0]))
			add(s, &failed);
		return;
	}
}

void
sharing_given(struct sharing *s, const struct sched_node *n)
{
	for (size_t i = s->count; i-- > 0;)
		if (str_eq(s->v[i].node_id, n->id) &&
		    sched_node_gives(n, s->v[i].key))
			drop_at(s, i);
}

void
sharing_fini(struct sharing *s)
{
	mem_free(s->v);
	*s = (struct sharing){ 0 };
}
