/* question.c - see question.h. */
#include "net/proxy/question.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>

#include "core/base/str.h"
#include "core/proxy/gates.h"
#include "core/proxy/greeting.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define CONNECT_MS 500 /* for all new questions together */

static bool
is_asked(const struct questions *q, const struct proxy_gate *g)
{
	for (size_t i = 0; i < q->count; i++)
		if (str_eq(q->v[i].gate, g->key))
			return true;
	return false;
}

/* Returns whether the question stays open. */
static bool
look(struct proxy_gate *g, int fd, uint64_t now_ms)
{
	uint8_t bytes[GREETING_STATUS_LEN];
	const ssize_t n = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
	const struct bytes answer = { bytes, n > 0 ? (size_t)n : 0 };

	return gate_note_question(g, n < 0 && errno == EAGAIN ? NULL : &answer,
				  now_ms);
}

static void
ask(struct questions *q, struct proxy_gate *g, uint64_t now_ms)
{
	owned(buf_fini) struct buf text = { 0 };
	struct question *next = &q->v[q->count];

	greeting_write(g, &text);
	snprintf(next->gate, PROBE_KEY_MAX, "%s", g->key);
	next->fd = knock_with(&g->ip, g->port,
			      (struct bytes){ (uint8_t *)text.p, text.len },
			      now_ms + CONNECT_MS);
	if (next->fd >= 0)
		q->count++;
	else
		gate_note_unsent(g, now_ms);
}

uint64_t
questions_step(struct questions *q, struct proxy_table *t)
{
	const uint64_t now_ms = clock_mono_ms();
	uint64_t at_ms = UINT64_MAX;
	size_t kept = 0;

	for (uint32_t i = 0; i < t->gates.count && q->count < QUESTIONS_MAX;
	     i++)
		if (gate_question_ms(t->gates.v[i]) <= now_ms &&
		    !is_asked(q, t->gates.v[i]))
			ask(q, t->gates.v[i], now_ms);
	for (size_t i = 0; i < q->count; i++) {
		struct proxy_gate *g = map_get(&t->gate_index, q->v[i].gate);

		if (g == NULL || !look(g, q->v[i].fd, now_ms)) {
			fs_closep(&q->v[i].fd);
			continue;
		}
		q->v[kept++] = q->v[i];
		at_ms = min_u64(at_ms, gate_look_ms(g, now_ms));
	}
	q->count = kept;
	for (uint32_t i = 0; i < t->gates.count && q->count < QUESTIONS_MAX;
	     i++)
		if (gate_question_ms(t->gates.v[i]) != UINT64_MAX &&
		    !is_asked(q, t->gates.v[i]))
			at_ms = min_u64(at_ms, gate_question_ms(t->gates.v[i]));
	return at_ms;
}

void
questions_fini(struct questions *q)
{
	for (size_t i = 0; i < q->count; i++)
		fs_closep(&q->v[i].fd);
	q->count = 0;
}
