/*
 * audit.c - sends the leader the audit records that are not part of a
 * transaction (core/audit). They wait in memory while there is no leader. The
 * records of users also go to the daemon's log, which a host may keep longer.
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

struct audit_outbox {
	struct daemon *d;
	struct arena arena;
	struct audit_records waiting;
	uint64_t lost;
	/* The batch that is being sent. Its key makes an early retry harmless.
	 * A late one may add the records twice, which is better than never. */
	struct buf body;
	char key[REQUEST_BRIEF_KEY_SIZE];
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

/* The batch is sent again while the leader is unavailable. */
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
	random_with(REQUEST_BRIEF_KEY, o->key, sizeof(o->key));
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
	fits = o->waiting.count < WAITING_MAX / (audit_had_effect(r) ? 1 : 2);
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

static void
record(struct daemon *d, const struct audit_record *x, bool is_for_leader,
       bool is_of_user)
{
	owned(arena_fini) struct arena a = { 0 };
	struct audit_records one = { 0 };

	if (!is_for_leader && !is_of_user)
		return;
	audit_append(&one, x, &a);
	if ((is_for_leader && !queue(d, one.v)) || is_of_user)
		write_to_log(one.v);
}

void
api_audit(struct daemon *d, const struct request *r, int status,
	  struct bytes answer)
{
	owned(arena_fini) struct arena a = { 0 };
	struct audit_record x = { .at = clock_wall_ns() };

	if (status == 202 && (r->params.announce || r->params.warn))
		return; /* the client will repeat it */
	if ((status < 400 &&
	     (op_row(r->op)->adds_image || node_is_step_of_run(d->node, r))) ||
	    !action_record(r, status, answer, &a, &x))
		return;
	x.object = node_target_name(d->node, r, x.object, &a);
	record(d, &x, is_for_outbox(d, r, status),
	       r->role != 0 || r->user_id != NULL);
}

struct audit_later {
	struct arena arena;
	struct audit_record record;
	bool is_of_user;
};

struct audit_later *
api_audit_begin(const struct request *r)
{
	struct audit_later *l = mem_new(sizeof(*l));
	struct audit_record x = { 0 };

	if (action_record(r, 200, (struct bytes){ 0 }, &l->arena, &x))
		model_copy(&audit_record_type, &x, &l->arena, &l->record);
	l->is_of_user = r->user_id != NULL;
	return l;
}

void
api_audit_name(struct audit_later *l, const char *object)
{
	if (str_empty(l->record.object))
		l->record.object = arena_strdup(&l->arena, object);
}

void
api_audit_end(struct daemon *d, struct audit_later *l, int result)
{
	l->record.at = clock_wall_ns();
	l->record.result = result;
	if (result != 0 && !str_empty(l->record.action))
		record(d, &l->record, node_id(d->node) != NULL, l->is_of_user);
	arena_fini(&l->arena);
	mem_free(l);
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
