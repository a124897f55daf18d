/*
 * lb_ipvs.c - the IPVS load balancer, in NAT mode. A service for one
 * port is an ordinary IPVS service. A service for all ports is one with a
 * firewall mark, whose value is the service's address in network byte order, so
 * that it can be read back from the kernel. An nftables table marks the
 * packets:
 *
 *   set vips   address                     services for all ports
 *   set ports  protocol . address . port   services for one port
 *
 * IPVS looks for a service with the packet's mark first. So packets to a
 * service for one port must not be marked. Each service must be in one of the
 * two sets, otherwise it is read as broken.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/netfilter.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/netlink/batch.h"
#include "net/overlay/lb_impl.h"

/* A kernel constant that is missing from the exported headers. */
#define PRIORITY_MANGLE (-150)
#define HOOK_RULES 1
#define MARK_RULES 2

#define ESTABLISHED                                                            \
	"/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established"

static const struct nft_set sets[] = {
	{ "vips", { NFT_FIELD_ADDRESS }, { 0 }, false },
	{ "ports",
	  { NFT_FIELD_PROTOCOL, NFT_FIELD_ADDRESS, NFT_FIELD_PORT },
	  { 0 },
	  false },
};

/* ---- opening ------------------------------------------------------------- */

static int
set_sysctls(void *ctx, struct err *e)
{
	static const struct {
		const char *name, *value;
		bool may_be_missing;
	} sysctls[] = {
		/* Connection tracking must see the translation by IPVS:
		 * masquerading a task that connects to itself depends on it. */
		{ "net/ipv4/vs/conntrack", "1", false },
		/*
		 * When a backend is removed, its connections are dropped
		 * (before Linux 5.9: at their next packet). The client is then
		 * reset or gets another backend.
		 */
		{ "net/ipv4/vs/expire_nodest_conn", "1", false },
		{ "net/ipv4/vs/expire_quiescent_template", "1", false },
		/* A client that reuses a source port gets a new backend. With 0
		 * it would get the old one, even if that is being removed. */
		{ "net/ipv4/vs/conn_reuse_mode", "1", false },
		/* Reset TCP packets that belong to no connection. */
		{ "net/ipv4/vs/sloppy_tcp", "0", false },
		/* The statistics are not used, and cost time with thousands of
		 * services. */
		{ "net/ipv4/vs/run_estimation", "0", true },
	};

	(void)ctx;
	for (size_t i = 0; i < ARRAY_LEN(sysctls); i++) {
		int code = sysctl_set(sysctls[i].name, sysctls[i].value, e);

		if (code < 0 && !(code == -ENOENT && sysctls[i].may_be_missing))
			return code;
	}
	return 0;
}

/* Reads the namespace's timeout for idle TCP connections; 0 if unknown. */
static int
read_established(void *ctx, struct err *e)
{
	char text[32];
	int fd = open(ESTABLISHED, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
	uint64_t v;

	(void)e;
	if (fd >= 0)
		close(fd);
	if (n <= 0)
		return 0;
	text[n] = '\0';
	text[strcspn(text, "\n")] = '\0';
	if (str_to_u64(text, &v) && v <= INT32_MAX)
		*(uint32_t *)ctx = (uint32_t)v;
	return 0;
}

static int
set_timeouts(struct lb *lb, struct err *e)
{
	struct ipvs_timeouts t = { 0 };
	int code = netns_do(lb->netns_fd, read_established, &t.tcp_s, e);

	if (code < 0 || t.tcp_s == 0)
		return code;
	/* the task has closed its side, the client has not */
	t.tcp_fin_s = t.tcp_s;
	return ipvs_set_timeouts(&lb->ipvs, &t, e);
}

static int
open_counter(void *ctx, struct err *e)
{
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return err_set(e, -errno, "Cannot open a socket: %s.",
			       strerror(errno));
	*(int *)ctx = fd;
	return 0;
}

int
lb_ipvs_open(struct lb *lb, struct err *e)
{
	int code = nl_open_in(lb->netns_fd, NETLINK_GENERIC, &lb->generic, e);

	if (code == 0)
		code = ipvs_open(lb->generic, &lb->ipvs, e);
	if (code == 0)
		code = netns_do(lb->netns_fd, set_sysctls, NULL, e);
	if (code == 0)
		code = netns_do(lb->netns_fd, open_counter, &lb->counter, e);
	return code < 0 ? code : set_timeouts(lb, e);
}

void
lb_ipvs_close(struct lb *lb)
{
	nl_close(lb->generic);
	if (lb->counter >= 0)
		close(lb->counter);
}

/* ---- keys ---------------------------------------------------------------- */

struct ipvs_service
lb_ipvs_service(const struct lb_key *k)
{
	if (lb_is_all(k))
		return (struct ipvs_service){ .mark = htonl(k->address) };
	return (struct ipvs_service){ .protocol = (uint8_t)k->protocol,
				      .port = k->port,
				      .address = k->address };
}

/* Returns false if the service has a form that we never create. */
static bool
key_of(const struct ipvs_service *s, struct lb_key *ret)
{
	if (s->mark) {
		*ret = (struct lb_key){ .address = ntohl(s->mark) };
		return true;
	}
	*ret = (struct lb_key){ s->address, s->port, s->protocol };
	return s->port != 0 &&
	       (s->protocol == IPPROTO_TCP || s->protocol == IPPROTO_UDP ||
		s->protocol == IPPROTO_SCTP);
}

struct key_bytes {
	uint8_t protocol, pad[3];
	uint32_t address;
	uint16_t port, pad2;
};

static struct nft_element
element_of(const struct lb_key *k, struct key_bytes *room)
{
	*room = (struct key_bytes){ .protocol = (uint8_t)k->protocol,
				    .address = htonl(k->address),
				    .port = htons(k->port) };
	if (lb_is_all(k))
		return (struct nft_element){ .key = &room->address,
					     .key_len = sizeof(room->address) };
	return (struct nft_element){ .key = room, .key_len = sizeof(*room) };
}

/* ---- the nftables table -------------------------------------------------- */

static void
write_hook(struct nft *n, const char *name, uint32_t hook)
{
	nft_chain(n, name,
		  &(struct nft_hook){ "filter", hook, PRIORITY_MANGLE });
	nft_chain_flush(n, name);
	nft_rule(n, name);
	nft_jump(n, "marks");
	nft_rule_end(n);
}

/* Writes the table, its sets and chains, whether or not parts of it exist. */
static void
write_frame(struct nft *n)
{
	nft_table_ensure(n);
	for (size_t i = 0; i < ARRAY_LEN(sets); i++)
		nft_set(n, &sets[i]);
	nft_chain(n, "marks", NULL);
	nft_chain_flush(n, "marks");
	nft_rule(n, "marks");
	nft_load_protocol(n, 0);
	nft_load_destination(n, 1);
	nft_load_port(n, 2);
	nft_in_set(n, "ports");
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, "marks");
	nft_load_destination(n, 0);
	nft_in_set(n, "vips");
	nft_set_mark(n);
	nft_rule_end(n);
	write_hook(n, "prerouting", NF_INET_PRE_ROUTING);
	write_hook(n, "output", NF_INET_LOCAL_OUT);
}

static bool
is_of(const struct reconcile_op *op, bool removal)
{
	return op->fact.key.kind == FACT_SERVICE &&
	       (op->verb == RECONCILE_REMOVE) == removal;
}

static void
write_elements(struct nft *n, struct reconcile_op **ops, size_t count, bool all,
	       bool removal, enum nft_change change)
{
	nft_elements(n, all ? "vips" : "ports", change);
	for (size_t i = 0; i < count; i++) {
		struct lb_backend b;
		struct key_bytes room;
		struct nft_element element;
		struct lb_key k;

		if (!is_of(ops[i], removal) || ops[i]->code < 0 ||
		    lb_from_fact(&ops[i]->fact, &k, &b) < 0 ||
		    lb_is_all(&k) != all)
			continue;
		element = element_of(&k, &room);
		nft_element(n, &element);
	}
	nft_elements_end(n);
}

/* Updates the sets for services that are removed (removal) or added. An element
 * is always added first, since removing a missing one fails. */
static void
write_marks(struct lb *lb, struct reconcile_op **ops, size_t count,
	    bool removal)
{
	owned(nft_freep) struct nft *n = NULL;
	size_t services = 0;
	struct err e;
	int code;

	for (size_t i = 0; i < count; i++)
		services += is_of(ops[i], removal) && ops[i]->code == 0;
	if (services == 0)
		return;
	n = nft_new(LB_TABLE,
		    NFT_BASE_BYTES + services * 2 * NFT_ELEMENT_BYTES);
	write_frame(n);
	for (int all = 0; all <= 1; all++) {
		write_elements(n, ops, count, all, removal, NFT_ADD);
		if (removal)
			write_elements(n, ops, count, all, removal, NFT_REMOVE);
	}
	code = lb_commit(lb, n, &e);
	for (size_t i = 0; code < 0 && i < count; i++)
		if (is_of(ops[i], removal) && ops[i]->code == 0)
			ops[i]->code = code;
}

/* ---- reading ------------------------------------------------------------- */

struct seen {
	struct lb_key key;
	bool foreign; /* not in the form that we create */
	struct ipvs_service service;
};

/* The state of a reading. */
struct reading {
	struct lb *lb;
	uint32_t vni;
	void (*each)(void *ctx, const struct fact *f);
	void *ctx;
	struct lb_key *marks; /* the elements of both sets */
	size_t mark_count, mark_cap;
	size_t prerouting, output, mark; /* numbers of rules in the chains */
	struct seen *services;
	size_t service_count, service_cap;
	/* backends of the current service, not created by us */
	struct ipvs_dest *foreign;
	size_t foreign_count, foreign_cap;
	const struct lb_key *key; /* of the current service */
};

static int
by_key(const void *a, const void *b)
{
	return lb_compare_keys(a, b);
}

static bool
got_mark(void *ctx, const struct nft_found *f)
{
	struct reading *r = ctx;
	struct key_bytes bytes = { 0 };

	if (r->mark_count == LB_READ_MAX)
		return false;
	if (f->key_len == sizeof(bytes.address))
		memcpy(&bytes.address, f->key, sizeof(bytes.address));
	else if (f->key_len == sizeof(bytes))
		memcpy(&bytes, f->key, sizeof(bytes));
	else
		return true;
	r->marks = mem_grow(r->marks, r->mark_count, &r->mark_cap,
			    sizeof(*r->marks));
	r->marks[r->mark_count++] =
		(struct lb_key){ .address = ntohl(bytes.address),
				 .port = ntohs(bytes.port),
				 .protocol = bytes.protocol };
	return true;
}

static bool
got_rule(void *ctx, const struct nft_found_rule *f)
{
	struct reading *r = ctx;

	r->prerouting += strcmp(f->chain, "prerouting") == 0;
	r->output += strcmp(f->chain, "output") == 0;
	r->mark += strcmp(f->chain, "marks") == 0;
	return true;
}

static int
read_marks(struct reading *r, struct err *e)
{
	struct nl *nl = r->lb->netfilter;

	for (size_t i = 0; i < ARRAY_LEN(sets); i++) {
		int code = nft_each_element(nl, LB_TABLE, sets[i].name,
					    got_mark, r, e);

		if (code < 0 && code != -ENOENT)
			return code;
	}
	if (r->mark_count > 1)
		qsort(r->marks, r->mark_count, sizeof(*r->marks), by_key);
	return nft_each_rule(nl, LB_TABLE, got_rule, r, e);
}

static bool
has_mark(const struct reading *r, const struct lb_key *k)
{
	return r->mark_count > 0 &&
	       bsearch(k, r->marks, r->mark_count, sizeof(*k), by_key) != NULL;
}

static bool
got_service(void *ctx, const struct ipvs_service *s, bool like_ours)
{
	struct reading *r = ctx;
	struct seen seen = { .service = *s };

	if (r->service_count == LB_READ_MAX)
		return false;
	seen.foreign = !key_of(s, &seen.key) || !like_ours;
	r->services = mem_grow(r->services, r->service_count, &r->service_cap,
			       sizeof(*r->services));
	r->services[r->service_count++] = seen;
	return true;
}

static bool
got_dest(void *ctx, const struct ipvs_dest *d, bool like_ours)
{
	struct reading *r = ctx;
	struct lb_backend b = {
		.address = d->address,
		.port = d->port,
		.weight = (uint16_t)min_u64(d->weight, UINT16_MAX),
	};
	struct fact f;

	if (like_ours && lb_is_all(r->key) == (d->port == 0)) {
		lb_to_fact(&f, r->vni, r->key, &b);
		r->each(r->ctx, &f);
		return true;
	}
	if (r->foreign_count == LB_READ_MAX)
		return false;
	r->foreign = mem_grow(r->foreign, r->foreign_count, &r->foreign_cap,
			      sizeof(*r->foreign));
	r->foreign[r->foreign_count++] = *d;
	return true;
}

/* No other program may configure IPVS in this namespace. */
static void
remove_foreign(const struct reading *r, const struct ipvs_service *s,
	       const struct ipvs_dest *d)
{
	const struct ipvs *v = &r->lb->ipvs;
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	struct err e;

	if (d)
		ipvs_dest_request(q, v, IPVS_DELETE, s, d);
	else
		ipvs_service_request(q, v, IPVS_DELETE, s);
	/* if it fails, the next reading tries again */
	(void)nl_ask(v->nl, q, &e);
}

static void
report_service(const struct reading *r, const struct lb_key *k, uint32_t flags)
{
	struct fact f;

	lb_to_fact(&f, r->vni, k, NULL);
	f.value.flags = flags;
	r->each(r->ctx, &f);
}

static int
read_service(struct reading *r, const struct seen *seen, bool whole,
	     struct err *e)
{
	uint32_t flags = seen->service.hashed ? FACT_HASHED : 0;
	int code;

	if (seen->foreign) {
		remove_foreign(r, &seen->service, NULL);
		return 0;
	}
	if (!whole || !has_mark(r, &seen->key))
		flags |= FACT_BROKEN;
	report_service(r, &seen->key, flags);
	r->key = &seen->key;
	r->foreign_count = 0;
	code = ipvs_each_dest(&r->lb->ipvs, &seen->service, got_dest, r, e);
	for (size_t i = 0; i < r->foreign_count; i++)
		remove_foreign(r, &seen->service, &r->foreign[i]);
	return code == -ESRCH ? 0 : code; /* removed in the meantime */
}

static int
by_seen_key(const void *a, const void *b)
{
	const struct seen *x = a, *y = b;

	return lb_compare_keys(&x->key, &y->key);
}

/* Reports set elements that have no IPVS service. */
static void
report_lone_marks(const struct reading *r)
{
	for (size_t i = 0; i < r->mark_count; i++) {
		const struct seen key = { .key = r->marks[i] };
		const struct seen *seen = NULL;

		if (r->service_count > 0)
			seen = bsearch(&key, r->services, r->service_count,
				       sizeof(key), by_seen_key);
		if (seen == NULL || seen->foreign)
			report_service(r, &r->marks[i], FACT_BROKEN);
	}
}

static int
read_all(struct reading *r, struct err *e)
{
	int code = read_marks(r, e);
	bool whole = r->prerouting == HOOK_RULES && r->output == HOOK_RULES &&
		     r->mark == MARK_RULES;

	if (code == 0)
		code = ipvs_each_service(&r->lb->ipvs, got_service, r, e);
	if (code < 0)
		return code;
	if (r->service_count > 1)
		qsort(r->services, r->service_count, sizeof(*r->services),
		      by_seen_key);
	for (size_t i = 0; i < r->service_count && code == 0; i++)
		code = read_service(r, &r->services[i], whole, e);
	if (code == 0)
		report_lone_marks(r);
	return code;
}

int
lb_ipvs_read(struct lb *lb, uint32_t vni,
	     void (*each)(void *ctx, const struct fact *f), void *ctx,
	     struct err *e)
{
	struct reading r = { .lb = lb, .vni = vni, .each = each, .ctx = ctx };
	int code;

	lb->services = ipvs_count(lb->counter);
	code = read_all(&r, e);
	mem_free(r.marks);
	mem_free(r.services);
	mem_free(r.foreign);
	return code;
}

/* ---- changes ------------------------------------------------------------- */

/* A subset of the operations, sent as one batch. */
struct round {
	struct reconcile_op **ops;
	size_t count;
};

static void
put_op(struct nl_request *q, const struct ipvs *v,
       const struct reconcile_op *op, enum ipvs_verb verb)
{
	struct lb_backend b;
	struct lb_key k;
	struct ipvs_service s;

	(void)lb_from_fact(&op->fact, &k, &b);
	s = lb_ipvs_service(&k);
	s.hashed = (op->fact.value.flags & FACT_HASHED) != 0;
	if (op->fact.key.kind == FACT_SERVICE)
		ipvs_service_request(q, v, verb, &s);
	else
		ipvs_dest_request(q, v, verb, &s,
				  &(struct ipvs_dest){ .address = b.address,
						       .port = b.port,
						       .weight = b.weight });
}

/* A broken service may be missing its IPVS service, so a change adds it
 * first. */
static enum ipvs_verb
first_verb(const struct reconcile_op *op)
{
	if (op->verb == RECONCILE_REMOVE)
		return IPVS_DELETE;
	if (op->verb == RECONCILE_CHANGE && op->fact.key.kind == FACT_BACKEND)
		return IPVS_SET;
	return IPVS_ADD;
}

static void
note_failure(void *ctx, size_t index, int code)
{
	const struct round *r = ctx;

	r->ops[index]->code = code;
}

static void
send_round(struct lb *lb, struct round *r,
	   enum ipvs_verb (*verb)(const struct reconcile_op *op))
{
	owned(nl_batch_freep) struct nl_batch *b = nl_batch_new(lb->generic);
	struct err e;
	int code;

	for (size_t i = 0; i < r->count; i++) {
		put_op(nl_batch_next(b), &lb->ipvs, r->ops[i], verb(r->ops[i]));
		r->ops[i]->code = 0;
	}
	code = nl_batch_send(b, note_failure, r, &e);
	for (size_t i = 0; code < 0 && i < r->count; i++)
		if (r->ops[i]->code == 0)
			r->ops[i]->code = code;
}

/* -ESRCH: no such service. -ENOENT: no such backend. */
static bool
is_as_wanted(const struct reconcile_op *op)
{
	return op->verb == RECONCILE_REMOVE &&
	       (op->code == -ENOENT || op->code == -ESRCH);
}

/* Sets an object that could not be added because it exists, and adds one that
 * could not be set because it is missing. */
static enum ipvs_verb
second_verb(const struct reconcile_op *op)
{
	return op->code == -EEXIST ? IPVS_SET : IPVS_ADD;
}

static bool
is_for_another_round(const struct reconcile_op *op)
{
	return op->verb != RECONCILE_REMOVE &&
	       (op->code == -EEXIST || op->code == -ENOENT);
}

static void
apply_some(struct lb *lb, struct reconcile_op **ops, size_t count)
{
	struct round all = { ops, count };
	struct round again = { mem_new_array(count, sizeof(*ops)), 0 };

	send_round(lb, &all, first_verb);
	for (size_t i = 0; i < count; i++) {
		if (is_as_wanted(ops[i]))
			ops[i]->code = 0;
		else if (is_for_another_round(ops[i]))
			again.ops[again.count++] = ops[i];
	}
	if (again.count > 0)
		send_round(lb, &again, second_verb);
	for (size_t i = 0; i < count; i++)
		if (ops[i]->code == -ESRCH)
			/* the backend's service does not exist */
			ops[i]->code = -ENOENT;
	mem_free(again.ops);
}

void
lb_ipvs_apply(struct lb *lb, struct reconcile_op **ops, size_t count)
{
	write_marks(lb, ops, count, true);
	for (size_t i = 0; i < count; i += BATCH_MAX)
		apply_some(lb, ops + i, min_u64(BATCH_MAX, count - i));
	lb_ipvs_begin(lb, ops, count);
	write_marks(lb, ops, count, false);
}

/* ---- removing ------------------------------------------------------------ */

/*
 * Counting the services first avoids loading the IPVS module on hosts that do
 * not use it. The nftables table stays: the other load balancer replaces it, as
 * its own table has the same name.
 */
int
lb_ipvs_clear(struct lb *lb, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct ipvs ipvs;
	uint32_t count;
	int fd, code = netns_do(lb->netns_fd, open_counter, &fd, e);

	if (code < 0)
		return code;
	count = ipvs_count(fd);
	close(fd);
	if (count == 0)
		return 0;
	code = nl_open_in(lb->netns_fd, NETLINK_GENERIC, &nl, e);
	if (code == 0)
		code = ipvs_open(nl, &ipvs, e);
	if (code == 0)
		code = ipvs_flush(&ipvs, e);
	return code < 0 ? code : 1;
}
