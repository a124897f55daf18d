/* cluster.c - see cluster.h. */
#include "net/daemon/cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/host/host.h"
#include "exec/os/log.h"
#include "net/daemon/call/calls.h"
#include "net/socket/port_owner.h"
#include "exec/os/random.h"
#include "exec/runner/shim_proto.h"
#include "net/daemon/daemon.h"
#include "net/peers/gossip.h"
#include "net/peers/peers.h"
#include "net/peers/trust.h"
#include "net/socket/addrs.h"
#include "net/tls/seal.h"
#include "store/store.h"
#include "net/daemon/image_share.h"

#define GOSSIP_AGAIN_S 1.
/* Attempts between two log messages about the port. */
#define GOSSIP_LOG_TRIES 60
#define NODES_PER_MACHINE_MAX 50

struct cluster_io {
	struct peers *peers;
	struct trust *trust;
	struct addrs_watch *addrs_watch;
	struct gossip_socket *gossip; /* NULL: closed */
	/* The node's last gossip order, to retry it if the port is in use. */
	char *addr; /* NULL: closed */
	uint8_t keys[GOSSIP_KEYS_MAX * GOSSIP_KEY_LEN];
	size_t key_count;
	const char *anywhere; /* "[::]:7946" */
	ev_timer again;
	unsigned tries; /* consecutive failures */
	bool warned;	/* of another port, until the next try */
};

/* ---- this host's addresses ---------------------------------------------- */

void
cluster_addrs(struct arena *a, struct host_addrs *ret)
{
	struct err e;

	if (addrs_list(a, ret, &e) == 0)
		return;
	log_print(LOG_WARN, "%s", e.msg);
	*ret = (struct host_addrs){ 0 };
}

static void
on_addrs_changed(void *ctx)
{
	struct daemon *d = ctx;
	struct host_addrs addrs;
	struct host_facts facts;
	owned(arena_fini) struct arena a = { 0 };

	cluster_addrs(&a, &addrs);
	host_find_facts(&a, &facts);
	inbox_add(&d->inbox, EVENT_ADDRESSES, .addrs = &addrs,
		  .default_addr = facts.default_addr);
}

/* ---- links and keys ----------------------------------------------------- */

static void
on_link(void *ctx, const struct link_report *r)
{
	struct daemon *d = ctx;

	if (r->event == LINK_DOWN && r->err != NULL)
		log_print(LOG_DEBUG, "link %llu: %s",
			  (unsigned long long)(r->link & ~LINK_INBOUND),
			  r->err);
	if (r->event == LINK_LISTEN_FAILED)
		log_print(LOG_ERROR, "%s", r->err);
	inbox_add(&d->inbox, EVENT_LINK, .link = r);
}

static void
on_trust(void *ctx, const struct trust_report *r)
{
	struct daemon *d = ctx;

	inbox_add(&d->inbox, EVENT_TRUST, .trust = r);
}

struct lock_order {
	struct daemon *d;
	uint64_t id;
};

/* Called on the store's thread. */
static void
on_locked(void *ctx, const char *why)
{
	struct lock_order *l = ctx;
	struct trust_report r = { .id = l->id, .verb = TRUST_LOCK, .err = why };

	random_fill(r.random, sizeof(r.random));
	inbox_add(mailbox_lock(&l->d->mailbox), EVENT_TRUST, .trust = &r);
	mailbox_unlock(&l->d->mailbox);
	mem_free(l);
}

static void
relock(struct daemon *d, const struct trust_order *o)
{
	struct lock_order *l = mem_new(sizeof(*l));

	l->d = d;
	l->id = o->id;
	store_relock(d->store,
		     o->secret.len == STORE_LOCK_LEN ? o->secret.p : NULL,
		     on_locked, l);
}

void
cluster_trust(struct daemon *d, const struct trust_order *o)
{
	struct err e;

	switch (o->verb) {
	case TRUST_USE:
	case TRUST_FORGET:
		image_share_trust(d, o);
		if (peers_identity(d->cluster->peers, o, &e) < 0)
			log_print(LOG_ERROR, "%s", e.msg);
		return;
	case TRUST_LOCK:
		relock(d, o);
		return;
	case TRUST_MAKE_ROOT:
	case TRUST_MAKE_KEY:
	case TRUST_SIGN:
	case TRUST_CROSS_SIGN:
	case TRUST_INSPECT:
	case TRUST_READ_PAIR:
	case TRUST_SEAL:
		if (o->external != NULL)
			external_ca_start(d, o);
		else
			trust_order(d->cluster->trust, o);
		return;
	}
}

void
cluster_link(struct daemon *d, const struct link_order *o)
{
	peers_order(d->cluster->peers, o);
}

/* ---- gossip ------------------------------------------------------------- */

static void
on_packet(void *ctx, const char *addr, const void *p, size_t len)
{
	struct daemon *d = ctx;

	inbox_add(&d->inbox, EVENT_GOSSIP,
		  .gossip = &(struct gossip_packet){ addr, p, .len = len });
}

static void
on_knocked(void *ctx, const char *addr)
{
	struct daemon *d = ctx;

	inbox_add(&d->inbox, EVENT_GOSSIP,
		  .gossip = &(struct gossip_packet){ addr, .is_knock = true });
}

/* Falls back to IPv4, since a host may have no IPv6 at all. */
static int
open_gossip_at(const struct gossip_socket_config *config,
	       struct gossip_socket **ret, struct err *e)
{
	struct gossip_socket_config by_ipv4 = *config;
	char v4[GOSSIP_ADDR_MAX];
	int r = gossip_socket_open(config, ret, e);

	if ((r != -EAFNOSUPPORT && r != -EADDRNOTAVAIL) ||
	    !str_starts(config->addr, "[::]"))
		return r;
	snprintf(v4, sizeof(v4), "0.0.0.0%s", config->addr + strlen("[::]"));
	by_ipv4.addr = v4;
	return gossip_socket_open(&by_ipv4, ret, e);
}

/* Finding the process that uses the port takes a scan of all processes, so this
 * is not done on every attempt. */
static void
report_trouble(struct daemon *d, int code, struct err *e)
{
	struct cluster_io *c = d->cluster;
	char holder[PORT_OWNER_TEXT_MAX] = "another process";

	if (c->tries++ % GOSSIP_LOG_TRIES != 0)
		return;
	if (code == -EADDRINUSE) {
		(void)port_owner_find(true, d->gossip_port, holder);
		(void)err_set(e, code,
			      "UDP port %d, which nodes use for failure "
			      "detection, is in use by %s; stop it, and swarm "
			      "will take the port",
			      d->gossip_port, holder);
	}
	log_print(LOG_ERROR, "gossip: %s", e->msg);
	inbox_add(&d->inbox, EVENT_PORT, .trouble = e->msg);
}

static void
try_gossip(struct daemon *d)
{
	struct cluster_io *c = d->cluster;
	struct gossip_socket_config config = { .loop = d->loop,
					       .addr = c->addr,
					       .packet = on_packet,
					       .knocked = on_knocked,
					       .ctx = d };
	struct err e;
	int r = open_gossip_at(&config, &d->cluster->gossip, &e);

	if (r < 0) {
		report_trouble(d, r, &e);
		ev_timer_again(d->loop, &c->again);
		return;
	}
	gossip_socket_keys(d->cluster->gossip, c->keys, c->key_count);
	if (c->warned)
		return;
	ev_timer_stop(d->loop, &c->again);
	inbox_add(&d->inbox, EVENT_PORT, .trouble = NULL);
	if (c->tries > 0)
		log_print(LOG_INFO,
			  "gossip: UDP port %d is free again, and swarm is now "
			  "using it",
			  d->gossip_port);
	c->tries = 0;
}

static void
on_gossip_again(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct daemon *d = t->data;
	struct cluster_io *c = d->cluster;

	(void)loop, (void)revents;
	c->warned = false;
	if (d->cluster->gossip == NULL && c->addr != NULL) {
		try_gossip(d);
		return;
	}
	ev_timer_stop(d->loop, t);
	inbox_add(&d->inbox, EVENT_PORT, .trouble = NULL);
}

static void
close_gossip(struct daemon *d)
{
	struct cluster_io *c = d->cluster;

	gossip_socket_close(d->cluster->gossip);
	d->cluster->gossip = NULL;
	ev_timer_stop(d->loop, &c->again);
	mem_free(c->addr);
	mem_wipe(c->keys, sizeof(c->keys));
	c->addr = NULL;
	c->tries = 0;
	if (c->warned) {
		c->warned = false;
		inbox_add(&d->inbox, EVENT_PORT, .trouble = NULL);
	}
}

static void
open_gossip(struct daemon *d, const struct gossip_order *o)
{
	struct cluster_io *c = d->cluster;

	if (c->addr != NULL && !str_eq(c->addr, o->addr))
		close_gossip(d);
	check(o->key_count <= GOSSIP_KEYS_MAX);
	memcpy(c->keys, o->keys, o->key_count * GOSSIP_KEY_LEN);
	c->key_count = o->key_count;
	if (c->addr == NULL)
		c->addr = mem_strdup(o->addr);
	if (d->cluster->gossip != NULL)
		gossip_socket_keys(d->cluster->gossip, c->keys, c->key_count);
	else if (c->warned || !ev_is_active(&c->again))
		try_gossip(d);
}

/*
 * Warns for a few seconds if another program holds the overlay networks' port
 * or the image sharing port, so that the client that ran `init` or `join` can
 * show the warning. Later, the tasks that need the port and `swarm doctor`
 * report it.
 */
static void
warn_of_ports(struct daemon *d)
{
	struct cluster_io *c = d->cluster;
	char holder[PORT_OWNER_TEXT_MAX], text[ERR_MSG_MAX];

	if (port_owner_find(true, DATA_PATH_PORT, holder))
		snprintf(text, sizeof(text),
			 "UDP port %d, which carries the overlay networks "
			 "unless the swarm has another --data-path-port, is in "
			 "use by %s; stop it, and swarm will take the port",
			 DATA_PATH_PORT, holder);
	else if (port_owner_find(false, d->gossip_port, holder))
		snprintf(text, sizeof(text), IMAGE_SHARE_PORT_HELD,
			 d->gossip_port, holder);
	else
		return;
	log_print(LOG_ERROR, "%s", text);
	inbox_add(&d->inbox, EVENT_PORT, .trouble = text);
	c->warned = true;
	ev_timer_again(d->loop, &c->again);
}

/* Before `init` and `join`: a worker opens gossip only after the client had its
 * answer, and the answer should name a port that is taken. */
static void
check_ports(struct daemon *d)
{
	struct gossip_socket_config config = { .loop = d->loop,
					       .addr = d->cluster->anywhere,
					       .packet = on_packet,
					       .ctx = d };
	struct gossip_socket *s;
	struct err e;
	int r;

	if (d->cluster->gossip != NULL || d->cluster->addr != NULL)
		return;
	r = open_gossip_at(&config, &s, &e);
	d->cluster->tries = 0;
	if (r < 0) {
		report_trouble(d, r, &e);
		return;
	}
	gossip_socket_close(s);
	warn_of_ports(d);
}

/* A script may have set an address just now, and the watch is late. */
void
cluster_prepare(struct daemon *d)
{
	on_addrs_changed(d);
	check_ports(d);
}

void
cluster_gossip(struct daemon *d, const struct gossip_order *o)
{
	switch (o->verb) {
	case GOSSIP_OPEN:
		open_gossip(d, o);
		image_share_keys(d, o);
		image_share_listen(d, o->addr);
		return;
	case GOSSIP_CLOSE:
		close_gossip(d);
		image_share_listen(d, NULL);
		return;
	case GOSSIP_PACKET:
		if (d->cluster->gossip != NULL)
			gossip_socket_send(d->cluster->gossip, o->addr, o->p,
					   o->len);
		return;
	case GOSSIP_RECEIPT:
		if (d->cluster->gossip != NULL)
			gossip_socket_send_plain(d->cluster->gossip, o->addr,
						 o->p, o->len);
		return;
	case GOSSIP_KNOCK:
		if (d->cluster->gossip != NULL)
			gossip_socket_knock(d->cluster->gossip, o->addr);
		return;
	}
}

bool
cluster_seal_extension(void *ctx, const struct runner_order *o,
		       struct shim_extension *ret)
{
	const struct gossip_socket *s = ((struct daemon *)ctx)->cluster->gossip;
	const size_t len = o->extension.len + sizeof(ret->receipt);
	uint8_t plain[sizeof(ret->request) - SEAL_OVERHEAD];

	check(len <= sizeof(plain));
	if (s == NULL)
		return false;
	random_fill(ret->receipt, sizeof(ret->receipt));
	memcpy(plain, o->extension.p, o->extension.len);
	memcpy(plain + o->extension.len, ret->receipt, sizeof(ret->receipt));
	ret->until_ms = o->extension_ms;
	ret->len = (uint16_t)gossip_socket_seal(s, plain, len, ret->request);
	ret->to_len =
		(uint16_t)gossip_socket_address(s, o->extension_addr, &ret->to);
	return ret->len > 0 && ret->to_len > 0;
}

void
cluster_read_gossip(struct daemon *d)
{
	if (d->cluster->gossip != NULL)
		gossip_socket_read(d->cluster->gossip);
}

/* ---- start and end ------------------------------------------------------ */

/* The port is opened only later. So nodes of one machine claim theirs by the
 * name of an abstract socket, which stays open until the daemon exits. */
static uint16_t
claim_gossip_port(void)
{
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char holder[PORT_OWNER_TEXT_MAX];

	for (uint16_t port = NODE_GOSSIP_PORT;
	     fd >= 0 && port < NODE_GOSSIP_PORT + NODES_PER_MACHINE_MAX;
	     port++) {
		struct sockaddr_un name = { .sun_family = AF_UNIX };

		snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1,
			 "swarm-port-%u", port);
		if (!port_owner_find(true, port, holder) &&
		    bind(fd, (struct sockaddr *)&name, sizeof(name)) == 0)
			return port;
	}
	return NODE_GOSSIP_PORT;
}

int
cluster_open(struct daemon *d, struct err *e)
{
	struct peers_config peers = { d->loop, on_link, d };
	struct trust_config trust = { d->loop, on_trust, d };
	int r;

	d->cluster = arena_alloc(&d->arena, sizeof(*d->cluster));
	d->gossip_port = d->options.shares_machine ? claim_gossip_port()
						   : NODE_GOSSIP_PORT;
	d->cluster->anywhere =
		arena_printf(&d->arena, "[::]:%u", d->gossip_port);
	r = peers_open(&peers, &d->cluster->peers, e);
	d->cluster->again.data = d;
	ev_init(&d->cluster->again, on_gossip_again);
	d->cluster->again.repeat = GOSSIP_AGAIN_S;
	d->cluster->trust = trust_open(&trust);
	if (r == 0)
		r = addrs_watch_open(d->loop, on_addrs_changed, d,
				     &d->cluster->addrs_watch, e);
	return r;
}

void
cluster_close(struct daemon *d)
{
	if (d->cluster == NULL)
		return;
	addrs_watch_close(d->cluster->addrs_watch);
	close_gossip(d);
	trust_close(d->cluster->trust);
	peers_close(d->cluster->peers);
}
