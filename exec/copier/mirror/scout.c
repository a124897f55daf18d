/* scout.c - see scout.h. */
#include "exec/copier/mirror/scout.h"

static void *
run(void *scout)
{
	struct scout *s = scout;
	struct piece_span span = { 0 };

	while (span.len == 0 && s->reader.at < s->reader.to &&
	       piece_read(&s->reader, &span) == 0 && span.p != NULL)
		while (span.len >= PIECE_LEN_MAX)
			s->pieces[s->count++] = piece_take(s->secret, &span);
	return NULL;
}

void
scout_start(struct scout *s, const struct piece_secret *secret,
	    const struct piece_reader *reader, uint64_t from)
{
	s->secret = secret;
	s->reader = (struct piece_reader){ reader->fd, from, from + SCOUT_BYTES,
					   s->buffer, reader->data_end };
	s->count = 0;
	s->runs = pthread_create(&s->thread, NULL, run, s) == 0;
}

void
scout_wait(struct scout *s)
{
	if (s->runs)
		(void)pthread_join(s->thread, NULL); /* cannot fail */
}
