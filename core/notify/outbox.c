/* outbox.c - see outbox.h. */
#include "core/notify/outbox.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/reason/old.h"

#define REMIND_NS (24 * 3600 * NS_PER_S)
/* A new leader knows of some problems only when the nodes have reported. */
#define SETTLE_MS 30000
#define WAIT_MAX_MS 10000
#define WAIT_PART 12 /* of a receiver's time "after" */
#define TEXT_MAX 600 /* bytes of a cause or remedy */

struct entry {
	struct list link;
	struct arena arena; /* owns the strings of notice */
	struct notice notice;
	uint64_t first_ms, seen_ms; /* when the problem was present */
	uint64_t kept_until_ms;	    /* it is not over before */
	int sent_as; /* its state in the message that is under way; or 0 */
};

void
outbox_init(struct outbox *d)
{
	*d = (struct outbox){ 0 };
	list_init(&d->entries);
}

static void
entry_free(struct entry *x)
{
	list_remove(&x->link);
	arena_fini(&x->arena);
	mem_free(x);
}

void
outbox_fini(struct outbox *d)
{
	list_each_safe (it, tmp, &d->entries)
		entry_free(container_of(it, struct entry, link));
}

static struct entry *
entry_new(struct outbox *d, struct now now)
{
	struct entry *x = mem_new(sizeof(*x));

	x->first_ms = x->seen_ms = now.mono_ms;
	list_append(&d->entries, &x->link);
	return x;
}

/* from may point into the entry. */
static void
entry_set(struct entry *x, struct notice from)
{
	struct arena old = x->arena;

	arena_init(&x->arena);
	model_copy(&notice_type, &from, &x->arena, &x->notice);
	arena_fini(&old);
}

/* ---- the tables ---------------------------------------------------------- */

void
outbox_load(struct outbox *d, struct notices stored, struct now now)
{
	for (uint32_t i = 0; i < stored.count; i++) {
		struct entry *x = entry_new(d, now);

		entry_set(x, stored.v[i]);
		x->kept_until_ms = now.mono_ms + SETTLE_MS;
	}
}

struct notices
outbox_stored(const struct outbox *d, struct arena *a)
{
	struct notices ret = { 0 };

	list_each_of (const struct entry, x, &d->entries)
		if (x->notice.state != 0)
			model_copy(&notice_type, &x->notice, a,
				   array_push(&ret, a));
	return ret;
}

/* ---- problems ------------------------------------------------------------ */

static struct entry *
entry_find(const struct outbox *d, const char *key, const char *cause_key)
{
	list_each_of (struct entry, x, &d->entries)
		if (str_eq(x->notice.key, key) &&
		    str_eq(str_or(x->notice.cause_key, key), cause_key))
			return x;
	return NULL;
}

/* Returns NULL if the problem is new, and its kind has no room. */
static struct entry *
entry_for(struct outbox *d, const struct problem *p, const char *cause_key,
	  struct now now)
{
	struct entry *known = entry_find(d, p->key, cause_key);
	size_t of_kind = 0;

	if (known != NULL)
		return known;
	list_each_of (struct entry, x, &d->entries)
		of_kind += str_eq(x->notice.kind, p->kind);
	if (of_kind >= OUTBOX_KIND_MAX)
		return NULL;
	known = entry_new(d, now);
	entry_set(known, (struct notice){ .cause_key = cause_key });
	return known;
}

static const char *
clipped(const char *text, struct arena *a)
{
	if (strlen(text) <= TEXT_MAX)
		return text;
	return arena_printf(a, "%.*s...", (int)str_utf8_whole(text, TEXT_MAX),
			    text);
}

/* Programs print passwords, so a receiver gets the text that viewers get. */
static const char *
without_output(const char *cause, struct arena *a)
{
	const size_t len = old_public_len(cause);

	if (cause[len] == '\0')
		return cause;
	return arena_printf(a, "%.*s (for the details: swarm problems)",
			    (int)len, cause);
}

/* A loss may be sent after its cause, so it carries the summary of the whole
 * incident. */
static struct problem
with_summary(struct problems all, struct problem p)
{
	for (size_t i = 0; p.is_event && i < all.count; i++)
		if (str_eq(all.v[i].key, p.cause_key)) {
			p.effect = all.v[i].effect;
			p.next = all.v[i].next;
		}
	return p;
}

/* The start of a problem stays the first one that was known. */
static void
describe(struct entry *x, const struct problem *p, struct now now)
{
	owned(arena_fini) struct arena a = { 0 };
	struct notice n = x->notice;

	n.key = p->key;
	n.kind = p->kind;
	n.type = p->type;
	n.id = p->id;
	n.name = p->name;
	n.cause = clipped(without_output(p->cause, &a), &a);
	n.effect = clipped(str_or(p->effect, ""), &a);
	n.remedy = clipped(p->remedy, &a);
	n.next = clipped(str_or(p->next, ""), &a);
	n.incident = p->is_event ? str_or(p->cause_key, p->key) : NULL;
	if (n.since == 0)
		n.since = p->since != 0 && p->since < now.wall_ns ? p->since
								  : now.wall_ns;
	entry_set(x, n);
}

/* The start time in the tables also counts, because leaders may change more
 * often than the "after" period. */
static bool
has_lasted(const struct entry *x, const struct problem *p, int64_t after_ns,
	   struct now now)
{
	return (int64_t)(now.mono_ms - x->first_ms) * NS_PER_MS >= after_ns ||
	       (p->since != 0 && now.wall_ns - p->since >= after_ns);
}

static void
move(struct outbox *d, struct entry *x, enum notice_state to)
{
	x->notice.state = (int)to;
	d->changed = true;
}

static void
is_there(struct outbox *d, const struct problem *p, int64_t after_ns,
	 struct now now)
{
	struct entry *x = entry_for(d, p, p->key, now);

	if (x == NULL)
		return;
	describe(x, p, now);
	x->seen_ms = now.mono_ms;
	x->kept_until_ms = now.mono_ms + (uint64_t)(after_ns / NS_PER_MS);
	if (p->is_event && x->notice.state != 0 && p->since > x->notice.since) {
		x->notice.since = p->since;
		x->notice.until = 0;
		x->sent_as = 0;
		move(d, x, NOTICE_NEW);
	}
	/* The receiver may have got the end already. */
	if (x->notice.state == NOTICE_OVER) {
		x->notice.until = 0;
		move(d, x, NOTICE_NEW);
	}
	if (x->notice.state == 0 && has_lasted(x, p, after_ns, now))
		move(d, x, NOTICE_NEW);
}

static void
is_gone(struct outbox *d, struct entry *x, struct now now)
{
	if (x->notice.state == 0) {
		entry_free(x);
	} else if (x->notice.state != NOTICE_OVER) {
		x->notice.until =
			now.wall_ns -
			(int64_t)(now.mono_ms - x->seen_ms) * NS_PER_MS;
		move(d, x, NOTICE_OVER);
	}
}

/* A problem that was reported before its cause was known keeps its own
 * messages. */
static bool
is_sent_separately(const struct outbox *d, const struct problem *p)
{
	const struct entry *x = entry_find(d, p->key, p->key);

	return !problem_follows(p) || p->is_event ||
	       (x != NULL && x->notice.state != 0);
}

/* Only the first message about a cause introduces its consequences. */
static void
add_consequence(struct outbox *d, const struct problem *p, struct now now)
{
	const struct entry *cause = entry_find(d, p->cause_key, p->cause_key);
	struct entry *x = NULL;

	if (cause != NULL && cause->notice.state == NOTICE_NEW &&
	    cause->sent_as == 0)
		x = entry_for(d, p, p->cause_key, now);
	if (x != NULL)
		describe(x, p, now);
}

/* A problem that persists after its cause is resolved stays open, and is
 * reported separately. */
static void
follow_cause(struct outbox *d, struct entry *x)
{
	const struct entry *cause =
		entry_find(d, x->notice.cause_key, x->notice.cause_key);
	const struct entry *own = entry_find(d, x->notice.key, x->notice.key);

	if (cause == NULL || (own != NULL && own->notice.state != 0)) {
		entry_free(x);
	} else if (x->notice.state != cause->notice.state) {
		x->notice.until = cause->notice.until;
		move(d, x, (enum notice_state)cause->notice.state);
	}
}

/* A loss does not wait for its own "after" period if a message about its
 * incident is due. */
static void
join_incident(struct outbox *d, struct entry *x)
{
	list_each_of (const struct entry, y, &d->entries)
		if (x->notice.state == 0 && y->notice.state == NOTICE_NEW &&
		    notice_shares_incident(&x->notice, &y->notice))
			move(d, x, NOTICE_NEW);
}

/* The entry of a cause comes before those that follow from it. */
void
outbox_look(struct outbox *d, const struct receiver *r, struct problems all,
	    struct now now)
{
	for (size_t i = 0; i < all.count; i++) {
		const struct problem p = with_summary(all, all.v[i]);

		if (!str_eq(p.id, r->head.id) && !p.is_routine &&
		    is_sent_separately(d, &p))
			is_there(d, &p, r->spec.after_ns.v, now);
	}
	list_each_of (struct entry, x, &d->entries)
		if (x->seen_ms == now.mono_ms && !str_empty(x->notice.incident))
			join_incident(d, x);
	for (size_t i = 0; i < all.count; i++)
		if (!is_sent_separately(d, &all.v[i]))
			add_consequence(d, &all.v[i], now);
	list_each_safe (it, tmp, &d->entries) {
		struct entry *x = container_of(it, struct entry, link);

		if (notice_follows(&x->notice))
			follow_cause(d, x);
		else if (x->kept_until_ms < now.mono_ms)
			is_gone(d, x, now);
	}
	d->looked_ms = now.mono_ms;
}

/* Infrequent polls could miss brief recurrences of the problem, and report it
 * as resolved too early. */
static bool
may_be_over(const struct outbox *d, const struct entry *x)
{
	return x->notice.state != 0 && x->notice.state != NOTICE_OVER &&
	       !notice_follows(&x->notice) && x->seen_ms != d->looked_ms;
}

bool
outbox_can_wait(const struct outbox *d, const struct receiver *r,
		struct now now)
{
	const uint64_t after_ms = (uint64_t)(r->spec.after_ns.v / NS_PER_MS);

	list_each_of (const struct entry, x, &d->entries)
		if (may_be_over(d, x))
			return false;
	return now.mono_ms <
	       d->looked_ms + min_u64(after_ms / WAIT_PART, WAIT_MAX_MS);
}

/* ---- messages ------------------------------------------------------------ */

/* A time far ahead was stored by a wrong clock. */
static bool
needs_reminder(const struct notice *n, struct now now)
{
	int64_t age_ns = now.wall_ns - n->notified_at;

	return n->state == NOTICE_OPEN &&
	       (age_ns >= REMIND_NS || age_ns <= -REMIND_NS);
}

static bool
is_news(const struct notice *n)
{
	return n->state == NOTICE_NEW || n->state == NOTICE_OVER;
}

bool
outbox_has_message(const struct outbox *d, struct now now)
{
	list_each_of (const struct entry, x, &d->entries)
		if (is_news(&x->notice) || needs_reminder(&x->notice, now))
			return true;
	return false;
}

/* A reminder has all open problems, so that there is only one a day. */
struct notices
outbox_message(struct outbox *d, struct now now, struct arena *a)
{
	struct notices ret = { 0 };
	bool reminds = false;

	list_each (it, &d->entries)
		reminds |= needs_reminder(
			&container_of(it, struct entry, link)->notice, now);
	list_each_of (struct entry, x, &d->entries) {
		x->sent_as =
			reminds || is_news(&x->notice) ? x->notice.state : 0;
		if (x->sent_as != 0)
			model_copy(&notice_type, &x->notice, a,
				   array_push(&ret, a));
	}
	return ret;
}

void
outbox_sent(struct outbox *d, struct now now)
{
	list_each_safe (it, tmp, &d->entries) {
		struct entry *x = container_of(it, struct entry, link);
		int sent_as = x->sent_as;

		x->sent_as = 0;
		if (sent_as != 0)
			x->notice.notified_at = now.wall_ns;
		if (sent_as == NOTICE_OVER && x->notice.state == NOTICE_OVER)
			entry_free(x);
		else if (sent_as == NOTICE_NEW && x->notice.state == NOTICE_NEW)
			x->notice.state = NOTICE_OPEN;
	}
	d->changed = true;
}
