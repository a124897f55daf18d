/* sample.c - see sample.h. */
#include "net/proxy/sample.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/proxy/samples.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define CONNECT_MS 200 /* for all new requests together */
#define LOOK_MS 5
#define AGE_PART 8 /* the pauses grow with the age of a request */
/* The response is read to its end, or the application would log a reset. */
#define RESPONSE_MAX (1 << 20)
#define BODY_MS 2000

static void
end(struct open_sample *o)
{
	fs_closep(&o->fd);
	mem_free(o->site);
	o->site = NULL;
}

void
sampler_fini(struct sampler *s)
{
	for (size_t i = 0; i < s->count; i++)
		end(&s->v[i]);
	s->count = 0;
}

/* Returns whether more may come. */
static bool
receive(struct open_sample *o)
{
	uint8_t bytes[4096];

	while (o->len < RESPONSE_MAX) {
		const ssize_t n =
			recv(o->fd, bytes, sizeof(bytes), MSG_DONTWAIT);

		if (n <= 0)
			return n < 0 && errno == EAGAIN;
		if (o->len < sizeof(o->head))
			memcpy(o->head + o->len, bytes,
			       min_u64((size_t)n, sizeof(o->head) - o->len));
		o->len += (size_t)n;
	}
	return false;
}

/* status is 0 for a request that is late. */
static void
note(const struct open_sample *o, struct proxy_table *t, uint64_t status)
{
	for (uint32_t i = 0; i < t->backends.count; i++) {
		struct proxy_backend *b = t->backends.v[i];

		for (uint32_t k = 0;
		     k < b->samples.count && str_eq(b->site, o->site); k++) {
			struct task_sample *x = &b->samples.v[k];

			if (!str_eq(x->gate->key, o->gate))
				continue;
			if (status == 0)
				sample_note_late(x);
			else
				sample_note_status(b, x, status,
						   clock_mono_ms());
		}
	}
}

/* Returns 0 while it is unknown. */
static uint64_t
status_of(const struct open_sample *o, bool is_open, uint64_t age_ms)
{
	const int status = greeting_status(
		(struct bytes){ o->head, min_u64(o->len, sizeof(o->head)) });

	if (is_open && o->len < sizeof(o->head))
		return age_ms >= SAMPLE_TIMEOUT_MS ? SAMPLE_SILENT : 0;
	return status >= SAMPLE_HTTP ? (uint64_t)status : SAMPLE_CLOSED;
}

/* Returns whether the request stays open. */
static bool
look(struct open_sample *o, struct proxy_table *t)
{
	const bool is_open = receive(o);
	const uint64_t age_ms = clock_mono_ms() - o->sent_ms;
	const uint64_t status = status_of(o, is_open, age_ms);

	if (o->site != NULL && (status != 0 || age_ms >= SAMPLE_LATE_MS))
		note(o, t, status);
	if (status != 0) {
		mem_free(o->site);
		o->site = NULL;
	}
	return is_open && (o->site != NULL || age_ms < BODY_MS);
}

static void
ask(struct sampler *s, const struct proxy_backend *b, struct task_sample *x,
    uint64_t now_ms)
{
	owned(buf_fini) struct buf text = { 0 };
	struct open_sample o = { .sent_ms = now_ms };

	greeting_write_root(b, &text);
	o.fd = knock_with(&x->gate->ip, x->gate->port,
			  (struct bytes){ (uint8_t *)text.p, text.len },
			  now_ms + CONNECT_MS);
	if (o.fd < 0) {
		sample_note_unsent(x, now_ms);
		return;
	}
	sample_note_sent(x, now_ms);
	o.site = mem_strdup(b->site);
	snprintf(o.gate, sizeof(o.gate), "%s", x->gate->key);
	s->v[s->count++] = o;
}

/* Returns when the next request is due. */
static uint64_t
ask_all(struct sampler *s, struct proxy_table *t, uint64_t now_ms)
{
	uint64_t at_ms = UINT64_MAX;

	for (uint32_t i = 0; i < t->backends.count && s->count < SAMPLES_MAX;
	     i++) {
		struct proxy_backend *b =
			t->backends.v[s->turn++ % t->backends.count];

		for (uint32_t k = 0;
		     k < b->samples.count && s->count < SAMPLES_MAX; k++) {
			if (sample_due_ms(b, &b->samples.v[k]) <= now_ms)
				ask(s, b, &b->samples.v[k], now_ms);
			at_ms = min_u64(at_ms,
					sample_due_ms(b, &b->samples.v[k]));
		}
	}
	return at_ms;
}

uint64_t
sampler_step(struct sampler *s, struct proxy_table *t)
{
	uint64_t now_ms, at_ms;
	size_t kept = 0;

	for (size_t i = 0; i < s->count; i++) {
		if (look(&s->v[i], t))
			s->v[kept++] = s->v[i];
		else
			end(&s->v[i]);
	}
	s->count = kept;
	now_ms = clock_mono_ms();
	at_ms = ask_all(s, t, now_ms);
	for (size_t i = 0; i < s->count; i++)
		at_ms = min_u64(at_ms,
				now_ms + LOOK_MS +
					(now_ms - s->v[i].sent_ms) / AGE_PART);
	return at_ms;
}
