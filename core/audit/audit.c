/* audit.c - the feature's row: adds records, and lists them; see audit.h. */
#include "core/audit/audit.h"

#include <stdlib.h>

#include "core/base/id.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/naming.h"
#include "core/model/stack_entry.h"
#include "core/protocol/action.h"
#include "core/protocol/stack.h"
#include "core/history/history.h"
#include "core/model/point.h"
#include "core/model/team/user.h"
#include "core/model/status.h"
#include "core/codec/strings.h"

#define BATCH_MAX 256  /* records of one request */
#define PAGES_MAX 4096 /* while the controllers rest */

static struct audit_page *
add_page(struct control *c, struct audit_records all)
{
	struct audit_page *p = object_new(OBJECT_AUDIT);
	char id[ID_LEN + 1];

	id_make(c->env->rand_state, id);
	p->head.id = arena_strdup(object_arena(p), id);
	audit_pack(p, all);
	tx_put(&c->ret->tx, p, TX_ABSENT);
	return p;
}

static const char *
asker_name(const struct control *c)
{
	const struct node_object *n =
		state_get(c->env->state, OBJECT_NODE, control_asker(c));

	return n != NULL ? node_name(n) : control_asker(c);
}

/* ---- changes of the tables ----------------------------------------------- */

/* Returns the object of an operation if users know it by a name, or NULL. */
static const struct object *
named_object(const struct control *c, const struct tx_op *op)
{
	const struct object *o =
		op->object ?: state_get(c->env->state, op->type, op->id);

	return o != NULL && object_traits(o->type)->name != NULL &&
			       !object_traits(o->type)->is_incidental
		       ? o
		       : NULL;
}

static const char *
name_in_record(const struct object *o, struct arena *a)
{
	const struct task *t = (const void *)o;

	return o->type == OBJECT_TASK && !str_empty(t->service_name)
		       ? t->service_name
		       : str_or(object_name(o, a), o->id);
}

static void
put_list(struct buf *to, const char *word, const struct strings *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		buf_printf(to, "%s%s", i == 0 ? word : ",", all->v[i]);
}

/* The record may be cut, so the role and the first key come first. */
static const char *
rights_text(const struct team_user *u, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	char when[TIME_TEXT_MAX];

	buf_puts(&text, enum_name(&user_role_names, u->spec.role));
	if (u->keys.count > 0)
		buf_printf(&text, ", key %s", u->keys.v[0].fingerprint);
	put_list(&text, ", stacks ", &u->spec.stacks);
	put_list(&text, ", trust ", &u->spec.trusted);
	for (uint32_t i = 0; i < u->spec.previews.count; i++)
		buf_printf(&text, ", previews of %s",
			   u->spec.previews.v[i].stack);
	time_format(u->spec.expires_at / NS_PER_S * NS_PER_S, when);
	if (u->spec.expires_at != 0)
		buf_printf(&text, ", until %s", when);
	for (uint32_t i = 1; i < u->keys.count; i++)
		buf_printf(&text, ", key %s", u->keys.v[i].fingerprint);
	return arena_strdup(a, buf_cstr(&text));
}

/* The target may be an ID, and a request that creates an object has none. */
static void
describe(const struct control *c, const struct stack_answer *said,
	 struct audit_record *ret)
{
	const struct tx *tx = &c->ret->tx;
	struct name_list names = { 0 };

	for (uint32_t i = 0; said != NULL && i < said->changes.count; i++)
		if (said->changes.v[i].action != STACK_UNCHANGED)
			name_list_add(&names, c->a, said->changes.v[i].name);
	for (size_t i = 0; said == NULL && i < tx->count; i++) {
		const struct object *o = named_object(c, &tx->ops[i]);

		if (o == NULL)
			continue;
		if (str_empty(ret->object) || str_eq(ret->object, o->id))
			ret->object = name_in_record(o, c->a);
		else if (!str_eq(ret->object, name_in_record(o, c->a)))
			name_list_add(&names, c->a, name_in_record(o, c->a));
	}
	ret->detail = name_list_text(&names, c->a);
	if (tx->ops[0].type == OBJECT_USER)
		ret->detail = rights_text(
			(const void *)named_object(c, &tx->ops[0]), c->a);
	if (c->r->op == OP_POINT_REMOVE) {
		const struct point *p =
			state_get(c->env->state, OBJECT_POINT, c->r->target);

		ret->object = p->stack;
		ret->detail = point_name(p, c->a);
	}
}

/* Returns the entry that the request has added or joined, or NULL. */
static const struct stack_entry *
entry_of(const struct tx *tx, const struct stack_answer *said)
{
	const struct stack_entry *ret = NULL;

	for (size_t i = 0; i < tx->count; i++) {
		const struct stack_entry *e = tx->ops[i].object;

		if (e == NULL || tx->ops[i].type != OBJECT_ENTRY)
			continue;
		if (said != NULL && str_eq(e->head.id, said->record))
			return e->result == ENTRY_RUNNING ? e : NULL;
		if (ret == NULL || e->number > ret->number)
			ret = e;
	}
	return ret != NULL && ret->result == ENTRY_RUNNING ? ret : NULL;
}

/* "stack run --rm" has its record already. */
static bool
is_end_of_run(const struct control *c)
{
	const struct task *t =
		state_get(c->env->state, OBJECT_TASK, str_or(c->r->target, ""));

	return c->r->op == OP_TASK_REMOVE && t != NULL && task_is_one_off(t) &&
	       task_state_ended(t->status.state);
}

static void
record_change(struct control *c, struct stack_answer *said)
{
	const struct request *r = c->r;
	const struct stack_entry *e = entry_of(&c->ret->tx, said);
	const struct strings awaited = audit_awaited(c);
	struct audit_records all = { 0 };
	struct audit_record x = { .at = c->env->now.wall_ns,
				  .user = r->login,
				  .source = r->source,
				  .action = op_action(r->op),
				  .object = action_object(r),
				  .result = action_is_async(r->op) || e != NULL
						    ? AUDIT_STARTED
						    : AUDIT_DONE };
	struct audit_page *p;

	if (str_empty(r->source) || !op_is_audited(r->op) ||
	    c->ret->tx.count == 0 || is_end_of_run(c))
		return;
	x.node = asker_name(c);
	describe(c, said, &x);
	if (e != NULL && e->request != NULL && r->op != OP_STACK_REMOVE)
		x.detail = "queued";
	if (e != NULL && e->request == NULL)
		x.detail = arena_printf(
			c->a, "entry %llu%s%s", (unsigned long long)e->number,
			str_empty(x.detail) ? "" : ": ", x.detail);
	audit_append(&all, &x, c->a);
	p = add_page(c, all);
	if (e != NULL)
		p->entry = arena_strdup(object_arena(p), e->head.id);
	else
		p->awaited = strings_copy(&awaited, object_arena(p));
}

/* ---- records of nodes ---------------------------------------------------- */

/* A node can speak only of itself. */
static void
add_records(struct control *c)
{
	struct audit_records all = { 0 };
	struct audit_batch b;

	if (!control_body(c, &audit_batch_type, &b))
		return;
	for (uint32_t i = 0; i < min_u64(b.all.count, BATCH_MAX); i++) {
		b.all.v[i].node = asker_name(c);
		audit_append(&all, &b.all.v[i], c->a);
	}
	if (state_count(c->env->state, OBJECT_AUDIT) >= PAGES_MAX) {
		control_error(c->ret, 503, "the audit log is currently full");
	} else if (all.count == 0) {
		control_reply_text(c, "");
	} else {
		(void)add_page(c, all);
		control_propose(c, 200, "");
	}
}

/* ---- the list ------------------------------------------------------------ */

struct row {
	struct audit_record record;
	uint64_t made, index; /* order records of the same time */
};
struct listing {
	struct control *c;
	struct filters filters;
	int64_t since, until;
	LIST_OF(struct row) rows;
};

static int
by_time(const void *x, const void *y)
{
	const struct row *a = x, *b = y;

	if (a->record.at != b->record.at)
		return a->record.at < b->record.at ? -1 : 1;
	if (a->made != b->made)
		return a->made < b->made ? -1 : 1;
	return a->index < b->index ? -1 : a->index > b->index;
}

/* A gap may hide records that would match, so only its user and time count. */
static bool
matches(const struct listing *l, const struct audit_record *r)
{
	const struct filters *f = &l->filters;

	if (!filters_match(f, "user", r->user) || r->at < l->since)
		return false;
	return r->result == AUDIT_DROPPED ||
	       (r->at <= l->until &&
		control_filter_prefix(f, "action", r->action) &&
		control_filter_prefix(f, "object", r->object) &&
		filters_match(f, "node", r->node) &&
		filters_match(f, "result",
			      enum_name(&audit_result_names, r->result)));
}

static void
add_row(struct listing *l, const struct audit_page *p,
	const struct audit_record *r)
{
	const struct row row = { *r, p->head.made, l->rows.count };

	if (matches(l, r))
		*array_push(&l->rows, l->c->a) = row;
}

static void
add_rows(struct listing *l, const struct audit_page *p)
{
	const struct audit_records all = audit_unpack(p, l->c->a);

	if (p->dropped > 0 && all.count > 0)
		add_row(l, p,
			&(struct audit_record){
				.at = all.v[0].at,
				.user = all.v[0].user,
				.action = "audit",
				.result = AUDIT_DROPPED,
				.detail = arena_printf(
					l->c->a,
					"%llu earlier records of this user "
					"were dropped to save space",
					(unsigned long long)p->dropped) });
	for (uint32_t i = 0; i < all.count; i++)
		add_row(l, p, &all.v[i]);
}

static bool
read_time(struct control *c, const char *key, const char *text, int64_t *ret)
{
	if (text == NULL || time_parse_moment(text, c->env->now.wall_ns, ret))
		return true;
	control_error(c->ret, 400, "invalid value for %s: want a time", key);
	return false;
}

static void
list_records(struct control *c)
{
	static const char *const allowed[] = { "action", "node", "object",
					       "result", "user", NULL };
	static const char *const results[] = { "done",	  "started",
					       "failed",  "refused",
					       "unknown", "overtaken",
					       "dropped", NULL };
	struct listing l = { c, .since = INT64_MIN, .until = INT64_MAX };
	struct audit_records all = { 0 }; /* with the repeats of loose pages */
	struct control_list out;

	if (!control_filters(c, allowed, &l.filters) ||
	    !control_filter_words(c, &l.filters, "result", results) ||
	    !read_time(c, "since", c->r->params.since, &l.since) ||
	    !read_time(c, "until", c->r->params.until, &l.until))
		return;
	state_each (struct audit_page, p, c->env->state, OBJECT_AUDIT)
		add_rows(&l, p);
	if (l.rows.count > 1)
		qsort(l.rows.v, l.rows.count, sizeof(*l.rows.v), by_time);
	for (uint32_t i = 0; i < l.rows.count; i++)
		audit_append(&all, &l.rows.v[i].record, c->a);
	control_list_begin(c, (struct object_span){ 0 }, &out);
	for (uint32_t i = 0; i < all.count; i++)
		control_list_put(&out, &audit_record_type, &all.v[i]);
	control_list_end(&out);
}

static const struct control_handler handlers[] = {
	{ OP_AUDIT_LIST, list_records },
	{ OP_AUDIT_ADD, add_records },
	{ 0 },
};

const struct feature audit_feature = {
	.name = "audit",
	.wakes = ON(AUDIT) | ON(ENTRY),
	.size = sizeof(struct judge),
	.init = judge_init,
	.fini = judge_fini,
	.changed = audit_results_changed,
	.step = audit_step,
	.handlers = handlers,
	.audit = record_change,
};
