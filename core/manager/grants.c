/* grants.c - join tokens with a limit of time or of uses; see grants.h. */
#include "core/manager/grants.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/model/object.h"

#define HASH_SIZE (2 * SHA256_LEN + 1)
#define REMEDY                                                                 \
	"; run \"docker swarm join-token\" on a manager to create a new one"

static void
hash_of(const char *token, char ret[HASH_SIZE])
{
	uint8_t raw[SHA256_LEN];
	struct sha256 s;

	sha256_init(&s);
	sha256_put(&s, token, strlen(token));
	sha256_get(&s, raw);
	str_hex(raw, sizeof(raw), ret);
}

static struct grant *
with_hash(const struct cluster *c, const char *hash)
{
	for (uint32_t i = 0; i < c->grants.count; i++)
		if (token_same(c->grants.v[i].hash, hash))
			return &c->grants.v[i];
	return NULL;
}

const struct grant *
grants_find(const struct cluster *c, const char *token)
{
	char hash[HASH_SIZE];

	hash_of(str_or(token, ""), hash);
	return with_hash(c, hash);
}

const char *
grants_refusal(const struct grant *g, int64_t wall_ns)
{
	if (g->uses_max != 0 && g->uses >= g->uses_max)
		return "this join token is used up" REMEDY;
	if (g->expires_at != 0 && wall_ns >= g->expires_at)
		return "this join token has expired" REMEDY;
	return NULL;
}

bool
grants_use(const struct cluster *c, const char *hash, struct tx *tx)
{
	const struct grant *g = with_hash(c, hash);
	struct cluster *to;

	if (g == NULL || grants_refusal(g, tx->wall_ns) != NULL)
		return false;
	if (g->uses_max == 0)
		return true;
	to = object_clone(c);
	to->grants.v[g - c->grants.v].uses++;
	tx_put(tx, to, c->head.version.index);
	return true;
}

static void
drop(struct cluster *c, uint32_t at)
{
	check(at < c->grants.count);
	c->grants.count--;
	memmove(&c->grants.v[at], &c->grants.v[at + 1],
		(c->grants.count - at) * sizeof(struct grant));
}

bool
grants_add(struct cluster *c, const char *token, const struct grant *limits,
	   int64_t wall_ns)
{
	struct arena *a = object_arena(c);
	char *hash = arena_alloc(a, HASH_SIZE);

	/* Remove the oldest expired grant to make room. */
	for (uint32_t i = 0; c->grants.count >= GRANTS_MAX; i++) {
		if (i >= c->grants.count)
			return false;
		if (grants_refusal(&c->grants.v[i], wall_ns) != NULL)
			drop(c, i);
	}
	hash_of(token, hash);
	c->grants.v =
		arena_extend(a, c->grants.v, c->grants.count, sizeof(*limits));
	c->grants.v[c->grants.count] = *limits;
	c->grants.v[c->grants.count++].hash = hash;
	return true;
}

void
grants_revoke(struct cluster *c, enum node_role role)
{
	for (uint32_t i = c->grants.count; i > 0; i--)
		if (c->grants.v[i - 1].role == (int)role)
			drop(c, i - 1);
}

void
grants_end_counted(struct cluster *c)
{
	for (uint32_t i = 0; i < c->grants.count; i++)
		c->grants.v[i].uses = c->grants.v[i].uses_max;
}
