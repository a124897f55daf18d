/*
 * echo.c - finds the nodes to which the data path does not work. It sends ICMP
 * echo requests to their load balancers, through the VXLAN device of the
 * ingress network. Their kernels answer, whatever their daemons do.
 *
 * Each node gets a small request and one of the network's full size, which a
 * path with a smaller MTU loses. A node that has lost neither of late is asked
 * again after GOOD_MS, so a healthy cluster sends next to nothing.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/codec/type.h"
#include "net/netlink/inet.h"
#include "net/netlink/netns.h"
#include "net/overlay/overlay_impl.h"

#define GOOD_MS 20000
#define AGAIN_MS 1000
/* In a larger cluster, the requests of all nodes to all would cost too much. */
#define PEERS_MAX 128
#define ICMP_FILTER_OPTION 1 /* ICMP_FILTER of linux/icmp.h */
#define IP_HEADER 20
#define LARGE_MIN 128

struct echo_peer {
	struct ip ip;
	uint32_t vni;
	uint64_t due_ms;
	struct path path;
	bool is_asked, has_small, has_large; /* in this round */
	bool heard;			     /* ever */
	bool stale;			     /* in echo_want() */
};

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

/* RFC 792. Zeros after it do not change its checksum. */
static const uint8_t small_echo[8] = { 8, 0, 0xf7, 0xff };

static struct bytes
large_echo(const struct space *x, struct arena *a)
{
	struct link device = { 0 };
	struct err ignored;
	uint8_t *p;
	size_t len;

	if (x->vxlan != 0) /* another program may have its port */
		(void)link_get_index(x->nl, x->vxlan, &device, &ignored);
	len = max_u64(device.mtu, LARGE_MIN) - IP_HEADER;
	p = arena_alloc(a, len);
	memcpy(p, small_echo, sizeof(small_echo));
	return (struct bytes){ p, len };
}

/* A request that cannot be sent counts as unanswered. */
static void
ask(int fd, struct echo_peer *x, struct bytes large, uint64_t now_ms)
{
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_addr = { htonl(ip_v4(&x->ip)) } };

	(void)sendto(fd, small_echo, sizeof(small_echo), 0,
		     (const struct sockaddr *)&to, sizeof(to));
	(void)sendto(fd, large.p, large.len, 0, (const struct sockaddr *)&to,
		     sizeof(to));
	x->is_asked = true;
	x->due_ms = now_ms + AGAIN_MS;
}

static void
take(struct echo *p, int fd)
{
	for (int i = 0; i < 4 * PEERS_MAX; i++) {
		uint8_t bytes[LARGE_MIN];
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
		x->heard = true;
		x->has_small |= n < LARGE_MIN;
		x->has_large |= n == LARGE_MIN;
	}
}

static void
end_round(struct echo_peer *x, uint64_t now_ms)
{
	path_note_round(&x->path, x->has_small, x->has_large);
	x->is_asked = x->has_small = x->has_large = false;
	if (path_is_calm(&x->path))
		x->due_ms = now_ms + GOOD_MS;
}

/* Answers are read in the next round, so that no task can keep this thread
 * awake with packets. */
void
echo_step(struct echo *p, struct spaces *s, uint64_t now_ms)
{
	struct space *x = is_on(p) ? space_find(s, p->v[0].vni) : NULL;
	owned(arena_fini) struct arena a = { 0 };
	struct bytes large = { 0 };
	struct err ignored;

	p->due_ms = UINT64_MAX;
	if (x != NULL && x->echo_fd < 0)
		x->echo_fd = netns_do(x->netns_fd, open_socket, NULL, &ignored);
	if (x == NULL || x->echo_fd < 0)
		return;
	take(p, x->echo_fd);
	for (size_t i = 0; i < p->count; i++) {
		if (p->v[i].due_ms <= now_ms && p->v[i].is_asked)
			end_round(&p->v[i], now_ms);
		if (p->v[i].due_ms <= now_ms && large.len == 0)
			large = large_echo(x, &a);
		if (p->v[i].due_ms <= now_ms)
			ask(x->echo_fd, &p->v[i], large, now_ms);
		p->due_ms = min_u64(p->due_ms, p->v[i].due_ms);
	}
}

/* ---- the result ---------------------------------------------------------- */

/* Returns whether the lists have changed. */
static bool
list_flaws(struct echo *p)
{
	struct path_flaw all[PEERS_MAX];
	size_t count = 0;

	for (size_t i = 0; is_on(p) && i < p->count; i++)
		if (path_state(&p->v[i].path) != PATH_GOOD)
			all[count++] =
				(struct path_flaw){ p->v[i].ip,
						    path_state(&p->v[i].path) };
	if (count == p->flaw_count &&
	    (count == 0 || memcmp(all, p->flaws, count * sizeof(*all)) == 0))
		return false;
	mem_free(p->flaws);
	mem_free(p->cut);
	p->flaws = mem_new_array(count + 1, sizeof(*p->flaws));
	p->cut = mem_new_array(count + 1, sizeof(*p->cut));
	p->flaw_count = count;
	p->cut_count = 0;
	for (size_t i = 0; i < count; i++) {
		p->flaws[i] = all[i];
		if (all[i].state == PATH_CUT)
			p->cut[p->cut_count++] = all[i].balancer;
	}
	return true;
}

bool
echo_conclude(struct echo *p)
{
	bool tested = p->count > 0, changed;

	for (size_t i = 0; is_on(p) && i < p->count; i++)
		tested = tested && (p->v[i].heard ||
				    path_state(&p->v[i].path) == PATH_CUT);
	changed = list_flaws(p) || tested != p->tested;
	p->tested = tested;
	return changed;
}

void
echo_fini(struct echo *p)
{
	mem_free(p->v);
	mem_free(p->flaws);
	mem_free(p->cut);
}
