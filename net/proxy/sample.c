/* sample.c - see sample.h. */
#include "net/proxy/sample.h"

#include <errno.h>
#include <sys/socket.h>

#include "core/base/mem.h"
#include "core/proxy/greeting.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/socket/knock.h"

#define CONNECT_MS 200
#define ANSWER_MS 5000

void
sample_fini(struct sample *s)
{
	if (s->site != NULL)
		fs_closep(&s->fd);
	mem_free(s->site);
	s->site = NULL;
}

static void
look(struct sample *s, struct traffic *tr)
{
	uint8_t bytes[GREETING_STATUS_LEN];
	const ssize_t n = recv(s->fd, bytes, sizeof(bytes), MSG_DONTWAIT);
	const bool waits = n < 0 && errno == EAGAIN;
	struct route_counts *w = traffic_watch(tr, s->site);

	if (waits && clock_mono_ms() < s->sent_ms + ANSWER_MS)
		return;
	if (w != NULL)
		route_watch_note_root(w,
				      greeting_status((struct bytes){
					      bytes, n > 0 ? (size_t)n : 0 }));
	sample_fini(s);
}

static void
ask(struct sample *s, const struct proxy_backend *b)
{
	const struct proxy_gate *g = b->gates.v[s->turn % b->gates.count];
	owned(buf_fini) struct buf text = { 0 };

	if (!greeting_write_root(b, &text))
		return;
	s->sent_ms = clock_mono_ms();
	s->fd = knock_with(&g->ip, g->port,
			   (struct bytes){ (uint8_t *)text.p, text.len },
			   s->sent_ms + CONNECT_MS);
	if (s->fd >= 0)
		s->site = mem_strdup(b->site);
}

void
sample_step(struct sample *s, const struct proxy_table *t, struct traffic *tr)
{
	if (s->site != NULL)
		look(s, tr);
	if (s->site != NULL || t->order.watched.count == 0)
		return;
	for (uint32_t i = 0; i < t->backends.count; i++) {
		const struct proxy_backend *b =
			t->backends.v[s->turn++ % t->backends.count];
		const struct route_counts *w = traffic_watch(tr, b->site);

		if (w != NULL && route_watch_is_suspect(w) &&
		    b->gates.count > 0) {
			ask(s, b);
			return;
		}
	}
}
