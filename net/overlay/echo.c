/*
 * echo.c - finds the nodes to which the data path does not work. It sends ICMP
 * echo requests to their load balancers, through the VXLAN device of the
 * ingress network. Their kernels answer, whatever their daemons do.
 *
 * A node that answers is asked again after GOOD_MS, so a healthy cluster sends
 * next to nothing.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "net/netlink/inet.h"
#include "net/netlink/netns.h"
#include "net/overlay/overlay_impl.h"

#define GOOD_MS 30000
#define AGAIN_MS 1000
#define MISSES_MAX 5
/* In a larger cluster, the requests of all nodes to all would cost too much. */
#define PEERS_MAX 128
#define ICMP_FILTER_OPTION 1 /* ICMP_FILTER of linux/icmp.h */
#define IP_HEADER 20

struct echo_peer {
	struct ip ip;
	uint32_t vni;
	uint64_t due_ms;
	unsigned misses; /* requests since the last answer */
	bool heard;	 /* ever */
	bool stale;	 /* in echo_want() */
};

static bool
is_cut(const struct echo_peer *x)
{
	return x->misses > MISSES_MAX;
}

static struct echo_peer *
find(const struct echo *p, const struct ip *ip)
{
	for (size_t i = 0; i < p->count; i++)
		if (memcmp(&p->v[i].ip, ip, sizeof(*ip)) == 0)
			return &p->v[i];
	return NULL;
}

/* ---- the nodes ----------------------------------------------------------- */

static void
want_one(struct echo *p, const struct fact *f)
{
	struct echo_peer *x = find(p, &f->key.ip);

	if (x == NULL) {
		p->v = mem_grow(p->v, p->count, &p->cap, sizeof(*p->v));
		x = &p->v[p->count++];
		*x = (struct echo_peer){ .ip = f->key.ip };
	}
	x->vni = f->key.vni;
	x->stale = false;
}

void
echo_want(struct echo *p, const struct fact_changes *c, bool whole)
{
	size_t kept = 0;

	for (size_t i = 0; i < p->count; i++)
		p->v[i].stale = whole;
	for (size_t i = 0; i < c->gone_count; i++) {
		struct echo_peer *x = c->gone[i].key.kind == FACT_CALLER
					      ? find(p, &c->gone[i].key.ip)
					      : NULL;

		if (x != NULL)
			x->stale = true;
	}
	for (size_t i = 0; i < c->put_count; i++)
		if (c->put[i].key.kind == FACT_CALLER)
			want_one(p, &c->put[i]);
	for (size_t i = 0; i < p->count; i++)
		if (!p->v[i].stale)
			p->v[kept++] = p->v[i];
	p->count = kept;
}

static bool
is_on(const struct echo *p)
{
	return p->count > 0 && p->count <= PEERS_MAX;
}

/* ---- packets ------------------------------------------------------------- */

static int
open_socket(void *ctx, struct err *e)
{
	const uint32_t only_replies = ~UINT32_C(1);
	int fd = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
			IPPROTO_ICMP);

	(void)ctx;
	if (fd < 0)
		return err_set(e, -errno, "%s", strerror(errno));
	/* take() checks the type, too. */
	(void)setsockopt(fd, SOL_RAW, ICMP_FILTER_OPTION, &only_replies,
			 sizeof(only_replies));
	return fd;
}

/* A request that cannot be sent counts as unanswered. */
static void
ask(int fd, struct echo_peer *x, uint64_t now_ms)
{
	static const uint8_t echo[8] = { 8, 0, 0xf7, 0xff }; /* RFC 792 */
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_addr = { htonl(ip_v4(&x->ip)) } };

	(void)sendto(fd, echo, sizeof(echo), 0, (const struct sockaddr *)&to,
		     sizeof(to));
	x->misses += !is_cut(x);
	x->due_ms = now_ms + AGAIN_MS;
}

static void
take(struct echo *p, int fd, uint64_t now_ms)
{
	for (int i = 0; i < 2 * PEERS_MAX; i++) {
		uint8_t bytes[IP_HEADER + 1];
		struct sockaddr_in from = { 0 };
		socklen_t len = sizeof(from);
		ssize_t n = recvfrom(fd, bytes, sizeof(bytes), 0,
				     (struct sockaddr *)&from, &len);
		const struct ip ip = nl_ip_v4(ntohl(from.sin_addr.s_addr));
		struct echo_peer *x = find(p, &ip);

		if (n < 0)
			return;
		if (x == NULL || n <= IP_HEADER || bytes[IP_HEADER] != 0)
			continue;
		x->misses = 0;
		x->heard = true;
		x->due_ms = now_ms + GOOD_MS;
	}
}

/* Answers are read in the next round, so that no task can keep this thread
 * awake with packets. */
void
echo_step(struct echo *p, struct spaces *s, uint64_t now_ms)
{
	struct space *x = is_on(p) ? space_find(s, p->v[0].vni) : NULL;
	struct err ignored;

	p->due_ms = UINT64_MAX;
	if (x != NULL && x->echo_fd < 0)
		x->echo_fd = netns_do(x->netns_fd, open_socket, NULL, &ignored);
	if (x == NULL || x->echo_fd < 0)
		return;
	take(p, x->echo_fd, now_ms);
	for (size_t i = 0; i < p->count; i++) {
		if (p->v[i].due_ms <= now_ms)
			ask(x->echo_fd, &p->v[i], now_ms);
		p->due_ms = min_u64(p->due_ms, p->v[i].due_ms);
	}
}

/* ---- the result ---------------------------------------------------------- */

bool
echo_conclude(struct echo *p)
{
	struct ip cut[PEERS_MAX];
	bool tested = p->count > 0, changed;
	size_t count = 0;

	for (size_t i = 0; is_on(p) && i < p->count; i++) {
		if (is_cut(&p->v[i]))
			cut[count++] = p->v[i].ip;
		tested = tested && (p->v[i].heard || is_cut(&p->v[i]));
	}
	changed = tested != p->tested || count != p->cut_count ||
		  (count > 0 && memcmp(cut, p->cut, count * sizeof(*cut)) != 0);
	if (!changed)
		return false;
	mem_free(p->cut);
	p->cut = mem_new_array(count + 1, sizeof(*cut));
	memcpy(p->cut, cut, count * sizeof(*cut));
	p->cut_count = count;
	p->tested = tested;
	return true;
}

void
echo_fini(struct echo *p)
{
	mem_free(p->v);
	mem_free(p->cut);
}
