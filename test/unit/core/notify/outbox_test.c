/* outbox_test.c - when an outbox has a message, and how it is written. */
#include <string.h>

#include "core/base/str.h"
#include "core/model/reason/old.h"
#include "core/notify/delivery.h"
#include "core/notify/outbox.h"
#include "test/t.h"

#define HOUR_MS UINT64_C(3600000)

static struct receiver ops = { .head.id = "r1",
			       .spec.after_ns = { true, 0 },
			       .url = "https://ntfy.example/topic?auth=x#y" };

static struct now
at(uint64_t ms)
{
	return (struct now){ .mono_ms = ms + 1,
			     .wall_ns = 1700000000 * NS_PER_S +
					(int64_t)ms * NS_PER_MS };
}

static struct problem
problem(const char *kind, size_t number, const char *cause, struct arena *a)
{
	const char *id = arena_printf(a, "web%zu", number);

	return (struct problem){ arena_printf(a, "%s/%s", kind, id),
				 kind,
				 "service",
				 id,
				 id,
				 .cause = cause,
				 .remedy = "a && b" };
}

/* Looks, and returns the message that is then sent; NULL: none. */
static const char *
sent(struct outbox *d, struct problems all, uint64_t ms, struct arena *a)
{
	struct delivery_news news = { "c1", "m1", .now_ns = at(ms).wall_ns };

	outbox_look(d, &ops, all, at(ms));
	if (!outbox_has_message(d, at(ms)))
		return NULL;
	news.notices = outbox_message(d, at(ms), a);
	outbox_sent(d, at(ms));
	return delivery_write(&ops, &news, a).body;
}

T(there_is_one_reminder_a_day_for_all_problems)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problem v[] = { problem("k", 1, "c", &a),
			       problem("k", 2, "c", &a) };
	const struct problems both = { v, 2 };
	struct outbox d;

	ops.spec.format = RECEIVER_NTFY;
	outbox_init(&d);
	OK(sent(&d, (struct problems){ v, 1 }, 0, &a) != NULL);
	OK(str_starts(sent(&d, both, HOUR_MS, &a), "PROBLEM: web2"));
	OK(sent(&d, both, 23 * HOUR_MS, &a) == NULL);
	EQ_STR(sent(&d, both, 24 * HOUR_MS, &a),
	       "ONGOING: web1: k, for 24 hours\nCause: c\nRemedy: a && b\n\n"
	       "ONGOING: web2: k, for 23 hours\nCause: c\nRemedy: a && b\n\n"
	       "(from swarm on m1)");
	OK(sent(&d, both, 26 * HOUR_MS, &a) == NULL);
	outbox_fini(&d);
}

/* Offers a look every two seconds for a minute. Returns how many it takes. */
static int
looks(struct outbox *d, struct problems all, uint64_t minute)
{
	const struct receiver patient = {
		.head.id = "r2", .spec.after_ns = { true, 120 * NS_PER_S }
	};
	int count = 0;

	for (uint64_t s = 60 * minute; s < 60 * (minute + 1); s += 2) {
		if (outbox_can_wait(d, &patient, at(s * 1000)))
			continue;
		outbox_look(d, &patient, all, at(s * 1000));
		count++;
	}
	return count;
}

T(only_the_end_of_a_reported_problem_needs_every_look)
{
	static const struct {
		size_t problems;
		int looks;
		bool has_message;
	} minutes[] = {
		/* A problem that is too short to be reported. */
		{ 1, 6, false },
		{ 0, 6, false },
		{ 0, 6, false },
		{ 0, 6, false },
		/* A problem that lasts. */
		{ 1, 6, false },
		{ 1, 6, false },
		{ 1, 6, true },
		{ 1, 6, false },
		/* It is gone, but may return. */
		{ 0, 30, false },
		{ 0, 27, true },
		{ 0, 6, false },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct problem p = problem("k", 1, "c", &a);
	struct outbox d;

	outbox_init(&d);
	for (size_t i = 0; i < ARRAY_LEN(minutes); i++) {
		const struct problems all = { &p, minutes[i].problems };
		const struct now end = at((i + 2) * 60000);

		EQ(looks(&d, all, i + 1), minutes[i].looks);
		EQ(outbox_message(&d, end, &a).count > 0,
		   minutes[i].has_message);
		outbox_sent(&d, end);
	}
	outbox_fini(&d);
}

T(a_loss_that_happens_again_is_reported_again)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problem p = problem("k", 1, "c", &a);
	const struct problems one = { &p, 1 };
	struct outbox d;

	ops.spec.format = RECEIVER_NTFY;
	outbox_init(&d);
	p.since = at(0).wall_ns;
	OK(sent(&d, one, 1000, &a) != NULL);
	p.since = at(2000).wall_ns;
	OK(sent(&d, one, 3000, &a) == NULL);
	p.is_event = true;
	OK(str_starts(sent(&d, one, 4000, &a), "PROBLEM: web1"));
	OK(sent(&d, one, 5000, &a) == NULL);
	outbox_fini(&d);
}

T(a_problem_that_returns_while_its_end_is_sent_is_reported_again)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problem p = problem("k", 1, "c", &a);
	const struct problems one = { &p, 1 };
	struct outbox d;

	ops.spec.format = RECEIVER_NTFY;
	outbox_init(&d);
	OK(sent(&d, one, 0, &a) != NULL);
	outbox_look(&d, &ops, (struct problems){ 0 }, at(1000));
	EQ(outbox_message(&d, at(1000), &a).v[0].state, NOTICE_OVER);
	outbox_look(&d, &ops, one, at(2000));
	outbox_sent(&d, at(2000));
	OK(str_starts(sent(&d, one, 3000, &a), "PROBLEM: web1"));
	outbox_fini(&d);
}

T(a_programs_words_stay_text_in_slack)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problem p =
		problem("k", 1, "<!channel>\n\"\x1b[2J\xff\xc2\x9b", &a);
	struct outbox d;

	ops.spec.format = RECEIVER_SLACK;
	outbox_init(&d);
	EQ_STR(sent(&d, (struct problems){ &p, 1 }, 0, &a),
	       "{\"text\":\"PROBLEM: web1: k, for less than a second\\n"
	       "Cause: &lt;!channel&gt; \\\" [2J  \\n"
	       "Remedy: a &amp;&amp; b\\n\\n(from swarm on m1)\","
	       "\"mrkdwn\":false,\"unfurl_links\":false}");
	outbox_fini(&d);
}

T(an_alert_does_not_quote_a_program)
{
	static const char *const causes[] = {
		"web.1 failed: non-zero exit (1): unhealthy: s3cr3t",
		"web.1 is not healthy yet: s3cr3t",
		"the hook failed: non-zero exit (1): s3cr3t",
		("its backup was stopped" OUTPUT_FOLLOWS "s3cr3t"),
		"web.1 failed: exec: \"s3cr3t\": not found",
	};
	owned(arena_fini) struct arena a = { 0 };

	ops.spec.format = RECEIVER_JSON;
	for (size_t i = 0; i < ARRAY_LEN(causes); i++) {
		struct problem p = problem("k", 1, causes[i], &a);
		const char *body;
		struct outbox d;

		outbox_init(&d);
		body = sent(&d, (struct problems){ &p, 1 }, 0, &a);
		OK(strstr(body, "s3cr3t") == NULL);
		OK(strstr(body, arena_strndup(&a, causes[i], 12)) != NULL);
		outbox_fini(&d);
	}
}

T(each_chat_gets_its_own_format_and_no_markup)
{
	static const struct {
		const char *host, *begins, *has;
	} rows[] = {
		{ "chat.googleapis.com", "{\"text\":\"```\\nPROBLEM",
		  "< users/all> '''" },
		{ "discord.com", "{\"content\":\"```\\nPROBLEM",
		  "\"allowed_mentions\":{\"parse\":[]}" },
		{ "prod-1.westus.logic.azure.com:443", "{\"type\":\"message\"",
		  "\"TextRun\",\"text\":\"Remedy: a && b\"}]}," },
		{ "notdiscord.com", "{\"text\":\"PROBLEM", "&lt;users" },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct problem p = problem("k", 1, "<users/all> ```", &a);

	ops.spec.format = RECEIVER_SLACK;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *body;
		struct outbox d;

		T_ROW(rows[i].host);
		ops.host = rows[i].host;
		outbox_init(&d);
		body = sent(&d, (struct problems){ &p, 1 }, 0, &a);
		OK(str_starts(body, rows[i].begins));
		OK(strstr(body, rows[i].has) != NULL);
		outbox_fini(&d);
	}
}

T(a_thousand_problems_are_one_short_message_and_hide_no_other_kind)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problem *v = arena_array(&a, 1001, sizeof(*v));
	char *cause = memset(arena_alloc(&a, 5001), '&', 5000);
	const char *text;
	struct outbox d;

	for (size_t i = 0; i < 1000; i++)
		v[i] = problem("too-few-replicas", i, cause, &a);
	v[1000] = problem("host-down", 0, "c", &a);
	ops.spec.format = RECEIVER_SLACK;
	outbox_init(&d);
	text = sent(&d, (struct problems){ v, 1000 }, 0, &a);
	OK(strlen(text) < 2000 && strstr(text, "more: see") != NULL);
	text = sent(&d, (struct problems){ v, 1001 }, 1000, &a);
	OK(text != NULL && strstr(text, "host-down") != NULL);
	EQ(outbox_stored(&d, &a).count, OUTBOX_KIND_MAX + 1);
	outbox_fini(&d);
}

T(ntfy_rings_for_new_problems_only)
{
	owned(arena_fini) struct arena a = { 0 };
	struct notice n = { .kind = "k",
			    .name = "n",
			    .cause = "c",
			    .remedy = "r",
			    .state = NOTICE_NEW };
	const struct delivery_news news = { "c1", "m1", 0, { &n, 1 } };

	ops.spec.format = RECEIVER_NTFY;
	EQ_STR(delivery_write(&ops, &news, &a).url,
	       "https://ntfy.example/topic?auth=x&priority=high");
	n.state = NOTICE_OVER;
	EQ_STR(delivery_write(&ops, &news, &a).url, ops.url);
}

T(what_follows_from_a_problem_is_reported_with_it_unless_it_is_a_loss)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problem v[] = { problem("first", 1, "c", &a),
			       problem("cause", 2, "c", &a),
			       problem("later", 3, "c", &a),
			       problem("loss", 4, "c", &a) };
	struct outbox d;

	ops.spec.format = RECEIVER_NTFY;
	v[0].cause_key = v[2].cause_key = v[3].cause_key = v[1].key;
	v[1].effect = "Sites down: shop.";
	v[3].is_event = true;
	outbox_init(&d);
	EQ_STR(sent(&d, (struct problems){ v, 2 }, 0, &a),
	       "PROBLEM: Sites down: shop. web2: cause, for less than a "
	       "second\n"
	       "Cause: c\n"
	       "Remedy: a && b\n"
	       "Caused by this: first (web1)\n\n"
	       "(from swarm on m1)");
	OK(sent(&d, (struct problems){ v + 1, 2 }, 1000, &a) == NULL);
	OK(str_starts(sent(&d, (struct problems){ v, 4 }, 2000, &a),
		      "PROBLEM: Sites down: shop. web4"));
	EQ_STR(sent(&d, (struct problems){ v + 3, 1 }, 3000, &a),
	       "RESOLVED: web2: cause, after 2 seconds\n\n(from swarm on m1)");
	EQ(outbox_stored(&d, &a).count, 1);
	outbox_fini(&d);
}

T(an_outage_and_its_later_losses_are_one_paragraph_of_one_message)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problem v[] = { problem("loss", 1, "c", &a),
			       problem("loss", 2, "c", &a),
			       problem("cause", 3, "c", &a) };
	const struct problems all = { v, 3 }, cause = { v + 2, 1 };
	struct outbox d;

	ops.spec.format = RECEIVER_NTFY;
	ops.spec.after_ns.v = 60 * NS_PER_S;
	v[0].cause_key = v[1].cause_key = v[2].key;
	v[0].is_event = v[1].is_event = true;
	v[2].effect = "Writes lost: shop.";
	v[2].next = "start it";
	outbox_init(&d);
	OK(sent(&d, cause, 0, &a) == NULL);
	OK(sent(&d, all, 25000, &a) == NULL);
	EQ_STR(sent(&d, all, 60000, &a),
	       "PROBLEM: Writes lost: shop. web3: cause, for about a minute\n"
	       "Cause: c\nNext step: start it\n"
	       "Caused by this: loss (web1 and 1 more)\n\n(from swarm on m1)");
	OK(sent(&d, all, 90000, &a) == NULL);
	EQ_STR(sent(&d, cause, 200000, &a),
	       "RESOLVED: web1, web2: loss, after about a minute\n\n"
	       "(from swarm on m1)");
	outbox_fini(&d);
	ops.spec.after_ns.v = 0;
}

T(volumes_with_the_same_text_share_a_paragraph)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problem v[] = { problem("k", 1, "c", &a),
			       problem("k", 2, "other", &a),
			       problem("k", 3, "c", &a) };
	const char *text;
	struct outbox d;

	ops.spec.format = RECEIVER_NTFY;
	v[0].type = v[1].type = v[2].type = "volume";
	outbox_init(&d);
	text = sent(&d, (struct problems){ v, 3 }, 0, &a);
	OK(str_starts(text, "PROBLEM: web1, web3: k,"));
	OK(strstr(text, "PROBLEM: web2: k,") != NULL);
	OK(strstr(text, "PROBLEM: web3") == NULL);
	outbox_fini(&d);
}
