/* cuts.c - see cuts.h. */
#include "core/proxy/cuts.h"

#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"

static void
clear(struct cut *x)
{
	mem_free(x->section);
	mem_free(x->server);
	*x = (struct cut){ 0 };
}

void
cuts_fini(struct cuts *c)
{
	for (size_t i = 0; i < CUTS_MAX; i++)
		clear(&c->v[i]);
}

/* Servers without errors leave their place to others. */
static struct cut *
place_of(struct cuts *c)
{
	for (size_t i = 0; i < CUTS_MAX; i++)
		if (!c->v[i].is_open && c->v[i].count == 0)
			return &c->v[i];
	return &c->v[c->next++ % CUTS_MAX];
}

void
cuts_watch(struct cuts *c, const struct proxy_table *t, const char *name)
{
	const char *slash = strchr(name, '/');

	for (uint32_t i = 0; slash != NULL && i < t->draining.count; i++) {
		const struct proxy_drain *d = &t->draining.v[i];
		struct cut *x;

		if (!str_eq(d->server, slash + 1))
			continue;
		x = place_of(c);
		clear(x);
		x->is_open = true;
		x->section = mem_strdup(name);
		x->section[slash - name] = '\0';
		x->server = mem_strdup(d->server);
		snprintf(x->task_id, sizeof(x->task_id), "%s", d->task_id);
	}
}

struct strings
cuts_sections(const struct cuts *c, struct arena *a)
{
	struct strings ret = { 0 };

	for (size_t i = 0; i < CUTS_MAX; i++)
		if (c->v[i].is_open && !strings_has(&ret, c->v[i].section))
			strings_add(&ret, a, c->v[i].section);
	return ret;
}

static const struct stats_line *
line_of(const struct cut *x, const struct stats *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].server, x->server) &&
		    str_eq(all->v[i].section, x->section))
			return &all->v[i];
	return NULL;
}

static uint64_t
minus(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

/* HAProxy counts some failures twice. But only the requests that were open can
 * fail, and those that got a response since have failed only by an abort. */
static uint64_t
failed_between(const struct stats_line *was, const struct stats_line *is)
{
	const uint64_t served =
		minus(minus(is->answered, was->answered),
		      minus(is->server_aborts, was->server_aborts));

	return min_u64(minus(is->failures, was->failures),
		       minus(was->open, served));
}

void
cuts_count(struct cuts *c, struct stats all)
{
	for (size_t i = 0; i < CUTS_MAX; i++) {
		struct cut *x = &c->v[i];
		const struct stats_line *l =
			x->is_open ? line_of(x, &all) : NULL;

		x->is_open = l != NULL;
		if (l == NULL)
			continue;
		if (!x->is_counted) {
			x->first = *l;
			x->first.section = x->first.server = NULL;
			x->is_counted = true;
		}
		x->count = max_u64(x->count, failed_between(&x->first, l));
	}
}

void
cuts_describe(const struct cuts *c, struct arena *a, struct proxy_news *ret)
{
	for (size_t i = 0; i < CUTS_MAX; i++)
		if (c->v[i].count > 0)
			*array_push(&ret->cuts, a) =
				(struct cut_requests){ c->v[i].task_id,
						       c->v[i].count };
}
