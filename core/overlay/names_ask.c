/* names_ask.c - answers a task's query, see names.h. */
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/overlay/names.h"
#include "core/overlay/names_impl.h"

#define REVERSE_MAX (2 * DNS_TEXT_MAX)

bool
names_know(const struct names *n, const char *task_id)
{
	return map_get(&n->members_by_id, task_id) != NULL;
}

/* Either may be NULL. */
static const struct names_entry *
better(const struct names_entry *first, const struct names_entry *next)
{
	return first == NULL || (first->count == 0 && next != NULL &&
				 next->count > 0)
		       ? next
		       : first;
}

/*
 * Looks a name up in the task's networks, in their order; if zone is set, only
 * in networks with that name. Prefers an entry of its stack, then one with
 * addresses. Returns NULL if no network knows the name.
 */
static const struct names_entry *
look_up(const struct names_member *m, const char *zone, const char *name)
{
	const struct names_entry *own = NULL, *any = NULL;

	for (size_t i = 0; i < m->zone_count; i++) {
		const struct names_zone *z = m->zones[i];
		struct names_entry *x;

		if (zone != NULL && !str_eq(z->name, zone))
			continue;
		x = map_get(&z->entries, name);
		own = better(own, names_of_stack(x, m->stack));
		any = better(any, x);
	}
	return own ?: any;
}

/* Looks up the whole name, then NAME.NETWORK, split at each dot from the
 * right. */
static const struct names_entry *
find(const struct names_member *m, const char *name)
{
	const struct names_entry *known = look_up(m, NULL, name);
	char prefix[DNS_TEXT_MAX];

	for (size_t at = strlen(name); at-- > 0;) {
		const struct names_entry *x;

		if (known != NULL && known->count > 0)
			break;
		if (name[at] != '.')
			continue;
		memcpy(prefix, name, at);
		prefix[at] = '\0';
		x = look_up(m, name + at + 1, prefix);
		if (x != NULL && (known == NULL || x->count > 0))
			known = x;
	}
	return known;
}

/* A link hides the network's name, but only if its target is known. */
static const struct names_entry *
find_for_task(const struct names_member *m, const char *name)
{
	const struct names_entry *x = NULL;

	for (uint32_t i = 0; i < m->links.count && x == NULL; i++)
		if (str_eq(m->links.v[i].key, name))
			x = look_up(m, NULL, m->links.v[i].value);
	return x != NULL ? x : find(m, name);
}

/* Writes NAME.NETWORK to ret. It may be too long for DNS. */
static bool
find_reverse(const struct names_member *m, const char *name,
	     char ret[REVERSE_MAX])
{
	char key[NAMES_REVERSE_KEY];
	uint32_t ip;

	if (!dns_reverse_read(name, &ip))
		return false;
	names_reverse_key(ip, key);
	for (size_t i = 0; i < m->zone_count; i++) {
		const char *found = map_get(&m->zones[i]->reverse, key);

		if (found == NULL)
			continue;
		snprintf(ret, REVERSE_MAX, "%s.%s", found, m->zones[i]->name);
		return true;
	}
	return false;
}

/* Starts at a random address, so that all tasks get their share and truncated
 * answers vary. */
static void
put_addresses(struct dns_writer *w, const struct names_member *m,
	      const struct names_entry *x, uint64_t *rand_state)
{
	size_t from;

	for (uint32_t i = 0; i < m->own.count; i++)
		if (m->own.v[i].entry == x)
			x = m->own.v[i].answer;
	from = x->count > 1 ? rand_next(rand_state) % x->count : 0;
	for (size_t i = 0; i < x->count && !w->truncated; i++)
		dns_put_a(w, x->v[(from + i) % x->count], NAMES_TTL_S);
}

static size_t
limit(const struct dns_question *q, bool over_tcp, size_t size)
{
	return over_tcp || size < q->udp_size ? size : q->udp_size;
}

static enum names_answer
refuse(const struct dns_question *q, const void *query, enum dns_rcode rcode,
       struct names_reply *reply)
{
	struct dns_writer w;

	dns_begin(&w, reply->p, limit(q, false, reply->size), query, q);
	reply->len = dns_end(&w, q, rcode);
	return NAMES_ANSWER;
}

/* Handles a name that no network of the task knows. Zone transfers are refused:
 * they consist of several messages, which the forwarder does not support. */
static enum names_answer
unknown(const struct names_member *m, const struct dns_question *q,
	const void *query, struct names_reply *reply)
{
	if (q->type == DNS_TYPE_AXFR || q->type == DNS_TYPE_IXFR)
		return refuse(q, query, DNS_REFUSED, reply);
	if (m->nameservers.count == 0 && !m->forward)
		return refuse(q, query, DNS_SERVFAIL, reply);
	reply->nameservers = m->nameservers;
	reply->guest = m->guest;
	return NAMES_FORWARD;
}

static enum names_answer
answer(const struct names_member *m, const struct dns_question *q,
       const void *query, bool over_tcp, uint64_t *rand_state,
       struct names_reply *reply)
{
	const struct names_entry *x = find_for_task(m, q->name);
	char reverse[REVERSE_MAX];
	bool is_reverse = x == NULL && q->type == DNS_TYPE_PTR &&
			  find_reverse(m, q->name, reverse);
	struct dns_writer w;

	if (x == NULL && !is_reverse)
		return unknown(m, q, query, reply);
	dns_begin(&w, reply->p, limit(q, over_tcp, reply->size), query, q);
	if (is_reverse)
		dns_put_ptr(&w, reverse, NAMES_TTL_S);
	else if (q->type == DNS_TYPE_A || q->type == DNS_TYPE_ANY)
		put_addresses(&w, m, x, rand_state);
	reply->len = dns_end(&w, q, DNS_NOERROR);
	return NAMES_ANSWER;
}

enum names_answer
names_ask(const struct names *n, const char *task_id, const void *query,
	  size_t len, bool over_tcp, uint64_t *rand_state,
	  struct names_reply *reply)
{
	const struct names_member *m;
	struct dns_question q;

	check(reply->size >= DNS_UDP_MIN);
	reply->len = 0;
	if (!dns_question_read(query, len, &q))
		return NAMES_DROP;
	if (q.rcode != DNS_NOERROR)
		return refuse(&q, query, q.rcode, reply);
	if (q.class != DNS_CLASS_IN && q.class != DNS_CLASS_ANY)
		return refuse(&q, query, DNS_REFUSED, reply);
	m = map_get(&n->members_by_id, task_id);
	if (m == NULL) /* the task is not known yet, or not any more */
		return refuse(&q, query, DNS_SERVFAIL, reply);
	return answer(m, &q, query, over_tcp, rand_state, reply);
}

size_t
names_refuse(const void *query, size_t len, enum dns_rcode rcode, void *ret,
	     size_t size)
{
	struct names_reply reply = { .p = ret, .size = size };
	struct dns_question q;

	check(size >= DNS_UDP_MIN);
	if (!dns_question_read(query, len, &q))
		return 0;
	(void)refuse(&q, query, rcode, &reply);
	return reply.len;
}
