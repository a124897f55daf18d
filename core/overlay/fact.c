/* fact.c - see fact.h. */
#include "core/overlay/fact.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"

#define VALUE_LEN                                                              \
	(offsetof(struct fact_value, epoch) +                                  \
	 sizeof(((struct fact_value *)0)->epoch))

/* Facts are compared as bytes, so there must be no padding between fields. */
_Static_assert(sizeof(struct fact_key) == 76, "a key has no padding");
_Static_assert(VALUE_LEN == 80, "a value has padding at its end only");

struct ip
fact_ipv6(const struct ip *v4)
{
	/* Unique local addresses (RFC 4193), used only inside the ingress
	 * network. */
	struct ip ip = { { 0xfd, 's', 'w', 'a', 'r', 'm' } };

	memcpy(ip.b + 12, v4->b + 12, 4);
	return ip;
}

uint64_t
fact_score(uint64_t client, uint32_t backend)
{
	uint64_t state = rand_next(&client) ^ backend;

	return rand_next(&state);
}

void
fact_init(struct fact *f, enum fact_kind kind, uint32_t vni)
{
	check(kind >= FACT_GUARD && kind < FACT_KIND_COUNT);
	memset(f, 0, sizeof(*f));
	f->key.kind = (uint8_t)kind;
	f->key.vni = vni;
}

int
fact_compare_keys(const struct fact_key *a, const struct fact_key *b)
{
	return memcmp(a, b, sizeof(*a));
}

/* The kernel does not show the key of a STATE. The SPI identifies the cluster's
 * key, so it is enough to compare that. It depends on the epoch, too. */
bool
fact_same_value(const struct fact *a, const struct fact *b)
{
	size_t len = a->key.kind == FACT_STATE
			     ? offsetof(struct fact_value, secret)
			     : VALUE_LEN;

	return memcmp(&a->value, &b->value, len) == 0;
}

void
facts_add(struct facts *f, const struct fact *fact)
{
	f->v = mem_grow(f->v, f->count, &f->cap, sizeof(*f->v));
	f->v[f->count++] = *fact;
}

/* ---- sorting ------------------------------------------------------------ */

/* Equal keys keep their order. */
static int
by_key(const void *a, const void *b)
{
	const struct fact *x = *(const struct fact *const *)a;
	const struct fact *y = *(const struct fact *const *)b;
	int c = fact_compare_keys(&x->key, &y->key);

	return c != 0 ? c : x < y ? -1 : x > y;
}

static bool
is_sorted(const struct fact *v, size_t count)
{
	for (size_t i = 1; i < count; i++)
		if (fact_compare_keys(&v[i - 1].key, &v[i].key) >= 0)
			return false;
	return true;
}

size_t
facts_sort(struct fact *v, size_t count)
{
	const struct fact **order;
	struct fact *sorted;
	size_t kept = 0;

	if (is_sorted(v, count))
		return count;
	order = mem_new_array(count, sizeof(*order));
	sorted = mem_new_array(count, sizeof(*sorted));
	for (size_t i = 0; i < count; i++)
		order[i] = &v[i];
	qsort(order, count, sizeof(*order), by_key);
	for (size_t i = 0; i < count; i++) {
		if (kept > 0 && fact_compare_keys(&sorted[kept - 1].key,
						  &order[i]->key) == 0)
			kept--;
		sorted[kept++] = *order[i];
	}
	memcpy(v, sorted, kept * sizeof(*v));
	mem_wipe(sorted, count * sizeof(*sorted)); /* they may hold ESP keys */
	mem_free(sorted);
	mem_free(order);
	return kept;
}

/* ---- text --------------------------------------------------------------- */

#define WORD_MAX (IP_TEXT_MAX + 16)

/* Like RFC 5952, but abbreviates the first run of zeros, not the longest. */
static void
address(const struct ip *ip, char ret[WORD_MAX])
{
	unsigned group[8], at = 0, zeros = 0;
	size_t len = 0;

	if (ip_is_v4(ip)) {
		ip_v4_format(ip_v4(ip), ret);
		return;
	}
	for (unsigned i = 0; i < 8; i++)
		group[i] = (unsigned)ip->b[2 * i] << 8 | ip->b[2 * i + 1];
	for (at = 0; at < 8 && group[at] != 0; at++)
		;
	while (at + zeros < 8 && group[at + zeros] == 0)
		zeros++;
	for (unsigned i = 0; i < 8; i++) {
		if (zeros > 1 && i == at) {
			len += (size_t)snprintf(ret + len, WORD_MAX - len, "%s",
						i == 0 ? "::" : ":");
			i += zeros - 1;
			continue;
		}
		len += (size_t)snprintf(ret + len, WORD_MAX - len, "%x%s",
					group[i], i < 7 ? ":" : "");
	}
}

static const char *
proto_name(uint8_t proto)
{
	switch (proto) {
	case 6:
		return "/tcp";
	case 17:
		return "/udp";
	case 132:
		return "/sctp";
	}
	return "";
}

/* "10.0.1.2:80/tcp", or "10.0.1.2" for all ports. */
static void
endpoint(const struct ip *ip, uint16_t port, uint8_t proto, char ret[WORD_MAX])
{
	char text[WORD_MAX];

	address(ip, text);
	if (port == 0)
		snprintf(ret, WORD_MAX, "%.*s", IP_TEXT_MAX, text);
	else
		snprintf(ret, WORD_MAX,
			 ip_is_v4(ip) ? "%.*s:%u%s" : "[%.*s]:%u%s",
			 IP_TEXT_MAX, text, port, proto_name(proto));
}

static void
text_of_pair(const struct fact *f, char ret[FACT_TEXT_MAX])
{
	char from[WORD_MAX], to[WORD_MAX];

	address(&f->key.ip, from);
	address(&f->key.to, to);
	if (f->key.kind == FACT_STATE)
		snprintf(ret, FACT_TEXT_MAX,
			 "the encryption key %08x from node %s to node %s",
			 f->key.spi, from, to);
	else
		snprintf(ret, FACT_TEXT_MAX,
			 "the encryption of traffic to node %s", to);
}

static void
text_of_service(const struct fact *f, char ret[FACT_TEXT_MAX])
{
	uint16_t to_port = f->key.to_port != 0 ? f->key.to_port : f->key.port;
	char vip[WORD_MAX], to[WORD_MAX];

	endpoint(&f->key.ip, f->key.port, f->key.proto, vip);
	endpoint(&f->key.to, to_port, f->key.proto, to);
	if (f->key.kind == FACT_HOLD)
		snprintf(ret, FACT_TEXT_MAX,
			 "the hold on connections to %s on network %u", vip,
			 f->key.vni);
	else if (f->key.kind == FACT_SERVICE)
		snprintf(ret, FACT_TEXT_MAX,
			 "the load balancing of %s on network %u", vip,
			 f->key.vni);
	else
		snprintf(ret, FACT_TEXT_MAX, "backend %s of %s on network %u",
			 to, vip, f->key.vni);
}

static void
text_of_address(const struct fact *f, const char *before, const char *after,
		char ret[FACT_TEXT_MAX])
{
	char text[WORD_MAX];

	address(&f->key.ip, text);
	snprintf(ret, FACT_TEXT_MAX, "%s %s%s on network %u", before, text,
		 after, f->key.vni);
}

static void
text_of_task(const struct fact *f, char ret[FACT_TEXT_MAX])
{
	char balancer[WORD_MAX];

	if (f->key.kind == FACT_RESOLVER) {
		snprintf(ret, FACT_TEXT_MAX, "the DNS resolver of task %.25s",
			 f->key.task);
		return;
	}
	if (f->key.kind == FACT_TASK) {
		snprintf(ret, FACT_TEXT_MAX,
			 "the interface of task %.25s on network %u",
			 f->key.task, f->key.vni);
		return;
	}
	address(&f->key.ip, balancer);
	snprintf(ret, FACT_TEXT_MAX,
		 "the return route of task %.25s for load balancer %s on "
		 "network %u",
		 f->key.task, balancer, f->key.vni);
}

void
fact_text(const struct fact *f, char ret[FACT_TEXT_MAX])
{
	switch ((enum fact_kind)f->key.kind) {
	case FACT_GUARD:
		snprintf(ret, FACT_TEXT_MAX,
			 "the encryption (IPsec ESP) of network %u",
			 f->key.vni);
		return;
	case FACT_SENDER:
		snprintf(ret, FACT_TEXT_MAX,
			 "the list of nodes that may send on network %u",
			 f->key.vni);
		return;
	case FACT_STATE:
	case FACT_POLICY:
		text_of_pair(f, ret);
		return;
	case FACT_SPACE:
		snprintf(ret, FACT_TEXT_MAX, "the VXLAN device of network %u",
			 f->key.vni);
		return;
	case FACT_ADDRESS:
		text_of_address(f, "address", "", ret);
		return;
	case FACT_CALLER:
		text_of_address(f, "the tasks' return route to load balancer",
				"", ret);
		return;
	case FACT_PEER:
		text_of_address(f, "the path to", "", ret);
		return;
	case FACT_HOLD:
	case FACT_SERVICE:
	case FACT_BACKEND:
		text_of_service(f, ret);
		return;
	case FACT_SELF:
		text_of_address(f, "the masquerade of", " to itself", ret);
		return;
	case FACT_TASK:
	case FACT_RETURN:
	case FACT_RESOLVER:
		text_of_task(f, ret);
		return;
	case FACT_KIND_COUNT:
		break;
	}
	unreachable();
}

const char *
fact_why(const struct fact *f, int code)
{
	if (f->key.kind == FACT_SPACE && code == -EEXIST)
		return "another swarm on this host, perhaps Docker's, has a "
		       "network with this VXLAN ID on the same UDP port; give "
		       "this swarm another port: swarm update --data-path-port";
	if (f->key.kind == FACT_SPACE && code == -EADDRINUSE)
		return "another program is using the UDP port of the overlay "
		       "networks; 'swarm doctor' shows which, and swarm takes "
		       "the port once it is free";
	if (f->key.kind == FACT_GUARD && code == -EADDRINUSE)
		return "another program uses the UDP port for encrypted "
		       "traffic, which is the cluster's --data-path-port plus "
		       "one";
	if (f->key.kind == FACT_GUARD && code == -EEXIST)
		return "another swarm on this host has encrypted networks, and "
		       "the IPsec rules of a host can serve only one; if that "
		       "one no longer exists, run: nft delete table inet "
		       "swarm_esp";
	switch (-code) {
	case EPERM:
	case EACCES:
		return "permission denied: is the daemon root, with all "
		       "capabilities?";
	case ENOENT:
	case EOPNOTSUPP:
	case EAFNOSUPPORT:
	case EPROTONOSUPPORT:
		return "the kernel cannot do this: a module may be missing";
	case EEXIST:
		return "it already exists, and was not created by swarm";
	case EBUSY:
		return "something else uses it";
	case EADDRINUSE:
		return "the address or the port is in use";
	case ENOMEM:
	case ENOBUFS:
		return "the kernel has no memory for it";
	case ESRCH:
		return "the container's process is gone";
	case ESTALE:
		return "another program keeps removing it";
	case ENODEV:
		return "there is no such device";
	case EINVAL:
		return "the kernel rejects it as invalid";
	}
	return NULL;
}
