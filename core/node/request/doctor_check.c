/* doctor_check.c - checks this node for swarm doctor: the driver checks the
 * host and the paths to peers, while gossip pings each peer. See doctor.h. */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/member/identity_addr.h"
#include "core/node/request/doctor.h"
#include "core/node/node_impl.h"

#define ASK_EVERY_MS 500
#define ASKS_MAX 4 /* pings per peer, since packets may get lost */

struct doctor_check {
	struct arena arena;
	struct doctor_check_body body; /* allocated in arena */
	int64_t wall_ns;	       /* when the check was requested */
	bool alone; /* requested on this node, not by the leader */
	uint32_t asks;
	uint64_t ask_ms, silent_ms;
	/* The driver's findings, while pings are open; or NULL. In arena. */
	struct findings_body *found;
};

/* ---- gossip ------------------------------------------------------------- */

static void
ask_peers(struct node *n, struct doctor_check *x)
{
	for (uint32_t i = 0; i < x->body.peers.count; i++) {
		const char *id = x->body.peers.v[i].node_id;

		if (!str_empty(id) &&
		    (x->asks == 0 || alive_ping_unanswered(n, id)))
			alive_ping(n, id);
	}
	x->asks++;
	x->ask_ms = n->now.mono_ms + ASK_EVERY_MS;
}

static bool
awaits_answer(const struct node *n, const struct doctor_check *x)
{
	for (uint32_t i = 0; i < x->body.peers.count; i++) {
		const char *id = x->body.peers.v[i].node_id;

		if (!str_empty(id) && alive_ping_unanswered(n, id))
			return n->now.mono_ms < x->silent_ms;
	}
	return false;
}

uint64_t
doctor_check_deadline(const struct node *n)
{
	const struct doctor_check *x = n->doctor.check;

	if (x == NULL)
		return UINT64_MAX;
	return min_u64(x->asks < ASKS_MAX ? x->ask_ms : UINT64_MAX,
		       x->found != NULL ? x->silent_ms : UINT64_MAX);
}

/* ---- findings ----------------------------------------------------------- */

static void
send_findings(struct node *n, struct findings_body *f)
{
	(void)rpc_send_leader(n, &(struct message){ .kind = MESSAGE_FINDINGS,
						    .findings = f });
}

static struct peer_finding *
finding_of(const struct findings_body *f, const char *node_id)
{
	for (uint32_t i = 0; i < f->peers.count; i++)
		if (str_eq(f->peers.v[i].node_id, node_id))
			return &f->peers.v[i];
	return NULL;
}

/* Adds the peers that do not answer gossip to the driver's findings. */
static void
put_silent(struct node *n, const struct doctor_check *x,
	   struct findings_body *f)
{
	uint32_t count = f->peers.count;
	struct peer_finding *v = arena_array(
		&n->step.arena, count + x->body.peers.count, sizeof(*v));

	for (uint32_t i = 0; i < count; i++)
		v[i] = f->peers.v[i];
	f->peers.v = v;
	for (uint32_t i = 0; i < x->body.peers.count; i++) {
		const char *id = x->body.peers.v[i].node_id;
		struct peer_finding *known;

		if (str_empty(id) || !alive_ping_unanswered(n, id))
			continue;
		known = finding_of(f, id);
		if (known == NULL) {
			known = &v[f->peers.count++];
			*known = (struct peer_finding){ .node_id = id };
		}
		known->silent = true;
	}
}

static void
put_first(struct node *n, struct findings_body *f, struct finding first)
{
	struct finding *v =
		arena_array(&n->step.arena, f->findings.count + 1, sizeof(*v));

	v[0] = first;
	for (uint32_t i = 0; i < f->findings.count; i++)
		v[i + 1] = f->findings.v[i];
	f->findings.v = v;
	f->findings.count++;
}

/* Adds a finding if the disk is full, or nearly. */
static void
put_disk(struct node *n, struct findings_body *f)
{
	enum disk_level level = space_level(n);

	if (level != DISK_FINE)
		put_first(n, f,
			  (struct finding){ level == DISK_FULL
						    ? FINDING_DISK_FULL
						    : FINDING_DISK_NEARLY_FULL,
					    n->host.root_dir, space_text(n) });
}

static void
put_session(struct node *n, struct findings_body *f)
{
	const char *why =
		n->member.removed ? identity_trouble(n) : clocks_trouble(n);

	if (n->phase == NODE_WORKER && !session_is_open(n))
		put_first(
			n, f,
			(struct finding){
				FINDING_NO_SESSION, "",
				str_or(why, "the leader is not responding") });
}

/* The driver finds NAT by its route to a peer, which a single node lacks. */
static void
put_nat(struct node *n, const struct doctor_check *x, struct findings_body *f)
{
	if (x->body.only_encryption && x->body.peers.count == 0 &&
	    addr_is_foreign(str_or(x->body.data_addr, ""), &n->host.addrs))
		put_first(n, f,
			  (struct finding){ FINDING_BEHIND_NAT,
					    x->body.data_addr,
					    str_or(n->host.default_addr,
						   "another address") });
}

static void
forget(struct node *n)
{
	struct doctor_check *x = n->doctor.check;

	n->doctor.check = NULL;
	if (x == NULL)
		return;
	arena_fini(&x->arena);
	mem_free(x);
}

static void
report(struct node *n, const struct doctor_check *x)
{
	struct findings_body f = *x->found;

	f.wall_ns = x->wall_ns;
	f.last = true;
	put_silent(n, x, &f);
	put_disk(n, &f);
	put_session(n, &f);
	put_nat(n, x, &f);
	if (x->alone)
		doctor_alone_done(n, &f);
	else
		send_findings(n, &f);
	forget(n);
}

void
doctor_check_tick(struct node *n)
{
	struct doctor_check *x = n->doctor.check;

	if (x != NULL && x->asks < ASKS_MAX && n->now.mono_ms >= x->ask_ms)
		ask_peers(n, x);
	if (x != NULL && x->found != NULL && !awaits_answer(n, x))
		report(n, x);
}

void
doctor_check_done(struct node *n, const struct findings_body *found)
{
	struct doctor_check *x = n->doctor.check;

	if (x == NULL || found->number != x->body.number)
		return;
	x->found = arena_alloc(&x->arena, sizeof(*x->found));
	model_copy(&findings_body_type, found, &x->arena, x->found);
	if (!awaits_answer(n, x))
		report(n, x);
}

/* ---- requests ----------------------------------------------------------- */

static struct doctor_check *
check_new(struct node *n, const struct doctor_check_body *b)
{
	struct doctor_check *x = mem_new(sizeof(*x));

	arena_init(&x->arena);
	model_copy(&doctor_check_body_type, b, &x->arena, &x->body);
	x->body.peers.count =
		(uint32_t)min_u64(x->body.peers.count, DOCTOR_PEERS_MAX);
	x->wall_ns = n->now.wall_ns;
	x->silent_ms = n->now.mono_ms + DOCTOR_PING_MS;
	n->doctor.check = x;
	effect_add(n, EFFECT_DOCTOR_CHECK)->doctor_check = &x->body;
	return x;
}

/* The driver runs one check at a time. None takes long. */
static void
answer_busy(struct node *n, uint64_t number)
{
	struct finding busy = { .kind = FINDING_BUSY };
	struct findings_body f = { .number = number,
				   .wall_ns = n->now.wall_ns,
				   .last = true,
				   .findings = { &busy, 1 } };

	send_findings(n, &f);
}

void
doctor_on_check(struct node *n, const struct sender *from,
		const struct message *m)
{
	const struct doctor_check_body *b = m->doctor_check;
	struct findings_body clock = { .number = b->number,
				       .wall_ns = n->now.wall_ns };

	(void)from;
	if (n->session == NULL)
		return;
	send_findings(n, &clock);
	if (n->doctor.check != NULL) {
		answer_busy(n, b->number);
		return;
	}
	ask_peers(n, check_new(n, b));
}

void
doctor_check_alone(struct node *n, const struct doctor_check_body *b)
{
	struct finding busy = { .kind = FINDING_BUSY };
	struct findings_body f = { .number = b->number,
				   .last = true,
				   .findings = { &busy, 1 } };

	if (n->doctor.check != NULL)
		doctor_alone_done(n, &f);
	else
		check_new(n, b)->alone = true;
}

void
doctor_check_fini(struct node *n)
{
	forget(n);
}
