/*
 * audit.c - sends the leader those records of the audit that no transaction has
 * (core/audit). They wait in memory while there is no leader. The records of
 * users also go to the daemon's log, which a host may keep longer.
 */
#include "core/model/team/audit.h"

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/team/user.h"
#include "core/protocol/action.h"
#include "exec/os/clock.h"
#include "exec/os/log.h"
#include "exec/os/random.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/pending.h"
#include "net/daemon/image_load.h"

#define WAITING_MAX 200 /* records; at most half are no deeds */
#define PAUSE_S 0.2	/* between two batches */
#define RETRY_S 2.0
#define KEY_LEN 32

struct audit_outbox {
	struct daemon *d;
	struct arena arena;
	struct audit_records waiting;
	uint64_t lost;
	/* The batch that is being sent. Its key makes a retry harmless. */
	struct buf body;
	char key[KEY_LEN + 1];
	struct pending question;
	bool is_asking;
	ev_timer timer;
};

/* ---- sending ------------------------------------------------------------- */

static void
rest(struct audit_outbox *o, double seconds)
{
	ev_timer_set(&o->timer, seconds, 0);
	ev_timer_start(o->d->loop, &o->timer);
}

/* A leader of an earlier release never takes the batch. It is tried until the
 * upgrade. */
static void
on_answer(struct pending *p, const struct effect *f)
{
	struct audit_outbox *o = container_of(p, struct audit_outbox, question);
	const bool is_due = f->status >= 503 && node_id(o->d->node) != NULL;

	pending_remove(p);
	o->is_asking = false;
	if (!is_due)
		buf_fini(&o->body);
	rest(o, is_due ? RETRY_S : PAUSE_S);
}

static void
close_batch(struct audit_outbox *o)
{
	if (o->lost > 0)
		audit_append(
			&o->waiting,
			&(struct audit_record){
				.at = clock_wall_ns(),
				.action = "audit",
				.result = AUDIT_DROPPED,
				.detail = arena_printf(
					&o->arena,
					"%llu records are only in this node's "
					"log, because too many were waiting",
					(unsigned long long)o->lost) },
			&o->arena);
	model_json_write(&audit_batch_type, &(struct audit_batch){ o->waiting },
			 &o->body);
	random_hex(o->key, sizeof(o->key));
	arena_fini(&o->arena);
	o->waiting = (struct audit_records){ 0 };
	o->lost = 0;
}

static void
send_batch(struct audit_outbox *o)
{
	static const struct pending_ops ops = { .answer = on_answer };

	if (o->is_asking || ev_is_active(&o->timer))
		return;
	if (o->body.len == 0 && o->waiting.count > 0)
		close_batch(o);
	if (o->body.len == 0)
		return;
	o->is_asking = true;
	image_question_add(o->d, &o->question, &ops);
	inbox_add(&o->d->inbox, EVENT_REQUEST,
		  .request = &(struct request){ .id = o->question.id,
						.op = OP_AUDIT_ADD,
						.target = "",
						.key = o->key,
						.body = buf_cstr(&o->body),
						.body_len = o->body.len });
}

static void
on_rested(struct ev_loop *loop, ev_timer *w, int revents)
{
	(void)loop, (void)revents;
	send_batch(container_of(w, struct audit_outbox, timer));
}

/* Returns false if there is no room. */
static bool
queue(struct daemon *d, const struct audit_record *r)
{
	struct audit_outbox *o = d->audit;
	bool fits;

	if (o == NULL) {
		o = d->audit = mem_new(sizeof(*o));
		o->d = d;
		ev_init(&o->timer, on_rested);
	}
	fits = o->waiting.count < WAITING_MAX / (audit_is_deed(r) ? 1 : 2);
	if (fits)
		audit_append(&o->waiting, r, &o->arena);
	o->lost += !fits;
	send_batch(o);
	return fits;
}

/* ---- requests ------------------------------------------------------------ */

/* A refusal that is repeated is only counted. */
static void
write_to_log(const struct audit_record *r)
{
	owned(buf_fini) struct buf line = { 0 };

	buf_printf(&line, "audit: %s from %s: %s %s: %s%s%s",
		   str_or(r->user, "unknown"), r->source, r->action,
		   str_or(r->object, "-"),
		   r->result == AUDIT_DONE
			   ? "accepted"
			   : enum_name(&audit_result_names, r->result),
		   str_empty(r->detail) ? "" : ": ", str_or(r->detail, ""));
	if (r->result == AUDIT_REFUSED)
		log_print(LOG_WARN, "%s", buf_cstr(&line));
	else
		log_event(LOG_INFO, buf_cstr(&line));
}

/* A worker's request reaches the leader without its login. */
static bool
is_for_outbox(const struct daemon *d, const struct request *r, int status)
{
	return node_id(d->node) != NULL &&
	       (status >= 400 || !op_has_receipt(r->op) ||
		!op_is_for_leader(r->op) || node_state(d->node) == NULL);
}

void
api_audit(struct daemon *d, const struct request *r, int status,
	  struct bytes answer)
{
	owned(arena_fini) struct arena a = { 0 };
	struct audit_records one = { 0 };
	struct audit_record x = { .at = clock_wall_ns() };

	if (!action_record(r, status, answer, &a, &x))
		return;
	x.object = node_target_name(d->node, r, x.object, &a);
	audit_append(&one, &x, &a);
	if ((is_for_outbox(d, r, status) && !queue(d, one.v)) ||
	    r->user_id != NULL || r->role != 0)
		write_to_log(one.v);
}

void
api_audit_close(struct daemon *d)
{
	struct audit_outbox *o = d->audit;

	if (o == NULL)
		return;
	ev_timer_stop(d->loop, &o->timer);
	if (o->is_asking)
		pending_remove(&o->question);
	arena_fini(&o->arena);
	buf_fini(&o->body);
	mem_free(o);
	d->audit = NULL;
}
