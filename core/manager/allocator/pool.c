/* pool.c - see pool.h. */
#include "core/manager/allocator/pool.h"

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"

bool
subnet_parse(const char *cidr, uint32_t *ret_base, unsigned *ret_bits)
{
	struct ip_net net;
	unsigned bits;

	if (str_empty(cidr) || !ip_net_parse(cidr, &net) ||
	    !ip_is_v4(&net.ip) || net.bits < 96)
		return false;
	bits = net.bits - 96;
	*ret_bits = bits;
	*ret_base =
		bits == 0 ? 0 : ip_v4(&net.ip) & (UINT32_MAX << (32 - bits));
	return true;
}

struct numbers *
pool_numbers(struct pool *p, uint32_t address)
{
	const struct numbers *n = &p->numbers;

	if (p->asked.count == 0 ||
	    (address >= n->first && address - n->first < n->count))
		return &p->numbers;
	return &p->asked;
}

static void
withhold(struct pool *p, uint32_t address)
{
	struct numbers *in = pool_numbers(p, address);
	uint32_t before = p->numbers.taken;

	if (!numbers_has(in, address))
		numbers_take(in, address);
	p->withheld += p->numbers.taken - before;
}

static void
withhold_text(struct pool *p, const char *address)
{
	struct ip ip;

	if (!str_empty(address) && ip_parse(address, &ip) && ip_is_v4(&ip))
		withhold(p, ip_v4(&ip));
}

static void
withhold_subnet(struct pool *p, const char *cidr)
{
	uint32_t base;
	unsigned bits;

	if (!subnet_parse(cidr, &base, &bits) || bits < 8)
		return;
	for (uint32_t i = 0; i <= subnet_end(base, bits) - base; i++)
		withhold(p, base + i);
}

/* Sets the range of addresses to allocate: the part of the subnet in
 * ip_range. */
static void
pool_range(struct pool *p, const char *ip_range)
{
	uint32_t first = p->base, end = subnet_end(p->base, p->bits), base;
	unsigned bits;

	if (subnet_parse(ip_range, &base, &bits) && base <= end &&
	    subnet_end(base, bits) >= first) {
		first = base > first ? base : first;
		if (subnet_end(base, bits) < end)
			end = subnet_end(base, bits);
	}
	if (end - first >= POOL_ADDRESSES_MAX)
		end = first + POOL_ADDRESSES_MAX - 1;
	if (end == UINT32_MAX)
		end--; /* 255.255.255.255 is of no use as an address */
	numbers_init(&p->numbers, first, end - first + 1);
	end = subnet_end(p->base, p->bits);
	if (!str_empty(ip_range) && end - p->base < POOL_ADDRESSES_MAX)
		numbers_init(&p->asked, p->base, end - p->base);
}

struct pool *
pool_new(const struct network *n)
{
	struct pool *p;
	uint32_t base;
	unsigned bits;

	if (!subnet_parse(n->subnet, &base, &bits) || bits > 30 || bits == 0)
		return NULL;
	p = mem_new(sizeof(*p));
	p->network_id = mem_strdup(n->head.id);
	p->base = base;
	p->bits = bits;
	p->ingress = n->ingress;
	pool_range(p, n->ipam.ip_range);
	withhold(p, base);
	withhold(p, subnet_end(base, bits));
	withhold_text(p, n->gateway);
	for (uint32_t i = 0; i < n->ipam.auxiliary.count; i++)
		withhold_text(p, n->ipam.auxiliary.v[i].value);
	for (uint32_t i = 0; i < n->excluded.count; i++)
		withhold_subnet(p, n->excluded.v[i]);
	return p;
}

void
pool_widen(struct pool *p, const struct network *n)
{
	struct pool *wide = pool_new(n);
	const struct numbers *had = &p->numbers;
	uint32_t end = subnet_end(p->base, p->bits);

	check(wide != NULL && wide->base <= p->base && wide->bits <= p->bits);
	/* The first and last address of the old subnet were reserved; in the
	 * larger one they are ordinary addresses. */
	for (uint32_t a = p->base + 1; a < end; a++)
		if (numbers_has(had, a) && !numbers_has(&wide->numbers, a))
			numbers_take(&wide->numbers, a);
	for (size_t i = 0; i < had->twice_count; i++)
		numbers_take(&wide->numbers, had->twice[i]);
	numbers_fini(&p->numbers);
	p->numbers = wide->numbers;
	p->withheld = wide->withheld;
	p->base = wide->base;
	p->bits = wide->bits;
	wide->numbers = (struct numbers){ 0 };
	pool_free(wide);
}

void
pool_free(struct pool *p)
{
	if (p == NULL)
		return;
	numbers_fini(&p->numbers);
	numbers_fini(&p->asked);
	mem_free(p->network_id);
	mem_free(p);
}

bool
pool_address(const struct pool *p, const char *cidr, uint32_t *ret)
{
	struct ip_net net;

	if (str_empty(cidr) || !ip_net_parse(cidr, &net) || !ip_is_v4(&net.ip))
		return false;
	*ret = ip_v4(&net.ip);
	return *ret > p->base && *ret < subnet_end(p->base, p->bits);
}

const char *
pool_text(const struct pool *p, uint32_t address, struct arena *a)
{
	char text[IP_TEXT_MAX];

	ip_v4_format(address, text);
	return arena_printf(a, "%s/%u", text, p->bits);
}

void
pool_saw(struct pool *p, uint64_t made, uint32_t address)
{
	if (made < p->last_made || (made == p->last_made && address < p->last))
		return;
	p->last_made = made;
	p->last = address;
}
