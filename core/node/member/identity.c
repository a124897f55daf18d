/* identity.c - the stored rows, the manager's port, and this node's state in
 * the tables or a session; see identity.h. Renewal is in identity_renew.c. */
#include "core/node/member/identity.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/manager/ca.h"
#include "core/node/member/identity_impl.h"
#include "core/node/member/member.h"

#define LISTEN_AGAIN_MS 1000
#define LOCK_AGAIN_MS 5000
/* Delay that combines several changes into one report. */
#define DESCRIBE_MS 250

/* clang-format off */

#define THIS struct certificate
TYPE(certificate, "Certificate",
	BYTES(key, "Key", 1, 0),
	STRING(chain, "Chain", 2, 0),
	STRING(roots, "Roots", 3, 0),
	BOOL(manager, "Manager", 4, 0),
	TIME(not_before, "NotBefore", 5, 0),
	TIME(not_after, "NotAfter", 6, 0),
	BYTES(issuer_subject, "IssuerSubject", 7, 0),
	BYTES(issuer_public_key, "IssuerPublicKey", 8, 0));
#undef THIS

#define THIS struct addresses
TYPE(addresses, "Addresses",
	STRING(listen, "Listen", 1, 0),
	STRING(advertise, "Advertise", 2, 0),
	STRING(data_path, "DataPath", 3, 0));
#undef THIS

#define THIS struct peer_addr
LOCAL_TYPE(peer_addr, "Manager",
	STRING(node_id, "NodeID", 1, 0),
	STRING(addr, "Addr", 2, 0));
#undef THIS

#define THIS struct known_managers
TYPE(known_managers, "Managers",
	LIST(v, "Managers", 1, 0, peer_addr));
#undef THIS

/* clang-format on */

static void keep_managers(struct node *n, const struct peer_addr *v,
			  uint32_t count);
static void load_lock(struct node *n, const struct stored *s);

/* ---- stored identity ---------------------------------------------------- */

static struct identity *
identity_of(struct node *n)
{
	struct identity *i = n->identity;

	if (i != NULL)
		return i;
	i = mem_new(sizeof(*i));
	arena_init(&i->arena);
	arena_init(&i->reported_arena);
	arena_init(&i->addresses_arena);
	arena_init(&i->managers_arena);
	arena_init(&i->renew_arena);
	i->listen_at_ms = i->describe_ms = UINT64_MAX;
	i->renew_at_ns = INT64_MAX;
	n->identity = i;
	return i;
}

/*
 * Keeps the previous certificate as the one reported to managers until the new
 * one is on disk. Managers end a rotation of the root once all nodes report the
 * new one. A node that then lost its new certificate in a crash would be locked
 * out permanently.
 */
static void
keep_reported(struct node *n, struct arena *old, const struct certificate *was)
{
	struct identity *i = n->identity;

	if (was->chain == NULL || i->reported_seq != 0) {
		arena_wipe(old); /* never reported */
	} else {
		i->reported = *was;
		i->reported_arena = *old;
	}
	if (was->chain != NULL)
		i->reported_seq = n->disk.seq;
}

static void
set_certificate(struct node *n, const struct certificate *c)
{
	struct identity *i = identity_of(n);
	struct certificate was = i->certificate;
	struct arena old = i->arena;

	arena_init(&i->arena);
	model_copy(&certificate_type, c, &i->arena, &i->certificate);
	keep_reported(n, &old, &was);
	renew_plan(n);
	identity_describe(n);
}

static void
check_disk(struct node *n)
{
	struct identity *i = n->identity;

	if (i->reported_seq == 0 || n->disk.durable_seq < i->reported_seq)
		return;
	i->reported_seq = 0;
	identity_describe(n);
	arena_wipe(&i->reported_arena);
}

void
identity_set_addresses(struct node *n, const struct addresses *a)
{
	struct identity *i = identity_of(n);
	struct arena old = i->addresses_arena;

	arena_init(&i->addresses_arena);
	model_copy(&addresses_type, a, &i->addresses_arena, &i->addresses);
	arena_fini(&old);
}

void
identity_set(struct node *n, const struct certificate *c,
	     const struct addresses *a)
{
	set_certificate(n, c);
	if (a != NULL)
		identity_set_addresses(n, a);
	identity_address(n);
}

static void
use(struct node *n, bool kept)
{
	const struct certificate *c = &n->identity->certificate;

	n->identity->used = true;
	trust_announce(n, &(struct trust_order){ .verb = TRUST_USE,
						 .key = c->key,
						 .own_chain = c->chain,
						 .roots = c->roots,
						 .kept = kept });
}

void
identity_use(struct node *n)
{
	use(n, false);
}

static void
store_row(struct node *n, const char *row, const struct type *t,
	  const void *record)
{
	struct buf packed = { 0 };

	model_pack(t, record, &packed);
	disk_identity(n, row, packed.p, packed.len);
	mem_wipe(packed.p, packed.len);
	buf_fini(&packed);
}

void
identity_store(struct node *n)
{
	const struct identity *i = n->identity;

	disk_identity(n, ROW_NODE, n->node_id, strlen(n->node_id));
	disk_identity(n, ROW_CLUSTER, n->cluster_id, strlen(n->cluster_id));
	store_row(n, ROW_CERTIFICATE, &certificate_type, &i->certificate);
	store_row(n, ROW_ADDRESSES, &addresses_type, &i->addresses);
	store_row(n, ROW_MANAGERS, &known_managers_type, &i->managers);
}

static int
load_row(const struct stored *s, const char *key, const struct type *t,
	 struct arena *a, void *ret, struct err *e)
{
	for (size_t i = 0; i < s->row_count; i++) {
		const struct batch_row *row = &s->rows[i];

		if (row->table == TABLE_IDENTITY && strcmp(row->key, key) == 0)
			return model_unpack(t, row->value, row->len, a, ret, e);
	}
	return err_set(e, -EINVAL, "this node's %s is missing", key);
}

static bool
is_whole(const struct certificate *c)
{
	return c->key.len > 0 && !str_empty(c->chain) && !str_empty(c->roots);
}

int
identity_load(struct node *n, const struct stored *stored, struct err *e)
{
	struct known_managers managers = { 0 };
	struct addresses addresses = { 0 };
	struct certificate c = { 0 };
	struct arena a;
	int r;

	arena_init(&a);
	r = load_row(stored, ROW_CERTIFICATE, &certificate_type, &a, &c, e);
	if (r == 0 && !is_whole(&c))
		r = err_set(e, -EINVAL,
			    "this node's certificate is incomplete");
	if (r == 0)
		r = load_row(stored, ROW_ADDRESSES, &addresses_type, &a,
			     &addresses, e);
	if (r == 0)
		r = load_row(stored, ROW_MANAGERS, &known_managers_type, &a,
			     &managers, e);
	if (r == 0) {
		identity_set(n, &c, &addresses);
		keep_managers(n, managers.v.v, managers.v.count);
		load_lock(n, stored);
		n->identity->listening = c.manager;
		n->identity->listen_at_ms = 0;
	}
	arena_wipe(&a);
	return r;
}

void
identity_free(struct node *n)
{
	struct identity *i = n->identity;

	if (i == NULL)
		return;
	renew_stop(n);
	trust_forget(n, i->lock_order);
	arena_wipe(&i->arena);
	arena_wipe(&i->reported_arena);
	arena_fini(&i->addresses_arena);
	arena_fini(&i->managers_arena);
	mem_wipe(i, sizeof(*i));
	mem_free(i);
	n->identity = NULL;
}

void
identity_forget(struct node *n)
{
	peers_close_all(n);
	identity_listen_stop(n);
	identity_free(n);
	n->raft_id = n->session_link = 0;
	n->member.removed = false;
	n->node_id[0] = n->cluster_id[0] = n->reach.manager_addr[0] = '\0';
	n->force.count = 0;
	n->reach.data_addr[0] = '\0';
	identity_describe(n);
	trust_announce(n, &(struct trust_order){ .verb = TRUST_FORGET });
}

const struct certificate *
identity_certificate(const struct node *n)
{
	return n->identity != NULL ? &n->identity->certificate : NULL;
}

bool
identity_is_expired(const struct node *n)
{
	const struct certificate *c = identity_certificate(n);

	/* New certificates are backdated by an hour. So a certificate that is
	 * not valid yet was made with a wrong clock, perhaps by this node. */
	return c != NULL && (c->not_after <= n->now.wall_ns ||
			     c->not_before > n->now.wall_ns);
}

void
identity_describe(struct node *n)
{
	const struct certificate *c = identity_certificate(n);
	struct tls_info *tls = &n->host.description.tls;

	if (c != NULL && n->identity->reported_seq != 0)
		c = &n->identity->reported;
	*tls = (struct tls_info){ 0 };
	if (c != NULL) {
		tls->trust_root = c->roots;
		tls->issuer_subject = c->issuer_subject;
		tls->issuer_public_key = c->issuer_public_key;
		/* If there is no session yet, its start reports this. */
		if (n->session != NULL)
			n->identity->describe_ms = n->now.mono_ms + DESCRIBE_MS;
	}
}

/* ---- known managers ----------------------------------------------------- */

const struct known_managers *
identity_managers(const struct node *n)
{
	static const struct known_managers none = { 0 };

	return n->identity != NULL ? &n->identity->managers : &none;
}

static void
keep_managers(struct node *n, const struct peer_addr *v, uint32_t count)
{
	struct identity *i = identity_of(n);
	struct arena old = i->managers_arena;
	struct known_managers from = { { (struct peer_addr *)v, count } };

	arena_init(&i->managers_arena);
	model_copy(&known_managers_type, &from, &i->managers_arena,
		   &i->managers);
	arena_fini(&old);
}

void
identity_take_managers(struct node *n, const struct peer_addr *v,
		       uint32_t count)
{
	struct known_managers from = { { (struct peer_addr *)v, count } };

	if (n->identity == NULL || count == 0 ||
	    model_equal(&known_managers_type, &from, &n->identity->managers))
		return;
	keep_managers(n, v, count);
	store_row(n, ROW_MANAGERS, &known_managers_type,
		  &n->identity->managers);
}

void
identity_take_managers_from(struct node *n, const struct peer_link *l,
			    const struct peer_addr *advertised, uint32_t count)
{
	struct peer_addr *v =
		arena_array(&n->step.arena, count + 1, sizeof(*v));
	bool found = l == NULL || l->addr == NULL;

	for (uint32_t i = 0; i < count; i++) {
		v[i] = advertised[i];
		if (l == NULL || l->addr == NULL ||
		    !str_eq(v[i].node_id, l->peer.node_id))
			continue;
		v[i].addr = l->addr;
		found = true;
	}
	if (!found)
		v[count++] = (struct peer_addr){ l->peer.node_id, l->addr };
	identity_take_managers(n, v, count);
}

/* ---- the manager's port ------------------------------------------------- */

/* Resolves the configured addresses. If an interface does not exist, its last
 * address is kept until it returns. */
void
identity_address(struct node *n)
{
	const struct addresses *a = &n->identity->addresses;
	struct identity *i = n->identity;
	struct addr at = { 0 };
	char data[IP_TEXT_MAX];
	struct err e;

	i->addr_trouble.msg[0] = '\0';
	if (addr_choose(a->listen, a->advertise, &n->host.addrs,
			n->host.default_addr, &at, &e) < 0) {
		i->addr_trouble = e;
		return;
	}
	if (addr_data_path(a->data_path, &n->host.addrs, data, &e) == 0)
		snprintf(n->reach.data_addr, sizeof(n->reach.data_addr), "%s",
			 data);
	else
		i->addr_trouble = e;
	if (i->listening && !str_eq(i->addr.listen, at.listen))
		i->listen_at_ms = n->now.mono_ms;
	i->addr = at;
	snprintf(n->reach.manager_addr, sizeof(n->reach.manager_addr), "%s",
		 at.announced);
	n->changes.dirty = true;
}

void
identity_listen(struct node *n)
{
	struct link_order o = { .verb = LINK_LISTEN };
	struct identity *i = n->identity;

	i->listen_at_ms = UINT64_MAX;
	if (i->addr.listen[0] == '\0') {
		i->listen_at_ms = n->now.mono_ms + LISTEN_AGAIN_MS;
		return;
	}
	o.addr = arena_strdup(&n->step.arena, i->addr.listen);
	effect_add(n, EFFECT_LINK)->link_order =
		arena_dup(&n->step.arena, &o, sizeof(o));
	i->listening = true;
}

void
identity_listen_stop(struct node *n)
{
	struct link_order o = { .verb = LINK_LISTEN };

	if (n->identity == NULL || !n->identity->listening)
		return;
	n->identity->listening = false;
	n->identity->listen_at_ms = UINT64_MAX;
	n->identity->listen_trouble.msg[0] = '\0';
	effect_add(n, EFFECT_LINK)->link_order =
		arena_dup(&n->step.arena, &o, sizeof(o));
}

void
identity_listens(struct node *n, const struct link_report *r)
{
	struct identity *i = n->identity;

	if (i == NULL || !i->listening)
		return;
	i->listen_trouble.msg[0] = '\0';
	if (r->event == LINK_LISTENS)
		return;
	(void)err_set(&i->listen_trouble, -EIO, "%s",
		      str_or(r->err, "the manager's port cannot be opened"));
	i->listen_at_ms = n->now.mono_ms + LISTEN_AGAIN_MS;
	join_listen_failed(n, i->listen_trouble.msg);
}

const char *
identity_trouble(const struct node *n)
{
	const struct identity *i = n->identity;

	if (n->member.removed)
		return str_or(n->claim.trouble, IDENTITY_REMOVED);
	if (i == NULL)
		return NULL;
	return str_or(str_or(i->addr_trouble.msg, i->listen_trouble.msg),
		      str_or(i->lock_trouble.msg,
			     str_or(n->reach.port_trouble, NULL)));
}

void
identity_port(struct node *n, const char *trouble)
{
	snprintf(n->reach.port_trouble, sizeof(n->reach.port_trouble), "%s",
		 str_or(trouble, ""));
}

const char *
identity_host(const struct node *n)
{
	if (n->identity == NULL)
		return "";
	/* The user chose no address, so the one that other nodes see is more
	 * reliable. */
	if (n->identity->addr.announced[0] == ':' &&
	    n->reach.seen_ip[0] != '\0')
		return n->reach.seen_ip;
	return n->identity->addr.host;
}

int
identity_move(struct node *n, const struct addresses *given, struct err *e)
{
	const struct host_addrs *have = &n->host.addrs;
	struct addresses to = n->identity->addresses;
	char data[IP_TEXT_MAX];
	struct addr at;

	/* Clients always send one to listen on, if only the default. */
	if (addr_is_foreign(to.listen, have))
		to.listen = given->listen;
	if (!str_empty(given->data_path) || addr_is_foreign(to.data_path, have))
		to.data_path = given->data_path;
	if (str_empty(given->advertise) && addr_is_foreign(to.advertise, have))
		return err_set(e, -EINVAL,
			       "this manager advertises %s, which is not an "
			       "address of this host: repeat the command with "
			       "--advertise-addr and the address at which "
			       "other hosts reach this one",
			       to.advertise);
	to.advertise = str_or(given->advertise, to.advertise);
	if (addr_choose(to.listen, to.advertise, have, n->host.default_addr,
			&at, e) < 0 ||
	    addr_data_path(to.data_path, have, data, e) < 0)
		return -EINVAL;
	identity_set_addresses(n, &to);
	identity_address(n);
	identity_store(n);
	describe_addresses(n);
	return 0;
}

/* Returns "" if it is not known. */
static const char *
own_manager_addr(const struct node *n, struct arena *a)
{
	const char *addr =
		roles_addr(n->reach.manager_addr, identity_host(n), a);

	return str_empty(addr) || addr[0] == ':' ? "" : addr;
}

bool
identity_has_moved(const struct node *n, const struct node_object *self)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *addr = own_manager_addr(n, &a);

	return *addr != '\0' && !str_eq(addr, self->manager_addr);
}

/* Updates the leader's own address in the tables. The addresses of other
 * managers are updated by the nodes that they connect to (roles_seen()). */
void
identity_self_tx(struct node *n, struct tx *tx)
{
	const struct node_object *o =
		state_get(n->state, OBJECT_NODE, n->node_id);
	const char *host = identity_host(n), *addr;
	struct node_object *to;
	struct arena a;

	if (o == NULL || n->identity == NULL || o->raft_id != n->raft_id)
		return;
	arena_init(&a);
	addr = own_manager_addr(n, &a);
	if (*addr != '\0' &&
	    (!str_eq(addr, o->manager_addr) || !str_eq(host, o->status.addr))) {
		to = object_clone(o);
		to->manager_addr = arena_strdup(object_arena(to), addr);
		to->status.addr = arena_strdup(object_arena(to), host);
		tx_put(tx, to, o->head.version.index);
	}
	arena_fini(&a);
}

/* ---- instructions from the managers ------------------------------------- */

static void
take_roots(struct node *n, const char *roots)
{
	struct certificate c = n->identity->certificate;

	if (str_empty(roots) || str_eq(roots, c.roots))
		return;
	c.roots = roots;
	set_certificate(n, &c);
	store_row(n, ROW_CERTIFICATE, &certificate_type,
		  &n->identity->certificate);
	identity_use(n);
}

static void
take_settings(struct node *n, const char *roots, bool manager, uint64_t renew)
{
	struct identity *i = n->identity;

	take_roots(n, roots);
	if (manager != i->certificate.manager)
		renew_now(n);
	if (renew > i->renew_seen && i->renew_known)
		renew_now(n);
	i->renew_seen = renew;
	i->renew_known = true;
}

void
identity_settings(struct node *n, const struct settings_body *s)
{
	if (n->identity == NULL || n->phase != NODE_WORKER)
		return;
	if (s->managers.count > 0)
		identity_take_managers_from(n, peers_find(n, n->session_link),
					    s->managers.v, s->managers.count);
	take_settings(n, s->roots, s->manager, s->renew);
}

void
identity_renew(struct node *n)
{
	if (n->identity != NULL)
		renew_now(n);
}

/* A manager reads its own tables, but not before it is a member, because they
 * are out of date until then. */
static void
check_tables(struct node *n)
{
	const struct cluster *c = state_cluster(n->state);
	const struct node_object *o =
		state_get(n->state, OBJECT_NODE, n->node_id);
	struct identity *i = n->identity;
	struct arena a;

	if (c == NULL || o == NULL || n->member.joining)
		return;
	if (i->seen_cluster == c->head.version.index &&
	    i->seen_node == o->head.version.index)
		return;
	i->seen_cluster = c->head.version.index;
	i->seen_node = o->head.version.index;
	arena_init(&a);
	take_settings(n, ca_roots(c, &a), o->role == ROLE_MANAGER, o->renew);
	arena_fini(&a);
}

/* Stores the managers' addresses in case this node becomes a worker. Not done
 * without a leader: the tables may be out of date, and the user may have given
 * newer addresses. */
static void
check_managers(struct node *n)
{
	size_t count = state_count(n->state, OBJECT_NODE);
	struct peer_addr *v;
	uint32_t found = 0;
	struct arena a;

	if (n->member.joining || consensus_leader(n) == NULL ||
	    n->identity->seen_nodes == n->disk.applied)
		return;
	n->identity->seen_nodes = n->disk.applied;
	arena_init(&a);
	v = arena_array(&a, count, sizeof(*v));
	for (size_t k = 0; k < count; k++) {
		const struct node_object *o =
			state_at(n->state, OBJECT_NODE, k);

		if (o->raft_id != 0 && !str_empty(o->manager_addr))
			v[found++] = (struct peer_addr){ o->head.id,
							 o->manager_addr };
	}
	identity_take_managers(n, v, found);
	arena_fini(&a);
}

/* ---- autolock ----------------------------------------------------------- */

static void
load_lock(struct node *n, const struct stored *s)
{
	struct identity *i = n->identity;

	for (size_t k = 0; k < s->row_count; k++) {
		const struct batch_row *row = &s->rows[k];

		if (row->table != TABLE_IDENTITY ||
		    strcmp(row->key, ROW_LOCK) != 0 ||
		    row->len != sizeof(i->lock))
			continue;
		memcpy(i->lock, row->value, sizeof(i->lock));
		i->locked = true;
	}
}

static void
on_locked(struct node *n, void *ctx, const struct trust_report *r)
{
	struct identity *i = n->identity;
	bool was_locked = i->locked;

	(void)ctx;
	i->lock_order = 0;
	i->lock_trouble.msg[0] = '\0';
	if (r->err != NULL) {
		(void)err_set(&i->lock_trouble, -EIO, "%s", r->err);
		i->lock_at_ms = n->now.mono_ms + LOCK_AGAIN_MS;
		return;
	}
	i->locked = i->lock_next_len > 0;
	memcpy(i->lock, i->lock_next, sizeof(i->lock));
	if (i->locked)
		disk_identity(n, ROW_LOCK, i->lock, sizeof(i->lock));
	else
		batch_row_delete(disk_batch(n), TABLE_IDENTITY, ROW_LOCK);
	if (i->locked && !was_locked)
		renew_now(n); /* its key was readable on disk until now */
}

/* Encrypts this manager's store with the cluster's unlock key. */
static void
keep_lock(struct node *n, struct bytes key)
{
	struct identity *i = n->identity;
	bool same = i->locked == (key.len > 0) &&
		    (!i->locked || memcmp(i->lock, key.p, key.len) == 0);

	if (same)
		i->lock_trouble.msg[0] = '\0';
	if (same || i->lock_order != 0 || n->now.mono_ms < i->lock_at_ms ||
	    key.len > sizeof(i->lock_next))
		return;
	mem_wipe(i->lock_next, sizeof(i->lock_next));
	if (key.len > 0)
		memcpy(i->lock_next, key.p, key.len);
	i->lock_next_len = key.len;
	i->lock_order = trust_ask(
		n, &(struct trust_order){ .verb = TRUST_LOCK, .secret = key },
		on_locked, NULL);
}

static void
check_lock(struct node *n)
{
	const struct cluster *c =
		n->state != NULL ? state_cluster(n->state) : NULL;

	if (n->phase == NODE_WORKER)
		/* A worker's store holds no secrets. */
		keep_lock(n, (struct bytes){ 0 });
	else if (c != NULL && !n->member.joining)
		keep_lock(n, c->unlock_key);
}

/* ---- timers ------------------------------------------------------------- */

/* After the clock was set, the certificate may be valid again. Peers that
 * judged it expired must check it again, so the links to them are closed. */
static void
check_clock(struct node *n)
{
	bool is_over = identity_is_expired(n);

	if (n->identity->was_expired && !is_over)
		peers_close_expired(n);
	n->identity->was_expired = is_over;
}

void
identity_tick(struct node *n)
{
	struct identity *i = n->identity;

	if (i == NULL)
		return;
	if (!i->used)
		use(n, true);
	if (n->phase != NODE_MANAGER && n->phase != NODE_WORKER)
		return;
	if (n->phase == NODE_MANAGER && n->state != NULL) {
		check_tables(n);
		check_managers(n);
	}
	check_clock(n);
	check_lock(n);
	check_disk(n);
	if (i->describe_ms <= n->now.mono_ms) {
		i->describe_ms = UINT64_MAX;
		session_describe(n);
	}
	if (n->identity->listen_at_ms <= n->now.mono_ms && i->listening) {
		identity_address(n);
		identity_listen(n);
	}
	renew_tick(n);
}

uint64_t
identity_deadline(const struct node *n)
{
	const struct identity *i = n->identity;
	uint64_t at;

	if (i == NULL || (n->phase != NODE_MANAGER && n->phase != NODE_WORKER))
		return UINT64_MAX;
	at = min_u64(renew_deadline(n), i->describe_ms);
	if (i->listening)
		at = min_u64(at, i->listen_at_ms);
	if (i->lock_order == 0 && i->lock_at_ms > n->now.mono_ms)
		at = min_u64(at, i->lock_at_ms);
	return at;
}
