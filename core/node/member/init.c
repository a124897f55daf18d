/*
 * init.c - swarm init. Creates a root certificate, a certificate signed
 * by it, and opens the port. Then one batch stores the identity, the log's
 * first entries and the initial objects. So a crash leaves either a complete
 * cluster or none, and an earlier failure leaves nothing.
 *
 * A restore takes the root and the objects from its backup instead.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/type.h"
#include "core/manager/ca.h"
#include "core/node/member/identity_addr.h"
#include "core/node/member/member.h"
#include "core/node/member/restore.h"
#include "core/node/request/request.h"

struct begin {
	struct arena arena; /* wiped */
	struct request request;
	struct init_params params;
	struct addr addr;
	struct cluster_start start;
	struct certificate certificate;
	struct backup backup; /* without a state: a new cluster */
	struct ca_signer signer;
	const char *roots;
	uint64_t order; /* in progress; 0: none */
	bool listens;	/* the port was requested */
};

static void
begin_free(struct node *n)
{
	struct begin *b = n->entry.begin;

	trust_forget(n, b->order);
	backup_fini(&b->backup);
	arena_wipe(&b->arena);
	mem_wipe(b, sizeof(*b));
	mem_free(b);
	n->entry.begin = NULL;
}

/* Restores the state before the request. */
static void
give_up(struct node *n, const char *why)
{
	uint64_t id = n->entry.begin->request.id;
	bool restores = !str_empty(n->entry.begin->params.restore);

	begin_free(n);
	n->phase = NODE_OUTSIDE;
	if (n->identity != NULL)
		identity_forget(n);
	n->node_id[0] = n->cluster_id[0] = '\0';
	effect_error(n, id, 500, "%s: %s",
		     restores ? "nothing was restored"
			      : "the cluster could not be created",
		     why);
}

/* ---- creation of the cluster -------------------------------------------- */

static void
store_identity(struct node *n)
{
	struct raft_members members = { .id = { n->raft_id }, .count = 1 };
	uint8_t packed[RAFT_MEMBERS_PACKED_MAX];
	size_t len = raft_members_pack(&members, packed);

	identity_store(n);
	member_store_raft_id(n);
	disk_identity(n, ROW_MEMBERS, packed, len);
}

static void
become_manager(struct node *n, struct state *state)
{
	struct raft_start config = { .id = n->raft_id,
				     .members = { .id = { n->raft_id },
						  .count = 1 } };

	n->phase = NODE_MANAGER;
	n->state = state;
	work_start(n);
	store_identity(n);
	config.seed = rand_next(&n->rand_state);
	member_start_raft(n, &config);
}

static void
start_cluster(struct node *n, struct control_reply *reply)
{
	struct proposal *p = proposal_new(PROPOSAL_REQUEST);
	owned(buf_fini) struct buf packed = { .secret = true };

	become_manager(n, state_new(rand_next(&n->rand_state)));
	tx_pack(&reply->tx, &packed);
	raft_bootstrap(n->raft, packed.p, packed.len, n->now.mono_ms);
	p->request_id = n->entry.begin->request.id;
	p->status = reply->status;
	p->body = reply->body;
	reply->body = (struct buf){ 0 };
	p->index = raft_last_index(n->raft);
	p->term = raft_entry_at(n->raft, p->index)->term;
	list_append(&n->changes.list, &p->link);
	n->changes.count++;
}

/* The client is answered as after a forced cluster. */
static int
start_restored(struct node *n, const struct tx *fresh, struct err *e)
{
	struct begin *b = n->entry.begin;
	const struct backup_head *at = &b->backup.head;
	int r;

	b->backup.restore_to = b->params.restore_to;
	r = backup_revive(&b->backup, fresh,
			  b->params.new_identity ? BACKUP_REHEARSAL
						 : BACKUP_SAME_CLUSTER,
			  e);
	if (r < 0)
		return r;
	become_manager(n, b->backup.state);
	b->backup.state = NULL;
	raft_bootstrap_at(n->raft, at->index, at->term, n->now.mono_ms);
	n->disk.applied = at->index;
	snapshot_store(n, raft_members(n->raft));
	n->force.asked = true;
	n->force.request_id = b->request.id;
	n->force.seq = n->disk.seq;
	return 0;
}

static void
finish(struct node *n)
{
	struct begin *b = n->entry.begin;
	struct control_env env = request_env(n);
	struct control_reply reply = { 0 };
	struct peer_addr self = { n->node_id, b->addr.advertise };
	struct err e;
	int r = 0;

	n->raft_id = rand_next(&n->rand_state) | 1;
	b->start.raft_id = n->raft_id;
	b->start.gossip_port = n->reach.gossip_port;
	b->start.now_ns = n->now.wall_ns;
	b->start.cert_expiry = b->certificate.not_after;
	b->start.used_subnets = describe_used_subnets(n);
	control_init(&env, &b->request, &b->start, &reply);
	check(reply.propose); /* the request was checked at the start */
	identity_take_managers(n, &self, 1);
	reply.tx.wall_ns = n->now.wall_ns;
	if (b->backup.state != NULL)
		r = start_restored(n, &reply.tx, &e);
	else
		start_cluster(n, &reply);
	control_reply_fini(&reply);
	if (r < 0)
		give_up(n, e.msg);
	else
		begin_free(n);
}

void
init_listens(struct node *n, const struct link_report *r)
{
	if (!n->entry.begin->listens)
		return;
	if (r->event == LINK_LISTENS)
		finish(n);
	else
		give_up(n, str_or(r->err, "the port cannot be opened"));
}

/* ---- keys --------------------------------------------------------------- */

static void
on_signed(struct node *n, void *ctx, const struct trust_report *r)
{
	struct begin *b = ctx;
	struct certificate *c = &b->certificate;
	struct addresses given = { .listen = b->params.listen_addr,
				   .advertise = b->params.advertise_addr,
				   .data_path = b->params.data_path_addr };

	b->order = 0;
	if (r->err != NULL) {
		give_up(n, r->err);
		return;
	}
	memcpy(b->start.unlock_key, r->random, CLUSTER_KEY_BYTES);
	c->chain = r->cert;
	c->roots = b->roots;
	c->manager = true;
	c->not_before = r->not_before;
	c->not_after = r->not_after;
	c->issuer_subject = r->issuer_subject;
	c->issuer_public_key = r->issuer_public_key;
	identity_set(n, c, &given);
	identity_use(n);
	b->listens = true;
	identity_listen(n);
}

static void
on_key(struct node *n, void *ctx, const struct trust_report *r)
{
	struct begin *b = ctx;

	b->order = 0;
	if (r->err != NULL) {
		give_up(n, r->err);
		return;
	}
	memcpy(b->start.gossip_key, r->random, CLUSTER_KEY_BYTES);
	b->certificate.key = bytes_copy(&b->arena, &r->key);
	b->order = trust_ask(
		n,
		&(struct trust_order){ .verb = TRUST_SIGN,
				       .key = b->signer.key,
				       .cert = b->signer.cert,
				       .chain = b->signer.chain,
				       .config = b->signer.config,
				       .csr = r->csr,
				       .node_id = n->node_id,
				       .cluster_id = n->cluster_id,
				       .manager = true,
				       .expiry_ns = b->params.cert_expiry_ns },
		on_signed, b);
}

static void
make_key(struct node *n, struct begin *b)
{
	b->order = trust_ask(n, &(struct trust_order){ .verb = TRUST_MAKE_KEY },
			     on_key, b);
}

static void
on_root(struct node *n, void *ctx, const struct trust_report *r)
{
	struct begin *b = ctx;
	struct root_ca *root = &b->start.root;

	b->order = 0;
	if (r->err != NULL) {
		give_up(n, r->err);
		return;
	}
	_Static_assert(sizeof(b->start.secrets) == CA_SECRETS_BYTES, "both");
	memcpy(b->start.secrets, r->random, CA_SECRETS_BYTES);
	root->key = bytes_copy(&b->arena, &r->key);
	root->cert = arena_strdup(&b->arena, str_or(b->params.root, r->cert));
	root->digest = arena_strdup(&b->arena, r->digest);
	root->subject = bytes_copy(&b->arena, &r->issuer_subject);
	root->public_key = bytes_copy(&b->arena, &r->issuer_public_key);
	b->signer = (struct ca_signer){ root->key, root->cert, NULL,
					&b->params.ca };
	b->roots = root->cert;
	make_key(n, b);
}

void
init_probed(struct node *n, const char *why)
{
	struct begin *b = n->entry.begin;
	const struct cluster *c = state_cluster(b->backup.state);

	if (why != NULL || b->request.id == 0) {
		give_up(n, str_or(why, "the client disconnected"));
		return;
	}
	b->start.root = c->root;
	b->signer = ca_signer(c);
	if (b->params.ca.external.count > 0) /* they have moved, too */
		b->signer.config = &b->params.ca;
	b->roots = ca_roots(c, &b->arena);
	b->params.cert_expiry_ns = ca_expiry_ns(c);
	make_key(n, b);
}

/* ---- requests ----------------------------------------------------------- */

static void
start(struct node *n, struct begin *b)
{
	n->entry.begin = b;
	n->phase = NODE_JOINING;
	id_make(&n->rand_state, n->node_id);
	id_make(&n->rand_state, n->cluster_id);
	b->start.node_id = n->node_id;
	b->start.cluster_id = n->cluster_id;
	b->start.addr = b->addr.host;
	b->start.manager_addr = b->addr.advertise;
	if (b->backup.state != NULL && !b->params.new_identity) {
		memcpy(n->cluster_id, state_cluster(b->backup.state)->head.id,
		       ID_LEN);
		restore_probe(n, b->backup.state);
		return;
	}
	b->order = trust_ask(
		n,
		&(struct trust_order){ .verb = b->params.root != NULL
						       ? TRUST_INSPECT
						       : TRUST_MAKE_ROOT,
				       .cert = b->params.root },
		on_root, b);
}

/* Chooses the addresses. A new cluster needs an unambiguous one, so a guess
 * fails if there were several. */
static int
choose_addr(const struct node *n, struct begin *b, struct err *e)
{
	char data_path[IP_TEXT_MAX];
	int r = addr_choose(b->params.listen_addr, b->params.advertise_addr,
			    &n->host.addrs, n->host.default_addr, &b->addr, e);

	if (r == 0)
		r = addr_data_path(b->params.data_path_addr, &n->host.addrs,
				   data_path, e);
	return r == 0 && b->addr.guessed ? addr_check_sole(&n->host.addrs, e)
					 : r;
}

void
init_start(struct node *n, const struct request *r)
{
	struct control_env env = request_env(n);
	struct control_reply reply = { 0 };
	struct begin *b;
	struct err e;

	if (n->disk.full) {
		effect_disk_full(n, r->id);
		return;
	}
	b = mem_new(sizeof(*b));
	arena_init(&b->arena);
	request_copy(r, &b->arena, &b->request);
	if (control_init_read(&env, &b->request, &b->arena, &b->params,
			      &reply) &&
	    (choose_addr(n, b, &e) < 0 ||
	     (!str_empty(b->params.restore) &&
	      restore_take(n, b->params.restore, &b->backup, &e) < 0)))
		control_error(&reply, 400, "%s", e.msg);
	if (reply.status == 0) {
		start(n, b);
	} else {
		effect_reply(n, r->id, reply.status, &reply.body);
		arena_wipe(&b->arena);
		mem_free(b);
	}
	control_reply_fini(&reply);
}

void
init_gone(struct node *n, uint64_t request_id)
{
	if (n->entry.begin != NULL && n->entry.begin->request.id == request_id)
		n->entry.begin->request.id = 0;
}

void
init_fini(struct node *n)
{
	if (n->entry.begin != NULL)
		begin_free(n);
}
