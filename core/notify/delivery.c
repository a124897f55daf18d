/* delivery.c - see delivery.h. */
#include "core/notify/delivery.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/json.h"
#include "core/base/name_list.h"
#include "core/base/printable.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/fields.h"

/* Discord refuses more than 2,000 characters.
 * ntfy makes a file of more than 4,096 bytes. */
#define DETAILS_MAX 1400
#define LINES_MAX 1700

/* clang-format off */
#define THIS struct delivery
LOCAL_TYPE(delivery, "Delivery",
	STRING(url, "URL", 2, 0),
	STRING(type, "Type", 3, 0),
	STRING(body, "Body", 4, 0),
	BOOL(only_connects, "OnlyConnects", 5, OMIT));
#undef THIS

#define THIS struct delivery_answer
LOCAL_TYPE(delivery_answer, "DeliveryAnswer",
	I64(status, "Status", 1, 0),
	I64(retry_after_ns, "RetryAfter", 2, 0),
	STRING(refusal, "Refusal", 3, 0));
#undef THIS
/* clang-format on */

/* It gives up before a client's request would. */
const struct call_kind delivery_call = { "deliver", &delivery_type,
					 &delivery_answer_type, 15 };

/* ---- the text ------------------------------------------------------------ */

struct writer {
	enum receiver_format format;
	struct buf text;
};

/* Causes quote programs. Slack would take <!channel> for a call to everybody,
 * and Google Chat <users/all>. A backquote would end a block of plain text.
 * Returns NULL if the character at this place can stay. */
static const char *
escape_of(enum receiver_format format, const char *at)
{
	bool is_block =
		format == RECEIVER_GOOGLE_CHAT || format == RECEIVER_DISCORD;

	if (is_block && *at == '`')
		return "'";
	if (format == RECEIVER_GOOGLE_CHAT && *at == '<' && at[1] != ' ')
		return "< ";
	if (format != RECEIVER_SLACK)
		return NULL;
	return *at == '&'   ? "&amp;"
	       : *at == '<' ? "&lt;"
	       : *at == '>' ? "&gt;"
			    : NULL;
}

static void
put_line(struct writer *w, const char *line)
{
	const char *end = line + strlen(line);

	for (size_t len; line < end; line += max_u64(len, 1)) {
		const char *escape = escape_of(w->format, line);

		len = str_utf8_len(line, (size_t)(end - line));
		if (len == 0 || printable_control_len(line) > 0)
			buf_putc(&w->text, ' ');
		else if (escape != NULL)
			buf_puts(&w->text, escape);
		else
			buf_put(&w->text, line, len);
	}
	buf_putc(&w->text, '\n');
}

static const char *
headline(const struct notice *n, const char *names, int64_t now_ns,
	 struct arena *a)
{
	static const char *const words[] = { [NOTICE_NEW] = "PROBLEM",
					     [NOTICE_OPEN] = "ONGOING",
					     [NOTICE_OVER] = "RESOLVED" };
	int64_t end_ns = n->state == NOTICE_OVER ? n->until : now_ns;
	char age[TIME_TEXT_MAX];

	duration_human(end_ns > n->since ? end_ns - n->since : 0, age);
	if (age[0] >= 'A' && age[0] <= 'Z')
		age[0] += 'a' - 'A';
	return arena_printf(a, "%s: %s%s: %s, %s %s", words[n->state],
			    n->state == NOTICE_OVER || str_empty(n->effect)
				    ? ""
				    : arena_printf(a, "%s ", n->effect),
			    names, n->kind,
			    n->state == NOTICE_OVER ? "after" : "for", age);
}

static bool
is_same_for_other_volume(const struct notice *x, const struct notice *y)
{
	return str_eq(x->type, "volume") && str_empty(x->incident) &&
	       str_eq(x->kind, y->kind) && str_eq(x->cause, y->cause) &&
	       str_eq(x->remedy, y->remedy);
}

/* Returns the notice whose paragraph covers n. For a loss, that is its cause if
 * the message has it, or else the first loss of that cause. Volumes with the
 * same text share a paragraph, too. */
static const struct notice *
paragraph_of(const struct notices *all, const struct notice *n)
{
	const struct notice *first = NULL;

	for (const struct notice *x = all->v; x < all->v + all->count; x++) {
		if (x->state != n->state || notice_follows(x) ||
		    !(notice_shares_incident(n, x) ||
		      is_same_for_other_volume(n, x)))
			continue;
		if (str_eq(x->key, n->incident))
			return x;
		first = first ?: x;
	}
	return first ?: n;
}

/* Returns the objects of n's kind that its paragraph covers. */
static const char *
names_of(const struct notices *all, const struct notice *n, struct arena *a)
{
	struct name_list names = { 0 };

	for (const struct notice *x = all->v; x < all->v + all->count; x++)
		if (!notice_follows(x) && str_eq(x->kind, n->kind) &&
		    paragraph_of(all, x) == n)
			name_list_add(&names, a, x->name);
	return name_list_text(&names, a);
}

/* Names each kind once, with its object or the number of its objects. */
static struct name_list
consequences_of(const struct notices *all, const struct notice *n,
		struct arena *a)
{
	LIST_OF(struct kind {
		const struct notice *first;
		size_t count;
	})
	kinds = { 0 };
	struct name_list ret = { 0 };

	for (const struct notice *x = all->v; x < all->v + all->count; x++) {
		uint32_t i = 0;

		if (notice_follows(x) ? !str_eq(x->cause_key, n->key)
				      : str_eq(x->kind, n->kind) ||
						paragraph_of(all, x) != n)
			continue;
		while (i < kinds.count &&
		       !str_eq(kinds.v[i].first->kind, x->kind))
			i++;
		if (i == kinds.count)
			*array_push(&kinds, a) = (struct kind){ x, 0 };
		kinds.v[i].count++;
	}
	for (uint32_t i = 0; i < kinds.count; i++) {
		const struct kind *k = &kinds.v[i];

		name_list_add(
			&ret, a,
			k->count > 1
				? arena_printf(a, "%s (%s and %zu more)",
					       k->first->kind, k->first->name,
					       k->count - 1)
				: arena_printf(a, "%s (%s)", k->first->kind,
					       k->first->name));
	}
	return ret;
}

/* Leaves out the details, or all of it, if the text would get too long. Returns
 * false in the second case. */
static bool
put_notice(struct writer *w, const struct notice *n,
	   const struct delivery_news *news)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct name_list more = consequences_of(&news->notices, n, &a);
	size_t begin = w->text.len, details;

	put_line(w, headline(n, names_of(&news->notices, n, &a), news->now_ns,
			     &a));
	details = w->text.len;
	if (n->state != NOTICE_OVER || n->notified_at == 0)
		put_line(w, arena_printf(&a, "Cause: %s", n->cause));
	if (n->state != NOTICE_OVER)
		put_line(w,
			 str_empty(n->next)
				 ? arena_printf(&a, "Remedy: %s", n->remedy)
				 : arena_printf(&a, "Next step: %s", n->next));
	if (more.count > 0 && n->state != NOTICE_OVER)
		put_line(w, arena_printf(&a, "Caused by this: %s",
					 name_list_text(&more, &a)));
	if (w->text.len > DETAILS_MAX)
		w->text.len = details;
	else
		buf_putc(&w->text, '\n');
	if (w->text.len > LINES_MAX)
		w->text.len = begin;
	return w->text.len > begin;
}

/* The first line is what a phone shows, so new problems come first. */
static void
put_text(struct writer *w, const struct delivery_news *news, struct arena *a)
{
	size_t left_out = 0;

	if (news->notices.count == 0)
		put_line(w, "TEST: alerts about this cluster's problems will "
			    "be sent here.");
	for (int state = NOTICE_NEW; state <= NOTICE_OVER; state++)
		for (uint32_t i = 0; i < news->notices.count; i++)
			if (news->notices.v[i].state == state &&
			    !notice_follows(&news->notices.v[i]) &&
			    paragraph_of(&news->notices, &news->notices.v[i]) ==
				    &news->notices.v[i])
				left_out += !put_notice(w, &news->notices.v[i],
							news);
	if (left_out > 0)
		buf_printf(&w->text, "And %zu more: see \"swarm problems\".\n",
			   left_out);
	put_line(w, arena_printf(a, "(from swarm on %.64s)", news->hostname));
	w->text.len--;
}

/* ---- the formats --------------------------------------------------------- */

static void
put_json(const struct delivery_news *news, const char *text, struct buf *out)
{
	struct json w = { .out = out };
	char now[TIME_TEXT_MAX];

	time_format(news->now_ns, now);
	json_open(&w, '{');
	json_put_str(&w, "Cluster", news->cluster_id);
	json_put_str(&w, "Manager", news->hostname);
	json_put_str(&w, "Time", now);
	json_put_bool(&w, "Test", news->notices.count == 0);
	json_put_str(&w, "Text", text);
	json_put_open(&w, "Problems", '[');
	for (uint32_t i = 0; i < news->notices.count; i++) {
		owned(buf_fini) struct buf one = { 0 };

		model_json_write(&notice_type, &news->notices.v[i], &one);
		json_raw(&w, buf_cstr(&one));
	}
	json_close(&w, ']');
	json_close(&w, '}');
}

static const char *
quoted(const char *text, struct arena *a)
{
	owned(buf_fini) struct buf out = { 0 };

	json_quote(&out, text);
	return arena_strdup(a, buf_cstr(&out));
}

static const char *
quoted_block(const char *text, struct arena *a)
{
	return quoted(arena_printf(a, "```\n%s\n```", text), a);
}

/* An Adaptive Card. Unlike a TextBlock, a TextRun has no Markdown. */
static void
put_teams(const char *text, struct arena *a, struct buf *out)
{
	const char *comma = "";

	buf_puts(out,
		 "{\"type\":\"message\",\"attachments\":[{\"contentType\":"
		 "\"application/vnd.microsoft.card.adaptive\",\"content\":"
		 "{\"type\":\"AdaptiveCard\",\"version\":\"1.2\",\"body\":[");
	for (size_t len; *(text += strspn(text, "\n")) != '\0'; text += len) {
		len = strcspn(text, "\n");
		buf_printf(out,
			   "%s{\"type\":\"RichTextBlock\",\"inlines\":"
			   "[{\"type\":\"TextRun\",\"text\":%s}]}",
			   comma, quoted(arena_strndup(a, text, len), a));
		comma = ",";
	}
	buf_puts(out, "]}}]}");
}

/* Google Chat refuses other members. Discord's flag 4 turns previews off. */
static void
put_body(struct writer *w, const struct delivery_news *news, struct arena *a,
	 struct buf *out)
{
	const char *text = buf_cstr(&w->text);

	switch (w->format) {
	case RECEIVER_JSON:
		put_json(news, text, out);
		return;
	case RECEIVER_SLACK:
		buf_printf(out,
			   "{\"text\":%s,\"mrkdwn\":false,"
			   "\"unfurl_links\":false}",
			   quoted(text, a));
		return;
	case RECEIVER_NTFY:
		buf_puts(out, text);
		return;
	case RECEIVER_GOOGLE_CHAT:
		buf_printf(out, "{\"text\":%s}", quoted_block(text, a));
		return;
	case RECEIVER_DISCORD:
		buf_printf(out,
			   "{\"content\":%s,\"flags\":4,"
			   "\"allowed_mentions\":{\"parse\":[]}}",
			   quoted_block(text, a));
		return;
	case RECEIVER_TEAMS:
		put_teams(text, a, out);
		return;
	}
	unreachable();
}

/* These services are often taken for imitations of Slack. Discord is one at an
 * address that ends in /slack. */
static enum receiver_format
format_of(const struct receiver *r, struct arena *a)
{
	static const struct {
		const char *domain;
		enum receiver_format format;
	} known[] = {
		{ ".chat.googleapis.com", RECEIVER_GOOGLE_CHAT },
		{ ".discord.com", RECEIVER_DISCORD },
		{ ".discordapp.com", RECEIVER_DISCORD },
		{ ".api.powerplatform.com", RECEIVER_TEAMS },
		{ ".logic.azure.com", RECEIVER_TEAMS },
	};
	const char *host = str_or(r->host, "");

	if (r->spec.format != RECEIVER_SLACK ||
	    strstr(r->url, "/slack") != NULL)
		return (enum receiver_format)r->spec.format;
	host = arena_printf(a, ".%.*s", (int)strcspn(host, ":"), host);
	for (size_t i = 0; i < ARRAY_LEN(known); i++)
		if (str_ends(host, known[i].domain))
			return known[i].format;
	return RECEIVER_SLACK;
}

static bool
has_new(const struct notices *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (all->v[i].state == NOTICE_NEW)
			return true;
	return false;
}

static const char *
with_parameter(const char *url, const char *parameter, struct arena *a)
{
	int len = (int)strcspn(url, "#");

	return arena_printf(a, "%.*s%c%s", len, url,
			    memchr(url, '?', (size_t)len) != NULL ? '&' : '?',
			    parameter);
}

struct delivery
delivery_write(const struct receiver *r, const struct delivery_news *news,
	       struct arena *a)
{
	struct writer w = { .format = format_of(r, a) };
	struct delivery ret = { .url = arena_strdup(a, r->url) };
	owned(buf_fini) struct buf body = { 0 };

	if (r->spec.heartbeat_ns != 0)
		return ret;
	put_text(&w, news, a);
	put_body(&w, news, a, &body);
	buf_fini(&w.text);
	ret.body = arena_strdup(a, buf_cstr(&body));
	ret.type = w.format == RECEIVER_NTFY ? "text/plain; charset=utf-8"
					     : "application/json";
	/* ntfy takes the first of two parameters, so the user's own wins. */
	if (w.format == RECEIVER_NTFY && has_new(&news->notices))
		ret.url = with_parameter(r->url, "priority=high", a);
	/* Otherwise Discord answers before it has stored the message. */
	if (w.format == RECEIVER_DISCORD && strstr(r->url, "wait=") == NULL)
		ret.url = with_parameter(r->url, "wait=true", a);
	return ret;
}
