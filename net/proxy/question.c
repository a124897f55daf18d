/* question.c - see question.h. */
#include "net/proxy/question.h"

#include <stdio.h>

#include "core/base/str.h"
#include "core/proxy/gates.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define CONNECT_MS 200 /* for all new questions together */
/* It names no resource. A program that speaks something else will refuse it,
 * which is as good an answer. */
#define QUESTION "OPTIONS * HTTP/1.0\r\nHost: " PROXY_CHECK_HOST "\r\n\r\n"

static bool
is_asked(const struct questions *q, const struct proxy_gate *g)
{
	for (size_t i = 0; i < q->count; i++)
		if (str_eq(q->v[i].gate, g->key))
			return true;
	return false;
}

void
questions_step(struct questions *q, struct proxy_table *t)
{
	const uint64_t now_ms = clock_mono_ms();
	size_t kept = 0;

	for (size_t i = 0; i < q->count; i++) {
		struct proxy_gate *g = map_get(&t->gate_index, q->v[i].gate);

		if (g != NULL && g->watch.is_suspect)
			gate_note_question(g, knock_has_answer(q->v[i].fd, 0),
					   now_ms);
		if (g != NULL && g->watch.is_suspect)
			q->v[kept++] = q->v[i];
		else
			fs_closep(&q->v[i].fd);
	}
	q->count = kept;
	for (uint32_t i = 0; i < t->gates.count && q->count < QUESTIONS_MAX;
	     i++) {
		struct proxy_gate *g = t->gates.v[i];
		struct question *next = &q->v[q->count];

		if (!g->watch.is_suspect || is_asked(q, g))
			continue;
		next->fd = knock_with(&g->ip, g->port, QUESTION,
				      now_ms + CONNECT_MS);
		if (next->fd < 0)
			continue;
		snprintf(next->gate, PROBE_KEY_MAX, "%s", g->key);
		gate_note_question(g, false, now_ms);
		q->count++;
	}
}

void
questions_fini(struct questions *q)
{
	for (size_t i = 0; i < q->count; i++)
		fs_closep(&q->v[i].fd);
	q->count = 0;
}
