/*
 * join.c - swarm join, on the joining node. It makes a key, connects to
 * one of the given managers, and sends the token and a signing request. The
 * link is pinned to the token's root certificate, so that no one else receives
 * the token. The answer is stored in one batch. From then on this node is a
 * worker, or a manager that asks to become a raft member. A join that fails
 * leaves the node as it was, unless the managers may need its vote.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/model/reason/reason.h"
#include "core/model/token.h"
#include "core/node/member/identity_addr.h"
#include "core/node/member/member.h"
#include "core/node/request/doctor.h"
#include "core/node/request/request.h"

#define JOIN_MS 20000	/* to be enrolled, as in Docker */
#define MEMBER_MS 60000 /* then to become a raft member, for managers */
#define ANSWER_MS 10000 /* for one manager to answer */
#define PAUSE_MS 500	/* after all managers were asked */
#define ROUNDS_MAX 3	/* through all managers, while none of them answers */

enum join_step {
	JOIN_ASKS = 1, /* makes a key and asks managers */
	JOIN_WRITES,   /* enrolled; succeeds once that is on disk */
	JOIN_MEMBER,   /* a manager that may not vote yet */
};

/* The key and request of a join. They are kept if it fails, because a manager
 * may have enrolled this node and only its answer was lost. Then the next join
 * gets the same node instead of a second one. */
struct join_credentials {
	struct arena arena; /* wiped */
	const char *token;
	struct bytes key, csr;
	char once[ID_LEN + 1]; /* the request's key: it is executed only once */
};

struct join {
	struct arena arena; /* wiped */
	struct request request;
	struct join_params params;
	char digest[TOKEN_DIGEST_TEXT + 1];
	struct addr addr;
	char data_path[IP_TEXT_MAX]; /* from --data-path-addr; or "" */
	uint64_t test; /* the number of the test of encryption; 0: none runs */
	bool can_encrypt;
	enum join_step step;
	uint64_t until_ms;
	/* When to ask the next manager; UINT64_MAX: one is being asked. */
	uint64_t again_ms;
	size_t asked; /* number of attempts so far */
	bool patient; /* a manager answered, but has no leader now */
	bool again;   /* uses the papers of a failed join */
	uint64_t order, link, call;
	uint64_t seq; /* of the batch with the identity */
	char why[ERR_MSG_MAX];
	const char *warning; /* for the answer, or NULL */
};

static void
join_free(struct node *n)
{
	struct join *j = n->entry.join;
	struct peer_link *l = peers_find(n, j->link);

	trust_forget(n, j->order);
	rpc_forget(n, j->call);
	if (l != NULL)
		peers_hang_up(n, l);
	arena_wipe(&j->arena);
	mem_wipe(j, sizeof(*j));
	mem_free(j);
	n->entry.join = NULL;
}

static void
credentials_free(struct node *n)
{
	if (n->entry.credentials == NULL)
		return;
	arena_wipe(&n->entry.credentials->arena);
	mem_free(n->entry.credentials);
	n->entry.credentials = NULL;
}

/* why is copied, because it may belong to the join. */
static void
fail(struct node *n, int status, const char *why)
{
	const char *copy = arena_strdup(&n->step.arena, why);
	uint64_t id = n->entry.join->request.id;
	bool enrolled = n->entry.join->step != JOIN_ASKS;

	join_free(n);
	if (enrolled)
		leave_immediately(n); /* the managers list it as a node */
	else
		n->phase = NODE_OUTSIDE;
	effect_error(n, id, status, "%s", copy);
}

static void
succeed(struct node *n)
{
	const struct join *j = n->entry.join;
	owned(buf_fini) struct buf body = { 0 };
	struct json w = { .out = &body };
	uint64_t id = j->request.id;

	if (j->warning != NULL) {
		json_open(&w, '{');
		json_put_str(&w, "Warning", j->warning);
		json_close(&w, '}');
	}
	join_free(n);
	effect_reply(n, id, 200, body.len > 0 ? &body : NULL);
}

/* ---- enrolled ----------------------------------------------------------- */

static bool
is_whole(const struct enrolled_body *b)
{
	return !str_empty(b->chain) && !str_empty(b->roots) &&
	       id_valid(str_or(b->node_id, "")) &&
	       id_valid(str_or(b->cluster_id, ""));
}

static void
become(struct node *n, const struct enrolled_body *b)
{
	struct join *j = n->entry.join;
	struct addresses given = { .listen = j->params.listen_addr,
				   .advertise = j->params.advertise_addr,
				   .data_path = j->params.data_path_addr };
	struct certificate c = {
		.key = n->entry.credentials->key,
		.chain = b->chain,
		.roots = b->roots,
		.manager = b->manager,
		.not_before = b->not_before,
		.not_after = b->not_after,
		.issuer_subject = b->issuer_subject,
		.issuer_public_key = b->issuer_public_key,
	};

	memcpy(n->node_id, b->node_id, sizeof(n->node_id));
	memcpy(n->cluster_id, b->cluster_id, sizeof(n->cluster_id));
	identity_set(n, &c, &given);
	identity_take_managers_from(n, peers_find(n, j->link), b->managers.v,
				    b->managers.count);
	if (id_valid(str_or(b->namesake, "")))
		j->warning = arena_printf(
			&j->arena,
			"node %s is also named %.64s, so commands must use "
			"node IDs: rename one of the hosts (hostnamectl "
			"set-hostname NAME), and restart its daemon",
			b->namesake, n->host.description.hostname);
	credentials_free(n);
	identity_store(n);
	identity_use(n);
	work_start(n);
	j->step = b->manager ? JOIN_MEMBER : JOIN_WRITES;
	j->until_ms = n->now.mono_ms + MEMBER_MS;
	j->seq = n->disk.seq;
	n->phase = NODE_WORKER;
	if (b->manager)
		member_become_manager(n);
}

/* ---- asking managers ---------------------------------------------------- */

static void make_credentials(struct node *n);

/* Continues with the next manager after a temporary refusal or no answer. */
static void
next(struct node *n, const char *why)
{
	struct join *j = n->entry.join;
	struct peer_link *l = peers_find(n, j->link);
	bool round = ++j->asked % j->params.remote_addrs.count == 0;

	snprintf(j->why, sizeof(j->why), "%s", str_or(why, "no answer"));
	if (l != NULL)
		peers_hang_up(n, l);
	j->link = 0;
	j->again_ms = n->now.mono_ms + (round ? PAUSE_MS : 0);
}

static void
refused(struct node *n, const char *why)
{
	struct join *j = n->entry.join;

	credentials_free(n);
	if (!j->again) {
		fail(n, 500, why);
		return;
	}
	/* The node enrolled by the failed join may have been removed since, so
	 * ask for a new one. */
	j->again = false;
	peers_hang_up(n, peers_find(n, j->link));
	j->link = 0;
	make_credentials(n);
}

/* Returns NULL if the other nodes use the address that they see. */
static const char *
named_data_addr(const struct join *j)
{
	if (j->data_path[0] != '\0')
		return j->data_path;
	return j->addr.announced[0] != ':' ? j->addr.host : NULL;
}

static void
fail_to_encrypt(struct node *n, const char *why, const char *fix)
{
	fail(n, 500,
	     arena_printf(&n->step.arena,
			  "the cluster must encrypt its traffic, and this host "
			  "cannot, because %s: %s. To send all traffic between "
			  "hosts unencrypted instead, run \"" ENCRYPTION_OPT_OUT
			  "\" on a manager",
			  why, fix));
}

/* The test loads kernel modules, so it runs only if the leader asks for it. */
static void
test_encryption(struct node *n)
{
	struct join *j = n->entry.join;

	if (addr_is_foreign(str_or(named_data_addr(j), n->reach.seen_ip),
			    &n->host.addrs)) {
		fail_to_encrypt(n, "it is behind NAT",
				"connect the hosts through a tunnel such as "
				"WireGuard");
		return;
	}
	j->patient = true;
	next(n, "this host's test of encryption did not finish");
	j->again_ms = UINT64_MAX;
	j->test = rand_next(&n->rand_state) | 1;
	doctor_check_alone(
		n, &(struct doctor_check_body){ .number = j->test,
						.only_encryption = true });
}

void
join_on_findings(struct node *n, const struct findings_body *f)
{
	struct join *j = n->entry.join;
	bool is_busy = false;

	if (j == NULL || j->test != f->number)
		return;
	for (uint32_t i = 0; i < f->findings.count; i++) {
		if (f->findings.v[i].kind == FINDING_NO_ESP) {
			fail_to_encrypt(n,
					"its kernel has no IPsec (the modules "
					"xfrm_user and esp4)",
					"see \"swarm doctor --encryption\"");
			return;
		}
		is_busy |= f->findings.v[i].kind == FINDING_BUSY;
	}
	j->test = 0;
	j->can_encrypt = !is_busy;
	j->again_ms = n->now.mono_ms + (is_busy ? PAUSE_MS : 0);
}

static void
on_answer(struct node *n, void *ctx, const struct message *m, const char *why)
{
	struct join *j = ctx;

	j->call = 0;
	if (m != NULL && m->kind == MESSAGE_ENROLLED) {
		if (is_whole(m->enrolled))
			become(n, m->enrolled);
		else
			fail(n, 500, "the manager's response is incomplete");
	} else if (m != NULL && m->kind == MESSAGE_DONE &&
		   m->done->code == -ENOKEY && !j->can_encrypt) {
		test_encryption(n);
	} else if (m != NULL && m->kind == MESSAGE_DONE &&
		   m->done->code != -EAGAIN) {
		refused(n, str_or(why, "the manager refused the request"));
	} else {
		/* The manager works but has no leader, which may take a
		 * while. */
		j->patient |= m != NULL;
		next(n, why);
	}
}

void
join_link_up(struct node *n, struct peer_link *l)
{
	struct join *j = n->entry.join;
	struct enroll_body body;
	struct message m = { .kind = MESSAGE_ENROLL, .enroll = &body };

	if (j == NULL || j->link != l->id || j->step != JOIN_ASKS)
		return;
	if (!l->is_manager || l->peer.trust != LINK_VERIFIED) {
		next(n, "the node at that address is not a manager");
		return;
	}
	body = (struct enroll_body){
		.token = j->params.join_token,
		.csr = n->entry.credentials->csr,
		.availability =
			j->params.witness ? NODE_DRAIN : j->params.availability,
		.witness = j->params.witness,
		.hostname = n->host.description.hostname,
		.key = n->entry.credentials->once,
		.version = n->host.version,
		.data_addr = named_data_addr(j),
		.can_encrypt = j->can_encrypt,
	};
	j->call = rpc_call(n, &(struct route){ .link = l->id }, &m, ANSWER_MS,
			   on_answer, j);
}

void
join_link_down(struct node *n, struct peer_link *l, const struct link_report *r)
{
	struct join *j = n->entry.join;
	struct err e;

	if (j == NULL || j->link != l->id || j->step != JOIN_ASKS)
		return;
	/* Errors other than a failed connection need no hint. */
	(void)err_set(&e, -EIO, "no manager could be reached: %s%s",
		      str_or(r->err, "the link went down"),
		      l->up || r->reason != REASON_CANNOT_CONNECT
			      ? ""
			      : "; is a manager running there, and is its port "
				"open to this host?");
	next(n, e.msg);
}

static void
dial(struct node *n)
{
	struct join *j = n->entry.join;
	const struct strings *all = &j->params.remote_addrs;
	char addr[LINK_ADDR_MAX];
	struct err e;

	check(addr_with_port(all->v[j->asked % all->count], MANAGER_PORT, addr,
			     &e) == 0);
	j->again_ms = UINT64_MAX;
	j->link = peers_dial(n, USE_JOIN, addr, j->digest)->id;
}

static void
on_key(struct node *n, void *ctx, const struct trust_report *r)
{
	struct join *j = ctx;
	struct join_credentials *p;

	j->order = 0;
	if (r->err != NULL) {
		fail(n, 500, r->err);
		return;
	}
	credentials_free(n);
	p = n->entry.credentials = mem_new(sizeof(*p));
	arena_init(&p->arena);
	p->token = arena_strdup(&p->arena, j->params.join_token);
	p->key.p = arena_dup(&p->arena, r->key.p, r->key.len);
	p->key.len = r->key.len;
	p->csr.p = arena_dup(&p->arena, r->csr.p, r->csr.len);
	p->csr.len = r->csr.len;
	id_make(&n->rand_state, p->once);
	dial(n);
}

static void
make_credentials(struct node *n)
{
	n->entry.join->order =
		trust_ask(n, &(struct trust_order){ .verb = TRUST_MAKE_KEY },
			  on_key, n->entry.join);
}

/* ---- requests ----------------------------------------------------------- */

static int
check_params(const struct node *n, struct join *j, struct err *e)
{
	char addr[LINK_ADDR_MAX];
	int r;

	if (j->params.rejoin)
		return err_set(e, -EINVAL,
			       "this node is not part of a swarm: join one "
			       "with a token instead of --rejoin");
	r = addr_choose(j->params.listen_addr, j->params.advertise_addr,
			&n->host.addrs, n->host.default_addr, &j->addr, e);
	if (r == 0)
		r = addr_data_path(j->params.data_path_addr, &n->host.addrs,
				   j->data_path, e);
	for (uint32_t i = 0; r == 0 && i < j->params.remote_addrs.count; i++)
		r = addr_with_port(j->params.remote_addrs.v[i], MANAGER_PORT,
				   addr, e);
	if (r == 0)
		r = token_read(j->params.join_token, j->digest, e);
	return r;
}

static void
start(struct node *n, struct join *j)
{
	n->entry.join = j;
	n->phase = NODE_JOINING;
	j->step = JOIN_ASKS;
	j->until_ms = n->now.mono_ms + JOIN_MS;
	j->again_ms = UINT64_MAX;
	j->again = n->entry.credentials != NULL &&
		   str_eq(n->entry.credentials->token, j->params.join_token);
	if (j->again)
		dial(n);
	else
		make_credentials(n);
}

void
join_start(struct node *n, const struct request *r)
{
	struct control_env env = request_env(n);
	struct control_reply reply = { 0 };
	struct join *j;
	struct err e;

	if (n->disk.full) {
		effect_disk_full(n, r->id);
		return;
	}
	j = mem_new(sizeof(*j));
	arena_init(&j->arena);
	request_copy(r, &j->arena, &j->request);
	if (control_join_read(&env, &j->request, &j->arena, &j->params,
			      &reply) &&
	    check_params(n, j, &e) < 0)
		control_error(&reply, 400, "%s", e.msg);
	if (reply.status == 0) {
		start(n, j);
	} else {
		effect_reply(n, r->id, reply.status, &reply.body);
		arena_wipe(&j->arena);
		mem_free(j);
	}
	control_reply_fini(&reply);
}

void
join_gone(struct node *n, uint64_t request_id)
{
	if (n->entry.join != NULL && n->entry.join->request.id == request_id)
		n->entry.join->request.id = 0;
}

/* The disk is full. An enrolled node continues without the client, as it would
 * after a restart. */
void
join_waits(struct node *n)
{
	bool enrolled;
	uint64_t id;

	if (n->entry.join == NULL)
		return;
	enrolled = n->entry.join->step != JOIN_ASKS;
	id = n->entry.join->request.id;
	join_free(n);
	if (enrolled) {
		effect_disk_waits(n, id);
		return;
	}
	n->phase = NODE_OUTSIDE;
	effect_disk_full(n, id);
}

/* Ends a join when the node leaves. Otherwise its timeout would make the node
 * leave whatever cluster it is in by then. */
void
join_left(struct node *n)
{
	uint64_t id;

	if (n->entry.join == NULL)
		return;
	id = n->entry.join->request.id;
	join_free(n);
	effect_error(n, id, 503, "this node left before it was a member");
}

/* ---- results ------------------------------------------------------------ */

void
join_listen_failed(struct node *n, const char *why)
{
	if (n->entry.join != NULL && n->entry.join->step == JOIN_MEMBER)
		fail(n, 500, why);
}

void
member_joined(struct node *n)
{
	if (n->entry.join != NULL)
		n->entry.join->step = JOIN_WRITES;
}

void
member_refused(struct node *n, const char *why)
{
	if (n->entry.join != NULL)
		fail(n, 500, str_or(why, "the managers refused this node"));
	else
		identity_renew(n); /* its role has probably changed */
}

static void
tick_asking(struct node *n)
{
	struct join *j = n->entry.join;
	size_t most = ROUNDS_MAX * (size_t)j->params.remote_addrs.count;
	bool over = n->now.mono_ms >= j->until_ms;
	struct err e;

	if (over && j->why[0] == '\0')
		snprintf(j->why, sizeof(j->why), "no manager answered");
	if (over) {
		(void)err_set(&e, -ETIMEDOUT, "%s", j->why);
		(void)err_wrap(&e, -ETIMEDOUT,
			       "Timeout was reached before node joined");
		fail(n, 500, e.msg);
	} else if (j->again_ms > n->now.mono_ms) {
		return;
	} else if (j->asked >= most && !j->patient) {
		fail(n, 500, j->why);
	} else {
		dial(n);
	}
}

/* A node that has received the log may have been given a vote without knowing.
 * If it left, a cluster that had one manager would lose its quorum
 * permanently. */
static void
stop_waiting(struct node *n)
{
	uint64_t id = n->entry.join->request.id;

	if (n->raft == NULL || !raft_is_member(n->raft, n->raft_id)) {
		fail(n, 500,
		     "Timeout was reached before node joined: the managers "
		     "enrolled it, but did not add it as a manager");
		return;
	}
	join_free(n);
	effect_error(n, id, 500,
		     "Timeout was reached before node joined: the managers may "
		     "already count on its vote, so it keeps trying in the "
		     "background; check its connection to them, and see "
		     "\"swarm node ls\"");
}

void
join_tick(struct node *n)
{
	struct join *j = n->entry.join;

	if (j == NULL)
		return;
	if (j->step == JOIN_ASKS)
		tick_asking(n);
	else if (j->step == JOIN_WRITES && n->disk.durable_seq >= j->seq)
		succeed(n);
	else if (j->step == JOIN_MEMBER && n->now.mono_ms >= j->until_ms)
		stop_waiting(n);
}

uint64_t
join_deadline(const struct node *n)
{
	const struct join *j = n->entry.join;

	if (j == NULL || j->step == JOIN_WRITES)
		return UINT64_MAX;
	return j->step == JOIN_ASKS ? min_u64(j->until_ms, j->again_ms)
				    : j->until_ms;
}

void
join_fini(struct node *n)
{
	if (n->entry.join != NULL)
		join_free(n);
	credentials_free(n);
}
