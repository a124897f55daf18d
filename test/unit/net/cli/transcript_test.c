/* transcript_test.c - marks in the output of a remote shell. */
#include "net/cli/machine/transcript.h"

#include "test/t.h"

static enum transcript_mark
feed(struct buf *text, const char *s)
{
	enum transcript_mark mark = TRANSCRIPT_MORE;

	while (*s != '\0' && mark == TRANSCRIPT_MORE)
		mark = transcript_add(text, *s++);
	return mark;
}

T(a_mark_is_found_anywhere_in_a_line)
{
	static const struct {
		const char *output;
		enum transcript_mark mark;
		const char *last;
	} rows[] = {
		{ TRANSCRIPT_MARK "y", TRANSCRIPT_DONE, "" },
		{ "a\nNo space.\r\n\n" TRANSCRIPT_MARK "n", TRANSCRIPT_FAILED,
		  "No space" },
		{ "[sudo: " TRANSCRIPT_MARK "p] Password:", TRANSCRIPT_PASSWORD,
		  "[sudo:" },
		{ TRANSCRIPT_MARK ";y", TRANSCRIPT_MORE, TRANSCRIPT_MARK ";y" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(buf_fini) struct buf text = { 0 };

		EQ(feed(&text, rows[i].output), rows[i].mark);
		EQ_STR(transcript_last_line(&text), rows[i].last);
	}
}

T(long_output_loses_its_beginning_and_no_mark)
{
	owned(buf_fini) struct buf text = { 0 };

	for (int i = 0; i < 2 * TRANSCRIPT_MAX - 8; i++)
		(void)transcript_add(&text, '\n');
	EQ(feed(&text, "end" TRANSCRIPT_MARK "n"), TRANSCRIPT_FAILED);
	OK(text.len <= TRANSCRIPT_MAX);
	EQ_STR(transcript_last_line(&text), "end");
}
