/*
 * enrol.c - certificates for other nodes, on the leader. A joining node
 * gets one by its token, a known node by the role that the tables give it. Only
 * the public key of a signing request is used; names and roles in it are
 * ignored. A node that leaves is marked as down.
 */
#include <errno.h>
#include <string.h>

#include "core/api/receipt.h"
#include "core/base/ip.h"
#include "core/base/mem.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/type.h"
#include "core/manager/ca.h"
#include "core/manager/grants.h"
#include "core/manager/traffic.h"
#include "core/manager/upgrade.h"
#include "core/model/reason/reason.h"
#include "core/node/encryption.h"
#include "core/node/member/member.h"

#define ENROLMENTS_MAX 256 /* enrolments to be signed or stored */
#define CSR_MAX 4096
#define WORD_MAX 255 /* a host's name or version */

#define TOO_MANY                                                               \
	TEXT_OF(WRONG_TOKENS_MAX)                                              \
	" wrong join tokens came from this address: try again "                \
	"in " TEXT_OF(WRONG_TOKENS_S) " s"
#define GONE "the node is no longer in the cluster"
#define BAD_TOKEN                                                              \
	"A valid join token is necessary to join this cluster: this one is "   \
	"mistyped, or was rotated; \"docker swarm join-token\" on a manager "  \
	"shows the current one"

/* A certificate in preparation. */
struct enrolment {
	struct list link;
	struct arena arena;
	struct sender from;
	uint64_t call;
	bool is_new; /* a joining node; false: a renewal */
	/* New node: for the receipt, whose body is node_id. */
	struct request asked;
	char node_id[ID_LEN + 1];
	const char *hostname, *version, *data_addr;
	const char *grant; /* the hash of its limited token, or NULL */
	int role, availability;
	bool witness;
	uint64_t order;
	struct enrolled_body answer;
};

static void
enrolment_free(struct node *n, struct enrolment *x)
{
	list_remove(&x->link);
	n->enrol.count--;
	trust_forget(n, x->order);
	arena_fini(&x->arena);
	mem_free(x);
}

static void
refuse(struct node *n, struct enrolment *x, int code, const char *why)
{
	rpc_done(n, &x->from, x->call, code, why);
	enrolment_free(n, x);
}

/* ---- answer ------------------------------------------------------------- */

static void
list_managers(const struct node *n, struct enrolled_body *b, struct arena *a)
{
	size_t count = state_count(n->state, OBJECT_NODE);

	b->managers.v = arena_array(a, count, sizeof(*b->managers.v));
	for (size_t i = 0; i < count; i++) {
		const struct node_object *o =
			state_at(n->state, OBJECT_NODE, i);

		if (o->raft_id != 0 && !str_empty(o->manager_addr))
			b->managers.v[b->managers.count++] =
				(struct peer_addr){ o->head.id,
						    o->manager_addr };
	}
}

/* A node at the same address is this host before its reinstallation, which
 * replace.c removes. */
static const char *
find_namesake(const struct node *n, const struct enrolment *x)
{
	state_each (struct node_object, o, n->state, OBJECT_NODE)
		if (!str_eq(o->head.id, x->node_id) &&
		    !str_empty(x->hostname) &&
		    str_eq(o->description.hostname, x->hostname) &&
		    !str_eq(o->status.addr, x->from.ip))
			return o->head.id;
	return NULL;
}

static void
on_stored(struct node *n, void *ctx, int result, const char *why)
{
	struct enrolment *x = ctx;
	struct enrolled_body *b = &x->answer;

	if (result < 0) {
		refuse(n, x, -EAGAIN, why);
		return;
	}
	b->node_id = x->node_id;
	b->cluster_id = n->cluster_id;
	b->manager = x->role == ROLE_MANAGER;
	b->roots = ca_roots(state_cluster(n->state), &x->arena);
	list_managers(n, b, &x->arena);
	b->namesake = x->is_new ? find_namesake(n, x) : NULL;
	rpc_send(n, &x->from.route,
		 &(struct message){ .kind = MESSAGE_ENROLLED,
				    .call = x->call,
				    .enrolled = b });
	enrolment_free(n, x);
}

/* ---- storing ------------------------------------------------------------ */

static bool
put_renewed(struct node *n, const struct enrolment *x, struct tx *tx)
{
	const struct node_object *o =
		state_get(n->state, OBJECT_NODE, x->node_id);
	struct node_object *to;

	/* The node was removed or its role changed while the certificate was
	 * signed. */
	if (o == NULL || o->role != x->role)
		return false;
	to = object_clone(o);
	/* An earlier certificate may expire later, if the validity was longer
	 * then. */
	if (to->cert_expiry < x->answer.not_after)
		to->cert_expiry = x->answer.not_after;
	tx_put(tx, to, o->head.version.index);
	return true;
}

/* Adds the node with a receipt, so that a retry after a lost answer gets the
 * same node. */
static void
put_new(const struct enrolment *x, struct tx *tx)
{
	ca_put_node(tx, &(struct ca_newcomer){ .node_id = x->node_id,
					       .hostname = x->hostname,
					       .version = x->version,
					       .addr = x->from.ip,
					       .data_addr = x->data_addr,
					       .role = x->role,
					       .availability = x->availability,
					       .witness = x->witness,
					       .cert_expiry =
						       x->answer.not_after });
	receipt_put(tx, &x->asked, 201, x->node_id, ID_LEN);
}

static void
store(struct node *n, struct enrolment *x)
{
	struct proposal *p = proposal_new(PROPOSAL_CALL);
	struct tx tx = { .wall_ns = n->now.wall_ns };
	struct err e;

	p->done = on_stored;
	p->ctx = x;
	if (x->grant != NULL &&
	    !grants_use(state_cluster(n->state), x->grant, &tx))
		(void)err_set(&e, -EAGAIN, "the join token has just expired");
	else if (x->is_new)
		put_new(x, &tx);
	else if (!put_renewed(n, x, &tx))
		(void)err_set(
			&e, -EAGAIN,
			"the node was changed or removed in the meantime");
	traffic_protect(n->state, &tx);
	if (tx.count == 0 || change_propose(n, &tx, p, &e) < 0) {
		proposal_free(n, p);
		refuse(n, x, -EAGAIN, e.msg);
	}
	tx_fini(&tx);
}

/* ---- signing ------------------------------------------------------------ */

static void
on_signed(struct node *n, void *ctx, const struct trust_report *r)
{
	struct enrolment *x = ctx;
	struct enrolled_body *b = &x->answer;

	x->order = 0;
	if (r->err != NULL) {
		refuse(n, x, -EINVAL, r->err);
		return;
	}
	b->chain = arena_strdup(&x->arena, r->cert);
	b->not_before = r->not_before;
	b->not_after = r->not_after;
	b->issuer_subject = bytes_copy(&x->arena, &r->issuer_subject);
	b->issuer_public_key = bytes_copy(&x->arena, &r->issuer_public_key);
	if (n->controllers == NULL)
		refuse(n, x, -EAGAIN, "this manager is no longer the leader");
	else
		store(n, x);
}

static struct enrolment *
enrolment_new(struct node *n, const struct sender *from, uint64_t call)
{
	struct enrolment *x = mem_new(sizeof(*x));

	arena_init(&x->arena);
	x->from = *from;
	x->call = call;
	list_append(&n->enrol.list, &x->link);
	n->enrol.count++;
	return x;
}

static void
sign(struct node *n, struct enrolment *x, struct bytes csr)
{
	const struct cluster *c = state_cluster(n->state);
	struct ca_signer s = ca_signer(c);

	x->order = trust_ask(
		n,
		&(struct trust_order){ .verb = TRUST_SIGN,
				       .key = s.key,
				       .cert = s.cert,
				       .chain = s.chain,
				       .config = s.config,
				       .csr = csr,
				       .node_id = x->node_id,
				       .cluster_id = n->cluster_id,
				       .manager = x->role == ROLE_MANAGER,
				       .expiry_ns = ca_expiry_ns(c) },
		on_signed, x);
}

/* ---- requests ----------------------------------------------------------- */

/* Returns true if the cluster has room for another manager. A node that
 * replaces a manager that is down reuses its place. */
static bool
has_room(const struct node *n, const struct sender *from,
	 const struct enroll_body *b, int role, struct err *e)
{
	size_t coming = 0;

	list_each_of (struct enrolment, x, &n->enrol.list)
		coming += x->is_new && x->role == ROLE_MANAGER;
	return role != ROLE_MANAGER ||
	       replace_is_manager(n, b->hostname, from->ip) ||
	       control_manager_room(n->state, coming, e) == 0;
}

/* Returns true if the request can be processed. Otherwise it has been
 * answered. */
static bool
is_acceptable(struct node *n, const struct sender *from,
	      const struct message *m)
{
	size_t len = m->enroll->csr.len;

	if (m->call == 0)
		return false;
	if (len == 0 || len > CSR_MAX ||
	    (m->kind == MESSAGE_ENROLL &&
	     !request_key_valid(str_or(m->enroll->key, ""))))
		rpc_done(n, from, m->call, -EINVAL,
			 "the certificate request is malformed");
	else if (n->disk.full)
		rpc_done(n, from, m->call, -EAGAIN,
			 "the leader's disk is full");
	else if (n->enrol.count >= ENROLMENTS_MAX)
		rpc_done(n, from, m->call, -EAGAIN,
			 "the manager makes " TEXT_OF(
				 ENROLMENTS_MAX) " "
						 "certificates already: try "
						 "again later");
	else
		return true;
	return false;
}

/* Returns true if this request is being processed already, perhaps through a
 * manager that has failed since. */
static bool
is_on_its_way(const struct node *n, const char *key)
{
	list_each_of (struct enrolment, x, &n->enrol.list)
		if (x->is_new && str_eq(x->asked.key, key))
			return true;
	return false;
}

/* Returns NULL if s is no plausible word. */
static const char *
keep_word(struct arena *a, const char *s)
{
	return strlen(str_or(s, "")) <= WORD_MAX ? arena_strdup(a, s) : NULL;
}

/* Returns NULL unless the joining host has named a valid address. */
static const char *
data_addr_of(const struct enroll_body *b)
{
	struct ip ip;

	return ip_parse(str_or(b->data_addr, ""), &ip) ? b->data_addr : NULL;
}

static void
enrol_new(struct node *n, const struct sender *from, const struct message *m,
	  const struct request *asked, int role)
{
	const struct enroll_body *b = m->enroll;
	const struct grant *g = grants_find(state_cluster(n->state), b->token);
	struct enrolment *x;
	struct err e;
	const int r =
		encryption_admit(n, b, str_or(data_addr_of(b), from->ip), &e);

	if (r < 0) {
		rpc_done(n, from, m->call, r, e.msg);
		return;
	}
	x = enrolment_new(n, from, m->call);
	x->data_addr = arena_strdup(&x->arena, data_addr_of(b));
	x->is_new = true;
	x->grant = g != NULL ? arena_strdup(&x->arena, g->hash) : NULL;
	request_copy(asked, &x->arena, &x->asked);
	x->role = role;
	x->availability = b->availability;
	x->witness = b->witness;
	x->hostname =
		shell_word_plain(&x->arena, keep_word(&x->arena, b->hostname));
	x->version = keep_word(&x->arena, b->version);
	id_make(&n->rand_state, x->node_id);
	sign(n, x, b->csr);
}

static void
enrol_known(struct node *n, const struct sender *from, const struct message *m,
	    const struct node_object *o)
{
	struct enrolment *x;

	if (o == NULL) {
		rpc_done(n, from, m->call, -EPERM, GONE);
		return;
	}
	x = enrolment_new(n, from, m->call);
	x->role = o->role;
	memcpy(x->node_id, o->head.id, sizeof(x->node_id));
	sign(n, x, m->enroll->csr);
}

/* Returns the node that an earlier request with this receipt created; NULL: it
 * was removed. */
static const struct node_object *
node_of(const struct node *n, const struct receipt *r)
{
	char id[ID_LEN + 1] = "";

	memcpy(id, r->body.p, min_u64(r->body.len, ID_LEN));
	return state_get(n->state, OBJECT_NODE, id);
}

void
enrol_on_enroll(struct node *n, const struct sender *from,
		const struct message *m)
{
	const struct enroll_body *b = m->enroll;
	const struct cluster *c = state_cluster(n->state);
	const struct grant *g = grants_find(c, b->token);
	const char *ended =
		g != NULL ? grants_refusal(g, n->now.wall_ns) : NULL;
	int role = g != NULL ? g->role : ca_role_of(c, b->token);
	struct request asked = { .op = OP_SWARM_JOIN,
				 .body = (const char *)b->csr.p,
				 .body_len = b->csr.len,
				 .key = b->key };
	const struct receipt *before;
	struct err e;

	if (wrong_tokens_too_many(n, from->ip)) {
		rpc_done(n, from, m->call, -EAGAIN, TOO_MANY);
		return;
	}
	if (role == 0) {
		wrong_tokens_note(n, from->ip);
		rpc_done(n, from, m->call, -EPERM, BAD_TOKEN);
		return;
	}
	/* Only the first release sends no version. */
	if (release_require_adjacent("this node", str_or(b->version, "0.1.0"),
				     &e) < 0) {
		rpc_done(n, from, m->call, -EPERM, e.msg);
		return;
	}
	if (!is_acceptable(n, from, m))
		return;
	before = receipt_find(n->state, &asked);
	if (before != NULL && receipt_is_of(before, &asked))
		enrol_known(n, from, m, node_of(n, before));
	else if (is_on_its_way(n, b->key))
		rpc_done(n, from, m->call, -EAGAIN,
			 "the node is being enrolled already");
	else if (ended != NULL)
		rpc_done(n, from, m->call, -EPERM, ended);
	else if (b->witness && role != ROLE_MANAGER)
		rpc_done(n, from, m->call, -EPERM,
			 "a witness needs the managers' token: \"swarm "
			 "join-token manager\" shows it");
	else if (!has_room(n, from, b, role, &e) ||
		 (role == ROLE_MANAGER &&
		  upgrade_check_manager(n->disk.needs, b->version, "this node",
					&e) < 0))
		rpc_done(n, from, m->call, -EPERM, e.msg);
	else
		enrol_new(n, from, m, &asked, role);
}

static bool
renews(const struct node *n, const char *node_id)
{
	list_each_of (struct enrolment, x, &n->enrol.list)
		if (!x->is_new && strcmp(x->node_id, node_id) == 0)
			return true;
	return false;
}

void
enrol_on_renew(struct node *n, const struct sender *from,
	       const struct message *m)
{
	const struct node_object *o =
		state_get(n->state, OBJECT_NODE, from->node_id);

	if (!is_acceptable(n, from, m))
		return;
	if (renews(n, from->node_id)) {
		rpc_done(n, from, m->call, -EAGAIN,
			 "a certificate for this node is being signed already");
		return;
	}
	enrol_known(n, from, m, o);
}

void
enrol_on_enrolled(struct node *n, const struct sender *from,
		  const struct message *m)
{
	(void)from;
	(void)rpc_answer(n, m);
}

void
enrol_init(struct node *n)
{
	list_init(&n->enrol.list);
}

void
enrol_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->enrol.list)
		enrolment_free(n, container_of(it, struct enrolment, link));
	wrong_tokens_fini(n);
}

/* ---- leaving nodes ------------------------------------------------------ */

/* Marks a node that left as down. A node that was never ready is deleted,
 * because its join failed half-way. */
static void
put_gone(struct node *n, const struct node_object *o, struct tx *tx)
{
	struct node_object *to;

	if (o->status.state == NODE_UNKNOWN) {
		ca_delete_node(state_cluster(n->state), o, n->now, tx);
		return;
	}
	to = object_clone(o);
	to->status.state = NODE_DOWN;
	to->status.message = "the node left the cluster";
	to->status.reason = reason_name(REASON_NODE_LEFT);
	to->down_since = n->now.wall_ns;
	tx_put(tx, to, o->head.version.index);
}

static int
write_down(struct node *n, const struct node_object *o, struct err *e)
{
	struct tx tx = { .wall_ns = n->now.wall_ns };

	if (o->status.state == NODE_DOWN &&
	    reason_is(o->status.reason, REASON_NODE_LEFT))
		return 0; /* reported before */
	put_gone(n, o, &tx);
	return change_propose_own(n, &tx, e);
}

/* A manager is removed from the raft members first, and then reports again that
 * it leaves. */
void
enrol_on_leave(struct node *n, const struct sender *from,
	       const struct message *m)
{
	const struct node_object *o =
		state_get(n->state, OBJECT_NODE, from->node_id);
	struct err e = { 0 };
	int r = 0;

	if (rivals_is_other(n, from, m))
		r = err_set(&e, -EBUSY,
			    "another host has this node's identity");
	else if (o != NULL && o->raft_id != 0 &&
		 o->status.state != NODE_UNKNOWN)
		r = roles_leave(n, from->node_id, &e);
	else if (o != NULL)
		r = write_down(n, o, &e);
	rpc_done(n, from, m->call, r, r < 0 ? e.msg : NULL);
}
