/* rules.c - see rules.h. */
#include "core/proxy/rules.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/checks/checks.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/model/naming.h"
#include "core/proxy/proxy.h"

#define DIGEST_BYTES 8

static uint64_t
digest_of(const struct type *t, const void *record)
{
	owned(buf_fini) struct buf packed = { .secret = true };

	model_pack(t, record, &packed);
	return net_item_hash(packed.p, packed.len);
}

/* Returns 0 for an item without rules. The ticket keys rotate automatically. */
static uint64_t
digest_of_item(const struct net_item *i)
{
	struct proxy_settings settings;

	if (i->type == OBJECT_SERVICE && i->service->routed != NULL)
		return digest_of(&proxy_service_type, i->service->routed);
	if (i->type != OBJECT_CLUSTER)
		return 0;
	settings = *i->proxy;
	settings.ticket_keys = (struct bytes){ 0 };
	return digest_of(&proxy_settings_type, &settings);
}

static void
put_digest(uint64_t digest, uint8_t ret[DIGEST_BYTES])
{
	for (size_t i = 0; i < DIGEST_BYTES; i++)
		ret[i] = (uint8_t)(digest >> 8 * i);
}

static int
by_bytes(const void *x, const void *y)
{
	return memcmp(x, y, DIGEST_BYTES);
}

struct bytes
rules_of_items(struct net_items items, struct arena *a)
{
	uint8_t *all = arena_array(a, items.count + 1, DIGEST_BYTES);
	size_t count = 0;

	for (uint32_t i = 0; i < items.count; i++) {
		const uint64_t digest = digest_of_item(&items.v[i]);

		if (digest != 0)
			put_digest(digest, all + DIGEST_BYTES * count++);
	}
	qsort(all, count, DIGEST_BYTES, by_bytes);
	return (struct bytes){ all, count * DIGEST_BYTES };
}

/* ---- on the leader ------------------------------------------------------- */

/* Without valid users, the proxies keep the route closed. */
static void
add_users(const struct state *s, const char *secret, struct arena *a,
	  struct proxy_shared *to)
{
	owned(buf_fini) struct buf text = { .secret = true };
	struct err ignored;
	struct kvs users;

	if (str_empty(secret) || kvs_get(&to->users, secret) != NULL)
		return;
	if (proxy_users(s, secret, a, &users, &ignored) < 0)
		users.count = 0;
	for (uint32_t i = 0; i < users.count; i++)
		buf_printf(&text, "%s:%s\n", users.v[i].key, users.v[i].value);
	to->users = kvs_with(&to->users, a, secret,
			     arena_strdup(a, buf_cstr(&text)));
}

static void
add_page(const struct state *s, const char *config, struct arena *a,
	 struct proxy_shared *to)
{
	struct err ignored;
	const char *text;

	if (!str_empty(config) && kvs_get(&to->pages, config) == NULL &&
	    proxy_page(s, config, a, &text, &ignored) == 0)
		to->pages = kvs_with(&to->pages, a, config, text);
}

struct proxy_shared
rules_shared(const struct state *s, struct arena *a)
{
	const struct route_maintenances rests = state_cluster(s)->maintenances;
	struct proxy_shared ret = { 0 };

	state_each (struct service, v, s, OBJECT_SERVICE) {
		const struct route_specs all = routes_of(v->spec.endpoint);

		for (uint32_t i = 0; i < all.count; i++) {
			const struct kvs *pages = &all.v[i].error_pages;

			add_users(s, all.v[i].users, a, &ret);
			for (uint32_t k = 0; k < pages->count; k++)
				add_page(s, pages->v[k].value, a, &ret);
		}
	}
	for (uint32_t i = 0; i < rests.count; i++)
		add_page(s, rests.v[i].page, a, &ret);
	return ret;
}

static uint64_t
wanted_of(enum object_type type, const void *object, struct arena *a)
{
	struct net_item i;

	return net_item_of(type, object, PROXY_NETWORK, a, &i)
		       ? digest_of_item(&i)
		       : 0;
}

struct rules_digests
rules_wanted(const struct state *state, const struct service *s,
	     struct arena *a)
{
	return (struct rules_digests){ wanted_of(OBJECT_CLUSTER,
						 state_cluster(state), a),
				       wanted_of(OBJECT_SERVICE, s, a) };
}

static bool
has_digest(const struct proxy_news *news, uint64_t digest)
{
	uint8_t key[DIGEST_BYTES];

	put_digest(digest, key);
	return digest == 0 ||
	       (news->rules.len >= DIGEST_BYTES &&
		bsearch(key, news->rules.p, news->rules.len / DIGEST_BYTES,
			DIGEST_BYTES, by_bytes) != NULL);
}

enum rules_state
rules_on(const struct control_env *env, const struct node_object *n,
	 struct rules_digests want)
{
	const struct task *t = proxy_task_on(env->state, n->head.id);
	const struct proxy_news *news =
		proxy_news_of(env->controllers, n->head.id);

	if (t == NULL || t->status.proxy == NULL || !t->status.proxy->serves ||
	    t->status.state != TASK_RUNNING || env->controllers == NULL ||
	    (news != NULL && has_digest(news, want.settings) &&
	     has_digest(news, want.service)))
		return RULES_IN_FORCE;
	if (n->status.state == NODE_READY)
		return task_is_wanted(t) ? RULES_AWAITED : RULES_IN_FORCE;
	switch (checks_down_host(env->controllers, n->head.id)) {
	case DOWN_HOST_UNKNOWN:
		return RULES_AWAITED;
	case DOWN_HOST_CLOSED:
		return RULES_IN_FORCE;
	case DOWN_HOST_OPEN:
		return RULES_OLD;
	}
	unreachable();
}
