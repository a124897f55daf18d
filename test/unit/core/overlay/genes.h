/* genes.h - derives wanted or existing facts from a few random bytes. */
#ifndef TEST_UNIT_CORE_OVERLAY_GENES_H
#define TEST_UNIT_CORE_OVERLAY_GENES_H

#include "core/overlay/fact.h"
#include "test/model_kernel.h"

#define VNIS 3
#define TASKS 4
#define PEERS 3
#define SERVICES 3
#define BACKENDS 3
#define GENES 128

static const uint32_t vnis[VNIS] = { 4097, 4098, 4099 };

struct render {
	const uint8_t *genes;
	size_t gene;
	struct fact *facts;
	size_t count;
};

static inline unsigned
gene(struct render *r, unsigned n)
{
	check(r->gene < GENES);
	return r->genes[r->gene++] % n;
}

static inline struct ip
ip_of(unsigned a, unsigned b)
{
	struct ip ip = {
		.b = { [10] = 0xff, 0xff, 10, 0, (uint8_t)a, (uint8_t)b }
	};

	return ip;
}

static inline struct fact *
add(struct render *r, enum fact_kind kind, uint32_t vni)
{
	struct fact *f = &r->facts[r->count++];

	check(r->count <= MODEL_MAX);
	fact_init(f, kind, vni);
	return f;
}

static inline void
render_service(struct render *r, bool there, uint32_t vni, unsigned n)
{
	bool wanted = gene(r, 4) != 0 && there;
	struct fact key;

	fact_init(&key, FACT_SERVICE, vni);
	key.key.proto = n == 2 ? 17 : 6;
	key.key.port = n == 2 ? 0 : 80;
	key.key.ip = ip_of(1, n);
	if (wanted)
		*add(r, FACT_SERVICE, vni) = key;
	for (unsigned i = 0; i < BACKENDS; i++) {
		unsigned weight = gene(r, 3);
		struct fact *f;

		if (!wanted || weight == 2)
			continue;
		f = add(r, FACT_BACKEND, vni);
		f->key = key.key;
		f->key.kind = FACT_BACKEND;
		f->key.to = ip_of(2, i);
		f->value.weight = (uint16_t)weight;
	}
}

static inline void
render_task(struct render *r, bool there, unsigned vni, unsigned n)
{
	int32_t pid = (int32_t)(1 + n * 3 + r->genes[n] % 3u);
	unsigned bits = gene(r, 64);
	struct fact *f;

	for (unsigned i = 0; i < 4; i++) {
		static const enum fact_kind kinds[] = { FACT_RESOLVER,
							FACT_TASK, FACT_RETURN,
							FACT_RETURN };
		bool host = i == 0 && n % 2 == 0;

		if (host ? vni != 0 : !there || (i > 1 && (bits & 2) == 0))
			continue;
		if ((bits >> i & 1) == 0)
			continue;
		f = add(r, kinds[i], host ? 0 : vnis[vni]);
		f->key.task[0] = (char)('a' + n);
		f->value.pid = pid;
		f->value.born = (uint64_t)pid * 1000;
		if (i > 0)
			f->key.ip = ip_of(i, n);
		if (i != 1)
			continue;
		f->value.mtu = 1400 + bits / 32;
		f->value.nth = n % 4 == 3 ? FACT_GUEST : 0;
	}
}

static inline void
render_network(struct render *r, unsigned n)
{
	uint32_t vni = vnis[n];
	bool there = gene(r, 4) != 0;
	unsigned how = gene(r, 32);
	bool encrypted = n == 1 || (n == 2 && how / 16 == 1);
	struct fact *f;

	if (there && encrypted)
		add(r, FACT_GUARD, vni)->key.port = how & 2 ? 4789 : 4790;
	for (unsigned i = 0; there && i < 3; i++) {
		f = add(r, FACT_SENDER, vni);
		f->key.port = how & 2 ? 4789 : 4790;
		f->key.ip = ip_of(9, how + i);
		if (i == 0)
			f->key.ip = ip_any(&f->key.ip);
	}
	if (there) {
		f = add(r, FACT_SPACE, vni);
		f->value.flags = encrypted ? FACT_ENCRYPTED : 0;
		f->value.mtu = how & 1 ? 1450 : 8950;
		f->value.port = how & 2 ? 4789 : 4790;
		f->value.vtep = ip_of(9, how / 4 % 2);
	}
	for (unsigned i = 0; i < PEERS; i++) {
		static const enum fact_kind kinds[] = { FACT_ADDRESS,
							FACT_CALLER, FACT_PEER,
							FACT_HOLD, FACT_SELF };

		for (unsigned k = 0; k < ARRAY_LEN(kinds); k++) {
			unsigned g = gene(r, 4);

			if (!there || g == 0)
				continue;
			f = add(r, kinds[k], vni);
			f->key.ip = ip_of(2, i);
			if (kinds[k] == FACT_PEER)
				f->value.vtep = ip_of(9, g);
		}
	}
	for (unsigned i = 0; i < SERVICES; i++)
		render_service(r, there, vni, i);
	for (unsigned i = 0; i < TASKS; i++)
		render_task(r, there, n, i);
}

/* ESP keys that are added and removed, and the pairs that use them. */
static inline void
render_pairs(struct render *r)
{
	for (unsigned i = 0; i < PEERS; i++) {
		unsigned used = gene(r, 4), bits = gene(r, 16);
		struct fact *f;

		for (unsigned spi = 1; spi < 4; spi++) {
			if (spi != used && (bits >> spi & 1) == 0)
				continue;
			f = add(r, FACT_STATE, 0);
			f->key.ip = ip_of(9, 0);
			f->key.to = ip_of(9, i + 1);
			f->key.spi = spi;
			f->value.secret[0] = (uint8_t)(spi + bits % 2);
		}
		if (used == 0)
			continue;
		f = add(r, FACT_POLICY, 0);
		f->key.to = ip_of(9, i + 1);
		f->key.ip = ip_of(9, 0);
		f->value.spi = used;
	}
}

static inline size_t
render(const uint8_t genes[GENES], struct fact *ret)
{
	/* the first bytes are PIDs */
	struct render r = { genes, TASKS, ret, 0 };

	for (unsigned i = 0; i < VNIS; i++)
		render_network(&r, i);
	render_pairs(&r);
	return facts_sort(ret, r.count);
}

#endif
