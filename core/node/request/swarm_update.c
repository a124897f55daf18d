/*
 * swarm_update.c - requests that wait for cryptography: `swarm update`, key
 * rotation, backups and `swarm cert add`. Before an update can be decided, it
 * may need random bytes, a new root certificate, or a check and a
 * cross-signature of a root certificate that the user provides. core/api/ca.c
 * decides the change.
 */
#include <string.h>

#include "core/api/state_backup.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/type.h"
#include "core/manager/ca.h"
#include "core/model/cert.h"
#include "core/node/member/member.h"
#include "core/node/request/request.h"

#define UPDATES_MAX 16 /* updates in progress */
/* Validity required of a provided root. */
#define ROOT_LEAST_NS (365 * 24 * 3600 * NS_PER_S)

struct swarm_update {
	struct list link;
	struct arena arena; /* wiped */
	struct request request;
	struct update_params params;
	struct control_secrets secrets;
	struct root_ca root;
	uint64_t order;
	uint64_t term; /* in which a backup was packed */
};

static void
update_free(struct node *n, struct swarm_update *u)
{
	list_remove(&u->link);
	n->swarm_updates.count--;
	trust_forget(n, u->order);
	arena_wipe(&u->arena);
	mem_wipe(u, sizeof(*u));
	mem_free(u);
}

static void
refuse(struct node *n, struct swarm_update *u, int status, const char *why)
{
	effect_error(n, u->request.id, status, "%s", why);
	update_free(n, u);
}

/* Returns false if this node is no longer the leader. The request is retried
 * with the next one then. */
static bool
is_still_leader(struct node *n, struct swarm_update *u)
{
	struct waiter *again = NULL;

	if (n->controllers != NULL)
		return true;
	if (u->request.id != 0) {
		if ((u->request.id & REQUEST_FOREIGN) == 0)
			again = waiter_new(n, &u->request);
		request_again(n, u->request.id, again, false);
	}
	update_free(n, u);
	return false;
}

static void finish(struct node *n, struct swarm_update *u);

/* Gets a key, and then a certificate for it; both are thrown away. */
static void
on_trial(struct node *n, void *ctx, const struct trust_report *r)
{
	struct swarm_update *u = ctx;

	u->order = 0;
	if (!is_still_leader(n, u))
		return;
	if (r->err != NULL) {
		refuse(n, u, 400, r->err);
	} else if (r->verb == TRUST_SIGN) {
		u->params.untried = NULL;
		finish(n, u);
	} else {
		const struct trust_order o = {
			TRUST_SIGN,
			.config = u->params.untried,
			.cert = str_or(u->root.cert,
				       ca_signer(state_cluster(n->state)).cert),
			.csr = r->csr,
			.node_id = n->node_id,
			.cluster_id = n->cluster_id,
			.manager = true,
		};

		u->order = trust_ask(n, &o, on_trial, u);
	}
}

/* Decides the request, once new external CAs have passed their trial. */
static void
finish(struct node *n, struct swarm_update *u)
{
	if (u->params.untried != NULL) {
		u->order = trust_ask(
			n, &(struct trust_order){ .verb = TRUST_MAKE_KEY },
			on_trial, u);
		return;
	}
	request_decide(n, &u->request, &u->secrets);
	update_free(n, u);
}

static void
on_cross_signed(struct node *n, void *ctx, const struct trust_report *r)
{
	struct swarm_update *u = ctx;

	u->order = 0;
	if (!is_still_leader(n, u))
		return;
	if (r->err != NULL) {
		refuse(n, u, 500, r->err);
		return;
	}
	u->secrets.cross_signed = arena_strdup(&u->arena, r->cert);
	finish(n, u);
}

static void
cross_sign(struct node *n, struct swarm_update *u, const struct trust_report *r)
{
	const struct root_ca *now = &state_cluster(n->state)->root;
	struct arena *a = &u->arena;

	u->root.cert = arena_strdup(
		a, u->params.root == ROOT_NEW ? r->cert : u->params.cert);
	u->root.key = bytes_copy(a, &r->key);
	u->root.digest = arena_strdup(a, r->digest);
	u->root.subject = bytes_copy(a, &r->issuer_subject);
	u->root.public_key = bytes_copy(a, &r->issuer_public_key);
	u->secrets.root = &u->root;
	if (now->key.len == 0 && str_eq(now->digest, r->digest))
		finish(n, u);
	else if (now->key.len == 0)
		refuse(n, u, 400,
		       "the root of an external CA cannot be replaced: first "
		       "give its key to the cluster with \"docker swarm ca "
		       "--rotate --ca-cert FILE --ca-key FILE\"");
	else
		u->order = trust_ask(
			n,
			&(struct trust_order){ .verb = TRUST_CROSS_SIGN,
					       .key = now->key,
					       .cert = now->cert,
					       .root2 = u->root.cert },
			on_cross_signed, u);
}

static void
on_made(struct node *n, void *ctx, const struct trust_report *r)
{
	struct swarm_update *u = ctx;

	u->order = 0;
	if (!is_still_leader(n, u))
		return;
	if (r->err != NULL) {
		refuse(n, u, 400, r->err);
		return;
	}
	_Static_assert(sizeof(u->secrets.random) == sizeof(r->random), "all");
	memcpy(u->secrets.random, r->random, sizeof(r->random));
	if (u->params.root == ROOT_AS_IS)
		finish(n, u);
	else if (u->params.root == ROOT_GIVEN &&
		 !str_eq(r->digest, state_cluster(n->state)->root.digest) &&
		 r->not_after < n->now.wall_ns + ROOT_LEAST_NS)
		refuse(n, u, 400,
		       "invalid cluster specification: the CA certificate must "
		       "be valid for at least a year");
	else
		cross_sign(n, u, r);
}

static void
start(struct node *n, struct swarm_update *u)
{
	struct trust_order o = { .verb = TRUST_INSPECT };

	switch (u->params.root) {
	case ROOT_AS_IS: /* only for the random bytes in the report */
		o.cert = state_cluster(n->state)->root.cert;
		break;
	case ROOT_GIVEN:
		o.cert = u->params.cert;
		o.key.p = (const uint8_t *)u->params.key;
		o.key.len = strlen(str_or(u->params.key, ""));
		break;
	case ROOT_NEW:
		o.verb = TRUST_MAKE_ROOT;
		break;
	}
	u->order = trust_ask(n, &o, on_made, u);
}

/* Returns NULL after a refusal. */
static struct swarm_update *
update_new(struct node *n, const struct request *r)
{
	struct swarm_update *u;

	if (n->swarm_updates.count >= UPDATES_MAX) {
		effect_error(n, r->id, 503,
			     "%d updates or backups of the cluster are already "
			     "running: try again later",
			     UPDATES_MAX);
		return NULL;
	}
	u = mem_new(sizeof(*u));
	arena_init(&u->arena);
	list_append(&n->swarm_updates.list, &u->link);
	n->swarm_updates.count++;
	request_copy(r, &u->arena, &u->request);
	return u;
}

void
swarm_update(struct node *n, const struct request *r)
{
	struct control_env env = request_env(n);
	struct control_reply reply = { 0 };
	struct swarm_update *u = update_new(n, r);

	if (u == NULL)
		return;
	if (control_update_read(&env, &u->request, &u->arena, &u->params,
				&reply)) {
		start(n, u);
	} else {
		effect_reply(n, r->id, reply.status, &reply.body);
		update_free(n, u);
	}
	control_reply_fini(&reply);
}

/* The reply waits until the majority has confirmed this leader, so a backup
 * has all changes that were acknowledged before the request. */
static void
on_sealed(struct node *n, void *ctx, const struct trust_report *r)
{
	owned(buf_fini) struct buf body = { 0 };
	struct swarm_update *u = ctx;

	u->order = 0;
	if (!is_still_leader(n, u))
		return;
	if (r->err != NULL || u->term != raft_term(n->raft)) {
		refuse(n, u, 503,
		       str_or(r->err, "the leader changed during the backup: "
				      "try again"));
		return;
	}
	model_json_write(&backup_data_type,
			 &(struct backup_data){ .data = r->data }, &body);
	if (u->request.id != 0)
		consensus_reply(n, &u->request, 200, &body);
	update_free(n, u);
}

void
swarm_backup(struct node *n, const struct request *r)
{
	const struct backup_head head = { n->now.wall_ns, n->host.version,
					  n->disk.needs, n->disk.applied,
					  raft_term(n->raft) };
	struct trust_order o = { .verb = TRUST_SEAL,
				 .key = state_cluster(n->state)->recovery_key };
	owned(buf_fini) struct buf content = { .secret = true };
	struct swarm_update *u = update_new(n, r);
	struct err e;

	if (u == NULL)
		return;
	if (o.key.len != CLUSTER_KEY_BYTES) {
		refuse(n, u, 409,
		       "backups need a recovery key: run \"swarm backup key\", "
		       "and keep the key outside the cluster");
	} else if (backup_pack(&head, n->state, &content, &e) < 0) {
		refuse(n, u, 500, e.msg);
	} else {
		o.data = (struct bytes){ (const uint8_t *)content.p,
					 content.len };
		u->term = head.term;
		u->order = trust_ask(n, &o, on_sealed, u);
	}
}

static void
on_pair_read(struct node *n, void *ctx, const struct trust_report *r)
{
	struct swarm_update *u = ctx;

	u->order = 0;
	if (!is_still_leader(n, u))
		return;
	u->secrets.pair = r->data;
	if (r->err != NULL)
		refuse(n, u, 400, r->err);
	else
		finish(n, u);
}

void
swarm_cert_add(struct node *n, const struct request *r)
{
	struct trust_order o = { .verb = TRUST_READ_PAIR };
	struct swarm_update *u = update_new(n, r);
	struct cert_create want;
	struct err e;

	if (u == NULL)
		return;
	if (model_json_read(&cert_create_type, r->body, r->body_len, &u->arena,
			    &want, &e) < 0 ||
	    str_empty(want.chain) || str_empty(want.key)) {
		finish(n, u);
		return;
	}
	o.chain = want.chain;
	o.key = (struct bytes){ (const uint8_t *)want.key, strlen(want.key) };
	u->order = trust_ask(n, &o, on_pair_read, u);
}

void
swarm_update_gone(struct node *n, uint64_t request_id)
{
	list_each_of (struct swarm_update, u, &n->swarm_updates.list)
		if (u->request.id == request_id)
			u->request.id = 0;
}

void
swarm_update_init(struct node *n)
{
	list_init(&n->swarm_updates.list);
}

void
swarm_update_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->swarm_updates.list)
		update_free(n, container_of(it, struct swarm_update, link));
}
