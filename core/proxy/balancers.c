/* balancers.c - see balancers.h. A line of the table looks like this:
 *
 *   0x55e0: key=::ffff:10.0.0.9 use=0 exp=119213 shard=0 http_req_cnt=7
 */
#include "core/proxy/balancers.h"

#include <string.h>

#include "core/base/str.h"

#define CHECKS_MIN 2
#define DIGITS_MAX 15

static void
forget_silent(struct balancers *b, uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < b->count; i++)
		if (now_ms < b->v[i].seen_ms + BALANCER_SILENCE_MS)
			b->v[kept++] = b->v[i];
	b->count = kept;
}

/* Returns NULL if the list is full. */
static struct balancer *
find_or_add(struct balancers *b, const char *address, size_t len)
{
	struct balancer x = { 0 };

	memcpy(x.address, address, min_u64(len, sizeof(x.address) - 1));
	for (size_t i = 0; i < b->count; i++)
		if (str_eq(b->v[i].address, x.address))
			return &b->v[i];
	if (b->count == BALANCERS_MAX)
		return NULL;
	b->v[b->count] = x;
	return &b->v[b->count++];
}

static void
read_line(struct balancers *b, const char *key, uint64_t now_ms)
{
	const char *at = strstr(key, " http_req_cnt=");
	uint64_t counted = 0, more;
	struct balancer *x;

	if (at == NULL || at > key + strcspn(key, "\n"))
		return;
	at += strlen(" http_req_cnt=");
	for (size_t i = 0; i < DIGITS_MAX && at[i] >= '0' && at[i] <= '9'; i++)
		counted = 10 * counted + (uint64_t)(at[i] - '0');
	x = find_or_add(b, key, strcspn(key, " "));
	if (x == NULL || counted == x->counted)
		return;
	more = counted > x->counted ? counted - x->counted : counted;
	x->counted = counted;
	x->checks += more;
	x->failures += b->failing_ms != 0 ? more : 0;
	x->seen_ms = now_ms;
}

void
balancers_read(struct balancers *b, const char *table, uint64_t now_ms)
{
	for (const char *at = table; (at = strstr(at, ": key=")) != NULL;)
		read_line(b, at += strlen(": key="), now_ms);
	forget_silent(b, now_ms);
}

void
balancers_reloaded(struct balancers *b, bool fails, uint64_t now_ms)
{
	for (size_t i = 0; i < b->count; i++) {
		b->v[i].counted = 0;
		if (!fails)
			b->v[i].failures = 0;
	}
	if (!fails || b->failing_ms == 0)
		b->failing_ms = fails ? max_u64(now_ms, 1) : 0;
}

bool
balancers_exist(const struct balancers *b)
{
	for (size_t i = 0; i < b->count; i++)
		if (b->v[i].checks >= CHECKS_MIN)
			return true;
	return false;
}

bool
balancers_have_noticed(const struct balancers *b, uint64_t now_ms)
{
	for (size_t i = 0; i < b->count; i++)
		if (b->v[i].checks >= CHECKS_MIN &&
		    b->v[i].failures < BALANCER_FAILURES)
			return false;
	return b->failing_ms != 0 &&
	       now_ms >= b->failing_ms + BALANCER_NOTICE_MS;
}
