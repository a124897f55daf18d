/*
 * hold.c - HOLD facts: TCP connections to a service wait instead of being
 * refused. It works the same with both load balancers, because it only touches
 * what leaves the network's namespace:
 *
 *  - A table drops the refusals of the held services: the reset of a task that
 *    does not listen, and the reset or ICMP error of a load balancer without
 *    backends.
 *  - A packet socket sees the clients' SYNs, and replays them through the
 *    loopback device (core/overlay/waiting.h).
 *
 * Both exist only while a network has a hold.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/netfilter.h>
#include <linux/netfilter_ipv4.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/overlay/waiting.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/netlink/inet.h"
#include "net/netlink/netns.h"
#include "net/netlink/nft/mark.h"
#include "net/overlay/overlay_impl.h"

#define TABLE "swarm_holds"
#define RULES 4
#define LOOPBACK 1    /* its index in each namespace */
#define READ_MAX 4096 /* packets in one step */
#define BUFFER_BYTES 2097152

struct holding {
	int fd, link; /* the packet socket, and its device */
	struct waiting waiting;
};

/* Indexed by whether the hold is for a single port. */
static const struct nft_set sets[] = {
	{ "vips", { NFT_FIELD_ADDRESS }, { 0 }, false },
	{ "ports", { NFT_FIELD_ADDRESS, NFT_FIELD_PORT }, { 0 }, false },
};

struct key_bytes {
	uint32_t address;
	uint16_t port, pad;
};

/* ---- the table ----------------------------------------------------------- */

static void
put_rules(struct nft *n, const char *set)
{
	nft_rule(n, "refusals");
	nft_tcp_refusal(n);
	nft_load_source(n, 0);
	nft_load_source_port(n, 1);
	nft_in_set(n, set);
	nft_drop(n);
	nft_rule_end(n);
	nft_rule(n, "refusals");
	nft_load_unreachable(n);
	nft_in_set(n, set);
	nft_drop(n);
	nft_rule_end(n);
}

static void
put_hold(struct nft *n, const struct fact_key *k)
{
	const struct key_bytes key = { htonl(ip_v4(&k->ip)), htons(k->port),
				       0 };

	nft_elements(n, sets[k->port != 0].name, NFT_ADD);
	nft_element(n, &(struct nft_element){
			       .key = &key,
			       .key_len = k->port != 0 ? sizeof(key)
						       : sizeof(key.address) });
	nft_elements_end(n);
}

/* The chain runs after the translation, so a task's reset has the service's
 * address. Connection tracking has forgotten the connection by then, and the
 * next SYN may get another backend. */
static int
write_table(struct space *x, const struct facts *holds, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(
		TABLE, NFT_BASE_BYTES + holds->count * 2 * NFT_ELEMENT_BYTES);

	if (holds->count == 0) {
		nft_table_drop(n);
		return space_commit(x, n, e);
	}
	nft_table_renew(n);
	nft_chain(n, "refusals",
		  &(struct nft_hook){ "filter", NF_INET_POST_ROUTING,
				      NF_IP_PRI_NAT_SRC + 1 });
	for (size_t i = 0; i < ARRAY_LEN(sets); i++) {
		nft_set(n, &sets[i]);
		put_rules(n, sets[i].name);
	}
	for (size_t i = 0; i < holds->count; i++)
		put_hold(n, &holds->v[i].key);
	return space_commit(x, n, e);
}

/* ---- the socket ---------------------------------------------------------- */

static int
bind_socket(int fd, int link)
{
	/* Passes TCP segments of IPv4 that have the flag SYN. */
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
			 (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_IP, 0, 6),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 9),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_TCP, 0, 4),
		BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0),
		BPF_STMT(BPF_LD | BPF_B | BPF_IND, 13),
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, TH_SYN, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, WAITING_PACKET_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog filter = { ARRAY_LEN(code), code };
	/* Only ETH_P_ALL also gets the packets that the device sends. */
	const struct sockaddr_ll at = { .sll_family = AF_PACKET,
					.sll_protocol = htons(ETH_P_ALL),
					.sll_ifindex = link };
	const int room = BUFFER_BYTES;

	/* The default suffices unless many clients connect simultaneously. */
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof(room));
	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter,
		       sizeof(filter)) < 0)
		return -1;
	return bind(fd, (const struct sockaddr *)&at, sizeof(at));
}

static int
open_socket(void *ctx, struct err *e)
{
	struct holding *h = ctx;
	own_fd int fd =
		socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0 || bind_socket(fd, h->link) < 0)
		return err_set(e, -errno, "cannot open a packet socket: %s",
			       strerror(errno));
	h->fd = fs_take(&fd);
	return 0;
}

/* Clients of the ingress network come from the host, all others from tasks. */
static int
listen_on(struct space *x, struct err *e)
{
	struct holding *h = x->holding;
	int link = link_find(x->nl, SPACE_LEG, e);

	if (link < 0)
		link = x->bridge;
	if (h->fd >= 0 && h->link == link)
		return 0;
	fs_closep(&h->fd);
	h->link = link;
	return netns_do(x->netns_fd, open_socket, h, e);
}

static void
send_packet(void *ctx, enum waiting_way way, const struct waiting_packet *p)
{
	const struct holding *h = ctx;
	struct sockaddr_ll to = { .sll_family = AF_PACKET,
				  .sll_protocol = htons(ETH_P_IP),
				  .sll_ifindex = LOOPBACK,
				  .sll_halen = ETH_ALEN };

	if (way == WAITING_TO_CLIENT) {
		to.sll_ifindex = h->link;
		memcpy(to.sll_addr, p->client_mac, ETH_ALEN);
	}
	/* If it is lost, the next replay or the client's own follows. */
	(void)sendto(h->fd, p->p, p->len, 0, (const struct sockaddr *)&to,
		     sizeof(to));
}

static void
receive(struct holding *h, uint64_t now_ms)
{
	for (int i = 0; i < READ_MAX; i++) {
		struct waiting_packet p = { 0 };
		struct sockaddr_ll from = { 0 };
		socklen_t len = sizeof(from);
		const ssize_t n = recvfrom(h->fd, p.p, sizeof(p.p), 0,
					   (struct sockaddr *)&from, &len);

		if (n < 0)
			return;
		p.len = (size_t)n;
		memcpy(p.client_mac, from.sll_addr, ETH_ALEN);
		if (from.sll_pkttype == PACKET_HOST ||
		    from.sll_pkttype == PACKET_OUTGOING)
			waiting_see(&h->waiting, &p, now_ms);
	}
}

void
holds_step(struct space *x, uint64_t now_ms)
{
	if (holds_fd(x) < 0)
		return;
	receive(x->holding, now_ms);
	waiting_step(&x->holding->waiting, now_ms, send_packet, x->holding);
}

int
holds_fd(const struct space *x)
{
	return x->holding != NULL ? x->holding->fd : -1;
}

uint64_t
holds_deadline(const struct space *x)
{
	return holds_fd(x) >= 0 ? waiting_deadline(&x->holding->waiting)
				: UINT64_MAX;
}

void
holds_close(struct space *x)
{
	if (x->holding == NULL)
		return;
	fs_closep(&x->holding->fd);
	waiting_fini(&x->holding->waiting);
	mem_free(x->holding);
	x->holding = NULL;
}

/* ---- facts --------------------------------------------------------------- */

/* Returns the holds that the table has, as far as is known. */
static struct facts *
holds_of(struct space *x)
{
	if (x->holding == NULL) {
		x->holding = mem_new(sizeof(*x->holding));
		x->holding->fd = -1;
	}
	return &x->holding->waiting.holds;
}

static void
change(struct facts *holds, const struct reconcile_op *op)
{
	size_t kept = 0;

	for (size_t i = 0; i < holds->count; i++)
		if (fact_compare_keys(&holds->v[i].key, &op->fact.key) != 0)
			holds->v[kept++] = holds->v[i];
	holds->count = kept;
	if (op->verb != RECONCILE_REMOVE)
		facts_add(holds, &op->fact);
}

/* After a failure the reconciler reads the table, which corrects the list. */
static int
apply(struct space *x, struct reconcile_op **ops, size_t count)
{
	struct facts *holds = holds_of(x);
	struct err e;
	int r;

	holds_step(x, clock_mono_ms());
	for (size_t i = 0; i < count; i++)
		change(holds, ops[i]);
	r = holds->count > 0 ? listen_on(x, &e) : 0;
	if (r == 0)
		r = write_table(x, holds, &e);
	holds_step(x, clock_mono_ms());
	if (holds->count == 0)
		holds_close(x);
	return r;
}

/* All operations are for the same network. */
void
holds_apply(struct spaces *s, struct reconcile_op **ops, size_t count)
{
	struct space *x = space_find(s, ops[0]->fact.key.vni);
	const int r = x != NULL ? apply(x, ops, count) : -ENODEV;

	for (size_t i = 0; i < count; i++)
		ops[i]->code =
			x == NULL && ops[i]->verb == RECONCILE_REMOVE ? 0 : r;
}

static bool
see_element(void *ctx, const struct nft_found *f)
{
	struct space *x = ctx;
	struct key_bytes key = { 0 };
	struct fact fact;

	memcpy(&key, f->key, min_u64(f->key_len, sizeof(key)));
	fact_init(&fact, FACT_HOLD, x->vni);
	fact.key.ip = nl_ip_v4(ntohl(key.address));
	fact.key.port = ntohs(key.port);
	fact.key.proto = key.port != 0 ? IPPROTO_TCP : 0;
	facts_add(holds_of(x), &fact);
	return true;
}

/* The holds of an earlier daemon are broken, because they have no socket. */
int
holds_read(struct space *x, struct facts *ret, struct err *e)
{
	struct facts *holds = holds_of(x);
	unsigned rules = 0;
	int r = nft_count_rules(x->nf, TABLE, &rules, e);

	holds->count = 0;
	for (size_t i = 0; r == 0 && rules > 0 && i < ARRAY_LEN(sets); i++)
		r = nft_each_element(x->nf, TABLE, sets[i].name, see_element, x,
				     e);
	for (size_t i = 0; i < holds->count; i++) {
		facts_add(ret, &holds->v[i]);
		if (rules != RULES || holds_fd(x) < 0)
			ret->v[ret->count - 1].value.flags = FACT_BROKEN;
	}
	if (holds->count == 0)
		holds_close(x);
	return r == -ENOENT ? 0 : r;
}
