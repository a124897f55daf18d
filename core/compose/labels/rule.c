/* rule.c - see rule.h. */
#include "core/compose/labels/rule.h"

#include <string.h>
#include <strings.h>

#include "core/base/str.h"

#define DEPTH_MAX 8
#define MATCHES_MAX 256

/* The expression within one pair of parentheses: done || term. */
struct group {
	struct matches done, term;
};

struct reader {
	const char *at;
	struct arena *a;
	struct group open[DEPTH_MAX];
	size_t depth;
};

static bool
skip(struct reader *r, const char *word)
{
	r->at += strspn(r->at, " \t\r\n");
	if (strncasecmp(r->at, word, strlen(word)) != 0)
		return false;
	r->at += strlen(word);
	return true;
}

/* Returns NULL unless a text in quotes follows. */
static const char *
read_text(struct reader *r)
{
	const char *start, *end;

	if (!skip(r, "`") && !skip(r, "\""))
		return NULL;
	start = r->at;
	end = strchr(start, start[-1]);
	if (end == NULL)
		return NULL;
	r->at = end + 1;
	return arena_strndup(r->a, start, (size_t)(end - start));
}

static bool
read_matcher(struct reader *r, struct matches *ret)
{
	bool is_host = skip(r, "HostSNI") || skip(r, "Host");

	if ((!is_host && !skip(r, "PathPrefix")) || !skip(r, "("))
		return false;
	do {
		struct match *m = array_push(ret, r->a);
		const char *text = read_text(r);

		if (str_empty(text))
			return false;
		*(is_host ? &m->host : &m->path) = text;
	} while (skip(r, ","));
	return skip(r, ")");
}

/* Makes the open term "term && factor". */
static bool
multiply(struct reader *r, struct matches factor)
{
	struct group *g = &r->open[r->depth];
	uint64_t count = max_u64(g->term.count, 1) * factor.count;
	struct matches product = { 0 };

	if (g->done.count + count > MATCHES_MAX)
		return false;
	for (uint32_t i = 0; i < count; i++) {
		struct match x = { 0 }, y = factor.v[i % factor.count];

		if (g->term.count > 0)
			x = g->term.v[i / factor.count];
		if ((x.host != NULL && y.host != NULL) ||
		    (x.path != NULL && y.path != NULL))
			return false;
		*array_push(&product, r->a) =
			(struct match){ str_or(x.host, y.host),
					str_or(x.path, y.path) };
	}
	g->term = product;
	return true;
}

static void
end_term(struct reader *r)
{
	struct group *g = &r->open[r->depth];

	for (uint32_t i = 0; i < g->term.count; i++)
		*array_push(&g->done, r->a) = g->term.v[i];
	g->term = (struct matches){ 0 };
}

/* Reads a matcher, with the parentheses that open before and close after it. */
static bool
read_operand(struct reader *r)
{
	struct matches factor = { 0 };

	while (r->depth + 1 < DEPTH_MAX && skip(r, "("))
		r->open[++r->depth] = (struct group){ 0 };
	if (!read_matcher(r, &factor) || !multiply(r, factor))
		return false;
	while (r->depth > 0 && skip(r, ")")) {
		end_term(r);
		factor = r->open[r->depth--].done;
		if (!multiply(r, factor))
			return false;
	}
	return true;
}

bool
rule_matches(const char *rule, struct arena *a, struct matches *ret)
{
	struct reader r = { rule, .a = a };

	do {
		do {
			if (!read_operand(&r))
				return false;
		} while (skip(&r, "&&"));
		end_term(&r);
	} while (skip(&r, "||"));
	if (r.depth > 0 || *r.at != '\0')
		return false;
	for (uint32_t i = 0; i < r.open[0].done.count; i++)
		if (r.open[0].done.v[i].host == NULL)
			return false;
	*ret = r.open[0].done;
	return true;
}
